/* make_room.h - `make-room`, and the table of a plan's steps. */
#ifndef CLUSTERD_CLI_CMD_MAKE_ROOM_H
#define CLUSTERD_CLI_CMD_MAKE_ROOM_H

#include "cli.h"

int run_make_room(struct cli *c);
void make_room_print_steps(struct json_object *steps);

#endif
