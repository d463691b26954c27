#include "common/dns_name.h"

#include <stdio.h>
#include <string.h>

#define BLANKS " \t\r"

static char lower_case(char c)
{
    return c >= 'A' && c <= 'Z' ? (char)(c - 'A' + 'a') : c;
}

bool dns_is_name(const char *text)
{
    size_t len = strspn(text, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-");

    return text[len] == '\0' && len < DNS_NAME_SIZE && strspn(text, "0123456789.-") < len;
}

bool dns_is_fence_address_key(const char *key)
{
    size_t len = strcspn(key, ".");

    return (len == strlen("ip") || len == strlen("ipaddr")) && strncmp(key, "ipaddr", len) == 0;
}

bool dns_next_hosts_file_name(const char **cursor, char name[DNS_NAME_SIZE])
{
    while (**cursor != '\0') {
        const char *word = *cursor + strspn(*cursor, BLANKS "\n");
        size_t len = strcspn(word, *word == '#' ? "\n" : BLANKS "\n#");

        *cursor = word + len;
        if (len >= DNS_NAME_SIZE) {
            continue;
        }
        for (size_t i = 0; i < len; i++) {
            name[i] = lower_case(word[i]);
        }
        name[len] = '\0';
        if (dns_is_name(name)) { /* neither an address nor a comment */
            return true;
        }
    }
    return false;
}

bool dns_is_needed_for(const char *text, const char *hosts_file)
{
    char wanted[DNS_NAME_SIZE], name[DNS_NAME_SIZE];

    if (!dns_is_name(text) || !dns_next_hosts_file_name(&text, wanted)) {
        return false;
    }
    while (dns_next_hosts_file_name(&hosts_file, name)) {
        if (strcmp(name, wanted) == 0) {
            return false;
        }
    }
    return true;
}

const char *dns_servers_of_mount(const char *source)
{
    if (source != NULL && strncmp(source, "//", 2) == 0) {
        return source + 2;
    }
    return source != NULL && strchr(source, ':') != NULL ? source : NULL;
}

bool dns_next_mount_server(const char **cursor, char server[DNS_NAME_SIZE])
{
    const char *end;

    if (*cursor == NULL) {
        return false;
    }
    (void)snprintf(server, DNS_NAME_SIZE, "%.*s", (int)strcspn(*cursor, ":,/"), *cursor);
    end = *cursor + strcspn(*cursor, ",/");
    *cursor = *end == ',' ? end + 1 : NULL;
    return true;
}
