/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "channel/socket-access.h"

#include <endian.h>
#include <linux/limits.h>
#include <linux/posix_acl.h>
#include <linux/posix_acl_xattr.h>
#include <pwd.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/xattr.h>

#define ACL_ATTRIBUTE "system.posix_acl_access"

typedef struct posix_acl_xattr_entry AclEntry;

enum { ENTRIES_MAX = XATTR_SIZE_MAX / sizeof(AclEntry) - 1, CONNECT = ACL_READ | ACL_WRITE };

/* Begins with the value of the attribute. */
typedef struct Acl {
        struct posix_acl_xattr_header header;
        AclEntry entries[ENTRIES_MAX];
        size_t n;
} Acl;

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
        return getxattr(path, ACL_ATTRIBUTE, NULL, 0) > 0;
}

static int acl_add(Acl *acl, unsigned tag, unsigned permissions, uint32_t id) {
        const AclEntry entry = { htole16((uint16_t) tag), htole16((uint16_t) permissions), htole32(id) };

        for (size_t i = 0; i < acl->n; i++)
                if (acl->entries[i].e_tag == entry.e_tag && acl->entries[i].e_id == entry.e_id) {
                        acl->entries[i].e_perm |= entry.e_perm;
                        return 0;
                }
        if (acl->n == ENTRIES_MAX)
                return -E2BIG;
        acl->entries[acl->n++] = entry;
        return 0;
}

/* A file without an ACL has the three entries of its mode. */
static int acl_read(const char *path, Acl *acl) {
        ssize_t size = getxattr(path, ACL_ATTRIBUTE, acl, sizeof(acl->header) + sizeof(acl->entries));
        struct stat st;

        if (size >= (ssize_t) sizeof(acl->header)) {
                acl->n = ((size_t) size - sizeof(acl->header)) / sizeof(AclEntry);
                return 0;
        }
        if ((size < 0 && errno != ENODATA) || stat(path, &st) < 0)
                return -errno;
        acl->header.a_version = htole32(POSIX_ACL_XATTR_VERSION);
        (void) acl_add(acl, ACL_USER_OBJ, st.st_mode >> 6 & 7, UINT32_MAX);
        (void) acl_add(acl, ACL_GROUP_OBJ, st.st_mode >> 3 & 7, UINT32_MAX);
        return acl_add(acl, ACL_OTHER, st.st_mode & 7, UINT32_MAX);
}

static void acl_drop(Acl *acl, unsigned tag) {
        size_t before = acl->n;

        acl->n = 0;
        for (size_t i = 0; i < before; i++)
                if (le16toh(acl->entries[i].e_tag) != tag)
                        acl->entries[acl->n++] = acl->entries[i];
}

static uint64_t rank_of(const AclEntry *e) {
        return (uint64_t) le16toh(e->e_tag) << 32 | le32toh(e->e_id);
}

/* The kernel requires this order. */
static int compare_entries(const void *a, const void *b) {
        return (rank_of(a) > rank_of(b)) - (rank_of(a) < rank_of(b));
}

int socket_access_set(const char *path, const uid_t *users, size_t n_users, bool keep) {
        enum { N_MINIMAL = 3 };

        if (n_users == 0 && !socket_access_has_acl(path))
                return 0;
        _cleanup_free_ Acl *acl = calloc(1, sizeof(*acl));
        if (!acl)
                return -ENOMEM;
        int r = acl_read(path, acl);
        if (r < 0)
                return r;
        if (!keep)
                acl_drop(acl, ACL_USER);
        acl_drop(acl, ACL_MASK);
        for (size_t i = 0; r >= 0 && i < n_users; i++)
                r = acl_add(acl, ACL_USER, CONNECT, users[i]);
        /* The kernel turns an ACL without a mask back into a mode. */
        if (r >= 0 && acl->n > N_MINIMAL)
                r = acl_add(acl, ACL_MASK, CONNECT, UINT32_MAX);
        if (r < 0)
                return r;
        qsort(acl->entries, acl->n, sizeof(AclEntry), compare_entries);
        return setxattr(path, ACL_ATTRIBUTE, acl, sizeof(acl->header) + acl->n * sizeof(AclEntry), 0) < 0
                       ? -errno
                       : 0;
}
