/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "learned.h"
#include "basic/file-io.h"
#include "basic/hash.h"
#include "basic/text-file.h"
#include "bmc-reply.h"
#include "state/files.h"

#include <inttypes.h>
#include <netinet/ether.h>
#include <sys/file.h>

#define HEADER "fence-virt device 1"
#define NONE   "-"

enum { MAC_TEXT_SIZE = 18 };

typedef struct LearnedFile {
        char text[32];
} LearnedFile;

/* A host has at most one device with each agent. */
static LearnedFile file_of(const HostDevice *d) {
        LearnedFile file;

        (void) snprintf(file.text, sizeof(file.text), "%016" PRIx64,
                hash64_add(hash64_add(hash64_add(HASH64_INIT, d->host), " "), d->agent));
        return file;
}

int learned_format(const Learned *l, char **ret) {
        char mac[MAC_TEXT_SIZE];
        size_t size;
        FILE *f = open_memstream(ret, &size);

        if (!f)
                return -ENOMEM;
        (void) fprintf(f, HEADER "\ndigest %" PRIu64 " \n", l->digest);
        if (l->device.any.sa_family != AF_UNSPEC)
                (void) fprintf(f, "address %s\n", address_format(&l->device).text);
        if (l->cipher[0])
                (void) fprintf(f, "cipher %s\n", l->cipher);
        if (l->system[0])
                (void) fprintf(f, "system %s\n", l->system);
        for (const ProbeTarget *t = l->targets; t < l->targets + l->n_targets; t++)
                (void) fprintf(f, "target %s %s %s\n", address_format(&t->address).text,
                        t->has_mac ? ether_ntoa_r(&t->mac, mac) : NONE, t->interface);
        (void) fputs("end\n", f);
        return text_stream_close(f);
}

static bool parse_target(char *line, ProbeTarget *ret) {
        const char *address = strsep(&line, " "), *mac = strsep(&line, " ");

        if (!line || strlen(line) >= IFNAMSIZ || strchr(line, '/') || !address_parse(address, &ret->address))
                return false;
        COPY_STRING(ret->interface, line);
        ret->has_mac = !streq(mac, NONE);
        return !ret->has_mac || ether_aton_r(mac, &ret->mac);
}

static bool parse_line(const char *key, char *value, Learned *l) {
        if (streq(key, "digest"))
                return text_take_number(&value, UINT64_MAX, &l->digest) && !*value;
        if (streq(key, "address"))
                return address_parse(value, &l->device);
        if (streq(key, "cipher")) {
                COPY_STRING(l->cipher, value);
                return strlen(value) < CIPHER_SIZE && !value[strspn(value, "0123456789")];
        }
        if (streq(key, "system")) {
                COPY_STRING(l->system, value);
                return redfish_is_path(value);
        }
        return streq(key, "target") && l->n_targets < PROBE_TARGETS_MAX &&
               parse_target(value, &l->targets[l->n_targets++]);
}

bool learned_parse(char *text, Learned *ret) {
        Learned l = {};

        if (!streq(strsep(&text, "\n"), HEADER))
                return false;
        while (text && !streq(text, "end\n")) {
                char *value = strsep(&text, "\n");
                const char *key = strsep(&value, " ");

                if (!value || !parse_line(key, value, &l))
                        return false;
        }
        if (!text)
                return false;
        *ret = l;
        return true;
}

Learned learned_load(const HostDevice *d, uint64_t digest) {
        _cleanup_free_ char *text = NULL;
        Learned l;

        if (state_read(DIR_POWER, file_of(d).text, &text) >= 0 && learned_parse(text, &l) &&
                l.digest == digest)
                return l;
        return (Learned){ .digest = digest };
}

int learned_store(const HostDevice *d, const Learned *l) {
        _cleanup_free_ char *text = NULL, *old = NULL;
        int r = learned_format(l, &text);

        if (r < 0)
                return r;
        if (state_read(DIR_POWER, file_of(d).text, &old) >= 0 && streq(old, text))
                return 0;
        /* A check that was withdrawn may still be running. */
        _cleanup_close_ int lock = state_dir_open(DIR_POWER);
        if (lock < 0)
                return lock;
        return flock(lock, LOCK_EX) < 0 ? -errno : state_write(DIR_POWER, file_of(d).text, text, 0);
}
