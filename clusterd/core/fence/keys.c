#include "core/fence/keys.h"

#include <string.h>

#include "core/fence/fence.h"
#include "core/fence/paths.h"

/* In the agent's order of precedence. fence_scsi has only the first. */
static const char *const key_params[] = {"key", "plug", "port"};

static bool is_mpath(const struct fence_device *f)
{
    return strcmp(f->agent, "fence_mpath") == 0;
}

bool key_normalize(const char *text, char out[KEY_SIZE])
{
    size_t len;

    if (strncmp(text, "0x", 2) == 0 || strncmp(text, "0X", 2) == 0) {
        text += 2;
    }
    text += strspn(text, "0");
    len = strspn(text, "0123456789abcdefABCDEF");
    if (len == 0 || len >= KEY_SIZE || text[len] != '\0') {
        return false;
    }
    for (size_t i = 0; i <= len; i++) {
        out[i] = (char)(text[i] >= 'A' && text[i] <= 'F' ? text[i] - 'A' + 'a' : text[i]);
    }
    return true;
}

bool fence_is_mpath_key(const struct fence_device *f, const char *name)
{
    for (size_t i = 0; i < sizeof key_params / sizeof *key_params; i++) {
        if (strcmp(name, key_params[i]) == 0) {
            return is_mpath(f);
        }
    }
    return false;
}

/* A device with one node needs no parameters of the form NAME.NODE to identify it. */
static bool identifies_only_node(const struct fence_device *f, const char *param)
{
    static const char *const names[] = {"key", "plug", "port", "nodename"};

    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        if (strcmp(param, names[i]) == 0) {
            return (f->nodes & (f->nodes - 1)) == 0;
        }
    }
    return false;
}

/* The agent's own keys are unsuitable: a hash of the node's name may collide, and the position in corosync's
 * list can change. */
bool fence_generate_key(const struct fence_device *f, const char *cluster, uint32_t node,
                        const char *node_name, char out[KEY_SIZE])
{
    if (strcmp(f->agent, "fence_scsi") != 0) {
        return false;
    }
    for (unsigned i = 0; i < f->params; i++) {
        const char *dot = strchr(f->param[i].key, '.');

        if (dot != NULL ? strcmp(dot + 1, node_name) == 0 : identifies_only_node(f, f->param[i].key)) {
            return false;
        }
    }
    text_format(out, KEY_SIZE, "c%07llx%04x", (unsigned long long)(name_hash(cluster) & 0xfffffff), node);
    return true;
}

static bool find_configured_key(const struct fence_device *f, const char *node_name, char out[KEY_SIZE])
{
    size_t count = is_mpath(f) ? sizeof key_params / sizeof *key_params : 1;

    for (size_t i = 0; i < count; i++) {
        const char *value = fence_value(f->param, f->params, key_params[i], strlen(key_params[i]), node_name);

        if (value != NULL) {
            return key_normalize(value, out);
        }
    }
    return false;
}

bool fence_find_key(const struct fence_device *f, const char *cluster, const struct node *n,
                    char out[KEY_SIZE])
{
    return fence_generate_key(f, cluster, n->id, n->name, out) || find_configured_key(f, n->name, out);
}

static int reject_key(struct apply *a, const char *node_name)
{
    (void)reject(
        a, RC_USAGE,
        "node '%s' needs a reservation key that no other node has: 1 to 16 hexadecimal digits, not 0",
        node_name);
    advise(a, "pass the reservation_key of that host's /etc/multipath.conf as plug.%s=KEY", node_name);
    return RC_USAGE;
}

int check_mpath_keys(struct apply *a, const struct fence_device *f)
{
    char keys[NODES_MAX][KEY_SIZE];
    unsigned count = 0;

    if (a->s->level < PATHS_LEVEL || !is_mpath(f)) {
        return 0;
    }
    for (node_set left = f->nodes; left != 0; left &= left - 1, count++) {
        const char *name = a->s->node[node_set_first(left)].name;

        if (!find_configured_key(f, name, keys[count])) {
            return reject_key(a, name);
        }
        for (unsigned i = 0; i < count; i++) {
            if (strcmp(keys[i], keys[count]) == 0) {
                return reject_key(a, name);
            }
        }
    }
    return 0;
}
