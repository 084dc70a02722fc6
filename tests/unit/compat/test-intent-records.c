/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* A worker must be able to resume what it finds in version 6 of the intent log, in any phase. */

#include "golden-tree.h"

#include "gate/start-lock.h"
#include "intent-file.h"
#include "rules/kill.h"

#define URI       "qemu:///system"
#define XML       "<domain><name>web1</name></domain>\n"
#define DEAD_USEC (SAMPLE_CLOCK_SEC * USEC_PER_SEC)
/* The clock stands still, but a start begins after the kill. */
#define BEGUN_USEC (DEAD_USEC + 1)
#define OLD_QEMU \
        { 4711, 5000000 }

/* How far the operation has come. */
typedef enum Step { STEP_OPENED = 0, STEP_KILLING, STEP_KILLED, STEP_STARTING, STEP_COMPLETED } Step;

typedef struct Sample {
        const char *name;
        Action action;
        Step step;
        /* What the files say */
        IntentPhase phase;
        WorkerResult result;
        DomainInstance run;
        bool has_xml, is_dead, started, was_reboot;
} Sample;

static const Sample samples[] = {
        { "none", ACTION_NULL, STEP_OPENED, INTENT_NONE },
        { "off-kill", ACTION_OFF, STEP_KILLING, INTENT_KILL, .run = OLD_QEMU },
        { "off-killed", ACTION_OFF, STEP_KILLED, INTENT_KILL, .run = OLD_QEMU, .is_dead = true },
        { "off-completed", ACTION_OFF, STEP_COMPLETED, INTENT_COMPLETED, WORKER_OFF_PROVEN, OLD_QEMU,
                .is_dead = true },
        { "off-for-reboot", ACTION_OFF, STEP_KILLING, INTENT_KILL, .run = OLD_QEMU, .was_reboot = true },
        { "reboot-kill", ACTION_REBOOT, STEP_KILLING, INTENT_KILL, .run = OLD_QEMU, .has_xml = true },
        { "reboot-killed", ACTION_REBOOT, STEP_KILLED, INTENT_START, .run = OLD_QEMU, .has_xml = true,
                .is_dead = true },
        { "reboot-start", ACTION_REBOOT, STEP_STARTING, INTENT_START, .run = { 0, BEGUN_USEC },
                .has_xml = true, .is_dead = true },
        { "reboot-completed", ACTION_REBOOT, STEP_COMPLETED, INTENT_COMPLETED, WORKER_REBOOTED,
                { 4712, BEGUN_USEC }, .is_dead = true, .started = true },
        { "on-start", ACTION_ON, STEP_STARTING, INTENT_START, .run = { 0, BEGUN_USEC } },
        { "on-completed", ACTION_ON, STEP_COMPLETED, INTENT_COMPLETED, WORKER_ON, { 4712, BEGUN_USEC },
                .started = true },
};

static void set_up(void) {
        scratch_set_up();
        scratch_relocate(DIR_INTENTS, ".");
}

TestSuite(intents, .init = set_up, .fini = scratch_tear_down);

/* memcpy() keeps the padding zero. */
static void make_request(const Sample *s, FenceRequest *ret) {
        memcpy(ret, &sample_request, sizeof(*ret));
        ret->deadline_usec = 1059000000;
        ret->action = s->action;
        ret->traced = ret->was_reboot = s->was_reboot;
        memcpy(ret->target, "node1", sizeof("node1"));
        memcpy(ret->name, "web1", sizeof("web1"));
        memcpy(ret->backend, "libvirt", sizeof("libvirt"));
        memcpy(ret->group, "web", sizeof("web"));
}

static void make_result(const Sample *s, StoredResult *ret) {
        const StoredResult sample = sample_stored_result();

        memset(ret, 0, sizeof(*ret));
        memcpy(ret, &sample, offsetof(StoredResult, message) + sizeof(sample.message));
        ret->result = s->result;
        ret->power = s->started ? POWER_ON : POWER_OFF;
}

/* Sets the members that off.c, slow-start.c and power.c set, which need libvirt. */
static void operate(const Sample *s, IntentFile *f) {
        IntentRecord *record = &f->content;
        FenceRequest request;

        if (s->step == STEP_OPENED) {
                cr_assert_eq(start_lock_take(f->uuid), 0);
                return;
        }
        make_request(s, &request);
        memset(record, 0, sizeof(*record));
        memcpy(&record->request, &request, sizeof(request));
        COPY_STRING(record->uri, URI);
        COPY_STRING(record->labels, "a b");
        record->phase = s->action == ACTION_ON ? INTENT_START : INTENT_KILL;
        record->only_here = s->action == ACTION_REBOOT;
        record->run.pid = s->run.pid;
        record->run.started_usec = s->run.started_usec;
        record->started = s->started;
        intent_save(f);
        if (s->action == ACTION_REBOOT) {
                char *xml = strdup(XML);

                cr_assert(xml);
                intent_keep_xml(f, xml);
        }
        if (s->step >= STEP_KILLED && s->action != ACTION_ON)
                intent_record_termination(
                        f, URI, &request, "pidfd", s->action == ACTION_REBOOT ? INTENT_START : INTENT_KILL);
        if (s->step == STEP_COMPLETED) {
                intent_remove_xml(f);
                make_result(s, &record->result);
                record->started = s->started;
                record->phase = INTENT_COMPLETED;
                intent_save(f);
        }
}

