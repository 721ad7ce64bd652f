"""Three rules for every kind of finding. A new kind, or a new bad value of an inventory, is tried by itself."""

from collections.abc import Iterator
from itertools import permutations, product

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import BadState, ReportedFault
from hvgui.cluster.records.past_readings import Readings
from hvgui.cluster.results.severity import HealthSeverity
from hvgui.cluster.results.validation import Verdict
from hvgui.cluster.rules.health.catalogue import CHECK_OF_KIND, HEALTH_CHECKS, check_of, severity_of_fault
from hvgui.cluster.rules.knowledge.gaps import open_gaps
from hvgui.cluster.rules.network.switches import switch_named
from hvgui.cluster.values.ids import NodeId, VmId, VolumeId
from hvgui.exchange.inventory.format.properties import properties
from hvgui.lab.health.check import findings_of, validate
from hvgui.lab.health.evidence import HealthEvidence
from hvgui.lab.validation.running import BY_ID, ValidationPlan
from hvgui.requests.findings.faults import findings_on
from hvgui.requests.health.report import HealthFinding, HealthObject
from tests.harness.inventories.collected_inventories import GIB, Json
from tests.harness.inventories.dormant_faults import CRITICAL, NO_ADAPTER, NOTES, OF_POOL, WARNINGS, Change, setting
from tests.harness.inventories.fault_product import BAD_VALUES, Case, imported, spoiled, with_both


def failed_group(name: str, kind: str) -> Change:
    return lambda inventory: inventory["groups"].append({"Name": name, "GroupType": kind, "State": "Failed"})


CASE_OF_KIND: dict[str, Change] = {
    **{kind: change for kind, _, change in (*CRITICAL, *WARNINGS, *NOTES, *OF_POOL)},
    "guest-silent": setting("vms.0", Heartbeat="LostCommunication"),
    "guest-application": setting("vms.0", Heartbeat="OkApplicationsCritical"),
    "vm-without-storage": BAD_VALUES["vms.State OffCritical"],
    "adapter-disconnected": setting("vms.0.NetworkAdapters.0", Connected=False),
    "role-state": setting("groups.0", State="PartialOnline"),
    "replica-broker": failed_group("Broker", "VMReplicaBroker"),
    "core-group": failed_group("Cluster Group", "Cluster"),
    "drain-failed": setting("nodes.0", DrainStatus="Failed"),
    "node-avoided": setting("nodes.0", StatusInformation="AvoidPlacement"),
    "no-drain-on-shutdown": setting("cluster", DrainOnShutdown=0),
    "pool-state": setting("storagePool", HealthStatus="Unhealthy"),
    "virtual-disk-state": setting("virtualDisks.0", HealthStatus="Unhealthy"),
    "repair-failed": BAD_VALUES["storageJobs.JobState Exception"],
}
FURTHER_STATES = ("nodes.StatusInformation Isolated", "vms.State RunningCritical", "a local parent")
"""They take the first VM or its node out of the trial of a failure, or give it another obstacle."""


def findings(cluster: Cluster) -> list[HealthFinding]:
    cluster.put(Readings())  # Its history would only make the check slow.
    return findings_of(HealthEvidence(cluster))


def with_fault(state: BadState) -> Cluster:
    inventory = spoiled(has_pool=state.is_of_pool or state is BadState.STORAGE_JOB)
    CASE_OF_KIND[state.finding_kind](inventory)
    return imported(inventory)


def passed_criticals(cluster: Cluster) -> list[str]:
    """Return the critical findings whose test of Validate finds no trouble."""
    passed = []
    for finding in findings(cluster):
        check = check_of(finding.key)
        if finding.severity is HealthSeverity.CRITICAL and check is not None:
            (result,) = validate(cluster, ValidationPlan((BY_ID[check.validate],))).results
            if result.verdict not in (Verdict.FAILED, Verdict.WARNING) and not result.is_in_doubt:
                passed.append(finding.key)
    return passed


# What is critical in Health isn't Success in Validate


def test_entries_name_tests_that_exist() -> None:
    assert {check.validate for check in HEALTH_CHECKS} - {None} <= set(BY_ID)


def test_only_a_fault_that_is_never_critical_has_no_test() -> None:
    cluster = imported(spoiled())
    states = ("", "Disabled", *(value for row in properties().values() for value in row.bad_values))
    for kind, state, part, amount in product(BadState, set(states), ("vmms", "Lager"), (0, 99 * GIB)):
        if CHECK_OF_KIND[kind.finding_kind].validate is None:
            fault = ReportedFault(kind, "HV1", VmId(0), state, part, amount)
            assert severity_of_fault(cluster, fault) is not HealthSeverity.CRITICAL, kind


@pytest.mark.slow(but=["a missing parent", "vms.ReplicationState Error"])
@pytest.mark.parametrize("name", BAD_VALUES)
def test_critical_finding_is_no_success_in_validate(name: str) -> None:
    assert passed_criticals(imported(spoiled(name, has_pool=Case(name).has_pool))) == []


