/*
 * replicas.c - the helper program `replicas`. It manages the replicas stored on a volume for `clusterctl
 * replica`. protocol/actions.h describes how it is called.
 */
#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/files.h"
#include "common/cleanup.h"
#include "common/json.h"
#include "common/json_access.h"
#include "common/rc.h"
#include "domain/domain.h"
#include "domain/firmware.h"
#include "domain/generation_id.h"
#include "domain/restore.h"
#include "replica/failover/address.h"
#include "replica/failover/compatibility.h"
#include "replica/store/definition.h"
#include "replica/protocol/failover_request.h"
#include "replica/store/firmware_disks.h"
#include "replica/protocol/message.h"
#include "replica/protocol/actions.h"
#include "replica/protocol/notes.h"
#include "replica/store/store_impl.h"
#include "volume/volume.h"

#define SETTINGS_MAX (1u << 20)

/* ---- the action `look`, which lists replicas and replication statistics ---- */

/* Adds the sending side's statistics for a VM that is replicated to another site (docs/dev/data-formats.md).
 */
static void add_vm_statistics(const char *volume, const char *uuid, struct json_object *stats_by_uuid)
{
    AUTO_JSON struct json_object *o = NULL;
    char folder[4160];

    (void)snprintf(folder, sizeof folder, "%.4096s/.clusterd/replica/%.40s", volume, uuid);
    o = notes_read_json_file(folder, "state.json");
    if (json_object_is_type(o, json_type_object)) {
        put_json(stats_by_uuid, uuid, json_object_get(o));
    }
}

/* Adds the LVM volume group or Ceph pool of a replica that has one, and its devices there. */
static void put_storage_and_devices(const struct store *s, struct json_object *o)
{
    struct json_object *devices = json_object_new_array();
    char name[NET_DISK_SIZE];

    for (unsigned i = 0; i < s->has->layers; i++) {
        const struct layer *l = s->has->layer[i];

        for (unsigned k = 0; k < l->disks; k++) {
            if (l->disk[k].device) {
                store_device_name(s, &l->disk[k], name);
                append_text(devices, name);
            }
        }
    }
    put_text(o, "storage", s->has->storage);
    put_json(o, "devices", devices);
}

static struct json_object *describe_replica(const struct store *s)
{
    struct json_object *o = json_object_new_object(), *points = json_object_new_array();
    struct source_report word;
    struct boot_test_result proof;

    put_text(o, "vm", s->name);
    put_text(o, "uuid", s->uuid);
    put_text(o, "site", s->site);
    put_text(o, "folder", s->folder);
    if (store_is_on_devices(s)) {
        put_storage_and_devices(s, o);
    }
    put_text(o, "state",
             s->state == STORE_TAKEN_OVER ? "taken-over"
             : s->wanted == WANTED_GIVEN  ? "given"
                                          : "receiving");
    put_text(o, "priority", s->terms.priority);
    put_int(o, "every_ms", s->terms.every_ms);
    put_int(o, "limit", (int64_t)s->terms.limit);
    put_int(o, "keep", s->keep);
    put_int(o, "tests", s->tests);
    for (unsigned i = 0; i < s->points; i++) {
        struct json_object *p = json_object_new_object();

        put_int(p, "point", (int64_t)s->point[i].point);
        put_int(p, "time_ms", s->point[i].time_ms);
        put_bool(p, "quiesced", s->point[i].quiesced);
        append_json(points, p);
    }
    put_json(o, "points", points);
    boot_test_result_read(&proof, s->folder);
    put_json(o, "proof", boot_test_result_json(&proof));
    primary_site_report_read(&word, s->folder);
    put_json(o, "last_word", primary_site_report_json(&word));
    return o;
}

/* Describes all replicas from one site, which are stored in VOLUME/replicas/SITE. */
static void list_site_replicas(const char *site_dir, struct json_object *replica_list)
{
    AUTO_CLOSEDIR DIR *dir = opendir(site_dir);
    const struct dirent *d;
    char folder[4096];
    struct store s;

    while (dir != NULL && (d = readdir(dir)) != NULL) {
        if (d->d_name[0] != '.' &&
            (size_t)snprintf(folder, sizeof folder, "%s/%s", site_dir, d->d_name) < sizeof folder &&
            store_open_readonly(&s, folder, NULL) == RC_OK) {
            append_json(replica_list, describe_replica(&s));
            store_close(&s);
        }
    }
}

