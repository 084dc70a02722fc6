/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* An in-process backend for the tests of the executor, with domains that change state as requested. */

#include "backends/backend.h"

typedef struct FakeDomain {
        const char *name, *uuid;
        PowerState power;
        bool arrived; /* by migration from another host */
        bool transient;
        unsigned n_starts; /* ABSENCE detects a change */
        struct FakeDomain *migrates_to; /* migrates there at the moment when it is killed */
        const Task *holder; /* the task that has locked the domain for a proof or an operation */
        const char *error; /* lookups fail as unreachable with this message */
        const char *labels; /* for lookups and lists; NULL: none */
} FakeDomain;

/* Updates the domains in place. The array ends with an entry without a name. */
Backend *fake_backend_new(sd_event *event, FakeDomain *domains);
