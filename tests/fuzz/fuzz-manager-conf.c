/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Input: manager.conf. It is complete, or refused with a printable message. Also read as the list of group names. */

#include "credential.h"
#include "settings.h"

static void fuzz_group_names(const uint8_t *data, size_t size) {
        char directory[] = CREDENTIAL_TEMPLATE;
        _cleanup_(conf_list_done) ConfList names = {};

        credential_write(directory, "groups", data, size);
        int r = group_names_load(&(SecretSource){ .directory = directory }, &names);
        credential_remove(directory, "groups");
        check(r == 1 || (r == 0 && names.n == 0));
        for (size_t i = 0; i < names.n; i++)
                check(names.words[i][0] && !strchr(names.words[i], '\n'));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
        char directory[] = CREDENTIAL_TEMPLATE;
        _cleanup_(settings_done) ManagerSettings a = {};
        ConfError e = {};

        credential_write(directory, "manager.conf", data, size);
        int r = settings_read(directory, &a, &e);
        credential_remove(directory, "manager.conf");
        if (r < 0)
                check(r == -EBADMSG && e.message[0] && fuzz_is_printable(e.message, sizeof(e.message)));
        else
                check(a.url && a.login.user && a.login.password.text[0]);
        fuzz_group_names(data, size);
        return 0;
}
