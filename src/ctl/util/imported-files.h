/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The drop-ins that import writes for our units. */

#define UNIT_DROPIN "/etc/systemd/system/fence-virt-listen@%s.%s.d/imported.conf" /* transport, unit type */

/* With these two, a holder of the key can ask by multicast on the host itself. An imported host may lack them. */
#define LOCAL_DROPIN_NAME     "imported-local.conf"
#define LOCAL_LISTENER_DROPIN "/etc/systemd/system/fence-virt-listen@multicast.service.d/" LOCAL_DROPIN_NAME
#define LOCAL_CALLBACK_DROPIN "/etc/systemd/system/fence-virt-callback.service.d/" LOCAL_DROPIN_NAME

/* systemd makes this copy of fence_virtd's key at the executor's start, and not at a reload. */
#define LOADED_KEYS_DIR "/run/credentials/" EXECUTOR_UNIT
#define LOADED_KEY_PATH LOADED_KEYS_DIR "/fence_xvm.key"

/* The drop-in of the socket begins with this. The stop is part of its start, because two commands would leave a longer gap without a listener. */
#define SWAP_COMMENT "# Starting this socket stops fence_virtd: both use the same address.\n"
#define SWAP_LINES \
        "[Socket]\n" SWAP_COMMENT "ExecStartPre=-/bin/sh -c 'systemctl stop fence_virtd.service'\n"
/* Instead, if fence_virtd used this key, whose mode it corrected at each start. A stored drop-in may have it for any key. */
#define SWAP_LINES_WITH_KEY       \
        "[Socket]\n" SWAP_COMMENT \
        "ExecStartPre=-/bin/sh -c 'systemctl stop fence_virtd.service; chmod -f go= /etc/cluster/fence_xvm.key'\n"
/* A stored drop-in may have this form, with Conflicts=, instead. restart-units replaces it. */
#define OLD_SWAP_LINES "[Unit]\n" SWAP_COMMENT "After=fence_virtd.service\nConflicts=fence_virtd.service\n"
