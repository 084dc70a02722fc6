/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The shared images that libvirt gives to root when a domain stops. A fence can succeed before that clean-up, which then hits the instance that
 * was started on another host meanwhile. Extended attributes do not prevent it: libvirt counts the users of an image there, but discards a count
 * that is not stamped with the boot time of its own host. */

#include "health/rules/rules.h"

static bool is_root(const char *owner) {
        return starts_with(owner, "+0:") || starts_with(owner, "0:") || starts_with(owner, "root:");
}

static ProblemKey key_for(const MemberFacts *member, const SharedImage *image) {
        /* An instance without the label would undo the chown when it stops, and the next start would fail. */
        bool runs = member->domain.live.is_read || member->answer.state == MEMBER_ON;

        if (!image->is_defined && member->domain.stored.is_read)
                return PROBLEM_IMAGE_OWNERSHIP_INSTANCE;
        if (!runs && image->owner && image->script)
                return PROBLEM_IMAGE_OWNERSHIP_STOPPED;
        return PROBLEM_IMAGE_OWNERSHIP;
}

void judge_images(const HostFacts *f, const HealthMember *members, Problems *out) {
        for (size_t i = 0; i < f->costly->n_images; i++) {
                const SharedImage *image = &f->costly->images[i];
                const MemberFacts *member = &f->members[image->member];

                if (!image->filesystem)
                        problem_add(out, PROBLEM_IMAGE_UNRESPONSIVE, member->name, "path", image->path,
                                "seconds", DECIMAL(IMAGE_TIMEOUT_SEC));
                else if (!image->owner || !is_root(image->owner))
                        problem_add(out, key_for(member, image), member->name, "path", image->path,
                                "filesystem", image->filesystem, "owner", image->owner ?: "USER:GROUP",
                                "uuid", member->uuid, "script", image->script);
        }
}
