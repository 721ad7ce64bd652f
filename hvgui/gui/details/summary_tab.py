"""The Summary tab: what a node failure would do to a VM, the key values as tiles, and the properties."""

from __future__ import annotations

from collections.abc import Iterator
from concurrent.futures import Future
from typing import NamedTuple

import shiboken6
from PySide6.QtCore import QEvent, Qt, Signal
from PySide6.QtGui import QEnterEvent, QHideEvent, QMouseEvent
from PySide6.QtWidgets import QFrame, QGridLayout, QLabel, QScrollArea, QSizePolicy, QVBoxLayout, QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.labels import label
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.assessment import Aspect
from hvgui.cluster.results.what_if import WhatIfCase, WhatIfKind, WhatIfOutcome
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import format_seconds, nanoseconds
from hvgui.exchange.reports.what_if_report import pool_sentences
from hvgui.gui.details.graphs_tab import GraphsTab, GraphTopic
from hvgui.gui.details.properties import Section, properties
from hvgui.gui.details.tiles import TileRow, tiles, trends
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.labels.sources import SourcedText, marks_of
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.model.scheduling import Pacing, Slices
from hvgui.gui.model.standing_question import StandingQuestion
from hvgui.gui.style.icons import pixmap
from hvgui.gui.style.layout_items import add_layout, add_layout_to_grid
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.controls import WrappedLabel, hbox, spring, vbox
from hvgui.gui.widgets.source_tag import SourceTag
from hvgui.lab.what_if.analysis import stopped_to_make_room
from hvgui.requests.core.problems import vm_names
from hvgui.requests.failover_rules.n_minus_1 import memory_doubt

_TWO_COLUMNS = 780
"""Minimum width for showing cards side by side."""
_HIGH = 480
"""Minimum height for graphs on this tab."""
_GRAPHS_HEIGHT = 220
_LONGEST_WORD = 24

_REST_MS = 500
"""Delay before a trial, so that none starts for VMs that the user only passes with the arrow keys."""
_OLD_NS, _OLD_REAL_SECONDS = nanoseconds(60.0), 10.0
"""Loads drift, so a forecast is renewed when it is this old in both simulated and real time."""
_ICONS = {"good": "circle-check", "warning": "alert-triangle", "bad": "circle-x", "muted": "info-circle"}


