/* tables.c - the fields of networks, VLANs, volumes, fence devices, alerts, rules, sites, roles and nodes. */
#include "core/codec/codec.h"
#include "core/guest/guest.h"
#include "core/guest/mtu.h"
#include "core/network/network.h"
#include "core/network/vlan.h"
#include "core/role.h"
#include "core/token.h"
#include "core/vm/processor.h"

/* ---- fields that are lists ---- */

static void serialize_network_addresses(struct codec *c, void *object)
{
    struct network *n = object;

    for (unsigned id = 1; id <= NODES_MAX; id++) {
        if ((n->told & NODE_BIT(id)) != 0) {
            C_STR(c, n->address[id]);
        }
    }
}

static void serialize_volume_lock_tests(struct codec *c, void *object)
{
    struct volume *v = object;

    for (unsigned id = 1; id <= NODES_MAX; id++) {
        serialize_u64(c, &v->proven[id]);
    }
}

static void serialize_volume_access_losses(struct codec *c, void *object)
{
    struct volume *v = object;

    for (unsigned id = 1; id <= NODES_MAX; id++) {
        if ((v->lost & NODE_BIT(id)) != 0) {
            serialize_u64(c, &v->lost_at[id]);
            serialize_i64(c, &v->lost_ms[id]);
        }
    }
}

static void serialize_volume_clients(struct codec *c, void *object)
{
    struct volume *v = object;

    for (unsigned id = 1; id <= NODES_MAX; id++) {
        if ((v->clients & NODE_BIT(id)) != 0) {
            C_STR(c, v->client[id]);
        }
    }
}

static void serialize_params(struct codec *c, unsigned *count, struct kv **pairs)
{
    *count = serialize_bounded_uint(c, *count, EVENT_KV_MAX + 1);
    if (c->r != NULL) {
        *pairs = codec_alloc_array(c, *count, sizeof **pairs);
        if (*pairs == NULL) {
            *count = 0;
        }
    }
    for (unsigned i = 0; i < *count; i++) {
        serialize_heap_string(c, &(*pairs)[i].key, 2 * NAME_SIZE); /* room for KEY.NODE after a node rename */
        serialize_heap_string(c, &(*pairs)[i].value, EVENT_VALUE_MAX);
    }
}

static void serialize_fence_params(struct codec *c, void *object)
{
    struct fence_device *f = object;

    serialize_params(c, &f->params, &f->param);
}

static void serialize_alert_params(struct codec *c, void *object)
{
    struct alert *al = object;

    serialize_params(c, &al->params, &al->param);
}

static void serialize_node_loss_times(struct codec *c, void *object)
{
    struct node *n = object;

    for (unsigned i = 0; i < LOSSES_KEPT; i++) {
        serialize_i64(c, &n->lost_ms[i]);
    }
}

/* ---- the tables: each row describes a field, and then its command-line argument ---- */

/* clang-format off */

static const struct field network_fields[] = {
    {MEMBER(network, name), .use = IN_JSON, .name = "name"},
    {MEMBER(network, subnet), .use = SETTING,
     .arg = {.option = "subnet", .value = "CIDR", .type = ARG_TEXT, .key = "subnet", .needed = ALWAYS,
             .help = "the subnet, such as 10.9.0.0/24 or fd00:9::/64"}},
    {MEMBER(network, roles), .use = SETTING,
     .arg = {.option = "role", .value = "ROLE,…", .type = ARG_WORD, .many = true, .key = "roles",
             .choices = NETWORK_ROLES, .needed = ALWAYS,
             .help = "the network's roles: migration, storage, clients, heartbeat, management"}},
    {MEMBER(network, order), .use = SETTING,
     .arg = {.option = "order", .value = "N", .type = ARG_NUMBER, .key = "order",
             .help = "order of preference for migrations; the network with the lowest value is preferred (default: 0)"}},
    {MEMBER(network, limit), .use = SETTING,
     .arg = {.option = "limit", .value = "RATE", .type = ARG_RATE, .key = "limit",
             .help = "total bandwidth for migrations on this network, such as 500M (500 MiB/s), 1G or 8Gbit/s"}},
    {MEMBER(network, told)},
    {MEMBER(network, up)},
    {.codec = serialize_network_addresses},
};
const struct object_type network_type = {"network add", network_fields, sizeof network_fields / sizeof network_fields[0]};

