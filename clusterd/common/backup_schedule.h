/* backup_schedule.h - the VM setting `backup`: when a VM is backed up. */
#ifndef CLUSTERD_COMMON_BACKUP_SCHEDULE_H
#define CLUSTERD_COMMON_BACKUP_SCHEDULE_H

#include <stdint.h>

#define BACKUP_SCHEDULE_FORMS "'daily HH:MM', 'weekly DAY[,DAY] HH:MM' or 'every DURATION' (1 min to 365 d)"

struct backup_schedule {
    int64_t period_ms;
    int minute; /* of the day, in local time; -1: the next backup is due period_ms after the last one */
    unsigned weekdays; /* bit 0 is Sunday */
};

/* Returns false if the text matches none of BACKUP_SCHEDULE_FORMS. */
bool backup_schedule_parse(const char *text, struct backup_schedule *out);

#endif
