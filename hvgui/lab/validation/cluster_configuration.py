"""Tests of an existing cluster: its nodes, its quorum and its resources."""

from collections.abc import Iterator

from msgspec.structs import replace

from hvgui.cluster.labels import label
from hvgui.cluster.records.quorum import QuorumModel
from hvgui.cluster.records.vms import Priority, VirtualMachine, VmState
from hvgui.cluster.results.validation import Listing, ValidationFinding, Verdict
from hvgui.cluster.rules.quorum import quorum_status
from hvgui.cluster.rules.storage.base_images import needed_files
from hvgui.cluster.rules.storage.storage_access import lun_is_online
from hvgui.lab.validation.definitions import (
    ValidatedCluster,
    failure_finding,
    info_finding,
    needs_cluster,
    needs_disks,
    needs_shared_volumes,
    needs_vms,
    unreachable_node_findings,
    validation_test,
    warning_finding,
)
from hvgui.lab.validation.shared_findings import from_finding, from_statement
from hvgui.requests.verdicts.network_statements import link_statement
from hvgui.requests.verdicts.node_statements import node_state_statement, quorum_statement
from hvgui.requests.verdicts.quorum_findings import single_node
from hvgui.requests.verdicts.storage_statements import lun_statement, volume_state_statement


def _list_groups(subject: ValidatedCluster) -> Listing:
    states = {state: label(state) for state in VmState}
    owners = subject.cluster.node_names
    priorities = {priority: priority.name.replace("_", " ").lower() for priority in Priority}
    rows = tuple(
        (vm.name, states[vm.state], owners[vm.owner], priorities[vm.priority])
        for vm in subject.each(subject.clustered_vms)
    )
    return Listing(("Virtual machine", "State", "Current owner", "Priority"), rows)


def _list_networks(subject: ValidatedCluster) -> Listing:
    rows = tuple(
        (
            network.name,
            network.role.name.replace("_", " ").lower(),
            network.address or "unknown",
            str(sum(subject.link(node.id, network.id) is not None for node in subject.nodes)),
        )
        for network in subject.cluster.networks.values()
    )
    return Listing(("Network", "Role", "Subnet", "Connected nodes"), rows)


def _list_resources(subject: ValidatedCluster) -> Listing:
    disks = tuple(
        (lun.name, label(lun.use), "online" if lun_is_online(subject.cluster, lun.id) else "offline")
        for lun in subject.luns
    )
    states = {state: label(state) for state in VmState}
    vms = tuple((vm.name, "virtual machine", states[vm.state]) for vm in subject.each(subject.clustered_vms))
    return Listing(("Resource", "Type", "State"), (*disks, *vms))


def _check_node_states(subject: ValidatedCluster) -> Iterator[ValidationFinding]:
    for node in subject.members:
        statement = node_state_statement(subject.cluster, node)
        if node.saves_power:
            remedy = "It is powered on when it is needed. You can also power it on yourself."
            yield warning_finding(node, f"{node.name} is {node.state_text}.", remedy, code="node-not-up")
        elif statement is not None and statement.code in ("node-paused", "node-not-up"):
            yield from_statement(statement, node, fails_test=statement.code == "node-not-up")


def _check_links(subject: ValidatedCluster) -> Iterator[ValidationFinding]:
    for link in subject.each(subject.cluster.links.values()):
        if not link.up:
            node, network = subject.ends_of(link)
            where = f"{node.name} on {network.name}"
            yield from_statement(link_statement(subject.cluster, link), where, (node, network))


def _check_disks_online(subject: ValidatedCluster) -> Iterator[ValidationFinding]:
    for lun in subject.luns:
        if not lun_is_online(subject.cluster, lun.id):
            yield from_statement(lun_statement(subject.cluster, lun), lun, fails_test=True)


def _check_owners_up(subject: ValidatedCluster) -> Iterator[ValidationFinding]:
    yield from unreachable_node_findings(subject)
    silent = {node.id for node in subject.silent_nodes}
    for vm in subject.each(subject.clustered_vms):
        if vm.owner in silent:
            text = f"{vm.name} is owned by {subject.name(vm.owner)}, which isn't responding."
            yield failure_finding(vm, text, "Move the virtual machine to another node.", code="node-not-up")


def _has_node_and_volumes(subject: ValidatedCluster, vm: VirtualMachine) -> bool:
    cluster = subject.cluster
    volumes = (cluster.volumes[disk.volume] for disk in needed_files(cluster, vm) if disk.volume is not None)
    return cluster.nodes[vm.owner].is_up and all(cluster.luns[volume.lun].up for volume in volumes)


def _check_vm_states(subject: ValidatedCluster) -> Iterator[ValidationFinding]:
    for vm in subject.each(subject.clustered_vms):
        if vm.state in (VmState.CRITICAL, VmState.PAUSED_CRITICAL):
            advice = "Restore its storage or its node, and start it."
            detail = f"It's {label(vm.state)}."
            if vm.is_failed and _has_node_and_volumes(subject, vm):
                advice = f"See the events of {vm.name}, remove the cause, and start it."
                detail = "Its role has failed."
            yield failure_finding(
                vm,
                f"{vm.name} is unavailable.",
                advice,
                code="vm-failed",
                detail=detail,
            )


