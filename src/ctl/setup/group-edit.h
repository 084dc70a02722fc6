/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Changes single words of a valid group file, and keeps its comments, layout and line endings. Both functions parse the
 * result, which invalidates all pointers to words. On failure the group is unchanged. No I/O. */

#include "util/group-file.h"

/* -EINVAL: the word cannot be written in a group file. */
int group_edit_append(GroupFile *g, GroupKey key, const char *word);

/* Also deletes the assignment if this was its last word. */
int group_edit_remove(GroupFile *g, GroupKey key, const ConfWord *word);
