/* What clients may say, and what becomes of it: events, documents, errors. */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "service/request.h"
#include "service/view_impl.h"
#include "common/store_path.h"
#include "common/rc.h"
#include "core/vm/processor.h"
#include "core/state_edit.h"
#include "tests/cli/shell_double.h"

static struct json_object *answer;
static struct request_ctx ctx;

/* Hands the text to request.c as the IPC server does; the answer's rc, or REQUEST_DEFERRED. */
static int ask(const char *text)
{
    struct err err = ERR_INIT;
    struct json_object *request = request_parse(text, strlen(text), &err), *rc;
    int done;

    json_object_put(answer);
    answer = NULL;
    if (request == NULL) {
        answer = request_error(err.rc, &err);
        return err.rc;
    }
    done = request_handle(&ctx, request, 7, &answer);
    json_object_put(request);
    if (done == REQUEST_DEFERRED) {
        assert_null(answer);
        return REQUEST_DEFERRED;
    }
    assert_true(json_object_object_get_ex(answer, "rc", &rc));
    return json_object_get_int(rc);
}

static int command(const char *name, const char *args)
{
    char text[4096];

    (void)snprintf(text, sizeof text, "{\"v\":1,\"command\":\"%s\",\"args\":{%s}}", name, args);
    return ask(text);
}

/* A member of the answer by its way, as text: "result/nodes/0/name". */
static const char *at(const char *way)
{
    struct json_object *o = answer;
    char part[64];

    while (*way != '\0') {
        size_t n = strcspn(way, "/");

        (void)snprintf(part, sizeof part, "%.*s", (int)n, way);
        o = json_object_is_type(o, json_type_array) ? json_object_array_get_idx(o, (size_t)atol(part))
                                                    : json_object_object_get(o, part);
        way += n + (way[n] == '/');
    }
    return o ? json_object_get_string(o) : "null";
}

static int setup(void **unused)
{
    (void)unused;
    double_quorate = true;
    double_reset();
    json_object_put(ctx.adapted);
    ctx = double_ctx();
    return 0;
}

static void rubbish_is_refused_with_a_reason(void **unused)
{
    static const struct {
        const char *text;
        int rc;
        const char *says;
    } cases[] = {
        {"", RC_BAD_INPUT, "0 bytes"},
        {"{", RC_BAD_INPUT, "not a JSON object"},
        {"[]", RC_BAD_INPUT, "not an object"},
        {"{} {}", RC_BAD_INPUT, "not a JSON object"},
        {"{\"a\":\"\xff\"}", RC_BAD_INPUT, "not a JSON object"},
        {"[[[[[[[[[[[[[[[[1]]]]]]]]]]]]]]]]", RC_BAD_INPUT, "not a JSON object"},
        {"{}", RC_USAGE, "version"},
        {"{\"a\":\"5 \u00b0C\"}", RC_USAGE, "version"},
        {"{\"v\":2,\"command\":\"status\"}", RC_USAGE, "version"},
        {"{\"v\":1}", RC_USAGE, "no command"},
        {"{\"v\":1,\"command\":7}", RC_USAGE, "no command"},
        {"{\"v\":1,\"command\":\"frobnicate\"}", RC_USAGE, "does not support the command 'frobnicate'"},
        {"{\"v\":1,\"command\":\"status\",\"args\":[]}", RC_USAGE, "'args' of 'status' is not a JSON object"},
        {"{\"v\":1,\"command\":\"status\",\"args\":{\"x\":1}}", RC_USAGE, "has no argument 'x'"},
    };

    (void)unused;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        assert_int_equal(ask(cases[i].text), cases[i].rc);
        if (strstr(at("error/message"), cases[i].says) == NULL) {
            fail_msg("%s: '%s'", cases[i].text, at("error/message"));
        }
        assert_string_equal(at("error/code"), rc_key(cases[i].rc));
    }
    assert_int_equal(double_event.kind, EV_NONE);
}

