/* site.c - the `site` commands, which manage the other clusters that take part in replication. */
#include <stdio.h>
#include <string.h>

#include "host/ask.h"
#include "cli.h"
#include "request/client.h"
#include "common/rate.h"
#include "common/units.h"
#include "output/output.h"
#include "replica/devices.h"
#include "request/query.h"
#include "request/value.h"
#include "site_host.h"

#define KEY_MS          20000
#define FINGERPRINT_LEN 64 /* a pairing key is FINGERPRINT-SECRET; this is the CA fingerprint's length */
#define DEFAULT_PORT    5414

static void print_site_list(struct json_object *document)
{
    struct json_object *list = out_get(document, "sites");
    struct table *t = table_new(6);

    table_cell(t, "SITE");
    table_cell(t, "STATE");
    table_cell(t, "SEND TO");
    table_cell(t, "RECEIVE ON VOLUME");
    table_cell(t, "QUOTA");
    table_cell(t, "VERIFY DAILY");
    for (size_t i = 0; i < out_length(list); i++) {
        struct json_object *o = json_object_array_get_idx(list, i);

        table_cell(t, "%s", out_text(o, "name"));
        table_cell(t, "%s", out_bool(o, "paired") ? "paired" : "not connected yet");
        table_cell(t, "%s", out_text(o, "addresses"));
        table_cell(t, "%s", out_text(o, "volume"));
        table_cell(t, "%s", out_int(o, "share") > 0 ? size_text((uint64_t)out_int(o, "share")).text : "-");
        table_cell(t, "%s", out_bool(o, "prove") ? "yes" : "-");
    }
    table_print(t, 0);
}

static int run_site_list(struct cli *c)
{
    return query_print(c, "site list", NULL, NULL, print_site_list, "list the sites");
}

/* ---- accept ---- */

/* Prints how to open the port in this host's firewall. */
static void print_open_port_instructions(struct json_object *firewalls, int port)
{
    if (list_has(firewalls, "firewalld")) {
        printf("  for the zone that faces the other site (firewall-cmd --get-active-zones): firewall-cmd "
               "--permanent "
               "--zone=ZONE --add-port=%d/tcp; firewall-cmd --reload\n",
               port);
    } else if (list_has(firewalls, "ufw")) {
        printf("  ufw allow %d/tcp comment replicas\n", port);
    } else if (list_has(firewalls, "nftables")) {
        printf("  add to the input chain in /etc/nftables.conf, before any drop rule: tcp dport %d accept\n",
               port);
    } else if (list_has(firewalls, "iptables")) {
        printf("  iptables -I INPUT -p tcp --dport %d -j ACCEPT   # then save the rule so that it survives a "
               "reboot\n",
               port);
    } else {
        printf(
            "  no firewall was found on this host; any firewall between the sites must allow TCP port %d\n",
            port);
    }
}

/* Writes this site's addresses as a list such as "10.0.0.1,10.0.0.2". Appends the port to each address
 * unless it is the default port. */
static void format_site_address_list(struct json_object *local_site, char *out, size_t size)
{
    struct json_object *list = out_get(local_site, "addresses");
    int port = (int)out_int(local_site, "port");
    size_t len = 0;

    out[0] = '\0';
    for (size_t i = 0; i < out_length(list) && len < size; i++) {
        const char *address = text_at(list, i);
        bool six = strchr(address, ':') != NULL && port != DEFAULT_PORT;

        len += (size_t)snprintf(out + len, size - len, "%s%s%s%s", i > 0 ? "," : "", six ? "[" : "", address,
                                six ? "]" : "");
        if (port != DEFAULT_PORT && len < size) {
            len += (size_t)snprintf(out + len, size - len, ":%d", port);
        }
    }
}

/* Prints the `site add` command to run at the other site, and how to open the firewall. `local_site`
 * describes this site. `key_info` is {"authority", "secret", "firewalls"}. The bool `show_key` says whether
 * to print the pairing key; it is false for a site that is already paired. */
static void print_site_pairing_instructions(struct cli *c, struct json_object *local_site,
                                            struct json_object *key_info, bool show_key)
{
    char addresses[1024], text[160] = "";
    AUTO_JSON struct json_object *document = NULL;

    format_site_address_list(local_site, addresses, sizeof addresses);
    if (show_key) {
        (void)snprintf(text, sizeof text, "%s-%s", out_text(key_info, "authority"),
                       out_text(key_info, "secret"));
    }
    document =
        client_args("accepted", c->arg[0], "key", show_key ? text : NULL, "addresses", addresses, NULL);
    if (!output_document(c, document, NULL)) {
        printf(
            "site '%s' may now send replicas to this cluster. Run this command on a node of that site:\n\n",
            c->arg[0]);
        printf("  clusterctl site add %s --address %s%s%s\n\n", out_text(local_site, "name"), addresses,
               show_key ? " --key " : "", text);
        printf("%sOpen the replication port on each node of this cluster:\n\n",
               show_key ? "The key is shown only once, and only one cluster can use it.\n\n" : "");
        print_open_port_instructions(out_get(key_info, "firewalls"), (int)out_int(local_site, "port"));
    }
}

/* Returns the site's entry in the reply to `site list`, or NULL. */
static struct json_object *find_site(struct json_object *list, const char *name)
{
    struct json_object *sites = out_get(list, "sites");