static const struct field vlan_fields[] = {
    {MEMBER(vlan, name), .use = IN_JSON, .name = "name"},
    {MEMBER(vlan, id), .use = SETTING, .min = 1, .max = VLAN_ID_MAX,
     .arg = {.option = "id", .value = "N", .type = ARG_NUMBER, .key = "id", .needed = ALWAYS,
             .help = "the VLAN ID, from 1 to 4094"}},
    {MEMBER(vlan, parent), .use = SETTING, .min = 1, .max = VLAN_NAME_SIZE - 1,
     .arg = {.option = "parent", .value = "INTERFACE", .type = ARG_TEXT, .key = "parent", .needed = ALWAYS,
             .help = "the interface, bond or bridge that carries the tagged traffic on every node, such as bond1"}},
    {MEMBER(vlan, added)},
    {MEMBER(vlan, ready)},
    {MEMBER(vlan, failed)},
    {MEMBER(vlan, error)},
};
const struct object_type vlan_type = {"network vlan add", vlan_fields, sizeof vlan_fields / sizeof vlan_fields[0]};

static const struct field volume_fields[] = {
    {MEMBER(volume, name), .use = IN_JSON, .name = "name"},
    {MEMBER(volume, type), .use = SETTING,
     .arg = {.option = "type", .value = "TYPE", .type = ARG_WORD, .choices = "directory|device|network|exclusive",
             .key = "type", .dflt = "directory", .needed = IN_REQUEST,
             .help = "directory (shared files, the default), device (block devices), network (network "
                     "disks) or exclusive (mounted on one node at a time)"}},
    /* Not a stored field: the values of --agent and the positional arguments are merged into the field
     * `agents`. */
    {.arg = {.option = "agent", .value = "AGENT", .type = ARG_TEXT, .among = true,
             .help = "OCF agent that mounts the volume, followed by its parameters: "
                     "ocf:heartbeat:Filesystem fstype=xfs"}},
    {MEMBER(volume, source), .use = SETTING,
     .arg = {.option = "source", .value = "PATH", .type = ARG_PATH, .key = "source", .needed = ALWAYS,
             .help = "location of the storage, which must be the same on every node"}},
    {MEMBER(volume, path)},
    {MEMBER(volume, online)},
    {MEMBER(volume, busy)},
    {MEMBER(volume, wait)},
    {.codec = serialize_volume_lock_tests},
    {MEMBER(volume, prover), .range = NODES_MAX + 1},
    {MEMBER(volume, holding)},
    {MEMBER(volume, refused)},
    {MEMBER(volume, granted)},
    {MEMBER(volume, unproven)},
    {MEMBER(volume, size_bytes)},
    {MEMBER(volume, free_bytes)},
    {MEMBER(volume, removing)},
    {MEMBER(volume, error)},
    {MEMBER(volume, failed), .level = 2},
    {MEMBER(volume, limit), .level = 4, .use = IN_JSON | IN_CONFIG, .name = "limit"}, /* set by `volume set` */
    {MEMBER(volume, copy_rate), .level = 4},
    {MEMBER(volume, drains_to), .level = 4},
    {MEMBER(volume, drain_limit), .level = 4},
    {MEMBER(volume, luns), .level = 6},
    {MEMBER(volume, on_luns), .level = 6},
    {MEMBER(volume, starts), .level = 6},
    {MEMBER(volume, starts_since), .level = 6},
    {MEMBER(volume, starts_ms), .level = 6},
    {MEMBER(volume, secret), .level = 6, .use = IN_CONFIG,
     .arg = {.option = "secret", .value = "UUID", .type = ARG_TEXT, .key = "secret",
             .help = "libvirt secret for authenticating to the storage server (for volumes of type network)"}},
    {MEMBER(volume, agents), .level = 6, .use = IN_CONFIG, .element = "agent",
     .arg = {.word = "[KEY=VALUE…]", .type = ARG_TEXTS, .many = true, .key = "agents"}},
    {MEMBER(volume, held), .level = 6},
    {MEMBER(volume, unsure), .level = 6},
    {MEMBER(volume, lost), .level = 6},
    {MEMBER(volume, lost_long), .level = 6},
    {MEMBER(volume, written), .level = 6},
    {MEMBER(volume, dead), .level = 6},
    {.codec = serialize_volume_access_losses, .level = 6},
    {MEMBER(volume, id.has_nonce), .level = 7},
    {MEMBER(volume, id.current), .level = 7},
    {MEMBER(volume, id.pending), .level = 7},
    {MEMBER(volume, id.writer), .level = 7, .range = NODES_MAX + 1},
    {MEMBER(volume, id.written), .level = 7},
    {MEMBER(volume, id.full), .level = 7},
    {MEMBER(volume, id.disputed), .level = 7},
    {MEMBER(volume, id.eligible), .level = 7},
    {MEMBER(volume, id.dissent), .level = 7},
    {MEMBER(volume, id.unverified), .level = 7},
    {MEMBER(volume, id.unknown), .level = 7},
    {MEMBER(volume, id.different), .level = 7},
    {MEMBER(volume, id.accepted), .level = 7},
    {MEMBER(volume, id.accepted_at), .level = 7},
    {MEMBER(volume, id.storage), .level = 7},
    {MEMBER(volume, id.owner), .level = 7},
    {MEMBER(volume, id.error), .level = 7},
    {MEMBER(volume, slow), .level = 7, .range = VOLUME_SLOW_MAX + 1},
    {MEMBER(volume, latency_ms), .level = 7},
    {MEMBER(volume, error_node), .level = 8, .range = NODES_MAX + 1},
    {MEMBER(volume, extra_starts), .level = 8},
    {MEMBER(volume, clients), .level = 9},
    {.codec = serialize_volume_clients, .level = 9},
    {MEMBER(volume, zone), .level = 10, .use = IN_JSON, .name = "zone"}, /* set by `volume set` */
};
const struct object_type volume_type = {"volume add", volume_fields, sizeof volume_fields / sizeof volume_fields[0]};

