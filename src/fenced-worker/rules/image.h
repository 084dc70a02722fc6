/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The last part of a kill: the guest is off, and must not resume from a managed save image. */

#include "rules/deciding.h"

/* In case of an image that was not seen. The hook may have yet to run. */
[[nodiscard]] KillStep image_note_fence(Deciding *d);

[[nodiscard]] KillStep image_after_note(Deciding *d);

[[nodiscard]] KillStep image_clear(Deciding *d);

[[nodiscard]] KillStep image_after_set_aside(Deciding *d);

/* libvirt may have restored the domain before its image was set aside. */
[[nodiscard]] KillStep image_confirm(Deciding *d);

[[nodiscard]] KillStep image_clear_found_off(Deciding *d, Finding finding);
