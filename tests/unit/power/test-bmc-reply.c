/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>

#include "bmc-reply.h"
#include "config.h"
#include "driver.h"
#include "ipc/host-command.h"

#include <stdio.h>

#define UUID "0a1b2c3d-4e5f-4061-8273-000000000002"

static bool parse_system(const char *body, RedfishSystem *ret) {
        return redfish_parse_system(body, strlen(body), "https://bmc", ret);
}

Test(bmc_reply, only_a_system_that_is_off_and_disabled_needs_its_chassis) {
        static const char *const rows[][4] = { { "Off", "Disabled", "[{\"@odata.id\":\"/c\"}]", "/c" },
                { "On", "Disabled", "[{\"@odata.id\":\"/c\"}]", "" },
                { "Off", "Enabled", "[{\"@odata.id\":\"/c\"}]", "" },
                { "Off", "Disabled", "[{\"@odata.id\":\"https://other/c\"}]", "" },
                { "Off", "Disabled", "[]", "" }, { "Off", "Disabled", "null", "" } };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                RedfishSystem system;
                char body[256];

                (void) snprintf(body, sizeof(body),
                        "{\"PowerState\":\"%s\",\"Status\":{\"State\":\"%s\"},\"Links\":{\"Chassis\":%s}}",
                        rows[i][0], rows[i][1], rows[i][2]);
                cr_assert(redfish_parse_system(body, strlen(body), "https://bmc", &system));
                cr_expect_str_eq(system.chassis, rows[i][3], "%s", body);
        }
}

Test(bmc_reply, the_power_of_a_shared_chassis_says_nothing_about_one_system) {
        static const struct {
                const char *body;
                bool is_on;
        } rows[] = { { "{\"PowerState\":\"On\"}", true },
                { "{\"PowerState\":\"PoweringOff\",\"Links\":{\"ComputerSystems\":[{}]}}", true },
                { "{\"PowerState\":\"On\",\"Links\":{\"ComputerSystems\":[{},{}]}}" },
                { "{\"PowerState\":\"Off\"}" }, { "{}" } };
        bool is_on;

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                cr_assert(redfish_parse_chassis(rows[i].body, strlen(rows[i].body), &is_on));
                cr_expect_eq(is_on, rows[i].is_on, "%s", rows[i].body);
        }
        cr_expect_not(redfish_parse_chassis("<html>", strlen("<html>"), &is_on));
}

Test(bmc_reply, only_the_power_state_off_is_off) {
        static const struct {
                const char *body;
                DevicePower power;
        } rows[] = { { "{\"PowerState\":\"Off\"}\r\n", DEVICE_OFF },
                { "{\"PowerState\":\"On\"}", DEVICE_ON }, { "{\"PowerState\":\"PoweringOff\"}", DEVICE_ON },
                { "{\"PowerState\":\"Paused\"}", DEVICE_ON }, { "{\"PowerState\":\"Off\\u0000x\"}" },
                { "{\"PowerState\":\"Offline\"}" }, { "{\"PowerState\":null}" },
                { "{\"PowerState\":[\"Off\"]}" }, { "{\"Oem\":{\"PowerState\":\"Off\"}}" } };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                RedfishSystem s;

                cr_assert(parse_system(rows[i].body, &s), "%s", rows[i].body);
                cr_expect_eq(s.power, rows[i].power, "%s", rows[i].body);
        }
}

Test(bmc_reply, anything_but_one_whole_object_is_refused) {
        static const char *const bodies[] = { "", "<html>", "[]", "\"Off\"", "{\"PowerState\":\"Off\"",
                "{\"PowerState\":\"Off\"}{\"PowerState\":\"On\"}" };

        for (size_t i = 0; i < ELEMENTSOF(bodies); i++)
                cr_expect_not(parse_system(bodies[i], &(RedfishSystem){}), "%s", bodies[i]);
}

Test(bmc_reply, a_system_names_its_uuid_and_how_it_is_switched_on) {
        RedfishSystem s;

        cr_assert(parse_system("{\"UUID\":\"" UUID
                               "\",\"Actions\":{\"#ComputerSystem.Reset\":{\"target\":\"/reset\","
                               "\"ResetType@Redfish.AllowableValues\":[\"ForceOff\",1,\"ForceOn\"]}}}",
                &s));
        cr_expect_str_eq(s.uuid, UUID);
        cr_expect_str_eq(s.reset, "/reset");
        cr_expect_str_eq(s.on_type, "ForceOn");
}

#define PAGE(path, rest) "{\"Members\":[{\"@odata.id\":\"" path "\"}]" rest "}"
#define NEXT(value)      ",\"Members@odata.nextLink\":" value
#define COUNT(value)     ",\"Members@odata.count\":" value

static bool add_page(RedfishSystems *systems, const char *body) {
        return redfish_parse_systems(body, strlen(body), "https://bmc", systems);
}

