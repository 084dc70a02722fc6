---
# SPDX-License-Identifier: LGPL-2.1-or-later
requires_ansible: ">=2.14.0"
