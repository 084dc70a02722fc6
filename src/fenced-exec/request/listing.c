/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "request/listing.h"
#include "policy/nodes.h"

#include <stdio.h>

static int compare_records(const void *a, const void *b) {
        const Record *x = a, *y = b;
        int r = strcasecmp(x->name, y->name);

        if (r == 0)
                r = strcmp(x->name, y->name);
        return r != 0 ? r : strcmp(x->uuid, y->uuid);
}

static void cut_name(const char *name, char ret[static WIRE_TARGET_MAX + 1]) {
        size_t size = strlen(name), n = 0;

        while (n < size) {
                size_t k = utf8_char_length((const uint8_t *) name + n, size - n);

                if (n + (k > 0 ? k : 1) > WIRE_TARGET_MAX)
                        break;
                n += k > 0 ? k : 1;
        }
        memcpy(ret, name, n);
        ret[n] = 0;
}

/* Merges the entries of a domain that several hosts define. It is running if any of them runs it. */
static size_t merge_duplicates(Record *list, size_t n) {
        size_t k = 0;

        for (size_t i = 0; i < n; i++)
                if (k == 0 || compare_records(&list[k - 1], &list[i]) != 0)
                        list[k++] = list[i];
                else if (list[i].state == WORKER_STATE_RUNNING)
                        list[k - 1].state = WORKER_STATE_RUNNING;
        return k;
}

int list_build(const WorkerRecord *records, size_t n, const Policy *initial_policy, const Policy *policy,
        const Requester *requester, ListNames kind, Record **ret, size_t *ret_n) {
        size_t k = 0;

        *ret = NULL;
        *ret_n = 0;
        if (n == 0)
                return 0;
        PolicyScope initial, current;
        Record *list = calloc(n, sizeof(*list));
        if (!list)
                return -ENOMEM;
        policy_scope(initial_policy, requester, ACTION_LIST, &initial);
        policy_scope(policy, requester, ACTION_LIST, &current);
        const NodeNames nodes = node_names_for(policy, requester);
        for (size_t i = 0; i < n; i++) {
                const char *name = kind == LIST_NODES ? node_name_of(&nodes, RECORD_DOMAIN(&records[i]))
                                                      : records[i].name;

                if (!name || !records[i].name[0] ||
                        policy_scope_check(&current, RECORD_DOMAIN(&records[i])) != VERDICT_ALLOW ||
                        (initial_policy != policy &&
                                policy_scope_check(&initial, RECORD_DOMAIN(&records[i])) != VERDICT_ALLOW))
                        continue;
                cut_name(name, list[k].name);
                COPY_STRING(list[k].uuid, records[i].uuid);
                list[k].state = records[i].state;
                k++;
        }
        qsort(list, k, sizeof(*list), compare_records);
        *ret = list;
        *ret_n = merge_duplicates(list, k);
        return 0;
}

void list_names(const WorkerRecord *records, size_t n,
        bool (*wanted)(const WorkerRecord *record, void *userdata), void *userdata, char *ret, size_t size) {
        const char *last = "";
        size_t used = 0;

        ret[0] = '\0';
        for (size_t i = 0; i < n; i++) {
                const char *name = records[i].name;

                if (streq(name, last) || !wanted(&records[i], userdata))
                        continue;
                last = name;
                if (used + strlen(name) + sizeof(", and others") > size) {
                        (void) snprintf(ret + used, size - used, "%sothers", used > 0 ? " and " : "");
                        return;
                }
                used += (size_t) snprintf(ret + used, size - used, "%s%s", used > 0 ? ", " : "", name);
        }
}

static int compare_names(const void *a, const void *b) {
        return strcmp(*(const char *const *) a, *(const char *const *) b);
}

const char **list_sort_names(const WorkerRecord *records, size_t n) {
        const char **names = calloc(n + 1, sizeof(*names));

        for (size_t i = 0; names && i < n; i++)
                names[i] = records[i].name;
        if (names)
                qsort(names, n, sizeof(*names), compare_names);
        return names;
}

bool list_has_name(const char *const *names, size_t n, const char *name) {
        return bsearch(&name, names, n, sizeof(*names), compare_names);
}
