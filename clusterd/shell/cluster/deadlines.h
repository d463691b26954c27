/* deadlines.h - the deadlines that the state waits for: the coordinator measures them, and proposes what is
 * due. */
#ifndef CLUSTERD_SHELL_DEADLINES_H
#define CLUSTERD_SHELL_DEADLINES_H

#include "shell/consensus/digest.h"

struct deadlines {
    struct base *base;
    struct replica *replica;
    struct presence *presence;
    struct lease *lease;
    struct driver *driver;
    struct digest *digest;
    struct watched { /* W2: measured from its first sight in this term */
        enum deadline_kind kind;
        uint64_t id, n;
        uint64_t due_ms;
        bool put_off; /* it was: this daemon had hung */
    } * watched;      /* owned; sorted */
    unsigned watches;
    struct retried { /* a volume on a node that was started again: each further time comes later */
        uint64_t id, at_ms;
        unsigned times;
    } * retried; /* owned */
    unsigned retries;
    uint64_t index, term; /* of the state that they were collected from */
    uint64_t term_ms;     /* … since when this node measures in that term */
};

void deadlines_fini(struct deadlines *dl);
/* True when something was proposed. */
bool deadlines_consider(struct deadlines *dl);
/* That node says that the volume's storage is there now: its start is due. */
void deadlines_storage(struct deadlines *dl, uint32_t node, const char *volume);
uint64_t deadlines_next_ms(const struct deadlines *dl);

#endif
