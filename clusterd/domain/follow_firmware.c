/*
 * follow_firmware.c - updates a definition with the paths of the running VM's UEFI variables and TPM
 * state. A VM that was started outside the cluster has them in host-local directories.
 */
#include "domain/follow_impl.h"

#include <string.h>

#include "domain/firmware.h"
#include "domain/xml_read.h"

static bool path_has_changed(const struct follow_context *c, const char *was, const char *into,
                             const char *now)
{
    return *was && *now && strcmp(was, now) != 0 && strcmp(was, into) == 0 &&
           !(c->f->same && c->f->same(was, now));
}

static void update_nvram_path(struct follow_context *c)
{
    const char *was = firmware_variables_path(c->was), *now = firmware_variables_path(c->now);

    if (!path_has_changed(c, was, firmware_variables_path(c->into), now)) {
        return;
    }
    follow_report_change(c, "UEFI variables: %s -> %s", was, now);
    if (c->into->nvram.source_node != NULL) {
        xml_edit_set_attribute(&c->edit, c->into->nvram.source_node, "file", now);
    } else {
        xml_edit_set_content(&c->edit, c->into->nvram.node, now);
    }
}

static void update_tpm_path(struct follow_context *c)
{
    const struct domain_device *was = firmware_find_emulated_tpm(c->was),
                               *into = firmware_find_emulated_tpm(c->into);
    char now[FIRMWARE_PATH_SIZE];

    if (was == NULL || into == NULL || !firmware_tpm_state_path(c->now, now) ||
        !path_has_changed(c, was->source, into->source, now)) {
        return;
    }
    follow_report_change(c, "TPM: %s -> %s", was->source, now);
    xml_edit_set_attribute(&c->edit, xml_child(xml_child(into->node, "backend", false), "source", false),
                           "path", now);
}

void follow_live_firmware_path_changes(struct follow_context *c)
{
    update_nvram_path(c);
    update_tpm_path(c);
}
