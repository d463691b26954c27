/* admit_disks.c - checks that a VM's disks are on shared volumes and bypass the host's page cache. */
#include "domain/admit_impl.h"

#include <stdio.h>
#include <string.h>

#include "common/net_disk.h"
#include "common/rc.h"
#include "domain/firmware.h"
#include "domain/xml_read.h"

/* Gets the volume's name from a canonical path under volume_dir/NAME/. Returns false for any other path. */
static bool parse_volume_name_from_path(const char *path, const char *volume_dir, char name[NAME_SIZE])
{
    size_t dir = strlen(volume_dir), len;

    if (strncmp(path, volume_dir, dir) != 0 || path[dir] != '/') {
        return false;
    }
    path += dir + 1;
    len = strcspn(path, "/");
    if (len == 0 || len >= NAME_SIZE || path[len] == '\0') {
        return false;
    }
    memcpy(name, path, len);
    name[len] = '\0';
    while (path[len] != '\0') { /* path[len] is a slash */
        const char *part = path + len + 1;
        size_t n = strcspn(part, "/");

        if (n == 0 || (n == 1 && part[0] == '.') || (n == 2 && part[0] == '.' && part[1] == '.')) {
            return false;
        }
        len += 1 + n;
    }
    return name_valid(name);
}

static bool path_is_on_device_volume(const struct admission *in, const char *path)
{
    return adapt_find_volume_of_block_device(path, in->volume, in->volumes) != NULL;
}

/* Adds the path to the VM's list of disks. */
static int record_disk_path(struct domain_vm *vm, const xmlNode *error_node, const char *path, bool writable,
                            struct err *err)
{
    char shown[ADMIT_PATH_SIZE];
    struct domain_path *disk;

    if (vm->disks >= ADMIT_DISKS_MAX) {
        return admit_refuse(err, RC_REFUSED, error_node, "a VM can have at most 64 disks");
    }
    (void)snprintf(shown, sizeof shown, "%s", path);
    xml_printable(shown);
    if (strcmp(shown, path) != 0) {
        return admit_refuse(err, RC_REFUSED, error_node, "the disk path contains control characters");
    }
    disk = &vm->disk[vm->disks++];
    memcpy(disk->path, path, strlen(path) + 1);
    disk->writable = writable;
    disk->shared = disk->reserved = false;
    return 0;
}

/* For an error hint, returns the length of the directory prefix of `path` to suggest as a new volume's
 * source, or 0 if there is none. If the file's directory is named after the VM, suggests its parent,
 * because the volume should also hold other VMs. */
static int suggested_volume_source_dir_length(const char *path, const char *vm_name, const char *volume_dir)
{
    const char *end = strrchr(path, '/');
    size_t name = strlen(vm_name), len = end != NULL ? (size_t)(end - path) : 0;

    if (path[0] != '/' || strstr(path, "/../") != NULL ||
        strncmp(path, volume_dir, strlen(volume_dir)) == 0) {
        return 0;
    }
    if (len > name + 1 && path[len - name - 1] == '/' && strncmp(path + len - name, vm_name, name) == 0) {
        len -= name + 1;
    }
    return (int)len;
}

/* Checks that the path is on a volume, and adds it to the VM's list of disks. `file_kind` describes the file
 * in an error, for example "disk". */
static int check_and_record_volume_path(struct domain_vm *vm, const struct admission *in,
                                        const xmlNode *error_node, const char *file_kind, const char *path,
                                        bool writable, struct err *err)
{
    char volume[NAME_SIZE], shown[ADMIT_PATH_SIZE];

    if (strlen(path) >= ADMIT_PATH_SIZE) {
        return admit_refuse(err, RC_REFUSED, error_node, "the disk path is longer than 255 bytes");
    }
    memcpy(shown, path, strlen(path) + 1);
    xml_printable(shown);
    if (!parse_volume_name_from_path(path, in->volume_dir, volume) && !path_is_on_device_volume(in, path)) {
        int source = suggested_volume_source_dir_length(shown, vm->name, in->volume_dir);

        (void)err_set(err, RC_REFUSED, "line %ld of the domain XML: %s '%s' is not on a shared volume",
                      xmlGetLineNo(error_node), file_kind, shown);
        if (source > 0) {
            err_hint(err,
                     "if all nodes mount this directory from shared storage, add it as a volume (clusterctl "
                     "volume add NAME --source %.*s). Otherwise move the file under %s/VOLUME/",
                     source, shown, in->volume_dir);
        } else {
            err_hint(err,
                     "move it under %s/VOLUME/ so that all nodes can access it; to list the volumes, run: "
                     "clusterctl volume list",
                     in->volume_dir);
        }
        return RC_REFUSED;
    }
    return record_disk_path(vm, error_node, path, writable, err);
}

