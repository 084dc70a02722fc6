/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* From this call on, CLOCK_MONOTONIC and CLOCK_BOOTTIME of this thread pass only in sd_event_run(): a little with each iteration, and until
 * the next timer when nothing else is left to do. A busy machine then makes no timeout expire, and waiting takes no time. While a child
 * process exists, waiting takes real time. CLOCK_REALTIME stays real, since it is compared with the times of files. */
void virtual_clock_start(void);
