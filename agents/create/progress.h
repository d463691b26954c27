/* progress.h - shows the progress of a long copy on standard error, and tells the copy when to stop. */
#ifndef CLUSTERD_CREATE_PROGRESS_H
#define CLUSTERD_CREATE_PROGRESS_H

#include "common/err.h"
#include "disk/qemu_img.h"

/*
 * From now on, Ctrl-C, SIGTERM and the death of the parent process only make progress_check() fail. So does
 * an error from `watch`, which is called every few seconds unless it is NULL. One process shows one copy at a
 * time.
 */
void progress_init(const char *vm_name, bool quiet, int (*watch)(void *ctx, struct err *e), void *ctx);
/* Announces a step, such as "copying disk vda". */
void progress_begin_step(const char *fmt, ...) __attribute__((format(printf, 1, 2)));
void progress_show(double fraction);
/* Needs no progress_init(). Returns false unless this process works for an operation, which then shows it. */
bool progress_report_to_operation(double fraction);
void progress_end_step(void);
/* Returns RC_OK if the work is to continue. */
int progress_check(struct err *e);
int progress_show_and_check(double fraction, struct err *e);
/* Runs `qemu-img convert` as the current step. */
int progress_convert_image(struct qemu_img_convert convert, struct err *e);

#endif
