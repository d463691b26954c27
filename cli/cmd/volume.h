/* volume.h - a step of `volume add` that other commands share. */
#ifndef CLI_CMD_VOLUME_H
#define CLI_CMD_VOLUME_H

#include "cli.h"

/* Waits until a volume that was just added is online. *volume is the reply to `volume show`, owned by the
 * caller. Returns 0, or the code of the printed error. */
int volume_wait_until_online(struct cli *c, const char *name, struct json_object **volume);

#endif
