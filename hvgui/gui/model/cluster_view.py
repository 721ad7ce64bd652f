"""The view model of the cluster: the latest state of every object, its incidents, and what has changed.

Tree, tables, headers and panes read from here and update on `refreshed`, at most five times a second. A burst of a
thousand changes costs each view only one repaint. What only drifts is passed on less often: see `drift.py`.
"""

import time
import zlib
from collections import Counter
from collections.abc import Callable
from concurrent.futures import Future
from typing import Any

import msgspec
from PySide6.QtCore import QObject, QTimer, Signal

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.balancing import Tips
from hvgui.cluster.records.changes import Changes
from hvgui.cluster.records.gaps import FactGaps
from hvgui.cluster.records.network import Link, Network
from hvgui.cluster.records.nodes import DrainState, Node
from hvgui.cluster.records.quorum import HeartbeatSettings, QuorumSettings
from hvgui.cluster.records.storage import Lun, NodeDrive, San, StoragePath, Volume
from hvgui.cluster.records.storage_pool import StoragePool
from hvgui.cluster.records.tasks import Task, TaskKind
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.results.assessment import Assessment
from hvgui.cluster.results.incident import WhatHappened
from hvgui.cluster.results.metrics import MetricsSample, MigrationProgress
from hvgui.cluster.rules.quorum import QuorumStatus, shown_quorum_status
from hvgui.cluster.rules.vms.vm_lookup import namesakes_in
from hvgui.cluster.values.ids import NodeId, TaskId, VmId
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.drift import has_only_new_space, has_only_new_usage, is_drift_due
from hvgui.gui.model.folders import Folders, GatheredVms
from hvgui.gui.model.health import HealthMonitor
from hvgui.gui.model.labels.vms import vm_status
from hvgui.gui.model.live_query import LiveQuery
from hvgui.gui.model.looks.memory_shortage import starving_vms
from hvgui.gui.model.objects import Ref, vm_ref
from hvgui.gui.model.scheduling.sleeping_timer import SleepingTimer
from hvgui.gui.model.scheduling.slices import STEPS, Slices
from hvgui.gui.model.seen_incidents import SeenIncidents
from hvgui.gui.model.terms import use_terms_for
from hvgui.gui.model.vm_counts import VmCounts
from hvgui.gui.style.settings import remember, remembered_list
from hvgui.gui.style.translate import use_terms_of
from hvgui.lab.incidents.incident_log import IncidentLog, is_restarting
from hvgui.lab.incidents.tracked_incidents import Incident, Outage
from hvgui.lab.messages.frames import Frame, Milestones, Opening
lazy from hvgui.requests.verdicts.assessment import assess

REFRESH_MS = 200
_UNSEEN_REFRESH_MS = 5_000
"""While nobody sees the views, only Health and the notifications wait for a refresh."""
_REFRESHES_PER_METRICS = 3
_FOLLOWED_DEBOUNCE_MS = 30_000
_AFFECT_COMMUNICATION = (Node, Link, Network, QuorumSettings, HeartbeatSettings)
"""Records that determine which nodes can communicate."""
_AFFECT_VOTES = (*_AFFECT_COMMUNICATION, Lun, San, StoragePath, StoragePool, FactGaps)
"""Records that determine which nodes have quorum, and the state of the storage."""

_CLOSED_KEY, _MAX_CLOSED = "band/closed", 200
_SLOW_SECONDS, _KEEP_FACTOR = 0.02, 10
"""An answer that took longer than the first value is reused for that time multiplied by the second, even if the cluster
changes.
"""
_UNKNOWN = Milestones({}, {})


