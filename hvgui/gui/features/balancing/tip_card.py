"""Shows a tip as a card: the problem, a graph of the evidence, and the proposed move with its forecast."""

from __future__ import annotations

from dataclasses import dataclass
from functools import partial

from PySide6.QtCore import QPointF, QRectF, QSize, Qt, Signal
from PySide6.QtGui import QAccessible, QAction, QColor, QFontMetrics, QPainter, QPaintEvent, QPen, QPolygonF
from PySide6.QtWidgets import QFrame, QGridLayout, QLabel, QMenu, QProgressBar, QPushButton, QSizePolicy, QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.balancing import LoadWatch, Tip, TipState
from hvgui.cluster.records.tasks import Task
from hvgui.cluster.results.metrics import BalancingMetrics
from hvgui.cluster.results.time_range import blackout_text, format_time_range
from hvgui.cluster.rules.health_checks import CHECK_OF_KIND
from hvgui.cluster.rules.time_ranges import migration_range_seconds
from hvgui.cluster.rules.vm_hardware import is_imported
from hvgui.cluster.values.units import format_seconds
from hvgui.gui.graphs.bar_chart import BarChart, BarStyle, ChartBar
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.labels.balancing import (
    OVERLOADED_ICON,
    RESOURCES,
    dismissed_text,
    move_text,
    share_text,
    span_text,
    waiting_text,
)
from hvgui.gui.model.labels.jobs import format_time_left
from hvgui.gui.model.labels.running_jobs import seconds_left
from hvgui.gui.model.labels.vms import node_name, pass_per_mille, task_step
from hvgui.gui.style.accessibility import set_accessible_role
from hvgui.gui.style.icons import pixmap
from hvgui.gui.style.layout_items import add_layout_to_grid
from hvgui.gui.style.plain_text import escape_mnemonic
from hvgui.gui.style.theme import Colors, colors, set_role, set_tone
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Label, WrappedLabel, hbox, push_button, spring, vbox
from hvgui.requests.balancing.load_balancing import DismissTip, ImplementTip
from hvgui.requests.core.problems import blockers

_ICON = 22

_RULER, _MARGIN = 40.0, 5.0
_MIN_TOP = 1.0

_BARS = BarStyle(24, 14, label_width=80, text_width=110, width=300, min_height=48, has_track=True)


