#include "import_devices.h"

#include <ctype.h>
#include <string.h>

#include "output/output.h"
#include "vm/hardware.h"

#define HINT_MAX           480
#define DEFAULT_CPUS       2
#define LINUX_MEMORY_MIB   2048
#define WINDOWS_MEMORY_MIB 4096

static bool has_text(struct json_object *o, const char *key, const char *text)
{
    return strcmp(out_text(o, key), text) == 0;
}

bool import_devices_is_windows(const struct cli *c, struct json_object *foreign)
{
    return cli_flag(c, "os") ? strcmp(cli_value(c, "os"), "windows") == 0 : get_bool(foreign, "windows");
}

bool import_devices_wants_virtio(const struct cli *c)
{
    return cli_flag(c, "virtio") || cli_flag(c, "virt-v2v");
}

/* ---- networks ---- */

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
    struct cli_text quoted = {"'"};

    for (; *name != '\0'; name++) {
        quoted = *name == '\'' ? cli_format("%s'\\''", quoted.text) : cli_format("%s%c", quoted.text, *name);
    }
    return cli_format("%s'", quoted.text);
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

/* Sets given[i] to the operator's choice for adapter i, or leaves it "". An entry without OLD is for all
 * others. */
static int read_network_option(struct cli *c, struct json_object *nics, struct cli_text given[SPEC_NICS_MAX])
{
    const char *entry = cli_value(c, "network");
    struct cli_text others = {""};

    while (entry != NULL && *entry != '\0') {
        const char *value = entry;

        for (size_t i = 0; i < out_length(nics); i++) {
            const char *matched = match_mapping(entry, network_of(nics, i));

            if (matched != NULL) {
                value = matched;
                given[i] = cli_format("%.*s", (int)strcspn(value, ","), value);
            }
        }
        if (value == entry && entry[strcspn(entry, ",=")] == '=') {
            return refuse_unknown_network(c, nics, entry);
        }
        others = value == entry ? cli_format("%.*s", (int)strcspn(entry, ","), entry) : others;
        entry = value + strcspn(value, ",");
        entry += *entry == ',';
    }
    for (size_t i = 0; i < out_length(nics); i++) {
        given[i] = given[i].text[0] != '\0' ? given[i] : others;
    }
    return 0;
}

static bool has_one_network(struct json_object *nics)
{
    for (size_t i = 1; i < out_length(nics); i++) {
        if (strcmp(network_of(nics, i), network_of(nics, 0)) != 0) {
            return false;
        }
    }
    return true;
}

static const char *choose_nic_model(const struct cli *c, const struct domain_spec *spec,
                                    struct json_object *nic)
{
    if (import_devices_wants_virtio(c)) {
        return "virtio";
    }
    /* A single image does not show whether Windows has the driver. */
    return spec->os == SPEC_WINDOWS && *get_text(nic, "network") == '\0' ? "e1000e" : get_text(nic, "model");
}

static int choose_nics(struct import_devices *out, const struct new_disks *n, struct json_object *nics)
{
    struct cli_text given[SPEC_NICS_MAX] = {{""}};
    int rc = read_network_option(n->c, nics, given);

    for (size_t i = 0; i < out_length(nics) && rc == 0; i++) {
        struct json_object *nic = json_object_array_get_idx(nics, i);
        unsigned k = out->spec.nics;

        /* Networks that were separate must not be joined by a default. */
        if (given[i].text[0] == '\0' && !has_one_network(nics)) {
            return cli_refuse(n->c, RC_USAGE, cli_format("use%s", list_networks(nics).text).text,
                              "the VM has several networks, and --network does not map '%s'",
                              get_text(nic, "network"));
        }
        rc = new_vm_choose_network(n, given[i].text[0] != '\0' ? given[i].text : NULL, out->network[k]);
        if (rc != 0 || out->network[k][0] == '\0') {
            continue;
        }
        out->spec.nic[out->spec.nics++] = (struct spec_nic){.network = out->network[k],
                                                            .model = choose_nic_model(n->c, &out->spec, nic),
                                                            .mac = get_text(nic, "mac")};
        out->old_network[k] = get_text(nic, "network");
        out->place[k].is_down = get_bool(nic, "disconnected");
        if (out->spec.os == SPEC_LINUX) {
            out->place[k].slot = (unsigned)out_int(nic, "slot");
            out->place[k].pci_device = (unsigned)out_int(nic, "pci_device");
        }
    }
    return rc;
}

/* ---- disks ---- */

static const char *choose_bus(const struct cli *c, const struct domain_spec *spec,
                              struct json_object *foreign, struct json_object *disk)
{
    if (cli_flag(c, "bus")) {
        return cli_value(c, "bus");
    }
    /* virt-v2v changes /dev/sda to /dev/vda in the guest. Without it, virtio-scsi keeps the names. */
    if (get_bool(foreign, "converted") || has_text(disk, "bus", "virtio")) {
        return get_bool(foreign, "converted") || spec->os == SPEC_LINUX ? "virtio" : "sata";
    }
    if (import_devices_wants_virtio(c)) {
        return "scsi";
    }
    /* Windows loads its SATA driver without preparation. OVMF has no driver for pvscsi. */
    return has_text(disk, "bus", "scsi") && spec->os == SPEC_LINUX && spec->firmware == SPEC_BIOS ? "scsi"
                                                                                                  : "sata";
}

