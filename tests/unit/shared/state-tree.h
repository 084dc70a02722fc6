/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Moves the state directories, for unit tests and fuzz targets. Until then, they do not exist; see tests/no-state.c. */

#include "state/directories.h"

#include <stdio.h>
#include <sys/stat.h>

enum { STATE_TREE_PATH_SIZE = 512 };

/* Moves the directory and those in it. Creates none. */
static inline void state_tree_relocate(StateDir top, const char *path) {
        static char paths[_STATE_DIR_MAX][STATE_TREE_PATH_SIZE];

        for (StateDir dir = DIR_NONE + 1; dir < _STATE_DIR_MAX; dir++) {
                const StateDirRules *rules = state_dir_rules(dir);

                if (dir != top && rules->parent != top)
                        continue;
                if (snprintf(paths[dir], sizeof(paths[dir]), "%s%s", path,
                            rules->path + strlen(state_dir_rules(top)->path)) >= STATE_TREE_PATH_SIZE)
                        abort();
                state_dir_relocate(dir, paths[dir]);
        }
}

/* Moves every directory to its installed path below `root`, and creates those that are in no other. */
static inline void state_tree_relocate_all(const char *root) {
        for (StateDir dir = DIR_NONE + 1; dir < _STATE_DIR_MAX; dir++) {
                const StateDirRules *rules = state_dir_rules(dir);
                char path[STATE_TREE_PATH_SIZE];

                if (rules->parent != DIR_NONE)
                        continue;
                if (snprintf(path, sizeof(path), "%s%s", root, rules->path) >= STATE_TREE_PATH_SIZE)
                        abort();
                for (char *slash = path + strlen(root); (slash = strchr(slash + 1, '/'));) {
                        *slash = '\0';
                        (void) mkdir(path, 0755);
                        *slash = '/';
                }
                (void) mkdir(path, rules->mode);
                state_tree_relocate(dir, path);
        }
}
