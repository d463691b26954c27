"""Compares the failover time of clusterd and Pacemaker, on two hosts with a quorum device.

Each has its own lab with the same corosync token, corosync-qnetd, fence_ipmilan options and libvirt VMs. The VMs have
no operating system, so their boots use no CPU time. The labs lose a host in turns. The time runs from the power cut
until the auditor sees QEMU running on the other host.

Pacemaker starts VMs one at a time if the processors are busy, and here all hosts share them. So its load-threshold is
switched off.

Pacemaker's programs are unpacked into its lab. Nothing is installed or started on this machine itself."""

import re
import shutil
import time

from figures import compare, row
from lablib import guest, programs
from lablib.lab import Lab
from lablib.shell import run
from trial import Trial, wait_until
from vms import Cluster

VMS = 10
PACKAGES = ["pacemaker", "pacemaker-cli-utils"]
START = """install -d -o hacluster -g haclient /run/crm /var/log/pacemaker /var/lib/pacemaker/cib \
/var/lib/pacemaker/pengine /var/lib/pacemaker/blackbox /var/lib/pacemaker/cores
setsid pacemakerd </dev/null >/var/log/pacemaker.out 2>&1 &"""
CIB = """<configuration>
  <crm_config><cluster_property_set id="o">
    <nvpair id="o1" name="stonith-enabled" value="true"/><nvpair id="o2" name="stonith-action" value="off"/>
    <nvpair id="o3" name="no-quorum-policy" value="stop"/><nvpair id="o4" name="load-threshold" value="10000%"/>
  </cluster_property_set></crm_config>
  <nodes/><resources>{resources}</resources><constraints/>
  <rsc_defaults><meta_attributes id="d"><nvpair id="d1" name="resource-stickiness" value="100"/></meta_attributes>
  </rsc_defaults>
</configuration>"""
FENCE = """<primitive id="fence-{name}" class="stonith" type="fence_ipmilan"><instance_attributes id="fence-{name}-a">
{params}</instance_attributes></primitive>"""
VM = """<primitive id="{name}" class="ocf" provider="heartbeat" type="VirtualDomain"><instance_attributes id="{name}-a">
<nvpair id="{name}-c" name="config" value="{xml}"/><nvpair id="{name}-h" name="hypervisor" value="qemu:///system"/>
</instance_attributes><operations><op id="{name}-s" name="start" interval="0" timeout="90"/>
<op id="{name}-e" name="stop" interval="0" timeout="90"/><op id="{name}-m" name="monitor" interval="10" timeout="30"/>
</operations></primitive>"""


def without_system(lab, path):
    """Its firmware finds nothing to boot, and waits."""
    root = lab.hosts[0].file(path if not path.startswith("/var/lib/clusterd/volumes") else path.replace(
        "/var/lib/clusterd/volumes", "/srv"))
    text = re.sub(r" *<(kernel|initrd|cmdline)>.*?</\1>\n", "", root.read_text(encoding="ascii"), flags=re.DOTALL)
    root.write_text(text, encoding="ascii")
    run("sync", "-f", root)


def add(lab):
    made = {f"vm{number}": guest.add(lab, f"vm{number}", 64) for number in range(VMS)}
    for path in made.values():
        without_system(lab, path)
    return made


class PacemakerLab(Lab):
    def provide(self):
        """Its programs, as a layer of the hosts' /usr."""
        root = programs.unpack("pacemaker", *PACKAGES)
        shutil.copytree(root / "usr", self.dir / "guests/usr", symlinks=True, dirs_exist_ok=True)

    def _stage(self, build):
        super()._stage(build)
        self.provide()