static void arguments_are_checked_by_their_kind(void **unused)
{
    static const struct {
        const char *command, *args;
        int rc;
        const char *says;
    } cases[] = {
        {"vm show", "", RC_USAGE, "argument 'vm' of 'vm show' is missing"},
        {"vm show", "\"vm\":7", RC_USAGE, "is not a valid name"},
        {"vm show", "\"vm\":\"../x\"", RC_USAGE, "'../x' is not a valid name"},
        {"vm show", "\"vm\":\"a\\u0000b\"", RC_USAGE, "is not a valid name"},
        {"vm show", "\"vm\":\"nobody\"", RC_NOT_FOUND, "VM 'nobody' does not exist"},
        {"vm start", "\"vm\":\"web1\",\"node\":\"node9\"", RC_NOT_FOUND, "node 'node9' does not exist"},
        {"vm stop", "\"vm\":\"web1\",\"force\":\"yes\"", RC_USAGE, "must be true or false"},
        {"vm stop", "\"vm\":\"web1\",\"force\":true,\"save\":true", RC_USAGE, "cannot be used together"},
        {"vm migrate", "\"vm\":\"web1\",\"mode\":\"warm\"", RC_USAGE, "must be one of live|quick"},
        {"vm migrate", "\"vm\":\"web1\",\"mode\":\"\"", RC_USAGE, "must be one of live|quick"},
        {"vm migrate", "\"vm\":\"web1\",\"mode\":\"liv\"", RC_USAGE, "must be one of live|quick"},
        {"vm set", "\"vm\":\"web1\",\"set\":{\"k\":{}}", RC_USAGE, "must be text"},
        {"vm set", "\"vm\":\"web1\",\"set\":{\"a b\":\"c\"}", RC_USAGE, "invalid key 'a b'"},
        {"vm add", "\"xml\":\"<domain/>\"", RC_REFUSED, "type"},
        {"vm add", "\"xml\":\"\\u0000\"", RC_BAD_INPUT, "NUL"},
        {"volume add", "\"volume\":\"v\",\"type\":\"nfs\",\"source\":\"/x\"", RC_USAGE,
         "must be one of directory"},
        {"volume add", "\"volume\":\"v\",\"type\":\"directory\",\"source\":\"/a/../b\"", RC_USAGE,
         "must be a normalized"},
        {"volume add", "\"volume\":\"v\",\"type\":\"directory\",\"source\":\"/a\\n\"", RC_USAGE, "control"},
        {"fence add", "\"fence\":\"f\",\"agent\":\"/bin/sh\",\"nodes\":[\"node1\"]", RC_USAGE,
         "not a fence agent"},
        {"fence add", "\"fence\":\"f\",\"agent\":\"fence_/../sh\",\"nodes\":[\"node1\"]", RC_USAGE,
         "not a fence agent"},
        {"fence add", "\"fence\":\"f\",\"agent\":\"fence_x\",\"nodes\":[]", RC_USAGE, "1 to 64 nodes"},
        {"fence add", "\"fence\":\"f\",\"agent\":\"fence_x\",\"nodes\":[\"node9\"]", RC_NOT_FOUND, "'node9'"},
        {"fence add", "\"fence\":\"f\",\"agent\":\"fence_x\",\"nodes\":[\"node1\"],\"level\":10", RC_USAGE,
         "1 to 9"},
        {"ops show", "\"op\":-1", RC_USAGE, "whole number"},
        {"ops show", "\"op\":\"12x\"", RC_USAGE, "whole number"},
        {"ops show", "\"op\":\"99999\"", RC_NOT_FOUND, "operation 99999 does not exist"},
        {"node drain", "\"node\":\"node1\",\"blocked\":\"never\"", RC_USAGE,
         "must be one of wait|quick|shutdown"},
    };

    (void)unused;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        int rc = command(cases[i].command, cases[i].args);

        if (rc != cases[i].rc || strstr(at("error/message"), cases[i].says) == NULL) {
            fail_msg("%s {%s}: %d '%s'", cases[i].command, cases[i].args, rc, at("error/message"));
        }
    }
    assert_int_equal(double_event.kind, EV_NONE);
}

#define DOMAIN(name)                                                                                         \
    "<domain type='kvm'><name>" name "</name><uuid>00000000-0000-0000-0000-000000000002</uuid>"              \
    "<memory unit='MiB'>256</memory><vcpu>2</vcpu><devices><disk type='file'><driver cache='none'/>"         \
    "<source file='/var/lib/clusterd/volumes/vol1/" name ".img'/></disk>"                                    \
    "<interface type='bridge'><source bridge='br0'/></interface></devices></domain>"

static void commands_become_events(void **unused)
{
    (void)unused;
    assert_int_equal(
        command("vm add", "\"xml\":\"" DOMAIN("web2") "\",\"set\":{\"priority\":\"high\"},\"start\":true"),
        REQUEST_DEFERRED);
    assert_int_equal(double_event.kind, EV_CMD_VM_ADD);
    assert_string_equal(double_event.subject, "web2");
    assert_string_equal(double_event.by, "root@node1");
    assert_string_equal(event_get(&double_event, "memory_mib"), "256");
    assert_string_equal(event_get(&double_event, "cpus"), "2");
    assert_string_equal(event_get(&double_event, "disk"), "/var/lib/clusterd/volumes/vol1/web2.img");
    assert_string_equal(event_get(&double_event, "network"), "bridge:br0");
    assert_string_equal(event_get(&double_event, "priority"), "high");
    assert_string_equal(event_get(&double_event, "start"), "1");
    assert_non_null(strstr(double_event.text, "<name>web2</name>"));
    assert_int_equal(double_applied.rc, 0);
    assert_non_null(state_vm(double_state(), "web2"));

    assert_int_equal(command("vm migrate", "\"vm\":\"web1\",\"to\":\"node3\",\"mode\":\"quick\""),
                     REQUEST_DEFERRED);
    assert_int_equal(double_event.kind, EV_CMD_VM_MIGRATE);
    assert_int_equal(double_event.to, 3);
    assert_string_equal(event_get(&double_event, "mode"), "quick");

    assert_int_equal(command("vm stop", "\"vm\":\"web1\",\"force\":true"), REQUEST_DEFERRED);
    assert_int_equal(double_event.flags, EVF_FORCE);

    assert_int_equal(command("fence add",
                             "\"fence\":\"f\",\"agent\":\"fence_x\",\"nodes\":[\"node1\",\"node3\"],"
                             "\"level\":\"2\",\"set\":{\"ip\":\"::1\"}"),
                     REQUEST_DEFERRED);
    assert_string_equal(event_get(&double_event, "nodes"), "1,3");
    assert_int_equal(double_event.num, 2);
    assert_string_equal(event_get(&double_event, "param.ip"), "::1");

    assert_int_equal(command("node drain", "\"node\":\"node2\",\"blocked\":\"shutdown\""), REQUEST_DEFERRED);
    assert_int_equal(double_event.node, 2);
    assert_string_equal(event_get(&double_event, "blocked"), "shutdown");
}

static void pairs_cannot_smuggle_what_the_domain_says(void **unused)
{
    (void)unused;
    assert_int_equal(command("vm add", "\"xml\":\"" DOMAIN("web2") "\",\"set\":{\"disk\":\"/etc/shadow\"}"),
                     RC_USAGE);
    assert_non_null(strstr(at("error/message"), "'disk' is not a VM setting"));
    assert_int_equal(command("vm add", "\"xml\":\"" DOMAIN("web2") "\",\"set\":{\"start\":\"1\"}"), RC_USAGE);
    assert_int_equal(double_event.kind, EV_NONE);
}

static void two_vms_may_not_write_to_one_image(void **unused)
{
    (void)unused;
    assert_int_equal(command("vm add", "\"xml\":\"" DOMAIN("web1") "\",\"name\":\"web9\""), RC_REFUSED);
    assert_non_null(strstr(at("error/message"), "already belongs to VM 'web1'"));
}

