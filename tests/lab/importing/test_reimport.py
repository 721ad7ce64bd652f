"""A new reading of a cluster: what was read wins, and the lab's own settings stay for the rest."""

from pathlib import Path
from typing import Any

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.vm_settings import MoveType
from hvgui.cluster.records.vms import Priority
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import GIB
from hvgui.engine.new_world import new_world
from hvgui.engine.run import apply
from hvgui.engine.state.world import Silent
from hvgui.exchange.inventory.comparing.changes import changes_between
from hvgui.lab.health.check import first_look
from hvgui.lab.health.trial import carry_out
from hvgui.lab.importing.inventory import import_inventory
from hvgui.lab.importing.reimport import with_lab_settings
from hvgui.requests.core.request import Request
from hvgui.requests.nodes.correct_hardware import CorrectNodeMemory
from hvgui.requests.nodes.servicing import AddNodeMemory
from hvgui.requests.vms.import_and_clone import CloneVm, cloned
from hvgui.requests.vms.settings import SetNotes
from tests.harness.inventories.measured_inventories import imported, inventory, vm
from tests.harness.request_cases.every_request import ONE_OF_EACH

NOVEMBER = Path(__file__).parents[2] / "data" / "inventories" / "november.json"
OWN: dict[str, Any] = {
    "move_type": MoveType.QUICK,
    "preferred_site": "North",
    "resiliency_seconds": 600.0,
    "storage_pause_seconds": 120.0,
    "priority": Priority.HIGH,
}


def _pair(*names: str, group: dict[str, Any] | None = None, resource: dict[str, Any] | None = None, **more: Any) -> Any:
    """Return two VMs on the same node."""
    vms = [vm(number, Name=name, **more) for number, name in enumerate(names or ("WEB", "FILES"))]
    groups = [{"Name": one["Name"], "GroupType": "VirtualMachine", "OwnerNode": "N1", **(group or {})} for one in vms]
    resources = [{"OwnerGroup": one["Name"], "VmId": one["Id"], **(resource or {})} for one in vms]
    return inventory(*vms, groups=groups, resources=resources)


def _after(record: ClusterRecord, *requests: Request) -> ClusterRecord:
    world = new_world(record)
    assert carry_out(world, requests) == ""
    return world.cluster.record()


def _keys(record: ClusterRecord) -> list[str]:
    return [finding.key for finding in first_look(Cluster(record)).findings]


def _with_own_settings(record: ClusterRecord) -> ClusterRecord:
    return replace(record, vms=(replace(record.vms[0], **OWN), *record.vms[1:]))


@pytest.mark.slow
def test_no_fix_of_health_is_carried_into_a_new_reading() -> None:
    read = import_inventory(NOVEMBER).record
    world = new_world(read)
    fixes = [finding.fix.requests for finding in first_look(world.cluster).findings]
    assert sum(bool(requests) and not carry_out(world, requests) for requests in fixes) >= 8
    assert changes_between(read, with_lab_settings(read, world.cluster.record()), every_field=True) == ()


@pytest.mark.slow
def test_no_request_hides_a_finding_of_the_next_reading(tmp_path: Path) -> None:
    pair = _pair("DC1", "DC2", group={"Priority": 0})
    read = imported(pair, tmp_path).record
    world, keys, accepted = new_world(read), set(_keys(read)), 0
    for request in ONE_OF_EACH:
        lab = world.fork()
        if apply(lab, request, Silent()).accepted:
            assert keys <= set(_keys(with_lab_settings(read, lab.cluster.record()))), request
            accepted += 1
    assert accepted > 60 and len(keys) > 3


def test_fix_stays_behind_even_if_its_setting_is_not_read(tmp_path: Path) -> None:
    read = imported(_pair("DC1", "DC2"), tmp_path).record
    finding = first_look(Cluster(read)).finding("together:domain controllers")
    assert finding is not None
    again = with_lab_settings(read, _with_own_settings(_after(read, *finding.fix.requests)))
    assert finding.key in _keys(again)
    assert (again.vms[0].anti_affinity, again.vms[0].preferred_site) == ((), "North")


@pytest.mark.parametrize("was_read", [True, False])
def test_memory_of_a_silent_node_only_comes_from_a_correction(was_read: bool, tmp_path: Path) -> None:
    silent = _pair()
    del silent["hosts"][1]["VMHost"]
    lab, read = imported(_pair() if was_read else silent, tmp_path).record, imported(silent, tmp_path).record
    tried, corrected = (_after(lab, kind(NodeId(1), 1024 * GIB)) for kind in (AddNodeMemory, CorrectNodeMemory))
    assert with_lab_settings(read, tried).nodes[1].memory_bytes == read.nodes[1].memory_bytes != 1024 * GIB
    assert with_lab_settings(read, corrected).nodes[1].memory_bytes == 1024 * GIB


def test_own_settings_survive_a_reading_and_a_clone(tmp_path: Path) -> None:
    read = imported(_pair(), tmp_path).record
    again = with_lab_settings(read, _with_own_settings(read))
    copy = cloned(Cluster(again), CloneVm(VmId(0), "COPY", "00000000-0000-0000-0000-00000000000c"))
    for machine in (again.vms[0], copy):
        assert {field: getattr(machine, field) for field in OWN} == OWN


def test_settings_that_were_read_win_even_if_they_are_the_defaults(tmp_path: Path) -> None:
    group = {"Priority": 2000, "PreferredSite": ["South"], "ResiliencyPeriod": 0}
    complete = _pair(group=group, resource={"DefaultMoveType": 2**32 - 1}, AutomaticCriticalErrorAction="Pause")
    read = imported(complete, tmp_path).record
    assert with_lab_settings(read, _with_own_settings(read)).vms == read.vms


@pytest.mark.slow(but=["Old-New-New"])
@pytest.mark.parametrize(
    ("in_lab", "read_later", "expected"),
    [("Old", "New", "New"), ("Old", "", ""), ("Old\nMine", "New", "New\nMine"), ("Mine", "Old", "Old\nMine")],
)
def test_notes_that_were_written_in_the_lab_follow_those_that_were_read(
    in_lab: str, read_later: str, expected: str, tmp_path: Path
) -> None:
    lab = imported(_pair(Notes="Old"), tmp_path).record
    lab = lab if in_lab == "Old" else _after(lab, SetNotes(VmId(0), in_lab))
    newer = imported(_pair(Notes=read_later), tmp_path).record
    again = with_lab_settings(newer, lab)
    assert again.vms[0].notes == with_lab_settings(newer, again).vms[0].notes == expected
