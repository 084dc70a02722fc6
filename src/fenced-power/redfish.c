/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Redfish. Once the host's system is known, a reading is one GET, or two if its chassis must confirm "off". A command is that and one POST. */

#include "basic/http.h"
#include "basic/wait.h"
#include "bmc-reply.h"
#include "driver.h"

#include <json-c/json.h>
#include <stdio.h>

#define CONNECT_USEC (10 * USEC_PER_SEC)
#define LOG_OUT_USEC (3 * USEC_PER_SEC)
#define SESSIONS     "/SessionService/Sessions"
/* Takes the host's name. */
#define SET_SYSTEMS_URI "set systems_uri= to the path of the system of %s"

enum { URL_SIZE = 4 * POWER_VALUE_SIZE };

typedef struct Redfish {
        Http *http;
        Endpoint at;
        char origin[3 * POWER_VALUE_SIZE]; /* https://HOST[:PORT] */
        char root[POWER_VALUE_SIZE];
        char token[HTTP_HEADER_SIZE + 16]; /* with auth=session: the header, or "" */
        char session[POWER_VALUE_SIZE]; /* its path, or "" */
        bool token_has_worked;
        bool has_answered; /* since the reading began */
        uint64_t request_usec; /* how long the last request took */
        HttpResponse response; /* to that */
        RedfishSystem system; /* as last read */
} Redfish;

DEFINE_CLEANUP(json_object *, json_object_put)

static bool uses_session(const HostDevice *d) {
        char value[POWER_VALUE_SIZE];

        return host_device_option(d, "auth", value) && strcasecmp(value, "session") == 0;
}

static Redfish *redfish_new(const HostDevice *d) {
        _cleanup_free_ Redfish *r = calloc(1, sizeof(*r));

        if (!r || http_new(NULL, &r->http) < 0)
                return NULL;
        r->at = device_endpoint(d);
        bool is_ipv6 = strchr(r->at.host, ':');
        (void) snprintf(r->origin, sizeof(r->origin), "https://%s%s%s%s%s", is_ipv6 ? "[" : "", r->at.host,
                is_ipv6 ? "]" : "", r->at.port[0] ? ":" : "", r->at.port);
        if (!host_device_option(d, "redfish_uri", r->root))
                COPY_STRING(r->root, "/redfish/v1");
        return TAKE(r, NULL);
}

/* Requests */

/* Returns like http_call(). method: NULL for GET, or for POST if there is a body. */
static int send_once(Connection *c, const char *method, const char *path, const char *body) {
        Redfish *r = c->state;
        char url[URL_SIZE], user[POWER_VALUE_SIZE], password[POWER_VALUE_SIZE];
        const char *headers[] = { "Accept: application/json", "OData-Version: 4.0",
                body ? "Content-Type: application/json" : "Content-Type:", r->token[0] ? r->token : NULL,
                NULL };
        const AddressText address = address_format(&c->learned->device);
        uint64_t began_usec = now_monotonic();

        (void) snprintf(url, sizeof(url), "%s%.511s", r->origin, path);
        (void) host_device_option(c->settings, "username", user);
        (void) host_device_option(c->settings, "password", password);
        const HttpCall call = { .url = url,
                .method = method,
                .body = body,
                .headers = headers,
                .user = uses_session(c->settings) ? NULL : user,
                .password = password,
                .address = streq(address.text, r->at.host) ? NULL : address.text,
                .skips_verification = host_device_flag(c->settings, "ssl_insecure", false),
                .resets = true,
                .size_max = REDFISH_BODY_MAX,
                .connect_usec = CONNECT_USEC,
                .deadline_usec = c->deadline_usec,
                .watch = c->watch };
        trace_request(&c->job->request, "Waiting for the BMC of %s: %s %s", c->settings->host,
                method ? method
                : body ? "POST"
                       : "GET",
                path);
        r->response = (HttpResponse){};
        int result = http_call(r->http, &call, &r->response);
        explicit_bzero(password, sizeof(password));
        r->has_answered = r->has_answered || result >= 0;
        r->request_usec = now_monotonic() - began_usec;
        return result;
}

