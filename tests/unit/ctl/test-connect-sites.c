/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Random pairs of sites, with a failure at each step of the way from one to the other. The commands that connect prints are then typed.
 * PAIRS in the environment sets their number, and FIRST_PAIR where to begin. */

#include "setup/connect-recovery.h"
#include "site-model.h"

enum { PAIRS_DEFAULT = 100, CURES_MAX = 24, NO_FAILURE = -1 };

typedef struct Outcome {
        enum { DONE, REFUSED, FAILED } kind;
        char *message;
} Outcome;

static void outcome_done(Outcome *o) {
        free(o->message);
}

/* As connect.c reads its arguments, on the machine `at`. */
static void add_hosts(World *w, ConnectPlan *p, char *command, const Machine *at) {
        Wish wish = WISH_CONNECTED;
        bool names_hosts = false;

        REQUIRE(w, starts_with(command, "fence-virtctl connect "), command);
        for (char *rest = command + strlen("fence-virtctl connect "), *word; (word = strsep(&rest, " "));) {
                if (streq(word, "--remove")) {
                        wish = WISH_REMOVED;
                        continue;
                }
                names_hosts = names_hosts || wish == WISH_CONNECTED;
                REQUIRE(w, !connect_plan_add_host(p, word, TAKE(wish, WISH_CONNECTED)),
                        "an argument is refused");
        }
        for (uint32_t id = 1; !names_hosts && id < IDS; id++) {
                bool is_named = !at->listed[id].name[0];

                FOR_EACH_HOST(h, p)
                        is_named = is_named || streq(h->name, at->listed[id].name);
                if (!is_named)
                        p->hosts[p->n++] = (ConnectHost){ at->listed[id].name, .wish = WISH_UNCHANGED };
        }
        if (!names_hosts && !at->conf[0])
                p->hosts[p->n++] = (ConnectHost){ at->name, .wish = WISH_UNCHANGED };
}

static void await_model(World *w, ConnectPlan *p, const ConnectHost *h, ConnectStep step) {
        FOR_EACH_HOST(each, p)
                print_to(&each->state, print_state, w, machine_named(w, each->name));
        _cleanup_free_ char *obstacle = connect_plan_obstacle(p, h, step);
        REQUIRE(w, !obstacle, obstacle);
}

/* failure: twice the number of the step that fails, and one more if it has had its effect. */
static Outcome run(World *w, const char *command, const Machine *at, int failure) {
        _cleanup_free_ char *words = must(strdup(command));
        _cleanup_(connect_plan_done) ConnectPlan p = {};
        const Machine typed_on = *at;
        int n = 0;

        add_hosts(w, &p, words, &typed_on);
        FOR_EACH_HOST(h, &p) {
                print_to(&h->facts, print_facts, w, machine_named(w, h->name));
                print_to(&h->state, print_state, w, machine_named(w, h->name));
                if (!h->facts.data && host_stays(h))
                        return (Outcome){ REFUSED, text_format("Cannot check %s", h->name) };
        }
        char *refusal = connect_plan_make(&p);
        if (refusal)
                return (Outcome){ REFUSED, refusal };
        for (ConnectStep step = 0; step < _STEP_MAX; step++)
                FOR_EACH_HOST(h, &p) {
                        if (!h->needs[step])
                                continue;
                        if (failure != 2 * n && connect_step_waits(step))
                                await_model(w, &p, h, step);
                        else if (failure != 2 * n)
                                take_model_step(w, &p, h, step);
                        if (failure >= 0 && failure / 2 == n++)
                                return (Outcome){ FAILED, connect_plan_recovery(&p, step) };
                }
        return (Outcome){ DONE };
}

/* The rest of the line after the text, or NULL. */
static char *line_after(const char *message, const char *text) {
        const char *found = message ? strstr(message, text) : NULL;

        return found ? must(strndup(found + strlen(text), strcspn(found + strlen(text), "\n"))) : NULL;
}

