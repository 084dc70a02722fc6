/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The host states, the inventory, declarations, the configuration and the executor's other text files. */

#include "golden.h"

#include "agents/power-conf.h"
#include "config.h"
#include "configuration.h"
#include "peers/inventory-file.h"
#include "peers/power/rules.h"
#include "peers/states/fence-records.h"
#include "peers/states/host-states.h"
#include "peers/states/uuid-owners.h"
#include "qemu/change.h"

#if HAVE_DELEGATE
#include "device.h"
#endif

/* For their static writers and readers. */
#include "../../../src/fenced-change/client-slots.c" /* NOLINT(bugprone-suspicious-include) */
#include "peers/hosts-gate.c" /* NOLINT(bugprone-suspicious-include) */

enum { UNUSED_FLAG = 1 << 3 }; /* of a domain in a stored inventory */

static void set_up(void) {
        scratch_set_up();
        scratch_relocate(DIR_EXEC_STATE, ".");
        scratch_relocate(DIR_GATE, ".");
        scratch_relocate(DIR_CHANGE_RUN, ".");
}

TestSuite(state, .init = set_up, .fini = scratch_tear_down);

Test(state, version_1_of_the_host_states_is_restored) {
        char text[4096] = "";
        HostStates s;

        (void) golden_read("hosts-1", text, sizeof(text));
        cr_assert_eq(host_states_parse(text, &s), 0);
        cr_expect(s.own.node == 1 && s.own.gate == GATE_HOOK && s.own.epoch == 11 &&
                  s.own.boot == 0x0102030405060708);
        cr_assert_eq(s.n, 3);

        HostState *h = host_states_find(&s, 2);
        cr_assert(h);
        cr_expect_str_eq(h->name, "kvm2");
        cr_expect(h->record.gate == GATE_HOOK && h->record.epoch == 21 && h->record.boot == 22 &&
                  h->record.version == 23);
        cr_expect(h->record.evidence == EVIDENCE_FENCED && h->record.lasting && h->seen && h->fence_used);
        cr_expect(h->fenced_epoch == 21 && h->fenced.n == 1);
        fence_records_add(h, SAMPLE_UUID(1));
        cr_expect_eq(h->fenced.n, 1, "the domain is recognized by its hash");
        fence_records_add(h, SAMPLE_UUID(2));
        cr_expect_eq(h->fenced.n, 2);

        h = host_states_find(&s, 3);
        cr_assert(h);
        cr_expect_str_eq(h->name, "kvm3.example.com");
        cr_expect(h->record.gate == GATE_NONE && h->record.evidence == EVIDENCE_CONFIRMED &&
                  !h->record.lasting && h->record.until_usec == 1600000000 && h->seen && !h->fence_used);
        cr_expect_gt(h->fenced.n, FENCED_MAX, "all domains");

        h = host_states_find(&s, 4);
        cr_expect(h && !h->seen && h->record.gate == GATE_UNKNOWN && h->record.evidence == EVIDENCE_NONE);
}

Test(state, the_inventory_is_restored) {
        static const struct {
                const char *uuid, *name, *labels;
                uint32_t node, flags;
                uint64_t seen_sec;
        } want[] = {
                { SAMPLE_UUID(1), "web1", "a b", INVENTORY_LOCAL, DOMAIN_PRESENT, 901 },
                { SAMPLE_UUID(1), "web1", "a b", 2, DOMAIN_PRESENT | DOMAIN_RUNNING | DOMAIN_TRANSIENT,
                        902 },
                { SAMPLE_UUID(2), "my vm", "", 3, DOMAIN_PRESENT | DOMAIN_RUNNING | UNUSED_FLAG, 903 },
                { SAMPLE_UUID(3), "Größe", "", INVENTORY_ANY, 0, 904 },
        };
        _cleanup_(inventory_done) Inventory c = {};

        golden_install("inventory-1/plain", "inventory");
        cr_assert_geq(inventory_load(&c, DIR_EXEC_STATE, INVENTORY_NAME), 0);
        cr_assert_eq(c.n, ELEMENTSOF(want));
        for (size_t i = 0; i < c.n; i++) {
                const KnownDomain *d = &c.list[i];

                cr_expect_str_eq(d->uuid, want[i].uuid);
                cr_expect_str_eq(d->name, want[i].name);
                cr_expect_str_eq(d->labels, want[i].labels);
                cr_expect(d->node == want[i].node && d->flags == want[i].flags &&
                                  d->seen_sec == want[i].seen_sec,
                        "entry %zu", i);
        }
        cr_expect(inventory_is_complete(&c, INVENTORY_LOCAL) && inventory_is_complete(&c, 2));
        cr_expect_not(inventory_is_complete(&c, 3));
}

