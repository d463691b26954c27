#include "import_devices.h"

#include <string.h>

#include "output/output.h"
#include "vm/hardware.h"

#define DEFAULT_CPUS       2
#define LINUX_MEMORY_MIB   2048
#define WINDOWS_MEMORY_MIB 4096

static bool has_text(struct json_object *o, const char *key, const char *text)
{
    return strcmp(out_text(o, key), text) == 0;
}

static enum spec_os choose_os(const struct cli *c, struct json_object *foreign)
{
    return spec_parse_os(cli_flag(c, "os") ? cli_value(c, "os") : get_text(foreign, "guest"), SPEC_OTHER);
}

bool import_devices_is_windows(const struct cli *c, struct json_object *foreign)
{
    return choose_os(c, foreign) == SPEC_WINDOWS;
}

bool import_devices_wants_virtio(const struct cli *c)
{
    return cli_flag(c, "virtio") || cli_flag(c, "virt-v2v");
}

/* ---- disks ---- */

/* The bus for which an unchanged guest most likely has a driver. */
static const char *choose_compatible_bus(const struct cli *c, const struct domain_spec *spec,
                                         struct json_object *foreign, struct json_object *disk)
{
    /* A single image's bus is a guess from its format. A qcow2 or raw image has probably run on KVM. */
    if (get_bool(foreign, "single_image") && spec->os != SPEC_LINUX) {
        return spec->os == SPEC_OTHER && !cli_flag(c, "os") && has_text(disk, "bus", "virtio") ? "virtio"
                                                                                               : "sata";
    }
    if (has_text(disk, "bus", "virtio")) {
        return "virtio";
    }
    if (has_text(disk, "bus", "virtio-scsi")) {
        return "scsi";
    }
    if (spec->firmware != SPEC_BIOS) {
        return "sata"; /* OVMF has no driver for pvscsi */
    }
    if (spec->os == SPEC_LINUX) {
        return has_text(disk, "bus", "scsi") ? "scsi" : "sata";
    }
    if (get_bool(foreign, "legacy") || has_text(disk, "bus", "ide")) {
        return "ide";
    }
    /* Windows loads its SATA driver without preparation. */
    return spec->os == SPEC_OTHER && get_bool(disk, "pvscsi") ? "scsi" : "sata";
}

static const char *choose_bus(const struct cli *c, const struct domain_spec *spec,
                              struct json_object *foreign, struct json_object *disk)
{
    if (cli_flag(c, "bus")) {
        return cli_value(c, "bus");
    }
    /* virt-v2v changes /dev/sda to /dev/vda in the guest. Without it, virtio-scsi keeps the names. */
    if (import_devices_wants_virtio(c)) {
        return get_bool(foreign, "converted") || has_text(disk, "bus", "virtio") ? "virtio" : "scsi";
    }
    return choose_compatible_bus(c, spec, foreign, disk);
}

/* Returns an index, which the operator's option can make invalid. */
static size_t find_boot_disk(const struct cli *c, struct json_object *disks)
{
    size_t boot = 0;

    if (cli_flag(c, "boot-disk")) {
        return (size_t)cli_number(c, "boot-disk") - 1;
    }
    while (boot + 1 < out_length(disks) && !get_bool(json_object_array_get_idx(disks, boot), "boots")) {
        boot++;
    }
    return boot;
}

static int choose_disks(struct cli *c, struct domain_spec *spec, struct json_object *foreign)
{
    struct json_object *disks = get_json(foreign, "disks");
    const size_t boot = find_boot_disk(c, disks);
    unsigned order = 1;

    if (boot >= out_length(disks)) {
        return cli_refuse(c, RC_USAGE, NULL, "--boot-disk must be from 1 to %zu", out_length(disks));
    }
    spec->scsi_model =
        import_devices_wants_virtio(c) || out_find(disks, "bus", "virtio-scsi") != NULL ? NULL : "vmpvscsi";
    for (size_t i = 0; i < out_length(disks); i++) {
        const char *bus = choose_bus(c, spec, foreign, json_object_array_get_idx(disks, i));
        struct spec_drive *drive = spec_add_drive(spec, bus, false);

        drive->boot_order = i == boot ? 1 : ++order;
    }
    if (spec_has_ide(spec) && spec->firmware != SPEC_BIOS) {
        return cli_refuse(c, RC_USAGE, "use --bus sata, or --firmware bios",
                          "IDE disks cannot be combined with UEFI");
    }
    return 0;
}

/* An appliance with an empty disk boots from its medium. */
static void choose_cd_drives(struct domain_spec *spec, struct json_object *foreign)
{
    struct json_object *media = get_json(foreign, "media");
    const char *bus = spec_has_ide(spec) ? "ide" : "sata";

    for (size_t i = 0; i < out_length(media); i++) {
        if (!out_is_null(json_object_array_get_idx(media, i), "source")) {
            struct spec_drive *drive = spec_add_drive(spec, bus, true);

            drive->boot_order = spec->drives;
        }
    }
    if (!out_is_null(foreign, "ovf_environment")) {
        spec_add_drive(spec, bus, true)->serial = SPEC_OVF_ENVIRONMENT_SERIAL;
    }
    if (get_bool(foreign, "cdrom") || spec_has_ide(spec)) {
        (void)spec_add_drive(spec, bus, true);
    }
}

/* ---- the VM ---- */

static uint64_t first_of(uint64_t given, int64_t described, uint64_t otherwise)
{
    return given != 0 ? given : described > 0 ? (uint64_t)described : otherwise;
}

static bool topology_fits(struct json_object *foreign, unsigned cpus)
{
    return cpus % (first_of(0, out_int(foreign, "cores"), 1) * first_of(0, out_int(foreign, "threads"), 1)) ==
           0;
}

