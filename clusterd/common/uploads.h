/*
 * uploads.h - the files that `volume upload` stores on a volume.
 */
#ifndef CLUSTERD_COMMON_UPLOADS_H
#define CLUSTERD_COMMON_UPLOADS_H

#include <time.h>

#define IMAGES_DIRECTORY "images"
/* The prefix of an unfinished file. Its upload holds a flock() on it. */
#define UPLOAD_PARTIAL  ".upload-"
#define UPLOAD_SILENT_S 120 /* an upload fails if it gets no data for this long */

/* Deletes the unfinished files that a crash has left on the volume: those without a lock. Spares files that
 * were written within `idle_s`, unless that is 0, because some file systems do not share locks among hosts.
 */
void uploads_delete_abandoned(const char *volume, time_t idle_s);
/* Deletes the name only if it still belongs to the open file. */
void uploads_unlink(int directory, const char *name, int fd);

#endif
