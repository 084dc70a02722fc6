/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "qemu/relabel.h"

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

int relabel_note(const char *uuid, bool has_shared_image) {
        return has_shared_image ? state_touch(DIR_RELABELLED, uuid, 0) : state_remove(DIR_RELABELLED, uuid);
}

bool relabel_is_noted(const char *uuid) {
        return state_exists(DIR_RELABELLED, uuid);
}