    for (size_t i = 0; i < out_length(sites); i++) {
        struct json_object *o = json_object_array_get_idx(sites, i);

        if (strcmp(out_text(o, "name"), name) == 0) {
            return o;
        }
    }
    return NULL;
}

static int refuse_if_replicas_on_devices(struct cli *c, struct json_object *site)
{
    struct err err = ERR_INIT;

    return replica_devices_check_site_has_none(site, &err) != 0
               ? cli_refuse(c, err.rc, err.hint, "%s", err.msg)
               : 0;
}

/* Carries out --directory, and puts the resulting volume in `args`. */
static int prepare_directory(struct cli *c, struct json_object *args)
{
    const char *directory = cli_value(c, "directory");
    char volume[NAME_SIZE];
    int rc;

    if (directory == NULL) {
        return cli_flag(c, "force") ? cli_refuse(c, RC_USAGE, NULL, "--force works only with --directory")
                                    : 0;
    }
    if (cli_flag(c, "volume") || cli_flag(c, "index-volume")) {
        return cli_refuse(c, RC_USAGE, NULL,
                          "--directory cannot be combined with --volume or --index-volume");
    }
    rc = site_host_prepare(c, directory, volume);
    if (rc == 0) {
        put_text(args, "volume", volume);
    }
    return rc;
}

/* The request replaces all of a site's settings, so it must repeat those that the user has omitted. */
static void keep_omitted_settings(const struct cli *c, struct json_object *site, struct json_object *args)
{
    static const char *const keys[] = {"volume", "share", "prove", "moves"};

    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++) {
        if (out_get(args, keys[i]) == NULL && !out_is_null(site, keys[i]) &&
            !cli_flag(c, cli_format("no-%s", keys[i]).text)) {
            put_json(args, keys[i], json_object_get(out_get(site, keys[i])));
        }
    }
}

static int run_site_accept(struct cli *c)
{
    AUTO_JSON struct json_object *args = client_args("site", c->arg[0], NULL);
    AUTO_JSON struct json_object *list = NULL, *result = NULL, *request = json_object_new_object();
    struct asked key = {.host = "this host", .way = ASK_HERE, .request = request};
    struct json_object *site;
    bool known; /* the site's certificate authority is known, so the site needs no pairing key */
    int rc;

    if ((cli_flag(c, "prove") && cli_flag(c, "no-prove")) ||
        (cli_flag(c, "moves") && cli_flag(c, "no-moves"))) {
        return cli_refuse(c, RC_USAGE, NULL, "an option cannot be combined with its opposite");
    }
    query_fields(c, &site_type, args);
    rc = prepare_directory(c, args);
    rc = rc != 0 ? rc : query_get(c, "site list", NULL, &list, "list the sites");
    site = find_site(list, c->arg[0]);
    known = !out_is_null(site, "authority");
    keep_omitted_settings(c, site, args);
    if (rc == 0 && site != NULL && replica_devices_site_volumes_change(site, args)) {
        rc = refuse_if_replicas_on_devices(c, site);
    }
    if (rc == 0) {
        ask_hosts_in_parallel("site-key", &key, 1, KEY_MS);
        rc = key.result != NULL ? 0 : cli_fail(c, &key.err, "cannot generate a site key");
    }
    if (rc == 0 && !known) {
        put_text(args, "hash", out_text(key.result, "hash"));
    }
    if (rc == 0) {
        rc = query_get(c, "site accept", json_object_get(args), &result, "accept the site");
    }
    if (rc == 0) {
        value_print_options(c, c->arg[0]);
        print_site_pairing_instructions(c, out_get(list, "here"), key.result, !known);
    }
    json_object_put(key.result);
    return rc;
}

/* ---- add, remove ---- */

static int run_site_add(struct cli *c)
{
    AUTO_JSON struct json_object *args = client_args("site", c->arg[0], NULL);
    const char *key = cli_value(c, "key");

    query_fields(c, &site_type, args);
    if (key != NULL && (strlen(key) <= FINGERPRINT_LEN + 1 || key[FINGERPRINT_LEN] != '-')) {
        return cli_refuse(c, RC_USAGE,
                          "copy the whole key. To get it, run at the other site: clusterctl site accept NAME "
                          "--volume VOLUME",
                          "the value of --key is incomplete or malformed");
    }
    if (key != NULL) {
        put_json(args, "peer", json_object_new_string_len(key, FINGERPRINT_LEN));
        put_text(args, "secret", key + FINGERPRINT_LEN + 1);
    }
    return query_change(
        c, "site add", STEAL(args), "site", "add the site",
        cli_format("added; to replicate a VM to that site: clusterctl replica add VM --to %s", c->arg[0])
            .text);
}

static int run_site_remove(struct cli *c)
{
    AUTO_JSON struct json_object *list = NULL;
    struct err ignored = ERR_INIT; /* the removal reports the same error */
    struct json_object *site =
        client_call(c, "site list", NULL, &list, &ignored) == 0 ? find_site(list, c->arg[0]) : NULL;
    int rc = site != NULL ? refuse_if_replicas_on_devices(c, site) : 0;

    if (rc != 0) {
        return rc;
    }
    return query_change(c, "site remove", client_args("site", c->arg[0], NULL), "removed", "remove the site",
                        "removed; replicas received from that site remain on their volume");
}

const struct cli_handler cmd_site[] = {
    {"site list", run_site_list},
    {"site accept", run_site_accept},
    {"site add", run_site_add},
    {"site remove", run_site_remove},
    {NULL, NULL},
};
