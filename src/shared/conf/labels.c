/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "conf/labels.h"
#include "basic/utf8.h"
#include "conf/conf-list.h"

/* The keywords are stored, and sent to peers. */
static const struct {
        const char *keyword, *explanation;
} flaws[] = {
        [LABELS_UNREAD] = { "unread",
                "its labels could not be read; try again, and check them with virsh metadata" },
        [LABELS_TOO_LONG] = { "too-long", "its labels exceed 127 bytes; shorten them with virsh metadata" },
        [LABELS_INVALID] = { "invalid",
                "a label has over 63 bytes, a space or a control character; correct it with virsh metadata" },
        [LABELS_NOT_TEXT] = { "not-text",
                "its metadata is not a <labels> element with only text; correct it with virsh metadata" },
        [LABELS_AMBIGUOUS] = { "ambiguous",
                "its labels have a stray quote, # or ;, or an XML attribute; correct them with virsh metadata" },
        [LABELS_COMPLETE] = { "", "" },
};

void labels_set_flaw(char ret[static LABELS_SIZE], LabelsFlaw flaw) {
        memset(ret, 0, LABELS_SIZE);
        (void) snprintf(ret, LABELS_SIZE, " %s", flaws[flaw].keyword);
}

void labels_add_doubt(char labels[static LABELS_SIZE]) {
        size_t n = strlen(labels);

        if (labels_flaw(labels) != LABELS_COMPLETE)
                return;
        if (n == 0 || (size_t) snprintf(labels + n, LABELS_SIZE - n, "  %s",
                              flaws[LABELS_AMBIGUOUS].keyword) >= LABELS_SIZE - n)
                labels_set_flaw(labels, LABELS_AMBIGUOUS);
}

LabelsFlaw labels_flaw(const char *labels) {
        const char *gap = labels[0] == ' ' ? labels : strstr(labels, "  ");

        if (!gap)
                return LABELS_COMPLETE;
        for (LabelsFlaw flaw = 0; flaw < LABELS_COMPLETE; flaw++)
                if (streq(gap + strspn(gap, " "), flaws[flaw].keyword))
                        return flaw;
        return LABELS_UNREAD;
}

const char *labels_explain(const char *labels) {
        return flaws[labels_flaw(labels)].explanation;
}

/* "web ; db" may be meant as two labels. Each line can have a comment, and the reader remembers the first. */
static bool next_word(ConfListReader *list, char *ret_word, bool *doubt) {
        const char *before = list->next;
        bool found = conf_list_next(list, ret_word);
        const char *end = found ? list->start : list->next;

        for (const char *p = before; p < end; p += *p == '#' ? strcspn(p, "\n") : 1)
                *doubt = *doubt || *p == ';';
        *doubt = *doubt || list->doubt;
        return found;
}

void labels_parse(const char *text, char ret[static LABELS_SIZE]) {
        _cleanup_free_ char *word = malloc(strlen(text) + 1);
        ConfListReader list = { .next = text };
        bool doubt = false;
        size_t used = 0;

        if (!word) {
                labels_set_flaw(ret, LABELS_UNREAD);
                return;
        }
        memset(ret, 0, LABELS_SIZE);
        while (next_word(&list, word, &doubt)) {
                size_t n = strlen(word);
                bool valid =
                        n <= LABEL_MAX && !strchr(word, ' ') && utf8_is_printable((const uint8_t *) word, n);

                if (!valid || used + (used > 0) + n >= LABELS_SIZE) {
                        labels_set_flaw(ret, valid ? LABELS_TOO_LONG : LABELS_INVALID);
                        return;
                }
                if (used > 0)
                        ret[used++] = ' ';
                memcpy(ret + used, word, n + 1);
                used += n;
        }
        if (doubt)
                labels_add_doubt(ret);
}

bool labels_next(const char **labels, char ret_word[static sizeof(LABEL_PREFIX) + LABEL_MAX]) {
        size_t n = strcspn(*labels, " ");

        if (n == 0 || n > LABEL_MAX)
                return false;
        (void) snprintf(ret_word, sizeof(LABEL_PREFIX) + LABEL_MAX, LABEL_PREFIX "%.*s", (int) n, *labels);
        *labels += n + ((*labels)[n] == ' ');
        return true;
}

bool labels_contain(const char *labels, const char *word) {
        char label[sizeof(LABEL_PREFIX) + LABEL_MAX];

        while (labels_next(&labels, label))
                if (streq(label, word))
                        return true;
        return false;
}
