#!/bin/sh
# Runs inside the emulated machine. Hosts a and b have a bridge br0 with an address, as in docs/install.md.
export PATH=/usr/bin:/bin
passed=0 failed=0
VLANS='dmz 20 br0 lab 30 br0'

ip() { /usr/bin/ip "$@"; } # the shell would run its own
on() { /usr/bin/ip netns exec "$@"; }
apply() { echo "$2" | on "$1" /usr/bin/host vlans; }
reaches() { on "$1" ping -c1 -W3 "$2" >/dev/null; }
says() { apply a "$VLANS $1" | grep -q "$2"; }
fails() { ! "$@"; }
has_no_address() { [ -z "$(ip -n a -o address show dev dmz && ip -n a -o address show dev clvlan20)" ]; }
foreign_links() { ip -n a -d -o link show group default | sed 's/\(_timer\|promiscuity\|allmulti\) *[0-9.]*//g'; }

expect() { # TITLE COMMAND...
    title=$1
    shift
    if "$@"; then passed=$((passed + 1)) verdict=ok; else failed=$((failed + 1)) verdict=FAILED; fi
    echo "$title: $verdict"
}

add_host() { # NAME ADDRESS
    ip -n "$1" link add br0 type bridge
    ip -n "$1" link set dev eth0 master br0 up
    ip -n "$1" address add "$2/24" dev br0
    ip -n "$1" link set dev br0 up
}

add_guest() { # NAME HOST BRIDGE ADDRESS
    ip netns add "$1"
    ip -n "$2" link add "$1" type veth peer name eth0 netns "$1"
    ip -n "$2" link set dev "$1" master "$3" up
    ip -n "$1" address add "$4/24" dev eth0
    ip -n "$1" link set dev eth0 up
}

mkdir -p /var/run
ip netns add a
ip netns add b
ip -n a link add eth0 type veth peer name eth0 netns b
add_host a 10.0.0.1
add_host b 10.0.0.2
ip -n a link add link br0 name storage type vlan id 40
sleep 3
before=$(foreign_links)

expect "host a creates the bridges" [ "$(apply a "$VLANS" | xargs)" = "dmz= lab=" ]
expect "host b creates the bridges" [ "$(apply b "$VLANS" | xargs)" = "dmz= lab=" ]
expect "the host's interfaces are unchanged" [ "$(foreign_links)" = "$before" ]
add_guest web1 a dmz 10.0.9.1
add_guest web2 b dmz 10.0.9.2
add_guest test1 b lab 10.0.9.3
expect "guests on one VLAN reach each other" reaches web1 10.0.9.2
expect "a guest on another VLAN does not" fails reaches test1 10.0.9.1
expect "the hosts still reach each other" reaches a 10.0.0.2
expect "the host has no address on the VLAN" has_no_address
ip -n web1 address add 10.0.0.9/24 dev eth0
expect "a guest cannot reach the host" fails reaches web1 10.0.0.1

ip -n b link set dev web2 netns a
ip -n a link set dev web2 master dmz up
ip -n a link set dev web1 netns b
ip -n b link set dev web1 master dmz up
expect "they do after they have swapped hosts" reaches web1 10.0.9.2

expect "an existing name is refused" says "storage 50 br0" "already exists"
expect "the host's own VLAN is refused" says "new 40 br0" "itself uses VLAN 40"
expect "a bridge port is refused as the parent" says "new 50 eth0" "is a port of 'br0'"
ip -n a link delete dev clvlan20
apply a "$VLANS" >/dev/null
expect "a deleted interface is created again" reaches web2 10.0.9.1
ip -n a link delete dev web2
apply a ""
expect "removed VLANs leave nothing" [ "$(ip -n a -o link | wc -l)" = 4 ]
expect "the host's interfaces are still unchanged" [ "$(foreign_links)" = "$before" ]

echo "$passed passed, $failed failed"