static const struct field fence_fields[] = {
    {MEMBER(fence_device, name), .use = IN_JSON, .name = "name"},
    {MEMBER(fence_device, agent), .use = SETTING,
     .arg = {.option = "agent", .value = "AGENT", .type = ARG_TEXT, .key = "agent", .needed = ALWAYS,
             .help = "the fence agent, such as fence_ipmilan"}},
    {MEMBER(fence_device, nodes), .use = SETTING, .element = "node",
     .arg = {.option = "nodes", .value = "NODE,…", .type = ARG_NODES, .key = "nodes", .needed = ALWAYS,
             .help = "the nodes that the device can fence"}},
    {MEMBER(fence_device, level), .use = IN_JSON | IN_CONFIG, /* `fence add` passes it in event.num */
     .arg = {.option = "level", .value = "L", .type = ARG_NUMBER, .key = "level",
             .help = "fencing level, 1 to 9 (default: 1); lower levels are tried first, and all devices of "
                     "a level are used together"}},
    {.codec = serialize_fence_params, .use = IN_CONFIG, .name = "parameters", .element = "parameter",
     .arg = {.word = "[KEY=VALUE…]", .type = ARG_PAIRS, .many = true, .key = "set"}},
    {MEMBER(fence_device, tested), .level = 2},
    {MEMBER(fence_device, error), .level = 2},
    {MEMBER(fence_device, keyed), .level = 6},
    {MEMBER(fence_device, busy), .level = 6},
    {MEMBER(fence_device, failed), .level = 6},
    {MEMBER(fence_device, wait), .level = 6},
    {MEMBER(fence_device, cut), .level = 6},
    {MEMBER(fence_device, added), .level = 7},
    {MEMBER(fence_device, verified), .level = 7},
    {MEMBER(fence_device, said_off), .level = 7},
    {MEMBER(fence_device, said_off_at), .level = 7},
    {MEMBER(fence_device, refuted), .level = 7},
    {MEMBER(fence_device, failed_once), .level = 10},
    {MEMBER(fence_device, failing), .level = 10},
    {MEMBER(fence_device, rejected), .level = 10},
    {MEMBER(fence_device, query_turn), .level = 10},
    {MEMBER(fence_device, query_error), .level = 10},
    {MEMBER(fence_device, registering), .level = 11},
    {MEMBER(fence_device, repair_due), .level = 11},
    {MEMBER(fence_device, unrepaired), .level = 11},
    {MEMBER(fence_device, multipath), .level = 11},
    {MEMBER(fence_device, path_error), .level = 11},
};
const struct object_type fence_type = {"fence add", fence_fields, sizeof fence_fields / sizeof fence_fields[0]};

