/*
 * copy_method.h - predicts how a planned storage migration will copy each image. The daemon cannot do
 * this, because it never reads a volume.
 */
#ifndef CLI_COPY_METHOD_H
#define CLI_COPY_METHOD_H

struct json_object;

/*
 * Predicts the copy method for the files in `row`, which is one VM's part of the plan. Sets a file's
 * "method" only in two cases:
 * - the file has internal snapshots;
 * - an earlier move with --keep left an old copy on the target volume. Then it also sets "kept_file", and
 *   "kept_bytes" if that copy will be overwritten.
 */
void copy_method_predict_for_plan_row(struct json_object *row, bool may_overwrite);

#endif
