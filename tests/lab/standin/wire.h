/* wire.h - messages between the stand-in libvirt library and its daemon. A message is a list of strings. */
#ifndef LAB_STANDIN_WIRE_H
#define LAB_STANDIN_WIRE_H

#include <stddef.h>

#define WIRE_SOCKET    "/run/libvirt/stand-in-sock"
#define WIRE_PORT      "16510" /* not libvirt's port, so that real and stand-in hosts refuse each other */
#define WIRE_TIMEOUT_S 30      /* libvirt's keepalive gives up on a silent host after this time */

/* A request is a verb and its arguments. A reply is "0" and values, or a virErrorNumber and a message. */
struct message {
    char *data;
    size_t size;
    size_t read; /* offset of the next string for message_next() */
};

#define AUTO_MESSAGE __attribute__((cleanup(message_clear)))

void message_clear(struct message *m);
void message_add(struct message *m, const char *text);
void message_add_number(struct message *m, unsigned long long number);
/* Returns "" after the last string. */
const char *message_next(struct message *m);
unsigned long long message_next_number(struct message *m);
bool message_has_more(const struct message *m);

bool wire_send(int fd, const struct message *m);
bool wire_receive(int fd, struct message *m);
/* Connects to the daemon that a libvirt URI names. Returns -1 and sets errno on failure. */
int wire_connect(const char *uri);
void wire_set_timeout(int fd);

#endif
