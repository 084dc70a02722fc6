/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Connects the declarations (declarations.h) to the groups, the peers and the stored files. */

#include "basic/log.h"
#include "gate/gate.h"
#include "peers/hosts-private.h"
#include "state/files.h"

MachineText machine_text(const HostId *id) {
        MachineText machine;

        for (size_t i = 0; i < sizeof(id->bytes); i++)
                (void) snprintf(machine.text + 2 * i, 3, "%02x", id->bytes[i]);
        return machine;
}

static int build_declaration(const Hosts *hosts, const Policy *policy, Declaration *ret) {
        int r = declaration_of_host(&hosts->states, policy, &hosts->dispatcher->inventory, ret);

        if (r < 0)
                return r;
        memcpy(ret->machine, machine_text(&hosts->cluster->me).text, sizeof(ret->machine));
        memcpy(ret->system_uuid, hosts->cluster->system.uuid, sizeof(ret->system_uuid));
        ret->uuid_is_from_firmware = hosts->cluster->system.is_from_firmware;
        ret->turn_usec =
                hosts->dispatcher->rules.settings ? hosts->dispatcher->rules.settings->turn_usec : 0;
        return 0;
}

/* The peers may still rely on the list in GATE_FENCEABLE, which precedes declaration 1. */
static int import_old_list(Hosts *hosts) {
        _cleanup_(declaration_done) Declaration old = {};
        _cleanup_(policy_unrefp) Policy *policy = NULL;
        _cleanup_free_ char *text = NULL;
        int r = state_read(hosts->paths->state_dir, GATE_FENCEABLE, &text);

        if (r < 0)
                return r == -ENOMEM ? r : 0;
        r = policy_parse_fenceable(text, &policy);
        if (r < 0)
                return r;
        r = build_declaration(hosts, policy, &old);
        return r < 0 ? r : own_declaration_hold(&hosts->declaration, &old);
}

int hosts_load_own_declaration(Hosts *hosts) {
        _cleanup_free_ char *text = NULL;
        int read = state_read(hosts->paths->state_dir, GATE_DECLARATION, &text);
        int r = own_declaration_load(&hosts->declaration, &hosts->states, text);

        if (read == -ENOMEM || r == -ENOMEM)
                return -ENOMEM;
        if (r < 0 || (read < 0 && read != -ENOENT))
                log_error_errno(r < 0 ? r : read, "Failed to read " STATE_DIR "/" GATE_DECLARATION
                                                  ", writing it anew: %m. " GATE_WITHDRAW_HINT);
        return import_old_list(hosts);
}

bool peer_has_borrowed_uuid(const Peer *p) {
        return uuid_is_borrowed(&p->hosts->uuid_owners, &p->declaration.declaration);
}

void peer_accept_uuid(const Peer *p) {
        if (uuid_owners_set(&p->hosts->uuid_owners, &p->declaration.declaration))
                hosts_save_copies(p->hosts);
}

static void load_uuid_owners(Hosts *hosts) {
        _cleanup_free_ char *text = NULL;
        int r = state_read(hosts->paths->state_dir, UUID_OWNERS_NAME, &text);

        if (r >= 0 && !uuid_owners_parse(text, &hosts->uuid_owners))
                r = -EBADMSG;
        if (r < 0 && r != -ENOENT)
                log_error_errno(r,
                        "Failed to read " STATE_DIR "/" UUID_OWNERS_NAME
                        ": %m. If a host has been replaced, check that its power devices are its own.");
}

/* A peer whose copy cannot be read sends it again. Until then, only a confirmation marks it down. */
void hosts_load_peer_declarations(Hosts *hosts) {
        load_uuid_owners(hosts);
        for (size_t i = 0; i < hosts->n; i++) {
                Peer *p = hosts->peers[i];
                _cleanup_free_ char *text = NULL;

                if (state_read(hosts->paths->state_dir, declaration_name(peer_node(p)).text, &text) >= 0)
                        (void) peer_declaration_load(&p->declaration, peer_state(p), text);
                if (!peer_has_borrowed_uuid(p))
                        peer_accept_uuid(p);
                p->tested_digest =
                        state_read_number(hosts->paths->state_dir, tested_device_name(peer_node(p)).text);
        }
}

static int update_wanted(Hosts *hosts) {
        _cleanup_(declaration_done) Declaration wanted = {};
        int r = build_declaration(hosts, hosts->dispatcher->rules.policy, &wanted);

        if (r < 0)
                return r;
        int wants = own_declaration_want(&hosts->declaration, &wanted);
        r = own_declaration_hold_uuids(&hosts->declaration, &hosts->dispatcher->inventory);
        return r < 0 ? r : wants;
}

