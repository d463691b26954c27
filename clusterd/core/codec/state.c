/*
 * codec/state.c - the state as bytes, for snapshots and digests.
 *
 * A state is written as its feature level has it (A13), and the level is the format's number: what a later
 * level added has that level in its row (objects/field.h), or stands behind a test of `c->level`. So a node
 * of an older build reads what a newer one writes for as long as the level is not raised, and the digests of
 * both are the same.
 */
#include "core/codec/codec.h"
#include "core/network/vlan.h"
#include "core/role.h"
#include "core/token.h"
#include "core/vm/processor.h"

#include <stdlib.h>
#include <string.h>

#define COUNT_MAX 1000000u /* of any kind of object; more is damage */

/* A digest needs the bytes only once: a state with its domain XMLs may be as long as 100 MB. */
static void digest_piece(struct buf *b, struct hash *digest)
{
    if (digest != NULL && !b->failed) { /* once failed it stays so, to the end */
        *digest = hash_bytes(*digest, b->data, b->len);
        buf_reset(b);
    }
}

/* Appends to b; with a digest b is only scratch space. */
static void encode(const struct state *s, struct buf *b, struct hash *digest)
{
    struct codec c = {b, NULL, s->level, digest != NULL};
    struct state head = *s; /* the codec's functions take what they may write to */

    buf_u32(b, s->level);
    serialize_cluster_wide_state(&c, &head);
    serialize_removed_vms(&c, &head);
    buf_u32(b, s->vms);
    for (unsigned i = 0; i < s->vms; i++) {
        c_fields(&c, &vm_type, s->vm[i]);
        digest_piece(b, digest);
    }
    buf_u32(b, s->volumes);
    for (unsigned i = 0; i < s->volumes; i++) {
        c_fields(&c, &volume_type, s->volume[i]);
    }
    buf_u32(b, s->fences);
    for (unsigned i = 0; i < s->fences; i++) {
        c_fields(&c, &fence_type, s->fence[i]);
    }
    buf_u32(b, s->ops);
    for (unsigned i = 0; i < s->ops; i++) {
        serialize_op(&c, &s->op[i]);
    }
    buf_u32(b, s->jobs);
    for (unsigned i = 0; i < s->jobs; i++) {
        serialize_job(&c, &s->job[i]);
    }
    if (!LEGACY_BELOW(&c, 2)) {
        buf_u32(b, s->rules);
        for (unsigned i = 0; i < s->rules; i++) {
            c_fields(&c, &rule_type, s->rule[i]);
            for (unsigned k = 0; k < s->rule[i]->vms; k++) {
                buf_str(b, s->rule[i]->vm[k]->name);
            }
        }
    }
    if (!LEGACY_BELOW(&c, 5)) {
        buf_u32(b, s->alerts);
        for (unsigned i = 0; i < s->alerts; i++) {
            c_fields(&c, &alert_type, s->alert[i]);
        }
        buf_u32(b, s->notices);
        for (unsigned i = 0; i < s->notices; i++) {
            serialize_notice(&c, s->notice[i]);
        }
    }
    if (!LEGACY_BELOW(&c, 6)) {
        buf_u32(b, s->sites);
        for (unsigned i = 0; i < s->sites; i++) {
            c_fields(&c, &site_type, s->site[i]);
        }
        buf_u32(b, s->processors);
        for (unsigned i = 0; i < s->processors; i++) {
            serialize_cpu_description(&c, &s->processor[i]);
        }
        buf_u32(b, s->networks);
        for (unsigned i = 0; i < s->networks; i++) {
            c_fields(&c, &network_type, s->network[i]);
        }
    }
    if (!LEGACY_BELOW(&c, 8)) {
        buf_u32(b, s->roles);
        for (unsigned i = 0; i < s->roles; i++) {
            c_fields(&c, &role_type, s->role[i]);
        }
    }
    if (!LEGACY_BELOW(&c, 9)) {
        buf_u32(b, s->vlans);
        for (unsigned i = 0; i < s->vlans; i++) {
            c_fields(&c, &vlan_type, s->vlan[i]);
        }
    }
    if (c.level >= TOKEN_LEVEL) {
        buf_u32(b, s->tokens);
        for (unsigned i = 0; i < s->tokens; i++) {
            c_fields(&c, &token_type, s->token[i]);
        }
    }
    digest_piece(b, digest);
}

void state_encode(const struct state *s, struct buf *b)
{
    encode(s, b, NULL);
}

static unsigned read_count(struct rd *r)
{
    unsigned n = rd_u32(r);

    if (n > COUNT_MAX) {
        r->bad = true;
        return 0;
    }
    return n;
}

/* Owned by the caller. If there is no memory it is NULL, and the input counts as bad. */
static void *read_object(struct codec *c, const struct object_type *type, size_t size)
{
    void *object = codec_alloc_array(c, 1, size);

    if (object != NULL) {
        c_fields(c, type, object);
    }
    return object;
}

