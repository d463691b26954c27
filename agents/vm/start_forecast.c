#include "vm/start_forecast.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/files.h"
#include "common/hash.h"
#include "domain/firmware.h"
#include "domain/machine.h"
#include "vm/action.h"
#include "vm/cpu.h"
#include "vm/firmware.h"
#include "vm/offers.h"

#define ANSWER_SIZE 300

/* Writes an obstacle, or leaves `answer` empty. `capabilities` are libvirt's domain capabilities. */
typedef void question_fn(virConnectPtr conn, const struct domain *d, const char *capabilities,
                         char answer[ANSWER_SIZE]);

static void ask_about_cpu(virConnectPtr conn, const struct domain *d, const char *capabilities,
                          char answer[ANSWER_SIZE])
{
    char missing[160];

    (void)capabilities;
    if (cpu_is_checked_at_start(d) && cpu_prevents_start(conn, d, missing, sizeof missing)) {
        (void)snprintf(answer, ANSWER_SIZE, "the host's CPU lacks features of the VM's CPU model '%.60s': %s",
                       d->cpu, missing);
    }
}

static void ask_about_uefi(virConnectPtr conn, const struct domain *d, const char *capabilities,
                           char answer[ANSWER_SIZE])
{
    char found[8];

    (void)conn;
    (void)d;
    cpu_get_xpath_text(capabilities, "/domainCapabilities/os/enum[@name='firmware']/value[.='efi']", found,
                       sizeof found);
    if (found[0] == '\0') {
        (void)snprintf(answer, ANSWER_SIZE, "the host has no UEFI firmware (Debian: apt install ovmf)");
    }
}

static const char *null_if_empty(const char *text)
{
    return text[0] != '\0' ? text : NULL;
}

static void get_cache_path(const struct domain *d, const char *machine, const char *subject,
                           char path[PATH_MAX])
{
    const char *const parts[] = {offers_host_fingerprint(), d->type, d->arch, d->emulator, machine, subject};
    struct hash key = {0, 0};
    char name[33];

    for (size_t i = 0; i < sizeof parts / sizeof *parts; i++) {
        key = hash_bytes(key, parts[i], strlen(parts[i]) + 1);
    }
    hash_hex(key, name);
    (void)snprintf(path, PATH_MAX, "%s/%s.forecast", ocf_get("lock_dir"), name);
}

/* Returns true if there is an obstacle. `subject` is the part of the definition that the question is about.
 */
static bool ask(question_fn *question, const struct domain *d, const char *subject, char answer[ANSWER_SIZE])
{
    CLEANUP(buf_fini) struct buf cached = BUF_INIT;
    AUTO_CONNECTION virConnectPtr conn = NULL;
    AUTO_FREE char *capabilities = NULL;
    char machine[OFFER_SIZE], path[PATH_MAX];

    machine_get_type_from_xml(d->tree, machine);
    get_cache_path(d, machine, subject, path);
    if (files_read(path, ANSWER_SIZE, &cached, NULL) == RC_OK && cached.len > 0) {
        (void)snprintf(answer, ANSWER_SIZE, "%s", (const char *)cached.data);
        return answer[0] != '\0';
    }
    if (virt_open(ocf_get("hypervisor"), false, &conn, &(struct err)ERR_INIT) != RC_OK) {
        return false;
    }
    capabilities = virConnectGetDomainCapabilities(conn, null_if_empty(d->emulator), null_if_empty(d->arch),
                                                   null_if_empty(machine), null_if_empty(d->type), 0);
    if (capabilities == NULL) {
        return false;
    }
    answer[0] = '\0';
    question(conn, d, capabilities, answer);
    (void)files_replace(path, answer, strlen(answer) + 1, 0600, NULL);
    return answer[0] != '\0';
}

void start_forecast_print(const struct domain *d)
{
    const char *tpm = firmware_why_host_cannot_run_tpm(d);
    char answer[ANSWER_SIZE];

    if (tpm != NULL) {
        ocf_say("unfit: %s", tpm);
    } else if (strcmp(d->firmware, "efi") == 0 && ask(ask_about_uefi, d, d->firmware, answer)) {
        ocf_say("unfit: %s", answer);
    } else if (d->cpu[0] != '\0' && ask(ask_about_cpu, d, d->cpu_xml, answer)) {
        ocf_say("unfit_cpu: %s", answer);
    }
}
