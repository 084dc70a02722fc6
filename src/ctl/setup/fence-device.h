/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Tells the administrator how to configure the group's fence device in Pacemaker. */

#include "setup/membership.h"

/* Fails if two members would have the same node name, since the cluster would then fence the wrong one. */
int fence_device_check(Membership *m);

/* Adds the commands for pcs and crm to the report. creates: else only a change of the device is mentioned. */
void fence_device_report(Membership *m, bool creates);