class SummaryTab(QScrollArea):
    """Shows one object, and reuses its labels while only values change."""

    source_chosen = Signal(object)
    """Emitted with the mark of a figure whose source was clicked."""

    def __init__(self, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self.setObjectName("summary")
        self.setAccessibleName(tr("Summary"))
        self.setWidgetResizable(True)
        self.setFrameShape(QFrame.Shape.NoFrame)
        self._values: list[QLabel] = []
        self._tags: list[SourceTag] = []
        self._captions: tuple[tuple[str, tuple[tuple[str, int], ...]], ...] | None = None
        self._columns = 0
        self._tiles: TileRow | None = None
        self._graphs: GraphsTab | None = None
        self._cards: QWidget | None = None
        self._sections: tuple[Section, ...] = ()
        self._kind: Kind | None = None
        self._building = Slices("build summary", self, steps=1)
        self._content = QWidget(self.viewport())
        self._column = vbox(margins=(16, 12, 16, 12), spacing=12)
        self._column.addStretch()  # Keeps the rest at the top until there are cards.
        self._content.setLayout(self._column)
        self.setWidget(self._content)
        self.failure_forecast: FailureForecast | None = None

    def show_ref(self, cluster_view: ClusterView, ref: Ref) -> None:
        """Update all values."""
        sections = self._sections = properties(cluster_view, ref)
        is_other_kind, self._kind = ref.kind is not self._kind, ref.kind
        captions = tuple(
            (heading, tuple((name, len(marks_of(value))) for name, value in rows)) for heading, rows in sections
        )
        columns = 2 if self.viewport().width() >= _TWO_COLUMNS else 1
        has_graphs = ref.kind in (Kind.VM, Kind.NODE) and self.height() >= _HIGH
        if captions != self._captions or columns != self._columns or has_graphs is not (self._graphs is not None):
            self._captions, self._columns = captions, columns
            self._build(cluster_view, has_graphs=has_graphs)
            self._building.begin(self._building_cards(sections, columns), at_once=False)
            # Below the graphs of a new page, hardly anyone sees that the cards come a moment later.
            if not (Pacing.is_on and has_graphs and is_other_kind):
                self._building.finish()
        if self.failure_forecast is not None:
            self.failure_forecast.show_vm(ref.vm if ref.kind is Kind.VM else None)
        if self._graphs is not None:
            self._graphs.show_ref(ref)
        if self._tiles is not None:
            self._tiles.show_tiles(tiles(cluster_view, ref), trends(cluster_view.bridge, ref))
        if not self._building.is_busy:
            self._show_values()

    def _show_values(self) -> None:
        values = [value for _, rows in self._sections for _, value in rows]
        for tag, mark in zip(self._tags, (mark for value in values for mark in marks_of(value)), strict=True):
            tag.show_mark(mark)
        for shown, value in zip(self._values, values, strict=True):
            if shown.text() != value:
                _show_value(shown, value)

    def _build(self, cluster_view: ClusterView, *, has_graphs: bool) -> None:
        """Create what is above the cards, and remove them. Widgets are created in their final parents, because Qt
        styles them again after a move."""
        if self._tiles is None:
            self.failure_forecast, self._tiles = FailureForecast(cluster_view, self._content), TileRow(self._content)
            self._tiles.source_chosen.connect(self.source_chosen)
            self._column.insertWidget(0, self.failure_forecast)
            self._column.insertWidget(1, self._tiles)
        if has_graphs and self._graphs is None:
            self._graphs = GraphsTab(cluster_view.bridge, GraphTopic.GLANCE, self._content)
            self._graphs.setFixedHeight(_GRAPHS_HEIGHT)
            self._column.insertWidget(2, self._graphs)
        elif not has_graphs and self._graphs is not None:
            shiboken6.delete(self._graphs)
            self._graphs = None
        if self._cards is not None:
            shiboken6.delete(self._cards)
            self._cards = None

    def _building_cards(self, sections: tuple[Section, ...], columns: int) -> Iterator[None]:
        """Create and style one card per step, and then show them all."""
        cards = self._cards = QWidget(self._content)
        cards.hide()
        row = hbox(margins=0, spacing=12)
        cards.setLayout(row)
        self._values, self._tags = [], []
        stacks = [QVBoxLayout() for _ in range(columns)]
        lengths = [0] * columns
        for heading, rows in sections:
            shortest = lengths.index(min(lengths))
            card = self._card(heading, rows, cards)
            card.ensurePolished()
            stacks[shortest].addWidget(card)
            lengths[shortest] += len(rows) + 2
            yield
        for stack in stacks:
            stack.setSpacing(12)
            stack.addStretch()
            add_layout(row, stack, 1)
        self._show_values()
        self._column.insertWidget(self._column.count() - 1, cards, 1)
        cards.show()

    def _card(self, heading: str, rows: tuple[tuple[str, str], ...], parent: QWidget) -> QFrame:
        card = QFrame(parent)
        card.setProperty("role", "card")
        grid = QGridLayout(card)
        grid.setContentsMargins(12, 10, 12, 12)
        grid.setHorizontalSpacing(12)
        grid.setVerticalSpacing(4)
        title = QLabel(heading, card)
        title.setProperty("role", "section")
        grid.addWidget(title, 0, 0, 1, 2)
        for number, (caption, value) in enumerate(rows, start=1):
            name = QLabel(caption, card)
            name.setProperty("role", "muted")
            name.setAlignment(Qt.AlignmentFlag.AlignTop)
            grid.addWidget(name, number, 0)
            shown, tags = self._value(caption, value, card), [self._tag(card) for _ in marks_of(value)]
            if isinstance(value, SourcedText) and value.is_only_marks:
                shown.hide()
                add_layout_to_grid(grid, hbox(*tags, spring(), spacing=4), number, 1)
            elif tags:
                if marks_of(value)[0].what is Input.MIGRATION_SPEED:
                    shown.link_to(tags[0])
                tagged = hbox((shown, 1), (tags[0], 0, Qt.AlignmentFlag.AlignTop), spacing=4)
                add_layout_to_grid(grid, tagged, number, 1)
            else:
                grid.addWidget(shown, number, 1)
        grid.setColumnStretch(1, 1)
        return card

    def _tag(self, parent: QWidget) -> SourceTag:
        tag = SourceTag(parent)
        tag.chosen.connect(self.source_chosen)
        self._tags.append(tag)
        return tag

    def _value(self, caption: str, value: str, parent: QWidget) -> _SelectableLabel:
        label = _SelectableLabel(parent)
        label.setProperty("caption", caption)
        _show_value(label, value)
        label.setTextFormat(Qt.TextFormat.PlainText)
        label.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Preferred)
        label.setWordWrap(True)  # Last, because a new size policy forgets that the height depends on the width.
        self._values.append(label)
        return label


