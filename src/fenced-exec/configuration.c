/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "configuration.h"
#include "log.h"
#include "names.h"
#include "suggestion.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

/* Without credentials, fence_virtd's key may exist but be unreadable. */
static bool is_unreadable_legacy_key(const char *key, const char *credentials) {
        return !credentials && strcmp(key, KEYRING_LEGACY) == 0 && access(LEGACY_KEY_PATH, F_OK) == 0;
}

/* A typo here would deny every guest of the group. */
static void warn_of_missing_keys(const Policy *p, const Keyring *k, const char *credentials) {
        const char *key, *group;
        char names[256];

        for (size_t i = 0; policy_next_key(p, &i, &key, &group);)
                if (!keyring_has(k, key) && !is_unreadable_legacy_key(key, credentials))
                        log_warning("groups.d/%s.conf names key:%s, but there is no such key. There are: %s",
                                group, key, keyring_names(k, names, sizeof(names)));
}

/* No fallback: another backend may know fewer hosts, and report a running guest as off. */
static int check_backend_is_built(const Settings *s, const char *path, ConfError *ret_error) {
        const char *feature = backend_kind_missing_feature(s->backend);

        if (!feature)
                return 0;
        (void) conf_refuse(ret_error, path, 0,
                "the backend %s is needed because %s, but was not built; install a build with -D%s=enabled",
                backend_kind_name(s->backend), s->backend_why ? s->backend_why : "Backend= names it",
                feature);
        return -ENOPKG;
}

static int load_rules(const char *directory, Configuration *c, ConfError *ret_error) {
        char conf[4096];
        Rules rules;
        int r = rules_load(directory, &rules, ret_error);

        if (r < 0)
                return r;
        c->settings = rules.settings;
        c->policy = rules.policy;
        (void) snprintf(conf, sizeof(conf), "%s/fence-virt.conf", directory);
        return check_backend_is_built(c->settings, conf, ret_error);
}

static int load_cluster(const char *credentials, Configuration *c, ConfError *ret_error) {
        if (c->settings->backend == BACKEND_AMQP)
                return cluster_load_amqp(c->settings->amqp_hosts.words, keyring_get(c->keyring, "amqp"),
                        &c->cluster, ret_error);
        return c->settings->backend == BACKEND_CLUSTER
                       ? cluster_load(COROSYNC_CONF, credentials, &c->cluster, ret_error)
                       : 0;
}

static void warn_of_unknown_nodes(const Configuration *c) {
        for (char **name = c->settings->voting_only.words; c->cluster && name && *name; name++) {
                const Nodes *nodes = &c->cluster->nodes;
                Suggestion g = {};

                if (nodes_find(nodes, *name) != 0)
                        continue;
                for (size_t i = 0; i < nodes->n; i++)
                        suggestion_consider(&g, *name, nodes->list[i].name);
                log_warning("VotingOnly= names %s, which is not in %s.%s%s%s", *name,
                        c->cluster->kind->nodes, g.name[0] ? " Did you mean " : "", g.name,
                        g.name[0] ? "?" : "");
        }
}

static void warn_if_not_in_hosts(const ConfList *hosts, const char *self) {
        const char *same_short_name = NULL;
        size_t n = strcspn(self, ".");
        Suggestion g = {};

        for (size_t i = 0; i < hosts->n; i++) {
                if (strcmp(hosts->words[i], self) == 0)
                        return;
                if (strcspn(hosts->words[i], ".") == n && strncasecmp(hosts->words[i], self, n) == 0)
                        same_short_name = hosts->words[i];
                suggestion_consider(&g, self, hosts->words[i]);
        }
        const char *nearest = same_short_name ? same_short_name : g.name;
        log_warning(
                "[Amqp] Hosts= does not list this host, %s%s%s. Correct Hosts= on all hosts, or set Name= "
                "in amqp.conf.",
                self, *nearest ? "; the nearest name is " : "", nearest);
}

