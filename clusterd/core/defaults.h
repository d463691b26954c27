/*
 * defaults.h - how the options' built-in values of DEFAULTS_LEVEL replace the earlier ones (K1).
 *
 * Every journal begins with the earlier values, so that old journals replay as they did. A new cluster gets
 * the built-in values with its first feature level. An upgraded cluster might rely on an earlier value, and
 * has no record of whether an operator chose it. There, the new level only announces the change. A day
 * later, EV_DEFAULTS changes the options that nobody has set since.
 */
#ifndef CLUSTERD_CORE_DEFAULTS_H
#define CLUSTERD_CORE_DEFAULTS_H

#include "core/apply/apply.h"
#include "core/decide/decide.h"

/* Gives a state at feature level 1 the values that such a state has always had. */
void defaults_init_first_level(struct options *o);
/* Must be called when the feature level has risen from `old_level`. */
void defaults_handle_level_raise(struct apply *a, unsigned old_level);
/* Records that an operator has set the option. */
void defaults_note_explicit(struct state *s, const char *key);

/* Writes the value that each option has in this cluster unless an operator sets it. */
void defaults_of_cluster(const struct state *s, struct options *out);
/* Whether releases before DEFAULTS_LEVEL have another default for the option. */
bool defaults_differ_by_level(const char *key);
bool defaults_will_change_option(const struct state *s, enum option_id id);
/* Whether any option will change. */
bool defaults_are_announced(const struct state *s);
/* Write the options that will change as "KEY=VALUE KEY=VALUE", with their new or their present values. */
void defaults_list_new_values(const struct state *s, char out[TEXT_SIZE]);
void defaults_list_old_values(const struct state *s, char out[TEXT_SIZE]);

void defaults_list_deadlines(const struct state *s, void (*cb)(void *ctx, const struct deadline *d),
                             void *ctx);
void decide_new_defaults(struct decide *d);
int apply_new_defaults(struct apply *a);

#endif
