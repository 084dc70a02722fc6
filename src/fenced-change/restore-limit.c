/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* fenced-restore-limit: systemd runs it when fenced-change has failed, and again until it succeeds. */

#include "basic/log.h"
#include "client-slots.h"

int main(void) {
        log_parse_environment();
        return client_slots_restore_abandoned() < 0 ? EXIT_FAILURE : EXIT_SUCCESS;
}
