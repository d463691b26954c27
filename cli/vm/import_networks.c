#include "import_networks.h"

#include <ctype.h>
#include <glib.h>
#include <string.h>

#include "output/output.h"

#define HINT_MAX 480

/* ---- the option ---- */

static const char *network_of(struct json_object *nics, size_t i)
{
    return get_text(json_object_array_get_idx(nics, i), "network");
}

/* A network's name may contain both ',' and '=', so the option is searched for the names, not split. If the
 * text begins with "OLD=", returns what follows. Spaces are ignored, because the option's parser removes
 * some. */
static const char *match_mapping(const char *text, const char *old_network)
{
    for (const char *p = old_network; *p != '\0'; p++) {
        if (tolower((unsigned char)*text) == tolower((unsigned char)*p)) {
            text++;
        } else if (*p != ' ') {
            return NULL;
        }
    }
    return *text == '=' ? text + 1 : NULL;
}

/* The name comes from a stranger, and the operator may paste it into a shell. */
static struct cli_text quote_for_shell(const char *name)
{
    g_autofree char *quoted = g_shell_quote(name);

    return cli_format("%s", quoted);
}

static struct cli_text list_networks(struct json_object *nics)
{
    struct cli_text list = {""};

    for (size_t i = 0; i < out_length(nics); i++) {
        struct cli_text option =
            cli_format(" --network %s=BRIDGE", quote_for_shell(network_of(nics, i)).text);

        if (strstr(list.text, option.text) == NULL && strlen(list.text) + strlen(option.text) < HINT_MAX) {
            list = cli_format("%s%s", list.text, option.text);
        }
    }
    return list;
}

static int refuse_unknown_network(struct cli *c, struct json_object *nics, const char *entry)
{
    bool has_names = out_length(nics) > 0 && *network_of(nics, 0) != '\0';

    return cli_refuse(c, RC_USAGE,
                      cli_format("use%s", has_names ? list_networks(nics).text : " --network BRIDGE").text,
                      "the VM has no network '%.*s'", (int)strcspn(entry, "="), entry);
}

static bool is_isolated(struct json_object *nics, size_t i)
{
    return get_bool(json_object_array_get_idx(nics, i), "isolated");
}

/* Of several entries for an adapter, the most specific one applies. */
enum mapped_by { UNMAPPED, BY_CONNECTION, BY_NETWORK, BY_NUMBER };

struct mapping {
    enum mapped_by by;
    struct cli_text to; /* "" if the operator has not chosen */
};

/* Returns the text after "OLD=" if the entry names adapter i, and otherwise NULL. */
static const char *apply_entry(const char *entry, struct json_object *nics, size_t i, struct mapping *mapping)
{
    const struct cli_text number = cli_format("#%zu", i + 1);
    const char *const names[] = {[BY_CONNECTION] = get_text(json_object_array_get_idx(nics, i), "connection"),
                                 [BY_NETWORK] = network_of(nics, i),
                                 [BY_NUMBER] = number.text};

    for (enum mapped_by by = BY_NUMBER; by > UNMAPPED; by--) {
        const char *value = match_mapping(entry, names[by]);

        if (value == NULL || (by == BY_CONNECTION && names[by][0] == '\0')) {
            continue;
        }
        if (by >= mapping->by) {
            mapping->by = by;
            mapping->to = cli_format("%.*s", (int)strcspn(value, ","), value);
        }
        return value;
    }
    return NULL;
}

/* An entry without OLD is for all other adapters, but never joins an isolated network to another one. */
static int read_network_option(struct cli *c, struct json_object *nics,
                               struct mapping mappings[SPEC_NICS_MAX])
{
    const char *entry = cli_value(c, "network");
    struct cli_text others = {""};

    while (entry != NULL && *entry != '\0') {
        const char *value = entry;

        for (size_t i = 0; i < out_length(nics); i++) {
            const char *matched = apply_entry(entry, nics, i, &mappings[i]);

            value = matched != NULL ? matched : value;
        }
        if (value == entry && entry[strcspn(entry, ",=")] == '=') {
            return refuse_unknown_network(c, nics, entry);
        }
        others = value == entry ? cli_format("%.*s", (int)strcspn(entry, ","), entry) : others;
        entry = value + strcspn(value, ",");
        entry += *entry == ',';
    }
    for (size_t i = 0; i < out_length(nics); i++) {
        if (mappings[i].by == UNMAPPED &&
            (!is_isolated(nics, i) || out_length(nics) == 1 || strcmp(others.text, "none") == 0)) {
            mappings[i].to = others;
        }
    }
    return 0;
}

/* ---- the interfaces ---- */

static bool has_other_network(struct json_object *nics, size_t adapter)
{
    for (size_t i = 0; i < out_length(nics); i++) {
        if (!is_isolated(nics, i) && strcmp(network_of(nics, i), network_of(nics, adapter)) != 0) {
            return true;
        }
    }
    return false;
}

