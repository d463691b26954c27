/*
 * qemu.h - the QEMU processes of this host as /proc shows them: the half of C3 that does not need libvirt.
 *
 * A QEMU of a VM is a process whose arguments have "-uuid UUID", or what is left of one that may still write
 * (C4): that may also be the emulator of the VM's TPM, which ends after it (tpm.h).
 */
#ifndef CLUSTERD_AGENTS_QEMU_H
#define CLUSTERD_AGENTS_QEMU_H

#include <stddef.h>
#include <sys/types.h>
#include <time.h>

#define QEMU_UUID_SIZE 37

struct qemu {
    pid_t pid;
    char uuid[QEMU_UUID_SIZE]; /* lower case */
    char name[256];            /* of -name guest=…; "" when there is none */
    bool exits;                /* no guest runs in it any more, but it may hang in its last writes */
    bool emulates_tpm;         /* it is the emulator of its TPM: only seen where there is no QEMU of it */
};

/* RC_IO in a sentence for the operator. */
#define QEMU_BLIND "/proc is not fully readable (a QEMU process may be stuck while exiting)"
/* The last message of an incoming QEMU whose migration stream was cut off or invalid. */
#define QEMU_LOAD_FAILED "load of migration failed"

/* All QEMUs with a UUID. *out is the caller's to free. Returns their number, or RC_IO, RC_NO_MEMORY. */
int qemu_scan(struct qemu **out);
/*
 * The same for the QEMUs of one VM (uuid NULL: of all), by a /proc at path. RC_IO also when there is a
 * process of which nothing tells whose QEMU it is, unless that VM's own was found.
 */
int qemu_scan_in(const char *path, const char *uuid, struct qemu **out);
/* Names the VM that this program is about, so that its running QEMU is found without reading all processes.
 */
void qemu_set_likely_name(const char *name);
/* The QEMU of that VM: 1 and *out, 0 when there is none, or RC_IO, RC_NO_MEMORY. */
int qemu_get(const char *uuid, struct qemu *out);
/* Its pid, 0 when there is none, or RC_IO, RC_NO_MEMORY. */
int qemu_find(const char *uuid);
struct stat;
/* 1 the process has that very file open, 0 it has not or has gone. */
int qemu_has_open(pid_t pid, const struct stat *file);
/* Whether the process does not have the file open, and keeps running. QEMU closes its disks just before it
 * exits, so the answer true takes two seconds. */
bool qemu_runs_without_file(pid_t pid, const struct stat *file);
/* The QEMU of this host that has the file open: 1 and *out, 0: none, or RC_IO, RC_NO_MEMORY. */
int qemu_with_file(const char *path, struct qemu *out);
/* When a process began, in seconds since 1970; 0 when that is not known. */
time_t qemu_began(pid_t pid);
/* The memory that a process has in use, in bytes, what is swapped out or in huge pages included; 0 when that
 * is not known. */
unsigned long long qemu_memory(pid_t pid);
/* As whom a process acts on files. RC_OK, or RC_IO: it has gone. */
int qemu_user(pid_t pid, uid_t *uid, gid_t *gid);
/* Waits until no QEMU of that VM is left, at most `ms`. Returns 0, the pid that is still there, or a negative
 * code. */
int qemu_wait_end(const char *uuid, long ms);
/* A pidfd of the VM's QEMU (its pid in *pid), -1 when it has gone, or the scan's code (below -1). */
int qemu_open(const char *uuid, pid_t *pid);
/* Signals the process of qemu_open(). Returns false, with errno, only if it exists and was not signalled. */
bool qemu_signal_opened(int pidfd, int sig);
/* Sends a signal to the QEMU of that VM if there is one; never to a process that only got its number. */
void qemu_signal(const char *uuid, int sig);

/* The option by which the emulator of a VM's TPM is known: "PREFIXuuid …". */
#define QEMU_TPM_LOG "fd=4,prefix="

/* True for 36 characters of a UUID; copies it in lower case. */
bool qemu_uuid(const char *s, char out[QEMU_UUID_SIZE]);
/* True for a link of /proc/PID/fd that leads to the pid file that libvirt has a QEMU hold; copies the
 * domain's name. */
bool qemu_pidfile(const char *link, char *name, size_t size);
/* Parses the arguments (as in /proc/PID/cmdline). True when they are a QEMU's of some VM; fills uuid and
 * name. */
bool qemu_parse(const char *args, size_t len, struct qemu *q);

/*
 * ---- what is left of a VM that is gone: the log that libvirt kept of it ----
 *
 * libvirt forgets a transient domain with its QEMU. vm/cause.h says why it has ended.
 */

#define QEMU_LOG_DIR "/var/log/libvirt/qemu"
#define ENDING_TAIL  65536 /* from a life's end to its beginning, where all of QEMU's arguments stand */

/* The last lines of the log of a domain and when it was written last, in seconds. False when there is none.
 */
bool ending_tail(const char *name, char *out, size_t size, time_t *when);
/* When the life began whose end the log tells, in seconds; 0 when it does not say. */
time_t ending_life_began(const char *log);
/* The UUID of the life whose end the log tells, in lower case; false when it does not say. */
bool ending_uuid(const char *log, char uuid[QEMU_UUID_SIZE]);
/*
 * The UUID of the last life on this host of the domain of that name: by what libvirt keeps of it while it
 * knows it, else by its logs, of which the newest need not go back to the life's beginning. They are looked
 * for under root, that of its QEMU.
 */
bool ending_whose(const char *root, const char *name, char uuid[QEMU_UUID_SIZE]);
/* Whether the life whose end the log tells ended for that reason by libvirt's word: "saved", "migrated". */
bool ending_reason_is(const char *log, const char *reason);
/* The same for the last life on this host of the domain of that name, if its log was written since then. */
bool ending_was(const char *name, const char *reason, time_t since);
/*
 * Whether the last agent's note on the VM, of the time noted, is of a stop that explains its end: in the life
 * that began then, and not long ago. One that was called off, as S2's when the quorum is back, does not
 * explain that the guest's owner shuts it down another day.
 */
bool ending_was_ordered(const char *note, time_t noted, time_t began, time_t ended);
/* When this host has booted: a VM that no agent of ours was at work on has lived since then, if at all. */
time_t ending_boot_time(void);

#endif
