/* lab-pki CLUSTER HOST ADDRESS [HOST ADDRESS]... - creates a CA and a certificate for each host. It prints
 * one request for `host configure` per host. */
#include <json-c/json.h>
#include <stdio.h>

#include "common/rc.h"
#include "pki/pki.h"

static void put(struct json_object *o, const char *key, const char *text)
{
    (void)json_object_object_add(o, key, json_object_new_string(text));
}

static void print(const char *cluster, const struct pki_pair *ca, const struct pki_pair *host)
{
    struct json_object *request = json_object_new_object(), *pki = json_object_new_object();

    put(request, "cluster", cluster);
    put(pki, "ca", ca->cert);
    put(pki, "ca_key", ca->key);
    put(pki, "cert", host->cert);
    put(pki, "key", host->key);
    (void)json_object_object_add(request, "pki", pki);
    (void)puts(json_object_to_json_string_ext(request, JSON_C_TO_STRING_PLAIN));
    json_object_put(request);
}

int main(int argc, char **argv)
{
    struct err e = ERR_INIT;
    struct pki_pair ca, host;
    int rc = argc < 4 || argc % 2 != 0 ? RC_USAGE : pki_make_ca(argv[1], &ca, &e);

    for (int i = 2; i + 1 < argc && rc == RC_OK; i += 2) {
        const char *const address[] = {argv[i + 1]};

        rc = pki_issue_host_certificate(&ca, argv[i], address, 1, &host, &e);
        if (rc == RC_OK) {
            print(argv[1], &ca, &host);
            pki_fini(&host);
        }
    }
    if (rc != RC_OK) {
        (void)fprintf(stderr, "lab-pki: %s\n", rc == RC_USAGE ? "CLUSTER HOST ADDRESS…" : e.msg);
        return 1;
    }
    pki_fini(&ca);
    return 0;
}
