#include "import/describe.h"

static struct json_object *describe_disks(const struct package *p)
{
    static const char *const buses[] = {
        [FOREIGN_IDE] = "ide",   [FOREIGN_SCSI] = "scsi",     [FOREIGN_SATA] = "sata",
        [FOREIGN_NVME] = "nvme", [FOREIGN_VIRTIO] = "virtio", [FOREIGN_VIRTIO_SCSI] = "virtio-scsi"};
    struct json_object *list = json_object_new_array();

    for (unsigned i = 0; i < p->vm.disks; i++) {
        struct json_object *o = json_object_new_object();

        put_text(o, "bus", buses[p->vm.disk[i].bus]);
        put_bool(o, "pvscsi", p->vm.disk[i].on_pvscsi);
        put_bool(o, "boots", p->vm.disk[i].boots);
        put_int(o, "size", (int64_t)p->size[i]);
        put_text(o, "source", p->image[i].source);
        put_text(o, "format", p->image[i].format);
        append_json(list, o);
    }
    return list;
}

static struct json_object *describe_nics(const struct foreign_vm *vm)
{
    struct json_object *list = json_object_new_array();

    for (const struct foreign_nic *nic = vm->nic; nic < vm->nic + vm->nics; nic++) {
        struct json_object *o = json_object_new_object();

        put_text(o, "network", nic->network.text);
        put_text(o, "connection", nic->connection.text);
        put_bool(o, "isolated", nic->isolated);
        put_text(o, "model", nic->model);
        put_text(o, "mac", nic->mac[0] != '\0' ? nic->mac : NULL);
        put_int(o, "slot", nic->slot);
        put_int(o, "pci_device", nic->pci_device);
        put_int(o, "pci_bus", nic->pci_bus);
        put_bool(o, "disconnected", nic->disconnected);
        append_json(list, o);
    }
    return list;
}

static struct json_object *describe_media(const struct package *p)
{
    struct json_object *list = json_object_new_array();

    for (unsigned i = 0; i < p->vm.media; i++) {
        struct json_object *o = json_object_new_object();

        put_text(o, "name", printable(p->vm.medium[i].file).text);
        put_text(o, "source", p->medium[i].size > 0 ? p->medium[i].path : NULL);
        append_json(list, o);
    }
    return list;
}

struct json_object *describe_package(const struct package *p)
{
    static const char *const firmware[] = {
        [FOREIGN_BIOS] = "bios", [FOREIGN_UEFI] = "uefi", [FOREIGN_SECURE_BOOT] = "secure-boot"};
    static const char *const guests[] = {
        [FOREIGN_LINUX] = "linux", [FOREIGN_WINDOWS] = "windows", [FOREIGN_OTHER] = "other"};
    static const char *const clocks[] = {[FOREIGN_UTC] = "utc", [FOREIGN_LOCAL_TIME] = "localtime"};
    const struct foreign_vm *vm = &p->vm;
    struct json_object *o = json_object_new_object(), *notes = json_object_new_array();

    for (unsigned i = 0; i < vm->notes; i++) {
        append_text(notes, vm->note[i]);
    }
    put_text(o, "format", p->format);
    put_text(o, "name", vm->name.text);
    put_text(o, "os", vm->os.text);
    put_text(o, "guest", guests[vm->guest]);
    put_bool(o, "legacy", vm->is_legacy);
    put_bool(o, "single_image", p->is_single_image);
    put_text(o, "uuid", vm->uuid[0] != '\0' ? vm->uuid : NULL);
    put_text(o, "clock", clocks[vm->clock]);
    put_text(o, "firmware", firmware[vm->firmware]);
    put_bool(o, "tpm", vm->has_tpm);
    put_bool(o, "cdrom", vm->has_cdrom);
    put_int(o, "cpus", (int64_t)vm->cpus);
    put_int(o, "cores", (int64_t)vm->cores);
    put_int(o, "threads", (int64_t)vm->threads);
    put_int(o, "memory_mib", (int64_t)vm->memory_mib);
    put_json(o, "notes", notes);
    put_json(o, "disks", describe_disks(p));
    put_json(o, "media", describe_media(p));
    put_text(o, "ovf_environment", (const char *)p->environment.data);
    put_json(o, "nics", describe_nics(vm));
    return o;
}
