/*
 * follow_firmware.c - updates a definition with the paths of the running VM's UEFI variables and TPM
 * state. A VM that was started outside the cluster has them in host-local directories.
 */
#include "domain/follow_impl.h"

#include <string.h>

#include "domain/firmware.h"
#include "domain/xml_read.h"

static bool firmware_path_needs_update(const struct follow_context *c, const char *baseline_path,
                                       const char *path_to_update, const char *live_path)
{
    return *baseline_path && *live_path && strcmp(baseline_path, live_path) != 0 &&
           strcmp(baseline_path, path_to_update) == 0 &&
           !(c->f->same && c->f->same(baseline_path, live_path));
}

static void update_nvram_path_from_live(struct follow_context *c)
{
    const char *was = firmware_variables_path(c->was), *now = firmware_variables_path(c->now);

    if (!firmware_path_needs_update(c, was, firmware_variables_path(c->into), now)) {
        return;
    }
    follow_report_change(c, "UEFI variables: %s -> %s", was, now);
    if (c->into->nvram.source_node != NULL) {
        xml_edit_set_attribute(&c->edit, c->into->nvram.source_node, "file", now);
    } else {
        xml_edit_set_content(&c->edit, c->into->nvram.node, now);
    }
}

static void update_tpm_state_path_from_live(struct follow_context *c)
{
    const struct domain_device *was = firmware_find_emulated_tpm(c->was),
                               *into = firmware_find_emulated_tpm(c->into);
    char now[FIRMWARE_PATH_SIZE];

    if (was == NULL || into == NULL || !firmware_tpm_state_path(c->now, now) ||
        !firmware_path_needs_update(c, was->source, into->source, now)) {
        return;
    }
    follow_report_change(c, "TPM: %s -> %s", was->source, now);
    xml_edit_set_attribute(&c->edit, xml_child(xml_child(into->node, "backend", false), "source", false),
                           "path", now);
}

void follow_live_firmware_path_changes(struct follow_context *c)
{
    update_nvram_path_from_live(c);
    update_tpm_state_path_from_live(c);
}
