#include "next.h"

#include "output/output.h"
#include "request/client.h"

#include <stdio.h>
#include <string.h>

#define FIRST_VOLUME "vol1"

/* Returns the node's BMC, shared directories and VMs (agents/host/inspect.c), or NULL if the node was not
 * inspected. */
static struct json_object *host_bmc_directories_and_vms(const struct inspection *in,
                                                        const struct setup_node *node)
{
    for (unsigned i = 0; i < in->hosts; i++) {
        if (strcmp(in->host[i].host, node->host) == 0) {
            return judge_get_host_topic_facts(&in->host[i], "offers");
        }
    }
    return NULL;
}

/* Whether the node has a fence device. */
static bool has_fence_device(struct json_object *fences, const char *node_name)
{
    for (size_t i = 0; i < out_length(fences); i++) {
        if (list_has(out_get(json_object_array_get_idx(fences, i), "nodes"), node_name)) {
            return true;
        }
    }
    return false;
}

/* Prints a `fence add` command for each node without a fence device. Fills in the BMC's address if the
 * host reported it, but leaves the credentials to the operator. */
static void print_add_fence_devices_step(const struct setup_plan *plan, const struct inspection *in,
                                         struct json_object *fences, unsigned *step_number)
{
    unsigned said = 0;

    for (unsigned i = 0; i < plan->nodes; i++) {
        const struct setup_node *n = &plan->node[i];
        struct json_object *own = host_bmc_directories_and_vms(in, n);

        if (has_fence_device(fences, n->name)) {
            continue;
        }
        if (said++ == 0) {
            printf("\n%u. Add a fence device for each host. Without one or a watchdog, the VMs of a failed "
                   "host are not\n   restarted automatically. For a BMC (IPMI), run these commands and "
                   "replace the words in capitals:\n\n",
                   ++*step_number);
        }
        printf("   clusterctl fence add ipmi-%s --agent fence_ipmilan --nodes %s lanplus=1 cipher=3 "
               "ip=%s username=USER --from-file password=-\n",
               n->name, n->name, out_is_null(own, "bmc") ? "ADDRESS" : out_text(own, "bmc"));
    }
    if (said > 0) {
        printf("\n   For other devices, see: clusterctl fence add --help\n");
    }
}

enum purpose { FOR_DISKS, FOR_BACKUPS };

/* Returns a shared directory that all hosts have mounted, or NULL. It is taken to be for backups if its name
 * says so. Volumes are skipped, because backups there would be lost together with the disks. */
static const char *find_shared_directory(const struct setup_plan *plan, const struct inspection *in,
                                         struct json_object *volumes, enum purpose purpose)
{
    struct json_object *list = out_get(host_bmc_directories_and_vms(in, &plan->node[0]), "folders");

    for (size_t i = 0; i < out_length(list); i++) {
        const char *folder = text_at(list, i);
        bool all = strpbrk(folder, " '\"\\$`;&|<>()*?[]#~") == NULL &&
                   (strcasestr(folder, "backup") != NULL) == (purpose == FOR_BACKUPS) &&
                   out_find(volumes, "source", folder) == NULL && out_find(volumes, "path", folder) == NULL;

        for (unsigned k = 1; k < plan->nodes; k++) {
            all =
                all && list_has(out_get(host_bmc_directories_and_vms(in, &plan->node[k]), "folders"), folder);
        }
        if (all) {
            return folder;
        }
    }
    return NULL;
}

static void print_add_volume_step(const struct setup_plan *plan, const struct inspection *in,
                                  unsigned step_number)
{
    const char *folder = find_shared_directory(plan, in, NULL, FOR_DISKS);

    printf("\n%u. Add a volume for VM disks: a directory that is mounted at the same path on all "
           "hosts%s:\n\n   clusterctl volume add " FIRST_VOLUME " --source %s\n",
           step_number, folder != NULL ? "" : ", such as an NFS share",
           folder != NULL ? out_clean(folder) : "/mnt/vol1");
}

/* Prints how to add the first VM: one that a host's libvirt already has, or else a new one. */
static void print_add_first_vm_step(const struct setup_plan *plan, const struct inspection *in,
                                    unsigned step_number)
{
    for (unsigned i = 0; i < plan->nodes; i++) {
        struct json_object *vms = out_get(host_bmc_directories_and_vms(in, &plan->node[i]), "vms");

        for (size_t k = 0; k < out_length(vms); k++) {
            const char *name = text_at(vms, k);

            if (name_valid(name)) {
                printf("\n%u. Add the first VM. libvirt on %s already has VM '%s'. To move it and its disks "
                       "into "
                       "the cluster, run on %s:\n\n   clusterctl vm add --from %s %s --storage %s\n",
                       step_number, plan->node[i].name, name, plan->node[i].name, plan->node[i].name, name,
                       out_length(in->volumes) > 0
                           ? out_text(json_object_array_get_idx(in->volumes, 0), "name")
                           : FIRST_VOLUME);
                return;
            }
        }
    }
    printf("\n%u. Create the first VM from a disk image, or with --iso from an installation medium:\n\n"
           "   clusterctl vm create web1 --image debian.qcow2 --ssh-key ~/.ssh/id_ed25519.pub --start\n",
           step_number);
}

static bool has_qnetd(const struct inspection *in)
{
    for (unsigned i = 0; i < in->hosts; i++) {
        if (!out_is_null(out_get(judge_get_host_topic_facts(&in->host[i], "membership"), "corosync"),
                         "qnetd")) {
            return true;
        }
    }
    return false;
}

