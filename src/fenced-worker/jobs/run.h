/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

#include "libvirt/connection.h"

/* Executes a job through libvirt or, if that does not answer in time, without it. */
void libvirt_run(Libvirt *libvirt, Job *job);
