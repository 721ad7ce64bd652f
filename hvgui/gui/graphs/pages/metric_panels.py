"""The graph panels of nodes, VMs, LUNs, Cluster Shared Volumes and SANs."""

from typing import TYPE_CHECKING

import numpy as np
from PySide6.QtWidgets import QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import RecordFact
from hvgui.cluster.records.sources import Input, Source
from hvgui.cluster.records.storage import Lun, San, Volume
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.knowledge.assumed_figures import (
    CPU_USAGE,
    MEMORY_DEMAND,
    MEMORY_IN_USE,
    rests_on_stand_in,
)
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.values.ids import LunId, NodeId, SanId, VmId, VolumeId
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.graphs.axes import Quantity
from hvgui.gui.graphs.chart import Chart
from hvgui.gui.graphs.colors import ColorRole
from hvgui.gui.graphs.mark_bands import labeled_bands, marks_in_view
from hvgui.gui.graphs.migration_drawing import blackout_bands, draw_stream, series_of, stream_style
from hvgui.gui.graphs.pages.graph_panel import GraphPanel
from hvgui.gui.graphs.plotting.plot import ChartStyle, Drawing, LineStyle, ShadedBand
from hvgui.gui.measurements.metric_history import StoredMetrics
from hvgui.gui.measurements.ring_buffers import EMPTY_LINE, Series
from hvgui.gui.model.labels.figures import is_latency_assumed, is_sample_assumed
from hvgui.gui.model.terms import is_simulated
from hvgui.gui.style.translate import tr

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge

_ROLES = (ColorRole.MAIN, ColorRole.SECOND, ColorRole.THIRD, ColorRole.LIMIT)


def usual_lines(*names: str) -> tuple[LineStyle, ...]:
    """Return line styles. The first line is the most important one, filled and in the strongest color."""
    return tuple(LineStyle(tr(name), _ROLES[place], filled=not place) for place, name in enumerate(names))


def _cpu_style(*names: str) -> ChartStyle:
    return ChartStyle(tr("Processor"), Quantity.SHARE, usual_lines(*names), min_top=1.0)


def _memory_style(lines: tuple[LineStyle, ...], min_top_bytes: float) -> ChartStyle:
    return ChartStyle(tr("Memory"), Quantity.BYTES, lines, min_top=min_top_bytes)


def mark_loads(cluster: Cluster, vm: VirtualMachine, cpu: Chart, memory: Chart) -> None:
    """Say in the titles of a VM's charts whether their loads are assumed or estimated."""
    cpu.mark_as_assumed(is_sample_assumed(cluster, vm, Input.CPU_LOAD))
    is_estimated = is_simulated() and source_of(cluster, Input.MEMORY_DEMAND, vm) is Source.ESTIMATED
    memory.mark_as_assumed(is_sample_assumed(cluster, vm, *MEMORY_DEMAND), is_estimated=is_estimated)


class MetricsPanel(GraphPanel):
    """A panel whose time axis follows the lab's clock."""

    def __init__(self, bridge: Bridge, title: str, parent: QWidget | None = None) -> None:
        super().__init__(bridge, title, parent)
        self.is_measured = bridge.following is not None
        """Whether the panel's values come from readings, which lack what only a simulation knows."""
        self.offer_spans()

    def add_chart(self, style: ChartStyle) -> Chart:
        chart = super().add_chart(style)
        chart.is_measured = self.is_measured
        return chart

    def span_shown(self) -> tuple[float, float]:
        """Return the visible time span: the last seconds, or the first ones at the beginning."""
        end = max(self.history.now_seconds, self.span_seconds)
        return end - self.span_seconds, end

    def draw(self, chart: Chart, times: Series, *lines: Series, bands: tuple[ShadedBand, ...] = ()) -> None:
        """Draw lines with common times, in the order of the chart's styles."""
        chart.draw(Drawing(tuple((times, line) for line in lines), *self.span_shown(), bands))

    def explain_if_empty(self, times: Series) -> None:
        """Explain why there is no line yet. A lab that was never started has a single value."""
        if len(times) > 1:
            self.status.show_message("")
        elif self.history.is_looking:
            self.status.show_message(tr("No data was recorded for this moment."))
        else:
            self.status.show_message(tr("No data yet. Press Play to start the simulation."))


