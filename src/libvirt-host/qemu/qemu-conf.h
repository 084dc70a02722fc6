/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The numeric settings of libvirt's qemu.conf. */

#include "basic/base.h"
#include "basic/names.h"

#define QEMU_CONF_PATH LIBVIRT_CONFDIR "/qemu.conf"

/* Needs root. Returns the size, or a negative errno. */
ssize_t qemu_conf_read(char **ret);

uint32_t qemu_conf_number(const char *text, const char *key, uint32_t fallback);
