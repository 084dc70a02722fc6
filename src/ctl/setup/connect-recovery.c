/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "setup/connect-recovery.h"

/* No host has ever been connected to another. */
static bool is_first(const ConnectPlan *p) {
        FOR_EACH_HOST(h, p)
                if (!host_stays(h) || h->is_known)
                        return false;
        return true;
}

static bool is_replacement(const ConnectPlan *p, const ConnectHost *h) {
        FOR_EACH_HOST(witness, p)
                if (witness->is_established && h->before.id != 0 &&
                        host_is_stranger(h, witness, h->before.id))
                        return true;
        return false;
}

static bool has_moved(const ConnectHost *h) {
        return h->node && h->before.id != 0 && !streq(h->node->addresses[0], h->before.addresses[0]);
}

static bool is_renamed(const ConnectHost *h) {
        return h->node && h->before.id != 0 && !streq(h->node->name, h->before.name);
}

static char *way_back_to_single_hosts(const ConnectPlan *p, ConnectStep failed) {
        _cleanup_free_ char *names = NULL;

        FOR_EACH_HOST(h, p)
                if (facts_have(h->facts, "enabled", CLUSTER_UNIT) ? !host_has(h, "met-peers")
                                                                  : failed >= STEP_SOCKET)
                        text_append(&names, " and ", h->name);
        return names ? text_format("To go back, on %s, run: systemctl disable --now " CLUSTER_UNIT, names)
                     : NULL;
}

/* NULL if the command changes no host's place in the site. */
static char *way_back(const ConnectPlan *p) {
        _cleanup_free_ char *command = text_format("fence-virtctl connect"), *changed = NULL, *added = NULL;
        bool removes = false;

        FOR_EACH_HOST(h, p) {
                if (host_stays(h) ? is_replacement(p, h) : h->before.id != 0 && !h->facts.data)
                        return text_format("There is no way back without the former %s.", h->before.name);
                bool is_known =
                        h->is_known ||
                        (h->is_established && (host_has(h, "met-peers") || h->wish == WISH_UNCHANGED));
                if (is_known || h->wish == WISH_UNCHANGED || (!host_stays(h) && h->before.id != 0))
                        command_append_host(&command, h, is_renamed(h) ? h->before.name : h->name,
                                has_moved(h) ? h->before.addresses[0] : h->address);
                else if (host_stays(h)) {
                        text_append(&added, " ", "--remove");
                        command_append_host(&added, h, h->name, h->address);
                }
                if (has_moved(h) || is_renamed(h))
                        text_append(&changed, " and ", h->name);
                removes = removes || (!host_stays(h) && h->before.id != 0);
        }
        if (!changed && !added && !removes)
                return NULL;
        return text_format("To go back, %s%s%srun: %s%s%s", changed ? "give " : "", changed ?: "",
                changed ? " the former hostname and address, and " : "", command, added ? " " : "",
                added ?: "");
}

/* The hosts that may have lost OnlyHost=yes, or NULL. A step that fails has been taken on the earlier hosts, but not on the last. */
static char *former_only_hosts(const ConnectPlan *p, ConnectStep failed) {
        const ConnectHost *last = NULL;
        char *names = NULL;

        FOR_EACH_HOST(h, p)
                if (h->needs[failed])
                        last = h;
        FOR_EACH_HOST(h, p) {
                ConnectStep step =
                        h->needs[STEP_DROP_ONLY_HOST] ? STEP_DROP_ONLY_HOST : STEP_DROP_ONLY_HOST_EARLY;

                if (h->needs[step] && (failed > step || (failed == step && h != last)))
                        text_append(&names, " and ", h->name);
        }
        return names;
}

static const char *effect_of(const ConnectPlan *p, ConnectStep failed, bool has_dropped_only_host) {
        if (failed < (is_first(p) ? STEP_SOCKET : STEP_LEAVE))
                return has_dropped_only_host
                               ? "Without OnlyHost=yes, stopped members on shared storage cannot be confirmed as off."
                               : "The steps so far have not affected fencing.";
        if (is_first(p))
                return "Until the hosts are connected, members may not start, and stopped ones cannot be confirmed as off.";
        return "Until the change is completed or undone, stopped members may not be confirmed as off, and a guest that is rebooted may stay off.";
}

static const char *losses_of(const ConnectPlan *p, ConnectStep failed) {
        static const ConnectStep deleting[] = { STEP_SEPARATE, STEP_REMOVE_DEVICES, STEP_DELETE_SECRETS };

        for (size_t i = 0; !is_first(p) && i < ELEMENTSOF(deleting); i++)
                if (failed >= deleting[i] && connect_plan_needs(p, deleting[i]))
                        return " Power devices and keys may have been deleted. If you go back, enter the devices again, and follow the cures of fence-virtctl.";
        return "";
}

char *connect_plan_recovery(const ConnectPlan *p, ConnectStep failed) {
        _cleanup_free_ char *command = connect_plan_command(p),
                            *back = is_first(p) ? way_back_to_single_hosts(p, failed) : way_back(p);
        _cleanup_free_ char *
                only_hosts = former_only_hosts(p, failed),
               *restore =
                       only_hosts
                               ? text_format(
                                         "\nIf you go back, and no other host runs their guests, then on %s, run: fence-virtctl add --only-host",
                                         only_hosts)
                               : NULL;

        return text_format("%s%s\nTo go on, correct that, and run: %s%s%s%s",
                effect_of(p, failed, only_hosts), losses_of(p, failed), command, back ? "\n" : "",
                back ?: "", restore ?: "");
}