/* NULL unless the Location header names a path on the same server. */
static const char *find_location(const Redfish *r) {
        const char *location = redfish_strip_origin(r->response.location, r->origin);

        return redfish_is_path(location) ? location : NULL;
}

static size_t length_without_slash(const char *path) {
        size_t n = strlen(path);

        return path[n - 1] == '/' ? n - 1 : n;
}

/* No redirect is followed. But some BMCs insist on a final slash, or on its absence, which is still the same resource. */
static int send_request(Connection *c, const char *path, const char *body) {
        const Redfish *r = c->state;
        char respelled[POWER_VALUE_SIZE];
        int result = send_once(c, NULL, path, body);

        if (result < 0 || r->response.status / 100 != 3 || !find_location(r))
                return result;
        COPY_STRING(respelled, find_location(r));
        size_t n = length_without_slash(path);
        bool is_same = length_without_slash(respelled) == n && strncmp(respelled, path, n) == 0;
        return is_same ? send_once(c, NULL, respelled, body) : result;
}

static bool explain_error(Connection *c, int error) {
        const Redfish *r = c->state;

        if (http_was_too_large(r->http))
                return connection_fail(c, DEVICE_FAILURE_BAD_REPLY,
                        "The reply of the BMC at %.64s is larger than 1 MiB. Check ip= and ipport=",
                        r->at.host);
        switch (error) {
        case -EKEYREJECTED:
                return connection_fail(c, DEVICE_FAILURE_BAD_REPLY,
                        "The certificate of the BMC at %.64s is not trusted, has expired, or is for another name. Add it to this host's "
                        "trust store and use its name in ip=, or skip the check with ssl_insecure=1",
                        r->at.host);
        case -ECANCELED:
        case -ENOMEM:
                return connection_fail(c, DEVICE_FAILURE_NOT_ASKED, "Failed to query the BMC at %.64s: %s",
                        r->at.host, strerror(-error));
        default:
                if (r->has_answered)
                        return connection_fail(c, DEVICE_FAILURE_BUSY,
                                "The BMC at %.64s has stopped answering (%.200s). If that recurs, check its network",
                                r->at.host, http_error(r->http));
                return connection_fail(c, DEVICE_FAILURE_SILENT,
                        "No BMC answers at %.64s (%.200s). Check the address in ip= and ipport=, and that Redfish is enabled",
                        r->at.host, http_error(r->http));
        }
}

static bool is_busy(long status) {
        return status == 429 || status == 503;
}

static bool explain_status(Connection *c, const char *path) {
        const Redfish *r = c->state;
        long status = r->response.status;

        if (status == 401)
                return connection_fail(c, DEVICE_FAILURE_LOGIN,
                        "The BMC at %.64s refuses the user name or password. Correct them, and check that the account is not locked%s",
                        r->at.host,
                        uses_session(c->settings) ? ""
                                                  : ". If the BMC allows only sessions, add auth=session");
        if (status == 403)
                return connection_fail(c, DEVICE_FAILURE_BAD_REPLY,
                        "The BMC at %.64s does not allow this account to use %.128s (HTTP status 403). Give the account the role Operator",
                        r->at.host, path);
        if (is_busy(status))
                return connection_fail(c, DEVICE_FAILURE_BUSY, "The BMC at %.64s is busy (HTTP status %ld)",
                        r->at.host, status);
        if (status / 100 == 3)
                return connection_fail(c, DEVICE_FAILURE_BAD_REPLY,
                        "The BMC at %.64s redirects %.128s, and the password follows no redirect. Set ip= and redfish_uri= to where it leads",
                        r->at.host, path);
        return connection_fail(c, DEVICE_FAILURE_BAD_REPLY,
                "The BMC at %.64s answers %.128s with HTTP status %ld. Check ip=, redfish_uri= and systems_uri=",
                r->at.host, path, status);
}