Test(bmc_reply, a_link_may_name_the_own_server) {
        static const char *const cases[][3] = {
                { "//bmc/s", "https://bmc", "/s" },
                { "//BMC:443/s", "https://bmc", "/s" },
                { "https://bmc/s", "https://bmc:443", "/s" },
                { "//bmc:8443/s", "https://bmc:8443", "/s" },
                { "//bmc:8443/s", "https://bmc", "//bmc:8443/s" },
                { "//bmc/s", "https://bmc:8443", "//bmc/s" },
                { "//bmc.other/s", "https://bmc", "//bmc.other/s" },
                { "http://bmc/s", "https://bmc", "http://bmc/s" },
        };
        RedfishSystem system;

        for (size_t i = 0; i < ELEMENTSOF(cases); i++)
                cr_expect_str_eq(redfish_strip_origin(cases[i][0], cases[i][1]), cases[i][2]);
        cr_assert(parse_system(
                "{\"Actions\":{\"#ComputerSystem.Reset\":{\"target\":\"//bmc/reset\"}}}", &system));
        cr_expect_str_eq(system.reset, "/reset");
        cr_assert(parse_system(
                "{\"Actions\":{\"#ComputerSystem.Reset\":{\"target\":\"//other/reset\"}}}", &system));
        cr_expect_str_empty(system.reset);
}

Test(bmc_reply, a_suspended_system_has_power) {
        RedfishSystem system;

        cr_expect(parse_system("{\"PowerState\":\"Sleeping\"}", &system) && system.power == DEVICE_ON);
        cr_expect(parse_system("{\"PowerState\":\"Hibernating\"}", &system) && system.power == DEVICE_ON);
}

Test(bmc_reply, a_link_cannot_lead_to_another_server) {
        static RedfishSystems systems;

        cr_assert(add_page(&systems,
                "{\"Members\":[{\"@odata.id\":\"https://other/x\"},{\"@odata.id\":\"@other/x\"},"
                "{\"@odata.id\":\"/a b\"},7,{\"@odata.id\":\"/redfish/v1/Systems/1\"}]}"));
        cr_assert_eq(systems.n, 1);
        cr_expect_str_eq(systems.paths[0], "/redfish/v1/Systems/1");
        cr_expect_not(redfish_systems_are_complete(&systems));
}

Test(bmc_reply, a_collection_is_complete_only_with_all_its_pages_and_members) {
        static const struct {
                const char *first, *second, *next;
                bool is_complete;
        } rows[] = {
                { PAGE("/1", ""), NULL, "", true },
                { PAGE("/1", COUNT("1") NEXT("null")), NULL, "", true },
                { PAGE("/1", NEXT("\"\"")), NULL, "", true },
                { PAGE("/1", COUNT("2")), NULL, "" },
                { PAGE("/1", COUNT("\"2\"")), NULL, "" },
                { PAGE("/1", NEXT("\"/s?$skip=1&$top=1\"")), NULL, "/s?$skip=1&$top=1" },
                { PAGE("/1", ",\"@odata.nextLink\":\"/s\""), NULL, "/s" },
                { PAGE("/1", NEXT("\"https://bmc/s\"")), NULL, "/s" },
                { PAGE("/1", NEXT("\"https://other/s\"")), NULL, "" },
                { PAGE("/1", NEXT("\"https://bmc.other/s\"")), NULL, "" },
                { PAGE("/1", NEXT("\"https://bmc@other/s\"")), NULL, "" },
                { PAGE("/1", NEXT("\"//other/s\"")), NULL, "" },
                { PAGE("/1", NEXT("7")), NULL, "" },
                { PAGE("/1", COUNT("2") NEXT("\"/s\"")), PAGE("/2", COUNT("2")), "", true },
                { PAGE("/1", NEXT("\"/s\"")), "{\"Members\":[]}", "", true },
                { PAGE("/1", COUNT("3") NEXT("\"/s\"")), PAGE("/2", COUNT("1")), "" },
                { PAGE("/1", COUNT("2") NEXT("\"/s\"")), PAGE("/1", COUNT("2")), "" },
                { PAGE("/1", NEXT("\"/s\"")), PAGE("/1", NEXT("\"/s\"")), "" },
                { PAGE("/1", NEXT("\"/s\"")), "<html>", "/s" },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                _cleanup_free_ RedfishSystems *systems = calloc(1, sizeof(*systems));

                cr_assert(systems && add_page(systems, rows[i].first), "row %zu", i);
                if (rows[i].second)
                        (void) add_page(systems, rows[i].second);
                cr_expect_str_eq(systems->next, rows[i].next, "row %zu", i);
                cr_expect_eq(redfish_systems_are_complete(systems), rows[i].is_complete, "row %zu", i);
        }
}

