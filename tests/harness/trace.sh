# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=bash
# Helpers for the traces of requests, on top of tests/lib.sh.
#
#   trace HOST ID                  all that the journal has for the request, as "PROGRAM: MESSAGE"
#   in_order TEXT REGEX...         lines of the text match these, in this order
#   debug_everywhere HOST          sets SYSTEMD_LOG_LEVEL=debug in all our services, and restarts those that run
#   journal_has_secret HOST FILE   a field has the first 16 bytes of the file: as they are, in hexadecimal or in Base64. 1: none has
[ -n "${scratch:-}" ] || . "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"

trace() {
        host "$1" journalctl --sync &&
                host "$1" journalctl -q --no-hostname -o short-unix "FENCE_REQUEST_ID=$2" | sed -E 's/^[0-9.]+ ([^[]+)\[[0-9]+\]/\1/'
}

in_order() {
        local line text=$1
        shift
        while [ $# -gt 0 ] && IFS= read -r line; do
                ! [[ $line =~ $1 ]] || shift
        done <<<"$text"
        [ $# = 0 ] || echo "no later line matches '$1'"
        [ $# = 0 ]
}

debug_everywhere() {
        printf '[Service]\nEnvironment=SYSTEMD_LOG_LEVEL=debug\n' | put "$1" /etc/systemd/system/fence-virt-.service.d/debug.conf
        host "$1" bash -c 'systemctl daemon-reload && systemctl try-restart fence-virt-{exec,cluster,outage,listen@tcp}.service'
}

journal_has_secret() {
        host "$1" journalctl --sync && host "$1" journalctl -o export >"$scratch/journal" && [ -s "$scratch/journal" ] && [ -s "$2" ] || return 2
        python3 - "$scratch/journal" "$2" <<'END'
import base64, pathlib, sys
journal, secret = (pathlib.Path(path).read_bytes() for path in sys.argv[1:])
forms = [secret[:16], secret[:16].hex().encode(), secret[:16].hex().upper().encode(), base64.b64encode(secret[:15]).rstrip(b"=")]
sys.exit(0 if any(form in journal for form in forms) else 1)
END
}
