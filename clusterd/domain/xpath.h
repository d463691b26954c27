/*
 * xpath.h - evaluates XPath expressions on a parsed document.
 */
#ifndef CLUSTERD_DOMAIN_XPATH_H
#define CLUSTERD_DOMAIN_XPATH_H

#include <libxml/xpath.h>

#include "common/cleanup.h"

DEFINE_CLEANUP(cleanup_xpath_context, xmlXPathContext *, xmlXPathFreeContext)
DEFINE_CLEANUP(cleanup_xpath_object, xmlXPathObject *, xmlXPathFreeObject)
#define AUTO_XPATH CLEANUP(cleanup_xpath_object)

/* Returns the result, owned by the caller, or NULL if memory is exhausted. */
static inline xmlXPathObject *xpath_evaluate(xmlDoc *document, const char *path)
{
    CLEANUP(cleanup_xpath_context) xmlXPathContext *context = xmlXPathNewContext(document);

    return context != NULL ? xmlXPathEval((const xmlChar *)path, context) : NULL;
}

#endif
