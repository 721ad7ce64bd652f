"""Findings on what several VMs need and some nodes lack, and on files and room that they will miss later."""

from collections.abc import Callable, Iterator, Sequence

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.vms import (
    VirtualMachine,
    discs_to_eject,
    reserves_memory_file,
)
from hvgui.cluster.results.severity import Urgency, critical_if
from hvgui.cluster.rules.network.switches import protected_inner_adapters
from hvgui.cluster.rules.storage.volume_space import StoragePlace, memory_file_place, room_limit
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.names import list_names, plural
from hvgui.cluster.values.units import format_bytes
from hvgui.lab.findings.evidence import Evidence
from hvgui.requests.checks.migration.host_needs import TPM_STORE, can_unlock_tpm, lacking_sans
from hvgui.requests.failover_rules.reasons import RefusalCode
from hvgui.requests.findings.parts import (
    INFO,
    WARNING,
    key_of,
    of_node,
    of_vm,
    of_vms,
    of_volume,
    offered,
    some_vms,
    stay_offline_sentence,
    with_button,
)
from hvgui.requests.findings.vm_files import local_folders, missing_isos
from hvgui.requests.health.report import HealthFinding, HealthFix
from hvgui.requests.network.adapters import SetAdapter
from hvgui.requests.vms.settings import SetDvdDrive

_MAX_DETAILS = 20


def node_shortage_findings(evidence: Evidence, clustered: Sequence[VirtualMachine]) -> Iterator[HealthFinding]:
    """Return the findings on certificates and virtual SANs that nodes lack, and on adapters that fail migrations."""
    yield from _unmet_need_findings(
        evidence,
        [vm for vm in clustered if vm.tpm_guardians],
        lambda node, vm: not can_unlock_tpm(node, vm),
        RefusalCode.NO_TPM_CERTIFICATES,
        "certificates for virtual TPMs",
        f"Export the certificates in '{TPM_STORE}' with their private keys, and import them on every node. Keep a copy"
        " elsewhere: without them, an encrypted guest needs its recovery key.",
    )
    yield from _unmet_need_findings(
        evidence,
        [vm for vm in clustered if vm.virtual_sans],
        lambda node, vm: bool(lacking_sans(node, vm)),
        RefusalCode.NO_VIRTUAL_SAN,
        "a virtual Fibre Channel SAN",
        "Create virtual SANs of the same names on every node, each with a Fibre Channel port.",
    )
    yield from _protected_adapter_findings(evidence, clustered)


def future_shortage_findings(cluster: Cluster, clustered: Sequence[VirtualMachine]) -> Iterator[HealthFinding]:
    """Return the findings that keep no VM on its node today."""
    yield from _missing_iso_findings(cluster)
    yield from local_folders(cluster, clustered)
    yield from _no_room_to_save_findings(cluster)


def is_offline_for(evidence: Evidence, vm: VirtualMachine, code: RefusalCode, lacking: Sequence[Node]) -> bool:
    """Return whether a VM stays offline after its node has failed, with these nodes' refusal among the reasons."""
    # A failure only names a VM's first obstacle, and none if the VM or its node is down already.
    others = {node.id for node in evidence.cluster.member_nodes} - {vm.owner}
    if vm.should_run and others <= {node.id for node in lacking}:
        return True
    result = evidence.losses.get(vm.owner)
    why = result.reasons.get(vm.id) if result else None
    if why is not None and code in why.refusals.codes:
        return True
    stay = evidence.bound.get(vm.id)
    return stay is not None and code.value in stay.problem_codes and evidence.stays_offline(vm)


