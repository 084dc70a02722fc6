/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Explores a scenario: breadth first, so that the first violation has the shortest trace, or along one random path. */

#include "world.h"

#include <inttypes.h>

enum { PATH_MAX_MOVES = 400, NO_STATE = 0 };

typedef struct Visit {
        uint32_t parent;
        uint32_t next; /* where a request goes on if nothing else happens; NO_STATE outside one */
        uint8_t move;
} Visit;

/* A state is known only by its hash. With 64 bits, a collision among millions is unlikely. */
typedef struct Slot {
        uint64_t hash;
        uint32_t state;
} Slot;

typedef struct Level {
        World *worlds;
        size_t n, size;
} Level;

typedef struct Search {
        Run run;
        Slot *slots;
        Visit *visits; /* room for half as many */
        size_t n_slots;
        uint32_t n_states; /* including NO_STATE */
        Level next;
} Search;

static void *need(void *p) {
        if (!p)
                abort();
        return p;
}

static uint64_t mix(uint64_t x) {
        x = (x ^ x >> 30) * 0xbf58476d1ce4e5b9;
        x = (x ^ x >> 27) * 0x94d049bb133111eb;
        return x ^ x >> 31;
}

static uint64_t hash_world(const World *w) {
        uint64_t hash = 0, word;

        for (size_t i = 0; i < sizeof(*w); i += sizeof(word)) {
                memcpy(&word, (const uint8_t *) w + i, sizeof(word));
                hash += mix(word + (i + 1) * 0x9e3779b97f4a7c15);
        }
        return hash;
}

static Slot *find_slot(const Search *s, uint64_t hash) {
        size_t i = hash & (s->n_slots - 1);

        while (s->slots[i].state != NO_STATE && s->slots[i].hash != hash)
                i = (i + 1) & (s->n_slots - 1);
        return &s->slots[i];
}

static void grow(Search *s) {
        _cleanup_free_ Slot *old = s->slots;
        size_t n_old = s->n_slots;

        s->n_slots = n_old > 0 ? 2 * n_old : 1024;
        s->slots = need(calloc(s->n_slots, sizeof(Slot)));
        s->visits = need(reallocarray(s->visits, s->n_slots / 2, sizeof(Visit)));
        for (size_t i = 0; i < n_old; i++)
                if (old[i].state != NO_STATE)
                        *find_slot(s, old[i].hash) = old[i];
}

/* Returns the number of that state. */
static uint32_t visit(Search *s, const World *world, uint64_t hash, uint32_t parent, uint8_t move) {
        Level *next = &s->next;

        if (s->n_states >= s->n_slots / 2)
                grow(s);
        Slot *slot = find_slot(s, hash);
        if (slot->state != NO_STATE)
                return slot->state;
        *slot = (Slot){ hash, s->n_states++ };
        s->visits[slot->state] = (Visit){ .parent = parent, .move = move };
        if (next->n == next->size) {
                next->size = 2 * next->size + 64;
                next->worlds = need(reallocarray(next->worlds, next->size, sizeof(World)));
        }
        next->worlds[next->n++] = *world;
        return slot->state;
}

static void print_trace(const Scenario *scenario, const uint8_t *moves, size_t n) {
        Run run = { .scenario = scenario, .trace = stderr };

        (void) fflush(stdout);
        run_begin(&run);
        for (size_t i = 0; i < n; i++)
                (void) move_make(&run, moves[i]);
        if (!run.violation)
                check_agreement(&run);
}

/* last: the move from that state, or -1. */
static bool report(const Search *s, uint32_t state, int last) {
        uint8_t moves[PATH_MAX_MOVES];
        size_t first = ELEMENTSOF(moves);

        if (last >= 0)
                moves[--first] = (uint8_t) last;
        for (; s->visits[state].parent != NO_STATE && first > 0; state = s->visits[state].parent)
                moves[--first] = s->visits[state].move;
        (void) printf("FAIL the worker's simulator, searching all states: %s\n", s->run.violation);
        print_trace(s->run.scenario, moves + first, ELEMENTSOF(moves) - first);
        return false;
}

static bool expand(Search *s, const World *world, uint32_t state) {
        MoveKind next_kind = MOVE_POSSIBLE;
        uint8_t moves[MOVES_MAX];
        uint64_t hashes[MOVES_MAX];
        World successors[MOVES_MAX];
        size_t n_successors = 0;
        Run *run = &s->run;

        run->world = *world;
        check_agreement(run);
        if (run->violation)
                return report(s, state, -1);
        for (size_t i = 0, n = moves_list(run, moves); i < n; i++) {
                if (!move_make(run, moves[i]))
                        continue;
                if (run->violation)
                        return report(s, state, moves[i]);
                /* Most of the time would otherwise go into waiting for the table. */
                hashes[n_successors] = hash_world(&run->world);
                __builtin_prefetch(&s->slots[hashes[n_successors] & (s->n_slots - 1)]);
                moves[n_successors] = moves[i];
                successors[n_successors++] = run->world;
                run->world = *world;
        }
        for (size_t i = 0; i < n_successors; i++) {
                uint32_t successor = visit(s, &successors[i], hashes[i], state, moves[i]);

                if (world->worker.question != QUESTION_NONE && move_kind(moves[i]) < next_kind) {
                        next_kind = move_kind(moves[i]);
                        s->visits[state].next = successor;
                }
        }
        if (world->worker.question == QUESTION_NONE || next_kind != MOVE_POSSIBLE)
                return true;
        run->violation = "a request waits for something that cannot happen";
        return report(s, state, -1);
}