class TipCard(QFrame):
    """Built once per recommendation. `show_contents` updates only what has changed."""

    asked = Signal(str, int)
    """Emitted with the action (`implement`, `dismiss`, or one of `CardContents.shown`) and the recommendation."""

    def __init__(self, tip: int, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self.tip = tip
        self.contents: CardContents | None = None
        self.setObjectName(f"tip {tip}")
        self.setProperty("role", "card")
        self._icon = QLabel(self)
        self.title = Label(role="figure", name="tip title")
        self.state = WrappedLabel(role="muted", name="tip state")
        self.state.setAlignment(Qt.AlignmentFlag.AlignRight | Qt.AlignmentFlag.AlignVCenter)
        self.reason = WrappedLabel(name="tip reason")
        self.graph = EvidenceGraph(self)
        self.move_line = WrappedLabel(name="tip move")
        self.costs = WrappedLabel(role="muted", name="tip costs")
        self.bars = BarChart("forecast bars", tr("Forecast"), _BARS, self)
        self.progress = QProgressBar(self)
        self.progress.setRange(0, 1000)
        self.progress.setTextVisible(False)
        self.progress.setFixedHeight(8)
        self.progress.setAccessibleName(tr("Progress of this pass"))
        self.implement = push_button(tr("&Implement"), "implement", lambda: self._ask("implement"))
        self.dismiss = push_button(tr("&Dismiss"), "dismiss", lambda: self._ask("dismiss"))
        self.show_button = self._show_button()
        self._lay_out()

    def show_contents(self, contents: CardContents) -> None:
        """Update the card."""
        before, self.contents = self.contents, contents
        if contents == before:
            return
        tint = "muted" if contents.is_quiet else "accent" if contents.under_way else contents.tone
        if before is None or before.is_quiet != contents.is_quiet or before.tone != contents.tone:
            self.redraw()
        _show_message(self.title, contents.title)
        set_tone(self.title, "" if tint in ("muted", "accent") else tint)
        _show_message(self.state, contents.state)
        _show_message(self.reason, contents.reason)
        _show_message(self.move_line, contents.move)
        set_role(self.move_line, "muted" if contents.is_quiet else "")
        _show_message(self.costs, contents.costs)
        self.costs.setVisible(bool(contents.costs))
        self.graph.show_evidence(contents.evidence)
        self.bars.show_bars(_bars(contents.changes, contents.evidence.limit))
        self.bars.setVisible(bool(contents.changes))
        self.progress.setVisible(contents.per_mille is not None)
        self.progress.setValue(contents.per_mille or 0)
        self._enable(contents)
        self.setAccessibleName(contents.title)
        self.setAccessibleDescription(f"{contents.reason} {contents.move}. {contents.state}")

    def redraw(self) -> None:
        """Redraw in the colors of the new scheme."""
        if self.contents is not None:
            tint = "muted" if self.contents.is_quiet else self.contents.tone
            self._icon.setPixmap(pixmap(OVERLOADED_ICON[0], tint, _ICON))

    def _enable(self, contents: CardContents) -> None:
        for button, why, does in (
            (self.implement, contents.why_not_implement, contents.move),
            (self.dismiss, contents.why_not_dismiss, tr("Hides the recommendation until the load has decreased.")),
        ):
            button.setEnabled(not why)
            button.setToolTip(why or does)
            button.setAccessibleDescription(why or does)
            button.setVisible(not contents.is_quiet)

    def _show_button(self) -> QPushButton:
        button = push_button(tr("Sho&w"), "show")
        button.setToolTip(tr("Shows the node, the VM or the target node with its graphs."))
        menu = QMenu(button)
        menu.aboutToShow.connect(self._fill_menu)
        button.setMenu(menu)
        return button

    def _fill_menu(self) -> None:
        menu = self.show_button.menu()
        menu.clear()
        for what, words in self.contents.shown if self.contents is not None else ():
            action = QAction(escape_mnemonic(words), menu)
            action.setObjectName(what)
            action.triggered.connect(partial(self._ask, what))
            menu.addAction(action)

    def _ask(self, what: str, *_: object) -> None:
        self.asked.emit(what, self.tip)

    def _lay_out(self) -> None:
        top = hbox(self._icon, self.title, (self.state, 1), spacing=8)
        buttons = hbox(spring(0), self.implement, self.dismiss, self.show_button, spacing=8)
        right = vbox(self.move_line, self.costs, self.bars, self.progress, spring(0), buttons, spacing=4)
        grid = QGridLayout(self)
        grid.setContentsMargins(14, 10, 14, 12)
        grid.setHorizontalSpacing(18)
        grid.setVerticalSpacing(6)
        add_layout_to_grid(grid, top, 0, 0, columns=2)
        grid.addWidget(self.reason, 1, 0, 1, 2)
        grid.addWidget(self.graph, 2, 0)
        add_layout_to_grid(grid, right, 2, 1)
        grid.setColumnStretch(0, 1)
        grid.setColumnStretch(1, 1)


def _show_message(label: QLabel, text: str) -> None:
    if label.text() != text:
        label.setText(text)


@dataclass(frozen=True)
class Evidence:
    """The samples in the averaging window and the thresholds, all as shares of the node's capacity."""

    samples: tuple[float, ...]
    limit: float
    ease: float
    """The mean must fall below this before the recommendation is withdrawn."""
    span: str
    """The length of the averaging window."""
    words: str


@dataclass(frozen=True)
class LoadChange:
    """One node before and after the move."""

    node: str
    before: float
    after: float


@dataclass(frozen=True)
class CardContents:
    """The contents of one recommendation's card."""

    tip: int
    title: str
    tone: str
    reason: str
    move: str
    costs: str
    """The cost of the migration and the worst finding that endangers it, or empty if there is no move."""
    state: str
    evidence: Evidence
    changes: tuple[LoadChange, ...]
    """The source and target nodes, or empty if there is no move."""
    per_mille: int | None
    """Progress of the migration's current pass, or None if there is nothing to measure."""
    why_not_implement: str
    why_not_dismiss: str
    shown: tuple[tuple[str, str], ...]
    """The entries of the Show button, each as an action name and a label."""
    is_quiet: bool
    """Whether it was dismissed: it is still shown, but doesn't call for action."""
    under_way: bool


def card_contents(
    cluster_view: ClusterView, tip: Tip, figures: BalancingMetrics | None, past_reason: str
) -> CardContents:
    """Return a recommendation's current contents. Without the latest `figures`, its own stored values are used."""
    cluster = cluster_view.cluster
    watch, task = cluster.load_watch, cluster.tasks.get(tip.task) if tip.task is not None else None
    samples = _samples(tip, figures)
    share = sum(samples) / len(samples) if samples else tip.share
    name, what = node_name(cluster, tip.node), tr(RESOURCES[tip.resource])
    progress = cluster_view.progress.get(task.id) if task is not None else None
    has_move = tip.vm is not None and tip.target is not None
    title = "{node}: {what} at {share}"
    if has_move and tip.state is not TipState.DISMISSED and tip.source_after < share:
        title = "{node}: {what} from {share} to {after}"
    return CardContents(
        tip=tip.id,
        title=tr(title, node=name, what=what.lower(), share=share_text(share), after=share_text(tip.source_after)),
        tone="bad" if share > tip.limit else "warning",
        reason=f"{tip.reason}.",
        move=move_text(cluster, tip),
        costs=". ".join((_costs(cluster, tip), *_dangers(cluster, tip)[:1])) if has_move else "",
        state=_state(cluster_view, tip, task),
        evidence=_evidence(watch, tip, samples, share),
        changes=_changes(cluster, tip, share) if has_move else (),
        per_mille=pass_per_mille(progress) if progress is not None else None,
        why_not_implement=past_reason or _why_not(cluster, tip, ImplementTip(tip=tip.id)),
        why_not_dismiss=past_reason or _why_not(cluster, tip, DismissTip(tip=tip.id)),
        shown=_shown(cluster, tip),
        is_quiet=tip.state is TipState.DISMISSED,
        under_way=tip.state is TipState.UNDER_WAY,
    )


def _samples(tip: Tip, figures: BalancingMetrics | None) -> tuple[float, ...]:
    """Return the current window's samples or, just after a restart, the longer series stored in the tip."""
    window = figures.window(tip.resource, tip.node) if figures is not None else ()
    return window if len(window) >= len(tip.evidence) else tip.evidence


def _evidence(watch: LoadWatch, tip: Tip, samples: tuple[float, ...], share: float) -> Evidence:
    ease = max(0.0, tip.limit - watch.hysteresis)
    span = span_text(watch.window_seconds)
    words = tr(
        "{what}: average {share} over {span}, limit {limit}. The recommendation is withdrawn below {ease}.",
        what=tr(RESOURCES[tip.resource]),
        span=span,
        share=share_text(share),
        limit=share_text(tip.limit),
        ease=share_text(ease),
    )
    return Evidence(samples, tip.limit, ease, span, words)


def _changes(cluster: Cluster, tip: Tip, share: float) -> tuple[LoadChange, ...]:
    target = node_name(cluster, tip.target) if tip.target is not None else "–"
    return (
        LoadChange(node_name(cluster, tip.node), share, tip.source_after),
        LoadChange(target, tip.target_before, tip.target_after),
    )


def _costs(cluster: Cluster, tip: Tip) -> str:
    time = tr("about {seconds}", seconds=format_seconds(tip.seconds))
    if ends := migration_range_seconds(cluster, tip.seconds):
        time = format_time_range(*ends)
    blackout = blackout_text(tip.blackout_seconds, is_real=is_imported(cluster))
    return tr("Will take {time}, with a blackout of {blackout}", time=time, blackout=blackout)


def _state(cluster_view: ClusterView, tip: Tip, task: Task | None) -> str:
    if tip.state is TipState.DISMISSED:
        return dismissed_text(cluster_view.cluster.load_watch, tip)
    if tip.state is TipState.OPEN:
        return waiting_text(cluster_view.cluster, tip, cluster_view.time_ns)
    if task is None:
        return tr("In progress")
    seconds = seconds_left(cluster_view, task)
    step = task_step(cluster_view, task)
    if seconds is None:
        return tr("In progress: {step}", step=step)
    return tr("In progress: {step}, {span} remaining", step=step, span=format_time_left(seconds))


def _shown(cluster: Cluster, tip: Tip) -> tuple[tuple[str, str], ...]:
    found = [("show-node", tr("{name}: graphs", name=node_name(cluster, tip.node)))]
    vm = cluster.vms.get(tip.vm) if tip.vm is not None else None
    if vm is not None:
        found.append(("show-vm", tr("{name}: graphs", name=vm.name)))
    if tip.target is not None:
        found.append(("show-target", tr("{name}: graphs", name=node_name(cluster, tip.target))))
    if vm is not None and tip.state is TipState.UNDER_WAY:
        found.append(("show-migration", tr("{name}: migration", name=vm.name)))
    return tuple(found)


def _dangers(cluster: Cluster, tip: Tip) -> list[str]:
    problems = ImplementTip(tip=tip.id).check(cluster)
    return [str(problem) for problem in problems if problem.cause in CHECK_OF_KIND]


def _why_not(cluster: Cluster, tip: Tip, request: ImplementTip | DismissTip) -> str:
    if tip.state is TipState.UNDER_WAY:
        return tr("The migration is already in progress.")
    if tip.state is TipState.DISMISSED:
        return tr(
            "This recommendation was dismissed. A new one is created if the load decreases and then increases again."
        )
    found = blockers(request.check(cluster))
    return str(found[0]) if found else ""


class EvidenceGraph(QWidget):
    """Custom-painted, because one tab may hold dozens of them. Each is repainted only when its samples change."""

    def __init__(self, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self.setObjectName("evidence")
        set_accessible_role(self, QAccessible.Role.Chart)
        self.setAccessibleName(tr("Evidence"))
        self.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Expanding)
        self.setMinimumSize(200, 92)
        self.evidence: Evidence | None = None

    def show_evidence(self, evidence: Evidence) -> None:
        """Show these samples."""
        if evidence == self.evidence:
            return
        self.evidence = evidence
        self.setAccessibleDescription(evidence.words)
        self.setToolTip(evidence.words)
        self.update()

    def sizeHint(self) -> QSize:
        """Return the size of a small graph."""
        return QSize(280, 100)

    def paintEvent(self, event: QPaintEvent) -> None:
        """Paint the samples as an area, and the two threshold lines with their labels."""
        del event
        if self.evidence is None:
            return
        painter = QPainter(self)
        painter.setRenderHint(QPainter.RenderHint.Antialiasing)
        below = float(QFontMetrics(self.font()).height())
        place = QRectF(self.rect()).adjusted(_RULER, _MARGIN, -_MARGIN, -below)
        _GraphPainting(painter, place, self.evidence, colors()).paint()
        painter.end()


class _GraphPainting:
    def __init__(self, painter: QPainter, place: QRectF, evidence: Evidence, scheme: Colors) -> None:
        self._painter, self._place, self._evidence, self._scheme = painter, place, evidence, scheme
        self._top = 1.05 * max(_MIN_TOP, evidence.limit, *evidence.samples, 0.0)
        self._metrics = QFontMetrics(painter.font())

    def paint(self) -> None:
        painter, place, scheme = self._painter, self._place, self._scheme
        self._area()
        painter.setPen(QColor(scheme.border))
        painter.setBrush(Qt.BrushStyle.NoBrush)
        painter.drawRect(place)
        limit, ease = self._evidence.limit, self._evidence.ease
        self._line(limit, scheme.bad, Qt.PenStyle.SolidLine)
        # If the two lines are so close that their labels would overlap, label only the limit.
        apart = abs(self._height(limit) - self._height(ease)) >= self._metrics.height() - 3
        self._line(ease, scheme.muted, Qt.PenStyle.DashLine, named=apart)
        painter.setPen(QColor(scheme.muted))
        below = QRectF(place.left(), place.bottom(), place.width(), self._metrics.height())
        painter.drawText(below, Qt.AlignmentFlag.AlignLeft, tr("{span} ago", span=self._evidence.span))
        painter.drawText(below, Qt.AlignmentFlag.AlignRight, tr("now"))

    def _area(self) -> None:
        samples, place = self._evidence.samples, self._place
        if not samples:
            return
        step = place.width() / max(1, len(samples) - 1)
        points = [QPointF(place.left() + n * step, self._height(one)) for n, one in enumerate(samples)]
        if len(points) == 1:
            points.append(QPointF(place.right(), points[0].y()))
        area = QPolygonF([QPointF(points[0].x(), place.bottom()), *points, QPointF(points[-1].x(), place.bottom())])
        fill = QColor(self._scheme.accent)
        fill.setAlpha(70)
        self._painter.setPen(Qt.PenStyle.NoPen)
        self._painter.setBrush(fill)
        self._painter.drawPolygon(area)
        self._painter.setPen(QPen(QColor(self._scheme.accent), 1.5))
        self._painter.drawPolyline(QPolygonF(points))

    def _line(self, share: float, colour: str, style: Qt.PenStyle, *, named: bool = True) -> None:
        height, place = self._height(share), self._place
        self._painter.setPen(QPen(QColor(colour), 1.0, style))
        self._painter.drawLine(QPointF(place.left(), height), QPointF(place.right(), height))
        if named:
            box = QRectF(0, height - self._metrics.height() / 2, place.left() - 4, self._metrics.height())
            align = Qt.AlignmentFlag.AlignRight | Qt.AlignmentFlag.AlignVCenter
            self._painter.drawText(box, align, share_text(share))

    def _height(self, share: float) -> float:
        return self._place.bottom() - min(1.0, share / self._top) * self._place.height()


def _bars(changes: tuple[LoadChange, ...], limit: float) -> list[ChartBar]:
    """Return a row per node: the current load as an outline, and the load after the move as a bar."""
    full = 1.05 * max([_MIN_TOP, limit, *(one.before for one in changes)])
    bars = []
    for one in changes:
        before, after = share_text(one.before), share_text(one.after)
        spoken = tr("{node} from {before} to {after}", node=one.node, before=before, after=after)
        color = "bad" if one.after > limit else "good"
        text = f"{before} → {after}"
        bars.append(
            ChartBar(one.node, one.after, text, full, color, before=one.before, limit=limit, description=spoken)
        )
    return bars
