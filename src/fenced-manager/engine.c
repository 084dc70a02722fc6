/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "engine.h"
#include "basic/names.h"

#include <stdio.h>

#define SSO        "/ovirt-engine/sso/oauth/token"
#define API        "/ovirt-engine/api"
#define LEGACY_API "/api"

/* An engine that takes longer for one call is considered hung. Pacemaker would give fence_rhevm 60 seconds for all its calls. */
#define CALL_TIMEOUT_USEC (58 * USEC_PER_SEC)
#define LOG_OUT_USEC      USEC_PER_SEC

enum { URL_SIZE = 2048 };

typedef enum CallKind { CALL_PLAIN, CALL_LIST, CALL_FOR_REQUESTER } CallKind;

/* For fence-virtctl status. */
static void set_problem(Job *job, EngineProblem problem) {
        if (job->input.kind == WORKER_JOB_PING || job->input.kind == WORKER_JOB_LIST)
                job->result.backend.problem = problem;
}

static int call_url(Engine *engine, Job *job, const char *path, const char *const *headers, const char *body,
        bool is_list) {
        uint64_t latest = now_monotonic() + CALL_TIMEOUT_USEC;
        char url[URL_SIZE];
        HttpCall call = {
                .url = url,
                .body = body,
                .headers = headers,
                .size_max = is_list ? HTTP_LIST_MAX : HTTP_BODY_MAX,
                .token = engine->login->token.text[0] ? engine->login->token.text : NULL,
                .user = engine->is_legacy ? engine->login->user : NULL,
                .password = engine->login->password.text,
                .deadline_usec = job->input.deadline_usec < latest ? job->input.deadline_usec : latest,
                .watch = job->granted ? -1 : job->fd,
        };

        (void) snprintf(url, sizeof(url), "%s%s", engine->settings.url, path);
        job_trace(job, "Waiting for the engine: %s %s", body ? "POST" : "GET", path);
        engine->received_usec = now_boottime();
        int r = http_call(engine->http, &call, &engine->response);
        if (r >= 0)
                job_trace(job, "The engine replied with the status %ld.", engine->response.status);
        if (r == -ECANCELED) {
                /* This process is about to exit. The engine expires the session. */
                secret_cleanse(&engine->login->token);
                job_fail(job, "Executor disconnected; nothing was done");
        } else if (r < 0) {
                job_set_message(job, "Cannot query engine %.64s: %s", engine->settings.url,
                        http_error(engine->http));
                job->result.result = job->granted ? WORKER_FAILED : WORKER_UNREACHABLE;
                set_problem(
                        job, r == -EKEYREJECTED ? ENGINE_PROBLEM_CERTIFICATE : ENGINE_PROBLEM_CONNECTION);
        }
        return r;
}

static int refuse_user(Engine *engine, Job *job, const char *why) {
        job_fail(job, "Login to the engine as %.48s failed. Check " MANAGER_CONF ". Reason: %s",
                engine->login->user, why);
        set_problem(job, ENGINE_PROBLEM_LOGIN);
        /* Every request needs the default login for its lookup. */
        if (!job->granted && engine->login == &engine->settings.login)
                job->result.result = WORKER_UNREACHABLE;
        return -EACCES;
}

static const char *filter_header(const Engine *engine) {
        return engine->settings.filter ? "Filter: true" : "Filter: false";
}

/* A 3.x engine needs basic authentication on each call. Sets engine->is_legacy if this is one. */
static int try_legacy_api(Engine *engine, Job *job) {
        /* Without the filter, the entry point includes statistics that only administrators may query. */
        const char *const headers[] = { "Accept: application/xml", "Version: 3", filter_header(engine),
                NULL };

        engine->is_legacy = true;
        int r = call_url(engine, job, LEGACY_API, headers, NULL, false);
        if (r >= 0 && engine->response.status == 401)
                r = refuse_user(engine, job, "Unauthorized");
        else if (r >= 0 && engine->response.status == 400)
                r = engine_fail_http(engine, job);
        engine->is_legacy = r >= 0 && engine->response.status == 200 &&
                            reply_is_legacy_api(engine->response.body, engine->response.size);
        return r;
}

