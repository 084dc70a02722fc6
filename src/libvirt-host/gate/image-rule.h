/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The one rule for managed save images, which applies to every start. No I/O: the simulator uses it too. */

#include "basic/base.h"

typedef enum ImageState {
        IMAGE_IN_DOUBT = 0, /* the domain may have been fenced since, so it neither resumes nor boots */
        IMAGE_OUTDATED, /* it was fenced since, so the image is set aside */
        IMAGE_CURRENT,
        IMAGE_NONE,
} ImageState;

/* 0 stands for never, and UINT64_MAX for a time that cannot be read. */
typedef struct ImageTimes {
        uint64_t saved_usec;
        uint64_t fenced_usec; /* the domain's last fence */
        uint64_t doubt_usec; /* fences until then may be unknown */
} ImageTimes;

[[nodiscard]] ImageState image_judge(const ImageTimes *times);
