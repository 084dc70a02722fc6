/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "backends/resolve.h"

#define A "00000000-0000-4000-8000-00000000000a"
#define B "00000000-0000-4000-8000-00000000000b"

/* One character for each backend: '.' pending, 's' unresponsive, 'x' unreachable, 'n' not found, '?' ambiguous, 'R' A
 * runs, 'o' A is off, 'u' A is in an unknown state, 'B' B runs, 'b' B is off, 'M' A runs at its cached location, 'h' A
 * may run on a host that was not queried. On a peer: 'X' unreachable, 'O' A is off, 'Z' A may run elsewhere, 'H' B may
 * run elsewhere, 'K' B runs, 'L' A has migrated away, 'D' A is off, but ran on another host before. */
static Lookup answer_of(char c) {
        Lookup a = {};

        switch (c) {
        case '.':
                break;
        case 's':
                a.unresponsive = true;
                break;
        case 'X':
                a.other_host = true;
                a.kind = LOOKUP_UNREACHABLE;
                break;
        case 'x':
                a.kind = LOOKUP_UNREACHABLE;
                break;
        case 'n':
                a.kind = LOOKUP_NOT_FOUND;
                break;
        case '?':
                a.kind = LOOKUP_AMBIGUOUS;
                break;
        default:
                a.kind = LOOKUP_FOUND;
                a.other_host = strchr("HKOZLD", c);
                a.power = strchr("obOD", c)   ? POWER_OFF
                          : c == 'u'          ? POWER_UNKNOWN
                          : strchr("hHZL", c) ? POWER_NOT_HERE
                                              : POWER_ON;
                a.cached = c == 'M';
                a.migration = strchr("LD", c);
                (void) snprintf(a.uuid, sizeof(a.uuid), "%s", strchr("bBHK", c) ? B : A);
        }
        return a;
}

