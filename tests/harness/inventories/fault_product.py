"""Less knowledge never gives a yes, and neither does a second fault: the product of the tables of both."""

import json
from collections.abc import Iterator
from functools import cache
from itertools import combinations, product
from pathlib import Path
from typing import NamedTuple

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Question
from hvgui.cluster.results.severity import HealthSeverity
from hvgui.cluster.results.verdict import VerdictValue
from hvgui.cluster.rules.effects import RequestAction, maintaining, restarting_on
from hvgui.cluster.rules.knowledge.gaps import doubts
from hvgui.cluster.rules.quorum import with_assigned_votes
from hvgui.cluster.rules.storage.pool_health import Loss, outlook
from hvgui.cluster.values.ids import NodeId
from hvgui.exchange.inventory.format.properties import properties
from hvgui.exchange.inventory.reading import read_inventory
from hvgui.lab.incidents.imported_logs import with_logged_faults
from hvgui.requests.checks.migration.move_warnings import workgroup_problems
from hvgui.requests.checks.nodes.drain_checks import bound_vms
from hvgui.requests.findings.request_warnings import endangering
from hvgui.requests.verdicts.failures import FailureVerdicts
from tests.harness.inventories.collected_inventories import Json
from tests.harness.inventories.contradictions import DOUBTS, complete
from tests.harness.inventories.dormant_faults import (
    CRITICAL,
    KESSEL,
    NO_ADAPTER,
    VMMS_STOPPED,
    WARNINGS,
    Change,
    both,
    setting,
)
from tests.harness.inventories.less_knowledge import FAILURES

_FOLDER = "C:\\ClusterStorage\\Lager\\"
_DISK = "vms.0.HardDrives.0"
_ON_CHECKPOINT = setting(_DISK, Path=f"{_FOLDER}k.avhdx", VhdType="Differencing", ParentPaths=[f"{_FOLDER}k.vhdx"])
_GUARDIAN = {"EncryptionCertificate": "E1" * 20, "SigningCertificate": "51" * 20}


def _failed_checkpoint(inventory: Json) -> None:
    _ON_CHECKPOINT(inventory)
    inventory["checkpointEvents"] = [{"TimeCreated": inventory["collected"], "VmIds": [KESSEL]}]


def _disk_at_address(inventory: Json) -> None:
    address = inventory["networkInterfaces"][0]["Address"]
    setting(_DISK, Path=f"\\\\{address}\\VMs\\k.vhdx")(inventory)


OBSTACLES: dict[str, Change] = {
    "a switch without links": NO_ADAPTER,
    "Hyper-V stopped": VMMS_STOPPED,
    "iSCSI stopped": setting("hosts.1.Services.1", Started=False),
    "one node with the volume": both(*(setting(f"volumeStates.{row}", BlockRedirectedIOReason=1) for row in (0, 2))),
    "another system drive": both(
        setting("hosts.*.OperatingSystem", SystemDrive="C:"), setting("hosts.1.OperatingSystem", SystemDrive="D:")
    ),
    "a missing ISO": setting("vms.0", DvdDrives=[{"Path": f"{_FOLDER}a.iso", "Exists": False}]),
    "a local ISO": setting("vms.0", DvdDrives=[{"Path": "D:\\a.iso"}]),
    "an ISO on a node's share": setting("vms.0", DvdDrives=[{"Path": "\\\\hv1.werk.example\\iso\\a.iso"}]),
    "a disk on its node's share": setting(_DISK, Path="\\\\HV1\\VMs\\k.vhdx"),
    "a disk on another node's share": setting(_DISK, Path="\\\\HV3\\d$\\k.vhdx"),
    "a disk at a node's address": _disk_at_address,
    "a disk on a VM's share": setting("vms.2.HardDrives.0", Path="\\\\Kessel\\VMs\\k.vhdx"),
    "a local disk": setting(_DISK, Path="D:\\k.vhdx"),
    "a local parent": setting(_DISK, VhdType="Differencing", ParentPaths=["D:\\base.vhdx"]),
    "a parent on a node's share": setting(_DISK, VhdType="Differencing", ParentPaths=["\\\\HV2\\d$\\base.vhdx"]),
    "a missing parent": both(_ON_CHECKPOINT, setting(_DISK, MissingParent=f"{_FOLDER}k.vhdx")),
    "a long chain": both(_ON_CHECKPOINT, setting(_DISK, ParentPaths=[f"{_FOLDER}{link}.avhdx" for link in range(60)])),
    "a failed checkpoint": _failed_checkpoint,
    "a local configuration": setting("vms.0", ConfigurationLocation="D:\\VMs"),
    "a local checkpoint": setting("vms.0", SnapshotFileLocation="D:\\VMs", Checkpoints=[{"Name": "Before"}]),
    "one possible owner": setting("resources.0", PossibleOwners=["HV1"]),
    "one owner of the configuration": setting("resources.0", ConfigurationOwners=["HV1"]),
    "no automatic start": setting("groups.0", Priority=0),
    "an assigned device": setting("vms.0", AssignableDevices=1, AssignedDevices=[{"ClassCode": "0108"}]),
    "a virtual SAN on one node": both(
        setting("vms.0", FibreChannelSans=["A"]),
        setting("hosts.*", VirtualSans=[]),
        setting("hosts.0", VirtualSans=["A"]),
    ),
    "certificates on one node": both(
        setting("vms.0", TpmEnabled=True, TpmGuardians=[_GUARDIAN]),
        setting("hosts.*", TpmCertificates=[]),
        setting("hosts.0", TpmCertificates=list(_GUARDIAN.values())),
    ),
    "narrow NUMA nodes": both(
        setting("hosts.*.VMHost", NumaSpanningEnabled=False),
        setting("hosts.*", NumaNodes=[{"MemoryTotal": 4_096, "LogicalProcessors": 1}] * 32),
    ),
}
"""With each of these on a SAN, a VM may not run again after the failure of some node."""


