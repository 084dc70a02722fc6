/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Parses the values of single options. */

#include "log.h"
#include "options-table.h"
#include "serial-device.h"

#include <arpa/inet.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>

/* Accepts only digits. strtoul() would also accept "-1" and " 1". */
static int parse_digits(const char *value, unsigned long maximum, unsigned long *ret) {
        unsigned long n = 0;

        if (!*value)
                return -EINVAL;
        for (const char *p = value; *p; p++) {
                if (*p < '0' || *p > '9')
                        return -EINVAL;
                n = n * 10 + (unsigned long) (*p - '0');
                if (n > maximum)
                        return -ERANGE;
        }
        *ret = n;
        return 0;
}

static int invalid(const char *noun, const char *value) {
        return log_error_errno(EINVAL, "Invalid %s: '%s'", noun, value);
}

int parse_number(const OptionRow *row, const char *value, Options *o) {
        unsigned long n;

        if (parse_digits(value, row->maximum, &n) < 0 || n < row->minimum)
                return invalid(row->noun, value);
        *(unsigned *) ((char *) o + row->offset) = (unsigned) n;
        return 0;
}

int parse_string(const OptionRow *row, const char *value, Options *o) {
        if (!*value)
                return invalid(row->noun, value);
        *(const char **) ((char *) o + row->offset) = value;
        return 0;
}

/* Pacemaker's spellings. */
static bool is_false(const char *value) {
        static const char *const words[] = { "0", "n", "no", "off", "false" };

        for (size_t i = 0; value && i < ELEMENTSOF(words); i++)
                if (strcasecmp(value, words[i]) == 0)
                        return true;
        return false;
}

/* `value` is NULL on the command line, and for "name" without "=1" on standard input. */
int parse_flag(const OptionRow *row, const char *value, Options *o) {
        *(bool *) ((char *) o + row->offset) = !is_false(value);
        return 0;
}

int parse_debug(const OptionRow *row, const char *value, Options *o) {
        unsigned long n = !is_false(value);

        if (value)
                (void) parse_digits(value, 1000, &n);
        o->debug = value ? (unsigned) n : o->debug + 1;
        return 0;
}

typedef struct ActionName {
        const char *name;
        Task task;
        Action action;
} ActionName;

static const ActionName *find_action(const char *name) {
        static const ActionName names[] = {
                { "null", TASK_REQUEST, ACTION_NULL },
                { "off", TASK_REQUEST, ACTION_OFF },
                { "reboot", TASK_REQUEST, ACTION_REBOOT },
                { "on", TASK_REQUEST, ACTION_ON },
                { "status", TASK_REQUEST, ACTION_STATUS },
                { "monitor", TASK_REQUEST, ACTION_MONITOR },
                { "list", TASK_REQUEST, ACTION_LIST },
                { "list-status", TASK_REQUEST, ACTION_LIST },
                { "metadata", TASK_METADATA, ACTION_NULL },
                { "validate-all", TASK_VALIDATE, ACTION_NULL },
        };

        for (size_t i = 0; i < ELEMENTSOF(names); i++)
                if (strcasecmp(name, names[i].name) == 0)
                        return &names[i];
        return NULL;
}

bool options_is_action(const char *name) {
        return find_action(name) != NULL;
}

int parse_action(const OptionRow *row, const char *value, Options *o) {
        const ActionName *a = find_action(value);

        if (!a)
                return log_error_errno(EINVAL, "Unsupported operation: %s", value);
        o->task = a->task;
        o->action = a->action;
        return 0;
}

int parse_target(const OptionRow *row, const char *value, Options *o) {
        if (o->target)
                return log_error_errno(EINVAL, "Domain/UUID may not be specified more than once");
        if (!*value)
                return log_error_errno(EINVAL, "Invalid domain name");
        if (strlen(value) > WIRE_TARGET_MAX)
                return log_error_errno(ENAMETOOLONG, "Invalid domain name: '%s' (%m)", value);
        if (!wire_target_is_valid(value))
                return log_error_errno(
                        EINVAL, "Invalid domain name: '%s' (not UTF-8, or with control characters)", value);
        o->target = value;
        return 0;
}

/* Accepts "none" for transports without a hash. options_check() refuses it for the others. */
int parse_hash(const OptionRow *row, const char *value, Options *o) {
        for (HashType h = HASH_NONE; h < _HASH_MAX; h++)
                if (strcasecmp(value, hash_type_to_string(h)) == 0) {
                        *(HashType *) ((char *) o + row->offset) = h;
                        return 0;
                }
        return log_error_errno(EINVAL, "Unsupported hash: %s", value);
}

int parse_key(const OptionRow *row, const char *value, Options *o) {
        if (!*value)
                return invalid("key file", value);
        o->key_file = value;
        o->has_key_file = true;
        return 0;
}

int parse_family(const OptionRow *row, const char *value, Options *o) {
        if (strcasecmp(value, "auto") == 0)
                o->family = AF_UNSPEC;
        else if (strcasecmp(value, "ipv4") == 0)
                o->family = AF_INET;
        else if (strcasecmp(value, "ipv6") == 0)
                o->family = AF_INET6;
        else
                return log_error_errno(EINVAL, "Unsupported family: '%s'", value);
        return 0;
}

int parse_group(const OptionRow *row, const char *value, Options *o) {
        struct in_addr v4;
        struct in6_addr v6;

        if (inet_pton(AF_INET, value, &v4) == 1
                        ? !IN_MULTICAST(ntohl(v4.s_addr))
                        : inet_pton(AF_INET6, value, &v6) != 1 || !IN6_IS_ADDR_MULTICAST(&v6))
                return invalid("multicast address", value);
        o->group = value;
        return 0;
}

int parse_line(const OptionRow *row, const char *value, Options *o) {
        if (serial_line_parse(value, NULL) < 0)
                return invalid("serial parameters", value);
        o->line_parameters = value;
        return 0;
}
