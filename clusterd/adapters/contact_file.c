#include "adapters/contact_file.h"

#include "adapters/log.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static struct last_contact load_contact(const struct contact_file *f)
{
    FILE *in = fopen(f->path, "re");
    struct last_contact c = {0};
    char boot[sizeof f->boot];
    int fields;

    if (in == NULL) {
        return c;
    }
    fields = fscanf(in, "%39s %" SCNu64 " %" SCNu64, boot, &c.at_ms, &c.waited_ms);
    (void)fclose(in);
    return fields == 3 && strcmp(boot, f->boot) == 0 ? c : (struct last_contact){0};
}

/* The line has a fixed length and is overwritten in one call, so neither a crash nor a full file system can
 * leave a partial record. */
static void save_contact(void *ctx, struct last_contact c)
{
    struct contact_file *f = ctx;
    char line[128];
    int len =
        snprintf(line, sizeof line, "%-39s %020" PRIu64 " %020" PRIu64 "\n", f->boot, c.at_ms, c.waited_ms);
    int fd = open(f->path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    bool failed = fd < 0 || write(fd, line, (size_t)len) != len;

    if (failed && !f->failed) {
        log_error("cannot write '%s': %s; if clusterd restarts without quorum, it may stop its VMs too early "
                  "or too late",
                  f->path, strerror(errno));
    }
    f->failed = failed;
    if (fd >= 0) {
        (void)close(fd);
    }
}

void contact_file_init_port(struct contact_file *f, const char *run_dir, const char *boot_id,
                            struct contact_port *out)
{
    *f = (struct contact_file){0};
    (void)snprintf(f->path, sizeof f->path, "%s/last-contact", run_dir);
    (void)snprintf(f->boot, sizeof f->boot, "%s", boot_id);
    *out = (struct contact_port){.ctx = f, .save = save_contact, .inherited = load_contact(f)};
}
