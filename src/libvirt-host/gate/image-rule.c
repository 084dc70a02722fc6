/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "gate/image-rule.h"

ImageState image_judge(const ImageTimes *times) {
        if (times->saved_usec == 0)
                return IMAGE_NONE;
        if (times->fenced_usec == 0 && times->doubt_usec == 0)
                return IMAGE_CURRENT;
        if (times->saved_usec == UINT64_MAX || times->fenced_usec == UINT64_MAX)
                return IMAGE_IN_DOUBT;
        if (times->saved_usec <= times->fenced_usec)
                return IMAGE_OUTDATED;
        return times->saved_usec <= times->doubt_usec ? IMAGE_IN_DOUBT : IMAGE_CURRENT;
}
