/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The files in CONFDIR, and those that fence-virtctl keeps. */

#include "agents/power-conf.h"
#include "basic/file-io.h"
#include "basic/log.h"
#include "channel/channels-conf.h"
#include "health/sources/sources.h"
#include "util/host-settings.h"
#include "util/printed-map.h"
#include "util/removed-keys.h"

#include <sys/stat.h>

static void release_settings(void *settings) {
        settings_free(settings);
}

void gather_configuration(Gathering *g) {
        ConfigurationFacts *c = &g->facts.configuration;
        _cleanup_free_ char *error = NULL;
        Settings *settings = NULL;

        c->are_groups_read = group_files_load(GROUP_FILES_DIR, &c->groups) >= 0;
        (void) host_settings_load(&settings, &error);
        c->settings = gathering_keep_with(g, settings, release_settings);
        c->removed_keys = gathering_keep_json(g, must(json_object_new_array()));
        removed_keys_put(c->removed_keys);
}

static void release_strings(void *list) {
        strv_free(list);
}

static void read_channels_conf(Gathering *g) {
        ConfigurationFacts *c = &g->facts.configuration;
        char text[CONF_ERROR_SIZE];
        ChannelsConf conf = {};
        ConfError error = {};

        if (channels_conf_read(CHANNELS_PATH, &conf, &error) == -EBADMSG) {
                if (access(CHANNELS_PATH, R_OK) == 0)
                        c->channels_error = gathering_copy(g, conf_error_format(&error, text, sizeof(text)));
                (void) channels_conf_read(CHANNELS_LAST_GOOD_PATH, &conf, &error);
        }
        c->bind_directories = gathering_keep_with(g, conf.bind_directories, release_strings);
}

static void read_password_files(Gathering *g) {
        static const char *const paths[] = { MANAGER_CONF, DELEGATE_CONF, AMQP_CONF, POWER_CONF };
        ConfigurationFacts *c = &g->facts.configuration;
        struct stat st;

        for (size_t i = 0; i < ELEMENTSOF(paths); i++)
                if (stat(paths[i], &st) == 0)
                        APPEND(c->password_files, c->n_password_files,
                                (FileAccess){
                                        paths[i], FILE_OF_PASSWORDS, st.st_uid, st.st_gid, st.st_mode });
        gathering_keep(g, c->password_files);
}

/* The executor reports an invalid file. */
static void read_power_hosts(Gathering *g) {
        ConfigurationFacts *c = &g->facts.configuration;
        _cleanup_(power_conf_freep) PowerConf *conf = NULL;
        _cleanup_close_ int fd = open_readonly(AT_FDCWD, POWER_CONF, 0);

        if (fd < 0)
                return;
        int level = log_mute_warnings();
        int r = power_conf_read(fd, POWER_CONF, &conf, &(ConfError){});
        log_set_max_level(level);
        for (size_t i = 0; r >= 0 && i < conf->n_devices; i++)
                APPEND(c->power_hosts, c->n_power_hosts,
                        (PowerHost){ gathering_copy(g, conf->devices[i].host), conf->devices[i].line });
        gathering_keep(g, c->power_hosts);
}

static void add_mapped(const char *group, const char *name, const char *uuid, void *userdata) {
        Gathering *g = userdata;
        ConfigurationFacts *c = &g->facts.configuration;

        APPEND(c->mapped, c->n_mapped,
                (MappedDomain){
                        gathering_copy(g, group), gathering_copy(g, name), gathering_copy(g, uuid) });
}

uint64_t changed_usec(const char *path) {
        struct stat st;

        return stat(path, &st) < 0 ? 0 : timespec_usec(&st.st_ctim);
}

/* The directory has the time of a removal. */
static uint64_t find_last_change(const GroupFiles *groups) {
        uint64_t last_usec = changed_usec(GROUP_FILES_DIR);

        for (size_t i = 0; i < groups->n; i++) {
                uint64_t usec = changed_usec(groups->list[i].path);

                if (usec > last_usec)
                        last_usec = usec;
        }
        return last_usec;
}

typedef struct GuestKeys {
        const char *name; /* of the last one */
        size_t n;
        Gathering *gathering;
} GuestKeys;

static int count_guest_key(const char *path, const char *name, void *userdata) {
        GuestKeys *keys = userdata;

        if (streq(name, "amqp") || streq(strrchr(name, '.') ?: "", ".next"))
                return 0;
        keys->name = gathering_copy(keys->gathering, name);
        keys->n++;
        return 0;
}

/* The executor's copy of its configuration has every key that it has loaded, and the names of its credentials. */
static const char *find_only_key(Gathering *g) {
        GuestKeys keys = { .gathering = g };

        if (conf_each_file(LAST_GOOD_CONF_DIR "/keys", ".key", count_guest_key, &keys) < 0 ||
                conf_each_file(LAST_GOOD_CONF_DIR "/keys", ".credential", count_guest_key, &keys) < 0)
                return NULL;
        return keys.n == 1 ? keys.name : NULL;
}

void gather_host_files(Gathering *g) {
        const HookReport hook = hook_report_read(DIR_HOOK_RUN);

        g->facts.configuration.changed_usec = find_last_change(&g->facts.configuration.groups);
        g->facts.configuration.only_key = find_only_key(g);
        g->facts.hook = hook.state;
        COPY_STRING(g->facts.later_hook_script, hook.later_script);
        read_channels_conf(g);
        read_password_files(g);
        read_power_hosts(g);
        printed_maps_each(add_mapped, g);
        gathering_keep(g, g->facts.configuration.mapped);
}
