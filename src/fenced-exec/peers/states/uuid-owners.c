/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "peers/states/uuid-owners.h"

#include "basic/text-file.h"

#define HEADER  "fence-virt system-uuids 1"
#define TRAILER "end"

static size_t find_owner(const UuidOwners *owners, const char *uuid) {
        size_t i = 0;

        while (i < owners->n && !system_uuid_matches(owners->list[i].uuid, uuid))
                i++;
        return i;
}

bool uuid_is_borrowed(const UuidOwners *owners, const Declaration *d) {
        size_t i = find_owner(owners, d->system_uuid);

        return !d->uuid_is_from_firmware && i < owners->n && !streq(owners->list[i].machine, d->machine);
}

static bool set_owner(UuidOwners *owners, const char *uuid, const char *machine) {
        size_t i = find_owner(owners, uuid);

        if (i < owners->n && streq(owners->list[i].machine, machine))
                return false;
        if (i == UUID_OWNERS_MAX)
                memmove(owners->list, owners->list + 1, --i * sizeof(*owners->list));
        else if (i == owners->n)
                owners->n++;
        COPY_STRING(owners->list[i].uuid, uuid);
        COPY_STRING(owners->list[i].machine, machine);
        return true;
}

bool uuid_owners_set(UuidOwners *owners, const Declaration *d) {
        return d->system_uuid[0] && set_owner(owners, d->system_uuid, d->machine);
}

int uuid_owners_format(const UuidOwners *owners, char **ret) {
        size_t size;
        FILE *f = open_memstream(ret, &size);

        if (!f)
                return -ENOMEM;
        (void) fputs(HEADER "\n", f);
        for (const UuidOwner *o = owners->list; o < owners->list + owners->n; o++)
                (void) fprintf(f, "%s %s\n", o->uuid, o->machine);
        (void) fputs(TRAILER "\n", f);
        return text_stream_close(f);
}

bool uuid_owners_parse(char *text, UuidOwners *ret) {
        bool is_whole = streq(strsep(&text, "\n"), HEADER);

        ret->n = 0;
        while (text && !streq(text, TRAILER "\n")) {
                char *machine = strsep(&text, "\n");
                const char *uuid = strsep(&machine, " ");

                if (text && machine && system_uuid_is_usable(uuid) && strlen(machine) < MACHINE_SIZE)
                        (void) set_owner(ret, uuid, machine);
                else
                        is_whole = false;
        }
        return is_whole && text;
}
