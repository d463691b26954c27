#include "request/advice.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <mntent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "common/cleanup.h"
#include "common/dns_name.h"
#include "common/net_disk.h"
#include "common/process.h"
#include "domain/needs.h"
#include "output/output.h"
#include "read_file.h"
#include "request/client.h"

#define EXAMINE_S    5
#define VOLUME_FAILS "a host cannot connect to the volume"

static void warn_if_name_needs_dns(const struct cli *c, const char *address, const char *consequence)
{
    AUTO_CLOSE int fd = open(HOSTS_FILE, O_RDONLY | O_CLOEXEC);
    size_t len;
    AUTO_FREE char *hosts = fd >= 0 ? read_all(fd, HOSTS_FILE_MAX, &len) : NULL;

    if (dns_is_needed_for(address, hosts != NULL ? hosts : "")) {
        cli_warn(c,
                 "warning: '%s' is not in " HOSTS_FILE ", so %s while DNS is down, for example if the name "
                 "server ran on the lost host. Add the name to " HOSTS_FILE
                 " on every node, or use the IP address",
                 address, consequence);
    }
}

static void advise_on_fence_device(const struct cli *c, struct json_object *args)
{
    struct json_object *parameters = out_get(args, "set");

    JSON_EACH(parameters, it)
    {
        const char *key = json_object_iter_peek_name(&it), *value = get_text(parameters, key);

        if (value != NULL && dns_is_fence_address_key(key)) {
            warn_if_name_needs_dns(c, value, "fencing fails");
        }
    }
}

/* Gets the source of the mount that contains `path` on this host, or "" for the root file system. Reads only
 * the mount table, because the storage itself might hang. */
static void find_mount_source(const char *path, char source[PATH_MAX])
{
    FILE *table = setmntent("/proc/self/mounts", "re");
    const struct mntent *m;
    size_t longest = 0;

    source[0] = '\0';
    if (table == NULL) {
        return;
    }
    while ((m = getmntent(table)) != NULL) {
        size_t len = strlen(m->mnt_dir);

        if (len >= longest && strncmp(path, m->mnt_dir, len) == 0 &&
            (path[len] == '/' || path[len] == '\0')) {
            longest = len;
            (void)snprintf(source, PATH_MAX, "%s", m->mnt_fsname);
        }
    }
    (void)endmntent(table);
}

static void advise_on_volume(const struct cli *c, struct json_object *args)
{
    const char *source = out_text(args, "source");
    char mounted_from[PATH_MAX], canonical[NET_DISK_SIZE], server[DNS_NAME_SIZE];
    struct net_disk disk;

    if (net_source_normalize(source, canonical) == NULL && net_disk_parse_name(canonical, &disk)) {
        warn_if_name_needs_dns(c, disk.host, VOLUME_FAILS);
    }
    find_mount_source(source, mounted_from);
    for (const char *cursor = dns_servers_of_mount(mounted_from); dns_next_mount_server(&cursor, server);) {
        warn_if_name_needs_dns(c, server, VOLUME_FAILS);
    }
}

static void advise_on_network(const struct cli *c, struct json_object *args)
{
    if (strstr(out_text(args, "roles"), "migration") != NULL) {
        cli_note(
            c,
            "note: each host's firewall must allow TCP ports 49152 to 49215 on network '%s'; to open them "
            "in ufw or firewalld, repeat: clusterctl cluster setup NAME HOST…",
            out_text(args, "network"));
    }
}

enum directory_finding { DIRECTORY_USABLE, DIRECTORY_MISSING, DIRECTORY_ON_ROOT };

static enum directory_finding examine_directory(const char *path)
{
    struct statx here, root;

    if (statx(AT_FDCWD, path, 0, STATX_TYPE | STATX_MNT_ID, &here) < 0) {
        return errno == ENOENT || errno == ENOTDIR ? DIRECTORY_MISSING : DIRECTORY_USABLE;
    }
    if (!S_ISDIR(here.stx_mode)) {
        return DIRECTORY_MISSING;
    }
    return statx(AT_FDCWD, "/", 0, STATX_MNT_ID, &root) == 0 &&
                   (here.stx_mask & root.stx_mask & STATX_MNT_ID) != 0 && here.stx_mnt_id == root.stx_mnt_id
               ? DIRECTORY_ON_ROOT
               : DIRECTORY_USABLE;
}

