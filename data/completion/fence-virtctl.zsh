#compdef fence-virtctl
# SPDX-License-Identifier: LGPL-2.1-or-later
# zsh completion for fence-virtctl. Verbs and options are read from --help.

local expl previous=$words[CURRENT-1] i
local -a arguments names keys

for ((i = 2; i < CURRENT; i++)); do
        case $words[i] in
        --key | --since | --limit | --timeout | --root) ((i++)) ;;
        -*) ;;
        *) arguments+=("$words[i]") ;;
        esac
done
keys=(@CONFDIR@/keys/*.key(N:t:r))
keys=(${keys:#*.next})

if [[ $previous = --key ]] || compset -P '--key='; then
        _wanted keys expl key compadd -a keys
        return
elif [[ $previous = --root ]] || compset -P '--root='; then
        _directories
        return
elif [[ $previous = --(since|limit|timeout) || $PREFIX = --*=* ]]; then
        _message value
        return
elif [[ $PREFIX = -* ]]; then
        names=(--json --version)
        ((!$#arguments)) || names=(${(f)"$(fence-virtctl $arguments[1] --help 2>/dev/null | grep -oE -e '--[a-z][a-z0-9-]*=?')"})
        _wanted options expl option compadd -S '' -- ${(M)names:#*=}
        _wanted options expl option compadd -- --help ${names:#*=}
        return
fi

case $arguments[1]:$#arguments in
:0 | help:1)
        names=(${(f)"$(fence-virtctl --help | sed -n '/^Examples/q; s/^  \([a-z]\+\) .*/\1/p')"})
        _wanted verbs expl verb compadd -a names
        ;;
(add|remove|test):1)
        names=(@CONFDIR@/groups.d/*.conf(N:t:r))
        _wanted groups expl group compadd -a names
        ;;
(add|remove):* | explain:[13] | history:1 | test:2)
        names=(${(f)"$(timeout 2 virsh -qr -c qemu:///system list --all --name 2>/dev/null)"})
        names+=($(cat /dev/null @CONFDIR@/groups.d/*.conf(N) 2>/dev/null | sed -n 's/^Nodes *=//p' | grep -oE '=[A-Za-z0-9._-]+([ ,"]|$)' | tr -d '= ,"'))
        [[ $arguments[1]:$#arguments != explain:1 ]] || names+=(key:$^keys)
        _wanted domains expl domain compadd -a names
        ;;
connect:*) _hosts ;;
explain:2) _wanted actions expl action compadd off on reboot status list monitor ;;
key:1) _wanted verbs expl verb compadd list new rotate remove ;;
key:2) [[ $arguments[2] = (rotate|remove) ]] && _wanted keys expl key compadd -a keys ;;
host:1)
        names=(${(f)"$(fence-virtctl host --json 2>/dev/null | grep -o '"name": *"[^"\\]*"' | cut -d '"' -f 4)"})
        _wanted hosts expl host compadd -a names
        ;;
host:2) _wanted states expl state compadd power-off power-on confirm-off unknown forget power ;;
host:3) [[ $arguments[3] = power ]] && _wanted agents expl agent compadd fence_ipmilan fence_redfish ;;
import:1) _files ;;
*) return 1 ;;
esac
