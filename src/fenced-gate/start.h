/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Runs the rule of start-rule.h for the records of one domain, until it has none. Needs a process of its own, since libvirt may block. */
void start_serve_domain(const char *uuid);
