/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Input: the start gate's list of fenceable domains, a NUL, a name, a NUL and a domain's XML. An empty list holds back no domain.
 * The whole input is also read as a file of the gate, such as the permit, in which only a complete line counts. */

#include "basic/text-file.h"
#include "fuzz-file.h"
#include "gate/gate.h"
#include "protocol/wire.h"

static void fuzz_permit(const uint8_t *data, size_t size) {
        _cleanup_free_ char *text = NULL, *lines = NULL;
        int r = text_file_read(fuzz_write(GATE_PERMIT, data, size), &text);

        check(r == (size > 0 && memchr(data, 0, size) ? -EBADMSG : 0));
        if (r < 0)
                return;
        check(strlen(text) == size && asprintf(&lines, "\n%s\n", text) > 0);
        check(text_has_line(text, "fenced ", "all") == (strstr(lines, "\nfenced all\n") != NULL));
}

static GateDomain match(const char *list, const char *name, const char *xml, size_t size) {
        _cleanup_(gate_done) Gate gate = {};

        check(policy_parse_fenceable(list, &gate.old_list) == 0);
        return gate_match(&gate, name, xml, size);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
        fuzz_permit(data, size);

        _cleanup_free_ char *list = fuzz_take_string(&data, &size);
        _cleanup_free_ char *name = fuzz_take_string(&data, &size);
        const char *xml = size > 0 ? (const char *) data : "";
        GateDomain d = match(list, name, xml, size);

        check(!d.uuid[0] || wire_is_uuid(d.uuid));
        check(!d.fenceable || strstr(list, "all") || strstr(list, "member "));
        check(match("all\n", name, xml, size).fenceable && !match("", name, xml, size).fenceable);
        return 0;
}
