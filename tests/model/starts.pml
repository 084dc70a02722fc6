/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The restart of a reboot against an off request: src/fenced-worker/jobs/{power,absence,slow-start}.c, src/fenced-gate/{start,open}.c,
 * src/hook/start-gate.c and src/shared/gate/held-start.c. Each access to a file or to libvirt is a step of its own.
 *
 * This host runs the guest, and has accepted a reboot. An off request follows at any time, or never. It reaches this host as an operation or as
 * an absence proof, or kills an instance that a client has started on the peer. start-lock.pml has the lock itself.
 *
 * Checked: no start of the reboot outlives a successful off; off spares a client's later start; without an off, the guest comes back.
 *
 * Not checked: a restart is lost if the host boots before fenced-gate has stored it. The host does not boot within held_store(), which could
 * bring back a cancelled restart. The off request waits for a worker's start instead of ending it.
 *
 * At most FAULTS lost workers, restarts of the executor, periods in which the peer is silent, failed starts and boots. Each MUTANT_* removes
 * one rule. */

mtype = {
        OFF, IN_HOOK, NOTED, CHECKED, ADMITTED, RUNNING, /* the domain; libvirt does not answer for it between the first and the last */
        WORKER, GATE, CLIENT, /* who has started it */
        IDLE, KILL, START, /* IntentPhase */
        BEGIN, RECORDED, KILLED, ASKING, STARTING, HOLDING, ENDING, DONE, /* the reboot's worker */
        STORING, STORED, LOOKED_UP, PERMITTED, /* fenced-gate, with IDLE and STARTING */
        RECEIVED, LOCKED, CANCELLED, FOUND_ALIVE, PROVING, PROOF_CANCELLED, PROOF_CHECKED, SUCCEEDED /* the off request, with IDLE and DONE */
}

mtype domain = RUNNING, starter;
mtype phase = IDLE, worker = BEGIN, gate = IDLE, off = IDLE;
bit started; /* IntentRecord.started */
bit held_in_run, held_on_disk, made_up, gate_has_seen;
bit executor_waits = 1, silent;

bit died_after_off, born_after_off, started_in_proof;
bit runs_on_peer, peer_was_started, peer_has_record, record_is_pending;

bit was_killed, came_back, is_excused, client_has_started;
byte faults;

#define HELD            (held_in_run || held_on_disk)
#define LIBVIRT_ANSWERS (domain == OFF || domain == RUNNING)
#define INTENT_IS_FREE  (phase == IDLE && (worker == BEGIN || worker == DONE) && (off == IDLE || off == RECEIVED || off == SUCCEEDED || off == DONE))
#define MAY_FAIL        (faults < FAULTS)

#ifdef MUTANT_EARLIER_START_SPARED
#define IS_LATER born_after_off
#else
#define IS_LATER (born_after_off && !(started && starter == WORKER) && !made_up)
#endif

#ifdef MUTANT_DEATH_SUFFICES
#define OUTLIVES_OFF false
#else
#define OUTLIVES_OFF (started || made_up)
#endif

#ifdef MUTANT_SUCCESSOR_TAKES_IT_FOR_OFF
#define FINDS_IT_RUNNING false
#else
#define FINDS_IT_RUNNING (domain == RUNNING)
#endif

inline held_remove() {
        held_in_run = 0; held_on_disk = 0
}

inline begin_start(who) {
        domain = IN_HOOK; starter = who
}

inline note_start() {
#ifdef MUTANT_NOTE_STAYS
        made_up = made_up || starter == GATE
#else
        made_up = starter == GATE
#endif
}

inline check_held(next) {
#ifdef MUTANT_HOOK_IGNORES_CANCELLATION
        domain = next
#else
        domain = (starter == GATE && !HELD -> OFF : next)
#endif
}

inline postpone() {
#ifdef MUTANT_ONE_ATTEMPT
        held_remove();
#endif
        gate = IDLE
}

