"""The fields of the Migrate dialog: type, target, network and queue."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import replace
from functools import partial
from typing import TYPE_CHECKING

from PySide6.QtCore import QSize
from PySide6.QtGui import QResizeEvent
from PySide6.QtWidgets import QSizePolicy

from hvgui.cluster.records.network import NetworkRole
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.values.ids import NetworkId, NodeId, VmId
from hvgui.cluster.values.units import format_bytes, format_link_speed, format_percent
from hvgui.gui.commands.availability import FEW
from hvgui.gui.model.migration import (
    MigrationDraft,
    cpu_shares,
    possible_kind,
    request_for,
    suits,
)
from hvgui.gui.model.scheduling import Slices
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.controls import Label, WrappedLabel
from hvgui.gui.widgets.forms.choices import Choice
from hvgui.gui.widgets.forms.fields import check_box, choice, options
from hvgui.gui.widgets.forms.form_page import FormPage
from hvgui.gui.widgets.host_rating import TargetList, TargetRow, target_row
from hvgui.requests.balancing.host_rating import HostRatings, Resource, Target, best_first
from hvgui.requests.checks.migration_checks import migration_network, network_order
from hvgui.requests.core.problems import Problem, blockers

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge

_MAX_CHECKS = 32_000
"""Maximum number of VM-to-node checks for the list of several VMs."""
_CHECKS_PER_SLICE, _REST_MS = 100, 20
_FEW_VMS = 500
"""In a cluster with more VMs, the targets of a single VM are rated in steps."""
_ROWS_IN_VIEW, _ROWS_BELOW_SHORT_LIST, _SHORT_LIST = 3, 5, 5
_LEAVES = {
    Resource.PROCESSORS: "At the current load, {share} CPU is left",
    Resource.VIRTUAL_PROCESSORS: "Leaves {share} of its virtual processors",
    Resource.NETWORK: "Leaves {share} of its network free",
    Resource.DISK: "Leaves {share} of its disk bandwidth",
}


class _FittedTargets(TargetList):
    """As tall as its first rows, so that none of them is cut in half."""

    def __init__(self, rows_in_view: int) -> None:
        super().__init__()
        self._rows_in_view = rows_in_view
        self.setMinimumHeight(1)
        self.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Fixed)

    def sizeHint(self) -> QSize:
        rows = range(min(self.topLevelItemCount(), self._rows_in_view))
        height = sum(self.sizeHintForRow(row) for row in rows) + 2 * self.frameWidth()
        return QSize(200, height)

    def minimumSizeHint(self) -> QSize:
        return self.sizeHint()

    def show_rows(self, rows: list[TargetRow], chosen: NodeId | None) -> None:
        super().show_rows(rows, chosen)
        self.updateGeometry()

    def resizeEvent(self, event: QResizeEvent) -> None:
        """Update the height, because sentences wrap differently."""
        super().resizeEvent(event)
        self.updateGeometry()


def _kinds() -> tuple[Choice[TaskKind], ...]:
    return (
        Choice(TaskKind.LIVE_MIGRATION, tr("&Live migration"), tr("Keeps running")),
        Choice(TaskKind.QUICK_MIGRATION, tr("Q&uick migration"), tr("Saved and restored")),
        Choice(TaskKind.MOVE, tr("Mo&ve"), tr("Shut down and started")),
    )


class MigrateForm(FormPage):
    """Holds the draft. `changed` is emitted when the user changes it, or when a selected choice disappears."""

    def __init__(self, bridge: Bridge, vms: tuple[VmId, ...], kind: TaskKind, target: NodeId | None) -> None:
        self._bridge, self._vms, self._target = bridge, vms, target
        self.rates_in_steps = len(vms) == 1 and len(bridge.cluster.vms) > _FEW_VMS
        """Whether the list stays empty until `rating` has been run."""
        self._rated_for: tuple[MigrationDraft, int] | None = None
        """The draft without its target, and the revision of the cluster."""
        self._rated: list[tuple[Target, TargetRow]] = []
        """For one VM: the other nodes, best first."""
        self._fits: dict[NodeId, int] = {}
        """For several VMs: how many of them each node could host."""
        self.targets = _FittedTargets(_ROWS_BELOW_SHORT_LIST if 1 < len(vms) <= _SHORT_LIST else _ROWS_IN_VIEW)
        self._rating = Slices("rate targets", self.targets, steps=_CHECKS_PER_SLICE, rest_ms=_REST_MS)
        self.kind = options("migration kind", "", possible_kind(bridge.cluster, vms, kind), _kinds())
        automatic: dict[NetworkId | None, str] = {None: tr("Automatic")}
        spoken = tr("Network for live migration")
        self.network = choice("network", "", None, automatic, spoken=spoken, disabled_reason=self._why_not_live)
        profile, words = bridge.cluster.profile, tr("&Queue the migration if a node is busy")
        queues = profile.features.queues_live_migrations
        added = tr("Windows Server {profile} doesn't queue migrations. hvgui adds this feature.", profile=profile.title)
        tip = "" if queues else added
        self.queue = check_box("queue", words, queues or len(vms) > 1, disabled_reason=self._why_not_live, tip=tip)
        self.ignores_rules = check_box(
            "ignore rules",
            tr("&Ignore affinity rules for this move"),
            False,
            shown=lambda: bool(bridge.cluster.affinity.rules) and any(map(bridge.cluster.affinity.naming, vms)),
            tip=tr("Breaks rules that keep virtual machines together or apart. The rules remain enabled."),
        )
        self.speed = WrappedLabel(role="muted", name="speed")
        """How fast the migration will send, and why."""
        heading = Label(tr("&Target node, best first"), role="section")
        heading.setBuddy(self.targets)
        over = Label(tr("&Network"), role="section")
        over.setBuddy(self.network.control)
        for label in (heading, over):
            label.setContentsMargins(0, 4, 0, 0)
        super().__init__(
            tr("Migrate"),
            "",
            "migrate form",
            (
                *(Label(tr("How"), role="section"), self.kind, heading, self.targets),
                *(over, self.network, self.speed, self.queue, self.ignores_rules),
            ),
        )
        self.column.setContentsMargins(0, 0, 0, 0)
        self.targets.target_chosen.connect(self._choose_target)

    def _why_not_live(self) -> str:
        is_live = self.kind.value is TaskKind.LIVE_MIGRATION
        return "" if is_live else tr("Only live migration copies memory over a network.")

    @property
    def draft(self) -> MigrationDraft:
        """Return the current values of the fields."""
        ignores = self.ignores_rules.value
        return MigrationDraft(self.kind.value, self._vms, self._target, self.network.value, self.queue.value, ignores)

    def _choose_target(self, node: NodeId | None) -> None:
        self._target = node
        self.recheck()

    def choose_best_target(self) -> None:
        """Propose a target again, because the VMs may have moved."""
        self._target, self._rated_for, self._rated = None, None, []
        if self.rates_in_steps:
            self._rating.begin(self.rating(), at_once=False)
        self.recheck()

    def rest(self) -> None:
        """Stop rating, because the form isn't visible anymore."""
        self._rating.stop()

    # Data from the cluster

    def refresh(self) -> None:
        """Update the target ratings and the list of networks."""
        super().refresh()
        if len(self._vms) == 1 and not self.rates_in_steps:
            for _ in self.rating():
                pass
        elif self._is_rating_due():
            self._rating.begin(self.rating(), at_once=1 < len(self._vms) <= FEW)
        self._show_targets()
        self._list_networks()

    def _is_rating_due(self) -> bool:
        """Return whether anything has changed. A running rating for the same draft may finish first."""
        if self._rated_for is None:
            return not self.rates_in_steps  # There, whoever builds the dialog runs the first rating.
        draft, revision = self._rated_for
        return draft != replace(self.draft, target=None) or (
            revision != self._bridge.revision and not self._rating.is_busy
        )

    def rating(self) -> Iterator[None]:
        """Return the steps that rate the nodes and then show them."""
        draft = replace(self.draft, target=None)
        if self._rated_for is None or draft != self._rated_for[0]:
            self._fits = {}
        self._rated_for = (draft, self._bridge.revision)
        return self._rate_nodes(draft) if len(self._vms) == 1 else self._count_fits(draft)

    def _rate_nodes(self, draft: MigrationDraft) -> Iterator[None]:
        """Rate one node per step. The best one becomes the target if there is none yet."""
        # A copy, because it must not change between the steps.
        cluster, vm = self._bridge.cluster.fork() if self.rates_in_steps else self._bridge.cluster, self._vms[0]
        targets, rows = [], {}
        if vm in cluster.vms:
            ratings = HostRatings(cluster, cpu_shares(self._bridge.latest))
            yield from ratings.preparing()
            for target in ratings.each_target(cluster.vms[vm], partial(request_for, draft, vm)):
                targets.append(target)
                rows[target.node] = target_row(cluster, target)
                yield
        order = steady_order(best_first(targets), [target.node for target, _ in self._rated])
        self._rated = [(target, rows[target.node]) for target in order]
        if self._target is None and self._rated:
            self._target = self._rated[0][0].node
            if self.rates_in_steps:
                self.recheck()
        self._show_targets()

    def _count_fits(self, draft: MigrationDraft) -> Iterator[None]:
        """Check one VM against one node per step."""
        cluster, fits = self._bridge.cluster, dict.fromkeys(self._bridge.cluster.nodes, 0)
        if len(self._vms) * len(fits) > _MAX_CHECKS:
            return
        for node in fits:
            for fit in suits(draft, cluster, node) if node in cluster.nodes else ():
                fits[node] += fit
                yield
        self._fits = fits
        self._show_targets()

    def _show_targets(self) -> None:
        if len(self._vms) == 1:
            told = {problem for target, _ in self._rated if target.node == self._target for problem in target.problems}
            rows = [replace(row, note=_note(target, self._target, told)) for target, row in self._rated]
        else:
            rows = [TargetRow(None, tr("Best node for each VM"), 0.0, "", ""), *self._rows_for_several()]
        self.targets.show_rows(rows, self._target)

    def _rows_for_several(self) -> list[TargetRow]:
        cluster, count, rows = self._bridge.cluster, len(self._vms), []
        owners = Counter(cluster.vms[vm].owner for vm in self._vms if vm in cluster.vms)
        for node in cluster.nodes.values():
            free = tr("{size} free", size=format_bytes(max(0, cluster.free_bytes_on(node.id))))
            row, fit = TargetRow(node.id, node.name, 0.0, free, ""), self._fits.get(node.id)
            if fit is not None:
                there = owners[node.id]
                tone = "" if fit + there == count else "warning" if fit else "bad"
                row = replace(row, note=_note_for_several(fit, there, count), tone=tone)
            rows.append(row)
        return sorted(rows, key=lambda row: 0 if row.node is None else -self._fits.get(row.node, 0))

    def _list_networks(self) -> None:
        cluster = self._bridge.cluster
        vm = cluster.vms.get(self._vms[0])
        order = network_order(cluster, vm) if vm is not None else ()
        rest = [
            network
            for network in cluster.networks.values()
            if network not in order and network.role is not NetworkRole.NONE
        ]
        automatic: dict[NetworkId | None, str] = {None: self._automatic_text()}
        self.network.offer(automatic | {network.id: self._network_text(network.id) for network in (*order, *rest)})

    def _automatic_text(self) -> str:
        cluster, target = self._bridge.cluster, self.draft.target
        vm = cluster.vms.get(self.draft.vms[0])
        if vm is None or target is None or target not in cluster.nodes or target == vm.owner:
            return tr("Automatic")
        network = migration_network(cluster, vm, target)
        if network is None:
            return tr("Automatic (no common network)")
        return tr("Automatic: {network}", network=self._network_text(network.id))

    def _network_text(self, network: NetworkId) -> str:
        """Return the network's name with its speed between the two nodes."""
        cluster, target = self._bridge.cluster, self.draft.target
        name = cluster.networks[network].name
        vm = cluster.vms.get(self.draft.vms[0])
        ends = [vm.owner] if vm is not None else []
        links = [cluster.links.get((node, network)) for node in (*ends, *([target] if target is not None else []))]
        known = [link for link in links if link is not None]
        if len(known) < len(links):
            return tr("{network} (not connected)", network=name)
        if any(not link.up for link in known):
            return tr("{network} (link down)", network=name)
        if not known:
            return name
        return f"{name}, {format_link_speed(min(link.bytes_per_second for link in known))}"