/* The directory is examined in a child process, because its server may hang. */
static void advise_on_backup_directory(const struct cli *c, struct json_object *args)
{
    static char examined[PATH_MAX]; /* one warning is enough for all the VMs of a command */
    const char *path = get_text(get_json(args, "set"), "backup_to");
    pid_t pid;
    int status;

    if (path == NULL || path[0] != '/' || strcmp(path, examined) == 0) {
        return;
    }
    (void)snprintf(examined, sizeof examined, "%s", path);
    pid = fork();
    if (pid == 0) {
        (void)alarm(EXAMINE_S);
        _exit(examine_directory(path));
    }
    status = pid > 0 ? process_wait(pid) : -1;
    if (status > 0) {
        cli_warn(
            c,
            "warning: the backup directory '%s' %s; backups fail until the backup storage is mounted there "
            "on every node",
            out_clean(path),
            !WIFEXITED(status)                         ? "does not respond on this host"
            : WEXITSTATUS(status) == DIRECTORY_MISSING ? "does not exist on this host"
                                                       : "is on this host's root file system");
    }
}

void advice_print(const struct cli *c, const char *command, struct json_object *args)
{
    static const struct {
        const char *command;
        void (*advise)(const struct cli *c, struct json_object *args);
    } rows[] = {{"fence add", advise_on_fence_device},
                {"volume add", advise_on_volume},
                {"network add", advise_on_network},
                {"vm set", advise_on_backup_directory},
                {"option set", advise_on_backup_directory}};

    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        if (strcmp(command, rows[i].command) == 0) {
            rows[i].advise(c, args);
        }
    }
}

static bool load_definition(struct json_object *vm, struct domain *d)
{
    const char *xml = get_text(vm, "xml");

    return xml != NULL && domain_load(xml, strlen(xml), "the definition", d, NULL) == 0;
}

static void print_uncopied_files(const struct cli *c, const struct domain *d)
{
    CLEANUP(domain_needs_fini) struct domain_needs needs = {.n = 0};

    if (domain_needs(d, &needs) != 0) {
        return;
    }
    for (size_t i = 0; i < needs.n; i++) {
        const struct domain_need *need = &needs.v[i];

        if (need->kind == NEED_FILE && !need_path_is_provided_by_distribution(need->name)) {
            cli_warn(c,
                     "warning: %s '%s' is not copied. Keep a copy, and add it again after a failover or "
                     "restore: clusterctl vm edit %s",
                     need->what, out_clean(need->name), d->name);
        }
    }
}

void advice_print_pending_changes(const struct cli *c, struct json_object *vm, const char *copy)
{
    if (!out_is_null(vm, "next")) {
        cli_warn(c, "warning: %s omits the pending changes of VM '%s': %s", copy, out_text(vm, "name"),
                 out_text(vm, "next"));
    }
}

void advice_print_uncopied_files(const struct cli *c, struct json_object *vm)
{
    CLEANUP(domain_fini) struct domain d = {.tree = NULL};

    if (load_definition(vm, &d)) {
        print_uncopied_files(c, &d);
    }
}

void advice_print_backup_omissions(struct cli *c, const char *vm_name)
{
    CLEANUP(domain_fini) struct domain d = {.tree = NULL};
    struct json_object *args = client_args("vm", vm_name, NULL);
    AUTO_JSON struct json_object *vm = NULL;
    struct err err = ERR_INIT;

    put_bool(args, "xml", true);
    if (client_call(c, "vm show", args, &vm, &err) != 0 || !load_definition(vm, &d)) {
        return;
    }
    advice_print_pending_changes(c, vm, "a backup");
    print_uncopied_files(c, &d);
}
