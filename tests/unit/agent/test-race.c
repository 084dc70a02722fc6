/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The settings of a fence race, and the cases of its rule that tests/race-simulator lacks. */

#include "race-settings.h"

#include <criterion/criterion.h>
#include <stdio.h>

#define NOW_USEC (1000 * USEC_PER_SEC)

static RaceSettings settings_with(const char *name, const char *value) {
        char xml[256];

        (void) snprintf(xml, sizeof(xml), "<nvpair id=\"a\" name=\"%s\" value=\"%s\"/>", name, value);
        return race_settings_parse(xml);
}

static Race race_with(RaceSettings settings, unsigned lag_sec, Suspicion suspicion) {
        Race race = race_begin((Membership){ 1, lag_sec * USEC_PER_SEC }, NOW_USEC);

        race.settings = settings;
        race_note_attempt(&race, NOW_USEC);
        race_note_look(&race, suspicion, PARTITION_NO_MAJORITY, NOW_USEC);
        return race;
}

static uint64_t seconds_of(const Race *race) {
        return (race_end(race) - NOW_USEC) / USEC_PER_SEC;
}

Test(race, reads_a_delay_as_people_type_it) {
        static const struct {
                const char *text;
                unsigned sec;
        } rows[] = { { "0", 0 }, { "15", 15 }, { "15s", 15 }, { " 15 sec ", 15 }, { "15S", 15 },
                { "2m", 120 }, { "1.5min", 90 }, { "30000ms", 30 }, { "1h", 3600 }, { "PT1M30S", 90 },
                { "99999999999999999999", 86400 }, { "", 60 }, { "soon", 60 }, { "-1", 60 }, { "1d", 60 },
                { "nan", 60 } };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++)
                cr_expect_eq(settings_with("priority-fencing-delay", rows[i].text).priority_delay,
                        rows[i].sec, "\"%s\"", rows[i].text);
}

Test(race, takes_the_worst_of_several_values) {
        const RaceSettings s = race_settings_parse(
                "<xpath-query>\n"
                "  <nvpair id=\"a\" name=\"stonith-timeout\" value=\"150\"/>\n"
                "  <nvpair value=\"90s\" name=\"pcmk_reboot_timeout\" id=\"b\"/>\n"
                "  <nvpair id=\"c\" name=\"pcmk_delay_base\" value=\"node1:5s;node2:20s node3:0\"/>\n"
                "  <nvpair id=\"d\" name=\"pcmk_delay_base\" value=\"10\"/>\n"
                "  <nvpair id=\"e\" name=\"pcmk_delay_max\"/>\n"
                "  <nvpair id=\"f\" name=\"delay\" value=\"7\"/>\n"
                "  <nvpair id=\"g\" name=\"stonith-watchdog-timeout\" value=\"10\"/>\n"
                "</xpath-query>\n");

        cr_expect_eq(s.timeout, 90);
        cr_expect_eq(s.delay_base, 20);
        cr_expect_eq(s.delay_max, 0);
        cr_expect_eq(s.agent_delay, 7);
        cr_expect_eq(s.max_attempts, 10);
        cr_expect_eq(settings_with("fencing-max-attempts", "3").max_attempts, 3);
        cr_expect_eq(settings_with("fencing-timeout", "20s").timeout, 20);
}

Test(race, the_waits_are_those_of_the_manual) {
        const RaceSettings plain = race_settings_parse(""),
                           priority = settings_with("priority-fencing-delay", "15s");
        const Race races[] = { race_with(plain, 0, SUSPICION_WEAK), race_with(plain, 0, SUSPICION_STRONG),
                race_with(priority, 0, SUSPICION_WEAK), race_with(priority, 0, SUSPICION_STRONG),
                race_with(RACE_SETTINGS_ASSUMED, 0, SUSPICION_WEAK),
                race_with(RACE_SETTINGS_ASSUMED, 0, SUSPICION_STRONG) };
        static const unsigned seconds[] = { 40, 80, 55, 125, 130, 350 };

        for (size_t i = 0; i < ELEMENTSOF(races); i++)
                cr_expect_eq(seconds_of(&races[i]), seconds[i], "row %zu", i);
}

