"""The old forms of records in saved states of format 1 are converted when a state is loaded."""

import contextlib
import sqlite3
from collections.abc import Callable
from pathlib import Path
from typing import Any

import msgspec
import numpy as np
import pytest

from hvgui import Lab
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.past_readings import Readings
from hvgui.cluster.records.sources import Input, Source
from hvgui.cluster.records.tasks import TaskState
from hvgui.cluster.records.vm_settings import FileUse
from hvgui.cluster.records.vms import UnreadMemory
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.knowledge.gaps import open_gaps
from hvgui.cluster.rules.storage.vm_folders import folder_for
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import GIB, NANOSECONDS
from hvgui.engine import run
from hvgui.engine.cluster_service.retries import FailoverExpires
from hvgui.engine.new_world import new_world
from hvgui.engine.procedures.vms.import_and_clone import ImportProcedure
from hvgui.engine.saving import saved_world
from hvgui.engine.state.world import Recorder, World
from hvgui.engine.storage.transfers import FileWriting
from hvgui.lab.file.reading import read_lab
from hvgui.requests.vms.correct_size_and_writes import ConfirmTable
from hvgui.requests.vms.settings import SetNotes
from tests.harness.engine.driven_lab import driven
from tests.harness.inventories.read_in_full import full_inventory, imported, vm_in

LABS = Path(__file__).resolve().parents[2] / "data" / "labs"
Plain = dict[str, Any]
FIRST = VmId(0)


def converted(world: World, make_old: Callable[[Plain], object]) -> World:
    """Return a world that was saved in format 1, in the form that `make_old` gives it."""
    state = msgspec.msgpack.decode(saved_world.snapshot(world)) | {"format": 1}
    state["cluster"]["gaps"]["is_by_object"] = True
    make_old(state)
    return restored(msgspec.msgpack.encode(state))


def restored(data: bytes) -> World:
    """Load a state. Saving and loading it again must convert nothing a second time."""
    world = saved_world.restore(data)
    once = saved_world.snapshot(world)
    assert saved_world.snapshot(saved_world.restore(once)) == once
    return world


def stored(name: str) -> World:
    return restored(read_lab(LABS / f"{name}.hvlab").world)


def first_vm(state: Plain) -> Plain:
    return state["cluster"]["vms"][0]


@pytest.mark.slow(but=["0.8/1-drives-folders-and-move-types"])
@pytest.mark.parametrize(
    "name", ["0.8/1-drives-folders-and-move-types", "0.10/1-desktop-in-two-merges", "0.11/3-host-with-unopened-files"]
)
def test_file_that_waited_for_a_timer_gets_a_flow_for_its_rest(name: str) -> None:
    old = msgspec.msgpack.decode(read_lab(LABS / f"{name}.hvlab").world)["procedures"]
    timed = [one["task"] for one in old if one["type"] in ("add-disks", "import-vm") and one.get("flow") is None]
    world, told = stored(name), Recorder()
    assert timed
    for task in timed:
        writing = world.procedures[task]
        assert isinstance(writing, FileWriting)
        assert writing.flow is not None
        assert 0 < writing.left_bytes(world) < sum(map(writing.bytes_of, writing.files))
    run.advance_to(world, world.now_ns + 7_200 * NANOSECONDS, told)
    assert {task.id: task.state for task in told.tasks if task.id in timed} == dict.fromkeys(timed, TaskState.SUCCEEDED)


def test_clone_counts_its_bytes_once_and_knows_what_it_reads() -> None:
    name = "0.7/1-odx-refs-and-entered-times"
    procedures = msgspec.msgpack.decode(read_lab(LABS / f"{name}.hvlab").world)["procedures"]
    old = next(procedure for procedure in procedures if procedure.get("reads_too"))
    clone = stored(name).procedures[old["task"]]
    assert isinstance(clone, ImportProcedure)
    assert clone.gain == old["gain"] / 2
    assert [original.slot for original in clone.read_from] == [file.slot for file in clone.files]


def test_warnings_of_a_reading_become_gaps_and_what_it_never_stored_is_unread() -> None:
    cluster = stored("0.4/1-readings-and-health").cluster
    assert Topic.QUORUM in {gap.topic for gap in cluster.gaps.gaps}
    for topic in (Topic.VIRTUAL_TPMS, Topic.DISK_CHAINS, Topic.VM_FOLDERS):
        assert source_of(cluster, topic, cluster.vms[FIRST]) is Source.NOT_ASKED


def test_sentences_in_notes_become_gaps(record: ClusterRecord) -> None:
    notes = "The imported table doesn't specify this VM's memory. A question about the imported table is open. Ask Anna"
    world = converted(new_world(record), lambda state: first_vm(state).update(notes=notes))
    vm = world.cluster.vms[FIRST]
    assert (vm.notes, vm.unread_memory) == ("Ask Anna", UnreadMemory.TABLE)
    assert {gap.topic for gap in open_gaps(world.cluster)} == {Topic.VM_MEMORY, Topic.TABLE_QUESTION}
    assert run.apply(world, ConfirmTable(), Recorder()).accepted
    assert {gap.topic for gap in open_gaps(world.cluster)} == {Topic.VM_MEMORY}


