/* target_drivers.c - how each kind of storage creates, checks, describes and deletes a disk. */
#include "move/target.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <netdb.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/files.h"
#include "base/ocf.h"
#include "base/program.h"
#include "base/virt.h"
#include "common/json.h"
#include "common/net_disk.h"
#include "common/rc.h"
#include "common/units.h"
#include "volume/ceph_tool.h"
#include "volume/lvm.h"
#include "volume/server.h"
#include "volume/volume.h"

#define X(text)    ((const xmlChar *)(text))
#define OPEN_TRIES 10
#define PAUSE_MS   20
#define LOCK_MS    60000

static struct target_access given_access;
static bool has_given_access;

void target_set_access(const struct target_access *settings)
{
    given_access = *settings;
    has_given_access = true;
}

static void set_qemu_block_option(json_object *options, const char *key, const char *value)
{
    (void)json_object_object_add(options, key, json_object_new_string(value));
}

/* ---- image files, which are created not here but by copy.c and mirror_disks.c ---- */

static int file_fill_source_xml(const char *disk, xmlNode *source, struct err *e)
{
    (void)e;
    (void)xmlSetProp(source, X("file"), X(disk));
    return RC_OK;
}

static void file_set_qemu_options(const char *disk, json_object *options)
{
    set_qemu_block_option(options, "driver", "file");
    set_qemu_block_option(options, "filename", disk);
}

/* ---- block devices: LUNs and logical volumes ---- */

/* D6: the journal orders the jobs that change a volume group, but not the changes by replication or
 * `vm create`. Each change therefore takes this lock. LVM's programs inherit it. */
struct lvm_lock {
    int fd, inherited_before;
};

static int lvm_lock_take(struct lvm_lock *lock, struct err *e)
{
    const char *volume = has_given_access ? given_access.lvm_lock_volume : ocf_get("lvm_lock_volume");
    char folder[PATH_MAX + 16];
    int fd;

    if (volume[0] == '\0') {
        return RC_OK;
    }
    if (!volume_is_mounted(volume)) {
        return err_set(e, RC_IO,
                       "cannot lock the LVM volume group, because volume '%.200s' is not mounted on this "
                       "host (D6)",
                       volume);
    }
    (void)snprintf(folder, sizeof folder, "%s/.clusterd", volume);
    fd = lock_take(folder, "lvm", LOCK_MS, e);
    if (fd < 0) {
        err_wrap(e, "cannot lock the LVM volume group (D6)");
        return fd;
    }
    *lock = (struct lvm_lock){fd, program_inherit_fd(fd)};
    return RC_OK;
}

static void lvm_lock_release(struct lvm_lock *lock)
{
    if (lock->fd >= 0) {
        (void)program_inherit_fd(lock->inherited_before);
        (void)close(lock->fd);
    }
}

static int device_create_logical_volume(const char *disk, const char *vm_uuid, uint64_t virtual_size,
                                        uint64_t data_bytes, struct err *e)
{
    (void)data_bytes;
    return target_change_volume_group(lvm_volume_create, disk, vm_uuid, virtual_size, e);
}

static int device_check_space(const char *disk, uint64_t virtual_size, uint64_t data_bytes, struct err *e)
{
    (void)data_bytes;
    return lvm_check_space_for_volume(disk, virtual_size, e);
}

static int device_grow_logical_volume(const char *disk, uint64_t bytes, struct err *e)
{
    CLEANUP(lvm_lock_release) struct lvm_lock lock = {.fd = -1};
    int rc = lvm_lock_take(&lock, e);

    return rc == RC_OK ? lvm_volume_grow(disk, bytes, e) : rc;
}

int target_change_volume_group(lvm_change *change, const char *disk, const char *vm_uuid, uint64_t bytes,
                               struct err *e)
{
    CLEANUP(lvm_lock_release) struct lvm_lock lock = {.fd = -1};
    int rc = lvm_lock_take(&lock, e);

    return rc == RC_OK ? change(disk, vm_uuid, bytes, e) : rc;
}

