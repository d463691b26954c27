/* daemon.h - what the parts of lab-libvirtd share. A thread holds big_lock unless it waits for something. */
#ifndef LAB_STANDIN_DAEMON_H
#define LAB_STANDIN_DAEMON_H

#include <glib.h>
#include <libvirt/libvirt.h>
#include <libvirt/virterror.h>

#include "wire.h"

#define STANDIN_DIR  "/run/lab/stand-in" /* shared by all hosts of a lab */
#define RECORDED_DIR STANDIN_DIR "/recorded"

/* The code of a GError is a virErrorNumber. */
#define FAIL(error, code, ...)                                                                               \
    (g_set_error(error, g_quark_from_static_string("libvirt"), code, __VA_ARGS__), false)

struct job {
    int operation; /* a virDomainJobOperation; 0: no job */
    bool aborted;
    guint64 elapsed_ms, sent, remaining, rate, pass;
};

/* Reference counted (g_rc_box), because a thread that waits may outlive the domain. */
struct domain {
    char *xml, *name, *uuid;
    GPtrArray *images; /* paths of its writable disks */
    guint64 memory_kib;
    unsigned id;
    int state, reason; /* as virDomainGetState() returns them */
    int pid, pidfd;
    const char *end_reason; /* for the log, if this daemon has ended QEMU */
    guint64 max_speed_mib, max_downtime_ms;
    struct job job, completed;
};

struct request {
    int fd;
    struct message in, out;
    struct domain *domain;   /* the first argument, for verbs that have one */
    struct domain *incoming; /* it ends if the connection closes before the migration has finished */
    GError **error;
};

extern GMutex big_lock;

/* definition.c */
bool definition_read(struct domain *d, const char *xml, GError **error);
char *definition_get_metadata(const struct domain *d, const char *uri);
void definition_set_metadata(struct domain *d, const char *uri, const char *element, const char *prefix);
char *definition_cpu_features(const char *cpu_xml);

/* domain.c */
extern GHashTable *domains; /* by UUID */
void domains_init(void);
G_GNUC_NORETURN void domains_watch(void);
/* Returns a new reference. An incoming domain is paused and has no locks. */
struct domain *domain_start(const char *xml, bool incoming, GError **error);
void domain_release(struct domain *d);
void domain_save(const struct domain *d);
bool domain_run(struct domain *d, int reason, GError **error);
void domain_pause(struct domain *d, int reason);
void domain_unlock_images(const struct domain *d);
void domain_end(struct domain *d, const char *reason);

/* migration.c */
bool migration_send(struct request *r);
bool migration_prepare(struct request *r);
bool migration_finish(struct request *r);
bool migration_statistics(struct request *r);

#endif
