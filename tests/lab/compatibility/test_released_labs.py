"""Labs from released versions open completely, show their saved history, and can be continued."""

import json
import shutil
from collections import Counter
from pathlib import Path
from typing import Any

import msgspec
import pytest

from hvgui.cli import main
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.engine.saving import loading, saved_world
from hvgui.lab.batch.runbook import runbook_of
from hvgui.lab.batch.verification import verify
from hvgui.lab.file import schema
from hvgui.lab.file.branches import PathMoment
from hvgui.lab.file.connection import connect_read_only
from hvgui.lab.file.reading import open_for_reading, read_lab, restore_point_at
from hvgui.lab.file.schema import VERSION, check_header, decompress_state, table_names
from hvgui.lab.file.upgrade import upgrade_file
from hvgui.lab.messages.errors import DamagedLabError, NewerLabError
from hvgui.lab.running.session import Session
from hvgui.requests.catalogue import AnyRequest
from hvgui.requests.vms.lifecycle import PauseVm, SaveVm
from tests.harness.engine.driven_lab import driven, opened

LABS = Path(__file__).resolve().parents[2] / "data" / "labs"
FACTS: dict[str, dict[str, Any]] = json.loads((LABS / "facts.json").read_text(encoding="utf-8"))["labs"]
SMALLEST = "1-r2-article.hvlab"
PATIENCE_SECONDS = 60.0


@pytest.fixture(params=sorted(FACTS))
def name(request: pytest.FixtureRequest) -> str:
    """Each lab in turn."""
    return str(request.param)


def copy_of(name: str, folder: Path) -> Path:
    return Path(shutil.copyfile(LABS / name, folder / name))


def of_cluster(record: ClusterRecord) -> dict[str, Any]:
    """Return the recorded facts that don't depend on the VMs' states."""
    return {
        "cluster": record.name,
        "domain": record.domain,
        "profile": record.profile.name,
        "vms": len(record.vms),
        "vcpus": sum(vm.vcpus for vm in record.vms),
        "startup_memory_bytes": sum(vm.memory.settings.startup_bytes for vm in record.vms),
        "disks": sum(len(vm.disks) for vm in record.vms),
        "volumes": len(record.volumes),
        "luns": len(record.luns),
        "networks": [network.name for network in record.networks],
    }


def of_states(record: ClusterRecord) -> dict[str, Any]:
    """Return the recorded facts about the current state."""
    vms = [[vm.name, vm.owner, vm.state.value] for vm in record.vms]
    return {
        "nodes": {node.name: node.state.value for node in record.nodes},
        "vm_states": dict(Counter(vm.state.value for vm in record.vms)),
        "snapshots": sum(len(vm.snapshots) for vm in record.vms),
        "tasks_under_way": len(record.tasks),
        "first_vms": vms[:6],
        "last_vms": vms[-3:],
    }


@pytest.mark.slow
def test_released_lab_opens_completely_and_leaves_a_backup(name: str, tmp_path: Path) -> None:
    facts, path = FACTS[name], copy_of(name, tmp_path)
    kept = read_lab(path)
    session = Session.open(path)
    opening = session.opening()
    session.close()
    assert (session.name, opening.time_ns, session.is_read_only) == (facts["name"], facts["lab_time_ns"], False)
    found = of_cluster(opening.record)
    assert found == {key: facts[key] for key in found}
    if kept.is_exact:  # else this engine has had to go the last stretch by itself
        stands = of_states(opening.record)
        assert stands == {key: facts[key] for key in stands}
    assert "This lab was last used with another version of hvgui" in session.notice
    backup = tmp_path / f"{name}.before-v4"
    assert sorted(tmp_path.iterdir()) == [path, backup]
    assert (check_header(path), check_header(backup)) == (VERSION, 3)
    assert rows_of(backup) == rows_of(LABS / name)