Test(state, a_reboot_finds_the_saved_definition) {
        scratch_mkdir("persistent");
        golden_install("definitions/" SAMPLE_UUID(1), SAMPLE_UUID(1));
        golden_install("definitions/persistent/" SAMPLE_UUID(2), "persistent/" SAMPLE_UUID(2));

        _cleanup_free_ char *transient = definition_find(false, SAMPLE_UUID(1)),
                            *persistent = definition_find(true, SAMPLE_UUID(2));
        cr_assert(transient && persistent);
        cr_expect_str_eq(transient, "<domain><name>web1</name></domain>\n");
        cr_expect_str_eq(persistent, "<domain><name>web2</name></domain>\n");
        cr_expect_null(definition_find(false, SAMPLE_UUID(2)), "undefined during its reboot");
}

/* The parser is right if its output is written the same as the sample that the file was recorded from. */
static void states_round_trip(const char *name, const HostStates *sample, HostStates *ret) {
        _cleanup_free_ char *expected = NULL, *found = NULL;
        char text[4096] = "";

        (void) golden_read(name, text, sizeof(text));
        cr_assert_eq(host_states_parse(text, ret), 0);
        cr_assert(host_states_format(sample, &expected) == 0 && host_states_format(ret, &found) == 0);
        cr_expect_str_eq(found, expected);
}

Test(state, version_2_of_the_host_states_is_restored) {
        HostStates s, sample = {
                .own = { .node = 1, .gate = GATE_HOOK, .epoch = 11, .boot = 0x0102030405060708, .serial = 14, .digest = 0x8182838485868788 },
                .records_lost = true,
                .n = 3,
                .peers = {
                        { .record = { .node = 2, .gate = GATE_HOOK, .epoch = 21, .boot = 22, .version = 23, .evidence = EVIDENCE_POWERED_OFF,
                                  .lasting = 1, .serial = 24, .digest = 25 },
                                .name = "kvm2", .seen = true, .fenced_unknown = true,
                                .power = { .devices = { { .verified = 51, .disabled = 52 }, { .verified = 53, .disabled = 54 } },
                                        .off_epoch = 21, .off_usec = 55, .clocks = { -56, 57, 58 }, .clocks_boot = 22 } },
                        { .record = { .node = 3, .gate = GATE_NONE, .epoch = 31, .boot = 32, .version = 33, .evidence = EVIDENCE_CONFIRMED,
                                  .until_usec = 1600000000 },
                                .name = "kvm3.example.com", .seen = true, .fence_used = true, .fenced.n = FENCED_MAX + 1 },
                        { .record.node = 4, .name = "kvm4", .awaits_report = true },
                },
        };

        fence_records_add(&sample.peers[0], SAMPLE_UUID(1));
        states_round_trip("hosts-2/sample", &sample, &s);
        cr_expect(s.own.serial == 14 && s.own.digest == 0x8182838485868788 && s.records_lost && !s.is_new);
        cr_assert_eq(s.n, 3);

        const HostState *h = host_states_find(&s, 2);
        cr_assert(h);
        cr_expect(h->record.evidence == EVIDENCE_POWERED_OFF && h->record.serial == 24 &&
                  h->record.digest == 25);
        cr_expect(h->fenced_unknown && !h->awaits_report && h->fenced.n == 1 &&
                  fenced_set_has(&h->fenced, SAMPLE_UUID(1)));
        cr_expect(h->power.devices[0].verified == 51 && h->power.devices[1].disabled == 54);
        cr_expect(h->power.off_epoch == 21 && h->power.off_usec == 55 && h->power.clocks.ahead_least == -56);
        h = host_states_find(&s, 4);
        cr_expect(h && h->awaits_report && !h->fenced_unknown && h->power.devices[0].verified == 0);

        states_round_trip(
                "hosts-2/new", &(HostStates){ .own = { .node = 1, .epoch = 11 }, .is_new = true }, &s);
        cr_expect(s.is_new && !s.records_lost && s.n == 0);
}

