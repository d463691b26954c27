/* images.c - encodes and decodes the records of the disk images that removed VMs last used (vm/images.h). */
#include "core/codec/codec.h"
#include "core/vm/images.h"

void serialize_removed_vms(struct codec *c, struct state *s)
{
    if (LEGACY_BELOW(c, 7)) {
        return;
    }
    s->removeds = serialize_bounded_uint(c, s->removeds, REMOVED_KEPT + 1);
    for (unsigned i = 0; i < s->removeds; i++) {
        C_STR(c, s->removed[i].uuid);
        serialize_bool(c, &s->removed[i].sealed);
        serialize_heap_string(c, &s->removed[i].xml, EVENT_TEXT_MAX);
        serialize_heap_string(c, &s->removed[i].record, IMAGE_RECORD_MAX);
    }
}
