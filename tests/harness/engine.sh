# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=bash
# Helpers for the mock oVirt engine (tests/ovirt), on top of tests/lib.sh. Its host name is engine.test.
#
#   engine_up HOST                 boots a host with an engine, which has the user fence@internal
#   engine_on HOST                 starts one on a host that is up
#   tell WORD...                   sends it a command, see engine.py
#   engine_known HOST              installs the engine's host name and certificate on HOST
#   engine_says GUEST STATUS       succeeds when the guest has this status
[ -n "${scratch:-}" ] || . "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"

engine_ca=/etc/engine-ca.pem

engine_up() {
        boot "$1"
        engine_on "$1"
}

engine_on() {
        engine_host=$1
        host "$1" systemd-run -q --unit=engine python3 "$top/tests/ovirt/engine.py" /run/engine 443
        wait_until 60 host "$1" test -S /run/engine/control || die "there is no engine"
}

tell() {
        host "$engine_host" python3 "$top/tests/ovirt/engine.py" tell /run/engine "$@"
}

engine_known() {
        echo "$(address "$engine_host") engine.test" >>"$(root_of "$1")/etc/hosts"
        put "$1" $engine_ca <"$(root_of "$engine_host")/run/engine/ca.pem"
}

engine_says() {
        local status
        status=$(tell status "$1") && [ -n "$status" ] || return 2
        [ "$status" = "$2" ]
}