static const struct field alert_fields[] = {
    {MEMBER(alert, name), .use = IN_JSON, .name = "name"},
    {.use = IN_CONFIG, /* --mail is stored in `recipient`, with an empty `program` */
     .arg = {.option = "mail", .value = "ADDRESS", .type = ARG_TEXT, .key = "mail",
             .help = "send mail to this address, using the host's sendmail"}},
    {.use = IN_CONFIG, /* --webhook is stored as the parameter WEBHOOK_URL_PARAM */
     .arg = {.option = "webhook", .value = "URL", .type = ARG_TEXT, .key = "webhook",
             .help = "post each event as JSON to this URL ('-': read the URL from standard input)"}},
    {MEMBER(alert, program), .use = SETTING,
     .arg = {.option = "program", .value = "FILE", .type = ARG_PATH, .key = "program",
             .help = "run this program for each notification"}},
    {MEMBER(alert, recipient), .use = IN_CONFIG, /* view_alert() masks it */
     .arg = {.option = "recipient", .value = "TEXT", .type = ARG_TEXT, .key = "recipient",
             .help = "recipient to pass to the program, in the format that it expects"}},
    {.use = IN_CONFIG, .element = "kind", /* --kind is stored in the members `classes` and `events` */
     .arg = {.option = "kind", .value = "KIND,…", .type = ARG_TEXT, .many = true, .key = "kinds",
             .help = "the kinds of events to report (default: problem)"}},
    {.codec = serialize_alert_params, .use = IN_CONFIG, .name = "parameters", .element = "parameter",
     .arg = {.word = "[KEY=VALUE…]", .type = ARG_PAIRS, .many = true, .key = "set"}},
    {MEMBER(alert, classes)},
    {MEMBER(alert, events[0])},
    {MEMBER(alert, events[1])},
    {MEMBER(alert, events[2]), .level = 9},
    {MEMBER(alert, told)},
    {MEMBER(alert, missed)},
    {MEMBER(alert, tries)},
    {MEMBER(alert, wait)},
    {MEMBER(alert, error)},
};
const struct object_type alert_type = {"alert add", alert_fields, sizeof alert_fields / sizeof alert_fields[0]};

static const struct field rule_fields[] = {
    {MEMBER(rule, id), .use = IN_JSON, .name = "id", .arg = {.type = ARG_RULE}},
    {MEMBER(rule, kind), .range = RULE_KINDS, .use = IN_JSON | IN_CONFIG,
     .arg = {.word = "apart VM VM…|together VM VM…|guests VM VM…|owners VM…", .type = ARG_WORD,
             .choices = "apart|together|owners|guests", .key = "kind", .needed = ALWAYS}},
    {.use = IN_CONFIG, .element = "vm", /* codec/state.c stores the VM names after the rule */
     .arg = {.word = "", .type = ARG_VMS, .many = true, .key = "vms", .needed = IN_REQUEST}},
    {MEMBER(rule, possible), .use = SETTING, .element = "possible",
     .arg = {.option = "possible", .value = "NODE,…", .type = ARG_NODES, .key = "possible",
             .help = "the only nodes that may run the VM"}},
    {MEMBER(rule, preferred), .use = SETTING, .element = "preferred",
     .arg = {.option = "preferred", .value = "NODE,…", .type = ARG_NODES, .key = "preferred",
             .help = "the nodes to prefer when placing the VM"}},
    {MEMBER(rule, vms), .range = RULE_VMS_MAX + 1},
    {MEMBER(rule, heartbeat_ms), .level = 7, .use = SETTING, .max = UINT32_MAX,
     .arg = {.option = "heartbeat", .value = "DURATION", .type = ARG_DURATION, .key = "heartbeat_ms",
             .help = "for 'guests': the longest pause that the guest cluster tolerates (default: 1s)"}},
    {MEMBER(rule, possible_zone), .level = 10, .use = SETTING,
     .arg = {.option = "possible-zone", .value = "ZONE", .type = ARG_NAME, .key = "possible_zone",
             .help = "the only zone that may run the VM, instead of --possible"}},
    {MEMBER(rule, preferred_zone), .level = 10, .use = SETTING,
     .arg = {.option = "preferred-zone", .value = "ZONE", .type = ARG_NAME, .key = "preferred_zone",
             .help = "the zone to prefer, instead of --preferred"}},
};
const struct object_type rule_type = {"rule add", rule_fields, sizeof rule_fields / sizeof rule_fields[0]};

