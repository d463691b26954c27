#include "fence_cipher.h"

#include <glib.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>

#include "common/cleanup.h"
#include "common/fence_env.h"
#include "common/process.h"
#include "core/fence/fence.h"
#include "fence_agent.h"

#define DEADLINE_S "30" /* the agent's own timeout is 20 s */
#define LOG_MAX    16384

/* Returns the value that the agent receives as `name` for this node, or NULL. */
static const char *value_for_node(struct json_object *parameters, const char *name, const char *node)
{
    char own[2 * NAME_SIZE];
    const char *value;

    (void)snprintf(own, sizeof own, "%s.%s", name, node);
    value = get_text(parameters, own);
    return value != NULL ? value : get_text(parameters, name);
}

/* Only IPMI 2.0 has cipher suites. */
static bool uses_lanplus(const char *agent, const char *lanplus)
{
    if (lanplus != NULL) {
        return fence_agent_value_is_true(lanplus);
    }
    return g_str_has_prefix(agent, "fence_ilo") || strcmp(agent, "fence_ipmilanplus") == 0;
}

bool fence_cipher_might_help(const char *agent, struct json_object *parameters, const char *node,
                             const char *error)
{
    /* The search needs the agent's verbose output, which would copy this key to the system log. */
    if (value_for_node(parameters, "hexadecimal_kg", node) != NULL) {
        return false;
    }
    return fence_uses_ipmitool(agent) && uses_lanplus(agent, value_for_node(parameters, "lanplus", node)) &&
           (strstr(error, FENCE_CIPHER_REFUSED) != NULL || strstr(error, FENCE_NO_STATUS) != NULL ||
            strstr(error, "Connection timed out") != NULL);
}

/* Returns a file with the agent's input, or -1. Of two lines with one name, the agent uses the last. */
static int write_query(struct json_object *parameters, const char *node, const char *cipher)
{
    AUTO_FREE char *text = NULL;
    size_t len = 0;
    FILE *out = open_memstream(&text, &len);

    if (out == NULL) {
        return -1;
    }
    JSON_EACH(parameters, it)
    {
        const char *key = json_object_iter_peek_name(&it), *value;
        char name[NAME_SIZE];

        (void)snprintf(name, sizeof name, "%.*s", (int)strcspn(key, ".=\n"), key);
        value = value_for_node(parameters, name, node);
        if (value != NULL && strchr(value, '\n') == NULL && strcmp(name, "action") != 0) {
            (void)fprintf(out, "%s=%s\n", name, value);
        }
    }
    (void)fprintf(out, "cipher=%s\nverbose_level=2\naction=status\n", cipher);
    return fclose(out) == 0 ? process_input_file(text, len) : -1;
}

/* With -v, ipmitool names the step that failed. The RAKP messages carry the login (IPMI 2.0, 13.20). */
static bool shows_rejected_login(int log)
{
    char text[LOG_MAX];
    ssize_t len = pread(log, text, sizeof text - 1, 0);

    text[len > 0 ? len : 0] = '\0';
    return strstr(text, "RAKP") != NULL;
}

static enum cipher_finding query(const char *program, struct json_object *parameters, const char *node,
                                 const char *cipher)
{
    const char *argv[] = {"timeout", "--kill-after=1", DEADLINE_S, "env", FENCE_ENV, program, NULL};
    AUTO_CLOSE int in = write_query(parameters, node, cipher);
    AUTO_CLOSE int log = memfd_create("fence-agent", MFD_CLOEXEC);
    int status;
    pid_t pid;

    if (process_start(&(struct process){.argv = argv, .stdio = {in, PROCESS_NULL, log}}, &pid) != 0) {
        return CIPHER_NONE_WORKS;
    }
    status = process_wait(pid);
    if (WIFEXITED(status) &&
        (WEXITSTATUS(status) == FENCE_SAYS_ON || WEXITSTATUS(status) == FENCE_SAYS_OFF)) {
        return CIPHER_WORKS;
    }
    return shows_rejected_login(log) ? CIPHER_LOGIN_REJECTED : CIPHER_NONE_WORKS;
}

enum cipher_finding fence_cipher_search(const char *program, struct json_object *parameters, const char *node,
                                        const char **cipher)
{
    static const char *const suites[] = {"17", "3"};
    const char *configured = value_for_node(parameters, "cipher", node);
    enum cipher_finding finding = CIPHER_NONE_WORKS;

    for (size_t i = 0; i < sizeof suites / sizeof suites[0] && finding == CIPHER_NONE_WORKS; i++) {
        if (configured == NULL || strcmp(configured, suites[i]) != 0) {
            *cipher = suites[i];
            finding = query(program, parameters, node, suites[i]);
        }
    }
    return finding;
}
