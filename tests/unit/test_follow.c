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
#include "domain/change.h"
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
        struct follow f = {.whole = true, .settings_xml = live};
        struct err e = ERR_INIT;

        assert_int_equal(domain_update_from_live(d, next, live, &f, &e), RC_OK);
        assert_int_equal(f.unstored.len, 0);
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
        {"05-card-attached", "network card 52:54:00:aa:00:01 attached: br0", "", CARD("")},
        {"06-link-down", "network card 52:54:00:aa:00:01: <link state='down'> added", "",
         "<link state='down'/>\n"},
        {"07-card-detached", "network card 52:54:00:aa:00:01 detached: br0", CARD("<link state='down'/>\n"),
         ""},
        {"08-cpus", "cpus 1 -> 2", "<vcpu placement='static' current='1'>4</vcpu>\n",
         "<vcpu placement='static' current='2'>4</vcpu>\n"},
        {"09-memory", "memory module dimm attached",
         "<memory unit='MiB'>256</memory>\n<currentMemory unit='MiB'>256</currentMemory>\n",
         "<memory unit='MiB'>384</memory>\n<currentMemory unit='MiB'>384</currentMemory>\n"
         "<memory model='dimm'>\n<target>\n<size "
         "unit='KiB'>131072</size>\n<node>0</node>\n</target>\n</memory>\n"},
        {"10-redirected", "<redirdev> tcp attached", "",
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
        char defined[512], runs[512];
        struct follow f = {.whole = true, .settings_xml = runs, .balloon_kib = balloon};
        const char *becomes = table[i].becomes ? table[i].becomes : table[i].defined;
        struct err e = ERR_INIT;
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
    struct follow f = {.whole = true, .settings_xml = live};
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
    buf_u8(&f.unstored, 0);
    assert_string_equal((char *)f.unstored.data, "host device usb 1 3 would tie the VM to this host");
    assert_string_equal(d.xml, defined);
    follow_fini(&f);
    (void)snprintf(live, sizeof live, HEAD "<devices/></domain>");
    follow(&d, NULL, live, "host device usb 0x1050 0x0407 detached");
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
        char text[4][1024];
        struct follow f = {.whole = true, .settings_xml = text[2]};
        struct err e = ERR_INIT;
        struct domain d, next;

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

#define DEVICES(text) "<devices>" text "</devices>"
#define NIC(rest)                                                                                            \
    DEVICES("<interface type='bridge'><mac address='52:54:00:aa:00:01'/><source bridge='br0'/>" rest         \
            "</interface>")
#define VDA(rest)  DEVICES("<disk type='file'><source file='/v/a'/><target dev='vda'/>" rest "</disk>")
#define OF_NIC     "network card 52:54:00:aa:00:01: "
#define QUARANTINE "<filterref filter='quarantine'/>"
#define MARK       "<c:mark xmlns:c='https://clusterd.invalid/xml/mark/1'/>"
#define JOB(id)    "<b:job xmlns:b='urn:b' b:id='" id "'><b:mirror index='1'/></b:job>"

/* `becomes` is the definition after the update; `next` and `next_becomes` may be NULL. */
struct setting_case {
    const char *defined, *runs, *says, *becomes, *next, *next_becomes;
};

static void check_setting_case(const struct setting_case *t)
{
    const char *const parts[] = {t->defined, t->runs, t->becomes, t->next, t->next_becomes};
    struct domain d, next = {.tree = NULL};
    char xml[5][2048];

    for (int i = 0; i < 5; i++) {
        (void)snprintf(xml[i], sizeof xml[i], HEAD "%s</domain>", parts[i] != NULL ? parts[i] : "");
    }
    parse(xml[0], &d);
    if (t->next != NULL) {
        parse(xml[3], &next);
    }
    follow(&d, t->next != NULL ? &next : NULL, xml[1], t->says);
    assert_string_equal(d.xml, xml[2]);
    if (t->next != NULL) {
        assert_string_equal(next.xml, xml[4]);
    }
    domain_fini(&d);
    domain_fini(&next);
}

#define STORED(from, to, text)                                                                               \
    {                                                                                                        \
        .defined = (from), .runs = (to), .says = (text), .becomes = (to)                                     \
    }

static void any_setting_of_a_running_vm_is_stored(void **unused)
{
    static const struct setting_case table[] = {
        STORED("", "<iothreads>1</iothreads><iothreadids><iothread id='4'/></iothreadids>",
               "<iothreads> added; <iothreadids> added"),
        STORED("<iothreads>2</iothreads>",
               "<iothreads>2</iothreads><iothreadids><iothread id='2'/><iothread id='3'/></iothreadids>",
               "<iothreadids> added"),
        STORED("<iothreads>1</iothreads>", "", "<iothreads> removed"),
        STORED(NIC(""), NIC(QUARANTINE), OF_NIC "<filterref filter='quarantine'> added"),
        STORED(NIC(QUARANTINE), NIC(""), OF_NIC "<filterref filter='quarantine'> removed"),
        STORED(NIC("<bandwidth><inbound average='1' peak='2'/></bandwidth>"),
               NIC("<bandwidth><inbound average='3'/></bandwidth>"), OF_NIC "<bandwidth> changed"),
        STORED(VDA("<iotune/>"),
               VDA("<iotune><read_iops_sec>1</read_iops_sec><write_iops_sec>2</write_iops_sec></iotune>"),
               "disk vda: <iotune> changed"),
        STORED("<cputune><vcpupin vcpu='1' cpuset='0'/></cputune>",
               "<cputune><vcpupin vcpu='0' cpuset='0'/></cputune>", "<cputune> changed"),
        STORED("<metadata>" JOB("1") "</metadata>", "<metadata>" JOB("01") "</metadata>",
               "<metadata> changed"),
        STORED(DEVICES("<graphics type='vnc' passwd='a'/>"), DEVICES("<graphics type='vnc' passwd='b'/>"),
               "<graphics> vnc changed"),
        STORED(DEVICES("<channel type='pty'><target name='a'/></channel>"),
               DEVICES("<channel type='unix'><target name='b'/></channel>"), "<channel> unix b changed"),
        STORED(DEVICES(""), DEVICES("<of_a_later_libvirt/>"), "<of_a_later_libvirt> attached"),
        {.defined = "",
         .runs = "<metadata>" MARK JOB("1") "</metadata>",
         .says = "<metadata> added",
         .becomes = "<metadata>" JOB("1") "</metadata>"},
    };

    (void)unused;
    for (size_t i = 0; i < sizeof table / sizeof *table; i++) {
        check_setting_case(&table[i]);
    }
}

static void what_libvirt_and_the_agent_add_or_rewrite_is_not_a_change(void **unused)
{
    static const char *const table[][2] = {
        {"", "<metadata>" MARK "</metadata><on_reboot>restart</on_reboot><cpu mode='custom'/>"},
        {"<memtune><hard_limit unit='G'>1</hard_limit></memtune>",
         "<memtune><hard_limit unit='KiB'>1048576</hard_limit></memtune>"},
        {"<cputune><emulatorpin cpuset='0-3,^2'/></cputune>",
         "<cputune><emulatorpin cpuset='0-1,3'/></cputune>"},
        {"<iothreads>2</iothreads><iothreadids><iothread id='5'/></iothreadids>",
         "<iothreads>2</iothreads><iothreadids><iothread id='5'/><iothread id='1'/></iothreadids>"},
        {VDA("<iotune><read_iops_sec>0</read_iops_sec></iotune>"),
         VDA("<driver name='qemu' type='raw' error_policy='stop' rerror_policy='stop'/><backingStore/>")},
        {VDA("<unknown_to_this_libvirt/>"), VDA("")},
        {NIC("<link state='up'/>"), NIC("<model type='rtl8139'/>")},
        {DEVICES("<console type='pty'/><input type='mouse'/><tpm><backend type='emulator'/></tpm>"),
         DEVICES("<serial type='pty'><target type='isa-serial'/></serial><input type='mouse' bus='ps2'/>"
                 "<console type='pty'><target type='serial'/></console><watchdog model='itco'/>"
                 "<tpm><backend type='external'/></tpm><memballoon model='virtio'/>")},
    };

    (void)unused;
    for (size_t i = 0; i < sizeof table / sizeof *table; i++) {
        check_setting_case(&(struct setting_case){
            .defined = table[i][0], .runs = table[i][1], .says = "", .becomes = table[i][0]});
    }
}

/* Only the migratable XML tells an interface's own settings from those of its network. */
static void the_settings_of_a_libvirt_network_are_not_a_change(void **unused)
{
#define ON_LAN(type, source, rest)                                                                           \
    HEAD DEVICES("<interface type='" type "'><mac address='52:54:00:aa:00:01'/><source network='lan'" source \
                 "/>" rest "</interface>") "</domain>"
    static const char settings[] = ON_LAN("network", "", "");
    static const char live[] = ON_LAN("bridge", " portid='1' bridge='br0'", "<vlan><tag id='5'/></vlan>");
    const char *const defined[] = {settings, live};

    (void)unused;
    for (size_t i = 0; i < 2; i++) {
        struct follow f = {.whole = true, .settings_xml = settings};
        struct domain d;

        parse(defined[i], &d);
        assert_int_equal(domain_update_from_live(&d, NULL, live, &f, NULL), RC_OK);
        assert_string_equal(d.xml, defined[i]);
        follow_fini(&f);
        domain_fini(&d);
    }
}

static void a_pending_edit_wins_only_for_the_values_that_it_changes(void **unused)
{
    static const struct setting_case table[] = {
        {NIC(""), NIC(QUARANTINE), OF_NIC "<filterref filter='quarantine'> added", NIC(QUARANTINE),
         NIC("<mtu size='9000'/>"), NIC("<mtu size='9000'/>" QUARANTINE)},
        {NIC(""), NIC(QUARANTINE), OF_NIC "<filterref filter='quarantine'> added", NIC(QUARANTINE),
         NIC("<filterref filter='own'/>"), NIC("<filterref filter='own'/>")},
        {"<title>a</title>", "<title>b</title>", "<title> changed", "<title>b</title>", "<title>c</title>",
         "<title>c</title>"},
        {"", "<cputune><shares>5</shares></cputune>", "<cputune> added",
         "<cputune><shares>5</shares></cputune>", "<cputune><quota>9</quota></cputune>",
         "<cputune><quota>9</quota><shares>5</shares></cputune>"},
    };

    (void)unused;
    for (size_t i = 0; i < sizeof table / sizeof *table; i++) {
        check_setting_case(&table[i]);
    }
}

/* Otherwise the two definitions would differ, and the device would be listed as a pending change. */
static void a_hot_plugged_device_is_stored_as_the_pending_definition_has_it(void **unused)
{
#define VDB(file, rest)                                                                                      \
    DEVICES("<disk type='file'><source file='" file "'/><target dev='vdb'/>" rest "</disk>")
#define PAUSES "<driver cache='none' error_policy='stop' rerror_policy='stop'/>"
    static const struct {
        const char *pending, *runs;
        unsigned differences;
    } table[] = {
        {VDB("/v/b", "<driver cache='none'/>"), VDB("/v/b", PAUSES), 0},
        {NIC(""), NIC("<model type='rtl8139'/><link state='up'/>"), 0},
        {VDB("/v/b", "<driver cache='none'/>"), VDB("/v/other", PAUSES), 1},
        {NIC("<mtu size='9000'/>"), NIC(""), 1},
    };

    (void)unused;
    for (size_t i = 0; i < sizeof table / sizeof *table; i++) {
        static struct domain_changes changes;
        char pending[1024], runs[1024];
        struct follow f = {.whole = true, .settings_xml = runs};
        struct domain d, next;

        (void)snprintf(pending, sizeof pending, HEAD "%s</domain>", table[i].pending);
        (void)snprintf(runs, sizeof runs, HEAD "%s</domain>", table[i].runs);
        parse(HEAD DEVICES("") "</domain>", &d);
        parse(pending, &next);
        assert_int_equal(domain_update_from_live(&d, &next, runs, &f, NULL), RC_OK);
        domain_list_changes(&d, &next, &changes);
        assert_int_equal(changes.n, table[i].differences);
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
            struct follow f = {.whole = true, .settings_xml = first};
            struct err e = ERR_INIT;
            struct domain d;

            parse(defined, &d);
            assert_int_equal(domain_update_from_live(&d, NULL, first, &f, &e), RC_OK);
            f.settings_xml = then;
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

#define LUKS        "<encryption format='luks'><secret uuid='1'/></encryption>"
#define LUKS_SOURCE "<source file='/v/a'>" LUKS "</source>"
#define ON_LUKS                                                                                              \
    DRIVE("file", "qcow2", "<source file='/v/s'/>",                                                          \
          "<backingStore type='file'>" LUKS_SOURCE "</backingStore>")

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
        /* The secret moves with the encrypted image, from either place. */
        {DRIVE("file", "qcow2", "<source file='/v/a'/>", LUKS), ON_LUKS, "vda: /v/a -> /v/s",
         "image: /v/nvram\nimage: /v/s\nbelow: /v/a\n", ON_LUKS},
        {DRIVE("file", "raw", LUKS_SOURCE, ""), ON_LUKS, "vda: /v/a -> /v/s",
         "image: /v/nvram\nimage: /v/s\nbelow: /v/a\n", ON_LUKS},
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
        cmocka_unit_test(any_setting_of_a_running_vm_is_stored),
        cmocka_unit_test(what_libvirt_and_the_agent_add_or_rewrite_is_not_a_change),
        cmocka_unit_test(the_settings_of_a_libvirt_network_are_not_a_change),
        cmocka_unit_test(a_pending_edit_wins_only_for_the_values_that_it_changes),
        cmocka_unit_test(a_hot_plugged_device_is_stored_as_the_pending_definition_has_it),
        cmocka_unit_test(one_sync_updates_the_stored_xml_even_after_several_changes_to_a_running_vm),
        cmocka_unit_test(the_stored_xml_gets_the_new_disk_source_after_a_snapshot_or_block_job),
        cmocka_unit_test(another_path_to_the_same_disk_image_is_not_reported_as_a_change),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