/* Returns what a cluster of this size risks without a witness, or NULL if it needs none. */
static const char *risk_without_witness(unsigned nodes)
{
    if (nodes == 2) {
        return "there is no failover: if one of the two hosts crashes, the other loses quorum";
    }
    if (nodes == 3) {
        return "the cluster loses quorum if a host crashes while another is off";
    }
    return nodes % 2 == 0 ? "the cluster loses quorum if half of the hosts fail together" : NULL;
}

static void print_add_witness_step(const char *risk, struct json_object *volumes, unsigned step_number)
{
    struct json_object *directory = out_find(volumes, "type", "directory");
    const char *place = directory != NULL          ? out_text(directory, "name")
                        : out_length(volumes) == 0 ? FIRST_VOLUME
                                                   : "/dev/disk/by-id/LUN";

    printf("\n%u. Add a witness, which is an extra vote %s on storage outside the hosts.\n"
           "   Without it, %s:\n\n   clusterctl quorum witness add %s\n",
           step_number, place[0] == '/' ? "in an empty LUN" : "in a small file", risk, place);
}

static void print_add_alert_step(unsigned step_number)
{
    printf("\n%u. Add an alert, so that failures are reported. Use your own address; each host needs a "
           "sendmail program:\n\n"
           "   clusterctl alert add oncall --mail admin@example.org\n"
           "   clusterctl alert test oncall\n\n"
           "   For a webhook or a program, see: clusterctl alert add --help\n",
           step_number);
}

static bool option_is_set(const struct next_facts *cluster, const char *key)
{
    struct json_object *option = out_find(out_get(cluster->options, "options"), "key", key);

    return option != NULL && strcmp(out_text(option, "value"), "none") != 0;
}

/* Whether the cluster has a default schedule, or the operator schedules the VMs one by one. */
static bool has_scheduled_backups(const struct next_facts *cluster)
{
    struct json_object *vms = out_get(cluster->backups, "vms");

    for (size_t i = 0; i < out_length(vms); i++) {
        struct json_object *backup = out_get(json_object_array_get_idx(vms, i), "backup");

        if (!out_is_null(backup, "schedule") && !out_is_null(backup, "to")) {
            return true;
        }
    }
    return option_is_set(cluster, "backup") && option_is_set(cluster, "backup_to");
}

/* The command leaves out an option that is already set. */
static void print_schedule_backups_step(const struct setup_plan *plan, const struct inspection *in,
                                        const struct next_facts *cluster, unsigned step_number)
{
    const char *folder = find_shared_directory(plan, in, out_get(cluster->status, "volumes"), FOR_BACKUPS);
    const char *schedule = option_is_set(cluster, "backup") ? "" : " backup='daily 02:00'";

    printf("\n%u. Schedule backups of all VMs, including later ones", step_number);
    if (option_is_set(cluster, "backup_to")) {
        printf(":\n\n   clusterctl option set%s\n", schedule);
        return;
    }
    printf(". The directory must be mounted on all hosts,\n   and should not share storage with the VM "
           "disks:\n\n"
           "   clusterctl option set%s backup_to=%s\n",
           schedule, folder != NULL ? out_clean(folder) : "/mnt/backups");
}

void next_print_steps(const struct setup_plan *plan, const struct inspection *in,
                      const struct next_facts *cluster)
{
    struct json_object *volumes = out_get(cluster->status, "volumes");
    const char *risk = risk_without_witness(plan->nodes);
    unsigned step = 0;

    printf("\nNext steps (run them on any host):\n");
    print_add_fence_devices_step(plan, in, out_get(cluster->fences, "fences"), &step);
    if (out_length(volumes) == 0) {
        print_add_volume_step(plan, in, ++step);
    }
    if (risk != NULL && out_is_null(cluster->quorum, "witness") && !has_qnetd(in)) {
        print_add_witness_step(risk, volumes, ++step);
    }
    if (out_length(out_get(cluster->status, "vms")) == 0) {
        print_add_first_vm_step(plan, in, ++step);
    }
    if (out_length(out_get(cluster->alerts, "alerts")) == 0) {
        print_add_alert_step(++step);
    }
    if (!has_scheduled_backups(cluster)) {
        print_schedule_backups_step(plan, in, cluster, ++step);
    }
    if (plan->nodes == 1) {
        printf("\nONE HOST: crashed VMs are restarted, but there is no other host to fail over to. To add a "
               "host:\n\n   clusterctl cluster join HOST\n");
    }
    printf("\nTo check the cluster and see any problems: clusterctl status\n");
}

static struct json_object *query(struct cli *c, const char *request)
{
    struct json_object *reply = NULL;

    (void)client_call(c, request, NULL, &reply, NULL);
    return reply;
}

void next_print_steps_after_setup(struct cli *c, const struct setup_plan *plan, const struct inspection *in,
                                  struct json_object *quorum)
{
    AUTO_JSON struct json_object *status = query(c, "status"), *fences = query(c, "fence list"),
                                 *alerts = query(c, "alert list"), *options = query(c, "option list"),
                                 *backups = query(c, "vm backup overview");
    const struct next_facts cluster = {.status = status,
                                       .quorum = quorum,
                                       .fences = fences,
                                       .alerts = alerts,
                                       .options = options,
                                       .backups = backups};

    next_print_steps(plan, in, &cluster);
}