active proctype host() {
        do
        :: off == SUCCEEDED && domain == RUNNING && starter != CLIENT -> assert(false)

        /* The worker of the reboot */
#ifdef MUTANT_KILL_UNRECORDED
        :: d_step { worker == BEGIN && INTENT_IS_FREE -> worker = (domain == RUNNING && !starter -> RECORDED : DONE) }
#else
        :: d_step { worker == BEGIN && INTENT_IS_FREE ->
                if
                :: domain == RUNNING && !starter -> phase = KILL; worker = RECORDED
                :: else -> worker = DONE
                fi }
#endif
        :: d_step { worker == RECORDED -> domain = OFF; was_killed = 1; worker = KILLED }
        :: d_step { worker == KILLED -> phase = START; died_after_off = off != IDLE; worker = ASKING }
        :: d_step { worker == ASKING && domain == RUNNING && executor_waits && !silent -> started = 1; worker = ENDING }
        :: d_step { worker == ASKING && domain == OFF && executor_waits && !silent -> begin_start(WORKER); worker = STARTING }
        :: d_step { worker == ASKING && (!executor_waits || silent) && LIBVIRT_ANSWERS ->
                started = FINDS_IT_RUNNING; worker = (started -> ENDING : HOLDING) }
        :: d_step { worker == STARTING && LIBVIRT_ANSWERS -> started = domain == RUNNING; worker = (started -> ENDING : HOLDING) }
        :: d_step { worker == HOLDING ->
#ifndef MUTANT_RESTART_NOT_HELD
                held_in_run = 1;
#endif
                worker = ENDING }
        :: d_step { worker == ENDING -> phase = IDLE; worker = DONE }

        /* libvirt and the hook */
#ifdef MUTANT_NOTE_AFTER_CHECK
        :: d_step { domain == IN_HOOK -> check_held(CHECKED) }
        :: d_step { domain == CHECKED -> note_start(); domain = ADMITTED }
#else
        :: d_step { domain == IN_HOOK -> note_start(); domain = NOTED }
        :: d_step { domain == NOTED -> check_held(ADMITTED) }
#endif
        :: d_step { domain == ADMITTED ->
                assert(!runs_on_peer);
                domain = RUNNING; came_back = 1; born_after_off = off != IDLE;
                if
                :: !made_up -> held_remove()
                :: else
                fi;
                started_in_proof = off == PROVING || off == PROOF_CANCELLED || off == PROOF_CHECKED }

        /* fence-virt-start.service */
        :: d_step { gate == IDLE && held_in_run && !gate_has_seen -> gate_has_seen = 1; gate = STORING }
        :: d_step { gate == STORING ->
#ifndef MUTANT_RESTART_NOT_STORED
                held_on_disk = 1;
#endif
                gate = STORED }
        :: d_step { gate == STORED ->
#ifndef MUTANT_STORE_UNCHECKED
                held_on_disk = held_on_disk && held_in_run;
#endif
                gate = IDLE }
        :: d_step { gate == IDLE && HELD && gate_has_seen && phase == IDLE && LIBVIRT_ANSWERS ->
                if
                :: domain == RUNNING || (!silent && runs_on_peer) -> held_remove()
                :: domain == OFF && silent -> postpone()
                :: else -> gate = LOOKED_UP
                fi }
        /* The reply to the lock carries the peer's report. */
        :: d_step { gate == LOOKED_UP ->
                record_is_pending = record_is_pending || (!silent && peer_has_record);
                if
                :: silent || runs_on_peer -> postpone()
#ifndef MUTANT_RECORDS_NOT_AWAITED
                :: record_is_pending -> gate = IDLE
#endif
                :: else -> gate = PERMITTED
                fi }
        :: d_step { gate == PERMITTED && LIBVIRT_ANSWERS ->
                if
                :: HELD && domain == OFF -> gate = STARTING
                :: else -> gate = IDLE
                fi }
        :: d_step { gate == STARTING && domain == OFF -> begin_start(GATE); gate = ENDING }
        :: d_step { gate == ENDING && LIBVIRT_ANSWERS -> gate = IDLE }

        /* fence-virt-gate.service */
        :: d_step { peer_has_record && !silent && !record_is_pending -> record_is_pending = 1 }
        :: d_step { record_is_pending ->
#ifndef MUTANT_RECORD_KEEPS_START
                held_remove();
#endif
                record_is_pending = 0; peer_has_record = 0 }

        /* The off request, as an operation */
        :: d_step { off == IDLE -> off = RECEIVED }
        :: d_step { off == RECEIVED && INTENT_IS_FREE && LIBVIRT_ANSWERS && !runs_on_peer -> off = LOCKED }
        :: d_step { off == LOCKED ->
#ifndef MUTANT_OFF_KEEPS_START
                held_remove();
#endif
                off = CANCELLED }
        :: d_step { off == CANCELLED -> off = (died_after_off && !OUTLIVES_OFF -> SUCCEEDED : FOUND_ALIVE) }
        :: d_step { off == FOUND_ALIVE && LIBVIRT_ANSWERS ->
                if
                :: domain == RUNNING && !IS_LATER -> assert(starter != CLIENT); domain = OFF
                :: else
                fi;
                off = SUCCEEDED }

        /* As an absence proof */
        :: d_step { off == RECEIVED && INTENT_IS_FREE && domain == OFF && !runs_on_peer -> off = PROVING }
#ifdef MUTANT_PROOF_CANCELS_LAST
        :: d_step { off == PROVING && LIBVIRT_ANSWERS -> off = (domain == OFF && !started_in_proof -> PROOF_CHECKED : DONE) }
        :: d_step { off == PROOF_CHECKED -> held_remove(); off = SUCCEEDED }
#else
        :: d_step { off == PROVING ->
#ifndef MUTANT_PROOF_KEEPS_START
                held_remove();
#endif
                off = PROOF_CANCELLED }
        :: d_step { off == PROOF_CANCELLED && LIBVIRT_ANSWERS -> off = (domain == OFF && !started_in_proof -> SUCCEEDED : DONE) }
#endif

        /* On the peer, which need not ask this host */
        :: d_step { off == RECEIVED && runs_on_peer -> peer_has_record = 1; runs_on_peer = 0; off = SUCCEEDED }

        /* Clients. The hook would take a start during a lease for that of its holder, and the peer is locked from PERMITTED on. */
        :: d_step { domain == RUNNING && came_back && gate == IDLE && worker == DONE -> domain = OFF }
        :: d_step { domain == OFF && off != IDLE && worker == DONE && gate == IDLE && !runs_on_peer && !client_has_started ->
                client_has_started = 1; begin_start(CLIENT) }
        :: d_step { domain == OFF && off == IDLE && worker == DONE && HELD && (gate == IDLE || gate == LOOKED_UP) && !peer_was_started ->
                peer_was_started = 1; runs_on_peer = 1; came_back = 1 }

        /* Faults. Another worker resumes the intent of one that is lost. */
        :: d_step { MAY_FAIL && worker != BEGIN && worker != DONE && LIBVIRT_ANSWERS ->
                faults++; started = 0; worker = (phase == KILL -> RECORDED : (phase == START -> ASKING : DONE)) }
        :: d_step { MAY_FAIL && executor_waits && worker != DONE -> faults++; executor_waits = 0 }
        :: d_step { MAY_FAIL && gate == LOOKED_UP -> faults++; postpone() }
        :: d_step { MAY_FAIL && !silent -> faults++; silent = 1 }
        :: d_step { silent -> silent = 0 }
        :: d_step { MAY_FAIL && domain == ADMITTED -> faults++; domain = OFF }
        :: d_step { MAY_FAIL && gate != STORING && gate != STORED ->
                faults++;
                is_excused = is_excused || !gate_has_seen;
                domain = OFF; phase = IDLE; worker = DONE; gate = IDLE;
                held_in_run = 0; made_up = 0; started = 0; died_after_off = 0; record_is_pending = 0;
                off = (off == IDLE || off == SUCCEEDED -> off : DONE) }

        /* Nothing is under way, and no further fault or request need come. */
        :: worker == DONE && gate == IDLE && domain == OFF && off == IDLE && was_killed && !came_back && !is_excused &&
           !(HELD && (gate_has_seen || held_in_run)) -> assert(false)
        :: timeout -> assert(!HELD); break
        od
}
