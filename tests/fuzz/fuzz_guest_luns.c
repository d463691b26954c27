/* Any text as a device's name, a map's UUID and LVM's configuration: the rules stay two lines without other
 * wildcards, and the operator's text survives. */
#include "tests/fuzz/fuzz.h"

#include <assert.h>

#include "host/guest_luns.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    g_autofree char *text = size > 0 ? g_strndup((const char *)data, size) : g_strdup("");
    g_autofree char *wwid = guest_lun_wwid_in_path(text), *setting = guest_lun_missing_lvm_setting(text);
    g_autofree char *added = guest_lun_edit_lvmlocal(text, true);
    g_autoptr(GString) rules = g_string_new("");

    guest_lun_append_rules(rules, wwid != NULL ? wwid : "naa.0123456789abcdef", text);
    assert(
        g_regex_match_simple("^(ATTRS?{[a-z/]+}==\"(part\\*-|[\\w.:+|-])+\", GOTO=\"clusterd_guest\"\n){2}$",
                             rules->str, G_REGEX_RAW, 0));
    assert(setting == NULL || strstr(setting, GUEST_LUN_PATTERN) != NULL);
    assert(strstr(text, "# clusterd") != NULL || g_str_has_suffix(added, text));
    return 0;
}
