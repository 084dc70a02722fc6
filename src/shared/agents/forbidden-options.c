/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "agents/forbidden-options.h"
#include "agents/fence-agents.h"

typedef struct Forbidden {
        const char *name, *why;
} Forbidden;

static const char loop
        [] = "it would call fence-virt again; use the platform's own agent",
    no_proof[] = "it does not switch machines off; use a power agent",
    storage[] =
            "it only cuts access to disks or the network and leaves the machine running; use a power agent",
    engine[] = "use Backend=ovirt, which tells VMs apart and needs no agent";

static const Forbidden agents[] = {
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

static const Forbidden options[] = {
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

static const char *find(const Forbidden *list, size_t n, const char *name) {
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
        case AGENT_NO_POWER:
                return no_proof;
        default:
                return find(agents, ELEMENTSOF(agents), name);
        }
}

bool agent_sees_one_host(const char *name) {
        return streq(name, "fence_virsh") || streq(name, "fence_vbox");
}

const char *option_forbidden_reason(const char *name) {
        return find(options, ELEMENTSOF(options), name);
}

bool option_is_harmless(const char *name) {
        static const char *const harmless[] = { "cipher", "ip", "ipaddr", "ipport", "login", "username" };

        for (size_t i = 0; i < ELEMENTSOF(harmless); i++)
                if (is_same(name, harmless[i]))
                        return true;
        return false;
}
