"""A confirmation's table is the difference between a VM's records before and after the rehearsal."""

import enum

import msgspec
import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import Controller
from hvgui.cluster.records.vm_settings import CheckpointType, DvdImage, MemorySettings, start_order_of
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.results.rating import NEUTRAL, Rating
from hvgui.cluster.rules.vms.new_checkpoint import with_new_checkpoint
from hvgui.cluster.values.units import GIB, MIB
from hvgui.exchange.recording.step_records import RealStepKind
from hvgui.real_cluster.steps.confirmation.difference.changes import RehearsedStep, find_differences
from hvgui.real_cluster.steps.confirmation.difference.duration import StepDuration
from hvgui.real_cluster.steps.stale_forecasts import is_no_worse
from hvgui.requests.difference.changes import ComparedVm, find_changes
from hvgui.requests.difference.vm_values import ChangeSubject as Subject
from hvgui.requests.network.adapters import SetAdapter
from hvgui.requests.vms.lifecycle import ResetVm, ShutDownVm, TurnOffVm
from hvgui.requests.vms.memory_and_processors import SetProcessors
from hvgui.requests.vms.restart_steps import Restart
from hvgui.requests.vms.snapshots import ApplySnapshot, DeleteSnapshot, RevertVm, TakeSnapshot
from tests.harness.engine.storage_labs import busy_guest, storage_record
from tests.harness.inventories.one_host import host_record
from tests.harness.real_cluster.host_with_checkpoints import make_host, propose
from tests.harness.real_cluster.scripted_cluster import small_record
from tests.harness.real_cluster.vm_fields import FIELDS_WITHOUT_ROW

APPLY_FIRST = ApplySnapshot(0, 1)


def _vary(value, path=""):
    """Yield the path of each field, at any depth, with a copy of the value in which only that field differs."""
    if path in FIELDS_WITHOUT_ROW:
        yield path, value
    elif isinstance(value, msgspec.Struct):
        for name in value.__struct_fields__:
            for inner_path, other in _vary(getattr(value, name), f"{path}.{name}".lstrip(".")):
                yield inner_path, replace(value, **{name: other})
    elif isinstance(value, tuple) and value:
        for inner_path, other in _vary(value[0], path):
            yield inner_path, (other, *value[1:])
    elif isinstance(value, enum.Enum):
        yield path, next(member for member in type(value) if member is not value)
    elif isinstance(value, bool):
        yield path, not value
    elif isinstance(value, str):
        yield path, f"other{value}"
    elif isinstance(value, int | float):
        yield path, value + (MIB if path.endswith("_bytes") else 1)
    else:
        pytest.fail(f"Give {path} a row and an example value, or say in vm_fields.py why it needs none.")


@pytest.mark.checklist
def test_every_field_of_a_vm_has_a_row_or_a_reason_for_none():
    before = Cluster(small_record())
    plain = before.vms[0]
    vm = replace(
        plain,
        snapshots=with_new_checkpoint(plain, "Old", 0).snapshots,
        memory=replace(plain.memory, settings=MemorySettings(2 * GIB, GIB, 4 * GIB, dynamic=True)),
        adapters=(replace(plain.adapters[0], static_mac=True),),
        start_order=start_order_of(plain.generation, ()),
        checkpoints=CheckpointType.STANDARD,
        dvd=DvdImage("a.iso"),
        more_dvds=(DvdImage("b.iso"),),
        dvd_slots=((Controller.SCSI, 0, 9),),
    )
    before.put(vm)
    without_row = set()
    for path, changed in _vary(vm):
        after = before.fork()
        after.put(changed)
        (difference,) = find_differences([RehearsedStep(RealStepKind.MEMORY, vm.id, before, after)])
        assert all(change.now != change.afterward for change in difference.changes), path
        if not difference.changes:
            without_row.add(path)
    assert without_row == FIELDS_WITHOUT_ROW, "Give the field a row in vm_values.py, or say in vm_fields.py why not."


def _with_vm(cluster, vm):
    changed = cluster.fork()
    changed.put(vm)
    return changed


