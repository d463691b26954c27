/*
 * xml_facts.h - all that the core reads from domain XML.
 *
 * `xml` may be NULL. LEGACY: 1.0.0 and earlier searched the text, and so also matched comments and
 * descriptions. These functions do the same unless `parse` is set, which it is from level 9 on.
 */
#ifndef CLUSTERD_CORE_XML_FACTS_H
#define CLUSTERD_CORE_XML_FACTS_H

bool xml_uses_huge_pages(const char *xml, bool parse);
/* Whether the memory is shared or in a file, and so gets no transparent huge pages by default. */
bool xml_uses_small_pages(const char *xml);
/* Whether QEMU allocates or locks all memory before the guest runs. */
bool xml_preallocates_memory(const char *xml);
/* A plain search for text, which spares most definitions a slower scan. */
bool xml_contains(const char *xml, const char *text);
bool xml_has_emulated_tpm(const char *xml);
bool xml_uses_host_cpu(const char *xml, bool parse);
bool xml_has_shareable_disk(const char *xml, bool parse);
bool xml_names_file_in(const char *xml, const char *directory, bool parse);
/* Counts only files such as a kernel or a log. */
bool xml_names_non_disk_file_in(const char *xml, const char *directory, bool parse);

#endif
