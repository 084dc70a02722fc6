/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>

#include "setup/power-words.h"
#include "util/output.h"

Test(power_words, a_pasted_line_is_accepted_or_refused_as_a_whole) {
        static const struct {
                const char *agent, *line, *kept, *ignored, *refused[3];
                bool is_usage_error;
        } rows[] = {
                { "fence_ipmilan",
                        "pcmk_host_list=kvm2 ipaddr=bmc passwd=- action=reboot op monitor interval=30s",
                        "ipaddr=bmc passwd=-", "pcmk_host_list=, action=, everything from \"op\" on" },
                { "fence_ipmilan", "ip=bmc lanplus= delay=8 method=cycle stonith-timeout=60", "ip=bmc",
                        "lanplus=, delay=, method=, stonith-timeout=" },
                { "fence_redfish", "ip=bmc port=443 verbose=1 ssl_insecure=True", "ip=bmc ssl_insecure=True",
                        "port=, verbose=" },
                { "fence_apc", "ip=pdu port=3 cmd_prompt=", "ip=pdu port=3 cmd_prompt=" },
                { "fence_ipmilan", "ip=bmc use_sudo=1 passwd_script=/x",
                        .refused = { "use_sudo=", "passwd_script=" } },
                { "fence_redfish", "ip=bmc auth=digest",
                        .refused = { "Cannot use auth=: expected auth=basic" } },
                { "fence_unknown", "method=other", "method=other" }, /* the agent is refused later */
                { "fence_ipmilan", "passwd=s3cret s3cret use_sudo=1",
                        .refused = { "passwd=-", "Argument 2", "use_sudo=" }, .is_usage_error = true },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                _cleanup_free_ char *line = strdup(rows[i].line), *kept = NULL;
                _cleanup_(power_words_done) PowerWords w = {};
                char *words[16] = {}, *rest = line;

                for (size_t n = 0; rest; n++)
                        words[n] = strsep(&rest, " ");
                power_words_sort(rows[i].agent, words, &w);
                cr_expect_eq(w.is_usage_error, rows[i].is_usage_error, "row %zu", i);
                cr_assert_eq(w.refusal == NULL, rows[i].kept != NULL, "row %zu: %s", i, w.refusal);
                for (size_t k = 0; k < ELEMENTSOF(rows[i].refused) && rows[i].refused[k]; k++)
                        cr_expect(strstr(w.refusal, rows[i].refused[k]) && !strstr(w.refusal, "s3cret"),
                                "%s", w.refusal);
                if (w.refusal)
                        continue;
                for (char **option = w.options; *option; option++)
                        text_append(&kept, " ", *option);
                cr_expect_str_eq(kept, rows[i].kept);
                cr_expect_str_eq(w.ignored ? w.ignored : "", rows[i].ignored ? rows[i].ignored : "");
        }
}
