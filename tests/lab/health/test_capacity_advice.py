"""What Health and Capacity tell each other: accepted risks, and memory that is enough."""

from pathlib import Path
from typing import Any

import pytest

from hvgui import Lab
from hvgui.cluster.results.capacity import CapacityQuestion, CapacityReport
from hvgui.cluster.results.rating import Rating
from hvgui.lab.capacity.options import apply_stages
from hvgui.lab.capacity.report import capacity_report
from hvgui.lab.health.accepted_causes import with_accepted_causes
from hvgui.lab.health.check import check_health, first_look
from tests.harness.inventories.measured_inventories import imported, inventory, vm

_LOCAL_DISK = {"HardDrives": [{"Path": "D:\\VMs\\local.vhdx", "Size": 2**30, "FileSize": 2**30}]}
_OTHER_DISK = {"HardDrives": [{"Path": "D:\\VMs\\other.vhdx", "Size": 2**30, "FileSize": 2**30}]}


def _report(lab: Lab) -> CapacityReport:
    cluster = lab.world.cluster
    return capacity_report(cluster, 0, with_accepted_causes(cluster, 0, CapacityQuestion(growth_percent=10)))


def _without_auto_start(read: dict[str, Any]) -> dict[str, Any]:
    read["groups"][0]["Priority"] = 0
    return read


@pytest.mark.slow
@pytest.mark.parametrize(
    "read",
    [
        _without_auto_start(inventory(vm(0), vm(1, "N2"))),
        inventory(vm(0, **_LOCAL_DISK), vm(1, **_OTHER_DISK), vm(2, "N2")),
        _without_auto_start(inventory(vm(0), vm(1, "N2"), quorum={"QuorumType": "Majority"})),
    ],
    ids=["no auto start", "two local disks", "no witness either"],
)
def test_room_is_counted_once_every_obstacle_is_accepted(read: dict[str, Any], tmp_path: Path) -> None:
    lab = Lab(imported(read, tmp_path).record)
    before = _report(lab)
    for finding in [found for found in first_look(lab.world.cluster).findings if found.severity.value == "critical"]:
        assert _report(lab).room.vms == 0
        lab.accept_risk(finding.key)
    after = _report(lab)
    assert after.room.vms == before.room.vms_once_fixed > 0
    assert (after.node_failure, after.answer.rating) == (before.node_failure, Rating.BAD)
    assert after.answer.sentence.startswith("The cluster can't safely lose N1 today. Apart from the accepted")


@pytest.mark.slow
def test_every_option_counts_the_room_beside_an_accepted_risk(tmp_path: Path) -> None:
    lab = Lab(imported(_without_auto_start(inventory(vm(0), vm(1, "N2"))), tmp_path).record)
    lab.accept_risk("no-restart:vm0")
    assert min(option.room.vms for option in lab.capacity().options) > 0


@pytest.mark.slow
def test_accepted_finding_on_the_same_vm_leaves_another_obstacle_open(tmp_path: Path) -> None:
    lab = Lab(imported(_without_auto_start(inventory(vm(0, **_LOCAL_DISK), vm(1, "N2"))), tmp_path).record)
    lab.accept_risk("no-restart:vm0")
    assert _report(lab).room.vms == 0


@pytest.mark.slow
def test_advised_memory_leaves_no_finding_on_memory(tmp_path: Path) -> None:
    world = Lab(imported(inventory(*(vm(row, f"N{row % 2 + 1}", gib=68) for row in range(8))), tmp_path).record).world
    fix = check_health(world).finding("no-reserve").fix
    assert (fix.advice, apply_stages(world, [fix.requests])) == ("Add 128 GB of memory to each of N1 and N2.", "")
    assert [finding.title for finding in check_health(world).findings if "memory" in finding.title] == []


@pytest.mark.slow
def test_no_auto_start_is_one_finding_and_a_red_obstacle(tmp_path: Path) -> None:
    lab = Lab(imported(_without_auto_start(inventory(vm(0), vm(1, "N2"))), tmp_path).record)
    about_it = (finding for finding in check_health(lab.world).findings if "VM0" in finding.title.upper())
    assert [finding.kind for finding in about_it] == ["no-restart"]
    assert _report(lab).answer.remarks[0].rating is Rating.BAD


def test_room_is_an_upper_limit_if_the_verdict_is_unknown_and_a_yes_is_said(tmp_path: Path) -> None:
    unread = _report(Lab(imported(inventory(vm(0), vm(1, "N2"), quorum={}), tmp_path).record))
    sound = capacity_report(Lab(imported(inventory(vm(0), vm(1, "N2")), tmp_path).record).world.cluster)
    assert unread.room.count_text.startswith(f"Up to {sound.room.vms}")
    assert "quorum" in unread.room.doubts[0]
    assert unread.answer.rating is Rating.UNKNOWN
    assert sound.answer.sentence.endswith("Today the cluster can lose any one node.")
