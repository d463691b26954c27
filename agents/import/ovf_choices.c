/* ovf_choices.c - selects one VM of a vApp, and one configuration of an appliance. */
#include "import/ovf_impl.h"

#include <string.h>

#include "common/rc.h"

/* The next node in document order, looking only into vApps. */
static const xmlNode *next_content(const struct ovf *ovf, const xmlNode *n)
{
    if (ovf_is_element(n, "VirtualSystemCollection") && n->children != NULL) {
        return n->children;
    }
    while (n->next == NULL && n->parent != ovf->envelope) {
        n = n->parent;
    }
    return n->next;
}

/* IDs and names need not be unique in nested vApps, so a VM can also be selected by its position. */
static bool is_wanted(const xmlNode *system, unsigned position, const char *wanted)
{
    uint64_t number;

    return wanted == NULL || ovf_equals(ovf_attribute(system, "id").text, wanted) ||
           ovf_equals(ovf_field(system, "Name").text, wanted) ||
           (wanted[0] == '#' && foreign_parse_number(wanted + 1, UINT32_MAX, &number) && number == position);
}

static int choose_system(struct ovf *ovf, struct err *e)
{
    const char *wanted = ovf->choices->vm;
    struct ovf_text names = {""};
    unsigned count = 0, matches = 0;

    for (const xmlNode *n = ovf->envelope->children; n != NULL; n = next_content(ovf, n)) {
        struct ovf_text name;

        if (!ovf_is_element(n, "VirtualSystem")) {
            continue;
        }
        name = ovf_field(n, "Name");
        if (name.text[0] == '\0') {
            name = ovf_attribute(n, "id");
        }
        ovf_list_add(&names, name.text);
        if (is_wanted(n, ++count, wanted)) {
            ovf->system = n;
            matches++;
        }
    }
    if (count > 0 && matches != 1) {
        if (wanted == NULL) {
            (void)err_set(e, RC_BAD_INPUT, "the file describes several VMs: %s", names.text);
        } else {
            (void)err_set(e, RC_USAGE, "'%s' matches %u of the file's VMs: %s", printable(wanted).text,
                          matches, names.text);
        }
        err_hint(e, "select one with --vm NAME, or by position, from --vm '#1' to --vm '#%u'", count);
        return e->rc;
    }
    if (count > 1) {
        foreign_note(ovf->vm,
                     "this is one of %u VMs of a vApp; the others and their start order are not imported",
                     count);
    }
    ovf->systems = count;
    ovf->hardware = ovf_child(ovf->system, "VirtualHardwareSection");
    return ovf->hardware != NULL ? RC_OK
                                 : err_set(e, RC_BAD_INPUT, "the file does not describe a VM's hardware");
}

static int choose_configuration(struct ovf *ovf, struct err *e)
{
    const xmlNode *section = ovf_child(ovf->envelope, "DeploymentOptionSection"), *chosen = NULL;
    const char *wanted = ovf->choices->configuration;
    struct ovf_text ids = {""};

    OVF_EACH(n, section, "Configuration")
    {
        struct ovf_text id = ovf_attribute(n, "id");

        ovf_list_add(&ids, id.text);
        if (chosen == NULL &&
            (wanted != NULL ? ovf_equals(id.text, wanted) : ovf_is_true(ovf_attribute(n, "default")))) {
            chosen = n;
        }
    }
    if (wanted != NULL && chosen == NULL) {
        return err_set(e, RC_USAGE, "the file has no configuration '%s'; it has %s", printable(wanted).text,
                       ids.text[0] != '\0' ? ids.text : "none");
    }
    ovf->configuration = ovf_attribute(chosen != NULL ? chosen : ovf_child(section, "Configuration"), "id");
    if (wanted == NULL && ids.text[0] != '\0') {
        foreign_note(ovf->vm, "using the default configuration, '%s'",
                     printable(ovf->configuration.text).text);
        foreign_note(ovf->vm, "--configuration selects one of %s", ids.text);
    }
    return RC_OK;
}

int ovf_choose(struct ovf *ovf, struct err *e)
{
    return choose_system(ovf, e) == RC_OK ? choose_configuration(ovf, e) : e->rc;
}

bool ovf_is_in_configuration(const struct ovf *ovf, const xmlNode *n)
{
    struct ovf_text list = ovf_attribute(n, "configuration");
    char *rest = NULL;

    if (list.text[0] == '\0') {
        return true;
    }
    for (const char *id = strtok_r(list.text, " ", &rest); id != NULL; id = strtok_r(NULL, " ", &rest)) {
        if (strcmp(id, ovf->configuration.text) == 0) {
            return true;
        }
    }
    return false;
}
