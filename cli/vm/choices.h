/* choices.h - `vm create --list`: the templates, images and networks that a new VM can use. */
#ifndef CLI_CHOICES_H
#define CLI_CHOICES_H

#include "cli.h"

/* Returns 0, or the code of the printed error. */
int choices_print(struct cli *c);

#endif