/* A single image does not show which drivers its guest has, unless it has run on KVM. */
static const char *choose_model(const struct domain_spec *spec, struct json_object *foreign,
                                struct json_object *nic)
{
    const char *model = get_text(nic, "model");

    if (!get_bool(foreign, "single_image") || spec->os == SPEC_LINUX) {
        return model;
    }
    if (spec_has_ide(spec)) {
        return "rtl8139";
    }
    if (spec->os == SPEC_WINDOWS) {
        return "e1000e";
    }
    return strcmp(spec->drive[0].bus, "virtio") == 0 || strcmp(model, "e1000e") == 0 ? model : "e1000";
}

static struct nic_place choose_place(const struct domain_spec *spec, struct json_object *foreign,
                                     struct json_object *nic)
{
    bool may_be_linux = spec->os == SPEC_LINUX || (spec->os == SPEC_OTHER && out_is_null(foreign, "guest"));
    struct nic_place place = {.is_down = get_bool(nic, "disconnected")};

    if (may_be_linux && !spec_has_ide(spec)) {
        place.slot = (unsigned)out_int(nic, "slot");
        place.pci_device = (unsigned)out_int(nic, "pci_device");
        place.pci_bus = out_int(nic, "pci_bus") <= SPEC_ROOT_PORTS ? (unsigned)out_int(nic, "pci_bus") : 0;
    }
    return place;
}

int import_networks_choose(struct import_networks *out, struct domain_spec *spec, const struct new_disks *n,
                           struct json_object *foreign)
{
    struct json_object *nics = get_json(foreign, "nics");
    struct mapping mappings[SPEC_NICS_MAX] = {{.by = UNMAPPED}};
    int rc = read_network_option(n->c, nics, mappings);

    for (unsigned i = 0; i < out_length(nics) && rc == 0; i++) {
        struct json_object *nic = json_object_array_get_idx(nics, i);
        const char *given = mappings[i].to.text[0] != '\0' ? mappings[i].to.text : NULL;
        const unsigned k = spec->nics;

        out->adapter[k] = i;
        out->place[k] = choose_place(spec, foreign, nic);
        spec->nic[k] =
            (struct spec_nic){.model = choose_model(spec, foreign, nic), .mac = get_text(nic, "mac")};
        if (given == NULL && is_isolated(nics, i)) {
            out->place[spec->nics++].is_down = true;
            continue;
        }
        /* Networks that were separate must not be joined by a default. */
        if (given == NULL && has_other_network(nics, i)) {
            return cli_refuse(n->c, RC_USAGE, cli_format("use%s", list_networks(nics).text).text,
                              "the VM has several networks, and --network does not map '%s'",
                              network_of(nics, i));
        }
        rc = new_vm_choose_network(n, given, out->network[k]);
        if (rc == 0 && out->network[k][0] != '\0') {
            spec->nic[spec->nics++].network = out->network[k];
        }
    }
    return rc;
}

/* ---- messages ---- */

static struct cli_text describe_name(const struct nic_place *place)
{
    if (place->slot != 0) {
        return cli_format(" as ens%u", place->slot);
    }
    if (place->pci_device != 0 || place->pci_bus != 0) {
        return cli_format(" as enp%us%u", place->pci_bus, place->pci_device);
    }
    return (struct cli_text){""};
}

void import_networks_print(const struct import_networks *networks, const struct domain_spec *spec,
                           const struct new_disks *n, struct json_object *foreign)
{
    const char *vm = out_text(n->request, "vm");

    for (unsigned i = 0; i < spec->nics; i++) {
        const struct spec_nic *nic = &spec->nic[i];
        const char *old = network_of(get_json(foreign, "nics"), networks->adapter[i]);
        const struct cli_text place = describe_name(&networks->place[i]);
        const char *name = spec->os == SPEC_LINUX ? place.text : "";
        const unsigned number = networks->adapter[i] + 1;

        if (nic->network == NULL) {
            cli_warn(n->c,
                     "%s: warning: %s interface%s stays disconnected, because its network '%s' was isolated; "
                     "import with --network '#%u=BRIDGE', or connect it later: clusterctl vm edit %s",
                     vm, nic->model, name, old, number, vm);
        } else {
            cli_note(n->c, "%s: %s interface%s on %s%s%s", vm, nic->model, name, nic->network,
                     *old != '\0' ? cli_format(", was on '%s'", old).text : "",
                     networks->place[i].is_down ? "; its link is down, as it was" : "");
        }
        if (nic->mac == NULL) {
            cli_warn(n->c, "%s: interface #%u gets a new MAC address, because the file states none", vm,
                     number);
        }
        if (spec->os == SPEC_LINUX && *name == '\0') {
            cli_warn(n->c, "%s: interface #%u may get another name in the guest", vm, number);
        }
    }
}
