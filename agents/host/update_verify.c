/*
 * update_verify.c - checks that an updated host has lost nothing that VMs need, and that `validate` finds
 * no new problem.
 */
#include <glib.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/program.h"
#include "common/cleanup.h"
#include "common/rc.h"
#include "config.h"
#include "host/read.h"
#include "host/update.h"

#define RECORD          "before"
#define PAUSE_S         5
#define PATIENCE_MAX_MS 120000
#define TRIES           3

static const struct {
    const char *key, *what;
} lists[] = {{"bridges", "bridges"}, {"features", "CPU features"}, {"machines", "machine types"}};

/* True for a validation warning that a rolling update normally causes: versions differ between the hosts,
 * a reboot is still due because the operator did not allow it, or its load slows the storage or network. */
static bool is_expected_warning(const char *topic, struct json_object *test)
{
    static const char *const tests[] = {"distribution", "kernel", "corosync", "libvirt", "qemu", "reboot"};

    if (json_object_get_boolean(get_json(test, "depends_on_load"))) {
        return true;
    }
    if (strcmp(get_text(test, "test"), "guest LUNs") == 0) {
        return true; /* LEGACY: 1.2 lacks this test, so an upgrade would seem to cause its warnings */
    }
    for (size_t i = 0; i < sizeof tests / sizeof *tests; i++) {
        if (strcmp(topic, "system") == 0 && strcmp(get_text(test, "test"), tests[i]) == 0) {
            return strcmp(get_text(test, "result"), "warning") == 0;
        }
    }
    return false;
}

/* Adds a test that has not passed to `findings`, grouped by test, host and result. Only the number of
 * findings in each group is compared before and after the update, because their texts contain
 * measurements. */
static void add_validation_finding(struct json_object *findings, const char *topic, struct json_object *test)
{
    const char *host = get_text(test, "host"), *seen = get_text(test, "seen");
    char key[400], text[400];

    if (get_text(test, "test") == NULL || get_text(test, "result") == NULL || seen == NULL ||
        strcmp(get_text(test, "result"), "passed") == 0 || is_expected_warning(topic, test)) {
        return;
    }
    (void)snprintf(key, sizeof key, "%s/%s/%s/%s", topic, get_text(test, "test"), host != NULL ? host : "",
                   get_text(test, "result"));
    (void)snprintf(text, sizeof text, "%s%s%s: %s", host != NULL ? host : "", host != NULL ? ": " : "",
                   get_text(test, "test"), seen);
    if (get_json(findings, key) == NULL) {
        put_json(findings, key, json_object_new_array());
    }
    append_text(get_json(findings, key), text);
}

static int run_validation_and_add_findings(struct json_object *state, struct err *err)
{
    static const char *const validate[] = {
        "sh", "-c", "\"$0\" --json validate || true", /* a failed test is not an error here */
        CLUSTERD_CTL_PROGRAM, NULL};
    CLEANUP(buf_fini) struct buf out = BUF_INIT;
    AUTO_JSON struct json_object *report = NULL;
    struct json_object *topics, *findings;

    (void)program_capture_output(validate, &out, err);
    buf_u8(&out, '\0');
    report = out.failed ? NULL : json_tokener_parse((const char *)out.data);
    topics = get_typed(report, "topics", json_type_array);
    if (topics == NULL) {
        return err_set(err, RC_FAILED, "'clusterctl validate' printed no report");
    }
    findings = json_object_new_object();
    put_json(state, "findings", findings);
    for (size_t i = 0; i < list_length(topics); i++) {
        struct json_object *topic = json_object_array_get_idx(topics, i), *tests = get_json(topic, "tests");

        for (size_t k = 0; k < list_length(tests) && get_text(topic, "topic") != NULL; k++) {
            add_validation_finding(findings, get_text(topic, "topic"), json_object_array_get_idx(tests, k));
        }
    }
    return 0;
}