/* Returns true if the disk names a server, such as localhost, that is a different one on each host (D1). */
static bool disk_server_is_host_local(const struct domain_disk *k)
{
    bool local = false;

    for (const xmlNode *n = k->source_node != NULL ? k->source_node->children : NULL; n != NULL;
         n = n->next) {
        if (n->type == XML_ELEMENT_NODE && xmlStrEqual(n->name, (const xmlChar *)"host")) {
            xmlChar *name = xmlGetNoNsProp(n, (const xmlChar *)"name");

            local |=
                name == NULL ||
                net_host_is_loopback((const char *)name); /* a <host> without a name is a local Unix socket */
            xmlFree(name);
        }
    }
    return local;
}

/* Adds a network disk. It must belong to a volume, under a server name that is valid on all hosts. The
 * error offers both remedies: add a volume, or convert the disk. */
static int add_network_disk(struct domain_vm *vm, const struct admission *in, const struct domain_disk *k,
                            struct err *err)
{
    char source[NET_DISK_SIZE], right[NET_DISK_SIZE], url[NET_DISK_SIZE + 8], shown[NET_DISK_SIZE];
    bool local = disk_server_is_host_local(k);

    if (!local && adapt_find_volume_of_net_disk(k->source, in->volume, in->volumes) != NULL) {
        return record_disk_path(vm, k->node, k->source, k->writable, err);
    }
    (void)snprintf(shown, sizeof shown, "%s", k->source);
    xml_printable(shown);
    (void)err_set(err, RC_REFUSED, "line %ld of the domain XML: network disk '%s' %s", xmlGetLineNo(k->node),
                  shown,
                  local ? "names its server by a local address (such as localhost) or a socket, so each node "
                          "would connect to a different server"
                        : "does not belong to any cluster volume");
    if (local) {
        err_hint(err, "use a server name or address that all hosts can reach, both in the domain XML and in "
                      "the volume's source");
    } else if (!net_disk_derive_volume_source(shown, source) || net_source_normalize(source, right) != NULL ||
               !net_disk_format_url(shown, url)) {
        err_hint(err, "a volume of type network supports these sources: " NET_DISK_HELP);
    } else {
        err_hint(err,
                 "if all nodes can reach the server, add it as a volume (clusterctl volume add NAME --type "
                 "network --source %s). Otherwise stop the VM and convert the disk to a file: qemu-img "
                 "convert -p -O raw %s %s/VOLUME/NAME.raw",
                 source, url, in->volume_dir);
    }
    return RC_REFUSED;
}

/* Checks that a <shareable/> disk is raw and bypasses the host's page cache. <shareable/> disables QEMU's
 * image lock, so concurrent writers would corrupt any other image (S8). */
static int check_shareable_disk_is_safe(const struct domain_disk *k, const char *path, struct err *err)
{
    if (!k->shareable || domain_can_share(k)) {
        return 0;
    }
    (void)err_set(
        err, RC_REFUSED,
        "line %ld of the domain XML: disk '%s' is marked <shareable/>, but is not a raw file or block "
        "device with cache='none'",
        xmlGetLineNo(k->node), path);
    err_hint(err,
             "remove <shareable/>, which disables QEMU's image lock; for a guest cluster, use a raw disk "
             "with cache='none'");
    return RC_REFUSED;
}

/*
 * Checks that the disk's cache mode bypasses the host's page cache. Cached writes are lost in a host crash
 * and can outlast the VM's stop (C4), and a live migration leaves a stale cache. If the owner has
 * `host_cache_accepted` these risks, only mode 'unsafe' is refused, because it ignores the guest's flushes.
 */
static int check_disk_cache_mode(const struct domain_disk *k, bool host_cache_accepted, const char *path,
                                 struct err *err)
{
    bool unsafe = strcmp(k->cache, "unsafe") == 0;
    char cache[32];

    if (domain_bypasses_cache(k) || (host_cache_accepted && !unsafe)) {
        return 0;
    }
    (void)snprintf(cache, sizeof cache, "%s", k->cache[0] != '\0' ? k->cache : "default");
    xml_printable(cache);
    (void)err_set(err, RC_REFUSED,
                  "line %ld of the domain XML: disk '%s' has cache mode '%s', which can lose writes if the "
                  "host crashes",
                  xmlGetLineNo(k->node), path, cache);
    err_hint(err, "%s",
             unsafe ? "use cache='none'; mode 'unsafe' ignores the guest's flushes, so a host crash would "
                      "corrupt the guest's file systems"
                    : "use cache='none' or 'directsync'. To keep this mode, add --host-cache (setting "
                      "host_cache=accept); such a VM cannot be live-migrated, and a host crash loses writes "
                      "that the guest has not flushed");
    return RC_REFUSED;
}

