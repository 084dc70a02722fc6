/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "race-settings.h"
#include "basic/child.h"
#include "basic/log.h"
#include "basic/subprocess.h"
#include "cib-text.h"

#include <limits.h>
#include <stdio.h>
#include <strings.h>

#define QUERY_USEC (4 * USEC_PER_SEC)
#define SEPARATORS "; \t"

/* cibadmin fails if nothing matches, and every cluster has a dc-version. Other parameters of a device may be secrets. */
static const char xpath[] =
        "/cib/configuration//nvpair[@name='dc-version' or @name='priority-fencing-delay'"
        " or starts-with(@name,'stonith-') or starts-with(@name,'fencing-') or starts-with(@name,'pcmk_')"
        " or (@name='delay' and ancestor::*/@class='stonith')] | /cib/configuration//fencing-level";

enum { DELAY_SEC_MAX = 86400 };

/* Moves past a unit of Pacemaker's or of ISO 8601, and returns its seconds. Negative if there is no such unit. */
static double take_unit(const char **text) {
        static const struct {
                const char *name;
                double sec;
        } units[] = { { "us", 1e-6 }, { "ms", 1e-3 }, { "s", 1 }, { "m", 60 }, { "h", 3600 } };
        const char *name = *text + strspn(*text, " ");

        *text = name + strcspn(name, "0123456789");
        for (size_t i = 0; i < ELEMENTSOF(units); i++)
                if (strncasecmp(name, units[i].name, strlen(units[i].name)) == 0)
                        return units[i].sec;
        return *name ? -1 : 1;
}

/* "90", "90s", "1.5min" or "PT1M30S". */
static unsigned parse_seconds(const char *text, unsigned unreadable) {
        double sec = 0;

        text += starts_with(text, "PT") ? strlen("PT") : 0;
        do {
                char *end;
                double number = strtod(text, &end);

                if (end == text || !(number >= 0))
                        return unreadable;
                text = end;
                double unit = take_unit(&text);
                if (unit < 0)
                        return unreadable;
                sec += number * unit;
        } while (*text);
        return sec < DELAY_SEC_MAX ? (unsigned) sec : DELAY_SEC_MAX;
}

static void raise_to(unsigned *value, unsigned other) {
        if (other > *value)
                *value = other;
}

static void lower_to(unsigned *value, unsigned other) {
        if (other > 0 && other < *value)
                *value = other;
}

/* One delay, or one for each target: "node1:15s;node2:0". */
static void take_delay_base(RaceSettings *s, char *value) {
        if (!strchr(value, ':')) {
                raise_to(&s->delay_base, parse_seconds(value, RACE_SETTINGS_ASSUMED.delay_max));
                return;
        }
        for (char *pair; (pair = strsep(&value, SEPARATORS));)
                if (strchr(pair, ':'))
                        raise_to(&s->delay_base,
                                parse_seconds(strchr(pair, ':') + 1, RACE_SETTINGS_ASSUMED.delay_max));
}

static void take_pair(RaceSettings *s, unsigned *longest_timeout, const char *name, char *value) {
        const RaceSettings assumed = RACE_SETTINGS_ASSUMED;

        if (streq(name, "priority-fencing-delay"))
                raise_to(&s->priority_delay, parse_seconds(value, assumed.priority_delay));
        else if (streq(name, "pcmk_delay_base"))
                take_delay_base(s, value);
        else if (streq(name, "pcmk_delay_max"))
                raise_to(&s->delay_max, parse_seconds(value, assumed.delay_max));
        else if (streq(name, "delay"))
                raise_to(&s->agent_delay, parse_seconds(value, assumed.delay_max));
        else if (cib_is_option(name, "timeout") || streq(name, "pcmk_reboot_timeout") ||
                 streq(name, "pcmk_off_timeout")) {
                lower_to(&s->timeout, parse_seconds(value, assumed.timeout));
                raise_to(longest_timeout, parse_seconds(value, assumed.timeout));
        } else if (cib_is_option(name, "max-attempts"))
                lower_to(&s->max_attempts, parse_seconds(value, assumed.max_attempts));
}

static unsigned count_levels(const char *xml) {
        char index[CIB_TEXT_SIZE];
        unsigned seen = 0;

        for (const char *element = xml; (element = strstr(element, "<fencing-level ")); element++)
                if (cib_read_attribute(element, " index=\"", index))
                        seen |= 1U << strtoul(index, NULL, 10) % 32;
        return (unsigned) __builtin_popcount(seen);
}

RaceSettings race_settings_parse(const char *xml) {
        RaceSettings s = { .are_known = true, .timeout = UINT_MAX, .max_attempts = UINT_MAX };
        unsigned longest_timeout = RACE_SETTINGS_ASSUMED.timeout;
        char name[CIB_TEXT_SIZE], value[CIB_TEXT_SIZE];

        for (const char *element = xml; (element = strstr(element, "<nvpair ")); element++)
                if (cib_read_attribute(element, " name=\"", name) &&
                        cib_read_attribute(element, " value=\"", value))
                        take_pair(&s, &longest_timeout, name, value);
        if (s.timeout == UINT_MAX)
                s.timeout = RACE_SETTINGS_ASSUMED.timeout;
        if (s.max_attempts == UINT_MAX)
                s.max_attempts = RACE_SETTINGS_ASSUMED.max_attempts;
        /* A level that needs the network fails sooner on the node that has lost it. Up to Pacemaker 2.1.5, each repeats the priority's delay. */
        if (count_levels(xml) > 1)
                s.level_delay = (count_levels(xml) - 1) * (longest_timeout + s.priority_delay);
        return s;
}

/* The transition that Pacemaker is executing has the delay of each fence. */
static Preference ask_scheduler(void) {
        static const char attribute[] = "CRM_meta_priority_fencing_delay=\"";
        _cleanup_(subprocess_done) Subprocess scheduler = { "crm_simulate",
                (const char *const[]){
                        "crm_simulate", "--live-check", "--quiet", "--save-graph=/dev/stdout", NULL },
                .input = "", .deadline_usec = now_monotonic() + QUERY_USEC, .watch = -1 };

        if (subprocess_run(&scheduler) != 0)
                return PREFERENCE_UNKNOWN;
        for (const char *found = scheduler.output; (found = strstr(found, attribute)); found++)
                if (found[strlen(attribute)] != '0')
                        return PREFERENCE_TARGET;
        return PREFERENCE_NOT_TARGET;
}

static void query_cib(const void *userdata, size_t index, void *result) {
        _cleanup_(subprocess_done) Subprocess cibadmin = { "cibadmin",
                (const char *const[]){ "cibadmin", "--query", "--xpath", xpath, NULL }, .input = "",
                .deadline_usec = now_monotonic() + QUERY_USEC, .watch = -1 };
        RaceSettings *settings = result;

        if (subprocess_run(&cibadmin) != 0)
                return;
        *settings = race_settings_parse(cibadmin.output);
        if (settings->priority_delay > 0)
                settings->preference = ask_scheduler();
}

/* In a child, so that no fault of this query can cost the fence. */
RaceSettings race_settings_read(void) {
        const ChildCall call = { query_cib, .result_size = sizeof(RaceSettings),
                .deadline_usec = now_monotonic() + 2 * QUERY_USEC + USEC_PER_SEC };
        RaceSettings settings = {};

        if (child_call(&call, &settings) >= 0 && settings.are_known)
                return settings;
        log_debug("Cannot read the cluster's delays with cibadmin, assuming long ones");
        return RACE_SETTINGS_ASSUMED;
}
