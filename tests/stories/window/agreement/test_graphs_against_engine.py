"""Every performance graph shows the engine's values at that time, whatever has been done to the lab since.

The expected values come from a second world that replays the lab's requests and measures every second.
"""

from collections.abc import Callable, Iterator
from concurrent.futures import Future
from pathlib import Path
from typing import Any

import numpy as np
import pytest
from PySide6.QtCore import QEvent
from PySide6.QtWidgets import QApplication
from pytestqt.qtbot import QtBot

from hvgui.cluster.results.metrics import MetricsSample
from hvgui.cluster.values.ids import LunId, NodeId, SanId, VmId, VolumeId
from hvgui.cluster.values.units import MIB, NANOSECONDS, in_seconds
from hvgui.engine import run
from hvgui.engine.metrics import metrics_sample, stream_progress
from hvgui.engine.new_world import new_world
from hvgui.engine.state.world import Silent, World
from hvgui.exchange.building.samples import sample
from hvgui.gui.details.tiles import trends
from hvgui.gui.graphs.chart import Chart
from hvgui.gui.graphs.pages.metric_panels import LunPanel, MetricsPanel, NodePanel, SanPanel, VmPanel, VolumePanel
from hvgui.gui.graphs.pages.node_memory import stack_of
from hvgui.gui.measurements.history import history_of
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.objects import node_ref
from hvgui.lab.running.session import Session
from hvgui.requests.core.request import Request
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.nodes.failures import CrashNode
from hvgui.requests.vms.lifecycle import TurnOffVm

pytestmark = pytest.mark.slow

NODE1, NODE2 = NodeId(0), NodeId(1)
FS01, WEB01 = VmId(0), VmId(1)
_PRECISION = {"share": 0.001, "bytes": MIB, "iops": 0.1}
"""The precision with which the lab file stores the metrics of VMs."""


class ExpectedMetrics(Silent):
    """The engine's metrics for every second."""

    def __init__(self, name: str, requests: list[tuple[int, Request]], until_ns: int) -> None:
        self.samples: dict[float, MetricsSample] = {}
        self.owners: dict[float, dict[str, tuple[NodeId, int]]] = {}
        self.world = new_world(sample(name), seed=1)
        self.tick(self.world)
        for time_ns, request in requests:
            if time_ns <= until_ns:
                run.advance_to(self.world, time_ns, self)
                run.apply(self.world, request, self)
        run.advance_to(self.world, until_ns, self)

    def tick(self, world: World) -> None:
        second = in_seconds(world.now_ns)
        self.samples[second] = metrics_sample(world)
        self.owners[second] = {vm.name: (vm.owner, vm.assigned_bytes) for vm in world.cluster.vms.values()}


