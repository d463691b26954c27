/*
 * guest_events.c - listens for libvirt's events about watchdogs, panics and reboots, most of which leave no
 * other trace. clusterd starts this program with the agent parameters hypervisor, lock_dir and
 * libvirt_run_dir.
 *
 * It prints a GUEST_FAILURE_LINE if the guest's QEMU keeps running. If the watchdog ends QEMU, it leaves a
 * note from which vm/cause.c names the cause. It exits with 0 when libvirtd closes the connection.
 */
#include <glib.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>

#include "base/ocf.h"
#include "base/virt.h"
#include "common/guest_failure.h"
#include "common/rc.h"
#include "common/libvirt_status.h"
#include "vm/cause.h"

#define CONNECT_MS  1000
#define COALESCE_MS 100 /* a guest can signal thousands of panics a second */

struct unreported {
    unsigned kind, count;
};

static GHashTable *unreported; /* by UUID */
static GHashTable *dumping;    /* the UUIDs of the guests whose watchdog has begun a core dump */
static GHashTable *rebooted;   /* the UUIDs of the guests whose reboot is unreported */
static int print_timer;

static void print_events(int timer, void *unused)
{
    GHashTableIter iter;
    gpointer uuid, value;

    (void)unused;
    g_hash_table_iter_init(&iter, unreported);
    while (g_hash_table_iter_next(&iter, &uuid, &value)) {
        const struct unreported *u = value;

        printf(GUEST_FAILURE_LINE "\n", (const char *)uuid, u->kind, u->count);
        g_hash_table_iter_remove(&iter);
    }
    g_hash_table_iter_init(&iter, rebooted);
    while (g_hash_table_iter_next(&iter, &uuid, NULL)) {
        printf(GUEST_REBOOT_PREFIX "%s\n", (const char *)uuid);
        g_hash_table_iter_remove(&iter);
    }
    (void)fflush(stdout);
    virEventUpdateTimeout(timer, -1);
}

/* Call it before an event is added. */
static void schedule_printing(void)
{
    if (g_hash_table_size(unreported) + g_hash_table_size(rebooted) == 0) {
        virEventUpdateTimeout(print_timer, COALESCE_MS);
    }
}

static void add_failure(const char *uuid, enum guest_failure kind)
{
    struct unreported *u = g_hash_table_lookup(unreported, uuid);

    schedule_printing();
    if (u == NULL) {
        u = g_new0(struct unreported, 1);
        (void)g_hash_table_insert(unreported, g_strdup(uuid), u);
    }
    u->kind = kind;
    u->count += kind != GUEST_WATCHDOG_DUMPED; /* that failure was counted when the dump began */
}

/* QEMU only pauses for the action 'dump'. libvirt cannot dump a VM that it is migrating or saving. */
static void handle_watchdog_pause(virDomainPtr dom, const char *uuid)
{
    CLEANUP(buf_fini) struct buf file = BUF_INIT;
    const char *status = virt_read_status_file(virDomainGetName(dom), &file);
    bool dumps = strstr(status, " action='dump'") != NULL &&
                 !libvirt_status_has_job(status, "migration in") &&
                 !libvirt_status_has_job(status, "migration out") && !libvirt_status_has_job(status, "save");

    if (dumps) {
        (void)g_hash_table_add(dumping, g_strdup(uuid));
    }
    add_failure(uuid, dumps ? GUEST_WATCHDOG_DUMP : GUEST_WATCHDOG_PAUSE);
}

static void on_watchdog(virConnectPtr conn, virDomainPtr dom, int action, void *unused)
{
    char uuid[VIR_UUID_STRING_BUFLEN] = "";

    (void)conn, (void)unused;
    (void)virDomainGetUUIDString(dom, uuid);
    switch (action) {
    case VIR_DOMAIN_EVENT_WATCHDOG_PAUSE:
        handle_watchdog_pause(dom, uuid);
        break;
    case VIR_DOMAIN_EVENT_WATCHDOG_POWEROFF:
        cause_note_watchdog(ocf_get("lock_dir"), uuid, CAUSE_CRASHED);
        break;
    case VIR_DOMAIN_EVENT_WATCHDOG_SHUTDOWN:
        cause_note_watchdog(ocf_get("lock_dir"), uuid, CAUSE_SHUTDOWN);
        add_failure(uuid, GUEST_WATCHDOG_SHUTDOWN);
        break;
    case VIR_DOMAIN_EVENT_WATCHDOG_RESET:
        add_failure(uuid, GUEST_WATCHDOG_RESET);
        break;
    case VIR_DOMAIN_EVENT_WATCHDOG_INJECTNMI:
        add_failure(uuid, GUEST_WATCHDOG_NMI);
        break;
    default:
        add_failure(uuid, GUEST_WATCHDOG_NONE);
    }
}