static void confirm_off(World *w, Machine *at, const char *name) {
        bool is_accepted = false;

        for (uint32_t id = 1; id < IDS; id++)
                if (streq(at->peers[id].name, name) && !connected_peer(w, at, id)) {
                        REQUIRE(w,
                                at->peers[id].machine == 0 ||
                                        !w->machines[at->peers[id].machine - 1].is_alive,
                                "a live host is to be confirmed");
                        at->peers[id].evidence = CONFIRMED;
                        is_accepted = true;
                }
        REQUIRE(w, is_accepted, "confirm-off is refused");
}

/* Does what the refusal says. Returns another command to type, or NULL. */
static char *follow_cure(World *w, const char *message) {
        _cleanup_free_ char *where =
                line_after(strstr(message, ", on ") ?: strstr(message, "then on "), " on ");
        char host[WORD_SIZE] = "", name[WORD_SIZE] = "", end = 0;
        int length = 0;

        if (strstr(message, "To keep ")) {
                _cleanup_free_ char *line = line_after(message, "To keep ");
                bool is_gone = sscanf(line, "%15[a-z0-9]", name) == 1 && !machine_named(w, name);

                return line_after(strstr(message, is_gone ? "To remove " : "To keep "), "run: ");
        }
        if (where && sscanf(where, "%15[a-z0-9], run: fence-virtctl host %15s confirm-of%c", host, name,
                             &end) == 3)
                confirm_off(w, existing_machine(w, host), name);
        else if (where &&
                 sscanf(where, "%15[a-z0-9], run: systemctl disable corosync && systemctl reboot%n", host,
                         &length) == 1 &&
                 length > 0) {
                Machine *m = existing_machine(w, host);

                m->has_corosync = m->runs_corosync = m->gate_is_open = false;
        } else if (sscanf(message, "%15s runs web. Migrate or shut dow%c", host, &end) == 2)
                existing_machine(w, host)->runs_member = false;
        else
                REQUIRE(w, false, message);
        settle(w);
        return NULL;
}

/* Types the command, and every cure, until it is accepted. */
static Outcome insist(World *w, const char *first_command, const Machine *at, int failure) {
        _cleanup_free_ char *command = must(strdup(first_command));

        for (int i = 0; i < CURES_MAX; i++) {
                Outcome outcome = run(w, command, at, failure);

                if (outcome.kind != REFUSED)
                        return outcome;
                _cleanup_free_ char *message = outcome.message;
                char *next = follow_cure(w, message);
                if (next)
                        free(TAKE(command, next));
        }
        REQUIRE(w, false, "the cures go round in a circle");
        return (Outcome){};
}

static bool has_device(const Machine *m, const char *name) {
        for (size_t i = 0; i < MACHINES; i++)
                if (streq(m->devices[i], name))
                        return true;
        return false;
}

/* site: a bit for each machine. */
static void expect_site(const World *w, unsigned site) {
        bool is_single = __builtin_popcount(site) == 1;

        EACH(m, w) {
                size_t n_listed = 0;

                if (!(site >> (m - w->machines) & 1))
                        continue;
                REQUIRE(w, m->has_socket == !is_single && (is_single || m->gate_is_open), "a gate is wrong");
                for (uint32_t id = 1; !is_single && id < IDS; id++) {
                        const Machine *other = id == m->id ? m : connected_peer(w, m, id);

                        n_listed += other != NULL;
                        REQUIRE(w, other ? site >> (other - w->machines) & 1 : !m->peers[id].name[0],
                                "a host that is not wanted counts");
                        REQUIRE(w,
                                streq(m->listed[id].name, other ? other->name : "") &&
                                        streq(m->listed[id].address, other ? other->address : ""),
                                "a node is wrong");
                        REQUIRE(w, memcmp(&m->listed[id], &m->loaded[id], sizeof(Entry)) == 0,
                                "a node is not loaded");
                }
                REQUIRE(w, is_single || n_listed == (size_t) __builtin_popcount(site),
                        "a host is not connected");
        }
}