static int read_host_state(struct json_object *state, struct err *err)
{
    AUTO_JSON struct json_object *request = json_tokener_parse("{\"topics\": [\"network\", \"processors\"]}");
    AUTO_JSON struct json_object *facts = json_object_new_object();
    struct json_object *guests;
    int rc = inspect_requested_topics(request, facts, err);

    guests = get_json(get_json(facts, "processors"), "guests");
    if (rc == 0 && (guests == NULL || get_json(get_json(facts, "network"), "bridges") == NULL)) {
        return err_set(err, RC_FAILED, "libvirt did not report the host's capabilities");
    }
    put_text(state, "version", PACKAGE_VERSION);
    put_json(state, "bridges", json_object_get(get_json(get_json(facts, "network"), "bridges")));
    put_json(state, "features", json_object_get(get_json(guests, "features")));
    put_json(state, "machines", json_object_get(get_json(guests, "machines")));
    return rc != 0 ? rc : run_validation_and_add_findings(state, err);
}

int verify_save_pre_update_state(bool keep_existing_record, struct err *err)
{
    AUTO_JSON struct json_object *earlier = keep_existing_record ? update_load_state_file(RECORD) : NULL;
    AUTO_JSON struct json_object *state = json_object_new_object();
    int rc = RC_FAILED;

    if (earlier != NULL) {
        return 0;
    }
    for (unsigned tries = 0; tries < TRIES && rc != 0; tries++) {
        rc = read_host_state(state, err);
    }
    return rc != 0 ? rc : update_save_state_file(RECORD, state, err);
}

static bool list_contains(struct json_object *list, struct json_object *value)
{
    for (size_t i = 0; i < list_length(list); i++) {
        if (json_object_equal(json_object_array_get_idx(list, i), value)) {
            return true;
        }
    }
    return false;
}

/* Writes the strings in `expected` that are missing from `present`, separated by commas. Returns false if
 * there are none. */
static bool format_missing_list_items(struct json_object *expected, struct json_object *present, char *out,
                                      size_t size)
{
    size_t len = 0;

    for (size_t i = 0; i < list_length(expected) && len < size; i++) {
        if (!list_contains(present, json_object_array_get_idx(expected, i))) {
            len += (size_t)snprintf(out + len, size - len, "%s%s", len > 0 ? ", " : "", text_at(expected, i));
        }
    }
    return len > 0;
}

/* A new version of clusterd has more tests, so it can warn about things that the update has not changed. */
static bool is_comparable(struct json_object *before, const char *finding_key)
{
    const char *version = get_text(before, "version");

    return (version != NULL && strcmp(version, PACKAGE_VERSION) == 0) ||
           strcmp(strrchr(finding_key, '/'), "/warning") != 0;
}

static int compare_with_pre_update_state(struct json_object *before, struct err *err)
{
    AUTO_JSON struct json_object *now = json_object_new_object();
    char text[260];
    int rc = read_host_state(now, err);

    for (size_t i = 0; rc == 0 && i < sizeof lists / sizeof *lists; i++) {
        if (format_missing_list_items(get_json(before, lists[i].key), get_json(now, lists[i].key), text,
                                      sizeof text)) {
            rc = err_set(err, RC_FAILED, "the host has lost these %s: %s", lists[i].what, text);
        }
    }
    if (rc != 0) {
        return rc;
    }
    JSON_EACH(get_json(now, "findings"), it)
    {
        const char *key = json_object_iter_peek_name(&it);
        struct json_object *old = get_json(get_json(before, "findings"), key);
        struct json_object *found = json_object_iter_peek_value(&it);

        if (list_length(found) > list_length(old) && is_comparable(before, key)) {
            return err_set(err, RC_FAILED, "'clusterctl validate' has a new finding: %s",
                           format_missing_list_items(found, old, text, sizeof text) ? text
                                                                                    : text_at(found, 0));
        }
    }
    return 0;
}

int verify_host_has_not_regressed(long retry_for_ms, struct err *err)
{
    AUTO_JSON struct json_object *before = update_load_state_file(RECORD);
    int64_t until_us = g_get_monotonic_time() +
                       (retry_for_ms < PATIENCE_MAX_MS ? retry_for_ms : PATIENCE_MAX_MS) * INT64_C(1000);

    if (before == NULL) {
        return err_set(err, RC_FAILED, "the record of the host's state before the update is missing");
    }
    for (unsigned tries = 1;; tries++) {
        int rc = compare_with_pre_update_state(before, err);

        /* One slow probe, on any host, can use up the time and also cause a finding. */
        if (rc == 0 || (tries >= TRIES && g_get_monotonic_time() >= until_us)) {
            return rc;
        }
        (void)sleep(PAUSE_S);
    }
}
