"""Every check of Health with every kind of request: the request warns, or the table says that it isn't endangered."""

from collections import defaultdict
from typing import NoReturn

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.effects import RequestAction
from hvgui.cluster.rules.health.catalogue import CHECK_OF_KIND, HEALTH_CHECKS, kind_in_table
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.lab.forecasts.nodes.balancing import Wish, plan_balance_for_cluster
from hvgui.lab.health.check import findings_of
from hvgui.lab.health.evidence import HealthEvidence
from hvgui.lab.maintenance.real_night import real_night_findings
from hvgui.requests.core.problems import KnownFault, Problem, blockers
from hvgui.requests.core.request import Request
from hvgui.requests.findings.request_warnings import endangering
from hvgui.requests.health.report import HealthFinding
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import QuickMigrate
from hvgui.requests.nodes.maintenance import PatchNodes
from hvgui.requests.nodes.membership import EvictNode
from hvgui.requests.nodes.pause_and_drain import ResumeNode
from hvgui.requests.vms.import_and_clone import CloneVm
from hvgui.requests.vms.lifecycle import SaveVm
from tests.harness.answers.rated_hosts import rate_targets
from tests.harness.inventories.dormant_faults import setting
from tests.harness.inventories.fault_product import imported, spoiled
from tests.harness.request_cases.endangered_requests import ACTIONS, AILMENTS, VM_SETTINGS, WITHOUT_EFFECTS, requests_in
from tests.harness.request_cases.every_request import ONE_OF_EACH

KESSEL, ITS_NEIGHBOR, ON_HV2, ON_THE_SHARE = VmId(0), VmId(1), VmId(2), VmId(4)
HV1, HV2, HV3 = NodeId(0), NodeId(1), NodeId(2)
NOT_CONCERNED = {
    ("storage", SaveVm): "No VM runs on a volume that is offline.",
    ("node", ResumeNode): "That is its fix.",
    ("not-clustered", ResumeNode): "No drain has moved such a VM.",
    ("no-spare-vote", EvictNode): "An evicted node no longer counts among the votes.",
}
ENDANGERED = {action for check in HEALTH_CHECKS for action in check.endangers}
"""The other actions only have blind spots."""
OF_A_PART = ("packet-size", "failure-not-over", "fat-drive")
"""Which actions these endanger depends on the network or the part that they name. `test_silence.py` has them."""
OF_ONE_TARGET = ("node", "missing-switch", "validate:system.features")
"""In these cases, one of the two other nodes refuses the VMs."""


def finding_of(cluster: Cluster, kind: str) -> HealthFinding:
    return next(finding for finding in findings_of(HealthEvidence(cluster)) if kind_in_table(finding.key) == kind)


def is_worded_like(problem: Problem, finding: HealthFinding) -> bool:
    """The title may name fewer VMs than in Health, and Health's fix may be worked out further."""
    return bool(problem.remedy) and (finding.title in problem.message or finding.consequence in problem.message)


def _repeats(problems: tuple[Problem, ...]) -> bool:
    return len({problem.message for problem in problems}) < len(problems)


def problems_by_kind(cluster: Cluster) -> dict[type[Request], list[tuple[Problem, ...]]]:
    by_kind = defaultdict(list)
    for request, state in requests_in(cluster):
        by_kind[type(request)].append(request.check(state))
    return by_kind


@pytest.mark.slow(but=["chain-broken"])
@pytest.mark.parametrize(
    "kind", [kind for kind in AILMENTS if not AILMENTS[kind].is_simulated and kind not in OF_A_PART]
)
def test_request_warns_in_the_words_of_a_finding_exactly_if_it_is_endangered(kind: str) -> None:
    _, cluster = AILMENTS[kind].clusters()
    finding = finding_of(cluster, kind)
    check = CHECK_OF_KIND[kind]
    assert bool(finding.endangers) is bool(check.endangered_by(kind))
    assert set(finding.endangers) <= set(check.endangers)
    wrong = []
    for request_type, results in problems_by_kind(cluster).items():
        accepted = [problems for problems in results if not blockers(problems)]
        warnings = [
            problem
            for problems in accepted
            for problem in problems
            if problem.code == kind and isinstance(problem, KnownFault)
        ]
        if ACTIONS[request_type].isdisjoint(finding.endangers):
            is_right = not warnings
        else:
            # Where the lab knows that the request must fail, it refuses instead.
            is_told = any(problem.code in check.told_as for problems in results for problem in problems)
            has_words = any(is_worded_like(problem, finding) for problem in warnings)
            is_right = has_words or is_told or not accepted
        if not is_right or any(_repeats(problems) for problems in accepted):
            wrong.append(request_type.__name__)
    assert wrong == []


