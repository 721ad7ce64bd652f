"""The form of the migrate dialog: kind, target, network, queue; with what stands in the way as sentences."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING

from PySide6.QtCore import QSize
from PySide6.QtGui import QResizeEvent
from PySide6.QtWidgets import QSizePolicy

from hvgui.cluster.ids import NetworkId, NodeId, VmId
from hvgui.cluster.networks import NetworkRole
from hvgui.cluster.tasks import TaskKind
from hvgui.cluster.units import format_bytes, format_link_speed
from hvgui.gui.kit.choices import Choice
from hvgui.gui.kit.fields import choice, options, tick
from hvgui.gui.kit.form_page import FormPage
from hvgui.gui.kit.migration_draft import Draft, cpu_shares, possible_kind, suits, targets_of
from hvgui.gui.kit.target_list import TargetList, TargetRow, target_row
from hvgui.gui.kit.wrapped_label import Label
from hvgui.gui.look.translate import tr
from hvgui.gui.model.slices import Slices
from hvgui.requests.migration_checks import migration_network, network_order

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge

_MOST_CHECKS = 32_000
"""Maximum number of VM-to-node checks for the list of several VMs."""
_CHECKS_A_SLICE = 100
_REST_MS = 20
_MAX_LIST_HEIGHT, _MAX_HEIGHT_BESIDE_VMS = 160, 132


class _FittedTargets(TargetList):
    """As tall as its rows, up to a limit."""

    def __init__(self, max_height: int) -> None:
        super().__init__()
        self._max_height = max_height
        self.setMinimumHeight(1)
        self.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Fixed)

    def sizeHint(self) -> QSize:
        rows = range(min(self.topLevelItemCount(), 6))
        height = sum(self.sizeHintForRow(row) for row in rows) + 2 * self.frameWidth()
        return QSize(200, min(height, self._max_height))

    def show_rows(self, rows: list[TargetRow], chosen: NodeId | None) -> None:
        super().show_rows(rows, chosen)
        self.updateGeometry()

    def resizeEvent(self, event: QResizeEvent) -> None:
        """Update the height, because sentences wrap differently."""
        super().resizeEvent(event)
        self.updateGeometry()


class MigrateForm(FormPage):
    """Holds the draft. `changed` is emitted when the user changes it, or when a selected choice disappears."""

    def __init__(self, bridge: Bridge, vms: tuple[VmId, ...], kind: TaskKind, target: NodeId | None) -> None:
        self._bridge, self._vms, self._target = bridge, vms, target
        self._counted_for: Draft | None = None
        self._fits: dict[NodeId, int] = {}
        """How many of the VMs each node could host, as counted so far."""
        self.targets = _FittedTargets(_MAX_LIST_HEIGHT if len(vms) == 1 else _MAX_HEIGHT_BESIDE_VMS)
        self._counting = Slices("count suitable VMs", self.targets, steps=_CHECKS_A_SLICE, rest_ms=_REST_MS)
        kinds = (
            Choice(TaskKind.LIVE_MIGRATION, tr("&Live migration"), tr("Keeps running")),
            Choice(
                TaskKind.QUICK_MIGRATION,
                tr("Q&uick migration"),
                tr("Saved and restored"),
            ),
            Choice(TaskKind.MOVE, tr("Mo&ve"), tr("Shut down and started")),
        )
        self.kind = options("migration kind", "", possible_kind(bridge.cluster, vms, kind), kinds)

        def not_live() -> str:
            is_live = self.kind.value is TaskKind.LIVE_MIGRATION
            return "" if is_live else tr("Only live migration copies memory over a network.")

        automatic: dict[NetworkId | None, str] = {None: tr("Automatic")}
        spoken = tr("Network for live migration")
        self.network = choice("network", "", None, automatic, spoken=spoken, gray=not_live)
        profile, words = bridge.cluster.profile, tr("&Queue the migration if a node is busy")
        queues = profile.features.queues_live_migrations
        tip = (
            ""
            if queues
            else tr(
                "Windows Server {profile} doesn't queue migrations. hvgui adds this feature.", profile=profile.title
            )
        )
        self.queue = tick("queue", words, queues or len(vms) > 1, gray=not_live, tip=tip)
        self.ignores_rules = tick(
            "ignore rules",
            tr("&Ignore affinity rules for this move"),
            False,
            shown=lambda: any(bridge.cluster.affinity.naming(vm) for vm in vms),
            tip=tr("Breaks rules that keep virtual machines together or apart. They stay turned on."),
        )
        if target is None and len(vms) == 1:
            self._target = self._best_node()
        heading = Label(tr("&Target node, best first"), role="section")
        heading.setBuddy(self.targets)
        over = Label(tr("&Network"), role="section")
        over.setBuddy(self.network.control)
        super().__init__(
            tr("Migrate"),
            "",
            "migrate form",
            (
                *(Label(tr("How"), role="section"), self.kind, heading, self.targets, over, self.network, self.queue),
                self.ignores_rules,
            ),
        )
        self.column.setContentsMargins(0, 0, 0, 0)
        self.targets.target_chosen.connect(self._choose_target)

    @property
    def draft(self) -> Draft:
        """Return the current values of the fields."""
        ignores = self.ignores_rules.value
        return Draft(self.kind.value, self._vms, self._target, self.network.value, self.queue.value, ignores)

    def _choose_target(self, node: NodeId | None) -> None:
        self._target = node
        self.recheck()

    def choose_best_target(self) -> None:
        """Propose a target again, because the VMs may have moved."""
        self._target = None
        self._choose_target(self._best_node() if len(self._vms) == 1 else None)

    def _best_node(self) -> NodeId | None:
        vm = self._vms[0]
        if vm not in self._bridge.cluster.vms:
            return None
        rated = targets_of(self.draft, self._bridge.cluster, vm, cpu_shares(self._bridge.latest))
        return rated[0].node if rated else None

    def rest(self) -> None:
        """Stop all questions, because the form isn't visible anymore."""
        self._counting.stop()

    # Data from the cluster

    def refresh(self) -> None:
        """Update the target ratings and the list of networks."""
        super().refresh()
        if len(self.draft.vms) > 1:
            self._begin_to_count()
        self.targets.show_rows(self._rows(), self.draft.target)
        self._list_networks()

    def _rows(self) -> list[TargetRow]:
        if len(self.draft.vms) > 1:
            return self._rows_for_several()
        vm = self.draft.vms[0]
        if vm not in self._bridge.cluster.vms:
            return []
        rated = targets_of(self.draft, self._bridge.cluster, vm, cpu_shares(self._bridge.latest))
        return [target_row(self._bridge.cluster, target) for target in rated]

    def _rows_for_several(self) -> list[TargetRow]:
        cluster, count = self._bridge.cluster, len(self.draft.vms)
        rows = [
            TargetRow(
                None, tr("Best node for each VM"), 0.0, "", tr("each VM moves to the node with its highest rating")
            )
        ]
        for node in cluster.nodes:
            fit = self._fits.get(node)
            if fit is None:
                rows.append(self._row(node, 0.0, "", ""))
                continue
            tone = "" if fit == count else "warning" if fit else "bad"
            note = tr("can host {fit} of {count} VMs individually", fit=fit, count=count)
            rows.append(self._row(node, 5.0 * round(2 * 5 * fit / count) / 10, note, tone))
        return rows

    def _begin_to_count(self) -> None:
        """Start counting. A running count for the same draft is allowed to finish first."""
        is_another = self.draft != self._counted_for
        if is_another:
            self._counted_for, self._fits = self.draft, {}
        if len(self.draft.vms) * len(self._bridge.cluster.nodes) > _MOST_CHECKS:
            self._counting.stop()
        elif is_another or not self._counting.is_busy:
            self._counting.begin(self._count_fits())

    def _count_fits(self) -> Iterator[None]:
        """Check each VM against each node, one check per step, and show the results when all are done."""
        cluster, draft = self._bridge.cluster, self.draft
        fits: dict[NodeId, int] = {}
        for node in tuple(cluster.nodes):
            fits[node] = 0
            for fit in suits(draft, cluster, node) if node in cluster.nodes else ():
                fits[node] += fit
                yield
        self._fits = fits
        self.targets.show_rows(self._rows(), self.draft.target)

    def _row(self, node: NodeId, stars: float, note: str, tone: str) -> TargetRow:
        cluster = self._bridge.cluster
        free = tr("{size} free", size=format_bytes(max(0, cluster.free_bytes_on(node))))
        return TargetRow(node, cluster.nodes[node].name, stars, free, note, tone)

    def _list_networks(self) -> None:
        cluster = self._bridge.cluster
        vm = cluster.vms.get(self._vms[0])
        order = network_order(cluster, vm) if vm is not None else ()
        rest = [one for one in cluster.networks.values() if one not in order and one.role is not NetworkRole.NONE]
        automatic: dict[NetworkId | None, str] = {None: self._automatic_words()}
        self.network.offer(automatic | {one.id: self._network_words(one.id) for one in (*order, *rest)})

    def _automatic_words(self) -> str:
        cluster, target = self._bridge.cluster, self.draft.target
        vm = cluster.vms.get(self.draft.vms[0])
        if vm is None or target is None or target not in cluster.nodes or target == vm.owner:
            return tr("Automatic")
        network = migration_network(cluster, vm, target)
        if network is None:
            return tr("Automatic (no common network)")
        return tr("Automatic: {network}", network=self._network_words(network.id))

    def _network_words(self, network: NetworkId) -> str:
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
