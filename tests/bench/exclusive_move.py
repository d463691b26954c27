"""The downtime of a live migration on an exclusive volume, against that of a VM that arrives paused on a shared one."""

from downtimes import downtime_ms
from exclusive import add_volume, put_disk
from figures import compare
from san import San
from storage import alternate, move, turns
from vms import Cluster


def measure(pairs):
    with Cluster(nodes=2) as t, San(t) as san:
        t.wait_volume(2)
        t.ctl("option", "set", "live_arrival=paused")
        first = add_volume(t, san)
        second, = t.others(first)
        guests = {name: t.guest(name) for name in ("exclusive", "shared")}
        put_disk(t, "exclusive", first)
        for one in guests.values():
            t.ctl("vm", "add", one.xml)
            t.ctl("vm", "start", one.name, "--node", first)
            one.wait_boots(1)
        targets = {name: turns(second, first) for name in guests}

        def migrate(name):
            return downtime_ms(guests[name], lambda: move(t, name, "--live", "--to", targets[name]()))

        compare("live migration on an exclusive volume, downtime",
                *alternate(pairs, "exclusive", "shared", migrate),
                "<= 1.5 x", "arriving paused on a shared volume")
