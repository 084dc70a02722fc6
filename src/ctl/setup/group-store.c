/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "setup/group-store.h"
#include "install-file.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

static int undo_write(Transaction *t, const Undo *u) {
        int r = u->text ? replace_file(u->name, u->text) : unlink(u->name) < 0 ? -errno : 0;

        return r < 0 ? transaction_fail(t, "Cannot restore %s: %s", u->name, strerror(-r)) : 0;
}

int group_store_write(Transaction *t, const char *path, const char *before, const char *text) {
        int r = transaction_step(t);

        if (r <= 0)
                return r;
        _cleanup_free_ char *target = before ? realpath(path, NULL) : strdup(path);
        r = target ? replace_file(target, text) : -errno;
        if (r < 0)
                return transaction_fail(t, "Cannot write %s: %s", path, strerror(-r));
        transaction_on_undo(t, (Undo){ .run = undo_write,
                                       .name = TAKE(target, NULL),
                                       .text = before ? must(strdup(before)) : NULL });
        return 0;
}

static int undo_delete(Transaction *t, const Undo *u) {
        return rename(u->text, u->name) < 0
                       ? transaction_fail(t, "Cannot rename %s to %s: %m", u->text, u->name)
                       : 0;
}

int group_store_delete(Transaction *t, const char *path) {
        _cleanup_free_ char *hidden = hidden_path(path, "deleted");
        int r = transaction_step(t);

        if (r <= 0)
                return r;
        if (rename(path, hidden) < 0)
                return transaction_fail(t, "Cannot delete %s: %m", path);
        transaction_on_undo(
                t, (Undo){ .run = undo_delete, .name = must(strdup(path)), .text = TAKE(hidden, NULL) });
        return 0;
}

void group_store_commit(Transaction *t) {
        for (size_t i = 0; i < t->n_undos; i++)
                if (t->undos[i].run == undo_delete && unlink(t->undos[i].text) < 0)
                        report_warning(t, "Cannot delete %s: %m", t->undos[i].text);
}
