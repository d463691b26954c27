#include "domain/generation_id.h"

#include "common/rc.h"
#include "domain/xml_read.h"

xmlNode *generation_id_find(const xmlDoc *domain)
{
    return xml_child(xmlDocGetRootElement(domain), "genid", true);
}

void generation_id_get(const xmlDoc *domain, char id[40])
{
    AUTO_XML_TEXT xmlChar *text = xml_value_at_path(generation_id_find(domain), "");

    (void)domain_uuid(text != NULL ? (const char *)text : "", id);
}

int generation_id_renew(xmlDoc *domain)
{
    xmlNode *element = generation_id_find(domain);
    char id[40];

    if (element == NULL) {
        return RC_OK;
    }
    if (domain_generate_uuid(id, NULL) != RC_OK) {
        return RC_IO;
    }
    xmlNodeSetContent(element, (const xmlChar *)id);
    return RC_OK;
}
