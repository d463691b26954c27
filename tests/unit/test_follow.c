/*
 * Tests that changes made to a running VM, for example with virsh, are copied into the domain XML that the
 * cluster stores. The inputs are XML dumps that libvirt 9.0 produced after each change, and XML written for
 * special cases.
 */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/rc.h"
#include "domain/follow.h"

#ifndef DUMPS /* the build says where they are */
#define DUMPS "tests/unit/follow"
#endif
#define UUID "0f0e0d0c-0b0a-0908-0706-050403020100"
#define HEAD "<domain type='qemu'><name>web1</name><uuid>" UUID "</uuid>"

static char *load(const char *name)
{
    char path[512], *text = calloc(1, 64 << 10);
    FILE *f;

    (void)snprintf(path, sizeof path, DUMPS "/%s.xml", name);
    f = fopen(path, "r");
    assert_non_null(f);
    assert_true(fread(text, 1, (64 << 10) - 1, f) > 0);
    (void)fclose(f);
    return text;
}

static void parse(const char *xml, struct domain *d)
{
    struct err e = ERR_INIT;

    assert_int_equal(domain_parse(xml, strlen(xml), "it", d, &e), RC_OK);
}

/* d follows; what has changed has to be `says`. Asked again, nothing has. */
static void follow(struct domain *d, struct domain *next, const char *live, const char *says)
{
    for (int again = 0; again < 2; again++) {
        struct follow f = {.whole = true};
        struct err e = ERR_INIT;

        assert_int_equal(domain_update_from_live(d, next, live, &f, &e), RC_OK);
        buf_u8(&f.changed, 0);
        assert_string_equal((char *)f.changed.data, again ? "" : says);
        follow_fini(&f);
    }
}

#define LINES 256

static unsigned lines_of(char *text, const char *line[LINES])
{
    unsigned n = 0;

    for (char *at; (at = strsep(&text, "\n")) != NULL && n < LINES;) {
        line[n++] = at + strspn(at, " ");
    }
    return n;
}

static void add_line(char out[4096], const char *line)
{
    size_t len = strlen(out);

    (void)snprintf(out + len, 4096 - len, "%s\n", line);
}

/* The lines that a text has lost and got, by the longest sequence that both have. */
static void differing(char *was, char *is, char gone[4096], char come[4096])
{
    static unsigned same[LINES + 1][LINES + 1];
    const char *a[LINES], *b[LINES];
    unsigned n = lines_of(was, a), m = lines_of(is, b), i, j;

    gone[0] = come[0] = '\0';
    memset(same, 0, sizeof same);
    for (i = n; i-- > 0;) {
        for (j = m; j-- > 0;) {
            unsigned skip = same[i + 1][j] > same[i][j + 1] ? same[i + 1][j] : same[i][j + 1];

            same[i][j] = strcmp(a[i], b[j]) == 0 ? same[i + 1][j + 1] + 1 : skip;
        }
    }
    for (i = j = 0; i < n || j < m;) {
        if (i < n && j < m && strcmp(a[i], b[j]) == 0) {
            i++, j++;
        } else if (j == m || (i < n && same[i + 1][j] >= same[i][j + 1])) {
            add_line(gone, a[i++]);
        } else {
            add_line(come, b[j++]);
        }
    }
}

#define VOL  "/var/lib/clusterd/volumes/vol1"
#define SLOT "<address type='pci' domain='0x0000' bus='0x00' slot='0x09' function='0x0'/>\n"
#define DISK                                                                                                 \
    "<disk type='file' device='disk'>\n<driver name='qemu' type='raw' cache='none'/>\n"                      \
    "<source file='" VOL "/h1/b.raw'/>\n<target dev='vdb' bus='virtio'/>\n" SLOT "</disk>\n"
#define CARD(link)                                                                                           \
    "<interface type='bridge'>\n<mac address='52:54:00:aa:00:01'/>\n<source bridge='br0'/>\n"                \
    "<model type='virtio'/>\n" SLOT link "</interface>\n"

