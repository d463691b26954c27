#include "vm/guest_exec.h"

#include <glib.h>
#include <libvirt/libvirt-qemu.h>
#include <string.h>

#include "base/virt.h"
#include "common/app_check.h"
#include "common/cleanup.h"
#include "common/json_access.h"

struct json_object *guest_agent_request(virDomainPtr dom, const char *command, struct json_object *arguments)
{
    AUTO_JSON struct json_object *request = json_object_new_object();
    AUTO_FREE char *text = NULL;
    struct json_object *reply;

    put_text(request, "execute", command);
    put_json(request, "arguments", arguments);
    text = virDomainQemuAgentCommand(dom, json_object_to_json_string(request), APP_CHECK_MS / 1000, 0);
    if (text == NULL) {
        return NULL;
    }
    reply = json_tokener_parse(text);
    return reply != NULL ? reply : json_object_new_object();
}

struct json_object *guest_exec_arguments(const char *command_line)
{
    struct json_object *arguments = json_object_new_object(), *words = json_object_new_array();
    g_autofree char *copy = g_strdup(command_line);
    char *rest = NULL;

    put_text(arguments, "path", strtok_r(copy, " ", &rest));
    for (const char *word; (word = strtok_r(NULL, " ", &rest)) != NULL;) {
        append_text(words, word);
    }
    put_json(arguments, "arg", words);
    return arguments;
}

bool guest_agent_is_connected(virDomainPtr dom)
{
    AUTO_FREE char *xml = virDomainGetXMLDesc(dom, 0);

    return xml != NULL && strstr(xml, GUEST_AGENT_CONNECTED) != NULL;
}
