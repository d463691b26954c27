/* Fuzzes the source of a network volume, and ceph.conf. Normalizing an accepted source again changes nothing,
 * and no monitor has an empty host name. */
#include "tests/fuzz/fuzz.h"

#include <assert.h>
#include <string.h>

#include "agents/volume/server.h"
#include "common/net_disk.h"
#include "tests/fuzz/fuzz_file.h"

/* What is taken once is taken again, and stays as it is. */
static void read_source(const char *text)
{
    char kept[NET_DISK_SIZE], again[NET_DISK_SIZE], of[NET_DISK_SIZE], url[NET_DISK_SIZE + 8];

    if (net_source_normalize(text, kept) != NULL) {
        return;
    }
    assert(net_source_normalize(kept, again) == NULL && strcmp(kept, again) == 0);
    assert(net_disk_derive_volume_source(kept, of) && net_disk_format_url(kept, url));
}

static void read_conf(const uint8_t *data, size_t size)
{
    char path[64], text[2048], host[256], port[8];
    const char *at = text, *before = NULL;
    int fd = fuzz_file(data, size, path);

    (void)ceph_cluster_id(path, text, sizeof text);
    while (ceph_read_monitor_list(path, text, sizeof text) && at != before &&
           ceph_parse_next_monitor(&at, host, port)) {
        assert(at >= text && at <= text + strlen(text) && host[0] != '\0');
        before = at;
    }
    (void)close(fd);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text = malloc(size + 1);

    if (text == NULL) {
        return 0;
    }
    memcpy(text, data, size);
    text[size] = '\0';
    read_source(text);
    free(text);
    read_conf(data, size);
    return 0;
}