/* The changes are applied in the order in which virsh made them. */
static void a_virsh_change_alters_only_the_affected_lines_of_the_stored_xml(void **unused)
{
    static const struct {
        const char *dump, *says, *gone, *come;
    } table[] = {
        {"00-started", "", "", ""},
        {"01-disk-attached", "disk vdb attached: " VOL "/h1/b.raw", "", DISK},
        {"02-ejected", "sda: " VOL "/a.iso ejected", "<source file='" VOL "/a.iso'/>\n", ""},
        {"03-inserted", "sda: empty -> " VOL "/b.iso", "",
         "<source file='" VOL "/b.iso' startupPolicy='optional'/>\n"},
        {"04-disk-detached", "disk vdb detached: " VOL "/h1/b.raw", DISK, ""},
        {"05-card-attached", "network card 52:54:00:aa:00:01 attached: bridge br0", "", CARD("")},
        {"06-link-down", "network card 52:54:00:aa:00:01: link is down", "", "<link state='down'/>\n"},
        {"07-card-detached", "network card 52:54:00:aa:00:01 detached: bridge br0",
         CARD("<link state='down'/>\n"), ""},
        {"08-cpus", "cpus 1 -> 2", "<vcpu placement='static' current='1'>4</vcpu>\n",
         "<vcpu placement='static' current='2'>4</vcpu>\n"},
        {"09-memory", "memory module attached: dimm 128 MiB 0",
         "<memory unit='MiB'>256</memory>\n<currentMemory unit='MiB'>256</currentMemory>\n",
         "<memory unit='MiB'>384</memory>\n<currentMemory unit='MiB'>384</currentMemory>\n"
         "<memory model='dimm'>\n<target>\n<size "
         "unit='KiB'>131072</size>\n<node>0</node>\n</target>\n</memory>\n"},
        {"10-redirected", "redirected USB device attached: usb tcp", "",
         "<redirdev bus='usb' type='tcp'>\n<source mode='bind' host='127.0.0.1' service='4000' tls='no'/>\n"
         "<protocol type='raw'/>\n<address type='usb' bus='0' port='1'/>\n</redirdev>\n"},
    };
    char *defined = load("defined"), gone[4096], come[4096];
    struct domain d;

    (void)unused;
    parse(defined, &d);
    free(defined);
    for (size_t i = 0; i < sizeof table / sizeof *table; i++) {
        char *live = load(table[i].dump), *before = strdup(d.xml), *after;

        follow(&d, NULL, live, table[i].says);
        after = strdup(d.xml);
        differing(before, after, gone, come);
        assert_string_equal(gone, table[i].gone);
        assert_string_equal(come, table[i].come);
        free(before), free(after);
        free(live);
    }
    domain_fini(&d);
}

static uint64_t has_kib; /* by the guest's balloon */

static uint64_t balloon(void)
{
    return has_kib;
}

/* The result of `virsh setmem` is stored in <currentMemory> once the balloon has reached it. */
static void a_new_balloon_size_is_saved_as_current_memory_in_the_stored_xml(void **unused)
{
    static const struct {
        const char *defined, *runs, *becomes;
        uint64_t has_kib;
    } table[] = {
        {"<memory unit='GiB'>1</memory>", "<memory>1048576</memory><currentMemory>1048576</currentMemory>",
         NULL, 1},
        {"<memory unit='GiB'>1</memory>", "<memory>1048576</memory><currentMemory>900000</currentMemory>",
         NULL, 0},
        {"<memory unit='GiB'>1</memory>", "<memory>1048576</memory><currentMemory>900000</currentMemory>",
         "<memory unit='GiB'>1</memory><currentMemory unit='MiB'>512</currentMemory>", 524288},
        {"<memory unit='GiB'>1</memory><currentMemory unit='MiB'>512</currentMemory>",
         "<memory>1048576</memory><currentMemory>525000</currentMemory>", NULL, 524288},
        {"<memory unit='GiB'>1</memory><currentMemory unit='MiB'>512</currentMemory>",
         "<memory>1048576</memory><currentMemory>1048576</currentMemory>",
         "<memory unit='GiB'>1</memory><currentMemory unit='MiB'>1024</currentMemory>", 1048576},
    };

    (void)unused;
    for (size_t i = 0; i < sizeof table / sizeof *table; i++) {
        struct follow f = {.whole = true, .balloon_kib = balloon};
        const char *becomes = table[i].becomes ? table[i].becomes : table[i].defined;
        struct err e = ERR_INIT;
        char defined[512], runs[512];
        struct domain d;

        has_kib = table[i].has_kib;
        (void)snprintf(defined, sizeof defined, HEAD "%s</domain>", table[i].defined);
        (void)snprintf(runs, sizeof runs, HEAD "%s</domain>", table[i].runs);
        parse(defined, &d);
        assert_int_equal(domain_update_from_live(&d, NULL, runs, &f, &e), RC_OK);
        assert_non_null(strstr(d.xml, becomes));
        follow_fini(&f);
        domain_fini(&d);
    }
}