def test_file_of_the_same_name_in_another_folder_is_another_disk():
    vm = busy_guest(0)
    (old,) = vm.disks
    new = replace(old, path=old.path.replace("VM00", "Elsewhere"))
    before = Cluster(storage_record(vm))
    after = _with_vm(before, replace(vm, disks=(new,)))
    (difference,) = find_differences([RehearsedStep(RealStepKind.MEMORY, vm.id, before, after)])
    (change,) = difference.changes
    assert change.subject is Subject.DISK
    assert change.now.startswith(old.path)
    assert change.afterward.startswith(new.path)


def test_downtime_includes_the_steps_of_other_vms_while_the_vm_is_off():
    vm = busy_guest(0)
    running = Cluster(storage_record(vm, busy_guest(1)))
    off = _with_vm(running, replace(vm, state=VmState.OFF, assigned_bytes=0))
    steps = [
        RehearsedStep(RealStepKind.SHUT_DOWN, 0, running, off, StepDuration(60)),
        RehearsedStep(RealStepKind.MEMORY, 1, off, off, StepDuration(600)),
        RehearsedStep(RealStepKind.START, 0, off, running, StepDuration(60)),
    ]
    difference, _ = find_differences(steps)
    (downtime,) = (change for change in difference.changes if change.subject is Subject.DOWNTIME)
    assert "12 min" in downtime.afterward


def _ratings(changes):
    return [(change.subject, change.rating) for change in changes]


def test_apply_shows_all_that_the_checkpoint_brings_back_with_losses_first():
    inventory = make_host(ProcessorCount=7, MemoryStartup=3 * GIB)
    inventory["vms"][0]["Checkpoints"][0]["NetworkAdapters"][0]["VlanId"] = 20
    inventory["vms"][0]["Notes"] = "A checkpoint's notes aren't read, so the rehearsal keeps these."
    proposal = propose(inventory, APPLY_FIRST)
    rows = {change.subject: change for change in reversed(proposal.changes)}
    assert list(dict.fromkeys(_ratings(proposal.changes))) == [
        (Subject.DATA, Rating.BAD),
        (Subject.DISK, Rating.WARNING),
        (Subject.NETWORK, Rating.WARNING),
        (Subject.STATE, Rating.WARNING),
        (Subject.PROCESSORS, NEUTRAL),
        (Subject.MEMORY, NEUTRAL),
        (Subject.OTHER_SETTINGS, Rating.UNKNOWN),
    ]
    assert rows[Subject.DISK].now.startswith("ledger.vhdx")
    assert rows[Subject.NETWORK].afterward == f"{rows[Subject.NETWORK].now}, VLAN 20"
    assert (rows[Subject.PROCESSORS].afterward, rows[Subject.MEMORY].afterward) == ("7", "3 GB")
    assert "loose-disks" in [problem.code for problem in proposal.forecast.problems]


@pytest.mark.parametrize(
    ("unread", "subject"),
    [
        ({"NetworkAdapters": None}, Subject.NETWORK),
        ({"NetworkAdapters": [{"Name": "Without its switch"}]}, Subject.NETWORK),
        ({"MemoryStartup": None}, Subject.MEMORY),
        ({"DynamicMemoryEnabled": True, "MemoryMaximum": None}, Subject.MEMORY),
        ({"ProcessorCount": None}, Subject.PROCESSORS),
        ({"HardDrives": None}, Subject.DISK),
    ],
)
def test_row_says_what_was_not_read_of_a_checkpoint(unread, subject):
    changes = propose(make_host(**unread), APPLY_FIRST).changes
    assert [change.rating for change in changes if change.subject is subject] == [Rating.UNKNOWN]


@pytest.mark.parametrize(
    ("step", "subjects"),
    [
        (TakeSnapshot(0, "C"), [Subject.CHECKPOINT]),
        (DeleteSnapshot(0, 1, subtree=True), [Subject.CHECKPOINT, Subject.CHECKPOINT]),
        (RevertVm(0), [Subject.DATA, Subject.STATE, Subject.OTHER_SETTINGS]),
        (ResetVm(0), [Subject.UNSAVED_WORK, Subject.DOWNTIME]),
        (TurnOffVm(1), [Subject.UNSAVED_WORK, Subject.AUTOMATIC_CHECKPOINT, Subject.STATE]),
    ],
)
def test_what_stays_the_same_has_no_row(step, subjects):
    assert [change.subject for change in propose(make_host(), step).changes] == subjects


