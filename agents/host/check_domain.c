/* check_domain.c - the action `check-domain`: asks libvirt whether a definition could start on this host. */
#include "host/host.h"

#include <errno.h>
#include <net/if.h>
#include <string.h>
#include <unistd.h>

#include "base/virt.h"
#include "common/cleanup.h"
#include "common/rc.h"
#include "domain/xml_read.h"
#include "vm/definition_verdict.h"

static bool file_is_missing(const char *path)
{
    return access(path, F_OK) != 0 && errno == ENOENT;
}

static bool bridge_is_missing(const char *name)
{
    return if_nametoindex(name) == 0 && errno == ENODEV;
}

static struct json_object *list_missing(struct json_object *names, bool (*is_missing)(const char *name))
{
    struct json_object *missing = json_object_new_array();

    for (size_t i = 0; i < list_length(names); i++) {
        if (text_at(names, i) != NULL && is_missing(text_at(names, i))) {
            append_text(missing, text_at(names, i));
        }
    }
    return missing;
}

int check_domain(struct json_object *request, struct json_object *result, struct err *err)
{
    const char *xml = get_text(request, "xml"), *old_xml = get_text(request, "old_xml");
    AUTO_CONNECTION virConnectPtr conn = NULL;
    struct definition_verdict v;

    put_text(result, "node", get_text(request, "node"));
    put_json(result, "missing_files", list_missing(get_json(request, "files"), file_is_missing));
    put_json(result, "missing_bridges", list_missing(get_json(request, "bridges"), bridge_is_missing));
    if (xml == NULL) {
        return RC_OK;
    }
    if (virt_open("qemu:///system", false, &conn, err) != RC_OK) {
        return RC_FAILED;
    }
    v = definition_ask_libvirt(conn, xml);
    if (v.invalid && old_xml != NULL) { /* an earlier mistake must not block other changes */
        const struct definition_verdict old = definition_ask_libvirt(conn, old_xml);

        v.invalid = strcmp(old.message, v.message) != 0;
    }
    if (v.message[0] != '\0') {
        xml_printable(v.message);
        put_text(result, v.invalid ? "invalid" : "unsupported", v.message);
    }
    return RC_OK;
}