class Refresh(msgspec.Struct):
    """What has changed since the previous refresh."""

    vms: set[VmId] = msgspec.field(default_factory=set)
    """VMs whose record, task or progress has changed."""
    removed_vms: set[VmId] = msgspec.field(default_factory=set)
    renamed_vms: set[VmId] = msgspec.field(default_factory=set)
    nodes: set[NodeId] = msgspec.field(default_factory=set)
    """Nodes whose record or set of VMs has changed."""
    tasks: set[TaskId] = msgspec.field(default_factory=set)
    ended_tasks: list[Task] = msgspec.field(default_factory=list)
    things: bool = False
    """Whether storage, volumes, networks, links or the set of servers has changed."""
    metrics: bool = False
    """Whether there are new measurements for nodes and VMs."""
    is_change: bool = False
    """Whether a record has changed, or a task has ended. Drift and the progress of a migration don't count."""
    drift: bool = False
    """Whether checks that depend on memory in use or on used space are due again. See `drift.py`."""
    replaced: bool = False
    """Whether another moment or branch is shown. In that case everything is listed as changed."""

    @property
    def may_change_checks(self) -> bool:
        """Whether the checks of a request could now give another answer."""
        has_other_records = bool(self.vms or self.nodes or self.things)
        return has_other_records or self.drift or self.replaced

    def __bool__(self) -> bool:
        has_objects = self.vms or self.removed_vms or self.nodes or self.tasks or self.ended_tasks
        return bool(has_objects or self.things or self.metrics or self.drift)


