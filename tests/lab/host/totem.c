/* lab-totem NODES - prints the corosync settings that `cluster setup` derives for that many hosts on one LAN.
 */
#include <stdio.h>
#include <stdlib.h>

#include "cli/validate/totem.h"

int main(int argc, char **argv)
{
    const struct totem_network lan = {.round_trip_us = 200};
    struct buf text = BUF_INIT;
    struct totem totem;
    bool written;

    if (argc != 2) {
        (void)fputs("usage: lab-totem NODES\n", stderr);
        return 2;
    }
    totem = totem_derive_settings((unsigned)strtoul(argv[1], NULL, 10), 1, &lan);
    totem_write_settings(&totem, 1, &text);
    written = !text.failed && fwrite(text.data, 1, text.len, stdout) == text.len;
    buf_fini(&text);
    return written ? 0 : 1;
}