/* Each state has at most one `next`, so a request ends unless these form a cycle. */
static bool all_requests_end(Search *s) {
        _cleanup_free_ uint32_t *walks = need(calloc(s->n_states, sizeof(uint32_t)));

        for (uint32_t first = 1; first < s->n_states; first++) {
                uint32_t state = first;

                for (; state != NO_STATE && walks[state] == 0; state = s->visits[state].next)
                        walks[state] = first;
                if (state != NO_STATE && walks[state] == first) {
                        s->run.violation = "a request never ends";
                        return report(s, state, -1);
                }
        }
        return true;
}

bool search_all(const Scenario *scenario, Coverage *coverage, uint64_t *n_states) {
        Search s = { .run = { .scenario = scenario, .coverage = coverage }, .n_states = 1 };
        Level level = {};
        uint32_t state = 1;
        bool is_good = true;

        run_begin(&s.run);
        (void) visit(&s, &s.run.world, hash_world(&s.run.world), NO_STATE, 0);
        while (is_good && s.next.n > 0) {
                const Level done = TAKE(level, s.next);

                s.next = (Level){ done.worlds, 0, done.size };
                for (size_t i = 0; is_good && i < level.n; i++)
                        is_good = expand(&s, &level.worlds[i], state++);
        }
        is_good = is_good && all_requests_end(&s);
        *n_states += s.n_states - 1;
        free(level.worlds);
        free(s.next.worlds);
        free(s.slots);
        free(s.visits);
        return is_good;
}

/* Random paths */

static bool is_allowed_now(const Run *run, uint8_t move) {
        uint8_t moves[MOVES_MAX];

        return memchr(moves, move, moves_list(run, moves));
}

static const char *replay(const Scenario *scenario, const uint8_t *moves, size_t n) {
        Run run = { .scenario = scenario };

        run_begin(&run);
        for (size_t i = 0; i < n && !run.violation; i++)
                if (!is_allowed_now(&run, moves[i]) || !move_make(&run, moves[i]))
                        return NULL;
        if (!run.violation)
                check_agreement(&run);
        return run.violation;
}

/* Drops every run of moves that the violation does not need. */
static size_t shorten(const Scenario *scenario, const char *violation, uint8_t *moves, size_t n) {
        uint8_t shorter[PATH_MAX_MOVES];

        for (size_t length = n; length > 0; length--)
                for (size_t i = 0; i + length <= n; i++) {
                        memcpy(shorter, moves, i);
                        memcpy(shorter + i, moves + i + length, n - i - length);
                        if (replay(scenario, shorter, n - length) == violation) {
                                memcpy(moves, shorter, n - length);
                                n -= length;
                                length = n + 1;
                        }
                }
        return n;
}

static uint64_t draw(uint64_t *random, uint64_t n) {
        *random += 0x9e3779b97f4a7c15;
        return mix(*random) % n;
}

/* There are many more operations and faults than moves that complete them, so each gets a smaller chance. */
static bool move_randomly(Run *run, uint64_t *random, uint8_t *ret) {
        static const unsigned one_in[] = { [MOVE_WORKER] = 1,
                [MOVE_CAUSED] = 2,
                [MOVE_DUE] = 1,
                [MOVE_POSSIBLE] = 3,
                [MOVE_OPERATION] = 8,
                [MOVE_FAULT] = 40,
                [MOVE_REQUEST] = 4 };
        enum { ATTEMPTS_MAX = 2000 };
        uint8_t moves[MOVES_MAX];
        size_t n = moves_list(run, moves);

        for (unsigned attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
                uint8_t move = moves[draw(random, n)];

                if (draw(random, one_in[move_kind(move)]) == 0 && move_make(run, move)) {
                        *ret = move;
                        return true;
                }
        }
        return false;
}

bool search_randomly(const Scenario *scenario, uint64_t seed, uint64_t *n_moves) {
        Run run = { .scenario = scenario };
        uint8_t moves[PATH_MAX_MOVES];
        uint64_t random = mix(seed);
        size_t n = 0;

        run_begin(&run);
        while (!run.violation && n < ELEMENTSOF(moves) && move_randomly(&run, &random, &moves[n])) {
                n++;
                if (run.world.n_requests == scenario->n_requests &&
                        run.world.worker.question == QUESTION_NONE)
                        break;
        }
        if (!run.violation)
                check_agreement(&run);
        *n_moves += n;
        if (!run.violation)
                return true;
        (void) printf("FAIL the worker's simulator with seed %" PRIu64 ": %s\n", seed, run.violation);
        print_trace(scenario, moves, shorten(scenario, run.violation, moves, n));
        return false;
}
