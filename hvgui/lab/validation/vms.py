"""Tests whether the cluster could restart its VMs on other nodes."""

from collections.abc import Iterator

from hvgui.cluster.records.network import VirtualSwitch
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.validation import ValidationFinding
from hvgui.cluster.results.verdict import (
    Failure,
    ReasonCode,
    VerdictValue,
)
from hvgui.cluster.rules.knowledge.record_fact_sources import may_lack_components
from hvgui.cluster.rules.network.switches import every_switch
from hvgui.cluster.values.ids import NetworkId, NodeId
from hvgui.lab.failures.crashes import try_harmful_crashes
from hvgui.lab.failures.verdicts import loss_as_tried, verdict_of_trial
from hvgui.lab.validation.definitions import (
    ValidatedCluster,
    failure_finding,
    names_text,
    needs_vms,
    needs_vms_and_nodes,
    validation_test,
    warning_finding,
)
from hvgui.lab.validation.shared_findings import from_finding
from hvgui.requests.checks.migration.host_needs import binding_files
from hvgui.requests.core.problems import vm_names
from hvgui.requests.failover_rules.n_minus_1 import LossResult
from hvgui.requests.findings.unmovable_vms import (
    clustered_vms_on,
    has_one_owner,
    local_disk,
    local_file,
    local_iso,
    missing_switch,
    one_owner,
)
from hvgui.requests.verdicts.failure_text import (
    failure_sentence,
)
from hvgui.requests.verdicts.failures import FailureVerdicts

_MAX_VMS_TRIED = 32_000
"""The limit for the simulated node failures, as the total of the VMs in all of them."""
_MORE_MEMORY_ADVICE = "Add memory or a node, or shut down less important virtual machines."


def _check_owners(subject: ValidatedCluster) -> Iterator[ValidationFinding]:
    up = {node.id for node in subject.nodes}
    members = {node.id for node in subject.members}
    for vm in subject.each(subject.clustered_vms):
        possible = vm.possible_owners
        if possible is None:
            continue
        if not possible:
            yield failure_finding(
                vm,
                f"{vm.name} has no possible owners, so it can't run on any node.",
                "Select its possible owners.",
                code="no-owner",
            )
        elif not up.intersection(possible):
            yield failure_finding(
                vm,
                f"None of the possible owners of {vm.name} is up.",
                "Bring one of them up, or select others.",
                code="node-not-up",
            )
        elif len(members) > 1 and has_one_owner(vm, members):
            yield from_finding(one_owner(subject.cluster, vm, stays_offline=True), "one-owner")
        impossible_preferred = [subject.name(node) for node in vm.preferred_owners if node not in possible]
        if impossible_preferred and possible:
            yield warning_finding(
                vm,
                f"{names_text(impossible_preferred)} is a preferred owner of {vm.name}, but not a possible owner.",
                "Add it to the possible owners, or remove it from the preferred owners.",
                code="one-owner" if len(possible) == 1 else "preferred-not-possible",
                consequence="The preference has no effect.",
            )
    yield from _check_current_owners(subject)


def _check_storage(subject: ValidatedCluster) -> Iterator[ValidationFinding]:
    """Check for clustered VMs with disks on a node's local storage. They can't move, and fail with the node."""
    cluster = subject.cluster
    for vm in subject.each(subject.clustered_vms):
        if vm.has_local_disk:
            yield from_finding(local_disk(cluster, vm, stays_offline=True), "local-disk", fails_test=True)
        elif binding_files(vm):
            yield from_finding(local_file(cluster, vm, stays_offline=True), "local-disk", fails_test=True)
        if vm.dvd is not None and vm.dvd.node is not None:
            yield from_finding(local_iso(cluster, vm, stays_offline=True), "local-iso")


def _check_networks(subject: ValidatedCluster) -> Iterator[ValidationFinding]:
    """Check that a VM's network is available on every node that the VM may move to."""
    cluster = subject.cluster
    missing: dict[NetworkId, set[NodeId]] = {
        network: {node.id for node in subject.nodes if (node.id, network) not in cluster.links}
        for network in cluster.networks
    }
    for vm in subject.each(subject.clustered_vms if any(missing.values()) else ()):
        for network in dict.fromkeys(adapter.network for adapter in vm.adapters if adapter.network is not None):
            lacking = [node for node in missing[network] if vm.possible_owners is None or node in vm.possible_owners]
            if lacking:
                name = cluster.networks[network].name
                text = (
                    f"{vm.name} is connected to {name}, which isn't available on "
                    f"{names_text(subject.name(node) for node in lacking)}."
                )
                yield failure_finding(
                    vm,
                    text,
                    "Connect these nodes to the network, or remove them from the possible owners.",
                    code="vm-network-missing",
                    consequence="The virtual machine can't use it there.",
                )
    yield from _check_switches(subject)


def _check_switches(subject: ValidatedCluster) -> Iterator[ValidationFinding]:
    """Check for nodes that lack a virtual switch. VMs that use it can't move there."""
    cluster = subject.cluster
    for switch in every_switch(cluster):
        lacking = [node for node in subject.nodes if not switch.is_on(node.id)]
        if lacking:
            using = clustered_vms_on(cluster, switch)
            offline = [vm for vm in using if _has_switch_nowhere_else(subject, cluster.vms[vm], switch)]
            finding = missing_switch(cluster, switch, lacking, using, offline)
            yield from_finding(finding, "missing-switch", switch.name, fails_test=bool(using))


