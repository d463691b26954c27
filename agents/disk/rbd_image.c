#include "disk/rbd_image.h"

#include <stdio.h>
#include <string.h>

#include "domain/xml_read.h"

#define PREFIX "rbd:"

bool disk_is_rbd(const struct domain_disk *disk)
{
    return strncmp(disk->source, PREFIX, strlen(PREFIX)) == 0;
}

const char *rbd_image_name(const struct domain_disk *disk)
{
    return disk->source + strlen(PREFIX);
}

void rbd_image_get_user(const struct domain_disk *disk, char out[CEPH_USER_SIZE])
{
    AUTO_XML_TEXT xmlChar *in_source = xml_value_at_path(disk->source_node, "auth@username");
    AUTO_XML_TEXT xmlChar *in_disk = xml_value_at_path(disk->node, "auth@username"); /* the older syntax */
    const char *user = (const char *)(in_source != NULL ? in_source : in_disk);

    (void)snprintf(out, CEPH_USER_SIZE, "%s", user != NULL && strchr(user, '/') == NULL ? user : "admin");
}
