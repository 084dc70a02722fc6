/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The imported policy must allow exactly what fence_virtd allowed. For each configuration in tests/data/import, every source
 * that it names, and some that it does not, is checked against every domain that it names. */

#include <arpa/inet.h>
#include <strings.h>

#include "configurations.h"
#include "import/translate.h"
#include "policy/policy-data.h"
#include "policy/settings.h"
#include "scratch.h"

#define OUTSIDER "5ca1ab1e-0000-4000-8000-000000000000"

/* Does the group have this text as uuid or ip? */
static bool has(const LegacyConf *old, const LegacyNode *group, const char *name, const char *text) {
        for (size_t i = 1; i < old->n; i++)
                if (&old->nodes[old->nodes[i].parent] == group &&
                        strcasecmp(old->nodes[i].name, name) == 0 &&
                        strcasecmp(old->nodes[i].value, text) == 0)
                        return true;
        return false;
}

/* What fence_virtd 4.12 does with a request. source: address, CID, or the UUID of a domain on a serial
 * port. */
static bool legacy_allows(const LegacyConf *old, const char *source, const char *target) {
        const LegacyNode *groups = legacy_conf_find_block(old, legacy_top(old), "groups");
        bool any = false;

        for (size_t i = 1; groups && i < old->n; i++) {
                const LegacyNode *group = &old->nodes[i];

                if (&old->nodes[group->parent] != groups)
                        continue;
                any = true;
                if ((has(old, group, wire_is_uuid(source) ? "uuid" : "ip", source) ||
                            legacy_conf_find(old, group, LEGACY_ANY_KEY)) &&
                        has(old, group, "uuid", target))
                        return true;
        }
        return !any;
}

static Policy *new_policy(const Plan *plan) {
        Policy *p = policy_new(plan->allows_all ? POLICY_DEFAULT_ALLOW : POLICY_DEFAULT_DENY);
        ConfError error;

        cr_assert(p);
        for (size_t i = 0; i < plan->n_files; i++) {
                const PlanFile *file = &plan->files[i];

                if (strncmp(file->path, GROUPS_DIR, strlen(GROUPS_DIR)) == 0)
                        cr_assert_eq(policy_parse_group(
                                             p, "group", file->path, file->text, strlen(file->text), &error),
                                0, "%s: %s", file->path, error.message);
        }
        policy_sort(p);
        return p;
}

/* Returns false if the text is not a valid requester for this transport. */
static bool requester_of(const Plan *plan, const char *text, Requester *ret, char source[static 64]) {
        const char *transport = plan->transport, *reason;
        const char *key = plan->new_key ? strrchr(plan->new_key, '/') + 1 : "fence_xvm";
        char words[128];

        *ret = (Requester){};
        if (strcmp(transport, "serial") == 0) {
                (void) snprintf(source, 64, "%s", text);
                return wire_is_uuid(text) && requester_parse(text, ret, &reason) == 0;
        }
        (void) snprintf(words, sizeof(words), "key:%.*s %s%s", (int) strcspn(key, "."), key,
                strcmp(transport, "vsock") == 0 ? "cid:" : "", text);
        if (!*text || wire_is_uuid(text) || requester_parse(words, ret, &reason) < 0)
                return false;
        if (ret->family == AF_VSOCK)
                (void) snprintf(source, 64, "%u", ret->cid);
        else
                cr_assert(inet_ntop(ret->family, ret->address, source, 64));
        return true;
}

/* Members= cannot express such a name, and import adds a note about it. */
static bool is_lost(const char *target) {
        return strncmp(target, "metadata:", strlen("metadata:")) == 0;
}

static unsigned compare(const char *file, const LegacyConf *old, const Plan *plan) {
        _cleanup_(policy_unrefp) Policy *policy = new_policy(plan);
        static const char *const outsiders[] = { "10.9.9.9", "2001:db8::9", "99", OUTSIDER };
        unsigned n = 0;

        for (size_t i = 0; i < old->n + ELEMENTSOF(outsiders); i++)
                for (size_t k = 0; k <= old->n; k++) {
                        const char *who = i < old->n ? old->nodes[i].value : outsiders[i - old->n],
                                   *target = k < old->n ? old->nodes[k].value : OUTSIDER;
                        char source[64];
                        Requester requester;

                        if (!who || !target || !*target || is_lost(target) ||
                                !requester_of(plan, who, &requester, source))
                                continue;
                        const PolicyDomain domain = { wire_is_uuid(target) ? "" : target,
                                wire_is_uuid(target) ? target : "", "" };
                        Verdict should = legacy_allows(old, source, target) ? VERDICT_ALLOW : VERDICT_DENY;
                        cr_expect_eq(policy_check(policy, &requester, ACTION_OFF, &domain, NULL), should,
                                "%s: %s -> %s", file, source, target);
                        n++;
                }
        return n;
}

/* The executor reads this file with its own parser. */
static void check_settings(const char *file, const Plan *plan) {
        _cleanup_(settings_freep) Settings *settings = NULL;
        ConfError error = {};

        scratch_write_text("imported.conf", "");
        for (size_t i = 0; i < plan->n_files; i++)
                if (strcmp(plan->files[i].path, IMPORTED_CONF) == 0)
                        scratch_write_text("imported.conf", plan->files[i].text);
        cr_assert_eq(settings_load(scratch_path("imported.conf"), "/nowhere", &settings, &error), 0,
                "%s: %u: %s", file, error.line, error.message);
        cr_expect_eq(settings->policy_default == POLICY_DEFAULT_ALLOW, plan->allows_all, "%s", file);
        cr_expect_not(
                settings->multicast_local_only && strcmp(plan->transport, "multicast") == 0, "%s", file);
}

static void compare_file(const char *name, void *userdata) {
        _cleanup_(legacy_conf_done) LegacyConf old = {};
        _cleanup_(plan_done) Plan plan = {};
        ConfError error;
        size_t size;
        _cleanup_free_ char *text = configuration_text(name, &size);

        if (legacy_conf_read(name, text, size, &old, &error) < 0 || translate(name, &old, &plan, &error) < 0)
                return;
        check_settings(name, &plan);
        *(unsigned *) userdata += compare(name, &old, &plan);
}

TestSuite(rights, .init = scratch_set_up, .fini = scratch_tear_down);

Test(rights, are_preserved_by_the_import) {
        unsigned n = 0;

        configurations_each(compare_file, &n);
        cr_expect_gt(n, 500, "only %u requests were tried", n);
}