/* Lists what a volume holds. The request is {"volume": PATH, "vms": [UUID…], "sites": [NAME…]}. In the
 * result, "figures" maps each of those VMs' UUIDs to its statistics as a sender, and "received" lists the
 * replicas from those sites. */
static int list_replicas_and_statistics(struct json_object *request, struct json_object *result,
                                        struct err *err)
{
    struct json_object *vms = get_json(request, "vms"), *figures = json_object_new_object();
    struct json_object *sites = get_json(request, "sites"), *received = json_object_new_array();
    char path[4352];

    (void)err;
    for (size_t i = 0; i < list_length(vms); i++) {
        add_vm_statistics(message_get_text(request, "volume"), text_at(vms, i), figures);
    }
    for (size_t i = 0; i < list_length(sites); i++) {
        (void)snprintf(path, sizeof path, "%.4096s/replicas/%.64s", message_get_text(request, "volume"),
                       text_at(sites, i));
        list_site_replicas(path, received);
    }
    put_json(result, "figures", figures);
    put_json(result, "received", received);
    return RC_OK;
}

/* ---- actions on one replica ---- */

static uint64_t requested_recovery_point(struct json_object *request)
{
    return json_object_get_uint64(get_json(request, "point"));
}

static uint64_t requested_failover_id(struct json_object *request)
{
    return json_object_get_uint64(get_json(request, "wish"));
}

/* Adapts the VM's definition to this site, and adds it to the result as "xml". `is_test_copy` is true for a
 * test copy. */
static int put_adapted_definition(struct json_object *request, struct json_object *result, const char *xml,
                                  bool is_test_copy, struct err *err)
{
    AUTO_FREE char *adapted = adapt_definition_to_site(xml, get_json(request, "networks"), is_test_copy,
                                                       message_get_text(request, "network"), err);
    AUTO_FREE char *renewed = NULL;
    CLEANUP(domain_fini) struct domain d = {.tree = NULL};

    if (adapted == NULL || domain_load(adapted, strlen(adapted), "the VM's definition", &d, err) != RC_OK) {
        return err->rc;
    }
    if (requested_failover_id(request) == 0) { /* only a planned failover loses no writes */
        generation_id_renew(d.tree);
    }
    /* After a failback, NAME-UUID may still hold the firmware state of the disks that a restore replaced. */
    (void)restore_set_disk_set_active(&d, !is_test_copy);
    renewed = serialize_domain_xml(d.tree, err);
    if (renewed == NULL) {
        return err->rc;
    }
    put_text(result, "xml", renewed);
    return RC_OK;
}

/* Puts the firmware directory of a VM without disk files on the volume at `volume_path`. */
static int assign_firmware_directory(struct domain *d, const char *volume_path, const char *volume_dir,
                                     struct json_object *result, struct err *err)
{
    CLEANUP(buf_fini) struct buf ignored = BUF_INIT;
    char folder[FIRMWARE_PATH_SIZE];
    AUTO_FREE char *xml = NULL;

    if (!firmware_build_dir_path_on_volume(d, volume_path, d->name, d->uuid, folder)) {
        return err_set(err, RC_BAD_INPUT, "volume path '%.200s…' is too long", volume_path);
    }
    firmware_assign_paths_in_dir(d, d->name, folder, volume_dir, true, &ignored);
    if (domain_renew(d) != RC_OK || (xml = serialize_domain_xml(d->tree, err)) == NULL) {
        return err_set(err, RC_NO_MEMORY, "out of memory");
    }
    put_text(result, "xml", xml);
    return RC_OK;
}

/* Copies the replicated firmware state (UEFI variables and TPM) to the VM's firmware directory on the volume
 * at `volume_path`, where a start expects it (D4). */
static int install_replicated_firmware(struct store *s, const char *volume_path, struct json_object *result,
                                       struct err *err)
{
    struct placed_disk *image = calloc(DELTA_DISKS_MAX, sizeof *image);
    const char *xml = message_get_text(result, "xml"), *unused;
    CLEANUP(domain_fini) struct domain d = {.tree = NULL};
    char volumes[STORE_PATH];
    unsigned images;
    int rc = image != NULL ? domain_load(xml, strlen(xml), "the VM's definition", &d, err)
                           : err_set(err, RC_NO_MEMORY, "out of memory");

