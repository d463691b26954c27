/* kit.h - makes notes for the availability record, and reads its report as clusterctl does. */
#ifndef TESTS_AVAILABILITY_KIT_H
#define TESTS_AVAILABILITY_KIT_H

#include "adapters/store/history.h"
#include "view/availability.h"

#define MINUTE_MS INT64_C(60000)
#define HOUR_MS   INT64_C(3600000)

/* These abort on errors. */
void record_open(struct history *h, const char *dir);
void record_add(struct history *h, const struct availability_note *notes, size_t count);
void record_trim(struct history *h);
/* The caller clears the report. */
struct availability_report record_report(struct history *h, int64_t since_ms, int64_t until_ms);

struct availability_note note_entry(uint64_t index, int64_t time_ms);
/* These use the VM's first name as its UUID. */
struct availability_note note_name(const char *vm, const char *name, const char *tags);
struct availability_note note_state(const char *vm, enum availability_state state, enum downtime_cause cause);
struct availability_note note_backup(const char *vm);

#endif