@pytest.mark.parametrize(
    ("name", "query", "step", "subject"),
    [
        ("Checkpoints", "Get-VMSnapshot", ShutDownVm(1), Subject.AUTOMATIC_CHECKPOINT),
        ("NetworkAdapters", "Get-VMNetworkAdapter", RevertVm(0), Subject.NETWORK),
    ],
)
def test_row_says_what_was_not_read_of_the_vm(name, query, step, subject):
    inventory = make_host()
    vm = inventory["vms"][step.vm]
    vm[name] = []
    inventory["problems"] = [{"where": f"{vm['ComputerName']}: {vm['Name']}: {query}", "message": "Generic failure"}]
    assert [change.now for change in propose(inventory, step).changes if change.subject is subject] == ["Not read"]


@pytest.mark.slow
def test_sequence_has_one_difference_for_each_vm_in_its_order():
    steps = [step for vm in (1, 0) for step in Restart(vm, [SetProcessors(vm, 3)]).steps]
    first, second = propose(make_host(), *steps).differences
    assert (first.vm, second.vm) == (1, 0)
    assert _ratings(first.changes) == [
        (Subject.AUTOMATIC_CHECKPOINT, Rating.WARNING),
        (Subject.DOWNTIME, Rating.WARNING),
        (Subject.AUTOMATIC_CHECKPOINT, NEUTRAL),
        (Subject.PROCESSORS, NEUTRAL),
    ]
    assert _ratings(second.changes) == [(Subject.DOWNTIME, Rating.WARNING), (Subject.PROCESSORS, NEUTRAL)]
    # Only the first VM waits for a merge, whose time is a range.
    assert " to " in first.changes[1].afterward
    assert " to " not in second.changes[0].afterward


@pytest.mark.parametrize(
    ("state", "is_connected", "step", "warns"),
    [
        ("Running", True, SetAdapter(0, switch=""), True),
        ("Running", True, SetAdapter(0, vlan=99), True),
        ("Running", False, SetAdapter(0, vlan=99), False),
        ("Off", True, SetAdapter(0, switch=""), False),
    ],
)
def test_change_of_a_network_only_warns_when_it_has_clients(state, is_connected, step, warns):
    inventory = make_host()
    inventory["vms"][0]["State"] = state
    if not is_connected:
        inventory["vms"][0]["NetworkAdapters"][0]["SwitchName"] = None
    proposal = propose(inventory, step)
    assert _ratings(proposal.changes) == [(Subject.NETWORK, Rating.WARNING if warns else NEUTRAL)]
    assert ("clients-cut-off" in [problem.code for problem in proposal.forecast.problems]) is warns


def test_revert_is_outdated_when_it_would_take_back_a_change_that_was_not_confirmed():
    inventory = make_host()
    confirmed = propose(inventory, RevertVm(0))
    assert is_no_worse(confirmed, confirmed)
    inventory["vms"][0]["NetworkAdapters"][0]["VlanId"] = 20
    assert not is_no_worse(propose(inventory, RevertVm(0)), confirmed)


@pytest.mark.parametrize("takes_first", [False, True])
def test_apply_never_advises_to_attach_a_file_of_a_checkpoint(takes_first):
    cluster = Cluster(host_record(make_host()))
    request = replace(APPLY_FIRST, takes_first=takes_first)
    (detached,) = (problem for problem in request.check(cluster) if problem.code == "loose-disks")
    assert "apply" in detached.remedy
    assert "snapshot" not in request.title(cluster) + detached.remedy


@pytest.mark.parametrize(
    ("returns_to_checkpoint", "title"), [(False, "New network adapter"), (True, "Network of adapter 00-15-5D-00-00-99")]
)
def test_added_adapter_is_only_named_by_its_mac_address_when_a_checkpoint_has_it(returns_to_checkpoint, title):
    cluster = Cluster(small_record())
    old = cluster.vms[0]
    new = replace(old, adapters=(*old.adapters, replace(old.adapters[0], mac="00-15-5D-00-00-99", real_id="")))
    changes = find_changes(ComparedVm(cluster, old, cluster, new), returns_to_checkpoint=returns_to_checkpoint)
    assert [change.title for change in changes] == [title]