static const struct field site_fields[] = {
    {MEMBER(site, name), .use = IN_JSON, .name = "name"},
    {MEMBER(site, addresses), .use = SETTING,
     .arg = {.option = "address", .value = "ADDRESS,…", .type = ARG_TEXT, .many = true, .key = "addresses",
             .needed = ALWAYS,
             .help = "addresses of the site's nodes; append :PORT if the port is not 5414"}},
    {MEMBER(site, peer), .use = IN_JSON | IN_CONFIG, .name = "authority"},
    {MEMBER(site, secret)},
    {MEMBER(site, secret_hash)},
    {MEMBER(site, volume), .use = SETTING, .command = "site accept",
     .arg = {.option = "volume", .value = "VOLUME", .type = ARG_VOLUME, .key = "volume",
             .help = "the directory, LVM or Ceph volume that stores the replicas from this site (default: "
                     "option default_volume)"}},
    {MEMBER(site, index_volume), .level = 8, .use = SETTING, .command = "site accept",
     .arg = {.option = "index-volume", .value = "VOLUME", .type = ARG_VOLUME, .key = "index_volume",
             .help = "with LVM or Ceph: the directory volume for the replicas' index and recovery points "
                     "(default: the site's current one, or else the first)"}},
    {MEMBER(site, share), .use = SETTING, .command = "site accept",
     .arg = {.option = "share", .value = "SIZE", .type = ARG_SIZE, .key = "share",
             .help = "maximum space for the site's replicas, such as 500G, or 0 (default: no limit)"}},
    {MEMBER(site, prove), .use = SETTING, .command = "site accept",
     .arg = {.option = "prove", .key = "prove",
             .help = "test-boot a copy of each replica once a day, isolated from all networks"}},
    {MEMBER(site, moves), .use = SETTING, .command = "site accept",
     .arg = {.option = "moves", .key = "moves",
             .help = "allow the site's operators to migrate running VMs to this cluster "
                     "(vm migrate --to-site)"}},
    {MEMBER(site, received)},
    {MEMBER(site, unproven)},
    {MEMBER(site, unproven_text)},
    {MEMBER(site, proven_ms)},
};
const struct object_type site_type = {"site add", site_fields, sizeof site_fields / sizeof site_fields[0]};

static const struct field role_fields[] = {
    {MEMBER(role, name), .use = IN_JSON, .name = "name"},
    {MEMBER(role, group), .use = SETTING, .min = 1, .max = ROLE_GROUP_SIZE - 1,
     .arg = {.option = "group", .value = "GROUP", .type = ARG_TEXT, .key = "group",
             .help = "the local or directory group whose members get the role (default: only its tokens)"}},
    {MEMBER(role, level), .range = ROLE_LEVEL_COUNT, .use = SETTING,
     .arg = {.option = "level", .value = "LEVEL", .type = ARG_WORD, .choices = ROLE_LEVELS, .key = "level",
             .needed = ALWAYS, .help = "what the members may do"}},
    {MEMBER(role, vms), .use = SETTING, .min = 1, .max = ROLE_VMS_SIZE - 1,
     .arg = {.option = "vms", .value = "PATTERN,…", .type = ARG_TEXT, .many = true, .key = "vms",
             .help = "with operate or own: only the VMs whose names match, such as 'web*,db1' (default: all)"}},
    {MEMBER(role, templates), .level = OWN_LEVEL, .use = SETTING, .min = 1, .max = ROLE_LIST_SIZE - 1,
     .arg = {.option = "templates", .value = "VM,…", .type = ARG_TEXT, .many = true, .key = "templates",
             .help = "with own: the templates for new VMs"}},
    {MEMBER(role, networks), .level = OWN_LEVEL, .use = SETTING, .min = 1, .max = ROLE_LIST_SIZE - 1,
     .arg = {.option = "networks", .value = "N,…", .type = ARG_TEXT, .many = true, .key = "networks",
             .help = "with own: the bridges and libvirt networks for its VMs (default: only the templates')"}},
    {MEMBER(role, volumes), .level = OWN_LEVEL, .use = SETTING, .min = 1, .max = ROLE_LIST_SIZE - 1,
     .arg = {.option = "volumes", .value = "V,…", .type = ARG_TEXT, .many = true, .key = "volumes",
             .help = "with own: the volumes for new disks (default: only that of the template or VM)"}},
    {MEMBER(role, memory), .level = OWN_LEVEL, .use = SETTING,
     .arg = {.option = "memory", .value = "SIZE", .type = ARG_SIZE, .key = "memory",
             .help = "with own: the most memory of all its VMs, such as 64G (default: no limit)"}},
    {MEMBER(role, cpus), .level = OWN_LEVEL, .use = SETTING, .min = 1, .max = 1000000,
     .arg = {.option = "cpus", .value = "N", .type = ARG_NUMBER, .key = "cpus",
             .help = "with own: the most vCPUs of all its VMs (default: no limit)"}},
    {MEMBER(role, disk), .level = OWN_LEVEL, .use = SETTING,
     .arg = {.option = "disk", .value = "SIZE", .type = ARG_SIZE, .key = "disk",
             .help = "with own: the largest virtual size of all its disks and snapshots (default: no limit)"}},
};
const struct object_type role_type = {"role add", role_fields, sizeof role_fields / sizeof role_fields[0]};