static void read_vms(struct state *s, struct codec *c)
{
    unsigned n = read_count(c->r);

    for (unsigned i = 0; i < n && !c->r->bad; i++) {
        struct vm *vm = calloc(1, sizeof *vm);

        if (vm == NULL) {
            c->r->bad = true;
            return;
        }
        vm_settings_init(&vm->set); /* for what the level does not have */
        c_fields(c, &vm_type, vm);
        if (c->r->bad || state_vm(s, vm->name) != NULL || state_vm_by_uuid(s, vm->uuid) != NULL ||
            state_add_vm(s, vm) != 0) {
            vm_free(vm);
            c->r->bad = true;
        }
    }
}

static void read_volumes(struct state *s, struct codec *c)
{
    unsigned n = read_count(c->r);

    for (unsigned i = 0; i < n && !c->r->bad; i++) {
        struct volume *v = read_object(c, &volume_type, sizeof *v);

        if (c->r->bad || state_volume(s, v->name) != NULL || state_add_volume(s, v) != 0) {
            free(v);
            c->r->bad = true;
        }
    }
}

static void read_fences(struct state *s, struct codec *c)
{
    unsigned n = read_count(c->r);

    for (unsigned i = 0; i < n && !c->r->bad; i++) {
        struct fence_device *f = read_object(c, &fence_type, sizeof *f);

        if (c->r->bad || state_fence(s, f->name) != NULL || state_add_fence(s, f) != 0) {
            fence_free(f);
            c->r->bad = true;
        }
    }
}

static void read_ops_and_jobs(struct state *s, struct codec *c)
{
    unsigned n = read_count(c->r);

    for (unsigned i = 0; i < n && !c->r->bad; i++) {
        struct op read = {0}, *o;

        serialize_op(c, &read);
        c->r->bad = c->r->bad || ((read.kind == OP_DRAIN || read.kind == OP_RESUME) && read.node == 0);
        c->r->bad = c->r->bad || (read.at_ms != 0 && read.kind != OP_DRAIN && read.kind != OP_ROLLING &&
                                  read.kind != OP_DRILL && read.kind != OP_RESUME);
        o = c->r->bad || (s->ops > 0 && s->op[s->ops - 1].id >= read.id)
                ? NULL
                : state_append_op(s, read.id, read.kind);
        if (o == NULL) {
            c->r->bad = true;
        } else {
            *o = read;
        }
    }
    n = read_count(c->r);
    for (unsigned i = 0; i < n && !c->r->bad; i++) {
        struct job read = {0}, *j;

        serialize_job(c, &read);
        j = c->r->bad || (s->jobs > 0 && s->job[s->jobs - 1].id >= read.id)
                ? NULL
                : state_add_job(s, read.id, read.kind);
        if (j == NULL) {
            c->r->bad = true;
        } else {
            *j = read;
        }
    }
}

/* The VMs of a rule: known, sorted, none twice. */
static bool read_rule_vms(struct state *s, struct codec *c, struct rule *r)
{
    char name[NAME_SIZE], before[NAME_SIZE] = "";

    r->vm = calloc(r->vms ? r->vms : 1, sizeof(struct vm *));
    for (unsigned i = 0; i < r->vms && r->vm != NULL; i++) {
        C_STR(c, name);
        r->vm[i] = state_vm(s, name);
        if (c->r->bad || r->vm[i] == NULL || strcmp(before, name) >= 0) {
            return false;
        }
        memcpy(before, name, sizeof before);
    }
    return r->vm != NULL && (r->kind == RULE_OWNERS ? r->vms == 1 : r->vms >= 2);
}

static void read_rules(struct state *s, struct codec *c)
{
    unsigned n = LEGACY_BELOW(c, 2) ? 0 : read_count(c->r);

    for (unsigned i = 0; i < n && !c->r->bad; i++) {
        struct rule *r = read_object(c, &rule_type, sizeof *r);

        if (c->r->bad || (s->rules > 0 && s->rule[s->rules - 1]->id >= r->id) || !read_rule_vms(s, c, r) ||
            state_add_rule(s, r) != 0) {
            rule_free(r);
            c->r->bad = true;
        }
    }
}

static void read_alerts(struct state *s, struct codec *c)
{
    unsigned n = LEGACY_BELOW(c, 5) ? 0 : read_count(c->r);

    for (unsigned i = 0; i < n && !c->r->bad; i++) {
        struct alert *al = read_object(c, &alert_type, sizeof *al);

        if (c->r->bad || state_alert(s, al->name) != NULL || state_add_alert(s, al) != 0) {
            alert_free(al);
            c->r->bad = true;
        }
    }
    n = LEGACY_BELOW(c, 5) ? 0 : read_count(c->r);
    for (unsigned i = 0; i < n && !c->r->bad; i++) {
        struct notice *t = calloc(1, sizeof *t);

        if (t == NULL) {
            c->r->bad = true;
            return;
        }
        serialize_notice(c, t);
        if (c->r->bad || (s->notices > 0 && s->notice[s->notices - 1]->index >= t->index) ||
            state_add_notice(s, t) != 0) {
            free(t);
            c->r->bad = true;
        }
    }
}

