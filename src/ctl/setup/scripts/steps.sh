# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=sh
# The steps of connect-model.h. Only the body of a function is sent, as one line, which a dry run prints for a person to type. So a function
# cannot call another, and takes its arguments only as "$@", in whose place the dry run prints them.
#
# In the directories of the executor's user, these steps only delete. Neither "rm" of a direct entry nor "find -delete" follows a link or
# opens a FIFO.

apt_get() {
        DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends --no-remove -o DPkg::Lock::Timeout=60 \
                -o DPkg::Options::=--force-confold corosync
}

dnf_install() {
        dnf install -y corosync
}

stop() {
        systemctl stop corosync
}

# If the executor keeps the setting, so do the files.
drop_only_host() {
        file=@ONLY_HOST_PATH@ old=@ONLY_HOST_REMOVED_PATH@ &&
                { [ ! -e $file ] || mv $file $old; } &&
                if systemctl try-reload-or-restart @EXECUTOR_UNIT@; then rm $old; else mv $old $file; false; fi
}

# The executor gets the key when it starts.
make_key() {
        test ! -e @COROSYNC_KEY@ && corosync-keygen && systemctl --no-block try-restart @EXECUTOR_UNIT@
}

# The input is the key in base64. The file appears complete or not at all.
copy_key() {
        mkdir -p /etc/corosync && umask 277 && base64 -d >@COROSYNC_KEY@.new && test -s @COROSYNC_KEY@.new && sync -d @COROSYNC_KEY@.new &&
                mv @COROSYNC_KEY@.new @COROSYNC_KEY@ && systemctl --no-block try-restart @EXECUTOR_UNIT@
}

restart_dropin() {
        # shellcheck disable=SC2174 # the parent exists
        mkdir -p -m 755 @RESTART_DROPIN_DIR@ && ln -s @LIBEXECDIR@/corosync-restart.conf @RESTART_DROPIN@ && systemctl daemon-reload
}

leave() {
        systemctl -q disable --now corosync
}

reload() {
        corosync-cfgtool -R
}

restart() {
        systemctl restart corosync
}

start() {
        systemctl -q enable --now corosync
}

# The executor drops a host by itself if that is still down with the new node list. The plan has verified more than the executor can.
forget() { # HOST...
        systemctl try-reload-or-restart @EXECUTOR_UNIT@ &&
                (for host in "$@"; do @SBINDIR@/fence-virtctl host "$host" forget ||
                        ! @SBINDIR@/fence-virtctl host | cut -d ' ' -f 1 | grep -qxF "$host" || exit; done)
}

# A later cluster must not wait for the hosts of this one.
separate() {
        systemctl -q disable --now @CLUSTER_UNIT@ &&
                rm -f @POWER_CONF@ @POWER_CONF@~ @ROOT_ACCEPTED_DIR@/power.conf &&
                systemctl try-reload-or-restart @EXECUTOR_UNIT@ &&
                rm -f @STATE_DIR@/hosts @EXEC_RUN_DIR@/hosts @STATE_DIR@/@GATE_DECLARATION@.[0-9]*
}

# systemd drops the socket's own reload while the executor starts. "start" waits for that to end.
socket() { # FURTHER-UNIT...
        systemctl -q enable --now @CLUSTER_UNIT@ "$@" &&
                systemctl start @EXECUTOR_UNIT@ && systemctl reload @EXECUTOR_UNIT@
}

remove_devices() { # HOST...
        (for host in "$@"; do @SBINDIR@/fence-virtctl host "$host" power --remove || exit; done)
}

# With the executor's copies. The files of corosync go last, since they show a repeated command that the step is incomplete.
delete_secrets() { # KEY-FILE...
        rm -f @POWER_CONF@ @POWER_CONF@~ @ROOT_ACCEPTED_DIR@/power.conf "$@" &&
                { [ ! -d @STATE_DIR@ ] || find -H @STATE_DIR@ -ignore_readdir_race \
                        \( -path '@LAST_GOOD_CONF_DIR@*/keys' -o -path '@LAST_GOOD_CONF_DIR@*/keys/*' \) -delete; } &&
                rm -f @COROSYNC_KEY@ @COROSYNC_KEY_COPY@ @RESTART_DROPIN@ && systemctl daemon-reload &&
                touch @COROSYNC_CONF@ && mv @COROSYNC_CONF@ @COROSYNC_CONF_REMOVED@ &&
                { systemctl try-restart @EXECUTOR_UNIT@ || :; }
}

delete_cluster() {
        systemctl -q disable --now corosync &&
                rm -f @COROSYNC_KEY@ @COROSYNC_KEY_COPY@ @RESTART_DROPIN@ && systemctl daemon-reload &&
                rm -f @COROSYNC_CONF@
}