Test(bmc_reply, a_collection_beyond_the_limit_is_incomplete) {
        static RedfishSystems systems;

        for (unsigned i = 0; i <= REDFISH_SYSTEMS_MAX; i++) {
                char page[64];

                (void) snprintf(page, sizeof(page), PAGE("/%u", ""), i);
                cr_assert(add_page(&systems, page));
                cr_assert_eq(redfish_systems_are_complete(&systems), i < REDFISH_SYSTEMS_MAX);
        }
        cr_expect_eq(systems.n, REDFISH_SYSTEMS_MAX);
}

Test(bmc_reply, the_warning_about_a_wrong_uuid_fits_behind_the_longest_name) {
        static HostDevice settings;
        PowerJob job = { .system_uuid = UUID };
        Connection c = { .job = &job, .settings = &settings };

        memset(settings.host, 'x', POWER_NAME_SIZE - 1);
        cr_assert_not(connection_verify(&c, "7e57ab1e-0000-4000-8000-000000000009"));
        cr_expect(strstr(c.message, SYSTEM_UUID_WARNING), "%s", c.message);
        cr_expect_lt(snprintf(NULL, 0, BORROWED_UUID_FORMAT, settings.host), POWER_MESSAGE_SIZE);
}

Test(bmc_reply, ipmi_needs_whole_replies) {
        char uuid[SYSTEM_UUID_SIZE];

        cr_assert(ipmi_parse_guid(" 0a 1b 2c 3d 4e 5f 40 61 82 73 00 00 00 00 00 02\n", uuid));
        cr_expect_str_eq(uuid, UUID);
        cr_expect_not(ipmi_parse_guid(" 0a 1b 2c 3d 4e 5f 40 61 82 73 00 00 00 00 00\n", uuid));
        cr_expect_not(ipmi_parse_guid(" 0a 1b 2c 3d 4e 5f 40 61 82 73 00 00 00 00 00 02\n 03\n", uuid));
        cr_expect_eq(ipmi_parse_chassis_status(" 21 10 40 70\n"), DEVICE_ON);
        cr_expect_eq(ipmi_parse_chassis_status(" 20 10 40\n"), DEVICE_OFF);
        cr_expect_eq(ipmi_parse_chassis_status(" 20\n"), DEVICE_UNKNOWN);
        cr_expect_eq(ipmi_parse_chassis_status("\n"), DEVICE_UNKNOWN);
        cr_expect_eq(ipmi_parse_chassis_status(" 20 10 40 error\n"), DEVICE_UNKNOWN);
}

Test(bmc_reply, a_lost_packet_or_a_lack_of_sessions_is_no_refused_login) {
        static const struct {
                const char *errors;
                IpmiError error;
        } rows[] = {
                { "Unable to send RAW command (channel=0x0 netfn=0x0 lun=0x0 cmd=0x2 rsp=0xd4): Insufficient privilege level",
                        IPMI_ERROR_REFUSED },
                { "Unable to send RAW command (channel=0x0 netfn=0x0 lun=0x0 cmd=0x2 rsp=0xc0): Node busy",
                        IPMI_ERROR_BUSY },
                { "Unable to send RAW command (channel=0x0 netfn=0x0 lun=0x0 cmd=0x2)",
                        IPMI_ERROR_COMMAND_UNANSWERED },
                { "> RAKP 2 HMAC is invalid", IPMI_ERROR_LOGIN },
                { "> Error: no response from RAKP 1 message", IPMI_ERROR_LOGIN_STALLED },
                { "> Error: no response from RAKP 1 message\n> RAKP 2 HMAC is invalid\n",
                        IPMI_ERROR_LOGIN_STALLED },
                { "> Error: no response from RAKP 1 message\nUnable to send RAW command (channel=0x0 netfn=0x0 lun=0x0 cmd=0x2 rsp=0xc3): Timeout",
                        IPMI_ERROR_OTHER },
                { "RAKP 2 message indicates an error : insufficient resources for session",
                        IPMI_ERROR_BUSY },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++)
                cr_expect_eq(ipmi_parse_error(rows[i].errors).error, rows[i].error, "%s", rows[i].errors);
}

Test(bmc_reply, the_address_of_a_device_may_have_brackets_and_a_port) {
        static const char *const rows[][3] = { { "bmc", "bmc", "1" }, { "bmc:8443", "bmc", "8443" },
                { "fd00::2", "fd00::2", "1" }, { "[fd00::2]", "fd00::2", "1" },
                { "[fd00::2]:8443", "fd00::2", "8443" } };
        static HostDevice d;

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                (void) snprintf(d.options, sizeof(d.options), "ip=%s\nipport=1\n", rows[i][0]);
                const Endpoint at = device_endpoint(&d);
                cr_expect(streq(at.host, rows[i][1]) && streq(at.port, rows[i][2]), "%s", rows[i][0]);
        }
}
