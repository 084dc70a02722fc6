/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The words after the agent in "host NAME power", which may be pasted from "pcs stonith create". */

#include "agents/power-conf.h"

typedef struct PowerWords {
        char **options; /* "NAME=VALUE", which end with NULL; borrowed from the words */
        char *ignored; /* the names of those that mean nothing here, or NULL */
        char *refusal; /* names every word that must change, or NULL */
        bool is_usage_error; /* rather than an option that the device cannot have */
} PowerWords;

/* words: end with NULL. No text of the result shows a value, which may be a password. */
void power_words_sort(const char *agent, char **words, PowerWords *ret);
void power_words_done(PowerWords *w);

/* True if its value is to be read from standard input. */
bool power_word_is_from_input(const char *option);
/* The line of power.conf for an option. The caller frees it. */
char *power_word_to_setting(const char *option, const char *value);
