#include "core/fence/health.h"

#include <string.h>

#include "core/fence/disk_fence.h"
#include "core/fence/fence.h"
#include "core/fence/paths.h"
#include "core/fence/verify.h"

/* ---- logins ---- */

bool fence_has_one_login(const struct fence_device *f)
{
    for (unsigned i = 0; i < f->params; i++) {
        const char *key = f->param[i].key;

        if (strchr(key, '.') != NULL && (fence_key_is_address_or_user(key) || fence_key_is_password(key))) {
            return false;
        }
    }
    return true;
}

/* core_apply() depends on this list, so a change needs a feature level. */
bool fence_error_might_be_rejected_login(const struct fence_device *f, const char *error)
{
    static const char *const phrases[] = {
        "login",                          /* fencing.py: "Unable to connect/login to fencing device" */
        "correct privileges",             /* fencing.py */
        "Couldn't get power information", /* fence_redfish, if the refusal is not JSON */
        "Unable to get PowerState",       /* fence_redfish, if it is */
        "Unknown user name",              /* SNMP version 3 */
        "Login",
        "Authentication",
        "authentication",
        "Unauthorized",
        "password",
    };

    for (size_t i = 0; i < sizeof phrases / sizeof phrases[0]; i++) {
        if (strstr(error, phrases[i]) != NULL) {
            return true;
        }
    }
    return fence_uses_ipmitool(f->agent) && strstr(error, FENCE_NO_STATUS) != NULL;
}

bool fence_error_might_be_outage(const char *error)
{
    return strstr(error, FENCE_NO_STATUS) != NULL || strstr(error, "Unable to connect/login") != NULL ||
           strstr(error, "Couldn't get power information") != NULL;
}

node_set fence_nodes_affected_by_error(const struct fence_device *f, uint32_t node, const char *error)
{
    if (fence_has_one_login(f) && fence_error_might_be_rejected_login(f, error)) {
        return f->nodes;
    }
    return f->nodes & NODE_BIT(node);
}

/* ---- forecasts ---- */

bool fence_level_works(const struct state *s, uint32_t node, uint32_t fence_level)
{
    for (const struct fence_device *f = state_fence_next(s, node, fence_level, ""); f != NULL;
         f = state_fence_next(s, node, fence_level, f->name)) {
        if (((f->failing | f->failed | paths_nodes_with_stuck_repair(f)) & NODE_BIT(node)) != 0) {
            return false;
        }
    }
    return fence_find_unverified_in_level(s, node, fence_level) == NULL;
}

static bool has_device_on_working_level(const struct state *s, uint32_t node, bool blocks_disks)
{
    for (unsigned i = 0; i < s->fences; i++) {
        const struct fence_device *f = s->fence[i];

        if ((f->nodes & NODE_BIT(node)) != 0 && fence_blocks_disks(s, f) == blocks_disks &&
            fence_level_works(s, node, f->level)) {
            return true;
        }
    }
    return false;
}

bool fence_node_has_working_power_level(const struct state *s, uint32_t node)
{
    return has_device_on_working_level(s, node, false);
}

bool fence_node_has_working_disk_level(const struct state *s, uint32_t node)
{
    return has_device_on_working_level(s, node, true);
}

node_set fence_nodes_unprotected_by_failures(const struct state *s)
{
    node_set failing = 0, found = 0;

    for (unsigned i = 0; i < s->fences; i++) {
        failing |= s->fence[i]->failing;
    }
    for (; failing != 0; failing &= failing - 1) {
        const struct node *n = state_node(s, node_set_first(failing));

        if (n == NULL || n->state != NODE_ONLINE || n->armed_ms != 0 ||
            fence_node_has_working_power_level(s, n->id)) {
            continue;
        }
        if (!fence_node_has_working_disk_level(s, n->id) || !disk_fence_would_cover_vms(s, n->id)) {
            found |= NODE_BIT(n->id);
        }
    }
    return found;
}

/* ---- applying events ---- */

void fence_record_failure(struct apply *a, struct fence_device *f, uint32_t node, const char *error,
                          bool is_conclusive)
{
    node_set affected = fence_nodes_affected_by_error(f, node, error);
    node_set confirmed = is_conclusive || (f->failed_once & NODE_BIT(node)) != 0 ? affected : 0;

    if (LEGACY_BELOW(a->s, 10) || affected == 0 || fence_is_message(f->agent)) {
        return;
    }
    if (f->failed_once == 0 || (f->failing == 0 && confirmed != 0)) {
        f->query_turn++; /* only the querying node's route to the device might be broken */
    }
    f->failed_once |= affected;
    f->failing |= confirmed;
    f->rejected &= ~affected;
    if (fence_error_might_be_rejected_login(f, error)) {
        f->rejected |= affected;
    }
    text_copy(f->query_error, sizeof f->query_error, error);
}

void fence_clear_failures(struct fence_device *f, node_set nodes)
{
    f->failed_once &= ~nodes;
    f->failing &= ~nodes;
    f->rejected &= ~nodes;
    if (f->failed_once == 0) {
        text_copy(f->query_error, sizeof f->query_error, "");
    }
}

void fence_record_answer(struct fence_device *f, uint32_t node)
{
    fence_clear_failures(f, NODE_BIT(node) | (fence_has_one_login(f) ? f->rejected : 0));
}

void fence_record_fencing(struct apply *a, const char *device, uint32_t node)
{
    const struct fence_device *first = state_fence(a->s, device);

    fence_note(a, device, "");
    if (first == NULL) {
        return;
    }
    for (const struct fence_device *f = state_fence_next(a->s, node, first->level, ""); f != NULL;
         f = state_fence_next(a->s, node, f->level, f->name)) {
        fence_record_answer(state_fence(a->s, f->name), node);
    }
}
