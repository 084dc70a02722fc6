/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "basic/log.h"
#include "basic/subprocess.h"
#include "identity.h"

#define IPMITOOL "/usr/bin/ipmitool"

enum { ARGUMENTS_MAX = 32 };

typedef enum Failure {
        FAILURE_OTHER = 0,
        FAILURE_NO_COMMAND,
        FAILURE_NAME,
        FAILURE_SILENCE,
        FAILURE_LOGIN,
        FAILURE_CIPHER
} Failure;

/* What ipmitool -v writes. The first match counts. */
static const struct {
        const char *text;
        Failure failure;
} symptoms[] = {
        { "cmd=0x37 rsp=0xc1", FAILURE_NO_COMMAND },
        { "Address lookup for", FAILURE_NAME },
        { "Get Auth Capabilities", FAILURE_SILENCE },
        { "RAKP 2", FAILURE_LOGIN },
        { "Invalid user name", FAILURE_LOGIN },
        { "Activate Session", FAILURE_LOGIN },
        { "password is longer", FAILURE_LOGIN },
        { "Set Session Privilege", FAILURE_LOGIN },
        { "open session response", FAILURE_CIPHER },
        { "Unsupported cipher suite", FAILURE_CIPHER },
        { "Authentication type", FAILURE_CIPHER },
};

int ipmi_export_password(const HostDevice *d) {
        char password[POWER_VALUE_SIZE];

        (void) host_device_option(d, "password", password);
        int r = setenv("IPMI_PASSWORD", password, 1) < 0 ? -errno : 0;
        explicit_bzero(password, sizeof(password));
        return r;
}

int ipmi_exec_tool(char *argv[]) {
        char **to = argv + 1;

        for (char **from = to; *from; from++)
                if (streq(*from, "-P") && from[1] && !from[1][0]) {
                        *to++ = (char *) "-E";
                        from++;
                } else
                        *to++ = *from;
        *to = NULL;
        argv[0] = (char *) IPMITOOL;
        (void) execv(IPMITOOL, argv);
        (void) log_error_errno(errno, "Failed to run " IPMITOOL ": %m");
        return EXIT_FAILURE;
}

static bool uses_lanplus(const HostDevice *d) {
        char value[POWER_VALUE_SIZE];
        bool lanplus = starts_with(d->agent, "fence_ilo") || streq(d->agent, "fence_ipmilanplus");

        if (host_device_option(d, "lanplus", value))
                (void) conf_parse_bool(value, &lanplus, &(const char *){ NULL });
        return lanplus;
}

/* Get System GUID. cipher: use it, and lanplus, instead of the device's settings; or NULL. Returns like subprocess_run(). */
static int ask(const Identity *i, const char *cipher, Subprocess *ret) {
        static const char *const flags[][2] = { { "ip", "-H" }, { "ipport", "-p" }, { "target", "-t" },
                { "username", "-U" }, { "auth", "-A" }, { "privlvl", "-L" }, { "ipmitool_timeout", "-N" },
                { "cipher", "-C" } };
        const char *argv[ARGUMENTS_MAX] = { IPMITOOL, "-v", "-E", "-R", "2", "-I",
                cipher || uses_lanplus(i->device) ? "lanplus" : "lan" },
                   **next = argv;
        char values[ELEMENTSOF(flags)][POWER_VALUE_SIZE];

        while (*next)
                next++;
        for (size_t k = 0; k < ELEMENTSOF(flags); k++) {
                (void) host_device_option(i->device, flags[k][0], values[k]);
                const char *value = cipher && streq(flags[k][0], "cipher") ? cipher : values[k];
                if (!*value)
                        continue;
                *next++ = flags[k][1];
                *next++ = value;
        }
        *next++ = "raw";
        *next++ = "6";
        *next = "0x37";
        *ret = (Subprocess){ .path = IPMITOOL,
                .argv = argv,
                .input = "",
                .deadline_usec = i->deadline_usec,
                .watch = i->watch };
        int status = subprocess_run(ret);
        ret->argv = NULL;
        return status;
}

