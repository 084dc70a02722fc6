/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* fence-virtctl verdict and serve-verdict: what this host tells its peers about itself. Both are internal. */

#include "basic/log.h"
#include "health/health.h"
#include "health/rules/site.h"
#include "health/sources/gathering.h"
#include "ipc/verdict-protocol.h"
#include "journal/history-news.h"
#include "verbs.h"

/* The scripts that call it look for one problem, also just after a restart of the services. A check that ends early would hide that. */
#define SCRIPT_TIMEOUT_USEC (15 * USEC_PER_SEC)

int verb_verdict(int argc, char *argv[]) {
        _cleanup_(health_done) Health h = {};
        int r = health_load_host(SCRIPT_TIMEOUT_USEC, &h);

        if (r < 0)
                return health_report_error(r, true);
        output_print(health_own_verdict(&h));
        /* Then the verdict lacks the problems that only the executor finds. */
        CallResult call = h.facts->executor.call;
        return call == CALL_FAILED || call == CALL_BUSY ? EXIT_FAILURE : EXIT_SUCCESS;
}

int verb_serve_verdict(int argc, char *argv[]) {
        _cleanup_(health_done) Health h = {};
        HostVerdict reply = {};
        VerdictQuery query;

        int r = ipc_recv(STDIN_FILENO, IPC_VERDICT_QUERY, &query, sizeof(query), 0);
        if (r < 0) {
                log_error_errno(r, "Failed to receive the executor's query: %m");
                return EXIT_FAILURE;
        }
        /* The metrics of each peer ask every minute. */
        r = health_load_scope(query.timeout_usec, SCOPE_HOST, TRY_QUIETLY, &h);
        if (r < 0)
                return health_report_error(r, false);
        json_object *verdict = health_own_verdict(&h);
        history_news_put(verdict, gathering_history(h.gathering));
        if (strlen(health_verdict_text(verdict)) > VERDICT_TEXT_MAX)
                json_object_object_del(verdict, HISTORY_NEWS_FIELD);
        COPY_STRING(reply.text, health_verdict_text(verdict));
        json_object_put(verdict);
        /* The executor may have been restarted meanwhile. */
        (void) ipc_send(STDIN_FILENO, IPC_VERDICT, &reply, sizeof(reply), 0);
        return EXIT_SUCCESS;
}
