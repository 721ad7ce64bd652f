"""Requests a plan from the lab and runs it in rounds, checking before each that the cluster is as expected.

Automatic load balancing has priority: the plan skips the moves that it has made obsolete, and continues.
"""

from __future__ import annotations

import enum
from collections.abc import Iterable
from concurrent.futures import Future
from dataclasses import dataclass

from PySide6.QtCore import QObject, QTimer, Signal

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.events import Event
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.results.balance_plan import BalancePlan, PlannedMove
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import format_clock
from hvgui.gui.features.balancing.optimize.plan_skip import PlanSkip
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.labels import vms
from hvgui.gui.model.labels.nodes import node_state
from hvgui.gui.model.labels.vms import vm_status
from hvgui.gui.model.live_query import LiveQuery
from hvgui.gui.model.request_tracking import RequestTracker, TrackedRequest
from hvgui.gui.model.terms import clock_seconds
from hvgui.gui.style.translate import counted, tr
from hvgui.lab.forecasts.balancing import LoadBasis, Wish, request_for_move
from hvgui.lab.messages.frames import Opening
from hvgui.requests.core.problems import blockers, vm_names
from hvgui.requests.core.request import node_name, vm_name
from hvgui.requests.failover_rules.order import hosts_anti_affined
from hvgui.requests.migration.live_migration import CancelMigration

_BALANCING_EVENTS = ("vm-balanced", "tip-carried-out")

DEBOUNCE_MS = 200
_LOOK_MS = 150

MAX_SAID = 4
"""Maximum number of differences that are listed."""


class PlanStatus(enum.Enum):
    """The status of a plan."""

    READY = "ready"
    """No moves are in progress, and the next round can start."""
    RUNNING = "running"
    STOPPING = "stopping"
    """Current moves are completed, but no more are started."""
    CHANGED = "changed"
    """The cluster differs from what the plan expects. It continues only if the user confirms."""
    FAILED = "failed"
    """The plan can't continue, because remaining moves may depend on failed ones."""
    DONE = "done"


@dataclass(kw_only=True)
class MoveRun(TrackedRequest):
    """One move of the plan."""

    move: PlannedMove
    is_skipped: bool = False
    """Load balancing has made it obsolete. `refused` says how."""


