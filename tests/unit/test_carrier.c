/*
 * Tests how clusterd finds the physical network ports under a bridge or bond, and reads their link state and
 * speed. Also tests whether two routes are recognized as using the same port. Some tests use a simulated
 * sysfs, and others create real kernel network devices.
 */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>

#include "adapters/net/addresses.h"
#include "adapters/net/neighbors.h"
#include "common/carrier.h"
#include "common/route.h"
#include "shell_command.h"

static char root[] = "/tmp/test-carrier-XXXXXX";

static void shell(const char *script)
{
    char command[2048];

    (void)snprintf(command, sizeof command, "set -e; cd %s; %s", root, script);
    assert_int_equal(run_shell_command(command), 0);
}

static int remove_root(void **unused)
{
    (void)unused;
    shell("rm -r \"$PWD\"");
    return 0;
}

static void a_bridges_link_state_is_derived_only_from_its_physical_ports(void **unused)
{
    (void)unused;
    shell("for name in eth0 eth1 bond0 bond0.5 br0 br1 br2 container vx0 vx1 vnet0; do mkdir $name;"
          "echo 1 >$name/carrier; echo 7 >$name/iflink; done; mkdir eth0/device eth1/device;"
          "echo DEVTYPE=vxlan | tee vx0/uevent >vx1/uevent;"
          "touch bond0/lower_eth0 bond0/lower_eth1 bond0.5/lower_bond0 vx0/lower_eth0;"
          "touch br0/lower_bond0.5 br0/lower_container br0/lower_vnet0 br1/lower_vx0 br2/lower_vx1 "
          "br2/lower_vnet0");
    assert_int_equal(carrier_below(root, "br0"), CARRIER_UP);
    assert_int_equal(carrier_below(root, "br1"), CARRIER_UP);
    assert_int_equal(carrier_below(root, "br2"), CARRIER_UNWATCHED);
    assert_int_equal(carrier_below(root, "eth0"), CARRIER_UNWATCHED);
    shell("echo 0 >eth0/carrier");
    assert_int_equal(carrier_below(root, "br0"), CARRIER_UP);
    assert_int_equal(carrier_below(root, "br1"), CARRIER_DOWN);
    shell("echo 0 >eth1/carrier");
    assert_int_equal(carrier_below(root, "br0"), CARRIER_DOWN);
}

static void a_bridges_link_speed_ignores_the_tap_devices_of_guests(void **unused)
{
    (void)unused;
    shell("mkdir -p nic0/device nic1/device team/bonding vnet7 lan lan.5 wan;"
          "touch lan/lower_nic0 lan/lower_vnet7 lan.5/lower_lan team/lower_nic1 wan/lower_team;"
          "echo 100 | tee nic0/speed >nic1/speed; echo 200 >team/speed;"
          "echo 10000 | tee vnet7/speed lan/speed >lan.5/speed");
    assert_int_equal(carrier_speed(root, "nic0"), 100);
    assert_int_equal(carrier_speed(root, "lan"), 100);
    assert_int_equal(carrier_speed(root, "lan.5"), 100);
    assert_int_equal(carrier_speed(root, "wan"), 200);
    shell("echo -1 >nic0/speed; echo 10 | tee vnet7/speed >lan/speed");
    assert_int_equal(carrier_speed(root, "lan"), -1);
}

static void a_bridges_mtu_is_limited_by_its_ports_but_not_by_its_guests(void **unused)
{
    (void)unused;
    shell("mkdir -p jumbo/bridge inner/bridge wide/device vnet9;"
          "touch jumbo/lower_wide jumbo/lower_vnet9 inner/lower_vnet9;"
          "echo 9000 | tee jumbo/mtu >wide/mtu; echo 1400 | tee inner/mtu >vnet9/mtu");
    assert_int_equal(carrier_mtu(root, "jumbo"), 9000);
    assert_int_equal(carrier_mtu(root, "inner"), 0);
    assert_int_equal(carrier_mtu(root, "absent"), 0);
    shell("echo 1500 >wide/mtu");
    assert_int_equal(carrier_mtu(root, "jumbo"), 1500);
}

static void a_veth_is_a_cable_even_if_its_peer_has_the_same_index(void **unused)
{
    (void)unused;
    shell("mkdir same; echo 4 | tee same/ifindex >same/iflink");
    assert_false(carrier_list_ports(root, "same").complete); /* like a dummy device */
    shell("echo 10000 >same/speed");
    assert_true(carrier_list_ports(root, "same").complete);
}

