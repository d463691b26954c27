#include "domain/generation_id.h"

#include "domain/clone.h"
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

void generation_id_renew(xmlDoc *domain)
{
    xmlNode *element = generation_id_find(domain);
    char id[40];

    if (element != NULL) {
        clone_generate_uuid(id);
        xmlNodeSetContent(element, (const xmlChar *)id);
    }
}
