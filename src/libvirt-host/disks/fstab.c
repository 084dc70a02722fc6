/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "disks/fstab.h"

#include "disks/mounts.h"

#include <limits.h>
#include <stdio.h>

enum { SOURCE, POINT, TYPE, OPTIONS, N_FIELDS };

static bool is_in_list(const char *word, const char *list) {
        size_t n = strlen(word);

        for (const char *p = list; n > 0 && (p = strstr(p, word)); p++)
                if ((p == list || p[-1] == ',') && (p[n] == ',' || p[n] == '\0'))
                        return true;
        return false;
}

/* False if the source is not a block device. */
static bool find_device(const char *source, char ret[static PATH_MAX]) {
        static const struct {
                const char *prefix, *directory;
        } forms[] = { { "/dev/", "" }, { "UUID=", "disk/by-uuid/" }, { "LABEL=", "disk/by-label/" },
                { "PARTUUID=", "disk/by-partuuid/" }, { "PARTLABEL=", "disk/by-partlabel/" },
                { "ID=", "disk/by-id/" } };

        for (size_t i = 0; i < ELEMENTSOF(forms); i++)
                if (starts_with(source, forms[i].prefix)) {
                        const char *name = source + strlen(forms[i].prefix);

                        name += *name == '"';
                        (void) snprintf(ret, PATH_MAX, "/dev/%s%.*s", forms[i].directory,
                                (int) strcspn(name, "\""), name);
                        return true;
                }
        return false;
}

static bool is_network_device(const char *path, const char *options) {
        return is_in_list("_netdev", options) || strstr(options, "iscsi") ||
               starts_with(path, "/dev/drbd") || starts_with(path, "/dev/rbd") ||
               starts_with(path, "/dev/nbd");
}

void fstab_take_entry(const FstabEntry *entry, MountPointHandler *each, void *userdata) {
        const char *source = entry->source, *point = entry->point, *type = entry->type,
                   *options = entry->options;
        char device[PATH_MAX];

        if (point[0] != '/' || streq(point, "/") || streq(type, "swap"))
                return;
        /* The file of a loop device is judged like a directory to bind. */
        if (is_in_list("bind", options) || is_in_list("rbind", options) ||
                (is_in_list("loop", options) && source[0] == '/'))
                each(point, ORIGIN_BIND, source, userdata);
        else if (is_in_list(type, "gfs,gfs2,gpfs,lustre,ocfs2,vmfs,vxfs"))
                each(point, ORIGIN_REMOTE, source, userdata);
        else if (find_device(source, device))
                each(point, is_network_device(device, options) ? ORIGIN_UNKNOWN : ORIGIN_DEVICE, device,
                        userdata);
        else if (!mount_is_single_host(&(Mount){ .type = type }))
                each(point, !type[0] || streq(type, "auto") ? ORIGIN_UNKNOWN : ORIGIN_REMOTE, source,
                        userdata);
}

/* As mount(8) reads it. getmntent_r() would decode only four of the octal escapes, and leave the CR of a CRLF in the options. */
void fstab_parse(char *text, MountPointHandler *each, void *userdata) {
        for (char *line; (line = strsep(&text, "\n"));) {
                const char *fields[N_FIELDS] = { "", "", "", "" };
                size_t n = 0;

                for (char *word; n < N_FIELDS && (word = strsep(&line, " \t\r"));)
                        if (*word)
                                fields[n++] = unescape_octal(word);
                if (fields[SOURCE][0] != '#')
                        fstab_take_entry(&(FstabEntry){ fields[SOURCE], fields[POINT], fields[TYPE],
                                                 fields[OPTIONS] },
                                each, userdata);
        }
}
