"""Runs an analysis in the session, reports its results, and detects whether the lab has changed since."""

from __future__ import annotations

from collections.abc import Iterable
from concurrent.futures import Future
from typing import TYPE_CHECKING, Any

from PySide6.QtCore import QObject, QTimer, Signal

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import Changes
from hvgui.cluster.records.network import Link
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.storage_pool import StoragePool
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.what_if import WhatIfCase, WhatIfKind, WhatIfReport
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.gui.features.analysis.what_if.form import known_paces, measured_paces, work_seconds
from hvgui.gui.model.standing_question import StandingQuestion
from hvgui.gui.style.settings import remember, remembered_number
from hvgui.gui.style.translate import counted, tr

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge
    from hvgui.lab.what_if.background import Study

_POLL_MS = 100
_PACE = "what-if/pace"
_PACES = (0.05, 20.0)
"""Limits for plausible factors of earlier measurements."""


class StudyRun(QObject):
    """Runs one analysis at a time."""

    began = Signal()
    """Emitted when `cluster` and `time_ns` are known."""
    came = Signal(object)
    """Emitted with new results."""
    ended = Signal(object)
    """Emitted with the final report."""
    failed = Signal(str)
    aged = Signal()
    """Emitted when `changes_text` may have changed."""

    def __init__(self, bridge: Bridge, parent: QObject) -> None:
        super().__init__(parent)
        self._bridge = bridge
        self._study: Study | None = None
        self.cluster: Cluster | None = None
        """The cluster that was analyzed."""
        self.time_ns = 0
        self.is_of_past = False
        self.changes: ClusterChanges | None = None
        self._early: list[Changes] = []
        """Changes that occurred before the analyzed cluster was known."""
        self._timer = QTimer(self)
        self._timer.setObjectName("what-if progress")
        self._timer.setInterval(_POLL_MS)
        self._timer.timeout.connect(self._look)
        self._cases: tuple[WhatIfCase, ...] = ()
        # An analysis takes too long to be repeated unasked, so a change only marks its results as old.
        self._question = StandingQuestion("what-if analysis", bridge, self, self._begin_study, rest_ms=None)
        self._question.outdated.connect(self.aged)
        self._question.answered.connect(self._end)
        self._question.failed.connect(self._fail)
        bridge.cluster_changed.connect(self._changed)
        bridge.world_replaced.connect(self._replaced)

    @property
    def is_busy(self) -> bool:
        """Whether an analysis is running."""
        return self._study is not None

    @property
    def changes_text(self) -> str:
        """A sentence on how the lab has changed since the analysis began. Empty if it hasn't."""
        if self.changes is None:
            return ""
        # Not everything that a request can change is compared.
        return self.changes.words or (
            tr("The lab has changed since this analysis.") if self._question.has_changed else ""
        )

    @property
    def paces(self) -> dict[WhatIfKind, float]:
        """The factors between measured and recorded times, by kind."""
        remembered = {kind: remembered_number(f"{_PACE}/{kind.name}") for kind in WhatIfKind}
        believed = {kind: min(_PACES[1], max(_PACES[0], pace)) for kind, pace in remembered.items() if pace > 0.0}
        return known_paces({}, believed)

    @property
    def rest_seconds(self) -> float | None:
        """The estimated remaining time, or None if unknown."""
        study = self._study
        if study is None or study.cluster is None or study.done < 2:
            return None
        paces = known_paces(measured_paces(study.took, study.cluster), self.paces)
        return work_seconds(study.left.values(), study.cluster, paces) / study.workers

    def begin(self, cases: tuple[WhatIfCase, ...]) -> None:
        """Simulate scenarios on the lab's current state."""
        self.cluster, self.changes = None, None
        self._early.clear()
        timeline = self._bridge.timeline
        self.is_of_past = timeline is not None and timeline.looking_at_ns is not None
        self._cases = cases
        self._question.ask()

    def _begin_study(self) -> Future[WhatIfReport]:
        self._study = self._bridge.session.study(self._cases)
        self._timer.start()
        return self._study.answer

    def cancel(self) -> None:
        """Cancel the analysis. The report then contains the results so far."""
        if self._study is not None:
            self._study.cancel()

    def drop(self) -> None:
        """Cancel the analysis without reporting results."""
        self.cancel()
        self._question.cancel()
        self._timer.stop()
        self._study = None

    def _look(self) -> None:
        study = self._study
        if study is None:
            return
        if self.cluster is None and study.cluster is not None and study.time_ns is not None:
            self.cluster, self.time_ns = study.cluster, study.time_ns
            self.changes = ClusterChanges(study.cluster)
            for changes in self._early:
                self.changes.take(changes)
            self.began.emit()
        news = study.news()
        if news:
            self.came.emit(news)

    def _stop_looking(self) -> Study | None:
        """Report the last results, and return the study that has ended."""
        self._look()
        self._timer.stop()
        study, self._study = self._study, None
        return study

    def _end(self, report: WhatIfReport) -> None:
        if (study := self._stop_looking()) is not None:
            self._remember_paces(study)
            self.ended.emit(report)

    def _fail(self, why: str) -> None:
        study = self._stop_looking()
        if study is None or study.answer.cancelled():
            self.failed.emit(tr("The lab was closed."))
        else:
            self.failed.emit(tr("The analysis failed with an error: {why}.", why=why))

    def _remember_paces(self, study: Study) -> None:
        if study.cluster is not None:
            for kind, pace in measured_paces(study.took, study.cluster).items():
                remember(f"{_PACE}/{kind.name}", pace)

    def _changed(self, changes: Changes) -> None:
        if self.changes is None:
            if self.is_busy:
                self._early.append(changes)
        else:
            before = self.changes.words
            self.changes.take(changes)
            if self.changes.words != before:
                self.aged.emit()

    def _replaced(self) -> None:
        if self.changes is not None:
            self.changes.another_world()
            self.aged.emit()


