"""Every request that writes treats a share and a node's drive like a volume: with room, without, and unread."""

import inspect
import re
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
from msgspec.structs import replace

from hvgui import Lab
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import Controller, DiskKind
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.storage.node_drives import SYSTEM_DRIVE_RESERVE_BYTES
from hvgui.cluster.rules.storage.volume_space import StoragePlace, put_used_bytes
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import GIB
from hvgui.engine import run
from hvgui.engine.metrics import migration_progress
from hvgui.engine.state.world import Recorder
from hvgui.lab.forecasts.answers.finding_remarks import caveats_of
from hvgui.lab.forecasts.forecast import forecast
from hvgui.requests.catalogue import REQUEST_TYPES
from hvgui.requests.checks.disks.disk_plan import NewDisk
from hvgui.requests.checks.storage.volume_choice import FILLS_VOLUME, volume_option
from hvgui.requests.conditions.checked import check_conditions
from hvgui.requests.core.problems import Problem, blockers
from hvgui.requests.core.request import Request
from hvgui.requests.migration.storage_migration import MoveStorage
from hvgui.requests.storage.disks import AddDisks
from hvgui.requests.storage.expand_disk import ExpandDisk
from hvgui.requests.vms.create_and_delete import NewVm
from hvgui.requests.vms.import_and_clone import CloneVm, ImportVm, cloned
from hvgui.requests.vms.lifecycle import SaveVm, StartVm
from hvgui.requests.vms.snapshots import (
    ApplySnapshot,
    DeleteSnapshot,
    TakeSnapshot,
    can_fill_warnings,
    max_checkpoint_bytes,
)
from tests.harness.clusters.small_cluster import small_record, small_vm
from tests.harness.engine.engine_world import without_metrics
from tests.harness.inventories.measured_inventories import guid
from tests.harness.inventories.places_with_space import FOLDERS, NAMES, free_in, inventory_with, lab_from, place_of_app

APP, OTHER, NODE = VmId(0), VmId(1), NodeId(0)
ROOMY_BYTES = 800 * GIB
_SPACE_CODES = (
    "no-room",
    "merge-needs-room",
    "little-room",
    "fills-volume",
    "can-fill",
    "not-read",
    "volume-full",
)


def _where(lab: Lab, place: str) -> dict[str, Any]:
    volume = place_of_app(lab).volume
    return {"folder": FOLDERS[place]} if volume is None else {"volume": volume}


def _add_disk(lab: Lab, _place: str) -> Request:
    home = place_of_app(lab)
    return AddDisks(APP, (NewDisk(DiskKind.FIXED, "new", 50 * GIB, home.volume, local_node=home.local_node),))


def _move(lab: Lab, place: str) -> Request:
    return MoveStorage(OTHER, to=NODE if place_of_app(lab).is_local else None, **_where(lab, place))


def _copy(lab: Lab, _place: str) -> CloneVm:
    lab.turn_off("APP")
    return CloneVm(APP, "COPY", guid(9), to=NODE, generalised=True)


def _import(lab: Lab, place: str) -> Request:
    return ImportVm(cloned(lab.world.cluster, _copy(lab, place)))


def _start(lab: Lab, _place: str) -> Request:
    lab.turn_off("APP")
    return StartVm(APP)


def _apply(lab: Lab, _place: str) -> Request:
    lab.take_snapshot("APP", "Before")
    lab.run_until_idle()
    return ApplySnapshot(APP, lab.world.cluster.vms[APP].current_snapshot, takes_first=True)


def _merge(lab: Lab, place: str) -> Request:
    _apply(lab, place)
    cluster = lab.world.cluster
    app = cluster.vms[APP]
    cluster.put(replace(app, disks=(replace(app.disks[0], file_bytes=6 * GIB), *app.disks[1:])))
    return DeleteSnapshot(APP, app.current_snapshot)


WRITES: dict[str, Callable[[Lab, str], Request]] = {
    "add-disks": _add_disk,
    "expand-disk": lambda _lab, _place: ExpandDisk(APP, (Controller.SCSI, 0, 1), 150 * GIB),
    "new-vm": lambda lab, place: NewVm("NEW", guid(9), NODE, size_bytes=50 * GIB, is_fixed=True, **_where(lab, place)),
    "clone-vm": _copy,
    "import-vm": _import,
    "move-storage": _move,
    "take-snapshot": lambda _lab, _place: TakeSnapshot(APP),
    "apply-snapshot": _apply,
    "delete-snapshot": _merge,
    "save": lambda _lab, _place: SaveVm(APP),
    "start": _start,
}
_THROUGH_THE_SAME_CHECK = {"merge-snapshots", "quick-migrate"}
_NEVER_REFUSED = {"write-in-guest"}
"""A guest can't see the space of its file. See `test_guest_write.py` for what a full volume does."""


