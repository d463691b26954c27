#include "disk/untrusted_files.h"

#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <glib.h>
#include <libgen.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>

#include "common/cleanup.h"
#include "common/rc.h"

/* The length of the printable UTF-8 character at p, or 0. */
static size_t printable_length(const char *p)
{
    gunichar c = g_utf8_get_char_validated(p, -1);

    return g_unichar_validate(c) && !g_unichar_iscntrl(c) ? (size_t)g_unichar_to_utf8(c, NULL) : 0;
}

struct printable printable(const char *text)
{
    struct printable out = {""};

    for (size_t at = 0; text[at] != '\0' && at + 4 < sizeof out.text;) {
        size_t len = printable_length(text + at);

        if (len == 0) {
            out.text[at++] = '?';
        }
        memcpy(out.text + at, text + at, len);
        at += len;
    }
    return out;
}

static int refuse(const char *name, const char *reason, struct err *e)
{
    (void)err_set(e, RC_REFUSED, "'%s' %s", printable(name).text, reason);
    err_hint(e, "put all files of the VM in one directory, as regular files, and refer to them by name only");
    return RC_REFUSED;
}

const char *untrusted_base_name(const char *path)
{
    const char *name = path + strlen(path);

    while (name > path && name[-1] != '/' && name[-1] != '\\') {
        name--;
    }
    return name;
}

bool untrusted_name_matches(const char *name, const char *pattern)
{
    return fnmatch(pattern, name, FNM_CASEFOLD | FNM_EXTMATCH) == 0;
}

int untrusted_name_check(const char *name, struct err *e)
{
    if (*name == '\0' || strlen(name) > NAME_MAX) {
        return refuse(name, "is not a file name", e);
    }
    if (strpbrk(name, "/\\:") != NULL) {
        return refuse(name, "is a path or URL, which may lead outside the import", e);
    }
    if (*name == '.') {
        return refuse(name, "is a hidden file or a directory", e);
    }
    for (const char *p = name; *p != '\0'; p++) {
        if ((unsigned char)*p < ' ') {
            return refuse(name, "contains a control character", e);
        }
    }
    return RC_OK;
}

static int describe_file(const char *directory, const char *name, struct untrusted_file *out,
                         struct stat *status, struct err *e)
{
    memset(out, 0, sizeof *out);
    if (snprintf(out->name, sizeof out->name, "%s", name) >= (int)sizeof out->name ||
        snprintf(out->path, sizeof out->path, "%s/%s", strcmp(directory, "/") == 0 ? "" : directory, name) >=
            (int)sizeof out->path) {
        return refuse(name, "has too long a path", e);
    }
    if (lstat(out->path, status) != 0) {
        return err_set(e, errno == ENOENT ? RC_NOT_FOUND : RC_IO, "cannot read '%s': %s",
                       printable(out->path).text, strerror(errno));
    }
    if (!S_ISREG(status->st_mode)) {
        return refuse(name, S_ISLNK(status->st_mode) ? "is a symbolic link" : "is not a regular file", e);
    }
    out->size = (uint64_t)status->st_size;
    return RC_OK;
}

int untrusted_files_begin(const char *path, struct untrusted_files *files, struct untrusted_file *first,
                          struct err *e)
{
    char directory[PATH_MAX], name[PATH_MAX];
    struct stat status;
    int rc;

    memset(files, 0, sizeof *files);
    (void)snprintf(directory, sizeof directory, "%s", path);
    (void)snprintf(name, sizeof name, "%s", path);
    if (realpath(dirname(directory), files->path) == NULL) {
        return err_set(e, errno == ENOENT ? RC_NOT_FOUND : RC_IO, "cannot read '%s': %s", path,
                       strerror(errno));
    }
    rc = describe_file(files->path, basename(name), first, &status, e);
    if (rc == RC_REFUSED) {
        err_hint(e, "name the file itself");
    }
    return rc;
}