def steady_order(ranked: tuple[Target, ...], shown: list[NodeId]) -> Sequence[Target]:
    """Keep the order that is `shown` among nodes with the same stars.

    Similar nodes would otherwise swap places as their load varies, and the proposed one would no longer be first.
    """
    if {target.node for target in ranked} != set(shown):
        return ranked
    return sorted(ranked, key=lambda target: (not target.is_suitable, -target.stars, shown.index(target.node)))


def _note_for_several(fit: int, there: int, count: int) -> str:
    """Return the line below a node. Whether the VMs fit together is left to the verdict."""
    if there == count:
        return tr("All of them are already there")
    words = tr("Suits {fit} of the {count} VMs", fit=fit, count=count)
    return f"{words}, {counted(there, '{count} is already there', '{count} are already there')}" if there else words


def _note(target: Target, chosen: NodeId | None, told: set[Problem]) -> str:
    """Return the line below a node. The problems of the chosen node are `told` by the verdict."""
    problems = blockers(target.problems) or tuple(problem for problem in target.problems if problem not in told)
    if target.node != chosen and problems:
        return problems[0].message
    if target.node != chosen and target.uncovered:
        return tr("The cluster would lose its N-1 capacity")
    if not target.is_suitable or not target.lefts:
        return tr("Can't host it")
    if any(problem.code == "not-read" for problem in target.problems):
        return tr("May not be able to host it")
    left = target.lefts[0]
    if left.resource is Resource.MEMORY:
        # The rating's share leaves out the host reserve, so it would differ from the bar below the list.
        return tr("Leaves {size} of memory free", size=left.amounts[0])
    return tr(_LEAVES[left.resource], share=format_percent(max(0.0, left.share)))
