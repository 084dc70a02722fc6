/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "setup/channel-device.h"
#include "basic/names.h"
#include "basic/unix-connect.h"
#include "basic/wait.h"
#include "basic/xml.h"
#include "channel/socket-access.h"
#include "qemu/domain-files.h"
#include "state/files.h"
#include "util/command.h"
#include "util/domain-channel.h"
#include "util/libvirt-file.h"
#include "util/waiting.h"

#include <libvirt/virterror.h>
#include <poll.h>
#include <sys/socket.h>

#define NAMED "/domain/devices/channel[target/@type='virtio' and target/@name='" CHANNEL_NAME "']"
#define OURS  NAMED "[source/@mode='connect' and source/@path='" CHANNEL_SHARED "']"
#define XML_HEAD                                                                 \
        "<channel type='unix'><source mode='connect' path='" CHANNEL_SHARED "'>" \
        "<reconnect enabled='yes' timeout='1'/><seclabel model='dac' relabel='no'/>"
#define XML_TAIL "</source><target type='virtio' name='" CHANNEL_NAME "'/></channel>"

#define CONNECT_POLL_USEC (20 * USEC_PER_MSEC)

static bool xml_matches(const char *xml, const char *xpath) {
        _cleanup_(xmlFreeDocp) xmlDocPtr document = xml ? xml_parse(xml, strlen(xml)) : NULL;

        return xml_first(xmlDocGetRootElement(document), xpath, "");
}

const char *channel_device_xml(const char *capabilities, const char *domain) {
        /* sVirt would give the shared socket the categories of one domain. libvirt refuses this label where it has no
         * SELinux driver, and in a domain that it does not relabel. */
        if (xml_matches(capabilities, "/capabilities/host/secmodel[model='selinux']") &&
                !xml_matches(domain,
                        "/domain/seclabel[(not(@model) or @model='selinux') and (@type='none' or @relabel='no')]"))
                return XML_HEAD "<seclabel model='selinux' relabel='no'/>" XML_TAIL;
        return XML_HEAD XML_TAIL;
}

static const char *channel_xml(const Domain *d) {
        _cleanup_free_ char *capabilities = virConnectGetCapabilities(virDomainGetConnect(d->handle)),
                            *domain = virDomainGetXMLDesc(d->handle, 0);

        return channel_device_xml(capabilities, domain);
}

static int undo_systemctl(Transaction *t, const Undo *u) {
        _cleanup_free_ char *output = NULL;

        return command_run(COMMAND("systemctl", u->name, SERIAL_SOCKET_UNIT), &output)
                       ? 0
                       : transaction_fail(t, "systemctl %s failed: %s", u->name, output);
}

int channel_socket_enable(Transaction *t) {
        static const struct {
                const char *query, *state, *verb, *opposite, *done;
        } steps[] = {
                { "is-enabled", "enabled", "enable", "disable", "enabled" },
                { "is-active", "active", "start", "stop", "started" },
        };
        bool is_named = false;

        for (size_t i = 0; i < ELEMENTSOF(steps); i++) {
                _cleanup_free_ char *state = NULL;

                if (command_run(COMMAND("systemctl", steps[i].query, SERIAL_SOCKET_UNIT), &state) &&
                        streq(state, steps[i].state))
                        continue;
                int r = transaction_run(t, COMMAND("systemctl", steps[i].verb, SERIAL_SOCKET_UNIT));
                if (r < 0)
                        return r;
                if (!t->dry_run)
                        transaction_on_undo(
                                t, (Undo){ .run = undo_systemctl, .name = must(strdup(steps[i].opposite)) });
                report_change(t, "socket", "%s%s", is_named ? "" : SERIAL_SOCKET_UNIT " ", steps[i].done);
                is_named = true;
        }
        return 0;
}

static int fail_in_libvirt(Transaction *t, const char *operation, virDomainPtr domain) {
        /* Every call of libvirt resets the error, also the one for the name. */
        _cleanup_free_ char *error = must(strdup(virGetLastErrorMessage()));

        return transaction_fail(
                t, "Cannot %s the channel of %s: %s", operation, virDomainGetName(domain), error);
}

