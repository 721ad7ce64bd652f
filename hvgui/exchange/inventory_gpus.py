"""What an inventory says of devices that nodes have for VMs: GPUs that are divided, and devices that are dismounted for
Discrete Device Assignment, most of which are GPUs as well."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from typing import NamedTuple

from msgspec.structs import replace

from hvgui.cluster.devices import DeviceKind, HostDevice, first_level_of
from hvgui.cluster.machines import VirtualMachine
from hvgui.cluster.nodes import Node
from hvgui.cluster.profiles import Profile
from hvgui.exchange.findings import Findings
from hvgui.exchange.inventory_file import Value
from hvgui.exchange.inventory_nodes import short_name
from hvgui.exchange.powershell_json import PsObject
from hvgui.requests.gpus import MOST_GPUS, MOST_PARTITIONS

_WHOLE, _PARTS, _EACH = "AssignableDevices", "GpuPartitions", "AssignedDevices"
_DISMOUNTED, _DIVIDED = "DismountedDevices", "PartitionableGpus"
_MOST_DEVICES = 64
_OLD_WINDOWS = "6."
"""Releases up to 2012 R2, which can't assign devices to VMs."""
_GPU = "GPU"
_DISPLAY = "03"
"""The PCI class of graphics processors."""
_OTHERS = {"01": "Storage controller", "02": "Network adapter", "FF": "Device"}
"""Names of other devices by the PCI class."""
_VENDORS = {"10DE": "NVIDIA", "1002": "AMD", "8086": "Intel"}
_MAKE_GPUS = ("10DE", "1002")
"""Vendors whose devices count as GPUs if the class isn't given."""
_VENDOR = re.compile(r"VEN_([0-9A-F]{4})", re.IGNORECASE)


class _Gpus(NamedTuple):
    """The GPUs that a node offers to VMs."""

    number: int = 0
    name: str = ""
    partitions: int = 0


def devices_of(vm: PsObject) -> tuple[HostDevice, ...]:
    """Return the host devices that are assigned to a VM, whole or partitioned."""
    whole, parts = (vm.count(key, most=_MOST_DEVICES) or 0 for key in (_WHOLE, _PARTS))
    others = [HostDevice(DeviceKind.ASSIGNED, name, is_gpu=False) for name in _names_of_others(vm)][:whole]
    gpus = [HostDevice(DeviceKind.ASSIGNED, _GPU)] * (whole - len(others))
    return (*gpus, *others, *[HostDevice(DeviceKind.PARTITION, _GPU)] * parts)


def devices_table(vm: VirtualMachine) -> dict[str, Value]:
    """Return a VM's devices in inventory format, or an empty table if it has none."""
    if not vm.devices:
        return {}
    whole = [one for one in vm.devices if one.kind is DeviceKind.ASSIGNED]
    classes = {name: f"{kind}00" for kind, name in _OTHERS.items()}
    others: list[Value] = [{"ClassCode": classes.get(one.name, "FF00")} for one in whole if not one.is_gpu]
    told: dict[str, Value] = {_WHOLE: len(whole), _PARTS: len(vm.devices) - len(whole)}
    return told | {_EACH: others} if others else told


def gpus_table(node: Node) -> dict[str, Value]:
    """Return the GPUs that a node has for VMs, for an inventory; empty where there are none."""
    if not node.gpu_count:
        return {}
    return {"Gpus": {"Name": node.gpu_name, "Count": node.gpu_count, "PartitionCount": node.gpu_partitions}}


def with_gpus(
    nodes: Iterable[Node],
    hosts: Mapping[str, PsObject],
    vms: Iterable[PsObject],
    profile: Profile,
    findings: Findings,
) -> tuple[Node, ...]:
    """Return the nodes with their GPUs. A node that wasn't read is assumed to have the same as another node."""
    of_node: dict[str, list[PsObject]] = {}
    for vm in vms:
        if vm.has(_WHOLE, _PARTS):
            of_node.setdefault(short_name(vm.text("ComputerName", "PSComputerName")), []).append(vm)
    listed = tuple(nodes)
    found = {key: _gpus_of(host, of_node.get(key, []), profile, findings) for key, host in hosts.items()}
    like = next((gpus for gpus in found.values() if gpus is not None and gpus.number), None)
    if like is None:
        return listed
    if any(host.has("Gpus") for host in hosts.values()):
        like = _Gpus()  # written by hvgui or added by hand, so a node without them has none
    return tuple(_with(node, found.get(short_name(node.name)), like, findings) for node in listed)