class PlanRun(QObject):
    """Belongs to a bridge. There is one per lab."""

    changed = Signal()
    """Emitted when a move or the plan has changed."""
    rested = Signal(str, str)
    """Emitted with the result and its tone (`info`, `warning`) if no window shows the plan."""
    outdated = Signal(str)
    """Emitted with that result when the user has gone on to something else."""

    def __init__(self, bridge: Bridge, plan: BalancePlan, expected: ExpectedCluster) -> None:
        super().__init__(bridge)
        self.setObjectName("plan run")
        self._bridge, self._expected = bridge, expected
        self.plan = plan
        self.moves = [
            MoveRun(name=vm_name(bridge.cluster, move.vm), request=request_for_move(move), vm=move.vm, move=move)
            for move in plan.moves
        ]
        self.standing = PlanStatus.READY if plan.moves else PlanStatus.DONE
        self.reason = ""
        """Why the plan is waiting: what has changed or failed."""
        self.round = 0
        """The last round that was started."""
        self.is_watched = False
        """Whether a window shows the plan."""
        self.balanced: dict[VmId, None] = {}
        """VMs that load balancing has begun to move since the plan was made."""
        self._goes_on = False
        self._rounds: list[RequestTracker] = []
        self._present_ns, self._branch = bridge.time_ns, self._present_branch
        bridge.frame_arrived.connect(self._note_present)
        bridge.world_replaced.connect(self._take_world)
        bridge.events_arrived.connect(self._take_events)
        self._notice = ""
        bridge.request_sent.connect(self._withdraw_notice)
        self.skip = PlanSkip(self, bridge)

    @property
    def runs_all(self) -> bool:
        """Whether the next round begins by itself."""
        return self._goes_on

    @property
    def is_under_way(self) -> bool:
        """Whether moves are in progress."""
        return self.standing in (PlanStatus.RUNNING, PlanStatus.STOPPING)

    @property
    def has_begun(self) -> bool:
        """Whether any move was requested."""
        return self.round > 0

    @property
    def can_go_on(self) -> bool:
        """Whether another round can start."""
        return self.standing in (PlanStatus.READY, PlanStatus.CHANGED)

    @property
    def made(self) -> int:
        """Number of completed moves."""
        return sum(run.went_well for run in self.moves)

    def of_round(self, number: int) -> list[MoveRun]:
        """Return the moves of a round."""
        return [run for run in self.moves if run.move.round == number]

    def run_all(self) -> None:
        """Run all remaining rounds."""
        self._go(goes_on=True)

    def run_next(self) -> None:
        """Run one round."""
        self._go(goes_on=False)

    def stop(self) -> None:
        """Start no further rounds. Current moves are completed."""
        if self.standing is PlanStatus.RUNNING:
            self._goes_on, self.standing = False, PlanStatus.STOPPING
            self.changed.emit()

    def cancel_moves(self) -> None:
        """Cancel current moves. Those in their blackout are completed."""
        self.stop()
        for run in self.of_round(self.round):
            if run.task is not None and not run.is_over:
                request = CancelMigration(task=run.task)
                if not blockers(request.check(self._bridge.cluster)):
                    self._bridge.submit(request)

    def leave(self) -> None:
        """Discard the plan. Requested moves continue."""
        self.skip.leave()
        self._withdraw_notice()
        self._bridge.request_sent.disconnect(self._withdraw_notice)
        for following in self._rounds:
            following.leave()
        self._bridge.frame_arrived.disconnect(self._note_present)
        self._bridge.world_replaced.disconnect(self._take_world)
        self._bridge.events_arrived.disconnect(self._take_events)
        self.setParent(None)
        self.deleteLater()

    def whats_changed(self) -> tuple[str, ...]:
        """Return what differs from the plan's expectations, except for its own moves and, once it has begun,
        those of load balancing."""
        under_way = [run.move.vm for run in self.of_round(self.round) if not run.is_over]
        return self._expected.differences(self._bridge.cluster, under_way, self.balanced if self.has_begun else ())

    # Rounds

    def _go(self, *, goes_on: bool) -> None:
        if not self.can_go_on:
            return
        if self.standing is PlanStatus.CHANGED:
            self._expected.take(self._bridge.cluster)  # The user has confirmed the changes.
        self._goes_on = goes_on
        self._begin_round()

    def _begin_round(self) -> None:
        changed = self.whats_changed()
        if changed:
            self._rest(PlanStatus.CHANGED, tr("The cluster has changed. {what}", what=told(changed)))
            return
        wanted = self.of_round(self.round + 1)
        self._skip_overtaken(wanted)
        hindered = self._hindered(wanted)
        if hindered:
            self._rest(PlanStatus.FAILED, hindered)
            return
        self.round += 1
        self.standing, self.reason = PlanStatus.RUNNING, ""
        following = RequestTracker(self._bridge, wanted, self)
        self._rounds.append(following)
        following.changed.connect(self._look)
        following.submit()

    def _skip_overtaken(self, runs: list[MoveRun]) -> None:
        for run in runs if self.balanced else ():
            why = self._overtaken(run)
            if why:
                run.is_skipped, run.refused = True, tr("Skipped: {why}", why=why)

    def _overtaken(self, run: MoveRun) -> str:
        """Return why load balancing has made a move obsolete. Empty: it is still valid."""
        cluster, move = self._bridge.cluster, run.move
        if move.vm in self.balanced:
            return tr("Load balancing has moved {vm}.", vm=run.name)
        found = blockers(request_for_move(move).check(cluster))
        if found:
            return found[0].message
        if hosts_anti_affined(cluster, cluster.vms[move.vm], move.target):
            node = node_name(cluster, move.target)
            return tr("{node} now hosts a virtual machine with the same anti-affinity class.", node=node)
        return ""

    def _hindered(self, runs: list[MoveRun]) -> str:
        cluster = self._bridge.cluster
        for run in runs:
            found = blockers(run.request.check(cluster)) if run.request is not None and not run.is_skipped else ()
            if found:
                return tr("Can't start round {round}: {why}", round=run.move.round, why=str(found[0]))
        return ""

    def _look(self) -> None:
        runs = self.of_round(self.round)
        if not self.is_under_way or not all(run.is_over for run in runs):
            self.changed.emit()
            return
        # Load balancing may have been first between the check of a move and its request.
        self._skip_overtaken([run for run in runs if run.refused and run.task is None])
        failed = [run for run in runs if not run.went_well and not run.is_skipped]
        self._expected.moved(run.move for run in runs if run.went_well)
        if failed:
            self._rest(PlanStatus.FAILED, _failure(failed))
        elif self.round == self.plan.rounds:
            self._rest(PlanStatus.DONE, self._done_text(), "info")
        elif self._goes_on:
            self._begin_round()
        else:
            self._rest(PlanStatus.READY, self._rest_text(), "info")

    def _done_text(self) -> str:
        said = counted(self.made, "The migration was completed.", "All {count} migrations were completed.")
        if self.made < len(self.moves):
            said = tr(
                "{made} of {all} migrations were completed, and the rest skipped.", made=self.made, all=len(self.moves)
            )
        cluster = self._bridge.cluster
        moved = [vm for vm in self.balanced if vm in cluster.vms]
        if moved:
            text = "Load balancing moved {vms} meanwhile, so the result differs from the plan."
            said += " " + tr(text, vms=vm_names(cluster, moved))
        return said

    def _rest_text(self) -> str:
        left = self.plan.rounds - self.round
        rest = counted(left, "{count} round remains.", "{count} rounds remain.")
        return tr("Round {round} was completed. {rest}", round=self.round, rest=rest)

    def _rest(self, standing: PlanStatus, reason: str, tone: str = "warning") -> None:
        self._goes_on = False
        self.standing, self.reason = standing, reason
        self.changed.emit()
        if not self.is_watched:
            self.show_notice(self._notice_text(), tone)

    def show_notice(self, text: str, tone: str = "info") -> None:
        """Have the main window show a notice about the plan, in place of the last one."""
        self._withdraw_notice()
        self._notice = text
        self.rested.emit(text, tone)

    def _notice_text(self) -> str:
        if self.standing not in (PlanStatus.CHANGED, PlanStatus.FAILED):
            return tr("Balance: {what}", what=self.reason)
        return counted(
            len(self.moves),
            "Balance stopped at {moment} after {made} of {count} move. {why} Open Balance for a new plan.",
            "Balance stopped at {moment} after {made} of {count} moves. {why} Open Balance for a new plan.",
            moment=clock_seconds(self._bridge.time_ns),
            made=self.made,
            why=self.reason,
        )

    def _withdraw_notice(self) -> None:
        notice, self._notice = self._notice, ""
        if notice:
            self.outdated.emit(notice)

    # Other moments

    @property
    def _is_past(self) -> bool:
        timeline = self._bridge.timeline
        return timeline is not None and timeline.looking_at_ns is not None

    @property
    def _present_branch(self) -> int | None:
        return self._bridge.timeline.branch if self._bridge.timeline is not None else None

    def _note_present(self, _frame: object) -> None:
        if not self._is_past:
            self._present_ns, self._branch = self._bridge.time_ns, self._present_branch

    def _take_world(self, opening: Opening) -> None:
        """Handle a jump to another moment. Viewing the past changes nothing; a different present ends the plan."""
        self._withdraw_notice()
        if self._is_past or not self.has_begun or self.standing in (PlanStatus.FAILED, PlanStatus.DONE):
            return
        is_same = opening.time_ns >= self._present_ns and self._branch in (None, self._present_branch)
        if is_same and not self._has_lost_any():
            return
        moment = format_clock(opening.time_ns)
        self._rest(
            PlanStatus.FAILED,
            tr("The plan has ended because the lab was switched to {moment}.", moment=moment),
        )

    def _take_events(self, events: tuple[Event, ...]) -> None:
        """Note what load balancing moves, and end the plan if the engine has stopped."""
        if self.standing is not PlanStatus.DONE and not self._is_past:
            self.balanced.update(
                (one.vm, None) for one in events if one.code in _BALANCING_EVENTS and one.vm is not None
            )
        crash = next((event for event in events if event.code == "engine-crash"), None)
        if crash is not None and self.is_under_way:
            self._rest(PlanStatus.FAILED, crash.message)

    def _has_lost_any(self) -> bool:
        """Return whether the task of a current move is missing because its request was undone."""
        tasks = self._bridge.cluster.tasks
        return any(run.task not in tasks for run in self.of_round(self.round) if not run.is_over)


