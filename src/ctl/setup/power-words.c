/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "setup/power-words.h"
#include "util/output.h"

bool power_word_is_from_input(const char *option) {
        return streq(strchr(option, '='), "=-");
}

/* Agents strip the quotation marks, which keep blanks and backslashes from the parser. */
static const char *quote_for(const char *value) {
        size_t n = strlen(value);

        return n > 0 && (strpbrk(value, " \t\"\\") || (uint8_t) value[n - 1] >= 0x80) ? "\"" : "";
}

char *power_word_to_setting(const char *option, const char *value) {
        const char *quote = quote_for(value);

        return text_format("Option=%.*s=%s%s%s\n", (int) strcspn(option, "="), option, quote, value, quote);
}

/* After one of these, pcs takes the settings of the resource. */
static bool ends_options(const char *word) {
        return streq(word, "op") || streq(word, "meta");
}

static bool has_option(char **words, const char *wanted) {
        char name[AGENT_NAME_SIZE];

        for (; *words; words++) {
                power_option_name(*words, name);
                if (streq(name, wanted))
                        return true;
        }
        return false;
}

/* Pacemaker's own parameters, and those that only set an agent's action, delay or logging. */
static bool is_meaningless(const char *agent, const char *word) {
        static const char *const names[] = { "action", "debug", "debug_file", "delay", "priority",
                "provides", "quiet", "stonith_timeout", "verbose", "verbose_level" };
        const char *value = strchr(word, '=') + 1;
        char name[AGENT_NAME_SIZE];

        power_option_name(word, name);
        for (size_t i = 0; i < ELEMENTSOF(names); i++)
                if (streq(name, names[i]))
                        return true;
        if (streq(name, "method"))
                return strcasecmp(value, "cycle") == 0;
        bool is_bmc = power_agent_protocol(agent) != PROTOCOL_OTHER;
        return starts_with(name, "pcmk_") || (is_bmc && !*value);
}

/* To the agent of a BMC, a plug is its address, unless there is another. */
static bool is_needless_plug(const char *agent, const char *word, char **words) {
        char name[AGENT_NAME_SIZE];

        power_option_name(word, name);
        return streq(name, "plug") && power_agent_protocol(agent) != PROTOCOL_OTHER &&
               has_option(words, "ip");
}

/* Why power.conf would refuse the option, or NULL. A secret has not been read yet, so a value that suits each stands in for it. */
static const char *find_refusal(const char *agent, const char *word) {
        const char *value = power_word_is_from_input(word) ? "01" : strchr(word, '=') + 1,
                   *quote = quote_for(value);
        _cleanup_free_ char *option =
                text_format("%.*s=%s%s%s", (int) strcspn(word, "="), word, quote, value, quote);

        return power_option_refusal(agent, option);
}

static void check_word(PowerWords *w, const char *agent, const char *word) {
        int n_name = (int) strcspn(word, "=");
        _cleanup_free_ char *refusal = NULL;
        const char *why;

        if (power_option_is_secret(word) && !power_word_is_from_input(word)) {
                w->is_usage_error = true;
                refusal = text_format(
                        "Other users can see a secret on the command line. Write %.*s=- and give its value on standard input or the terminal",
                        n_name, word);
        } else if ((why = find_refusal(agent, word)))
                refusal = text_format("Cannot use %.*s=: %s", n_name, word, why);
        if (refusal)
                text_append(&w->refusal, ". ", refusal);
}

void power_words_sort(const char *agent, char **words, PowerWords *ret) {
        size_t n_words = 0, n = 0;

        while (words[n_words])
                n_words++;
        *ret = (PowerWords){ .options = must(calloc(n_words + 1, sizeof(*ret->options))) };
        for (size_t i = 0; i < n_words; i++) {
                _cleanup_free_ char *text = NULL;
                const char *word = words[i];

                if (ends_options(word)) {
                        text = text_format("everything from \"%s\" on", word);
                        text_append(&ret->ignored, ", ", text);
                        return;
                }
                if (!strchr(word, '=') || strpbrk(word, "\r\n")) {
                        text = text_format(
                                "Argument %zu after the agent is not one line of the form OPTION=VALUE",
                                i + 1);
                        text_append(&ret->refusal, ". ", text);
                        ret->is_usage_error = true;
                } else if (is_meaningless(agent, word) || is_needless_plug(agent, word, words)) {
                        text = text_format("%.*s=", (int) strcspn(word, "="), word);
                        text_append(&ret->ignored, ", ", text);
                } else {
                        check_word(ret, agent, word);
                        ret->options[n++] = words[i];
                }
        }
}

void power_words_done(PowerWords *w) {
        free((void *) w->options);
        free(w->ignored);
        free(w->refusal);
}