static int device_remove_logical_volume(const char *disk, const char *vm_uuid, struct err *e)
{
    CLEANUP(lvm_lock_release) struct lvm_lock lock = {.fd = -1};
    char extension[PATH_MAX];
    int rc = lvm_lock_take(&lock, e);

    if (rc != RC_OK) {
        return rc;
    }
    rc = lvm_is_volume_path(disk) ? lvm_volume_remove(disk, vm_uuid, e) : RC_NOT_FOUND;
    if (rc == RC_OK) { /* a crash during a resize may have left one */
        lvm_extension_path(disk, extension);
        (void)lvm_volume_remove(extension, vm_uuid, NULL);
    }
    /* A path /dev/NAME/DISK looks like a logical volume, but /dev/NAME might be a directory of LUNs, and
     * LVM then fails. So if the cluster did not generate the name, refuse instead of failing: a retry
     * would not help. */
    if ((rc == RC_FAILED || rc == RC_NOT_FOUND) && !disk_name_is_cluster_generated(disk)) {
        return err_set(e, RC_REFUSED, "the cluster does not delete a block device that it did not create");
    }
    return rc;
}

/* Checks that the kernel is not using the device, by opening it with O_EXCL. Retries, because the
 * cluster's periodic check of a volume also opens the device briefly. */
static int check_device_not_in_use(const char *disk, struct err *e)
{
    for (int i = 0; i < OPEN_TRIES; i++) {
        AUTO_CLOSE int fd = open(disk, O_RDWR | O_EXCL | O_CLOEXEC);

        if (fd >= 0) {
            return RC_OK;
        }
        if (errno != EBUSY) {
            return err_set(e, RC_IO, "cannot open target disk '%s': %s", disk, strerror(errno));
        }
        ocf_sleep_ms(PAUSE_MS);
    }
    (void)err_set(e, RC_REFUSED,
                  "target disk '%s' is mounted on this host, or is part of another block device (D12)", disk);
    err_hint(e, "see what uses it: lsblk %s", disk);
    return RC_REFUSED;
}

static int device_check_and_get_id(const char *disk, char id[DISK_ID_SIZE], struct err *e)
{
    struct stat st;

    if (stat(disk, &st) < 0 || !S_ISBLK(st.st_mode)) {
        return err_set(e, RC_NOT_FOUND, "target disk '%s' is not a block device on this host", disk);
    }
    if (!disk_id_of_block_device("/sys", st.st_rdev, id) && lvm_disk_id("/sys", disk, id, NULL) != RC_OK) {
        return err_set(
            e, RC_REFUSED,
            "target disk '%s' is neither a LUN with a WWN nor a plain logical volume on such LUNs, "
            "so the cluster cannot verify that all nodes see the same disk (D1)",
            disk);
    }
    return check_device_not_in_use(disk, e);
}

/* Returns true if the disk ID `other_id` equals `disk_id` or is a partition of it. A partition's ID is its
 * LUN's ID followed by " part N". */
static bool is_same_disk_or_its_partition(const char *disk_id, const char *other_id)
{
    size_t len = strlen(disk_id);

    return strncmp(disk_id, other_id, len) == 0 && (other_id[len] == '\0' || other_id[len] == ' ');
}

static bool device_is_same_disk(const char *disk, const char *other)
{
    char ours[DISK_ID_SIZE], theirs[DISK_ID_SIZE];
    struct stat a, b;

    if (other[0] != '/' || stat(other, &b) < 0 || !S_ISBLK(b.st_mode) || stat(disk, &a) < 0) {
        return false;
    }
    return a.st_rdev == b.st_rdev ||
           (disk_id_of_block_device("/sys", a.st_rdev, ours) &&
            disk_id_of_block_device("/sys", b.st_rdev, theirs) &&
            (is_same_disk_or_its_partition(ours, theirs) || is_same_disk_or_its_partition(theirs, ours)));
}

static int device_fill_source_xml(const char *disk, xmlNode *source, struct err *e)
{
    (void)e;
    (void)xmlSetProp(source, X("dev"), X(disk));
    return RC_OK;
}

static void device_set_qemu_options(const char *disk, json_object *options)
{
    set_qemu_block_option(options, "driver", "host_device");
    set_qemu_block_option(options, "filename", disk);
}

/* ---- NBD exports and iSCSI LUNs ---- */