def _failure(failed: list[MoveRun]) -> str:
    """Return the first failed move with its reason, and the number of others."""
    first = failed[0]
    why = first.refused or (first.last.message if first.last is not None else "")
    said = tr("{vm} wasn't migrated. {why}", vm=first.name, why=why).strip()
    if len(failed) > 1:
        said += " " + counted(len(failed) - 1, "{count} more wasn't migrated.", "{count} more weren't migrated.")
    return said


def run_of(bridge: Bridge) -> PlanRun | None:
    """Return the current or last plan of the lab, or None."""
    found = bridge.findChild(PlanRun)
    return found if isinstance(found, PlanRun) else None


@dataclass(frozen=True)
class PlanOptions:
    """The options of a plan."""

    wish: Wish
    loads: LoadBasis = LoadBasis.USUAL


@dataclass(frozen=True)
class PlanAnswer:
    """A plan with its question, its moment in ns, and the cluster that it is based on."""

    question: PlanOptions
    plan: BalancePlan
    time_ns: int
    expected: ExpectedCluster


class PlanRequester(LiveQuery):
    """Requests one plan at a time."""

    planned = Signal(object)
    """Emitted with an Answer."""
    progressed = Signal(object)
    """Emitted with the progress, 0..1, or None if unknown."""

    def __init__(self, bridge: Bridge, parent: QObject) -> None:
        super().__init__("plan debounce", bridge, parent, self._plan, debounce_ms=DEBOUNCE_MS)
        self._lab = bridge
        self._options: PlanOptions
        self._expected = ExpectedCluster(bridge.cluster)
        self._look = QTimer(self)
        self._look.setObjectName("plan progress")
        self._look.setInterval(_LOOK_MS)
        self._look.timeout.connect(self._poll_progress)
        self.answered.connect(self._take_plan)
        self.failed.connect(self._look.stop)

    def request(self, options: PlanOptions) -> None:
        """Plan with these options."""
        self._options = options
        self.ask_once()

    def cancel(self) -> None:
        """Cancel planning and ignore its result."""
        self._look.stop()
        super().cancel()

    def _plan(self) -> Future[BalancePlan]:
        self._expected = ExpectedCluster(self._lab.cluster)
        self._look.start()
        return self._lab.session.plan(self._options.wish, self._options.loads)

    def _poll_progress(self) -> None:
        fraction = self._lab.session.plan_fraction
        self.progressed.emit(fraction if fraction else None)

    def _take_plan(self, plan: BalancePlan) -> None:
        self._look.stop()
        self.planned.emit(PlanAnswer(self._options, plan, self.asked_ns, self._expected))


