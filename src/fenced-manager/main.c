/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Executes fence requests through an oVirt engine. */

#include "manager.h"
#include "serve-socket.h"

int main(void) {
        return serve_socket(&backend_manager, "fence-virt-manager.socket");
}