/* True for a reply that reports success. */
static bool request(Connection *c, const char *path, const char *body) {
        Redfish *r = c->state;
        int result = send_request(c, path, body);

        if (result < 0)
                return explain_error(c, result);
        if (r->response.status / 100 == 2) {
                r->token_has_worked = r->token[0];
                return true;
        }
        /* Some BMCs end all sessions when the power changes. The next request logs in again. */
        if (r->response.status == 401 && TAKE(r->token_has_worked, false)) {
                r->token[0] = r->session[0] = '\0';
                return connection_fail(
                        c, DEVICE_FAILURE_BUSY, "The BMC at %.64s has ended the session", r->at.host);
        }
        return explain_status(c, path);
}

static bool refuse_reply(Connection *c, const char *path, const char *expected) {
        const Redfish *r = c->state;

        return connection_fail(c, DEVICE_FAILURE_BAD_REPLY,
                "The reply of the server at %.64s to %.128s is not %s. Check ip= and ipport=, or set systems_uri=",
                r->at.host, path, expected);
}

/* Sessions */

static bool add_option(json_object *o, const char *key, const HostDevice *d, const char *option) {
        char value[POWER_VALUE_SIZE];

        (void) host_device_option(d, option, value);
        json_object *string = json_object_new_string(value);
        explicit_bzero(value, sizeof(value));
        return o && string && json_object_object_add(o, key, string) == 0;
}

static bool log_in(Connection *c) {
        _cleanup_(json_object_putp) json_object *login = json_object_new_object();
        char path[POWER_VALUE_SIZE + sizeof(SESSIONS)];
        Redfish *r = c->state;

        if (!add_option(login, "UserName", c->settings, "username") ||
                !add_option(login, "Password", c->settings, "password"))
                return explain_error(c, -ENOMEM);
        (void) snprintf(path, sizeof(path), "%.*s" SESSIONS, (int) length_without_slash(r->root), r->root);
        if (!request(c, path, json_object_to_json_string_ext(login, JSON_C_TO_STRING_PLAIN)))
                return r->response.status == 403 &&
                       connection_fail(c, DEVICE_FAILURE_BUSY,
                               "The BMC at %.64s refuses another session (HTTP status 403). Close some of its sessions, or let the account log in",
                               r->at.host);
        if (!r->response.auth_token[0])
                return refuse_reply(c, path, "a session");
        (void) snprintf(r->token, sizeof(r->token), "X-Auth-Token: %s", r->response.auth_token);
        if (!redfish_parse_session(r->response.location, r->response.body, r->response.size, r->session))
                r->session[0] = '\0';
        return true;
}

static bool open_connection(Connection *c) {
        if (!c->state)
                c->state = redfish_new(c->settings);
        Redfish *r = c->state;
        if (!r)
                return connection_fail(c, DEVICE_FAILURE_NOT_ASKED, "Failed to initialize libcurl");
        r->has_answered = false;
        return r->token[0] || !uses_session(c->settings) || log_in(c);
}

/* A BMC has only a few sessions, and keeps an abandoned one for half an hour. */
static void redfish_done(Connection *c) {
        Redfish *r = c->state;

        if (!r)
                return;
        c->deadline_usec = now_monotonic() + LOG_OUT_USEC;
        c->watch = -1;
        if (r->session[0])
                (void) send_once(c, "DELETE", r->session, NULL);
        (void) http_free(r->http);
        explicit_bzero(r, sizeof(*r));
        free(TAKE(c->state, NULL));
}

/* Systems */

static bool get_system(Connection *c, const char *path) {
        Redfish *r = c->state;

        if (!request(c, path, NULL))
                return false;
        return redfish_parse_system(r->response.body, r->response.size, r->origin, &r->system) ||
               refuse_reply(c, path, "a computer system");
}

static void forget_failure(Connection *c) {
        c->failure = DEVICE_FAILURE_NONE;
        c->message[0] = '\0';
}

