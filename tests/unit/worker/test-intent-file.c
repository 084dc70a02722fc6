/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "basic/names.h"
#include "gate/start-lock.h"
#include "intent-file.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "scratch.h"

#define WEB1 "00000000-0000-4000-8000-000000000001"
#define WEB2 "00000000-0000-4000-8000-000000000002"
#define URI  "qemu:///system"

/* A test lets time pass, because a machine that has just booted has no past to date a record back to. */
static time_t passed_sec;

int real_clock(clockid_t clock, struct timespec *ret) __asm__("__real_clock_gettime");
int advanced_clock(clockid_t clock, struct timespec *ret) __asm__("__wrap_clock_gettime");

int advanced_clock(clockid_t clock, struct timespec *ret) {
        int r = real_clock(clock, ret);

        if (clock == CLOCK_BOOTTIME)
                ret->tv_sec += passed_sec;
        return r;
}

static void pass_more_than(uint64_t usec) {
        passed_sec += (time_t) (usec / USEC_PER_SEC) + 1;
}

static void set_up(void) {
        scratch_set_up();
        scratch_relocate(DIR_INTENTS, "orders");
}

TestSuite(intent_file, .init = set_up, .fini = scratch_tear_down, .timeout = 60);

static IntentFile open_file(const char *uuid) {
        IntentFile f;

        cr_assert_eq(intent_open(uuid, &f), 0);
        cr_assert_geq(f.fd, 0);
        return f;
}

static FenceRequest request(const char *uuid, const char *name) {
        FenceRequest o = { .id = { 7 }, .action = ACTION_OFF };

        (void) snprintf(o.uuid, sizeof(o.uuid), "%s", uuid);
        (void) snprintf(o.name, sizeof(o.name), "%s", name);
        return o;
}

static void die(const char *uuid, const char *name) {
        IntentFile f = open_file(uuid);
        const FenceRequest o = request(uuid, name);

        intent_record_termination(&f, URI, &o, "pidfd", INTENT_COMPLETED);
        intent_close(&f);
}

Test(intent_file, records_the_progress_of_an_operation) {
        IntentFile f = open_file(WEB1);

        cr_expect_eq(f.content.phase, INTENT_NONE);
        f.content.phase = INTENT_KILL;
        f.content.request = request(WEB1, "web1");
        f.content.run = (DomainInstance){ 42, 4242 };
        intent_save(&f);
        intent_keep_xml(&f, strdup("<domain/>"));
        intent_close(&f);

        f = open_file(WEB1);
        cr_expect_eq(f.content.phase, INTENT_KILL);
        cr_expect_eq(f.content.run.pid, 42);
        cr_expect_str_eq(f.content.request.name, "web1");
        cr_expect_str_eq(f.xml, "<domain/>");
        intent_remove_xml(&f);
        intent_close(&f);

        f = open_file(WEB1);
        cr_expect_eq(f.content.phase, INTENT_KILL);
        cr_expect_null(f.xml);
        intent_close(&f);
}

/* A lock belongs to an open file, so one process can compete with itself. */
Test(intent_file, lets_one_worker_at_a_time_have_a_domain) {
        IntentFile f = open_file(WEB1), other;

        cr_expect_lt(intent_open(WEB1, &other), 0);
        intent_close(&other);
        cr_expect_eq(intent_open(WEB2, &other), 0);
        intent_close(&other);
        intent_close(&f);
        cr_expect_eq(intent_open(WEB1, &other), 0);
        intent_close(&other);
}

Test(intent_file, finds_a_domain_that_was_killed_by_name_and_uuid) {
        IntentFile f;
        IntentRecord b;

        die(WEB1, "web1");
        cr_expect(intent_find_killed(URI, "web1", &b));
        cr_expect_str_eq(b.request.uuid, WEB1);
        cr_expect(intent_find_killed(URI, WEB1, &b));
        cr_expect_not(intent_find_killed(URI, "web2", &b));
        cr_expect_not(intent_find_killed(URI, WEB2, &b));
        cr_expect_not(intent_find_killed("lxc:///", "web1", &b), "another hypervisor");

        f = open_file(WEB1);
        f.content.started = true;
        intent_save(&f);
        intent_close(&f);
        cr_expect_not(intent_find_killed(URI, "web1", &b), "it was started again");

        die(WEB1, "web1");
        cr_assert_eq(unlink(scratch_path("orders/" WEB1 UNDELIVERED_SUFFIX)), 0);
        cr_expect_not(intent_find_killed(URI, "web1", &b), "the reply was delivered");
        f = open_file(WEB1);
        f.content.only_here = true;
        intent_save(&f);
        intent_close(&f);
        cr_expect(intent_find_killed(URI, "web1", &b), "but nobody else can start it");

        die(WEB1, "web1");
        f = open_file(WEB1);
        f.content.only_here = false;
        intent_save(&f);
        pass_more_than(INTENT_UNDELIVERED_USEC);
        cr_expect_not(intent_find_killed(URI, "web1", &b),
                "too long ago: it may have been started on another host");
        f.content.only_here = true;
        intent_save(&f);
        cr_expect(intent_find_killed(URI, "web1", &b), "but not this one");
        intent_close(&f);
        pass_more_than(REPEAT_USEC);
        cr_expect_not(intent_find_killed(URI, "web1", &b), "too long ago for all");
}

