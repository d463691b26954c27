/* volume_verify.c - the SharedVolume agent's checks that a volume is on the right storage (D9). */
#include <stdlib.h>
#include <string.h>

#include "base/ocf.h"
#include "common/clock.h"
#include "common/rc.h"
#include "volume/driver.h"
#include "volume/volume_id.h"

#define AWAIT_MS 3000 /* wait for another node's nonce; two GlusterFS caches delay it by 1 s each */
#define POLL_MS  100

static struct volume_id volume_id_from_agent_parameters(const char *root)
{
    return (struct volume_id){root, ocf_get("cluster_id"), ocf_get("name")};
}

static bool is_verification_enabled(void)
{
    return *ocf_get("cluster_id") != '\0';
}

static bool owner_parameter_equals(const char *mode)
{
    return strcmp(ocf_get("owner"), mode) == 0;
}

static uint64_t get_u64_agent_parameter(const char *name)
{
    return strtoull(ocf_get(name), NULL, 10);
}

static int check_storage_owner_cluster(const struct volume_id *v)
{
    struct volume_owner owner;
    struct err e = ERR_INIT;
    int rc = owner_read(v, &owner, &e);

    if (rc == RC_IO) {
        return ocf_fail_err(OCF_ERR_GENERIC, &e);
    }
    if (rc == RC_NOT_FOUND || strcmp(owner.id, v->cluster) == 0) {
        return OCF_SUCCESS;
    }
    ocf_say("different: yes");
    ocf_say("owner: %s", owner.name);
    return ocf_fail(OCF_ERR_INSTALLED, "the storage of volume '%s' belongs to %scluster '%s'", v->volume,
                    strcmp(owner.name, ocf_get("cluster")) == 0 ? "a different or earlier " : "", owner.name);
}

int verify_storage(const char *root)
{
    const struct volume_id v = volume_id_from_agent_parameters(root);
    uint64_t nonce;

    if (!is_verification_enabled()) {
        return OCF_SUCCESS;
    }
    if (owner_parameter_equals("check")) {
        return check_storage_owner_cluster(&v);
    }
    /* A failed read does not show that the storage is wrong. The node stays unverified until the action
     * `verify` succeeds. */
    if (nonce_read(&v, &nonce, NULL) != RC_OK || nonce >= get_u64_agent_parameter("nonce")) {
        return OCF_SUCCESS;
    }
    ocf_say("different: yes");
    return ocf_fail(
        OCF_ERR_INSTALLED, "'%s' is not the storage of volume '%s': %s (D9)", root, v.volume,
        nonce == 0
            ? "its '.clusterd' directory lacks the marker that the cluster wrote to identify the volume"
            : "it is an outdated copy");
}

int verify_storage_id(const char *id)
{
    const char *known = ocf_get("storage_id");

    if (!is_verification_enabled()) {
        return OCF_SUCCESS;
    }
    if (*known != '\0' && strcmp(id, known) != 0) {
        ocf_say("different: yes");
        return ocf_fail(OCF_ERR_INSTALLED,
                        "this node sees the wrong storage for volume '%s': found %s, expected %s (D9)",
                        ocf_get("name"), id, known);
    }
    ocf_say("storage_id: %s", id);
    return OCF_SUCCESS;
}

void verify_report_that_volume_has_nonce(void)
{
    if (is_verification_enabled()) {
        ocf_say("has_nonce: yes");
    }
}

int verify_prepare_volume_start(const char *root)
{
    const struct volume_id v = volume_id_from_agent_parameters(root);
    struct err e = ERR_INIT;

    if (!is_verification_enabled() || !ocf_bool("hold_arrivals")) {
        arrivals_unblock_for_volume(&v);
        return OCF_SUCCESS;
    }
    return arrivals_block_for_volume(&v, &e) == RC_OK ? OCF_SUCCESS : ocf_fail_err(OCF_ERR_GENERIC, &e);
}

void verify_record_volume_start(const char *root, bool is_bind_mount)
{
    const struct volume_id v = volume_id_from_agent_parameters(root);
    struct err e = ERR_INIT;
    uint64_t nonce;

    if (is_verification_enabled() && ocf_bool("hold_arrivals") && nonce_read(&v, &nonce, NULL) == RC_OK) {
        arrivals_record_volume_nonce(&v, nonce);
    }
    if (is_verification_enabled() && is_bind_mount) {
        mount_save_root_identity(&v);
    }
    if (is_verification_enabled() && (owner_parameter_equals("check") || owner_parameter_equals("take")) &&
        owner_write(&v, ocf_get("cluster"), &e) != RC_OK) {
        ocf_say("note: cannot record this cluster as the owner of volume '%s' yet: %s", v.volume, e.msg);
    }
}

void verify_release_owner_on_stop(const char *root)
{
    const struct volume_id v = volume_id_from_agent_parameters(root);

    if (is_verification_enabled() && owner_parameter_equals("release")) {
        owner_remove_file_if_ours(&v);
    }
}

/* Writes the next nonce. Also writes a missing owner file. LEGACY: the first two releases of 0.1.0 wrote
 * none. */
static int renew_nonce(const struct volume_id *v, bool *volume_is_full, struct err *e)
{
    struct volume_owner owner;

    if (owner_read(v, &owner, NULL) == RC_NOT_FOUND) {
        (void)owner_write(v, ocf_get("cluster"), NULL);
    }
    return nonce_write(v, (unsigned)ocf_int("node_id"), get_u64_agent_parameter("write_nonce"),
                       volume_is_full, e);
}

int verify_nonce(const char *root)
{
    const struct volume_id v = volume_id_from_agent_parameters(root);
    long until = monotonic_ms() + AWAIT_MS;
    struct err e = ERR_INIT;
    uint64_t nonce;
    bool full = false;
    int rc;

    if (!is_verification_enabled() || ocf_int("node_id") < 1 || ocf_int("node_id") > NONCE_NODES_MAX) {
        return ocf_fail(OCF_ERR_CONFIGURED,
                        "the verify action requires the parameters 'cluster_id' and 'node_id' (1 to %d)",
                        NONCE_NODES_MAX);
    }
    if (mount_has_changed(&v)) {
        ocf_say("remounted: yes");
        return OCF_SUCCESS;
    }
    rc = nonce_read(&v, &nonce, &e);
    /* Never write to an outdated copy, because the new nonce would make it pass as the volume (D9). */
    if (rc == RC_OK && get_u64_agent_parameter("write_nonce") != 0 &&
        nonce >= get_u64_agent_parameter("nonce")) {
        rc = renew_nonce(&v, &full, &e);
        rc = rc == RC_OK ? nonce_read(&v, &nonce, &e) : rc;
        if (rc == RC_OK && !full && nonce < get_u64_agent_parameter("write_nonce")) {
            rc = err_set(&e, RC_IO,
                         "the volume's storage lost a write: a test value was written to it, but an older "
                         "value was read back");
        }
    }
    while (rc == RC_OK && nonce < get_u64_agent_parameter("await_nonce") && monotonic_ms() < until) {
        ocf_sleep_ms(POLL_MS);
        rc = nonce_read(&v, &nonce, &e);
    }
    if (rc != RC_OK) {
        return ocf_fail_err(OCF_ERR_GENERIC, &e);
    }
    arrivals_record_volume_nonce(&v, nonce);
    if (full) {
        ocf_say("full: yes");
    }
    ocf_say("nonce: %llu", (unsigned long long)nonce);
    return OCF_SUCCESS;
}