static bool get_page(Connection *c, const char *path, RedfishSystems *systems) {
        const Redfish *r = c->state;

        if (!request(c, path, NULL))
                return false;
        return redfish_parse_systems(r->response.body, r->response.size, r->origin, systems) ||
               refuse_reply(c, path, "a list of computer systems");
}

static bool list_first_page(Connection *c, RedfishSystems *systems) {
        const Redfish *r = c->state;
        char path[POWER_VALUE_SIZE];

        if (!request(c, r->root, NULL))
                return false;
        if (!redfish_parse_root(r->response.body, r->response.size, r->origin, path))
                return refuse_reply(c, r->root, "a Redfish service with computer systems");
        return get_page(c, path, systems);
}

/* The list may be incomplete. */
static bool list_further_pages(Connection *c, RedfishSystems *systems) {
        char path[POWER_VALUE_SIZE];

        while (systems->next[0]) {
                COPY_STRING(path, systems->next);
                if (!get_page(c, path, systems))
                        return c->failure == DEVICE_FAILURE_BAD_REPLY;
        }
        return true;
}

typedef struct Search {
        RedfishSystems systems;
        bool was_asked[REDFISH_SYSTEMS_MAX];
        size_t n_read;
        /* Those with a reset action. GPU boards are listed as systems, too, but have none. */
        size_t n_switchable, n_switchable_without_uuid;
        RedfishSystem best;
        const char *best_path;
        unsigned best_rank;
} Search;

enum { RANK_RESET = 1, RANK_UUID = 2 };
enum { SYSTEMS_BEFORE_PAGES = 16 };

static void consider_system(const Connection *c, Search *s, const char *path, const RedfishSystem *system) {
        unsigned rank = (system_uuid_matches(system->uuid, c->job->system_uuid) ? RANK_UUID : 0) |
                        (system->reset[0] ? RANK_RESET : 0);

        s->n_read++;
        s->n_switchable += rank & RANK_RESET;
        s->n_switchable_without_uuid += rank & RANK_RESET && !system_uuid_is_usable(system->uuid);
        if (rank < s->best_rank)
                return;
        s->best = *system;
        s->best_path = path;
        s->best_rank = rank;
}

static bool has_best_rank(const Search *s) {
        return s->best_rank == (RANK_UUID | RANK_RESET);
}

/* Of the first n systems, reads those whose path has the host's UUID, or else the others, until the host is found. Skips those with a bad
 * reply, and those that answer 503: one blade of an enclosure may be busy alone. */
static bool read_systems(Connection *c, Search *s, size_t n, bool has_uuid_in_path) {
        const Redfish *r = c->state;

        for (size_t i = 0; i < n && i < s->systems.n && !has_best_rank(s); i++) {
                const char *path = s->systems.paths[i];

                if ((strcasestr(path, c->job->system_uuid) != NULL) != has_uuid_in_path ||
                        TAKE(s->was_asked[i], true))
                        continue;
                if (get_system(c, path))
                        consider_system(c, s, path, &r->system);
                else if (c->failure != DEVICE_FAILURE_BAD_REPLY && r->response.status != 503)
                        return false;
        }
        return true;
}

/* Only the UUID shows that a system which was not read is not the host. Without it, a real test decides, and that must not power off
 * one of several systems at random. */
static bool has_found_system(const Search *s) {
        if (s->best_rank & RANK_UUID)
                return true;
        if (!redfish_systems_are_complete(&s->systems) || s->n_read < s->systems.n)
                return false;
        return s->systems.n == 1 || (s->n_switchable == 1 && s->n_switchable_without_uuid == 1);
}