Test(state, the_inventory_has_the_saved_domains) {
        static char web1[] = "web1", my_vm[] = "my vm", labels[] = "a b  too-long", none[] = "";
        static const KnownDomain sample[] = {
                { .uuid = SAMPLE_UUID(1),
                        .node = INVENTORY_LOCAL,
                        .flags = DOMAIN_PRESENT | DOMAIN_RUNNING | DOMAIN_TRANSIENT,
                        .seen_sec = 901,
                        .name = web1,
                        .labels = labels },
                { .uuid = SAMPLE_UUID(2),
                        .node = 2,
                        .flags = DOMAIN_PRESENT | UNUSED_FLAG | DOMAIN_SAVED,
                        .seen_sec = 902,
                        .ran_usec = 850 * USEC_PER_SEC,
                        .name = my_vm,
                        .labels = none },
        };
        _cleanup_(inventory_done) Inventory written = {}, loaded = {}, c = {};

        for (size_t i = 0; i < ELEMENTSOF(sample); i++)
                cr_assert_geq(inventory_put(&written, &sample[i]), 0);
        inventory_set_complete(&written, 2, true);
        cr_assert_eq(inventory_save(&written, DIR_EXEC_STATE, INVENTORY_NAME), 0);
        golden_expect_file("inventory-2/saved", scratch_path("inventory"));

        cr_assert_geq(inventory_load(&loaded, DIR_EXEC_STATE, INVENTORY_NAME), 0);
        cr_assert_eq(loaded.n, ELEMENTSOF(sample));
        cr_expect(loaded.list[0].ran_usec == 0 && loaded.list[1].ran_usec == sample[1].ran_usec);

        golden_install("inventory-1/saved", "inventory");
        cr_assert_geq(inventory_load(&c, DIR_EXEC_STATE, INVENTORY_NAME), 0);
        cr_assert_eq(c.n, ELEMENTSOF(sample));
        for (size_t i = 0; i < c.n; i++) {
                const KnownDomain *d = &c.list[i];

                cr_expect_str_eq(d->uuid, sample[i].uuid);
                cr_expect_str_eq(d->name, sample[i].name);
                cr_expect_str_eq(d->labels, sample[i].labels);
                cr_expect(d->node == sample[i].node && d->flags == sample[i].flags &&
                                  d->seen_sec == sample[i].seen_sec,
                        "entry %zu", i);
        }
        cr_expect(inventory_is_complete(&c, 2) && !inventory_is_complete(&c, INVENTORY_LOCAL));
}

/* Peers identify a declaration by its digest, so the same groups and domains must give the same text. */
static void declaration_round_trip(const char *name, const char *group, uint64_t digest) {
        static const DeclaredDomain domains[] = {
                { { "web1", SAMPLE_UUID(1), "" }, true },
                { { "my vm", SAMPLE_UUID(3), "web" }, false },
                { { "db1", SAMPLE_UUID(4), "" }, true },
        };
        char db1[] = "db1", text[1024] = "";
        _cleanup_(declaration_done) Declaration sample = {}, d = {};
        _cleanup_(policy_unrefp) Policy *policy = NULL;
        _cleanup_free_ char *written = NULL, *again = NULL;
        ConfError e = {};

        cr_assert_geq(policy_parse(&(GroupText){ "web", "web.conf", group }, group ? 1 : 0,
                              group ? POLICY_DEFAULT_DENY : POLICY_DEFAULT_ALLOW, (char *[]){ db1, NULL },
                              &policy, &e),
                0, "%s", e.message);
        cr_assert_eq(declaration_build(policy, domains, ELEMENTSOF(domains), &sample), 0);
        COPY_STRING(sample.machine, SAMPLE_KEY);
        COPY_STRING(sample.system_uuid, SAMPLE_SYSTEM_UUID);
        sample.turn_usec = 15 * USEC_PER_SEC;
        sample.hosts = (HostSet){ { 1, 2, 0x01020304 }, 3 };
        sample.hosts_changed = !group;
        cr_assert_eq(declaration_format(&sample, &written), 0);
        golden_expect_text(name, written);

        (void) golden_read(name, text, sizeof(text));
        cr_expect_eq(declaration_digest(text), digest, "%s: %#" PRIx64, name, declaration_digest(text));
        cr_assert_eq(declaration_parse(text, &d), 0);
        cr_expect_str_eq(d.system_uuid, SAMPLE_SYSTEM_UUID);
        cr_expect(d.turn_usec == sample.turn_usec && host_set_equal(&d.hosts, &sample.hosts) &&
                  d.all == !group);
        cr_assert_eq(declaration_format(&d, &again), 0);
        golden_expect_text(name, again);
}

