/* wiring.h - what a host's routes show about its cables. */
#ifndef CLUSTERD_COMMON_WIRING_H
#define CLUSTERD_COMMON_WIRING_H

enum route_sharing {
    ROUTE_UNKNOWN,
    ROUTE_SHARED,  /* the routes have a port in common */
    ROUTE_SEPARATE /* they have none, although their cables might still lead to one switch */
};

struct wiring {
    enum route_sharing links;   /* of corosync, among each other; a single link is ROUTE_SHARED */
    enum route_sharing witness; /* with any of these links */
    bool bonded;                /* a link has several connected cables */
};

#endif
