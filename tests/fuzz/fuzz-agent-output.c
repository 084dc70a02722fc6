/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Input: a fence agent's exit status as a digit, its stdout, a NUL and its stderr. "Off" needs both the status and the word, and the
 * message is printable and shows no part of the password. */

#include "basic/subprocess.h"
#include "delegate.h"
#include "fuzz.h"

#define PASSWORD_START "Zq7x"
#define PASSWORD       PASSWORD_START "5-secret"

static char *output, *errors;
static int status;

/* These two replace subprocess.c, so that no program is started. */
int subprocess_run(Subprocess *r) {
        r->output = strdup(output);
        r->errors = strdup(errors);
        check(r->output && r->errors);
        return status;
}

void subprocess_done(Subprocess *r) {
        free(r->output);
        free(r->errors);
}

static bool password_is_always_whole(const char *text) {
        for (const char *p = text; (p = strstr(p, PASSWORD_START)); p++)
                if (strncmp(p, PASSWORD, strlen(PASSWORD)) != 0)
                        return false;
        return true;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
        static const Agent agent = { .name = "fence_test",
                .options = "username=admin\nssl=1\npower_wait=5\npassword=\"" PASSWORD "\"\n" };
        static const Machine machine = { .plug = "web1", .agent = &agent };
        Job j = { .fd = -1 };
        Delegate d = {};

        if (size == 0)
                return 0;
        status = *data++ % 16;
        size--;
        output = fuzz_take_string(&data, &size);
        errors = fuzz_take_string(&data, &size);

        PowerState power = agent_get_power(&d, &j, &machine, true, 0);
        const char *message = j.result.message;
        check((power == POWER_ON) == (status == 0));
        check(power != POWER_OFF || (status == 2 && strcasestr(output, "off")));
        check((power == POWER_UNKNOWN) == (*message != '\0'));
        check(fuzz_is_printable(message, sizeof(j.result.message)));
        check(!password_is_always_whole(errors) || !strstr(message, PASSWORD_START));
        /* This agent gives the same answer for a machine that does not exist. */
        check(agent_get_power(&d, &j, &machine, false, 0) != POWER_OFF);
        free(output);
        free(errors);
        return 0;
}
