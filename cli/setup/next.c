#include "next.h"

#include "output/output.h"

#include <stdio.h>
#include <string.h>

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
            printf("\n%u. Add a fence device for each host. Without one, the VMs of a failed host are not "
                   "restarted automatically.\n   For a BMC (IPMI), run these commands and replace the words "
                   "in capitals:\n\n",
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

/* Returns a shared directory that all hosts have mounted, or NULL. */
static const char *find_shared_directory(const struct setup_plan *plan, const struct inspection *in)
{
    struct json_object *list = out_get(host_bmc_directories_and_vms(in, &plan->node[0]), "folders");

    for (size_t i = 0; i < out_length(list); i++) {
        const char *folder = text_at(list, i);
        bool all = strpbrk(folder, " '\"\\$`;&|<>()*?[]#~") == NULL;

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
    const char *folder = find_shared_directory(plan, in);

    printf("\n%u. Add a volume for VM disks: a directory that is mounted at the same path on all "
           "hosts%s:\n\n   clusterctl volume add vol1 --source %s\n",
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
                           : "vol1");
                return;
            }
        }
    }
    printf("\n%u. Create the first VM from a disk image, or with --iso from an installation medium:\n\n"
           "   clusterctl vm create web1 --image debian.qcow2 --ssh-key ~/.ssh/id_ed25519.pub --start\n",
           step_number);
}

/* Warns now about the limits of a cluster with one or two hosts, rather than when a host fails. */
static void print_small_cluster_warning(const struct setup_plan *plan, struct json_object *quorum)
{
    if (plan->nodes == 1) {
        printf("\nONE HOST: crashed VMs are restarted, but there is no other host to fail over to. To add a "
               "host:\n\n   clusterctl cluster join HOST\n");
    } else if (plan->nodes == 2 && out_is_null(quorum, "witness")) {
        printf("\nTWO HOSTS: VMs can migrate, and either host can be rebooted cleanly. But if one host "
               "crashes, the\nother loses quorum: it cannot start or restart any VM until both "
               "hosts are back.\nTo allow failover, add a witness (a third vote, stored in "
               "a small file on a volume):\n\n   clusterctl quorum witness add VOLUME\n");
    }
}

void next_print_steps_after_setup(const struct setup_plan *plan, const struct inspection *in,
                                  struct json_object *status, struct json_object *quorum,
                                  struct json_object *fences)
{
    unsigned step = 0;

    printf("\nNext steps (run them on any host):\n");
    print_add_fence_devices_step(plan, in, fences, &step);
    if (out_length(out_get(status, "volumes")) == 0) {
        print_add_volume_step(plan, in, ++step);
    }
    if (out_length(out_get(status, "vms")) == 0) {
        print_add_first_vm_step(plan, in, ++step);
    }
    print_small_cluster_warning(plan, quorum);
    printf("\nTo check the cluster and see any problems: clusterctl status\n");
}