static void enter_empty_network(void)
{
    if (unshare(CLONE_NEWNET | CLONE_NEWNS) != 0 ||
        mount("none", "/", NULL, MS_REC | MS_PRIVATE, NULL) != 0 ||
        mount("none", "/sys", "sysfs", 0, NULL) != 0) {
        skip();
    }
}

static void a_bridge_with_stp_delays_a_new_port_by_two_forward_delays(void **unused)
{
    (void)unused;
    shell("mkdir -p stp/bridge port/device; touch stp/lower_port; cd stp/bridge; echo 1500 >forward_delay;"
          "echo 1 >stp_state");
    assert_int_equal(carrier_stp_delay_ms(root, "stp"), 30000);
    shell("echo 0 >stp/bridge/stp_state");
    assert_int_equal(carrier_stp_delay_ms(root, "stp"), 0);
    shell("echo 1 >stp/bridge/stp_state; rm stp/lower_port"); /* like libvirt's NAT bridge */
    assert_int_equal(carrier_stp_delay_ms(root, "stp"), 0);
}

static void a_bonds_failover_delay_is_computed_from_its_mii_or_arp_monitor_settings(void **unused)
{
    (void)unused;
    shell("mkdir -p pair/bonding above plain; touch above/lower_pair above/lower_plain; cd pair/bonding;"
          "echo 0 | tee miimon >arp_interval; echo 2000 >downdelay");
    assert_int_equal(carrier_bond_delay_ms(root, "plain"), 0);
    assert_int_equal(carrier_bond_delay_ms(root, "above"), -1);
    shell("echo 1000 >pair/bonding/miimon");
    assert_int_equal(carrier_bond_delay_ms(root, "above"), 3000);
    shell("cd pair/bonding; echo 0 >miimon; echo 500 >arp_interval");
    assert_int_equal(carrier_bond_delay_ms(root, "above"), 1500);
    shell("echo 4 >pair/bonding/arp_missed_max");
    assert_int_equal(carrier_bond_delay_ms(root, "pair"), 2500);
}

/* A container keeps the bridge running. The veth "cable" stands for the physical port. */
static void a_lost_uplink_is_detected_although_the_bridge_is_up(void **unused)
{
    char address[SUBNET_ADDRESS] = "";
    struct network_port port;
    struct err err = ERR_INIT;
    struct link link;
    bool up = false;

    (void)unused;
    enter_empty_network();
    addresses_init_network_port(&port);
    shell("ip link add br0 type bridge; ip address add 10.9.0.1/24 dev br0;"
          "ip link add cable master br0 type veth peer name switch;"
          "ip link add veth1 master br0 type veth peer name inside;"
          "for name in br0 cable switch veth1 inside; do ip link set $name up; done;"
          "timeout 60 sh -c 'until grep -qx up /sys/class/net/br0/operstate; do sleep 0.05; done'");
    assert_int_equal(port.uplink(NULL, "bridge:br0"), UPLINK_UP);
    assert_int_equal(neighbors_query_interface(if_nametoindex("br0"), &link, &err), 0);
    assert_true(port.find(NULL, "10.9.0.0/24", address, &up) && up);

    shell("timeout 60 sh -c 'until grep -qx 3 /sys/class/net/veth1/brport/state; do sleep 0.05; done';"
          "ip link set switch down");
    assert_int_equal(port.uplink(NULL, "bridge:br0"), UPLINK_DOWN);
    assert_int_not_equal(neighbors_query_interface(if_nametoindex("br0"), &link, &err), 0);
    assert_string_equal(err.msg, "interface br0 has lost its uplink");
    assert_true(port.find(NULL, "10.9.0.0/24", address, &up) && !up);

    assert_false(carrier_is_host_only_bridge(CARRIER_SYSFS, "br0"));
    assert_false(carrier_is_host_only_bridge(CARRIER_SYSFS, "cable"));
    shell("ip link delete cable");
    assert_true(carrier_is_host_only_bridge(CARRIER_SYSFS, "br0"));
}