class ClusterView(QObject):
    """The cluster as the window shows it. It is owned by a bridge.

    Holds the cluster, the latest measurements and the progress of migrations.
    """

    refreshed = Signal(object)
    """Emits a `Refresh`."""
    measured = Signal()
    """Emitted for graphs and counters when there are measurements for which `refreshed` isn't due yet."""
    happened_changed = Signal()
    """Emitted when `what_happened` has changed, at most as often as `refreshed`."""
    incident_wanted = Signal(str)
    """See Bridge.incident_wanted."""

    def __init__(self, bridge: Bridge, parent: QObject | None = None) -> None:
        super().__init__(parent)
        self.bridge = bridge
        self.cluster = bridge.cluster
        use_terms_of(self.cluster.profile)
        use_terms_for(bridge)
        self.folders = Folders(bridge.session, self)
        """The folders and saved searches of the lab."""
        self.folders.changed.connect(self._on_folders_changed)
        self.incidents = Incidents(bridge, self)
        self.last_look = SeenIncidents(bridge.session.path)
        self._gathered = GatheredVms(self)
        self._haystacks: dict[VmId, str] = {}
        self._indexing = Slices("index VMs", self)
        self._begin()
        self._new = Refresh()
        self._turns = 0
        self._has_drifted = False
        self._withholds_metrics = False
        self._drift_shown_ns = bridge.time_ns
        self._changed_ns = bridge.time_ns
        self._account_revision = bridge.account.revision()
        self._timer = SleepingTimer("cluster view refresh", REFRESH_MS, self, self.flush)
        bridge.world_replaced.connect(self._on_world_replaced)
        bridge.cluster_changed.connect(self._on_changes)
        bridge.tasks_ended.connect(self._on_tasks_ended)
        bridge.frame_arrived.connect(self._on_frame)
        bridge.incident_wanted.connect(self.incident_wanted)
        bridge.steps_changed.connect(self._on_steps_changed)
        bridge.seen_changed.connect(self._on_seen_changed)
        # It comes last, so that the views have another moment's cluster before they hear that the report is outdated.
        self.health = HealthMonitor(bridge, self)

    def _begin(self) -> None:
        vms = self.cluster.vms.values()
        self.progress: dict[TaskId, MigrationProgress] = {}
        self._has_vm_changed = False
        self._unanswered = {node.id for node in self.cluster.nodes.values() if node.unanswered_since_ns is not None}
        self._owners = {vm.id: vm.owner for vm in vms}
        self._seen = dict(self.cluster.vms)
        self.vm_revisions = dict.fromkeys(self.cluster.nodes, self.bridge.revision)
        """For each node, the bridge's revision at which one of its VMs has last come, changed or left."""
        self.vm_devices_version = object()
        """Replaced when a VM's disks or adapters change. A file that grows in a lab doesn't count."""
        self.vm_counts = VmCounts(self.cluster)
        self.starving = starving_vms(self.cluster, self.sample)
        self.namesakes = namesakes_in(self.cluster)
        """The labels of the VMs that share a name."""
        self._has_new_names = False
        self._volumes = dict(self.cluster.volumes)
        self._drives = dict(self.cluster.node_drives)
        self._tips = self.cluster.tips
        self._state_of = {vm.id: vm.state for vm in vms}
        self._nodes = {node.id: (node.place, node.is_member) for node in self.cluster.nodes.values()}
        self._isolated = {node.id for node in self.cluster.nodes.values() if node.isolated_since_ns is not None}
        self._quorum_status: QuorumStatus | None = None
        self.states = Counter(self._state_of.values())
        """Number of VMs in each state."""

    def vm_label(self, vm: VirtualMachine) -> str:
        """Return a VM's name as the tree shows it."""
        return self.namesakes.get(vm.id, vm.name)

    @property
    def sample(self) -> MetricsSample | None:
        """The latest measurements."""
        return self.bridge.latest

    @property
    def quorum_status(self) -> QuorumStatus:
        """The nodes that form the cluster, and their votes. Computed once for all callers."""
        if self._quorum_status is None:
            self._quorum_status = shown_quorum_status(self.cluster)
        return self._quorum_status

    @property
    def time_ns(self) -> int:
        """The simulated time in ns."""
        return self.bridge.time_ns

    def what_happened(self) -> WhatHappened:
        """Return the incidents up to the moment that is shown."""
        return self.bridge.account.what_happened()

    def debounce_ms(self, in_lab_ms: int) -> int:
        """Return how long an answer stays while only loads drift. A followed cluster is watched all day."""
        return in_lab_ms if self.bridge.following is None else _FOLLOWED_DEBOUNCE_MS

    def start(self) -> None:
        """Start refreshing."""
        self._timer.start()
        if len(self.cluster.vms) > STEPS:
            # Otherwise the first letter in the filter and the first table would have to wait for this.
            known = ((self.haystack(vm), vm_ref(vm)) for vm in tuple(self.cluster.vms) if vm in self.cluster.vms)
            self._indexing.begin(known, at_once=False)

    def stop(self) -> None:
        """Stop refreshing."""
        self._indexing.stop()
        self.health.stop()
        self._timer.stop()

    def flush(self) -> None:
        """Emit what has changed, if anything."""
        self._emit_refresh()
        revision = self.bridge.account.revision()
        if revision != self._account_revision:
            self._account_revision = revision
            self.happened_changed.emit()

    def _emit_refresh(self) -> None:
        refresh = self._new
        self._new = Refresh()
        # Repainting thousands of rows with new measurements is expensive, so it waits for every third refresh.
        self._turns += bool(refresh)
        if refresh.metrics and self._turns % _REFRESHES_PER_METRICS:
            refresh.metrics, self._new.metrics = False, True
            self._timer.wake()
        self._pace_drift(refresh)
        if not refresh:
            return
        if self._has_new_names or refresh.removed_vms:
            self._relabel_namesakes(refresh)
        refresh.vms.intersection_update(self.cluster.vms)
        refresh.nodes.intersection_update(self.cluster.nodes)
        self._gathered.follow(refresh)
        self.vm_counts.follow(refresh)
        if not refresh.replaced:
            # The progress of a real job comes with every reading, perhaps for hours.
            has_vms = bool(refresh.vms) and (self._has_vm_changed or self.bridge.following is None)
            self.health.follow(is_change=has_vms or bool(refresh.removed_vms or refresh.nodes or refresh.things))
        self._has_vm_changed = False
        if refresh.metrics:
            self._follow_starving(refresh)
        self.refreshed.emit(refresh)

    def _pace_drift(self, refresh: Refresh) -> None:
        """Withhold what only drifts until it's due, and add what was withheld once it is."""
        bridge = self.bridge
        refresh.is_change |= bool(refresh.removed_vms or refresh.nodes or refresh.things or refresh.ended_tasks)
        if refresh.is_change:
            self._changed_ns = bridge.time_ns
        has_drift = refresh.metrics or self._withholds_metrics or self._has_drifted
        if has_drift and is_drift_due(bridge.pace, bridge.time_ns - self._drift_shown_ns):
            self._drift_shown_ns = bridge.time_ns
            refresh.drift = self._has_drifted
            refresh.metrics |= self._withholds_metrics
            self._has_drifted = False
        elif refresh.metrics and self._is_at_rest():
            refresh.metrics = False
            self._withholds_metrics = True
            self.measured.emit()
        if refresh.metrics:
            self._withholds_metrics = False

    def _is_at_rest(self) -> bool:
        """Whoever speeds up a lab or has just changed it is watching the loads. A real cluster is read rarely."""
        bridge = self.bridge
        if bridge.following is not None or bridge.pace.wanted_speed != 1.0 or self.cluster.tasks:
            return False
        return is_drift_due(bridge.pace, bridge.time_ns - self._changed_ns)

    def _follow_starving(self, refresh: Refresh) -> None:
        starving = starving_vms(self.cluster, self.sample)
        refresh.vms.update(vm for vm in starving ^ self.starving if vm in self.cluster.vms)
        self.starving = starving

    def _relabel_namesakes(self, refresh: Refresh) -> None:
        labels = namesakes_in(self.cluster)
        refresh.vms.update(vm for vm, _ in labels.items() ^ self.namesakes.items())
        self.namesakes = labels
        self._has_new_names = False

    def _on_world_replaced(self, _opening: Opening) -> None:
        """Emit immediately that another moment is shown, because the objects in the views may no longer exist."""
        before = self.cluster
        self.cluster = self.bridge.cluster
        self._haystacks.clear()
        self._begin()
        self._new = Refresh(
            vms=set(self.cluster.vms),
            removed_vms=set(before.vms) - set(self.cluster.vms),
            renamed_vms={vm.id for vm in self.cluster.vms.values() if before.vms.get(vm.id, vm).name != vm.name},
            nodes=set(self.cluster.nodes),
            tasks=set(self.cluster.tasks),
            things=True,
            metrics=True,
            replaced=True,
        )
        self._turns = -1
        self.flush()

    def _on_seen_changed(self, is_seen: bool) -> None:
        self._timer.set_interval(REFRESH_MS if is_seen else _UNSEEN_REFRESH_MS)
        if is_seen:
            self._new.metrics = True  # The views haven't drawn the last ones.
            self._turns = -1
            self.flush()

    def _on_steps_changed(self) -> None:
        # The buttons of all views depend on whether a followed cluster takes changes.
        self._new.things = True
        self._timer.wake()

    def _on_changes(self, changes: Changes) -> None:
        for record in changes.records:
            if isinstance(record, VirtualMachine):
                self._note_vm(record)
            elif isinstance(record, Node):
                self._note_node(record)
            elif isinstance(record, Task):
                self._new.is_change = True
                self._new.tasks.add(record.id)
                self._new.vms.add(record.vm)
            elif isinstance(record, Volume):
                self._note_volume(record)
            elif isinstance(record, NodeDrive):
                self._note_drive(record)
            elif isinstance(record, Tips):
                self._note_tips(record)
            else:
                self._new.things = True
        if any(isinstance(record, _AFFECT_VOTES) for record in changes.records):
            self._quorum_status = None
        if changes.removed_volumes or changes.removed_disks or changes.shared_volumes_enabled:
            self._new.things = True
        for vm in changes.removed_vms:
            self._forget_vm(vm)
        if changes.removed_nodes:
            self._forget_nodes(changes.removed_nodes)

    def _forget_vm(self, vm: VmId) -> None:
        self.vm_devices_version = object()
        self._new.removed_vms.add(vm)
        self._new.vms.discard(vm)
        self._update_duplicates(self._seen.pop(vm, None), None)
        self._haystacks.pop(vm, None)
        if vm in self._state_of:
            self.states[self._state_of.pop(vm)] -= 1
        if vm in self._owners:
            self.vm_revisions[self._owners[vm]] = self.bridge.revision
            self._new.nodes.add(self._owners.pop(vm))

    def _note_node(self, node: Node) -> None:
        """Record a change.

        Adding, evicting or moving a node to another site changes the tree and its filter results.
        """
        self._new.nodes.add(node.id)
        place = (node.place, node.is_member)
        if self._nodes.get(node.id) != place:
            self._nodes[node.id] = place
            self._new.things = True
            self._haystacks.clear()
        if (node.isolated_since_ns is not None) != (node.id in self._isolated):
            # The state of its VMs depends on it.
            self._isolated ^= {node.id}
            self._haystacks.clear()
            self._new.vms.update(self.cluster.vms_on(node.id))
        if (node.unanswered_since_ns is not None) != (node.id in self._unanswered):
            self._unanswered ^= {node.id}
            self._new.things = True  # The state of its links depends on it.
            self._haystacks.clear()
            self._new.vms.update(self.cluster.vms_on(node.id))

    def _forget_nodes(self, nodes: tuple[NodeId, ...]) -> None:
        """Forget removed nodes immediately: their pictures may be painted before the next refresh."""
        self._new.things = True
        self._quorum_status = None
        for node in nodes:
            self._nodes.pop(node, None)
        self.flush()

    def _note_tips(self, tips: Tips) -> None:
        """Mark nodes that have a recommendation."""
        before, self._tips = self._tips, tips
        self._new.nodes.update({tip.node for tip in before.all} ^ {tip.node for tip in tips.all})
        self._new.things = True

    def _note_drift(self) -> None:
        self._new.metrics = True
        self._has_drifted = True

    def _note_volume(self, volume: Volume) -> None:
        """Treat growing use of a volume as a measurement, and everything else as a change."""
        before = self._volumes.get(volume.id)
        self._volumes[volume.id] = volume
        if before is not None and has_only_new_space(before, volume):
            self._note_drift()
        else:
            self._new.things = True

    def _note_drive(self, drive: NodeDrive) -> None:
        """Treat a drive like a volume. Dynamic Memory can change its free space every second."""
        before = self._drives.get(drive.key)
        self._drives[drive.key] = drive
        if before is not None and has_only_new_space(before, drive):
            self._note_drift()
        else:
            self._new.things = True

    def owners_and_states(self) -> tuple[dict[VmId, NodeId], dict[VmId, VmState]]:
        """Return where each VM is and in which state. This is much quicker than going through the records."""
        return self._owners.copy(), self._state_of.copy()

    def haystack(self, vm: VmId) -> str:
        """Return the text that the filter searches for a VM: name, owner, state, site and tags in lowercase."""
        if vm in self._haystacks:
            return self._haystacks[vm]
        record = self.cluster.vms[vm]
        owner = self.cluster.nodes[record.owner]
        state = vm_status(self.cluster, record)
        words = "\n".join((record.name, owner.name, state, owner.place, *record.tags)).casefold()
        self._haystacks[vm] = words
        return words

    def _note_vm(self, vm: VirtualMachine) -> None:
        before = self._seen.get(vm.id)
        for node in (vm.owner, self._owners.get(vm.id, vm.owner)):
            self.vm_revisions[node] = self.bridge.revision
        self._seen[vm.id] = vm
        is_drift = before is not None and has_only_new_usage(before, vm)
        is_quiet_growth = is_drift and self.bridge.following is None
        if not is_quiet_growth and (before is None or (before.disks, before.adapters) != (vm.disks, vm.adapters)):
            self.vm_devices_version = object()
        if is_drift:
            self._note_drift()
            return
        self._new.is_change = True
        self._haystacks.pop(vm.id, None)
        self._new.vms.add(vm.id)
        self._has_vm_changed = True
        if before is None or before.name != vm.name:
            self._has_new_names = True
        if before is not None and before.name != vm.name:
            self._new.renamed_vms.add(vm.id)
        self._update_duplicates(before, vm)
        state = self._state_of.get(vm.id)
        if state is not vm.state:
            if state is not None:
                self.states[state] -= 1
            self.states[vm.state] += 1
            self._state_of[vm.id] = vm.state
        previous_owner = self._owners.get(vm.id)
        if previous_owner != vm.owner:
            self._owners[vm.id] = vm.owner
            self._new.nodes.add(vm.owner)
            if previous_owner is not None:
                self._new.nodes.add(previous_owner)

    def _update_duplicates(self, before: VirtualMachine | None, after: VirtualMachine | None) -> None:
        """Update conflicts: the state of one copy of an installation affects the others."""
        for vm in (before, after):
            if vm is not None and vm.guest.identity:
                self._new.vms.update(self.cluster.same_installation(vm.guest.identity))

    def _on_folders_changed(self) -> None:
        """Emit new folders immediately, because the user has just changed them."""
        self._gathered.forget()
        self._new.things = True
        self.flush()

    def vms_in(self, ref: Ref) -> frozenset[VmId]:
        """Return the VMs in a folder and the folders in it, or those that a saved search finds now."""
        return self._gathered.of(ref)

    def _on_tasks_ended(self, tasks: tuple[Task, ...]) -> None:
        self._new.ended_tasks.extend(tasks)
        for task in tasks:
            self.progress.pop(task.id, None)
            self._new.vms.add(task.vm)

    def _on_frame(self, frame: Frame) -> None:
        # A frame is emitted after the changes and the finished tasks that it contains.
        self._timer.wake()
        for progress in frame.migrations:
            task = self.cluster.tasks.get(progress.task)
            if task is not None:
                self.progress[progress.task] = progress
                self._new.tasks.add(task.id)
                self._new.vms.add(task.vm)
        if frame.samples:
            self._new.metrics = True