class NodePanel(MetricsPanel):
    """Processor, memory and network of a node."""

    def __init__(self, bridge: Bridge, node: NodeId) -> None:
        record = bridge.cluster.nodes.get(node)
        name = record.name if record is not None else tr("a node that was removed")
        super().__init__(bridge, tr("Graphs of {name}", name=name))
        self.node = node
        self.cpu = self.add_chart(_cpu_style("Used", "Hypervisor"))
        memory_lines = (
            LineStyle(tr("Used"), ColorRole.MAIN, filled=True),
            LineStyle(tr("Available"), ColorRole.THIRD),
            LineStyle(tr("Reserved for host"), ColorRole.LIMIT, dashed=True),
        )
        memory_bytes = record.memory_bytes if record is not None else 0
        self.memory = self.add_chart(_memory_style(memory_lines, memory_bytes))
        network_lines = (LineStyle(tr("Sent"), ColorRole.SECOND), LineStyle(tr("Received"), ColorRole.MAIN))
        self.network = self.add_chart(ChartStyle(tr("Network"), Quantity.RATE, network_lines))

    def refresh(self) -> None:
        """Update the graphs of the node."""
        record = self.bridge.cluster.nodes.get(self.node)
        if record is None:
            self.status.show_message(tr("This node is no longer in the cluster."))
            return
        start, end = self.span_shown()
        times, cpu, memory, sent, received = self.history.node_series(self.node, start)
        self.explain_if_empty(times)
        self.cpu.mark_as_assumed(is_sample_assumed(self.bridge.cluster, record, *CPU_USAGE))
        self.memory.mark_as_assumed(is_sample_assumed(self.bridge.cluster, record, *MEMORY_IN_USE))
        overhead_times, overhead, _shadow = self.history.overhead_series(self.node, start)
        overhead_text = Quantity.OVERHEAD.text_of(overhead[-1]) if len(overhead) else None
        self.cpu.draw(Drawing(((times, cpu), (overhead_times, overhead)), start, end, figures={1: overhead_text}))
        # A node that is down uses no memory, and has none available either.
        unused = np.maximum(0.0, record.memory_bytes - memory)
        free = np.where(memory <= 0.0, 0.0, unused)
        reserve = np.array([start, end]), np.full(2, float(record.root_reserve_bytes))
        is_known = len(memory) and not np.isnan(memory[-1]) and record.unanswered_since_ns is None
        used = None
        if is_known:
            used = tr("{used} of {whole}", used=format_bytes(memory[-1]), whole=format_bytes(record.memory_bytes))
        self.memory.draw(Drawing(((times, memory), (times, free), reserve), start, end, figures={0: used}))
        self.network.mark_as_assumed(is_sample_assumed(self.bridge.cluster, record, Input.NETWORK_LOAD))
        self.draw(self.network, times, sent, received)


class VmPanel(MetricsPanel):
    """Processor, memory, disks and video buffer of a VM."""

    def __init__(self, bridge: Bridge, vm: VmId) -> None:
        record = bridge.cluster.vms.get(vm)
        name = record.name if record is not None else tr("a virtual machine that was deleted")
        super().__init__(bridge, tr("Graphs of {name}", name=name))
        self.vm = vm
        self.cpu = self.add_chart(_cpu_style("Used", "Demand"))
        memory_lines = usual_lines("Assigned", "Demand", "Target", "Balloon")
        startup_bytes = record.memory.settings.startup_bytes if record is not None else 0
        self.memory = self.add_chart(_memory_style(memory_lines, startup_bytes))
        self.disks = self.add_chart(ChartStyle(tr("Disks"), Quantity.OPERATIONS, usual_lines("Used", "Demand")))
        self.stream = self.add_chart(stream_style())

    def refresh(self) -> None:
        """Update the graphs of the VM."""
        record = self.bridge.cluster.vms.get(self.vm)
        if record is None:
            self.status.show_message(tr("This VM is no longer in the cluster."))
            return
        start, end = self.span_shown()
        times, cpu, wanted, memory, demand = self.history.vm_series(self.vm, start)
        self.explain_if_empty(times)
        mark_loads(self.bridge.cluster, record, self.cpu, self.memory)
        bands = labeled_bands(marks_in_view(self.bridge, record, start, end), start, end)
        self.draw(self.cpu, times, cpu, wanted, bands=bands)
        target_times, target, balloon = self.history.seen(StoredMetrics.VM_MEMORY, self.vm, start)
        if not record.memory.settings.dynamic:
            target_times = target = balloon = EMPTY_LINE[0]
        lines = ((times, memory), (times, demand), (target_times, target), (target_times, balloon))
        self.memory.draw(Drawing(lines, start, end, bands))
        self.disks.mark_as_assumed(is_sample_assumed(self.bridge.cluster, record, Input.DISK_LOAD))
        self.draw(self.disks, *self.history.seen(StoredMetrics.VM_DISKS, self.vm, start), bands=bands)
        track = self.history.streams.track(self.vm)
        has_video = track is not None or record.clients.video is not None
        self.charts.offer(self.stream, is_offered=has_video and not self.is_measured)
        if track is not None:
            self.stream.draw(draw_stream(track, start, end, self._blackouts_since(start)))
        else:
            self.stream.draw(Drawing((EMPTY_LINE,), start, end, description=tr("nothing streamed yet")))

    def _blackouts_since(self, start_seconds: float) -> tuple[ShadedBand, ...]:
        bands: list[ShadedBand] = []
        for task in self.history.migrations.ended_of(self.vm):
            bands += blackout_bands(series_of(self.bridge, task))
        return tuple(band for band in bands if band.end_seconds > start_seconds)