static void two_routes_through_the_same_physical_port_are_reported_as_shared(void **unused)
{
    static const struct {
        const char *path;
        enum route_sharing with_lan;
    } cases[] = {
        {"/nfs/witness", ROUTE_SHARED}, {"/nfs/san/witness", ROUTE_SEPARATE},
        {"/nfs2", ROUTE_UNKNOWN},       {"/routed", ROUTE_SHARED},
        {"/six", ROUTE_SEPARATE},       {"/ceph", ROUTE_SEPARATE},
        {"/old-ceph", ROUTE_SEPARATE},  {"/named", ROUTE_UNKNOWN},
        {"/opaque", ROUTE_UNKNOWN},     {"/no-route", ROUTE_UNKNOWN},
        {"/dev/sdb", ROUTE_UNKNOWN},
    };
    char mounts[sizeof root + 8];
    struct carrier_ports lan;

    (void)unused;
    enter_empty_network();
    shell(
        "ip link add br0 type bridge; ip link add opaque type bridge;"
        "ip link add lan master br0 type veth peer name switch1; ip link add san type veth peer name switch2;"
        "ip link add vnet0 master br0 type veth peer name guest;"
        "for name in lo br0 opaque lan san switch1 switch2; do ip link set $name up; done;"
        "ip address add 10.9.0.1/24 dev br0; ip address add 10.8.0.1/24 dev san;"
        "ip address add fd00::1/64 dev san nodad; ip address add 10.6.0.1/24 dev opaque;"
        "ip route add 10.7.0.0/24 via 10.9.0.254;"
        "printf '%s 0 0\\n' 'nas:/b /nfs/san nfs4 rw,clientaddr=10.9.0.1,addr=10.8.0.5'"
        " 'systemd-1 /nfs autofs rw' 'nas:/a /nfs nfs4 rw,addr=10.9.0.5'"
        " '//nas/c /routed cifs rw,addr=10.7.0.5,soft' 'nas:/d /six nfs4 rw,addr=fd00::5'"
        " 'a@b.c=/ /ceph ceph rw,mon_addr=10.8.0.5:6789/10.8.0.6:6789' '[fd00::5]:6789:/ /old-ceph ceph rw'"
        " 'nas:/e /named fuse.glusterfs rw' 'nas:/f /opaque nfs rw,addr=10.6.0.5'"
        " 'nas:/g /no-route nfs rw,addr=10.5.0.5' >mounts");
    (void)snprintf(mounts, sizeof mounts, "%s/mounts", root);
    lan = route_to_address("10.9.0.1");
    assert_true(lan.n == 1 && lan.connected == 1);
    assert_string_equal(lan.name[0], "lan");
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct carrier_ports storage = route_to_storage(mounts, cases[i].path);

        if (route_compare(&lan, &storage) != cases[i].with_lan) {
            fail_msg("%s: %d", cases[i].path, (int)route_compare(&lan, &storage));
        }
    }

    assert_int_equal(addresses_find_wiring(NULL, "10.9.0.1,10.8.0.1", "").links, ROUTE_SEPARATE);
    assert_int_equal(addresses_find_wiring(NULL, "10.8.0.1,fd00::1", "").links, ROUTE_SHARED);
    assert_int_equal(addresses_find_wiring(NULL, "10.9.0.1,node1", "").links, ROUTE_UNKNOWN);
    shell("ip link set switch2 down");
    assert_int_equal(addresses_find_wiring(NULL, "10.9.0.1,10.8.0.1", "").links, ROUTE_SHARED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_bridges_link_state_is_derived_only_from_its_physical_ports),
        cmocka_unit_test(a_bridge_with_stp_delays_a_new_port_by_two_forward_delays),
        cmocka_unit_test(a_bonds_failover_delay_is_computed_from_its_mii_or_arp_monitor_settings),
        cmocka_unit_test(a_bridges_link_speed_ignores_the_tap_devices_of_guests),
        cmocka_unit_test(a_bridges_mtu_is_limited_by_its_ports_but_not_by_its_guests),
        cmocka_unit_test(a_veth_is_a_cable_even_if_its_peer_has_the_same_index),
        cmocka_unit_test(a_lost_uplink_is_detected_although_the_bridge_is_up),
        cmocka_unit_test(two_routes_through_the_same_physical_port_are_reported_as_shared)};

    return mkdtemp(root) == NULL || cmocka_run_group_tests(tests, NULL, remove_root);
}
