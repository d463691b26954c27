/* Fuzzes the conversion of a parsed Pacemaker configuration (cli/import/cib.h). The result always passes
 * `config check`. */
#include "tests/fuzz/fuzz.h"

#include <assert.h>
#include <json-c/json.h>
#include <string.h>
#include <sys/stat.h>

#include "cli/cli.h"
#include "cli/config/model.h"
#include "cli/import/import.h"
#include "tests/fuzz/fuzz_file.h"

static char root[] = "/tmp/fuzz_cib.XXXXXX";

static void clean_up(void)
{
    char path[64];

    for (int vm = 'a'; vm <= 'd'; vm++) {
        (void)snprintf(path, sizeof path, "%s/%c.xml", root, vm);
        (void)unlink(path);
    }
    (void)rmdir(root);
}

/* Four VMs, /a.xml to /d.xml, that a configuration can name. */
static void begin(void)
{
    char path[64];

    assert(mkdtemp(root) != NULL && atexit(clean_up) == 0);
    for (int vm = 'a'; vm <= 'd'; vm++) {
        FILE *f;

        (void)snprintf(path, sizeof path, "%s/%c.xml", root, vm);
        f = fopen(path, "w");
        assert(f != NULL);
        (void)fprintf(
            f,
            "<domain type='kvm'><name>%c</name><uuid>00000000-0000-4000-8000-00000000000%c</uuid>"
            "<memory>65536</memory><vcpu>1</vcpu><os><type>hvm</type></os><devices><disk type='file'>"
            "<driver name='qemu' type='raw' cache='none'/><source file='/srv/%c/disk'/>"
            "<target dev='vda'/></disk></devices></domain>",
            vm, vm, vm);
        assert(fclose(f) == 0);
    }
    stderr = fopen("/dev/null", "w"); /* a sanitizer and libFuzzer write past stdio */
    assert(stderr != NULL);
}

/* As the program cib writes them: what is in XML is in UTF-8. */
static struct json_object *parse(const uint8_t *data, size_t size)
{
    struct json_tokener *tokener = json_tokener_new();
    struct json_object *facts;

    json_tokener_set_flags(tokener, JSON_TOKENER_VALIDATE_UTF8);
    facts = json_tokener_parse_ex(tokener, (const char *)data, (int)size);
    json_tokener_free(tokener);
    return facts;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static bool begun;
    struct json_object *facts = parse(data, size), *model, *remarks, *again;
    struct cli c = {.json = false};
    char name[64], path[64], *text;
    int fd;

    if (!begun) {
        begin();
        begun = true;
    }
    if (json_object_is_type(facts, json_type_object)) {
        import_model_from_parsed_cib(facts, root, &model, &remarks, name);
        text = config_to_xml(model, name);
        fd = fuzz_file((const uint8_t *)text, strlen(text), path);
        again = config_from_file(&c, path);
        assert(again != NULL);
        (void)close(fd);
        free(text);
        json_object_put(again);
        json_object_put(model);
        json_object_put(remarks);
    }
    json_object_put(facts);
    return 0;
}