typedef struct Change {
        World before, prepared; /* the second with the new names, addresses and machines */
        unsigned old_site, new_site;
        char *command;
} Change;

static unsigned roll(unsigned *seed, unsigned n) {
        return (unsigned) rand_r(seed) / 16 % n;
}

static void make_old_site(Change *c, unsigned *seed) {
        _cleanup_free_ char *command = text_format("fence-virtctl connect");
        size_t n = 1 + roll(seed, 4);
        World *w = &c->before;

        for (size_t i = 0; i < MACHINES; i++) {
                w->machines[i].is_alive = true;
                (void) snprintf(w->machines[i].name, WORD_SIZE, "kvm%zu", i);
                (void) snprintf(w->machines[i].address, WORD_SIZE, "10.0.0.%zu", i + 1);
                if (i < n)
                        text_append(&command, " ", w->machines[i].name);
        }
        c->old_site = (1U << n) - 1;
        if (n > 1)
                REQUIRE(w, run(w, command, w->machines, NO_FAILURE).kind == DONE,
                        "the old site cannot be made");
        for (size_t i = 0; i < n; i++) {
                w->machines[i].runs_member = roll(seed, 3) == 0;
                for (size_t k = 0; k < n; k++)
                        COPY_STRING(w->machines[i].devices[k], k != i ? w->machines[k].name : "");
        }
        expect_site(w, c->old_site);
}

typedef enum Fate {
        REMOVED,
        DIES,
        RENAMED,
        MOVED,
        RENAMED_AND_MOVED,
        REPLACED,
        SUCCEEDED,
        IN_SERVICE,
        OMITTED,
        FATES = 14
} Fate;

/* Returns the machine that is in the new site for this one, or NULL. */
static Machine *meet_fate(World *w, size_t i, Fate fate, char **removals) {
        Machine *m = &w->machines[i], *spare = &w->machines[(i + 3) % MACHINES];

        if (fate == REMOVED || fate == DIES || fate == SUCCEEDED)
                text_append(removals, " --remove ", m->name);
        if (fate == RENAMED || fate == RENAMED_AND_MOVED)
                (void) snprintf(m->name, WORD_SIZE, "new%zu", i);
        if (fate == MOVED || fate == RENAMED_AND_MOVED)
                (void) snprintf(m->address, WORD_SIZE, "10.0.1.%zu", i + 1);
        if (fate == IN_SERVICE)
                stop_corosync(w, m);
        m->is_alive = fate != DIES && fate != REPLACED && fate != SUCCEEDED;
        if (fate == REPLACED)
                COPY_STRING(spare->name, m->name);
        if (fate == REPLACED || fate == SUCCEEDED)
                COPY_STRING(spare->address, m->address);
        settle(w);
        return fate == REPLACED || fate == SUCCEEDED ? spare : fate == REMOVED || fate == DIES ? NULL : m;
}

/* The first machine stays, and the command is typed there. */
static void make_change(Change *c, unsigned *seed) {
        _cleanup_free_ char *names = text_format("%s", ""), *removals = text_format(" ");
        World *w = &c->prepared;
        bool only_removes = true;

        *w = c->before;
        for (size_t i = 0; i < MACHINES; i++) {
                bool is_old = c->old_site >> i & 1;
                Fate fate = is_old ? (Fate) roll(seed, FATES) : FATES;

                if (i == 0 && fate != RENAMED && fate != MOVED && fate != RENAMED_AND_MOVED)
                        fate = FATES;
                if (!is_old && (i < MACHINES - 2 || (roll(seed, 3) != 0 && c->new_site + c->old_site > 2)))
                        continue;
                const Machine *m = meet_fate(w, i, fate, &removals);
                only_removes = only_removes && is_old && (!m || fate > IN_SERVICE);
                c->new_site |= m ? 1U << (m - w->machines) : 0;
                if (m && (fate != OMITTED || i == 1 || __builtin_popcount(c->new_site) < 3))
                        text_append(&names, " ", m->name);
        }
        c->command = text_format("fence-virtctl connect%s%s",
                only_removes && removals[1] && roll(seed, 2) ? "" : names, removals + 1);
}

