"""Older performance data is thinned, so that a year-old lab stays small and its graphs accurate."""

from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager
from pathlib import Path

import numpy as np
import pytest

from hvgui.cluster.results.metrics import MetricsSample
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import MIB, NANOSECONDS
from hvgui.engine.new_world import new_world
from hvgui.exchange.files.permissions import Privacy
from hvgui.lab.file import branches
from hvgui.lab.file.autosave import Autosave
from hvgui.lab.file.branches import NO_LIMIT
from hvgui.lab.file.lab_file import LabFile
from hvgui.lab.file.metric_history import packed_between, read_node_metrics, read_vm_metrics, spacing_seconds
from hvgui.lab.messages.frames import FigureHistory, VmFigures
from hvgui.requests.vms.lifecycle import PauseVm
from tests.harness.clusters.first_lab import first_lab

pytestmark = pytest.mark.slow

ExpectLog = Callable[[str], AbstractContextManager[list[str]]]
HOUR, DAY = 3_600, 86_400
VMS = 3


def figures_at(second: int) -> MetricsSample:
    """Memory grows by 1 MiB per hour, and the processor load shows whether the hour is even."""
    shares = np.full(VMS, 1.0 if second // HOUR % 2 == 0 else 0.0)
    memory = np.full(VMS, (1_000 + second / HOUR) * MIB)
    nodes = np.full((4, 2), second / DAY)
    return MetricsSample(second * NANOSECONDS, *nodes, shares, shares, memory, memory)


@pytest.fixture
def file(tmp_path: Path) -> Iterator[LabFile]:
    """An open lab file."""
    file = LabFile.create(tmp_path / "lab.hvlab", name="A long lab", seed=1, privacy=Privacy.USUAL)
    yield file
    file.close()


def lived(file: LabFile, from_second: int, to_second: int, step: int) -> Autosave:
    """Return an autosave that has received samples at this interval."""
    autosave = Autosave(file, None, lambda: 0.0)
    world = new_world(first_lab(), seed=1)
    for second in range(from_second, to_second + 1, step):
        autosave.sample(figures_at(second))
        autosave.keep_up(world, is_idle=False)
    autosave.flush_samples()
    autosave.commit(to_second * NANOSECONDS)
    return autosave


def read(file: LabFile, vm: int = 0) -> tuple[FigureHistory, VmFigures]:
    line = branches.branch_path(file.connection, 1)
    return (
        read_node_metrics(packed_between(file.connection, line, 0, NO_LIMIT)),
        read_vm_metrics(packed_between(file.connection, line, 0, NO_LIMIT, "vm_sample"), VmId(vm)),
    )


def test_three_months_of_history_stay_small_with_recent_detail(file: LabFile) -> None:
    days = 90
    lived(file, 1_800, days * DAY, 1_800)
    nodes, vm = read(file)
    for moments in (nodes.time_ns, vm.time_ns):
        ages = days * DAY - moments // NANOSECONDS
        gaps = np.diff(moments) // NANOSECONDS
        for youngest, oldest, gap in ((0, 7 * DAY, 1_800), (12 * DAY, 60 * DAY, 7_200)):
            within = (ages[:-1] <= oldest) & (ages[1:] >= youngest)
            assert set(gaps[within].tolist()) == {gap}
        oldest_gaps = gaps[ages[:-1] >= 70 * DAY]
        assert (np.median(oldest_gaps), oldest_gaps.max()) == (43_200, 43_200)
        assert ages[0] >= (days - 1) * DAY, "the beginning is still there"
        assert len(moments) < 24 * 2 * 11 + 12 * 55 + 2 * 32
    assert [spacing_seconds(age * NANOSECONDS) for age in (HOUR, 2 * DAY, 8 * DAY, 61 * DAY)] == [60, 900, 7200, 43200]


def test_thinned_values_are_means_not_single_samples(file: LabFile) -> None:
    lived(file, 300, 20 * DAY, 300)
    nodes, vm = read(file, vm=VMS - 1)
    old = vm.time_ns < 10 * DAY * NANOSECONDS
    assert np.allclose(vm.cpu_share[old], 0.5, atol=0.03), "of two hours, one was busy: never all or nothing"
    middles = vm.time_ns[old] / NANOSECONDS / HOUR - 1.0
    assert np.allclose(vm.memory_bytes[old] / MIB, 1_000 + middles, atol=1.0)
    aged = nodes.time_ns < 10 * DAY * NANOSECONDS
    assert np.allclose(nodes.node_cpu_share[aged, 1], (nodes.time_ns[aged] / NANOSECONDS - HOUR) / DAY, atol=0.01)
    assert np.allclose(nodes.vms_cpu_share[aged], 0.5, atol=0.03)


def test_per_minute_history_from_older_versions_is_thinned(file: LabFile, monkeypatch: pytest.MonkeyPatch) -> None:
    with monkeypatch.context() as older:
        older.setattr(LabFile, "thin_samples", lambda *_: iter(()))
        lived(file, 60, 3 * DAY, 60)
    assert len(read(file)[1].time_ns) == 3 * 1_440
    lived(file, 3 * DAY + 60, 3 * DAY + 5 * HOUR, 60)
    nodes, vm = read(file)
    assert len(vm.time_ns) < 1_440 + 2 * 96 + 6 * 60
    assert len(nodes.time_ns) == len(vm.time_ns)
    assert (np.diff(vm.time_ns) > 0).all()
    assert vm.time_ns[0] <= HOUR * NANOSECONDS


def test_damaged_chunk_is_skipped(file: LabFile, expect_log: ExpectLog) -> None:
    lived(file, 60, 6 * HOUR, 60)
    file.connection.execute("UPDATE vm_sample SET columns = x'00' WHERE step_seconds = 60 AND start_ns < 4000000000000")
    with expect_log("a block of performance data was lost"):
        autosave = lived(file, 6 * HOUR + 60, 2 * DAY, 60)
    assert autosave.failure is None
    assert autosave.is_lasting
    moments = read(file)[1].time_ns
    assert 2 * HOUR * NANOSECONDS <= moments[0] <= 3 * HOUR * NANOSECONDS


def test_undo_moves_later_thinned_history_with_the_undone_branch(file: LabFile) -> None:
    lived(file, 1_800, 20 * DAY, 1_800)
    before = read(file)[1].time_ns
    moment = int(before[len(before) // 3])
    file.set_undone(file.add_command(moment, PauseVm(VmId(0)), "Pause"))
    file.part(last_event=0)
    kept, moved = (
        read_vm_metrics(packed_between(file.connection, (stretch,), 0, NO_LIMIT, "vm_sample"), VmId(0)).time_ns
        for stretch in (branches.branch_path(file.connection, branch)[0] for branch in (1, 2))
    )
    assert kept.tolist() == before[before <= moment].tolist()
    assert moved.tolist() == before[before > moment].tolist()
