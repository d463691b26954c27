/*
 * check_domains.c - finds the libvirt domains on this host that would keep a VM from starting.
 *
 * These checks concern every VM, so they read libvirt's files: a hung libvirtd must not delay them.
 */
#include <glib.h>
#include <glob.h>
#include <stdio.h>
#include <string.h>

#include "base/files.h"
#include "base/ocf.h"
#include "common/rc.h"
#include "vm/host_query.h"

#define DEFINITIONS_DIRECTORY "/etc/libvirt/qemu"
#define MANAGED_SAVE_FILE     "/var/lib/libvirt/qemu/save/%s.save"

struct known_domain {
    char name[256], uuid[40];
    unsigned long vsock_address; /* 0 unless it runs and has one */
};

/* The file is a definition, or a running domain's status, which contains one. */
static void read_domain_file(const char *path, GArray *domains)
{
    CLEANUP(buf_fini) struct buf text = BUF_INIT;
    AUTO_XML_DOC xmlDoc *tree = files_read(path, 4 * DOMAIN_XML_MAX, &text, NULL) == RC_OK && text.len > 0
                                    ? xml_read((const char *)text.data, text.len, path, NULL)
                                    : NULL;
    const xmlNode *root = tree != NULL ? xmlDocGetRootElement(tree) : NULL;
    const xmlNode *running = xml_child(root, "domain", true), *domain = running != NULL ? running : root;
    AUTO_XML_TEXT xmlChar *name = xml_value_at_path(domain, "name");
    AUTO_XML_TEXT xmlChar *uuid = xml_value_at_path(domain, "uuid");
    AUTO_XML_TEXT xmlChar *cid = xml_value_at_path(running, "devices/vsock/cid@address");
    struct known_domain known = {.vsock_address = cid != NULL ? strtoul((const char *)cid, NULL, 10) : 0};

    if (name != NULL && uuid != NULL && domain_uuid((const char *)uuid, known.uuid)) {
        (void)g_strlcpy(known.name, (const char *)name, sizeof known.name);
        g_array_append_val(domains, known);
    }
}

static void read_domain_directory(const char *root, const char *directory, GArray *domains)
{
    g_autofree char *pattern = g_strconcat(root, directory, "/*.xml", NULL);
    glob_t files;

    if (glob(pattern, 0, NULL, &files) != 0) {
        return;
    }
    for (size_t i = 0; i < files.gl_pathc; i++) {
        read_domain_file(files.gl_pathv[i], domains);
    }
    globfree(&files);
}

/* Returns the defined domains. They are read once, because one process may check many VMs. */
static const GArray *defined_domains(const struct host_query *q)
{
    static GArray *domains;

    if (domains == NULL) {
        domains = g_array_new(false, false, sizeof(struct known_domain));
        read_domain_directory(q->root, DEFINITIONS_DIRECTORY, domains);
    }
    return domains;
}

static bool report_identity_conflict(struct host_query *q, const GArray *domains, const char *remedy)
{
    for (unsigned i = 0; i < domains->len; i++) {
        const struct known_domain *other = &g_array_index(domains, struct known_domain, i);
        const bool same_name = strcmp(other->name, q->value) == 0;

        if (same_name != (strcmp(other->uuid, q->d->uuid) == 0)) {
            (void)snprintf(q->why, HOST_CHECK_SIZE, "libvirt already has a domain '%.200s' with %s (%s %s)",
                           other->name, same_name ? "another UUID" : "the VM's UUID", remedy, other->uuid);
            return true;
        }
    }
    return false;
}

void check_no_conflicting_domain(struct host_query *q)
{
    g_autoptr(GArray) running = g_array_new(false, false, sizeof(struct known_domain));
    g_autofree char *status = g_strdup_printf("%s%s/%s.xml", q->root, ocf_get("libvirt_run_dir"), q->value);
    g_autofree char *saved = g_strdup_printf(MANAGED_SAVE_FILE, q->value);

    read_domain_file(status, running);
    if (report_identity_conflict(q, running, "it is running; to stop it: virsh shutdown") ||
        report_identity_conflict(q, defined_domains(q), "if it is obsolete: virsh undefine --keep-nvram")) {
        return;
    }
    for (unsigned i = 0; i < defined_domains(q)->len; i++) { /* libvirt ignores the image of no domain */
        if (strcmp(g_array_index(defined_domains(q), struct known_domain, i).uuid, q->d->uuid) == 0 &&
            host_query_path_exists(q, saved)) {
            (void)snprintf(
                q->why, HOST_CHECK_SIZE,
                "libvirt has an outdated managed save image of the VM (virsh managedsave-remove %s)",
                q->d->uuid);
        }
    }
}

void check_vsock_address_is_free(struct host_query *q)
{
    g_autoptr(GArray) running = g_array_new(false, false, sizeof(struct known_domain));
    const unsigned long address = strtoul(q->value, NULL, 10);

    read_domain_directory(q->root, ocf_get("libvirt_run_dir"), running);
    for (unsigned i = 0; i < running->len && address != 0; i++) {
        const struct known_domain *other = &g_array_index(running, struct known_domain, i);

        if (other->vsock_address == address && strcmp(other->uuid, q->d->uuid) != 0) {
            host_query_fail(q, "is in use by domain '%.100s' (set auto='yes' in <cid>)", other->name);
        }
    }
}
