/* cycle_cipher.c - applies the rule of domain/encryption.h to a backup or replica. */
#include "replica/send/cycle_impl.h"

#include <stdio.h>
#include <string.h>

#include "common/rc.h"
#include "domain/xml_read.h"
#include "replica/store/definition.h"

/* Returns the check value of the key that the target has for the disk, "" if it holds the disk in plain form,
 * or NULL if it lacks the disk. */
static const char *stored_key(const struct cycle *c, const char *disk)
{
    for (unsigned i = 0; i < c->there.keys.disks; i++) {
        if (strcmp(c->there.keys.disk[i].name, disk) == 0) {
            return c->there.keys.disk[i].check;
        }
    }
    return NULL;
}

/* A replica stays in its form, because a change needs a full transfer, and slows a failover down. */
static int check_site_takes_encrypted_disk(struct cycle *c, const char *disk, const struct passphrase *p,
                                           struct err *e)
{
    const char *key = stored_key(c, disk);
    int rc;

    if (key != NULL) {
        return key[0] != '\0' ? RC_OK : err_set(e, RC_DENIED, "the replica was begun without encryption");
    }
    c->to->secret = p->secret;
    rc = c->to->target->get_state(c->to, &c->there, e);
    c->to->secret = NULL;
    if (rc != RC_OK || c->there.cannot_decrypt[0] == '\0') {
        return rc;
    }
    return err_set(e, RC_DENIED, "at the replica site, %s", c->there.cannot_decrypt);
}

/* Returns RC_DENIED if the disk cannot be encrypted. */
static int derive_cipher(struct cycle *c, const struct mark_disk *d, struct cipher *out, struct err *e)
{
    AUTO_PASSPHRASE struct passphrase *passphrase = NULL;
    char salt[sizeof out->label.salt];

    if (!c->to->work->encrypts) {
        return err_set(e, RC_DENIED, "the cluster is below feature level %u", SHORTCOMINGS_LEVEL);
    }
    if (passphrase_read(&d->secret, &passphrase, e) != RC_OK ||
        (!cycle_is_backup(c) && check_site_takes_encrypted_disk(c, d->name, passphrase, e) != RC_OK)) {
        return e->rc;
    }
    (void)snprintf(salt, sizeof salt, "%s/%s", c->to->vm->uuid, d->name);
    return cipher_derive(passphrase, salt, out, e);
}

/* Schedules and replicas that already run never stop for lack of consent. Nor does anything before the
 * cluster can record a consent. */
static bool continues_without_consent(const struct cycle *c)
{
    if (!c->to->work->encrypts) {
        return true;
    }
    if (cycle_is_backup(c)) {
        return c->to->is_scheduled;
    }
    return c->there.newest != 0 || c->there.keys.disks > 0 || (c->there.coming != 0 && !c->there.has_keys);
}

static int choose_cipher(struct cycle *c, struct mark_disk *d, struct cipher *cipher, struct err *e)
{
    bool has_consent = shortcomings_accept(c->to->vm->accepted, SHORTCOMING_UNENCRYPTED, d->name);
    struct err why = ERR_INIT;
    /* For a replica, consent is also the way to choose the faster failover. */
    int rc = has_consent && !cycle_is_backup(c) ? RC_DENIED : derive_cipher(c, d, cipher, &why);

    if (rc == RC_OK) {
        d->cipher = cipher;
        return RC_OK;
    }
    if (rc == RC_DENIED && (has_consent || continues_without_consent(c))) {
        shortcomings_add(c->news->shortcomings, SHORTCOMING_UNENCRYPTED, d->name);
        (void)snprintf(c->news->why_plain, sizeof c->news->why_plain, "%s", has_consent ? "" : why.msg);
        return RC_OK;
    }
    *e = why;
    return rc == RC_DENIED ? source_refuse_plain_copy(c->to->vm->name, c->to->vm->accepted, d->name, e) : rc;
}

static int label_definition(struct source *vm, struct err *e)
{
    AUTO_XML_DOC xmlDoc *doc = xml_read(vm->xml, strlen(vm->xml), "the VM's definition", e);
    char *xml;

    if (doc == NULL) {
        return e->rc;
    }
    cipher_remove_labels(doc);
    for (const struct mark_disk *d = vm->disks.disk; d < vm->disks.disk + vm->disks.disks; d++) {
        if (d->cipher != NULL) {
            cipher_add_label(doc, d->name, &d->cipher->label);
        }
    }
    xml = serialize_domain_xml(doc, e);
    if (xml == NULL) {
        return e->rc;
    }
    free(vm->xml);
    vm->xml = xml;
    return strlen(xml) < DELTA_XML_MAX ? RC_OK : err_set(e, RC_REFUSED, "the VM's domain XML is too long");
}

int cycle_choose_ciphers(struct cycle *c, struct err *e)
{
    bool needs_labels = cipher_has_labels(c->vm->xml);

    for (unsigned i = 0; i < c->vm->disks.disks; i++) {
        struct mark_disk *d = &c->vm->disks.disk[i];
        const char *before;

        if (d->is_encrypted && choose_cipher(c, d, &c->cipher[i], e) != RC_OK) {
            return e->rc;
        }
        before = stored_key(c, d->name);
        if (before != NULL && strcmp(before, d->cipher != NULL ? d->cipher->label.check : "") != 0) {
            c->has_new_key = true;
        }
        needs_labels = needs_labels || d->cipher != NULL;
    }
    return needs_labels ? label_definition(c->vm, e) : RC_OK;
}
