/*
 * conf.h - the settings that belong to one node only: /etc/clusterd/clusterd.conf.
 *
 * conf_text.h describes the syntax. A missing file means the defaults. Cluster-wide options are not here.
 */
#ifndef CLUSTERD_ADAPTERS_CONF_H
#define CLUSTERD_ADAPTERS_CONF_H

#include "common/err.h"

#include <stdint.h>
#include <stdio.h>

#define CONF_TEXT_SIZE 256
#define CONF_WARNINGS  8

struct conf {
    char state_dir[CONF_TEXT_SIZE];       /* clusterd.db, history.db, volumes/ */
    char run_dir[CONF_TEXT_SIZE];         /* lock files, domain XML of the agents */
    char log_level[CONF_TEXT_SIZE];       /* error, warning, notice, info, debug */
    char log_file[CONF_TEXT_SIZE];        /* empty: the system's log, or standard error with -f */
    char hypervisor[CONF_TEXT_SIZE];      /* libvirt URI */
    char migration_uri[CONF_TEXT_SIZE];   /* libvirt URI of a migration's other end, with %s for its name; "":
                                             not set */
    char libvirt_run_dir[CONF_TEXT_SIZE]; /* where libvirt keeps what runs */
    char corosync_conf[CONF_TEXT_SIZE];   /* whose node list is kept in step with the members */
    char agent_dir[CONF_TEXT_SIZE];       /* OCF agents of this provider */
    char fence_dir[CONF_TEXT_SIZE];       /* fence agents */
    uint32_t memory_mib;                  /* that VMs may use; never 0 after conf_load */
    uint32_t hugepages_mib; /* the part of it in reserved huge pages; 0 if the file sets memory_mib */
    uint32_t election_ms, heartbeat_ms, commit_ms; /* the journal's E, H, N; 0: its defaults */
    char watchdog[CONF_TEXT_SIZE];                 /* its device; "": none is used */
    uint32_t watchdog_timeout_ms;                  /* 0: the default of watchdog.c */
    uint32_t watchdog_trusted;                     /* 1: whatever it is, the others rely on it */
    uint32_t replica_port;                         /* 0: REPLICA_PORT */
    uint32_t crash_limit, crash_window_ms;         /* A15; 0: the defaults of crashes.h */
    uint32_t given;                                /* a bit for each key that the file sets */
    char warning[CONF_WARNINGS][400]; /* ambiguous lines, which are accepted because releases accept them */
    unsigned warnings;
};

/* Reads the file (missing_ok: as if it were empty when it does not exist). RC_BAD_INPUT names the file, the
 * line and the known keys. */
int conf_load(struct conf *c, const char *path, int missing_ok, struct err *err);
/* Sets memory_mib and hugepages_mib for a host with this memory. pools: its /sys/kernel/mm/hugepages. */
void conf_default_memory(struct conf *c, uint64_t host_mib, const char *pools);
/* Writes `key=value` for each setting in the file, without quotes. Other programs read this instead of the
 * file. */
void conf_print(const struct conf *c, FILE *out);
/* The log level as syslog's priority. */
int conf_log_priority(const struct conf *c);
/* Writes each key with its default and meaning (clusterd --help). */
void conf_help(FILE *out);

#endif
