/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

#include <stdio.h>

void cr_redirect_stdout(void);
FILE *cr_get_redirected_stdout(void);