class _SelectableLabel(QLabel):
    """Becomes selectable when the pointer arrives, because that makes a label three times as slow to build."""

    _tag: SourceTag | None = None

    def link_to(self, tag: SourceTag) -> None:
        """Let a click do the same as one on the tag, instead of selecting text."""
        self._tag = tag
        self.setCursor(Qt.CursorShape.PointingHandCursor)

    def enterEvent(self, event: QEnterEvent) -> None:
        if self._tag is None:
            self.setTextInteractionFlags(Qt.TextInteractionFlag.TextSelectableByMouse)
        super().enterEvent(event)

    def mousePressEvent(self, event: QMouseEvent) -> None:
        if self._tag is not None and event.button() is Qt.MouseButton.LeftButton:
            self._tag.click()
        else:
            super().mousePressEvent(event)


def _show_value(label: QLabel, value: str) -> None:
    """Show a value. Paths and IDs can't wrap, so the tooltip has the full text if a narrow column cuts them off."""
    label.setText(value)
    label.setAccessibleName(f"{label.property('caption')}: {value}")
    label.setToolTip(value if max(map(len, value.split()), default=0) > _LONGEST_WORD else "")


class FailureVerdict(NamedTuple):
    """A verdict and what explains it. `tone` is `good`, `warning`, `bad`, or `muted` if there is no result."""

    tone: str
    verdict: str
    why: str


def failure_forecast_of(cluster: Cluster, vm: VirtualMachine, outcome: WhatIfOutcome) -> FailureVerdict:
    """Describe what the failure of its node has done to a VM in a trial."""
    node = node_name(cluster, vm.owner)
    fate = next((one for one in outcome.fates if one.vm == vm.id), None)
    if fate is None:
        return _unknown(node, outcome.refused or tr("The simulation has no result for {name}.", name=vm.name))
    if fate.down_seconds is None or fate.node is None:
        why = fate.why if outcome.has_quorum else tr("The cluster loses quorum.")
        if not fate.is_clustered:
            why = tr("{name} isn't highly available, so it waits for {node}.", name=vm.name, node=node)
        return FailureVerdict(
            "bad" if fate.is_clustered else "warning", tr("If {node} fails: stays offline", node=node), why
        )
    if doubt := memory_doubt(cluster):
        return _unknown(node, tr("It restarts in a trial, but {doubt}.", doubt=doubt))
    target = node_name(cluster, fate.node)
    verdict = tr(
        "If {node} fails: restarts on {target} in {span}",
        node=node,
        target=target,
        span=format_seconds(max(1, round(fate.down_seconds))),
    )
    lost = counted(fate.connections_lost, "{count} connection is lost.", "{count} connections are lost.")
    overloaded = _overload_of(fate.node, target, outcome)
    rules = (one.forecast for one in outcome.troubles if one.aspect is Aspect.RULES and vm.id in one.vms)
    cut_off = tr("It has no network there.") if fate.is_cut_off else ""
    offline = pool_sentences(outcome, cluster)
    troubles = " ".join(
        filter(None, (cut_off, _price(cluster, vm, outcome), overloaded, *rules, *offline, cluster.pool_doubt))
    )
    why = " ".join(
        filter(None, (troubles, lost if fate.connections_lost else "", tr("Simulated on a copy of the lab.")))
    )
    return FailureVerdict("warning" if troubles or fate.connections_lost else "good", verdict, why)


def _overload_of(node: NodeId, name: str, outcome: WhatIfOutcome) -> str:
    """Return what a node is short of after the failure, or nothing. Full memory isn't called an overload."""
    if node not in outcome.overloaded:
        return ""
    worse = (one for one in outcome.troubles if one.node == node and one.aspect in (Aspect.MEMORY, Aspect.PROCESSORS))
    return " ".join(one.forecast for one in worse) or tr("{node} is already above its load limit.", node=name)


def _price(cluster: Cluster, vm: VirtualMachine, outcome: WhatIfOutcome) -> str:
    """Return which other VMs are stopped to make room after the failure, or nothing."""
    stopped = [fate for fate in stopped_to_make_room(cluster, outcome) if fate.vm != vm.id]
    if not stopped:
        return ""
    saved = counted(len(stopped), "{count} VM is saved to make room.", "{count} VMs are saved to make room.")
    offline = [fate.vm for fate in stopped if fate.down_seconds is None]
    return f"{saved} {tr('Offline afterwards: {vms}.', vms=vm_names(cluster, offline))}" if offline else saved


