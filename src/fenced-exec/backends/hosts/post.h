/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Seals letters and gives them to fenced-cluster, which takes them to other hosts. */

#include "backends/hosts/cluster.h"
#include "backends/hosts/letter.h"

#include <systemd/sd-event.h>

typedef struct Post Post;

typedef struct PostHandler {
        /* fenced-cluster says who is there. LINK_GONE for node 0: nobody can be reached */
        void (*changed)(LinkKind what, uint32_t node, void *userdata);
        /* Somebody with the key has written this, to us or to everybody */
        void (*letter)(uint32_t node, const LetterHead *head, Letter *l, void *userdata);
        /* A message was dropped: -EBADMSG or -EPROTONOSUPPORT, as from letter_open() */
        void (*rejected)(uint32_t node, int error, void *userdata);
} PostHandler;

/* Connects to fenced-cluster at this path, and again when it ends. Borrows path and cluster. */
int post_new(sd_event *event, const char *path, const Cluster *cluster, const PostHandler *handler,
        void *userdata, Post **ret);
Post *post_free(Post *p);
DEFINE_CLEANUP(Post *, post_free)

/* Of this executor. See LetterHead. */
uint64_t post_life(const Post *p);

/* Why nobody can be reached; "": somebody can, or the reason is not known. */
const char *post_trouble(const Post *p);

/* Starts a letter. The sender is filled in. */
void post_begin(Post *p, const LetterHead *head, Letter *ret);
/* Seals and sends. A letter that cannot be sent ends the connection to fenced-cluster: then all hosts are
 * gone and come back, and nobody has missed something without knowing it. */
void post_send(Post *p, uint32_t node, Letter *l);
/* Waits until corosync has taken all letters. Nothing can be sent any more. */
void post_close(Post *p);
