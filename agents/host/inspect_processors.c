/* inspect_processors.c - what the host's processors can do for guests, as libvirt and KVM see it. */
#include "host.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/rc.h"
#include "vm/cpu.h"
#include "kvm.h"
#include "base/ocf.h"
#include "read.h"
#include "base/virt.h"

/* For KVM and libvirt together: one that has just started first asks QEMU what it can do. */
#define LOOK_MS 14000

/* What the child gets. */
static bool has_kvm;

static void add_text(const char *text, void *list)
{
    (void)json_object_array_add(list, json_object_new_string(text));
}

/* Owned by the caller. */
static struct json_object *features_of(virConnectPtr conn, const char *cpu)
{
    struct json_object *list = json_object_new_array();

    cpu_features(conn, has_kvm ? "kvm" : NULL, cpu, add_text, list);
    return list;
}

struct models {
    virConnectPtr conn;
    struct json_object *found; /* {"NAME": number of its features} */
};

static void add_model(const char *name, void *x)
{
    struct models *m = x;
    struct json_object *features;
    char cpu[256];

    (void)snprintf(cpu, sizeof cpu, "<cpu mode='custom' match='exact'><model>%s</model></cpu>", name);
    features = features_of(m->conn, cpu);
    put_int(m->found, name, (int64_t)json_object_array_length(features));
    json_object_put(features);
}

static int ask_libvirt(void)
{
    struct json_object *o = json_object_new_object();
    struct models models = {.found = json_object_new_object()};
    char *capabilities, *cpu;

    if (virt_open("qemu:///system", false, &models.conn, NULL) != RC_OK) {
        return 1;
    }
    capabilities = virConnectGetDomainCapabilities(models.conn, NULL, NULL, NULL, has_kvm ? "kvm" : NULL, 0);
    if (capabilities == NULL) {
        return 1;
    }
    cpu = cpu_of_host(capabilities);
    if (cpu != NULL) {
        (void)json_object_object_add(o, "features", features_of(models.conn, cpu));
    }
    cpu_find(capabilities, "/domainCapabilities/cpu/mode[@name='custom']/model[@usable='yes']", add_model,
             &models);
    (void)json_object_object_add(o, "models", models.found);
    (void)puts(json_object_to_json_string_ext(o, JSON_C_TO_STRING_PLAIN));
    json_object_put(o);
    free(cpu);
    free(capabilities);
    (void)virConnectClose(models.conn);
    return 0;
}

/* "vendor_id : GenuineIntel" and its like, of the first processor. */
static void put_cpuinfo(struct json_object *facts)
{
    FILE *f = fopen("/proc/cpuinfo", "re");
    char *line = NULL;
    size_t size = 0;

    while (f != NULL && getline(&line, &size, f) > 1) {
        char *value = strchr(line, ':');

        if (value == NULL) {
            continue;
        }
        value += 1 + strspn(value + 1, " ");
        value[strcspn(value, "\n")] = '\0';
        if (strncmp(line, "vendor_id", 9) == 0) {
            put_text(facts, "vendor", value);
        } else if (strncmp(line, "model name", 10) == 0) {
            put_text(facts, "model", value);
        } else if (strncmp(line, "flags", 5) == 0) {
            put_bool(facts, "virtualization", strstr(value, " vmx") != NULL || strstr(value, " svm") != NULL);
        }
    }
    free(line);
    if (f != NULL) {
        (void)fclose(f);
    }
}

void inspect_processors(struct json_object *request, struct json_object *facts)
{
    struct bounded_child child;
    bool begun;
    long until = ocf_now_ms() + LOOK_MS;
    char kvm[256];

    (void)request;
    put_cpuinfo(facts);
    put_int(facts, "cpus", sysconf(_SC_NPROCESSORS_ONLN));
    kvm_try(kvm, sizeof kvm);
    put_text(facts, "kvm", kvm);
    has_kvm = strcmp(kvm, "works") == 0;
    begun = bounded_begin(&child, ask_libvirt, until - ocf_now_ms());
    (void)json_object_object_add(facts, "guests", begun ? read_child(&child) : NULL);
}
