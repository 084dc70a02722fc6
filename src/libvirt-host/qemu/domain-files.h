/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Reads libvirt's files for a domain: the definition, the status and the log. */

#include "basic/names.h"
#include "qemu/domain-log.h"
#include "qemu/domain-status.h"

#define LIBVIRT_DEFINITION_DIR LIBVIRT_CONFDIR "/qemu" /* all domains except transient ones */
#define LIBVIRT_AUTOSTART_DIR  LIBVIRT_DEFINITION_DIR "/autostart"
#define LIBVIRT_LOG_DIR        "/var/log/libvirt/qemu"

/* Reads until end of file, but at most DOMAIN_XML_MAX + 1 bytes, which parsers refuse. Appends a NUL, which the size omits. */
int domain_file_read(int fd, char **ret, size_t *ret_size);

/* Opens DIRECTORY/NAME with this suffix for reading. Returns the descriptor or a negative errno. */
int domain_file_open(const char *directory, const char *name, const char *suffix);

/* file_time() of DIRECTORY/NAME.xml. */
uint64_t domain_file_time(const char *directory, const char *name);

/* True if libvirt has written the domain's persistent definition since that time (CLOCK_REALTIME). */
bool stored_definition_has_changed(const char *name, uint64_t since_usec);

/* Reads the status of a running domain, which needs root. */
int domain_status_read(const char *name, DomainStatus *ret);
/* The same, with the time of the file (CLOCK_REALTIME). */
int domain_status_read_dated(const char *name, DomainStatus *ret, uint64_t *ret_usec);

/* Reads the end of its log as a string, which needs root too. Goes on in the previous file if the last start has been rotated away. Returns
 * the length. */
ssize_t domain_log_read(const char *name, char **ret);

/* Calls |each| for every domain that has a file in the directory, also after an error. Returns the
 * first error. A missing directory is empty. Failures to read are logged here. */
int domain_files_each(
        const char *directory, int (*each)(const char *name, int fd, void *userdata), void *userdata);
