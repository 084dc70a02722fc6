/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "settings.h"
#include "file-io.h"
#include "names.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#define HOST_CA_PATH "/etc/pki/vdsm/certs/cacert.pem" /* the engine's CA, on each of its hosts */

/* Accepts URLs copied from a browser or from another client's configuration. */
static int parse_url(const char *value, void *target, const char **reason) {
        static const char scheme[] = "https://";
        static const char *const tails[] = { "", "/", "/ovirt-engine", "/ovirt-engine/", "/ovirt-engine/api",
                "/ovirt-engine/api/" };
        size_t n = strlen(scheme);
        char **url = target;

        *reason = "expected https://HOST, with the name in the engine's certificate";
        if (strchr(value, '@'))
                return 0; /* treat as unset: an error would print the password in it */
        if (strncasecmp(value, scheme, n) != 0)
                return -EINVAL;
        size_t host =
                strspn(value + n, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-:[]");
        for (size_t i = 0; host > 0 && i < ELEMENTSOF(tails); i++)
                if (strcmp(value + n + host, tails[i]) == 0) {
                        *url = strndup(value, n + host);
                        return *url ? 0 : -ENOMEM;
                }
        return -EINVAL;
}

/* Parses GROUP USER PASSWORD. Errors are deferred, because conf.c would print the value. */
static int parse_group(const char *value, void *target, const char **reason) {
        Settings *a = target;
        size_t n = strcspn(value, " \t"), user = n + strspn(value + n, " \t"),
               n_user = strcspn(value + user, " \t"),
               password = user + n_user + strspn(value + user + n_user, " \t");
        Login *l = calloc(1, sizeof(*l));

        if (!l)
                return -ENOMEM;
        l->next = a->login.next;
        a->login.next = l;
        l->user = strndup(value + user, n_user);
        if (!l->user)
                return -ENOMEM;
        a->bad_group |= n == 0 || n >= sizeof(l->group) || n_user == 0 || !value[password];
        if (!a->bad_group)
                memcpy(l->group, value, n);
        return secret_parse(value + password, &l->password, reason);
}

static const ConfItem items[] = {
        { "Manager", "Url", parse_url, offsetof(Settings, url), 0 },
        { "Manager", "User", secret_parse_text, offsetof(Settings, login.user), 0 },
        { "Manager", "Password", secret_parse, offsetof(Settings, login.password), 0 },
        { "Manager", "Group", parse_group, 0, CONF_REPEATABLE },
        { "Manager", "CaFile", secret_parse_text, offsetof(Settings, ca_file), 0 },
        { "Manager", "Filter", conf_parse_bool, offsetof(Settings, filter), 0 },
};

/* Extracts the first word of a value from one of oVirt's own files. Python's "None" counts as unset. */
static bool find_value(const char *text, const char *key, char *ret, size_t size) {
        size_t n = strlen(key);

        for (const char *line = text; *line; line += strcspn(line, "\n"), line += *line == '\n') {
                const char *value = line + n;

                if (strncmp(line, key, n) != 0)
                        continue;
                value += strspn(value, " \t");
                if (*value++ != '=')
                        continue;
                value += strspn(value, " \t");
                size_t length = strcspn(value, " \t\r\n");
                if (length == 0 || length >= size)
                        continue;
                memcpy(ret, value, length);
                ret[length] = '\0';
                return strcmp(ret, "None") != 0;
        }
        return false;
}

/* A host that is registered with an engine may have its address on file. */
static void find_url(const char *directory, char **ret) {
        static const struct {
                const char *file, *host, *port;
        } places[] = {
                { "hosted-engine.conf", "fqdn", "" },
                { "vdsm-reg.conf", "vdc_host_name", "vdc_host_port" },
        };

        for (size_t i = 0; !*ret && i < ELEMENTSOF(places); i++) {
                char path[4096], text[16 * 1024], host[256], port[8], url[300];
                const char *reason;

                (void) snprintf(path, sizeof(path), "%s/%s", directory, places[i].file);
                if (read_file_string(AT_FDCWD, path, 0, text, sizeof(text)) <= 0 ||
                        !find_value(text, places[i].host, host, sizeof(host)))
                        continue;
                bool has_port = places[i].port[0] && find_value(text, places[i].port, port, sizeof(port));
                (void) snprintf(
                        url, sizeof(url), "https://%s%s%s", host, has_port ? ":" : "", has_port ? port : "");
                (void) parse_url(url, ret, &reason);
        }
}

static int complete(Settings *a, const char *ca_path, ConfError *ret_error) {
        for (const Login *l = a->login.next; l; l = l->next)
                a->bad_group |= !l->password.text[0];
        if (a->bad_group)
                return conf_refuse(ret_error, MANAGER_CONF, 0,
                        "has a malformed Group= line, expected GROUP USER PASSWORD; see fenced-manager(8)");
        if (!a->url || !a->login.user || !a->login.password.text[0])
                return conf_refuse(ret_error, MANAGER_CONF, 0,
                        "does not say how to reach the oVirt engine. Write: [Manager], Url=https://HOST, User=, "
                        "Password= (up to %zu bytes), each on a line; see fenced-manager(8)",
                        sizeof(a->login.password.text) - 1);
        if (a->ca_file)
                return 0;
        if (access(ca_path, F_OK) < 0)
                ca_path = HOST_CA_PATH;
        if (access(ca_path, F_OK) < 0)
                return 0;
        a->ca_file = strdup(ca_path);
        return a->ca_file ? 0 : -ENOMEM;
}

int settings_read(const char *directory, Settings *ret, ConfError *ret_error) {
        Settings a = { .filter = true };
        char path[2][4096];

        (void) snprintf(path[0], sizeof(path[0]), "%s/manager.conf", directory);
        (void) snprintf(path[1], sizeof(path[1]), "%s/manager-ca.pem", directory);
        int r = secret_parse_file(path[0], MANAGER_CONF, items, ELEMENTSOF(items), &a, ret_error);
        if (r >= 0 && !a.url)
                find_url(directory, &a.url);
        if (r >= 0)
                r = complete(&a, path[1], ret_error);
        if (r < 0)
                settings_done(&a);
        else
                *ret = a;
        secret_cleanse(&a.login.password);
        return r;
}

Login *settings_login(Settings *a, const char *group) {
        for (Login *l = a->login.next; l; l = l->next)
                if (strcmp(l->group, group) == 0)
                        return l;
        return &a->login;
}

void settings_done(Settings *a) {
        Login *next;

        for (Login *l = a->login.next; l; l = next) {
                next = l->next;
                free(l->user);
                explicit_bzero(l, sizeof(*l));
                free(l);
        }
        free(a->url);
        free(a->login.user);
        free(a->ca_file);
        explicit_bzero(a, sizeof(*a));
}