class GraphedLab:
    """A lab with graphs, and the requests that lead to the moment that is shown."""

    def __init__(self, qtbot: QtBot, name: str, path: Path) -> None:
        self.qtbot, self.name, self.path = qtbot, name, path
        self.requests: list[tuple[int, Request]] = []
        self._open(Session.new(sample(name), path=path))

    def _open(self, session: Session) -> None:
        self.session, self.bridge = session, Bridge(session)
        self.history = history_of(self.bridge)
        session.start()
        self.bridge.start()
        self.until(lambda: self.bridge.timeline is not None)

    def close(self) -> None:
        self.bridge.stop()
        self.session.close()
        self.bridge.deleteLater()
        QApplication.sendPostedEvents(None, QEvent.Type.DeferredDelete.value)

    def reopen(self) -> None:
        self.close()
        self._open(Session.open(self.path))

    def until(self, condition: Callable[[], bool | None]) -> None:
        self.qtbot.waitUntil(condition)

    def wait(self, answer: Future[Any]) -> None:
        self.until(answer.done)
        assert getattr(answer.result(), "accepted", True), answer.result()

    def play(self, seconds: float) -> None:
        end_ns = self.bridge.time_ns + seconds * NANOSECONDS
        self.session.set_speed(300.0)
        self.session.play()
        self.until(lambda: self.bridge.time_ns >= end_ns)
        self.session.pause()
        self.until(lambda: not self.bridge.pace.playing)
        self.until(lambda: self.history.nodes.latest_seconds > self.history.now_seconds - 1)

    def ask(self, request: Request) -> None:
        self.requests.append((self.bridge.time_ns, request))
        self.wait(self.session.submit(request))

    def check(self, requests: list[tuple[int, Request]] | None = None, *, has_video: bool = True) -> None:
        """Wait until every graph shows the expected values, from the first minute to the last."""
        truth = ExpectedMetrics(self.name, self.requests if requests is None else requests, self.bridge.time_ns)
        cluster = self.bridge.cluster
        panels: list[MetricsPanel] = [NodePanel(self.bridge, node) for node in (NODE1, NODE2)]
        panels += [VmPanel(self.bridge, vm) for vm in (FS01, WEB01)]
        panels += [LunPanel(self.bridge, LunId(0)), SanPanel(self.bridge, SanId(0))]
        panels += [VolumePanel(self.bridge, VolumeId(volume)) for volume in list(cluster.volumes)[:1]]

        def all_true() -> None:
            for panel in panels:
                panel.choice.setCurrentIndex(1)
                panel.refresh()
            for panel in panels:
                for chart, lines in _expected(panel):
                    self._check_chart(truth, chart, lines)
            for node in (NODE1, NODE2):
                self._check_stack(truth, node)

        try:
            self.until(all_true)
        finally:
            for panel in panels:
                panel.deleteLater()
        if has_video:
            self._check_video(truth)
        assert len(trends(self.bridge, node_ref(0))["cpu"]) > 30

    def _whole_seconds(self, times: np.ndarray[Any, Any], what: str) -> np.ndarray[Any, Any]:
        assert len(times), what
        assert times[0] <= 30, what
        assert self.history.now_seconds - 31 <= times[-1] <= self.history.now_seconds, what
        assert 0 < np.diff(times).min() <= np.diff(times).max() <= 61, what
        return np.flatnonzero(times % 1 == 0)

    def _check_chart(self, truth: ExpectedMetrics, chart: Chart, lines: list[Line]) -> None:
        assert chart.drawing is not None
        for (times, values), (unit, figure) in zip(chart.drawing.lines, lines, strict=False):
            what = f"{chart.parentWidget().accessibleName()}: {chart.accessibleName()}"  # type: ignore[union-attr]
            rows = self._whole_seconds(times, what)
            wanted = [figure(truth.samples[second]) for second in times[rows]]
            np.testing.assert_allclose(values[rows], wanted, 1e-5, _PRECISION.get(unit, 0.0), err_msg=what)

    def _check_stack(self, truth: ExpectedMetrics, node: NodeId) -> None:
        stack = stack_of(self.bridge.cluster, self.history, node, (0.0, 600.0))
        for row in self._whole_seconds(stack.times, "memory by VM"):
            there = {name: size for name, (owner, size) in truth.owners[stack.times[row]].items() if owner == node}
            for layer in stack.layers:
                wanted = sum(there.values()) if layer.is_rest else there.pop(layer.name, 0)
                assert layer.values[row] == pytest.approx(wanted, rel=1e-3), (layer.name, stack.times[row])
            assert stack.layers[-1].is_rest or not any(there.values())

    def _check_video(self, truth: ExpectedMetrics) -> None:
        for stream in stream_progress(truth.world):
            track = self.history.streams.track(stream.vm)
            assert track is not None
            times, _ = track.line()
            assert times[0] < 60
            assert times[-1] == pytest.approx(self.history.now_seconds, abs=0.1)
            assert track.totals() == (stream.stalls, pytest.approx(stream.stall_seconds, abs=0.1))


Line = tuple[str, Callable[[MetricsSample], float]]


def _columns(row: int, *names: str) -> list[Line]:
    def line(name: str) -> Line:
        unit = next((one for one in _PRECISION if one in name), "") if name.startswith("vm_") else ""
        return unit, lambda figures: float(getattr(figures, name)[row])

    return [line(name) for name in names]