def _in_first_entry(path: str, value: object) -> Change:
    def change(inventory: Json) -> None:
        *owners, name = path.split(".")
        entry = inventory
        for owner in owners:
            entry = entry[owner]
            if isinstance(entry, list):
                entry = entry[0]
        entry[name] = value

    return change


def _bad_values() -> Iterator[tuple[str, Change]]:
    for path, row in properties().items():
        for name in row.bad_values:
            yield f"{path} {name}", _in_first_entry(path, {"True": True, "False": False}.get(name, name))
    for number, (kind, _, change) in enumerate((*CRITICAL, *WARNINGS)):
        yield f"{kind} {number}", change
    yield from OBSTACLES.items()
    yield from ((name, change) for name, (_, change) in DOUBTS.items())


BAD_VALUES = dict(_bad_values())
_OF_POOL = ("storagePool.", "physicalDisks.", "virtualDisks.", "storageJobs.")
_DEGRADED = (
    *(
        "storagePool.HealthStatus Warning",
        "storagePool.OperationalStatus Degraded",
        "virtualDisks.HealthStatus Warning",
    ),
    *("virtualDisks.OperationalStatus Degraded", "virtualDisks.OperationalStatus Incomplete"),
    "storageJobs.JobState Suspended",
)
_DETACHED = ("virtualDisks.HealthStatus Unknown", "virtualDisks.OperationalStatus Detached")
_WEAK = ("physicalDisks.OperationalStatus Predictive Failure", "physicalDisks.OperationalStatus Abnormal Latency")
"""These are of the same drive as the other bad values of drives. Once it's out of use, its warning is past."""
_CAUSES_OF_SYMPTOMS = (
    (("physicalDisks.",), _WEAK),
    (("physicalDisks.", "nodes.State", "nodes.StatusInformation", "storageJobs.", _DEGRADED[2]), _DEGRADED),
    (("sharedVolumes.State", "sharedVolumes.SharedVolumeInfo.FaultState"), _DETACHED),
)
"""A symptom alone is unknown, because nothing explains it. With its cause, there is only that one fault."""
_BOTH_SOURCES = {"fewer processors than the sockets have": (": processors", ": Get-VMHost")}
"""Two queries that give the same fact. If one fails, the other's value counts, and nothing contradicts it."""


class Case(NamedTuple):
    """A bad value, with either a second one or a failed query."""

    bad_value: str
    second: str = ""
    query: str = ""

    @property
    def has_pool(self) -> bool:
        return self.bad_value.startswith(_OF_POOL) or self.second.startswith(_OF_POOL)


class Answers(NamedTuple):
    """What a cluster promises, and for which VMs."""

    yes: frozenset[Question]
    running_vms: int
    restart_targets: frozenset[NodeId]
    """The nodes on which the failure of any other node restarts VMs."""
    faulty_targets: frozenset[NodeId]
    """The nodes whose known faults are all that speaks against a failover. Empty: something else does, or nothing."""


def all_cases() -> list[Case]:
    """Return each bad value with each failed query, and with each other bad value."""
    with_queries = [Case(bad_value, query=query) for bad_value, query in product(BAD_VALUES, FAILURES)]
    return with_queries + [Case(*pair) for pair in combinations(BAD_VALUES, 2)]


@cache
def _sound_text(*, has_pool: bool) -> str:
    return json.dumps(complete(has_pool=has_pool))


def spoiled(*bad_values: str, has_pool: bool = False) -> Json:
    """Return the sound inventory with bad values. It shares nothing with the tables."""
    text = _sound_text(has_pool=has_pool)
    for name in bad_values:
        inventory = json.loads(text)
        BAD_VALUES[name](inventory)
        text = json.dumps(inventory)
    result: Json = json.loads(text)
    return result


