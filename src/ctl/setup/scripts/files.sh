# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=sh
# Prints the fact "file" of connect-facts.h for the keys, the settings, the groups and the power devices.
. ./executor-files.sh
. ./settings.sh

begin_fact() { # PATH
        printf 'file=%s ' "$(printf %s "$1" | base64 -w 0)"
}

# Ends whatever a login script has printed.
echo

limit_files @KEYS_DIR@/*.key
for file in @KEYS_DIR@/*.key; do
        [ -h "$file" ] || [ -e "$file" ] || continue
        # Messages and the commands of a dry run contain the name.
        case $file in *[[:cntrl:]]*) fail "The name of $file has a control character. Rename or delete that file." ;; esac
        bytes=$(read_key "$file" | base64 -w 0)
        case $(printf %s "$bytes" | base64 -d | wc -c) in
        0 | "$((key_size_max + 1))") fail "$file is not a regular file of 1 byte to 1 MiB that the user @EXEC_USER@ can read. Replace or delete it." ;;
        esac
        begin_fact "$file"
        printf '%s\n' "$bytes"
done

for file in @LEGACY_KEY_PATH@ @REMOVED_KEYS_PATH@ @CONFDIR@/fence-virt.conf @CONFDIR@/fence-virt.conf.d/*.conf @CHANNELS_PATH@ \
        @GROUP_FILES_DIR@/*.conf @POWER_CONF@; do
        if [ -e "$file" ] && ! is_only_host_file "$file"; then
                begin_fact "$file"
                base64 -w 0 -- "$file" || exit
                echo
        fi
done
