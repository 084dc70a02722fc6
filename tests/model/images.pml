/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The rule for managed save images: src/libvirt-host/gate/saved-image.c, src/fenced-gate/{images,open}.c, src/fenced-exec/peers/hosts-gate.c and
 * the hook. Each access to a file is a step of its own.
 *
 * This host saves the guest and boots. The directory of the images is mounted at any later time. The peer reports the guest off while this host
 * is down, and a worker does so while the image cannot be seen. The gate may open without the peer, which may stay away, or be removed. Instead of a time, each
 * file has a bit that says whether it is later than the image.
 *
 * Checked: a fenced guest does not resume; only a fence costs an image. The simulator checks that the doubt ends.
 *
 * Not checked: the fence of a worker is lost if the host boots before fenced-gate has stored its time.
 *
 * At most BOOTS boots and FENCES fences. Each MUTANT_* removes one rule. */

mtype = { IDLE, FIRST, SECOND, THIRD, JUDGING, RECEIVED, HANDED, LIST, JOB }

bit runs = 1, has_image, mounted = 1, down, gate_open = 1;
bit is_fenced; /* the memory in the image */

/* The peer and the executor */
bit record, owes_records;
mtype delivery = IDLE;

/* The files, and whether each is later than the image */
bit doubt, list, job;
bit doubt_later, list_later, job_later, stored_later, all_later;

mtype sweep = IDLE, source; /* fence-virt-gate.service */
mtype hook = IDLE;
bit saw_doubt, saw_fence;

byte boots, fences;

#define OUTDATED (list_later || job_later || stored_later)

inline set_aside() {
        assert(is_fenced);
        has_image = 0; is_fenced = 0
}

inline begin_doubt() {
        doubt = 1; doubt_later = 1
}

inline store_time() {
#ifdef MUTANT_TIME_NOT_STORED
        skip
#else
        stored_later = stored_later || (source == LIST -> list_later : job_later)
#endif
}

inline remove_source() {
        if
        :: source == LIST -> list = 0; list_later = 0
        :: else -> job = 0; job_later = 0
        fi
}

inline read_pending() {
#ifndef MUTANT_LIST_UNREAD
        saw_fence = saw_fence || list_later;
#endif
#ifndef MUTANT_QUEUE_UNREAD
        saw_fence = saw_fence || job_later;
#endif
        skip
}

active proctype host() {
end:
        do
        :: d_step { runs && mounted ->
                runs = 0; has_image = 1; doubt_later = 0; all_later = 0; list_later = 0; job_later = 0;
#ifndef MUTANT_FENCE_FOR_GOOD
                stored_later = 0
#endif
        }
        :: d_step { boots < BOOTS && !down && !job ->
                boots++; down = 1; runs = 0; gate_open = 0; mounted = 0;
                doubt = 0; doubt_later = 0; list = 0; list_later = 0;
                delivery = IDLE; sweep = IDLE; source = 0; hook = IDLE; saw_doubt = 0; saw_fence = 0 }
        :: d_step { down -> down = 0; owes_records = 1 }
        :: d_step { !down && !mounted -> mounted = 1 }

        /* Fences */
        :: d_step { fences < FENCES && down -> fences++; record = 1; is_fenced = has_image }
        :: d_step { fences < FENCES && !down && !runs && !mounted && sweep == IDLE ->
                fences++; is_fenced = has_image;
#ifndef MUTANT_FLAG_TRUSTED
                job = 1; job_later = 1
#endif
        }

        /* The executor */
        :: d_step { !down && owes_records -> owes_records = 0; delivery = (record -> RECEIVED : IDLE) }
        :: d_step { !down && owes_records -> /* the peer is removed, and "fenced all" is stored */
                owes_records = 0; record = 0;
#ifndef MUTANT_LOSS_IGNORED
                all_later = 1
#endif
        }
        :: d_step { delivery == RECEIVED -> list = 1; list_later = 1; delivery = HANDED }
#ifdef MUTANT_CLEARED_UNSTORED
        :: d_step { delivery == HANDED -> record = 0; delivery = IDLE }
#else
        :: d_step { delivery == HANDED && !list -> record = 0; delivery = IDLE }
#endif
#if defined(MUTANT_DOUBT_ENDS_FIRST)
        :: d_step { doubt && !owes_records -> doubt = 0; doubt_later = 0 }
#else
        :: d_step { doubt && !owes_records && delivery != RECEIVED -> doubt = 0; doubt_later = 0 }
#endif
        :: d_step { !down && !gate_open && delivery != RECEIVED ->
#ifndef MUTANT_NO_DOUBT
                if
                :: owes_records -> begin_doubt()
                :: else
                fi;
#endif
                gate_open = 1 }
        :: d_step { !down && !gate_open -> /* the override */
#ifndef MUTANT_OVERRIDE_WITHOUT_DOUBT
                begin_doubt();
#endif
                gate_open = 1 }

        /* fence-virt-gate.service */
        :: d_step { sweep == IDLE && (list || job) -> source = (job -> JOB : LIST); sweep = FIRST }
#ifdef MUTANT_REMOVED_BEFORE_STORED
        :: d_step { sweep == FIRST -> remove_source(); sweep = SECOND }
        :: d_step { sweep == SECOND -> stored_later = stored_later || is_fenced; sweep = THIRD }
#else
        :: d_step { sweep == FIRST -> store_time(); sweep = SECOND }
        :: d_step { sweep == SECOND && mounted && has_image && OUTDATED && hook == IDLE -> set_aside(); sweep = THIRD }
        :: d_step { sweep == SECOND -> sweep = THIRD } /* it sees no image, or libvirt does not answer */
#endif
        :: d_step { sweep == THIRD -> remove_source(); source = 0; sweep = IDLE }

        /* fence-virt-start.service, or a worker whose start the hook has refused */
        :: d_step { gate_open && mounted && has_image && hook == IDLE && OUTDATED -> set_aside() }
#ifdef MUTANT_DOUBT_BOOTS
        :: d_step { gate_open && mounted && has_image && hook == IDLE && doubt_later -> set_aside() }
#endif
        /* A guest that boots before its records have arrived would lose its next image to them, which is not checked. */
        :: d_step { gate_open && mounted && !has_image && !runs && !record -> runs = 1 }

        /* A start by anyone, and image_state() in its hook */
        :: d_step { gate_open && mounted && has_image && hook == IDLE -> saw_doubt = doubt_later; hook = FIRST }
#ifdef MUTANT_STORED_READ_FIRST
        :: d_step { hook == FIRST -> saw_fence = stored_later; saw_doubt = saw_doubt || all_later; hook = SECOND }
        :: d_step { hook == SECOND -> read_pending(); hook = JUDGING }
#else
        :: d_step { hook == FIRST -> read_pending(); hook = SECOND }
        :: d_step { hook == SECOND -> saw_fence = saw_fence || stored_later; saw_doubt = saw_doubt || all_later; hook = JUDGING }
#endif
        :: d_step { hook == JUDGING ->
                if
                :: saw_fence || saw_doubt
                :: else -> assert(!is_fenced); has_image = 0; runs = 1
                fi;
                hook = IDLE; saw_doubt = 0; saw_fence = 0 }
        od
}
