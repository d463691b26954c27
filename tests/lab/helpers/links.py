"""Adds further networks between a lab's hosts."""

import json

from trial import run

MIB = 1 << 20


class Link:
    """One more network between all hosts, 10.N.0.HOST/24."""

    def __init__(self, lab, name, number):
        self.lab, self.name = lab, name
        lab.network.ip("link", "add", name, "type", "bridge", "forward_delay", 0)
        lab.network.ip("link", "set", name, "up")
        for host in lab.hosts:
            lab.network.ip("link", "add", self.port(host), "type", "veth", "peer", "name", name, "netns", host.pid())
            lab.network.ip("link", "set", self.port(host), "master", name, "up")
            host.run("ip", "address", "add", f"10.{number}.0.{host.number}/24", "dev", name)
            host.run("ip", "link", "set", name, "up")

    def port(self, host):
        return f"{self.name}-{host.name}"

    def cable(self, host, state):
        """Of one host: up or down."""
        self.lab.network.ip("link", "set", self.port(host), state)

    def loses(self, percent):
        """Of all packets, by chance."""
        rules = f"add table bridge {self.name}\ndelete table bridge {self.name}\n"
        if percent:
            rules += (f"table bridge {self.name} {{ chain through {{ type filter hook forward priority 0; "
                      f'iifname "{self.name}-*" numgen random mod 100 < {percent} drop; }}; }}\n')
        run("nsenter", f"--net={self.lab.network.path}", "nft", "-f", "-", input=rules)

    def sent(self, host):
        """MiB that the host has sent there."""
        seen = json.loads(host.run("ip", "-s", "-j", "link", "show", self.name).stdout)
        return seen[0]["stats64"]["tx"]["bytes"] / MIB
