/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "serial-device.h"
#include "basic/file-io.h"
#include "basic/log.h"
#include "io.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/file.h>

/* Parses serial line settings such as "115200,8N1". */

static const struct {
        unsigned baud;
        speed_t speed;
} speeds[] = { { 300, B300 }, { 600, B600 }, { 1200, B1200 }, { 2400, B2400 }, { 4800, B4800 },
        { 9600, B9600 }, { 19200, B19200 }, { 38400, B38400 }, { 57600, B57600 }, { 115200, B115200 },
        { 230400, B230400 }, { 460800, B460800 }, { 921600, B921600 } };

static int parse_frame(char bits, char parity, char stop, tcflag_t *ret) {
        tcflag_t flags = bits == '8' ? CS8 : bits == '7' ? CS7 : bits == '6' ? CS6 : CS5;

        if (bits < '5' || bits > '8' || !strchr("NnEeOo", parity) || (stop != '1' && stop != '2'))
                return -EINVAL;
        if (strchr("EeOo", parity))
                flags |= PARENB;
        if (strchr("Oo", parity))
                flags |= PARODD;
        if (stop == '2')
                flags |= CSTOPB;
        *ret = flags;
        return 0;
}

int serial_line_parse(const char *text, SerialLine *ret) {
        SerialLine l = {};
        unsigned baud = 0;
        const char *p = text;

        for (; *p >= '0' && *p <= '9' && baud < 1000000; p++)
                baud = baud * 10 + (unsigned) (*p - '0');
        if (*p++ != ',' || strlen(p) != 3 || parse_frame(p[0], p[1], p[2], &l.flags) < 0)
                return -EINVAL;
        for (size_t i = 0; i < ELEMENTSOF(speeds); i++)
                if (speeds[i].baud == baud) {
                        l.speed = speeds[i].speed;
                        if (ret)
                                *ret = l;
                        return 0;
                }
        return -EINVAL;
}

#define BY_NAME_DIR "/dev/virtio-ports/"

static bool has_name(int sysfs, const char *port, const char *name) {
        char path[DEVICE_PATH_MAX], text[256];

        if ((size_t) snprintf(path, sizeof(path), "%s/name", port) >= sizeof(path) ||
                read_file_string(sysfs, path, 0, text, sizeof(text)) < 0)
                return false;
        text[strcspn(text, "\n")] = 0;
        return *name && streq(text, name);
}

int virtio_port_find(const char *sysfs, const char *name, char ret[static DEVICE_PATH_MAX]) {
        DIR *dir = opendir(sysfs);
        struct dirent *entry;
        int r = -ENOENT;

        if (!dir)
                return -ENOENT;
        while (r < 0 && (entry = readdir(dir)))
                if (entry->d_name[0] != '.' && has_name(dirfd(dir), entry->d_name, name)) {
                        (void) snprintf(ret, DEVICE_PATH_MAX, "/dev/%s", entry->d_name);
                        r = 0;
                }
        (void) closedir(dir);
        return r;
}

void serial_device_find(const Options *o, const char *sysfs, char ret[static DEVICE_PATH_MAX]) {
        const char *name = o->device;

        if (starts_with(name, BY_NAME_DIR) && access(name, F_OK) < 0)
                name += strlen(BY_NAME_DIR);
        if (!strchr(name, '/') && virtio_port_find(sysfs, name, ret) >= 0)
                return;
        (void) snprintf(ret, DEVICE_PATH_MAX, "%s", o->device);
}

/* Does not use isatty(), because a tty without hardware fails with EIO and is still a tty. */
static int set_up_tty(const Options *o, SerialDevice *d) {
        struct termios t;
        SerialLine line;

        if (tcgetattr(d->fd, &t) < 0)
                return errno == ENOTTY || errno == EINVAL ? 0 : -errno;
        d->before = t;
        d->is_tty = true;
        if (serial_line_parse(o->line_parameters, &line) < 0)
                return -EINVAL;
        cfmakeraw(&t);
        t.c_cflag &= ~(tcflag_t) (CSIZE | PARENB | PARODD | CSTOPB | CRTSCTS);
        t.c_cflag |= line.flags | CLOCAL | CREAD;
        t.c_cc[VMIN] = 1;
        t.c_cc[VTIME] = 0;
        if (cfsetispeed(&t, line.speed) < 0 || cfsetospeed(&t, line.speed) < 0 ||
                tcsetattr(d->fd, TCSANOW, &t) < 0 || tcflush(d->fd, TCIOFLUSH) < 0)
                return -errno;
        return 0;
}

/* The kernel lets only one process open a virtio port. A tty needs a lock. */
static int open_exclusive(const char *path) {
        _cleanup_close_ int fd = open(path, O_RDWR | O_NOCTTY | O_NONBLOCK | O_CLOEXEC);

        if (fd < 0)
                return -errno;
        if (flock(fd, LOCK_EX | LOCK_NB) < 0)
                return errno == EWOULDBLOCK ? -EBUSY : -errno;
        return TAKE(fd, -1);
}

int serial_device_open(const Options *o, uint64_t deadline, SerialDevice *ret) {
        SerialDevice d = { .fd = -1 };
        char path[DEVICE_PATH_MAX];
        int r;

        serial_device_find(o, VIRTIO_PORTS_DIR, path);
        while ((d.fd = open_exclusive(path)) == -EBUSY && wait_interval(IO_POLL_USEC, deadline))
                log_debug("%s was in use; trying again", path);
        if (d.fd < 0)
                return d.fd;
        r = set_up_tty(o, &d);
        if (r < 0) {
                (void) close(d.fd);
                return r;
        }
        if (!streq(path, o->device))
                log_debug("%s is %s", o->device, path);
        *ret = d;
        return 0;
}

void serial_device_close(SerialDevice *d) {
        if (d->fd >= 0 && d->is_tty)
                (void) tcflush(d->fd, TCOFLUSH);
        d->fd = safe_close(d->fd);
}