Test(intents, each_phase_is_written_the_same_way) {
        for (const Sample *s = samples; s < samples + ELEMENTSOF(samples); s++) {
                _cleanup_(intent_close) IntentFile f = INTENT_FILE_CLOSED;

                scratch_relocate(DIR_INTENTS, s->name);
                cr_assert_eq(intent_open(SAMPLE_UUID(1), &f), 0);
                operate(s, &f);
                golden_expect_tree(golden_join("intent-log-6/phases", s->name).text, s->name);
        }
}

static void expect_members(const Sample *s, const IntentRecord *record) {
        FenceRequest request;
        StoredResult result;

        make_request(s, &request);
        make_result(s, &result);
        cr_expect_arr_eq(
                (const char *) &record->request, (const char *) &request, sizeof(request), "%s", s->name);
        cr_expect_eq(fence_request_wish(&record->request), s->was_reboot ? ACTION_REBOOT : s->action, "%s",
                s->name);
        cr_expect(record->run.pid == s->run.pid && record->run.started_usec == s->run.started_usec, "%s",
                s->name);
        cr_expect(record->started == s->started && record->only_here == (s->action == ACTION_REBOOT), "%s",
                s->name);
        cr_expect_eq(record->dead_usec, s->is_dead ? DEAD_USEC : 0, "%s", s->name);
        cr_expect_str_eq(record->labels, "a b");
        cr_expect_str_eq(record->proof, s->is_dead ? "pidfd" : "");
        if (s->is_dead)
                cr_expect_arr_eq(record->dead_request_id, request.id, sizeof(request.id), "%s", s->name);
        if (s->phase == INTENT_COMPLETED)
                cr_expect_arr_eq((const char *) &record->result, (const char *) &result, sizeof(result),
                        "%s", s->name);
}

Test(intents, each_phase_keeps_its_meaning) {
        for (const Sample *s = samples; s < samples + ELEMENTSOF(samples); s++) {
                _cleanup_(intent_close) IntentFile f = INTENT_FILE_CLOSED;
                bool is_unfinished = s->phase == INTENT_KILL || s->phase == INTENT_START,
                     was_killed = s->is_dead && !s->started;

                golden_install_tree(golden_join("intent-log-6/phases", s->name).text, s->name);
                scratch_relocate(DIR_INTENTS, s->name);
                cr_assert_eq(intent_open(SAMPLE_UUID(1), &f), 0);
                cr_expect_eq(f.content.phase, s->phase, "%s", s->name);
                if (s->phase != INTENT_NONE)
                        expect_members(s, &f.content);
                cr_expect_str_eq(f.xml ?: "", s->has_xml ? XML : "", "%s", s->name);

                cr_expect_eq(intent_is_unfinished(&f.content, URI), is_unfinished, "%s", s->name);
                cr_expect_eq(
                        intent_is_repeated(&f.content, URI, &sample_request), s->is_dead, "%s", s->name);
                cr_expect_eq(intent_was_killed(&f.content, URI), was_killed, "%s", s->name);
                cr_expect_eq(intent_find_killed(URI, "web1", &(IntentRecord){}), is_unfinished || was_killed,
                        "%s", s->name);
                cr_expect_eq(intent_log_is_killing_for(SAMPLE_UUID(1), &sample_request),
                        s->phase == INTENT_KILL, "%s", s->name);

                cr_expect_eq(f.content.undelivered, s->is_dead, "%s", s->name);
                cr_expect(!f.content.was_transient && f.content.has_local_disks == 0, "%s", s->name);
                cr_expect_eq(start_lock_is_held(SAMPLE_UUID(1)), s->phase == INTENT_NONE, "%s", s->name);
        }
}

Test(intents, a_reply_was_delivered_once_its_marker_is_gone) {
        _cleanup_(intent_close) IntentFile f = INTENT_FILE_CLOSED;

        golden_install("intent-log-6/phases/off-completed/" SAMPLE_UUID(1), SAMPLE_UUID(1));
        cr_assert_eq(intent_open(SAMPLE_UUID(1), &f), 0);
        cr_expect_eq(f.content.phase, INTENT_COMPLETED);
        cr_expect(!f.content.undelivered && !intent_was_killed(&f.content, URI));
}