/* With the other <on_crash> actions, libvirt or the cluster stops QEMU immediately. */
static void handle_panic(virDomainPtr dom, const char *uuid)
{
    CLEANUP(buf_fini) struct buf file = BUF_INIT;
    const char *status = virt_read_status_file(virDomainGetName(dom), &file);

    if (strstr(status, "<on_crash>restart<") != NULL) {
        add_failure(uuid, GUEST_PANIC_RESTART);
    } else if (strstr(status, "<on_crash>coredump-") != NULL) {
        add_failure(uuid, GUEST_PANIC_DUMP);
    }
}

static int on_lifecycle(virConnectPtr conn, virDomainPtr dom, int event, int detail, void *unused)
{
    char uuid[VIR_UUID_STRING_BUFLEN] = "";

    (void)conn, (void)unused;
    (void)virDomainGetUUIDString(dom, uuid);
    if (event == VIR_DOMAIN_EVENT_CRASHED && detail == VIR_DOMAIN_EVENT_CRASHED_CRASHLOADED) {
        add_failure(uuid, GUEST_PANIC_KDUMP);
    } else if (event == VIR_DOMAIN_EVENT_CRASHED) {
        handle_panic(dom, uuid);
    } else if (event == VIR_DOMAIN_EVENT_RESUMED && g_hash_table_remove(dumping, uuid)) {
        add_failure(uuid, GUEST_WATCHDOG_DUMPED);
    } else if (event == VIR_DOMAIN_EVENT_STOPPED) {
        (void)g_hash_table_remove(dumping, uuid);
    }
    return 0;
}

static void on_reboot(virConnectPtr conn, virDomainPtr dom, void *unused)
{
    char uuid[VIR_UUID_STRING_BUFLEN] = "";

    (void)conn, (void)unused;
    (void)virDomainGetUUIDString(dom, uuid);
    schedule_printing();
    (void)g_hash_table_add(rebooted, g_strdup(uuid));
}

static bool subscribe(virConnectPtr conn, int event_id, void (*callback)(void))
{
    return virConnectDomainEventRegisterAny(conn, NULL, event_id, VIR_DOMAIN_EVENT_CALLBACK(callback), NULL,
                                            NULL) >= 0;
}

static bool listen_until_disconnected(virConnectPtr conn)
{
    if (!subscribe(conn, VIR_DOMAIN_EVENT_ID_WATCHDOG, (void (*)(void))on_watchdog) ||
        !subscribe(conn, VIR_DOMAIN_EVENT_ID_REBOOT, (void (*)(void))on_reboot) ||
        !subscribe(conn, VIR_DOMAIN_EVENT_ID_LIFECYCLE, (void (*)(void))on_lifecycle)) {
        return false;
    }
    print_timer = virEventAddTimeout(-1, print_events, NULL, NULL);
    while (virConnectIsAlive(conn) == 1) {
        if (print_timer < 0 || virEventRunDefaultImpl() < 0) {
            return false;
        }
    }
    print_events(print_timer, NULL);
    return true;
}

int main(void)
{
    AUTO_CONNECTION virConnectPtr conn = NULL;
    bool has_event_loop = virEventRegisterDefaultImpl() == 0;

    (void)prctl(PR_SET_PDEATHSIG, SIGKILL);
    unreported = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    dumping = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    rebooted = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    while (has_event_loop && virt_open(ocf_get("hypervisor"), true, &conn, NULL) != RC_OK) {
        g_usleep(CONNECT_MS * G_TIME_SPAN_MILLISECOND);
    }
    if (!has_event_loop || !listen_until_disconnected(conn)) {
        (void)fprintf(stderr, "%s\n", virt_why());
        return 1;
    }
    return 0;
}