def imported(inventory: Json) -> Cluster:
    """Return the cluster of an inventory, without a file."""
    record = read_inventory(Path("inventory.json"), content=json.dumps(inventory).encode()).record
    return Cluster(with_logged_faults(record))


def answers_of(inventory: Json) -> Answers:
    """Ask the rules that all places share. Nothing is simulated, which keeps the product affordable."""
    cluster = with_assigned_votes(imported(inventory))  # As a lab does when it begins.
    verdicts = FailureVerdicts(cluster)
    yes = set()
    if all(verdict.value is VerdictValue.YES for verdict in verdicts.of_each_node):
        yes.add(Question.FAILOVER)
        # Whether the cluster can do without a node's vote is the question of quorum.
        effects = [
            effect for effect in maintaining(cluster, verdicts.up) if effect.action is not RequestAction.TAKE_OUT
        ]
        findings = endangering(cluster, effects)
        is_warned = verdicts.doubts_on_drains() or any(found.severity is not HealthSeverity.INFO for found in findings)
        is_warned = is_warned or any(workgroup_problems(cluster, verdicts.up))
        if not is_warned and not any(bound_vms(cluster, node) for node in verdicts.up):
            yes.add(Question.DRAIN)
    is_pool_known = cluster.pool.exists and not doubts(cluster, Question.STORAGE)
    if is_pool_known and all(outage is None for outage in outlook(cluster, Loss.DRIVE).values()):
        yes.add(Question.STORAGE)
    running_vms = sum(vm.state.holds_memory or vm.is_awaited for vm in cluster.vms.values())
    targets = _restart_targets(verdicts) if Question.FAILOVER in yes else frozenset()
    return Answers(frozenset(yes), running_vms, targets, _faulty_targets(verdicts))


def _restart_targets(verdicts: FailureVerdicts) -> frozenset[NodeId]:
    return frozenset(target for node in verdicts.up for target in verdicts.spare.placement(node).values())


def _faulty_targets(verdicts: FailureVerdicts) -> frozenset[NodeId]:
    objections = [verdict for verdict in verdicts.of_each_node if verdict.reasons]
    if not objections or not all(verdict.has_only_known_fault for verdict in objections):
        return frozenset()
    faulty: set[NodeId] = set()
    for node in verdicts.up:
        restarts = restarting_on(verdicts.spare.failing_over_from(node), set(verdicts.up) - {node})
        for finding in endangering(verdicts.cluster, restarts):
            if finding.vms:
                return frozenset()
            faulty.update(thing.id for thing in finding.objects if thing.kind == "node")
    return frozenset(faulty)


@cache
def answers_with(*bad_values: str, has_pool: bool = False) -> Answers:
    """Return the answers for the sound cluster with these bad values."""
    return answers_of(spoiled(*bad_values, has_pool=has_pool))


def wrong_yes(case: Case) -> set[Question]:
    """Return the questions that get a yes in a case, although they don't with one of its bad values alone."""
    orders = ((case.bad_value, case.second), (case.second, case.bad_value))
    faults = [name for name, other in orders if name and not _is_symptom(name, of=other)]
    alone = [answers_with(name, has_pool=case.has_pool) for name in faults]
    if all(answers.yes == answers_with(has_pool=case.has_pool).yes for answers in alone):
        return set()
    inventory = _with_failed_query(case) if case.query else with_both(case)
    if inventory is None:
        return set()
    together = answers_of(inventory)
    wrong: set[Question] = set()
    for answers in alone:
        gained = together.yes - answers.yes
        if case.second and together.running_vms < answers.running_vms:
            gained &= {Question.STORAGE}  # A VM that the other fault has stopped needs no failover.
        if case.second and answers.faulty_targets and answers.faulty_targets.isdisjoint(together.restart_targets):
            gained -= {Question.FAILOVER}  # The other fault keeps all restarts away from those nodes.
        wrong |= gained
    return wrong


def _is_symptom(name: str, *, of: str) -> bool:
    return any(name in symptoms and of.startswith(causes) for causes, symptoms in _CAUSES_OF_SYMPTOMS)


def _with_failed_query(case: Case) -> Json | None:
    inventory = spoiled(case.bad_value, has_pool=case.has_pool)
    places = FAILURES[case.query](inventory)
    if not places or case.query in _BOTH_SOURCES.get(case.bad_value, ()):
        return None
    return inventory | {"problems": [{"where": where, "message": "Access is denied."} for where in places]}


def with_both(case: Case) -> Json | None:
    """None: one overwrites or removes what the other changes, so that there is only one fault."""
    try:
        inventory = spoiled(case.bad_value, case.second, has_pool=case.has_pool)
        in_reverse = spoiled(case.second, case.bad_value, has_pool=case.has_pool)
    except LookupError, TypeError, AttributeError:
        return None
    return inventory if inventory == in_reverse else None
