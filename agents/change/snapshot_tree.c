#include "change/snapshot_tree.h"

#include <stdlib.h>
#include <string.h>

#include "common/cleanup.h"
#include "common/rc.h"

const char *snapshot_tree_current(const struct snapshot_list *list)
{
    for (size_t i = 0; i < list->n; i++) {
        if (list->item[i].kind == KIND_SNAPSHOT && list->item[i].current) {
            return list->item[i].name;
        }
    }
    return "";
}

void snapshot_tree_set_current(struct snapshot_list *list, const char *name)
{
    for (size_t i = 0; i < list->n; i++) {
        list->item[i].current = list->item[i].kind == KIND_SNAPSHOT && strcmp(list->item[i].name, name) == 0;
    }
}

static int give_to_grandparent(struct snapshot_list_item *item, const struct snapshot *removed, struct err *e)
{
    CLEANUP(snapshot_fini) struct snapshot child = {.tree = NULL};
    int rc = snapshot_parse(item->xml, &child, e);
    char *xml;

    if (rc != RC_OK || strcmp(child.parent, removed->name) != 0) {
        return rc;
    }
    xml = snapshot_change_parent(&child, removed->parent);
    if (xml == NULL) {
        return err_set(e, RC_NO_MEMORY, "out of memory");
    }
    free(item->xml);
    item->xml = xml;
    return RC_OK;
}

int snapshot_tree_remove(struct snapshot_list *list, struct snapshot_list_item *item,
                         const struct snapshot *parsed, struct err *e)
{
    int rc = RC_OK;

    if (item->current) {
        snapshot_tree_set_current(list, parsed->parent);
    }
    snapshot_list_remove(list, item);
    for (size_t i = 0; i < list->n && rc == RC_OK; i++) {
        if (list->item[i].kind == KIND_SNAPSHOT) {
            rc = give_to_grandparent(&list->item[i], parsed, e);
        }
    }
    return rc;
}

unsigned snapshot_tree_drop_checkpoints(struct snapshot_list *list)
{
    unsigned dropped = 0;

    for (size_t i = list->n; i-- > 0;) {
        if (list->item[i].kind == KIND_CHECKPOINT) {
            snapshot_list_remove(list, &list->item[i]);
            dropped++;
        }
    }
    return dropped;
}
