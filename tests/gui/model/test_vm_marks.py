"""The marks of a VM agree with what it really did, second by second."""

from random import Random

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.values.ids import NodeId, VmId, VolumeId
from hvgui.cluster.values.units import GIB, NANOSECONDS, in_seconds
from hvgui.engine import run
from hvgui.gui.graphs.mark_bands import labeled_bands, merge_marks
from hvgui.gui.model.vm_marks import MarkKind, VmMark, VmMarkLog
from hvgui.requests.checks.disks.disk_plan import NewDisk
from hvgui.requests.core.request import Request
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm, QuickMigrate
from hvgui.requests.nodes.failures import CrashNode, PowerOnNode
from hvgui.requests.storage.disks import AddDisks
from hvgui.requests.vms.lifecycle import PauseVm, ResetVm, ResumeVm, SaveVm, ShutDownVm, StartVm, TurnOffVm
from hvgui.requests.vms.memory_restart import RestartWithMemory
from hvgui.requests.vms.restart import RestartVm
from tests.harness.engine.engine_world import NODE1, NODE2, Lab, guest, lab_record
from tests.harness.long_form import short_or_long

VM = VmId(0)


def _lab() -> Lab:
    lab = Lab(lab_record(guest(0, gigabytes=1), nodes=3, profile=PROFILES["2012 R2"]))
    lab.until(10)
    return lab


def _log(lab: Lab) -> VmMarkLog:
    return VmMarkLog(lab.sink.events, lab.sink.tasks)


def _marks(lab: Lab) -> list[VmMark]:
    return _log(lab).marks_of(lab.vm, lab.world.cluster.task_of(lab.vm), lab.world.now_ns)


def _after(*requests: Request) -> Lab:
    lab = _lab()
    for request in requests:
        lab.ask(request)
        lab.until_quiet()
    lab.until(lab.seconds + 5)
    return lab


def _restart(lab: Lab) -> RestartWithMemory:
    return RestartWithMemory(VM, replace(lab.vm.memory.settings, startup_bytes=2 * GIB))


@pytest.mark.parametrize(
    ("requests", "titles"),
    [
        ((ShutDownVm(VM), StartVm(VM)), ["Restart"]),
        ((RestartVm(VM),), ["Restart"]),
        ((ShutDownVm(VM),), ["Shutdown"]),
        ((SaveVm(VM), StartVm(VM), ResetVm(VM)), ["Saved", "Reset"]),
        ((LiveMigrate(VM, NODE2), QuickMigrate(VM, NODE1)), ["Live migration", "Quick migration"]),
        ((TurnOffVm(VM), MoveVm(VM, NODE2)), ["Turned off", "Moved"]),
        ((CrashNode(NODE1),), ["Failure"]),
        ((AddDisks(VM, (NewDisk(DiskKind.DYNAMIC, "new", GIB, volume=VolumeId(0)),)),), ["Disk added"]),
    ],
)
def test_each_thing_that_happened_has_one_mark(requests: tuple[Request, ...], titles: list[str]) -> None:
    assert [mark.title for mark in _marks(_after(*requests))] == titles


def test_reset_lasts_until_the_guest_has_booted() -> None:
    lab = _lab()
    lab.ask(ResetVm(VM))
    lab.until(20)
    assert [mark.text for mark in _marks(lab)] == ["Reset, still down"]
    lab.until(100)
    assert [mark.text for mark in _marks(lab)] == ["Reset, down for 45 s"]


def test_restart_lasts_from_the_shutdown_to_the_end_of_the_boot() -> None:
    """A shutdown takes 20 seconds, and a boot 45."""
    lab = _lab()
    lab.ask(_restart(lab))
    lab.until(20)
    assert [mark.text for mark in _marks(lab)] == ["Restart, still down"]
    lab.until_quiet()
    restart, change = _marks(lab)
    assert (restart.text, in_seconds(restart.began_ns)) == ("Restart, down for 1 min 05 s", 10.0)
    assert (change.text, in_seconds(change.began_ns)) == ("Memory changed", 30.0)


