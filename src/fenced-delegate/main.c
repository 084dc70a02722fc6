/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Executes fence requests through other fence agents. */

#include "delegate.h"
#include "serve-socket.h"

int main(void) {
        return serve_socket(&backend_delegate, "fence-virt-delegate.socket");
}
