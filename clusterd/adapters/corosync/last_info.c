#include "adapters/corosync/last_info.h"

#include <glib.h>

#include "adapters/log.h"

#define FILE_NAME "corosync-info"

/* The file has one group, which is named after the boot. */
void last_info_save(const char *run_dir, const char *boot_id, const struct corosync_info *info)
{
    g_autofree char *path = g_build_filename(run_dir, FILE_NAME, NULL);
    g_autoptr(GKeyFile) file = g_key_file_new();
    g_autoptr(GError) error = NULL;
    int ids[NODES_MAX] = {0};

    for (unsigned i = 0; i < info->nodes; i++) {
        ids[i] = (int)info->node[i];
    }
    g_key_file_set_string(file, boot_id, "cluster", info->cluster);
    g_key_file_set_string(file, boot_id, "name", info->name);
    g_key_file_set_string(file, boot_id, "address", info->address);
    g_key_file_set_integer(file, boot_id, "id", (int)info->self);
    g_key_file_set_integer_list(file, boot_id, "nodes", ids, info->nodes);
    g_key_file_set_uint64(file, boot_id, "ring_ms", info->ring_ms);
    g_key_file_set_boolean(file, boot_id, "qnetd", info->arbiter);
    if (!g_key_file_save_to_file(file, path, &error)) {
        log_warning("cannot save corosync's settings, so clusterd will need corosync to restart: %s",
                    error->message);
    }
}

static bool read_text(GKeyFile *file, const char *group, const char *key, char *out, size_t size)
{
    g_autofree char *text = g_key_file_get_string(file, group, key, NULL);

    return text != NULL && g_strlcpy(out, text, size) < size;
}

static bool read_node_ids(GKeyFile *file, const char *group, struct corosync_info *out)
{
    gsize count = 0;
    g_autofree int *ids = g_key_file_get_integer_list(file, group, "nodes", &count, NULL);
    int self = g_key_file_get_integer(file, group, "id", NULL);

    for (gsize i = 0; i < count; i++) {
        if (i == NODES_MAX || ids[i] < 1 || ids[i] > NODES_MAX) {
            return false;
        }
        out->node[out->nodes++] = (uint32_t)ids[i];
        if (ids[i] == self) {
            out->self = (uint32_t)self;
        }
    }
    return out->self != 0;
}

bool last_info_load(const char *run_dir, const char *boot_id, struct corosync_info *out)
{
    g_autofree char *path = g_build_filename(run_dir, FILE_NAME, NULL);
    g_autoptr(GKeyFile) file = g_key_file_new();

    if (!g_key_file_load_from_file(file, path, G_KEY_FILE_NONE, NULL)) {
        return false;
    }
    *out = (struct corosync_info){.arbiter = g_key_file_get_boolean(file, boot_id, "qnetd", NULL),
                                  .ring_ms = (uint32_t)g_key_file_get_uint64(file, boot_id, "ring_ms", NULL)};
    return read_text(file, boot_id, "cluster", out->cluster, sizeof out->cluster) &&
           read_text(file, boot_id, "name", out->name, sizeof out->name) &&
           read_text(file, boot_id, "address", out->address, sizeof out->address) &&
           read_node_ids(file, boot_id, out);
}
