/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Loads and checks a configuration file with passwords: manager.conf, delegate.conf, power.conf or amqp.conf.
 *
 * Only root can read these. systemd passes each to its service as the credential NAME, and the last valid copy as
 * NAME.accepted; a missing one is "#". "fenced-exec --prepare" maintains the copies. */

#include "conf/conf.h"

/* With this in its environment, "fenced-exec --check" omits the warnings that doctor has problems for. */
#define DOCTOR_VARIABLE "FENCE_VIRT_DOCTOR"

/* A password or token. Never log it, and wipe it after use. */
typedef struct Secret {
        char text[4096]; /* "": unset. Keycloak tokens are long */
} Secret;

void secret_cleanse(Secret *s);

/* A ConfParser. Its item needs CONF_SECRET. */
int secret_parse(const char *value, void *target /* Secret */, const char **reason);

/* A ConfParser for a non-empty string. */
int secret_parse_text(const char *value, void *target /* char * */, const char **reason);

typedef struct SecretSource {
        const char *directory; /* of the credentials; for a check, of the configuration */
        const char *path; /* the file to parse */
        const char *shown; /* its path in messages */
        bool checking; /* false within the service */
} SecretSource;

typedef struct SecretFile {
        const char *name; /* "manager.conf" */
        const char *user; /* of the service */

        /* Returns like conf_parse(). Fills *ret unless the result is negative. */
        int (*read)(const SecretSource *source, void *ret, ConfError *ret_error);
        /* Tests, as the service's user, what the settings refer to. -EBADMSG counts as an objection. */
        int (*verify)(const void *settings, ConfError *ret_error);
        void (*done)(void *settings);
        /* Optional: this host's name in [Amqp] Hosts=. */
        const char *(*host_name)(const void *settings);
} SecretFile;

/* Reads the credential. If it is invalid, logs that and reads the last valid copy. Without one, an objection is only
 * logged. Returns 0, -ENOMEM, or -EBADMSG with *ret_error. */
int secret_file_load(const SecretFile *f, const char *directory, void *ret, ConfError *ret_error);

/* Implements "PROGRAM --check DIRECTORY" for fenced-exec, and returns the exit status. Drops root privileges. Prints
 * the path, line and message of an error as three lines, or else the host name, if any. */
int secret_file_check(const SecretFile *f, const char *directory, void *scratch);

/* Parses those three lines, and modifies `output`. False if it is not such an error. */
bool secret_file_parse_error(char *output, ConfError *ret_error);

/* conf_parse_file() for a source. A missing file is empty. */
int secret_source_parse(
        const SecretSource *s, const ConfItem *items, size_t n_items, void *userdata, ConfError *ret_error);

/* A verify() helper for CaFile=. */
int secret_verify_ca_file(const char *path, ConfError *ret_error);
