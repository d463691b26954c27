"""Makes one host look older, by editing libvirt's cache of what QEMU supports."""

import re

CACHE = "/var/cache/libvirt/qemu/capabilities"
GONE = ["aes", "pclmulqdq", "sse4.2", "popcnt"]


def edit(host, change):
    """The cache is shared by all hosts and labs, so this host gets a copy."""
    host.run("sh", "-ec", f"[ -e /run/lab/old ] && exit; mkdir /run/lab/old; cp {CACHE}/* /run/lab/old; "
                          f"mount --bind /run/lab/old {CACHE}")
    for name in host.run("ls", CACHE).stdout.split():
        host.run("sh", "-c", f"cat >{CACHE}/{name}", input=change(host.run("cat", f"{CACHE}/{name}").stdout))
    host.service("libvirtd", "restart")


def without(text, feature):
    return re.sub(rf"(<property name='{re.escape(feature)}' type='boolean' value=)'true'", r"\1'false'", text)


def lose_feature(host, feature):
    edit(host, lambda text: without(text, feature))


def grow_old(host):
    """Its CPU lacks some features."""
    def change(text):
        for feature in GONE:
            text = without(text, feature)
        for model in ("Nehalem", "Westmere", "Nehalem-v1", "Westmere-v1"):
            text = re.sub(rf"(<cpu type='tcg' name='{model}' typename='[^']*' usable=)'yes'/>",
                          r"\1'no'><blocker name='sse4.2'/></cpu>", text)
        return text
    edit(host, change)


def drop_machine(host, machine):
    """Its QEMU lacks this machine type, as an older version would."""
    edit(host, lambda text: re.sub(rf"<machine [^>]*name='{re.escape(machine)}'[^>]*/>", "", text))