int configuration_load(
        const char *directory, const char *credentials, Configuration *ret, ConfError *ret_error) {
        _cleanup_(configuration_done) Configuration c = {};
        char keys[4096];

        (void) snprintf(keys, sizeof(keys), "%s/keys", directory);
        int r = load_rules(directory, &c, ret_error);
        if (r >= 0)
                r = keyring_load(keys, credentials, &c.keyring, ret_error);
        if (r >= 0)
                r = load_cluster(credentials, &c, ret_error);
        if (r < 0)
                return r;
        warn_of_missing_keys(c.policy, c.keyring, credentials);
        warn_of_unknown_nodes(&c);
        *ret = TAKE(c, (Configuration){});
        return 0;
}

/* systemd turns this file into a credential, which hides its mode, and silently ignores a directory. */
static int check_legacy_key(ConfError *ret_error) {
        struct stat st;

        if (stat(LEGACY_KEY_PATH, &st) < 0 || (S_ISREG(st.st_mode) && !(st.st_mode & 077)))
                return 0;
        return conf_refuse(ret_error, LEGACY_KEY_PATH, 0,
                "a key must be a file that only root may read; run chmod 0600 on it, or remove it");
}

int configuration_load_current(Configuration *ret, ConfError *ret_error) {
        int r = check_legacy_key(ret_error);

        return r < 0 ? r : configuration_load(CONFDIR, getenv("CREDENTIALS_DIRECTORY"), ret, ret_error);
}

bool configuration_has_objection(const Settings *s, const char *directory, OtherFiles *o) {
        if (s->backend == BACKEND_AMQP && o->amqp_name[0])
                warn_if_not_in_hosts(&s->amqp_hosts, o->amqp_name);
        other_files_check_channels(directory, o);
        if (s->objection.message[0])
                *o = (OtherFiles){ .objection = s->objection };
        return o->objection.message[0] != '\0';
}

int configuration_reload(Configuration *ret, ConfError *ret_error) {
        _cleanup_(configuration_done) Configuration c = {};
        OtherFiles o = {};

        other_files_recall_secret(&o);
        int r = configuration_load_current(&c, ret_error);
        if (r < 0)
                return r;
        if (configuration_has_objection(c.settings, CONFDIR, &o)) {
                *ret_error = o.objection;
                return -EBADMSG;
        }
        *ret = TAKE(c, (Configuration){});
        return 0;
}

int configuration_load_last_good(Configuration *ret, ConfError *ret_error) {
        _cleanup_(configuration_done) Configuration c = {};

        if (access(LAST_GOOD_CONF_DIR, F_OK) < 0)
                return -errno;
        int r = load_rules(LAST_GOOD_CONF_DIR, &c, ret_error);
        if (r >= 0)
                r = keyring_load_with_fallback(CONFDIR "/keys", getenv("CREDENTIALS_DIRECTORY"),
                        LAST_GOOD_CONF_DIR "/keys", check_legacy_key(&(ConfError){}) < 0, &c.keyring,
                        ret_error);
        if (r >= 0 && load_cluster(getenv("CREDENTIALS_DIRECTORY"), &c, &(ConfError){}) < 0) {
                c.cluster = cluster_without_nodes(
                        c.settings->backend == BACKEND_AMQP ? &cluster_amqp : &cluster_corosync,
                        getenv("CREDENTIALS_DIRECTORY"));
                r = c.cluster ? 0 : -ENOMEM;
        }
        if (r < 0)
                return r;
        warn_of_missing_keys(c.policy, c.keyring, getenv("CREDENTIALS_DIRECTORY"));
        *ret = TAKE(c, (Configuration){});
        return 0;
}

void configuration_done(Configuration *c) {
        settings_free(c->settings);
        policy_unref(c->policy);
        keyring_unref(c->keyring);
        cluster_free(c->cluster);
        *c = (Configuration){};
}
