# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=bash
# bash completion for fence-virtctl. Verbs and options are read from --help.

_fence_virtctl_files() { # DIRECTORY SUFFIX [PREFIX]
        local file
        for file in "@CONFDIR@/$1"/*"$2"; do
                file=${file##*/}
                [[ $file = "*$2" || $file = *.next.key ]] || printf '%s\n' "${3:-}${file%"$2"}"
        done
}

# Also their nodes, if the user may read the groups.
_fence_virtctl_domains() {
        timeout 2 virsh -qr -c qemu:///system list --all --name
        cat "@CONFDIR@"/groups.d/*.conf | sed -n 's/^Nodes *=//p' | grep -oE '=[A-Za-z0-9._-]+([ ,"]|$)' | tr -d '= ,"'
}

_fence_virtctl_candidates() { # CURRENT PREVIOUS [VERB [ARGUMENT...]]
        case $2:$1 in
        --key:*) _fence_virtctl_files keys .key ;;
        *:--key=*) _fence_virtctl_files keys .key --key= ;;
        --since:* | --limit:* | --timeout:* | *:--*=*) ;;
        *:-*)
                echo --help
                if [ $# -gt 2 ]; then
                        fence-virtctl "$3" --help | grep -oE -- '--[a-z][a-z0-9-]*=?'
                else
                        printf '%s\n' --json --version
                fi
                ;;
        *) _fence_virtctl_arguments "${@:3}" ;;
        esac
}

_fence_virtctl_arguments() { # [VERB [ARGUMENT...]]
        case ${1:-}:$# in
        :0 | help:1) fence-virtctl --help | sed -n '/^Examples/q; s/^  \([a-z]\+\) .*/\1/p' ;;
        add:1 | remove:1 | test:1) _fence_virtctl_files groups.d .conf ;;
        add:* | remove:* | explain:3 | history:1 | test:2) _fence_virtctl_domains ;;
        connect:*) compgen -A hostname ;;
        explain:1)
                _fence_virtctl_domains
                _fence_virtctl_files keys .key key:
                ;;
        explain:2) printf '%s\n' off on reboot status list monitor ;;
        key:1) printf '%s\n' list new rotate remove ;;
        key:2) [[ $2 != rotate && $2 != remove ]] || _fence_virtctl_files keys .key ;;
        host:1) fence-virtctl host --json | grep -o '"name": *"[^"\\]*"' | cut -d '"' -f 4 ;;
        host:2) printf '%s\n' power-off power-on confirm-off unknown forget power ;;
        host:3) [ "$3" != power ] || printf '%s\n' fence_ipmilan fence_redfish ;;
        esac
}

_fence_virtctl() {
        local cur prev words cword arguments=() word quoted i
        _init_completion -n =: || return

        for ((i = 1; i < cword; i++)); do
                case ${words[i]} in
                --key | --since | --limit | --timeout | --root) ((i++)) ;;
                -*) ;;
                *) arguments+=("${words[i]}") ;;
                esac
        done
        if [[ $cur != -* && ($prev = --root || ${arguments[0]:-} = import) ]]; then
                _filedir
                return
        fi
        # Not compgen -W, which would expand the names.
        while IFS= read -r word; do
                printf -v quoted %q "$word"
                [[ $word && $quoted = "$cur"* ]] || continue
                # readline replaces only the text after the last separator.
                COMPREPLY+=("${quoted#"${cur%"${cur##*[=:]}"}"}")
        done < <(_fence_virtctl_candidates "$cur" "$prev" "${arguments[@]}" 2>/dev/null)
        [[ ${COMPREPLY[0]:-} != *= ]] || compopt -o nospace
}

complete -F _fence_virtctl fence-virtctl