class Pacemaker(Trial):
    def __init__(self):
        super().__init__(nodes=2, clusterd=False, arbiter=True)
        self.lab = PacemakerLab("pacemaker")

    def start(self, name):
        self.host(name).run("sh", "-c", START)

    def __enter__(self):
        super().__enter__()
        for host in self.lab.hosts:
            self.start(host.name)
        self.wait_members(2)
        resources = [FENCE.format(name=host.name, params="".join(
            f'<nvpair id="fence-{host.name}-{key}" name="{key}" value="{value}"/>'
            for key, value in [f"pcmk_host_list={host.name}".split("=", 1),
                               *(one.split("=", 1) for one in host.bmc.fence_parameters())]))
                     for host in self.lab.hosts]
        resources += [VM.format(name=name, xml=xml) for name, xml in add(self.lab).items()]
        self.host("node1").run("cibadmin", "--replace", "--scope", "configuration", "--xml-text",
                               CIB.format(resources="".join(resources)))
        return self

    def wait_members(self, count):
        wait_until("Pacemaker has all nodes online", lambda: any(len(re.findall(
            r'<node [^>]*online="true"', host.run("crm_mon", "-1", "--output-as=xml", check=False).stdout)) == count
            for host in self.lab.running_hosts()), 120, 0.5)

    def gather(self, name):
        """All VMs go to NAME."""
        for vm in range(VMS):
            self.host(name).run("crm_resource", "--move", "--resource", f"vm{vm}", "--node", name, check=False)
        self.wait_there(name)
        for vm in range(VMS):
            self.host(name).run("crm_resource", "--clear", "--resource", f"vm{vm}", check=False)

    def wait_there(self, name):
        wait_until(f"all VMs run on {name}", lambda: running(self.lab) == [name] * VMS, 300, 0.5)

    def back(self, name):
        self.start(name)
        self.wait_members(2)


class Clusterd(Cluster):
    def __init__(self):
        super().__init__(nodes=2, arbiter=True)
        self.lab = Lab("clusterd")

    def __enter__(self):
        super().__enter__()
        self.wait_volume(2)
        for xml in add(self.lab).values():
            self.ctl("vm", "add", xml, "--start")
        return self

    def gather(self, name):
        for vm in range(VMS):
            if self.vm(f"vm{vm}", name).get("node") != name:
                self.ctl("vm", "migrate", f"vm{vm}", "--to", name, node=name, deadline_s=120)
        wait_until(f"all VMs run on {name}", lambda: running(self.lab) == [name] * VMS, 300, 0.5)

    def back(self, name):
        other = "node1" if name == "node2" else "node2"
        self.wait_nodes("online", [name], other, 120)
        self.wait_volume(2, other)


def running(lab):
    return [qemu["host"] for qemu in lab.audit()["qemus"] if qemu["running"]]


def fail_over(t, victim):
    """Milliseconds from the power cut to each VM's QEMU on the other host, sorted."""
    t.gather(victim)
    time.sleep(5)
    cut = time.time()
    t.host(victim).crash(off=True)

    def started():
        return {h["vm"]: h["time"] for h in t.lab.audit(history=True)["history"]
                if h["what"] == "running" and h["time"] > cut and h["host"] != victim}
    time.sleep(3)  # asking would take part of the cores away
    wait_until("all VMs run on the other host", lambda: len(started()) == VMS, 180, 0.5)
    times = sorted((at - cut) * 1000 for at in started().values())
    t.lab.power_on([t.host(victim)])
    t.back(victim)
    return times


def side_by_side(runs):
    first, last = {}, {}
    with Clusterd() as ours, Pacemaker() as theirs:
        for number in range(runs):
            for name, t in (("clusterd", ours), ("Pacemaker", theirs))[::-1 if number % 2 else 1]:
                times = fail_over(t, "node2" if number % 2 else "node1")
                first.setdefault(name, []).append(times[0])
                last.setdefault(name, []).append(times[-1])
            print(f"  run {number + 1}:", {name: (round(first[name][-1]), round(last[name][-1])) for name in first},
                  flush=True)
    for what, values in (("first", first), ("last", last)):
        compare(f"power cut -> {what} of {VMS} VMs runs on the other of two hosts", values["clusterd"],
                values["Pacemaker"], "< 1", "Pacemaker")
        for percent in (0, 25, 50, 75, 100):
            at = [sorted(values[name])[round((runs - 1) * percent / 100)] for name in ("clusterd", "Pacemaker")]
            row(f"… at {percent} %", f"{at[0]:.0f} ms against {at[1]:.0f} ms", "faster")
