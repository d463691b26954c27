/* consoles.h - finds the devices in a domain XML that `vm screen` and `vm console` connect to. */
#ifndef CLUSTERD_DOMAIN_CONSOLES_H
#define CLUSTERD_DOMAIN_CONSOLES_H

struct domain_consoles {
    int vnc_display; /* the index of the first VNC display among the <graphics> elements, or -1 */
    bool has_serial; /* the first <console> or the first <serial> has the type pty */
};

/* An XML that cannot be parsed has no consoles. */
struct domain_consoles domain_find_consoles(const char *xml);

#endif
