/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "settings.h"

#include "basic/file-io.h"
#include "basic/names.h"
#include "basic/text-file.h"
#include "basic/utf8.h"
#include "conf/suggestion.h"

#include <limits.h>
#include <stdio.h>

static int add_name(const char *path, const char *name, void *userdata) {
        return conf_list_add(userdata, name);
}

int group_names_load(const SecretSource *source, ConfList *ret) {
        _cleanup_free_ char *text = NULL;
        char path[PATH_MAX], *save = NULL;

        (void) snprintf(
                path, sizeof(path), "%s/%s", source->directory, source->checking ? "groups.d" : "groups");
        int r = source->checking ? conf_each_file(path, ".conf", add_name, ret)
                                 : text_file_read(path, &text);
        if (text && streq(text, "#")) /* systemd's placeholder */
                return 0;
        for (const char *name = text ? strtok_r(text, "\n", &save) : NULL; name && r >= 0;
                name = strtok_r(NULL, "\n", &save))
                r = conf_list_add(ret, name);
        return r == -ENOMEM ? r : r >= 0;
}

/* True if `written`, which is no group, may have been meant as this group. */
static bool group_name_is_near(const char *written, const char *group) {
        return *group && (strcasestr(written, group) || strcasestr(group, written) ||
                                 suggestion_distance(written, group) <= 1 + (strlen(group) + 1) / 4);
}

#define HOST_CA_PATH "/etc/pki/vdsm/certs/cacert.pem" /* the engine's CA, on each of its hosts */

enum { LOGINS_MAX = 1024 };

typedef struct SettingsParser {
        ManagerSettings settings;
        const SecretSource *source;
        ConfList groups;
        bool knows_groups;
        size_t n_logins;
        char reason[320];
} SettingsParser;

/* Accepts URLs copied from a browser or from another client's configuration. */
static int parse_url(const char *value, void *target, const char **reason) {
        static const char scheme[] = "https://";
        static const char *const tails[] = { "", "/", "/ovirt-engine", "/ovirt-engine/", "/ovirt-engine/api",
                "/ovirt-engine/api/" };
        size_t n = strlen(scheme);
        char **url = target;

        *reason = "expected https://HOST, with the name in the engine's certificate";
        if (strchr(value, '@')) {
                *reason = "expected Url=https://HOST; write the login in User= and Password=";
                return CONF_OBJECTION;
        }
        if (strncasecmp(value, scheme, n) != 0)
                return -EINVAL;
        size_t host =
                strspn(value + n, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-:[]");
        for (size_t i = 0; host > 0 && i < ELEMENTSOF(tails); i++)
                if (streq(value + n + host, tails[i])) {
                        *url = strndup(value, n + host);
                        return *url ? 0 : -ENOMEM;
                }
        return -EINVAL;
}

/* Copies the next field of Group= and returns what follows it. Unlike in a list, a comma is part of a user name. */
static const char *take_field(const char *s, char *ret) {
        size_t n = 0;

        while (utf8_blank_length(s) > 0)
                s += utf8_blank_length(s);
        ConfListReader list = { .next = s };
        if ((*s == '"' || *s == '\'') && conf_list_next(&list, ret) && list.start == s && *ret != *s)
                return list.next + utf8_blank_length(list.next);
        while (s[n] && utf8_blank_length(s + n) == 0)
                n++;
        memcpy(ret, s, n);
        ret[n] = '\0';
        return s + n + utf8_blank_length(s + n);
}

/* The name is shown only if it resembles a group: with the fields in another order, it would be the password. */
static int check_group_exists(SettingsParser *parser, Login *login, const char **reason) {
        const char *nearest = NULL;

        for (size_t i = 0; i < parser->groups.n; i++)
                if (streq(parser->groups.words[i], login->group))
                        return 0;
        login->unmatched = true;
        for (size_t i = 0; i < parser->groups.n; i++)
                if (group_name_is_near(login->group, parser->groups.words[i]) &&
                        (!nearest || suggestion_distance(login->group, parser->groups.words[i]) <
                                             suggestion_distance(login->group, nearest)))
                        nearest = parser->groups.words[i];
        *reason =
                "the first word is not the name of a file in groups.d, without .conf; correct or remove the line";
        if (nearest) {
                (void) snprintf(parser->reason, sizeof(parser->reason),
                        "there is no group %s; did you mean %.63s? Correct or remove the line Group=%s",
                        login->group, nearest, login->group);
                *reason = parser->reason;
        }
        /* The last valid copy may lack this line, and would then use the default login. */
        return parser->source->checking ? CONF_OBJECTION : CONF_WARNING;
}

static int parse_group(const char *value, void *target, const char **reason) {
        _cleanup_free_ char *group = calloc(1, strlen(value) + 1), *user = calloc(1, strlen(value) + 1);
        SettingsParser *parser = target;
        Login *first = &parser->settings.login;

        if (!group || !user)
                return -ENOMEM;
        const char *password = take_field(take_field(value, group), user);
        password += strspn(password, " \t");
        *reason = "expected GROUP USER PASSWORD, with a password of up to 4095 bytes; see fenced-manager(8)";
        if (!*password || strlen(group) >= sizeof(first->group) ||
                strlen(password) >= sizeof(first->password.text))
                return -EINVAL;
        *reason = "at most 1024 groups can have a login of their own";
        if (parser->n_logins++ == LOGINS_MAX)
                return -E2BIG;
        bool again = settings_login(&parser->settings, group) != first;
        Login *login = calloc(1, sizeof(*login));
        if (!login)
                return -ENOMEM;
        login->next = first->next;
        first->next = login;
        login->user = TAKE(user, NULL);
        memcpy(login->group, group, strlen(group) + 1);
        int k = secret_parse(password, &login->password, reason);
        int missing = parser->knows_groups ? check_group_exists(parser, login, reason) : 0;
        if (!again)
                return missing ? missing : k;
        *reason = "an earlier line names the same group; keep one of the two";
        return CONF_OBJECTION;
}

static const ConfItem items[] = {
        { "Manager", "Url", parse_url, offsetof(SettingsParser, settings.url), CONF_SCALAR | CONF_SECRET },
        { "Manager", "User", secret_parse_text, offsetof(SettingsParser, settings.login.user), CONF_SCALAR },
        { "Manager", "Password", secret_parse, offsetof(SettingsParser, settings.login.password),
                CONF_SECRET },
        { "Manager", "Group", parse_group, 0, CONF_SECRET | CONF_REPEATABLE },
        { "Manager", "CaFile", secret_parse_text, offsetof(SettingsParser, settings.ca_file), CONF_SCALAR },
        { "Manager", "Filter", conf_parse_bool, offsetof(SettingsParser, settings.filter), CONF_SCALAR },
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
                return !streq(ret, "None");
        }
        return false;
}

