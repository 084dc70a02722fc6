/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "agents/agent-run.h"
#include "agents/fence-agents.h"
#include "basic/subprocess.h"

#include <stdio.h>

#define WORD "abcdefghijklmnopqrstuvwxyz0123456789_"

typedef struct Forbidden {
        const char *name, *why;
} Forbidden;

static const char loop
        [] = "it would call fence-virt again; use the platform's own agent",
    no_proof[] = "it does not switch machines off; use a power agent",
    storage[] =
            "it only cuts access to disks or the network and leaves the machine running; use a power agent",
    engine[] = "use Backend=ovirt, which tells VMs apart and needs no agent";

static const Forbidden forbidden_agents[] = {
        { "fence_virt", loop },
        { "fence_virtd", loop },
        { "fence_xvm", loop },
        { "fence_legacy", no_proof },
        { "fence_rhevm", engine },
};

static const char ours[] = "fence-virt sets this itself; remove the line",
                  leaks_secrets[] = "it writes passwords to logs; remove the line",
                  missing[] = "a machine that is not found may still run; remove the line",
                  network[] = "a machine without a network still writes to its disks; remove the line";

static const Forbidden forbidden_options[] = {
        { "action", ours },
        { "nodename", ours },
        { "option", ours },
        { "plug", ours },
        { "plug_separator", ours },
        { "port", ours },
        { "uuid", ours },
        { "separator", ours },
        { "debug", leaks_secrets },
        { "debug_file", leaks_secrets },
        { "verbose", leaks_secrets },
        { "verbose_level", leaks_secrets },
        { "missing_as_off", missing },
        { "network_fencing", network },
};

/* Agents treat '-' and '_' in option names alike. */
static bool is_same(const char *a, const char *b) {
        for (; *a && *a != '='; a++, b++)
                if (*b != (*a == '-' ? '_' : *a))
                        return false;
        return !*b;
}

static const char *find_forbidden(const Forbidden *list, size_t n, const char *name) {
        for (size_t i = 0; i < n; i++)
                if (is_same(name, list[i].name))
                        return list[i].why;
        return NULL;
}

const char *agent_forbidden_reason(const char *name) {
        switch (fence_agent_find(name)->kind) {
        case AGENT_FABRIC:
                return storage;
        case AGENT_WATCHDOG:
        case AGENT_CRASH_WITNESS:
        case AGENT_NO_POWER:
                return no_proof;
        default:
                return find_forbidden(forbidden_agents, ELEMENTSOF(forbidden_agents), name);
        }
}

bool agent_sees_one_host(const char *name) {
        return streq(name, "fence_virsh") || streq(name, "fence_vbox");
}

/* Returns why the option is forbidden, or NULL. `name` may end at a '='. */
static const char *option_forbidden_reason(const char *name) {
        return find_forbidden(forbidden_options, ELEMENTSOF(forbidden_options), name);
}

/* True if the option's value is never secret and may be logged. */
static bool option_is_harmless(const char *name) {
        static const char *const harmless[] = { "cipher", "ip", "ipaddr", "ipport", "login", "username" };

        for (size_t i = 0; i < ELEMENTSOF(harmless); i++)
                if (is_same(name, harmless[i]))
                        return true;
        return false;
}

const char *agent_parse_name(const char *value, char ret[static AGENT_NAME_SIZE]) {
        const char *name = starts_with(value, AGENTS_DIR) ? value + strlen(AGENTS_DIR) : value;

        if (!starts_with(name, "fence_") || name[strspn(name, WORD)] || strlen(name) >= AGENT_NAME_SIZE)
                return "expected a fence agent in " AGENTS_DIR ", such as fence_pve";
        memcpy(ret, name, strlen(name) + 1);
        return agent_forbidden_reason(name);
}