    rc = rc == RC_OK ? store_get_recovery_point_images(s, 0, image, &images, &unused, err) : rc;
    store_site_dir(volume_path, volumes); /* its parent, in which all volumes are mounted */
    if (rc == RC_OK && store_is_on_devices(s)) {
        rc = assign_firmware_directory(&d, volume_path, volumes, result, err);
    }
    rc = rc == RC_OK ? store_restore_firmware(image, images, &d, volumes, err) : rc;
    free(image);
    return rc;
}

/* Installs the memory received from the primary site as the VM's saved state, so that the VM resumes from
 * it (H1). After a forced failover, the memory is not used. */
static int install_received_memory(struct store *s, const char *volume_path, struct json_object *result,
                                   struct err *err)
{
    uint64_t tag = 0;
    int rc = store_install_received_memory(s, volume_path, message_get_text(result, "xml"), &tag, err);

    if (tag != 0) {
        put_int(result, "saved", (int64_t)tag);
    }
    return rc;
}

/* Adds to the result the cluster settings that the VM had when it last ran at this site, if any. */
static void put_saved_vm_settings(const char *folder, struct json_object *result)
{
    CLEANUP(buf_fini) struct buf b = BUF_INIT;
    char path[4200];

    (void)snprintf(path, sizeof path, "%.4096s/" NOTES_SETTINGS, folder);
    if (files_read(path, SETTINGS_MAX, &b, NULL) == RC_OK) {
        put_json(result, "settings", json_tokener_parse((const char *)b.data));
    }
}

/* If the primary site has specified an IP address for the guest at this site, adds a cloud-init disk that
 * sets it to the definition in the result. */
static int add_guest_address_disk_if_configured(const char *folder, struct json_object *result,
                                                struct err *err)
{
    struct source_report word;
    char path[4200];
    AUTO_FREE char *xml = NULL;

    primary_site_report_read(&word, folder);
    if (!guest_address_list_is_valid(word.address)) {
        return RC_OK;
    }
    (void)snprintf(path, sizeof path, "%.4096s/address.img", folder);
    xml = address_add_cloud_init_disk(message_get_text(result, "xml"), word.address, path, err);
    if (xml == NULL) {
        return err->rc;
    }
    put_text(result, "xml", xml);
    return RC_OK;
}

/* Gets the path of the volume for the VM's firmware state and saved state. */
static void choose_home_volume(const struct store *s, struct json_object *request, char out[STORE_PATH])
{
    const char *home = message_get_text(request, "home");

    if (store_is_on_devices(s) && volume_is_mounted(home)) {
        (void)snprintf(out, STORE_PATH, "%s", home);
    } else {
        store_volume_path(s, out);
    }
}

/* Takes the VM over, so that it belongs to this site (H1, H2). The action can be repeated.
 * - Request: "folder" (the replica), "point", "networks" ({OLD: NEW}), and "wish" (the number of the
 *   planned failover request, or 0 for a forced failover). For a replica on LVM or Ceph, "home" is the
 *   path of the volume on which the cluster keeps the saved state of a VM without files.
 * - Result: "xml", "settings", and "saved" (the ID of the saved memory, if the VM is to resume from it). */
static int take_over_replica(struct json_object *request, struct json_object *result, struct err *err)
{
    struct store s;
    AUTO_FREE char *xml = NULL;
    char home[STORE_PATH];
    int rc = store_open(&s, message_get_text(request, "folder"), false, err);

    if (rc == RC_OK) {
        choose_home_volume(&s, request, home);
        rc = requested_failover_id(request) != 0
                 ? store_check_vm_handed_over(&s, requested_failover_id(request), err)
             : s.state == STORE_TAKEN_OVER ? RC_OK
                                           /* A forced failover cancels any earlier request for a planned
                                            * one. */
                                           : store_cancel_failover(&s, err);
        rc = rc == RC_OK ? store_fail_over_to_point(&s, requested_recovery_point(request), &xml, err) : rc;
        rc = rc == RC_OK ? put_adapted_definition(request, result, xml, false, err) : rc;
        rc = rc == RC_OK ? install_replicated_firmware(&s, home, result, err) : rc;
        rc = rc == RC_OK ? install_received_memory(&s, home, result, err) : rc;
        store_close(&s);
    }
    put_saved_vm_settings(message_get_text(request, "folder"), result);
    if (rc == RC_OK && get_json(result, "saved") == NULL) { /* a guest resumed from memory keeps its IP */
        rc = add_guest_address_disk_if_configured(message_get_text(request, "folder"), result, err);
    }
    if (rc == RC_OK) {
        boot_test_result_delete(message_get_text(request, "folder"));
    }
    return rc;
}

