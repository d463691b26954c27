#include "core/node/certificate.h"

#include <string.h>

void certificate_revoke(struct state *s, const struct node *n)
{
    char *all = s->revoked;
    size_t more = strlen(n->serials) + 1, drop = 0;

    /* The list of revoked serial numbers is full: drop the oldest, whose certificates have expired by now. */
    while (strlen(all + drop) + more >= sizeof s->revoked) {
        drop += strcspn(all + drop, " ");
        drop += strspn(all + drop, " ");
    }
    memmove(all, all + drop, strlen(all + drop) + 1);
    if (n->serials[0] != '\0') {
        text_format(all + strlen(all), sizeof s->revoked - strlen(all), "%s%s", all[0] != '\0' ? " " : "",
                    n->serials);
    }
}

int apply_node_certificate(struct apply *a)
{
    const struct event *e = a->e;
    struct node *n = state_node(a->s, e->node);
    const char *serials = event_get(e, "serials");

    serials = serials != NULL ? serials : "";
    if (n == NULL || e->node != e->origin) {
        return reject(
            a, RC_REFUSED,
            "a report about the certificates of node %u is ignored, because it did not come from that node",
            e->node);
    }
    if (strlen(serials) >= sizeof n->serials || serials[strspn(serials, "0123456789abcdef ")] != '\0') {
        return reject(a, RC_BAD_INPUT, "node '%s' reported an invalid certificate serial number", n->name);
    }
    if (serials[0] != '\0' && strcmp(n->serials, serials) != 0) { /* revoke the replaced certificates */
        certificate_revoke(a->s, n);
        text_copy(n->serials, sizeof n->serials, serials);
    }
    text_copy(n->certificate, sizeof n->certificate, e->text != NULL ? e->text : "");
    n->no_tls = event_get(e, "tls") != NULL;
    return 0;
}
