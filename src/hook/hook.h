/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The parts of fence-virt-hook. */

#include "basic/names.h"
#include "channel/channel.h"
#include "channel/channels-conf.h"
#include "gate/gate.h"
#include "ipc/systemd.h"
#include "qemu/domain-status.h"

/* activity.c: collects and publishes the evidence that libvirt calls the hook (hook-state.h). */

/* For every call by libvirt. Prints nothing. */
void activity_record_call(void);

/* Keeps HOOK_REPORT_PATH up to date. Returns only after a failure, which it logs. */
int activity_watch(void);

/* channel-units.c: starts and stops the units that serve a domain's channels. Failures are logged here. */

typedef enum ChannelUnitFlags {
        UNITS_SOCKET = 1 << 0, /* fence-virt-vm@UUID */
        UNITS_DIAL = 1 << 1, /* fence-virt-dial@PATH */
        UNITS_STOP = 1 << 2, /* stop instead of start */
} ChannelUnitFlags;

int channel_units_read(const ChannelsConf *conf, const char *name, int fd, Channels *ret);
int channel_units_parse(
        const ChannelsConf *conf, const char *name, const char *xml, size_t size, Channels *ret);

/* Tries every unit, also after a failure. Returns the first error. */
int channel_units_apply(Systemd *s, const char *name, const Channels *channels, ChannelUnitFlags flags);

/* True if the domain's QEMU can connect only after channel_units_start_all() has admitted its user. */
bool channel_units_need_access(const Channels *channels);

/* If SERIAL_SOCKET_UNIT is active, starts all units for each NAME.xml in the directory, and admits the users of exactly these
 * domains to their sockets (socket-access.h). A missing directory is empty. Returns the first error. */
int channel_units_start_all(const ChannelsConf *conf, const char *directory, uint64_t deadline_usec);

/* lifecycle.c: records domain lifecycle events as markers (migration-state.h), and logs failures. After a failure the "ended"
 * markers are unreliable, and fence-virt-hook-wrapper removes them. */

/* Returns -EALREADY if another host is starting the domain (start-lock.h). Uses only /run, and leaves its failure to log_marker_error(). */
int lifecycle_prepare(const char *uuid);
int log_marker_error(const char *name, int r);

/* libvirt does not touch the domain until these return. */
int lifecycle_started(const char *name, const char *uuid);
int lifecycle_stopped(const char *name, const char *uuid);

/* Called when libvirtd starts, while the status files are still its predecessor's. Also removes expired markers. */
int lifecycle_daemon_start(void);

/* An incoming migration. The domain is running, so its start lock is released. */
int lifecycle_migrate(const char *name, const char *uuid);

/* Recognizes a QEMU process that stops under the job that started it, as that of a snapshot deletion does. It has not run the
 * guest, so its stop says nothing about where the guest is. The status alone cannot tell it from a running guest that is
 * stopped during a snapshot. The file job-UUID in HOOK_RUN_DIR therefore follows the instance from "prepare" on.
 *
 * The functions that write return 0 or a negative errno. */

/* A new instance. libvirt has not written its status yet, so the job is unknown. */
int job_instance_prepare(const char *uuid);
/* For START_UNDECIDED: the instance belongs to the job of this status, until that ends. */
int job_instance_bind(const char *uuid, const DomainStatus *status);
/* libvirtd has died during the job of this status. An instance of that job stays paused, and will stop without the job. */
int job_instance_abandon(const char *uuid, const DomainStatus *status);
/* The instance runs the guest, or has stopped. */
void job_instance_forget(const char *uuid);

/* status_stop_kind(), but STOP_BEFORE_START for an instance that has not outlived its job. */
[[nodiscard]] StopKind job_instance_stop_kind(const char *uuid, const DomainStatus *status);

/* start-gate.c: the hook's part of the start gate (gate.h). */

/* Returns false if libvirt must not start the domain; the reason is then on standard error, which libvirt passes to its client. Waits up
 * to three seconds for the gate to open. For "prepare" only. xml: NULL if it cannot be read. */
bool start_gate_admits(const char *name, const char *xml, size_t size, GateDomain *ret);

/* The same for "start", the last operation that can refuse. The site's hooks may have taken long since "prepare". */
bool start_gate_admits_launch(const char *name, const char *xml, size_t size);
/* For "restore": false, with the reason on standard error, if the domain has not run since its last fence. */
bool start_gate_admits_restore(const char *name, const char *xml, size_t size);

/* For every later operation: the domain has a QEMU process now, or will get none. */
void start_gate_end_start(const char *uuid);