def test_list_of_checks_becomes_gaps_and_an_assumed_disk_gets_its_mark(tmp_path: Path) -> None:
    inventory = full_inventory()
    del vm_in(inventory, "WEB")["HardDrives"][0]["Size"]
    vm_in(inventory, "BIG")["HardDrives"][0]["Size"] = 60 * GIB

    def as_in_0_7(state: Plain) -> None:
        for vm in state["cluster"]["vms"]:
            vm["disks"][0].pop("is_size_assumed", None)
        failed = {"topic": "node condition", "cause": "failed", "nodes": [1]}
        state["cluster"]["gaps"] = {"gaps": [failed], "checks": ["firmware"], "is_recorded": True}

    cluster = converted(imported(inventory, tmp_path).world, as_in_0_7).cluster
    big, web, *_ = cluster.vms.values()
    assert [source_of(cluster, Input.DISK_SIZES, vm.disks[0]) for vm in (big, web)] == [Source.READ, Source.ASSUMED]
    oak, elm, _ = cluster.nodes.values()
    assert [source_of(cluster, Topic.CLOCKS, node) for node in (oak, elm)] == [Source.NOT_ASKED, Source.FAILED]
    assert source_of(cluster, Topic.FIRMWARE, elm) is Source.READ
    assert source_of(cluster, Topic.NODE_DRIVES, elm) is Source.NOT_ASKED


@pytest.mark.parametrize(
    ("name", "source"),
    [
        ("0.13/1-base-images-and-maintenance", Source.NOT_ASKED),
        ("0.14/1-places-and-partial-moves", Source.READ),
        ("0.13/3-three-import-types", Source.ENTERED),
        ("0.9/2-host-tried-as-a-cluster", Source.READ),
    ],
)
def test_places_of_configurations_are_unread_if_the_import_did_not_store_them(name: str, source: Source) -> None:
    cluster = stored(name).cluster
    assert source_of(cluster, Topic.VM_FOLDERS, cluster.vms[FIRST]) is source


def test_places_stay_unread_in_a_lab_that_a_later_version_has_continued() -> None:
    state = msgspec.msgpack.decode(read_lab(LABS / "0.13" / "1-base-images-and-maintenance.hvlab").world)
    later = msgspec.msgpack.decode(read_lab(LABS / "0.14" / "2-restarts-and-resets.hvlab").world)
    (new_field,) = later.keys() - state.keys()
    cluster = restored(msgspec.msgpack.encode(state | {new_field: later[new_field]})).cluster
    assert source_of(cluster, Topic.VM_FOLDERS, cluster.vms[FIRST]) is Source.NOT_ASKED


def test_local_file_becomes_the_record_of_its_folder(record: ClusterRecord) -> None:
    local = {"use": FileUse.CONFIGURATION.value, "path": "D:\\VMs", "node": 0}
    cluster = converted(new_world(record), lambda state: first_vm(state).update(local_files=[local])).cluster
    folder = folder_for(cluster.vms[FIRST], FileUse.CONFIGURATION)
    assert folder is not None
    assert (folder.path, folder.local_node) == ("D:\\VMs", NodeId(0))


def test_error_code_is_taken_from_the_text(record: ClusterRecord) -> None:
    faults = [{"kind": kind, "vm": 0, "state": "It failed (0x80070020)."} for kind in ("merge failed", "role")]
    cluster = converted(new_world(record), lambda state: state["cluster"]["gaps"].update(faults=faults)).cluster
    assert [fault.amount for fault in cluster.gaps.faults] == [0x80070020, 0]


def test_saved_vm_without_a_size_has_saved_its_startup_memory(record: ClusterRecord) -> None:
    world = converted(new_world(record), lambda state: first_vm(state).update(state="saved", assigned_bytes=0))
    vm = world.cluster.vms[FIRST]
    assert vm.saved_bytes == vm.memory.settings.startup_bytes


def test_running_guest_has_seen_its_startup_memory(record: ClusterRecord) -> None:
    before = new_world(record)
    world = converted(before, lambda state: state.update(memory_visible=bytes(len(state["memory_visible"]))))
    assert np.array_equal(world.memory.visible, before.memory.visible)
    assert world.memory.visible.any()


def test_failover_without_a_timer_gets_one(record: ClusterRecord) -> None:
    world = converted(new_world(record), lambda state: first_vm(state).update(failed_over_ns=[0]))
    assert [entry.vm for *_, entry in world.agenda.heap if isinstance(entry, FailoverExpires)] == [FIRST]


def test_missed_heartbeats_are_put_into_the_record_of_their_node(record: ClusterRecord) -> None:
    world = converted(new_world(record), lambda state: state.update(missing={1: 0}))
    assert [node.silent_since_ns for node in world.cluster.nodes.values()] == [None, 0]


def test_import_without_a_reading_gets_it_from_its_first_state_at_every_moment(tmp_path: Path) -> None:
    record = imported(full_inventory(), tmp_path).world.cluster.record()
    path = tmp_path / "old.hvlab"
    with driven(path, msgspec.structs.replace(record, readings=Readings())) as lab:
        assert lab.ask(SetNotes(FIRST, "Ask Anna")).accepted
    with contextlib.closing(sqlite3.connect(path, isolation_level=None)) as connection:
        connection.execute("UPDATE lab SET value = '3' WHERE key = 'engine'")
    found = [Lab.open(path).world.cluster.readings]
    with driven(path) as lab:
        found.append(lab.record().readings)
        assert lab.answer(lab.session.undo()).accepted
        found.append(lab.record().readings)
    assert [(readings.own is not None, readings.as_read.is_first_state) for readings in found] == [(True, True)] * 3