#define USB                                                                                                  \
    "<hostdev mode='subsystem' type='usb' managed='yes'><source>%s</source>"                                 \
    "<alias name='hostdev0'/><address type='usb' bus='0' port='2'/></hostdev>"

/* Storing it would prevent a start on other hosts. It is reported because it blocks migration. */
static void a_hot_plugged_host_device_is_reported_but_not_stored(void **unused)
{
    static const char defined[] =
        HEAD "<devices><hostdev mode='subsystem' type='usb'><source><vendor id='0x1050'/>"
             "<product id='0x0407'/></source></hostdev></devices></domain>";
    char first[512], second[512], live[2048];
    struct follow f = {.whole = true};
    struct err e = ERR_INIT;
    struct domain d;

    (void)unused;
    (void)snprintf(first, sizeof first, USB,
                   "<vendor id='0x1050'/><product id='0x0407'/><address bus='1' device='2'/>");
    (void)snprintf(second, sizeof second, USB, "<address bus='1' device='3'/>");
    (void)snprintf(live, sizeof live, HEAD "<devices>%s%s</devices></domain>", first, second);
    parse(defined, &d);
    assert_int_equal(domain_update_from_live(&d, NULL, live, &f, &e), RC_OK);
    assert_int_equal(f.changed.len, 0);
    buf_u8(&f.apart, 0);
    assert_string_equal((char *)f.apart.data, "host device usb 1 3");
    assert_string_equal(d.xml, defined);
    follow_fini(&f);
    (void)snprintf(live, sizeof live, HEAD "<devices/></domain>");
    follow(&d, NULL, live, "host device detached: usb 0x1050 0x0407");
    domain_fini(&d);
}

/* The pending edits are kept. */
static void changes_to_a_running_vm_are_merged_into_the_xml_for_its_next_start(void **unused)
{
    static const char frame[] =
        HEAD "<memory unit='MiB'>%s</memory><vcpu current='%s'>4</vcpu><devices>%s%s</devices></domain>";
    static const char a[] = "<disk type='file'><source file='/v/a'/><target dev='vda'/></disk>";
    static const char moved[] = "<disk type='file'><source file='/v/s'/><target dev='vda'/></disk>";
    static const char b[] =
        "<disk type='file'><driver cache='none'/><source file='/v/b'/><target dev='vdb'/></disk>";
    static const char c[] = "<disk type='file'><source file='/v/c'/><target dev='vdb'/></disk>";
    static const struct {
        const char *was[4], *next[4], *now[4], *becomes[4];
    } table[] = {
        {{"64", "1", a, ""}, {"99", "1", a, ""}, {"64", "2", moved, b}, {"99", "2", moved, b}},
        {{"64", "1", a, ""}, {"64", "3", a, c}, {"64", "2", a, b}, {"64", "3", a, c}},
        {{"64", "1", a, b}, {"64", "1", a, ""}, {"64", "1", moved, b}, {"64", "1", moved, ""}},
        {{"64", "1", a, b}, {"99", "1", a, b}, {"64", "1", a, ""}, {"99", "1", a, ""}},
    };

    (void)unused;
    for (size_t i = 0; i < sizeof table / sizeof *table; i++) {
        const char *const *const texts[] = {table[i].was, table[i].next, table[i].now, table[i].becomes};
        struct follow f = {.whole = true};
        struct err e = ERR_INIT;
        struct domain d, next;
        char text[4][1024];

        for (int k = 0; k < 4; k++) {
            (void)snprintf(text[k], sizeof text[k], frame, texts[k][0], texts[k][1], texts[k][2],
                           texts[k][3]);
        }
        parse(text[0], &d);
        parse(text[1], &next);
        assert_int_equal(domain_update_from_live(&d, &next, text[2], &f, &e), RC_OK);
        assert_string_equal(d.xml, text[2]);
        assert_string_equal(next.xml, text[3]);
        follow_fini(&f);
        domain_fini(&d);
        domain_fini(&next);
    }
}

