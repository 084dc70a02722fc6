/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "setup/only-host.h"
#include "basic/file-io.h"
#include "conf/conf.h"
#include "health/health.h"
#include "util/group-file.h"
#include "util/host-settings.h"
#include "util/waiting.h"

#include <stdio.h>

/* A busy libvirt must not make the question disappear. */
#define SURVEY_TIMEOUT_USEC (10 * USEC_PER_SEC)

enum { NAMED_MAX = 10 };

/* OnlyHost=yes hides the peers from Backend=auto. */
static bool is_connected(const Settings *s) {
        const char *why;

        return backend_kind_has_peers(s->backend_why ? backend_kind_detect("", false, &why) : s->backend);
}

static int load_settings(Transaction *t, Settings **ret) {
        _cleanup_free_ char *error = NULL;

        return host_settings_load(ret, &error) < 0
                       ? transaction_fail(t, "Cannot read the settings: %s", error)
                       : 0;
}

static int write_file(Transaction *t) {
        _cleanup_free_ char *before = NULL;
        ssize_t n = read_file_alloc(AT_FDCWD, ONLY_HOST_PATH, CONF_FILE_MAX, &before);

        if (n < 0 && n != -ENOENT)
                return transaction_fail(t, "Cannot read " ONLY_HOST_PATH ": %s", strerror((int) -n));
        if (before && streq(before, ONLY_HOST_TEXT))
                return 0;
        if (before && *before && !streq(before, "[Libvirt]\nOnlyHost=no\n"))
                return transaction_fail(t, ONLY_HOST_PATH
                        " has other contents, and is not overwritten. Move it away, and repeat the command");
        return transaction_write(t, ONLY_HOST_PATH, before, ONLY_HOST_TEXT);
}

/* The executor would then confirm the old copy of a guest that runs on that other host. */
static int refuse_beside_absent_members(Transaction *t) {
        _cleanup_(group_files_done) GroupFiles all = {};

        (void) group_files_load(GROUP_FILES_DIR, &all);
        for (size_t i = 0; i < all.n; i++)
                if (all.list[i].words[GROUP_ALLOW_ABSENT].n > 0)
                        return transaction_fail(t,
                                "AllowAbsent= in %s says that another host may run these guests. If there is no such host, remove that line first",
                                all.list[i].path);
        return 0;
}

int only_host_write(Transaction *t) {
        _cleanup_(settings_freep) Settings *before = NULL, *after = NULL;

        int r = load_settings(t, &before);
        if (r < 0)
                return r;
        if (is_connected(before))
                return transaction_fail(t,
                        "This host is set up to connect to others, which may run its guests, and it asks them whether a guest is off. Omit --only-host");
        if (before->only_host) {
                report_state(t, "host", "OnlyHost=yes in %s", before->only_host_origin);
                return 0;
        }
        r = refuse_beside_absent_members(t);
        if (r >= 0)
                r = write_file(t);
        if (r >= 0 && !t->dry_run)
                r = load_settings(t, &after);
        if (r < 0)
                return r;
        if (after && !after->only_host)
                return transaction_fail(t,
                        "%s overrides OnlyHost=yes. Remove OnlyHost= from that file, and repeat the command",
                        after->only_host_origin ?: "Another file");
        report_change(t, "host", "OnlyHost=yes set in " ONLY_HOST_PATH);
        return 0;
}

static int require_group(Transaction *t, const char *name) {
        _cleanup_(group_files_done) GroupFiles all = {};

        int r = group_files_load(GROUP_FILES_DIR, &all);
        if (r < 0)
                return transaction_fail(t, "Cannot read " GROUP_FILES_DIR ": %s", strerror(-r));
        return group_files_find(&all, name)
                       ? 0
                       : transaction_fail(
                                 t, "There is no group \"%s\". To create it, name its domains", name);
}

