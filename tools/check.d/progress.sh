# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=bash
# Shows how far the running stages of tools/check are, from their logs.

# The last step that ninja or meson has counted, or else the number of results.
describe_progress() { # LOG
        local step
        step=$(tail -n 1 "$1" | sed -nE 's,^\[([0-9]+)/([0-9]+)\] .*,building \1 of \2,p; s,^ *([0-9]+)/([0-9]+) .*,test program \1 of \2,p')
        echo "${step:-$(grep -acE '^(PASS|FAIL) ' "$1") done}"
}

# Prints a line every $PROGRESS_SECONDS, until the caller's process ends. A stage runs while there is a file LOG.running.
show_progress() { # LOG-DIRECTORY
        local marker log line
        while ! timeout --foreground "${PROGRESS_SECONDS:-15}" tail -s 0.2 --pid=$$ -f /dev/null; do
                line=
                for marker in "$1"/*.running; do
                        log=${marker%.running}
                        [ ! -e "$log" ] || line+="; $(basename "${log%.*.log}"): $(describe_progress "$log")"
                done
                [ -z "$line" ] || printf '  [%d:%02d] %s\n' $((SECONDS / 60)) $((SECONDS % 60)) "${line#; }"
        done
}