def _has_switch_nowhere_else(subject: ValidatedCluster, vm: VirtualMachine, switch: VirtualSwitch) -> bool:
    others = (node.id for node in subject.nodes if node.id != vm.owner)
    return vm.state.holds_memory and not any(map(switch.is_on, others))


def _check_integration_services(subject: ValidatedCluster) -> Iterator[ValidationFinding]:
    for vm in subject.each(subject.clustered_vms):
        if not vm.guest.integration_components:
            yield warning_finding(
                vm,
                f"Integration services aren't installed in {vm.name}.",
                "Install the integration services.",
                code="no-integration-services",
                consequence="It has no heartbeat and can't be shut down.",
                # Only generation 1 has emulated devices.
                detail="It uses slow emulated devices." if vm.generation == 1 else "",
            )
        elif may_lack_components(vm):
            yield warning_finding(
                vm,
                f"{vm.name} sends no heartbeat.",
                "Check that in the guest.",
                code="no-integration-services",
                consequence="If its guest lacks integration services, it can't be shut down.",
            )


def _loss_by_rule(verdicts: FailureVerdicts, node: NodeId) -> LossResult:
    """Return what a node's failure costs, calculated without a simulation, and in detail only if it does harm."""
    loss = verdicts.loss_of(Failure((node,)))
    if loss.is_harmless or verdicts.is_unsettled:
        return loss
    return verdicts.spare.in_detail((node,))


def _check_failover_capacity(subject: ValidatedCluster) -> Iterator[ValidationFinding]:
    """Report each node whose failure the cluster can't sustain, sustains only with drawbacks, or may not sustain."""
    verdicts = FailureVerdicts(subject.cluster)
    losses = {node.id: _loss_by_rule(verdicts, node.id) for node in subject.each(subject.nodes)}
    trials = {}
    if not verdicts.is_unsettled:
        trials = try_harmful_crashes(subject.state, losses, _MAX_VMS_TRIED, subject.yield_control)
    for node in subject.each(subject.nodes):
        loss = losses[node.id]
        if node.id in trials:
            verdict = verdict_of_trial(verdicts, trials[node.id], loss)
            loss = loss_as_tried(verdicts, trials[node.id], loss)
        else:
            verdict = verdicts.of(Failure((node.id,)), loss)
        # A fact that wasn't read is named for the whole test, which then isn't checked.
        if not verdict.reasons or verdict.reasons[0].gap is not None:
            continue
        if verdict.has_only_known_fault:
            continue  # It's no lack of capacity, and has a finding of its own.
        sentence = failure_sentence(verdicts.cluster, verdict)
        reason = verdict.reasons[0]
        # Others stay offline for a cause that has its own test, such as a missing switch.
        vms_without_memory = [vm for vm, why in loss.reasons.items() if why.lacks_memory or vm in loss.stopped]
        if reason.code is ReasonCode.NO_MEMORY and vms_without_memory:
            sentence = f"{sentence.removesuffix('.')} for {vm_names(subject.cluster, vms_without_memory, 4)}."
        remedy = _MORE_MEMORY_ADVICE if loss.lacks_memory else "Use What if to see each virtual machine."
        make_finding = failure_finding if verdict.value is VerdictValue.NO else warning_finding
        yield make_finding(node, sentence, remedy, code=reason.code.value)


def _check_current_owners(subject: ValidatedCluster) -> Iterator[ValidationFinding]:
    """Check for running VMs on a node that isn't a possible owner."""
    for vm in subject.each(subject.clustered_vms):
        if vm.possible_owners and vm.owner not in vm.possible_owners:
            yield warning_finding(
                vm,
                f"{vm.name} is on {subject.name(vm.owner)}, which isn't one of its possible owners.",
                "Migrate it, or add the node to its possible owners.",
                code="on-impossible-owner",
                consequence="It can't return there after it has moved.",
            )


TESTS = (
    validation_test(
        "cluster.owners",
        "Validate Possible Owners",
        "Checks that each virtual machine can run on more than one node that is up.",
        _check_owners,
        needs_vms,
    ),
    validation_test(
        "cluster.vm-storage",
        "Validate Hyper-V Virtual Machine Storage Configuration",
        "Checks that the disks of clustered virtual machines are on shared storage, and that no disk chain is damaged.",
        _check_storage,
        needs_vms,
    ),
    validation_test(
        "cluster.vm-networks",
        "Validate Hyper-V Virtual Machine Network Configuration",
        "Checks that the networks and virtual switches of virtual machines exist on all of their possible owners.",
        _check_networks,
        needs_vms,
    ),
    validation_test(
        "cluster.integration",
        "Validate Hyper-V Integration Services Version",
        "Checks that integration services are installed in all guests.",
        _check_integration_services,
        needs_vms,
    ),
    validation_test(
        "cluster.spare-memory",
        "Validate Capacity for Failover",
        "Checks that the remaining nodes can restart all virtual machines if any node fails.",
        _check_failover_capacity,
        needs_vms_and_nodes,
    ),
)
"""In the order of the wizard."""
