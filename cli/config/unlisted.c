/* unlisted.c - for --keep-unlisted: the cluster's VMs that a file does not define stay as they are. */
#include "config/model.h"

#include "output/output.h"

void config_check_unlisted(struct config_file *f, struct json_object *now)
{
    JSON_EACH(f->unlisted, it)
    {
        const char *name = json_object_iter_peek_name(&it);

        if (out_get(out_get(now, "vms"), name) == NULL) {
            (void)config_fault(f, (long)out_int(f->unlisted, name), "list the VMs: clusterctl vm list",
                               "VM '%s' is neither in this file nor in the cluster", name);
        }
    }
}

static void keep_entry(struct json_object *wanted, struct json_object *now, const char *part, const char *key)
{
    struct json_object *entry = out_get(out_get(now, part), key);

    if (entry != NULL && out_get(out_get(wanted, part), key) == NULL) {
        put_json(out_get(wanted, part), key, json_object_get(entry));
    }
}

static bool names_unlisted_vm(struct json_object *rule, struct json_object *listed_vms)
{
    struct json_object *vms = out_get(rule, "vms");

    for (size_t i = 0; i < out_length(vms); i++) {
        if (out_get(listed_vms, text_at(vms, i)) == NULL) {
            return true;
        }
    }
    return false;
}

void config_keep_unlisted(struct json_object *wanted, struct json_object *now)
{
    JSON_EACH(out_get(now, "rules"), it)
    {
        if (names_unlisted_vm(json_object_iter_peek_value(&it), out_get(wanted, "vms"))) {
            keep_entry(wanted, now, "rules", json_object_iter_peek_name(&it));
        }
    }
    JSON_EACH(out_get(now, "vms"), it)
    {
        const char *name = json_object_iter_peek_name(&it);

        if (out_get(out_get(wanted, "vms"), name) == NULL) {
            put_bool(json_object_iter_peek_value(&it), "unchanged",
                     true); /* saves comparing it with itself */
            keep_entry(wanted, now, "vms", name);
            keep_entry(wanted, now, "replicas", name);
        }
    }
}
