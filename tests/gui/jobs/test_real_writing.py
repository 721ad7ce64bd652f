"""The figures of a real step that writes: its share, its time left, and the wait of the other VMs."""

import numpy as np
import pytest

from hvgui.cluster.rules.storage.neighbors import find_neighbors
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.values.units import GIB
from hvgui.exchange.recording.live_readings import FileWork
from hvgui.gui.jobs.real_writing.answer import describe_wait
from hvgui.gui.jobs.real_writing.neighbors import NeighborWait
from hvgui.gui.jobs.real_writing.speed import measure_speed
from hvgui.gui.jobs.real_writing.written import PlannedWrite, WrittenSoFar
from hvgui.lab.messages.step_progress import ProgressPoint, StepProgress
from tests.harness.inventories.fault_product import imported
from tests.harness.inventories.places_with_space import inventory_with

DISK, EXPORT, IMPORT = FileWork.CREATE_DISK, FileWork.EXPORT, FileWork.IMPORT


def _poll(until_seconds, corners_seconds, corner_shares):
    seconds = np.arange(0.0, until_seconds + 1, 5.0)
    return measure_speed(seconds, np.floor(100 * np.interp(seconds, corners_seconds, corner_shares)) / 100)


@pytest.mark.parametrize("whole_seconds", [47, 333, 7_001])
def test_time_left_includes_the_truth_at_a_steady_speed(whole_seconds):
    for share in (0.2, 0.5, 0.9):
        now_seconds = 5 * round(share * whole_seconds / 5)
        speed = _poll(now_seconds, [0, whole_seconds], [0, 1])
        assert speed.low_seconds_left <= whole_seconds - now_seconds <= speed.high_seconds_left
        assert speed.high_seconds_left < 1.5 * speed.low_seconds_left


def test_time_left_follows_a_slowdown_and_is_unknown_at_first_and_in_a_stall():
    assert _poll(250, [0, 50, 550], [0, 0.5, 1]).high_seconds_left == pytest.approx(300, rel=0.2)
    assert _poll(10, [0, 1_000], [0, 1]) is None
    assert _poll(120, [0, 50], [0, 0.5]) is None


@pytest.mark.parametrize(("works", "share"), [((DISK, DISK), 0.625), ((EXPORT, IMPORT), 0.5)])
def test_share_weighs_the_jobs_of_the_present_phase_by_size(works, share):
    progress = StepProgress(works[1], None, (ProgressPoint(0, 0), ProgressPoint(9, 1.5)))
    written = WrittenSoFar(progress, [PlannedWrite(works[0], 100), PlannedWrite(works[1], 300)])
    assert (written.done_share, written.written_bytes[-1]) == (share, 250)


@pytest.mark.parametrize(("place", "neighbors"), [("volume", {1}), ("share", set()), ("drive", set())])
def test_only_other_vms_on_the_same_storage_are_neighbors(place, neighbors):
    cluster = imported(inventory_with(place, 500 * GIB))
    assert find_neighbors(cluster, StoragePlace.of(cluster, cluster.vms[0].disks[0]), {0}) == neighbors


def test_wait_is_the_mean_of_the_neighbors_that_were_measured():
    cluster = imported(inventory_with("volume", 500 * GIB))
    wait = NeighborWait(began_seconds=10)
    wait.add_poll(5, {0: 0.001, 1: 0.003, 9: 1.0}, {0, 1, 2})
    wait.add_poll(15, {0: 0.010, 1: 0.018, 9: 1.0}, {0, 1, 2})
    assert describe_wait(cluster, wait) == f"{cluster.vms[1].name} and {cluster.vms[0].name} wait 7 times as long."
    wait.add_poll(20, {9: 1.0}, {0, 1, 2})
    assert wait.line()[1] == pytest.approx([0.002, 0.014, np.nan], nan_ok=True)
    assert "wasn't measured" in describe_wait(cluster, wait)
    wait.add_poll(25, {0: 0.0032}, {0})
    assert "1.6 times" in describe_wait(cluster, wait)
