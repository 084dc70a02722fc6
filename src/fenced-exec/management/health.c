/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "management/health.h"
#include "basic/names.h"
#include "basic/utf8.h"
#include "management/polkit.h"
#include "peers/verdicts.h"

#define TIMEOUT_MIN_USEC (10 * USEC_PER_MSEC)
#define TIMEOUT_MAX_USEC (60 * USEC_PER_SEC)
/* The longest that writing the reply delays a fence request at a time, apart from one member. */
#define STEP_USEC (2 * USEC_PER_MSEC)

typedef struct HealthCall {
        HealthCalls *all;
        sd_bus_message *call;
        uint64_t timeout_usec;
        Authorization *authorization;
        sd_event_source *source; /* the deadline of the authorization, then the steps of the reply */
        Survey *survey;
        HealthReply *reply;
        VerdictRound *verdicts;
        HealthMethod method;
        LIST_ENTRY(HealthCall) entry;
} HealthCall;

static void call_free(HealthCall *c) {
        LIST_REMOVE(c, entry);
        c->all->n--;
        if (c->survey)
                c->all->n_surveys--;
        authorization_free(c->authorization);
        sd_event_source_disable_unref(c->source);
        health_reply_free(c->reply);
        survey_free(c->survey);
        verdict_round_free(c->verdicts);
        sd_bus_message_unref(c->call);
        free(c);
}

void health_calls_clear(HealthCalls *all) {
        for (HealthCall *c = LIST_FIRST(&all->list), *next; c; c = next) {
                next = LIST_NEXT(c, entry);
                call_free(c);
        }
}

static void call_fail(HealthCall *c, const char *name, const char *message) {
        (void) sd_bus_reply_method_errorf(c->call, name, "%s", message);
        call_free(c);
}

static void call_fail_errno(HealthCall *c, int error) {
        (void) sd_bus_reply_method_errno(c->call, error, NULL);
        call_free(c);
}

static int on_step(sd_event_source *s, void *userdata) {
        uint64_t end = now_monotonic() + STEP_USEC;
        HealthCall *c = userdata;
        int r = c->reply ? 1 : health_reply_new(c->call, c->all->executor, c->survey, &c->reply);

        if (r >= 0)
                do
                        r = health_reply_step(c->reply);
                while (r > 0 && now_monotonic() < end);
        if (r < 0)
                call_fail_errno(c, r);
        else if (r == 0)
                call_free(c);
        return 0;
}

static void on_surveyed(void *userdata) {
        HealthCall *c = userdata;
        int r = sd_event_add_defer(c->survey->dispatcher->event, &c->source, on_step, c);

        /* Below the bus, which would otherwise wait for the last step. */
        if (r >= 0)
                r = sd_event_source_set_priority(c->source, MANAGEMENT_PRIORITY + 1);
        if (r >= 0)
                r = sd_event_source_set_enabled(c->source, SD_EVENT_ON);
        if (r < 0)
                call_fail_errno(c, r);
}

static int reply_with_verdicts(sd_bus_message *call, const PeerVerdict *list, size_t n) {
        static const char *const states[] = { [VERDICT_AWAITED] = "timeout",
                [VERDICT_RECEIVED] = "received",
                [VERDICT_UNREACHABLE] = "unreachable" };
        _cleanup_(sd_bus_message_unrefp) sd_bus_message *reply = NULL;

        int r = sd_bus_message_new_method_return(call, &reply);
        if (r >= 0)
                r = sd_bus_message_open_container(reply, 'a', "(sss)");
        for (const PeerVerdict *v = list; r >= 0 && v && v < list + n; v++) {
                char name[sizeof(v->name)];

                /* sd-bus refuses invalid UTF-8. */
                memcpy(name, v->name, sizeof(name));
                utf8_make_printable(name, strlen(name));
                if (v->text)
                        utf8_make_printable(v->text, strlen(v->text));
                r = sd_bus_message_append(reply, "(sss)", name, states[v->state], v->text ?: "");
        }
        if (r >= 0)
                r = sd_bus_message_close_container(reply);
        return r < 0 ? r : sd_bus_send(NULL, reply, NULL);
}

static void on_verdicts(const PeerVerdict *list, size_t n, void *userdata) {
        HealthCall *c = userdata;
        int r = reply_with_verdicts(c->call, list, n);

        if (r < 0)
                call_fail_errno(c, r);
        else
                call_free(c);
}

static void ask_peers(HealthCall *c) {
        Hosts *hosts = *c->all->executor->hosts;

        if (!hosts) {
                on_verdicts(NULL, 0, c);
                return;
        }
        int r = verdict_round_new(hosts, c->timeout_usec, on_verdicts, c, &c->verdicts);
        if (r < 0)
                call_fail_errno(c, r);
}

static void on_authorized(bool allowed, void *userdata) {
        HealthCall *c = userdata;
        HealthCalls *all = c->all;
        Dispatcher *dispatcher = all->executor->dispatcher;

        c->authorization = NULL;
        c->source = sd_event_source_disable_unref(c->source);
        if (!allowed) {
                call_fail(c, SD_BUS_ERROR_ACCESS_DENIED, "polkit does not allow " POLKIT_ACTION_EXPLAIN);
                return;
        }
        if (c->method == GET_VERDICTS) {
                ask_peers(c);
                return;
        }
        if (all->n_surveys >= SURVEYS_MAX || 4 * all->n_surveys >= dispatcher->rules.settings->workers_max) {
                call_fail(c, BUS_ERROR_BUSY, "Too many health checks are in progress. Try again later.");
                return;
        }
        int r = survey_new(dispatcher, c->timeout_usec, on_surveyed, c, &c->survey);
        if (r < 0)
                call_fail_errno(c, r);
        else
                all->n_surveys++;
}

static int on_deadline(sd_event_source *s, uint64_t usec, void *userdata) {
        call_fail(userdata, SD_BUS_ERROR_TIMEOUT, "Timed out waiting for polkit");
        return 0;
}

int health_call(sd_bus_message *call, HealthMethod method, HealthCalls *all, sd_bus_error *error) {
        uint64_t timeout_usec;
        int r = sd_bus_message_read(call, "t", &timeout_usec);

        if (r < 0)
                return r;
        if (timeout_usec < TIMEOUT_MIN_USEC || timeout_usec > TIMEOUT_MAX_USEC)
                return sd_bus_error_set_const(
                        error, SD_BUS_ERROR_INVALID_ARGS, "the timeout must be between 10 ms and 60 s");
        if (all->n >= HEALTH_CALLS_MAX)
                return sd_bus_error_set_const(
                        error, BUS_ERROR_BUSY, "Too many callers are waiting. Try again later.");
        HealthCall *c = calloc(1, sizeof(*c));
        if (!c)
                return -ENOMEM;
        *c = (HealthCall){ all, sd_bus_message_ref(call), timeout_usec, .method = method };
        LIST_INSERT_HEAD(&all->list, c, entry);
        all->n++;
        r = sd_event_add_time_relative(all->executor->dispatcher->event, &c->source, CLOCK_MONOTONIC,
                AUTHORIZATION_USEC, USEC_PER_SEC, on_deadline, c);
        if (r >= 0)
                r = authorization_new(
                        call, POLKIT_ACTION_EXPLAIN, &all->n_waiting, on_authorized, c, &c->authorization);
        if (r < 0) {
                call_free(c);
                return r;
        }
        return 1;
}