@pytest.mark.slow
@pytest.mark.parametrize("kind", [kind for kind in AILMENTS if AILMENTS[kind].is_simulated])
def test_request_finds_a_simulated_condition_by_its_own_check(kind: str) -> None:
    sound, cluster = AILMENTS[kind].clusters()
    finding = finding_of(cluster, kind)
    before = problems_by_kind(sound)
    silent = []
    for request_type, results in problems_by_kind(cluster).items():
        is_endangered = not ACTIONS[request_type].isdisjoint(finding.endangers)
        if kind in OF_ONE_TARGET and RequestAction.DRAIN in ACTIONS[request_type]:
            is_endangered = False  # The cluster chooses another one.
        if (kind, request_type) in NOT_CONCERNED:
            is_endangered = False
        known = {problem for problems in before[request_type] for problem in problems}
        is_told = any(problem not in known for problems in results for problem in problems)
        if is_endangered and not is_told and not all(map(blockers, results)):
            silent.append(request_type.__name__)
    assert silent == []


@pytest.mark.checklist
def test_only_the_listed_kinds_of_request_have_effects() -> None:
    advice = "Enter the request in ACTIONS, _VM_SETTINGS or WITHOUT_EFFECTS of endangered_requests.py."
    listed = {kind.__struct_config__.tag for kind in ACTIONS} | VM_SETTINGS
    assert {request.__struct_config__.tag for request in ONE_OF_EACH} - listed == WITHOUT_EFFECTS, advice
    cluster = imported(spoiled())
    for request in ONE_OF_EACH:
        kind = request.__struct_config__.tag
        if type(request) not in ACTIONS:
            actions = [effect.action for effect in request.effects(cluster) if effect.action in ENDANGERED]
            assert actions == ([RequestAction.CONFIGURE] if kind in VM_SETTINGS else []), kind


@pytest.mark.checklist
def test_each_request_says_what_it_does() -> None:
    actions = defaultdict(set)
    for request, state in requests_in(imported(spoiled())):
        actions[type(request)].update(effect.action for effect in request.effects(state))
    assert {kind: of_kind & ENDANGERED for kind, of_kind in actions.items()} == ACTIONS, (
        "Decide which faults endanger the request: its `effects` must agree with ACTIONS in endangered_requests.py."
    )


@pytest.mark.slow
@pytest.mark.parametrize("has_pool", [False, True])
def test_sound_cluster_gets_no_warning_from_health(has_pool: bool) -> None:
    results = problems_by_kind(imported(spoiled(has_pool=has_pool))).values()
    causes = {problem.code for of_kind in results for problems in of_kind for problem in problems}
    assert causes.isdisjoint(CHECK_OF_KIND)


def causes_of(request: Request, cluster: Cluster) -> list[str]:
    return [problem.code for problem in request.check(cluster) if isinstance(problem, KnownFault)]


@pytest.mark.parametrize("kind", ["chain-broken", "missing-iso", "pass-through", "vm-busy", "replica-broker"])
def test_other_vm_of_the_same_node_stays_quiet(kind: str) -> None:
    _, cluster = AILMENTS[kind].clusters()
    assert [causes_of(LiveMigrate(vm, HV2), cluster) for vm in (KESSEL, ITS_NEIGHBOR)] == [[kind], []]


