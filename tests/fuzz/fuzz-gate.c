/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Input: the start gate's list of fenceable domains, a NUL, a name, a NUL and a domain's XML. An empty list holds back no domain. */

#include "fuzz.h"
#include "gate.h"
#include "wire.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
        _cleanup_free_ char *list = fuzz_take_string(&data, &size);
        _cleanup_free_ char *name = fuzz_take_string(&data, &size);
        const char *xml = size > 0 ? (const char *) data : "";
        GateDomain d = gate_match(list, name, xml, size);

        check(!d.uuid[0] || wire_is_uuid(d.uuid));
        check(!d.fenceable || strstr(list, "all") || strstr(list, "member "));
        check(gate_match("all\n", name, xml, size).fenceable && !gate_match("", name, xml, size).fenceable);
        return 0;
}