Test(state, a_declaration_keeps_its_text_and_digest) {
        declaration_round_trip("declaration-1/listed", SAMPLE_GROUP, 0x846b6397cf3a650e);
        declaration_round_trip("declaration-1/all", NULL, 0x433b8346852f79f7);
}

Test(state, a_uuid_from_the_firmware_is_declared_without_a_new_keyword) {
        _cleanup_(declaration_done)
                Declaration d = { .system_uuid = SAMPLE_SYSTEM_UUID, .uuid_is_from_firmware = true },
                            parsed = {};
        _cleanup_free_ char *text = NULL;

        COPY_STRING(d.machine, SAMPLE_KEY);
        cr_assert_eq(declaration_format(&d, &text), 0);
        cr_expect_str_eq(strstr(text, "system"),
                "system " SAMPLE_SYSTEM_UUID "\nsystem " SAMPLE_SYSTEM_UUID "\nend\n");
        cr_assert_eq(declaration_parse(text, &parsed), 0);
        cr_expect(parsed.uuid_is_from_firmware);
}

Test(state, a_damaged_list_of_system_uuids_keeps_its_whole_lines) {
        char whole[] = "fence-virt system-uuids 1\n" SAMPLE_SYSTEM_UUID " abc\nend\n",
             damaged[] = "fence-virt system-uuids 1\nnonsense\n" SAMPLE_SYSTEM_UUID
                         " abc\n" SAMPLE_SYSTEM_UUID " ab";
        const Declaration first = { "abc", SAMPLE_SYSTEM_UUID }, other = { "ab", SAMPLE_SYSTEM_UUID };
        static UuidOwners owners;

        cr_expect(uuid_owners_parse(whole, &owners));
        cr_expect(!uuid_is_borrowed(&owners, &first) && uuid_is_borrowed(&owners, &other));
        cr_expect_not(uuid_owners_parse(damaged, &owners));
        cr_expect(!uuid_is_borrowed(&owners, &first) && uuid_is_borrowed(&owners, &other));
}

/* test-gate-files.c reads them. */
Test(state, the_fenced_domains_are_listed_the_same_way) {
        const HostsPaths paths = { .gate_dir = DIR_GATE };
        HostState h = {};

        fence_records_add(&h, SAMPLE_UUID(1));
        fence_records_add(&h, SAMPLE_UUID(3));
        cr_assert_eq(write_fenced(&paths, &(HostStates){ .fenced = h.fenced }), 0);
        golden_expect_file("gate/fenced", scratch_path(GATE_FENCED));
        cr_assert_eq(write_fenced(&paths, &(HostStates){ .fenced.n = FENCED_MAX + 1 }), 0);
        golden_expect_file("gate/fenced-all", scratch_path(GATE_FENCED));
}

/* test-fence-times.c reads it. */
Test(state, owed_fences_are_listed_the_same_way) {
        const HostsPaths paths = { .gate_dir = DIR_GATE };
        HostState h = {};

        golden_install("gate/doubt", GATE_DOUBT);
        fence_records_add(&h, SAMPLE_UUID(1));
        cr_assert_eq(write_fenced(&paths, &(HostStates){ .fenced = h.fenced, .fenced_were_owed = true }), 0);
        golden_expect_file("gate/fenced-before", scratch_path(GATE_FENCED));
}

