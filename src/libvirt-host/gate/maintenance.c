/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "gate/maintenance.h"

#include "basic/text-file.h"
#include "basic/utf8.h"
#include "state/files.h"

#include <inttypes.h>

Maintenance maintenance_load(StateDir dir) {
        _cleanup_free_ char *text = state_text(dir, GATE_MAINTENANCE);
        char *rest = text;
        Maintenance m = {};
        uint64_t stage;

        if (!text || !text_take_number(&rest, MAINTENANCE_ACKNOWLEDGED, &stage) ||
                !text_take_number(&rest, INT64_MAX, &m.since_usec))
                return (Maintenance){};
        m.stage = (MaintenanceStage) stage;
        (void) snprintf(m.user, sizeof(m.user), "%.*s", (int) strcspn(rest, "\n"), rest);
        utf8_make_printable(m.user, strlen(m.user));
        return m;
}

int maintenance_store(StateDir dir, const Maintenance *m) {
        char line[sizeof(m->user) + 32];

        (void) snprintf(line, sizeof(line), "%d %" PRIu64 " %s\n", (int) m->stage, m->since_usec, m->user);
        return state_write(dir, GATE_MAINTENANCE, line, 0);
}