static const struct field token_fields[] = {
    {MEMBER(token, name), .use = IN_JSON, .name = "name"},
    {MEMBER(token, role), .use = IN_EVENT | IN_JSON,
     .arg = {.option = "role", .value = "ROLE", .type = ARG_ROLE, .key = "role", .needed = ALWAYS,
             .help = "the role whose rights the token has"}},
    {MEMBER(token, power), .use = IN_EVENT | IN_JSON, .min = 1, .max = TOKEN_POWER_SIZE - 1,
     .arg = {.option = "power", .value = "VM,…", .type = ARG_TEXT, .many = true, .key = "power",
             .help = "allow only starting, stopping and powering off these VMs, as a guest cluster's fencing needs"}},
    {MEMBER(token, hash)},
    {MEMBER(token, created_ms), .use = IN_JSON, .name = "created", .arg = {.type = ARG_TIME}},
    {MEMBER(token, expires_ms), .use = IN_JSON, .name = "expires", .arg = {.type = ARG_TIME}},
};
const struct object_type token_type = {"token add", token_fields, sizeof token_fields / sizeof token_fields[0]};

/* The IN_JSON fields appear in `node show`. */
static const struct field node_fields[] = {
    {MEMBER(node, name)},
    {MEMBER(node, state), .range = NODE_STATES},
    {MEMBER(node, mode), .range = MODE_DRAINED + 1},
    {MEMBER(node, session)},
    {MEMBER(node, seq)},
    {MEMBER(node, boot), .use = IN_JSON, .name = "boot"},
    {MEMBER(node, memory_mib)},
    {MEMBER(node, cpus)},
    {MEMBER(node, feature_level), .use = IN_JSON, .name = "feature_level"},
    {MEMBER(node, inventory_term)},
    {MEMBER(node, loss), .use = IN_JSON, .name = "loss", .arg = {.type = ARG_OP}},
    {MEMBER(node, fence_tries)},
    {MEMBER(node, fence_wait)},
    {MEMBER(node, fence_wanted)},
    {MEMBER(node, fenced)},
    {MEMBER(node, error)},
    {MEMBER(node, op)},
    {MEMBER(node, given_up), .level = 2},
    {MEMBER(node, outcast), .level = 2},
    {MEMBER(node, address), .level = 2},
    {MEMBER(node, until_boot), .level = 2},
    {MEMBER(node, unlisted), .level = 2},
    {MEMBER(node, stopped), .level = 2},
    {MEMBER(node, userspace), .level = 3},
    {.codec = serialize_node_loss_times, .level = 6},
    {MEMBER(node, patience), .level = 6, .range = PATIENCES},
    {MEMBER(node, unsteady), .level = 6},
    {MEMBER(node, slow_disk), .level = 11},
    {MEMBER(node, armed_ms), .level = 6},
    {MEMBER(node, watchdog_ms), .level = 6},
    {MEMBER(node, ended), .level = 6},
    {MEMBER(node, booted), .level = 6},
    {MEMBER(node, pace.line_kib_s), .level = 6},
    {MEMBER(node, pace.one_kib_s), .level = 6},
    {MEMBER(node, pace.begin_ms), .level = 6},
    {MEMBER(node, pace.kib), .level = 6},
    {MEMBER(node, pace.dirty_kib_s), .level = 6},
    {MEMBER(node, pace.save_kib_s), .level = 6},
    {MEMBER(node, pace.restore_kib_s), .level = 6},
    {MEMBER(node, pace.peak_kib_s), .level = 6},
    {MEMBER(node, pace.unseen), .level = 6},
    {MEMBER(node, home_later), .level = 6},
    {MEMBER(node, no_live), .level = 6},
    {MEMBER(node, processor), .level = 6},
    {MEMBER(node, serials), .level = 6},
    {MEMBER(node, certificate), .level = 6},
    {MEMBER(node, no_tls), .level = 6},
    {MEMBER(node, offers), .level = 7},
    {MEMBER(node, hugepages_mib), .level = 8},
    {MEMBER(node, libvirt.health), .level = 7, .range = LIBVIRT_HEALTHS},
    {MEMBER(node, libvirt.since), .level = 7},
    {MEMBER(node, libvirt.waited_ms), .level = 7},
    {MEMBER(node, libvirt.text), .level = 7},
    {MEMBER(node, pace.fence_ms), .level = 7},
    {MEMBER(node, balance.vm), .level = 7},
    {MEMBER(node, balance.to), .level = 7, .range = NODES_MAX + 1},
    {MEMBER(node, balance.before), .level = 7},
    {MEMBER(node, balance.expected), .level = 7},
    {MEMBER(node, balance.ended_ms), .level = 7},
    {MEMBER(node, balance.failed_ms), .level = 7},
    {MEMBER(node, sleep.state), .level = 7, .range = SLEEP_STATES},
    {MEMBER(node, sleep.changed_ms), .level = 7},
    {MEMBER(node, sleep.verified), .level = 7, .use = IN_JSON, .name = "wake_verified"},
    {MEMBER(node, sleep.mac), .level = 7, .use = IN_JSON, .name = "wake_mac"},
    {MEMBER(node, uplinks.lost), .level = 7},
    {MEMBER(node, uplinks.since_ms), .level = 7},
    {MEMBER(node, default_volume), .level = 7, .use = IN_JSON, .name = "default_volume"},
    {MEMBER(node, update.held), .level = 7},
    {MEMBER(node, update.changed), .level = 7},
    {MEMBER(node, update.took_ms), .level = 7},
    {MEMBER(node, has_run_vms), .level = 8},
    {MEMBER(node, earlier.replaced), .level = 8},
    {MEMBER(node, earlier.stop_ms), .level = 8},
    {MEMBER(node, earlier.keeps), .level = 8},
    {MEMBER(node, declared_down), .level = 8},
    {MEMBER(node, drill.passed_ms), .level = 8},
    {MEMBER(node, drill.times.detection_ms), .level = 8},
    {MEMBER(node, drill.times.fence_ms), .level = 8},
    {MEMBER(node, drill.times.restart_ms), .level = 8},
    {MEMBER(node, drill.times.live_ms), .level = 8},
    {MEMBER(node, drill.times.live_downtime_ms), .level = 8},
    {MEMBER(node, drill.times.quick_ms), .level = 8},
    {MEMBER(node, drill.times.quick_downtime_ms), .level = 8},
    {MEMBER(node, drill.times.total_ms), .level = 8},
    {MEMBER(node, drill.devices_in_doubt), .level = 8},
    {MEMBER(node, locks.state), .level = 9, .range = RELEASE_STATES},
    {MEMBER(node, locks.tries), .level = 9},
    {MEMBER(node, locks.loss), .level = 9},
    {MEMBER(node, locks.wait), .level = 9},
    {MEMBER(node, locks.holds_starts), .level = 9},
    {MEMBER(node, locks.delayed_vm), .level = 9},
    {MEMBER(node, locks.why), .level = 9},
    {MEMBER(node, storage.report.serves), .level = 9, .range = SERVES_ANY + 1},
    {MEMBER(node, storage.report.tolerance), .level = 9, .range = TOLERANCE_UNKNOWN + 1},
    {MEMBER(node, storage.report.noout), .level = 9, .range = NOOUT_FLAGS},
    {MEMBER(node, storage.report.servers), .level = 9},
    {MEMBER(node, storage.report.finding[STORAGE_STOPPED]), .level = 9},
    {MEMBER(node, storage.report.finding[STORAGE_DEGRADED]), .level = 9},
    {MEMBER(node, storage.report.finding[STORAGE_NEARLY_FULL]), .level = 9},
    {MEMBER(node, storage.report.finding[STORAGE_UNKNOWN]), .level = 9},
    {MEMBER(node, storage.report.finding[STORAGE_NEEDS_HOST]), .level = 9},
    {MEMBER(node, storage.report.finding[STORAGE_OUTDATED]), .level = 9},
    {MEMBER(node, storage.report.finding[STORAGE_HAS_WITNESS]), .level = 9},
    {MEMBER(node, storage.checked), .level = 9},
    {MEMBER(node, storage.owns_noout), .level = 9},
    {MEMBER(node, storage.report.guest_lun), .level = 11},
    {MEMBER(node, storage.report.guest_lun_remedy), .level = 11},
    {MEMBER(node, uplinks.delayed), .level = 10},
    {MEMBER(node, uplinks.delay_ms), .level = 10},
    {MEMBER(node, start_test.failed), .level = 10},
    {MEMBER(node, start_test.error), .level = 10},
    {MEMBER(node, unattended), .level = 10},
    {MEMBER(node, host_uuid), .level = 10},
    {MEMBER(node, routes.closed), .level = ROUTES_LEVEL},
    {MEMBER(node, routes.why), .level = ROUTES_LEVEL},
    {MEMBER(node, zone), .level = 10},
    {MEMBER(node, left_running), .level = 10},
    {MEMBER(node, absent_ms), .level = 10},
    {MEMBER(node, failure.by), .level = 10, .range = OFF_WAYS},
    {MEMBER(node, failure.index), .level = 10},
    {MEMBER(node, failure.time_ms), .level = 10},
    {MEMBER(node, failure.lasts), .level = 10},
    {MEMBER(node, uplinks.mtus), .level = MTU_LEVEL},
};
const struct object_type node_type = {"node add", node_fields, sizeof node_fields / sizeof node_fields[0]};

