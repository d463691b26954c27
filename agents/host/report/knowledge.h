/* knowledge.h - what this host has stored: the cluster's state, the audit trail, and the secrets to mask. */
#ifndef CLUSTERD_AGENTS_HOST_REPORT_KNOWLEDGE_H
#define CLUSTERD_AGENTS_HOST_REPORT_KNOWLEDGE_H

#include "common/err.h"
#include "host/report/mask.h"

struct knowledge {
    struct mask *mask;
    struct json_object *settings; /* state_dir and log_file from clusterd.conf, if they are set */
    /* The document of clusterd/dump.h, or NULL. The secrets are removed from its domain XML. */
    struct json_object *dump;
    struct err err;        /* why the journal could not be read; the mask then lacks the cluster's secrets */
    struct err events_err; /* why the audit trail could not be read */
};

/* Reads a copy of the journal, so it needs neither the daemon nor quorum. */
void knowledge_init(struct knowledge *k, bool with_events);
void knowledge_fini(struct knowledge *k);

#endif