#define BACKUP_IMAGE "/var/lib/clusterd/volumes/vol1/db-01234567-89ab-cdef-0123-456789abcdef/vda.0.qcow2"

static void images_of_backups_are_recognized_by_their_paths(void **unused)
{
    const char *own = "01234567-89ab-cdef-0123-456789abcdef", *other = "11111111-89ab-cdef-0123-456789abcdef";
    const char *replica = "/v/replicas/rome/db-01234567-89ab-cdef-0123-456789abcdef/vda.12.qcow2";

    (void)unused;
    assert_true(store_path_is_forbidden(BACKUP_IMAGE, own));
    assert_true(
        store_path_is_forbidden("/v/db-01234567-89ab-cdef-0123-456789abcdef.history-2/sdb.3.qcow2", own));
    assert_true(store_path_is_forbidden(replica, other));
    assert_false(store_path_is_forbidden(replica, own)); /* after a failover */
    assert_false(store_path_is_forbidden("/v/db-01234567-89ab-cdef-0123-456789abcdef/vda.qcow2", other));
    assert_false(store_path_is_forbidden("/v/db/vda.0.qcow2", other));
    assert_false(store_path_is_forbidden("rbd:vms/db", other));
#define DEVICE "vm-db-vda-01234567-89ab-cdef-0123-456789abcdef"
    assert_true(store_path_is_forbidden("rbd:vms/" DEVICE ".m1799163000-0", other));
    assert_true(store_path_is_forbidden("/dev/san/" DEVICE ".m1799163000-712", other));
    assert_true(store_path_is_forbidden(
        "/dev/mapper/san-vm--db--vda--01234567--89ab--cdef--0123--456789abcdef.m1799163000--0", other));
    assert_false(store_path_is_forbidden("/dev/san/" DEVICE ".m1799163000-0", own));
    assert_false(store_path_is_forbidden("/dev/san/" DEVICE ".m1799163000-2882400001", other)); /* created */
    assert_false(store_path_is_forbidden("rbd:vms/" DEVICE ".m3-4711", other));                 /* migrated */
}

static void an_existing_disk_in_a_backup_is_a_problem(void **unused)
{
    struct vm *vm = state_vm(double_state(), "web1");

    (void)unused;
    assert_int_equal(command("status", ""), 0);
    assert_null(strstr(at("result/problems"), "disk-misassigned"));
    (void)snprintf(vm->disk[0], PATH_SIZE, BACKUP_IMAGE);
    free(vm->images.record);
    vm->images.record = strdup("disk,vda,1,1," BACKUP_IMAGE ";");
    assert_int_equal(command("status", ""), 0);
    assert_non_null(strstr(at("result/problems"), "disk-misassigned"));
}

#define CASE(disks) "<domain type='kvm'><name>web9</name><memory unit='MiB'>512</memory>" disks "</domain>"
#define IMAGE(driver, path)                                                                                  \
    "<disk type='file' device='disk'>" driver "<source file='" path                                          \
    "'/><target dev='vda' bus='virtio'/></disk>"
#define RIGHT                                                                                                \
    IMAGE("<driver name='qemu' type='raw' cache='none'/>", "/var/lib/clusterd/volumes/vol1/web9.raw")

/* What virt-install, oVirt and virsh write is taken; whoever asks hears what was changed. */
static void domains_that_people_have_are_adapted(void **unused)
{
    static const struct {
        const char *xml, *says, *has;
    } cases[] = {
        {CASE("<devices>" IMAGE("<driver name='qemu' type='qcow2'/>", "/srv/vol1/web9.qcow2") "</devices>"),
         "disk 'vda' now uses the path '/var/lib/clusterd/volumes/vol1/web9.qcow2' instead of "
         "'/srv/vol1/web9.qcow2', because the new path is valid on every node",
         "type=\"qcow2\" cache=\"none\""},
        {CASE("<devices>" RIGHT
              "<disk type='file' device='cdrom'><driver name='qemu'/><source startupPolicy='optional'/>"
              "<target dev='sda' bus='sata'/><readonly/></disk></devices>"),
         "null", "startupPolicy"},
        {CASE("<devices>" RIGHT
              "<disk type='file' device='cdrom'><driver name='qemu' type='raw'/><source index='3'/>"
              "<target dev='sda' bus='sata'/><readonly/></disk></devices>"),
         "null", "index"},
        {CASE("<devices>" RIGHT
              "<interface type='bridge'><source bridge='br0'/><model type='virtio'/></interface>"
              "</devices>"),
         "network card 1 had no MAC address and was assigned the permanent address 52:54:00:",
         "<mac address=\"52:54:00:"},
        {CASE("<on_reboot>destroy</on_reboot><devices>" RIGHT "</devices>"),
         "changed on_reboot from 'destroy' (used for installation) to 'restart'", "<on_reboot>restart<"},
        {CASE("<on_reboot>destroy</on_reboot><devices>" RIGHT "</devices>") "\\n" CASE("<devices>" RIGHT
                                                                                       "</devices>"),
         "several definitions of the VM; using the last", "<devices>"},
    };
    char args[2048];

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        (void)setup(unused);
        (void)snprintf(args, sizeof args, "\"xml\":\"%s\"", cases[i].xml);
        assert_int_equal(command("vm add", args), REQUEST_DEFERRED);
        assert_int_equal(double_applied.rc, 0);
        assert_non_null(strstr(double_event.text, cases[i].has));
        answer = request_answer(&ctx, 7, 0, NULL, double_applied.op);
        if (strstr(at("result/adapted/0"), cases[i].says) == NULL) {
            fail_msg("%s", at("result"));
        }
        json_object_put(answer);
        answer = request_answer(&ctx, 7, 0, NULL, double_applied.op); /* it is told once */
        assert_string_equal(at("result/adapted"), "null");
    }
}

