#include "vm/clock.h"

#include <glib.h>
#include <libvirt/libvirt-qemu.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/virt.h"
#include "common/json.h"
#include "common/json_access.h"

#define ANSWER_S     2 /* for each of the guest agent's answers; the VM's next job waits for them */
#define TOLERANCE_S  1.0
#define DELIBERATE_S 60 /* a smaller offset from the host's clock counts as drift */
#define OFFSET_MAX_S 10000000000LL
#define SAMPLE_S     1
#define OFFSET_URI   "https://clusterd.invalid/xml/clock/1" /* an XML namespace, never fetched */

#define NOT_CHECKED "the guest clock was not corrected and may be behind, because "

bool clock_is_settable(virDomainPtr dom)
{
    AUTO_FREE char *xml = virDomainGetXMLDesc(dom, 0);

    return xml != NULL && strstr(xml, GUEST_AGENT_CONNECTED) != NULL;
}

static double host_time_s(void)
{
    return (double)g_get_real_time() / G_USEC_PER_SEC;
}

/* ---- a deliberate offset ---- */

/* The note is in the domain's metadata, which moves with a migration or a saved state. */
static long long noted_offset_s(virDomainPtr dom)
{
    AUTO_FREE char *note =
        virDomainGetMetadata(dom, VIR_DOMAIN_METADATA_ELEMENT, OFFSET_URI, VIR_DOMAIN_AFFECT_LIVE);
    const char *text = note != NULL ? strchr(note, '>') : NULL;
    const long long offset_s = text != NULL ? strtoll(text + 1, NULL, 10) : 0;

    return offset_s > -OFFSET_MAX_S && offset_s < OFFSET_MAX_S ? offset_s : 0;
}

void clock_note_offset(virDomainPtr dom)
{
    /* Unlike virDomainGetTime(), a raw command takes a timeout. */
    AUTO_FREE char *reply = virDomainQemuAgentCommand(dom, "{\"execute\":\"guest-get-time\"}", SAMPLE_S, 0);
    AUTO_JSON struct json_object *parsed = reply != NULL ? json_tokener_parse(reply) : NULL;
    const int64_t guest_ns = json_object_get_int64(get_json(parsed, "return"));
    const double exact_s = (double)guest_ns / 1e9 - host_time_s();
    const long long offset_s =
        fabs(exact_s) < DELIBERATE_S ? 0 : (long long)(exact_s + (exact_s < 0 ? -0.5 : 0.5));
    char note[64];

    if (guest_ns <= 0 || llabs(offset_s - noted_offset_s(dom)) <= SAMPLE_S) {
        return;
    }
    (void)snprintf(note, sizeof note, "<offset>%lld</offset>", offset_s);
    (void)virDomainSetMetadata(dom, VIR_DOMAIN_METADATA_ELEMENT, note, "clusterd-clock", OFFSET_URI,
                               VIR_DOMAIN_AFFECT_LIVE);
}

/* ---- the correction ---- */

/* Gets how far the guest is at least behind this host's time plus `offset_s`; negative if it is ahead. The
 * duration of the request does not count. Returns false if the guest agent does not answer. */
static bool read_lag(virDomainPtr dom, long long offset_s, double *lag_s)
{
    double asked = host_time_s(), answered, guest;
    long long s = 0;
    unsigned ns = 0;

    if (virDomainGetTime(dom, &s, &ns, 0) < 0) {
        return false;
    }
    answered = host_time_s();
    guest = (double)(s - offset_s) + (double)ns / 1e9;
    *lag_s = 0;
    if (guest < asked) {
        *lag_s = asked - guest;
    } else if (guest > answered) {
        *lag_s = answered - guest;
    }
    return true;
}

static const char *direction(double lag_s)
{
    return lag_s < 0 ? "ahead" : "behind";
}

/* The time is passed explicitly: without it, a Linux agent needs hwclock, and a Windows agent only starts the
 * time service. The agent's reply proves nothing, because it also fails if only hwclock is missing. */
static void set_and_verify(virDomainPtr dom, char *outcome, size_t size)
{
    const long long offset_s = noted_offset_s(dom);
    char refusal[200] = "";
    struct timespec now;
    double before, after;

    if (!read_lag(dom, offset_s, &before)) {
        (void)snprintf(outcome, size, NOT_CHECKED "the guest agent did not report the time");
        return;
    }
    /* A pause cannot put a clock ahead, so that offset is newer than the note. */
    if (fabs(before) < TOLERANCE_S || before <= -DELIBERATE_S) {
        return;
    }
    (void)clock_gettime(CLOCK_REALTIME, &now);
    if (virDomainSetTime(dom, now.tv_sec + offset_s, (unsigned)now.tv_nsec, 0) < 0) {
        (void)snprintf(refusal, sizeof refusal, ": %s", virt_why());
    }
    if (!read_lag(dom, offset_s, &after)) {
        (void)snprintf(outcome, size,
                       "the guest clock was %.1f s %s, and the guest agent has not confirmed the correction",
                       fabs(before), direction(before));
    } else if (fabs(after) < TOLERANCE_S) {
        (void)snprintf(outcome, size, "corrected the guest clock, which was %.1f s %s%s", fabs(before),
                       direction(before), offset_s != 0 ? ", and kept its offset from the host's time" : "");
    } else {
        (void)snprintf(outcome, size, "the guest clock is still %.1f s %s after an attempt to set it%s",
                       fabs(after), direction(after), refusal);
    }
}

void clock_correct(virDomainPtr dom, char *outcome, size_t size)
{
    outcome[0] = '\0';
    if (!clock_is_settable(dom) || virDomainAgentSetResponseTimeout(dom, ANSWER_S, 0) < 0) {
        (void)snprintf(outcome, size, NOT_CHECKED "no guest agent is running");
        return;
    }
    set_and_verify(dom, outcome, size);
    /* This is libvirt's initial value. Its "DEFAULT" means 5 s, which is too short for a freeze. */
    (void)virDomainAgentSetResponseTimeout(dom, VIR_DOMAIN_AGENT_RESPONSE_TIMEOUT_BLOCK, 0);
}
