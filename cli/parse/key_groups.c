#include "key_groups.h"

#include <glib.h>
#include <stdio.h>
#include <string.h>

#include "core/options.h"

/* The choices that depend on the site, so that no default suits every cluster. All other options, including
 * new ones, are for tuning. */
static const enum option_id everyday[] = {
    OPTION_backup,
    OPTION_backup_to,
    OPTION_backup_keep,
    OPTION_backup_keep_weekly,
    OPTION_backup_keep_monthly,
    OPTION_default_volume,
    OPTION_address,
    OPTION_api,
    OPTION_no_quorum,
    OPTION_spare_nodes,
    OPTION_spare_zones,
    OPTION_memory_reserve_mib,
    OPTION_make_room,
    OPTION_balance,
    OPTION_power_saving,
    OPTION_quiet_hours,
    OPTION_history_max_days,
};

const struct option_row *everyday_option(unsigned position)
{
    unsigned n;

    return position < G_N_ELEMENTS(everyday) ? &option_rows(&n)[everyday[position]] : NULL;
}

bool option_is_everyday(const char *key)
{
    for (unsigned i = 0; everyday_option(i) != NULL; i++) {
        if (strcmp(everyday_option(i)->key, key) == 0) {
            return true;
        }
    }
    return false;
}

static void print_cluster_options(const struct key_printer *printer)
{
    unsigned n;
    const struct option_row *rows = option_rows(&n);

    printf("%s", printer->everyday_title);
    for (unsigned i = 0; everyday_option(i) != NULL; i++) {
        printer->print_key(everyday_option(i));
    }
    printf("%s", printer->tuning_title);
    for (unsigned i = 0; i < n; i++) {
        if (!option_is_everyday(rows[i].key)) {
            printer->print_key(&rows[i]);
        }
    }
}

void key_groups_print(const struct command *command, const struct key_printer *printer)
{
    unsigned n, options;
    const struct option_row *rows = help_keys(command, &n);

    if (rows == option_rows(&options)) {
        print_cluster_options(printer);
    } else if (rows != NULL) {
        printf("%s", printer->title);
        for (unsigned i = 0; i < n; i++) {
            printer->print_key(&rows[i]);
        }
    }
}