static void no_disk_work_is_handed_out_until_the_state_is_upgraded(void **unused)
{
    (void)unused;
    assert_int_equal(command("vm backup", "\"vm\":\"web1\",\"to\":\"/srv/backups\""), REQUEST_DEFERRED);
    assert_int_equal(command("replica work", ""), 0);
    assert_string_equal(at("result/backups/0/name"), "web1");
    assert_int_equal(command("disks volumes", ""), 0);
    assert_string_not_equal(at("result/volumes/0"), "null");
    double_state()->level = 9;
    assert_int_equal(command("replica work", ""), 0);
    assert_string_equal(at("result/backups/0"), "null");
    assert_int_equal(command("disks volumes", ""), 0);
    assert_string_equal(at("result/volumes/0"), "null");
    assert_int_equal(command("disks target", ""), RC_BUSY);
}

static void a_snapshot_includes_a_disk_on_ceph(void **unused)
{
    (void)unused;
    assert_int_equal(command("volume add", "\"volume\":\"ceph\",\"type\":\"network\",\"source\":\"rbd:vms\""),
                     REQUEST_DEFERRED);
    assert_int_equal(command("vm add",
                             "\"xml\":\"<domain type='kvm'><name>web9</name><memory>65536</memory>"
                             "<os><type>hvm</type></os><devices><disk type='network' device='disk'>"
                             "<driver type='raw' cache='none'/><source protocol='rbd' name='vms/web9'/>"
                             "<target dev='vda'/></disk></devices></domain>\""),
                     REQUEST_DEFERRED);
    assert_int_equal(command("vm snapshot add", "\"vm\":\"web9\""), REQUEST_DEFERRED);
    assert_string_equal(event_get(&double_event, "disk"), "rbd:vms/web9");
}

/* clusterctl sends `saved` for every replica and backup; 0 means without memory. */
static void only_new_vms_get_the_newest_machine_type(void **unused)
{
    static const char *const cases[][4] = {
        /* attribute of <domain>, machine type, argument, stored type */
        {"", "q35", "", "pc-q35-7.2"},
        {"id='3'", "q35", "", "q35"},
        {"", "pc-q35-10.0", "", "pc-q35-10.0"},
        {"", "q35", ",\"saved\":0", "q35"},
        {"", "pc-q35-7.1", ",\"saved\":0", "pc-q35-7.1"},
        {"", "pc-q35-10.0", ",\"saved\":0", "pc-q35-7.2"},
        {"", "pc-q35-10.0", ",\"saved\":5", "pc-q35-10.0"},
    };
    char args[1024];

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        const char *type;

        (void)setup(unused);
        for (uint32_t id = 1; id <= 3; id++) {
            double_state()->node[id].offers =
                processor_find_or_add(double_state(), "machine=q35 machine=pc-q35-7.1 machine=pc-q35-7.2", "")
                    ->id;
        }
        (void)snprintf(args, sizeof args,
                       "\"xml\":\"<domain type='kvm' %s><name>web9</name><memory>65536</memory>"
                       "<os><type machine='%s'>hvm</type></os><devices>" RIGHT "</devices></domain>\"%s",
                       cases[i][0], cases[i][1], cases[i][2]);
        assert_int_equal(command("vm add", args), REQUEST_DEFERRED);
        assert_int_equal(double_applied.rc, 0);
        type = strstr(double_event.text, "machine=") + strlen("machine='");
        assert_memory_equal(type, cases[i][3], strlen(cases[i][3]));
    }
}

static void all_that_keeps_a_domain_out_is_told(void **unused)
{
    (void)unused;
    assert_int_equal(
        command("vm add", "\"xml\":\"" CASE("<devices>" IMAGE(
                              "<driver cache='writeback'/>",
                              "/home/web9.raw") "<tpm><backend type='emulator'/></tpm></devices>") "\""),
        RC_REFUSED);
    assert_string_equal(at("error/code"), "refused");
    assert_non_null(
        strstr(at("error/message"), "disk '/home/web9.raw' is not on a shared volume (if all nodes"));
    assert_non_null(strstr(at("error/message"), "; line 1 of the domain XML: disk"));
    assert_string_equal(at("error/hint"), "null");
    assert_non_null(strstr(at("error/causes/1/message"), "has cache mode 'writeback'"));
    assert_non_null(strstr(at("error/causes/1/hint"), "cache='none'"));
    assert_string_equal(at("error/causes/2"), "null"); /* the TPM state follows the disk */
    assert_int_equal(command("vm add", "\"xml\":\"" CASE("<devices>" IMAGE("", "/home/a") "</devices>") "\""),
                     RC_REFUSED);
    assert_non_null(strstr(at("error/hint"), "--source /home)"));
    assert_string_equal(at("error/causes"), "null");
    assert_int_equal(double_event.kind, EV_NONE);
}

static void documents_have_the_contracts_members(void **unused)
{
    (void)unused;
    assert_int_equal(command("status", ""), 0);
    assert_string_equal(at("result/cluster/name"), "double");
    assert_string_equal(at("result/cluster/quorate"), "true");
    assert_string_equal(at("result/cluster/armed"), "true");
    assert_string_equal(at("result/nodes/0/name"), "node1");
    assert_string_equal(at("result/nodes/0/state"), "online");
    assert_string_equal(at("result/nodes/0/mode"), "active");
    assert_string_equal(at("result/nodes/0/memory_used_mib"), "640");
    assert_string_equal(at("result/nodes/0/vms"), "1");
    assert_string_equal(at("result/vms/0/name"), "web1");
    assert_string_equal(at("result/vms/0/state"), "running");
    assert_string_equal(at("result/vms/0/node"), "node1");
    assert_string_equal(at("result/vms/0/owner"), "node1");
    assert_string_equal(at("result/vms/0/wanted"), "running");
    assert_string_equal(at("result/vms/0/priority"), "medium");
    assert_string_equal(at("result/vms/0/operation"), "null");
    assert_string_equal(at("result/vms/0/error"), "null");
    assert_string_equal(at("result/volumes/0/path"), "/var/lib/clusterd/volumes/vol1");
    assert_string_equal(at("result/volumes/0/state"), "online");
    assert_string_equal(at("result/volumes/0/nodes/2"), "node3");
    assert_int_equal(command("fence list", ""), 0);
    assert_string_equal(at("result/fences/0/parameters/password"), "********");
    assert_int_equal(command("fence list", "\"secrets\":true"), 0);
    assert_string_equal(at("result/fences/0/parameters/password"), "secret");
    assert_int_equal(command("events", ""), 0);
    assert_string_equal(at("result/events/0/index"), "9");
    assert_string_equal(at("result/events/0/time"), "1970-01-01T00:00:00.001Z");
    assert_string_equal(at("result/events/0/node"), "null");
}

