"""Running a lab without a window."""

from pathlib import Path

import pytest

from hvgui.cluster.records.vms import VmState
from hvgui.cluster.values.ids import NodeId, TaskId, VmId
from hvgui.lab.batch import unattended as module
from hvgui.lab.batch.unattended import open_unattended
from hvgui.lab.batch.verification import verify
from hvgui.lab.messages.errors import LabError
from hvgui.lab.running.session import Session
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.vms.lifecycle import PauseVm
from tests.harness.clusters.small_cluster import small_record


@pytest.fixture
def lab(tmp_path: Path) -> Path:
    path = tmp_path / "one.hvlab"
    Session.new(small_record(), seed=1, path=path).close()
    return path


def test_request_is_run_to_completion_and_saved(lab: Path) -> None:
    with open_unattended(lab) as opened:
        receipt = opened.ask(LiveMigrate(VmId(0), NodeId(1)))
        assert receipt.task is not None
        assert opened.cluster.vms[VmId(0)].owner == NodeId(0)
        seen: list[int] = []
        assert opened.wait_for([TaskId(receipt.task)], lambda cluster: seen.append(len(cluster.tasks)))
        assert seen[-1] == 0
        assert opened.cluster.vms[VmId(0)].owner == NodeId(1)
        assert not opened.ask(LiveMigrate(VmId(0), NodeId(1))).accepted
        moment = opened.now_ns
    session = Session.open(lab)
    assert session.opening().time_ns >= moment > 0
    assert session.opening().record.vms[0].owner == NodeId(1)
    session.close()
    assert verify(lab).agrees


def test_endless_request_is_abandoned(lab: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(module, "MAX_SECONDS", 5)
    with open_unattended(lab) as opened:
        assert not opened.wait_until(lambda _: False, lambda _: None)
        assert opened.now_ns == 5 * 10**9
        assert opened.ask(PauseVm(VmId(0))).accepted
        assert opened.cluster.vms[VmId(0)].state is VmState.PAUSED


def test_lab_that_is_open_elsewhere(lab: Path) -> None:
    session = Session.open(lab)
    try:
        with pytest.raises(LabError, match="open in hvgui"), open_unattended(lab):
            pass
    finally:
        session.close()


def test_manual_turns_are_refused_while_the_thread_runs(lab: Path) -> None:
    session = Session.open(lab)
    session.start()
    try:
        with pytest.raises(RuntimeError, match="step a session manually"):
            session.work()
    finally:
        session.close()
    with pytest.raises(RuntimeError, match="step a session manually"):
        session.work()