int agent_add_option(char options[static OPTIONS_SIZE], const char *option, const char **reason) {
        size_t n_name = strspn(option, "-" WORD "ABCDEFGHIJKLMNOPQRSTUVWXYZ"), used = strlen(options);

        if (n_name == 0 || option[n_name] != '=')
                *reason = "write Option=NAME=VALUE, with a name from the agent's man page";
        else
                *reason = option_forbidden_reason(option);
        if (!*reason && used + strlen(option) + 2 > OPTIONS_SIZE)
                *reason = "the options of this agent are too long";
        if (*reason)
                return -EINVAL;
        (void) snprintf(options + used, OPTIONS_SIZE - used, "%s\n", option);
        if (!option_is_harmless(option) || (!strstr(option, " #") && !strstr(option, " ;")))
                return 0;
        *reason = "the agent receives the rest of the line; move the comment to a line of its own";
        return CONF_WARNING;
}

int agent_verify(const char *name, const char *user, const char *file, ConfError *ret_error) {
        char path[sizeof(AGENTS_DIR) + AGENT_NAME_SIZE];

        (void) snprintf(path, sizeof(path), AGENTS_DIR "%.63s", name);
        if (access(path, X_OK) >= 0)
                return 0;
        if (errno == EACCES)
                return conf_refuse(ret_error, path, 0,
                        "the user %s cannot run this agent; run: chmod a+rx %s", user, path);
        return conf_refuse(ret_error, path, 0,
                "this agent is not installed; install it, or correct Agent= in %s", file);
}

/* Searches the original text, because one value can be part of another. */
static void mask(char *text, const char *original, const char *secret, size_t n) {
        for (const char *p = original; n > 0 && (p = memmem(p, strlen(p), secret, n)); p += n)
                memset(text + (p - original), '*', n);
}

/* Masks option values in an agent's output, except booleans and those that are never secret. */
static void mask_secrets(const char *options, char *text) {
        _cleanup_free_ char *original = strdup(text);
        const char *end;
        bool is_switch;

        if (!original) {
                memset(text, '*', strlen(text));
                return;
        }
        for (const char *line = options; *line; line = end + 1) {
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

static void explain(AgentRun *r, int status, char *errors) {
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
                        (void) snprintf(r->message, sizeof(r->message), "%s (%s) %s", r->name, r->action,
                                table[i].why);
                        return;
                }
        if (status < 0) {
                errno = -status;
                (void) snprintf(r->message, sizeof(r->message), "%s cannot be started: %m", r->name);
                return;
        }
        mask_secrets(r->options, errors);
        const char *reason = find_reason(errors);
        (void) snprintf(r->message, sizeof(r->message), "%s (%s) exited with %d%s%s", r->name, r->action,
                status, *reason ? ": " : "", reason);
}

int agent_run(AgentRun *r, char **ret_output) {
        char path[sizeof(AGENTS_DIR) + AGENT_NAME_SIZE], input[OPTIONS_SIZE + 2 * PLUG_SIZE + 256];
        Subprocess process = {
                .path = path, .input = input, .deadline_usec = r->deadline_usec, .watch = r->watch
        };

        (void) snprintf(path, sizeof(path), AGENTS_DIR "%s", r->name);
        /* Old agents call the plug "port". */
        (void) snprintf(input, sizeof(input),
                *r->plug ? "%s%saction=%s\nplug=%s\nport=%s\n" : "%s%saction=%s\n",
                fence_agent_find(r->name)->default_options ?: "", r->options, r->action, r->plug, r->plug);
        int status = subprocess_run(&process);
        explicit_bzero(input, sizeof(input));
        if (status != 0)
                explain(r, status, process.errors ? process.errors : (char *) "");
        if (ret_output && status >= 0)
                *ret_output = TAKE(process.output, NULL);
        subprocess_done(&process);
        return status;
}

/* Exit status 2 is not enough: an interpreter that cannot read its script also returns it. */
bool agent_reports_off(int status, const char *output) {
        if (status != AGENT_EXIT_OFF)
                return false;
        size_t n = strlen(output);

        while (n > 0 && strchr("\r\n ", output[n - 1]))
                n--;
        return n >= 3 && strncasecmp(output + n - 3, "off", 3) == 0;
}
