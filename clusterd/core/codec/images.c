/* images.c - the images that VMs last ran on (images.h). */
#include "core/codec/codec.h"
#include "core/images.h"

void c_images(struct codec *c, struct vm_images *v)
{
    bool recorded = v->record != NULL;

    if (c->level < IMAGES_LEVEL) {
        return;
    }
    c_bool(c, &recorded);
    if (recorded) {
        c_dup(c, &v->record, IMAGE_RECORD_MAX);
    }
    c_bool(c, &v->learned);
    c_bool(c, &v->sealed);
    c_u32(c, &v->launches);
    c_u64(c, &v->changed);
    c_node_id(c, &v->lost_on);
    c_u64(c, &v->lost_claim);
    C_STR(c, v->refusal);
}

void c_removed(struct codec *c, struct state *s)
{
    if (c->level < IMAGES_LEVEL) {
        return;
    }
    s->removeds = c_range(c, s->removeds, REMOVED_KEPT + 1);
    for (unsigned i = 0; i < s->removeds; i++) {
        C_STR(c, s->removed[i].uuid);
        c_bool(c, &s->removed[i].sealed);
        c_dup(c, &s->removed[i].xml, EVENT_TEXT_MAX);
        c_dup(c, &s->removed[i].record, IMAGE_RECORD_MAX);
    }
}
