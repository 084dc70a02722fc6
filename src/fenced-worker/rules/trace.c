/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "rules/trace.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>

static const char *const booleans[] = { "no", "yes" };
static const char *const methods[] = {
        [PROOF_UNAVAILABLE] = "unavailable", [PROOF_BY_PIDFD] = "pidfd", [PROOF_BY_STATE] = "state"
};
const char *const source_names[_SOURCE_MAX] = { [SOURCE_NONE] = "none",
        [SOURCE_LIBVIRT] = "libvirt",
        [SOURCE_JOB] = "job",
        [SOURCE_MONITOR] = "monitor",
        [SOURCE_LAST_JOB] = "last-job",
        [SOURCE_IMAGE] = "image",
        [SOURCE_PERSISTENCE] = "persistence",
        [SOURCE_DAEMON] = "daemon",
        [SOURCE_DEFINITION] = "definition",
        [SOURCE_STATUS] = "status",
        [SOURCE_IMAGE_FILE] = "image-file",
        [SOURCE_LOG] = "log",
        [SOURCE_PID_FILE] = "pid-file",
        [SOURCE_PROCESSES] = "processes",
        [SOURCE_TARGET] = "target",
        [SOURCE_EXIT] = "exit",
        [SOURCE_COROSYNC] = "corosync",
        [SOURCE_MARKERS] = "markers",
        [SOURCE_STARTS] = "starts",
        [SOURCE_INTENT] = "intent",
        [SOURCE_STORAGE] = "storage",
        [SOURCE_WRITES] = "writes" };
static const char *const presences[_PRESENCE_MAX] = {
        [PRESENCE_UNKNOWN] = "unknown", [PRESENCE_NO] = "no", [PRESENCE_YES] = "yes"
};
static const char *const lookups[_LOOKUP_MAX] = { [LOOKUP_UNANSWERED] = "unanswered",
        [LOOKUP_ERROR] = "error",
        [LOOKUP_FOUND] = "found",
        [LOOKUP_NOT_FOUND] = "not-found",
        [LOOKUP_AMBIGUOUS] = "ambiguous",
        [LOOKUP_UUID_AS_NAME] = "uuid-as-name" };
static const char *const conditions[_CONDITION_MAX] = { [CONDITION_UNKNOWN] = "unknown",
        [CONDITION_SHUT_OFF] = "shut-off",
        [CONDITION_SHUT_OFF_MIGRATED] = "shut-off-migrated",
        [CONDITION_SHUT_OFF_SAVED] = "shut-off-saved",
        [CONDITION_RUNNING] = "running",
        [CONDITION_RUNNING_CANCELLED] = "running-cancelled",
        [CONDITION_RUNNING_POST_COPY] = "running-post-copy",
        [CONDITION_RUNNING_POST_COPY_FAILED] = "running-post-copy-failed",
        [CONDITION_RUNNING_OTHER] = "running-other",
        [CONDITION_PAUSED] = "paused",
        [CONDITION_PAUSED_STARTING] = "paused-starting",
        [CONDITION_PAUSED_SAVE] = "paused-save",
        [CONDITION_PAUSED_MIGRATION] = "paused-migration",
        [CONDITION_PAUSED_POST_COPY] = "paused-post-copy",
        [CONDITION_PAUSED_POST_COPY_FAILED] = "paused-post-copy-failed",
        [CONDITION_PAUSED_OTHER] = "paused-other",
        [CONDITION_HALTED] = "halted",
        [CONDITION_ACTIVE_OTHER] = "active-other" };
static const char *const jobs[_MIGRATION_JOB_MAX] = { [MIGRATION_JOB_UNKNOWN] = "unknown",
        [MIGRATION_JOB_NONE] = "none",
        [MIGRATION_JOB_IN] = "in",
        [MIGRATION_JOB_OUT] = "out",
        [MIGRATION_JOB_ENDED] = "ended" };
static const char *const activities[_ACTIVITY_MAX] = { [ACTIVITY_UNKNOWN] = "unknown",
        [ACTIVITY_MIGRATION] = "migration",
        [ACTIVITY_SAVE] = "save",
        [ACTIVITY_START] = "start",
        [ACTIVITY_QUIET] = "quiet" };
static const char *const status_jobs[_STATUS_JOB_MAX] = { [STATUS_JOB_UNKNOWN] = "unknown",
        [STATUS_JOB_UNCONFIRMED] = "unconfirmed",
        [STATUS_JOB_OTHER] = "other",
        [STATUS_JOB_SNAPSHOT] = "snapshot",
        [STATUS_JOB_IN] = "in",
        [STATUS_JOB_OUT] = "out",
        [STATUS_JOB_SENT] = "sent" };
