/* user_data.h - finds the mistakes for which cloud-init ignores user data, and leaves a VM without a login.
 */
#ifndef CLI_USER_DATA_H
#define CLI_USER_DATA_H

#include "common/err.h"

/* Returns 0, RC_BAD_INPUT or RC_NO_MEMORY. The error never quotes the text. */
int user_data_check(const char *text, struct err *err);

#endif
