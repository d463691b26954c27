/*
 * stack.c - finds the Pacemaker resources that a disk or a file system depends on, and checks whether a
 * clusterd volume can replace them.
 *
 * A wrong guess could mount a file system on two hosts, so anything that is not understood is refused.
 */
#include "stack.h"

#include <stdio.h>
#include <string.h>

#include "common/ocf_agents.h"
#include "common/rc.h"
#include "output/output.h"

#define PER_VM_DRBD                                                                                          \
    "move each disk to its own DRBD resource, and use /dev/drbd/by-res/RESOURCE/0 in the domain XML; see "   \
    "docs/drbd.md"
#define BY_HAND "add the storage manually as described in docs/storage.md, then run: clusterctl vm add FILE"

static const char *const lvm_agents[] = {"LVM-activate", "LVM", NULL};
/* These agents provide a block device on one host, and need only the actions start, stop and monitor. */
static const char *const device_agents[] = {"Raid1", "mdraid", "crypt", "rbd", NULL};
/* When a file system becomes an exclusive volume, the resources it depends on that have these agents are
 * left out of the volume's agent list. For iscsi, the reason is that a logout would succeed even while a
 * file system is still mounted. */
static const char *const unrelated_agents[] = {"iscsi", "IPaddr", "IPaddr2", "Route",
                                               "Dummy", "Delay",  "MailTo",  NULL};

static bool is_ocf_resource_of_type(struct json_object *r, const char *const *types)
{
    return import_json_member_equals(r, "class", "ocf") && import_json_member_equals_any(r, "type", types);
}

bool stack_is_filesystem_resource(struct json_object *r)
{
    return import_json_member_equals(r, "class", "ocf") && import_json_member_equals(r, "type", "Filesystem");
}

/* ---- dependencies ---- */

static struct json_object *find_resource(struct import *im, const char *id)
{
    struct json_object *all = out_get(im->facts, "resources");

    for (size_t i = 0; id != NULL && i < out_length(all); i++) {
        if (strcmp(out_text(json_object_array_get_idx(all, i), "id"), id) == 0) {
            return json_object_array_get_idx(all, i);
        }
    }
    return NULL;
}

static void add_dependencies(struct import *im, struct json_object *resource, struct json_object *visited_ids,
                             struct json_object *dependencies_out);

static void add_resource_with_dependencies(struct import *im, struct json_object *resource,
                                           struct json_object *visited_ids,
                                           struct json_object *dependencies_out)
{
    if (resource != NULL && out_get(visited_ids, out_text(resource, "id")) == NULL) {
        add_dependencies(im, resource, visited_ids, dependencies_out);
        append_json(dependencies_out, json_object_get(resource));
    }
}

/* Appends to `dependencies_out` the resources that one constraint makes resource `resource_id` depend on,
 * with their own dependencies. For an order constraint, these are the members of the `constraint_sets` before
 * the one that contains `resource_id`. For a colocation (`is_colocation` is true), they are the clones in all
 * other sets. */
static void add_constraint_dependencies(struct import *im, struct json_object *constraint_sets,
                                        const char *resource_id, bool is_colocation,
                                        struct json_object *visited_ids, struct json_object *dependencies_out)
{
    size_t own = 0, n = out_length(constraint_sets);

    while (own < n && !list_has(json_object_array_get_idx(constraint_sets, own), resource_id)) {
        own++;
    }
    for (size_t i = 0; own < n && i < (is_colocation ? n : own); i++) {
        struct json_object *set = json_object_array_get_idx(constraint_sets, i);

        for (size_t k = 0; i != own && k < out_length(set); k++) {
            struct json_object *r = find_resource(im, text_at(set, k));

            if (!is_colocation || get_text(r, "clone") != NULL) {
                add_resource_with_dependencies(im, r, visited_ids, dependencies_out);
            }
        }
    }
}

/* Appends to `dependencies_out` the resources that `resource` depends on through groups and constraints. A
 * colocation does not show reliably which resource depends on which, so only colocated clones count. That
 * detects a DRBD resource that has no order constraint. */
static void add_dependencies(struct import *im, struct json_object *resource, struct json_object *visited_ids,
                             struct json_object *dependencies_out)
{
    struct json_object *all = out_get(im->facts, "resources"), *orders = out_get(im->facts, "orders"),
                       *colocations = out_get(im->facts, "colocations"), *o;
    const char *id = out_text(resource, "id"), *group = get_text(resource, "group");