def _needed_gib(kind: str) -> int:
    if kind.endswith("snapshot") or kind in ("save", "start"):
        return 8
    return {"clone-vm": 120, "import-vm": 120, "move-storage": 128}.get(kind, 50)


def _prepared(kind: str, place: str, free_bytes: int | None, folder: Path) -> tuple[Lab, Request]:
    """Return a lab with this much free space, and a request that writes between 2 GB and 130 GB there."""
    action = "ShutDown" if kind == "save" else "Save"
    lab = lab_from(inventory_with(place, free_bytes and ROOMY_BYTES, AutomaticStopAction=action), folder)
    request = WRITES[kind](lab, place)
    if free_bytes is not None:
        home = place_of_app(lab)
        put_used_bytes(lab.world.cluster, home, free_in(lab, home) - free_bytes)
    return lab, request


def _about_space(request: Request, cluster: Cluster, place: str) -> list[Problem]:
    problems = request.check(cluster)
    return [problem for problem in problems if problem.code in _SPACE_CODES and NAMES[place] in problem.message]


@pytest.mark.checklist
def test_every_request_that_writes_has_a_case() -> None:
    writes = re.compile(r"\b(writing|writing_in|writing_disks|saving)\(")
    kinds = {tag for tag, kind in REQUEST_TYPES.items() if writes.search(inspect.getsource(kind.effects))}
    assert len(kinds) > 8
    assert kinds <= WRITES.keys() | _THROUGH_THE_SAME_CHECK | _NEVER_REFUSED, (
        "The request writes files: add a case to WRITES in this file, or list it in _THROUGH_THE_SAME_CHECK."
    )


@pytest.mark.slow(but=["add-disks-drive", "add-disks-share"])
@pytest.mark.parametrize("place", FOLDERS)
@pytest.mark.parametrize("kind", WRITES)
def test_request_needs_room_and_doubts_unread_space(kind: str, place: str, tmp_path: Path) -> None:
    lab, request = _prepared(kind, place, ROOMY_BYTES, tmp_path)
    assert not blockers(request.check(lab.world.cluster))
    assert _about_space(request, lab.world.cluster, place) == []

    lab, request = _prepared(kind, place, GIB, tmp_path)
    codes = [problem.code for problem in _about_space(request, lab.world.cluster, place)]
    assert codes == ["merge-needs-room" if kind == "delete-snapshot" else "no-room"]

    lab, request = _prepared(kind, place, None, tmp_path)
    assert not blockers(request.check(lab.world.cluster))
    assert {problem.code for problem in _about_space(request, lab.world.cluster, place)} == {"not-read"}


@pytest.mark.slow
@pytest.mark.parametrize("kind", WRITES)
def test_request_takes_as_much_of_any_place_as_of_a_volume(kind: str, tmp_path: Path) -> None:
    taken_bytes = {}
    for place in FOLDERS:
        lab, request = _prepared(kind, place, ROOMY_BYTES, tmp_path)
        home = place_of_app(lab)
        assert run.apply(lab.world, request, Recorder()).accepted
        without_metrics(lab).run_until_idle()
        taken_bytes[place] = ROOMY_BYTES - free_in(lab, home)
    assert taken_bytes["volume"]
    assert taken_bytes == dict.fromkeys(FOLDERS, taken_bytes["volume"])


@pytest.mark.slow(but=["take-snapshot"])
@pytest.mark.parametrize("kind", WRITES)
def test_write_has_to_leave_the_reserve_of_a_system_drive(kind: str, tmp_path: Path) -> None:
    free_bytes = (_needed_gib(kind) + 1) * GIB
    lab, request = _prepared(kind, "drive", free_bytes, tmp_path)
    assert not blockers(request.check(lab.world.cluster))
    lab, request = _prepared(kind, "system drive", free_bytes, tmp_path)
    problems = request.check(lab.world.cluster)
    assert any("system drive has to keep 10 GB free" in problem.message for problem in problems)
    # Hyper-V starts VMs and merges files without asking.
    assert bool(blockers(problems)) == (kind not in ("start", "delete-snapshot"))
    lab, request = _prepared(kind, "system drive", free_bytes + SYSTEM_DRIVE_RESERVE_BYTES, tmp_path)
    assert not blockers(request.check(lab.world.cluster))


