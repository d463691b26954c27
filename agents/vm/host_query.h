/* host_query.h - the checks that the table in host_checks.c refers to. */
#ifndef CLUSTERD_AGENTS_HOST_QUERY_H
#define CLUSTERD_AGENTS_HOST_QUERY_H

#include "base/virt.h"
#include "domain/xml_read.h"
#include "vm/host_checks.h"

/* One element or attribute of a definition that is being checked. */
struct host_query {
    const struct domain *d;
    const xmlNode *element; /* the element, or the one that has the attribute */
    const char *value;      /* its text */
    const char *what;       /* from the table */
    const char *argument;   /* from the table */
    const char *root;
    virConnectPtr conn;
    char *why; /* HOST_CHECK_SIZE bytes; a check that fails writes to it */
    int rc;    /* a check whose result is unknown sets this and e */
    struct err *e;
};

typedef void host_check_fn(struct host_query *q);

/* Fails the check with the message "WHAT 'VALUE' " and this text. */
void host_query_fail(struct host_query *q, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Returns a read-only connection, which q owns, or NULL after setting q->rc. */
virConnectPtr host_query_connect(struct host_query *q);
bool host_query_path_exists(const struct host_query *q, const char *path);

/* ---- check_libvirt.c ---- */
host_check_fn check_network_is_usable, check_portgroup_exists, check_filter_exists, check_secret_exists,
    check_secret_has_value, check_security_model_is_active;

/* ---- check_domains.c ---- */
host_check_fn check_no_conflicting_domain, check_vsock_address_is_free;

/* ---- check_system.c ---- */
/* `argument`, unless it is NULL, is a prefix of the path. */
host_check_fn check_path_exists;
/* `argument` is a glob pattern. `what` is the whole message. */
host_check_fn check_host_provides;
/* `argument` lists the paths below the element at which its address may be, separated by spaces. */
host_check_fn check_port_is_free;
host_check_fn check_parent_exists, check_socket_in_address_exists, check_qemu_option_paths,
    check_usb_address_exists, check_address_is_local, check_netdev_exists, check_netdev_name_is_free,
    check_owner_exists;

#endif
