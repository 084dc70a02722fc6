/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Finds, opens and sets up a tty or a virtio port. */

#include "options.h"

#include <termios.h>

#define VIRTIO_PORTS_DIR "/sys/class/virtio-ports"

enum { DEVICE_PATH_MAX = 280 };

typedef struct SerialLine {
        speed_t speed;
        tcflag_t flags; /* CSIZE, PARENB, PARODD, CSTOPB */
} SerialLine;

typedef struct SerialDevice {
        int fd; /* owned, non-blocking; negative: not open */
        bool is_tty;
        struct termios before; /* the settings of a tty before it was opened */
} SerialDevice;

/* Parses a text like "115200,8N1". Returns 0 or -EINVAL. `ret` may be NULL. */
int serial_line_parse(const char *text, SerialLine *ret);

/* Finds a virtio port's device, such as /dev/vport1p1, by name. `sysfs` is VIRTIO_PORTS_DIR. Returns 0 or -ENOENT. */
int virtio_port_find(const char *sysfs, const char *name, char ret[static DEVICE_PATH_MAX]);

/* Resolves o->device: a virtio port name, a path in /dev/virtio-ports (works without udev), or a device path. */
void serial_device_find(const Options *o, const char *sysfs, char ret[static DEVICE_PATH_MAX]);

/* Opens o->device exclusively, because two agents would read each other's replies. Returns -EBUSY if it stays in use
 * until the deadline. Puts a tty in raw mode and flushes it. */
int serial_device_open(const Options *o, uint64_t deadline, SerialDevice *ret);

/* Discards unsent output, because close() would wait for it. */
void serial_device_close(SerialDevice *d);