/* Returns true for a CD-ROM or floppy drive without a medium: it has no <source>, or one with only an
 * index or a startupPolicy. */
static bool is_empty_drive(const struct domain_disk *k)
{
    return domain_disk_is_removable(k) && k->source[0] == '\0' &&
           (k->source_node == NULL || strcmp(k->type, "file") == 0 || strcmp(k->type, "block") == 0 ||
            k->source_node->properties == NULL);
}

/* Returns true for a read-only image on the host itself. That is allowed, but restricts the VM to hosts
 * that have the image (needs.h). */
static bool is_read_only_host_file(const struct admission *in, const struct domain_disk *k, const char *path)
{
    size_t n = strlen(in->volume_dir);

    return !k->writable && path[0] == '/' && !path_is_on_device_volume(in, path) &&
           (strncmp(path, in->volume_dir, n) != 0 || path[n] != '/');
}

/* Refuses a block device that is on no volume, and advises adding a volume or converting the disk to a
 * file. Suggests /dev/disk/by-id, because a name like /dev/sdb is a different disk on each host. */
static int refuse_block_device(const struct domain_disk *k, const char *volume_dir, const char *path,
                               struct err *err)
{
    char shown[ADMIT_PATH_SIZE];
    int folder;

    (void)snprintf(shown, sizeof shown, "%s", path);
    xml_printable(shown);
    folder = (int)(strrchr(shown, '/') - shown);
    (void)err_set(err, RC_REFUSED,
                  "line %ld of the domain XML: block device '%s' does not belong to any cluster volume",
                  xmlGetLineNo(k->node), shown);
    err_hint(err,
             "if all nodes can access the device, add it as a volume (clusterctl volume add NAME --type "
             "device --source %.*s%s)%s. Otherwise stop the VM and convert the disk to a file: qemu-img "
             "convert -p -O raw %s %s/VOLUME/NAME.raw",
             folder > 4 ? folder : 0, shown, folder > 4 ? "" : "/dev/disk/by-id",
             folder > 4 ? "" : " and use its path in that directory", shown, volume_dir);
    return RC_REFUSED;
}

static int check_disk_type(const struct domain_disk *k, const char *path, struct err *err)
{
    if (strcmp(k->type, "volume") == 0) {
        (void)admit_refuse(err, RC_REFUSED, k->node,
                           "disks from a libvirt storage pool (type='volume') are not supported");
        err_hint(err, "use <disk type='file'> with <source file='PATH'/> on a shared volume; to get the "
                      "path, run: virsh vol-path --pool POOL VOLUME");
        return RC_REFUSED;
    }
    if (strcmp(k->type, "file") != 0 && strcmp(k->type, "block") != 0 && strcmp(k->type, "network") != 0) {
        (void)admit_refuse(err, RC_REFUSED, k->node, "the disk type must be 'file', 'block' or 'network'");
        err_hint(err, "use a file on a shared volume (<disk type='file'>), or a block device or network disk "
                      "that belongs to a cluster volume");
        return RC_REFUSED;
    }
    if (path[0] == '\0') {
        return admit_refuse(err, RC_BAD_INPUT, k->node, "the disk has no <source>");
    }
    return 0;
}

static void validate_and_record_disk(struct domain_vm *vm, const struct admission *in,
                                     const struct domain_disk *k, struct errs *all)
{
    bool served = strcmp(k->type, "network") == 0;
    const char *path = served ? k->source : strcmp(k->type, "block") == 0 ? k->dev : k->file;
    unsigned at = vm->disks;
    char shown[ADMIT_PATH_SIZE];

    if (errs_keep(all, check_disk_type(k, path, errs_next(all))) != 0 ||
        is_read_only_host_file(in, k, path)) {
        return;
    }
    if (k->writable && strncmp(path, "/dev/", 5) == 0 && !path_is_on_device_volume(in, path)) {
        (void)errs_keep(all, refuse_block_device(k, in->volume_dir, path, errs_next(all)));
        return;
    }
    (void)errs_keep(all, served ? add_network_disk(vm, in, k, errs_next(all))
                                : check_and_record_volume_path(vm, in, k->node, "disk", path, k->writable,
                                                               errs_next(all)));
    if (k->writable && k->shareable && vm->disks > at) {
        vm->disk[at].shared = true;
        vm->disk[at].reserved = k->reservations;
    }
    if (k->writable) {
        (void)snprintf(shown, sizeof shown, "%s", path);
        xml_printable(shown);
        if (errs_keep(all, check_shareable_disk_is_safe(k, shown, errs_next(all))) == 0) {
            (void)errs_keep(all, check_disk_cache_mode(k, vm->host_cache, shown, errs_next(all)));
        }
    }
}

