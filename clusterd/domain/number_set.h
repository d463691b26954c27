/* number_set.h - libvirt's sets of CPU or NUMA node numbers, such as "0-7,^3,12". */
#ifndef CLUSTERD_DOMAIN_NUMBER_SET_H
#define CLUSTERD_DOMAIN_NUMBER_SET_H

#define NUMBER_SET_MAX 16384 /* libvirt's limit for CPU numbers */

struct number_set {
    bool has[NUMBER_SET_MAX];
};

/* Returns false if the text is malformed. */
bool number_set_parse(const char *text, struct number_set *set);

#endif
