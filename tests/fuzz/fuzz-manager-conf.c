/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Input: manager.conf. It is complete, or refused with a printable message. */

#include "credential.h"
#include "settings.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
        char directory[] = CREDENTIAL_TEMPLATE;
        _cleanup_(settings_done) Settings a = {};
        ConfError e = {};

        credential_write(directory, "manager.conf", data, size);
        int r = settings_read(directory, &a, &e);
        credential_remove(directory, "manager.conf");
        if (r < 0)
                check(r == -EBADMSG && e.message[0] && fuzz_is_printable(e.message, sizeof(e.message)));
        else
                check(a.url && a.login.user && a.login.password.text[0]);
        return 0;
}
