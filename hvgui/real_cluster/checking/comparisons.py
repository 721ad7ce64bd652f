"""Connection checks that compare a value from the WMI queries with the same value from the collector's cmdlets.

A difference suggests that hvgui misreads a property. The two are read at different moments, so the tolerances allow
for usual changes. A value that either side lacks isn't compared, because the check of its query reports that.
"""

from collections.abc import Iterator, Mapping
from typing import NamedTuple

from hvgui.cluster.records.vms import VmState
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.units import GIB, format_bytes
from hvgui.cluster.values.windows_paths import file_name_of
from hvgui.exchange.inventory.format.enumerations import PASSING_STATES, VM_STATES
from hvgui.exchange.inventory.format.powershell_json import PsObject
from hvgui.exchange.inventory.sections.roles_and_rules import guid_in
from hvgui.exchange.recording.live_readings import LightReading
from hvgui.real_cluster.checking.collector_checks import CollectedNode, collected_nodes
from hvgui.real_cluster.checking.report import ConnectionCheck
from hvgui.real_cluster.powershell.known_names import KnownNames, disk_family
from hvgui.real_cluster.powershell.protocol import Rows

_REMEDY = "Check again while nothing changes. If they still differ, report the problem with the anonymized result."
_LASTING_STATES = (VmState.RUNNING, VmState.OFF, VmState.SAVED, VmState.PAUSED)
_MAX_NAMED = 5
_SIZE_FACTOR = 1.5
_LOAD_FACTOR = 3
_LOAD_MARGIN_PERCENT = 15


class _Subject(NamedTuple):
    """What is compared on a node."""

    node: str
    name: str

    def check(self, result: str, *, agrees: bool, details: str = "") -> ConnectionCheck:
        name = f"Comparison: {self.name}"
        if agrees:
            return ConnectionCheck(self.node, name, True, result)
        missing = f"the {self.name} reliably"
        return ConnectionCheck(self.node, name, False, result, details=details, missing=missing, remedy=_REMEDY)


def reading_comparisons(cluster: str, reading: LightReading, root: PsObject) -> Iterator[ConnectionCheck]:
    """Compare what following shows with what the cmdlets say."""
    yield from _compare_sizes(_Subject(cluster, "free space of volumes"), _free_space(reading, root))
    ids = [vm.id for vm in reading.vms]
    # A VM without a name is only known by its role.
    states = {vm.id: vm.state for vm in reading.vms if vm.name}
    memory = (
        ("assigned memory", "MemoryAssigned", dict(zip(ids, reading.loads.vm_assigned_bytes.tolist(), strict=True))),
        ("memory demand", "MemoryDemand", dict(zip(ids, reading.loads.vm_demand_bytes.tolist(), strict=True))),
    )
    answering = {node.name for node in reading.nodes if node.silence is None}
    for node in collected_nodes(root):
        if node.name not in answering or not node.vms:
            continue
        yield _compare_states(node, states)
        for name, property_name, followed in memory:
            pairs = [(followed.get(_id_of(vm), 0.0), vm.number(property_name) or 0.0) for vm in node.vms]
            yield from _compare_sizes(_Subject(node.name, name), pairs)


def counter_comparisons(node: CollectedNode, states: Rows, loads: Rows, names: KnownNames) -> Iterator[ConnectionCheck]:
    """Compare a node's performance counters with what Hyper-V says."""
    processor_count = node.host.child("VMHost").count("LogicalProcessorCount")
    if processor_count and loads.processors is not None:
        counted = sum(row.name != "_Total" for row in loads.processors)
        result = f"The counters have {counted} logical processors, and Get-VMHost has {processor_count}."
        yield _Subject(node.name, "processors").check(result, agrees=counted == processor_count)
    if processor_count:
        yield from _compare_processor_use(node, states, processor_count)
    running = (vm for vm in node.vms if vm.one_of(VM_STATES, "State", "EnabledState") is VmState.RUNNING)
    disks = {disk for vm in running for disk in names.disks_of_vm.get(_id_of(vm), ())}
    if disks and loads.disks:
        matched = disks & {disk_family(row.name) for row in loads.disks}
        result = f"The counters name {len(matched):,} of the {len(disks):,} disks of running VMs."
        yield _Subject(node.name, "disk traffic").check(result, agrees=2 * len(matched) >= len(disks))


