/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Executes fence requests through an oVirt engine. */

#include "manager.h"
#include "serve-socket.h"
#include "settings.h"

#include <string.h>

int main(int argc, char **argv) {
        if (argc == 3 && strcmp(argv[1], "--check") == 0)
                return settings_check(argv[2]);
        return serve_socket(&backend_manager, "fence-virt-manager.socket");
}