def _with(node: Node, gpus: _Gpus | None, like: _Gpus, findings: Findings) -> Node:
    if gpus is None and like.number:
        findings.assumed("The node's GPUs couldn't be read. Those of another node were assumed.", node.name)
    gpus = like if gpus is None else gpus
    return replace(node, gpu_count=gpus.number, gpu_name=gpus.name, gpu_partitions=gpus.partitions)


def _gpus_of(host: PsObject, vms: list[PsObject], profile: Profile, findings: Findings) -> _Gpus | None:
    """Return the GPUs of one node, or None if the inventory doesn't say."""
    if host.has("Gpus"):
        gpus = host.child("Gpus")
        count = gpus.count("Count", most=MOST_GPUS) or 0
        parts = gpus.count("PartitionCount", most=MOST_PARTITIONS) or 0
        return _Gpus(count, gpus.text("Name") or _GPU, parts) if count else _Gpus()
    if not host.has(_DISMOUNTED, _DIVIDED):
        return _Gpus() if host.child("OperatingSystem").text("Version").startswith(_OLD_WINDOWS) else None
    whole, divided = _dismounted(host, vms), list(_divided(host))
    has_partition = any(vm.count(_PARTS, most=_MOST_DEVICES) for vm in vms)
    gives_partitions = profile.functional_level >= first_level_of(DeviceKind.PARTITION, is_clustered=True)
    if not divided or not (has_partition or (gives_partitions and not whole.number)):
        return whole
    if whole.number:
        where = host.text("ComputerName", "Name")
        findings.doubt(
            where, "Some of its GPUs are divided and others are dismounted. The dismounted ones were ignored."
        )
    fewest = min(gpu.partitions for gpu in divided)
    return _Gpus(min(len(divided), MOST_GPUS), _commonest(gpu.name for gpu in divided), fewest)


def _divided(host: PsObject) -> Iterator[_Gpus]:
    for gpu in host.objects(_DIVIDED):
        parts = gpu.count("PartitionCount", most=65_535)
        if parts:
            yield _Gpus(1, gpu.text("VideoController") or _by_vendor(gpu.text("Name")), min(parts, MOST_PARTITIONS))


def _dismounted(host: PsObject, vms: list[PsObject]) -> _Gpus:
    """Return the GPUs for direct assignment, both free ones and those already assigned to VMs."""
    devices = (*host.objects(_DISMOUNTED), *(device for vm in vms for device in vm.objects(_EACH)))
    by_place = {place: device for device in devices if (place := device.text("LocationPath", "InstanceID"))}
    names = [_by_vendor(device.text("InstanceID")) for device in by_place.values() if _is_gpu(device)]
    return _Gpus(min(len(names), MOST_GPUS), _commonest(names)) if names else _Gpus()


def _commonest(names: Iterable[str]) -> str:
    return Counter(names).most_common(1)[0][0]


def _names_of_others(vm: PsObject) -> Iterator[str]:
    """Return the names of a VM's directly assigned devices that aren't GPUs."""
    for device in vm.objects(_EACH):
        if not _is_gpu(device):
            yield _OTHERS.get(device.text("ClassCode")[:2], _OTHERS["FF"])


def _is_gpu(device: PsObject) -> bool:
    kind, vendor = device.text("ClassCode"), _VENDOR.search(device.text("InstanceID"))
    if kind:
        return kind.startswith(_DISPLAY)
    # A VM that gets its device from a pool has no specific one until it starts. Pools are meant for GPUs.
    return vendor is None or vendor[1].upper() in _MAKE_GPUS


def _by_vendor(path: str) -> str:
    vendor = _VENDOR.search(path)
    make = _VENDORS.get(vendor[1].upper()) if vendor else None
    return f"{make} {_GPU}" if make else _GPU