/* Its default times let a crash go unseen for nearly a minute in a large cluster. */
static void a_slow_corosync_is_a_problem(void **unused)
{
    (void)unused;
    double_slow_ring_ms = 20900;
    assert_int_equal(command("status", ""), 0);
    assert_non_null(
        strstr(at("result/problems/0/text"), "corosync takes up to 20.9 s to detect a failed node"));
    double_slow_ring_ms = 0;
}

static int64_t seconds_ago(int64_t s)
{
    return ((int64_t)time(NULL) - s) * 1000;
}

/* An operation of web1 that began an hour ago. Its job, if it has one, began so many seconds ago. */
static struct op *begin_op(enum op_kind kind, enum job_kind job, int64_t job_s)
{
    struct state *s = double_state();
    struct op *o = state_add_op(s, 900, kind);

    (void)snprintf(o->subject, sizeof o->subject, "web1");
    o->state = job != JOB_NONE ? OPS_RUNNING : OPS_QUEUED;
    o->started_ms = seconds_ago(3600);
    s->vm[0]->op = o->id;
    if (job != JOB_NONE) {
        struct job *j = state_add_job(s, 901, job);

        (void)snprintf(j->subject, sizeof j->subject, "web1");
        j->op = o->id;
        j->node = 1;
        j->timeout_ms = 1800000;
        o->job_ms = seconds_ago(job_s);
        s->vm[0]->job = j->id;
    }
    return o;
}

static const char *news_stamp(void)
{
    struct view v;

    view_init(&v, ctx.shell);
    json_object_put(answer);
    answer = view_news(&v, NULL);
    return at("stamp");
}

static bool status_says(const char *text)
{
    assert_int_equal(command("status", ""), 0);
    return strstr(at("result/problems"), text) != NULL;
}

/* L2 */
static void an_operation_without_progress_is_a_problem(void **unused)
{
    struct op *o = begin_op(OP_LIVE, JOB_MIGRATE, 30);
    char stamp[100];

    (void)unused;
    assert_false(status_says("no progress"));
    (void)snprintf(stamp, sizeof stamp, "%s", news_stamp());
    o->job_ms = seconds_ago(90);
    assert_true(status_says("operation 900 (live-migrate 'web1') has made no progress since"));
    assert_true(status_says("step 'migrate' on node 'node1' has not finished; it will time out by"));
    assert_true(status_says("clusterctl ops cancel 900"));
    assert_string_not_equal(stamp, news_stamp()); /* no entry of the journal says that it has stalled */
    double_progress_ms = seconds_ago(10);
    assert_false(status_says("no progress"));
    double_progress_ms = 0;

    double_reset();
    (void)begin_op(OP_STOP, JOB_STOP, 600); /* its guest has half an hour */
    assert_false(status_says("no progress"));

    double_reset();
    (void)begin_op(OP_QUICK, JOB_RESTORE, 90);
    assert_true(status_says("step 'restore'"));
    double_state()->vm[0]->memory_mib = 65536; /* so much takes longer to read */
    assert_false(status_says("no progress"));

    double_reset();
    (void)begin_op(OP_LIVE, JOB_NONE, 0);
    assert_true(status_says("has made no progress"));
    double_state()->op[0].ended_ms = seconds_ago(10); /* it waits for its turn, and the queue moves */
    assert_false(status_says("no progress"));

    double_reset();
    assert_int_equal(command("update", "\"at_ms\":4000000000000"), REQUEST_DEFERRED);
    assert_false(status_says("has not started"));
    state_op(double_state(), double_applied.op)->at_ms =
        seconds_ago(90); /* the coordinator's clock is behind */
    assert_true(status_says("has not started"));
}

static void a_cancelled_operation_says_what_it_waits_for(void **unused)
{
    (void)unused;
    begin_op(OP_LIVE, JOB_MIGRATE, 1)->cancel = true;
    assert_int_equal(command("ops show", "\"op\":\"900\""), 0);
    assert_string_equal(at("result/cancelling"), "step 'migrate' on node 'node1' is being interrupted");

    double_reset();
    begin_op(OP_QUICK, JOB_RESTORE, 1)->cancel = true;
    assert_int_equal(command("ops show", "\"op\":\"900\""), 0);
    assert_non_null(strstr(at("result/cancelling"),
                           "cannot be interrupted, because that node may have the only "
                           "copy of the VM's memory; it will finish or time out by "));
}

