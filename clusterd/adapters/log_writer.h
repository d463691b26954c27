/*
 * log_writer.h - writes the log's lines in a thread, so that a hung disk or a full pipe cannot stop the
 * daemon. libqb's own thread does not help: it holds the lock of its queue while it writes.
 */
#ifndef CLUSTERD_ADAPTERS_LOG_WRITER_H
#define CLUSTERD_ADAPTERS_LOG_WRITER_H

#define LOG_WRITER_BYTES_MAX (4u << 20) /* of waiting lines; further ones are counted and dropped */

struct log_writer;

/* Takes over fd. NULL: no thread could be started. */
struct log_writer *log_writer_new(int fd);
/* The line has no newline. Any thread may call this. */
void log_writer_add(struct log_writer *w, const char *line);
/* Waits at most wait_ms for unwritten lines, and then leaves the thread to end with the process. NULL is
 * legal.
 */
void log_writer_free(struct log_writer *w, unsigned wait_ms);

#endif
