/*
 * copy_method.h - how each image of a planned storage migration will be copied. The daemon cannot tell,
 * because it never reads a volume.
 */
#ifndef CLI_COPY_METHOD_H
#define CLI_COPY_METHOD_H

struct json_object;

/*
 * Sets "method" for the files of a plan's row that have internal snapshots, or a kept file on their target
 * volume. The latter also get "kept_file", and "kept_bytes" if that file can be reused.
 */
void copy_method_add(struct json_object *row);

#endif
