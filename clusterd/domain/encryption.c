#include "domain/encryption.h"

#include <stdio.h>

#include "common/rc.h"
#include "domain/xml_read.h"

#define X(text) ((const xmlChar *)(text))

/* `image` is a <disk> or <backingStore>. */
static const xmlNode *encryption_of_image(const xmlNode *image)
{
    const xmlNode *in_source = xml_child(xml_child(image, "source", true), "encryption", true);

    return in_source != NULL ? in_source : xml_child(image, "encryption", true);
}

static const xmlNode *encryption_of_chain(const xmlNode *image)
{
    while (image != NULL && encryption_of_image(image) == NULL) {
        image = xml_child(image, "backingStore", true);
    }
    return encryption_of_image(image);
}

static bool read_secret(const xmlNode *encryption, struct disk_secret *out)
{
    AUTO_XML_TEXT xmlChar *uuid = xml_value_at_path(encryption, "secret@uuid");
    AUTO_XML_TEXT xmlChar *usage = xml_value_at_path(encryption, "secret@usage");

    (void)snprintf(out->uuid, sizeof out->uuid, "%s", uuid != NULL ? (const char *)uuid : "");
    (void)snprintf(out->usage, sizeof out->usage, "%s", usage != NULL ? (const char *)usage : "");
    return encryption != NULL;
}

bool encryption_covers_disk(const struct domain_disk *k)
{
    return encryption_of_chain(k->node) != NULL;
}

bool encryption_find_secret(const struct domain_disk *k, struct disk_secret *out)
{
    return read_secret(encryption_of_chain(k->node), out);
}

bool encryption_find_secret_of_image(const struct domain_disk *k, struct disk_secret *out)
{
    return read_secret(encryption_of_image(k->node), out);
}

void encryption_set_secret(xmlNode *disk, const char *secret_uuid)
{
    xmlNode *encryption = xmlNewChild(xml_child(disk, "source", true), NULL, X("encryption"), NULL);
    xmlNode *secret = xmlNewChild(encryption, NULL, X("secret"), NULL);

    (void)xmlSetProp(encryption, X("format"), X("luks"));
    (void)xmlSetProp(secret, X("type"), X("passphrase"));
    (void)xmlSetProp(secret, X("uuid"), X(secret_uuid));
}

int encryption_refuse_plain_copy(const struct domain_disk *k, const char *copy, struct err *e)
{
    if (!encryption_covers_disk(k)) {
        return RC_OK;
    }
    return err_set(e, RC_REFUSED, "disk %s is encrypted, and %s would not be encrypted", k->target, copy);
}
