"""A job answers for the difference that it makes, for the data that it loses, and for the warnings of its moves."""

from functools import cache

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.records.vm_settings import LoadCurve
from hvgui.cluster.results.harm_answer import ANYWAY, DATA_LOSS, HARM, find_redundancy_note
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.ids import NodeId, VmId, VolumeId
from hvgui.cluster.values.units import GIB, MIB
from hvgui.engine.new_world import new_world
from hvgui.lab.forecasts.forecast import forecast
from hvgui.lab.forecasts.trial import without_job
from hvgui.lab.what_if.failure_preview import preview_failure
from hvgui.real_cluster.steps.confirmation.cautions import with_redundancy_as_warning
from hvgui.requests.checks.disks.disk_plan import NewDisk
from hvgui.requests.core.problems import UNSAVED_WORK, Severity
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.nodes.failures import CrashNode
from hvgui.requests.nodes.pause_and_drain import DrainNode, PauseNode
from hvgui.requests.storage.disks import AddDisks
from hvgui.requests.storage.extend_volume import ExtendVolume
from hvgui.requests.vms.lifecycle import ResetVm, TurnOffVm
from hvgui.requests.vms.memory_and_processors import SetLoad
from hvgui.requests.vms.settings import SetNotes
from hvgui.requests.vms.snapshots import ApplySnapshot, RevertVm
from tests.harness.answers.harmed_labs import SUBJECT, san_lab
from tests.harness.clusters.small_cluster import small_record, small_vm

WRITER = VmId(5)
"""It fills `FILLING` within three minutes in the tight lab."""
FILLING = VolumeId(1)
MIGRATION = LiveMigrate(SUBJECT, NodeId(1))

_lab = cache(san_lab)


def _forecast(request, record=None):
    return forecast(new_world(record or _lab("tight", 0), 1), request, runs=1)


@pytest.mark.parametrize(
    "request_",
    [MIGRATION, SetNotes(SUBJECT, "Harmless"), DrainNode(NodeId(0)), (MIGRATION, SetNotes(VmId(1), "Too"))],
    ids=["migration", "setting", "drain", "several"],
)
def test_volume_that_fills_up_anyway_is_one_line_without_color(request_):
    found = _forecast(request_)
    (line,) = (remark.text for remark in found.brief.remarks if remark.code == ANYWAY)
    assert line == "VM05 would pause after about 3 min, with or without this job. Volume2 runs out of space."
    assert (found.brief.rating, found.harm.vms) == (Rating.GOOD, ())


def test_failure_does_not_answer_for_a_volume_that_fills_up_anyway():
    record = _lab("tight", 0)
    other_node = next(node.id for node in record.nodes if node.id != record.vms[WRITER].owner)
    harm = preview_failure(new_world(record, 1), (CrashNode(other_node),), lambda: None).harm
    assert ([entry.vm for entry in harm.anyway], harm.has_lasting_vms) == ([WRITER], False)


@pytest.mark.slow
def test_pause_during_a_long_job_does_not_color_it_either():
    disk = NewDisk(DiskKind.FIXED, "large", 200 * GIB, volume=VolumeId(0))
    found = _forecast(AddDisks(VmId(2), (disk,)))
    assert found.duration_seconds.middle > 300
    assert (found.brief.rating, [entry.vm for entry in found.harm.anyway]) == (Rating.GOOD, [WRITER])


def _extension_by_too_little():
    volume = _lab("tight", 0).volumes[FILLING]
    return ExtendVolume(FILLING, volume.size_bytes + GIB)


@pytest.mark.parametrize(
    "make_request",
    [
        lambda: SetNotes(WRITER, "Its own VM"),
        lambda: AddDisks(VmId(2), (NewDisk(DiskKind.DYNAMIC, "empty", GIB, volume=FILLING),)),
        lambda: DrainNode(_lab("tight", 0).vms[WRITER].owner),
        _extension_by_too_little,
    ],
    ids=["own VM", "own storage", "moved VM", "meant to cure"],
)
def test_pause_that_concerns_the_job_still_colors_it(make_request):
    found = _forecast(make_request())
    assert (found.brief.rating, found.brief.code, found.harm.anyway) == (Rating.BAD, HARM, ())
    assert WRITER in {entry.vm for entry in found.harm.vms}


def test_job_that_makes_a_pause_earlier_answers_for_it():
    record = _lab("tight", 0)
    *others, neighbor, writer = record.vms
    neighbor = replace(neighbor, disks=(replace(writer.disks[0], name="logs"),))
    load = replace(neighbor.load, disk_growth_bytes_per_second=LoadCurve(level=50.0 * MIB))
    found = _forecast(SetLoad(neighbor.id, load), replace(record, vms=(*others, neighbor, writer)))
    assert WRITER in {entry.vm for entry in found.harm.vms}


def test_harmless_job_is_not_compared_with_anything(monkeypatch):
    monkeypatch.delattr(without_job, "run")
    assert _forecast(MIGRATION, _lab("sound", 0)).brief.rating is Rating.GOOD


@pytest.mark.parametrize(
    ("request_", "rating"),
    [(TurnOffVm(SUBJECT), Rating.WARNING), (ResetVm(SUBJECT), Rating.WARNING), (RevertVm(SUBJECT), Rating.BAD)],
    ids=repr,
)
def test_only_the_loss_of_stored_data_is_red(request_, rating):
    brief = _forecast(request_, _lab("sound", 0)).brief
    assert (brief.rating, brief.code) == (rating, DATA_LOSS if rating is Rating.BAD else UNSAVED_WORK)


def test_checkpoint_that_is_taken_first_keeps_the_data():
    record = _lab("sound", 0)
    found = _forecast(ApplySnapshot(SUBJECT, record.vms[SUBJECT].snapshots[0].id, takes_first=True), record)
    assert (found.brief.rating, found.harm.loses_data) == (Rating.WARNING, False)


def test_lost_redundancy_is_a_note_for_a_pause_as_for_a_drain():
    record = small_record((small_vm(0, 0), small_vm(1, 1)), nodes=2)
    paused = _forecast(PauseNode(NodeId(0)), record).brief
    assert paused.rating is Rating.GOOD
    assert find_redundancy_note(paused) is not None
    drain = _forecast(DrainNode(NodeId(0)), record)
    assert drain.brief.rating is Rating.GOOD
    assert with_redundancy_as_warning(drain.brief, drain.consequences).rating.is_trouble


def _with_slow_links(record):
    links = tuple(replace(link, bytes_per_second=link.bytes_per_second / 10) for link in record.links)
    return replace(record, links=links)


def _with_slow_san(record):
    return replace(record, sans=tuple(replace(san, latency_seconds=0.2) for san in record.sans))


@pytest.mark.parametrize("spoil", [_with_slow_links, _with_slow_san])
def test_drain_has_the_warnings_of_its_migrations(spoil):
    cluster = new_world(spoil(_lab("sound", 0))).cluster
    of_migration = {problem.code for problem in MIGRATION.check(cluster)}
    of_drain = DrainNode(NodeId(0)).check(cluster)
    assert of_migration
    assert of_migration <= {problem.code for problem in of_drain}
    assert all(problem.severity is Severity.WARNING for problem in of_drain)