def rows_of(path: Path) -> dict[str, list[Any]]:
    with connect_read_only(path) as connection:
        columns = dict.fromkeys(table_names(3), "*")
        columns["event"] = "branch, serial, time_ns, level, code, message, vm, node, task"
        queries = {table: f"SELECT {names} FROM {table}" for table, names in columns.items()}  # noqa: S608
        return {table: connection.execute(query).fetchall() for table, query in queries.items()}


@pytest.mark.slow
@pytest.mark.parametrize("name", sorted(one.name for one in (LABS / "0.2").glob("*.hvlab")))
def test_converted_0_2_lab_keeps_every_row_and_continues(name: str, tmp_path: Path) -> None:
    path = Path(shutil.copyfile(LABS / "0.2" / name, tmp_path / name))
    before = rows_of(path)
    backup = upgrade_file(path)
    assert backup is not None
    assert rows_of(path) == rows_of(backup) == before
    session = Session.open(path)
    session.start()
    running = next(vm for vm in session.opening().record.vms if vm.state is VmState.RUNNING and vm.task is None)
    assert session.submit(PauseVm(running.id)).result(PATIENCE_SECONDS).accepted
    session.close(PATIENCE_SECONDS)
    assert verify(path).agrees


def test_older_hvgui_reports_a_converted_lab_as_newer(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    path = copy_of(SMALLEST, tmp_path)
    Session.open(path).close()
    monkeypatch.setattr(schema, "VERSION", 3)
    with pytest.raises(NewerLabError, match="newer version of hvgui"):
        read_lab(path)


def test_recovery_keeps_vm_metrics_of_a_released_lab(tmp_path: Path) -> None:
    path = Path(shutil.copyfile(LABS / "0.2" / "3-2025-storage.hvlab", tmp_path / "old.hvlab"))
    report = Session.salvage(path, tmp_path / "saved.hvlab")
    assert rows_of(report.to)["vm_sample"] == rows_of(path)["vm_sample"] != []


@pytest.mark.slow
def test_every_branch_command_event_and_state_can_be_read(name: str) -> None:
    facts = FACTS[name]
    with open_for_reading(LABS / name) as connection:
        branches = connection.execute("SELECT number, name, start_ns, reached_ns, undone FROM branch ORDER BY number")
        assert [list(row) for row in branches] == facts["branches"]
        last = connection.execute("SELECT size_bytes, world FROM checkpoint ORDER BY time_ns DESC").fetchone()
        assert saved_world.restore(decompress_state(last[1], last[0])).cluster.name == facts["cluster"]
    found = verify(LABS / name)
    assert (found.agrees, found.difference, found.other_engine) == (True, None, True)
    read = [
        sum(getattr(branch, counted) for branch in found.branches)
        for counted in ("older_commands", "older_events", "older_checkpoints")
    ]
    assert read == [facts[counted] for counted in ("commands", "events", "checkpoints")]


def test_verify_does_not_confirm_what_it_could_not_replay(capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["verify", str(LABS / SMALLEST)]) == 0
    said = capsys.readouterr().out.splitlines()
    assert said[0] == "main: 7 commands, 4 states and 23 events of another version of hvgui can be read."
    assert said[-1] == "Everything in the lab can be read."
    assert not any("agree" in line for line in said)


@pytest.mark.slow
@pytest.mark.parametrize("name", [SMALLEST, "3-2008r2sp1.hvlab"])
def test_released_lab_shows_its_past_and_continues(name: str, tmp_path: Path) -> None:
    path = copy_of(name, tmp_path)
    session = Session.open(path)
    session.start()
    present_ns = session.opening().time_ns
    session.look_at(present_ns - 1).result(PATIENCE_SECONDS)
    opening = next(frame.opening for frame in reversed(session.drain()) if frame.opening is not None)
    assert opening.time_ns == present_ns - 1
    session.return_to_present().result(PATIENCE_SECONDS)
    running = next(vm for vm in session.opening().record.vms if vm.state is VmState.RUNNING and vm.task is None)
    assert session.submit(PauseVm(running.id)).result(PATIENCE_SECONDS).accepted
    assert session.undo().result(PATIENCE_SECONDS).accepted, "what this version has done is undone as ever"
    assert session.redo().result(PATIENCE_SECONDS).accepted
    session.close()
    again = Session.open(path)
    again.close()
    assert again.notice == ""
    assert Cluster(again.opening().record).vms[running.id].state is VmState.PAUSED
    found = verify(path)
    assert (found.agrees, found.difference) == (True, None)
    assert sum(branch.commands for branch in found.branches) >= 1


@pytest.mark.slow
def test_old_undone_command_is_replayed_from_an_old_state(tmp_path: Path) -> None:
    """Undoing the last command moves it to a branch that starts at a state saved by this version."""
    name = "3-2008r2sp1.hvlab"
    session = Session.open(copy_of(name, tmp_path))
    session.start()
    present_ns = session.opening().time_ns
    running = next(vm for vm in session.opening().record.vms if vm.state is VmState.RUNNING and vm.task is None)
    assert session.submit(PauseVm(running.id)).result(PATIENCE_SECONDS).accepted
    session.look_at(present_ns + 3 * NANOSECONDS, branch=2).result(PATIENCE_SECONDS)
    opening = next(frame.opening for frame in reversed(session.drain()) if frame.opening is not None)
    session.close()
    assert opening.time_ns == present_ns + 3 * NANOSECONDS
    with open_for_reading(tmp_path / name) as connection:
        kept = restore_point_at(connection, PathMoment(2, 24, opening.time_ns))
    assert (kept.is_older, kept.checkpoint_ns, len(kept.commands)) == (True, 0, 24)


@pytest.mark.slow
def test_finished_tasks_are_reconstructed_from_events(tmp_path: Path) -> None:
    lab = opened(copy_of(SMALLEST, tmp_path))
    session = lab.session
    first = [(one.task.id, one.task.kind.value, one.task.state.value) for one in session.opening().ended]
    assert first == [
        (0, "live-migrate", "succeeded"),
        (1, "take-snapshot", "succeeded"),
        (2, "quick-migrate", "succeeded"),
        (3, "live-migrate", "succeeded"),
    ]
    migration = session.opening().ended[0].task
    assert migration.message == "Live migration of FS01 to NODE2 succeeded in 21 s: 2 passes, blackout 173 ms"
    assert (migration.started_ns, migration.ended_ns) == (36_130_960_800, 57_289_134_272)
    running = next(vm for vm in session.opening().record.vms if vm.state is VmState.RUNNING)
    saved = lab.complete(SaveVm(running.id))
    assert lab.answer(session.undo()).accepted
    assert lab.answer(session.redo()).accepted
    session.close()
    ended = [one.task for one in lab.shown.ended]
    assert [task.id for task in ended] == [0, 1, 2, 3, 4], "the old ones, and the one that is remembered"
    assert ended[-1] == saved


@pytest.mark.slow
def test_requests_of_every_kind_are_still_understood() -> None:
    rows = msgspec.msgpack.decode((LABS / "requests.msgpack").read_bytes(), type=list[bytes])
    kinds = set()
    for row in rows:
        request = msgspec.msgpack.decode(row, type=AnyRequest)
        kinds.add(request.__struct_config__.tag)
        again = msgspec.msgpack.decode(msgspec.msgpack.encode(request), type=AnyRequest)
        assert again == request
    assert len(kinds) == 100


# The next format of checkpoints


def mark_vms(plain: loading.Plain) -> None:
    """A mock format change: in the next format, every VM has an extra tag."""
    for vm in plain["cluster"]["vms"]:
        vm["tags"] = [*vm.get("tags", ()), "of before"]


@pytest.mark.slow
def test_current_lab_opens_after_a_format_upgrade(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(loading, "FORMAT", loading.FORMAT + 1)
    path = copy_of(SMALLEST, tmp_path)
    with pytest.raises(DamagedLabError, match=r"format \d doesn't exist"):
        Session.open(path)
    monkeypatch.setitem(loading.STEPS, loading.FORMAT - 1, mark_vms)
    for _ in range(2):  # the second time, the present is of the new format
        session = Session.open(path)
        session.start()
        record = session.opening().record
        assert {vm.tags[-1:] for vm in record.vms} == {("of before",)}
        assert all(vm.tags.count("of before") == 1 for vm in record.vms)
        running = next(vm for vm in record.vms if vm.state is VmState.RUNNING)
        assert session.submit(PauseVm(running.id)).result(PATIENCE_SECONDS).accepted
        session.close()
    found = verify(path)
    assert (found.agrees, found.difference) == (True, None)


def test_field_without_a_default_is_added_by_its_migration_step(monkeypatch: pytest.MonkeyPatch) -> None:
    class Tomorrow(saved_world._WorldRecord, frozen=True, kw_only=True):
        weather: str

    today = read_lab(LABS / SMALLEST).world
    monkeypatch.setattr(saved_world, "_WorldRecord", Tomorrow)
    with pytest.raises(ValueError, match="weather"):
        saved_world.restore(today)
    monkeypatch.setattr(loading, "FORMAT", loading.FORMAT + 2)
    monkeypatch.setitem(loading.STEPS, loading.FORMAT - 2, lambda plain: plain.update(sky="clear"))
    monkeypatch.setitem(loading.STEPS, loading.FORMAT - 1, lambda plain: plain.update(weather=plain.pop("sky")))
    assert len(saved_world.restore(today).cluster.vms) == 4
    assert getattr(saved_world.record_of(today), "weather", "") == "clear"


def test_newer_and_corrupt_checkpoints_give_clear_errors() -> None:
    plain = msgspec.msgpack.decode(read_lab(LABS / SMALLEST).world)
    with pytest.raises(ValueError, match="supports formats up to 2"):
        saved_world.restore(msgspec.msgpack.encode(plain | {"format": 3}))
    with pytest.raises(ValueError, match="it doesn't match format 1"):
        saved_world.restore(msgspec.msgpack.encode(plain | {"cluster": 7}))


@pytest.mark.slow
@pytest.mark.parametrize(("name", "other"), [(SMALLEST, 3), ("2-2008r2.hvlab", 1), ("0.2/4-2022-upgrade.hvlab", 2)])
def test_undo_and_switching_back_work_on_another_old_branch(name: str, other: int, tmp_path: Path) -> None:
    path = Path(shutil.copyfile(LABS / name, tmp_path / "old.hvlab"))
    lived = read_lab(path).branch
    assert lived != other
    with driven(path) as lab:
        assert lab.answer(lab.session.switch_to(other)).accepted
        lab.step()
        assert any(lab.ask(PauseVm(vm.id)).accepted for vm in lab.shown.record.vms)
        assert lab.answer(lab.session.undo()).problems == ()
        assert lab.answer(lab.session.switch_to(lived)).accepted
    assert verify(path).difference is None


@pytest.mark.slow
def test_runbook_has_both_old_and_new_steps(tmp_path: Path) -> None:
    path = Path(shutil.copyfile(LABS / "0.2" / "2-2025-isolated.hvlab", tmp_path / "old.hvlab"))
    old = runbook_of(path)
    assert len(old.steps) == 9
    assert "rehearsed again" in old.left_out[0]
    session = Session.open(path)
    session.start()
    running = next(vm for vm in session.opening().record.vms if vm.state is VmState.RUNNING and vm.task is None)
    assert session.submit(PauseVm(running.id)).result(PATIENCE_SECONDS).accepted
    session.close()
    assert [step.title for step in runbook_of(path).steps] == [
        *(step.title for step in old.steps),
        f"Pause {running.name}",
    ]