def _check_quorum(subject: ValidatedCluster) -> Iterator[ValidationFinding]:
    """Check that the cluster currently has quorum, and that the model suits the number of nodes."""
    cluster = subject.cluster
    now = quorum_status(cluster)
    statement = quorum_statement(cluster)
    if statement.code in ("no-quorum", "quorum-forced"):
        yield from_statement(statement, cluster.name)
    elif statement.code == "no-spare-vote" and len(subject.members) > 1:
        # The cluster has quorum, which is all that this test requires.
        yield replace(from_statement(statement, cluster.name), verdict=Verdict.WARNING)
    yield from _quorum_advice(subject, now.model)
    if now.active:
        yield info_finding(cluster.name, f"{label(now.model)}: {now.tally}.", code="votes")


def _quorum_advice(subject: ValidatedCluster, model: QuorumModel) -> Iterator[ValidationFinding]:
    cluster = subject.cluster
    nodes = len(subject.members)
    if nodes == 1:
        # The finding is as serious as in Health, but Windows supports such a cluster, so its test doesn't fail.
        yield replace(from_finding(single_node(cluster), "single-node"), verdict=Verdict.WARNING)
    elif model is QuorumModel.DISK_ONLY:
        yield warning_finding(
            cluster.name,
            "Only the disk witness has a vote.",
            "Use a node majority model with a witness.",
            code="disk-only-quorum",
            consequence="If it fails, the cluster stops, regardless of the number of nodes.",
        )
    elif subject.no_witness is not None:
        yield from_finding(subject.no_witness, "no-witness")
    elif nodes % 2 == 1 and model.has_witness and not cluster.profile.features.dynamic_quorum:
        yield warning_finding(
            cluster.name,
            f"With {nodes} nodes, the witness makes the number of votes even.",
            "Use Node Majority.",
            code="needless-witness",
            consequence="That doesn't improve availability.",
        )


def _check_volumes(subject: ValidatedCluster) -> Iterator[ValidationFinding]:
    """Check the current state of the volumes. `Validate CSV Settings` covers their settings."""
    for volume in subject.each(subject.cluster.volumes.values()):
        statement = volume_state_statement(subject.cluster, volume)
        if statement is not None and statement.code == "volume-impaired":
            yield from_statement(statement, volume)


def _check_vm_names(subject: ValidatedCluster) -> Iterator[ValidationFinding]:
    """Check for VMs with the same name, which only the cluster can tell apart."""
    namesakes: dict[str, list[VirtualMachine]] = {}
    for vm in subject.each(subject.cluster.vms.values()):
        namesakes.setdefault(vm.name.casefold(), []).append(vm)
    for same in namesakes.values():
        if len(same) == 1:
            continue
        yield warning_finding(
            same[0].name,
            f"{len(same)} virtual machines have the name {same[0].name}.",
            "Rename all but one of them.",
            code="duplicate-name",
            consequence="People and scripts can confuse them.",
            of=same,
        )


TESTS = (
    validation_test(
        "cluster.groups",
        "List Clustered Services and Applications",
        "Lists the clustered virtual machines with their state and owner.",
        _check_owners_up,
        needs_vms,
        _list_groups,
    ),
    validation_test(
        "cluster.networks",
        "List Cluster Network Information",
        "Lists the cluster's networks, and links that are down.",
        _check_links,
        needs_cluster,
        _list_networks,
    ),
    validation_test(
        "cluster.resources",
        "List Cluster Resources",
        "Lists the disks and virtual machines of the cluster.",
        _check_disks_online,
        needs_disks,
        _list_resources,
    ),
    validation_test(
        "cluster.nodes",
        "Validate Node Status",
        "Checks that all nodes are up.",
        _check_node_states,
        needs_cluster,
    ),
    validation_test(
        "cluster.quorum",
        "Validate Quorum Configuration",
        "Checks that the cluster has quorum, and that the quorum model suits the number of nodes.",
        _check_quorum,
        needs_cluster,
    ),
    validation_test(
        "cluster.resource-status",
        "Validate Resource Status",
        "Checks that no virtual machine, role or replication has failed.",
        _check_vm_states,
        needs_vms,
    ),
    validation_test(
        "cluster.volumes",
        "Validate Volume Consistency",
        "Checks that all nodes have direct access to all Cluster Shared Volumes.",
        _check_volumes,
        needs_shared_volumes,
    ),
    validation_test(
        "cluster.names",
        "Validate Virtual Machine Names",
        "Checks that the names of virtual machines are unique.",
        _check_vm_names,
        needs_vms,
    ),
)
"""In the order of the wizard. The tests of this category that are about VMs follow in `vms.py`."""
