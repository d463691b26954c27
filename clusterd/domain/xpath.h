/*
 * xpath.h - evaluates XPath expressions on a parsed document.
 */
#ifndef CLUSTERD_DOMAIN_XPATH_H
#define CLUSTERD_DOMAIN_XPATH_H

#include <libxml/xpath.h>

#include "common/cleanup.h"

DEFINE_CLEANUP(cleanup_xpath_object, xmlXPathObject *, xmlXPathFreeObject)
#define AUTO_XPATH CLEANUP(cleanup_xpath_object)

/* Returns the result, owned by the caller, or NULL if memory is exhausted. */
static inline xmlXPathObject *xpath_evaluate(xmlDoc *document, const char *path)
{
    /* Creating a context takes longer than evaluating most expressions. */
    static thread_local xmlXPathContext *context;

    context = context != NULL ? context : xmlXPathNewContext(NULL);
    if (context == NULL) {
        return NULL;
    }
    context->doc = document;
    context->node = NULL;
    return xmlXPathEval((const xmlChar *)path, context);
}

#endif