class ExpectedCluster:
    """The cluster as the plan expects it, including the plan's completed moves."""

    def __init__(self, cluster: Cluster) -> None:
        self._place: dict[VmId, NodeId] = {}
        self._names: dict[VmId, str] = {}
        self._nodes: dict[NodeId, tuple[str, bool, bool, int]] = {}
        self.take(cluster)

    def take(self, cluster: Cluster) -> None:
        """Use this cluster as the expected state."""
        running = [vm for vm in cluster.vms.values() if vm.state.holds_memory]
        self._place = {vm.id: vm.owner for vm in running}
        self._names = {vm.id: vm.name for vm in running}
        self._nodes = {node.id: _of_node(node) for node in cluster.nodes.values()}

    def moved(self, moves: Iterable[PlannedMove]) -> None:
        """Add completed moves of the plan."""
        for move in moves:
            self._place[move.vm] = move.target

    def differences(
        self, cluster: Cluster, under_way: Iterable[VmId] = (), balanced: Iterable[VmId] = ()
    ) -> tuple[str, ...]:
        """Return the differences as sentences, nodes first. `under_way` contains VMs that the plan is moving, and
        `balanced` those that may be on any node because load balancing has moved them."""
        return (*self._of_nodes(cluster), *self._of_vms(cluster, frozenset(under_way), frozenset(balanced)))

    def _of_nodes(self, cluster: Cluster) -> Iterable[str]:
        for node in cluster.nodes.values():
            known = self._nodes.get(node.id)
            if known is None:
                yield tr("{node} has joined the cluster.", node=node.name)
            elif known[1:3] != (node.is_up, node.takes_vms):
                yield tr("{node} is {state}.", node=node.name, state=node_state(node).lower())
            elif known[3] != node.memory_bytes:
                yield tr("The memory of {node} has changed.", node=node.name)
        for node_id, (name, *_) in self._nodes.items():
            if node_id not in cluster.nodes:
                yield tr("{node} was removed.", node=name)

    def _of_vms(self, cluster: Cluster, under_way: frozenset[VmId], balanced: frozenset[VmId]) -> Iterable[str]:
        for vm, place in self._place.items():
            record = cluster.vms.get(vm)
            if vm in under_way:
                continue
            if record is None:
                yield tr("{vm} was deleted.", vm=self._names[vm])
            elif not record.state.holds_memory:
                yield tr("{vm} is {state}.", vm=record.name, state=vm_status(cluster, record).lower())
            elif record.owner != place and vm not in balanced:
                yield tr("{vm} is on {node}.", vm=record.name, node=vms.node_name(cluster, record.owner))
        for record in cluster.vms.values():
            if record.state.holds_memory and record.id not in self._place:
                yield tr("{vm} is running on {node}.", vm=record.name, node=vms.node_name(cluster, record.owner))


def _of_node(node: Node) -> tuple[str, bool, bool, int]:
    return node.name, node.is_up, node.takes_vms, node.memory_bytes


def told(differences: tuple[str, ...]) -> str:
    """Summarize the differences, listing the first few."""
    more = len(differences) - MAX_SAID
    said = list(differences[:MAX_SAID])
    if more > 0:
        said.append(counted(more, "{count} more change.", "{count} more changes."))
    return " ".join(said)
