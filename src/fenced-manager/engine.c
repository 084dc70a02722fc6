/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "engine.h"
#include "names.h"

#include <stdio.h>
#include <string.h>

#define SSO        "/ovirt-engine/sso/oauth/token"
#define API        "/ovirt-engine/api"
#define LEGACY_API "/api"

/* An engine that takes longer for one call is considered hung. */
#define CALL_TIMEOUT_USEC (20 * USEC_PER_SEC)
#define LOG_OUT_USEC      USEC_PER_SEC

enum { URL_SIZE = 2048 };

static int call(
        Engine *e, Job *j, const char *path, const char *const *headers, const char *body, bool is_list) {
        uint64_t latest = now_monotonic() + CALL_TIMEOUT_USEC;
        char url[URL_SIZE];
        HttpCall c = {
                .url = url,
                .body = body,
                .headers = headers,
                .is_list = is_list,
                .token = e->login->token.text[0] ? e->login->token.text : NULL,
                .user = e->is_legacy ? e->login->user : NULL,
                .password = e->login->password.text,
                .deadline_usec = j->request.deadline_usec < latest ? j->request.deadline_usec : latest,
                .watch = j->granted ? -1 : j->fd,
        };

        (void) snprintf(url, sizeof(url), "%s%s", e->settings.url, path);
        e->received_usec = now_boottime();
        int r = http_call(e->http, &c, &e->response);
        if (r == -ECANCELED) {
                /* This process is about to exit. The engine expires the session. */
                secret_cleanse(&e->login->token);
                job_fail(j, "Executor disconnected; nothing was done");
        } else if (r < 0) {
                job_set_message(j, "Cannot query engine %.64s: %s", e->settings.url, http_error(e->http));
                j->result.result = j->granted ? WORKER_FAILED : WORKER_UNREACHABLE;
        }
        return r;
}

static int refuse_user(Engine *e, Job *j, const char *why) {
        job_fail(j, "Login to the engine as %.48s failed. Check " MANAGER_CONF ". Reason: %s",
                e->login->user, why);
        /* Every request needs the default login for its lookup. */
        if (!j->granted && e->login == &e->settings.login)
                j->result.result = WORKER_UNREACHABLE;
        return -EACCES;
}

static const char *filter_header(const Engine *e) {
        return e->settings.filter ? "Filter: true" : "Filter: false";
}

/* A 3.x engine needs basic authentication on each call. Sets e->is_legacy if this is one. */
static int try_legacy_api(Engine *e, Job *j) {
        /* Without the filter, the entry point includes statistics that only administrators may query. */
        const char *const headers[] = { "Accept: application/xml", "Version: 3", filter_header(e), NULL };

        e->is_legacy = true;
        int r = call(e, j, LEGACY_API, headers, NULL, false);
        if (r >= 0 && e->response.status == 401)
                r = refuse_user(e, j, "Unauthorized");
        else if (r >= 0 && e->response.status == 400)
                r = engine_fail_http(e, j);
        e->is_legacy = r >= 0 && e->response.status == 200 &&
                       reply_is_legacy_api(e->response.body, e->response.size);
        return r;
}

static int log_in(Engine *e, Job *j) {
        static const char *const headers[] = { "Accept: application/json", NULL };
        char user[1024], password[3 * sizeof(Secret)], body[sizeof(user) + sizeof(password) + 128], why[96];
        int r = -EINVAL;

        if (http_escape(e->login->user, user, sizeof(user)) &&
                http_escape(e->login->password.text, password, sizeof(password))) {
                (void) snprintf(body, sizeof(body),
                        "grant_type=password&scope=ovirt-app-api&username=%s&password=%s", user, password);
                r = call(e, j, SSO, headers, body, false);
        } else
                job_fail(j, "User= in " MANAGER_CONF " is too long");
        explicit_bzero(password, sizeof(password));
        explicit_bzero(body, sizeof(body));
        if (r < 0)
                return r;
        if (reply_json_text(e->response.body, "error_description", why, sizeof(why)) ||
                reply_json_text(e->response.body, "error", why, sizeof(why))) {
                r = refuse_user(e, j, why);
        } else if (!reply_json_text(e->response.body, "access_token", e->login->token.text,
                           sizeof(e->login->token.text))) {
                long status = e->response.status;

                r = try_legacy_api(e, j);
                if (r >= 0 && !e->is_legacy) {
                        job_fail(j,
                                "The engine returned no token (HTTP status %ld). Check that it is running, and Url= in " MANAGER_CONF,
                                status);
                        r = -EAGAIN;
                }
        }
        explicit_bzero(e->response.body, e->response.size);
        return r;
}

