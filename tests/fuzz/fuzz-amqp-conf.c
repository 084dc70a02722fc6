/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Input: amqp.conf. It is complete, or refused with a printable message. */

#include "credential.h"
#include "settings.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
        char directory[] = CREDENTIAL_TEMPLATE;
        _cleanup_(settings_done) Settings a = {};
        ConfError e = {};

        credential_write(directory, "amqp.conf", data, size);
        int r = settings_read(directory, &a, &e);
        credential_remove(directory, "amqp.conf");
        if (r < 0)
                check(r == -EBADMSG && e.message[0] && fuzz_is_printable(e.message, sizeof(e.message)));
        else
                check(a.url && a.user && a.name && a.password.text[0]);
        return 0;
}
