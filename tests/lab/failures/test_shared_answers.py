"""What the reports share about one state of a cluster changes none of their results."""

import random
from contextlib import suppress

import numpy as np
import pytest
from msgspec.structs import replace

from hvgui import Lab, RefusedError
from hvgui.cluster import cluster as cluster_module
from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.values.units import GIB
from hvgui.engine.saving import saved_world
from hvgui.lab.forecasts.preview import BytesLeft, PreviewQuestion, preview, preview_from
from hvgui.lab.forecasts.trial import job_trial
from hvgui.lab.what_if import trial
from hvgui.requests.checks.disks.disk_plan import NewDisk
from hvgui.requests.failover_rules import restarts
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.nodes.pause_and_drain import DrainNode
from hvgui.requests.storage.disks import AddDisks
from hvgui.requests.vms.memory_and_processors import SetMemory
from tests.harness.answers.left_behind import lab_of, nodes_of, static_vm
from tests.harness.long_form import short_or_long

SPARE = static_vm("SMALL", "A", 2) + static_vm("LOW", "B", 6, 'priority = "low"')


def tight_lab(seed: int) -> Lab:
    """Return three nodes that can't take each other's VMs."""
    chance = random.Random(seed)
    vms = (static_vm(f"VM{number}", "ABC"[number % 3], chance.choice((4, 6, 8, 9))) for number in range(9))
    return lab_of(nodes_of("ABC", 32, "2025") + "".join(vms))


def change(lab: Lab, chance: random.Random) -> None:
    vm = chance.choice(list(lab.vms)).name
    node = chance.choice(list(lab.nodes)).name
    acts = (
        lambda: lab.turn_off(vm),
        lambda: lab.start(vm),
        lambda: lab.live_migrate(vm, to=node),
    )
    with suppress(RefusedError):
        chance.choice(acts)()
    lab.run(seconds=chance.choice((0, 2, 300)))


def answers_along(seed: int) -> list[object]:
    lab = tight_lab(seed)
    chance = random.Random(seed)
    answers: list[object] = []
    for _ in range(4):
        answers.append([(finding.key, finding.title) for finding in lab.health().findings])
        answers.append(lab.what_if().outcomes)
        answers.append(lab.validate().counts)
        change(lab, chance)
    return answers


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(short_or_long(2, 6)))
def test_results_are_the_same_without_the_cache(seed: int, monkeypatch: pytest.MonkeyPatch) -> None:
    shared = answers_along(seed)
    assert len(set(map(repr, shared))) > 3, "the changes must matter"

    monkeypatch.setattr(
        cluster_module.Cluster, "_answers", property(lambda _: cluster_module._Answers(), lambda *_: None)
    )
    monkeypatch.setattr(cluster_module.Cluster, "similar_states", property(lambda _: [], lambda *_: None))
    assert answers_along(seed) == shared


def test_each_failure_is_simulated_once(monkeypatch: pytest.MonkeyPatch) -> None:
    lab = tight_lab(1)
    first = lab.what_if().outcomes
    monkeypatch.setattr(trial, "_simulate", lambda *_: pytest.fail("simulated again"))
    assert lab.what_if().outcomes == first


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(2))
def test_drafts_for_one_state_get_the_answers_that_each_would_get_alone(seed: int) -> None:
    lab = tight_lab(seed)
    data = saved_world.snapshot(lab.world)
    moves = [LiveMigrate(vm.id, node.id) for vm in list(lab.vms)[:4] for node in lab.nodes if node.id != vm.owner]
    questions = [PreviewQuestion((move,), (), assesses=True) for move in moves]

    in_a_row = [preview_from(data, lambda _: None, question=question) for question in questions]
    alone = [preview(saved_world.restore(data), question) for question in questions]

    assert len({repr(answer.harm) for answer in alone}) > 2, "the drafts must differ"
    assert [(answer.harm, answer.tasks) for answer in in_a_row] == [(answer.harm, answer.tasks) for answer in alone]