static int call_api(Engine *e, Job *j, const char *path, const char *body, bool is_list) {
        char correlation[64], id[AUDIT_ID_SIZE], whole[URL_SIZE];

        audit_id_text(j->request.request.id, id);
        (void) snprintf(correlation, sizeof(correlation), "Correlation-Id: %s", id);
        for (bool again = false;; again = true) {
                int r = e->login->token.text[0] || e->is_legacy ? 0 : log_in(e, j);

                if (r < 0)
                        return r;
                const char *const headers[] = { "Accept: application/xml",
                        e->is_legacy ? "Version: 3" : "Version: 4", filter_header(e),
                        body ? correlation : NULL, "Content-Type: application/xml", NULL };
                (void) snprintf(whole, sizeof(whole), "%s%s", e->is_legacy ? LEGACY_API : API, path);
                r = call(e, j, whole, headers, body, is_list);
                if (r < 0)
                        return r;
                if (e->response.status != 401)
                        return (int) e->response.status;
                secret_cleanse(&e->login->token);
                e->is_legacy = false;
                if (again)
                        return engine_fail_http(e, j);
        }
}

int engine_call(Engine *e, Job *j, const char *path, const char *body) {
        return call_api(e, j, path, body, false);
}

int engine_get_list(Engine *e, Job *j, const char *path) {
        return call_api(e, j, path, NULL, true);
}

int engine_fail_http(Engine *e, Job *j) {
        static const struct {
                long status;
                const char *advice;
        } table[] = {
                { 302, "Check Url= in " MANAGER_CONF "." },
                { 401, "It rejects the token that it has just issued." },
                { 403, "Give the user a role that permits it, such as UserRole." },
                { 404, "Check Url= in " MANAGER_CONF ", and that the user has a role for the VM." },
                { 409, "The VM is busy, or its host is unresponsive." },
                { 503, "It may be starting." },
        };
        const char *advice = "See its engine.log.";
        char why[REPLY_TEXT_SIZE];

        for (size_t i = 0; i < ELEMENTSOF(table); i++)
                if (table[i].status == e->response.status)
                        advice = table[i].advice;
        if (e->response.status == 400 && !e->settings.filter && !j->granted)
                advice = "Filter=no needs an administrator.";
        (void) reply_is_accepted(e->response.body, e->response.size, why);
        return job_fail_errno(j, -EACCES, "The engine refused a call by %.48s (HTTP %ld). %s %s",
                e->login->user, e->response.status, advice, why);
}

static void log_out(Engine *e, Login *l) {
        static const char *const headers[] = { "Accept: application/json", NULL };
        char url[URL_SIZE], token[3 * sizeof(Secret)] = "", body[sizeof(token) + 32];
        HttpCall c = { .url = url,
                .body = body,
                .headers = headers,
                .deadline_usec = now_monotonic() + LOG_OUT_USEC,
                .watch = -1 };

        (void) snprintf(url, sizeof(url), "%s/ovirt-engine/services/sso-logout", e->settings.url);
        (void) http_escape(l->token.text, token, sizeof(token));
        (void) snprintf(body, sizeof(body), "scope=&token=%s", token);
        (void) http_call(e->http, &c, &e->response);
        explicit_bzero(token, sizeof(token));
        explicit_bzero(body, sizeof(body));
        secret_cleanse(&l->token);
}

void engine_log_out(Engine *e) {
        for (Login *l = &e->settings.login; l; l = l->next)
                if (l->token.text[0])
                        log_out(e, l);
}
