"""A guest with a shell on its screen and on its serial port, for the tests of consoles."""

import applications
from vms import wait_until

SHELLS = """
for tty in tty1 ttyS0; do
    while :; do PS1='guest# ' setsid -c sh <>/dev/$tty >&0 2>&0; sleep 1; done &
done
"""
VNC_SOCKET = "<graphics type='vnc'><listen type='socket'/></graphics>"


def start_guest(t, name, node, graphics=VNC_SOCKET):
    changes = [("<serial type='file'>", "<serial type='pty'>"),
               (f"<source path='/var/log/{name}.console' append='on'/>", ""),
               ("</devices>", f"{graphics}<video><model type='vga'/></video></devices>")]
    one = applications.add(t, name, [], SHELLS, changes, pace=10)
    t.ctl("vm", "start", name, "--node", node)
    one.wait_boots(1, 180)
    return one


def wait_for_words(t, one, *words):
    """Until the guest's file /tmp/typed has exactly these words. It is read over the network, not a console."""
    wait_until(f"the guest has received {words}",
               lambda: applications.shell(t, one, "cat /tmp/typed").split() == list(words), 60, 0.5)


def programs_on(host):
    """The number of processes that carry a console."""
    return len(host.run("pgrep", "-x", "console", check=False).stdout.split())
