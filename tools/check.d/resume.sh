# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=bash
# Remembers what has passed, for tools/check --resume. Every run records; only one with RESUME=yes skips. $PASSED is the directory of the
# records for the tree as the run found it. Without that variable, nothing is recorded.

tree_files() { # FIND-EXPRESSION...
        find . \( -path ./.git -o -path './build*' -o -name __pycache__ \) -prune -o ! -type d "$@"
}

tree_hash() {
        {
                tree_files -printf '%p %m %l\n' | LC_ALL=C sort
                tree_files -type f -print0 | LC_ALL=C sort -z | xargs -0 sha256sum
        } | sha256sum | cut -c 1-32
}

# The variables of our environment that a test or a tool reads with a default, such as FUZZ_SECONDS or SEED.
settings_hash() {
        local name
        grep -rIhoE '(\$\{|(environ\.get|getenv)\(.)[A-Z][A-Z_]+' tests tools | grep -oE '[A-Z_]+$' | LC_ALL=C sort -u | while read -r name; do
                [[ " HOME PASSED PATH PWD RESUME RUN_BEGAN TAKEN TERM WERROR " = *" $name "* ]] || ! printenv "$name" || echo "is $name"
        done | cksum | cut -d ' ' -f 1
}

resume_begin() {
        export RUN_BEGAN=$PWD/build-check/logs/began PASSED
        touch "$RUN_BEGAN"
        PASSED=$PWD/build-check/passed/$(settings_hash)-$(tree_hash)
        mkdir -p "$PASSED"
}

# A test may have seen a file that was edited during the run, even if the edit was undone.
tree_is_untouched() {
        [ -z "$(tree_files -cnewer "$RUN_BEGAN" -print)" ] && [ "$(tree_hash)" = "${PASSED##*-}" ]
}

# Prints a SKIP line for each test of NAME, if that may be skipped. Otherwise NAME runs now, and an earlier pass no longer counts.
resume_skip() { # NAME
        [ -n "${PASSED:-}" ] || return 1
        local record=$PASSED/${1//\//-}
        if [ "$RESUME" = yes ] && [ -s "$record" ] && tree_is_untouched; then
                sed 's/^/SKIP /' "$record"
        else
                rm -f "$record"
                return 1
        fi
}

# Records NAME if the file has results, and none is a failure.
resume_record() { # NAME FILE
        [ -n "${PASSED:-}" ] || return 0
        local record=$PASSED/${1//\//-} partial
        if grep -aqE '^(PASS|SKIP) ' "$2" && ! grep -aq '^FAIL ' "$2" && tree_is_untouched; then
                partial=$(mktemp -p "$PASSED")
                sed -nE 's/^(PASS|SKIP) //p' "$2" >"$partial"
                mv "$partial" "$record"
        fi
}

# Runs CMD, which prints PASS and FAIL lines, unless NAME may be skipped.
resumable() { # NAME CMD...
        local output rc=0
        ! resume_skip "$1" || return 0
        output=$(mktemp)
        "${@:2}" | tee "$output" || rc=$?
        [ $rc != 0 ] || resume_record "$1" "$output"
        rm "$output"
        return $rc
}
