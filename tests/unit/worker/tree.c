/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "tree.h"
#include "scratch.h"

#include <criterion/criterion.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

typedef struct Tree {
        char *root;
        char number[16], path[256]; /* of the last disk */
} Tree;

/* Makes the path of a file in the tree, and its directory. */
static void place(const Tree *t, char ret[static PATH_MAX], const char *format, ...) _printf_(3, 4);

static void place(const Tree *t, char ret[static PATH_MAX], const char *format, ...) {
        int n = snprintf(ret, PATH_MAX, "%s/", t->root);
        va_list ap;

        va_start(ap, format);
        cr_assert_lt(vsnprintf(ret + n, (size_t) (PATH_MAX - n), format, ap), PATH_MAX - n);
        va_end(ap);
        for (char *p = strchr(ret + n, '/'); p; p = strchr(p + 1, '/')) {
                *p = '\0';
                cr_assert(mkdir(ret, 0755) == 0 || errno == EEXIST, "%s: %s", ret, strerror(errno));
                *p = '/';
        }
}

static void add_line(const char *path, const char *before, const char *text) {
        FILE *f = fopen(path, "a");

        cr_assert_not_null(f, "%s: %s", path, strerror(errno));
        cr_assert_geq(fprintf(f, "%s%s\n", before, text), 1);
        cr_assert_eq(fclose(f), 0);
}

static void add_link(const char *path, const char *target) {
        cr_assert_eq(symlink(target, path), 0, "%s: %s", path, strerror(errno));
}

static void add_disk(Tree *t) {
        char path[PATH_MAX], target[PATH_MAX];
        const char *name = strrchr(t->path, '/') + 1;

        (void) snprintf(target, sizeof(target), "../../%s", t->path);
        place(t, path, "sys/class/block/%s", name);
        add_link(path, target);
        place(t, path, "sys/dev/block/%s", t->number);
        add_link(path, target);
        place(t, path, "sys/%s/dev", t->path);
        add_line(path, "", t->number);
}

static void add_attribute(const Tree *t, const char *name, char *text) {
        /* SCSI has a directory "block" between a disk and its device; NVMe does not */
        const char *device = strstr(t->path, "/block/") ? "../.." : "..";
        char path[PATH_MAX], *word;

        if (strcmp(name, "model") == 0) {
                place(t, path, "sys/%s/device", t->path);
                add_link(path, device);
                place(t, path, "sys/%s/%s/model", t->path, device);
                add_line(path, "", text);
        } else if (strcmp(name, "slaves") == 0)
                while ((word = strsep(&text, " "))) {
                        place(t, path, "sys/%s/slaves/%s", t->path, word);
                        add_link(path, word);
                }
        else if (strcmp(name, "names") == 0)
                while ((word = strsep(&text, " "))) {
                        place(t, path, "run/udev/data/b%s", t->number);
                        add_line(path, "S:", word);
                }
        else {
                place(t, path, "sys/%s/%s", t->path, name);
                add_line(path, "", text);
        }
}

static bool is_answer(const char *verb) {
        return strcmp(verb, "here") == 0 || strcmp(verb, "shared") == 0 || strcmp(verb, "not") == 0;
}

static void add(char *line, void *userdata) {
        Tree *t = userdata;
        bool is_attribute = *line == ' ';
        char *name, *rest = line + strspn(line, " "), path[PATH_MAX], *first;

        name = strsep(&rest, " ");
        cr_assert_not_null(rest, "%s needs more", name);
        if (is_answer(name))
                return;
        if (is_attribute)
                add_attribute(t, name, rest);
        else if (strcmp(name, "disk") == 0) {
                cr_assert_eq(sscanf(rest, "%15s %255s", t->number, t->path), 2, "%s", rest);
                add_disk(t);
        } else if (strcmp(name, "mount") == 0) {
                place(t, path, "proc/1/mountinfo");
                add_line(path, "", rest);
        } else if (strcmp(name, "file") == 0) {
                place(t, path, "%s", rest);
                add_line(path, "", "");
        } else {
                first = strsep(&rest, " ");
                place(t, path, "%s", first);
                cr_assert_not_null(rest, "%s needs more", first);
                if (strcmp(name, "link") == 0)
                        add_link(path, rest);
                else {
                        cr_assert_str_eq(name, "text");
                        add_line(path, "", rest);
                }
        }
}

static void each_line(const char *description, void (*each)(char *line, void *userdata), void *userdata) {
        char path[PATH_MAX], line[512];
        FILE *f;

        (void) snprintf(path, sizeof(path), "%s/storage/%s", WORKER_TEST_DIR, description);
        f = fopen(path, "r");
        cr_assert_not_null(f, "%s: %s", path, strerror(errno));
        while (fgets(line, sizeof(line), f)) {
                line[strcspn(line, "\n")] = '\0';
                if (*line && *line != '#')
                        each(line, userdata);
        }
        cr_assert_eq(fclose(f), 0);
}

char *tree_make(const char *description) {
        Tree t = { .root = strdup("/tmp/worker-tree-XXXXXX") };

        cr_assert_not_null(mkdtemp(t.root));
        each_line(description, add, &t);
        return t.root;
}

void tree_remove(char *root) {
        scratch_remove(root);
        free(root);
}

typedef struct Asker {
        void (*answer)(const char *path, const char *why, void *userdata);
        void *userdata;
} Asker;

static void ask(char *line, void *userdata) {
        const Asker *a = userdata;
        const char *verb = strsep(&line, " ");
        char *what = strstr(line, ": "), why[512];

        if (!is_answer(verb))
                return;
        if (strcmp(verb, "here") == 0) {
                a->answer(line, NULL, a->userdata);
                return;
        }
        cr_assert_not_null(what, "%s %s says nothing", verb, line);
        *what = '\0';
        (void) snprintf(why, sizeof(why),
                strcmp(verb, "not") == 0 ? "%s" : "is on %s, which other hosts may reach", what + 2);
        a->answer(line, why, a->userdata);
}

void tree_ask(const char *description, void (*answer)(const char *path, const char *why, void *userdata),
        void *userdata) {
        Asker a = { answer, userdata };

        each_line(description, ask, &a);
}
