/*
 * validate.h - asks hosts all that a validation needs, and judges it.
 *
 * `validate` does all of it at once; `cluster setup` and `cluster join` decide something between the steps:
 *
 *     validate_inspect()   what each host says of itself
 *     validate_probe()     what they reach of each other
 *     validate_judge()     from here on v->findings
 */
#ifndef CLI_VALIDATE_H
#define CLI_VALIDATE_H

#include "cli.h"
#include "judge.h"

struct validation {
    struct inspection in;
    struct findings findings;
    char here[256]; /* this host's name */
};

/* The hosts as an operator names them (borrowed until validate_fini()); this one may be among them by its
 * name. None: the nodes of this host's cluster, or this host alone. */
void validate_inspect(struct cli *c, struct validation *v, char *const *host, unsigned hosts);
/* The same for this node and a host that joins its cluster. */
void validate_inspect_join(struct cli *c, struct validation *v, char *const host[2]);
/* Asks nodes over SSH that did not answer through clusterd. For `cluster setup`, which starts clusterd. */
void validate_inspect_silent(struct validation *v);
void validate_probe(struct cli *c, struct validation *v);
/* … of which this is what clusterd has to say. */
void validate_cluster(struct cli *c, struct validation *v);
void validate_judge(struct validation *v);
void validate_fini(struct validation *v);

#endif
