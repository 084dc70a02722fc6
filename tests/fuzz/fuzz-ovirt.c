/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Fuzzes the parsers of engine responses. A parsed VM has a lower-case UUID and is off for only three statuses; no
 * response is both a VM and an accepted action. */

#include <ctype.h>
#include <string.h>

#include "reply.h"

#define check(x) ((x) ? (void) 0 : __builtin_trap())

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_vm(const Vm *vm) {
        static const char *const off[] = { "down", "suspended", "image_locked" };
        bool is_off = false;

        check(wire_is_uuid(vm->id) && memchr(vm->name, '\0', sizeof(vm->name)));
        for (const char *c = vm->id; *c; c++)
                check(!isupper((unsigned char) *c));
        for (size_t i = 0; i < ELEMENTSOF(off); i++)
                is_off = is_off || strcmp(vm->status, off[i]) == 0;
        check((vm_power(vm) == POWER_OFF) == is_off);
        (void) vm_started_after(vm, INT64_MAX, UINT64_MAX, 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
        char *text = malloc(size + 1), why[REPLY_TEXT_SIZE], token[32];
        size_t n = 0;
        Vm *vms = NULL;

        check(text);
        memcpy(text, data, size);
        text[size] = '\0';
        int r = reply_vms(text, size, &vms, &n);
        check(r == 0 || (r == -EBADMSG && !vms));
        for (size_t i = 0; i < n; i++)
                check_vm(&vms[i]);
        check(!reply_is_accepted(text, size, why) || (r < 0 && !reply_is_api(text, size)));
        check(memchr(why, '\0', sizeof(why)));
        if (reply_json_text(text, "access_token", token, sizeof(token))) {
                check(memmem(data, size, token, strlen(token)) || strchr(text, '\\'));
                for (const char *c = token; *c; c++)
                        check((unsigned char) *c >= ' ');
        }
        free(vms);
        free(text);
        return 0;
}