Test(state, a_raised_limit_of_libvirt_is_read) {
        const LimitRecord sample = { .configured = 20,
                .raised = 5000,
                .uri = "libvirtd:///system?socket=/run/libvirt/libvirt-admin-sock" };
        _cleanup_close_ int written = open_locked("limit", O_CREAT);
        LimitRecord record = {};

        cr_assert_eq(limit_record_write(written, &sample), 0);
        golden_expect_file("limit", scratch_path("limit"));

        _cleanup_close_ int fd = open_readonly(AT_FDCWD, GOLDEN_DIR "/limit", 0);
        cr_assert_eq(read_record(fd, &record), 1);
        cr_expect(record.configured == 20 && record.raised == 5000);
        cr_expect_str_eq(record.uri, sample.uri);
}

typedef struct ConfigurationFile {
        const char *vector, *target;
} ConfigurationFile;

/* Copies the files to the scratch directory, and loads that. */
static void load_configuration(const ConfigurationFile *files, size_t n, Configuration *ret) {
        ConfError e = {};

        scratch_mkdir("fence-virt.conf.d");
        scratch_mkdir("groups.d");
        scratch_mkdir("keys");
        for (size_t i = 0; i < n; i++)
                golden_install(files[i].vector, files[i].target);
        cr_assert_eq(configuration_load(scratch, NULL, ret, &e), 0, "%s", e.message);
}

static bool may_fence(const Configuration *c, const char *sources, const char *name, const char *uuid) {
        const char *reason;
        Requester requester;

        cr_assert_geq(requester_parse(sources, &requester, &reason), 0, "%s", sources);
        return policy_check(c->policy, &requester, ACTION_OFF, &(PolicyDomain){ name, uuid, "" }, NULL) ==
               VERDICT_ALLOW;
}

TestSuite(configuration, .init = scratch_set_up, .fini = scratch_tear_down);

Test(configuration, the_groups_and_keys_load) {
        static const ConfigurationFile files[] = {
                { "group", "groups.d/web.conf" },
                { "keys/db.key", "keys/db.key" },
                { "keys/default.key", "keys/default.key" },
                { "keys/web.key", "keys/web.key" },
                { "keys/web.next.key", "keys/web.next.key" },
        };
        static const struct {
                const char *name, *file;
                bool is_fx2_only;
        } want[] = { { "db", "db", true }, { "default", "default", false }, { "web", "web", false },
                { "web", "web.next", true } };
        _cleanup_(configuration_done) Configuration c = {};

        load_configuration(files, ELEMENTSOF(files), &c);
        cr_expect(may_fence(&c, "key:web", "web3", ""));
        cr_expect_not(may_fence(&c, "key:db", "web3", ""));
        cr_expect(policy_allows_absent(c.policy, "web", "web3"));
        cr_assert_eq(keyring_size(c.keyring), ELEMENTSOF(want));
        for (size_t i = 0; i < ELEMENTSOF(want); i++) {
                const KeyringKey *key = keyring_at(c.keyring, i);

                cr_expect_str_eq(key->name, want[i].name);
                cr_expect_str_eq(key->file, want[i].file);
                cr_expect_eq(auth_key_is_fx2_only(key->auth), want[i].is_fx2_only, "%s", key->file);
        }
}

Test(configuration, imported_groups_load) {
        static const ConfigurationFile files[] = {
                { "import-groups/settings", "fence-virt.conf.d/imported.conf" },
                { "import-groups/cluster1", "groups.d/cluster1.conf" },
                { "import-groups/cluster2", "groups.d/cluster2.conf" },
        };
        _cleanup_(configuration_done) Configuration c = {};

        load_configuration(files, ELEMENTSOF(files), &c);
        cr_expect_str_eq(c.settings->uris[0], "qemu:///system");
        cr_expect_not(c.settings->multicast_local_only);
        cr_expect(may_fence(&c, "key:fence_xvm 192.168.122.21", "", "a1b2c3d4-0000-4000-8000-000000000022"));
        cr_expect_not(
                may_fence(&c, "key:fence_xvm 192.168.122.11", "", "a1b2c3d4-0000-4000-8000-000000000022"));
}

