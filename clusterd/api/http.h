/* http.h - serves HTTPS with libmicrohttpd, in one thread for each connection. */
#ifndef CLUSTERD_API_HTTP_H
#define CLUSTERD_API_HTTP_H

#include "common/err.h"

/* The server runs until the process exits. */
int http_start(struct err *err);

#endif
