/*
 * report_html.c - writes the validation report as HTML, by running the XML-to-HTML converter
 * CLUSTERD_PAGE_PROGRAM (page.c).
 */
#include "report.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include <libxml/tree.h>

#include "common/file_io.h"
#include "common/process.h"
#include "output/output.h"
#include "read_file.h"

#define PAGE_MAX (64 << 20)

/* Writes the document to `fd` as XML, and rewinds the file. */
static bool write_document_as_xml(struct json_object *document, int fd)
{
    xmlDoc *doc = output_tree(document, "validation");
    xmlChar *text = NULL;
    int size = 0;
    bool good;

    xmlDocDumpMemoryEnc(doc, &text, &size, "UTF-8");
    good = text != NULL && file_write_all(fd, text, (size_t)size) && lseek(fd, 0, SEEK_SET) == 0;
    xmlFree(text);
    xmlFreeDoc(doc);
    return good;
}

/* Runs the XML-to-HTML converter (page.c) to completion; it limits itself to one minute. Returns true on
 * success. */
static bool run_html_generator(int stdin_fd, int stdout_fd)
{
    const char *const argv[] = {CLUSTERD_PAGE_PROGRAM, NULL};

    return process_succeeds(&(struct process){.argv = argv, .stdio = {stdin_fd, stdout_fd, STDERR_FILENO}});
}

/* Returns the HTML text (owned by the caller), or NULL on failure. */
static char *render_html(struct json_object *document, size_t *size)
{
    int in = memfd_create("validation", MFD_CLOEXEC), out = memfd_create("page", MFD_CLOEXEC);
    bool good = in >= 0 && out >= 0 && write_document_as_xml(document, in) && run_html_generator(in, out) &&
                lseek(out, 0, SEEK_SET) == 0;
    char *text = good ? read_all(out, PAGE_MAX, size) : NULL;

    if (in >= 0) {
        (void)close(in);
    }
    if (out >= 0) {
        (void)close(out);
    }
    return text;
}

int report_write_html(struct cli *c, struct json_object *document, const char *path)
{
    size_t size = 0;
    int rc = 0;
    char *text = render_html(document, &size);
    FILE *f;
    bool good;

    if (text == NULL) {
        return cli_refuse(c, RC_FAILED, "check that the clusterd package is completely installed",
                          "cannot write '%s': the report generator '%s' failed", path, CLUSTERD_PAGE_PROGRAM);
    }
    f = fopen(path, "we");
    good = f != NULL && fwrite(text, 1, size, f) == size && fflush(f) == 0;
    if (!good) {
        rc = cli_refuse(c, RC_IO, NULL, "cannot write '%s': %s", path, strerror(errno));
    }
    if (f != NULL && fclose(f) != 0 && good) {
        rc = cli_refuse(c, RC_IO, NULL, "cannot write '%s': %s", path, strerror(errno));
    }
    free(text);
    return rc;
}
