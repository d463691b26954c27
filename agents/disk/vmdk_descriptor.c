#include "disk/vmdk_descriptor.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/cleanup.h"
#include "common/rc.h"
#include "disk/declared_encoding.h"
#include "disk/untrusted_files.h"

#define BLANKS      " \t\r\v\f" /* what QEMU's sscanf() skips, besides line feeds */
#define LINE_SIZE   2048
#define NUMBER      "%15[0-9]"
#define SPACE       "%*[ \t]"
#define EXTENTS_MAX 4096

static bool begins_with_word(const char *line, const char *word)
{
    size_t len = strlen(word);

    return strncasecmp(line, word, len) == 0 && strchr(BLANKS "\n=", line[len]) != NULL;
}

static bool is_extent(const char *line)
{
    return begins_with_word(line, "RW") || begins_with_word(line, "RDONLY") ||
           begins_with_word(line, "NOACCESS");
}

/* RW SECTORS TYPE "NAME" [FIRST_SECTOR] */
static bool parse_extent(const char *line, struct vmdk_extent *out)
{
    char sectors[16], type[11], first[16] = "0";
    int end = 0, more = 0;

    if (sscanf(line, "RW" SPACE NUMBER SPACE "%10[A-Z]" SPACE "\"%511[^\r\"]\"%n", sectors, type, out->name,
               &end) != 3 ||
        end == 0) {
        return false;
    }
    if (strcmp(type, "FLAT") == 0 && sscanf(line + end, SPACE NUMBER "%n", first, &more) != 1) {
        return false;
    }
    line += end + more;
    (void)snprintf(out->type, sizeof out->type, "%s", type);
    out->sectors = strtoull(sectors, NULL, 10);
    out->first_sector = strtoull(first, NULL, 10);
    out->flat = strcmp(type, "FLAT") == 0 || strcmp(type, "VMFS") == 0;
    return line[strspn(line, BLANKS)] == '\0' && out->sectors > 0 &&
           (out->flat || strcmp(type, "SPARSE") == 0 || strcmp(type, "VMFSSPARSE") == 0 ||
            strcmp(type, "SESPARSE") == 0);
}

static int refuse_extent(const char *line, struct err *e)
{
    if (strstr(line, " VMFSRDM ") != NULL || strstr(line, " VMFSRAW ") != NULL) {
        (void)err_set(e, RC_BAD_INPUT, "the disk is a raw device mapping, whose data is on a LUN");
        err_hint(e, "remove the disk from the VM before the export, and attach the LUN after the import");
    } else {
        (void)err_set(e, RC_BAD_INPUT, "QEMU cannot read the extent '%s'", printable(line).text);
        err_hint(e, "export the VM as an OVF or OVA, and import that");
    }
    return RC_BAD_INPUT;
}

static void parse_setting(const char *line, struct vmdk_descriptor *out)
{
    const char *value = strchr(line, '=');

    if (value == NULL) {
        return;
    }
    value += 1 + strspn(value + 1, BLANKS);
    value += *value == '"';
    if (begins_with_word(line, "CID")) {
        out->has_id = true;
        out->id = (uint32_t)strtoul(value, NULL, 16);
    } else if (begins_with_word(line, "parentCID")) {
        out->parent_id = (uint32_t)strtoul(value, NULL, 16);
    } else if (begins_with_word(line, "parentFileNameHint")) {
        (void)snprintf(out->parent, sizeof out->parent, "%.*s", (int)strcspn(value, "\"\r"), value);
    }
}

/* Leaves a name unchanged if it is not valid in the encoding. */
static void decode_name(const char *encoding, char *name, size_t size)
{
    size_t len = strlen(name);
    AUTO_FREE char *decoded = declared_encoding_decode(encoding, name, &len);

    if (decoded != NULL && len < size) {
        memcpy(name, decoded, len + 1);
    }
}

int vmdk_descriptor_parse(const char *text, vmdk_extent_fn *visit, void *context, struct vmdk_descriptor *out,
                          struct err *e)
{
    char encoding[DECLARED_ENCODING_SIZE];
    int rc = RC_OK;

    *out = (struct vmdk_descriptor){.parent_id = VMDK_NO_PARENT};
    declared_encoding_find(text, "encoding", encoding);
    while (*text != '\0' && rc == RC_OK) {
        const char *start = text + strspn(text, BLANKS);
        size_t len = strcspn(start, "\n"), kept = len < LINE_SIZE ? len : LINE_SIZE - 1;
        struct vmdk_extent extent;
        char line[LINE_SIZE];

        memcpy(line, start, kept);
        line[kept] = '\0';
        if (strncasecmp(line, "encryption", strlen("encryption")) == 0) {
            rc = err_set(e, RC_BAD_INPUT, "the disk is encrypted");
            err_hint(e, "remove the encryption in VMware, and copy the VM again");
        } else if (visit == NULL || !is_extent(line)) {
            parse_setting(line, out);
        } else if (kept < len || !parse_extent(line, &extent)) {
            rc = refuse_extent(line, e);
        } else if (++out->extent_count > EXTENTS_MAX) {
            rc = err_set(e, RC_BAD_INPUT, "the disk has more than %d extents", EXTENTS_MAX);
        } else {
            (void)snprintf(extent.decoded_name, sizeof extent.decoded_name, "%s", extent.name);
            decode_name(encoding, extent.decoded_name, sizeof extent.decoded_name);
            rc = visit(context, &extent, e);
        }
        text = start + len + (start[len] == '\n');
    }
    decode_name(encoding, out->parent, sizeof out->parent);
    return rc;
}