def drafts_for(lab: Lab, chance: random.Random) -> list[PreviewQuestion]:
    vm = chance.choice(list(lab.vms))
    target = chance.choice([node.id for node in lab.nodes if node.id != vm.owner])
    disk = NewDisk(DiskKind.FIXED, "more", chance.randint(1, 40) * GIB, volume=0)
    larger = replace(vm.memory.settings, startup_bytes=vm.memory_bytes + chance.randint(1, 3) * GIB)
    return [
        PreviewQuestion((LiveMigrate(vm.id, target),), (("vm_owner_node", vm.id),), migrating=vm.id),
        PreviewQuestion((AddDisks(vm.id, (disk,)),), (BytesLeft(),)),
        PreviewQuestion((SetMemory(vm.id, larger),), (("vm_memory_bytes", vm.id),)),
        PreviewQuestion((DrainNode(vm.owner),), ()),
    ]


def judgment_of(answer) -> tuple:
    lines = {metric: np.asarray(line).tolist() for metric, line in answer.values.items()}
    ranges = answer.forecast and replace(answer.forecast, seconds_of_work=0.0)
    return answer.refusals, answer.harm, answer.consequences, answer.tasks, answer.is_sketch, ranges, lines


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(3))
def test_verdict_after_a_sketch_is_the_one_without_it(seed: int) -> None:
    lab = tight_lab(seed)
    data = saved_world.snapshot(lab.world)
    drafts = drafts_for(lab, random.Random(seed))
    for question, other in zip(drafts, reversed(drafts), strict=True):
        alone = judgment_of(preview(saved_world.restore(data), question))
        for sketched in (question, other):
            preview_from(data, lambda _: None, question=replace(sketched, is_sketch=True))
            assert judgment_of(preview_from(data, lambda _: None, question=question)) == alone
        assert judgment_of(preview_from(data, lambda _: None, question=question)) == alone, "asked again"


def test_verdict_goes_on_with_the_trial_of_its_sketch_and_can_be_canceled(monkeypatch: pytest.MonkeyPatch) -> None:
    def cancel(_fraction: float) -> None:
        raise InterruptedError

    lab = tight_lab(0)
    data = saved_world.snapshot(lab.world)
    question = drafts_for(lab, random.Random(0))[1]
    preview_from(data, lambda _: None, question=replace(question, is_sketch=True))
    monkeypatch.setattr(job_trial.JobTrial, "apply", lambda *_: pytest.fail("tried again"))

    with pytest.raises(InterruptedError):
        preview_from(data, cancel, question=question)


def test_verdict_assesses_the_end_of_the_job_although_the_sketch_went_on(monkeypatch: pytest.MonkeyPatch) -> None:
    def note_time(before, after, *arguments, **options):
        assessed_ns.append(after.now_ns)
        return assess(before, after, *arguments, **options)

    lab = tight_lab(0)
    assessed_ns, assess = [], job_trial.consequences
    monkeypatch.setattr(job_trial, "consequences", note_time)

    answer = preview(lab.world.fork(), replace(drafts_for(lab, random.Random(0))[1], min_seconds=3600))

    assert answer.seconds[-1] > answer.duration_seconds + 60
    assert assessed_ns == [answer.asked_ns + round(answer.duration_seconds * 1e9)]


@pytest.mark.slow
def test_another_disk_size_gets_its_own_answer_without_another_failover(monkeypatch: pytest.MonkeyPatch) -> None:
    lab = lab_of(nodes_of("ABC", 32, "2025") + "".join(static_vm(node, node, 18) for node in "ABC") + SPARE)
    lab.run(seconds=1)
    disks = (NewDisk(DiskKind.FIXED, "more", size_gb * GIB, volume=0) for size_gb in (1, 2, 3))
    first, *edits = (PreviewQuestion((AddDisks(3, (disk,)),), ()) for disk in disks)
    alone = [preview(lab.world.fork(), question) for question in edits]
    failovers, work_out = [], restarts._work_out_restarts
    monkeypatch.setattr(restarts, "_work_out_restarts", lambda *given: failovers.append(given[1]) or work_out(*given))
    preview_from(saved_world.snapshot(lab.world), lambda _: None, question=first)
    assert len(set(failovers)) > 1
    failovers.clear()

    in_a_row = [preview_from(saved_world.snapshot(lab.world), lambda _: None, question=edit) for edit in edits]

    assert set(failovers) <= {(0,)}, "only the node of the VM that gets the disk"
    assert [(one.harm, one.consequences) for one in in_a_row] == [(one.harm, one.consequences) for one in alone]
