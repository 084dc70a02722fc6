/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

#include "libvirt/connection.h"

/* Returns when the connection to libvirt or to the executor is closed. */
int libvirt_report_events(Libvirt *libvirt);
