/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>
#include <string.h>

#include "channel/channel.h"
#include "setup/channel-device.h"

#define HOST(model)     "<capabilities><host><secmodel><model>" model "</model></secmodel></host></capabilities>"
#define DOMAIN(content) "<domain><uuid>6ee9d9e2-43a5-4e8c-a0f6-f4f9bd2e3a11</uuid>" content "</domain>"
#define TARGET          "<target type='virtio' name='org.fencevirt.0'/></channel>"
#define SHARED(content)                                                                           \
        "<channel type='unix'><source mode='connect' path='/run/fence-virt/serial.sock'>" content \
        "</source>" TARGET

static Channels parse(const char *devices) {
        _cleanup_free_ char *xml = text_format(DOMAIN("<devices>%s</devices>"), devices);
        const char *reason = "";
        Channels c = {};

        cr_assert_eq(channels_parse(xml, strlen(xml), NULL, &c, &reason), 0, "%s", reason);
        return c;
}

Test(channel_device, the_selinux_label_is_added_only_where_libvirt_accepts_it) {
        static const struct {
                const char *host, *domain;
                bool labelled;
        } table[] = {
                { HOST("dac"), DOMAIN(""), false },
                { HOST("apparmor"), DOMAIN(""), false },
                { HOST("selinux"), DOMAIN(""), true },
                { HOST("selinux"), DOMAIN("<seclabel type='dynamic' model='selinux' relabel='yes'/>"),
                        true },
                { HOST("selinux"), DOMAIN("<seclabel type='none' model='dac'/>"), true },
                { HOST("selinux"), DOMAIN("<seclabel type='static' model='selinux' relabel='no'/>"), false },
                { HOST("selinux"), DOMAIN("<seclabel type='none'/>"), false },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                const char *xml = channel_device_xml(table[i].host, table[i].domain);
                Channels c = parse(xml);

                cr_expect_eq(strstr(xml, "selinux") != NULL, table[i].labelled, "row %zu", i);
                cr_expect(channels_have(&c, CHANNEL_SHARED));
                cr_expect_null(c.flaw);
        }
}

Test(channel_device, channels_that_do_not_work_are_recognised) {
        static const struct {
                const char *devices;
                bool any, has_name;
                const char *flaw;
        } table[] = {
                { "", false, false, NULL },
                { "<channel type='pty'>" TARGET, false, true, NULL },
                { "<channel type='unix'><source mode='bind'/>" TARGET, true, true, NULL },
                { "<channel type='unix'>" TARGET, true, true, NULL },
                { SHARED("<seclabel model='dac' relabel='no'/>"), true, true, "<reconnect" },
                { SHARED("<reconnect enabled='yes' timeout='1'/>"), true, true, "<seclabel" },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                Channels c = parse(table[i].devices);

                cr_expect_eq(channels_any(&c), table[i].any, "row %zu", i);
                cr_expect_eq(c.has_name, table[i].has_name, "row %zu", i);
                cr_expect(table[i].flaw ? c.flaw && strstr(c.flaw, table[i].flaw) : !c.flaw, "row %zu", i);
                cr_expect_not(c.has_controller);
        }
        cr_expect(parse("<controller type='virtio-serial' index='0'/>").has_controller);
}

Test(channel_device, a_vsock_device_is_noticed) {
        cr_expect(parse("<vsock model='virtio'/>").has_vsock);
        cr_expect_not(parse("<!-- <vsock model='virtio'/> -->").has_vsock);
}
