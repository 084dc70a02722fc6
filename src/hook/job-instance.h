/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Recognizes a QEMU process that stops under the job that started it, as that of a snapshot deletion does. It has not run the
 * guest, so its stop says nothing about where the guest is. The status alone cannot tell it from a running guest that is
 * stopped during a snapshot. The file job-UUID in the directory therefore follows the instance from "prepare" on.
 *
 * The functions that write return 0 or a negative errno. */

#include "domain-status.h"

/* A new instance. libvirt has not written its status yet, so the job is unknown. */
int job_instance_prepare(const char *directory, const char *uuid);
/* For START_UNDECIDED: the instance belongs to the job of this status, until that ends. */
int job_instance_bind(const char *directory, const char *uuid, const Status *s);
/* libvirtd has died during the job of this status. An instance of that job stays paused, and will stop without the job. */
int job_instance_abandon(const char *directory, const char *uuid, const Status *s);
/* The instance runs the guest, or has stopped. */
void job_instance_forget(const char *directory, const char *uuid);

/* status_stop_kind(), but STOP_BEFORE_START for an instance that has not outlived its job. */
StopKind job_instance_stop_kind(const char *directory, const char *uuid, const Status *s);
