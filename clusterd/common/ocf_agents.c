#include "common/ocf_agents.h"

#include <string.h>

#include "common/name.h"
#include "common/rc.h"

#define KEY_CHARS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_"

bool ocf_agents_read_next_line(const char **at, char *line, unsigned size)
{
    size_t len = strcspn(*at, "\n"), kept = len < size ? len : size - 1;

    if (**at == '\0') {
        return false;
    }
    memcpy(line, *at, kept);
    line[kept] = '\0';
    *at += len + ((*at)[len] == '\n');
    return true;
}

bool ocf_agents_line_is_agent_name(const char *line)
{
    return strncmp(line, "ocf:", 4) == 0;
}

/* Validates "ocf:PROVIDER:TYPE" strictly, because the provider and the type become parts of a path. */
static int check_agent_name(const char *line, struct err *e)
{
    const char *type = ocf_agents_line_is_agent_name(line) ? strchr(line + 4, ':') : NULL;
    char provider[NAME_SIZE] = "";

    if (type != NULL && (size_t)(type - line - 4) < sizeof provider) {
        memcpy(provider, line + 4, (size_t)(type - line - 4));
    }
    if (type == NULL || !name_valid(provider) || !name_valid(type + 1)) {
        (void)err_set(e, RC_USAGE, "'%.100s' is not a valid OCF agent name", line);
        err_hint(e, "use ocf:PROVIDER:TYPE, for example ocf:heartbeat:Filesystem");
        return RC_USAGE;
    }
    return 0;
}

static bool parameter_name_suggests_secret(const char *line, size_t name_length)
{
    static const char *const words[] = {"passw", "secret", "token"};
    const char *at;

    for (size_t i = 0; i < sizeof words / sizeof *words; i++) {
        at = strstr(line, words[i]);
        if (at != NULL && at < line + name_length) {
            return true;
        }
    }
    return false;
}

static int check_parameter(const char *line, struct err *e)
{
    size_t key = strspn(line, KEY_CHARS);

    if (key == 0 || line[key] != '=') {
        (void)err_set(e, RC_USAGE, "'%.100s' is neither an OCF agent nor an agent parameter", line);
        err_hint(e, "put each parameter after its agent, as KEY=VALUE");
        return RC_USAGE;
    }
    if (parameter_name_suggests_secret(line, key)) {
        (void)err_set(e, RC_USAGE,
                      "parameter '%.*s' holds a secret, but volume parameters are not kept secret", (int)key,
                      line);
        err_hint(e, "let the agent read the secret from a file that exists on every host");
        return RC_USAGE;
    }
    if (strncmp(line, "directory=", 10) == 0) {
        (void)err_set(e, RC_USAGE,
                      "'%.100s' is not allowed, because the cluster chooses the mount point of a volume",
                      line);
        err_hint(e, "omit this parameter; to see the mount point afterwards: clusterctl volume show VOLUME");
        return RC_USAGE;
    }
    return 0;
}

int ocf_agents_validate_list(const char *text, struct err *e)
{
    char line[OCF_AGENTS_SIZE];
    unsigned names = 0;
    int rc = 0;

    if (strlen(text) >= OCF_AGENTS_SIZE) {
        return err_set(e, RC_USAGE,
                       "the volume's list of OCF agents and parameters is longer than the limit of %d bytes",
                       OCF_AGENTS_SIZE - 1);
    }
    while (rc == 0 && ocf_agents_read_next_line(&text, line, sizeof line)) {
        bool name = ocf_agents_line_is_agent_name(line);

        names += name;
        rc = name || names == 0 ? check_agent_name(line, e) : check_parameter(line, e);
    }
    if (rc == 0 && (names == 0 || names > OCF_AGENTS_MAX)) {
        (void)err_set(e, RC_USAGE, "%s",
                      names == 0 ? "an exclusive volume needs an OCF agent that mounts it"
                                 : "a volume can have at most 8 OCF agents");
        err_hint(e, "for example: --agent ocf:heartbeat:Filesystem device=/dev/… fstype=xfs");
        rc = RC_USAGE;
    }
    return rc;
}
