/*
 * retention.h - decides which of a backup's recovery points are deleted.
 *
 * The newest `keep` points stay. So does the last point of each of `keep_weekly` weeks and `keep_monthly`
 * months before those of the newest point. Periods are in local time, and those without a point do not count.
 *
 * A point's time comes from a clock that may be wrong. So a period counts once, wherever its points are, and
 * periods after that of the newest point do not count. After an unusually long gap, periods are counted from
 * the point before it, until the clock has run for another week or has been set back.
 *
 * The points of the role level `operate` are counted apart, and displace only each other.
 */
#ifndef CLUSTERD_BACKUP_RETENTION_H
#define CLUSTERD_BACKUP_RETENTION_H

#include <json-c/json.h>

#include "replica/store/store_impl.h"

#define RETENTION_OPERATOR_POINTS 3

/* Expires points of operators, or else other points, in memory only. Appends their times to `expired_ms`. */
void retention_expire_points(struct store *s, bool of_operators, struct json_object *expired_ms);

#endif
