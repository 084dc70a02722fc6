/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "import/verify.h"
#include "basic/file-io.h"
#include "basic/log.h"
#include "health/health.h"
#include "import/translate.h"

#include <net/if.h>

/* libvirt may have to start first. */
#define VERIFY_TIMEOUT_USEC (20 * USEC_PER_SEC)

bool import_is_prevented_by(const Problem *p) {
        /* fence_virtd can fence nothing more in these cases. With shared storage, running domains can be fenced. */
        static const ProblemKey tolerated[] = { PROBLEM_MEMBER_ABSENT, PROBLEM_NO_DOMAINS, PROBLEM_NO_GROUPS,
                PROBLEM_SHARED_STORAGE };

        for (size_t i = 0; i < ELEMENTSOF(tolerated); i++)
                if (p->kind == tolerated[i])
                        return false;
        return p->severity == SEVERITY_FAIL;
}

/* The listener waits for its interface, where fence_virtd fell back to all of them. */
static void check_interface(Problems *problems) {
        static const char option[] = "--interface=";
        _cleanup_free_ char *path = text_format(UNIT_DROPIN, "multicast", "service"), *text = NULL;
        char *name = read_file_alloc(AT_FDCWD, path, CONF_FILE_MAX, &text) > 0 ? strstr(text, option) : NULL;

        if (!name || strstr(name + 1, option))
                return;
        name += strlen(option);
        name[strcspn(name, " \n")] = '\0';
        if (!strpbrk(name, "*?[") && if_nametoindex(name) == 0)
                problem_add(problems, PROBLEM_MULTICAST_INTERFACE_IMPORTED, name, "path", path);
}

int import_verify(void) {
        _cleanup_(health_done) Health h = {};
        int r = health_load_executor(VERIFY_TIMEOUT_USEC, &h); /* the listener starts afterwards */

        if (r < 0) {
                log_error_errno(r, "Failed to query the executor: %m. Run this command as root.");
                return EXIT_FAILURE;
        }
        check_interface(&h.problems);
        bool prevented = !h.executor_answered;
        for (size_t i = 0; i < h.problems.n; i++) {
                Problem p = *h.problems.list[i];

                if (p.severity == SEVERITY_OK)
                        continue;
                if (import_is_prevented_by(&p))
                        prevented = true;
                else
                        p.severity = SEVERITY_WARN;
                p.root = NULL; /* which may be tolerated */
                problem_print(&p, NULL);
        }
        output_line("%s",
                prevented
                        ? "fence-virt cannot fence yet, so keep fence_virtd. Correct the failures above, and repeat the command."
                        : "fence-virt can take over from fence_virtd.");
        return prevented ? EXIT_FAILURE : EXIT_SUCCESS;
}