/* Checks and adds a backing file that the XML names explicitly. */
static int validate_and_record_backing_file(struct domain_vm *vm, const struct admission *in,
                                            const struct domain_disk *k, struct err *err)
{
    const char *path = k->file[0] != '\0' ? k->file : k->dev;

    if (strcmp(k->type, "network") == 0) {
        return add_network_disk(vm, in, k, err);
    }
    if (path[0] == '\0') {
        return admit_refuse(err, RC_REFUSED, k->node,
                            "the disk's backing image must be a file, a block device or a network disk");
    }
    return is_read_only_host_file(in, k, path)
               ? 0
               : check_and_record_volume_path(vm, in, k->node, "backing file", path, false, err);
}

/* Checks that the UEFI variables file is on a volume. The guest writes to that file, so it must follow the
 * VM. */
static int validate_and_record_nvram(struct domain_vm *vm, const struct admission *in, struct err *err)
{
    const struct domain *d = &vm->domain;
    const char *path = firmware_variables_path(d);

    if (!firmware_has_uefi_variables(d)) {
        return 0;
    }
    if (path[0] == '\0') {
        (void)admit_refuse(err, RC_REFUSED, d->os,
                           "the VM uses UEFI, but has no file in which to store its UEFI variables");
        err_hint(err,
                 "put the VM's first disk on a volume to have a location assigned automatically, or add "
                 "<nvram>%s/VOLUME/NAME.fd</nvram>",
                 in->volume_dir);
        return RC_REFUSED;
    }
    return check_and_record_volume_path(vm, in, d->nvram.node, "UEFI variables file", path, true, err);
}

void admit_disks(struct domain_vm *vm, const struct admission *in, struct errs *all)
{
    const struct domain_device *tpm = firmware_find_emulated_tpm(&vm->domain);
    struct err firmware[2] = {ERR_INIT, ERR_INIT};
    unsigned causes = all->n;
    bool empty = false; /* the current disk is an empty drive */

    (void)validate_and_record_nvram(vm, in, &firmware[0]);
    if (tpm != NULL && tpm->source[0] != '\0') {
        (void)check_and_record_volume_path(vm, in, tpm->node, "TPM state", tpm->source, true, &firmware[1]);
    }
    for (size_t i = 0; i < vm->domain.n_disks; i++) {
        const struct domain_disk *k = &vm->domain.disks[i];

        if (k->below == 0) {
            empty = is_empty_drive(k);
        }
        if (!empty && k->below == 0) {
            validate_and_record_disk(vm, in, k, all);
        } else if (!empty) {
            (void)errs_keep(all, validate_and_record_backing_file(vm, in, k, errs_next(all)));
        }
    }
    /* Errors about the UEFI variables and TPM state usually follow from a refused disk, because these
     * files are placed on the first disk's volume. So omit them after a disk error. */
    causes = all->n - causes;
    for (size_t i = 0; i < 2 && causes == 0; i++) {
        *errs_next(all) = firmware[i];
        (void)errs_keep(all, firmware[i].rc);
    }
}

static int check_path_volume_exists(const char *path, const struct admission *in, struct err *err)
{
    char name[NAME_SIZE] = "";

    if (path_is_on_device_volume(in, path) ||
        adapt_find_volume_of_net_disk(path, in->volume, in->volumes) != NULL) {
        return 0;
    }
    (void)parse_volume_name_from_path(path, in->volume_dir, name);
    for (unsigned i = 0; i < in->volumes; i++) {
        if (strcmp(in->volume[i].name, name) == 0) {
            return 0;
        }
    }
    (void)err_set(err, RC_REFUSED, "disk '%s' is not on a shared volume: volume '%s' does not exist", path,
                  name);
    err_hint(
        err,
        "list the volumes (clusterctl volume list), or add one (clusterctl volume add NAME --source PATH)");
    return RC_REFUSED;
}

int domain_check_volumes(const struct domain_vm *vm, const struct admission *in, struct errs *all)
{
    int first = 0;

    for (unsigned i = 0; i < vm->disks; i++) {
        int rc = errs_keep(all, check_path_volume_exists(vm->disk[i].path, in, errs_next(all)));

        first = first != 0 ? first : rc;
    }
    return first;
}
