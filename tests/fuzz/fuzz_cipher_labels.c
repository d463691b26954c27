/* Fuzzes the labels of encrypted disks in a definition from a backup or another site. Removing them leaves
 * none. */
#include "tests/fuzz/fuzz.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "domain/xml_read.h"
#include "replica/delta/cipher.h"

static void check_labels(const char *xml)
{
    AUTO_XML_DOC xmlDoc *doc = NULL;
    AUTO_XML_TEXT xmlChar *rest = NULL;
    struct cipher_label label;

    if (!cipher_find_label(xml, "vda", &label)) {
        assert(label.check[0] == '\0');
        return;
    }
    doc = xml_read(xml, strlen(xml), "the definition", NULL);
    cipher_remove_labels(doc);
    xmlDocDumpMemory(doc, &rest, &(int){0});
    assert(!cipher_find_label((const char *)rest, "vda", &label));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *xml = strndup(size > 0 ? (const char *)data : "", size);

    check_labels(xml);
    free(xml);
    return 0;
}
