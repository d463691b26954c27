#include "vm/references.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/options.h"
#include "output/output.h"
#include "request/client.h"
#include "request/vm_subset.h"

/* A rule continues without the VM if two others remain. */
static void add_rule(struct json_object *rule, const char *vm, struct json_object *references)
{
    struct json_object *vms = out_get(rule, "vms");
    struct cli_text words = cli_format("%s", out_text(rule, "kind"));
    bool names_vm = false;

    for (size_t i = 0; i < out_length(vms); i++) {
        const struct cli_text longer = cli_format("%s %s", words.text, text_at(vms, i));

        words = longer;
        names_vm = names_vm || strcmp(text_at(vms, i), vm) == 0;
    }
    if (names_vm) {
        append_text(references, cli_format("%srule %s (%s)", out_length(vms) > 2 ? "its membership in " : "",
                                           out_text(rule, "id"), words.text)
                                    .text);
    }
}

static void add_dependencies(struct json_object *dependent, const char *vm, struct json_object *references)
{
    const char *name = get_text(dependent, "name"), *at = get_text(dependent, "start_after");
    char first[NAME_SIZE];

    while (at != NULL && list_next(&at, first)) {
        if (strcmp(first, vm) == 0 || strcmp(name, vm) == 0) {
            append_text(references, cli_format("start_after=%s of VM '%s'", first, name).text);
        }
    }
}

struct json_object *references_fetch(struct cli *c, const char *vm)
{
    AUTO_JSON struct json_object *rule_list = NULL, *vm_list = NULL;
    struct json_object *references = json_object_new_array(), *rules, *vms;
    struct err err = ERR_INIT;

    (void)client_call(c, "rule list", NULL, &rule_list, &err);
    (void)vm_subset_fetch(c, "dependent", &vm_list, &err);
    rules = out_get(rule_list, "rules");
    vms = out_get(vm_list, "vms");
    for (size_t i = 0; i < out_length(rules); i++) {
        add_rule(json_object_array_get_idx(rules, i), vm, references);
    }
    for (size_t i = 0; i < out_length(vms); i++) {
        add_dependencies(json_object_array_get_idx(vms, i), vm, references);
    }
    return references;
}

char *references_format_sentence(struct json_object *references)
{
    size_t n = out_length(references), len;
    char *text = NULL;
    FILE *out = open_memstream(&text, &len);

    if (out == NULL) {
        abort();
    }
    for (size_t i = 0; i < n; i++) {
        (void)fprintf(out, "%s %s%c", i == 0 ? " It also drops:" : "", text_at(references, i),
                      i + 1 < n ? ';' : '.');
    }
    (void)fclose(out);
    return text;
}

void references_print(const struct cli *c, const char *vm, const char *verb, struct json_object *references)
{
    for (size_t i = 0; i < out_length(references) && !c->json && !c->xml; i++) {
        printf("%s: %s %s\n", vm, verb, text_at(references, i));
    }
}
