"""Capacity on a standalone host counts its memory and its drives."""

from pathlib import Path
from typing import Any

import pytest

from hvgui import Lab
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.capacity import CapacityQuestion, CapacityReport, LimitedBy, NewVmSize
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.units import GIB
from hvgui.lab.capacity.report import capacity_report
from tests.harness.inventories.one_host import half_read, host_file, host_record, server

SMALL = NewVmSize(4 * GIB, 2, 50 * GIB)


def report_of(inventory: dict[str, Any], size: NewVmSize = SMALL) -> CapacityReport:
    return capacity_report(Cluster(host_record(inventory)), question=CapacityQuestion(size))


def with_free_space(*gigabytes: int) -> dict[str, Any]:
    inventory = server()
    for drive, free in zip(inventory["hosts"][0]["Drives"][1:], gigabytes, strict=True):
        drive["FreeSpace"] = free * GIB
    return inventory


def test_sound_host_has_room_until_its_memory_is_used(tmp_path: Path) -> None:
    lab = Lab.inventory(host_file(tmp_path))
    capacity = lab.capacity(memory="16 GB")
    assert (capacity.room.vms, capacity.room.limited_by, capacity.rating) == (2, "memory", "good")
    assert (capacity.options, capacity.node_failure) == ((), None)
    assert [resource.name for resource in capacity.resources] == ["memory", "storage", "D:", "E:"]


@pytest.mark.parametrize(("free", "count"), [((3, 3), 0), ((400, 600), 3)])
def test_drives_limit_the_room_before_they_are_nearly_full(free: tuple[int, int], count: int) -> None:
    room = report_of(with_free_space(*free)).room  # D: keeps 270 GB free, and E: 540.
    assert room is not None
    assert (room.vms, room.limited_by) == (count, LimitedBy.STORAGE)


def test_full_drive_leads_the_answer_although_another_has_room() -> None:
    assert report_of(with_free_space(3, 2000)).answer.rating is Rating.BAD


def test_unread_drives_leave_only_an_upper_limit() -> None:
    inventory = server()
    del inventory["hosts"][0]["Drives"]
    report = report_of(inventory)
    assert report.room is not None
    assert report.room.doubts
    assert report.answer.rating is Rating.UNKNOWN


def test_unread_memory_leaves_the_room_unknown() -> None:
    report = report_of(half_read(server()))
    assert report.room is not None
    assert (report.room.is_known, report.answer.rating) == (False, Rating.UNKNOWN)


def test_vm_with_more_processors_than_the_host_has_no_room() -> None:
    room = report_of(server(), NewVmSize(GIB, 64)).room
    assert room is not None
    assert (room.vms, room.limited_by) == (0, LimitedBy.VCPUS)
