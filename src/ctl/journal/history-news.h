/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* What a host's verdict says about its history. With that, the status knows the fences and the newest record of the whole site without ssh. */

#include "journal/history.h"
#include "util/output.h"

#define HISTORY_NEWS_FIELD "history"

/* Adds that field. h may be NULL. */
void history_news_put(json_object *verdict, History *h);

/* These return the later of `usec` and the time in a peer's verdict. The verdict may be NULL, or lack the field. */
uint64_t history_news_newest(json_object *verdict, uint64_t usec);
uint64_t history_news_fenced(json_object *verdict, const char *uuid, uint64_t usec);