/* where: VIR_DOMAIN_AFFECT_LIVE or _CONFIG. *ret is NULL if no device matches. */
static int find_device(Transaction *t, virDomainPtr domain, unsigned where, const char *xpath, char **ret) {
        _cleanup_free_ char *xml =
                virDomainGetXMLDesc(domain, where == VIR_DOMAIN_AFFECT_LIVE ? 0 : VIR_DOMAIN_XML_INACTIVE);

        if (!xml)
                return fail_in_libvirt(t, "inspect", domain);
        _cleanup_(xmlFreeDocp) xmlDocPtr document = xml_parse(xml, strlen(xml));
        xmlNodePtr device = xml_first(xmlDocGetRootElement(document), xpath, "");
        xmlBufferPtr buffer = must(xmlBufferCreate());
        *ret = device && xmlNodeDump(buffer, document, device, 0, 0) >= 0
                       ? must(strdup((const char *) xmlBufferContent(buffer)))
                       : NULL;
        xmlBufferFree(buffer);
        return 0;
}

/* Waits for a run that is under way, or causes one. A failure shows in the state of the unit. */
static void run_arm_service(void) {
        _cleanup_free_ char *output = NULL;

        (void) command_run(COMMAND("systemctl", "start", "fence-virt-arm.service"), &output);
}

/* Leaves the socket open to the users of exactly those running domains that have a channel now. The first run may have read them earlier. */
static void update_access(void) {
        if (!socket_access_has_acl(CHANNEL_SHARED))
                return;
        run_arm_service();
        run_arm_service();
}

/* A hot-plug fails unless QEMU can connect at once. */
static int admit_qemu(Transaction *t, virDomainPtr domain) {
        DomainChannel c;
        uid_t user;

        if (domain_channel_inspect(domain, NULL, &c) < 0)
                return fail_in_libvirt(t, "inspect", domain);
        if (!socket_access_is_needed(CHANNEL_SHARED, &c.instance))
                return 0;
        run_arm_service(); /* the start of the socket has begun a run, which would revoke the entry */
        int r = socket_access_find_user(&c.instance, &user);
        if (r >= 0)
                r = socket_access_set(CHANNEL_SHARED, &user, 1, true);
        if (r < 0)
                return transaction_fail(t,
                        "Cannot admit %s, which runs as %s, to " CHANNEL_SHARED
                        " by an ACL: %s. Give it the group " QEMU_GROUP " in qemu.conf or in its seclabel",
                        virDomainGetName(domain), c.instance.dac_label,
                        r == -ESRCH ? "no such user" : strerror(-r));
        return 0;
}

/* A marker says that a repair has begun to unplug the channel. It is named after the QEMU process, so it does not apply to the domain's next start.
 * The name is empty, and so invalid, if the domain is not running. */
static char *marker_name(const char *domain) {
        _cleanup_(xmlFreeDocp) xmlDocPtr status = libvirt_file_parse(LIBVIRT_STATUS_DIR, domain);
        const xmlNode *root = xmlDocGetRootElement(status),
                      *node = xml_child(xml_child(root, "domain"), "uuid");
        _cleanup_(xmlFreep) xmlChar *uuid = node ? xmlNodeGetContent(node) : NULL;

        return uuid ? text_format("unplugged.%s.%s", (const char *) uuid, xml_get(root, "pid"))
                    : must(strdup(""));
}

static void end_repair(const char *domain) {
        _cleanup_free_ char *marker = marker_name(domain);

        (void) state_remove(DIR_SOCKETS, marker);
}

bool channel_device_is_unplugged(const char *domain) {
        _cleanup_free_ char *marker = marker_name(domain);
        DomainChannel c;

        return state_exists(DIR_SOCKETS, marker) && domain_channel_read_live(domain, NULL, &c) &&
               !c.instance.has_name;
}

static int undo_attach(Transaction *t, const Undo *u) {
        _cleanup_free_ char *device = NULL;
        int r = find_device(t, u->object, u->flags, NAMED, &device);

        if (r >= 0 && device && virDomainDetachDeviceFlags(u->object, device, u->flags) < 0)
                return fail_in_libvirt(t, "remove", u->object);
        update_access();
        return r;
}

static int undo_detach(Transaction *t, const Undo *u) {
        if (u->flags == VIR_DOMAIN_AFFECT_LIVE && admit_qemu(t, u->object) < 0)
                return -ECANCELED;
        if (virDomainAttachDeviceFlags(u->object, u->text, u->flags) < 0)
                return fail_in_libvirt(t, "restore", u->object);
        if (u->flags == VIR_DOMAIN_AFFECT_LIVE)
                end_repair(virDomainGetName(u->object));
        return 0;
}

static int undo_definition(Transaction *t, const Undo *u) {
        virDomainPtr domain = virDomainDefineXML(virDomainGetConnect(u->object), u->text);

        if (!domain)
                return fail_in_libvirt(t, "remove", u->object);
        (void) virDomainFree(domain);
        return 0;
}

