/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "request/sightings-store.h"
#include "backends/backend.h"
#include "basic/child.h"
#include "basic/log.h"
#include "state/files.h"

#include <inttypes.h>
#include <stdio.h>

#define HEADER     "node-identities 1"
#define RETRY_USEC (60 * USEC_PER_SEC)

/* The fields of a line, between tabs. No text has a control character. */
enum {
        FIELD_KIND,
        FIELD_USEC,
        FIELD_BY_NAMES,
        FIELD_LIFE,
        FIELD_NODE,
        FIELD_UUID,
        FIELD_NAME,
        FIELD_LABELS,
        FIELD_OTHER_UUID,
        FIELD_OTHER_NAME,
        N_FIELDS
};

static const char *const kinds[N_SIGHTING_KINDS] = {
        [SIGHTING_NONE] = "",
        [SIGHTING_IS_NODE] = "is",
        [SIGHTING_NOT_NODE] = "is-not",
        [SIGHTING_ELSEWHERE] = "elsewhere",
        [SIGHTING_REPORT] = "report",
        [SIGHTING_UNADDED] = "unadded",
        [SIGHTING_FOREIGN] = "foreign",
        [SIGHTING_NO_FENCING] = "no-fencing",
};

static const char *const lives[] = {
        [SIGHTING_EXPIRES] = "0", [SIGHTING_UNCONFIRMED] = "1", [SIGHTING_KEPT] = "2"
};

char *sightings_format(const Sightings *all) {
        char *text = NULL;
        size_t size = 0;
        FILE *f = open_memstream(&text, &size);

        if (!f)
                return NULL;
        (void) fputs(HEADER "\n", f);
        for (size_t i = 0; i < all->n; i++) {
                const Sighting *s = &all->list[i];

                (void) fprintf(f, "%s\t%" PRIu64 "\t%d\t%d\t%s\t%s\t%s\t%s\t%s\t%s\n", kinds[s->kind],
                        s->usec, s->by_names, s->life, s->node, s->uuid, s->name, s->labels, s->other_uuid,
                        s->other_name);
        }
        if (fclose(f) != 0)
                free(TAKE(text, NULL));
        return text;
}

static bool parse_line(char *line, Sighting *ret) {
        const char *fields[N_FIELDS];

        for (size_t i = 0; i < N_FIELDS; i++)
                if (!(fields[i] = strsep(&line, "\t")))
                        return false;
        Sighting s = { .kind = (uint32_t) find_word(
                               kinds, ELEMENTSOF(kinds), fields[FIELD_KIND], SIGHTING_NONE),
                .by_names = streq(fields[FIELD_BY_NAMES], "1"),
                .life = (SightingLife) find_word(
                        lives, ELEMENTSOF(lives), fields[FIELD_LIFE], SIGHTING_KEPT),
                .usec = strtoull(fields[FIELD_USEC], NULL, 10) };
        COPY_STRING(s.node, fields[FIELD_NODE]);
        COPY_STRING(s.uuid, fields[FIELD_UUID]);
        COPY_STRING(s.name, fields[FIELD_NAME]);
        COPY_STRING(s.labels, fields[FIELD_LABELS]);
        COPY_STRING(s.other_uuid, fields[FIELD_OTHER_UUID]);
        COPY_STRING(s.other_name, fields[FIELD_OTHER_NAME]);
        if (!sighting_is_valid(&s))
                return false;
        *ret = s;
        return true;
}

size_t sightings_parse(const char *text, Sightings *ret) {
        _cleanup_free_ char *copy = strdup(text);
        size_t n_skipped = !copy;
        Sighting s;

        for (char *rest = copy, *line; (line = strsep(&rest, "\r\n"));)
                if (line[0] && !streq(line, HEADER) &&
                        (!parse_line(line, &s) || sightings_append(ret, &s) < 0))
                        n_skipped++;
        return n_skipped;
}

void sightings_store_open(SightingsStore *store, sd_event *event, StateDir dir, Sightings *sightings) {
        _cleanup_free_ char *text = NULL;
        int r = state_read(dir, SIGHTINGS_NAME, &text);

        *store = (SightingsStore){ event, dir, sightings };
        if (r < 0 && r != -ENOENT)
                log_warning_errno(r, "Cannot read " SIGHTINGS_PATH ", ignoring: %m");
        size_t n_skipped = r < 0 ? 0 : sightings_parse(text, sightings);
        if (n_skipped > 0)
                log_warning("Ignoring %zu invalid lines of " SIGHTINGS_PATH ".", n_skipped);
}

static int write_file(const SightingsStore *store) {
        _cleanup_free_ char *text = sightings_format(store->sightings);
        int r = !text                      ? -ENOMEM
                : streq(text, HEADER "\n") ? state_remove_synced(store->dir, SIGHTINGS_NAME)
                                           : state_write(store->dir, SIGHTINGS_NAME, text, 0);

        return r < 0 ? log_warning_errno(r, "Failed to write " SIGHTINGS_PATH ": %m") : 0;
}

/* After a failure, a later request tries again. */
static int on_written(sd_event_source *source, const siginfo_t *si, void *userdata) {
        SightingsStore *store = userdata;

        store->child = sd_event_source_disable_unref(store->child);
        if (si->si_code == CLD_EXITED && si->si_status == EXIT_SUCCESS)
                sightings_store_save(store);
        else {
                store->sightings->has_changed = true;
                store->retry_usec = event_now(store->event) + RETRY_USEC;
        }
        return 0;
}

static bool is_due(const SightingsStore *store) {
        return store->sightings && store->sightings->has_changed &&
               event_now(store->event) >= store->retry_usec;
}

void sightings_store_save(SightingsStore *store) {
        if (store->child || !is_due(store))
                return;
        store->pid = child_fork(-1);
        if (store->pid == 0)
                _exit(write_file(store) < 0 ? EXIT_FAILURE : EXIT_SUCCESS);
        if (store->pid < 0)
                return;
        if (event_add_exit(store->event, &store->child, store->pid, on_written, store) < 0)
                child_kill(store->pid);
        else
                store->sightings->has_changed = false;
}

void sightings_store_done(SightingsStore *store) {
        bool was_writing = store->child;

        store->child = sd_event_source_disable_unref(store->child);
        if (was_writing)
                child_kill(store->pid);
        if (was_writing || is_due(store))
                (void) write_file(store);
        *store = (SightingsStore){};
}
