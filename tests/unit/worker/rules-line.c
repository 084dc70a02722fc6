/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "rules-line.h"

static int parse_value(const RulesField *field, const char *text, uint64_t *ret) {
        for (size_t i = 0; i < field->n_values; i++)
                if (field->values[i] && streq(field->values[i], text)) {
                        *ret = i;
                        return 0;
                }
        if (field->values || !text[0] || text[strspn(text, "0123456789")])
                return -EINVAL;
        *ret = strtoull(text, NULL, 10);
        return 0;
}

static int parse_set(const RulesField *field, char *text, uint64_t *ret) {
        uint64_t set = 0, bit;

        for (const char *name; (name = strsep(&text, ","));) {
                if (parse_value(field, name, &bit) < 0)
                        return -EINVAL;
                set |= UINT64_C(1) << bit;
        }
        *ret = set;
        return 0;
}

static void store(const RulesField *field, uint64_t value, RulesInput *input) {
        uint8_t *place = (uint8_t *) input + field->offset;

        if (field->size == sizeof(uint64_t))
                memcpy(place, &value, sizeof(value));
        else if (field->size == sizeof(uint32_t))
                memcpy(place, &(uint32_t){ (uint32_t) value }, sizeof(uint32_t));
        else
                *place = (uint8_t) value;
}

static int parse_word(char *word, RulesLine *line) {
        const char *name = strsep(&word, "=");
        const RulesField *field = rules_fields;
        uint64_t value;

        while (field->name && !streq(field->name, name))
                field++;
        if (!field->name || !word)
                return -EINVAL;
        int r = field->is_set ? parse_set(field, word, &value) : parse_value(field, word, &value);
        if (r < 0)
                return r;
        store(field, value, &line->input);
        line->has_progress = line->has_progress || streq(name, "stage");
        return 0;
}

int rules_line_parse(const char *text, RulesLine *ret) {
        static const char arrow[] = " -> ";
        const char *end = strstr(text, arrow);
        char words[RULES_LINE_SIZE], *rest = words;

        if (!end || (size_t) (end - text) >= sizeof(words))
                return -EINVAL;
        RulesLine line = { .result = end + strlen(arrow) };
        copy_string_sized(words, (size_t) (end - text) + 1, text);
        for (char *word; (word = strsep(&rest, " "));)
                if (word[0] && parse_word(word, &line) < 0)
                        return -EINVAL;
        *ret = line;
        return 0;
}