def _id_of(vm: PsObject) -> str:
    return guid_in(vm.text("Id"))


def _compare_states(node: CollectedNode, followed: Mapping[str, VmState | None]) -> ConnectionCheck:
    differing = [vm.text("Name") for vm in node.vms if _has_other_state(vm, followed.get(_id_of(vm)))]
    result = f"WMI and Get-VM agree on {len(node.vms) - len(differing):,} of {len(node.vms):,} VMs."
    subject = _Subject(node.name, "states of VMs")
    if not differing:
        return subject.check(result, agrees=True)
    return subject.check(result, agrees=False, details=f"They differ on {list_names(differing, _MAX_NAMED)}.")


def _has_other_state(vm: PsObject, followed: VmState | None) -> bool:
    """Return whether Get-VM contradicts the state from WMI. A state in transition contradicts nothing."""
    if followed is None:
        return True
    if vm.text("State").lower() in PASSING_STATES:
        return False
    listed = vm.one_of(VM_STATES, "State", "EnabledState")
    if followed in (VmState.CRITICAL, VmState.PAUSED_CRITICAL):
        return listed is VmState.RUNNING  # To Get-VM, the VM of a failed role is off.
    is_at_rest = followed in (VmState.OFF, VmState.SAVED)
    if listed is None or (listed is VmState.CRITICAL and is_at_rest):
        return False
    return followed in _LASTING_STATES and followed is not listed


def _free_space(reading: LightReading, root: PsObject) -> list[tuple[float, float]]:
    """Return the free bytes of each volume, as following reads them and as the cmdlets list them."""
    followed = {volume.name: volume.free_bytes for volume in reading.volumes}
    pairs = []
    for volume in root.objects("sharedVolumes"):
        for part in volume.objects("SharedVolumeInfo"):
            free_bytes = followed.get(file_name_of(part.text("FriendlyVolumeName")))
            pairs.append((free_bytes or 0.0, part.child("Partition").number("FreeSpace") or 0.0))
    return pairs


def _compare_sizes(subject: _Subject, pairs: list[tuple[float, float]]) -> Iterator[ConnectionCheck]:
    known = [(followed, listed) for followed, listed in pairs if followed > 0 and listed > 0]
    if not known:
        return
    followed_bytes = round(sum(followed for followed, _ in known))
    listed_bytes = round(sum(listed for _, listed in known))
    result = f"WMI gives {format_bytes(followed_bytes)}, and the cmdlets give {format_bytes(listed_bytes)}."
    yield subject.check(result, agrees=_are_near(followed_bytes, listed_bytes, _SIZE_FACTOR, GIB))


def _compare_processor_use(node: CollectedNode, states: Rows, processor_count: int) -> Iterator[ConnectionCheck]:
    """Compare the VMs' processor use. Hyper-V gives it as a share of the host, the counters as one of each VM."""
    loads = {guid_in(row.vm): row.processor_load for row in states.summaries or ()}
    sampled = {_id_of(vm): vm.number("CpuPercent") for vm in node.sampled_vms}
    reported, counted = [], []
    for vm in node.vms:
        load_percent = loads.get(_id_of(vm))
        own_percent = sampled.get(_id_of(vm))
        if load_percent is not None and own_percent is not None:
            reported.append(load_percent)
            counted.append(own_percent * (vm.count("ProcessorCount") or 1) / processor_count)
    if not reported:
        return
    # Hyper-V has whole percents, so many small VMs can add up to nothing.
    agrees = _are_near(sum(reported), sum(map(int, counted)), _LOAD_FACTOR, _LOAD_MARGIN_PERCENT)
    agrees |= _are_near(sum(reported), sum(counted), _LOAD_FACTOR, _LOAD_MARGIN_PERCENT)
    result = f"The VMs use {sum(reported)} % of the host by Hyper-V, and {sum(counted):.0f} % by their counters."
    yield _Subject(node.name, "processor use of VMs").check(result, agrees=agrees)


def _are_near(first: float, second: float, factor: float, margin: float) -> bool:
    return max(first, second) <= factor * min(first, second) + margin
