"""`hvgui verify` reports only real differences."""

import contextlib
import sqlite3
from collections.abc import Callable
from pathlib import Path
from typing import Any

import msgspec
import pytest

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.lab.batch import verification
from hvgui.lab.batch.verification import verify
from hvgui.lab.file.schema import compress_state, decompress_state
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.vms.lifecycle import PauseVm, ResumeVm
from tests.harness.engine.driven_lab import driven


@pytest.fixture
def path(tmp_path: Path, bench: Callable[..., Any]) -> Path:
    """A one-minute lab with a saved state at its end."""
    path = tmp_path / "lab.hvlab"
    one = bench(path=path)
    one.loop.set_speed(100.0)
    one.loop.play()
    one.go_on_until(60)
    one.loop.close()
    assert verify(path).agrees
    return path


def rewritten(path: Path, change: Callable[[dict[str, Any]], object]) -> None:
    """Rewrite the last saved state."""
    with contextlib.closing(sqlite3.connect(path, isolation_level=None)) as connection:
        number, size, world = connection.execute(
            "SELECT number, size_bytes, world FROM checkpoint ORDER BY time_ns DESC, number DESC LIMIT 1"
        ).fetchone()
        plain = msgspec.msgpack.decode(decompress_state(world, size))
        change(plain)
        data = msgspec.msgpack.encode(plain)
        connection.execute(
            "UPDATE checkpoint SET size_bytes = ?, world = ? WHERE number = ?",
            (len(data), compress_state(data), number),
        )


def without_defaults(plain: dict[str, Any]) -> None:
    """Simulates a version that didn't have these fields yet."""
    for name in ("suspects", "missing", "lossy", "hung", "drains", "failback_ns", "watch", "storage_changed"):
        assert plain.pop(name) in ([], {}, -1, None)
    for vm in plain["cluster"]["vms"]:
        for name, default in (("tags", []), ("snapshots", [])):
            if vm.get(name) == default:
                del vm[name]


def with_defaults(plain: dict[str, Any]) -> None:
    """Simulates a version that wrote default values too."""
    for vm in plain["cluster"]["vms"]:
        assert "start_delay_seconds" not in vm
        vm["start_delay_seconds"] = 0.0


@pytest.mark.parametrize("change", [without_defaults, with_defaults])
def test_explicit_and_omitted_defaults_are_equal(path: Path, change: Callable[[dict[str, Any]], object]) -> None:
    rewritten(path, change)
    found = verify(path)
    assert (found.agrees, found.difference) == (True, None)


def test_different_value_is_still_detected(path: Path) -> None:
    rewritten(path, lambda plain: plain["cluster"]["vms"][1].update(start_delay_seconds=1.5))
    found = verify(path)
    assert not found.agrees
    assert "start_delay_seconds is 1.5, but 0.0 in the replay" in str(found.difference)


@pytest.mark.slow
def test_running_lab_passes_verification(
    tmp_path: Path, record: ClusterRecord, monkeypatch: pytest.MonkeyPatch
) -> None:
    path = tmp_path / "playing.hvlab"
    with driven(path, record) as lab:

        def read_while_more_happens(world: bytes, size_bytes: int) -> bytes:
            for request in (PauseVm(VmId(1)), ResumeVm(VmId(1))):
                assert lab.ask(request).accepted
                lab.run_to(lab.now_ns / NANOSECONDS + 1)
            return decompress_state(world, size_bytes)

        monkeypatch.setattr(verification, "decompress_state", read_while_more_happens)
        repeated = []
        for turn in range(4):
            lab.ask(LiveMigrate(VmId(0), NodeId(turn % 2)))
            found = verify(path)
            assert (found.agrees, found.difference) == (True, None)
            repeated.append(found.branches[0].commands)
    assert repeated == sorted(set(repeated)), "each time, more had happened"