static const struct {
        const char *lookups;
        ResolveOutcome outcome;
        size_t index; /* RESOLVE_FOUND, _TWICE */
        bool certain;
} table[] = {
        { ".", RESOLVE_WAIT, 0, false },
        { "n", RESOLVE_NOT_FOUND, 0, true },
        { "x", RESOLVE_UNREACHABLE, 0, false },
        { "s", RESOLVE_UNREACHABLE, 0, false },
        { "?", RESOLVE_AMBIGUOUS, 0, true },
        { "R", RESOLVE_FOUND, 0, true },
        { "o", RESOLVE_FOUND, 0, true },
        { "u", RESOLVE_FOUND, 0, true },
        { "nR", RESOLVE_FOUND, 1, true },
        { ".R", RESOLVE_WAIT, 0, false },
        { "R.", RESOLVE_WAIT, 0, false },
        { ".M", RESOLVE_FOUND, 1, false },
        { "n.", RESOLVE_WAIT, 0, false },
        { "nn", RESOLVE_NOT_FOUND, 0, true },
        /* a backend does not answer: "running" still holds, but "off" does not */
        { "xR", RESOLVE_FOUND, 1, false },
        { "sR", RESOLVE_FOUND, 1, false },
        { "xo", RESOLVE_UNREACHABLE, 0, false },
        { "so", RESOLVE_UNREACHABLE, 0, false },
        { "os", RESOLVE_UNREACHABLE, 0, false },
        { "nx", RESOLVE_UNREACHABLE, 0, false },
        { "sn", RESOLVE_UNREACHABLE, 0, false },
        { "xu", RESOLVE_FOUND, 1, false },
        /* one domain on several backends */
        { "oR", RESOLVE_FOUND, 1, true },
        { "Ro", RESOLVE_FOUND, 0, true },
        { "oo", RESOLVE_FOUND, 0, true },
        { "ou", RESOLVE_FOUND, 1, true },
        { "RR", RESOLVE_TWICE, 0, true },
        { "Ru", RESOLVE_TWICE, 0, true },
        { "uu", RESOLVE_TWICE, 0, true },
        /* not off if it may run on a host that was not queried */
        { "h", RESOLVE_FOUND, 0, true },
        { "ho", RESOLVE_FOUND, 0, true },
        { "oh", RESOLVE_FOUND, 1, true },
        { "hR", RESOLVE_FOUND, 1, true },
        { "Rh", RESOLVE_FOUND, 0, true },
        { "uh", RESOLVE_FOUND, 0, true },
        { "xh", RESOLVE_UNREACHABLE, 0, false },
        /* a peer does not answer: this matters only if it could run the domain */
        { "X", RESOLVE_UNREACHABLE, 0, false },
        { "Xn", RESOLVE_UNREACHABLE, 0, false },
        { "XR", RESOLVE_FOUND, 1, false },
        { "Xo", RESOLVE_FOUND, 1, false },
        { "Xox", RESOLVE_UNREACHABLE, 0, false },
        { "Xh", RESOLVE_UNREACHABLE, 0, false },
        { "Xho", RESOLVE_UNREACHABLE, 0, false },
        /* a peer reports that only it can run the domain, or that any host can */
        { "hO", RESOLVE_FOUND, 1, true },
        { "oZ", RESOLVE_FOUND, 0, true },
        { "ZO", RESOLVE_FOUND, 1, true },
        { "ROZ", RESOLVE_FOUND, 0, true },
        { "hOX", RESOLVE_FOUND, 1, false },
        { "OLX", RESOLVE_UNREACHABLE, 0, false },
        { "LOX", RESOLVE_UNREACHABLE, 0, false },
        /* migrated with its disks: any host that had them can run it */
        { "D", RESOLVE_FOUND, 0, true },
        { "DX", RESOLVE_UNREACHABLE, 0, false },
        { "ODX", RESOLVE_UNREACHABLE, 0, false },
        { "DL", RESOLVE_FOUND, 1, true },
        { "LD", RESOLVE_FOUND, 0, true },
        { "DR", RESOLVE_FOUND, 1, true },
        /* two domains match */
        { "RB", RESOLVE_AMBIGUOUS, 0, true },
        { "ob", RESOLVE_AMBIGUOUS, 0, true },
        { "Rb", RESOLVE_AMBIGUOUS, 0, true },
        /* the second domain is on a peer: the running one is the target */
        { "RH", RESOLVE_FOUND, 0, true },
        { "hK", RESOLVE_FOUND, 1, true },
        { "hH", RESOLVE_FOUND, 0, true },
        { "RK", RESOLVE_AMBIGUOUS, 0, true },
        { "n?R", RESOLVE_AMBIGUOUS, 0, true },
        { "?.", RESOLVE_AMBIGUOUS, 0, false },
        { "MB.", RESOLVE_AMBIGUOUS, 0, false },
};

Test(resolve, every_combination_of_lookups_has_its_outcome) {
        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                Lookup lookups[4];
                size_t n = strlen(table[i].lookups), index = 77;

                for (size_t k = 0; k < n; k++)
                        lookups[k] = answer_of(table[i].lookups[k]);
                ResolveOutcome o = resolve_decide(lookups, n, &index);
                cr_expect_eq(o, table[i].outcome, "%s: %s", table[i].lookups, resolve_outcome_reason(o));
                cr_expect_eq(index, o == RESOLVE_FOUND || o == RESOLVE_TWICE ? table[i].index : 77,
                        "%s: index %zu", table[i].lookups, index);
                cr_expect_eq(resolve_is_certain(lookups, n), table[i].certain, "%s", table[i].lookups);
        }
}

/* Exhaustive over three backends: off is reported only if none of them could be running the domain. */
Test(resolve, a_domain_is_never_off_while_a_backend_does_not_answer) {
        static const char messages[] = ".sxn?RouBbMh";

        for (const char *a = messages; *a; a++)
                for (const char *b = messages; *b; b++)
                        for (const char *c = messages; *c; c++) {
                                Lookup lookups[] = { answer_of(*a), answer_of(*b), answer_of(*c) };
                                char text[] = { *a, *b, *c, 0 };
                                size_t index = 0;

                                if (resolve_decide(lookups, 3, &index) != RESOLVE_FOUND ||
                                        lookups[index].power != POWER_OFF)
                                        continue;
                                cr_expect_null(strpbrk(text, ".sx?RuBMh"), "%s", text);
                        }
}