static void choose_drives(const struct cli *c, struct domain_spec *spec, struct json_object *foreign)
{
    struct json_object *disks = get_json(foreign, "disks");

    spec->scsi_model = import_devices_wants_virtio(c) ? NULL : "vmpvscsi";
    for (size_t i = 0; i < out_length(disks); i++) {
        struct json_object *disk = json_object_array_get_idx(disks, i);

        spec_add_drive(spec, choose_bus(c, spec, foreign, disk), false)->boot_order = get_bool(disk, "boots");
    }
    if (get_bool(foreign, "cdrom")) {
        (void)spec_add_drive(spec, "sata", true);
    }
}

/* ---- the VM ---- */

static uint64_t first_of(uint64_t given, int64_t described, uint64_t otherwise)
{
    return given != 0 ? given : described > 0 ? (uint64_t)described : otherwise;
}

int import_devices_choose(struct import_devices *out, const struct new_disks *n, struct json_object *foreign)
{
    const char *firmware =
        cli_flag(n->c, "firmware") ? cli_value(n->c, "firmware") : out_text(foreign, "firmware");
    bool is_windows = import_devices_is_windows(n->c, foreign);
    struct domain_spec *spec = &out->spec;
    struct hardware wanted;
    int rc = hardware_read_options(n->c, &wanted);

    if (rc != 0) {
        return rc;
    }
    memset(out, 0, sizeof *out);
    spec->os = is_windows ? SPEC_WINDOWS : SPEC_LINUX;
    spec->firmware = strcmp(firmware, "bios") == 0   ? SPEC_BIOS
                     : strcmp(firmware, "uefi") == 0 ? SPEC_UEFI
                                                     : SPEC_SECURE_BOOT;
    spec->has_tpm = get_bool(foreign, "tpm");
    spec->cpus = (unsigned)first_of(wanted.cpus, out_int(foreign, "cpus"), DEFAULT_CPUS);
    spec->memory_mib = first_of(wanted.memory_mib, out_int(foreign, "memory_mib"),
                                is_windows ? WINDOWS_MEMORY_MIB : LINUX_MEMORY_MIB);
    choose_drives(n->c, spec, foreign);
    return choose_nics(out, n, get_json(foreign, "nics"));
}

/* ---- telling the operator ---- */

static const char *controller_name(const struct domain_spec *spec, const char *bus)
{
    if (strcmp(bus, "scsi") == 0) {
        return spec->scsi_model != NULL ? "pvscsi" : "virtio-scsi";
    }
    return strcmp(bus, "sata") == 0 ? "SATA" : bus;
}

static void print_nic(const struct import_devices *devices, const struct new_disks *n, unsigned i)
{
    const struct nic_place *place = &devices->place[i];
    const char *old = devices->old_network[i];
    struct cli_text name = place->slot != 0         ? cli_format(" as ens%u", place->slot)
                           : place->pci_device != 0 ? cli_format(" as enp0s%u", place->pci_device)
                                                    : (struct cli_text){""};

    cli_note(n->c, "%s: %s interface%s on %s%s%s", out_text(n->request, "vm"), devices->spec.nic[i].model,
             name.text, devices->network[i], *old != '\0' ? cli_format(", was on '%s'", old).text : "",
             place->is_down ? "; its link is down, as it was" : "");
}

/* Whether an unconverted guest needs another driver than before to find its boot disk. */
static bool boot_controller_changes(const struct domain_spec *spec, struct json_object *foreign,
                                    unsigned boot)
{
    struct json_object *disk = json_object_array_get_idx(get_json(foreign, "disks"), boot);

    if (get_bool(foreign, "converted")) {
        return false;
    }
    if (strcmp(spec->drive[boot].bus, "scsi") == 0) {
        return spec->scsi_model == NULL || !get_bool(disk, "pvscsi");
    }
    return !has_text(disk, "bus", spec->drive[boot].bus);
}

void import_devices_print(const struct import_devices *devices, const struct new_disks *n,
                          struct json_object *foreign)
{
    static const char *const firmware[] = {
        [SPEC_BIOS] = "BIOS", [SPEC_UEFI] = "UEFI", [SPEC_SECURE_BOOT] = "Secure Boot"};
    const struct domain_spec *spec = &devices->spec;
    const char *vm = out_text(n->request, "vm");
    struct json_object *notes = get_json(foreign, "notes");
    unsigned boot = 0;

    while (boot + 1 < spec->drives && spec->drive[boot].boot_order == 0) {
        boot++;
    }
    cli_note(n->c, "%s: %s guest, boots with %s from disk %s on %s", vm,
             spec->os == SPEC_WINDOWS ? "Windows" : "Linux", firmware[spec->firmware],
             spec->drive[boot].target, controller_name(spec, spec->drive[boot].bus));
    for (unsigned i = 0; i < spec->nics; i++) {
        print_nic(devices, n, i);
    }
    for (size_t i = 0; i < out_length(notes); i++) {
        cli_note(n->c, "%s: %s", vm, text_at(notes, i));
    }
    if (boot_controller_changes(spec, foreign, boot)) {
        cli_note(
            n->c,
            "%s: the disk controller changes; if the guest does not find its disk, see docs/from-vmware.md",
            vm);
    }
    if (spec->firmware != SPEC_BIOS) {
        cli_note(
            n->c,
            "%s: the UEFI boot entries are not imported; if the guest does not boot, see docs/from-vmware.md",
            vm);
    }
    if (spec->has_tpm) {
        cli_note(n->c, "%s: the TPM is new and empty, so BitLocker or LUKS will ask for its recovery key",
                 vm);
    }
}
