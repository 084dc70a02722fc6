/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "libvirt/connection.h"

#include <criterion/criterion.h>

Test(proof_method, depends_on_driver_uri_and_version) {
        static const struct {
                const char *driver;
                const char *uri;
                unsigned long version;
                ProofMethod proof_method;
        } table[] = {
                { "QEMU", "qemu:///system", 9000000, PROOF_BY_PIDFD },
                { "QEMU", "qemu:///system", 11003000, PROOF_BY_PIDFD },
                { "QEMU", "qemu+unix:///system", 9000000, PROOF_BY_PIDFD },
                { "QEMU", "qemu:///session", 9000000, PROOF_UNAVAILABLE },
                { "QEMU", "qemu:///session", 11003000, PROOF_BY_STATE },
                { "QEMU", "qemu:///embed?root=/x", 9000000, PROOF_UNAVAILABLE },
                { "QEMU", "qemu://localhost/system", 9000000, PROOF_UNAVAILABLE },
                { "QEMU", "qemu+ssh://host/system", 9000000, PROOF_UNAVAILABLE },
                { "QEMU", "qemu+ssh://host/system", 11002999, PROOF_UNAVAILABLE },
                { "QEMU", "qemu+ssh://host/system", 11003000, PROOF_BY_STATE },
                { "QEMU", "qemu+tls:///system", 9000000, PROOF_UNAVAILABLE },
                /* a socket may lead anywhere */
                { "QEMU", "qemu:///system?socket=/x", 9000000, PROOF_UNAVAILABLE },
                { "QEMU", "qemu:///system/", 9000000, PROOF_UNAVAILABLE },
                { "QEMU", "", 0, PROOF_UNAVAILABLE },
                { "LXC", "lxc:///system", 9000000, PROOF_BY_STATE },
                { "Test", "test:///default", 9000000, PROOF_BY_STATE },
                { "Xen", "xen+ssh://host/system", 9000000, PROOF_BY_STATE },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++)
                cr_expect_eq(libvirt_proof_method(table[i].driver, table[i].uri, table[i].version),
                        table[i].proof_method, "%s %s %lu", table[i].driver, table[i].uri, table[i].version);
}