static void expect_new_site(const Change *c, const World *w) {
        expect_site(w, c->new_site);
        for (size_t i = 0; i < MACHINES; i++) {
                const Machine *m = &w->machines[i], *old = &c->before.machines[i];
                bool stays = c->new_site >> i & 1;

                if (!(c->old_site >> i & 1) || !m->is_alive)
                        continue;
                REQUIRE(w, stays || (m->has_socket && !m->gate_is_open && m->key == 0 && !m->runs_corosync),
                        "a removed host can go on");
                REQUIRE(w, i == 0 || has_device(w->machines, stays ? m->name : old->name) == stays,
                        "a power device is wrong");
        }
}

static void go_back(const Change *c, World *w, const char *message) {
        _cleanup_free_ char *line = line_after(message, "To go back, "),
                            *command = line_after(line, "run: ");

        EACH(m, w) {
                const Machine *old = &c->before.machines[m - w->machines];

                if (line && starts_with(command, "systemctl disable") && m->is_alive &&
                        strstr(line, m->name))
                        m->has_socket = false;
                if (line && strstr(line, "the former hostname") && c->old_site >> (m - w->machines) & 1) {
                        COPY_STRING(m->name, old->name);
                        COPY_STRING(m->address, old->address);
                }
        }
        settle(w);
        if (command && starts_with(command, "fence-virtctl"))
                REQUIRE(w, insist(w, command, w->machines, NO_FAILURE).kind == DONE, "the way back fails");
        /* Without a way back, the hosts must be those of the old site. */
        REQUIRE(w, command || c->old_site == 1 || c->old_site == c->new_site, message);
        if (command || c->old_site == 1)
                expect_site(w, c->old_site);
}

static void try_pair(unsigned number) {
        _cleanup_free_ Change *c = must(calloc(1, sizeof(*c)));
        _cleanup_free_ World *w = must(malloc(2 * sizeof(*w)));
        unsigned seed = number * 7919;
        char context[300];

        (void) snprintf(context, sizeof(context), "pair %u", number);
        c->before.context = context;
        make_old_site(c, &seed);
        make_change(c, &seed);
        _cleanup_free_ char *command = c->command;
        for (int step = 0;; step++) {
                int failure = 2 * step + (int) roll(&seed, 2);

                w[0] = c->prepared;
                (void) snprintf(context, sizeof(context), "pair %u, from %#x to %#x, %s, failure %d", number,
                        c->old_site, c->new_site, command, failure);
                _cleanup_(outcome_done) Outcome outcome = insist(w, command, w->machines, failure);
                if (outcome.kind == DONE)
                        break;
                w[1] = w[0];
                _cleanup_free_ char *again =
                        line_after(outcome.message, "To go on, correct that, and run: ");
                REQUIRE(w, again && insist(w, again, w->machines, NO_FAILURE).kind == DONE,
                        "the command cannot be repeated");
                expect_new_site(c, w);
                (void) snprintf(context + strlen(context), sizeof(context) - strlen(context), ", back");
                if (strstr(outcome.message, "There is no way back")) {
                        bool has_lost_machine = false;

                        EACH(m, w)
                                has_lost_machine = has_lost_machine || !m->is_alive;
                        REQUIRE(w, has_lost_machine, "the way back is denied");
                } else
                        go_back(c, &w[1], outcome.message);
        }
        expect_new_site(c, w);
}

Test(connect_sites, after_a_failure_at_any_step_both_sites_can_be_reached) {
        const char *pairs = getenv("PAIRS"), *first = getenv("FIRST_PAIR");
        unsigned n = pairs ? (unsigned) strtoul(pairs, NULL, 10) : PAIRS_DEFAULT;

        cr_assert_gt(n, 0);
        for (unsigned number = first ? (unsigned) strtoul(first, NULL, 10) : 1; number <= n; number++)
                try_pair(number);
}