/* core/timing.h: what was in order stays so, unless it is forced; each that is not is named. */
static void settings_keep_times_in_order(void **unused)
{
    static const char both[] = "\"set\":{\"no_quorum_timeout_ms\":\"5000\",\"restart_grace_ms\":\"0\"}";
    char forced[200];

    (void)unused;
    double_slow_ring_ms = 2200;
    assert_int_equal(command("option set", both), RC_REFUSED);
    assert_non_null(strstr(at("error/causes/0/message"), "no_quorum_timeout_ms would be 5 s but must be at "
                                                         "least 8.4 s"));
    assert_non_null(strstr(at("error/causes/0/hint"), "no_quorum_timeout_ms=8800"));
    assert_non_null(strstr(at("error/causes/1/message"), "restart_grace_ms"));
    assert_int_equal(command("option set", "\"set\":{\"no_quorum_timeout_ms\":\"8400\"}"), REQUEST_DEFERRED);
    assert_int_equal(command("vm set", "\"vm\":\"web1\",\"set\":{\"stop_timeout_ms\":\"600000\"}"),
                     REQUEST_DEFERRED);
    (void)snprintf(forced, sizeof forced, "%s,\"force\":true", both);
    assert_int_equal(command("option set", forced), REQUEST_DEFERRED);
    /* It is out of order already. */
    assert_int_equal(command("option set", "\"set\":{\"no_quorum_timeout_ms\":\"6000\"}"), REQUEST_DEFERRED);
    double_slow_ring_ms = 0;
}

static void the_lost_come_first_in_a_status(void **unused)
{
    struct node *n = state_node(double_state(), 1);

    (void)unused;
    n->state = NODE_UNCLEAN;
    n->loss = 5;
    n->fence_tries = 2;
    (void)snprintf(n->error, sizeof n->error, "no answer");
    assert_int_equal(command("status", ""), 0);
    assert_string_equal(at("result/nodes/0/state"), "unclean");
    assert_string_equal(at("result/vms/0/state"), "unknown");
    assert_string_equal(at("result/problems/0/text"),
                        "node 'node1' is lost: it has no fence device, so an operator must confirm that it "
                        "is powered off; 1 VM is waiting");
    assert_string_equal(at("result/problems/0/hint"),
                        "if you are sure that the host is powered off: clusterctl node confirm-down node1");
    double_quorate = false;
    assert_int_equal(command("status", ""), 0);
    assert_string_equal(at("result/cluster/quorate"), "false");
    assert_string_equal(at("result/cluster/coordinator"), "null");
    assert_string_equal(at("result/cluster/problem"), "1 of 3 votes, 2 are needed");
    assert_non_null(strstr(at("result/problems/0/text"), "no quorum: 1 of 3 votes"));
}

/* A disk that only one node has is told before its host dies, while it can still be brought back. */
static void a_vm_that_can_run_on_one_node_only_is_told(void **unused)
{
    struct vm *vm = state_vm(double_state(), "web1");
    char way[64];
    int i = 0;

    (void)unused;
    vm->disk_only_on = 1;
    assert_int_equal(command("status", ""), 0);
    assert_null(strstr(json_object_to_json_string(answer), "can run only on")); /* it is back on a volume */
    (void)snprintf(vm->disk[0], sizeof vm->disk[0], "/srv/fast/web1.img");
    assert_int_equal(command("status", ""), 0);
    do {
        (void)snprintf(way, sizeof way, "result/problems/%d/text", i++);
        assert_string_not_equal(at(way), "null");
    } while (strstr(at(way), "can run only on") == NULL);
    assert_string_equal(
        at(way), "VM 'web1' can run only on node1: disk '/srv/fast/web1.img' is not on a shared volume");
    assert_non_null(strstr(json_object_to_json_string(answer), "virsh blockcopy"));

    (void)snprintf(vm->disk[0], sizeof vm->disk[0], "/var/lib/libvirt/qemu/nvram/web1_VARS.fd");
    assert_int_equal(command("status", ""), 0);
    assert_non_null(strstr(json_object_to_json_string(answer), "only on node1: UEFI variables file '"));
    assert_non_null(strstr(json_object_to_json_string(answer), "clusterctl vm stop web1"));
    assert_null(strstr(json_object_to_json_string(answer), "virsh blockcopy"));
}

/* What status says of volume vol1's room, or NULL. */
static const char *low_volume(uint64_t left, uint64_t size)
{
    struct volume *vol = double_state()->volume[0];
    char way[64];

    vol->size_bytes = size;
    vol->free_bytes = left;
    assert_int_equal(command("status", ""), 0);
    for (int i = 0;; i++) {
        (void)snprintf(way, sizeof way, "result/problems/%d/text", i);
        if (strcmp(at(way), "null") == 0) {
            return NULL;
        }
        if (strstr(at(way), "nearly full") != NULL) {
            return at(way);
        }
    }
}

static void a_volume_that_is_nearly_full_is_told(void **unused)
{
    const uint64_t gib = UINT64_C(1) << 30;

    (void)unused;
    assert_null(low_volume(0, 0)); /* nobody has told yet */
    assert_null(low_volume(10 * gib, 1000 * gib));
    assert_string_equal(low_volume(10 * gib - gib / 2, 1000 * gib),
                        "volume 'vol1' is nearly full: 9.5 GiB of 1000 GiB free; VMs on it: web1");
    assert_null(low_volume(gib / 20 + 1, gib)); /* a small one */
    assert_string_equal(low_volume(gib / 32, gib),
                        "volume 'vol1' is nearly full: 32 MiB of 1 GiB free; VMs on it: web1");
    assert_null(low_volume(200 * gib, 200 * 1024 * gib)); /* a huge one */
    assert_non_null(low_volume(199 * gib, 200 * 1024 * gib));
    (void)snprintf(state_vm(double_state(), "web1")->disk[0], PATH_SIZE, "/elsewhere/web1.img");
    assert_null(low_volume(0, gib)); /* no VM can pause for it */
}

static void of_the_vms_on_a_full_volume_some_are_named(void **unused)
{
    struct state *s = double_state();

    (void)unused;
    for (unsigned i = 0; i < 4; i++) {
        struct vm *vm = calloc(1, sizeof *vm);

        assert_non_null(vm);
        vm->disk = calloc(1, sizeof *vm->disk);
        assert_non_null(vm->disk);
        vm->disks = 1;
        (void)snprintf(vm->disk[0], sizeof vm->disk[0], "/var/lib/clusterd/volumes/vol1/x%u.img", i);
        (void)snprintf(vm->name, sizeof vm->name, "x%u", i);
        (void)snprintf(vm->uuid, sizeof vm->uuid, "00000000-0000-4000-8000-00000000000%u", i);
        assert_int_equal(state_add_vm(s, vm), 0);
    }
    assert_string_equal(
        low_volume(0, 1 << 30),
        "volume 'vol1' is nearly full: 0 B of 1 GiB free; VMs on it: web1, x0, x1 and 2 more");
}