/* A host that is registered with an engine may have its address on file. */
static void find_url(const SecretSource *source, char **ret) {
        static const struct {
                const char *original, *file, *host, *port;
        } places[] = {
                { "/etc/ovirt-hosted-engine", "hosted-engine.conf", "fqdn", "" },
                { "/etc/vdsm-reg", "vdsm-reg.conf", "vdc_host_name", "vdc_host_port" },
        };

        for (size_t i = 0; !*ret && i < ELEMENTSOF(places); i++) {
                char path[4096], text[16 * 1024], host[256], port[8], url[300];
                const char *reason;

                (void) snprintf(path, sizeof(path), "%s/%s",
                        source->checking ? places[i].original : source->directory, places[i].file);
                if (read_file_string(AT_FDCWD, path, 0, text, sizeof(text)) <= 0 ||
                        !find_value(text, places[i].host, host, sizeof(host)))
                        continue;
                bool has_port = places[i].port[0] && find_value(text, places[i].port, port, sizeof(port));
                (void) snprintf(
                        url, sizeof(url), "https://%s%s%s", host, has_port ? ":" : "", has_port ? port : "");
                (void) parse_url(url, ret, &reason);
        }
}

static int complete_settings(const SecretSource *source, ManagerSettings *settings, ConfError *ret_error) {
        char credential[4096];

        if (!settings->url)
                find_url(source, &settings->url);
        if (!settings->url || !settings->login.user || !settings->login.password.text[0])
                return conf_refuse(ret_error, source->shown, 0,
                        "does not say how to reach the oVirt engine. Write: [Manager], Url=https://HOST, User=, "
                        "Password= (up to %zu bytes), each on a line; see fenced-manager(8)",
                        sizeof(settings->login.password.text) - 1);
        if (settings->ca_file || source->checking)
                return 0;
        (void) snprintf(credential, sizeof(credential), "%s/manager-ca.pem", source->directory);
        const char *ca_path = access(credential, F_OK) < 0 ? HOST_CA_PATH : credential;
        if (access(ca_path, F_OK) < 0)
                return 0;
        settings->ca_file = strdup(ca_path);
        return settings->ca_file ? 0 : -ENOMEM;
}

static int read_source(const SecretSource *source, void *ret, ConfError *ret_error) {
        SettingsParser reading = { .settings.filter = true, .source = source };
        ManagerSettings *settings = &reading.settings;

        int r = group_names_load(source, &reading.groups);
        reading.knows_groups = r > 0;
        if (r >= 0)
                r = secret_source_parse(source, items, ELEMENTSOF(items), &reading, ret_error);
        /* An objection names the line, and so is the better message. */
        int k = r < 0 ? r
                      : complete_settings(
                                source, settings, r == CONF_OBJECTION ? &(ConfError){} : ret_error);
        if (k < 0)
                settings_done(settings);
        else
                *(ManagerSettings *) ret = *settings;
        secret_cleanse(&settings->login.password);
        conf_list_done(&reading.groups);
        return k < 0 ? k : r;
}

static int verify_settings(const void *settings, ConfError *ret_error) {
        const ManagerSettings *a = settings;

        return a->ca_file ? secret_verify_ca_file(a->ca_file, ret_error) : 0;
}

static void release_settings(void *settings) {
        settings_done(settings);
}

static const SecretFile file = { "manager.conf", MANAGER_USER, read_source, verify_settings,
        release_settings };

int settings_read(const char *directory, ManagerSettings *ret, ConfError *ret_error) {
        return secret_file_load(&file, directory, ret, ret_error);
}

int settings_check(const char *directory) {
        return secret_file_check(&file, directory, &(ManagerSettings){});
}

const char *settings_misspelt_group(ManagerSettings *settings, const char *group) {
        if (settings_login(settings, group) != &settings->login)
                return NULL;
        for (const Login *login = settings->login.next; login; login = login->next)
                if (login->unmatched && group_name_is_near(login->group, group))
                        return login->group;
        return NULL;
}

Login *settings_login(ManagerSettings *settings, const char *group) {
        for (Login *login = settings->login.next; login; login = login->next)
                if (streq(login->group, group))
                        return login;
        return &settings->login;
}

void settings_done(ManagerSettings *settings) {
        Login *next;

        for (Login *login = settings->login.next; login; login = next) {
                next = login->next;
                free(login->user);
                explicit_bzero(login, sizeof(*login));
                free(login);
        }
        free(settings->url);
        free(settings->login.user);
        free(settings->ca_file);
        explicit_bzero(settings, sizeof(*settings));
}
