"""Which differences between the margins with and without a job get a warning."""

import pytest

from hvgui.cluster.results.afterward import StandingQuestion
from hvgui.requests.verdicts.afterward import _find_worse_failures, _find_worse_side_effects, judge_afterward
from hvgui.requests.verdicts.margins import Margins, SideEffect, SideEffectKind
from tests.harness.answers.left_behind import filling_volume, lab_of, nodes_of, static_vm

STOPS_ON_A = SideEffect("A", SideEffectKind.STOPPED_VMS)
STOPS_ON_B = SideEffect("B", SideEffectKind.STOPPED_VMS)


def test_job_does_not_answer_for_what_the_guests_write_meanwhile() -> None:
    # 90 GB last a little more than a day, and six hours later they last less.
    lab = filling_volume(free_gb=90)
    before = lab.world.cluster.fork()
    lab.run(hours=6)
    after = lab.world.cluster

    assert any(answer.warns for answer in judge_afterward(before, after, lambda: before))
    assert not any(answer.warns for answer in judge_afterward(before, after, lambda: after))


@pytest.mark.parametrize(
    ("earlier", "present", "worse"),
    [
        ({"A": 1, "B": 0}, {"A": 1, "B": 1}, ["B"]),
        ({"A": 1, "B": 0}, {"A": 0, "B": 1}, []),
        ({"A": 4, "B": 1}, {"A": 4, "B": 4}, ["B"]),
        ({"A": 4, "B": 1}, {"A": 4, "B": 2}, []),
    ],
    ids=["one more node", "a flaw moves", "the sum grows by half", "the sum grows a little"],
)
def test_failures_are_judged_together(earlier: dict, present: dict, worse: list) -> None:
    assert _find_worse_failures(earlier, present) == worse


@pytest.mark.parametrize(
    ("earlier", "present", "worse"),
    [
        ({"A": 1, STOPS_ON_A: 0}, {"A": 1, STOPS_ON_A: 1}, [STOPS_ON_A]),
        ({"A": 0, STOPS_ON_A: 0}, {"A": 0, STOPS_ON_A: 1}, []),
        ({"A": 2, STOPS_ON_A: 0}, {"A": 1, STOPS_ON_A: 1}, []),
        ({"A": 1, STOPS_ON_A: 4}, {"A": 1, STOPS_ON_A: 5}, []),
        ({"A": 1, "B": 0, STOPS_ON_A: 2, STOPS_ON_B: 0}, {"A": 1, "B": 0, STOPS_ON_A: 0, STOPS_ON_B: 2}, []),
    ],
    ids=["new", "the assessment says it", "a VM is saved", "below the next rung", "it moves"],
)
def test_side_effects_warn_only_where_they_are_hidden_and_clearly_worse(
    earlier: dict, present: dict, worse: list
) -> None:
    assert _find_worse_side_effects(earlier, present) == worse


def test_vm_that_is_stopped_for_good_counts_as_down_and_not_as_interrupted() -> None:
    vms = static_vm("SQL", "A", 40, 'priority = "high"') + static_vm("TEST", "B", 40, 'priority = "low"')
    lab = lab_of(nodes_of("AB", 64, "2025") + vms)

    margin = Margins(lab.world.cluster).failures(StandingQuestion.FAILOVER)[lab.nodes["A"].id]

    assert (margin.vms, margin.stopping) == ((lab.vms["TEST"].id,), None)
