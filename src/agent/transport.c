/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "transport.h"
#include "basic/file-io.h"
#include "basic/log.h"
#include "io.h"
#include "serial-device.h"
#include "serial-poll.h"
#include "transport-multicast.h"
#include "transport-serial.h"
#include "transport-stream.h"

#include <fcntl.h>
#include <sys/ioctl.h>

const Transport *transport_choose(const Options *o) {
        static const Transport tcp = { "tcp", KEY_REQUIRED, tcp_request, ANNOUNCE_ALWAYS };
        static const Transport vsock = { "vsock", KEY_UNLESS_ABSENT, vsock_request, ANNOUNCE_ALWAYS,
                .works_without_network = true };
        static const Transport device = { "serial device", KEY_UNUSED, polled_request,
                .works_without_network = true };
        static const Transport channel = { "VM channel", KEY_UNUSED, channel_request,
                .works_without_network = true };
        static const Transport multicast = { "multicast", KEY_REQUIRED, multicast_request,
                ANNOUNCE_WITH_FX2_KEY };

        return o->host              ? &tcp
               : o->cid != 0        ? &vsock
               : o->device          ? &device
               : o->channel_address ? &channel
               : o->multicast       ? &multicast
                                    : NULL;
}

/* --- discovery --- */

#define VSOCK_DEVICE "/dev/vsock"
/* The host is on the same physical machine, so it replies at once. */
#define VSOCK_USEC_MAX  USEC_PER_SEC
#define DEVICE_USEC_MAX (2 * USEC_PER_SEC)
/* Allows for a restart of the host's fencing services. */
#define RESTART_USEC_MAX (10 * USEC_PER_SEC)

enum { CID_GUEST_MIN = 3 };

/* A probe leaves at least half of the remaining time for the request. */
static uint64_t probe_deadline(uint64_t deadline, uint64_t limit_usec) {
        return now_monotonic() + min_usec(usec_until(deadline) / 2, limit_usec);
}

bool discover_has_port(void) {
        char path[DEVICE_PATH_MAX];

        return virtio_port_find(VIRTIO_PORTS_DIR, DISCOVER_PORT, path) >= 0;
}

/* The port exists only for fencing, so use it even if the host is not connected at the moment. */
static bool detect_port(Options *o, uint64_t deadline) {
        if (!discover_has_port())
                return false;
        o->device = DISCOVER_PORT;
        return true;
}

/* A guest can hide any one of these signs. */
static bool is_virtual_machine(void) {
        static const struct {
                const char *path, *text;
        } signs[] = {
                { "/proc/cpuinfo", " hypervisor" },
                { "/sys/class/dmi/id/modalias", "QEMU" },
                { "/sys/class/dmi/id/modalias", "KVM" },
                { "/sys/bus/virtio/devices/virtio0/modalias", "virtio" },
                { "/sys/firmware/devicetree/base/compatible", "dummy-virt" },
                { "/sys/firmware/devicetree/base/compatible", "qemu" },
        };
        char text[4096];

        for (size_t i = 0; i < ELEMENTSOF(signs); i++) {
                ssize_t n = read_file(AT_FDCWD, signs[i].path, 0, text, sizeof(text));

                if (n > 0 && memmem(text, (size_t) n, signs[i].text, strlen(signs[i].text)))
                        return true;
        }
        return false;
}

/* Most guests have a second serial port, but few have a listener behind it, so probe it. On a physical machine, that port leads
 * to a console or a device. */
static bool detect_device_within(Options *o, uint64_t deadline, uint64_t limit_usec) {
        Options probe = *o;
        RequestSpec spec = { .options = &probe, .action = ACTION_NULL };

        spec.deadline = probe_deadline(deadline, limit_usec);
        probe.device = DISCOVER_DEVICE;
        if (access(DISCOVER_DEVICE, R_OK | W_OK) < 0 || !is_virtual_machine() || !device_answers(&spec))
                return false;
        o->device = DISCOVER_DEVICE;
        return true;
}

static bool detect_device(Options *o, uint64_t deadline) {
        return detect_device_within(o, deadline, DEVICE_USEC_MAX);
}

static bool wait_for_device(Options *o, uint64_t deadline) {
        return detect_device_within(o, deadline, RESTART_USEC_MAX);
}

/* Without a vsock device the connection would loop back, and any local user could reply. */
static bool is_vsock_guest(void) {
        _cleanup_close_ int fd = open(VSOCK_DEVICE, O_RDONLY | O_CLOEXEC);
        unsigned cid;

        return fd >= 0 && ioctl(fd, IOCTL_VM_SOCKETS_GET_LOCAL_CID, &cid) >= 0 && cid >= CID_GUEST_MIN &&
               cid != VMADDR_CID_ANY;
}

static bool host_accepts(unsigned port, uint64_t deadline) {
        SocketAddress host = endpoint_vsock(VSOCK_CID_HOST, port);
        _cleanup_close_ int fd = endpoint_connect(&host, deadline_within(deadline, VSOCK_USEC_MAX));

        return fd >= 0;
}

/* fence_virtd listens only on the port for signed requests. Select vsock even without a key: the request then fails with
 * a message that names the remedy. */
static bool detect_vsock(Options *o, uint64_t deadline) {
        unsigned port = vsock_port(o, o->has_key_file);

        if (!is_vsock_guest() ||
                (!host_accepts(port, deadline) && (port == o->port || !host_accepts(o->port, deadline))))
                return false;
        o->cid = VSOCK_CID_HOST;
        return true;
}

/* Multicast cannot be probed. Assume that a guest with a key is meant to use it. */
static bool detect_multicast(Options *o, uint64_t deadline) {
        if (!o->has_key_file)
                return false;
        o->multicast = true;
        return true;
}

const TransportProbe discover_probes[] = {
        { "virtio port " DISCOVER_PORT, "no virtio port " DISCOVER_PORT, detect_port },
        { "serial device " DISCOVER_DEVICE, "no reply on " DISCOVER_DEVICE, detect_device },
        { "vsock", "no host on vsock", detect_vsock },
        { "multicast", "no key for multicast", detect_multicast },
        { "serial device " DISCOVER_DEVICE " (retry)", NULL, wait_for_device },
};

const size_t discover_n_probes = ELEMENTSOF(discover_probes);

const TransportProbe *discover(const TransportProbe *probes, size_t n, Options *o, uint64_t deadline) {
        for (size_t i = 0; i < n; i++) {
                if (probes[i].detect(o, deadline)) {
                        log_debug("Using %s", probes[i].name);
                        return probes + i;
                }
                log_debug("Not using %s: %s", probes[i].name, probes[i].missing ?: "still no reply");
        }
        return NULL;
}

void discover_optional_host(Options *o, uint64_t deadline) {
        SocketAddress addresses[ENDPOINTS_MAX];

        if (!o->optional_host)
                return;
        deadline = probe_deadline(deadline, USEC_PER_SEC);
        int n = endpoint_resolve(o->optional_host, (uint16_t) o->port, deadline, addresses);
        for (int i = 0; i < n; i++) {
                _cleanup_close_ int fd = endpoint_connect(&addresses[i], deadline);

                if (fd >= 0) {
                        o->host = o->optional_host;
                        return;
                }
        }
        log_debug("Not using tcp: %s accepts no connection on port %u", o->optional_host, o->port);
}
