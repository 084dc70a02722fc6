/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Executes fence requests through an oVirt engine. */

#include "engine.h"
#include "manager.h"
#include "serve-socket.h"
#include "settings.h"

#include <string.h>

int main(int argc, char **argv) {
        if (argc == 2 && strcmp(argv[1], "--finish") == 0)
                return remote_finish_main(&backend_manager, remote_directory(MANAGER_RUNTIME_DIR));
        if (argc == 3 && strcmp(argv[1], "--check") == 0)
                return settings_check(argv[2]);
        return serve_socket(&backend_manager, "fence-virt-manager.socket");
}
