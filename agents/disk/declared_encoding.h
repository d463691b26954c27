/* declared_encoding.h - decodes the text of VMware's files, which name their own encoding. No I/O. */
#ifndef CLUSTERD_AGENTS_DECLARED_ENCODING_H
#define CLUSTERD_AGENTS_DECLARED_ENCODING_H

#include <stddef.h>

#define DECLARED_ENCODING_SIZE 32

/* Writes the value of the setting `key` in a file's text, or "". */
void declared_encoding_find(const char *text, const char *key, char out[DECLARED_ENCODING_SIZE]);
/* Returns the text in UTF-8, owned by the caller, and updates *len. Returns NULL if the text is invalid. A
 * NUL must follow the text. */
char *declared_encoding_decode(const char *declared, const char *text, size_t *len);

#endif