/* The progress of a kill, and what is known of the target. */
static const struct {
        const char *name;
        KillProgress progress;
        IntentPhase phase;
        bool was_transient;
        Presence has_local_disks;
} additions[] = {
        { "kill-ordered", { KILL_ORDERED, DOUBT_NONE, ORIGIN_UNKNOWN }, INTENT_KILL },
        { "kill-quiet", { KILL_QUIET, DOUBT_NONE, ORIGIN_BOOT }, INTENT_KILL, true, PRESENCE_YES },
        { "kill-undecided", { KILL_ORDERED, DOUBT_UNDECIDED, ORIGIN_INCOMING }, INTENT_KILL },
        { "kill-split-brain", { KILL_ORDERED, DOUBT_SPLIT_BRAIN, ORIGIN_BOOT }, INTENT_KILL },
        { "start-local", .phase = INTENT_START, .has_local_disks = PRESENCE_YES },
        { "start-shared", .phase = INTENT_START, .was_transient = true, .has_local_disks = PRESENCE_NO },
};

Test(intents, the_progress_and_the_target_keep_their_meaning) {
        for (size_t i = 0; i < ELEMENTSOF(additions); i++) {
                _cleanup_(intent_close) IntentFile f = INTENT_FILE_CLOSED;
                const KillProgress *want = &additions[i].progress;
                const char *name = additions[i].name;

                golden_install(golden_join("intent-log-6/progress", name).text, SAMPLE_UUID(1));
                cr_assert_eq(intent_open(SAMPLE_UUID(1), &f), 0);
                const KillProgress progress = kill_progress_resume(f.content.progress);
                cr_expect(f.content.phase == additions[i].phase && intent_is_unfinished(&f.content, URI),
                        "%s", name);
                cr_expect(progress.stage == want->stage && progress.doubt == want->doubt &&
                                  progress.origin == want->origin,
                        "%s", name);
                cr_expect(f.content.was_transient == additions[i].was_transient &&
                                  f.content.has_local_disks == additions[i].has_local_disks,
                        "%s", name);
                cr_expect(
                        f.content.request.action == ACTION_REBOOT && f.content.run.pid == 4711, "%s", name);
        }
}

Test(intents, a_reply_keeps_its_time) {
        _cleanup_(intent_close) IntentFile f = INTENT_FILE_CLOSED;

        golden_install("intent-log-6/phases/off-completed/" SAMPLE_UUID(1), SAMPLE_UUID(1));
        cr_assert_eq(intent_open(SAMPLE_UUID(1), &f), 0);
        cr_expect_eq(intent_reply_time(&f), DEAD_USEC, "without the time of a reply");
        golden_install_tree("intent-log-6/replied", ".");
        cr_expect_eq(intent_reply_time(&f), DEAD_USEC + 2 * USEC_PER_SEC);
}

Test(intents, those_of_the_installed_programs_are_read) {
        _cleanup_(intent_close) IntentFile f = INTENT_FILE_CLOSED;
        IntentRecord reboot;

        golden_install_tree("intent-log-6/site", ".");
        intent_log_peek(SAMPLE_UUID(1), &reboot);
        cr_expect(reboot.phase == INTENT_COMPLETED && reboot.result.result == WORKER_REBOOTED &&
                  reboot.started);
        cr_expect(reboot.request.action == ACTION_REBOOT && reboot.request.wants_early_reply);
        cr_expect(reboot.run.pid > 0 && reboot.run.started_usec > reboot.dead_usec);
        cr_expect_eq(reboot.has_local_disks, PRESENCE_YES);
        cr_expect_str_eq(reboot.uri, URI);
        cr_expect_str_eq(reboot.request.requester.key, "default");

        cr_assert_eq(intent_open(SAMPLE_UUID(2), &f), 0);
        cr_expect(f.content.phase == INTENT_COMPLETED && f.content.result.result == WORKER_OFF_PROVEN);
        cr_expect_str_eq(f.content.request.name, "web2");
        cr_expect_str_eq(f.content.proof, "pidfd");
        cr_expect_str_eq(f.content.result.proof, "pidfd");
        cr_expect(!f.content.undelivered && !f.content.request.wants_early_reply);
        cr_expect_gt(intent_reply_time(&f), f.content.dead_usec);
}

Test(intents, an_undelivered_reply_counts_from_the_last_attempt_to_send_it) {
        IntentRecord record;

        golden_install_tree("intent-log-6/phases/off-completed", ".");
        intent_log_peek(SAMPLE_UUID(1), &record);
        record.only_here = false;
        record.dead_usec = DEAD_USEC - INTENT_UNDELIVERED_USEC - 1;
        cr_expect_not(intent_was_killed(&record, URI), "the marker is empty until the first attempt");
        golden_install_tree("intent-log-6/undelivered", ".");
        cr_expect(intent_was_killed(&record, URI));
}

Test(intents, an_undelivered_reply_is_renewed_the_same_way) {
        scratch_write_text(SAMPLE_UUID(1) UNDELIVERED_SUFFIX, "");
        intent_renew_undelivered(SAMPLE_UUID(1));
        golden_expect_tree("intent-log-6/undelivered", ".");
}