class StoragePanel(MetricsPanel):
    """Operations, throughput and latency. Subclasses define the objects."""

    def __init__(self, bridge: Bridge, record: Lun | San | Volume | None, *rates: str) -> None:
        """`rates`: the names of the lines of throughput."""
        super().__init__(bridge, tr("Graphs of {name}", name="–" if record is None else record.name))
        operations = ChartStyle(tr("Operations"), Quantity.OPERATIONS, usual_lines("Reads and writes"))
        self.operations = self.add_chart(operations)
        self.rate = self.add_chart(ChartStyle(tr("Throughput"), Quantity.RATE, usual_lines(*rates)))
        latency = ChartStyle(tr("Latency"), Quantity.LATENCY, (LineStyle(tr("Latency per operation"), ColorRole.MAIN),))
        self.latency = self.add_chart(latency)
        self.latency.mark_as_assumed(is_latency_assumed(bridge.cluster))
        self.charts.offer(self.latency, is_offered=not self.is_measured)
        self._record = record

    def mark_load(self) -> None:
        """Say whether VMs whose disk load wasn't measured count as idle."""
        is_assumed = is_sample_assumed(self.bridge.cluster, self._record, Input.DISK_LOAD)
        self.operations.mark_as_assumed(is_assumed)
        self.rate.mark_as_assumed(is_assumed)


class LunsPanel(StoragePanel):
    """Several LUNs together. The latency is that of the busiest one."""

    def luns(self) -> list[LunId]:
        """The LUNs that are shown."""
        raise NotImplementedError

    def refresh(self) -> None:
        """Update the graphs."""
        start, _ = self.span_shown()
        all_series = [self.history.seen(StoredMetrics.LUNS, lun, start) for lun in self.luns()]
        # A new LUN may not have a row yet.
        measured = [series for series in all_series if len(series[0])]
        times = iops = rate = latency = np.empty(0)
        if measured:
            times = measured[0][0]
            complete = [series for series in measured if len(series[0]) == len(times)]
            iops = np.sum([series[1] for series in complete], axis=0)
            rate = np.sum([series[2] for series in complete], axis=0)
            latency = np.max([series[3] for series in complete], axis=0)
        self.explain_if_empty(times)
        self.mark_load()
        self.draw(self.operations, times, iops)
        self.draw(self.rate, times, rate)
        self.draw(self.latency, times, latency)


class LunPanel(LunsPanel):
    """One LUN."""

    def __init__(self, bridge: Bridge, lun: LunId) -> None:
        super().__init__(bridge, bridge.cluster.luns.get(lun), "Read and written")
        self.lun = lun

    def luns(self) -> list[LunId]:
        return [self.lun]


class SanPanel(LunsPanel):
    """All LUNs of a SAN."""

    def __init__(self, bridge: Bridge, san: SanId) -> None:
        super().__init__(bridge, bridge.cluster.sans.get(san), "Read and written")
        self.san = san

    def luns(self) -> list[LunId]:
        return [lun.id for lun in self.bridge.cluster.luns.values() if lun.san == self.san]


class VolumePanel(StoragePanel):
    """One Cluster Shared Volume: direct and redirected access, and free space."""

    def __init__(self, bridge: Bridge, volume: VolumeId) -> None:
        direct = "Direct" if bridge.following is None else "Read and written by VMs"
        super().__init__(bridge, bridge.cluster.volumes.get(volume), direct, "Redirected")
        self.volume = volume
        free = (LineStyle(tr("Free"), ColorRole.THIRD, filled=True),)
        self.free = self.add_chart(ChartStyle(tr("Free space"), Quantity.BYTES, free))

    def refresh(self) -> None:
        """Update the graphs of the volume."""
        start, _ = self.span_shown()
        times, iops, direct, redirected, latency, free = self.history.seen(StoredMetrics.VOLUMES, self.volume, start)
        self.explain_if_empty(times)
        self.mark_load()
        self.draw(self.operations, times, iops)
        self.draw(self.rate, times, direct, redirected)
        self.draw(self.latency, times, latency)
        record = self.bridge.cluster.volumes.get(self.volume)
        if record is not None and not self.is_measured:
            is_size_assumed = rests_on_stand_in(self.bridge.cluster, record, Input.VOLUME_SIZE)
            self.free.mark_as_assumed(
                is_size_assumed or source_of(self.bridge.cluster, RecordFact.USED_SPACE, record).is_stand_in
            )
        self.draw(self.free, times, free)