    put_bool(visited_ids, id, true);
    for (size_t i = 0; group != NULL && (o = json_object_array_get_idx(all, i)) != resource; i++) {
        if (strcmp(out_text(o, "group"), group) == 0) {
            add_resource_with_dependencies(im, o, visited_ids, dependencies_out);
        }
    }
    for (size_t i = 0; i < out_length(orders); i++) {
        o = json_object_array_get_idx(orders, i);
        if (!out_bool(o, "optional")) {
            add_constraint_dependencies(im, out_get(o, "sets"), id, false, visited_ids, dependencies_out);
        }
    }
    for (size_t i = 0; get_text(resource, "clone") == NULL && i < out_length(colocations); i++) {
        o = json_object_array_get_idx(colocations, i);
        if (out_int(o, "score") > 0) {
            add_constraint_dependencies(im, out_get(o, "sets"), id, true, visited_ids, dependencies_out);
        }
    }
}

/* Returns the resources that Pacemaker starts before `resource`, in start order; an empty list if `resource`
 * is NULL. The caller owns the list. */
static struct json_object *list_dependencies(struct import *im, struct json_object *resource)
{
    AUTO_JSON struct json_object *seen = json_object_new_object();
    struct json_object *below = json_object_new_array();

    if (resource != NULL) {
        add_dependencies(im, resource, seen, below);
    }
    return below;
}

static bool list_contains(struct json_object *list, struct json_object *r)
{
    for (size_t i = 0; i < out_length(list); i++) {
        if (json_object_array_get_idx(list, i) == r) {
            return true;
        }
    }
    return false;
}

/* ---- devices ---- */

bool stack_get_mount_device_path(struct json_object *filesystem_resource, char out[STACK_PATH_SIZE])
{
    static const char *const forms[][2] = {{"/dev/", "/dev/"},
                                           {"UUID=", "/dev/disk/by-uuid/"},
                                           {"-U", "/dev/disk/by-uuid/"},
                                           {"--uuid", "/dev/disk/by-uuid/"},
                                           {"LABEL=", "/dev/disk/by-label/"},
                                           {"-L", "/dev/disk/by-label/"},
                                           {"--label", "/dev/disk/by-label/"},
                                           {"PARTUUID=", "/dev/disk/by-partuuid/"},
                                           {"PARTLABEL=", "/dev/disk/by-partlabel/"}};
    const char *device = out_text(out_get(filesystem_resource, "parameters"), "device");

    out[0] = '\0';
    for (size_t i = 0; i < sizeof forms / sizeof *forms; i++) {
        if (strncmp(device, forms[i][0], strlen(forms[i][0])) == 0) {
            device += strlen(forms[i][0]);
            device += strspn(device, " =\"");
            (void)snprintf(out, STACK_PATH_SIZE, "%s%.*s", forms[i][1], (int)strcspn(device, "\""), device);
            return true;
        }
    }
    return false;
}

const char *stack_volume_group_name(struct json_object *lvm_resource)
{
    struct json_object *p = out_get(lvm_resource, "parameters");

    return out_text(p, get_text(p, "vgname") != NULL ? "vgname" : "volgrpname");
}

static bool is_device_mapper_path(const char *device)
{
    return strncmp(device, "/dev/mapper/", 12) == 0;
}

/* Returns the rest of `text` after the leading LVM `name`, or NULL if `text` does not begin with it. With
 * `dashes_doubled`, expects each dash of the name to be doubled, as in /dev/mapper paths. */
static const char *skip_lvm_name(const char *text, const char *name, bool dashes_doubled)
{
    for (; text != NULL && *name != '\0'; name++) {
        if (*text++ != *name || (dashes_doubled && *name == '-' && *text++ != '-')) {
            return NULL;
        }
    }
    return text;
}

/* Returns the LV part of /dev/GROUP/LV or /dev/mapper/GROUP-LV, or NULL if the device is not in the group. */
static const char *skip_volume_group_prefix(const char *device, const char *group)
{
    bool mapped = is_device_mapper_path(device);
    const char *rest =
        strncmp(device, "/dev/", 5) == 0 ? skip_lvm_name(device + (mapped ? 12 : 5), group, mapped) : NULL;

    return rest != NULL && (mapped ? rest[0] == '-' && rest[1] != '-' : rest[0] == '/') ? rest + 1 : NULL;
}

static bool is_device_in_volume_group(const char *device, const char *group)
{
    return skip_volume_group_prefix(device, group) != NULL;
}

/* Whether the resource's parameter lvname names the device's logical volume. */
static bool lvname_parameter_matches_device(struct json_object *lvm_resource, const char *device)
{
    const char *rest = skip_volume_group_prefix(device, stack_volume_group_name(lvm_resource));

    rest = skip_lvm_name(rest, out_text(out_get(lvm_resource, "parameters"), "lvname"),
                         is_device_mapper_path(device));
    return rest != NULL && *rest == '\0';
}

struct json_object *stack_find_lvm_resource(struct import *im, const char *device)
{
    struct json_object *all = out_get(im->facts, "resources"), *found = NULL;

