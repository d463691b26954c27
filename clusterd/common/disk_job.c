#include "common/disk_job.h"

#include <stdio.h>
#include <string.h>

#include "common/xml_scan.h"

#define JOB      "/domstatus/blockjobs/blockjob"
#define WORD_MAX (DISK_JOB_SIZE / 2 - 1)

static int word_length(const struct xml_scan *scan)
{
    return scan->length < WORD_MAX ? (int)scan->length : WORD_MAX;
}

bool disk_job_find(const char *status_xml, char job[DISK_JOB_SIZE])
{
    struct xml_scan scan = {.at = status_xml};
    const char *type = "";
    int length = 0;

    while (xml_scan_next(&scan)) {
        if (strcmp(scan.path, JOB "@type") == 0) {
            type = scan.value;
            length = word_length(&scan);
        } else if (strcmp(scan.path, JOB "/disk@dst") == 0) {
            (void)snprintf(job, DISK_JOB_SIZE, "%.*s:%.*s", length, type, word_length(&scan), scan.value);
            return true;
        }
    }
    return false;
}

static bool has_type(const char *job, const char *type)
{
    return strncmp(job, type, strlen(type)) == 0 && job[strlen(type)] == ':';
}

static const char *disk_of(const char *job)
{
    const char *colon = strchr(job, ':');

    return colon != NULL ? colon + 1 : "DISK";
}

void disk_job_describe(const char *job, char *out, size_t size)
{
    if (has_type(job, "backup")) { /* clusterd's own backups are not libvirt's jobs */
        (void)snprintf(out, size, "another program's backup is running on disk %s", disk_of(job));
        return;
    }
    (void)snprintf(out, size, "a block job (%.*s) is running on disk %s", (int)strcspn(job, ":"), job,
                   disk_of(job));
}

void disk_job_remedy(const char *job, const char *vm, char *out, size_t size)
{
    if (has_type(job, "backup")) {
        (void)snprintf(out, size,
                       "wait for the backup (virsh domjobinfo %s), or abort it: virsh domjobabort %s", vm,
                       vm);
    } else if (has_type(job, "active-commit")) {
        (void)snprintf(
            out, size,
            "wait for the program that started the job, or finish it: virsh blockjob %s %s --pivot", vm,
            disk_of(job));
    } else {
        (void)snprintf(out, size, "wait for the job, or abort it: virsh blockjob %s %s --abort", vm,
                       disk_of(job));
    }
}
