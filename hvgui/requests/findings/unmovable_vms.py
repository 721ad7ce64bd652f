"""Findings on clustered VMs that are tied to their node, because other nodes can't run them.

The parameter `stays_offline` says whether the VM would stay offline after a failure of its node.
"""

import re
from collections.abc import Collection, Sequence

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.network import VirtualSwitch
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.vm_settings import HostDevice
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.severity import Urgency
from hvgui.cluster.rules.health.check import USE_OF_FILES
from hvgui.cluster.rules.network.switches import vms_on_switch
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.names import list_names, plural
from hvgui.requests.checks.migration.host_needs import binding_files
from hvgui.requests.core.problems import capitalized
from hvgui.requests.findings.parts import (
    CRITICAL,
    INFO,
    WARNING,
    key_of,
    of_node,
    of_vm,
    on_vm,
    some_vms,
    stay_offline_sentence,
)
from hvgui.requests.health.report import HealthFinding, HealthFix

_RENAMED_STORAGE = re.compile(r"[a-z]:\\ClusterStorage\.[0-9]+\\", re.IGNORECASE)
"""Windows leaves such a folder behind when it has to create ClusterStorage anew."""


def local_iso(cluster: Cluster, vm: VirtualMachine, stays_offline: bool) -> HealthFinding:
    """Return the finding on a disc from a local disk."""
    title = f"{vm.name} has an ISO from a local disk"
    disc = "it" if vm.dvd is None else vm.dvd.file_name
    return _tied_vm_finding(cluster, vm, "local-iso", title, f"Eject {disc}, or use a file on a share.", stays_offline)


def local_disk(cluster: Cluster, vm: VirtualMachine, stays_offline: bool) -> HealthFinding:
    """Return the finding on disks that are stored on the VM's node."""
    title = f"{vm.name} is stored on a local disk"
    finding = _tied_vm_finding(cluster, vm, "local-disk", title, "Move its storage to a shared volume.", stays_offline)
    return _with_renamed_storage(finding, vm)


def local_file(cluster: Cluster, vm: VirtualMachine, stays_offline: bool) -> HealthFinding:
    """Return the finding on a VM that has `binding_files`."""
    files = binding_files(vm)
    title = f"The {files[0].use.value} of {vm.name} is on a local disk"
    finding = _tied_vm_finding(
        cluster, vm, "local-file", title, f"Move {files[0].path} to a shared volume.", stays_offline
    )
    details = tuple(f"{capitalized(file.use.value)}: {file.path}" for file in files)
    return _with_renamed_storage(replace(finding, details=details), vm)


def path_in_renamed_storage(vm: VirtualMachine) -> str:
    """Return a path that a clustered VM needs below a folder such as ClusterStorage.000. Empty: it needs none."""
    if not vm.highly_available or not (vm.local_files or vm.has_local_disk):
        return ""
    paths = [file.path for file in binding_files(vm)]
    paths += [disk.path for disk in vm.disks if disk.local_node is not None]
    return next(filter(_RENAMED_STORAGE.match, paths), "")


def _with_renamed_storage(finding: HealthFinding, vm: VirtualMachine) -> HealthFinding:
    """Let a finding reach all work on a VM's files if its own node may not find them. Other local files work there."""
    path = path_in_renamed_storage(vm)
    if not path:
        return finding
    danger = f"{path} is in a renamed ClusterStorage folder, so merges and other work on its files can fail."
    return replace(finding, consequence=f"{danger} {finding.consequence}", endangers_instead=USE_OF_FILES)


def bound_device(cluster: Cluster, vm: VirtualMachine, device: HostDevice, stays_offline: bool) -> HealthFinding:
    """Return the finding on a device that no other node replaces."""
    upgrade = ", or upgrade the cluster to Windows Server 2025" if device.is_gpu else ""
    advice = f"Shut it down and remove its {device.name}{upgrade}."
    return _tied_vm_finding(
        cluster, vm, "bound-device", f"{vm.name} has a device that doesn't fail over", advice, stays_offline
    )


def has_one_owner(vm: VirtualMachine, members: Collection[NodeId]) -> bool:
    """Return whether no other member of the cluster is a possible owner of a VM."""
    if vm.possible_owners is None:
        return False
    return not any(node != vm.owner and node in members for node in vm.possible_owners)


def one_owner(cluster: Cluster, vm: VirtualMachine, stays_offline: bool) -> HealthFinding:
    """Return the finding on a VM for which `has_one_owner` holds."""
    title = f"{vm.name} has only one possible owner"
    return _tied_vm_finding(cluster, vm, "one-owner", title, "Select a second possible owner.", stays_offline)


def _tied_vm_finding(
    cluster: Cluster, vm: VirtualMachine, kind: str, title: str, advice: str, stays_offline: bool
) -> HealthFinding:
    node = cluster.nodes[vm.owner]
    if vm.is_awaited or vm.is_failed:
        severity = CRITICAL
        consequence = "It's offline, and no other node can start it."
    elif not vm.state.holds_memory:
        severity = INFO
        consequence = f"It isn't running, and no node but {node.name} can start it."
    elif stays_offline:
        severity = CRITICAL
        consequence = f"It stays offline if {node.name} fails, and can't leave it in a patch night."
    else:
        severity = WARNING
        consequence = f"It can't leave {node.name} in a patch night."
    return replace(on_vm(kind, vm, severity, title, consequence, advice), objects=(of_vm(vm), of_node(node)))


def clustered_vms_on(cluster: Cluster, switch: VirtualSwitch) -> list[VmId]:
    """Return the clustered VMs that use a switch."""
    return [vm for vm in vms_on_switch(cluster, switch.name) if cluster.vms[vm].highly_available]


def missing_switch(
    cluster: Cluster, switch: VirtualSwitch, lacking: Sequence[Node], using: Sequence[VmId], offline: Sequence[VmId]
) -> HealthFinding:
    """Return the finding on nodes without a switch. `offline`: those of the VMs using it that it keeps offline."""
    if offline:
        severity = CRITICAL
        consequence = stay_offline_sentence(cluster, offline)
    elif using:
        severity = WARNING
        consequence = f"{some_vms(cluster, using)} can't run there."
    else:
        severity = INFO
        consequence = "No clustered VM uses it yet."
    names = list_names([node.name for node in lacking])
    return HealthFinding(
        key_of("missing-switch", switch.name),
        severity,
        f"{names} {plural(len(lacking), 'lacks', 'lack')} the virtual switch {switch.name}",
        consequence,
        tuple(map(of_node, lacking)),
        HealthFix(f"Add {switch.name} to {names}."),
        Urgency.ON_FAILURE,
        len(offline or using),
    )
