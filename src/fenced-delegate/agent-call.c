/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Runs a fence agent and interprets its exit status and output. */

#include "delegate.h"
#include "forbidden-options.h"
#include "subprocess.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

enum { EXIT_STATUS_OFF = 2 };

/* Searches the original text, because one value can be part of another. */
static void mask(char *text, const char *original, const char *secret, size_t n) {
        for (const char *p = original; n > 0 && (p = memmem(p, strlen(p), secret, n)); p += n)
                memset(text + (p - original), '*', n);
}

/* Masks option values in an agent's output, except booleans and those that are never secret. */
static void mask_secrets(const Agent *a, char *text) {
        _cleanup_free_ char *original = strdup(text);
        const char *end;
        bool is_switch;

        if (!original) {
                memset(text, '*', strlen(text));
                return;
        }
        for (const char *line = a->options; *line; line = end + 1) {
                const char *value = strchr(line, '=') + 1, *reason;
                char word[8];

                end = strchr(line, '\n');
                size_t n = (size_t) (end - value);
                (void) snprintf(word, sizeof(word), "%.*s", (int) n, value);
                if (option_is_harmless(line) ||
                        (n < sizeof(word) && conf_parse_bool(word, &is_switch, &reason) >= 0))
                        continue;
                if (n > 2 && value[0] == '"' && end[-1] == '"') /* agents strip the quotes */
                        mask(text, original, value + 1, n - 2);
                else
                        mask(text, original, value, n);
        }
        explicit_bzero(original, strlen(original));
}

/* Returns the first ERROR line, or else the last line. Modifies the text. */
static const char *find_reason(char *text) {
        static const char mark[] = "ERROR: ";
        char *error = strstr(text, mark);

        if (error) {
                error += strlen(mark);
                error[strcspn(error, "\n")] = '\0';
                return error;
        }
        size_t n = strlen(text);
        while (n > 0 && (text[n - 1] == '\n' || text[n - 1] == ' '))
                text[--n] = '\0';
        const char *line = strrchr(text, '\n');
        return line ? line + 1 : text;
}

static void explain(Delegate *d, Job *j, const Agent *a, const char *action, int status, char *errors) {
        static const struct {
                int error;
                const char *why;
        } table[] = {
                { -ETIMEDOUT, "did not exit in time and was killed" },
                { -ECANCELED, "was killed because the executor disconnected" },
                { -EFBIG, "was killed for writing too much output" },
                { -EINTR, "was killed by a signal" },
                { -EDEADLK, "cannot be killed" },
                { -ENOENT, "is not installed. Install fence-agents" },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++)
                if (table[i].error == status) {
                        job_set_message(j, "%s (%s) %s", a->name, action, table[i].why);
                        return;
                }
        if (status < 0) {
                errno = -status;
                job_set_message(j, "%s cannot be started: %m", a->name);
                return;
        }
        mask_secrets(a, errors);
        const char *reason = find_reason(errors);
        job_set_message(
                j, "%s (%s) exited with %d%s%s", a->name, action, status, *reason ? ": " : "", reason);
}

int agent_call(Delegate *d, Job *j, const Agent *a, const char *action, const char *plug,
        uint64_t deadline_usec, char **ret_output) {
        char path[128], input[OPTIONS_SIZE + 2 * PLUG_SIZE + 64];
        Subprocess r = { .path = path,
                .input = input,
                .deadline_usec = deadline_usec,
                .watch = j->granted ? -1 : j->fd };

        /* Old agents call the plug "port". */
        (void) snprintf(path, sizeof(path), AGENTS_DIR "%s", a->name);
        (void) snprintf(input, sizeof(input), *plug ? "%saction=%s\nplug=%s\nport=%s\n" : "%saction=%s\n",
                a->options, action, plug, plug);
        int status = subprocess_run(&r);
        explicit_bzero(input, sizeof(input));
        d->stuck = d->stuck || status == -EDEADLK;
        if (status != 0)
                explain(d, j, a, action, status, r.errors ? r.errors : (char *) "");
        if (ret_output && status >= 0)
                *ret_output = TAKE(r.output, NULL);
        subprocess_done(&r);
        return status;
}

/* Exit status 2 is not enough: an interpreter that cannot read its script also returns it. */
static bool output_is_off(char *output) {
        size_t n = strlen(output);

        while (n > 0 && strchr("\r\n ", output[n - 1]))
                n--;
        return n >= 3 && strncasecmp(output + n - 3, "off", 3) == 0;
}

/* Some agents report any machine that they cannot find as off. True if this one does not. */
static bool detects_missing_machines(Delegate *d, Job *j, const Agent *a, uint64_t deadline_usec) {
        int status = agent_call(d, j, a, "status", NONEXISTENT_PLUG, deadline_usec, NULL);

        d->unreliable = status == 0 || status == EXIT_STATUS_OFF;
        if (d->unreliable)
                job_set_message(j,
                        "%s also reports \"%s\" for a machine that does not exist, so its status proves nothing. "
                        "Check that the command it runs is installed",
                        a->name, status == 0 ? "on" : "off");
        return status > 0 && !d->unreliable;
}

PowerState agent_get_power(Delegate *d, Job *j, const Machine *m, bool ran, uint64_t deadline_usec) {
        _cleanup_free_ char *output = NULL;
        int status = agent_call(d, j, m->agent, "status", m->plug, deadline_usec, &output);

        d->unreliable = false;
        if (status == 0)
                return POWER_ON;
        if (status != EXIT_STATUS_OFF || !output_is_off(output))
                return POWER_UNKNOWN;
        if (!ran && !detects_missing_machines(d, j, m->agent, deadline_usec))
                return POWER_UNKNOWN;
        j->result.message[0] = '\0';
        return POWER_OFF;
}

AgentKind agent_kind(const Agent *a) {
        AgentKind kind = a->trust_off ? AGENT_POWER : fence_agent_find(a->name)->kind;

        return kind == AGENT_POWER || kind == AGENT_POWER_IF_RUNNING ? kind : AGENT_UNTRUSTED;
}

void agent_explain_distrust(Job *j, const Agent *a) {
        const FenceAgent *known = fence_agent_find(a->name);

        if (known->also_off)
                job_set_message(j,
                        "%s also reports %s machines as off, so %s. To accept that risk, set TrustOff=yes in " DELEGATE_CONF,
                        a->name, known->also_off,
                        known->kind == AGENT_POWER_IF_RUNNING ? "it can fence only a running machine"
                                                              : "its status proves nothing");
        else if (known->flaw)
                job_set_message(j, "%s %s. To accept that risk, set TrustOff=yes in " DELEGATE_CONF, a->name,
                        known->flaw);
        else
                job_set_message(j,
                        "%s is not known to power machines off. If it does, set TrustOff=yes in " DELEGATE_CONF,
                        a->name);
}

uint64_t half_time(const Job *j) {
        uint64_t now = now_monotonic(), end = j->request.deadline_usec;

        return now < end ? now + (end - now) / 2 : end;
}
