/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "pacemaker.h"
#include "basic/names.h"
#include "basic/unix-connect.h"
#include "power-agents.h"

#include <stdio.h>
#include <sys/socket.h>

/* Pacemaker may hang. */
static const struct timeval io_timeout = { .tv_sec = 6 };

enum { OUTPUT_MAX = 16 * 1024 * 1024 };

const char pacemaker_fencing_is_disabled[] = "fencing is disabled in Pacemaker (stonith-enabled=false)";

/* Pacemaker then fences no node. */
static bool manages_nothing(xmlNodePtr status) {
        return xml_first(status, "summary/cluster_options[@maintenance-mode='true']", "") ||
               (xml_first(status, "resources//resource[@managed='false']", "") &&
                       !xml_first(status, "resources//*[@managed='true']", ""));
}

static const char *why_unusable(xmlNodePtr status, const FenceDevices *devices) {
        if (!xml_first(status, "summary", "") || !xml_first(devices->configuration, "resources", ""))
                return "Pacemaker is not responding";
        if (!xml_first(status, "summary/current_dc[@with_quorum='true']", ""))
                return "Pacemaker has no quorum";
        if (xml_first(status, "summary/cluster_options[@stonith-enabled='false']", ""))
                return pacemaker_fencing_is_disabled;
        if (!xml_first(devices->registered, "status[@code='0']", ""))
                return "Pacemaker's fencer does not list its devices; check stonith_admin --list-registered";
        return NULL;
}

/* Returns 0 unless the text is a valid UTC time. */
static int64_t parse_time(const char *text) {
        struct tm tm = {};
        const char *end = strptime(text, "%Y-%m-%d %H:%M:%S", &tm);

        if (end && *end == '.')
                end += 1 + strspn(end + 1, "0123456789");
        return end && streq(end, "Z") ? timegm(&tm) : 0;
}

/* Only these two actions cut power. "on" is unfencing. */
static void take_event(xmlNodePtr event, const char *local_name, FenceStatus *f) {
        int64_t when = parse_time(xml_get(event, "completed"));
        bool manual = xml_is(event, "delegate", "a human");

        if (!xml_is(event, "action", "off") && !xml_is(event, "action", "reboot"))
                return;
        f->pending = f->pending || xml_is(event, "status", "pending");
        if (!xml_is(event, "status", "success") || when == 0)
                return;
        f->n++;
        if (when < f->last_sec)
                return;
        f->manual = manual || (when == f->last_sec && f->manual);
        f->requested_here = *local_name && xml_is(event, "origin", local_name);
        f->last_sec = when;
}

size_t pacemaker_parse(const PacemakerOutput *output, const OutageQuery *site, int64_t now_sec,
        NodeStatus *ret, size_t max, const char **ret_why) {
        _cleanup_(xmlFreeDocp)
                xmlDocPtr doc = xml_parse(output->status, strlen(output->status)),
                          configuration = xml_parse(output->configuration, strlen(output->configuration)),
                          registered = xml_parse(output->registered, strlen(output->registered));
        const FenceDevices devices = { xmlDocGetRootElement(configuration), xmlDocGetRootElement(registered),
                site->power_agents };
        xmlNodePtr status = xmlDocGetRootElement(doc), node;
        char local_id[16];
        size_t n = 0;

        *ret_why = why_unusable(status, &devices);
        if (*ret_why)
                return 0;
        (void) snprintf(local_id, sizeof(local_id), "%u", site->local_node);
        const char *local_name = xml_get(xml_first(status, "nodes/node[@id=$id]", local_id), "name");
        _cleanup_nodes_ xmlXPathObjectPtr nodes =
                xml_select(status, "nodes/node[@type='member' and @name and @id]", "");
        while (n < max && (node = xml_item(nodes, (int) n))) {
                _cleanup_nodes_ xmlXPathObjectPtr events =
                        xml_select(status, "fence_history/fence_event[@target=$id]", xml_get(node, "name"));
                NodeStatus *s = &ret[n++];
                FenceStatus *f = &s->fence;

                s->online = xml_is(node, "online", "true");
                s->failed = xml_is(node, "online", "false") && xml_is(node, "unclean", "true") &&
                            xml_is(node, "expected_up", "true");
                *f = (FenceStatus){ .node = (uint32_t) strtoul(xml_get(node, "id"), NULL, 10),
                        .off = xml_is(node, "online", "false") && xml_is(node, "unclean", "false") };
                for (int i = 0; xml_item(events, i); i++)
                        take_event(xml_item(events, i), local_name, f);
                if (f->last_sec < now_sec)
                        f->ago_usec = (uint64_t) (now_sec - f->last_sec) * USEC_PER_SEC;
                s->needs_sbd = power_agents_check(&devices, xml_get(node, "name"), f->rejection);
                /* It leaves a node alone on which it was stopped. */
                bool is_left_alone = f->off || manages_nothing(status);
                s->has_method = (f->pending || !is_left_alone) &&
                                power_agents_may_fence(&devices, xml_get(node, "name"));
        }
        return n;
}

static int connect_helper(void) {
        _cleanup_close_ int fd = unix_connect(PACEMAKER_SOCKET_PATH, SOCK_STREAM);

        if (fd >= 0 && setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &io_timeout, sizeof(io_timeout)) < 0)
                return -errno;
        return TAKE(fd, -1);
}

/* Reads three NUL-terminated documents. */
static bool read_output(int fd, char *buffer, size_t size, PacemakerOutput *ret) {
        const char *starts[4] = { buffer };
        size_t n = 0, n_texts = 0;
        ssize_t r;

        if (send(fd, "\n", 1, MSG_NOSIGNAL) < 0)
                return false;
        while (n_texts < 3 && n < size && (r = read(fd, buffer + n, size - n)) > 0)
                for (size_t end = n + (size_t) r; n < end && n_texts < 3;)
                        if (buffer[n++] == '\0')
                                starts[++n_texts] = buffer + n;
        *ret = (PacemakerOutput){ starts[0], starts[1], starts[2] };
        return n_texts == 3;
}

size_t pacemaker_query(int *fd, const OutageQuery *site, NodeStatus *ret, size_t max, const char **ret_why) {
        _cleanup_free_ char *buffer = malloc(OUTPUT_MAX);
        PacemakerOutput output;

        *ret_why = "Pacemaker cannot be queried";
        if (*fd < 0)
                *fd = connect_helper();
        if (*fd >= 0 && buffer && read_output(*fd, buffer, OUTPUT_MAX, &output))
                return pacemaker_parse(&output, site, time(NULL), ret, max, ret_why);
        *fd = safe_close(*fd);
        return 0;
}