void hosts_update_declaration(Hosts *hosts) {
        OwnDeclaration *own = &hosts->declaration;
        uint64_t held_before = own->held_digest;

        if (TAKE(hosts->declaration_is_outdated, false)) {
                int r = update_wanted(hosts);

                hosts->declaration_is_outdated = r == -ENOMEM;
                if (r < 0)
                        log_error_errno(r,
                                "Failed to update the declaration of the start gate: %m. The other hosts keep the previous one.");
        }
        if (own_declaration_update(own, &hosts->states) > 0)
                for (size_t i = 0; i < hosts->n; i++)
                        hosts->peers[i]->wants_declaration = true;
        if (own->held_digest != held_before)
                hosts_check_files(hosts);
}

/* After a reboot, this host must still know that it has to wait for the peer before its declaration shrinks. */
static bool may_send(const Peer *p) {
        const Hosts *hosts = p->hosts;

        return hosts->declaration.declared_text && hosts->states.own.digest != 0 && p->host->connected &&
               host_has_reported(peer_state(p)) && hosts_own_epoch_is_stored(hosts) &&
               hosts_epoch_is_stored(hosts, peer_state(p));
}

void peer_send_declaration(Peer *p) {
        const HostRecord *own = &p->hosts->states.own;
        const char *text = p->hosts->declaration.declared_text;

        if (!p->wants_declaration || !may_send(p))
                return;
        p->wants_declaration = false;
        DeclarationPart part = {
                .epoch = own->epoch, .serial = own->serial, .size = (uint32_t) strlen(text)
        };
        for (; part.offset < part.size; part.offset += (uint32_t) strlen(part.text)) {
                size_t n = strnlen(text + part.offset, sizeof(part.text) - 1);

                memcpy(part.text, text + part.offset, n);
                part.text[n] = '\0';
                peer_write(p->host, MESSAGE_DECLARATION, &(PeerCall){}, &declaration_part_layout, &part);
        }
}

/* Returns the whole text after its last part. If a part is lost, the next report asks for all of them again. */
static char *assemble_parts(IncomingDeclaration *in, const DeclarationPart *part) {
        size_t n = strlen(part->text);

        if (part->offset == 0) {
                free(in->text);
                *in = (IncomingDeclaration){ calloc(1, part->size + 1), part->epoch, part->serial,
                        part->size };
        }
        bool continues = in->text && part->epoch == in->epoch && part->serial == in->serial &&
                         part->offset == in->n && n <= in->size - in->n;
        if (!continues)
                return NULL;
        memcpy(in->text + in->n, part->text, n + 1);
        in->n += n;
        return in->n == in->size ? TAKE(in->text, NULL) : NULL;
}

void peer_receive_declaration(Peer *p, PeerMessage *m) {
        DeclarationPart part;

        if (!message_get(m, &declaration_part_layout, &part))
                return;
        _cleanup_free_ char *text = assemble_parts(&p->incoming, &part);
        if (!text ||
                peer_declaration_receive(&p->declaration, peer_state(p), part.epoch, part.serial, text) < 0)
                return;
        if (!peer_has_borrowed_uuid(p))
                peer_accept_uuid(p);
        hosts_save_copies(p->hosts);
}

bool peer_down_covers(const Peer *p, const char *uuid) {
        const Dispatcher *dispatcher = p->hosts->dispatcher;

        return peer_declaration_covers(&p->declaration, peer_state(p), dispatcher->rules.policy,
                &dispatcher->inventory, uuid, now_boottime());
}

bool hosts_down_covers(const Hosts *hosts, uint32_t node, const char *uuid) {
        const Peer *p = hosts_find(hosts, node);

        return !p || peer_down_covers(p, uuid);
}

static const char *declared_system_uuid(const Peer *p) {
        return host_has_current_copy(peer_state(p)) ? p->declaration.declaration.system_uuid : "";
}

const char *peer_unique_uuid(const Peer *p) {
        const Hosts *hosts = p->hosts;
        const char *uuid = declared_system_uuid(p);

        if (system_uuid_matches(uuid, hosts->cluster->system.uuid))
                return "";
        for (size_t i = 0; i < hosts->n; i++)
                if (hosts->peers[i] != p && system_uuid_matches(uuid, declared_system_uuid(hosts->peers[i])))
                        return "";
        return uuid;
}

const char *peer_system_uuid(const Peer *p) {
        return peer_has_borrowed_uuid(p) ? "" : peer_unique_uuid(p);
}