static int attach_live(Transaction *t, const Domain *d) {
        int r = transaction_step(t);

        if (r <= 0)
                return r;
        r = admit_qemu(t, d->handle);
        if (r < 0)
                return r;
        if (virDomainAttachDeviceFlags(d->handle, channel_xml(d), VIR_DOMAIN_AFFECT_LIVE) < 0)
                r = transaction_fail(t,
                        "Cannot add a channel to the running domain %s: %s. Try again, or shut the domain down first",
                        d->name, virGetLastErrorMessage());
        else {
                end_repair(d->name);
                transaction_on_undo(t,
                        (Undo){ .run = undo_attach, .object = d->handle, .flags = VIR_DOMAIN_AFFECT_LIVE });
        }
        update_access();
        return r;
}

/* libvirt adds a controller if there is none, so undoing this takes the whole old definition. */
static int attach_persistent(Transaction *t, const Domain *d) {
        int r = transaction_step(t);

        if (r <= 0)
                return r;
        _cleanup_free_ char *before =
                virDomainGetXMLDesc(d->handle, VIR_DOMAIN_XML_INACTIVE | VIR_DOMAIN_XML_SECURE);
        if (!before || virDomainAttachDeviceFlags(d->handle, channel_xml(d), VIR_DOMAIN_AFFECT_CONFIG) < 0)
                return fail_in_libvirt(t, "add", d->handle);
        transaction_on_undo(
                t, (Undo){ .run = undo_definition, .object = d->handle, .text = TAKE(before, NULL) });
        return 0;
}

/* Returns 1 if there was such a device. */
static int detach(Transaction *t, const Domain *d, unsigned where, const char *xpath) {
        _cleanup_free_ char *device = NULL;
        int r = find_device(t, d->handle, where, xpath, &device);

        if (r < 0 || !device)
                return r;
        r = transaction_step(t);
        if (r <= 0)
                return r < 0 ? r : 1;
        if (virDomainDetachDeviceFlags(d->handle, device, where) < 0)
                return transaction_fail(t, "Cannot remove the channel of %s: %s%s", d->name,
                        virGetLastErrorMessage(), t->is_quiet ? "" : ". To keep it, use --no-channel");
        transaction_on_undo(t, (Undo){ .run = undo_detach,
                                       .object = d->handle,
                                       .text = TAKE(device, NULL),
                                       .flags = where });
        return 1;
}

static int inspect(Transaction *t, const Domain *d, char *const *bind_directories, DomainChannel *ret) {
        int r = domain_channel_inspect(d->handle, bind_directories, ret);

        if (r == -EIO)
                return fail_in_libvirt(t, "inspect", d->handle);
        return r < 0 ? transaction_fail(t, "Cannot read the XML of %s: %s", d->name, strerror(-r)) : 0;
}

/* Returns what was done, "added" or "replaced", in *ret_done. */
static int complete_definition(
        Transaction *t, const Domain *d, const DomainChannel *c, const char **ret_done) {
        const Channels *now = &c->definition;
        /* With several channels, the flaw may belong to one that has another name. */
        bool is_bad = now->flaw && now->connects.n + now->binds.n == 1 && !now->unassigned && now->has_name;

        if (!c->persistent || (c->defined && !is_bad))
                return 0;
        int r = now->has_name ? detach(t, d, VIR_DOMAIN_AFFECT_CONFIG, NAMED) : 0;
        *ret_done = now->has_name ? "replaced" : "added";
        return r < 0 ? r : attach_persistent(t, d);
}

/* QEMU connects in the background, and nothing reports when it has. */
static bool stays_disconnected(const Domain *d, const DomainChannel *c) {
        uint64_t deadline = now_monotonic() + CHANNEL_CONNECT_USEC;

        while (domain_channel_link(d->name, c) == LINK_DISCONNECTED)
                if (!wait_interval(CONNECT_POLL_USEC, deadline))
                        return true;
        return false;
}

int channel_probe_open(void) {
        return unix_connect(CHANNEL_SHARED, SOCK_STREAM | SOCK_NONBLOCK);
}

bool channel_probe_is_connected(int probe) {
        return probe >= 0 && poll(&(struct pollfd){ probe, POLLRDHUP }, 1, 0) == 0;
}

/* Returns 1 if there was such a device. After an error, libvirt may still have removed it. */
static int begin_repair(Transaction *t, const Domain *d) {
        _cleanup_free_ char *marker = marker_name(d->name);

        /* Without the marker, a repair is still better than none. */
        if (!t->dry_run)
                (void) state_touch(DIR_SOCKETS, marker, 0);
        int r = detach(t, d, VIR_DOMAIN_AFFECT_LIVE, OURS);
        if (r == 0 && !t->dry_run)
                end_repair(d->name);
        return r;
}

