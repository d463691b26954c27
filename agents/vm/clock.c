#include "vm/clock.h"

#include <math.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "base/virt.h"

#define ANSWER_S    2 /* for each of the guest agent's answers; the VM's next job waits for them */
#define TOLERANCE_S 1.0

#define NOT_CHECKED "the guest clock was not corrected and may be behind, because "

bool clock_is_settable(virDomainPtr dom)
{
    AUTO_FREE char *xml = virDomainGetXMLDesc(dom, 0);

    return xml != NULL && strstr(xml, GUEST_AGENT_CONNECTED) != NULL;
}

static double host_time_s(void)
{
    struct timespec now;

    (void)clock_gettime(CLOCK_REALTIME, &now);
    return (double)now.tv_sec + (double)now.tv_nsec / 1e9;
}

/* Gets how far the guest is at least behind this host; negative if it is ahead. The duration of the request
 * does not count. Returns false if the guest agent does not answer. */
static bool read_lag(virDomainPtr dom, double *lag_s)
{
    double asked = host_time_s(), answered, guest;
    long long s = 0;
    unsigned ns = 0;

    if (virDomainGetTime(dom, &s, &ns, 0) < 0) {
        return false;
    }
    answered = host_time_s();
    guest = (double)s + (double)ns / 1e9;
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
    char refusal[200] = "";
    struct timespec now;
    double before, after;

    if (!read_lag(dom, &before)) {
        (void)snprintf(outcome, size, NOT_CHECKED "the guest agent did not report the time");
        return;
    }
    if (fabs(before) < TOLERANCE_S) {
        return;
    }
    (void)clock_gettime(CLOCK_REALTIME, &now);
    if (virDomainSetTime(dom, now.tv_sec, (unsigned)now.tv_nsec, 0) < 0) {
        (void)snprintf(refusal, sizeof refusal, ": %s", virt_why());
    }
    if (!read_lag(dom, &after)) {
        (void)snprintf(outcome, size,
                       "the guest clock was %.1f s %s, and the guest agent has not confirmed the correction",
                       fabs(before), direction(before));
    } else if (fabs(after) < TOLERANCE_S) {
        (void)snprintf(outcome, size, "corrected the guest clock, which was %.1f s %s", fabs(before),
                       direction(before));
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