static const char *const log_ends[_LOG_END_MAX] = { [LOG_END_UNKNOWN] = "unknown",
        [LOG_END_HERE] = "here",
        [LOG_END_ARRIVAL] = "arrival",
        [LOG_END_MIGRATION] = "migration",
        [LOG_END_DEPARTED] = "departed" };
static const char *const emulators[_EMULATOR_MAX] = { [EMULATOR_UNKNOWN] = "unknown",
        [EMULATOR_EXITED] = "exited",
        [EMULATOR_PREPARING] = "preparing",
        [EMULATOR_BOOTED] = "booted",
        [EMULATOR_INCOMING] = "incoming" };
static const char *const processes[_PROCESSES_MAX] = { [PROCESSES_UNKNOWN] = "unknown",
        [PROCESSES_NONE] = "none",
        [PROCESSES_RUNNING] = "running",
        [PROCESSES_EXITING] = "exiting" };
static const char *const writes[N_WRITES] = {
        [WRITES_UNKNOWN] = "unknown", [WRITES_PENDING] = "pending", [WRITES_ENDED] = "ended"
};
static const char *const targets[_TARGET_STATE_MAX] = { [TARGET_UNIDENTIFIED] = "unidentified",
        [TARGET_ALIVE] = "alive",
        [TARGET_EXITED] = "exited",
        [TARGET_GONE] = "gone" };
static const char *const markers[] = { [MIGRATION_UNKNOWN] = "unknown",
        [MIGRATION_OTHER_HOST] = "other-host",
        [MIGRATION_SPLIT_BRAIN] = "split-brain",
        [MIGRATION_STOPPED_HERE] = "stopped-here" };
static const char *const operations[_LAST_OPERATION_MAX] = { [LAST_OPERATION_NONE] = "none",
        [LAST_OPERATION_UNFINISHED] = "unfinished",
        [LAST_OPERATION_KILL] = "kill",
        [LAST_OPERATION_LOCAL_KILL] = "local-kill" };
static const char *const last_instances[_LAST_INSTANCE_MAX] = { [LAST_INSTANCE_UNKNOWN] = "unknown",
        [LAST_INSTANCE_KILLED] = "killed",
        [LAST_INSTANCE_KEPT] = "kept",
        [LAST_INSTANCE_KEPT_LOCAL] = "kept-local" };
static const char *const outcomes[_OUTCOME_MAX] = { [OUTCOME_FAILED] = "failed",
        [OUTCOME_REFUSED] = "refused",
        [OUTCOME_DONE] = "done",
        [OUTCOME_NEEDLESS] = "needless",
        [OUTCOME_STUCK] = "stuck",
        [OUTCOME_EARLY] = "early",
        [OUTCOME_EXITED] = "exited",
        [OUTCOME_UNPROVEN] = "unproven" };
static const char *const stages[_KILL_STAGE_MAX] = { [KILL_ORDERED] = "ordered",
        [KILL_QUIET] = "quiet",
        [KILL_EXAMINING] = "examining",
        [KILL_AFTER_BEGIN] = "after-begin",
        [KILL_AFTER_QUIET_BEGIN] = "after-quiet-begin",
        [KILL_AFTER_ABORT] = "after-abort",
        [KILL_AFTER_DESTROY] = "after-destroy",
        [KILL_AFTER_AWAIT_STOP] = "after-await-stop",
        [KILL_AFTER_SIGNAL] = "after-signal",
        [KILL_NOTING] = "noting",
        [KILL_AFTER_NOTE] = "after-note",
        [KILL_CLEARING] = "clearing",
        [KILL_AFTER_GRANT] = "after-grant",
        [KILL_AFTER_SET_ASIDE] = "after-set-aside",
        [KILL_CONFIRMING] = "confirming",
        [KILL_CONFIRMING_REMOVAL] = "confirming-removal" };
static const char *const doubts[_DOUBT_MAX] = {
        [DOUBT_NONE] = "none", [DOUBT_UNDECIDED] = "undecided", [DOUBT_SPLIT_BRAIN] = "split-brain"
};
static const char *const origins[_ORIGIN_MAX] = {
        [ORIGIN_UNKNOWN] = "unknown", [ORIGIN_BOOT] = "boot", [ORIGIN_INCOMING] = "incoming"
};
static const char *const aborts[_ABORT_MAX] = { [ABORT_NONE] = "none",
        [ABORT_ACCEPTED] = "accepted",
        [ABORT_EARLY] = "early",
        [ABORT_STUCK] = "stuck" };
static const char *const findings[_FINDING_MAX] = { [FINDING_NONE] = "none",
        [FINDING_TERMINATED] = "terminated",
        [FINDING_ALREADY_OFF] = "already-off",
        [FINDING_ALREADY_FENCED] = "already-fenced",
        [FINDING_SUPERSEDED] = "superseded" };