Test(configuration, imported_settings_load_with_short_and_long_keys) {
        static const ConfigurationFile files[] = {
                { "import-multicast/settings", "fence-virt.conf.d/imported.conf" },
                { "import-multicast/only-host", "fence-virt.conf.d/only-host.conf" },
                { "import-multicast/key", "keys/copy.key" },
                { "keys/short", "keys/short.key" },
        };
        _cleanup_(configuration_done) Configuration c = {};
        _cleanup_(auth_key_freep) AuthKey *original = NULL;

        load_configuration(files, ELEMENTSOF(files), &c);
        cr_expect(c.settings->only_host && !c.settings->multicast_local_only);
        cr_expect(may_fence(&c, "key:short", "web1", SAMPLE_UUID(1)));
        cr_assert_eq(keyring_size(c.keyring), 2);

        _cleanup_close_ int fd = open_readonly(AT_FDCWD, GOLDEN_DIR "/keys/long", 0);
        cr_assert_eq(auth_key_load_fd(fd, 0, &original, NULL), 0);
        cr_expect(auth_key_equal(original, keyring_at(c.keyring, 0)->auth), "the guests have the long file");
}

static PowerConf *load_power_conf(void) {
        PowerConf *c = NULL;
        ConfError e = {};
        char text[1024];
        size_t size = golden_read("power.conf/two-devices", text, sizeof(text));

        cr_assert_eq(power_conf_parse("power.conf", text, size, &c, &e), 0, "%s", e.message);
        cr_assert_eq(power_conf_count(c, "kvm2"), 2);
        return c;
}

Test(configuration, a_tested_device_stays_tested) {
        _cleanup_(power_conf_freep) PowerConf *c = load_power_conf();
        const HostDevice *bmc = power_conf_find(c, "kvm2", 0), *pdu = power_conf_find(c, "kvm2", 1);
        char value[POWER_VALUE_SIZE];

        cr_expect_str_eq(bmc->agent, "fence_ipmilan");
        cr_expect(bmc->protocol == PROTOCOL_IPMI && bmc->may_power_off &&
                  bmc->probe_port == POWER_PROBE_PORT && bmc->tested == 0);
        cr_expect(host_device_option(bmc, "password", value) && streq(value, "secret"));
        cr_expect_str_eq(pdu->agent, "fence_netio");
        cr_expect_str_eq(pdu->plug, "1");
        cr_expect_str_eq(pdu->probe_address, SAMPLE_ADDRESS);
        cr_expect(!pdu->may_power_off && pdu->probe_port == 2222);
        cr_expect_eq(pdu->tested, host_device_binding(pdu, SAMPLE_SYSTEM_UUID));
}

/* While its host is down, a device cannot be verified again. */
Test(configuration, a_peer_keeps_its_declaration_and_its_trusted_devices) {
        _cleanup_(declaration_done) Declaration d = {};
        char states[1024] = "", declaration[1024] = "";
        HostStates s;

        (void) golden_read("hosts-2/site", states, sizeof(states));
        (void) golden_read("declaration-1/site", declaration, sizeof(declaration));
        cr_assert_eq(host_states_parse(states, &s), 0);
        cr_assert_eq(declaration_parse(declaration, &d), 0);
        const HostState *h = host_states_find(&s, 2);
        cr_assert(h);
        cr_expect_eq(h->record.digest, declaration_digest(declaration));
        cr_expect_str_eq(d.system_uuid, SAMPLE_SYSTEM_UUID);

#if HAVE_DELEGATE
        _cleanup_(power_conf_freep) PowerConf *c = load_power_conf();
        const PowerJob job = {
                .host = "kvm2", .system_uuid = SAMPLE_SYSTEM_UUID, .addresses = { SAMPLE_ADDRESS }
        };

        for (size_t i = 0; i < POWER_DEVICES_MAX; i++)
                cr_expect(power_device_is_trusted(
                                  &h->power.devices[i], device_digest(power_conf_find(c, "kvm2", i), &job)),
                        "device %zu", i);
#endif
}