    for (size_t i = 0; i < out_length(all); i++) {
        struct json_object *r = json_object_array_get_idx(all, i);

        if (is_ocf_resource_of_type(r, lvm_agents) &&
            is_device_in_volume_group(device, stack_volume_group_name(r)) &&
            (found == NULL || lvname_parameter_matches_device(r, device))) {
            found = r;
        }
    }
    return found;
}

bool stack_is_mount_on_drbd(struct import *im, struct json_object *filesystem_resource)
{
    AUTO_JSON struct json_object *below = list_dependencies(im, filesystem_resource);
    char device[STACK_PATH_SIZE];
    bool is_block = stack_get_mount_device_path(filesystem_resource, device),
         drbd = strncmp(device, "/dev/drbd", 9) == 0;

    for (size_t i = 0; is_block && i < out_length(below); i++) {
        drbd = drbd || import_json_member_equals(json_object_array_get_idx(below, i), "type", "drbd");
    }
    return drbd;
}

static int set_refusal_naming_resource(struct err *err, const char *remedy, const char *message_prefix,
                                       struct json_object *resource)
{
    (void)err_set(err, RC_REFUSED, "%s resource '%s' (%s)", message_prefix, out_text(resource, "id"),
                  out_text(resource, "type"));
    err_hint(err, "%s", remedy);
    return RC_REFUSED;
}

int stack_check_device_importable(struct import *im, const char *device, const char *vm_resource_id,
                                  struct err *err)
{
    static const char *const raid[] = {"Raid1", "mdraid", NULL};
    struct json_object *lvm = stack_find_lvm_resource(im, device);
    AUTO_JSON struct json_object *below =
        list_dependencies(im, lvm != NULL ? lvm : find_resource(im, vm_resource_id));

    for (size_t i = 0; i < out_length(below); i++) {
        struct json_object *r = json_object_array_get_idx(below, i);

        if (import_json_member_equals(r, "type", "drbd") && strncmp(device, "/dev/drbd", 9) != 0) {
            return set_refusal_naming_resource(
                err, PER_VM_DRBD,
                "clusterd promotes DRBD only if a VM uses it directly, but the disk depends on", r);
        }
        if (is_ocf_resource_of_type(r, raid) && get_text(r, "clone") == NULL) {
            return set_refusal_naming_resource(
                err, "move the disk to storage that all hosts can use simultaneously; see docs/storage.md",
                "only one host at a time may assemble the RAID array of", r);
        }
    }
    return 0;
}

/* ---- single-node file systems ---- */

/* Refuses a file system whose device, or an underlying resource in `underlying_resources`, is also used by
 * another file system or by a VM's disk. Each volume moves between nodes separately, so it cannot share them.
 */
static int check_mount_storage_not_shared(struct import *im, struct json_object *filesystem_resource,
                                          const char *device, struct json_object *underlying_resources,
                                          struct json_object *vm_disks, struct err *err)
{
    static const char remedy[] = "give the file system its own disk and volume group; see docs/storage.md";
    struct json_object *all = out_get(im->facts, "resources"), *lvm = stack_find_lvm_resource(im, device);
    char other[STACK_PATH_SIZE];

    lvm = list_contains(underlying_resources, lvm) ? lvm : NULL;
    for (size_t i = 0; i < out_length(vm_disks); i++) {
        struct json_object *d = json_object_array_get_idx(vm_disks, i);
        const char *path = out_text(d, "path");

        if (strcmp(path, device) == 0 ||
            (lvm != NULL && is_device_in_volume_group(path, stack_volume_group_name(lvm)))) {
            return set_refusal_naming_resource(err, remedy, "it shares its storage with a disk of",
                                               find_resource(im, out_text(d, "vm")));
        }
    }
    for (size_t i = 0; i < out_length(all); i++) {
        struct json_object *r = json_object_array_get_idx(all, i);
        bool is_other = r != filesystem_resource && stack_is_filesystem_resource(r) &&
                        stack_get_mount_device_path(r, other);
        AUTO_JSON struct json_object *below = list_dependencies(im, is_other ? r : NULL);
        bool shared =
            is_other && (strcmp(other, device) == 0 ||
                         (lvm != NULL && is_device_in_volume_group(other, stack_volume_group_name(lvm))));

        /* The other file system also shares the storage if it depends on a resource in
         * `underlying_resources`. For the volume group this counts only if the other's path reveals no group,
         * as with a UUID or label. */
        for (size_t k = 0; is_other && k < out_length(underlying_resources); k++) {
            struct json_object *link = json_object_array_get_idx(underlying_resources, k);

            shared = shared || (link != filesystem_resource && list_contains(below, link) &&
                                (link != lvm || stack_find_lvm_resource(im, other) == NULL));
        }
        if (shared) {
            return set_refusal_naming_resource(err, remedy, "it shares its storage with", r);
        }
    }
    return 0;
}

