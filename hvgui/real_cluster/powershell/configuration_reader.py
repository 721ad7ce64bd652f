"""Runs the collector script on threads of its own. Its results are delivered just before the next light reading."""

import logging
import threading
from collections.abc import Callable, Iterator
from functools import partial
from typing import NamedTuple

import msgspec
import numpy as np

from hvgui.exchange.inventory.collector import CollectorOptions, CollectorStep, PartKind, ScriptError
from hvgui.exchange.inventory.extent import ReadingExtent
from hvgui.exchange.inventory.format.powershell_json import InventoryError
from hvgui.exchange.inventory.merging.entries import JsonObject, entries_in, node_key, vm_key
from hvgui.exchange.recording.live_readings import FullReading, LightReading
from hvgui.exchange.recording.source import Connecting
from hvgui.real_cluster.powershell.assembler import Assembler
from hvgui.real_cluster.powershell.full_reading_plan import Collector, FullReadingPlan
from hvgui.real_cluster.powershell.known_names import KnownNames, collected_sections, known_names
from hvgui.real_cluster.powershell.light_samples import LightSamples
from hvgui.real_cluster.powershell.vm_reading_plan import VmReadingPlan

STALL_MS = 20_000
"""After the first full reading, parts are only delivered if the collector stalls this long. Each costs an import."""
_LONGEST_VM_READING_MS = 120_000
_MS_PER_FURTHER_VM = 10_000
"""A VM takes about 18 queries. A series can ask for all VMs of a node at once."""
_FILLED_BY_NODES = ("problems", "hosts", "vms")
_log = logging.getLogger(__name__)


class _ClosedError(Exception):
    """Stops the collector."""


class _Collected(NamedTuple):
    """An inventory or a part of one, as the collector has written it. `extent` is None for the whole cluster."""

    began_ms: int
    inventory: JsonObject
    extent: ReadingExtent | None


class SourceServices(NamedTuple):
    """What a `ConfigurationReader` needs from the source that owns it."""

    collector: Collector
    clock: Callable[[], int]
    post: Callable[[Callable[[], None]], None]
    """Runs a function on the source's thread."""
    on_error: Callable[[InventoryError], None]
    closed: threading.Event
    is_stepped: bool