static void one_sync_updates_the_stored_xml_even_after_several_changes_to_a_running_vm(void **unused)
{
    static const char *const dumps[] = {"00-started",   "01-disk-attached", "02-ejected",
                                        "03-inserted",  "04-disk-detached", "05-card-attached",
                                        "06-link-down", "07-card-detached", "08-cpus",
                                        "09-memory",    "10-redirected"};

    (void)unused;
    for (size_t i = 0; i < sizeof dumps / sizeof *dumps; i++) {
        for (size_t k = 0; k < sizeof dumps / sizeof *dumps; k++) {
            char *defined = load("defined"), *first = load(dumps[i]), *then = load(dumps[k]);
            struct follow f = {.whole = true};
            struct err e = ERR_INIT;
            struct domain d;

            parse(defined, &d);
            assert_int_equal(domain_update_from_live(&d, NULL, first, &f, &e), RC_OK);
            assert_int_equal(domain_update_from_live(&d, NULL, then, &f, &e), RC_OK);
            follow_fini(&f);
            follow(&d, NULL, then, "");
            domain_fini(&d);
            free(defined), free(first), free(then);
        }
    }
}

#define DRIVE(type, format, source, rest)                                                                    \
    "<disk type='" type "'><driver cache='none' type='" format "'/>" source "<target dev='vda'/>" rest       \
    "</disk>"

