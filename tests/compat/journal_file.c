#include "journal_file.h"

#include <stdio.h>
#include <stdlib.h>

[[noreturn]] static void die(const char *what, const char *path)
{
    (void)fprintf(stderr, "%s %s\n", what, path);
    exit(2);
}

void journal_file_open(struct journal_file *file, const char *path)
{
    FILE *f = fopen(path, "r");
    char block[4096];
    size_t len;

    if (f == NULL) {
        die("cannot open", path);
    }
    *file = (struct journal_file){.path = path, .data = BUF_INIT};
    while ((len = fread(block, 1, sizeof block, f)) > 0) {
        buf_raw(&file->data, block, len);
    }
    (void)fclose(f);
    rd_init(&file->left, file->data.data, file->data.len);
}

bool journal_file_next(struct journal_file *file, uint64_t *term, uint64_t *index, struct event *e)
{
    while (rd_left(&file->left) > 0) {
        const uint8_t *data;
        size_t len;

        *term = rd_u64(&file->left);
        *index = rd_u64(&file->left);
        data = rd_blob(&file->left, &len);
        if (file->left.bad) {
            die("cannot read", file->path);
        }
        if (event_decode(e, data, len, NULL) == 0) { /* some scenarios send nonsense on purpose */
            return true;
        }
    }
    return false;
}

void journal_file_close(struct journal_file *file)
{
    buf_fini(&file->data);
}
