#include "volume/drbd.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include "base/program.h"
#include "common/buf.h"
#include "common/cleanup.h"
#include "common/rc.h"

#define ADDRESSES_MAX 32
#define WORD_SIZE     136 /* a resource name has up to 127 characters */

/* ---- parser for `drbdsetup show`: "resource r0 { ... volume 0 { device minor 0; } }" ---- */

struct reader {
    const char *at;
    char word[WORD_SIZE]; /* the current token; "{", "}" and ";" are tokens too */
};

/* Reads the next token. Returns false at the end of the text or if the token is too long. */
static bool next_token(struct reader *r)
{
    bool quoted;
    size_t len;

    r->at += strspn(r->at, " \t\n");
    while (*r->at == '#') { /* skip comments such as "# bytes/second" */
        r->at += strcspn(r->at, "\n");
        r->at += strspn(r->at, " \t\n");
    }
    quoted = *r->at == '"';
    if (quoted) {
        r->at++;
        len = strcspn(r->at, "\"");
    } else {
        len = strcspn(r->at, " \t\n{};\"");
        len += len == 0 && *r->at != '\0';
    }
    if (*r->at == '\0' || len >= sizeof r->word) {
        return false;
    }
    memcpy(r->word, r->at, len);
    r->word[len] = '\0';
    r->at += len + (quoted && r->at[len] == '"');
    return true;
}

static bool token_is(const struct reader *r, const char *word)
{
    return strcmp(r->word, word) == 0;
}

struct resource {
    char name[WORD_SIZE], volume[WORD_SIZE], address[ADDRESSES_MAX][WORD_SIZE];
    unsigned n, depth, volume_depth; /* address count; brace depth now and of the current volume (or 0) */
    bool found, here, fenced;
};

/* Adds a host address to the DRBD resource. Skips duplicates, because each connection lists the addresses
 * of both ends. */
static bool add_address(struct resource *x, const char *address)
{
    for (unsigned i = 0; i < x->n; i++) {
        if (strcmp(x->address[i], address) == 0) {
            return true;
        }
    }
    if (x->n == ADDRESSES_MAX) {
        return false;
    }
    (void)snprintf(x->address[x->n++], WORD_SIZE, "%s", address);
    return true;
}

/* Handles one token inside a resource. DRBD 8.4 has a fencing policy per volume, DRBD 9 per connection.
 * Returns false if an address is missing or there are too many. */
static bool parse_resource_token(struct resource *x, struct reader *r, unsigned minor)
{
    if (token_is(r, "{")) {
        x->depth++;
    } else if (token_is(r, "}")) {
        x->depth--;
        if (x->depth < x->volume_depth) {
            x->volume_depth = 0;
            x->here = false;
        }
    } else if (token_is(r, "volume") && x->volume_depth == 0) {
        x->volume_depth = x->depth + 1;
        if (next_token(r) && !x->found) {
            memcpy(x->volume, r->word, sizeof x->volume);
        }
    } else if (token_is(r, "minor")) {
        x->here = next_token(r) && strtoul(r->word, NULL, 10) == minor;
        x->found = x->found || x->here;
    } else if (token_is(r, "fencing") && next_token(r)) {
        x->fenced = x->fenced || (!token_is(r, "dont-care") && (x->here || x->volume_depth == 0));
    } else if (token_is(r, "ipv4") || token_is(r, "ipv6") || token_is(r, "ssocks") || token_is(r, "sdp")) {
        return next_token(r) && add_address(x, r->word);
    }
    return true;
}

static bool format_drbd_id(struct resource *x, char id[DISK_ID_SIZE])
{
    (void)snprintf(id, DISK_ID_SIZE, "DRBD %s/%s", x->name, x->volume);
    /* Without a peer, the disk is local to this host. */
    return disk_id_append_sorted_names(id, x->address, x->n, sizeof x->address[0]) && x->n > 1;
}

bool drbd_find_resource_by_minor(const char *drbdsetup_show_output, unsigned minor, char id[DISK_ID_SIZE],
                                 bool *has_fencing_policy)
{
    struct reader r = {.at = drbdsetup_show_output};
    struct resource *x = calloc(1, sizeof *x);
    bool good = x != NULL, found = false;

    while (good && !found && next_token(&r)) {
        if (x->depth == 0 && token_is(&r, "resource")) {
            memset(x, 0, sizeof *x);
            good = next_token(&r);
            memcpy(x->name, r.word, sizeof x->name);
        } else if (x->depth == 0 && !token_is(&r, "{")) {
            good = false;
        } else {
            good = parse_resource_token(x, &r, minor);
            found = good && x->depth == 0 && x->found;
        }
    }
    found = found && format_drbd_id(x, id);
    *has_fencing_policy = found && x->fenced;
    free(x);
    return found;
}

