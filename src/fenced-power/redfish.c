/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Runs curl rather than linking libcurl, which is optional, and cannot always abandon a name lookup. */

#include "basic/subprocess.h"
#include "identity.h"
#include "protocol/wire.h"

#include <json-c/json.h>
#include <stdio.h>

#define CURL           "/usr/bin/curl"
#define URI_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789/._-:%~+"

enum {
        CURL_NO_NAME = 6,
        CURL_NO_CONNECTION = 7,
        CURL_TIMEOUT = 28,
        CURL_BAD_CERTIFICATE = 60,
        CURL_NO_TRUST_STORE = 77
};
enum { HTTP_CODE_LENGTH = 3, CONFIG_SIZE = 4 * POWER_VALUE_SIZE + 64 };

DEFINE_CLEANUP(json_object *, json_object_put)

static char *append_escaped(char *to, const HostDevice *d, const char *option) {
        char value[POWER_VALUE_SIZE];

        (void) host_device_option(d, option, value);
        for (const char *p = value; *p; p++) {
                if (*p == '"' || *p == '\\')
                        *to++ = '\\';
                *to++ = *p;
        }
        explicit_bzero(value, sizeof(value));
        return to;
}

/* The credentials go to curl's standard input. */
static void write_config(const HostDevice *d, char ret[static CONFIG_SIZE]) {
        char value[POWER_VALUE_SIZE], *p = append_escaped(stpcpy(ret, "user = \""), d, "username");

        p = append_escaped(stpcpy(p, ":"), d, "password");
        (void) stpcpy(p, host_device_option(d, "ssl_insecure", value) ? "\"\ninsecure\n" : "\"\n");
}

static bool explain_curl(Identity *i, const char *address, int status, char *errors) {
        switch (status) {
        case CURL_NO_NAME:
                return identity_fail(i,
                        "The BMC's name %.64s cannot be resolved. Correct ip=, or give its address",
                        address);
        case CURL_NO_CONNECTION:
        case CURL_TIMEOUT:
        case -ETIMEDOUT:
                return identity_fail(i,
                        "No BMC answers at %.64s. Check the address in ip= and ipport=, and that Redfish is enabled",
                        address);
        case CURL_BAD_CERTIFICATE:
        case CURL_NO_TRUST_STORE:
                return identity_fail(i,
                        "The certificate of the BMC at %.64s is not trusted, has expired, or is for another name. Add it to this host's "
                        "trust store and use its name in ip=, or skip the check with ssl_insecure=1",
                        address);
        default:
                if (status < 0)
                        return identity_fail(i, "Failed to run " CURL ": %s%s", strerror(-status),
                                status == -ENOENT ? ". Install curl" : "");
                return identity_fail(i,
                        "Failed to query the BMC at %.64s: %.200s. Check ip= and ipport=", address,
                        strsep(&errors, "\n"));
        }
}

/* The output is the body, followed by the status code. */
static bool parse_response(
        Identity *i, const char *address, const char *uri, char *output, json_object **ret) {
        size_t n = strlen(output);
        char *code = output + (n < HTTP_CODE_LENGTH ? 0 : n - HTTP_CODE_LENGTH);

        if (streq(code, "401") || streq(code, "403"))
                return identity_fail(
                        i, "The BMC at %.64s refuses the user name or password. Correct them", address);
        if (!streq(code, "200"))
                return identity_fail(i,
                        "The BMC at %.64s answers %.128s with HTTP status %.3s. Check ip=, redfish_uri= and systems_uri=",
                        address, uri, code);
        *code = '\0';
        *ret = json_tokener_parse(output);
        return *ret || identity_fail(i,
                               "The server at %.64s does not speak Redfish. Check ip= and ipport=", address);
}

static bool get(Identity *i, const char *uri, json_object **ret) {
        char address[POWER_VALUE_SIZE], port[POWER_VALUE_SIZE], url[4 * POWER_VALUE_SIZE],
                config[CONFIG_SIZE];
        _cleanup_(subprocess_done) Subprocess curl = { .path = CURL,
                .argv = (const char *const[]){ CURL, "--disable", "--config", "-", "--silent",
                        "--show-error", "--globoff", "--location", "--proto", "=https", "--connect-timeout",
                        "10", "--header", "Accept: application/json", "--header", "OData-Version: 4.0",
                        "--write-out", "%{http_code}", url, NULL },
                .input = config,
                .deadline_usec = i->deadline_usec,
                .watch = i->watch };

        (void) host_device_option(i->device, "ip", address);
        if (!uri || *uri != '/' || uri[strspn(uri, URI_CHARACTERS)] || strlen(uri) >= POWER_VALUE_SIZE)
                return identity_fail(i,
                        "The BMC at %.64s lists no computer system. Check ip=, or set systems_uri=",
                        address);
        /* For the agent, the port of ip=NAME:PORT overrides ipport=. */
        const char *colon = strchr(address, ':');
        bool adds_port =
                !(colon && colon == strrchr(address, ':')) && host_device_option(i->device, "ipport", port);
        (void) snprintf(url, sizeof(url), "https://%s%s%s%.511s", address, adds_port ? ":" : "",
                adds_port ? port : "", uri);
        write_config(i->device, config);
        int status = subprocess_run(&curl);
        explicit_bzero(config, sizeof(config));
        return status == 0 ? parse_response(i, address, uri, curl.output, ret)
                           : explain_curl(i, address, status, curl.errors);
}

static json_object *member(json_object *o, const char *key, json_type type) {
        json_object *value = NULL;

        return json_object_object_get_ex(o, key, &value) && json_object_is_type(value, type) ? value : NULL;
}

static const char *string_member(json_object *o, const char *key) {
        return json_object_get_string(member(o, key, json_type_string));
}

/* Of several systems, fence_redfish takes the last. */
static bool find_system(Identity *i) {
        _cleanup_(json_object_putp) json_object *root = NULL, *systems = NULL;
        char uri[POWER_VALUE_SIZE];

        if (!get(i, host_device_option(i->device, "redfish_uri", uri) ? uri : "/redfish/v1", &root) ||
                !get(i, string_member(member(root, "Systems", json_type_object), "@odata.id"), &systems))
                return false;
        json_object *members = member(systems, "Members", json_type_array);
        size_t n = members ? json_object_array_length(members) : 0;
        const char *last =
                n > 0 ? string_member(json_object_array_get_idx(members, n - 1), "@odata.id") : NULL;
        i->has_other_systems = n > 1;
        COPY_STRING(i->system_uri, last ? last : "");
        return true;
}

bool redfish_identify(Identity *i) {
        _cleanup_(json_object_putp) json_object *system = NULL;

        if (!host_device_option(i->device, "systems_uri", i->system_uri) && !find_system(i))
                return false;
        if (!get(i, i->system_uri, &system))
                return false;
        const char *uuid = string_member(system, "UUID");
        if (uuid && wire_is_uuid(uuid))
                memcpy(i->uuid, uuid, sizeof(i->uuid));
        return true;
}