static int network_disk_check_and_get_id(const char *disk, char id[DISK_ID_SIZE], struct err *e)
{
    (void)e;
    (void)snprintf(id, DISK_ID_SIZE, "%s", disk);
    return RC_OK;
}

static int network_disk_fill_source_xml(const char *disk, xmlNode *source, struct err *e)
{
    xmlNode *host = xmlNewChild(source, NULL, X("host"), NULL);
    struct net_disk d;

    if (!net_disk_parse_name(disk, &d)) {
        return err_set(e, RC_BAD_INPUT, "'%s' is not a valid network disk", disk);
    }
    (void)xmlSetProp(source, X("protocol"), X(d.protocol));
    (void)xmlSetProp(source, X("name"), X(d.name));
    (void)xmlSetProp(host, X("name"), X(d.host));
    (void)xmlSetProp(host, X("port"), X(d.port));
    return RC_OK;
}

static bool is_same_host(const char *a, const char *b)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
    struct addrinfo *ours = NULL, *theirs = NULL;
    bool same = false;

    if (getaddrinfo(a, NULL, &hints, &ours) != 0) {
        return false;
    }
    if (getaddrinfo(b, NULL, &hints, &theirs) == 0) {
        for (const struct addrinfo *x = ours; x != NULL; x = x->ai_next) {
            for (const struct addrinfo *y = theirs; y != NULL && !same; y = y->ai_next) {
                same = x->ai_addrlen == y->ai_addrlen && memcmp(x->ai_addr, y->ai_addr, x->ai_addrlen) == 0;
            }
        }
        freeaddrinfo(theirs);
    }
    freeaddrinfo(ours);
    return same;
}

/* iSCSI disks are compared without their server address (portal), because an iSCSI target name is globally
 * unique. */
static bool network_disk_is_same_disk(const char *disk, const char *other)
{
    struct net_disk a, b;

    return net_disk_parse_name(disk, &a) && net_disk_parse_name(other, &b) &&
           strcmp(a.protocol, b.protocol) == 0 && strcmp(a.name, b.name) == 0 &&
           (strcmp(a.protocol, "iscsi") == 0 ||
            (strcmp(a.port, b.port) == 0 && is_same_host(a.host, b.host)));
}

static void nbd_set_qemu_options(const char *disk, json_object *options)
{
    struct net_disk d;

    if (net_disk_parse_name(disk, &d)) {
        set_qemu_block_option(options, "driver", "nbd");
        set_qemu_block_option(options, "server.type", "inet");
        set_qemu_block_option(options, "server.host", d.host);
        set_qemu_block_option(options, "server.port", d.port);
        set_qemu_block_option(options, "export", d.name);
    }
}

/* Refuses a LUN number that is not in canonical form. libvirt would report "01" as "1", and the agent
 * would then not recognize its own block copy. */
static int iscsi_check_and_get_id(const char *disk, char id[DISK_ID_SIZE], struct err *e)
{
    const char *lun = strrchr(disk, '/') + 1;

    if (lun[strspn(lun, "0123456789")] != '\0' || (lun[0] == '0' && lun[1] != '\0')) {
        return err_set(e, RC_REFUSED, "'%s' is not a LUN number; name the target like this: vda=VOLUME:1",
                       lun);
    }
    return network_disk_check_and_get_id(disk, id, e);
}

static void iscsi_set_qemu_options(const char *disk, json_object *options)
{
    char text[NET_DISK_SIZE + 16];
    struct net_disk d;

    if (net_disk_parse_name(disk, &d) && strchr(d.name, '/') != NULL) {
        set_qemu_block_option(options, "driver", "iscsi");
        set_qemu_block_option(options, "transport", "tcp");
        (void)snprintf(text, sizeof text, strchr(d.host, ':') != NULL ? "[%s]:%s" : "%s:%s", d.host, d.port);
        set_qemu_block_option(options, "portal", text);
        (void)snprintf(text, sizeof text, "%.*s", (int)strcspn(d.name, "/"), d.name);
        set_qemu_block_option(options, "target", text);
        set_qemu_block_option(options, "lun", strchr(d.name, '/') + 1);
    }
}

