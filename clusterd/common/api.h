/* api.h - what clusterd, clusterctl and the HTTPS server clusterd-api agree on. */
#ifndef CLUSTERD_COMMON_API_H
#define CLUSTERD_COMMON_API_H

#define API_PORT 5415

/* `clusterd-api certificate` writes these files, and clusterd removes them when the API is turned off. */
#define API_RUN_DIR     "/run/clusterd/api"
#define API_SERVER_FILE API_RUN_DIR "/server.pem" /* the certificate and its key */
#define API_CA_FILE     API_RUN_DIR "/ca.pem"

/* In the environment of that command: the node's name and the cluster address, separated by a space. */
#define API_NAMES_VARIABLE "CLUSTERD_API_NAMES"

#endif
