/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Sets OnlyHost=yes for "add" and "import", and asks the administrator whether it is true. */

#include "setup/transaction.h"

#define ONLY_HOST_NAME "only-host.conf"
#define ONLY_HOST_PATH CONFDIR "/fence-virt.conf.d/" ONLY_HOST_NAME
#define ONLY_HOST_TEXT "[Libvirt]\nOnlyHost=yes\n"

#define OPTION_ONLY_HOST(pointer) \
        { "only-host", NULL, "declare that no other host ever runs this host's guests", .flag = (pointer) }

/* A step that makes the files say OnlyHost=yes. Fails on a connected host, and if another file overrides it. The caller reloads. */
int only_host_write(Transaction *t);

/* The same with the reload, as a whole transaction that changes nothing else. group: one that must exist, or NULL. Returns the exit status. */
int only_host_set(Transaction *t, const char *group);

/* False if the setting is in force, or would not help. */
bool only_host_is_undecided(void);

/* The names of the members, of any group, that the executor could not confirm as off only because of their storage; or NULL. The caller
 * frees them. */
char *only_host_find_guests(void);

/* True if a person sees the output and can answer. */
bool only_host_can_ask(void);

/* What will fail, and the command that sets it. group may be NULL. The caller frees the result. */
char *only_host_warning(const char *guests, const char *group);

/* Asks, and sets it if the answer is that no other host can run the guests. Call it outside of a transaction, which would hold back
 * Ctrl-C and other commands. Returns the exit status. */
int only_host_ask(const char *guests, const char *group);
