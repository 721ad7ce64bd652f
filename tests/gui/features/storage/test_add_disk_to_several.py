"""Add disk gives several VMs an equal disk. The engine is the judge."""

from random import Random

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.storage.volume_space import StoragePlace, known_room
from hvgui.cluster.values.units import GIB, format_bytes
from hvgui.gui.features.storage.disks.add_disk.answer import answer_of as own_words
from hvgui.gui.features.storage.disks.add_disk.job import AddDiskJob
from hvgui.gui.features.storage.disks.add_disk.several_rows import disk_row
from hvgui.gui.jobs.answers.draft_answer import draft_answer
from hvgui.gui.jobs.phase import JobPhase
from hvgui.lab.drafts.equal_disks import EqualDisks, draft_for_several
from hvgui.lab.forecasts.preview import BytesLeft, PreviewQuestion, preview
from tests.harness.engine.storage_labs import VOLUME1, VOLUME2, busy_guest, storage_record
from tests.harness.window.stepped_lab import answer_of

pytestmark = pytest.mark.slow

VMS = (0, 1, 2)


@pytest.fixture
def lab(stepped_lab):
    off = replace(busy_guest(2), state=VmState.OFF, assigned_bytes=0)
    return stepped_lab(storage_record(busy_guest(0), busy_guest(1, volume=VOLUME2), off))


def _drafted(lab, choices):
    job = AddDiskJob(lab.bridge, choices.vms)
    job.set_draft(draft_for_several(lab.cluster, choices))
    job.watch()
    lab.answer_forecasts()
    return job


def _volumes_of_new_disks(lab):
    return {vm.id: disk.volume for vm in lab.cluster.vms.values() for disk in vm.disks[1:]}


def _share_of_room(lab, share):
    return int(share * known_room(lab.cluster, StoragePlace(VOLUME1))) // GIB * GIB


@pytest.mark.parametrize(
    ("place", "volumes"), [(None, [VOLUME1, VOLUME2, VOLUME1]), (StoragePlace(VOLUME2), [VOLUME2] * 3)]
)
def test_each_disk_is_on_the_volume_of_its_vm_unless_one_is_selected(lab, place, volumes):
    job = _drafted(lab, EqualDisks(VMS, 2 * GIB, DiskKind.FIXED, place, formats=True))
    assert own_words(job, None).outcome == "Format it in VM02 later."
    lab.send(job, job.draft)
    assert len(lab.cluster.tasks) == 3
    lab.finish(job)
    assert _volumes_of_new_disks(lab) == dict(zip(VMS, volumes, strict=True))
    assert answer_of(job).sentence == "3 VMs each got a disk"


def test_vm_for_which_the_others_leave_no_space_is_left_out_by_name(lab):
    job = _drafted(lab, EqualDisks(VMS, _share_of_room(lab, 0.55), DiskKind.FIXED))
    answer = draft_answer(job, own_words(job, None))
    assert (answer.rating, job.verb) == (Rating.WARNING, "&Add 2 of 3")
    assert answer.sentence.startswith("VM02 is left out. VM02 needs ")
    free = format_bytes(known_room(lab.cluster, StoragePlace(VOLUME1)))
    assert f"Volume1 has {free} free, but VM00 takes " in answer.text
    lab.finish(lab.send(job, job.draft))
    assert set(_volumes_of_new_disks(lab)) == {0, 1}
    assert "VM02 was left out." in answer_of(job).text


@pytest.mark.parametrize("seed", range(6))
def test_exactly_the_promised_vms_get_their_disk(lab, seed):
    dice = Random(seed)
    place = dice.choice((None, StoragePlace(VOLUME1)))
    size_bytes = _share_of_room(lab, dice.uniform(0.25, 0.9))
    draft = draft_for_several(lab.cluster, EqualDisks(tuple(dice.sample(VMS, 3)), size_bytes, DiskKind.FIXED, place))
    job = lab.send(AddDiskJob(lab.bridge, VMS), draft)
    lab.finish(job)
    assert job.phase is JobPhase.DONE
    assert set(_volumes_of_new_disks(lab)) == set(VMS) - set(draft.left_out)
    for request in draft.wanted:
        assert request.vm not in draft.left_out or request.refusals(lab.cluster)


def test_series_is_forecast_one_disk_after_the_other(lab):
    requests = draft_for_several(lab.cluster, EqualDisks(VMS, 2 * GIB, DiskKind.FIXED)).requests
    first, second, third = preview(lab.session.world.fork(), PreviewQuestion(requests, (), is_series=True)).tasks
    assert first.asked_ns < first.ended_ns <= second.asked_ns < second.ended_ns <= third.asked_ns


def test_pinned_disk_gets_its_space_first_and_an_unticked_vm_takes_none(lab):
    size_bytes = _share_of_room(lab, 0.55)
    choices = EqualDisks(VMS, size_bytes, DiskKind.FIXED, unticked=frozenset({1}), pinned={2: StoragePlace(VOLUME1)})
    draft = draft_for_several(lab.cluster, choices)
    assert [request.vm for request in draft.requests] == [2]
    rows = [disk_row(lab.cluster, draft, vm, "") for vm in VMS]
    assert "but VM02 takes" in rows[0].reason
    assert [row.reason for row in rows[1:]] == ["Gets no disk", ""]


def test_forecast_has_what_each_vm_still_has_to_write(lab):
    requests = draft_for_several(lab.cluster, EqualDisks(VMS, 2 * GIB, DiskKind.FIXED)).requests
    foreseen = preview(lab.session.world.fork(), PreviewQuestion(requests, (BytesLeft(),)))
    by_vm = foreseen.bytes_left_by_vm
    assert sum(by_vm.values()) == pytest.approx(foreseen.values[BytesLeft()])
    assert [by_vm[vm].max() for vm in VMS] == pytest.approx([2 * GIB] * 3, rel=0.01)
