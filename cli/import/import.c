#include "import.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "common/helper_reply.h"
#include "common/name.h"
#include "common/process.h"
#include "config/model.h"
#include "output/output.h"
#include "read_file.h"

#define FACTS_MAX (512u << 20)

#ifdef CLUSTERD_CIB_PROGRAM
/* Converts a CIB to its facts by running the program `cib`. Returns NULL and sets `err` on failure. */
static struct json_object *convert_cib_to_json(const char *text, size_t len, struct err *err)
{
    const char *const argv[] = {CLUSTERD_CIB_PROGRAM, NULL}; /* limits itself to two minutes */
    AUTO_CLOSE int in = process_input_file(text, len);
    AUTO_CLOSE int out = memfd_create("facts", MFD_CLOEXEC);
    AUTO_CLOSE int errors = memfd_create("errors", MFD_CLOEXEC);
    AUTO_FREE char *reply = NULL;
    struct json_object *facts;
    size_t size;
    char why[300];

    if (process_succeeds(&(struct process){.argv = argv, .stdio = {in, out, errors}}) &&
        lseek(out, 0, SEEK_SET) == 0) {
        reply = read_all(out, FACTS_MAX, &size);
    }
    if (helper_reply_parse(reply, &facts, err)) {
        return facts;
    }
    if (access(CLUSTERD_CIB_PROGRAM, X_OK) != 0) {
        (void)err_set(err, RC_FAILED, "cannot run '%s': %s", CLUSTERD_CIB_PROGRAM, strerror(errno));
        err_hint(err, "check that the clusterd package is completely installed");
        return NULL;
    }
    read_last_line(errors, why, sizeof why);
    (void)err_set(err, RC_FAILED, "Pacemaker's library failed to process the CIB%s%s",
                  why[0] != '\0' ? ": " : "", why);
    err_hint(err, "list the errors with Pacemaker: crm_verify --verbose --xml-file FILE");
    return NULL;
}
#else
static struct json_object *convert_cib_to_json(const char *text, size_t len, struct err *err)
{
    (void)text;
    (void)len;
    (void)err_set(err, RC_FAILED,
                  "this clusterctl was built without the Pacemaker library that reads CIB files");
    err_hint(err, "install the packages pacemaker-dev and libbz2-dev, then build clusterd again");
    return NULL;
}
#endif

static void record_cloned_resources(struct import *im)
{
    struct json_object *resources = out_get(im->facts, "resources");

    for (size_t i = 0; i < out_length(resources); i++) {
        struct json_object *r = json_object_array_get_idx(resources, i);

        if (get_text(r, "clone") != NULL) {
            put_json(im->cloned, out_text(r, "id"), NULL);
        }
    }
}

/* Stores Pacemaker's node names and resource IDs in the new configuration, so that `config apply` can
 * check that Pacemaker no longer manages the VMs and their storage. */
static void record_pacemaker_origin(struct import *im)
{
    struct json_object *o = json_object_new_object(), *nodes = json_object_new_array(),
                       *resources = json_object_new_array(), *all = out_get(im->facts, "nodes");

    for (size_t i = 0; i < out_length(all); i++) {
        struct json_object *n = json_object_array_get_idx(all, i);

        if (get_text(n, "guest") == NULL) { /* skip Pacemaker's guest nodes: they are VMs, not hosts */
            append_json(nodes, json_object_get(out_get(n, "name")));
        }
    }
    JSON_EACH(im->vm_of, it)
    {
        const char *id = json_object_iter_peek_name(&it);

        if ((json_object_iter_peek_value(&it) != NULL || out_bool(im->storage, id)) &&
            import_text_is_valid(id)) {
            append_text(resources, id);
        }
    }
    put_text(o, "manager", "pacemaker");
    put_json(o, "nodes", nodes);
    put_json(o, "resources", resources);
    put_json(im->model, "origin", o);
}

/* Removes nodes whose names clusterd does not allow, and resources without an ID, class or type. */
static void drop_invalid_nodes_and_resources(struct import *im)
{
    struct json_object *nodes = out_get(im->facts, "nodes"), *resources = out_get(im->facts, "resources");

    for (size_t i = out_length(nodes); i-- > 0;) {
        const char *name = get_text(json_object_array_get_idx(nodes, i), "name");

        if (name == NULL || !name_valid(name)) {
            import_add_remark(im, REMARK_TO_DO, name != NULL ? name : "unnamed node",
                              "rename the host: hostnamectl set-hostname NAME",
                              "not a valid node name: only letters, digits, '.', '_' and '-' are allowed");
            (void)json_object_array_del_idx(nodes, i, 1);
        }
    }
    for (size_t i = out_length(resources); i-- > 0;) {
        struct json_object *r = json_object_array_get_idx(resources, i);

        if (get_text(r, "id") == NULL || get_text(r, "class") == NULL ||
            (get_text(r, "type") == NULL && !import_json_member_equals(r, "class", "bundle"))) {
            (void)json_object_array_del_idx(resources, i, 1);
        }
    }
}

void import_model_from_parsed_cib(struct json_object *facts, const char *xml_path_prefix,
                                  struct json_object **model, struct json_object **remarks,
                                  char cluster_name_out[64])
{
    struct import im = {.root = xml_path_prefix != NULL && strcmp(xml_path_prefix, "/") != 0 ? xml_path_prefix
                                                                                             : "",
                        .facts = facts,
                        .model = config_new(),
                        .vm_of = json_object_new_object(),
                        .cloned = json_object_new_object(),
                        .refused = json_object_new_object(),
                        .mounted_at = json_object_new_object(),
                        .storage = json_object_new_object(),
                        .remark = json_object_new_object()};
    const char *cluster = get_text(facts, "name");

    drop_invalid_nodes_and_resources(&im);
    record_cloned_resources(&im);
    import_vms(&im);
    import_fences(&im);
    import_rules(&im);
    import_vm_start_order(&im);
    import_alerts(&im);
    import_options(&im);
    record_pacemaker_origin(&im);
    import_make_unique_name(cluster != NULL ? cluster : "cluster", NULL, cluster_name_out);
    *remarks = import_list_remarks_by_kind(&im);
    *model = im.model;
    json_object_put(im.vm_of);
    json_object_put(im.cloned);
    json_object_put(im.refused);
    json_object_put(im.mounted_at);
    json_object_put(im.storage);
    json_object_put(im.remark);
}

int import_pacemaker_config(struct cli *c, const char *path, const char *xml_path_prefix,
                            struct json_object **model, struct json_object **remarks,
                            char cluster_name_out[64])
{
    struct err err = ERR_INIT;
    size_t len;
    char *text = read_file(c, path, CONFIG_FILE_MAX, "a Pacemaker configuration", &len);
    struct json_object *facts = text != NULL ? convert_cib_to_json(text, len, &err) : NULL;

    free(text);
    if (facts == NULL) { /* if `err` is not set, read_file() has printed the error */
        return err.rc == 0 ? RC_BAD_INPUT : cli_fail(c, &err, "cannot import '%s'", path);
    }
    import_model_from_parsed_cib(facts, xml_path_prefix, model, remarks, cluster_name_out);
    json_object_put(facts);
    return 0;
}