static int log_in(Engine *engine, Job *job) {
        static const char *const headers[] = { "Accept: application/json", NULL };
        char user[1024], password[3 * sizeof(Secret)], body[sizeof(user) + sizeof(password) + 128], why[96];
        int r = -EINVAL;

        if (http_escape(engine->login->user, user, sizeof(user)) &&
                http_escape(engine->login->password.text, password, sizeof(password))) {
                (void) snprintf(body, sizeof(body),
                        "grant_type=password&scope=ovirt-app-api&username=%s&password=%s", user, password);
                r = call_url(engine, job, SSO, headers, body, false);
        } else
                job_fail(job, "User= in " MANAGER_CONF " is too long");
        explicit_bzero(password, sizeof(password));
        explicit_bzero(body, sizeof(body));
        if (r < 0)
                return r;
        if (reply_json_text(engine->response.body, "error_description", why, sizeof(why)) ||
                reply_json_text(engine->response.body, "error", why, sizeof(why))) {
                r = refuse_user(engine, job, why);
        } else if (!reply_json_text(engine->response.body, "access_token", engine->login->token.text,
                           sizeof(engine->login->token.text))) {
                long status = engine->response.status;

                r = try_legacy_api(engine, job);
                if (r >= 0 && !engine->is_legacy) {
                        job_fail(job,
                                "The engine returned no token (HTTP status %ld). Check that it is running, and Url= in " MANAGER_CONF,
                                status);
                        r = -EAGAIN;
                }
        }
        explicit_bzero(engine->response.body, engine->response.size);
        return r;
}

static int call_api(Engine *engine, Job *job, const char *path, const char *body, CallKind kind) {
        char correlation[64], id[AUDIT_ID_SIZE], whole[URL_SIZE];

        audit_id_text(job->input.request.id, id);
        (void) snprintf(correlation, sizeof(correlation), "Correlation-Id: %s", id);
        for (bool again = false;; again = true) {
                int r = engine->login->token.text[0] || engine->is_legacy ? 0 : log_in(engine, job);

                if (r < 0)
                        return r;
                if (kind == CALL_FOR_REQUESTER && job_has_lost_requester(job))
                        return job_fail_errno(job, -ECANCELED,
                                "The requester left before the engine received the request");
                const char *const headers[] = { "Accept: application/xml",
                        engine->is_legacy ? "Version: 3" : "Version: 4", filter_header(engine),
                        body ? correlation : NULL, "Content-Type: application/xml", NULL };
                (void) snprintf(whole, sizeof(whole), "%s%s", engine->is_legacy ? LEGACY_API : API, path);
                r = call_url(engine, job, whole, headers, body, kind == CALL_LIST);
                if (r < 0)
                        return r;
                if (engine->response.status != 401)
                        return (int) engine->response.status;
                secret_cleanse(&engine->login->token);
                engine->is_legacy = false;
                if (again)
                        return engine_fail_http(engine, job);
        }
}

int engine_call(Engine *engine, Job *job, const char *path, const char *body) {
        return call_api(engine, job, path, body, CALL_PLAIN);
}

int engine_post_for_requester(Engine *engine, Job *job, const char *path, const char *body) {
        return call_api(engine, job, path, body, CALL_FOR_REQUESTER);
}

int engine_get_list(Engine *engine, Job *job, const char *path) {
        return call_api(engine, job, path, NULL, CALL_LIST);
}

int engine_fail_http(Engine *engine, Job *job) {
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
                if (table[i].status == engine->response.status)
                        advice = table[i].advice;
        if (engine->response.status == 400 && !engine->settings.filter && !job->granted)
                advice = "Filter=no needs an administrator.";
        (void) reply_is_accepted(engine->response.body, engine->response.size, why);
        return job_fail_errno(job, -EACCES, "The engine refused a call by %.48s (HTTP %ld). %s %s",
                engine->login->user, engine->response.status, advice, why);
}

static void log_out(Engine *engine, Login *login) {
        static const char *const headers[] = { "Accept: application/json", NULL };
        char url[URL_SIZE], token[3 * sizeof(Secret)] = "", body[sizeof(token) + 32];
        HttpCall call = { .url = url,
                .body = body,
                .headers = headers,
                .deadline_usec = now_monotonic() + LOG_OUT_USEC,
                .watch = -1 };

        (void) snprintf(url, sizeof(url), "%s/ovirt-engine/services/sso-logout", engine->settings.url);
        (void) http_escape(login->token.text, token, sizeof(token));
        (void) snprintf(body, sizeof(body), "scope=&token=%s", token);
        (void) http_call(engine->http, &call, &engine->response);
        explicit_bzero(token, sizeof(token));
        explicit_bzero(body, sizeof(body));
        secret_cleanse(&login->token);
}

void engine_log_out(Engine *engine) {
        for (Login *login = &engine->settings.login; login; login = login->next)
                if (login->token.text[0])
                        log_out(engine, login);
}
