/* apply.c - applies the `site` commands, which register other clusters and pair with them. */
#include "core/site/site.h"

#include "core/volume/default_volume.h"
#include "core/volume/storage_driver.h"

#include <stdlib.h>
#include <string.h>

/* Validates a list "ADDRESS[:PORT],…". An IPv6 address with a port is in brackets. */
static bool address_list_is_valid(const char *text)
{
    static const char letters[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.:-_[]";
    bool begin = true;

    if (strlen(text) >= SITE_ADDRESSES) {
        return false;
    }
    for (; *text != '\0'; text++) {
        if (*text == ',' || *text == '-' ? begin : strchr(letters, *text) == NULL) {
            return false;
        }
        begin = *text == ',';
    }
    return !begin;
}

/* Whether the text is a SHA-256 hash in hexadecimal. */
static bool is_sha256_hex(const char *text)
{
    return text != NULL && strlen(text) == SITE_TEXT - 1 && text[strspn(text, "0123456789abcdef")] == '\0';
}

static struct site *find_site_or_reject(struct apply *a)
{
    struct site *site = state_site(a->s, a->e->subject);

    if (site == NULL) {
        (void)reject(a, RC_NOT_FOUND, "site '%s' does not exist", a->e->subject);
        advise(a, "list the sites: clusterctl site list");
    }
    return site;
}

/* Returns the site that the command names, creating it if necessary. Returns NULL after a rejection. */
static struct site *find_or_add_site(struct apply *a)
{
    struct site *site = state_site(a->s, a->e->subject);

    if (site != NULL) {
        return site;
    }
    if (a->e->subject[0] == '\0' || a->s->sites == SITES_MAX) {
        (void)reject(a, RC_REFUSED,
                     a->e->subject[0] == '\0' ? "a site needs a name" : "the limit of %d sites is reached",
                     SITES_MAX);
        return NULL;
    }
    site = calloc(1, sizeof *site);
    if (site != NULL) {
        text_copy(site->name, sizeof site->name, a->e->subject);
    }
    if (site == NULL || state_add_site(a->s, site) != 0) {
        free(site);
        (void)reject(a, RC_NO_MEMORY, "out of memory");
        return NULL;
    }
    return site;
}

/*
 * Checks that `fingerprint`, the fingerprint of another cluster's certificate authority (CA), matches the one
 * stored for site `existing_site` (NULL for a new site) and belongs to no other site. A NULL `fingerprint`
 * passes: the site is then already paired, or will present its CA later.
 */
static int check_ca_fingerprint(struct apply *a, const struct site *existing_site, const char *fingerprint)
{
    if (fingerprint == NULL) {
        return 0;
    }
    if (!is_sha256_hex(fingerprint)) {
        return reject(
            a, RC_USAGE,
            "the site's CA fingerprint must be the SHA-256 hash of its CA certificate (64 hex digits)");
    }
    if (existing_site != NULL && existing_site->peer[0] != '\0' &&
        strcmp(existing_site->peer, fingerprint) != 0) {
        (void)reject(a, RC_REFUSED,
                     "site '%s' is registered with a different certificate authority (CA), so this is not "
                     "the same cluster",
                     existing_site->name);
        advise(a, "if that cluster was reinstalled, remove its old entry first: clusterctl site remove %s",
               existing_site->name);
        return RC_REFUSED;
    }
    for (unsigned i = 0; i < a->s->sites; i++) {
        if (a->s->site[i] != existing_site && strcmp(a->s->site[i]->peer, fingerprint) == 0) {
            return reject(a, RC_REFUSED, "this certificate authority (CA) already belongs to site '%s'",
                          a->s->site[i]->name);
        }
    }
    return 0;
}

static void set_ca_fingerprint(struct site *site, const char *fingerprint)
{
    if (fingerprint != NULL) {
        text_copy(site->peer, sizeof site->peer, fingerprint);
    }
}

static bool is_paired(const struct site *site)
{
    return site != NULL && site->peer[0] != '\0';
}

static void set_test_boot_results(struct site *site, uint32_t replica_count, uint32_t failed_count,
                                  int64_t all_booted_since_ms, const char *failure_text)
{
    site->received = replica_count;
    site->unproven = failed_count;
    site->proven_ms = all_booted_since_ms;
    text_copy(site->unproven_text, sizeof site->unproven_text, failure_text);
}

/* Checks the directory volume for the files of replicas whose disks are on the LVM or Ceph volume `disks`. */
static int check_index_volume(struct apply *a, const struct volume *disks, const char *name)
{
    const struct volume *v = name != NULL ? state_volume(a->s, name) : NULL;
    const struct site *other = site_storing_replicas_on_lvm(a->s, state_site(a->s, a->e->subject));

    if (v == NULL || v->removing) {
        (void)reject(a, RC_REFUSED,
                     "replicas on volume '%s' also need a directory volume, for their index and recovery "
                     "points",
                     disks->name);
        advise(a, "add a small shared directory (clusterctl volume add NAME --source DIRECTORY), then repeat "
                  "the command");
        return RC_REFUSED;
    }
    if (check_has_files(a, v) != 0 || check_shared(a, v) != 0) {
        return a->out->rc;
    }
    if (storage_has_capabilities(disks, STORAGE_ACTIVATE) && other != NULL &&
        strcmp(other->index_volume, v->name) != 0) {
        (void)reject(a, RC_REFUSED,
                     "all sites with replicas on LVM must have the same index volume, and site '%s' has "
                     "volume '%s' (D6)",
                     other->name, other->index_volume);
        advise(a, "repeat the command with --index-volume %s", other->index_volume);
        return RC_REFUSED;
    }
    return 0;
}

static int check_volume_can_store_replicas(struct apply *a, const struct volume *v)
{
    const char *index_volume = event_get(a->e, "index_volume");

    if (LEGACY_BELOW(a->s, 8)) {
        return check_has_files(a, v) != 0 ? a->out->rc : check_shared(a, v);
    }
    if (volume_has_files(v) && index_volume != NULL) {
        return reject(a, RC_USAGE, "--index-volume is only for LVM and Ceph, but volume '%s' holds files",
                      v->name);
    }
    if (volume_has_files(v)) {
        return check_shared(a, v);
    }
    if (!volume_can_create_disks(v)) {
        (void)reject(a, RC_REFUSED,
                     "volume '%s' cannot store replicas, because the cluster cannot create disks on it",
                     v->name);
        advise(a, "choose a directory volume, an LVM volume group or a Ceph pool: clusterctl volume list");
        return RC_REFUSED;
    }
    return check_index_volume(a, v, index_volume);
}

int cmd_site_accept(struct apply *a)
{
    const char *volume = event_get(a->e, "volume"), *hash = event_get(a->e, "param.hash");
    const char *peer = event_get(a->e, "peer");
    const struct volume *v = volume != NULL ? state_volume(a->s, volume) : NULL;
    struct site *site = state_site(a->s, a->e->subject);

    if (v == NULL || v->removing) {
        (void)reject(a, RC_NOT_FOUND, "volume '%.63s' does not exist or is being removed",
                     volume ? volume : "");
        advise(a, "list the volumes: clusterctl volume list");
        return a->out->rc;
    }
    if (check_volume_can_store_replicas(a, v) != 0) {
        return a->out->rc;
    }
    if (peer == NULL && !is_paired(site) && !is_sha256_hex(hash)) {
        return reject(a, RC_USAGE,
                      "site '%s' is not paired with this cluster yet, so a pairing key is required",
                      a->e->subject);
    }
    if (check_ca_fingerprint(a, site, peer) != 0 || (site = find_or_add_site(a)) == NULL) {
        return a->out->rc;
    }
    set_ca_fingerprint(site, peer);
    fields_set_from_event(&site_type, "site accept", a->e, a->s->level, site);
    text_copy(site->secret_hash, sizeof site->secret_hash, is_paired(site) ? "" : hash);
    if (!site->prove) {
        set_test_boot_results(site, 0, 0, 0, "");
    }
    return 0;
}

int cmd_site_add(struct apply *a)
{
    const char *addresses = event_get(a->e, "addresses"), *peer = event_get(a->e, "peer");
    const char *secret = event_get(a->e, "param.secret");
    struct site *site = state_site(a->s, a->e->subject);

    if (addresses == NULL || !address_list_is_valid(addresses)) {
        return reject(a, RC_USAGE, "'%.200s' is not a valid address list; use ADDRESS[:PORT],…",
                      addresses ? addresses : "");
    }
    if ((peer == NULL && !is_paired(site)) || (secret != NULL && strlen(secret) >= SITE_TEXT)) {
        (void)reject(a, RC_USAGE,
                     "the pairing key (--key) is missing or invalid; use the key that site '%s' generated "
                     "for this cluster",
                     a->e->subject);
        advise(a, "to get the key, run this at that site: clusterctl site accept NAME --volume VOLUME");
        return RC_USAGE;
    }
    if (check_ca_fingerprint(a, site, peer) != 0 || (site = find_or_add_site(a)) == NULL) {
        return a->out->rc;
    }
    set_ca_fingerprint(site, peer);
    fields_set_from_event(&site_type, "site add", a->e, a->s->level, site);
    if (secret != NULL) {
        text_copy(site->secret, sizeof site->secret, secret);
    }
    return 0;
}

int cmd_site_remove(struct apply *a)
{
    struct site *site = find_site_or_reject(a);

    if (site == NULL) {
        return a->out->rc;
    }
    for (unsigned i = 0; i < a->s->vms; i++) {
        const struct vm *vm = a->s->vm[i];

        if (vm->replica != NULL && strcmp(vm->replica->site, site->name) == 0) {
            (void)reject(a, RC_REFUSED, "VM '%s' is still replicated to site '%s'", vm->name, site->name);
            advise(a,
                   "list all replicas (clusterctl replica list), and remove each one for this site: "
                   "clusterctl replica remove %s",
                   vm->name);
            return RC_REFUSED;
        }
    }
    state_remove_site(a->s, site);
    return 0;
}

int cmd_site_pair(struct apply *a)
{
    struct site *site = find_site_or_reject(a);
    const char *peer = event_get(a->e, "peer");

    if (site == NULL || check_ca_fingerprint(a, site, peer ? peer : "") != 0) {
        return a->out->rc;
    }
    set_ca_fingerprint(site, peer);
    text_copy(site->secret, sizeof site->secret, "");
    text_copy(site->secret_hash, sizeof site->secret_hash, "");
    return 0;
}

int cmd_site_report(struct apply *a)
{
    struct site *site = find_site_or_reject(a);

    if (site == NULL) {
        return a->out->rc;
    }
    if (!site->prove) {
        return reject(a, RC_REFUSED,
                      "daily boot tests (--prove) are not enabled for the replicas of site '%s'", site->name);
    }
    set_test_boot_results(site, (uint32_t)event_get_u64(a->e, "replicas", 0),
                          (uint32_t)event_get_u64(a->e, "unproven", 0),
                          (int64_t)event_get_u64(a->e, "proven", 0), a->e->text);
    return 0;
}

const struct site *site_storing_replicas_on_volume(const struct state *s, const char *volume)
{
    for (unsigned i = 0; i < s->sites; i++) {
        if (strcmp(s->site[i]->volume, volume) == 0 || strcmp(s->site[i]->index_volume, volume) == 0) {
            return s->site[i];
        }
    }
    return NULL;
}

const struct volume *site_directory_volume(const struct state *s, const struct site *site)
{
    return state_volume(s, site->index_volume[0] != '\0' ? site->index_volume : site->volume);
}

const struct site *site_storing_replicas_on_lvm(const struct state *s, const struct site *except)
{
    for (unsigned i = 0; i < s->sites; i++) {
        const struct volume *v = state_volume(s, s->site[i]->volume);

        if (s->site[i] != except && v != NULL && storage_has_capabilities(v, STORAGE_ACTIVATE)) {
            return s->site[i];
        }
    }
    return NULL;
}