/* ---- Ceph ---- */

#define RBD      "rbd:"
#define CLIENT   "client."
#define DF_S     15
#define ANSWER_S 30
#define REMOVE_S 240 /* a later attempt continues the removal */

/* Gets the UUID of the libvirt secret for the disk's volume, or "" if it has none. */
static void find_disk_secret_uuid(const char *disk, char uuid[VIR_UUID_STRING_BUFLEN])
{
    const char *secrets = has_given_access ? given_access.secrets : ocf_get("secrets");

    uuid[0] = '\0';
    for (const char *at = secrets; *at != '\0'; at += strspn(at, " ")) {
        size_t len = strcspn(at, " ");
        const char *equals = memrchr(at, '=', len);

        if (equals != NULL && strncmp(disk, at, (size_t)(equals - at)) == 0 && disk[equals - at] == '/') {
            (void)snprintf(uuid, VIR_UUID_STRING_BUFLEN, "%.*s", (int)(at + len - equals - 1), equals + 1);
        }
        at += len;
    }
}

/* Gets the Ceph user from a libvirt secret, because a Ceph volume's configuration names only the secret
 * and not the user. By convention, the secret's usage name is "client.NAME". */
static int ceph_user_from_secret(const char *secret_uuid, char user[CEPH_USER_SIZE], struct err *e)
{
    AUTO_CONNECTION virConnectPtr conn = NULL;
    int rc = virt_open(has_given_access ? given_access.hypervisor : ocf_get("hypervisor"), false, &conn, e);
    virSecretPtr secret = rc == RC_OK ? virSecretLookupByUUIDString(conn, secret_uuid) : NULL;
    const char *name = secret != NULL ? virSecretGetUsageID(secret) : NULL;

    if (rc == RC_OK && name == NULL) {
        rc = err_set(e, RC_NOT_FOUND, "cannot find libvirt secret %s on this host: %s", secret_uuid,
                     virt_why());
    } else if (name != NULL && strncmp(name, CLIENT, strlen(CLIENT)) != 0) {
        rc = err_set(e, RC_REFUSED, "libvirt secret %s does not name its Ceph user", secret_uuid);
        err_hint(e, "define the secret with <usage type='ceph'><name>client.USER</name></usage>");
    } else if (name != NULL) {
        name += strlen(CLIENT);
        (void)snprintf(user, CEPH_USER_SIZE, "%.*s", (int)strcspn(name, " /"), name);
    }
    if (secret != NULL) {
        (void)virSecretFree(secret);
    }
    return rc;
}

/* Gets the Ceph user of the disk's libvirt secret, or else "admin". */
static void find_ceph_user(const char *disk, char user[CEPH_USER_SIZE])
{
    char uuid[VIR_UUID_STRING_BUFLEN];
    struct err ignored = ERR_INIT;

    find_disk_secret_uuid(disk, uuid);
    if (uuid[0] == '\0' || ceph_user_from_secret(uuid, user, &ignored) != RC_OK) {
        (void)snprintf(user, CEPH_USER_SIZE, "admin");
    }
}

/* Runs `ceph` or `rbd` as the disk's user. Every failure is RC_FAILED, because the other codes mean more to
 * the drivers' callers. */
static int run_ceph_tool(const char *disk, const char *const *args, struct ceph_call *call, struct err *e)
{
    char user[CEPH_USER_SIZE];
    struct err why = ERR_INIT;
    int rc;

    find_ceph_user(disk, user);
    call->user = user;
    rc = ceph_tool_run(args, call, &why);
    call->user = NULL;
    if (rc == RC_OK) {
        return RC_OK;
    }
    (void)err_set(e, RC_FAILED, "%s", why.msg);
    err_hint(e, "%s", why.hint);
    return RC_FAILED;
}

/* Checks the pool's free space, because a full pool blocks every VM that writes to it. Succeeds if Ceph
 * does not report the free space. */
