#include "disk/qemu_img.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/program.h"

struct command_line {
    const char *args[32];
    size_t n;
    char number[24];
};

static void add(struct command_line *line, const char *word)
{
    line->args[line->n++] = word;
}

static void add_flag(struct command_line *line, const char *flag, bool wanted)
{
    if (wanted) {
        add(line, flag);
    }
}

static void add_option(struct command_line *line, const char *option, const char *value)
{
    if (value != NULL) {
        add(line, option);
        add(line, value);
    }
}

/* A command line has space for one number. */
static void add_number(struct command_line *line, uint64_t number)
{
    (void)snprintf(line->number, sizeof line->number, "%" PRIu64, number);
    add(line, line->number);
}

static qemu_img_progress_fn *progress_listener;

/* qemu-img reports "    (24.00/100%)". */
static bool parse_progress(const char *report)
{
    const char *at = strrchr(report, '(');

    if (at == NULL || strstr(at, "/100%)") == NULL) {
        return progress_listener(-1);
    }
    return progress_listener(strtod(at + 1, NULL) / 100);
}

int qemu_img_run(const char *const *args, qemu_img_progress_fn *on_progress, struct err *e)
{
    if (on_progress == NULL) {
        return program_run(args, e);
    }
    progress_listener = on_progress;
    return program_run_with_progress(args, parse_progress, e);
}

int qemu_img_convert(const struct qemu_img_convert *c, struct err *e)
{
    struct command_line line = {.args = {"qemu-img", "convert"}, .n = 2};

    add_flag(&line, "-n", c->target_exists);
    add_flag(&line, "-W", c->out_of_order);
    add_flag(&line, "--target-is-zero", c->target_is_zero);
    add_flag(&line, "--force-share", c->force_share);
    add_option(&line, "-f", c->source_format);
    add_option(&line, "-O", c->target_format);
    add_option(&line, "-T", c->source_cache);
    add_option(&line, "-t", c->target_cache);
    if (c->backing != NULL) {
        add_option(&line, "-F", "qcow2");
        add_option(&line, "-B", c->backing);
    }
    if (c->bytes_per_second > 0) {
        add(&line, "-r");
        add_number(&line, c->bytes_per_second);
    }
    add(&line, "--");
    add(&line, c->source);
    add(&line, c->target);
    return qemu_img_run(line.args, c->on_progress, e);
}

int qemu_img_resize(const char *image, const char *format, uint64_t bytes, bool may_shrink, struct err *e)
{
    struct command_line line = {.args = {"qemu-img", "resize", "-q", "-f", format}, .n = 5};

    add_flag(&line, "--shrink", may_shrink);
    add(&line, image);
    add_number(&line, bytes);
    return program_run(line.args, e);
}