def _expected(panel: MetricsPanel) -> Iterator[tuple[Chart, list[Line]]]:
    """The charts of a panel, each with the metrics of its lines."""
    if isinstance(panel, NodePanel):
        node, size = panel.node, panel.bridge.cluster.nodes[panel.node].memory_bytes
        yield panel.cpu, _columns(node, "node_cpu_share", "node_overhead_share")
        free: Line = ("bytes", lambda one: size - one.node_memory_bytes[node] if one.node_memory_bytes[node] else 0.0)
        yield panel.memory, [*_columns(node, "node_memory_bytes"), free]
        yield panel.network, _columns(node, "node_sent_bytes_per_second", "node_received_bytes_per_second")
    elif isinstance(panel, VmPanel):
        yield panel.cpu, _columns(panel.vm, "vm_cpu_share", "vm_cpu_wanted_share")
        names = ("vm_memory_bytes", "vm_memory_demand_bytes", "vm_memory_target_bytes", "vm_memory_balloon_bytes")
        is_dynamic = panel.bridge.cluster.vms[panel.vm].memory.settings.dynamic
        yield panel.memory, _columns(panel.vm, *(names if is_dynamic else names[:2]))
        yield panel.disks, _columns(panel.vm, "vm_iops", "vm_iops_wanted")
    elif isinstance(panel, LunPanel | SanPanel):
        luns = panel.luns()
        yield panel.operations, [("", lambda one: one.lun_iops[luns].sum())]
        yield panel.rate, [("", lambda one: one.lun_bytes_per_second[luns].sum())]
        yield panel.latency, [("", lambda one: one.lun_latency_seconds[luns].max())]
    elif isinstance(panel, VolumePanel):
        rates = ("volume_direct_bytes_per_second", "volume_redirected_bytes_per_second")
        yield panel.operations, _columns(panel.volume, "volume_iops")
        yield panel.rate, _columns(panel.volume, *rates)
        yield panel.latency, _columns(panel.volume, "volume_latency_seconds")
        yield panel.free, _columns(panel.volume, "volume_free_bytes")


@pytest.fixture
def lab(request: pytest.FixtureRequest, qtbot: QtBot, tmp_path: Path) -> Iterator[GraphedLab]:
    """A lab in which the first VM has moved to the other node."""
    made = GraphedLab(qtbot, getattr(request, "param", "article-lab"), tmp_path / "watched.hvlab")
    made.play(40)
    made.ask(LiveMigrate(FS01, NODE2 if made.bridge.cluster.vms[FS01].owner == NODE1 else NODE1))
    made.play(60)
    yield made
    made.close()


@pytest.mark.parametrize("lab", ["article-lab", "todays-business"], indirect=True)
def test_graphs_are_true_after_migration_failover_undo_and_reopening(lab: GraphedLab) -> None:
    lab.check()
    lab.ask(CrashNode(NODE2))
    while lab.bridge.cluster.vms[FS01].owner == NODE2:
        lab.play(60)
    assert lab.history.now_seconds < 600, "the graphs show 10 minutes"
    lab.check()
    lab.wait(lab.session.undo())
    lab.check(lab.requests[:-1])
    lab.wait(lab.session.redo())
    lab.check()
    lab.reopen()
    lab.check(has_video=False)


def test_graphs_forget_what_was_undone_when_something_else_happens(lab: GraphedLab) -> None:
    lab.ask(CrashNode(NODE2))
    lab.play(60)
    undone = list(lab.requests)
    lab.wait(lab.session.undo())
    lab.requests.pop()
    lab.ask(TurnOffVm(WEB01))
    lab.play(90)
    lab.check()

    assert lab.bridge.timeline is not None
    current = lab.bridge.timeline.branch
    (other,) = (one for one in lab.bridge.timeline.branches if one.id != current)
    for back_seconds in (5, 10):
        lab.wait(lab.session.look_at(other.last_ns - back_seconds * NANOSECONDS, other.id))
        lab.check(undone, has_video=False)
        assert lab.history.streams.track(FS01) is None
    lab.wait(lab.session.return_to_present())
    lab.check()
    lab.wait(lab.session.switch_to(other.id))
    lab.check(undone, has_video=False)
