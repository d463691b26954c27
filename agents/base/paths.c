#include "base/paths.h"

#include <string.h>

#include "common/net_disk.h"
#include "common/rc.h"
#include "base/files.h"
#include "base/ocf.h"

#define TEXT_MAX (PATHS_MAX * OCF_VALUE_MAX)

static int add(struct paths *p, const char *line, const char *list, struct err *e)
{
    struct net_disk served;

    if (*line != '/' && !net_disk_read(line, &served)) {
        return err_set(e, RC_BAD_INPUT, "'%s', line %zu: '%.100s' is no absolute path", list, p->n + 1, line);
    }
    if (p->n == PATHS_MAX) {
        return err_set(e, RC_BAD_INPUT, "'%s' has more than %d paths", list, PATHS_MAX);
    }
    p->v[p->n++] = line;
    return RC_OK;
}

int paths_read(struct paths *p, bool pairs, struct err *e)
{
    const char *list = ocf_get("paths");
    char *save = NULL;
    int rc;

    memset(p, 0, sizeof *p);
    if (*list == '\0') {
        return err_set(e, RC_BAD_INPUT, "parameter 'paths' is not set; name a file that has one path a line");
    }
    rc = files_read(list, TEXT_MAX, &p->text, e);
    for (char *line = rc == RC_OK ? strtok_r((char *)p->text.data, "\n", &save) : NULL;
         line != NULL && rc == RC_OK; line = strtok_r(NULL, "\n", &save)) {
        rc = add(p, line, list, e);
    }
    if (rc == RC_OK && (p->n == 0 || (pairs && p->n % 2 != 0))) {
        rc = err_set(e, RC_BAD_INPUT, "'%s' has %zu paths; give %s", list, p->n,
                     pairs ? "FROM and TO in turns, one a line" : "one a line");
    }
    return rc;
}

void paths_fini(struct paths *p)
{
    buf_fini(&p->text);
    p->n = 0;
}
