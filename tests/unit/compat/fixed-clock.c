/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* State files hold times since boot. With --wrap=clock_gettime, the test runs at the time of the recording. */

#include "samples.h"

int fixed_clock(clockid_t clock, struct timespec *ret) __asm__("__wrap_clock_gettime");

int fixed_clock(clockid_t clock, struct timespec *ret) {
        *ret = (struct timespec){ .tv_sec = SAMPLE_CLOCK_SEC };
        return 0;
}
