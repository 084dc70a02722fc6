# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=sh
# Prints the status as JSON, and succeeds even if the host is not ready.
@SBINDIR@/fence-virtctl status --timeout=20 --json || :