int import_devices_choose(struct import_devices *out, const struct new_disks *n, struct json_object *foreign)
{
    const char *firmware =
        cli_flag(n->c, "firmware") ? cli_value(n->c, "firmware") : get_text(foreign, "firmware");
    bool is_windows = import_devices_is_windows(n->c, foreign);
    struct domain_spec *spec = &out->spec;
    const struct hardware wanted = hardware_from_options(n->c);
    int rc;

    memset(out, 0, sizeof *out);
    spec->os = choose_os(n->c, foreign);
    spec->firmware = spec_parse_firmware(firmware, SPEC_BIOS);
    spec->clock = get_text(foreign, "clock");
    spec->has_tpm = get_bool(foreign, "tpm");
    spec->cpus = (unsigned)first_of(wanted.cpus, out_int(foreign, "cpus"), DEFAULT_CPUS);
    spec->memory_mib = first_of(wanted.memory_mib, out_int(foreign, "memory_mib"),
                                is_windows ? WINDOWS_MEMORY_MIB : LINUX_MEMORY_MIB);
    /* With more vCPUs than before, Windows could get more sockets than it uses. */
    if (topology_fits(foreign, spec->cpus) && (!is_windows || spec->cpus <= out_int(foreign, "cpus"))) {
        spec->cores = (unsigned)out_int(foreign, "cores");
        spec->threads = (unsigned)out_int(foreign, "threads");
    }
    rc = choose_disks(n->c, spec, foreign);
    if (rc != 0) {
        return rc;
    }
    choose_cd_drives(spec, foreign);
    rc = import_networks_choose(&out->networks, spec, n, foreign);
    for (unsigned i = 0; i < spec->nics && import_devices_wants_virtio(n->c); i++) {
        spec->nic[i].model = "virtio";
    }
    return rc;
}

/* ---- telling the operator ---- */

static const char *controller_name(const struct domain_spec *spec, const char *bus)
{
    if (strcmp(bus, "scsi") == 0) {
        return spec->scsi_model != NULL ? "pvscsi" : "virtio-scsi";
    }
    if (strcmp(bus, "ide") == 0) {
        return "IDE";
    }
    return strcmp(bus, "sata") == 0 ? "SATA" : bus;
}

static void print_omissions(const struct domain_spec *spec, const struct new_disks *n,
                            struct json_object *foreign)
{
    struct json_object *notes = get_json(foreign, "notes"), *media = get_json(foreign, "media");
    const char *vm = out_text(n->request, "vm");

    for (size_t i = 0; i < out_length(notes); i++) {
        cli_warn(n->c, "%s: %s", vm, text_at(notes, i));
    }
    for (size_t i = 0; i < out_length(media); i++) {
        struct json_object *medium = json_object_array_get_idx(media, i);

        if (out_is_null(medium, "source")) {
            cli_warn(n->c, "%s: the ISO image '%s' is not imported, because it is not among the copied files",
                     vm, get_text(medium, "name"));
        }
    }
    if (spec->cores == 0 && out_int(foreign, "cores") != 0) {
        cli_warn(n->c, "%s: the CPU topology is not kept, because it does not suit %u vCPUs", vm, spec->cpus);
    }
    for (const struct spec_drive *drive = spec->drive; drive < spec->drive + spec->drives; drive++) {
        if (spec_has_ide(spec) && strcmp(drive->bus, "sata") == 0 && drive->boot_order != 0) {
            cli_warn(n->c,
                     "%s: drive %s is on SATA, for which an old guest needs a driver; IDE has only %d ports",
                     vm, drive->target, SPEC_IDE_PORTS);
        }
    }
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
        return spec->scsi_model == NULL ? !has_text(disk, "bus", "virtio-scsi") : !get_bool(disk, "pvscsi");
    }
    return !has_text(disk, "bus", spec->drive[boot].bus);
}

void import_devices_print(const struct import_devices *devices, const struct new_disks *n,
                          struct json_object *foreign)
{
    static const char *const firmware[] = {
        [SPEC_BIOS] = "BIOS", [SPEC_UEFI] = "UEFI", [SPEC_SECURE_BOOT] = "Secure Boot"};
    static const char *const systems[] = {
        [SPEC_LINUX] = "Linux", [SPEC_WINDOWS] = "Windows", [SPEC_OTHER] = "other"};
    const struct domain_spec *spec = &devices->spec;
    const char *vm = out_text(n->request, "vm");
    const unsigned boot = (unsigned)find_boot_disk(n->c, get_json(foreign, "disks"));

    cli_note(n->c, "%s: %s guest, boots with %s from disk %s on %s", vm, systems[spec->os],
             firmware[spec->firmware], spec->drive[boot].target,
             controller_name(spec, spec->drive[boot].bus));
    if (out_is_null(foreign, "guest") && !cli_flag(n->c, "os")) {
        cli_warn(n->c, "%s: the operating system is not recognized; for Linux or Windows, add --os", vm);
    }
    import_networks_print(&devices->networks, spec, n, foreign);
    print_omissions(spec, n, foreign);
    if (boot_controller_changes(spec, foreign, boot)) {
        cli_warn(
            n->c,
            "%s: the disk controller changes; if the guest does not find its disk, see docs/from-vmware.md",
            vm);
    }
    if (spec->firmware != SPEC_BIOS) {
        cli_warn(
            n->c,
            "%s: the UEFI boot entries are not imported; if the guest does not boot, see docs/from-vmware.md",
            vm);
    }
    if (spec->has_tpm) {
        cli_warn(n->c, "%s: the TPM is new and empty, so BitLocker or LUKS will ask for its recovery key",
                 vm);
    }
}
