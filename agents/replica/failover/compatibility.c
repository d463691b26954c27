#include "replica/delta/cipher.h"
#include "replica/failover/compatibility.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/cleanup.h"
#include "common/rc.h"
#include "domain/size.h"
#include "domain/xml_read.h"
#include "external/remote.h"
#include "replica/store/definition.h"
#include "replica/store/store_impl.h"

#define OPEN_MS 10000

static size_t count_devices(const struct domain *d)
{
    size_t n = d->n_devices;

    for (size_t i = 0; i < d->n_disks; i++) {
        n += d->disks[i].below == 0;
    }
    return n;
}

/* True if a custom QEMU option could change the virtual hardware. That is assumed for every option except
 * those for QEMU's monitor and logging. */
static bool qemu_arg_could_change_hardware(const xmlNode *argument)
{
    static const char *const watch[] = {"-qmp", "-monitor", "-D", "-d", "-trace", "-msg"};
    xmlChar *value = xmlGetNoNsProp(argument, (const xmlChar *)"value");
    bool changes = value != NULL && value[0] == '-';

    for (size_t i = 0; i < sizeof watch / sizeof watch[0] && changes; i++) {
        changes = strcmp((const char *)value, watch[i]) != 0;
    }
    xmlFree(value);
    return changes;
}

static bool has_custom_qemu_args(const struct domain *d)
{
    const xmlNode *root = xmlDocGetRootElement(d->tree);
    bool has = false;

    for (const xmlNode *n = root->children; n != NULL; n = n->next) {
        if (n->type == XML_ELEMENT_NODE && strcmp((const char *)n->name, "commandline") == 0) {
            for (const xmlNode *a = n->children; a != NULL; a = a->next) {
                has = has || (a->type == XML_ELEMENT_NODE && qemu_arg_could_change_hardware(a));
            }
        }
    }
    return has;
}

/* Adds an error if the replica's definition (`replica_domain`) lacks a device of the original
 * (`original_domain`), or if the original has custom QEMU arguments, which are not replicated. QEMU could
 * then not load the saved memory. */
static void check_all_devices_replicated(const struct domain *original_domain,
                                         const struct domain *replica_domain, struct errs *all)
{
    const char *lost = has_custom_qemu_args(original_domain) ? "custom QEMU arguments" : "";

    if (count_devices(original_domain) != count_devices(replica_domain)) {
        lost = "a disk or device that is not replicated";
    }
    if (lost[0] != '\0') {
        (void)errs_keep(
            all, err_set(errs_next(all), RC_REFUSED,
                         "the VM has %s, so its saved memory cannot be restored at the replica site", lost));
    }
}

static int check_host_can_resume_vm(const char *original_xml, const char *adapted_xml, uint64_t *memory_mib,
                                    struct errs *all)
{
    CLEANUP(domain_fini) struct domain was = {.tree = NULL};
    CLEANUP(domain_fini) struct domain is = {.tree = NULL};
    struct remote here;
    struct err *e = errs_next(all);
    int rc = domain_load(original_xml, strlen(original_xml), "the definition from the other site", &was, e);

    rc = rc == RC_OK ? domain_load(adapted_xml, strlen(adapted_xml), "the VM's definition", &is, e) : rc;
    if (rc == RC_OK) {
        *memory_mib = domain_get_memory_and_vcpus(&is).current_mib;
        check_all_devices_replicated(&was, &is, all);
        rc = remote_connect(&here, "qemu:///system", OPEN_MS, errs_next(all));
        (void)errs_keep(all, rc);
        if (rc == RC_OK) {
            (void)remote_check_hardware_compatible(NULL, &here, &was, all);
            (void)remote_map_networks(&is, &here, "", all);
        }
        remote_disconnect(&here);
    }
    return rc;
}

static int join_errors(const struct errs *all, struct err *e)
{
    char text[900] = "";

    for (unsigned i = 0; i < all->n; i++) {
        size_t used = strlen(text);

        (void)snprintf(text + used, sizeof text - used, "%s%s%s%s", i > 0 ? "; " : "", all->v[i].msg,
                       all->v[i].hint[0] != '\0' ? ": " : "", all->v[i].hint);
    }
    return all->n == 0
               ? RC_OK
               : err_set(e, RC_REFUSED,
                         "the VM cannot be resumed from its saved memory at the replica site: %s", text);
}

int compatibility_check_vm_can_resume(struct store *s, struct json_object *network_map, uint64_t *memory_mib,
                                      struct err *e)
{
    struct placed_disk *image = calloc(DELTA_DISKS_MAX, sizeof *image);
    struct errs all = {.n = 0};
    AUTO_FREE char *judged = NULL;
    AUTO_FREE char *xml = NULL;
    const char *raw = NULL;
    unsigned images = 0;
    int rc = image != NULL ? store_get_recovery_point_images(s, 0, image, &images, &raw, e)
                           : err_set(e, RC_NO_MEMORY, "out of memory");

    if (rc == RC_OK && cipher_has_labels(raw)) {
        rc = err_set(e, RC_REFUSED,
                     "the VM would stay paused while the replica site copies its encrypted disks");
        err_hint(e, "repeat the command without --live");
    }
    rc = rc == RC_OK ? store_check_devices_allow_saved_state(s, e) : rc;
    rc = rc == RC_OK ? store_sanitize_definition(raw, image, images, &judged, e) : rc;
    if (rc == RC_OK && raw != NULL) {
        xml = adapt_definition_to_site(judged, network_map, false, "", e);
        rc = xml != NULL ? check_host_can_resume_vm(raw, xml, memory_mib, &all) : e->rc;
        rc = all.n > 0 ? join_errors(&all, e) : rc;
    }
    free(image);
    return rc;
}
