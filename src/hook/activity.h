/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Collects and publishes the evidence that libvirt calls the hook (hook-state.h). */

/* For every call by libvirt. Prints nothing. */
void activity_record_call(void);

/* Keeps HOOK_REPORT_PATH up to date. Returns only after a failure, which it logs. */
int activity_watch(void);