class ConfigurationReader:
    """Runs the collector when it's due. It lives on the source's thread, to which each run posts from its own."""

    def __init__(self, assembler: Assembler, source: SourceServices) -> None:
        self.full_plan = FullReadingPlan()
        self.vm_plan = VmReadingPlan(self.full_plan)
        self.has_read_all = False
        self.progress = Connecting("")
        """The progress of the first full reading. Its text is empty once that is over."""
        self._assembler = assembler
        self._source = source
        self._samples = LightSamples()
        self._threads: list[threading.Thread] = []
        self._read_nodes: set[str] = set()
        self._vm_readings: list[_Collected] = []
        self._undelivered: _Collected | None = None
        """The parts of the full reading that haven't been delivered yet, joined into one."""
        self._due_ms = 0
        self._unmeasured: _Collected | None = None
        """A reading that was delivered before the counters had rates. It's repeated once they have."""

    def begin_what_is_due(self, host: str) -> None:
        """Start the collector for the readings that are due. `host` answers for the cluster."""
        for options in self.vm_plan.begin():
            self._start(host, options)
        if (full_options := self.full_plan.begin(self._source.clock())) is not None:
            if not self.has_read_all:
                self._read_nodes.clear()
                self._update_progress()
            self._start(host, full_options)

    def readings_before(self, reading: LightReading) -> Iterator[FullReading]:
        """Note a light reading, and yield what is to be delivered before it."""
        self._samples.on_reading(reading)
        if self.has_read_all and reading.cluster_answers:
            self.vm_plan.request_new_vms(reading, self._assembler.unknown_roles, self._assembler.names)
        vm_readings, self._vm_readings = self._vm_readings, []
        for collected in filter(None, (self._due_part(reading), *vm_readings)):
            inventory = self._samples.added_to(collected.inventory, reading)
            yield FullReading(collected.began_ms, msgspec.json.encode(inventory), collected.extent)

    def join(self) -> None:
        """Wait for the runs, which end once the source is closed."""
        for thread in self._threads:
            thread.join(timeout=3)

    def _due_part(self, reading: LightReading) -> _Collected | None:
        """Return the full reading, or the part of it, that is to be delivered now, and mark it as delivered."""
        has_rates = not np.isnan(reading.loads.node_cpu_share).all()
        due = None
        if self._undelivered is not None and reading.time_ms >= self._due_ms:
            due = self._undelivered
            self._undelivered = None
            self._unmeasured = None
            if not has_rates and due.extent is None and "samples" not in due.inventory:
                self._unmeasured = due
        elif has_rates:
            due, self._unmeasured = self._unmeasured, None
        return due

    def _start(self, host: str, options: CollectorOptions) -> None:
        run = partial(self._run, host, options, self._source.clock())
        if self._source.is_stepped:
            run()
            return
        self._threads = [thread for thread in self._threads if thread.is_alive()]
        self._threads.append(threading.Thread(target=run, name="hvgui-collector", daemon=True))
        self._threads[-1].start()

    # The thread of a run

    def _run(self, host: str, options: CollectorOptions, began_ms: int) -> None:
        try:
            on_step = partial(self._on_collector_step, options, began_ms)
            inventory = collected_sections(self._source.collector(host, options, on_step))
            self._source.post(partial(self._on_finished, options, began_ms, inventory, known_names(inventory)))
        except _ClosedError:
            return
        except Exception as error:  # noqa: BLE001 - without a result, no other reading would ever begin
            self._source.post(partial(self._on_failed, options, _as_inventory_error(error)))

    def _on_collector_step(self, options: CollectorOptions, began_ms: int, step: CollectorStep) -> None:
        if self._source.closed.is_set():
            raise _ClosedError
        limit_ms = _LONGEST_VM_READING_MS + _MS_PER_FURTHER_VM * (len(options.only_vms) - 1)
        if options.only_vms and self._source.clock() - began_ms > limit_ms:
            raise InventoryError(f"{options.only_node} hasn't answered.")
        for kind, content in step.parts:
            inventory = collected_sections(content)
            extent = None
            if kind is not PartKind.CONFIGURATION:
                extent = ReadingExtent(kind is PartKind.CLUSTER, tuple(map(node_key, entries_in(inventory, "hosts"))))
            part = _Collected(began_ms, inventory, extent)
            self._source.post(partial(self._on_part, part, known_names(inventory)))

    # The source's thread again

    def _on_part(self, part: _Collected, names: KnownNames) -> None:
        self._undelivered = _joined(self._undelivered, part)
        if self.has_read_all:
            self._due_ms = self._source.clock() + STALL_MS
        elif part.extent is None:
            self.has_read_all = True
            self.progress = Connecting("Reading the event logs and the history")
        else:
            self._read_nodes.update(part.extent.nodes)
            self._update_progress()
        self._assembler.names = self._assembler.names.updated(names)

    def _update_progress(self) -> None:
        read_count = len(self._read_nodes)
        node_count = max(1, len(self._assembler.nodes))
        fraction = min(read_count / node_count, 1.0)
        self.progress = Connecting(f"Reading the settings: {read_count} of {node_count} nodes", fraction)

    def _on_finished(self, options: CollectorOptions, began_ms: int, inventory: JsonObject, names: KnownNames) -> None:
        self._assembler.names = self._assembler.names.updated(names)
        if options.only_vms:
            read_vms = tuple(map(vm_key, entries_in(inventory, "vms")))
            self.vm_plan.end(options.only_node, read_vms)
            if read_vms:
                self._vm_readings.append(_Collected(began_ms, inventory, ReadingExtent(vms=read_vms)))
            return
        self.full_plan.end(self._source.clock(), has_succeeded=True)
        self._undelivered = _Collected(began_ms, inventory, None)
        self._due_ms = 0
        self.has_read_all = True
        self.progress = Connecting("")

    def _on_failed(self, options: CollectorOptions, error: InventoryError) -> None:
        if options.only_vms:
            _log.info("a full reading takes the place of that of single VMs: %s", error)
            self.vm_plan.end(options.only_node, ())
            if isinstance(error, ScriptError) and error.obstacle is not None and error.obstacle.is_refusal:
                self._source.on_error(error)
            return
        self.full_plan.end(self._source.clock(), has_succeeded=False)
        self.progress = Connecting("")
        self._source.on_error(error)


def _joined(earlier: _Collected | None, part: _Collected) -> _Collected:
    if earlier is None or earlier.extent is None or part.extent is None or earlier.began_ms != part.began_ms:
        return part
    inventory = earlier.inventory | part.inventory
    for section in _FILLED_BY_NODES:
        inventory[section] = [*entries_in(earlier.inventory, section), *entries_in(part.inventory, section)]
    extent = ReadingExtent(earlier.extent.cluster or part.extent.cluster, earlier.extent.nodes + part.extent.nodes)
    return _Collected(part.began_ms, inventory, extent)


def _as_inventory_error(error: Exception) -> InventoryError:
    if isinstance(error, InventoryError):
        return error
    if isinstance(error, OSError):
        return InventoryError(
            f"Can't run the collector: {error.strerror or error}. Check the space for temporary files."
        )
    _log.error("a full reading has failed", exc_info=error)
    return InventoryError(f"The configuration wasn't read after an internal error ({type(error).__name__}: {error}).")
