/* guest_luns_text.c - the texts of the filter for guests' LUNs: WWIDs, udev rules and LVM settings. */
#include "host/guest_luns.h"

#define WHOLE_BYTES   (G_REGEX_RAW | G_REGEX_DOLLAR_ENDONLY)
#define LVMLOCAL_LINE "devices { filter = [ " GUEST_LUN_PATTERN " ] } # clusterd adds and removes this line\n"

/* ---- WWIDs ---- */

bool guest_lun_is_wwid(const char *text)
{
    return text != NULL && g_regex_match_simple("^(naa|eui|uuid)\\.[0-9a-f-]{16,58}$", text, WHOLE_BYTES, 0);
}

char *guest_lun_wwid_in_path(const char *path)
{
    static const struct {
        const char *prefix, *type;
    } names[] = {
        {"/dev/mapper/3", "naa."},
        {"/dev/mapper/2", "eui."},
        {"/dev/mapper/", ""},
        {"/dev/disk/by-id/wwn-0x", "naa."},
        {"/dev/disk/by-id/scsi-3", "naa."},
        {"/dev/disk/by-id/scsi-2", "eui."},
        {"/dev/disk/by-id/dm-uuid-mpath-3", "naa."},
        {"/dev/disk/by-id/dm-uuid-mpath-2", "eui."},
        {"/dev/disk/by-id/nvme-", ""},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(names); i++) {
        g_autofree char *wwid = g_str_has_prefix(path, names[i].prefix)
                                    ? g_strconcat(names[i].type, path + strlen(names[i].prefix), NULL)
                                    : NULL;

        if (guest_lun_is_wwid(wwid)) {
            return g_steal_pointer(&wwid);
        }
    }
    return NULL;
}

/* ---- udev rules ---- */

/* ATTRS also searches a device's parents, so it matches each path and its partitions. */
void guest_lun_append_rules(GString *rules, const char *wwid, const char *map)
{
    const char *digits = strchr(wwid, '.') + 1;
    g_autofree char *usual = g_strdup_printf("mpath-%s", wwid); /* NVMe */
    g_autofree char *scsi = g_strdup_printf("mpath-%c%s", wwid[0] == 'n' ? '3' : '2', digits);
    const bool is_other = map != NULL && strcmp(map, usual) != 0 && strcmp(map, scsi) != 0 &&
                          g_regex_match_simple("^mpath-[0-9A-Za-z_.:+-]{1,128}$", map, WHOLE_BYTES, 0);
    const char *const uuids[] = {scsi, usual, is_other ? map : NULL, NULL};

    g_string_append_printf(rules, "ATTRS{wwid}==\"%s\", GOTO=\"clusterd_guest\"\nATTR{dm/uuid}==\"", wwid);
    for (size_t i = 0; uuids[i] != NULL; i++) {
        g_string_append_printf(rules, "%s%s|part*-%s", i > 0 ? "|" : "", uuids[i], uuids[i]);
    }
    g_string_append(rules, "\", GOTO=\"clusterd_guest\"\n");
}

/* Flags such as DM_UDEV_DISABLE_OTHER_RULES_FLAG or SYSTEMD_READY would also affect multipath and systemd. */
char *guest_lun_rules_file(const char *rules)
{
    return g_strconcat(
        "# Written by clusterd. VMs use these LUNs, so the host must not activate LVM or RAID on them.\n"
        "SUBSYSTEM!=\"block\", GOTO=\"clusterd_end\"\n"
        "ACTION==\"remove\", GOTO=\"clusterd_end\"\n",
        rules,
        "GOTO=\"clusterd_end\"\n"
        "LABEL=\"clusterd_guest\"\n"
        "ENV{ID_FS_TYPE}==\"LVM2_member|*_raid_member\", ENV{ID_FS_TYPE}=\"clusterd_guest\"\n"
        "SYMLINK+=\"",
        &GUEST_LUN_LINKS[strlen("/dev/")], "%k\"\nLABEL=\"clusterd_end\"\n", NULL);
}

/* ---- LVM settings ---- */

/*
 * LVM merges `filter` in lvmlocal.conf with that in lvm.conf, whereas `global_filter` would replace the
 * operator's. Within one file the last setting wins, so the line comes first, and yields to another.
 */
char *guest_lun_edit_lvmlocal(const char *text, bool wanted)
{
    g_auto(GStrv) parts = g_strsplit(text, LVMLOCAL_LINE, -1);
    g_autofree char *own = g_strjoinv("", parts);
    const bool has_filter = g_regex_match_simple("^[^#\n]*\\bfilter\\s*=", own,
                                                 G_REGEX_MULTILINE | G_REGEX_RAW, G_REGEX_MATCH_NEWLINE_LF);

    return g_strconcat(wanted && !has_filter ? LVMLOCAL_LINE : "", own, NULL);
}

char *guest_lun_lvm_value(const char *config, const char *key)
{
    g_auto(GStrv) lines = g_strsplit(config, "\n", -1);

    for (char **line = lines; *line != NULL; line++) {
        if (g_str_has_prefix(*line, key) && (*line)[strlen(key)] == '=') {
            return g_strdup(*line + strlen(key) + 1);
        }
    }
    return g_strdup("");
}

struct lvm_filter {
    bool accepts, has_pattern;
    GString *others; /* each pattern except GUEST_LUN_PATTERN, after a comma */
};

static struct lvm_filter parse_filter(const char *config, const char *key)
{
    g_autofree char *value = guest_lun_lvm_value(config, key);
    g_autoptr(GRegex) quoted = g_regex_new("\"([^\"\\\\]|\\\\.)*+\"", G_REGEX_RAW, 0, NULL);
    g_autoptr(GMatchInfo) match = NULL;
    struct lvm_filter f = {.others = g_string_new("")};

    if (strcmp(value, "[\"a|.*|\"]") == 0) {
        return f; /* the default, which is the same as no filter */
    }
    for (g_regex_match(quoted, value, 0, &match); g_match_info_matches(match);
         g_match_info_next(match, NULL)) {
        g_autofree char *pattern = g_match_info_fetch(match, 0);

        f.accepts |= pattern[1] == 'a';
        if (strcmp(pattern, GUEST_LUN_PATTERN) == 0) {
            f.has_pattern = true;
        } else {
            g_string_append_printf(f.others, ", %s", pattern);
        }
    }
    return f;
}

/* A device must pass both filters. It passes one if any of its names is accepted, whatever rejects its other
 * names. The pattern therefore needs a filter that accepts nothing explicitly. */
char *guest_lun_missing_lvm_setting(const char *config)
{
    const struct lvm_filter local = parse_filter(config, "filter"),
                            global = parse_filter(config, "global_filter");
    char *setting;

    if ((local.has_pattern && !local.accepts) || (global.has_pattern && !global.accepts)) {
        setting = NULL;
    } else if (!global.accepts) {
        setting = g_strdup_printf("global_filter = [ " GUEST_LUN_PATTERN "%s ]", global.others->str);
    } else { /* global_filter selects the host's devices */
        setting =
            g_strdup_printf("filter = [ " GUEST_LUN_PATTERN "%s ]", local.accepts ? "" : local.others->str);
    }
    (void)g_string_free(local.others, TRUE);
    (void)g_string_free(global.others, TRUE);
    return setting;
}
