/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* What a failed lookup of a volume does to the connection. libvirt's test driver stands for virtqemud. */

#include "libvirt/event-loop.h"
#include "sources/storage.h"

#include <criterion/criterion.h>
#include <stdio.h>

TestSuite(volumes, .timeout = 60);

const char *virConnectGetType(virConnectPtr connection) {
        return "QEMU";
}

static bool spends_connection(const char *disk) {
        Libvirt libvirt = {
                .uri = "test:///default", .connection = virConnectOpen("test:///default"), .change_fd = -1
        };
        char xml[1024];

        (void) snprintf(xml, sizeof(xml), "<domain><name>web</name><devices>%s</devices></domain>", disk);
        (void) libvirt_definition_is_shared(&libvirt, xml, false);
        (void) virConnectClose(libvirt.connection);
        return libvirt.is_spent;
}

Test(volumes, a_connection_that_may_have_lost_virtstoraged_is_not_kept) {
        cr_assert_eq(loop_init(), 0);
        cr_expect(spends_connection("<disk type='volume'><source pool='default-pool' volume='a'/></disk>"));
        cr_expect_not(spends_connection("<disk type='file'><source file='/a'/></disk>"));
}