static int check_ceph_pool_free_space(const char *disk, uint64_t needed_bytes, struct err *e)
{
    const char *const args[] = {"ceph", "df", "--format", "json", NULL};
    CLEANUP(buf_fini) struct buf out = BUF_INIT;
    int rc = run_ceph_tool(disk, args, &(struct ceph_call){.timeout_s = DF_S, .out = &out}, NULL);
    AUTO_JSON json_object *df = rc == RC_OK ? json_tokener_parse((const char *)out.data) : NULL;
    json_object *pools = json_object_object_get(df, "pools");
    char pool[NET_DISK_SIZE];

    (void)snprintf(pool, sizeof pool, "%.*s", (int)strcspn(disk + strlen(RBD), "/"), disk + strlen(RBD));
    for (size_t i = 0; json_object_is_type(pools, json_type_array) && i < json_object_array_length(pools);
         i++) {
        json_object *one = json_object_array_get_idx(pools, i);
        json_object *avail = json_object_object_get(json_object_object_get(one, "stats"), "max_avail");
        const char *name = json_object_get_string(json_object_object_get(one, "name"));
        uint64_t room = (uint64_t)json_object_get_int64(avail);

        if (name != NULL && strcmp(name, pool) == 0 && avail != NULL &&
            room < needed_bytes + VOLUME_RESERVE) {
            (void)err_set(
                e, RC_REFUSED,
                "not enough free space: the disk needs %s, but Ceph pool '%s' has %s free, including "
                "%s reserved for running VMs",
                size_text(needed_bytes).text, pool, size_text(room).text, size_text(VOLUME_RESERVE).text);
            err_hint(e, "free some space in the pool (ceph df), or choose another volume");
            return RC_REFUSED;
        }
    }
    return RC_OK;
}

static int rbd_create_disk(const char *disk, const char *vm_uuid, uint64_t virtual_size, uint64_t data_bytes,
                           struct err *e)
{
    char size[24];
    const char *const args[] = {"rbd", "create", "--size", size, "--", disk + strlen(RBD), NULL};
    int rc = check_ceph_pool_free_space(disk, data_bytes, e);

    (void)vm_uuid; /* it is part of the name */
    (void)snprintf(size, sizeof size, "%" PRIu64 "B", virtual_size);
    return rc == RC_OK ? run_ceph_tool(disk, args, &(struct ceph_call){.timeout_s = ANSWER_S}, e) : rc;
}

static int rbd_check_space(const char *disk, uint64_t virtual_size, uint64_t data_bytes, struct err *e)
{
    (void)virtual_size;
    return check_ceph_pool_free_space(disk, data_bytes, e);
}

static int rbd_get_size(const char *disk, uint64_t *bytes, struct err *e)
{
    const char *const args[] = {"rbd", "info", "--", disk + strlen(RBD), NULL};
    struct ceph_call call = {.timeout_s = ANSWER_S};

    *bytes = 0;
    if (run_ceph_tool(disk, args, &call, e) != RC_OK) {
        return call.status == ENOENT ? RC_OK : RC_FAILED;
    }
    return target_get_virtual_size(disk, (struct slice){0, 0}, "raw", bytes, e);
}

static int rbd_grow_disk(const char *disk, uint64_t bytes, struct err *e)
{
    char size[24];
    const char *image = disk + strlen(RBD);
    const char *const args[] = {"rbd", "resize", "--no-progress", "--size", size, "--", image, NULL};

    (void)snprintf(size, sizeof size, "%" PRIu64 "B", bytes);
    return run_ceph_tool(disk, args, &(struct ceph_call){.timeout_s = ANSWER_S}, e);
}

bool target_rbd_image_belongs_to_vm(const char *disk, const char *vm_uuid)
{
    return disk_name_is_cluster_generated(disk) && strstr(disk, vm_uuid) != NULL;
}

static int rbd_remove_disk(const char *disk, const char *vm_uuid, struct err *e)
{
    const char *image = disk + strlen(RBD);
    const char *const args[] = {"rbd", "rm", "--no-progress", "--", image, NULL};
    struct ceph_call call = {.timeout_s = REMOVE_S};

    if (!target_rbd_image_belongs_to_vm(disk, vm_uuid)) {
        return err_set(e, RC_REFUSED, "the cluster deletes only Ceph images that it created for this VM");
    }
    if (run_ceph_tool(disk, args, &call, e) == RC_OK || call.status == ENOENT) {
        return RC_OK;
    }
    if (call.status == EBUSY) {
        return err_set(e, RC_BUSY, "a Ceph client still has the image open");
    }
    if (call.status == ENOTEMPTY) {
        return err_set(e, RC_REFUSED,
                       "the image has snapshots; to delete it, run: rbd snap purge %s && rbd rm %s", image,
                       image);
    }
    return RC_FAILED;
}