/* The output is 16 bytes like " 0a 1b". */
static bool parse_uuid(const char *output, char ret[static SYSTEM_UUID_SIZE]) {
        char uuid[SYSTEM_UUID_SIZE] = "";
        size_t n = 0;

        for (; n < SYSTEM_UUID_SIZE - 1; output += 2, n += 2) {
                output += strspn(output, " \n");
                if (strspn(output, "0123456789abcdef") != 2)
                        return false;
                if (n == 8 || n == 13 || n == 18 || n == 23)
                        uuid[n++] = '-';
                memcpy(uuid + n, output, 2);
        }
        if (output[strspn(output, " \n")])
                return false;
        memcpy(ret, uuid, sizeof(uuid));
        return true;
}

static Failure classify(int status, const char *errors) {
        for (size_t k = 0; status > 0 && k < ELEMENTSOF(symptoms); k++)
                if (strstr(errors, symptoms[k].text))
                        return symptoms[k].failure;
        return status == -ETIMEDOUT ? FAILURE_SILENCE : FAILURE_OTHER;
}

static bool explain_cipher(Identity *i, const char *address) {
        static const char *const ciphers[] = { "17", "3" };

        for (size_t k = 0; k < ELEMENTSOF(ciphers); k++) {
                _cleanup_(subprocess_done) Subprocess tool = {};
                int status = ask(i, ciphers[k], &tool);
                Failure failure = classify(status, tool.errors);

                if (status == 0 || failure == FAILURE_LOGIN || failure == FAILURE_NO_COMMAND)
                        return identity_fail(i,
                                "The BMC at %.64s refuses this cipher suite or IPMI version. It accepts lanplus=1 cipher=%s; use these options",
                                address, ciphers[k]);
        }
        return identity_fail(i,
                "The BMC at %.64s refuses this cipher suite, and also 17 and 3. Enable one of them in the BMC, and set lanplus=1 and cipher=",
                address);
}

static const char *last_line(char *text) {
        size_t n = strlen(text);

        while (n > 0 && text[n - 1] == '\n')
                text[--n] = '\0';
        const char *newline = strrchr(text, '\n');
        return newline ? newline + 1 : text;
}

bool ipmi_identify(Identity *i) {
        _cleanup_(subprocess_done) Subprocess tool = {};
        char address[POWER_VALUE_SIZE];
        int status = ask(i, NULL, &tool);

        (void) host_device_option(i->device, "ip", address);
        if (status == 0)
                return parse_uuid(tool.output, i->uuid) ||
                       identity_fail(i,
                               "The BMC at %.64s reports a malformed system UUID. Update its firmware, or use fence_redfish",
                               address);
        switch (classify(status, tool.errors)) {
        case FAILURE_NO_COMMAND:
                return true;
        case FAILURE_NAME:
                return identity_fail(i,
                        "The BMC's name %.64s cannot be resolved. Correct ip=, or give its address",
                        address);
        case FAILURE_SILENCE:
                return identity_fail(i,
                        "No BMC answers at %.64s. Check the address in ip= and ipport=, and that IPMI over LAN is enabled%s",
                        address, uses_lanplus(i->device) ? "" : "; most BMCs also need lanplus=1");
        case FAILURE_LOGIN:
                return identity_fail(i,
                        "The BMC at %.64s refuses the user name or password. Correct them, or set privlvl=operator if the user is no administrator",
                        address);
        case FAILURE_CIPHER:
                return explain_cipher(i, address);
        default:
                if (status < 0)
                        return identity_fail(i, "Failed to run " IPMITOOL ": %s%s", strerror(-status),
                                status == -ENOENT ? ". Install ipmitool" : "");
                return identity_fail(i,
                        "Failed to read the system UUID from the BMC at %.64s: %.200s. Check the device's options",
                        address, last_line(tool.errors));
        }
}
