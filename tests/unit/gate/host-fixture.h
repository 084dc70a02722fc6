/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* A host in a temporary directory. A mount namespace puts it in place of /etc, /run, /var/lib and /var/log, so the real programs run with
 * their real paths. That needs root. */

#include "gate/held-start.h"
#include "state/files.h"

#include <criterion/criterion.h>

#define WEB_UUID "00000000-0000-4000-8000-000000000001"
#define WEB_XML                                               \
        "<domain type='test'><name>web</name><uuid>" WEB_UUID \
        "</uuid><memory>1024</memory><os><type>hvm</type></os></domain>"

enum { HOOK_LOCKED = 3, HOOK_REFUSED = 4 }; /* exit statuses that fence-virt-hook-wrapper knows */

/* With the directories that tmpfiles.d and the units make. */
void host_set_up(void);
void host_tear_down(void);

/* These create the parents. */
void put_directory(const char *path);
void put_file(const char *path, const char *text);

/* Writes the status of the running domain "web", with this asynchronous job. */
void put_status(const char *job);

/* Makes it a connected host whose gate is closed, and holds the domain of that name. */
void host_connect(const char *member);

typedef struct HookResult {
        int status;
        char errors[1000];
} HookResult;

/* Calls fence-virt-hook for the domain "web", as libvirt does. */
HookResult hook_call(const char *operation, const char *suboperation);

/* The record of a reboot whose request is open for a minute. */
HeldStart open_reboot(void);