static void read_sites(struct state *s, struct codec *c)
{
    unsigned n = LEGACY_BELOW(c, 6) ? 0 : read_count(c->r);

    for (unsigned i = 0; i < n && !c->r->bad; i++) {
        struct site *site = read_object(c, &site_type, sizeof *site);

        if (c->r->bad || state_site(s, site->name) != NULL || state_add_site(s, site) != 0) {
            free(site);
            c->r->bad = true;
        }
    }
}

static void read_networks(struct state *s, struct codec *c)
{
    unsigned n = LEGACY_BELOW(c, 6) ? 0 : read_count(c->r);

    for (unsigned i = 0; i < n && !c->r->bad; i++) {
        struct network *net = read_object(c, &network_type, sizeof *net);

        if (c->r->bad || s->networks == NETWORKS_KEPT || state_network(s, net->name) != NULL ||
            state_add_network(s, net) != 0) {
            free(net);
            c->r->bad = true;
        }
    }
}

static void read_roles(struct state *s, struct codec *c)
{
    unsigned n = LEGACY_BELOW(c, 8) ? 0 : read_count(c->r);

    for (unsigned i = 0; i < n && !c->r->bad; i++) {
        struct role *r = read_object(c, &role_type, sizeof *r);

        if (c->r->bad || s->roles == ROLES_MAX || state_role(s, r->name) != NULL ||
            state_add_role(s, r) != 0) {
            free(r);
            c->r->bad = true;
        }
    }
}

static void read_vlans(struct state *s, struct codec *c)
{
    unsigned n = LEGACY_BELOW(c, 9) ? 0 : read_count(c->r);

    for (unsigned i = 0; i < n && !c->r->bad; i++) {
        struct vlan *v = read_object(c, &vlan_type, sizeof *v);

        if (c->r->bad || s->vlans == VLANS_MAX || state_vlan(s, v->name) != NULL ||
            state_add_vlan(s, v) != 0) {
            free(v);
            c->r->bad = true;
        }
    }
}

static void read_tokens(struct state *s, struct codec *c)
{
    unsigned n = c->level >= TOKEN_LEVEL ? read_count(c->r) : 0;

    for (unsigned i = 0; i < n && !c->r->bad; i++) {
        struct token *t = read_object(c, &token_type, sizeof *t);

        if (c->r->bad || s->tokens == TOKENS_MAX || state_token(s, t->name) != NULL ||
            state_add_token(s, t) != 0) {
            free(t);
            c->r->bad = true;
        }
    }
}

static void read_processors(struct state *s, struct codec *c)
{
    unsigned n = LEGACY_BELOW(c, 6) ? 0 : read_count(c->r);

    for (unsigned i = 0; i < n && !c->r->bad; i++) {
        struct processor read = {0};

        serialize_cpu_description(c, &read);
        c->r->bad = c->r->bad || processor_find(s, read.id) != NULL ||
                    processor_hash_features_and_models(read.features, read.models) != read.id ||
                    processor_add(s, read.features, read.models) == NULL;
        free(read.features);
        free(read.models);
    }
}

struct state *state_decode(const void *data, size_t len, struct err *err)
{
    struct rd r;
    struct codec c = {NULL, &r, 0, false};
    struct state *s = state_new();

    if (s == NULL) {
        (void)err_set(err, RC_NO_MEMORY, "out of memory");
        return NULL;
    }
    rd_init(&r, data, len);
    s->level = c.level = rd_u32(&r);
    if (!r.bad && s->level > FEATURE_LEVEL) {
        (void)refuse_newer(
            err,
            "the cluster state has feature level %u, but this version of clusterd supports only up to %u",
            s->level, FEATURE_LEVEL);
        state_free(s);
        return NULL;
    }
    r.bad = r.bad || s->level == 0;
    if (!r.bad) {
        serialize_cluster_wide_state(&c, s);
        serialize_removed_vms(&c, s);
        read_vms(s, &c);
        read_volumes(s, &c);
        read_fences(s, &c);
        read_ops_and_jobs(s, &c);
        read_rules(s, &c);
        read_alerts(s, &c);
        read_sites(s, &c);
        read_processors(s, &c);
        read_networks(s, &c);
        read_roles(s, &c);
        read_vlans(s, &c);
        read_tokens(s, &c);
        state_account(s);
    }
    if (!rd_done(&r)) {
        state_free(s);
        (void)err_set(err, RC_CORRUPT, "a snapshot of the cluster state is corrupt (%zu bytes)", len);
        return NULL;
    }
    return s;
}

struct hash state_digest(const struct state *s)
{
    struct hash h = {0, 0};
    struct buf b = BUF_INIT;

    encode(s, &b, &h);
    if (b.failed) { /* the digest of a half would be another state's */
        h = (struct hash){0, 0};
    }
    buf_fini(&b);
    return h;
}