@pytest.mark.parametrize(
    ("requests", "has_booted"),
    [
        ((SaveVm(VM), StartVm(VM)), False),
        ((QuickMigrate(VM, NODE2), LiveMigrate(VM, NODE1), PauseVm(VM), ResumeVm(VM)), False),
        ((ResetVm(VM),), True),
        ((MoveVm(VM, NODE2),), True),
        ((CrashNode(NODE1),), True),
    ],
)
def test_uptime_only_begins_again_with_a_boot(requests: tuple[Request, ...], has_booted: bool) -> None:
    lab = _after(*requests)
    assert (_log(lab).latest_boot_ns(lab.vm, lab.world.now_ns) > 0) is has_booted
    assert (lab.vm.started_ns is not None) is has_booted
    restarted = _after(ResetVm(VM), *requests)
    assert (restarted.vm.started_ns > 10 * NANOSECONDS) is has_booted


def _random_request(lab: Lab, dice: Random) -> Request:
    node = NodeId(dice.randrange(3))
    choices = [kind(VM) for kind in (ShutDownVm, TurnOffVm, SaveVm, PauseVm, ResumeVm, ResetVm, StartVm, StartVm)]
    choices += [kind(VM, node) for kind in (LiveMigrate, QuickMigrate, MoveVm)]
    choices += [_restart(lab), PowerOnNode(node)]
    if len(lab.world.cluster.up_nodes) == 3:
        choices.append(CrashNode(node))
    return dice.choice(choices)


@pytest.mark.slow(but=["0", "1"])
@pytest.mark.parametrize("seed", range(short_or_long(20, 300)))
def test_bands_cover_exactly_the_seconds_in_which_the_vm_did_not_run(seed: int) -> None:
    dice = Random(seed)
    lab = _lab()
    ran = {}
    for second in range(10, 610, 2):
        lab.until(second)
        if dice.random() < 0.15:
            run.apply(lab.world, _random_request(lab, dice), lab.sink)
        lab.until(second + 1.37)
        ran[lab.world.now_ns] = lab.vm.is_running and not lab.vm.is_booting
    bands = [mark for mark in _marks(lab) if mark.is_time]
    wrong = [
        in_seconds(time_ns)
        for time_ns, is_running in ran.items()
        if is_running == any(band.began_ns <= time_ns <= band.ended_ns for band in bands)
    ]
    assert wrong == []


@pytest.mark.parametrize("state", [VmState.OFF, VmState.SAVED])
@pytest.mark.parametrize("interruption", [TurnOffVm(VM), ShutDownVm(VM), CrashNode(NODE1)])
def test_band_of_a_start_is_no_longer_than_its_task(state: VmState, interruption: Request) -> None:
    """The VM has never run in this lab, so no earlier stop gives its band a name."""
    lab = Lab(lab_record(guest(0, gigabytes=1, state=state), nodes=3, profile=PROFILES["2012 R2"]))
    lab.ask(StartVm(VM))
    lab.until(1)
    run.apply(lab.world, interruption, lab.sink)
    lab.until(300)
    start = lab.sink.tasks[0]
    (mark,) = _marks(lab)
    assert (mark.title == "Start") is (mark.ended_ns == start.ended_ns)


def _moment(title: str, seconds: int, kind: MarkKind = MarkKind.CHANGE) -> VmMark:
    return VmMark(kind, title, seconds * NANOSECONDS, seconds * NANOSECONDS)


def test_crowded_marks_share_a_label_that_names_what_matters_most() -> None:
    alike = [_moment("Disk added", seconds) for seconds in (100, 101, 102)]
    mixed = [_moment("Memory changed", 300), _moment("Live migration", 302, MarkKind.MOVE)]
    groups = merge_marks([*alike, *mixed, _moment("Renamed", 500)], 0.0, 6.0)
    assert [group.label for group in groups] == ["Disk added, 3 times", "Live migration (+1 more)", "Renamed"]


def test_chart_keeps_every_line_of_many_marks_but_few_labels() -> None:
    bands = labeled_bands([_moment("Disk added", seconds) for seconds in range(0, 600, 10)], 0.0, 600.0)
    labels = [band.label for band in bands if band.label]
    assert len(bands) == 60
    assert len(labels) <= 4
    assert sum(int(label.split()[2]) for label in labels) == 60