def is_unavailable(cluster: Cluster, vm: VirtualMachine) -> bool:
    """Return whether a VM has failed, is paused because of its storage, was saved to make room, or is being restarted
    by a failover."""
    is_stopped = vm.state is VmState.CRITICAL or vm.state is VmState.PAUSED_CRITICAL or vm.starts_again
    return is_stopped or is_restarting(cluster, vm.task)


class Incidents(QObject):
    """The unavailable VMs, and cached answers about the present outage. It does nothing while the lab is paused."""

    changed = Signal()
    """Emitted when a forecast has arrived or a result was dismissed."""

    def __init__(self, bridge: Bridge, parent: QObject) -> None:
        super().__init__(parent)
        self._bridge = bridge
        self._closed = remembered_list(_CLOSED_KEY)
        self._known: dict[Callable[..., Any], Any] = {}
        self._keep_cache_timer = QTimer(self)
        self._keep_cache_timer.setObjectName("outage is counted again")
        self._keep_cache_timer.setSingleShot(True)
        self._keep_cache_timer.timeout.connect(self.changed)
        self._question = LiveQuery(
            "ask for milestones",
            bridge,
            self,
            self._ask_for_milestones,
            debounce_ms=0,
            depends_on=self._waiting_periods,
            is_background=True,
        )
        self._question.outdated.connect(self._forget_milestones)
        self._question.answered.connect(self._keep_milestones)
        self._begin()
        bridge.world_replaced.connect(self._on_world_replaced)
        bridge.cluster_changed.connect(self._on_changes)

    def _begin(self) -> None:
        cluster = self._bridge.cluster
        self.unavailable: set[VmId] = {vm.id for vm in cluster.vms.values() if is_unavailable(cluster, vm)}
        self._known.clear()
        self._keep_cache_timer.stop()
        self._cached_for: tuple[Outage | None, int] = (None, 0)
        """The outage that the answers are about, and the number of its causes."""
        self._revision = -1
        self._assessment: Assessment | None = None
        self._is_assessment_old = False
        self._left_at_ask: dict[NodeId, int] = {}
        self._milestones = _UNKNOWN

    @property
    def log(self) -> IncidentLog:
        """The incidents up to the moment that is shown."""
        return self._bridge.incidents

    def of_outage[T](self, ask: Callable[[Cluster, Outage, set[VmId]], T], outage: Outage) -> T:
        """Return the cached result of a function of the outage and the unavailable VMs.

        It is recomputed only after these change, because it may examine thousands of VMs.
        """
        is_new = self._cached_for != (outage, len(outage.causes))
        if is_new or (self._revision != self.log.revision and not self._keep_cache_timer.isActive()):
            self._cached_for = (outage, len(outage.causes))
            self._revision = self.log.revision
            self._known.clear()
        if ask not in self._known:
            self._known[ask] = self._paced(lambda: ask(self._bridge.cluster, outage, self.unavailable))
        answer: T = self._known[ask]
        return answer

    def assessment(self) -> Assessment:
        """Return the cached assessment of the cluster with its average load. It is renewed after changes."""
        if self._assessment is None or (self._is_assessment_old and not self._keep_cache_timer.isActive()):
            self._assessment = self._paced(lambda: assess(self._bridge.cluster))
            self._is_assessment_old = False
        return self._assessment

    def _paced[T](self, work: Callable[[], T]) -> T:
        """Return the result of some work. If it was slow, cached results are kept for a while."""
        began = time.thread_time()
        result = work()
        seconds = time.thread_time() - began
        if seconds > _SLOW_SECONDS:
            self._keep_cache_timer.start(round(1000 * _KEEP_FACTOR * seconds))
        return result

    def milestones(self) -> Milestones:
        """Return when waiting periods will end, as far as is known.

        The forecast is renewed after each request and each node state change.
        """
        self._question.look_for_change()
        # The end of a long drain may have been too far ahead for the last forecast.
        unknown = (
            (node, left) for node, left in self._left_to_drain().items() if node not in self._milestones.drained_ns
        )
        if self._question.is_current and any(2 * left < self._left_at_ask.get(node, 0) for node, left in unknown):
            self._question.outdate()
        self._question.watch(is_wanted=True)
        return self._milestones

    def _waiting_periods(self) -> object:
        cluster = self._bridge.cluster
        return (
            [(node.state, node.service, node.drain, node.silent_since_ns) for node in cluster.nodes.values()],
            any(task.kind is TaskKind.FAILOVER for task in cluster.tasks.values()),
            [operation.id for operation in cluster.operations.running],
        )

    def _left_to_drain(self) -> dict[NodeId, int]:
        cluster = self._bridge.cluster
        draining = (node.id for node in cluster.nodes.values() if node.drain is DrainState.IN_PROGRESS)
        return {node: cluster.vm_count_on(node) for node in draining}

    def _ask_for_milestones(self) -> Future[Milestones]:
        self._left_at_ask = self._left_to_drain()
        return self._bridge.session.milestones()

    def _forget_milestones(self) -> None:
        self._milestones = _UNKNOWN
        self._question.watch(is_wanted=False)  # until they're read again

    def _keep_milestones(self, milestones: Milestones) -> None:
        self._milestones = milestones
        self.changed.emit()

    # Dismissed results

    def is_closed(self, incident: Incident) -> bool:
        """Return whether the user has dismissed an incident's result, in this session or an earlier one."""
        return self._key(incident) in self._closed

    def close(self, incident: Incident) -> None:
        """Stop showing the result of an incident."""
        self._keep_closed([*self._closed, self._key(incident)][-_MAX_CLOSED:])
        self.changed.emit()

    def _key(self, incident: Incident) -> str:
        """Return a unique key from the lab and the result's time and identity.

        An outage that continues gets a new key.
        """
        if isinstance(incident, Outage):
            time_ns = max(incident.causes[-1].time_ns, incident.recovered_ns)
            event = incident.causes[-1]
        else:
            time_ns = incident.first.time_ns
            event = incident.first
        return f"{self._lab} {time_ns} {event.serial}"

    @property
    def _lab(self) -> str:
        return f"{zlib.crc32(str(self._bridge.session.path).encode(errors='replace')):x}"

    def _keep_closed(self, closed: list[str]) -> None:
        if closed != self._closed:
            self._closed = closed
            remember(_CLOSED_KEY, closed)

    # Changes

    def _on_world_replaced(self, opening: Opening) -> None:
        self._begin()
        timeline = self._bridge.timeline
        if timeline is None or timeline.looking_at_ns is None:
            # An operation that was undone shows its result again when it's repeated.
            last = opening.events[-1].serial if opening.events else 0
            self._keep_closed([key for key in self._closed if not _is_after(key, self._lab, last)])

    def _on_changes(self, changes: Changes) -> None:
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
        if has_changed or any(isinstance(record, VirtualMachine) for record in changes.records):
            self._is_assessment_old = True


def _is_after(key: str, lab: str, serial: int) -> bool:
    parts = key.split()
    return len(parts) == 3 and parts[0] == lab and parts[2].isdecimal() and int(parts[2]) > serial