@pytest.mark.parametrize(
    "kind", ["replica-certificate-missing", "adapter-down", "node-avoided", "validate:system.system-drive"]
)
def test_only_the_faulty_target_warns_and_loses_its_stars(kind: str) -> None:
    _, cluster = AILMENTS[kind].clusters()
    assert [causes_of(LiveMigrate(KESSEL, to), cluster) for to in (HV2, HV3)] == [[kind], []]
    best, worst = rate_targets(cluster, KESSEL)
    assert (best.node, worst.node) == (HV3, HV2)
    assert worst.stars < 1 <= best.stars
    assert worst.explanation == finding_of(cluster, kind).title


@pytest.mark.parametrize("kind", ["volume-paused", "volume-not-connected"])
def test_target_without_a_volume_only_matters_to_the_vms_there(kind: str) -> None:
    _, cluster = AILMENTS[kind].clusters()
    assert [causes_of(LiveMigrate(vm, HV1), cluster) for vm in (ON_HV2, ON_THE_SHARE)] == [[kind], []]


def test_fault_of_the_vm_itself_leaves_the_stars_alone() -> None:
    sound, cluster = AILMENTS["missing-iso"].clusters()
    assert [target.stars for target in rate_targets(cluster, KESSEL)] == [
        target.stars for target in rate_targets(sound, KESSEL)
    ]


def test_team_with_a_link_left_endangers_nothing() -> None:
    inventory = spoiled()
    setting("hosts.1.NetAdapters.1", MediaConnectState=2)(inventory)
    cluster = imported(inventory)
    assert finding_of(cluster, "adapter-down").endangers == ()
    assert causes_of(LiveMigrate(KESSEL, HV2), cluster) == []


def test_many_vms_with_one_kind_of_finding_share_a_warning() -> None:
    _, cluster = AILMENTS["chain-broken"].clusters()
    broken = cluster.vms[KESSEL]
    for vm in list(cluster.vms.values()):
        cluster.put(replace(vm, name=f"VM{vm.id}", disks=broken.disks, protection=broken.protection))
    (problem,) = (problem for problem in PatchNodes().check(cluster) if problem.code == "chain-broken")
    assert problem.message.endswith("Health has the same finding for VM1, VM2, VM3 and VM4.")


def test_balance_plan_warns_of_its_targets() -> None:
    _, cluster = AILMENTS["replica-certificate-missing"].clusters()
    plan = plan_balance_for_cluster(cluster, Wish(emptied=frozenset({HV1, HV3})))
    assert finding_of(cluster, "replica-certificate-missing").title in plan.assessment.warning


@pytest.mark.parametrize("kind", ["chain-broken", "missing-iso", "not-read:live migration", "replica-broker"])
def test_maintenance_plan_tells_one_cause_once(kind: str) -> None:
    sound, cluster = AILMENTS[kind].clusters()
    known = list(real_night_findings(sound, list(sound.nodes)))
    (new,) = (finding for finding in real_night_findings(cluster, list(cluster.nodes)) if finding not in known)
    assert new.text.startswith(finding_of(cluster, kind).title)
    assert new.rating is Rating.WARNING


@pytest.mark.slow
def test_join_looks_only_at_the_vms_of_the_request() -> None:
    class Unlistable(dict[VmId, VirtualMachine]):
        def values(self) -> NoReturn:
            raise AssertionError("All VMs were listed.")

        __iter__ = items = values

    for kind in ("chain-broken", "vm-busy", "adapter-down", "replica-certificate-missing", "pass-through"):
        _, cluster = AILMENTS[kind].clusters()
        cluster.vms = Unlistable(cluster.vms)
        assert endangering(cluster, QuickMigrate(KESSEL, HV2).effects(cluster))


@pytest.mark.parametrize(("state", "words"), [("Running", "may refuse"), ("Off", "stays a shared one")])
def test_copy_of_a_vm_with_a_shared_disk_warns(state: str, words: str) -> None:
    inventory = spoiled()
    setting("vms.0", State=state)(inventory)
    setting("vms.0.HardDrives.1", SupportPersistentReservations=True)(inventory)
    problems = CloneVm(KESSEL, "Copy", "00000000-0000-0000-0000-0000000000aa").check(imported(inventory))
    assert [words in problem.message for problem in problems if problem.code == "shared-disk"] == [True]