/* Leaves `found` unchanged unless exactly one file has the name, ignoring case. */
static void find_ignoring_case(const char *directory, const char *name, char found[NAME_MAX + 1])
{
    AUTO_CLOSEDIR DIR *entries = opendir(directory);
    char match[NAME_MAX + 1] = "";
    unsigned matches = 0;

    for (const struct dirent *entry; entries != NULL && (entry = readdir(entries)) != NULL;) {
        if (strcasecmp(entry->d_name, name) == 0) {
            (void)snprintf(match, sizeof match, "%s", entry->d_name);
            matches++;
        }
    }
    if (matches == 1) {
        memcpy(found, match, sizeof match);
    }
}

static int find_in_directory(const char *directory, const char *name, struct untrusted_file *out,
                             struct err *e)
{
    char actual[NAME_MAX + 1];
    struct stat status = {0};
    int rc = describe_file(directory, name, out, &status, e);

    if (rc == RC_NOT_FOUND) {
        (void)snprintf(actual, sizeof actual, "%s", name);
        find_ignoring_case(directory, name, actual);
        rc = describe_file(directory, actual, out, &status, e);
    }
    if (rc == RC_NOT_FOUND) {
        err_hint(e, "copy all files of the VM to '%s'", directory);
    }
    return rc == RC_OK && status.st_nlink > 1 ? refuse(name, "is a hard link", e) : rc;
}

void untrusted_files_get_member(const struct untrusted_files *files, size_t index, struct untrusted_file *out)
{
    const struct archive_member *member = &files->members[index];
    bool is_unpacked = member->scratch[0] != '\0';

    *out = (struct untrusted_file){
        .offset = member->offset, .size = member->size, .is_scratch = is_unpacked || files->is_scratch};
    memcpy(out->name, member->name, sizeof out->name);
    (void)snprintf(out->path, sizeof out->path, "%s", is_unpacked ? member->scratch : files->path);
}

static int find_in_archive(const struct untrusted_files *files, const char *name, struct untrusted_file *out,
                           struct err *e)
{
    const struct archive_member *found = NULL;

    for (size_t i = 0; i < files->member_count; i++) {
        if (strcasecmp(files->members[i].name, name) != 0) {
            continue;
        }
        if (found != NULL) {
            return err_set(e, RC_REFUSED, "the archive contains '%s' twice", printable(name).text);
        }
        found = &files->members[i];
    }
    if (found == NULL && files->fetch != NULL) {
        return files->fetch(files->context, name, out, e);
    }
    if (found == NULL) {
        (void)err_set(e, RC_NOT_FOUND, "the archive does not contain '%s'", printable(name).text);
        err_hint(e, "export the VM again");
        return RC_NOT_FOUND;
    }
    if (!found->regular) {
        return refuse(name, "is not a regular file", e);
    }
    untrusted_files_get_member(files, (size_t)(found - files->members), out);
    return RC_OK;
}

int untrusted_files_find(const struct untrusted_files *files, const char *name, struct untrusted_file *out,
                         struct err *e)
{
    int rc;

    if (strncmp(name, "./", 2) == 0) {
        name += 2;
    }
    rc = untrusted_name_check(name, e);
    if (rc != RC_OK) {
        return rc;
    }
    return files->members != NULL ? find_in_archive(files, name, out, e)
                                  : find_in_directory(files->path, name, out, e);
}

int untrusted_file_read(const struct untrusted_file *file, uint64_t at, void *out, size_t len, struct err *e)
{
    AUTO_CLOSE int fd =
        open(file->path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | (file->is_scratch ? 0 : O_NOFOLLOW));
    uint64_t left = at < file->size ? file->size - at : 0;
    size_t wanted = left < len ? (size_t)left : len;
    ssize_t got = fd < 0 ? -1 : 0;

    memset(out, 0, len);
    if (fd >= 0 && wanted > 0) {
        got = pread(fd, out, wanted, (off_t)(file->offset + at));
    }
    if (got != (ssize_t)wanted) {
        return err_set(e, RC_IO, "cannot read '%s': %s", printable(file->path).text,
                       got < 0 ? strerror(errno) : "the file has become shorter");
    }
    return RC_OK;
}