int only_host_set(Transaction *t, const char *group) {
        int r = transaction_begin(t);

        if (r >= 0 && group)
                r = require_group(t, group);
        if (r >= 0)
                r = only_host_write(t);
        if (r >= 0)
                r = transaction_check(t);
        if (r >= 0)
                r = transaction_reload(t, false);
        return transaction_end(t, r);
}

bool only_host_is_undecided(void) {
        _cleanup_(settings_freep) Settings *s = NULL;
        _cleanup_free_ char *error = NULL;

        return host_settings_load(&s, &error) >= 0 && s->backend == BACKEND_LIBVIRT && !s->only_host;
}

static bool needs_setting(const HealthMember *member) {
        return health_member_has_shared_storage(member) && member->verdict.fenceable_if_crashed == HEALTH_NO;
}

char *only_host_find_guests(void) {
        _cleanup_(health_done) Health h = {};
        char *names = NULL;
        size_t n = 0;

        if (!only_host_is_undecided())
                return NULL;
        WAITING_FOR(SURVEY_TIMEOUT_USEC, "the executor to examine the disks of the members");
        if (health_load_executor(SURVEY_TIMEOUT_USEC, &h) < 0)
                return NULL;
        for (size_t i = 0; i < h.n_members; i++) {
                size_t first = 0; /* a domain has an entry for each of its groups */

                while (!streq(h.members[first].uuid, h.members[i].uuid))
                        first++;
                if (first == i && needs_setting(&h.members[i]) && n++ < NAMED_MAX)
                        text_append(&names, ", ", h.members[i].name);
        }
        if (n > NAMED_MAX)
                free(TAKE(names, text_format("%s and %zu more", names, n - NAMED_MAX)));
        return names;
}

/* A job in the background would be stopped by reading. */
bool only_host_can_ask(void) {
        return isatty(STDIN_FILENO) && isatty(STDOUT_FILENO) && tcgetpgrp(STDIN_FILENO) == getpgrp();
}

static char *describe_failure(const char *guests) {
        return text_format(
                "These guests use storage that another host may reach: %s. Once one of them has crashed or was powered off, its fence fails, "
                "and its cluster does not recover.",
                guests);
}

static char *describe_choices(const char *group) {
        _cleanup_free_ char *quoted = group && group[0] != '-' ? shell_quote(group) : NULL;

        return text_format(
                "If other hosts can run them, connect the hosts; see fence-virtctl connect --help. "
                "If no other host ever runs a guest of this one, run: fence-virtctl add %s%s--only-host",
                quoted ?: "", quoted ? " " : "");
}

char *only_host_warning(const char *guests, const char *group) {
        _cleanup_free_ char *failure = describe_failure(guests), *choices = describe_choices(group);

        return text_format("%s %s", failure, choices);
}

static bool read_no(void) {
        _cleanup_free_ char *line = NULL;
        char word[4], more;

        /* Ctrl-D also ends a line that was not confirmed. */
        if (getline(&line, &(size_t){ 0 }, stdin) < 0 || !strchr(line, '\n')) {
                output_line("%s", "");
                return false;
        }
        return sscanf(line, " %3s %c", word, &more) == 1 &&
               (strcasecmp(word, "no") == 0 || strcasecmp(word, "n") == 0);
}

int only_host_ask(const char *guests, const char *group) {
        _cleanup_free_ char *failure = describe_failure(guests), *choices = describe_choices(group);

        output_line("%s", "");
        output_prose("%s", failure);
        output_prose(
                "The answer \"no\" prevents that: it sets OnlyHost=yes for all guests of this host. If that answer is wrong, "
                "a guest that runs on another host is reported as fenced, and its data can be corrupted.");
        (void) fputs("Can another host run any of these guests? [Yes/no] ", stdout);
        (void) fflush(stdout);
        if (read_no())
                return only_host_set(
                        &(Transaction){ .kept = "OnlyHost= is not set; the other changes stay." }, NULL);
        output_prose("OnlyHost= is not set. %s", choices);
        return EXIT_SUCCESS;
}
