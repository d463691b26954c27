#!/bin/sh
# Runs inside the emulated machine. The agent sees both ends of the mirror, as resources r0 and r1.
export PATH=/bin:/usr/bin
passed=0 failed=0

await() { # STATE: of both disks, as r0 sees them
    tries=0
    until [ "$(drbdsetup dstate 0)" = "$1" ] || [ $((tries += 1)) -gt 60 ]; do sleep 1; done
}

connect() { # MINOR
    drbdsetup connect "r$1" "ipv4:127.0.0.1:$((7000 + $1))" "ipv4:127.0.0.1:$((7001 - $1))" --protocol=C
}

expect() { # TITLE EXPECTED-SERVERS PATTERN...: a pattern that begins with ! must not match
    title=$1 verdict=ok
    answer=$(echo "$2 0 keep" | host storage)
    shift 2
    for pattern; do
        case $pattern in
            !*) ! echo "$answer" | grep -q "${pattern#!}" ;;
            *) echo "$answer" | grep -q "$pattern" ;;
        esac || verdict="FAILED at '$pattern'"
    done
    if [ "$verdict" = ok ]; then passed=$((passed + 1)); else failed=$((failed + 1)); fi
    echo "$title: $verdict"
    { drbdsetup events2 --now all && echo "$answer"; } | sed 's/^/    /'
}

ifconfig lo up
mkdir -p /var/lock /var/run /var/lib/drbd
expect "no resource" 0 "serves: 0" "!needed"
expect "no resource after an update" 2 "serves: 2" "outdated: no DRBD resource is up"

for minor in 0 1; do
    drbdmeta --force $minor v08 /dev/ram$minor internal create-md >/dev/null 2>&1
    drbdsetup new-resource r$minor
    drbdsetup new-minor r$minor $minor 0
    drbdsetup attach $minor /dev/ram$minor /dev/ram$minor internal --c-plan-ahead=0 --resync-rate=1M
done
drbdsetup primary 0 --force
expect "never connected" 0 "serves: 2" "tolerance: 0" "needed: DRBD" "degraded: DRBD"

connect 0
connect 1
await UpToDate/Inconsistent
expect "synchronizing" 0 "tolerance: 0" "needed: .*Inconsistent" "outdated: " "degraded: "

await UpToDate/UpToDate
expect "up to date" 0 "serves: 2" "tolerance: 1" "!needed" "!outdated" "!degraded" "!io_stopped"

drbdsetup suspend-io 0
expect "suspended" 0 "io_stopped: DRBD resource 'r0'"
drbdsetup resume-io 0

drbdsetup down r1
await UpToDate/DUnknown
expect "peer down" 0 "tolerance: 0" "needed: DRBD resource 'r0': the connection" "degraded: "

echo "$passed passed, $failed failed"