static const char *const proofs[_PROOF_MAX] = { [PROOF_NONE] = "none",
        [PROOF_PIDFD] = "pidfd",
        [PROOF_SIGNAL] = "signal",
        [PROOF_STATE] = "state",
        [PROOF_NO_PROCESS] = "no-process" };
static const char *const steps[_STEP_KIND_MAX] = { [STEP_FAIL] = "fail",
        [STEP_FAIL_ELSEWHERE] = "fail-elsewhere",
        [STEP_FAIL_UNDEFINED] = "fail-undefined",
        [STEP_SUCCEED] = "succeed",
        [STEP_NEED_LIBVIRT] = "need-libvirt",
        [STEP_WAIT] = "wait",
        [STEP_AWAIT_STOP] = "await-stop",
        [STEP_AWAIT_STOP_BRIEFLY] = "await-stop-briefly",
        [STEP_GRANT] = "grant",
        [STEP_BEGIN] = "begin",
        [STEP_ABORT] = "abort",
        [STEP_DESTROY] = "destroy",
        [STEP_DESTROY_QUIET] = "destroy-quiet",
        [STEP_SIGNAL] = "signal",
        [STEP_SET_ASIDE] = "set-aside",
        [STEP_RECORD_END] = "record-end",
        [STEP_NOTE_FENCE] = "note-fence" };
static const char *const standings[_STANDING_MAX] = { [STANDING_UNKNOWN] = "unknown",
        [STANDING_UNDEFINED] = "undefined",
        [STANDING_RUNNING] = "running",
        [STANDING_STOPPED] = "stopped",
        [STANDING_ELSEWHERE] = "elsewhere",
        [STANDING_OFF] = "off" };

#define PLACE(member) offsetof(RulesInput, member), sizeof(((RulesInput *) NULL)->member)
#define NAMES(array)  array, ELEMENTSOF(array)

const RulesField rules_fields[] = {
        { "method", PLACE(site.method), NAMES(methods) },
        { "only-host", PLACE(site.is_only_host), NAMES(booleans) },
        { "peers", PLACE(site.has_peers), NAMES(booleans) },
        { "one-connection", PLACE(site.has_one_connection), NAMES(booleans) },
        { "observed", PLACE(facts.observed), NAMES(source_names), .is_set = true },
        { "lookup", PLACE(facts.libvirt.lookup), NAMES(lookups) },
        { "condition", PLACE(facts.libvirt.condition), NAMES(conditions) },
        { "job", PLACE(facts.job), NAMES(jobs) },
        { "monitor", PLACE(facts.monitor_answers), NAMES(presences) },
        { "last-job-out", PLACE(facts.last_job_was_out), NAMES(presences) },
        { "image", PLACE(facts.image), NAMES(presences) },
        { "persistent", PLACE(facts.is_persistent), NAMES(presences) },
        { "daemon", PLACE(facts.daemon_answers), NAMES(presences) },
        { "definition", PLACE(facts.definition), NAMES(lookups) },
        { "status", PLACE(facts.status.exists), NAMES(presences) },
        { "activity", PLACE(facts.status.activity), NAMES(activities) },
        { "status-job", PLACE(facts.status.job), NAMES(status_jobs) },
        { "status-running", PLACE(facts.status.is_running), NAMES(booleans) },
        { "status-incoming", PLACE(facts.status.is_incoming), NAMES(booleans) },
        { "destroying", PLACE(facts.status.is_being_destroyed), NAMES(booleans) },
        { "can-signal", PLACE(facts.status.can_signal), NAMES(booleans) },
        { "status-pid", PLACE(facts.status.pid) },
        { "image-file", PLACE(facts.image_file), NAMES(presences) },
        { "log", PLACE(facts.log.end), NAMES(log_ends) },
        { "log-accounted", PLACE(facts.log.is_accounted), NAMES(booleans) },
        { "log-mark", PLACE(facts.log.mark) },
        { "emulator", PLACE(facts.pid_file.emulator), NAMES(emulators) },
        { "later", PLACE(facts.pid_file.is_later), NAMES(booleans) },
        { "restart", PLACE(facts.pid_file.is_restart), NAMES(booleans) },
        { "old-status", PLACE(facts.pid_file.has_old_status), NAMES(booleans) },
        { "pid", PLACE(facts.pid_file.pid) },
        { "processes", PLACE(facts.processes), NAMES(processes) },
        { "target", PLACE(facts.target.state), NAMES(targets) },
        { "target-pid", PLACE(facts.target.pid) },
        { "exit", PLACE(facts.exit), NAMES(processes) },
        { "corosync", PLACE(facts.corosync), NAMES(presences) },
        { "marker", PLACE(facts.markers.state), NAMES(markers) },
        { "hook", PLACE(facts.markers.hook_is_active), NAMES(booleans) },
        { "recent", PLACE(facts.markers.has_stopped_recently), NAMES(booleans) },
        { "stayed", PLACE(facts.markers.has_stayed_here), NAMES(booleans) },
        { "accounted", PLACE(facts.markers.is_accounted), NAMES(booleans) },
        { "start", PLACE(facts.start), NAMES(presences) },
        { "intent", PLACE(facts.intent.operation), NAMES(operations) },
        { "intent-pid", PLACE(facts.intent.recent_pid) },
        { "last-instance", PLACE(facts.intent.last_instance), NAMES(last_instances) },
        { "local", PLACE(facts.has_local_storage), NAMES(booleans) },
        { "writes", PLACE(facts.writes), NAMES(writes) },
        { "events-missing", PLACE(facts.events.are_missing), NAMES(booleans) },
        { "events-unsupported", PLACE(facts.events.are_unsupported), NAMES(booleans) },
        { "stopped", PLACE(facts.events.has_stopped), NAMES(booleans) },
        { "paused", PLACE(facts.events.has_paused), NAMES(booleans) },
        { "sent", PLACE(facts.events.has_sent_memory), NAMES(booleans) },
        { "resumed", PLACE(facts.events.has_resumed_after_sending), NAMES(booleans) },
        { "outcome", PLACE(facts.outcome), NAMES(outcomes) },
        { "granted", PLACE(facts.is_granted), NAMES(booleans) },
        { "stage", PLACE(progress.stage), NAMES(stages) },
        { "doubt", PLACE(progress.doubt), NAMES(doubts) },
        { "origin", PLACE(progress.origin), NAMES(origins) },
        { "abort", PLACE(progress.abort), NAMES(aborts) },
        { "was", PLACE(progress.condition), NAMES(conditions) },
        { "finding", PLACE(progress.finding), NAMES(findings) },
        { "proof", PLACE(progress.proof), NAMES(proofs) },
        { "mark", PLACE(progress.log_mark) },
        { "settling", PLACE(progress.settling_usec) },
        {},
};

