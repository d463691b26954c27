/* images.c - encodes and decodes the records of the disk images that removed VMs last used (vm/images.h). */
#include "core/codec/codec.h"
#include "core/vm/images.h"

void c_removed_vms(struct codec *c, struct state *s)
{
    if (c->level < IMAGES_LEVEL) {
        return;
    }
    s->removeds = c_range(c, s->removeds, REMOVED_KEPT + 1);
    for (unsigned i = 0; i < s->removeds; i++) {
        C_STR(c, s->removed[i].uuid);
        c_bool(c, &s->removed[i].sealed);
        c_alloc_str(c, &s->removed[i].xml, EVENT_TEXT_MAX);
        c_alloc_str(c, &s->removed[i].record, IMAGE_RECORD_MAX);
    }
}