Test(intent_file, finds_a_domain_that_is_being_killed) {
        IntentFile f;
        IntentRecord b;

        die(WEB1, "web1");
        f = open_file(WEB1);
        f.content.dead_usec = 0;
        f.content.phase = INTENT_KILL;
        intent_save(&f);
        cr_expect(intent_find_killed(URI, "web1", &b), "others see it while we hold it");
        cr_expect_not(intent_was_killed(&b, URI));
        f.content.phase = INTENT_COMPLETED;
        intent_save(&f);
        intent_close(&f);
        cr_expect_not(intent_find_killed(URI, "web1", &b), "that kill failed");
}

Test(intent_file, recognizes_a_repeated_request_in_any_domain_state) {
        FenceRequest asked = request(WEB1, "web1"), other = asked;
        IntentFile f = open_file(WEB1);

        memset(asked.idempotency_key, 1, sizeof(asked.idempotency_key));
        intent_record_termination(&f, URI, &asked, "pidfd", INTENT_START);
        f.content.started = true;
        cr_expect(intent_is_repeated(&f.content, URI, &asked));
        cr_expect_not(intent_is_repeated(&f.content, "lxc:///", &asked));
        cr_expect_not(intent_is_repeated(&f.content, URI, &other));
        pass_more_than(REPEAT_USEC);
        cr_expect_not(intent_is_repeated(&f.content, URI, &asked), "too long ago");
        intent_close(&f);
}

Test(intent_file, ignores_a_corrupt_file_or_another_version) {
        static const char *const texts[] = { "", "fence-virt 1", "fence-virt 2", "fence-virt 3",
                "fence-virt 4" };
        char bytes[sizeof(IntentRecord)];

        scratch_mkdir("orders");
        for (size_t i = 0; i < ELEMENTSOF(texts); i++) {
                memset(bytes, 'x', sizeof(bytes));
                memcpy(bytes, texts[i], strlen(texts[i]) + 1);
                scratch_write("orders/" WEB1, bytes, sizeof(bytes) - i, 0600);
                IntentFile f = open_file(WEB1);
                cr_expect_eq(f.content.phase, INTENT_NONE, "%s", texts[i]);
                cr_expect_eq(f.content.dead_usec, 0);
                intent_close(&f);
        }
        scratch_write("orders/" WEB1, bytes, sizeof(bytes), 0600);
        IntentFile f = open_file(WEB1);
        cr_expect_eq(f.content.phase, INTENT_NONE, "its strings are unterminated");
        intent_close(&f);
}

static bool count(const char *uuid, void *userdata) {
        ++*(unsigned *) userdata;
        return true;
}

Test(intent_file, removes_expired_files) {
        IntentFile f;
        unsigned n = 0;

        die(WEB1, "web1"); /* its reply can still be repeated */
        f = open_file(WEB2); /* has no operation */
        intent_close(&f);
        f = open_file("00000000-0000-4000-8000-000000000003");
        intent_close(&f);
        cr_expect(intent_each(count, &n));
        cr_expect_eq(n, 2);
}

static void grow_old(const char *path, time_t sec) {
        struct timespec times[2] = {};

        (void) clock_gettime(CLOCK_REALTIME, &times[1]);
        times[0] = times[1];
        times[1].tv_sec -= sec;
        cr_assert_eq(utimensat(AT_FDCWD, path, times, 0), 0);
}

Test(intent_file, a_start_lock_expires) {
        IntentFile f = open_file(WEB1);

        cr_expect_not(start_lock_is_held(WEB1));
        cr_expect_eq(start_lock_take(f.uuid), 0);
        intent_close(&f);
        f = open_file(WEB2); /* removes expired files */
        intent_close(&f);
        cr_expect(start_lock_is_held(WEB1));
        cr_expect_not(start_lock_is_held(WEB2));
        grow_old(scratch_path("orders/" WEB1 START_LOCK_SUFFIX), START_LOCK_USEC / USEC_PER_SEC);
        cr_expect(start_lock_is_held(WEB1), "a step of the clock changes nothing");
        pass_more_than(START_LOCK_USEC);
        cr_expect_not(start_lock_is_held(WEB1));
        scratch_write_text("orders/" WEB1 START_LOCK_SUFFIX, "");
        cr_expect(start_lock_is_held(WEB1), "an empty file, as on a full /run");
        grow_old(scratch_path("orders/" WEB1 START_LOCK_SUFFIX), START_LOCK_USEC / USEC_PER_SEC);
        cr_expect_not(start_lock_is_held(WEB1));
        f = open_file(WEB1);
        cr_expect_eq(start_lock_take(f.uuid), 0, "a new one");
        cr_expect(start_lock_is_held(WEB1));
        start_lock_remove(f.uuid, UINT64_MAX);
        cr_expect_not(start_lock_is_held(WEB1));
        intent_close(&f);
}

Test(intent_file, works_without_a_directory) {
        IntentFile f;

        scratch_relocate(DIR_INTENTS, "none/orders");
        cr_expect_eq(intent_open(WEB1, &f), 0);
        cr_expect_lt(f.fd, 0);
        intent_save(&f);
        cr_expect_lt(start_lock_take(f.uuid), 0);
        intent_keep_xml(&f, strdup("<domain/>"));
        cr_expect_str_eq(f.xml, "<domain/>");
        intent_close(&f);
}
