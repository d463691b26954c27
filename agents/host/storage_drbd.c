/*
 * storage_drbd.c - evaluates DRBD's state. `drbdsetup events2 --now` prints lines such as:
 *
 *     exists resource name:r0 role:Secondary suspended:no
 *     exists connection name:r0 conn-name:peer connection:Connected role:Primary
 *     exists device name:r0 volume:0 minor:0 disk:UpToDate
 *     exists peer-device name:r0 conn-name:peer volume:0 replication:Established peer-disk:UpToDate
 *     exists -
 */
#include "host/storage.h"

#include <stdio.h>
#include <string.h>

#define LINE_SIZE 1024

struct word {
    char text[136]; /* a resource name has up to 127 characters */
};

/* Copies the next line that describes an object of this kind, and advances *at. */
static bool next_object(const char **at, const char *kind, char line[LINE_SIZE])
{
    char prefix[32];
    size_t prefix_len = (size_t)snprintf(prefix, sizeof prefix, "exists %s ", kind);

    while (**at != '\0') {
        const char *start = *at;
        size_t len = strcspn(start, "\n");

        *at += len + (start[len] == '\n');
        if (strncmp(start, prefix, prefix_len) == 0) {
            (void)snprintf(line, LINE_SIZE, "%.*s", (int)(len < LINE_SIZE ? len : LINE_SIZE), start);
            return true;
        }
    }
    return false;
}

/* Returns "" if the line lacks the key. */
static struct word value_of(const char *line, const char *key)
{
    struct word value = {""};
    char pattern[32];
    size_t len = (size_t)snprintf(pattern, sizeof pattern, " %s:", key);
    const char *found = strstr(line, pattern);

    if (found != NULL) {
        (void)snprintf(value.text, sizeof value.text, "%.*s", (int)strcspn(found + len, " "), found + len);
    }
    return value;
}

static bool has_value(const char *line, const char *key, const char *value)
{
    return strcmp(value_of(line, key).text, value) == 0;
}

static void note_missing_copy(struct host_storage *report, const char *line, const char *what,
                              const char *state)
{
    static const enum storage_finding findings[] = {STORAGE_DEGRADED, STORAGE_NEEDS_HOST, STORAGE_OUTDATED};

    for (size_t i = 0; i < sizeof findings / sizeof *findings; i++) {
        storage_note(report, findings[i], "DRBD resource '%s': %s %s", value_of(line, "name").text, what,
                     state);
    }
}

static void check_device(const char *events, const char *device, struct host_storage *report)
{
    struct word name = value_of(device, "name"), volume = value_of(device, "volume");
    bool is_client = has_value(device, "client", "yes"); /* diskless by design */
    uint32_t current_peers = 0;
    char peer[LINE_SIZE];

    if (!is_client && !has_value(device, "disk", "UpToDate")) {
        note_missing_copy(report, device, "the local disk is", value_of(device, "disk").text);
    }
    while (next_object(&events, "peer-device", peer)) {
        if (!has_value(peer, "name", name.text) || !has_value(peer, "volume", volume.text) ||
            has_value(peer, "peer-client", "yes")) {
            continue;
        }
        if (has_value(peer, "peer-disk", "UpToDate")) {
            current_peers++;
        } else {
            note_missing_copy(report, peer, "a peer's disk is", value_of(peer, "peer-disk").text);
        }
    }
    if (current_peers == 0) {
        note_missing_copy(report, device, "no peer is", "UpToDate");
    }
    if (!is_client) {
        storage_limit_tolerance(report,
                                current_peers < TOLERANCE_UNLIMITED ? current_peers : TOLERANCE_UNLIMITED);
    }
}

void storage_check_drbd(const char *events, struct host_storage *report)
{
    char line[LINE_SIZE];
    bool has_device = false;

    if (strstr(events, "exists -") == NULL) {
        storage_note_no_answer(report, "the output of 'drbdsetup events2' is incomplete");
        return;
    }
    for (const char *at = events; next_object(&at, "resource", line);) {
        if (!has_value(line, "suspended", "no")) {
            storage_note(report, STORAGE_STOPPED, "DRBD resource '%s' has suspended its I/O (%s)",
                         value_of(line, "name").text, value_of(line, "suspended").text);
        }
    }
    for (const char *at = events; next_object(&at, "connection", line);) {
        if (!has_value(line, "connection", "Connected")) {
            note_missing_copy(report, line, "the connection to a peer is", value_of(line, "connection").text);
        }
    }
    for (const char *at = events; next_object(&at, "device", line); has_device = true) {
        check_device(events, line, report);
    }
    if (!has_device) {
        storage_note_no_answer(report, "no DRBD resource is up on the host");
    }
}