static int rbd_check_and_get_id(const char *disk, char id[DISK_ID_SIZE], struct err *e)
{
    return ceph_cluster_id(CEPH_CONF, id, DISK_ID_SIZE)
               ? RC_OK
               : err_set(e, RC_NOT_FOUND, "cannot open '%s': " CEPH_CONF " names no Ceph cluster", disk);
}

static int rbd_fill_source_xml(const char *disk, xmlNode *source, struct err *e)
{
    char uuid[VIR_UUID_STRING_BUFLEN], user[CEPH_USER_SIZE];
    xmlNode *auth, *secret;

    if (strchr(disk, '/') != strrchr(disk, '/')) {
        return err_set(e, RC_REFUSED, "'%s' is in an RBD namespace, which cannot be a target", disk);
    }
    (void)xmlSetProp(source, X("protocol"), X("rbd"));
    (void)xmlSetProp(source, X("name"), X(disk + strlen(RBD)));
    find_disk_secret_uuid(disk, uuid);
    if (uuid[0] == '\0') {
        return RC_OK;
    }
    if (ceph_user_from_secret(uuid, user, e) != RC_OK) {
        return e->rc;
    }
    auth = xmlNewChild(source, NULL, X("auth"), NULL);
    secret = xmlNewChild(auth, NULL, X("secret"), NULL);
    (void)xmlSetProp(auth, X("username"), X(user));
    (void)xmlSetProp(secret, X("type"), X("ceph"));
    (void)xmlSetProp(secret, X("uuid"), X(uuid));
    return RC_OK;
}

static void rbd_set_qemu_options(const char *disk, json_object *options)
{
    char name[NET_DISK_SIZE], user[CEPH_USER_SIZE], *rest = name;

    (void)snprintf(name, sizeof name, "%s", disk + strlen(RBD));
    find_ceph_user(disk, user);
    set_qemu_block_option(options, "driver", "rbd");
    set_qemu_block_option(options, "user", ceph_choose_user(user));
    set_qemu_block_option(options, "pool", strsep(&rest, "/"));
    if (rest != NULL && strchr(rest, '/') != NULL) {
        set_qemu_block_option(options, "namespace", strsep(&rest, "/"));
    }
    set_qemu_block_option(options, "image", rest != NULL ? rest : "");
}

/* ---- the driver table; the first matching prefix wins ---- */

static const struct target_driver drivers[] = {
    {"/dev/", "block", device_create_logical_volume, device_remove_logical_volume, device_check_and_get_id,
     device_is_same_disk, device_fill_source_xml, device_set_qemu_options, device_check_space,
     lvm_volume_get_size, device_grow_logical_volume},
    {"/", "file", NULL, NULL, NULL, NULL, file_fill_source_xml, file_set_qemu_options, NULL, NULL, NULL},
    {RBD, "network", rbd_create_disk, rbd_remove_disk, rbd_check_and_get_id, NULL, rbd_fill_source_xml,
     rbd_set_qemu_options, rbd_check_space, rbd_get_size, rbd_grow_disk},
    {"nbd:", "network", NULL, NULL, network_disk_check_and_get_id, network_disk_is_same_disk,
     network_disk_fill_source_xml, nbd_set_qemu_options, NULL, NULL, NULL},
    {"iscsi:", "network", NULL, NULL, iscsi_check_and_get_id, network_disk_is_same_disk,
     network_disk_fill_source_xml, iscsi_set_qemu_options, NULL, NULL, NULL},
};

const struct target_driver *target_find_driver_for_disk(const char *disk)
{
    for (size_t i = 0; i < sizeof drivers / sizeof *drivers; i++) {
        if (strncmp(disk, drivers[i].prefix, strlen(drivers[i].prefix)) == 0) {
            return &drivers[i];
        }
    }
    return NULL;
}
