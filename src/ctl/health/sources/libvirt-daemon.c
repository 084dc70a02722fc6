/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The state of each local libvirt that the executor cannot use. */

#include "health/sources/sources.h"
#include "health/sources/unit-query.h"
#include "qemu/daemon-uri.h"
#include "qemu/domain-files.h"
#include "qemu/domain-lock.h"

#include <glob.h>
#include <sys/stat.h>

/* libvirt creates it before the first autostart of a boot. */
#define AUTOSTART_MARKER LIBVIRT_STATUS_DIR "/autostarted"
#define AUTOSTART_DIR    LIBVIRT_AUTOSTART_DIR "/"

/* A guest with much locked memory needs about that long. */
#define AUTOSTART_USEC (120 * USEC_PER_SEC)
/* The daemon may begin with the autostarts just before it tells systemd that it has started. */
#define MARKER_LEAD_USEC (10 * USEC_PER_SEC)

static UnitState query_unit(sd_bus *bus, const char *daemon, const char *suffix) {
        _cleanup_free_ char *name = text_format("%s%s", daemon, suffix);
        UnitState unit = unit_query_state(bus, name);

        unit.is_enabled = unit_query_is_enabled(bus, name);
        unit.active_since_usec = unit_query_time(bus, name, "ActiveEnterTimestamp");
        return unit;
}

/* Like libvirt's client, prefers the driver's own daemon if its socket file exists. Also if other modular daemons are in use. */
static const char *choose_daemon(Gathering *g, const DaemonUri *uri) {
        const char *own = gathering_keep(g, text_format("virt%sd", uri->driver));
        const UnitState modular = query_unit(g->bus, own, ".socket"),
                        monolithic = unit_query_state(g->bus, "libvirtd.socket");
        char path[DAEMON_SOCKET_SIZE], by_files[DAEMON_NAME_SIZE];

        if (!unit_exists(&modular) || modular.load == UNIT_MASKED)
                return "libvirtd";
        if (modular.is_enabled || !unit_exists(&monolithic) || monolithic.load == UNIT_MASKED)
                return own;
        daemon_uri_socket(uri, path);
        daemon_uri_daemon(uri, "", by_files);
        return strstr(path, own) || streq(by_files, own) ? own : "libvirtd";
}

/* 0 if there is no such file. */
static uint64_t written_usec(const char *path) {
        struct stat st;

        return stat(path, &st) < 0 ? 0 : timespec_usec(&st.st_mtim);
}

/* True if this daemon is the one that makes the boot's autostarts, and has begun one of them, or itself, a short while ago. */
static bool is_autostarting(const UnitState *service, uint64_t now_usec) {
        uint64_t marker_usec = written_usec(AUTOSTART_MARKER), latest_usec = service->active_since_usec;
        _cleanup_(globfree) glob_t links = {};

        if (!unit_is_active(service) ||
                (marker_usec > 0 && marker_usec + MARKER_LEAD_USEC < service->active_since_usec))
                return false;
        if (glob(AUTOSTART_DIR "*.xml", GLOB_NOSORT, NULL, &links) != 0)
                return false;
        for (size_t i = 0; i < links.gl_pathc; i++) {
                const char *file = links.gl_pathv[i] + strlen(AUTOSTART_DIR);
                _cleanup_free_ char *pid_file = text_format(
                        LIBVIRT_STATUS_DIR "/%.*s.pid", (int) (strlen(file) - strlen(".xml")), file);
                uint64_t usec = written_usec(pid_file);

                /* A later start is not one of the series. */
                if (usec > latest_usec &&
                        usec < service->active_since_usec + (links.gl_pathc + 1) * AUTOSTART_USEC)
                        latest_usec = usec;
        }
        return now_usec < latest_usec + AUTOSTART_USEC;
}

static const LibvirtDaemon *examine_daemon(Gathering *g, const Finding *finding) {
        const QemuDomain any = qemu_domain("", "");
        DaemonUri uri;

        if (!daemon_uri_parse(finding->subject, &uri))
                return NULL;
        LibvirtDaemon *daemon = gathering_keep(g, must(calloc(1, sizeof(*daemon))));
        daemon->name = choose_daemon(g, &uri);
        daemon->service = query_unit(g->bus, daemon->name, ".service");
        daemon->socket = query_unit(g->bus, daemon->name, ".socket");
        daemon->read_only_socket = query_unit(g->bus, daemon->name, "-ro.socket");
        if (!uri_is_local_qemu(finding->subject))
                return daemon;
        daemon->is_autostarting = is_autostarting(&daemon->service, g->facts.now_usec);
        daemon->waits_for_hook =
                finding->kind == PROBLEM_BACKEND_UNREACHABLE && qemu_waits_for_hook(&any, HOOKS_ALL);
        return daemon;
}

void gather_libvirt_daemons(Gathering *g) {
        for (size_t i = 0; i < g->facts.executor.n_findings; i++) {
                Finding *finding = &g->facts.executor.findings[i];

                if (finding->kind == PROBLEM_BACKEND_UNREACHABLE || finding->kind == PROBLEM_BACKEND_TIMEOUT)
                        finding->daemon = examine_daemon(g, finding);
        }
}