uint64_t rules_field_get(const RulesField *field, const RulesInput *input) {
        const uint8_t *place = (const uint8_t *) input + field->offset;
        uint32_t narrow;
        uint64_t wide;

        switch (field->size) {
        case sizeof(narrow):
                memcpy(&narrow, place, sizeof(narrow));
                return narrow;
        case sizeof(wide):
                memcpy(&wide, place, sizeof(wide));
                return wide;
        default:
                assert(field->size == 1);
                return *place;
        }
}

static void append(char *line, size_t size, const char *text) {
        size_t n = strlen(line);

        copy_string_sized(line + n, size - n, text);
}

static void append_value(char *line, size_t size, const RulesField *field, uint64_t value) {
        char number[24];

        (void) snprintf(number, sizeof(number), "%" PRIu64, value);
        append(line, size, value < field->n_values && field->values[value] ? field->values[value] : number);
}

static void append_field(char *line, size_t size, const RulesField *field, uint64_t value) {
        append(line, size, line[0] ? " " : "");
        append(line, size, field->name);
        append(line, size, "=");
        if (!field->is_set) {
                append_value(line, size, field, value);
                return;
        }
        for (uint64_t bit = 0; value > 0; bit++, value >>= 1)
                if (value & 1) {
                        append_value(line, size, field, bit);
                        append(line, size, value > 1 ? "," : "");
                }
}

void rules_line_format(const Site *site, const Facts *facts, const KillProgress *progress,
        const char *result, char ret[static RULES_LINE_SIZE]) {
        static const char arrow[] = " -> ";
        const RulesInput input = { *site, *facts, progress ? *progress : (KillProgress){} };
        /* If the line is too long, the result is kept. */
        size_t size = RULES_LINE_SIZE - strlen(arrow) - strnlen(result, RULES_LINE_SIZE / 2);

        ret[0] = '\0';
        for (const RulesField *field = rules_fields; field->name; field++) {
                uint64_t value = rules_field_get(field, &input);

                if (value > 0 || (progress && field->values == stages))
                        append_field(ret, size, field, value);
        }
        append(ret, RULES_LINE_SIZE, arrow);
        append(ret, RULES_LINE_SIZE, result);
}

const char *step_kind_to_string(StepKind kind) {
        assert(kind < _STEP_KIND_MAX && steps[kind]);
        return steps[kind];
}

const char *standing_to_string(Standing standing) {
        assert(standing < _STANDING_MAX && standings[standing]);
        return standings[standing];
}