Test(race, an_explicit_delay_holds_for_any_evidence) {
        for (Suspicion suspicion = SUSPICION_WEAK; suspicion <= SUSPICION_STRONG; suspicion++) {
                Race race = race_with(RACE_SETTINGS_ASSUMED, 0, suspicion);

                race.explicit_sec = 25;
                cr_expect_eq(seconds_of(&race), 25);
        }
}

Test(race, a_single_attempt_keeps_half_of_its_time_for_the_request) {
        const Race race = race_with(settings_with("stonith-max-attempts", "1"), 0, SUSPICION_STRONG);

        cr_expect_eq(seconds_of(&race), 30);
}

Test(race, the_last_of_two_attempts_asks_at_once) {
        Race race = race_with(settings_with("stonith-max-attempts", "2"), 0, SUSPICION_STRONG);

        cr_expect_eq(seconds_of(&race), 80);
        race_note_attempt(&race, NOW_USEC + 61 * USEC_PER_SEC);
        cr_expect_eq(seconds_of(&race), 61);
}

Test(race, after_an_outage_the_delay_of_the_device_keeps_its_order) {
        static const unsigned rows[][2] = { { 0, 20 }, { 6, 24 }, { 16, 30 }, { 86400, 30 } };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                Race race = race_with(
                        settings_with("pcmk_delay_base", "node1:15s"), rows[i][0], SUSPICION_STRONG);

                race_note_look(&race, SUSPICION_NONE, PARTITION_NO_MAJORITY, NOW_USEC + 20 * USEC_PER_SEC);
                cr_expect_eq(seconds_of(&race), rows[i][1], "a lag of %u s", rows[i][0]);
        }
}

Test(race, a_carrier_that_returns_without_the_network_leaves_the_other_node_time) {
        Race race = race_with(settings_with("priority-fencing-delay", "15"), 0, SUSPICION_STRONG);

        race_note_look(&race, SUSPICION_WEAK, PARTITION_NO_MAJORITY, NOW_USEC + 70 * USEC_PER_SEC);
        cr_expect_eq(seconds_of(&race), 110);
}

Test(race, the_lag_stands_in_for_a_scheduler_that_does_not_answer) {
        Race race = race_with(settings_with("priority-fencing-delay", "15"), 17, SUSPICION_STRONG);

        race_note_look(&race, SUSPICION_NONE, PARTITION_NO_MAJORITY, NOW_USEC + 20 * USEC_PER_SEC);
        cr_expect_eq(seconds_of(&race), 30);
        race.settings.preference = PREFERENCE_NOT_TARGET;
        cr_expect_eq(seconds_of(&race), 20);
}

Test(race, each_earlier_level_may_take_the_longest_timeout) {
        const RaceSettings s = race_settings_parse(
                "<nvpair name=\"pcmk_off_timeout\" value=\"90\"/>"
                "<fencing-level index=\"1\" target=\"a\"/><fencing-level index=\"5\" target=\"a\"/>"
                "<fencing-level index=\"1\" target=\"b\"/>");

        cr_expect_eq(s.level_delay, 90);
}

Test(race, a_wait_without_a_file_or_a_membership_ends_in_its_attempt) {
        Race race = race_with(race_settings_parse(""), 0, SUSPICION_STRONG);

        race.membership = 0;
        race_note_unstored(&race);
        cr_expect_eq(seconds_of(&race), 30);
}

Test(race, without_a_known_membership_only_a_recent_race_continues) {
        Race race = race_with(race_settings_parse(""), 0, SUSPICION_STRONG);

        race_note_request(&race, (Membership){});
        cr_expect(
                race_continues(&race, (Membership){}, PARTITION_NO_MAJORITY, NOW_USEC + 60 * USEC_PER_SEC));
        cr_expect_not(
                race_continues(&race, (Membership){}, PARTITION_NO_MAJORITY, NOW_USEC + 600 * USEC_PER_SEC));
}
