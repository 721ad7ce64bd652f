"""A window and `hvgui follow` share one recording, whichever starts first."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from hvgui.exchange.recording.locks import is_claimed
from hvgui.exchange.recording.recording import Recording
from hvgui.exchange.recording.step_records import RealStepKind, SentStep, StepGoal
from hvgui.lab.health.recorded_changes import recorded_changes
from hvgui.real_cluster.practice.practice import SimulatedCluster
from hvgui.requests.vms.lifecycle import TurnOffVm
from hvgui.requests.vms.settings import RenameVm
from tests.harness.real_cluster.mornings import few_vms
from tests.harness.real_cluster.side_by_side import SideBySide

pytestmark = pytest.mark.slow


@pytest.fixture
def both(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[SideBySide]:
    made = SideBySide(SimulatedCluster(few_vms(3)), tmp_path / "office.hvrec", monkeypatch)
    yield made
    made.close()


@pytest.mark.parametrize("order", [("follow", "window"), ("window", "follow")], ids="-".join)
def test_window_writes_and_follow_goes_on_with_its_steps_and_takes_over(both: SideBySide, order) -> None:
    simulated = both.simulated
    renamed, stopped, by_step = simulated.world.cluster.vms.values()
    for program in order:
        both.start(program)
        both.poll(3)
    window, follow = both.sessions["window"], both.sessions["follow"]
    assert window.following.recording == follow.following.recording == both.recording

    goal = StepGoal(RealStepKind.SHUT_DOWN, "HV03", by_step.guid.lower())
    assert window.live.record_step(SentStep(simulated.now_ms, "1", "Shut down", "ann", goal, "", stops_vm=True)) == ""
    for request in (RenameVm(renamed.id, "SHOP"), TurnOffVm(stopped.id), TurnOffVm(by_step.id)):
        assert simulated.apply(request).accepted
    window.source.read_fully()
    both.poll(4)
    assert list(follow.follower.last.record.readings.watched.stops) == [stopped.guid.lower()]

    both.end("window")
    assert not is_claimed(both.recording)
    both.poll(3)
    assert [trouble for trouble in both.troubles if "window is writing" not in trouble] == []
    assert len(recorded_changes(both.recording, 0)) == 1, "Both have seen the new name."
    with Recording.open(both.recording) as recording:
        assert (recording.last_ms, recording.gaps(0, recording.last_ms)) == (simulated.now_ms, [])


def test_window_that_gets_no_recording_leaves_no_claim(both: SideBySide, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("hvgui.real_cluster.following.session_recorder._LENDER_PATIENCE_SECONDS", 0)
    both.start("follow")
    both.start("window")
    assert "another hvgui is recording" in both.sessions["window"].following.why_not_recording
    assert not is_claimed(both.recording)
