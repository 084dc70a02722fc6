/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The proofs of "fence-virtctl test --real" that release da320ab4 has left. */

#include "golden.h"

#include "journal/history.h"

static const char installed_directory[] = PROOF_DIR;

/* The module has a fixed path, so it is compiled here with one below the working directory. */
#undef PROOF_DIR
#define PROOF_DIR "proofs"
#define time(ret) SAMPLE_CLOCK_SEC
#include "journal/history.c" /* NOLINT(bugprone-suspicious-include) */

#define PROOF "proofs/" SAMPLE_UUID(1)

static void set_up(void) {
        scratch_set_up();
        cr_assert_eq(chdir(scratch), 0);
}

TestSuite(proofs, .init = set_up, .fini = scratch_tear_down);

Test(proofs, a_member_stays_proven) {
        const struct timespec times[] = { { SAMPLE_CLOCK_SEC }, { SAMPLE_CLOCK_SEC } };

        cr_expect_str_eq(installed_directory, "/var/lib/fence-virtctl");
        scratch_mkdir("proofs");
        golden_install("state/" PROOF, PROOF);
        cr_assert_eq(utimensat(AT_FDCWD, PROOF, times, 0), 0);
        cr_expect_eq(history_of_member(NULL, SAMPLE_UUID(1)).proven_usec, SAMPLE_CLOCK_SEC * USEC_PER_SEC);
        cr_expect_eq(history_of_member(NULL, SAMPLE_UUID(2)).proven_usec, 0);
}

Test(proofs, new_proofs_have_the_same_lines) {
        char text[256];

        cr_assert_geq(history_add_proof(SAMPLE_UUID(1), "web2"), 0);
        cr_assert_geq(history_add_proof(SAMPLE_UUID(1), "192.0.2.1"), 0);
        cr_assert_gt(read_file_string(AT_FDCWD, PROOF, 0, text, sizeof(text)), 0);
        golden_expect("state/" PROOF, text, strlen(text));
}
