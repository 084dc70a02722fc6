/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "qemu/relabel.h"

#include "qemu/domain-lock.h"
#include "qemu/qemu-conf.h"
#include "state/files.h"

xmlXPathObjectPtr domain_restored_sources(xmlDocPtr domain) {
        return xml_select(xmlDocGetRootElement(domain),
                "(/domain|/domstatus/domain)[not(seclabel[@model='dac' and (@type='none' or @relabel='no')])]"
                "/devices/disk[(@type='file' or @type='volume') and not(readonly or shareable or transient)]"
                "/source[(@file or @volume) and not(@fdgroup or seclabel[@model='dac' and @relabel='no'])]",
                "");
}

bool libvirt_restores_owners(void) {
        _cleanup_free_ char *conf = NULL;

        return qemu_conf_read(&conf) < 0 || qemu_conf_number(conf, "dynamic_ownership", 1) != 0;
}

/* The file has the domain's name. */
int relabel_note(const QemuDomain *qemu, bool has_shared_image) {
        return has_shared_image ? state_write(DIR_RELABELLED, qemu->uuid, qemu->name, 0)
                                : state_remove(DIR_RELABELLED, qemu->uuid);
}

bool relabel_is_pending(const char *uuid) {
        _cleanup_free_ char *name = state_text(DIR_RELABELLED, uuid);

        return name && qemu_has_left_files(name);
}

bool relabel_find_pending(char ret_uuid[static WIRE_UUID_SIZE + 1]) {
        _cleanup_listing_ StateListing listing = state_list(DIR_RELABELLED);

        for (const char *uuid; (uuid = state_next(&listing));)
                if (relabel_is_pending(uuid)) {
                        copy_string_sized(ret_uuid, WIRE_UUID_SIZE + 1, uuid);
                        return true;
                }
        return false;
}
