#include "import/manifest.h"

#include <gnutls/crypto.h>
#include <string.h>
#include <strings.h>

#include "common/rc.h"
#include "import/report.h"

#define PIECE_SIZE (1024 * 1024)
#define DIGEST     "%128[0-9a-fA-F]"

static const struct {
    const char *pattern;
    gnutls_digest_algorithm_t algorithm;
} algorithms[] = {
    {"MD5", GNUTLS_DIG_MD5},
    {"SHA?(-)1", GNUTLS_DIG_SHA1},
    {"SHA?(-|2-)256", GNUTLS_DIG_SHA256}, /* OpenSSL 3 writes SHA2-256 */
    {"SHA?(-|2-)384", GNUTLS_DIG_SHA384},
    {"SHA?(-|2-)512", GNUTLS_DIG_SHA512},
};

/* Without a name, the length of the digest decides. */
static bool choose_algorithm(const char *name, struct manifest_entry *entry)
{
    for (size_t i = 0; i < sizeof algorithms / sizeof *algorithms; i++) {
        if (strlen(entry->digest) == 2 * (size_t)gnutls_hash_get_len(algorithms[i].algorithm)) {
            entry->algorithm = (int)algorithms[i].algorithm;
            return name == NULL || untrusted_name_matches(name, algorithms[i].pattern);
        }
    }
    return false;
}

/* ALGORITHM(NAME)= DIGEST, where NAME may contain parentheses; or DIGEST NAME, as sha256sum writes it. */
static bool parse_line(const char *line, struct manifest_entry *out)
{
    const char *open = strchr(line, '('), *close = strrchr(line, ')');
    char algorithm[16], rest;

    memset(out, 0, sizeof *out);
    if (sscanf(line, DIGEST "%*[ \t*]%255[^\n]", out->digest, out->name) == 2) {
        for (size_t len = strlen(out->name); len > 0 && strchr(" \t", out->name[len - 1]) != NULL; len--) {
            out->name[len - 1] = '\0';
        }
        return choose_algorithm(NULL, out);
    }
    if (open == NULL || close == NULL || close < open || close - open > NAME_MAX ||
        sscanf(line, "%15[^( ]", algorithm) != 1 ||
        sscanf(close, ") = " DIGEST " %c", out->digest, &rest) != 1) {
        return false;
    }
    memcpy(out->name, open + 1, (size_t)(close - open - 1));
    return choose_algorithm(algorithm, out);
}

int manifest_parse_checksum(const char *text, struct manifest_entry *out, struct err *e)
{
    char algorithm[16], rest;

    if (parse_line(text, out) ||
        (sscanf(text, " " DIGEST " %c", out->digest, &rest) == 1 && choose_algorithm(NULL, out)) ||
        (sscanf(text, " %15[^:=]%*c " DIGEST " %c", algorithm, out->digest, &rest) == 2 &&
         choose_algorithm(algorithm, out))) {
        return RC_OK;
    }
    (void)err_set(e, RC_USAGE,
                  "the value of --checksum is not a SHA-256, SHA-384, SHA-512, SHA-1 or MD5 checksum");
    err_hint(e, "give all its hexadecimal digits, such as the 64 that sha256sum prints");
    return RC_USAGE;
}

int manifest_next(const char **text, struct manifest_entry *out, struct err *e)
{
    const char *start = *text + (strncmp(*text, "\xef\xbb\xbf", 3) == 0 ? 3 : 0);
    char line[512];
    size_t len;

    start += strspn(start, " \t\r\n");
    len = strcspn(start, "\r\n");
    *text = start + len;
    if (len == 0) {
        return 0;
    }
    (void)snprintf(line, sizeof line, "%.*s", (int)len, start);
    if (!parse_line(line, out)) {
        (void)err_set(e, RC_BAD_INPUT, "the manifest has an invalid line: %s", printable(line).text);
        err_hint(e, "to import the VM without checksums, delete the .mf file; unpack an OVA with tar first");
        return RC_BAD_INPUT;
    }
    return 1;
}

static int compute_digest(const struct untrusted_file *file, gnutls_digest_algorithm_t algorithm,
                          char hex[129], struct err *e)
{
    static uint8_t piece[PIECE_SIZE];
    gnutls_hash_hd_t hash;
    uint8_t digest[64];
    int rc = gnutls_hash_init(&hash, algorithm);

    if (rc != 0) {
        return err_set(e, RC_FAILED, "cannot compute a checksum: %s", gnutls_strerror(rc));
    }
    for (uint64_t at = 0; at < file->size && rc == RC_OK; at += PIECE_SIZE) {
        size_t len = file->size - at < PIECE_SIZE ? (size_t)(file->size - at) : PIECE_SIZE;

        rc = untrusted_file_read(file, at, piece, len, e);
        (void)gnutls_hash(hash, piece, len);
        report_progress("verifying '%s': %u %%", printable(file->name).text,
                        (unsigned)(at * 100 / file->size));
    }
    gnutls_hash_deinit(hash, digest);
    for (size_t i = 0; i < gnutls_hash_get_len(algorithm); i++) {
        (void)snprintf(hex + 2 * i, 3, "%02x", digest[i]);
    }
    return rc;
}

int manifest_verify_checksum(const struct manifest_entry *checksum, const struct untrusted_file *file,
                             struct err *e)
{
    char digest[sizeof checksum->digest] = "";
    int rc = compute_digest(file, (gnutls_digest_algorithm_t)checksum->algorithm, digest, e);

    if (rc != RC_OK || strcasecmp(digest, checksum->digest) == 0) {
        return rc;
    }
    (void)err_set(e, RC_CORRUPT, "'%s' does not match --checksum: its checksum is %s",
                  printable(file->name).text, digest);
    err_hint(e, "check that the checksum is for this version of the file, before it is unpacked; then get "
                "the file again");
    return RC_CORRUPT;
}

static int verify_file(const struct manifest_entry *entry, const struct untrusted_file *file, struct err *e)
{
    int rc = manifest_verify_checksum(entry, file, e);

    if (rc == RC_CORRUPT) {
        (void)err_set(e, rc, "'%s' does not match its checksum in the manifest", printable(file->name).text);
        err_hint(
            e, "copy or export the VM again; if you have edited the file, delete its line from the .mf file");
    }
    return rc;
}

int manifest_verify(const char *text, const struct untrusted_files *files, uint64_t min_size,
                    uint64_t max_size, struct err *e)
{
    struct manifest_entry entry;
    int rc;

    while ((rc = manifest_next(&text, &entry, e)) == 1) {
        struct untrusted_file file;

        rc = untrusted_files_find(files, untrusted_base_name(entry.name), &file, e);
        if (rc == RC_OK && file.size >= min_size && file.size <= max_size) {
            rc = verify_file(&entry, &file, e);
        }
        if (rc != RC_OK && rc != RC_NOT_FOUND) {
            return rc;
        }
    }
    return rc;
}