/* As in the released version, only disks that differ from the running VM's are changed. */
static void the_stored_xml_gets_the_new_disk_source_after_a_snapshot_or_block_job(void **unused)
{
    static const struct {
        const char *defined, *runs, *moved, *images, *becomes;
    } table[] = {
        {DRIVE("file", "raw", "<source file='/v/a'/>", ""),
         DRIVE("file", "raw", "<source file='/v/a' index='1'/>", "<backingStore/>"), "", "", NULL},
        /* A snapshot. What lies below is found in the image, unless the definition says it. */
        {DRIVE("file", "raw", "<source file='/v/a'/>", ""),
         DRIVE("file", "qcow2", "<source file='/v/s' index='2'/>",
               "<backingStore type='file' index='1'><source file='/v/a'/></backingStore>"),
         "vda: /v/a -> /v/s", "image: /v/nvram\nimage: /v/s\nbelow: /v/a\n",
         DRIVE("file", "qcow2", "<source file='/v/s'/>", "")},
        {DRIVE("file", "raw", "<source file='/v/a'/>", "<backingStore/>"),
         DRIVE("file", "qcow2", "<source file='/v/s' index='2'/>",
               "<backingStore type='file' index='1'><source file='/v/a' index='3'/></backingStore>"),
         "vda: /v/a -> /v/s", "image: /v/nvram\nimage: /v/s\nbelow: /v/a\n",
         DRIVE("file", "qcow2", "<source file='/v/s'/>",
               "<backingStore type='file'><source file='/v/a'/></backingStore>")},
        /* blockpull has emptied the chain that the definition names; blockcopy changes the kind of the disk.
         */
        {DRIVE("file", "qcow2", "<source file='/v/s'/>",
               "<backingStore type='file'><source file='/v/a'/></backingStore>"),
         DRIVE("file", "qcow2", "<source file='/v/s'/>", "<backingStore/>"),
         "vda: different backing files for /v/s", "image: /v/nvram\nimage: /v/s\n",
         DRIVE("file", "qcow2", "<source file='/v/s'/>", "<backingStore/>")},
        {DRIVE("file", "raw", "<source file='/v/a'/>", ""),
         DRIVE("block", "raw", "<source dev='/dev/b'/>", ""), "vda: /v/a -> /dev/b",
         "image: /v/nvram\nimage: /dev/b\n", DRIVE("block", "raw", "<source dev='/dev/b'/>", "")},
        /* Another medium, and what a <transient/> disk writes to, are no matter of the definition. */
        {"<disk type='file' device='cdrom'><source file='/v/a'/><target dev='vda'/></disk>",
         DRIVE("file", "raw", "<source file='/v/b'/>", ""), "", "", NULL},
        {DRIVE("file", "raw", "<source file='/v/a'/>", "<transient/>"),
         DRIVE("file", "qcow2", "<source file='/v/a.TRANSIENT'/>", "<transient/>"), "", "", NULL},
    };
    static const char frame[] =
        HEAD "<os><nvram>/v/nvram</nvram></os><devices>%s</devices><!-- mine --></domain>";

    (void)unused;
    for (size_t i = 0; i < sizeof table / sizeof *table; i++) {
        struct follow f = {.whole = false};
        char defined[2048], runs[2048], becomes[2048];
        struct domain d;
        struct err e;

        (void)snprintf(defined, sizeof defined, frame, table[i].defined);
        (void)snprintf(runs, sizeof runs, "<domain><devices>%s</devices></domain>", table[i].runs);
        (void)snprintf(becomes, sizeof becomes, frame,
                       table[i].becomes ? table[i].becomes : table[i].defined);
        parse(defined, &d);
        assert_int_equal(domain_update_from_live(&d, NULL, runs, &f, &e), RC_OK);
        buf_u8(&f.changed, 0), buf_u8(&f.images, 0);
        assert_string_equal((char *)f.changed.data, table[i].moved);
        assert_string_equal((char *)f.images.data, table[i].images);
        assert_string_equal(d.xml, becomes);
        follow_fini(&f);
        domain_fini(&d);
    }
}

static bool is_bound(const char *a, const char *b)
{
    return strcmp(a, "/v/a") == 0 && strcmp(b, "/srv/v/a") == 0;
}

/* A VM that libvirt started directly opens its image under the volume's source path. */
static void another_path_to_the_same_disk_image_is_not_reported_as_a_change(void **unused)
{
    static const char *const runs[] = {"/srv/v/a", "/srv/v/b"};

    (void)unused;
    for (int i = 0; i < 2; i++) {
        struct follow f = {.whole = true, .same = is_bound};
        char live[512];
        struct domain d;
        struct err e;

        (void)snprintf(
            live, sizeof live,
            "<domain><devices>" DRIVE("file", "raw", "<source file='%s'/>", "") "</devices></domain>",
            runs[i]);
        parse(HEAD "<devices>" DRIVE("file", "raw", "<source file='/v/a'/>", "") "</devices></domain>", &d);
        assert_int_equal(domain_update_from_live(&d, NULL, live, &f, &e), RC_OK);
        assert_int_equal(f.changed.len > 0, i == 1);
        follow_fini(&f);
        domain_fini(&d);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_virsh_change_alters_only_the_affected_lines_of_the_stored_xml),
        cmocka_unit_test(a_new_balloon_size_is_saved_as_current_memory_in_the_stored_xml),
        cmocka_unit_test(a_hot_plugged_host_device_is_reported_but_not_stored),
        cmocka_unit_test(changes_to_a_running_vm_are_merged_into_the_xml_for_its_next_start),
        cmocka_unit_test(one_sync_updates_the_stored_xml_even_after_several_changes_to_a_running_vm),
        cmocka_unit_test(the_stored_xml_gets_the_new_disk_source_after_a_snapshot_or_block_job),
        cmocka_unit_test(another_path_to_the_same_disk_image_is_not_reported_as_a_change),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
