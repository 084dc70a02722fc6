/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The site of a seed, time, chance and the trace. */

#include "world.h"

#include <stdarg.h>
#include <stdio.h>

/* So that a time from before a reset is far ahead of the clock after it. */
#define UPTIME_USEC (10000 * SEC)

uint64_t world_now(const World *w) {
        return UPTIME_USEC + events_now(w->events);
}

uint64_t host_clock(const Host *h) {
        return world_now(h->world) - h->boot_usec;
}

bool lasts(const Host *h, uint64_t until_usec) {
        return until_usec != 0 && world_now(h->world) < until_usec;
}

bool chance(World *w, unsigned percent) {
        return random_percent(w->events, percent);
}

bool mishap(World *w, unsigned percent) {
        return percent > 0 && world_now(w) < w->calm_usec && chance(w, percent);
}

uint64_t between(World *w, uint64_t low, uint64_t high) {
        return random_between(w->events, low, high);
}

uint64_t fault_end(World *w) {
        static const uint64_t limits[] = { 500 * MSEC, 3 * SEC, 8 * SEC, 20 * SEC, 600 * SEC };
        uint64_t limit = limits[between(w, 0, ELEMENTSOF(limits) - 1)];
        uint64_t end_usec = world_now(w) + between(w, MSEC, limit);

        return end_usec < w->calm_usec ? end_usec : w->calm_usec;
}

void timer_set(Host *h, uint64_t *timer, uint64_t delay_usec, EventHandler handler) {
        *timer = world_now(h->world) + delay_usec;
        events_add(h->world->events, delay_usec, handler, h, NULL);
}

bool timer_fires(const Host *h, uint64_t *timer) {
        if (*timer != world_now(h->world))
                return false;
        *timer = 0;
        return true;
}

void trace(const Host *h, const char *format, ...) {
        va_list arguments;

        if (!h->world->is_traced)
                return;
        (void) fprintf(stderr, "%9.3f host%u: ", (double) events_now(h->world->events) / SEC, h->index);
        va_start(arguments, format);
        (void) vfprintf(stderr, format, arguments);
        va_end(arguments);
        (void) fputc('\n', stderr);
}

static unsigned pick_percent(World *w, unsigned high) {
        return chance(w, 50) ? 0 : (unsigned) between(w, 1, high);
}

void world_init(World *w, uint64_t seed) {
        static const char *const sites[] = { "connected", "unconnected", "OnlyHost=yes" };

        w->events = events_new(seed);
        w->explaining_gap = -1;
        w->site = chance(w, 55) ? SITE_CONNECTED : chance(w, 75) ? SITE_UNCONNECTED : SITE_ONLY_HOST;
        w->n_hosts = between(w, w->site == SITE_CONNECTED ? 2 : 1, HOSTS_MAX);
        w->is_shared = chance(w, 65);
        w->is_transient = chance(w, 25);
        w->is_gated = w->is_shared || chance(w, 50);
        w->has_hook = w->site == SITE_CONNECTED || chance(w, 70);
        w->has_old_libvirt = chance(w, 40);
        w->slow_percent = pick_percent(w, 30);
        w->kill_percent = pick_percent(w, 20);
        w->eager_percent = pick_percent(w, 60);
        /* A run with few kinds of moves gets further with each. */
        w->spared_moves = (uint32_t) between(w, 0, UINT32_MAX);
        w->calm_usec = world_now(w) + between(w, SEC,
                                              chance(w, 3)    ? 600 * SEC
                                              : chance(w, 40) ? 70 * SEC
                                                              : 15 * SEC);
        for (unsigned i = 0; i < w->n_hosts; i++)
                w->hosts[i] = (Host){ w, i, .is_up = true, .gate_is_open = true,
                        .definition = !w->is_transient && (i == 0 || w->is_shared) ? DEFINITION_STORED
                                                                                   : DEFINITION_NONE };
        w->hosts[0].has_autostart = !w->is_transient && chance(w, 40);
        w->hosts[0].phase = PHASE_RUNNING;
        trace(w->hosts, "%u hosts, %s; a %s guest with %s disks runs here; the hook is %s", w->n_hosts,
                sites[w->site], w->is_transient ? "transient" : "persistent",
                w->is_shared ? "shared" : "local", w->has_hook ? "active" : "inactive");
        moves_begin(w);
}