@pytest.mark.slow(but=["start"])
@pytest.mark.parametrize("kind", WRITES)
def test_reserve_of_a_desktop_only_warns_down_to_2_gb(kind: str, tmp_path: Path) -> None:
    def problems_with(left_gib: int) -> tuple[Problem, ...]:
        lab, request = _prepared(kind, "system drive", (_needed_gib(kind) + left_gib) * GIB, tmp_path)
        cluster = lab.world.cluster
        cluster.put(replace(cluster.profile, desktop_build=26100))
        return request.check(cluster)

    problems = problems_with(3)
    assert not blockers(problems)
    assert any("should keep 10 GB free" in problem.message for problem in problems)
    assert all(problem.code != FILLS_VOLUME for problem in problems)
    assert any("has to keep 2 GB free" in problem.message for problem in problems_with(-1 if "delete" in kind else 1))
    assert not any("should keep" in problem.message for problem in problems_with(20))


@pytest.mark.slow(but=["drive"])
@pytest.mark.parametrize("place", FOLDERS)
def test_copy_warns_if_its_export_does_not_fit_beside_it(place: str, tmp_path: Path) -> None:
    lab, request = _prepared("clone-vm", place, 200 * GIB, tmp_path)
    problems = request.check(lab.world.cluster)
    assert not blockers(problems)
    (message,) = (problem.message for problem in problems if problem.code == "no-room-meanwhile")
    assert f"needs 240 GB on {NAMES[place]}" in message
    assert message.endswith("The script will stop before it copies.")


def test_copy_by_hand_promises_nothing_of_a_script(tmp_path: Path) -> None:
    cluster = lab_from(inventory_with("drive", ROOMY_BYTES), tmp_path).world.cluster
    request = CloneVm(APP, "COPY", guid(9), to=NodeId(1))
    assert "In Hyper-V Manager" in request.statements(cluster)
    (message,) = (problem.message for problem in request.check(cluster) if problem.code == "folder-not-known")
    assert "script" not in message


def test_write_to_a_drive_has_a_speed_and_gets_on_steadily(tmp_path: Path) -> None:
    lab, request = _prepared("add-disks", "drive", ROOMY_BYTES, tmp_path)
    assert run.apply(lab.world, request, Recorder()).accepted
    for seconds in (10, 20):
        lab.run(seconds=10)
        (progress,) = migration_progress(lab.world)
        assert progress.link_bytes_per_second > 0
        assert progress.rest_bytes == pytest.approx(50 * GIB - seconds * progress.link_bytes_per_second)


def test_move_names_its_drive_or_node(tmp_path: Path) -> None:
    cluster = lab_from(inventory_with("drive", ROOMY_BYTES), tmp_path).world.cluster
    (refusal,) = MoveStorage(APP, to=NODE).refusals(cluster)
    assert refusal.message == "The files of APP are already on E: on N1."
    target = MoveStorage(APP, to=NodeId(1)).target_place(cluster)
    assert target.name_in_sentence(cluster) == "the local disk of N2"


def test_checkpoint_without_memory_warns_on_a_system_drive_below_its_reserve(tmp_path: Path) -> None:
    lab = lab_from(inventory_with("system drive", 5 * GIB, State="Off", MemoryAssigned=0), tmp_path)
    problems = TakeSnapshot(APP).check(lab.world.cluster)
    assert any("system drive has to keep 10 GB free" in problem.message for problem in problems)


def _state_of_space_condition(lab: Lab) -> str:
    cluster = lab.world.cluster
    request = _add_disk(lab, "")
    conditions = check_conditions(cluster, request, request.check(cluster))
    return next(checked.state.name for checked in conditions if checked.condition.key == "D5")


