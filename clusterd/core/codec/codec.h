/*
 * codec.h - the state's parts as bytes. One table or function a structure serves both directions, so that
 * writing and reading cannot drift apart. For codec/state.c, which puts them together.
 */
#ifndef CLUSTERD_CORE_CODEC_H
#define CLUSTERD_CORE_CODEC_H

#include "core/objects/field.h"
#include "core/state_edit.h"

/* Writes when w is set, else reads. */
struct codec {
    struct buf *w;
    struct rd *r;
    unsigned level;
    bool digests;
};

/* ---- codec/field.c ---- */
void c_u64(struct codec *c, uint64_t *v);
void c_i64(struct codec *c, int64_t *v);
void c_u32(struct codec *c, uint32_t *v);
void c_bool(struct codec *c, bool *v);
/* A number below count; another one is damage. */
unsigned c_range(struct codec *c, unsigned v, unsigned count);
void c_str(struct codec *c, char *s, size_t size);
/* A text of any length up to max; read, it is allocated. */
void c_dup(struct codec *c, char **s, size_t max);
void c_node_id(struct codec *c, uint32_t *id);
/* One that the level does not have yet keeps its default. */
void c_option(struct codec *c, uint32_t *v, unsigned level);
/* Makes room for what is about to be read. */
void *c_alloc(struct codec *c, size_t n, size_t size);
/* An object by its table: the fields that the level has. */
void c_fields(struct codec *c, const struct object_type *type, void *object);

#define C_ENUM(c, field, type, count) ((field) = (type)c_range((c), (unsigned)(field), (count)))
#define C_STR(c, array)               c_str((c), (array), sizeof(array))

/* ---- codec/images.c ---- */
void c_removed(struct codec *c, struct state *s);

/* ---- codec/object.c ---- */
/* What there is once: term and index, the witness, the options; and all nodes. */
void c_head(struct codec *c, struct state *s);
void c_op(struct codec *c, struct op *o);
void c_job(struct codec *c, struct job *j);
void c_notice(struct codec *c, struct notice *n);
void c_processor(struct codec *c, struct processor *p);

#endif