/* When all storage is gone, thousands would say the same. */
static void of_many_vms_that_are_down_some_are_told(void **unused)
{
    struct state *s = double_state();
    struct json_object *problems;
    unsigned one_by_one = 0;

    (void)unused;
    for (unsigned i = 0; i < 60; i++) {
        struct vm *vm = calloc(1, sizeof *vm);

        assert_non_null(vm);
        (void)snprintf(vm->name, sizeof vm->name, "down%02u", i);
        (void)snprintf(vm->uuid, sizeof vm->uuid, "00000000-0000-4000-8000-0000000000%02u", i);
        (void)snprintf(vm->error, sizeof vm->error, "no such disk");
        vm->wanted = WANT_RUNNING;
        vm->set.priority = PRIO_NONE;
        assert_int_equal(state_add_vm(s, vm), 0);
    }
    assert_int_equal(command("status", ""), 0);
    problems = json_object_object_get(json_object_object_get(answer, "result"), "problems");
    for (size_t i = 0; i < json_object_array_length(problems); i++) {
        struct json_object *p = json_object_array_get_idx(problems, i);
        const char *text = json_object_get_string(json_object_object_get(p, "text"));

        one_by_one += strstr(text, "priority=none: the VM is never restarted automatically") != NULL;
        if (i + 1 == json_object_array_length(problems)) {
            assert_string_equal(text, "10 more VMs have problems");
        }
    }
    assert_int_equal(one_by_one, 50);
}

static void minor_problems_do_not_hide_an_outage(void **unused)
{
    struct json_object *problems;
    const char *order = "down risk info", *previous = "down";
    bool is_reported = false;

    (void)unused;
    for (unsigned i = 0; i < 60; i++) {
        struct vm *vm = calloc(1, sizeof *vm);

        assert_non_null(vm);
        (void)snprintf(vm->name, sizeof vm->name, "x%02u", i);
        (void)snprintf(vm->uuid, sizeof vm->uuid, "00000000-0000-4000-8000-0000000000%02u", i);
        (void)snprintf(vm->restart, sizeof vm->restart, "%s", i < 59 ? "its CPU model has changed" : "");
        vm->wanted = i < 59 ? WANT_STOPPED : WANT_RUNNING;
        vm->set.priority = PRIO_NONE;
        assert_int_equal(state_add_vm(double_state(), vm), 0);
    }
    assert_int_equal(command("status", ""), 0);
    problems = json_object_object_get(json_object_object_get(answer, "result"), "problems");
    for (size_t i = 0; i < json_object_array_length(problems); i++) {
        struct json_object *p = json_object_array_get_idx(problems, i);
        const char *severity = json_object_get_string(json_object_object_get(p, "severity"));

        assert_true(strstr(order, severity) >= strstr(order, previous));
        if (strcmp(json_object_get_string(json_object_object_get(p, "about")), "x59") == 0) {
            is_reported = is_reported || strcmp(severity, "down") == 0;
        }
        previous = severity;
    }
    assert_true(is_reported);
    assert_string_equal(previous, "info");
}

/* N1: the remedy is a word about the node whose agent it is. */
static void a_status_says_whom_a_joining_node_waits_for(void **unused)
{
    struct state *s = double_state();
    struct job *j = state_add_job(s, 100, JOB_FENCE);

    (void)unused;
    assert_non_null(j);
    j->node = 1;
    j->to = 3;
    j->orphan = true;
    state_node(s, 1)->state = NODE_UNCLEAN;
    state_node(s, 1)->loss = 5;
    state_node(s, 3)->state = NODE_JOINING;
    state_node(s, 3)->inventory_term = s->term;
    assert_int_equal(command("status", ""), 0);
    assert_string_equal(at("result/problems/1/text"),
                        "node 'node3' cannot finish joining yet, because an earlier attempt to fence it may "
                        "still be running on node 'node1', which is lost");
    assert_string_equal(at("result/problems/1/hint"),
                        "if you are sure that node 'node1' is powered off: clusterctl node "
                        "confirm-down node1");
}

static void answers_carry_the_operation_or_the_reason(void **unused)
{
    struct err err = ERR_INIT;

    (void)unused;
    assert_int_equal(command("vm migrate", "\"vm\":\"web1\""), REQUEST_DEFERRED);
    answer = request_answer(&ctx, 7, 0, NULL, double_applied.op);
    assert_string_equal(at("rc"), "0");
    assert_string_equal(at("result/operation/kind"), "live-migrate");
    assert_string_equal(at("result/operation/vm"), "web1");
    assert_string_equal(at("result/operation/from"), "node1");
    assert_string_equal(at("result/operation/state"), "queued");
    assert_string_equal(at("result/operation/by"), "root@node1");
    json_object_put(answer);
    (void)err_set(&err, RC_REFUSED, "it is \"so\"");
    err_hint(&err, "do that");
    answer = request_answer(&ctx, 7, RC_REFUSED, &err, 0);
    assert_string_equal(at("rc"), "-4");
    assert_string_equal(at("error/code"), "refused");
    assert_string_equal(at("error/message"), "it is \"so\"");
    assert_string_equal(at("error/hint"), "do that");
}