/* Names no system and no UUID of the BMC, since any of them may be another machine's. Returns false. */
static bool explain_search(Connection *c, const Search *s) {
        const Redfish *r = c->state;
        const char *host = c->settings->host;
        bool is_complete = redfish_systems_are_complete(&s->systems);
        char cause[POWER_MESSAGE_SIZE];

        if (s->systems.n == 0 || (s->systems.n == 1 && is_complete) ||
                (c->failure != DEVICE_FAILURE_NONE && c->failure != DEVICE_FAILURE_BAD_REPLY &&
                        c->failure != DEVICE_FAILURE_BUSY))
                return false;
        if (c->failure == DEVICE_FAILURE_NONE && is_complete)
                return connection_fail(c,
                        s->n_switchable_without_uuid > 0 ? DEVICE_FAILURE_BAD_REPLY
                                                         : DEVICE_FAILURE_IDENTITY,
                        "The BMC at %.64s lists %zu systems, and none has the system UUID of %s, %s. Check ip=, or " SET_SYSTEMS_URI,
                        r->at.host, s->systems.n, host, c->job->system_uuid, host);
        if (c->failure == DEVICE_FAILURE_NONE && s->systems.n == REDFISH_SYSTEMS_MAX)
                (void) snprintf(cause, sizeof(cause), "No more than %d are searched", REDFISH_SYSTEMS_MAX);
        else if (c->failure == DEVICE_FAILURE_NONE)
                COPY_STRING(cause, "Its list of systems is incomplete");
        else if (msec_until(c->deadline_usec) == 0)
                COPY_STRING(cause, "The time for the search has run out");
        else
                COPY_STRING(cause, c->message);
        return connection_fail(c,
                c->failure == DEVICE_FAILURE_BUSY ? DEVICE_FAILURE_BUSY : DEVICE_FAILURE_BAD_REPLY,
                "%s is not among the %zu systems that could be read from the BMC at %.64s. %.200s. To do without the search, " SET_SYSTEMS_URI,
                host, s->n_read, r->at.host, cause, host);
}

/* A host near the beginning of the list must not depend on slow or failing pages behind it. */
static bool search_systems(Connection *c, Search *s) {
        if (!list_first_page(c, &s->systems) || !read_systems(c, s, SIZE_MAX, true) ||
                !read_systems(c, s, SYSTEMS_BEFORE_PAGES, false))
                return false;
        return has_best_rank(s) ||
               (list_further_pages(c, &s->systems) && read_systems(c, s, SIZE_MAX, true) &&
                       read_systems(c, s, SIZE_MAX, false));
}

static bool find_system(Connection *c) {
        _cleanup_free_ Search *s = calloc(1, sizeof(*s));
        Redfish *r = c->state;

        if (!s)
                return explain_error(c, -ENOMEM);
        if (!search_systems(c, s) || !has_found_system(s))
                return explain_search(c, s);
        /* A real test has shown only that the stored system is the host. */
        if (!(s->best_rank & RANK_UUID) && c->learned->system[0] && !streq(c->learned->system, s->best_path))
                return connection_fail(c, DEVICE_FAILURE_BAD_REPLY,
                        "The BMC at %.64s no longer has the system of %s, and the one that it lists may be another machine. If the path has changed, " SET_SYSTEMS_URI,
                        r->at.host, c->settings->host, c->settings->host);
        forget_failure(c);
        r->system = s->best;
        COPY_STRING(c->learned->system, s->best_path);
        return true;
}

static bool is_another_machine(const Connection *c, const RedfishSystem *system) {
        return system_uuid_is_usable(system->uuid) &&
               !system_uuid_matches(system->uuid, c->job->system_uuid);
}

/* The BMC may have other systems, so the message does not offer the UUID of this one. */
static bool get_named_system(Connection *c, const char *path) {
        const Redfish *r = c->state;
        const char *host = c->settings->host;

        if (!get_system(c, path))
                return false;
        return !is_another_machine(c, &r->system) ||
               connection_fail(c, DEVICE_FAILURE_IDENTITY,
                       "The system in systems_uri= is another machine: it lacks the system UUID of %s, %s. Correct ip= or systems_uri=. "
                       "If the BMC has a UUID of its own for %s, see DEVICES in fenced-power(8)",
                       host, c->job->system_uuid, host);
}

static bool is_gone(long status) {
        return status == 400 || status == 404 || status == 410;
}

