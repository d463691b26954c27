/*
 * copy_method.h - predicts how a planned storage migration will copy each image. The daemon cannot do
 * this, because it never reads a volume.
 */
#ifndef CLI_COPY_METHOD_H
#define CLI_COPY_METHOD_H

struct json_object;

/*
 * Sets "method" for each file in a plan's row that has internal snapshots, or for which --keep left a file
 * on the target volume. The latter case also sets "kept_file", and "kept_bytes" if that file can be
 * reused.
 */
void copy_method_predict_for_plan_row(struct json_object *row);

#endif
