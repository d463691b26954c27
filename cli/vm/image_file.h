/*
 * image_file.h - a stranger's disk image that a command copies or attaches. The program `import` reads it.
 *
 * The functions that return an int return 0, or the code of the printed error.
 */
#ifndef CLI_IMAGE_FILE_H
#define CLI_IMAGE_FILE_H

#include "vm/import_reader.h"
#include "vm/new_disks.h"

bool image_file_is_iso(const char *path);
/* import_reader_call() for a request about `location`. */
int image_file_call_reader(struct import_reader *r, struct cli *c, const char *location,
                           struct json_object *request, struct json_object **result);
/* Checks the image. It can be read until `r` ends. The caller owns *image (agents/import/describe.h), even
 * after an error. */
int image_file_open(struct import_reader *r, struct cli *c, const char *location, struct json_object **image);
/* Plans a converted copy of an opened image. `size` is as in struct disk_request. */
void image_file_add_copy(struct new_disks *n, struct json_object *image, const char *target, uint64_t size);
/* Refuses an image that the VM would misread in this format. `format` is NULL if none is known. An image that
 * this user cannot read on this host is judged by its name. */
int image_file_check_format(struct cli *c, const char *path, const char *format);

#endif
