/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "settings.h"
#include "names.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#define SYSTEM_CA_PATH "/etc/ssl/certs/ca-certificates.crt"

/* A URL with a password is treated as unset, because an error would print it. */
static int parse_url(const char *value, void *target, const char **reason) {
        static const char scheme[] = "amqps://";

        *reason = "expected amqps://HOST[:PORT][/VHOST], with the name in the broker's certificate";
        if (strchr(value, '@'))
                return 0;
        if (strncmp(value, scheme, strlen(scheme)) != 0 || !value[strlen(scheme)])
                return -EINVAL;
        return secret_parse_text(value, target, reason);
}

static const ConfItem items[] = {
        { "Amqp", "Url", parse_url, offsetof(Settings, url), 0 },
        { "Amqp", "User", secret_parse_text, offsetof(Settings, user), 0 },
        { "Amqp", "Password", secret_parse, offsetof(Settings, password), 0 },
        { "Amqp", "CaFile", secret_parse_text, offsetof(Settings, ca_file), 0 },
        { "Amqp", "Name", secret_parse_text, offsetof(Settings, name), 0 },
};

/* systemd substitutes a short placeholder for a missing credential. */
static bool has_certificate(const char *path) {
        struct stat st;

        return stat(path, &st) >= 0 && st.st_size > 16;
}

static int complete(Settings *a, ConfError *ret_error) {
        char name[HOST_NAME_MAX + 1] = "";

        if (!has_certificate(a->certificate))
                a->certificate[0] = '\0';
        if (!a->url || (!a->certificate[0] && (!a->user || !a->password.text[0])))
                return conf_refuse(ret_error, AMQP_CONF, 0,
                        "does not say how to reach the broker. Write: [Amqp], Url=amqps://HOST, User=, Password=, "
                        "each on a line; or put a certificate into " AMQP_CERTIFICATE
                        "; see fenced-amqp(8)");
        if (!a->name && (gethostname(name, sizeof(name) - 1) < 0 || !(a->name = strdup(name))))
                return -errno;
        if (!a->ca_file && !(a->ca_file = strdup(SYSTEM_CA_PATH)))
                return -ENOMEM;
        return 0;
}

int settings_read(const char *directory, Settings *ret, ConfError *ret_error) {
        Settings a = {};
        char path[4096];

        (void) snprintf(path, sizeof(path), "%s/amqp.conf", directory);
        (void) snprintf(a.certificate, sizeof(a.certificate), "%s/amqp.pem", directory);
        int r = secret_parse_file(path, AMQP_CONF, items, ELEMENTSOF(items), &a, ret_error);
        if (r >= 0)
                r = complete(&a, ret_error);
        if (r < 0)
                settings_done(&a);
        else
                *ret = a;
        secret_cleanse(&a.password);
        return r;
}

void settings_done(Settings *a) {
        free(a->url);
        free(a->user);
        free(a->name);
        free(a->ca_file);
        secret_cleanse(&a->password);
        *a = (Settings){};
}
