/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* What "add" and "remove" share: one group is edited in memory, and then applied to the host. */

#include "channel/channels-conf.h"
#include "setup/access.h"

typedef struct Membership {
        Transaction t;
        bool no_channel; /* set by the caller, like the options in t */
        Settings *settings;
        ChannelsConf channels;
        Domains domains;
        GroupFiles all; /* as on disk */
        const GroupFile *old; /* in `all`; NULL for a new group */
        GroupFile group; /* the edited copy */
        Keys keys;
        char *dropped; /* the names of the removed members, or NULL */
        Access access; /* set by membership_compare() */
        const struct Health *site; /* during fence_device_report(): has the members on other hosts */
} Membership;

/* Begins the transaction and reads the host. */
int membership_begin(Membership *m, const char *group);
/* Fails if the group's file has a syntax error. */
int membership_require_valid(Membership *m);

/* The first word of this list in the copy that is the same as a word of Members=, or NULL. */
const ConfWord *membership_find_word(const Membership *m, GroupKey key, const char *member);

/* These edit the copy, and fail through the transaction. */
int membership_append(Membership *m, GroupKey key, const char *word);
/* Removes the words of Nodes= about a member. Returns their number. */
int membership_forget_node(Membership *m, const char *member);
/* Removes a word of Members=, and its node unless another word denotes the same domain. */
int membership_drop(Membership *m, const ConfWord *member);
/* Removes every word of Sources= for this key. Returns their number. */
int membership_drop_key(Membership *m, const char *name);

/* Replaces a node name of this group by its domain. Returns 1 if it was one. The caller frees the result. */
int membership_resolve(Membership *m, const char *word, char **ret_domain);
/* The first group that has this word as a member or node, or NULL. */
const GroupFile *membership_find_group(const Membership *m, const char *word);
/* The name and UUID that a word may stand for: those of a local domain, else the word itself. */
Identity membership_identify(const Membership *m, const char *word);

/* Reports what the edits mean for access. */
void membership_compare(Membership *m);
/* Writes the file, or deletes it if no member is left, and checks the configuration. */
int membership_store(Membership *m);
/* Reloads, removes the channels of former members that no group needs, and warns of members that cannot be fenced. */
int membership_activate(Membership *m, bool start);

/* Ends the transaction, and frees everything. Returns the exit status. */
int membership_end(Membership *m, int result);

/* fence-device.c: tells the administrator how to configure the group's fence device in Pacemaker. */

/* Fails if two members would have the same node name, since the cluster would then fence the wrong one. */
int fence_device_check(Membership *m);

/* Adds the commands for the cluster to the report. creates: else only a change of the device is mentioned. */
void fence_device_report(Membership *m, bool creates);
/* For a host that only repeats the command, while another prints the map. */
void fence_device_forget_map(Membership *m);