def _unmet_need_findings(
    evidence: Evidence,
    vms: Sequence[VirtualMachine],
    lacks: Callable[[Node, VirtualMachine], bool],
    code: RefusalCode,
    need_text: str,
    advice: str,
) -> Iterator[HealthFinding]:
    cluster = evidence.cluster
    members = cluster.member_nodes
    nodes_by_need: dict[object, list[Node]] = {}
    refusing_nodes_by_vm: dict[int, list[Node]] = {}
    for vm in vms:
        need = vm.tpm_guardians, vm.virtual_sans, vm.possible_owners
        if need not in nodes_by_need:
            owners = (node for node in members if vm.possible_owners is None or node.id in vm.possible_owners)
            nodes_by_need[need] = [node for node in owners if lacks(node, vm)]
        if nodes_by_need[need]:
            refusing_nodes_by_vm[vm.id] = nodes_by_need[need]
    affected_vms = [vm for vm in vms if vm.id in refusing_nodes_by_vm]
    if not affected_vms:
        return
    lacking_ids = {node.id for nodes in nodes_by_need.values() for node in nodes}
    nodes = [node for node in members if node.id in lacking_ids]
    offline = [vm for vm in affected_vms if is_offline_for(evidence, vm, code, refusing_nodes_by_vm[vm.id])]
    if offline:
        consequence = stay_offline_sentence(cluster, [vm.id for vm in offline])
    else:
        consequence = f"{some_vms(cluster, [vm.id for vm in affected_vms])} can't run on every node."
    yield HealthFinding(
        code.value,
        critical_if(bool(offline)),
        f"{list_names([node.name for node in nodes])} {plural(len(nodes), 'lacks', 'lack')} {need_text}",
        consequence,
        (*map(of_vm, offline or affected_vms), *map(of_node, nodes)),
        HealthFix(advice),
        Urgency.ON_FAILURE,
        len(offline or affected_vms),
        details=tuple(
            f"{vm.name} can't run on {list_names([node.name for node in refusing_nodes_by_vm[vm.id]])}."
            for vm in affected_vms[:_MAX_DETAILS]
        ),
    )


def _protected_adapter_findings(evidence: Evidence, vms: Sequence[VirtualMachine]) -> Iterator[HealthFinding]:
    cluster = evidence.cluster
    by_switch: dict[str, list[SetAdapter]] = {}
    for vm in vms:
        for index in protected_inner_adapters(cluster, vm):
            by_switch.setdefault(vm.adapters[index].switch or "", []).append(SetAdapter(vm.id, index, protected=False))
    for switch, requests in by_switch.items():
        affected_vms = list(dict.fromkeys(request.vm for request in requests))
        verb = plural(len(affected_vms), "has", "have")
        yield HealthFinding(
            key_of("protected-inner-switch", switch),
            WARNING if any(cluster.vms[vm].state.holds_memory for vm in affected_vms) else INFO,
            f"{some_vms(cluster, affected_vms)} {verb} a protected adapter on {switch}",
            f"That isn't an external switch, so {plural(len(affected_vms), 'its', 'their')} live migrations fail.",
            of_vms(cluster, affected_vms),
            offered(cluster, "Turn off", f"Turn off Protected network for the adapters on {switch}.", requests),
            Urgency.IN_MAINTENANCE,
            len(affected_vms),
        )


def _missing_iso_findings(cluster: Cluster) -> Iterator[HealthFinding]:
    for name, finding in missing_isos(cluster, cluster.vms.values()).items():
        vms = [cluster.vms[VmId(thing.id)] for thing in finding.objects]
        # A VM's local discs are ejected first, and have a finding of their own.
        ready = [vm for vm in vms if name in (disc.file_name for disc in discs_to_eject(vm))]
        yield with_button(cluster, finding, "Eject", [SetDvdDrive(vm.id) for vm in ready])


def _no_room_to_save_findings(cluster: Cluster) -> Iterator[HealthFinding]:
    by_place: dict[StoragePlace, list[VirtualMachine]] = {}
    for vm in cluster.vms.values():
        needs_room = vm.is_running and not vm.devices and not reserves_memory_file(cluster.profile, vm)
        if needs_room and (place := memory_file_place(cluster, vm)):
            by_place.setdefault(place, []).append(vm)
    for place, vms in by_place.items():
        needed_bytes = sum(vm.memory_bytes for vm in vms)
        free_bytes = room_limit(cluster, place)
        if free_bytes is None or needed_bytes <= free_bytes:
            continue
        name = place.name_in(cluster)
        too_large = [vm.id for vm in vms if vm.memory_bytes > free_bytes]
        affected_vms = too_large or [vm.id for vm in vms]
        if cluster.is_standalone:
            consequence = f"Saving {plural(len(affected_vms), 'it', 'them all')} fails."
        elif too_large:
            consequence = f"Saving or quick migrating {plural(len(affected_vms), 'it', 'them')} fails."
        else:
            consequence = "Each fits, but shutting down the cluster by saving them all fails."
        volumes = () if place.volume is None else (of_volume(cluster.volumes[place.volume]),)
        yield HealthFinding(
            key_of("no-room-to-save", name),
            WARNING if too_large else INFO,
            f"{name} has no room to save {some_vms(cluster, affected_vms)}",
            consequence,
            (*volumes, *of_vms(cluster, affected_vms)),
            HealthFix(
                f"Free {format_bytes(needed_bytes - free_bytes)} there, or shut VMs down instead of saving them."
            ),
            Urgency.IN_MAINTENANCE,
            len(affected_vms),
        )