@pytest.mark.slow(but=["share", "drive"])
@pytest.mark.parametrize("place", FOLDERS)
def test_unread_space_has_no_figure_until_it_is_entered(place: str, tmp_path: Path) -> None:
    lab = lab_from(inventory_with(place, None), tmp_path)
    home = place_of_app(lab)
    assert not volume_option(lab.world.cluster, home, GIB).is_known
    assert _state_of_space_condition(lab) == "UNKNOWN"
    if home.is_local:
        lab.ask("correct-drive-space", node="N1", drive=home.drive, free="800 GB", size="1 TB")
    else:
        lab.ask("correct-volume-size", volume=NAMES[place], size="1 TB")
        assert _state_of_space_condition(lab) == "UNKNOWN", "its size doesn't say what is free"
        lab.ask("correct-volume-size", volume=NAMES[place], size="1 TB", free="800 GB")
    assert volume_option(lab.world.cluster, home, GIB).left_bytes == 799 * GIB
    assert _state_of_space_condition(lab) == "PASSED"


def test_drive_without_a_record_is_unread_only_in_an_imported_lab(tmp_path: Path) -> None:
    content = inventory_with("drive", None)
    del content["hosts"][0]["Drives"]
    lab = lab_from(content, tmp_path)
    warnings = [problem.message for problem in _add_disk(lab, "").check(lab.world.cluster)]
    assert "The free space of the local disk of N1 wasn't read, so it isn't known whether the disks fit." in warnings
    made_up = Lab.new(nodes=2, vms=1).world.cluster
    assert not volume_option(made_up, StoragePlace(local_node=NODE), GIB).is_unread


@pytest.mark.parametrize(
    ("values", "code"),
    [
        ({"drive": "\\\\files\\vms"}, "drive"),
        ({"drive": "C:\\ClusterStorage\\Volume1"}, "drive"),
        ({"drive": "E:\\a|b"}, "drive"),
        ({"free_bytes": 1_001 * GIB}, "free"),
        ({"free_bytes": -1}, "free"),
        ({"size_bytes": 5}, "size"),
        ({"node": 7}, "no-such-node"),
    ],
)
def test_impossible_space_of_a_drive_is_refused(values: dict[str, Any], code: str, tmp_path: Path) -> None:
    cluster = lab_from(inventory_with("drive", GIB), tmp_path).world.cluster
    request = REQUEST_TYPES["correct-drive-space"](**({"node": NODE, "drive": "e:", "free_bytes": 0} | values))
    assert [problem.code for problem in request.check(cluster)] == [code]


@pytest.mark.slow(but=["drive-True"])
@pytest.mark.parametrize("has_room", [False, True])
@pytest.mark.parametrize("place", FOLDERS)
def test_copy_whose_script_will_stop_is_red_and_still_accepted(place: str, has_room: bool, tmp_path: Path) -> None:
    """The copy needs 120 GB, and 240 GB together with its export."""
    lab, request = _prepared("clone-vm", place, (400 if has_room else 200) * GIB, tmp_path)
    result = forecast(lab.world, request, runs=1)
    assert result.result == "succeeded"
    assert (result.brief.rating is Rating.BAD, result.harm.rating is Rating.BAD) == (not has_room, not has_room)
    assert result.brief.sentence.startswith("The real cluster needs 240") is not has_room


def test_copy_that_only_lacks_room_by_an_estimate_is_not_red(tmp_path: Path) -> None:
    lab, request = _prepared("clone-vm", "volume", 200 * GIB, tmp_path)
    cluster = lab.world.cluster
    cluster.put(replace(cluster.volumes[place_of_app(lab).volume], is_use_estimated=True))
    (caveat,) = (caveat for caveat in caveats_of(request.check(cluster)) if caveat.code == "no-room-meanwhile")
    assert (caveat.rating, "The script may stop" in caveat.text) == (Rating.WARNING, True)


@pytest.mark.parametrize(
    ("spare_gib", "is_taken", "words"),
    [(-1, False, "can fill"), (1, False, "is nearly full"), (-1, True, "is nearly full")],
)
def test_checkpoint_can_only_fill_what_it_can_outgrow(spare_gib: int, is_taken: bool, words: str) -> None:
    """`spare_gib`: what is free beyond its disks and its memory. The memory of a taken one is already on the volume."""
    vm = small_vm()
    cluster = Cluster(small_record((vm,)))
    ((place, max_bytes),) = max_checkpoint_bytes(cluster, vm).items()
    free_bytes = max_bytes + spare_gib * GIB
    cluster.put(replace(cluster.volumes[place.volume], size_bytes=12 * free_bytes, used_bytes=11 * free_bytes))
    (problem,) = can_fill_warnings(cluster, vm, is_taken=is_taken)
    assert (problem.code, words in problem.message) == ("can-fill", True)
