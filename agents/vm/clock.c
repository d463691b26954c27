#include "vm/clock.h"

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/ocf.h"

#define CHANNEL  "name='org.qemu.guest_agent.0' state='connected'"
#define ANSWER_S 2 /* for each of its two answers; the VM's next job waits for them */

static bool has_agent(virDomainPtr dom)
{
    char *xml = virDomainGetXMLDesc(dom, 0);
    bool has = xml != NULL && strstr(xml, CHANNEL) != NULL;

    free(xml);
    return has;
}

/* How far the guest is behind this host. False: its agent does not answer. */
static bool ask(virDomainPtr dom, double *behind_s)
{
    struct timespec now;
    long long s = 0;
    unsigned ns = 0;

    if (virDomainGetTime(dom, &s, &ns, 0) < 0) {
        return false;
    }
    (void)clock_gettime(CLOCK_REALTIME, &now);
    *behind_s = (double)(now.tv_sec - s) + ((double)now.tv_nsec - (double)ns) / 1e9;
    return true;
}

void clock_set(virDomainPtr dom)
{
    double behind_s;

    if (!has_agent(dom) || virDomainAgentSetResponseTimeout(dom, ANSWER_S, 0) < 0) {
        return;
    }
    if (ask(dom, &behind_s) && virDomainSetTime(dom, 0, 0, VIR_DOMAIN_TIME_SYNC) == 0) {
        (void)ocf_fail(OCF_SUCCESS, "its guest's clock was %.1f s behind, and is set", behind_s);
    }
    /* This is libvirt's initial value. Its "DEFAULT" means 5 s, which is too short for a freeze. */
    (void)virDomainAgentSetResponseTimeout(dom, VIR_DOMAIN_AGENT_RESPONSE_TIMEOUT_BLOCK, 0);
}
