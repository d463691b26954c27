/*
 * agent_metadata.c - lists the fence agents and OCF agents of this host and reads their metadata, with
 * Pacemaker's libraries.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/cleanup.h"
#include "common/name.h"
#include "common/ocf_agents.h"
#include "common/rc.h"
#include "host/host.h"
#include "host/read.h"

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wpedantic"    /* the headers cast dlsym() results to functions */
#pragma GCC diagnostic ignored "-Wswitch-enum" /* for inline functions in the headers */
#include <crm/lrmd.h>
#include <crm/stonith-ng.h>
#pragma GCC diagnostic pop

/* ---- fence agents ---- */

#define DEADLINE_S 20 /* time limit for an agent to print its metadata; most need 1 s */

static int list_fence_agents(stonith_t *pacemaker, struct json_object *result, struct err *err)
{
    stonith_key_value_t *all = NULL;
    struct json_object *names = json_object_new_array();
    int n = pacemaker->cmds->list_agents(pacemaker, 0, NULL, &all, DEADLINE_S);

    for (const stonith_key_value_t *a = all; a != NULL; a = a->next) {
        if (strncmp(a->value, "fence_", 6) == 0) { /* clusterd supports only fence_* agents */
            append_text(names, a->value);
        }
    }
    json_object_array_sort(names, compare_json_text);
    put_json(result, "agents", names);
    stonith_key_value_freeall(all, 1, 1);
    return n >= 0 ? RC_OK : err_set(err, RC_FAILED, "cannot list the fence agents: %s", strerror(-n));
}

static int describe_fence_agent(stonith_t *pacemaker, const char *agent, struct json_object *result,
                                struct err *err)
{
    AUTO_FREE char *xml = NULL;
    int rc;

    if (strncmp(agent, "fence_", 6) != 0 || !name_valid(agent)) {
        (void)err_set(err, RC_NOT_FOUND, "'%.63s' is not a fence agent", agent);
        return RC_NOT_FOUND;
    }
    rc = pacemaker->cmds->metadata(pacemaker, 0, agent, NULL, &xml, DEADLINE_S);
    if (rc == 0 && xml != NULL) {
        put_text(result, "metadata", xml);
    } else if (rc == -ENODEV || rc == -ENOENT) {
        (void)err_set(err, RC_NOT_FOUND, "fence agent '%s' is not installed on this host", agent);
    } else {
        rc =
            err_set(err, RC_FAILED, "cannot read the metadata of fence agent '%s': %s", agent, strerror(-rc));
    }
    return rc == 0 ? RC_OK : err->rc;
}

int list_or_describe_fence_agents(struct json_object *request, struct json_object *result, struct err *err)
{
    const char *agent = get_text(request, "agent");
    stonith_t *pacemaker = stonith_api_new();
    int rc;

    if (pacemaker == NULL) {
        return err_set(err, RC_NO_MEMORY, "out of memory");
    }
    rc = agent != NULL ? describe_fence_agent(pacemaker, agent, result, err)
                       : list_fence_agents(pacemaker, result, err);
    stonith_api_delete(pacemaker);
    return rc;
}

/* ---- OCF agents ---- */

static int list_ocf_agents(lrmd_t *pacemaker, struct json_object *result, struct err *err)
{
    struct json_object *names = json_object_new_array();
    lrmd_list_t *providers = NULL;
    int n = pacemaker->cmds->list_ocf_providers(pacemaker, NULL, &providers);

    for (const lrmd_list_t *p = providers; p != NULL; p = p->next) {
        lrmd_list_t *agents = NULL;

        (void)pacemaker->cmds->list_agents(pacemaker, &agents, "ocf", p->val);
        for (const lrmd_list_t *a = agents; a != NULL; a = a->next) {
            char name[300];

            (void)snprintf(name, sizeof name, "ocf:%s:%s", p->val, a->val);
            append_text(names, name);
        }
        lrmd_list_freeall(agents);
    }
    lrmd_list_freeall(providers);
    put_json(result, "agents", names);
    return n >= 0 ? RC_OK : err_set(err, RC_FAILED, "cannot list the OCF agents: %s", strerror(-n));
}

static int describe_ocf_agent(lrmd_t *pacemaker, const char *agent, struct json_object *result,
                              struct err *err)
{
    char provider[300] = "", *type;
    AUTO_FREE char *xml = NULL;
    int rc;

    if (ocf_agents_validate_list(agent, err) != 0) {
        return err->rc;
    }
    (void)snprintf(provider, sizeof provider, "%s", agent + strlen("ocf:"));
    type = strchr(provider, ':');
    *type++ = '\0';
    rc = pacemaker->cmds->get_metadata(pacemaker, "ocf", provider, type, &xml, 0);
    if (rc == 0 && xml != NULL) {
        put_text(result, "metadata", xml);
        rc = RC_OK;
    } else {
        rc = err_set(err, RC_NOT_FOUND, "OCF agent '%.200s' is not installed on this host", agent);
    }
    return rc;
}

int list_or_describe_ocf_agents(struct json_object *request, struct json_object *result, struct err *err)
{
    const char *agent = get_text(request, "agent");
    lrmd_t *pacemaker = lrmd_api_new();
    int rc;

    if (pacemaker == NULL) {
        return err_set(err, RC_NO_MEMORY, "out of memory");
    }
    rc = agent != NULL ? describe_ocf_agent(pacemaker, agent, result, err)
                       : list_ocf_agents(pacemaker, result, err);
    lrmd_api_delete(pacemaker);
    return rc;
}
