/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Loads /etc/fence-virt/channels.conf; see fence-virt-channels(5). */

#include "conf/conf.h"
#include "state/directories.h"

#define CHANNELS_LAST_GOOD_PATH ROOT_ACCEPTED_DIR "/channels.conf"

typedef struct ChannelsConf {
        char **bind_directories; /* [Channels] BindDirectory=, normalized; NULL: none */
} ChannelsConf;

/* Like conf_parse_file(), but a missing file counts as empty. */
int channels_conf_read(const char *path, ChannelsConf *ret, ConfError *ret_error);

/* The same, but if CHANNELS_PATH is invalid, logs that and reads its last valid copy, if there is one. */
int channels_conf_load(const char *path, ChannelsConf *ret, ConfError *ret_error);
void channels_conf_done(ChannelsConf *c);
