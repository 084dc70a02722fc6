/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Input: delegate.conf. It is complete, or refused with a printable message. */

#include "credential.h"
#include "map.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
        char directory[] = CREDENTIAL_TEMPLATE;
        _cleanup_(map_freep) Map *m = NULL;
        ConfError e = {};

        credential_write(directory, "delegate.conf", data, size);
        int r = map_new(directory, &m, &e);
        credential_remove(directory, "delegate.conf");
        if (r < 0)
                check(r == -EBADMSG && e.message[0] && fuzz_is_printable(e.message, sizeof(e.message)));
        else
                check(m->n_machines > 0 && map_find(m, m->machines->name) == m->machines);
        return 0;
}
