/* openapi.h - builds the OpenAPI document from the routes, the command table and the output's schema. */
#ifndef CLUSTERD_API_OPENAPI_H
#define CLUSTERD_API_OPENAPI_H

/* The text stays valid. Thread-safe. */
const char *openapi_document(void);

#endif