static bool read_system(Connection *c) {
        const Redfish *r = c->state;
        char path[POWER_VALUE_SIZE];

        if (host_device_option(c->settings, "systems_uri", path))
                return get_named_system(c, path);
        if (!c->learned->system[0])
                return find_system(c);
        /* New firmware may have moved the system. */
        bool is_read = get_system(c, c->learned->system);
        bool has_moved = is_read ? is_another_machine(c, &r->system) : is_gone(r->response.status);
        if (!has_moved)
                return is_read;
        forget_failure(c);
        return find_system(c);
}

/* Corrects the power of a system whose chassis contradicts its "off". */
static bool read_chassis(Connection *c) {
        Redfish *r = c->state;
        bool is_on;

        if (!request(c, r->system.chassis, NULL)) {
                if (!is_gone(r->response.status))
                        return false;
                forget_failure(c);
                return true;
        }
        if (!redfish_parse_chassis(r->response.body, r->response.size, &is_on))
                return refuse_reply(c, r->system.chassis, "a chassis");
        if (is_on)
                r->system.power = DEVICE_ON;
        return true;
}

static DevicePower redfish_read(Connection *c) {
        if (!open_connection(c) || !read_system(c))
                return DEVICE_UNKNOWN;
        const Redfish *r = c->state;
        if (!connection_verify(c, r->system.uuid))
                return DEVICE_UNKNOWN;
        if (r->system.chassis[0] && !read_chassis(c))
                return DEVICE_UNKNOWN;
        c->command_usec =
                ((uses_session(c->settings) ? 3 : 2) + (r->system.chassis[0] != '\0')) * r->request_usec;
        if (r->system.power == DEVICE_UNKNOWN)
                (void) connection_fail(c, DEVICE_FAILURE_BAD_REPLY,
                        "The BMC at %.64s reports no PowerState that is known. Update its firmware, or use fence_ipmilan",
                        r->at.host);
        return r->system.power;
}

static CommandResult redfish_command(
        Connection *c, DevicePower wanted, bool (*may_send)(void *userdata), void *userdata) {
        DevicePower power = redfish_read(c);
        const Redfish *r = c->state;
        char body[64];

        if (power == wanted)
                return COMMAND_NEEDLESS;
        if (power == DEVICE_UNKNOWN || (may_send && !may_send(userdata)))
                return COMMAND_NOT_SENT;
        if (!r->system.reset[0]) {
                (void) connection_fail(c, DEVICE_FAILURE_BAD_REPLY,
                        "The BMC at %.64s has no reset action for this system. Set systems_uri=, or use fence_ipmilan",
                        r->at.host);
                return COMMAND_REFUSED;
        }
        (void) snprintf(body, sizeof(body), "{\"ResetType\":\"%s\"}",
                wanted == DEVICE_ON ? r->system.on_type : "ForceOff");
        int result = send_request(c, r->system.reset, body);
        if (result < 0) {
                (void) explain_error(c, result);
                return result == -EHOSTUNREACH || result == -EKEYREJECTED ? COMMAND_NOT_SENT
                                                                          : COMMAND_UNCERTAIN;
        }
        long status = r->response.status;
        if (status / 100 == 2)
                return COMMAND_ACCEPTED;
        /* The same credentials have just read the system. */
        if (status == 401) {
                (void) connection_fail(c, DEVICE_FAILURE_BAD_REPLY,
                        "The BMC at %.64s does not allow this account to switch the power (HTTP status 401). Give the account the role Operator",
                        r->at.host);
                return COMMAND_REFUSED;
        }
        (void) explain_status(c, r->system.reset);
        if (status == 409) /* another change of the power is in progress */
                c->failure = DEVICE_FAILURE_BUSY;
        if (c->failure == DEVICE_FAILURE_BUSY)
                return COMMAND_NOT_SENT;
        return status / 100 == 5 ? COMMAND_UNCERTAIN : COMMAND_REFUSED;
}

const Driver redfish_driver = { redfish_read, redfish_command, redfish_done };
