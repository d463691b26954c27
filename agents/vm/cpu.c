#include "vm/cpu.h"

#include <libxml/parser.h>
#include <libxml/xpath.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/rc.h"
#include "domain/xml_read.h"

#define X(text) ((const xmlChar *)(text))

void cpu_find(const char *xml, const char *path, void (*each)(const char *text, void *ctx), void *ctx)
{
    xmlDoc *doc = xmlReadMemory(xml, (int)strlen(xml), NULL, NULL, XML_PARSE_NONET | XML_PARSE_NOERROR);
    xmlXPathContext *context = doc != NULL ? xmlXPathNewContext(doc) : NULL;
    xmlXPathObject *found = context != NULL ? xmlXPathEval(X(path), context) : NULL;

    for (int i = 0; found != NULL && found->nodesetval != NULL && i < found->nodesetval->nodeNr; i++) {
        xmlChar *text = xmlNodeGetContent(found->nodesetval->nodeTab[i]);

        if (text != NULL) {
            each((const char *)text, ctx);
        }
        xmlFree(text);
    }
    xmlXPathFreeObject(found);
    xmlXPathFreeContext(context);
    xmlFreeDoc(doc);
}

void cpu_features(virConnectPtr conn, const char *type, const char *cpu,
                  void (*each)(const char *text, void *ctx), void *ctx)
{
    char *all = virConnectBaselineHypervisorCPU(conn, NULL, NULL, NULL, type, &cpu, 1,
                                                VIR_CONNECT_BASELINE_CPU_EXPAND_FEATURES);

    if (all != NULL) {
        cpu_find(all, "/cpu/feature[not(@policy) or @policy='require']/@name", each, ctx);
    }
    free(all);
}

char *cpu_of_host(const char *capabilities)
{
    const char *begin = strstr(capabilities, "<mode name='host-model'"),
               *inner = begin != NULL ? strstr(begin, "<model") : NULL,
               *end = begin != NULL ? strstr(begin, "</mode>") : NULL;
    char *cpu = NULL;

    if (inner == NULL || end == NULL || inner > end ||
        asprintf(&cpu, "<cpu>%.*s</cpu>", (int)(end - inner), inner) < 0) {
        return NULL;
    }
    return cpu;
}

int cpu_set_model(struct domain *d, const char *model)
{
    static const char *const kept[] = {"topology", "numa", "cache"};
    xmlNode *root = xmlDocGetRootElement(d->tree), *old = xml_child(root, "cpu", true),
            *cpu = xmlNewDocNode(d->tree, NULL, X("cpu"), NULL),
            *named = cpu != NULL ? xmlNewTextChild(cpu, NULL, X("model"), X(model)) : NULL;

    if (named == NULL) {
        xmlFreeNode(cpu);
        return RC_NO_MEMORY;
    }
    (void)xmlSetProp(cpu, X("mode"), X("custom"));
    (void)xmlSetProp(cpu, X("match"), X("exact"));
    (void)xmlSetProp(cpu, X("check"), X("partial")); /* a host that lacks some of it refuses the VM */
    (void)xmlSetProp(named, X("fallback"), X("forbid"));
    for (size_t i = 0; i < sizeof kept / sizeof *kept && old != NULL; i++) {
        xmlNode *n = xml_child(old, kept[i], true);

        if (n != NULL) {
            xmlUnlinkNode(n);
            (void)xmlAddChild(cpu, n);
        }
    }
    if (old != NULL) {
        xmlFreeNode(xmlReplaceNode(old, cpu));
    } else {
        (void)xmlAddChild(root, cpu);
    }
    return domain_renew(d);
}