/* Creates a copy of a replica for a test failover (H3). The request has "folder" (the replica), "point",
 * "copy" (the directory for the copy) and "network" (for the test VM). The result is {"xml"}, the test
 * VM's definition. */
static int create_test_copy(struct json_object *request, struct json_object *result, struct err *err)
{
    struct store s;
    AUTO_FREE char *xml = NULL;
    int rc = store_open(&s, message_get_text(request, "folder"), false, err);

    if (rc == RC_OK) {
        rc = store_create_test_copy(&s, requested_recovery_point(request), message_get_text(request, "copy"),
                                    &xml, err);
        store_close(&s);
    }
    return rc == RC_OK ? put_adapted_definition(request, result, xml, true, err) : rc;
}

/* Deletes the copy made for a test failover. The request has "folder" (the replica), "copy" (the copy's
 * directory) and "disks" (the test VM's disks, as the cluster listed them). */
static int delete_test_copy(struct json_object *request, struct json_object *result, struct err *err)
{
    CLEANUP(store_close) struct store s = STORE_INIT;
    int rc = store_open(&s, message_get_text(request, "folder"), false, err);

    (void)result;
    if (rc == RC_OK) {
        delete_test_copy_firmware(get_json(request, "disks"));
        rc = store_delete_test_copy(&s, message_get_text(request, "copy"), err);
    }
    return rc;
}

/* Seeds the replica from a disk copy that was brought here offline. The request is {"folder", "disk":
 * NAME, "file": PATH}. */
static int seed_replica(struct json_object *request, struct json_object *result, struct err *err)
{
    CLEANUP(store_close) struct store s = STORE_INIT;
    int rc = store_open(&s, message_get_text(request, "folder"), false, err);

    (void)result;
    return rc == RC_OK ? store_seed_disk_from_file(&s, message_get_text(request, "disk"),
                                                   message_get_text(request, "file"), err)
                       : rc;
}

/* Moves the replica to another volume. The request has "folder" (the replica), "volume" (the destination's
 * path) and "home": the replica's directory on the volume that is configured for its site's replicas,
 * where the new location is recorded. */
static int move_replica(struct json_object *request, struct json_object *result, struct err *err)
{
    CLEANUP(store_close) struct store s = STORE_INIT;
    int rc = store_open(&s, message_get_text(request, "folder"), false, err);

    (void)result;
    return rc == RC_OK ? store_move_to_volume(&s, message_get_text(request, "volume"),
                                              message_get_text(request, "home"), err)
                       : rc;
}

/* Deletes the replica. The request is {"folder"}. */
static int delete_replica(struct json_object *request, struct json_object *result, struct err *err)
{
    CLEANUP(store_close) struct store s = STORE_INIT;
    int rc = store_open(&s, message_get_text(request, "folder"), false, err);

    (void)result;
    return rc == RC_OK ? store_delete_replica(&s, err) : rc;
}

/* Resumes replication after the VM has failed back. The request is {"folder"}. */
static int resume_receiving_replica(struct json_object *request, struct json_object *result, struct err *err)
{
    CLEANUP(store_close) struct store s = STORE_INIT;
    int rc = store_open(&s, message_get_text(request, "folder"), false, err);

    (void)result;
    return rc == RC_OK ? store_revert_to_replica(&s, err) : rc;
}

/* ---- requesting a planned failover (H1) ---- */

static int write_failover_request_heartbeat(const struct store *s, struct json_object *request,
                                            struct err *err)
{
    struct failover_request w = {.number = s->wish,
                                 .memory = !get_bool(request, "memory")   ? FAILOVER_SHUTDOWN
                                           : get_bool(request, "precopy") ? FAILOVER_PRECOPY
                                                                          : FAILOVER_MEMORY};
    char site[4096];

    store_site_dir(s->folder, site);
    (void)snprintf(w.uuid, sizeof w.uuid, "%s", s->uuid);
    return failover_request_write_heartbeat(site, &w, err);
}

/* Checks that the VM could resume here from its memory. The request is {"folder", "networks"}, and the
 * result is {"memory_mib"}. */