class ClusterChanges:
    """Compares the current cluster with the one that was analyzed."""

    def __init__(self, tried: Cluster) -> None:
        self._tried = tried
        self._nodes: set[NodeId] = set()
        self._vms: set[VmId] = set()
        self._links: set[tuple[int, int]] = set()
        self._is_another = self._has_other_pool = False

    def another_world(self) -> None:
        """Note that another moment or branch is shown."""
        self._is_another = True

    def take(self, changes: Changes) -> None:
        """Note changed and deleted records."""
        self._vms.update(changes.removed_vms)
        for record in changes.records:
            if isinstance(record, VirtualMachine):
                _note(self._vms, record.id, _differs(_of_vm, record, self._tried.vms.get(record.id)))
            elif isinstance(record, Node):
                _note(self._nodes, record.id, _differs(_of_node, record, self._tried.nodes.get(record.id)))
            elif isinstance(record, Link):
                _note(self._links, record.key, self._tried.links.get(record.key) != record)
            elif isinstance(record, StoragePool):
                self._has_other_pool = _of_pool(record) != _of_pool(self._tried.pool)

    @property
    def words(self) -> str:
        """Describe what has changed, or return an empty string."""
        if self._is_another:
            return tr("The lab now shows a different point in time.")
        parts = [
            counted(len(changed), one, many)
            for changed, one, many in (
                (self._nodes, "{count} node", "{count} nodes"),
                (self._vms, "{count} virtual machine", "{count} virtual machines"),
                (self._links, "{count} link", "{count} links"),
            )
            if changed
        ]
        parts += [tr("the pool")] * self._has_other_pool
        return tr("The lab has changed since this analysis: {what}.", what=", ".join(parts)) if parts else ""


def _of_pool(pool: StoragePool) -> object:
    """Return what matters of a pool: which repairs are left, but not how far they are."""
    volumes = [(one.lun, [(repair.node, repair.drive) for repair in one.repairs]) for one in pool.volumes]
    return pool.drives, pool.in_maintenance, pool.repair_speed, volumes


def _note(into: set[Any], key: object, differs: bool) -> None:
    if differs:
        into.add(key)
    else:
        into.discard(key)


def _differs(essence: Any, now: Any, before: Any) -> bool:
    return bool(before is None or essence(now) != essence(before))


def _of_vm(vm: VirtualMachine) -> Iterable[object]:
    """Return the values that affect a simulation, except those that change by themselves."""
    owners = vm.preferred_owners, vm.possible_owners, vm.anti_affinity
    return (
        vm.owner,
        vm.state,
        vm.vcpus,
        vm.memory.settings,
        vm.load,
        vm.clients,
        vm.priority,
        vm.highly_available,
        owners,
    )


def _of_node(node: Node) -> Iterable[object]:
    place = node.site, node.rack, node.chassis
    return (node.state, node.service, node.is_member, node.processor, node.memory_bytes, node.live_migrations, place)
