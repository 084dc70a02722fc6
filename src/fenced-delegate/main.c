/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Executes fence requests through other fence agents. */

#include "basic/log.h"
#include "delegate.h"
#include "worker/serve.h"

int main(int argc, char **argv) {
        log_parse_environment();
        if (argc == 3 && streq(argv[1], "--check"))
                return map_check(argv[2]);
        return serve_socket(&backend_delegate, "fence-virt-delegate.socket");
}