/* Whatever an agent printed, a document is clean UTF-8. */
static void garbage_of_agents_is_cleaned(void **unused)
{
    struct vm *vm = state_vm(double_state(), "web1");

    (void)unused;
    (void)snprintf(vm->error, sizeof vm->error,
                   "\xc3\xa4 \xff\xc3 \x1b[31m \xf0\x9f\x98\x80 \xed\xa0\x80 \xe2\x82");
    assert_int_equal(command("vm show", "\"vm\":\"web1\""), 0);
    assert_string_equal(at("result/error"), "\xc3\xa4 ?? ?[31m \xf0\x9f\x98\x80 ??? ??");
}

static void a_plan_is_what_would_be_done_and_changes_nothing(void **unused)
{
    struct hash before = state_digest(double_state());

    (void)unused;
    assert_int_equal(command("vm migrate plan", "\"vms\":[\"web1\",\"nobody\"]"), 0);
    assert_string_equal(at("result/plan/0/vm"), "nobody");
    assert_string_equal(at("result/plan/0/refused"), "true");
    assert_string_equal(at("result/plan/1/vm"), "web1");
    assert_string_equal(at("result/plan/1/from"), "node1");
    assert_string_equal(at("result/plan/1/to"), "node2");
    assert_string_equal(at("result/plan/1/how"), "live-migrate");
    assert_int_equal(command("node drain plan", "\"nodes\":[\"node1\",\"node2\"],\"mode\":\"quick\""), 0);
    assert_string_equal(at("result/plan/0/to"), "node3");
    assert_string_equal(at("result/plan/0/how"), "quick-migrate");
    assert_int_equal(command("node drain plan", "\"nodes\":[\"node1\",\"node2\",\"node3\"]"), 0);
    assert_string_equal(at("result/plan/0/refused"), "true");
    assert_int_equal(command("node drain plan", "\"nodes\":[\"node1\",\"node1\"]"), RC_REFUSED);
    assert_true(hash_eq(before, state_digest(double_state())));
    assert_int_equal(double_event.kind, EV_NONE);
}

static void a_drill_reports_the_lock_release_of_its_own_crash(void **unused)
{
    static const struct {
        uint64_t loss;
        struct node_locks locks;
        const char *worked;
    } cases[] = {
        {15, {.state = RELEASE_DONE, .loss = 15}, "true"},
        {15, {.state = RELEASE_DONE, .loss = 15, .delayed_vm = true}, "false"},
        {15, {.state = RELEASE_FAILED, .loss = 15}, "false"},
        {15, {.state = RELEASE_SKIPPED}, "false"},
        {15, {.state = RELEASE_NONE}, "null"},
        {25, {.state = RELEASE_DONE, .loss = 25}, "null"},
    };
    struct state *s = state_new();

    (void)unused;
    assert_non_null(s);
    s->rolling = (struct rolling){.op = 10, .step_index = 20, .hosts = NODE_BIT(1), .done = NODE_BIT(1)};
    s->node[1] = (struct node){.id = 1, .name = "node1", .drill.times = {.fence_ms = 1, .restart_ms = 1}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct json_object *report, *worked = NULL;

        s->node[1].loss = cases[i].loss;
        s->node[1].locks = cases[i].locks;
        report = view_drill(&(struct view){.s = s, .cluster = "desk"}, &(struct op){.state = OPS_DONE});
        (void)json_pointer_get(report, "/results/0/lock_release/worked", &worked);
        assert_string_equal(json_object_to_json_string(worked), cases[i].worked);
        json_object_put(report);
    }
    state_free(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(rubbish_is_refused_with_a_reason, setup),
        cmocka_unit_test_setup(arguments_are_checked_by_their_kind, setup),
        cmocka_unit_test_setup(commands_become_events, setup),
        cmocka_unit_test_setup(pairs_cannot_smuggle_what_the_domain_says, setup),
        cmocka_unit_test_setup(two_vms_may_not_write_to_one_image, setup),
        cmocka_unit_test_setup(images_of_backups_are_recognized_by_their_paths, setup),
        cmocka_unit_test_setup(an_existing_disk_in_a_backup_is_a_problem, setup),
        cmocka_unit_test_setup(domains_that_people_have_are_adapted, setup),
        cmocka_unit_test_setup(no_disk_work_is_handed_out_until_the_state_is_upgraded, setup),
        cmocka_unit_test_setup(a_snapshot_includes_a_disk_on_ceph, setup),
        cmocka_unit_test_setup(only_new_vms_get_the_newest_machine_type, setup),
        cmocka_unit_test_setup(all_that_keeps_a_domain_out_is_told, setup),
        cmocka_unit_test_setup(documents_have_the_contracts_members, setup),
        cmocka_unit_test_setup(a_slow_corosync_is_a_problem, setup),
        cmocka_unit_test_setup(an_operation_without_progress_is_a_problem, setup),
        cmocka_unit_test_setup(a_cancelled_operation_says_what_it_waits_for, setup),
        cmocka_unit_test_setup(settings_keep_times_in_order, setup),
        cmocka_unit_test_setup(a_vm_that_can_run_on_one_node_only_is_told, setup),
        cmocka_unit_test_setup(a_volume_that_is_nearly_full_is_told, setup),
        cmocka_unit_test_setup(of_the_vms_on_a_full_volume_some_are_named, setup),
        cmocka_unit_test_setup(of_many_vms_that_are_down_some_are_told, setup),
        cmocka_unit_test_setup(minor_problems_do_not_hide_an_outage, setup),
        cmocka_unit_test_setup(the_lost_come_first_in_a_status, setup),
        cmocka_unit_test_setup(a_status_says_whom_a_joining_node_waits_for, setup),
        cmocka_unit_test_setup(answers_carry_the_operation_or_the_reason, setup),
        cmocka_unit_test(a_drill_reports_the_lock_release_of_its_own_crash),
        cmocka_unit_test_setup(garbage_of_agents_is_cleaned, setup),
        cmocka_unit_test_setup(a_plan_is_what_would_be_done_and_changes_nothing, setup),
    };
    int rc = cmocka_run_group_tests(tests, NULL, NULL);

    json_object_put(answer);
    double_fini();
    return rc;
}
