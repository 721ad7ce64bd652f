"""The states before and after commands: small, exact, and never a reason to lose anything else."""

import contextlib
import logging
import random
import sqlite3
import zlib
from collections.abc import Generator
from pathlib import Path

import msgspec
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.values.ids import VmId
from hvgui.engine.new_world import new_world
from hvgui.engine.saving.saved_world import snapshot
from hvgui.engine.saving.state_parts import PartsEncoder
from hvgui.exchange.building.samples import sample
from hvgui.lab.batch.verification import verify
from hvgui.lab.file import moments
from hvgui.lab.file.state_deltas import apply_patch, make_patch
from hvgui.lab.running.session import Session
from hvgui.requests.vms.lifecycle import PauseVm, ResumeVm
from tests.harness.engine.driven_lab import driven

WEB = VmId(1)


def finished[T](steps: Generator[None, None, T]) -> T:
    while True:
        try:
            next(steps)
        except StopIteration as done:
            result: T = done.value
            return result


def sql(path: Path, statement: str) -> list[tuple[int, ...]]:
    with contextlib.closing(sqlite3.connect(path, isolation_level=None)) as connection:
        return connection.execute(statement).fetchall()


def lived(path: Path, record: ClusterRecord, commands: int = 4) -> list[bytes]:
    """Pause and resume a VM every minute, and return the state before each command."""
    before = []
    with driven(path, record) as lab:
        for number in range(commands):
            lab.run_to(60 * (number + 1))
            before.append(lab.state())
            assert lab.ask((ResumeVm if number % 2 else PauseVm)(WEB)).accepted
    return before


def test_parts_add_up_to_the_saved_state() -> None:
    world, encoder = new_world(sample("todays-business"), 1), PartsEncoder()
    first, second = (finished(encoder.parts_of(world.fork())) for _ in range(2))
    assert b"".join(first) == b"".join(second) == snapshot(world)
    assert sum(one is other for one, other in zip(first, second, strict=True)) > len(world.cluster.vms)


PARTS = st.lists(
    st.builds(lambda letter, times: bytes([letter]) * times, st.integers(0, 5), st.sampled_from([1, 2, 8_000])),
    max_size=30,
)


@pytest.mark.slow
@settings(max_examples=60, deadline=None)
@given(PARTS, PARTS)
def test_patch_turns_any_parts_into_any_others(before: list[bytes], after: list[bytes]) -> None:
    patch, new_bytes = finished(make_patch(before, after))
    assert apply_patch(before, patch) == (after, new_bytes)


@pytest.mark.parametrize("steps", [[(-1, 1)], [(0, 3)], [(0, -5)], [(0, -(2**40))]])
def test_patch_that_does_not_fit_is_refused(steps: list[tuple[int, int]]) -> None:
    with pytest.raises(ValueError, match="a state"):
        apply_patch([b"a", b"b"], msgspec.msgpack.encode([[steps, zlib.compress(b"abc")]]))


@pytest.mark.slow
def test_what_does_not_change_is_stored_once_even_across_sessions(tmp_path: Path, record: ClusterRecord) -> None:
    path, noise = tmp_path / "lab.hvlab", random.Random(1).randbytes(100_000).hex()
    lived(path, replace(record, collected=noise))
    with driven(path) as lab:
        assert lab.answer(lab.session.undo()).accepted
        assert lab.ask(PauseVm(VmId(0))).accepted
    first, *others = (size for (size,) in sql(path, "SELECT length(patch) FROM moment"))
    assert (first > 100_000, len(others)) == (True, 9)
    assert max(others) < 1_500


def test_click_with_many_requests_stores_two_moments(tmp_path: Path, record: ClusterRecord) -> None:
    path = tmp_path / "lab.hvlab"
    with driven(path, record) as lab:
        for kind in (PauseVm, ResumeVm) * 20:
            lab.session.submit(kind(WEB), undo_step=path)
        lab.rest()
        assert sql(path, "SELECT command, is_before FROM moment") == [(1, 1), (40, 0)], "and without closing"


@pytest.mark.slow
def test_chains_end_and_outlive_a_deleted_branch(
    tmp_path: Path, record: ClusterRecord, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(moments, "MAX_CHAIN_ROWS", 5)
    path = tmp_path / "lab.hvlab"
    lived(path, record)
    with driven(path) as lab:
        assert lab.answer(lab.session.undo()).accepted
        assert lab.ask(PauseVm(VmId(0))).accepted
        assert lab.answer(lab.session.switch_to(2)).accepted
        assert lab.ask(PauseVm(WEB)).accepted
        assert lab.answer(lab.session.switch_to(1)).accepted
        assert lab.answer(lab.session.delete_branch(2)).accepted
    assert sql(path, "SELECT first, count(*) FROM moment GROUP BY first") == [(1, 5), (6, 5)]
    with driven(path) as lab:
        assert lab.ask(ResumeVm(VmId(0))).accepted
    assert verify(path).difference is None


@pytest.mark.slow
def test_damaged_moment_is_replayed_reported_and_left_out_by_recovery(
    tmp_path: Path, record: ClusterRecord, monkeypatch: pytest.MonkeyPatch
) -> None:
    path = tmp_path / "lab.hvlab"
    before = lived(path, record)
    sql(path, "UPDATE moment SET patch = x'00' WHERE number = 3")
    for name in ("reading", "moments"):
        monkeypatch.setattr(logging.getLogger(f"hvgui.lab.file.{name}"), "disabled", True)
    with driven(path) as lab:
        assert lab.answer(lab.session.undo()).accepted
        assert lab.state() == before[-1]
        assert lab.ask(PauseVm(VmId(0))).accepted
    assert "stored moment 3 doesn't match its checksum" in str(verify(path).difference)
    report = Session.salvage(path, tmp_path / "saved.hvlab")
    assert report.sentences == ("At least 1 of its states before and after commands was lost.",)
    assert sql(report.to, "SELECT number FROM moment") == [(1,), (2,), (9,), (10,)]
    assert verify(report.to).difference is None