def _unknown(node: str, why: str) -> FailureVerdict:
    return FailureVerdict("muted", tr("If {node} fails: unknown", node=node), why)


class FailureForecast(QFrame):
    """One trial serves all VMs of a node. Its result is dropped as soon as a request is made, or a node or VM changes
    its state."""

    def __init__(self, cluster_view: ClusterView, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self.setObjectName("failure forecast")
        self.setProperty("role", "card")
        self._view = cluster_view
        self._vm: VmId | None = None
        self._node = NodeId(0)
        self._result: WhatIfOutcome | str | None = None
        """The outcome, why there is none, or None while it is awaited."""
        self.said = FailureVerdict("muted", "", "")
        self._sign = QLabel(self)
        self._verdict, self._why = WrappedLabel(role="section", name="verdict"), WrappedLabel(role="muted", name="why")
        row = hbox(self._sign, (vbox(self._verdict, self._why, spacing=2), 1), spacing=12, margins=(12, 8, 12, 8))
        row.setAlignment(self._sign, Qt.AlignmentFlag.AlignVCenter)
        self.setLayout(row)
        self._question = StandingQuestion(
            "ask about a failure", cluster_view.bridge, self, self._ask, rest_ms=_REST_MS, depends_on=self._states
        )
        self._question.outdated.connect(self._forget)
        self._question.answered.connect(self._show_result)
        self._question.failed.connect(self._show_failure)

    def show_vm(self, vm_id: VmId | None) -> None:
        """Show the forecast of a VM as the lab is now. None hides it."""
        self._vm = vm_id
        cluster = self._view.cluster
        vm = cluster.vms.get(vm_id) if vm_id is not None else None
        self.setVisible(vm is not None)
        if vm is None:
            return
        node = node_name(cluster, vm.owner)
        if not vm.state.holds_memory:
            self._question.watch(is_wanted=False)
            why = tr("A forecast for the failure of {node} is shown while the VM runs.", node=node)
            self._show(FailureVerdict("muted", tr("{name} is {state}", name=vm.name, state=label(vm.state)), why))
            return
        self._renew(vm.owner)
        if self._result is None:
            self._show(
                FailureVerdict("muted", tr("If {node} fails: ...", node=node), tr("Simulating on a copy of the lab."))
            )
        elif isinstance(self._result, str):
            self._show(_unknown(node, self._result))
        else:
            self._show(failure_forecast_of(cluster, vm, self._result))

    def hideEvent(self, event: QHideEvent) -> None:
        """Stop a trial whose result wouldn't be shown."""
        super().hideEvent(event)
        if not event.spontaneous():
            self._question.watch(is_wanted=False)

    def changeEvent(self, event: QEvent) -> None:
        """Draw the icon in the colors of a new scheme."""
        super().changeEvent(event)
        if event.type() is QEvent.Type.PaletteChange and self.layout() is not None:
            self._draw()

    def _renew(self, node: NodeId) -> None:
        self._node = node
        self._question.look_for_change()
        self._question.watch(is_wanted=True)
        if not self._question.is_busy and abs(self._view.bridge.time_ns - self._question.asked_ns) > _OLD_NS:
            self._question.refresh_in(1000 * _OLD_REAL_SECONDS)

    def _states(self) -> object:
        cluster = self._view.cluster
        return (
            self._node,
            [(node.state, node.service) for node in cluster.nodes.values()],
            [(vm.owner, vm.state) for vm in cluster.vms.values()],
            (list(cluster.links.values()), list(cluster.paths.values()), list(cluster.luns.values())),
            list(cluster.sans.values()),
        )

    def _forget(self) -> None:
        had_result, self._result = self._result is not None, None
        if had_result and self.isVisible():
            self.show_vm(self._vm)

    def _ask(self) -> Future[WhatIfOutcome]:
        return self._view.bridge.session.try_case(WhatIfCase(WhatIfKind.CRASH, (self._node,)))

    def _show_result(self, result: WhatIfOutcome | str) -> None:
        self._result = result
        self.show_vm(self._vm)

    def _show_failure(self, why: str) -> None:
        self._show_result(tr("No answer: {why}.", why=why))

    def _show(self, said: FailureVerdict) -> None:
        if said != self.said:
            self.said = said
            self._verdict.setText(said.verdict)
            self._why.setText(said.why)
            self._draw()

    def _draw(self) -> None:
        self._sign.setPixmap(pixmap(_ICONS[self.said.tone], self.said.tone, 24))
