"""What the band needs to know beside the lab's incidents: the VMs that are unavailable, when waits will end, and which
results were closed."""

from __future__ import annotations

import time
import zlib
from collections.abc import Callable
from concurrent.futures import Future
from typing import Any, TypeVar

from PySide6.QtCore import QObject, QTimer, Signal

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.ids import NodeId, VmId
from hvgui.cluster.machines import VirtualMachine, VmState
from hvgui.cluster.nodes import DrainState
from hvgui.cluster.records import Changes
from hvgui.cluster.storage import Volume
from hvgui.cluster.tasks import Task, TaskKind
from hvgui.gui.look.settings import remember, remembered_list
from hvgui.gui.model.bridge import Bridge
from hvgui.lab.messages.frames import Milestones, Opening
from hvgui.lab.messages.incidents import Incident, IncidentLog, Outage, is_restarting

_T = TypeVar("_T")
_CLOSED_KEY, _MOST_CLOSED = "band/closed", 200
_SLOW_SECONDS, _REST_FOR_WORK = 0.02, 10
"""An answer that took longer than the first value is reused for that time multiplied by the second, even if the cluster
changes.
"""
_UNKNOWN = Milestones({}, {})


def is_unavailable(cluster: Cluster, vm: VirtualMachine) -> bool:
    """Return whether a VM has failed, is paused because of its storage, or is being restarted by a failover."""
    return vm.state is VmState.CRITICAL or vm.state is VmState.PAUSED_CRITICAL or is_restarting(cluster, vm.task)


class Incidents(QObject):
    """Belongs to a bridge. It does nothing while the lab is paused."""

    changed = Signal()
    """Emitted when a forecast has arrived or a result was dismissed."""

    def __init__(self, bridge: Bridge, parent: QObject) -> None:
        super().__init__(parent)
        self._bridge = bridge
        self._closed = remembered_list(_CLOSED_KEY)
        self._known: dict[Callable[..., Any], Any] = {}
        self._resting = QTimer(self)
        self._resting.setObjectName("outage is counted again")
        self._resting.setSingleShot(True)
        self._resting.timeout.connect(self.changed)
        self._begin()
        bridge.world_replaced.connect(self._take_world)
        bridge.cluster_changed.connect(self._take_changes)

    def _begin(self) -> None:
        cluster = self._bridge.cluster
        self.unavailable: set[VmId] = {vm.id for vm in cluster.vms.values() if is_unavailable(cluster, vm)}
        self._known.clear()
        self._resting.stop()
        self._known_of: tuple[Outage | None, int] = (None, 0)
        """The outage that the answers are about, and the number of its causes."""
        self._revision = -1
        self._left_at_ask: dict[NodeId, int] = {}
        self._milestones = _UNKNOWN
        self._asked_about: object = None
        self._future: Future[Milestones] | None = None

    @property
    def log(self) -> IncidentLog:
        """The incidents up to the moment that is shown."""
        return self._bridge.incidents

    def of_outage(self, ask: Callable[[Cluster, Outage, set[VmId]], _T], outage: Outage) -> _T:
        """Return the cached result of a function of the outage and the unavailable VMs.

        It is recomputed only after these change, because it may examine thousands of VMs.
        """
        is_new = self._known_of != (outage, len(outage.causes))
        if is_new or (self._revision != self.log.revision and not self._resting.isActive()):
            self._known_of, self._revision = (outage, len(outage.causes)), self.log.revision
            self._known.clear()
        if ask not in self._known:
            began = time.thread_time()
            self._known[ask] = ask(self._bridge.cluster, outage, self.unavailable)
            seconds = time.thread_time() - began
            if seconds > _SLOW_SECONDS:
                self._resting.start(round(1000 * _REST_FOR_WORK * seconds))
        answer: _T = self._known[ask]
        return answer

    def milestones(self) -> Milestones:
        """Return when waiting periods will end, as far as is known.

        The forecast is renewed after each request and each node state change.
        """
        cluster, timeline = self._bridge.cluster, self._bridge.timeline
        about = (
            [(node.state, node.service, node.drain, node.silent_since_ns) for node in cluster.nodes.values()],
            any(task.kind is TaskKind.FAILOVER for task in cluster.tasks.values()),
            [one.id for one in cluster.operations.running],
            timeline.commands[-1:] if timeline is not None else (),
        )
        left = {
            node.id: len(cluster.vms_on(node.id))
            for node in cluster.nodes.values()
            if node.drain is DrainState.IN_PROGRESS
        }
        # The end of a long drain may have been too far ahead for the last forecast.
        unknown = (node for node in left if node not in self._milestones.drained_ns)
        is_nearer = self._future is None and any(2 * left[node] < self._left_at_ask.get(node, 0) for node in unknown)
        if about != self._asked_about or is_nearer:
            self._asked_about, self._milestones, self._left_at_ask = about, _UNKNOWN, left
            try:
                self._future = self._bridge.session.milestones()
            except RuntimeError:  # The lab is being closed.
                return _UNKNOWN
            self._bridge.follow(self._future, self._take_milestones)
        return self._milestones

    def _take_milestones(self, future: Future[Milestones]) -> None:
        if future is self._future and not future.cancelled() and future.exception() is None:
            self._milestones, self._future = future.result(), None
            self.changed.emit()

    # Dismissed results

    def is_closed(self, incident: Incident) -> bool:
        """Return whether the user has dismissed an incident's result, in this session or an earlier one."""
        return self._key(incident) in self._closed

    def close(self, incident: Incident) -> None:
        """Stop showing the result of an incident."""
        self._keep_closed([*self._closed, self._key(incident)][-_MOST_CLOSED:])
        self.changed.emit()

    def _key(self, incident: Incident) -> str:
        """Return a unique key from the lab and the result's time and identity.

        An outage that continues gets a new key.
        """
        if isinstance(incident, Outage):
            time_ns, what = max(incident.causes[-1].time_ns, incident.recovered_ns), incident.causes[-1]
        else:
            time_ns, what = incident.first.time_ns, incident.first
        return f"{self._lab} {time_ns} {what.serial}"

    @property
    def _lab(self) -> str:
        return f"{zlib.crc32(str(self._bridge.session.path).encode(errors='replace')):x}"

    def _keep_closed(self, closed: list[str]) -> None:
        if closed != self._closed:
            self._closed = closed
            remember(_CLOSED_KEY, closed)

    # Changes

    def _take_world(self, opening: Opening) -> None:
        self._begin()
        timeline = self._bridge.timeline
        if timeline is None or timeline.looking_at_ns is None:
            # An operation that was undone shows its result again when it's repeated.
            last = opening.events[-1].serial if opening.events else 0
            self._keep_closed([key for key in self._closed if not _is_after(key, self._lab, last)])

    def _take_changes(self, changes: Changes) -> None:
        cluster = self._bridge.cluster
        has_changed = bool(changes.removed_vms or changes.removed_nodes)
        for record in changes.records:
            if isinstance(record, VirtualMachine):
                has_changed = has_changed or record.id in self.unavailable
                if is_unavailable(cluster, record):
                    self.unavailable.add(record.id)
                    has_changed = True
                else:
                    self.unavailable.discard(record.id)
            elif not isinstance(record, Task | Volume):
                has_changed = True
        self.unavailable.difference_update(changes.removed_vms)
        if has_changed:
            self._revision = -1


def _is_after(key: str, lab: str, serial: int) -> bool:
    parts = key.split()
    return len(parts) == 3 and parts[0] == lab and parts[2].isdecimal() and int(parts[2]) > serial