int channel_device_reattach(Transaction *t, const Domain *d, int probe) {
        /* The new device would be refused or cut as well, and the old one may be able to reconnect. */
        if (!channel_probe_is_connected(probe))
                return transaction_fail(t,
                        "Cannot attach the channel of %s again: no listener serves " CHANNEL_SHARED
                        ". Run: fence-virtctl",
                        d->name);

        int r = channel_device_is_unplugged(d->name) ? 1 : begin_repair(t, d);
        if (r <= 0)
                return r;
        r = attach_live(t, d);
        return r < 0 ? r : 1;
}

/* Returns 1 if the channel was attached again. One that connects by itself is left alone, since it would lose that ability. */
static int reattach(Transaction *t, const Domain *d, const DomainChannel *c) {
        if (!domain_channel_can_reattach(c) || domain_channel_link(d->name, c) != LINK_DISCONNECTED)
                return 0;
        int r = t->dry_run ? 0 : admit_qemu(t, d->handle);
        if (r < 0)
                return r;
        _cleanup_close_ int probe = channel_probe_open();
        return stays_disconnected(d, c) ? channel_device_reattach(t, d, probe) : 0;
}

static const char *describe(Transaction *t, const Domain *d, const DomainChannel *c, bool *ret_pending) {
        *ret_pending = true;
        if (c->running && !c->live)
                return "active after the next power-off and start";
        if (!c->running && virDomainHasManagedSaveImage(d->handle, 0) > 0)
                return "not active in its managed save image";
        if (c->running && !t->dry_run && stays_disconnected(d, c)) {
                report_warning(t,
                        "The QEMU of %s does not connect to its channel. Run: fence-virtctl doctor",
                        d->name);
                return "not connected";
        }
        *ret_pending = false;
        return c->running ? "active now" : "active after the next start";
}

int channel_device_add(Transaction *t, const Domain *d, char *const *bind_directories) {
        const char *done = NULL;
        DomainChannel c = {};
        bool pending;
        WAITING_FOR(0, "the channel of %s", d->name);

        int r = inspect(t, d, bind_directories, &c);
        if (r >= 0)
                r = complete_definition(t, d, &c, &done);
        if (r < 0)
                return r;
        if (c.instance.flaw || (c.definition.flaw && !done))
                report_warning(t, "%s %s a channel that will stop working: %s.", d->name,
                        c.instance.flaw ? "runs with" : "is defined with",
                        c.instance.flaw ? c.instance.flaw : c.definition.flaw);
        r = reattach(t, d, &c);
        if (r < 0)
                return r;
        if (r > 0 && !done)
                done = "attached again";
        /* libvirt cannot hot-plug the controller. */
        if (c.running && !c.live && c.instance.has_controller && !c.instance.has_name) {
                r = attach_live(t, d);
                if (r >= 0)
                        r = inspect(t, d, bind_directories, &c);
                if (r < 0)
                        return r;
                c.live = true;
                done = done ? done : "added";
        }
        if (!c.persistent && (done || !c.live))
                report_warning(t,
                        "%s is transient. Add this to the devices in the XML that it is created from: %s",
                        d->name, channel_xml(d));
        if (done)
                report_change(t, d->name, "channel %s, %s", done, describe(t, d, &c, &pending));
        else if (c.persistent || c.live)
                report_state(t, d->name, "has a channel, %s", describe(t, d, &c, &pending));
        else
                pending = true;
        return pending;
}

int channel_device_remove(Transaction *t, const Domain *d, char *const *bind_directories) {
        DomainChannel c = {};
        WAITING_FOR(0, "libvirt to remove the channel of %s", d->name);
        int r = inspect(t, d, bind_directories, &c);

        if (r >= 0 && c.defined)
                r = detach(t, d, VIR_DOMAIN_AFFECT_CONFIG, OURS);
        /* Unplugging a channel that libvirt has relabelled would take the shared socket from the other domains. */
        int k = r >= 0 && c.live && !c.instance.flaw ? detach(t, d, VIR_DOMAIN_AFFECT_LIVE, OURS) : 0;
        if (r < 0 || k < 0)
                return -ECANCELED;
        if (!t->dry_run)
                end_repair(d->name);
        if (k > 0 && !t->dry_run)
                update_access();
        if (r > 0 || k > 0)
                report_change(t, d->name, "channel removed");
        else if (c.defined || c.live)
                report_state(t, d->name, "channel kept, because it was set up manually");
        return 0;
}
