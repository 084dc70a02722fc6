# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=sh
# backend-state.sh save|compare|restore|drop: the files and sockets with which the role sets up the backend, as they were before this run.
# compare prints those that differ now.
set -e
saved=/run/fence-virt-ansible
files='fence-virt.conf.d/ansible.conf fence-virt.conf.d/hosts.conf fence-virt.conf.d/only-host.conf amqp.conf amqp-ca.pem delegate.conf
        manager.conf manager-ca.pem'
sockets='fence-virt-amqp.socket fence-virt-cluster.socket'

is_new() { # SOCKET
        [ ! -e "$saved/$1" ] && systemctl --quiet is-enabled "$1" 2>/dev/null
}

differs() { # FILE
        { [ -e "$saved/$1" ] || [ -e "/etc/fence-virt/$1" ]; } && ! cmp -s "$saved/$1" "/etc/fence-virt/$1"
}

case $1 in
save)
        rm -rf $saved
        (umask 077 && mkdir -p $saved/fence-virt.conf.d)
        for file in $files; do
                [ ! -e "/etc/fence-virt/$file" ] || cp -p "/etc/fence-virt/$file" "$saved/$file"
        done
        for socket in $sockets; do
                ! is_new "$socket" || : >"$saved/$socket"
        done
        ;;
compare)
        for file in $files; do
                ! differs "$file" || echo "$file"
        done
        for socket in $sockets; do
                ! is_new "$socket" || echo "$socket"
        done
        ;;
restore)
        [ -d $saved ] # without it, every file would count as new
        for socket in $sockets; do
                ! is_new "$socket" || systemctl --quiet disable --now "$socket"
        done
        for file in $files; do
                differs "$file" || continue
                if [ -e "$saved/$file" ]; then cp -p "$saved/$file" "/etc/fence-virt/$file"; else rm "/etc/fence-virt/$file"; fi
        done
        systemctl try-restart fence-virt-amqp.service
        systemctl try-reload-or-restart fence-virt-exec.service
        ;;
drop) rm -rf $saved ;;
*) exit 2 ;;
esac
