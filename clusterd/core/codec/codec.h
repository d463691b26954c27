/*
 * codec.h - serializes the parts of the cluster state; codec/state.c combines them into a snapshot.
 *
 * Each serialize_*() function both encodes and decodes its value, so that the two directions cannot diverge.
 */
#ifndef CLUSTERD_CORE_CODEC_H
#define CLUSTERD_CORE_CODEC_H

#include "core/objects/field.h"
#include "core/state_edit.h"

/* Encodes into w if w is set; otherwise decodes from r. */
struct codec {
    struct buf *w;
    struct rd *r;
    unsigned level;
    bool digests;
};

/* ---- codec/field.c ---- */
void serialize_u64(struct codec *c, uint64_t *v);
void serialize_i64(struct codec *c, int64_t *v);
void serialize_u32(struct codec *c, uint32_t *v);
void serialize_bool(struct codec *c, bool *v);
/* Encodes `v` or decodes a number, and returns it. Decoding a number that is not below `exclusive_limit`
 * marks the input as corrupt. */
unsigned serialize_bounded_uint(struct codec *c, unsigned v, unsigned exclusive_limit);
void serialize_string(struct codec *c, char *s, size_t size);
/* Encodes or decodes a string of up to `max` bytes. Decoding allocates the string. */
void serialize_heap_string(struct codec *c, char **s, size_t max);
void serialize_node_id(struct codec *c, uint32_t *id);
/* Encodes or decodes an option that exists from feature level `level` on. Below that level, *v keeps its
 * default. */
void serialize_u32_since_level(struct codec *c, uint32_t *v, unsigned level);
/* Allocates a zeroed array for decoding. If memory runs out, marks the input as bad and returns NULL. */
void *codec_alloc_array(struct codec *c, size_t n, size_t size);
/* Encodes or decodes those fields in the type's field table that exist at the codec's feature level. */
void c_fields(struct codec *c, const struct object_type *type, void *object);

#define C_ENUM(c, field, type, count)                                                                        \
    ((field) = (type)serialize_bounded_uint((c), (unsigned)(field), (count)))
#define C_STR(c, array) serialize_string((c), (array), sizeof(array))

/* ---- codec/images.c ---- */
void serialize_removed_vms(struct codec *c, struct state *s);

/* ---- codec/object.c ---- */
/* Encodes or decodes all nodes, and the cluster-wide values such as the term, the witness and the options. */
void serialize_cluster_wide_state(struct codec *c, struct state *s);
void serialize_op(struct codec *c, struct op *o);
void serialize_job(struct codec *c, struct job *j);
void serialize_notice(struct codec *c, struct notice *n);
void serialize_cpu_description(struct codec *c, struct processor *p);

#endif