@pytest.mark.parametrize("change", [setting("hosts.0.SystemVolume", FreeSpace=GIB // 10), NO_ADAPTER])
def test_critical_fault_fails_validate_with_a_single_node_and_no_clustered_vm(change: Change) -> None:
    inventory = spoiled()
    change(inventory)
    cluster = imported(inventory)
    (fault, *_) = findings(cluster)
    for node in cluster.nodes.values():
        cluster.put(replace(node, is_member=node.name == fault.objects[0].name))
    for vm in list(cluster.vms):
        cluster.remove_vm(vm)
    test = BY_ID[CHECK_OF_KIND[fault.kind].validate]
    assert validate(cluster, ValidationPlan((test,))).verdict is Verdict.FAILED


# A further bad state never makes a finding milder


def severities(inventory: Json) -> dict[str, HealthSeverity]:
    return {finding.key: finding.severity for finding in findings(imported(inventory))}


def milder(before: dict[str, HealthSeverity], after: dict[str, HealthSeverity]) -> list[str]:
    return [key for key in before if key in after and before[key].is_worse_than(after[key])]


@pytest.mark.slow
@pytest.mark.parametrize("name", BAD_VALUES)
def test_further_bad_state_makes_no_finding_milder(name: str) -> None:
    has_pool = Case(name).has_pool
    before = severities(spoiled(name, has_pool=has_pool))
    if HealthSeverity.CRITICAL not in before.values():
        return
    for further in FURTHER_STATES:
        if name.startswith("nodes.State") and further.startswith("nodes."):
            continue  # Together they are one state: Windows calls an isolated node down.
        if inventory := with_both(Case(name, further)):
            assert milder(before, severities(inventory)) == [], further


def states_of_storage(section: str) -> Iterator[tuple[str, list[str]]]:
    """Yield each health with each operational status, and with each two of them in both orders."""
    health = ("Healthy", *properties()[f"{section}.HealthStatus"].bad_values)
    operations = properties()[f"{section}.OperationalStatus"].bad_values
    lists = [["OK"], *([operation] for operation in operations), *map(list, permutations(operations, 2))]
    return product(health, lists)


@pytest.mark.slow
@pytest.mark.parametrize(("section", "path"), [("storagePool", "storagePool"), ("virtualDisks", "virtualDisks.0")])
def test_several_states_of_storage_are_as_bad_as_the_worst(section: str, path: str) -> None:
    def is_critical(health: str, operations: list[str]) -> bool:
        inventory = spoiled(has_pool=True)
        setting(path, HealthStatus=health, OperationalStatus=operations)(inventory)
        cluster = imported(inventory)
        return any(finding.severity is HealthSeverity.CRITICAL for finding in findings_on(cluster, cluster.gaps.faults))

    critical = {
        (health, *operations): is_critical(health, operations) for health, operations in states_of_storage(section)
    }
    assert critical["Unhealthy", "OK"]
    for (health, *operations), together in critical.items():
        alone = [critical[health, "OK"], *(critical["Healthy", operation] for operation in operations)]
        assert together == any(alone), (health, operations)


def test_milder_state_of_a_namesake_hides_no_critical_one() -> None:
    inventory = spoiled("virtualDisks.HealthStatus Unhealthy", has_pool=True)
    inventory["virtualDisks"].append(inventory["virtualDisks"][0] | {"HealthStatus": "Warning"})
    assert [fault.state for fault in imported(inventory).gaps.faults] == ["Unhealthy"]


# A finding goes with its object


def remove(cluster: Cluster, thing: HealthObject) -> None:
    if thing.kind == "vm":
        cluster.remove_vm(VmId(thing.id))
    elif thing.kind == "node":
        for vm in list(cluster.vms_on(NodeId(thing.id))):
            cluster.remove_vm(vm)
        cluster.put(replace(cluster.nodes[NodeId(thing.id)], is_member=False))
    else:
        for vm in list(cluster.vms_on_volume(VolumeId(thing.id))):
            cluster.remove_vm(vm)
        cluster.remove_volume(VolumeId(thing.id))


def traces(cluster: Cluster, kind: str) -> list[object]:
    """Return the findings of a kind, and the doubts that it casts on verdicts."""
    doubts = [gap for gap in open_gaps(cluster) if gap.finding_kind == kind]
    return [*(finding for finding in findings(cluster) if finding.kind == kind), *doubts]


@pytest.mark.slow(but=["node-avoided", "volume-paused"])
@pytest.mark.parametrize("state", BadState, ids=lambda state: state.finding_kind)
def test_finding_goes_with_its_objects(state: BadState) -> None:
    kind = state.finding_kind
    found = [finding for finding in findings(with_fault(state)) if finding.kind == kind]
    assert found
    for object_kind in ("vm", "node", "volume"):
        objects = {thing for finding in found for thing in finding.objects if thing.kind == object_kind}
        if objects:
            cluster = with_fault(state)
            open_gaps(cluster)  # What is cached must not outlive the objects.
            for thing in objects:
                remove(cluster, thing)
            assert traces(cluster, kind) == [], object_kind


@pytest.mark.slow(but=["BadState.SWITCH_UNKNOWN-without0"])
@pytest.mark.parametrize(
    ("state", "without"),
    [
        (BadState.SWITCH_UNKNOWN, {"adapters": ()}),
        (BadState.MAC_DUPLICATE, {"adapters": ()}),
        (BadState.ADAPTER_DISCONNECTED, {"adapters": ()}),
        (BadState.ROLE, {"highly_available": False}),
        (BadState.ROLE_LOCKED, {"highly_available": False}),
    ],
)
def test_finding_goes_with_the_part_of_its_vm(state: BadState, without: dict[str, object]) -> None:
    cluster = with_fault(state)
    assert traces(cluster, state.finding_kind)
    cluster.put(replace(cluster.vms[VmId(0)], **without))
    assert traces(cluster, state.finding_kind) == []


def test_finding_goes_with_its_switch() -> None:
    cluster = with_fault(BadState.SWITCH_NOT_EXTERNAL)
    assert traces(cluster, "switch-not-external")
    cluster.put(replace(switch_named(cluster, "LAN"), nodes=()))
    assert traces(cluster, "switch-not-external") == []