static int check_vm_can_resume_here(struct json_object *request, struct json_object *result, struct err *err)
{
    uint64_t memory_mib = 0;
    CLEANUP(store_close) struct store s = STORE_INIT;
    int rc = store_open(&s, message_get_text(request, "folder"), false, err);

    if (rc == RC_OK) {
        rc = compatibility_check_vm_can_resume(&s, get_json(request, "networks"), &memory_mib, err);
        put_int(result, "memory_mib", (int64_t)memory_mib);
    }
    return rc;
}

/* Records a request for a planned failover. In `request`, "folder" is the replica, "memory" asks to move
 * the VM's memory too, and "precopy" to send it while the VM runs. The result is {"wish": the failover
 * request's number}. */
static int request_failover(struct json_object *request, struct json_object *result, struct err *err)
{
    char site[4096];
    CLEANUP(store_close) struct store s = STORE_INIT;
    int rc = store_open(&s, message_get_text(request, "folder"), false, err);

    if (rc == RC_OK) {
        store_site_dir(s.folder, site);
        if (s.wanted == WANTED_NOT) { /* discard the progress reports of an earlier request */
            failover_request_remove(site, s.uuid);
        }
        rc = store_request_failover(&s, err);
        rc = rc == RC_OK ? write_failover_request_heartbeat(&s, request, err) : rc;
        put_int(result, "wish", (int64_t)s.wish);
    }
    return rc;
}

/* Gets the state of a planned failover request and keeps it alive: it is cancelled unless this is called
 * repeatedly.
 * - Request: "folder", "wish" (the failover request's number), "memory" and "precopy".
 * - Result: "state", which is "wanted" (pending), "given" (the primary site has released the VM) or
 *   "called-off"; "ran" (the VM was running); "said" and "said_ms" (the primary site's last progress
 *   report and its time); "no_quorum" (a node there is running without quorum); and "still_ms". */
static int poll_and_refresh_failover_request(struct json_object *request, struct json_object *result,
                                             struct err *err)
{
    char site[4096], said[FAILOVER_STATUS_SIZE];
    CLEANUP(store_close) struct store s = STORE_INIT;
    int rc = store_open_readonly(&s, message_get_text(request, "folder"), err);
    bool stands;

    if (rc != RC_OK) {
        return rc;
    }
    stands = s.state == STORE_RECEIVING && s.wanted != WANTED_NOT && s.wish == requested_failover_id(request);
    rc = stands ? write_failover_request_heartbeat(&s, request, err) : RC_OK;
    store_site_dir(s.folder, site);
    put_int(result, "said_ms", failover_request_read_status(site, s.uuid, said));
    put_text(result, "said", said);
    put_bool(result, "no_quorum", failover_request_is_marked_no_quorum(site, s.uuid));
    put_text(result, "state", !stands ? "called-off" : s.wanted == WANTED_GIVEN ? "given" : "wanted");
    put_bool(result, "ran", s.ran);
    put_int(result, "still_ms", s.still_ms);
    return rc;
}

/* Withdraws the failover request of the replica in "folder". Unless "taken" says that this site has taken
 * the VM over, the primary site is then allowed to start it again. */
static int withdraw_failover_request(struct json_object *request, struct json_object *result, struct err *err)
{
    struct store s;
    char site[4096];
    int rc = RC_OK;

    (void)result;
    if (!get_bool(request, "taken")) {
        rc = store_open(&s, message_get_text(request, "folder"), false, err);
        if (rc == RC_OK) {
            rc = store_cancel_failover(&s, err);
            store_close(&s);
        }
    }
    if (rc == RC_OK && store_open_readonly(&s, message_get_text(request, "folder"), err) == RC_OK) {
        store_site_dir(s.folder, site);
        failover_request_remove(site, s.uuid);
        store_close(&s);
    }
    return rc;
}

/* ---- main ---- */

static const struct helper_action actions[] = {{"look", list_replicas_and_statistics},
                                               {"take-over", take_over_replica},
                                               {"test", create_test_copy},
                                               {"test-end", delete_test_copy},
                                               {"seed", seed_replica},
                                               {"move", move_replica},
                                               {"delete", delete_replica},
                                               {"receive", resume_receiving_replica},
                                               {"fits", check_vm_can_resume_here},
                                               {"wish", request_failover},
                                               {"await", poll_and_refresh_failover_request},
                                               {"unwish", withdraw_failover_request},
                                               {NULL, NULL}};

int main(int argc, char **argv)
{
    return actions_main("replicas", actions, argc, argv);
}
