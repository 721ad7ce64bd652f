"""A finding reaches the jobs on its objects, unless its entry in the catalogue says why not."""

from collections import defaultdict

import pytest

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.past_readings import Readings
from hvgui.cluster.rules.effects import Effect, RequestAction
from hvgui.cluster.rules.health.catalogue import CHECK_OF_KIND, HEALTH_CHECKS, kind_in_table
from hvgui.cluster.rules.health.check import HealthCheck
from hvgui.lab.health.check import findings_of
from hvgui.lab.health.evidence import HealthEvidence
from hvgui.requests.core.problems import blockers
from hvgui.requests.findings.networks import uses_network
from hvgui.requests.health.report import HealthFinding, HealthObject
from tests.harness.request_cases.endangered_requests import requests_in
from tests.harness.request_cases.every_finding import CLUSTERS_BY_KIND

NOT_CONCERNED = {
    ("node", "ResumeNode"): "That is its fix.",
    ("failure-not-over", "EvictNode"): "What has failed is a volume, and not the witness.",
    ("fat-drive", "QuickMigrate"): "A VM on a drive of its node can't move.",
    ("storage", "SaveVm"): "No VM runs on a volume that is offline.",
    ("not-clustered", "ResumeNode"): "No drain has moved such a VM.",
    ("adapter-disconnected", "StartVm"): "The finding is only about a running VM.",
    ("no-spare-vote", "EvictNode"): "An evicted node no longer counts among the votes.",
    ("not-read:pool", "EvictNode"): "It always warns that the volumes stay degraded.",
    ("drive-failed", "EvictNode"): "It always warns that the volumes stay degraded.",
}
"""Jobs that do an endangered action to the objects of a case, and are still right to say no more than usual."""
OF_WHOLE_NODES = (RequestAction.DRAIN, RequestAction.TAKE_OUT, RequestAction.RESTART_NODE)
OF_ONE_TARGET = ("node", "missing-switch", "validate:system.features", "validate:system.manufacturers")
"""One of several nodes refuses the VMs, and the entry says that a drain chooses another."""


@pytest.mark.parametrize("check", HEALTH_CHECKS, ids=lambda check: check.kinds[0])
def test_check_says_what_it_endangers_or_why_nothing(check: HealthCheck) -> None:
    if not check.endangers or check.silent_kinds:
        assert check.why_silent.endswith(".")
    assert set(check.silent_kinds) < set(check.kinds)
    assert set(check.symptom_of) <= CHECK_OF_KIND.keys()


def test_no_reason_for_silence_is_shared() -> None:
    reasons = [check.why_silent for check in HEALTH_CHECKS if check.why_silent]
    assert len(set(reasons)) == len(reasons)


def test_every_kind_that_endangers_something_is_produced() -> None:
    endangering = {kind for kind, check in CHECK_OF_KIND.items() if check.endangered_by(kind)}
    assert endangering - CLUSTERS_BY_KIND.keys() == set()


def uses(cluster: Cluster, effect: Effect, thing: HealthObject) -> bool:
    if thing.kind == "node":
        return thing.id in effect.nodes
    if thing.kind == "vm" and effect.action not in OF_WHOLE_NODES:
        return any(vm.id == thing.id for vm in effect.vms)
    if thing.kind == "volume" and effect.action not in OF_WHOLE_NODES:
        return effect.uses_volume(thing.id, cluster)
    return thing.kind != "network"  # Every job uses the cluster and its storage.


def is_endangered(cluster: Cluster, effect: Effect, finding: HealthFinding) -> bool:
    if effect.action not in finding.endangers or not any(uses(cluster, effect, thing) for thing in finding.objects):
        return False
    networks = [cluster.networks[thing.id] for thing in finding.objects if thing.kind == "network"]
    return not networks or any(uses_network(cluster, effect, network) for network in networks)


def jobs_with_plain_yes(sound: Cluster, ailing: Cluster, finding: HealthFinding) -> set[str]:
    """Return the kinds of job that are endangered by a finding, and say no more than in the sound cluster."""
    usual_problems = defaultdict(set)
    endangered = set()
    told = set()
    answers = []
    for request, state in requests_in(ailing):
        effects = list(request.effects(state))
        if kind_in_table(finding.key) in OF_ONE_TARGET and any(one.action is RequestAction.DRAIN for one in effects):
            continue
        if any(is_endangered(state, effect, finding) for effect in effects):
            answers.append((type(request).__name__, request.check(state)))
    asked = {job for job, _ in answers}
    for request, state in requests_in(sound):
        if type(request).__name__ in asked:
            usual_problems[type(request).__name__].update(request.check(state))
    for job, problems in answers:
        if not blockers(problems):
            endangered.add(job)
        if not usual_problems[job].issuperset(problems):
            told.add(job)
    assert answers, "No job does what the finding endangers."
    return endangered - told


@pytest.mark.slow(but=["packet-size"])
@pytest.mark.parametrize("kind", CLUSTERS_BY_KIND)
def test_no_job_says_a_plain_yes_without_a_declared_reason(kind: str) -> None:
    sound, ailing = CLUSTERS_BY_KIND[kind]()
    without_history = ailing.fork()
    without_history.put(Readings())  # It would only make the check slow.
    findings = findings_of(HealthEvidence(without_history))
    finding = next(finding for finding in findings if kind_in_table(finding.key) == kind)
    if not finding.endangers:
        assert CHECK_OF_KIND[kind].why_silent
        return
    silent = jobs_with_plain_yes(sound, ailing, finding)
    assert sorted(job for job in silent if (kind, job) not in NOT_CONCERNED) == []
