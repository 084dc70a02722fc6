/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The oVirt backend. open() takes the credentials directory and succeeds even without valid settings; each job then
 * fails with the configuration error. */

#include "serve.h"

extern const Backend backend_manager;