/* ---- this host's copy ---- */

/* Fails unless the local copy is up to date. drbdsetup prints "LOCAL/PEER", e.g. "UpToDate/UpToDate". */
static int check_local_copy_up_to_date(unsigned minor, struct err *e)
{
    char number[16];
    const char *const args[] = {"drbdsetup", "dstate", number, NULL};
    CLEANUP(buf_fini) struct buf said = BUF_INIT;
    int rc;

    (void)snprintf(number, sizeof number, "%u", minor);
    rc = program_capture_output(args, &said, e);
    buf_u8(&said, 0);
    if (rc == RC_OK && !said.failed) {
        const char *state = (const char *)said.data;
        int len = (int)strcspn(state, "/\n");

        if (len != (int)strlen("UpToDate") || strncmp(state, "UpToDate", (size_t)len) != 0) {
            rc = err_set(e, RC_REFUSED,
                         "has DRBD state %.*s instead of UpToDate and may lack the latest writes; check with "
                         "drbdadm status (D6)",
                         len, state);
        }
    }
    return rc;
}

bool drbd_identify_and_check_if_drbd(dev_t dev, char id[DISK_ID_SIZE], int *check_result, struct err *e)
{
    const char *const args[] = {"drbdsetup", "show", NULL};
    CLEANUP(buf_fini) struct buf show = BUF_INIT; /* contains secrets: never log it */
    bool fenced = false;

    id[0] = '\0';
    if (major(dev) != DRBD_MAJOR) {
        return false;
    }
    *check_result = program_capture_output(args, &show, e);
    buf_u8(&show, 0);
    if (*check_result != RC_OK || show.failed ||
        !drbd_find_resource_by_minor((const char *)show.data, minor(dev), id, &fenced)) {
        id[0] = '\0';
    }
    *check_result = *check_result == RC_OK ? check_local_copy_up_to_date(minor(dev), e) : *check_result;
    if (*check_result == RC_OK && id[0] == '\0') {
        *check_result = err_set(e, RC_REFUSED, "has no DRBD peer in the output of 'drbdsetup show'");
    } else if (*check_result == RC_OK && !fenced) {
        *check_result =
            err_set(e, RC_REFUSED,
                    "has no DRBD fencing, so outdated data could appear up to date after a network "
                    "partition; add 'fencing resource-and-stonith;' to its DRBD resource (D6)");
    }
    return true;
}

/* ---- primary and secondary roles ---- */

int drbd_set_role(unsigned minor, const char *role)
{
    char name[WORD_SIZE];
    const char *const ask[] = {"drbdadm", "sh-resource", name, NULL};
    const char *const set[] = {"drbdadm", role, name, NULL};
    CLEANUP(buf_fini) struct buf said = BUF_INIT;
    int rc;

    (void)snprintf(name, sizeof name, "minor-%u", minor);
    rc = program_capture_output(ask, &said, NULL);
    buf_u8(&said, 0);
    if (rc == RC_OK && !said.failed && said.len > 1) {
        const char *resource = (const char *)said.data;

        (void)snprintf(name, sizeof name, "%.*s", (int)strcspn(resource, "\n"), resource);
    }
    return program_run(set, NULL);
}

static int set_drbd_role_by_path(const char *path, const char *role)
{
    struct stat st;

    return stat(path, &st) == 0 && major(st.st_rdev) == DRBD_MAJOR ? drbd_set_role(minor(st.st_rdev), role)
                                                                   : RC_NOT_FOUND;
}

int drbd_open_promoting_if_needed(const char *path, int flags, bool *promoted)
{
    int fd = open(path, flags);

    *promoted = fd < 0 && errno == EMEDIUMTYPE && set_drbd_role_by_path(path, "primary") == RC_OK;
    return *promoted ? open(path, flags) : fd;
}

void drbd_demote_if_promoted(const char *path, bool promoted)
{
    if (promoted) {
        (void)set_drbd_role_by_path(path, "secondary");
    }
}
