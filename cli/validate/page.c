/*
 * page.c - a program that converts a validation's XML to HTML, using the embedded style sheet report.xsl.
 *
 * It is a separate program so that clusterctl does not have to load libxslt.
 */
#include <unistd.h>

#include <libxml/parser.h>
#include <libxslt/transform.h>
#include <libxslt/xsltutils.h>

static const unsigned char report_xsl[] = {
#embed "../../xml/report.xsl"
};

#define DEADLINE_S 60

int main(void)
{
    xmlDoc *style, *in, *out;
    xsltStylesheet *sheet;
    int written;

    (void)alarm(DEADLINE_S);
    style =
        xmlReadMemory((const char *)report_xsl, (int)sizeof report_xsl, "report.xsl", NULL, XML_PARSE_NONET);
    sheet = style != NULL ? xsltParseStylesheetDoc(style) : NULL;
    in = xmlReadFd(STDIN_FILENO, "validation", NULL, XML_PARSE_NONET | XML_PARSE_HUGE);
    out = sheet != NULL && in != NULL ? xsltApplyStylesheet(sheet, in, NULL) : NULL;
    written = out != NULL ? xsltSaveResultToFd(STDOUT_FILENO, out, sheet) : -1;
    xmlFreeDoc(out);
    xmlFreeDoc(in);
    xsltFreeStylesheet(sheet); /* also frees `style` */
    return written > 0 ? 0 : 1;
}
