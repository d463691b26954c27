#include "domain/generation_id.h"

#include <string.h>

#include "domain/clone.h"
#include "domain/xml_edit.h"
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

char *generation_id_keep(const char *old_xml, const char *new_xml)
{
    AUTO_XML_DOC xmlDoc *old = xml_read(old_xml, strlen(old_xml), "", NULL);
    AUTO_XML_DOC xmlDoc *edited = xml_read(new_xml, strlen(new_xml), "", NULL);
    char id[40], edited_id[40], *result;
    struct xml_edit edit;

    if (old == NULL || edited == NULL || generation_id_find(edited) == NULL) {
        return NULL;
    }
    generation_id_get(old, id);
    generation_id_get(edited, edited_id);
    if (id[0] == '\0' || strcmp(id, edited_id) == 0) {
        return NULL;
    }
    xml_edit_init(&edit, new_xml, strlen(new_xml));
    xml_edit_replace(&edit, generation_id_find(edited), generation_id_find(old));
    result = xml_edit_apply(&edit);
    xml_edit_fini(&edit);
    return result;
}