static const struct field rolling_fields[] = {
    {MEMBER(rolling, op)},
    {MEMBER(rolling, hosts)},
    {MEMBER(rolling, program)},
    {MEMBER(rolling, blocked)},
    {MEMBER(rolling, reboot), .range = REBOOT_MODES},
    {MEMBER(rolling, settle_ms)},
    {MEMBER(rolling, boot_ms)},
    {MEMBER(rolling, list)},
    {MEMBER(rolling, until_ms)},
    {MEMBER(rolling, planned_ms)},
    {MEMBER(rolling, planned_moves)},
    {MEMBER(rolling, planned_still_ms)},
    {MEMBER(rolling, node), .range = NODES_MAX + 1},
    {MEMBER(rolling, peer), .range = NODES_MAX + 1},
    {MEMBER(rolling, step), .range = ROLLING_STEPS},
    {MEMBER(rolling, step_index)},
    {MEMBER(rolling, jobs)},
    {MEMBER(rolling, outcome), .range = STEP_OUTCOMES},
    {MEMBER(rolling, timer)},
    {MEMBER(rolling, expired)},
    {MEMBER(rolling, paused)},
    {MEMBER(rolling, install_ms)},
    {MEMBER(rolling, session)},
    {MEMBER(rolling, abort)},
    {MEMBER(rolling, error)},
    {MEMBER(rolling, done)},
    {MEMBER(rolling, skipped)},
    {MEMBER(rolling, rebooted)},
    {MEMBER(rolling, began_ms)},
    {MEMBER(rolling, failed_ms)},
    {MEMBER(rolling, moves)},
    {MEMBER(rolling, still_ms)},
    {MEMBER(rolling, still_vm)},
    {MEMBER(rolling, drill.on), .level = 8},
    {MEMBER(rolling, drill.volume), .level = 8},
    {MEMBER(rolling, drill.power), .level = 8, .range = POWER_TESTS},
    {MEMBER(rolling, drill.answers), .level = 8},
    {MEMBER(rolling, drill.pauses), .level = 8},
    {MEMBER(rolling, drill.pausing), .level = 8},
    {MEMBER(rolling, drill.was_off), .level = 8},
    {MEMBER(rolling, drill.kvm), .level = 8},
    {MEMBER(rolling, drill.has_disk), .level = 8},
    {MEMBER(rolling, drill.began_ms), .level = 8},
    {MEMBER(rolling, drill.event_ms), .level = 8},
    {MEMBER(rolling, drill.times.detection_ms), .level = 8},
    {MEMBER(rolling, drill.times.fence_ms), .level = 8},
    {MEMBER(rolling, drill.times.restart_ms), .level = 8},
    {MEMBER(rolling, drill.times.live_ms), .level = 8},
    {MEMBER(rolling, drill.times.live_downtime_ms), .level = 8},
    {MEMBER(rolling, drill.times.quick_ms), .level = 8},
    {MEMBER(rolling, drill.times.quick_downtime_ms), .level = 8},
    {MEMBER(rolling, drill.times.total_ms), .level = 8},
    {MEMBER(rolling, drill.failure), .level = 8},
    {MEMBER(rolling, ignores_storage), .level = 9},
};
const struct object_type rolling_type = {"update", rolling_fields, sizeof rolling_fields / sizeof rolling_fields[0]};

/* clang-format on */
