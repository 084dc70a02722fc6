/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Validates the configuration as a reload does. */

/* Returns 1 if it is valid, 0 if not, or a negative errno. The messages are lines, and the caller frees them. */
int check_configuration(char **ret_messages);