/* Appends to `dependencies_out` the Pacemaker resources, such as LVM or RAID, that an exclusive volume must
 * start before it mounts this file system. Refuses a dependency that is not understood. */
static int collect_mount_dependencies(struct import *im, struct json_object *filesystem_resource,
                                      const char *device, struct json_object *dependencies_out,
                                      struct err *err)
{
    struct json_object *lvm = stack_find_lvm_resource(im, device);
    AUTO_JSON struct json_object *seen = json_object_new_object(), *below = json_object_new_array();

    add_dependencies(im, filesystem_resource, seen, below);
    add_resource_with_dependencies(im, lvm, seen, below);
    for (size_t i = 0; i < out_length(below); i++) {
        struct json_object *r = json_object_array_get_idx(below, i);

        if (import_json_member_equals(r, "type", "drbd")) {
            return set_refusal_naming_resource(err, PER_VM_DRBD, "clusterd cannot promote", r);
        }
        if (get_text(r, "clone") != NULL || import_json_member_equals(r, "class", "stonith") ||
            stack_is_filesystem_resource(r) || import_is_vm(r) ||
            is_ocf_resource_of_type(r, unrelated_agents)) {
            continue;
        }
        if (r == lvm || is_ocf_resource_of_type(r, device_agents)) {
            append_json(dependencies_out, json_object_get(r));
        } else if (lvm == NULL || !is_ocf_resource_of_type(r, lvm_agents)) {
            return set_refusal_naming_resource(err, BY_HAND, "the import cannot determine whether it needs",
                                               r);
        }
    }
    return 0;
}

/* Appends the resource's agent name and its KEY=VALUE parameters to `agent_list`. Omits the parameter
 * `directory`, because clusterd chooses the mount point. */
static void append_agent_name_and_parameters(struct json_object *resource, struct json_object *agent_list)
{
    char word[OCF_AGENTS_SIZE];

    (void)snprintf(word, sizeof word, "ocf:%s:%s", out_text(resource, "provider"),
                   out_text(resource, "type"));
    append_text(agent_list, word);
    JSON_EACH(out_get(resource, "parameters"), it)
    {
        const char *key = json_object_iter_peek_name(&it);

        if (strcmp(key, "directory") != 0) {
            (void)snprintf(word, sizeof word, "%s=%s", key, out_text(out_get(resource, "parameters"), key));
            append_text(agent_list, word);
        }
    }
}

/* Checks the agents and their parameters as `volume add` does. */
static int check_agent_list(struct json_object *agents_with_parameters, struct err *err)
{
    char text[2 * OCF_AGENTS_SIZE] = "";

    for (size_t i = 0; i < out_length(agents_with_parameters); i++) {
        const char *word = text_at(agents_with_parameters, i);
        size_t len = strlen(text);

        if (!import_text_is_valid(word) || word[0] == '_' || strcspn(word, "=") > 63) {
            return err_set(err, RC_REFUSED, "one of its agents has an invalid parameter");
        }
        (void)snprintf(text + len, sizeof text - len, "%s\n", word);
    }
    return ocf_agents_validate_list(text, err);
}

int stack_build_exclusive_volume_agents(struct import *im, struct json_object *filesystem_resource,
                                        struct json_object *vm_disks,
                                        struct json_object *replaced_resources_out,
                                        struct json_object *agent_list_out, struct err *err)
{
    char device[STACK_PATH_SIZE];

    if (get_text(filesystem_resource, "clone") != NULL) {
        (void)err_set(err, RC_REFUSED,
                      "Pacemaker mounts it on several hosts, so each host may have different data");
        err_hint(err, "move the disk to shared storage; see docs/storage.md");
    } else if (!stack_get_mount_device_path(filesystem_resource, device) ||
               !import_source_path_is_valid(device)) {
        (void)err_set(err, RC_REFUSED, "'%s' is not a block device",
                      out_text(out_get(filesystem_resource, "parameters"), "device"));
        err_hint(err, BY_HAND);
    } else if (strncmp(device, "/dev/drbd", 9) == 0) {
        (void)err_set(err, RC_REFUSED, "clusterd cannot promote DRBD device '%s' for a file system", device);
        err_hint(err, PER_VM_DRBD);
    } else if (collect_mount_dependencies(im, filesystem_resource, device, replaced_resources_out, err) ==
                   0 &&
               check_mount_storage_not_shared(im, filesystem_resource, device, replaced_resources_out,
                                              vm_disks, err) == 0) {
        append_json(replaced_resources_out, json_object_get(filesystem_resource));
        for (size_t i = 0; i < out_length(replaced_resources_out); i++) {
            append_agent_name_and_parameters(json_object_array_get_idx(replaced_resources_out, i),
                                             agent_list_out);
        }
        (void)check_agent_list(agent_list_out, err);
    }
    return err->rc;
}
