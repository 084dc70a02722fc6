/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "channel/socket-access.h"

#include <acl/libacl.h>
#include <pwd.h>
#include <stdio.h>
#include <sys/stat.h>

DEFINE_CLEANUP(acl_t, acl_free)

bool socket_access_is_needed(const char *path, const Channels *channels) {
        const char *group = strchr(channels->dac_label, ':');
        char usual[16];
        struct stat st;

        if (!group || starts_with(channels->dac_label, "+0:") || stat(path, &st) < 0)
                return false;
        (void) snprintf(usual, sizeof(usual), ":+%u", st.st_gid);
        return !streq(group, usual);
}

/* As in libvirt, a number with a plus sign is an ID, and one without is a name first. */
int socket_access_find_user(const Channels *channels, uid_t *ret) {
        _cleanup_free_ char *name = strndup(channels->dac_label, strcspn(channels->dac_label, ":"));

        if (!name)
                return -ENOMEM;
        const struct passwd *user = *name == '+' ? NULL : getpwnam(name);
        if (user) {
                *ret = user->pw_uid;
                return 0;
        }
        const char *number = name + (*name == '+');
        unsigned long long id = strtoull(number, NULL, 10);
        if (!*number || number[strspn(number, "0123456789")] || id >= UINT32_MAX)
                return -ESRCH;
        *ret = (uid_t) id;
        return 0;
}

bool socket_access_has_acl(const char *path) {
        return acl_extended_file(path) > 0;
}

static bool has_tag(acl_entry_t entry, acl_tag_t wanted) {
        acl_tag_t tag;

        return acl_get_tag_type(entry, &tag) >= 0 && tag == wanted;
}

static void remove_entries(acl_t acl, acl_tag_t tag) {
        acl_entry_t entry;

        for (int which = ACL_FIRST_ENTRY; acl_get_entry(acl, which, &entry) > 0; which = ACL_NEXT_ENTRY)
                if (has_tag(entry, tag))
                        (void) acl_delete_entry(acl, entry);
}

static bool is_for_user(acl_entry_t entry, uid_t user) {
        uid_t *id = has_tag(entry, ACL_USER) ? acl_get_qualifier(entry) : NULL;

        if (!id)
                return false;
        bool is_same = *id == user;
        (void) acl_free(id);
        return is_same;
}

static int admit_user(acl_t *acl, uid_t user) {
        acl_permset_t permissions;
        acl_entry_t entry;
        int found = acl_get_entry(*acl, ACL_FIRST_ENTRY, &entry);

        while (found > 0 && !is_for_user(entry, user))
                found = acl_get_entry(*acl, ACL_NEXT_ENTRY, &entry);
        if (found <= 0 && (acl_create_entry(acl, &entry) < 0 || acl_set_tag_type(entry, ACL_USER) < 0 ||
                                  acl_set_qualifier(entry, &user) < 0))
                return -errno;
        if (acl_get_permset(entry, &permissions) < 0 || acl_add_perm(permissions, ACL_READ | ACL_WRITE) < 0)
                return -errno;
        return 0;
}

int socket_access_set(const char *path, const uid_t *users, size_t n_users, bool keep) {
        if (n_users == 0 && !socket_access_has_acl(path))
                return 0;
        _cleanup_(acl_freep) acl_t acl = acl_get_file(path, ACL_TYPE_ACCESS);
        if (!acl)
                return -errno;
        if (!keep)
                remove_entries(acl, ACL_USER);
        for (size_t i = 0; i < n_users; i++) {
                int r = admit_user(&acl, users[i]);

                if (r < 0)
                        return r;
        }
        /* The kernel turns an ACL without a mask back into a mode. */
        remove_entries(acl, ACL_MASK);
        if (acl_equiv_mode(acl, NULL) != 0 && acl_calc_mask(&acl) < 0)
                return -errno;
        return acl_set_file(path, ACL_TYPE_ACCESS, acl) < 0 ? -errno : 0;
}
