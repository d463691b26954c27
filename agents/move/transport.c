#include "move/transport.h"

#include <stdlib.h>
#include <string.h>

#include "common/rc.h"
#include "base/virt.h"

#define MIB            (1024ull * 1024)
#define SLOW_LINK_RATE (40 * MIB)   /* bytes per second; about what one CPU can compress */
#define WORTH_MS       5000         /* restart with compression only if more time than this is left */
#define LARGE          (4096 * MIB) /* with less VM memory than this, parallel streams are slower */

static const char *const transport_words[] = {
#define X(name, word) word,
    TRANSPORTS(X)
#undef X
};

enum transport transport_parse_migration_method(const char *word)
{
    int i = 0;

    while (i < TRANSPORT_COUNT && strcmp(transport_words[i], word) != 0) {
        i++;
    }
    return (enum transport)i;
}

bool transport_link_is_slow(uint64_t link_rate)
{
    return link_rate < SLOW_LINK_RATE;
}

bool transport_should_compress(const struct compression_facts *f)
{
    uint64_t empty = f->memory > f->data ? f->memory - f->data : 0;
    /* Compression saves about half of the remaining time. But the copy starts over, and QEMU's compression
     * threads take as long for an empty page as for any other. */
    uint64_t cost_ms = f->spent_ms + empty * 1000 / SLOW_LINK_RATE;

    return transport_link_is_slow(f->link_rate) && f->left_ms > WORTH_MS && f->left_ms / 2 > cost_ms;
}

enum transport transport_choose_single_or_parallel(const struct transport_facts *f)
{
    return f->tls && f->memory >= LARGE && !f->post_copy ? TRANSPORT_PARALLEL : TRANSPORT_SINGLE;
}

/* ---- RDMA ---- */

/* Returns true if libvirt lists a network adapter with the RDMA feature on this connection's host. */
static bool host_has_rdma_adapter(virConnectPtr conn)
{
    virNodeDevicePtr *devices = NULL;
    int n = virConnectListAllNodeDevices(conn, &devices, VIR_CONNECT_LIST_NODE_DEVICES_CAP_NET);
    bool has = false;

    for (int i = 0; i < n; i++) {
        AUTO_FREE char *xml = has ? NULL : virNodeDeviceGetXMLDesc(devices[i], 0);

        has = has || (xml != NULL && strstr(xml, "<feature name='rdma'/>") != NULL);
        (void)virNodeDeviceFree(devices[i]);
    }
    free(devices);
    return has;
}

int transport_check_rdma_usable(virDomainPtr dom, const char *target_uri, struct err *e)
{
    virConnectPtr conn = NULL;
    AUTO_FREE char *xml = NULL;
    bool limited;

    if (!host_has_rdma_adapter(virDomainGetConnect(dom))) {
        return err_set(e, RC_REFUSED, "the source node has no RDMA-capable network adapter");
    }
    if (virt_open(target_uri, true, &conn, e) != RC_OK) {
        return RC_UNREACHABLE;
    }
    limited = host_has_rdma_adapter(conn);
    (void)virConnectClose(conn);
    if (!limited) {
        return err_set(e, RC_REFUSED, "the target node has no RDMA-capable network adapter");
    }
    xml = virDomainGetXMLDesc(dom, 0);
    limited = xml != NULL && strstr(xml, "<hard_limit") != NULL;
    if (!limited) {
        (void)err_set(
            e, RC_REFUSED,
            "RDMA locks the VM's memory and requires a memory hard limit, but the domain XML has none");
        err_hint(e, "add <memtune><hard_limit> to the domain XML: clusterctl vm edit VM");
        return RC_REFUSED;
    }
    return RC_OK;
}
