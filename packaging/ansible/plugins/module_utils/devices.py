"""Compares a VM's boot order, disk limits and link states with those of a task."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple
from xml.etree.ElementTree import Element

from .clusterctl import Failure, Json
from .values import size_bytes

LIMITS = {"bandwidth": "bytes_sec", "iops": "iops_sec"}


class Change(NamedTuple):
    key: str
    before: str
    after: str
    command: list[str]


def names_of(device: Element) -> list[str]:
    """The accepted names of a disk or an interface, the unique one first."""
    if device.tag == "disk":
        return [target.get("dev", "") for target in device.findall("target")]
    sources = [source.get("network") or source.get("bridge") or source.get("dev") or ""
               for source in device.findall("source")]
    macs = [mac.get("address", "").lower() for mac in device.findall("mac")]
    return [*macs, *(mac.upper() for mac in macs), *sources, *(f"{device.get('type')}:{name}" for name in sources)]


def find_device(domain: Element, tag: str, name: str) -> Element | None:
    """None if the name is unknown or ambiguous. The command then reports that."""
    found = [device for device in domain.findall(f"devices/{tag}") if name in names_of(device)]
    return found[0] if len(found) == 1 else None


def boot_order_changes(vm: str, wanted: list[str], domain: Element) -> Iterator[Change]:
    positions = {int(boot.get("order", "0")): device
                 for device in domain.findall("devices/*") for boot in device.findall("boot")}
    current = [names_of(positions[position]) or [positions[position].tag] for position in sorted(positions)]
    if len(current) != len(wanted) or any(name not in names for name, names in zip(wanted, current)):
        yield Change("boot_order", ",".join(names[0] for names in current), ",".join(wanted),
                     ["vm", "boot-order", vm, *wanted])


def limit_changes(vm: str, target: str, wanted: object, domain: Element) -> Iterator[Change]:
    if not isinstance(wanted, dict) or not wanted.keys() <= LIMITS.keys():
        raise Failure(f"the disk_limits of '{target}' must be a dictionary with the keys bandwidth and iops")
    disk = find_device(domain, "disk", target)
    for key, text in wanted.items():
        value = str(size_bytes(str(text)) if key == "bandwidth" else text)
        present = {limit.tag: (limit.text or "").strip() for limit in ([] if disk is None else disk.findall("iotune/*"))
                   if LIMITS[key] in limit.tag}
        if disk is None or present != ({} if value == "0" else {f"total_{LIMITS[key]}": value}):
            argument = value if key == "iops" else "none" if value == "0" else f"{value}B"
            yield Change(f"{target} {key}", present.get(f"total_{LIMITS[key]}", "0"), value,
                         ["vm", "disk", "limit", vm, target, f"--{key}={argument}"])


def link_changes(vm: str, name: str, wanted: str, domain: Element) -> Iterator[Change]:
    nic = find_device(domain, "interface", name)
    current = "" if nic is None else "down" if nic.find("link[@state='down']") is not None else "up"
    if current != wanted:
        yield Change(f"{name} link", current, wanted, ["vm", "nic", "link", vm, name, wanted])


def device_changes(params: Json, domain: Element) -> list[Change]:
    vm = params["name"]
    changes = list(boot_order_changes(vm, params["boot_order"], domain)) if params["boot_order"] else []
    for target, limits in params["disk_limits"].items():
        changes += limit_changes(vm, target, limits, domain)
    for name, state in params["links"].items():
        changes += link_changes(vm, name, str(state), domain)
    return changes
