"""The verdicts in the cluster's status line, such as N-1 capacity, and the choice and legend of tile colors."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial

import msgspec
from msgspec.structs import replace
from PySide6.QtCore import QRectF, QSize, Qt, QTimer, Signal
from PySide6.QtGui import (
    QAccessible,
    QAction,
    QActionGroup,
    QHideEvent,
    QPainter,
    QPaintEvent,
    QResizeEvent,
    QShowEvent,
)
from PySide6.QtWidgets import QLabel, QMenu, QSizePolicy, QToolButton, QWidget, QWidgetAction

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.assessment import Aspect, Assessment, Statement
from hvgui.cluster.results.metrics import MetricsSample
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.verdict import OF_RULE_ALONE, ReasonCode
from hvgui.gui.cards.card_style import (
    LEFT,
    RAMP_SHADES,
    CardStyle,
    box,
    text_width,
    write,
)
from hvgui.gui.cards.shading import Key, TileColoring
from hvgui.gui.model.cluster_view import ClusterView, Refresh
from hvgui.gui.model.labels.nodes import as_shown, short_node_state
from hvgui.gui.model.labels.vms import ref_name
from hvgui.gui.model.objects import Kind, Ref, node_ref
from hvgui.gui.style.accessibility import set_accessible_role
from hvgui.gui.style.icons import icon
from hvgui.gui.style.plain_text import escape_mnemonic
from hvgui.gui.style.theme import colors
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.controls import hbox
from hvgui.gui.widgets.worker_thread import BackgroundWork, Channel
from hvgui.requests.health.report import HealthFinding, HealthReport
from hvgui.requests.verdicts import assessment
from hvgui.requests.verdicts.node_statements import cpu_shares_of

_ICONS = {"good": "circle-check", "warning": "alert-triangle", "bad": "circle-x", "accent": "tool", "muted": "help"}
_MAX_SHOWN = 5
_MAX_LISTED = 14
_SOON_MS = 100
_LATER_MS = 2000
_WHY_WIDTH = 340
_SWATCH = 20

_ORDER = (Rating.BAD, Rating.WARNING, Rating.IN_PROGRESS, Rating.UNKNOWN, Rating.GOOD)
"""The end of the line may be collapsed, so good news must never come before bad news."""
_ASPECT_ORDER = (Aspect.POOL, Aspect.QUORUM, Aspect.POOL_HEALTH, Aspect.UNAVAILABLE, Aspect.N_MINUS_1)
_ASPECT_ORDER_OF_GOOD = (Aspect.N_MINUS_1, Aspect.QUORUM)
_TABS = {Aspect.N_MINUS_1: "what if", Aspect.SITES: "what if", Aspect.POOL_FAILURES: "what if", Aspect.QUORUM: "quorum"}
_OF_THE_MOMENT = {
    Aspect.QUORUM: "quorum",
    Aspect.NODE_STATE: "node",
    Aspect.UNAVAILABLE: "vms-unavailable",
    Aspect.MEMORY: "memory",
    Aspect.PROCESSORS: "processors",
    Aspect.CLIENTS: "",
    Aspect.N_MINUS_1: "overload",
    Aspect.POOL: "",
}
"""Aspects that are shown from the assessment even if they are trouble, each with the kind of its findings."""


class VerdictLine(QWidget):
    """Shows the verdicts that fit. They are computed on a thread, and have an hourglass while they are out of date."""

    followed = Signal(object)
    """Emitted with the verdict that the user wants details on."""

    def __init__(self, cluster_view: ClusterView, parent: QWidget) -> None:
        super().__init__(parent)
        self.setObjectName("verdicts")
        self.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Preferred)
        self._view = cluster_view
        self.verdicts: tuple[ClusterVerdict, ...] = ()
        self._assessed: tuple[ClusterVerdict, ...] = ()
        self.is_stale = True
        self._changes = self._asked_changes = 0
        self.buttons = [self._button(f"verdict {number}") for number in range(_MAX_SHOWN)]
        self._more = self._button("more verdicts")
        self._shown = 0
        self._work = BackgroundWork(self, "verdicts")
        self._work.succeeded.connect(self._on_assessed)
        self._work.raised.connect(self._on_error)
        self._timer = QTimer(self)
        self._timer.setObjectName("assess cluster")
        self._timer.setSingleShot(True)
        self._timer.timeout.connect(self._begin)
        self._states = cluster_view.states.copy()
        cluster_view.health.changed.connect(self._add_findings)
        cluster_view.refreshed.connect(self._on_refresh)

    def _on_refresh(self, refresh: Refresh) -> None:
        states = self._states
        self._states = self._view.states.copy()
        if self.isVisible():
            self.renew(is_stale=bool(refresh.nodes or refresh.things) or states != self._states)

    def _button(self, name: str) -> QToolButton:
        button = QToolButton(self)
        button.setObjectName(name)
        button.setToolButtonStyle(Qt.ToolButtonStyle.ToolButtonTextBesideIcon)
        button.setContextMenuPolicy(Qt.ContextMenuPolicy.CustomContextMenu)
        button.clicked.connect(self._explain)
        button.customContextMenuRequested.connect(self._explain)
        button.hide()
        return button

    def renew(self, *, is_stale: bool) -> None:
        """Judge again: soon if nodes, storage, or the places or states of VMs have changed, otherwise later."""
        if is_stale:
            self._changes += 1
            if not self.is_stale:
                self.is_stale = True
                self.redraw()
        wait_ms = _SOON_MS if self.is_stale else self._view.debounce_ms(_LATER_MS)
        if not self._timer.isActive() or self._timer.remainingTime() > 2 * wait_ms:
            self._timer.start(wait_ms)

    def _begin(self) -> None:
        if self._work.is_busy:
            self._timer.start(_SOON_MS)
            return
        self._asked_changes = self._changes
        self._work.begin_work(partial(_assessed, self._view.cluster.fork(), self._view.sample))

    def _on_assessed(self, verdicts: tuple[ClusterVerdict, ...]) -> None:
        self._assessed = verdicts
        self.is_stale = self._asked_changes != self._changes
        self._add_findings()

    def _add_findings(self) -> None:
        self.verdicts = with_findings(
            self._assessed, self._view.health.report, is_current=not self._view.health.is_outdated
        )
        if self.isVisible():
            self.redraw()

    def _on_error(self, error: BaseException) -> None:
        self._on_assessed(())
        raise error

    def redraw(self) -> None:
        """Show the verdicts that fit, and the number of the others."""
        left = 0
        self._shown = 0
        report = self._view.health.report
        for number, button in enumerate(self.buttons):
            fits = self._shown == number < len(self.verdicts)
            if fits:
                self._fill_button(button, self.verdicts[number])
                width = button.sizeHint().width()
                self._more.setText(more_text(self.verdicts, number + 1, report))
                has_more = number + 1 < len(self.verdicts)
                more_width = self._more.sizeHint().width() if has_more else 0
                fits = left + width + more_width <= self.width()
            if fits:
                button.setGeometry(left, 0, width, self.height())
                left += width + 6
                self._shown = number + 1
            button.setVisible(fits)
        self._more.setText(more_text(self.verdicts, self._shown, report))
        self._more.setGeometry(left, 0, self._more.sizeHint().width(), self.height())
        self._more.setVisible(self._shown < len(self.verdicts))

    def _fill_button(self, button: QToolButton, verdict: ClusterVerdict) -> None:
        button.setText(" " + escape_mnemonic(verdict.text))
        is_stale = self._view.health.is_outdated if verdict.aspect is None else self.is_stale
        if is_stale:
            button.setIcon(icon("hourglass", "muted"))
            button.setToolTip(tr("Out of date. Recalculating."))
            button.setAccessibleName(tr("{verdict} (out of date)", verdict=verdict.text))
        else:
            button.setIcon(icon(_ICONS[verdict.tone], verdict.tone))
            button.setToolTip(verdict.why)
            button.setAccessibleName(verdict.text)

    def _explain(self) -> None:
        """Go to a finding, or open the reason for another verdict, or the list of those that don't fit."""
        button = self.sender()
        if not isinstance(button, QToolButton):
            return
        if button is not self._more and self.verdicts[self.buttons.index(button)].finding:
            self.followed.emit(self.verdicts[self.buttons.index(button)])
            return
        menu = QMenu(self)
        menu.setAttribute(Qt.WidgetAttribute.WA_DeleteOnClose)
        menu.setToolTipsVisible(True)
        if button is self._more:
            self._list_hidden_verdicts(menu)
        else:
            self._show_reason(menu, self.verdicts[self.buttons.index(button)])
        menu.triggered.connect(self._follow)
        menu.popup(button.mapToGlobal(button.rect().bottomLeft()))

    def _list_hidden_verdicts(self, menu: QMenu) -> None:
        rest = not_shown(self.verdicts, self._shown, self._view.health.report)
        for row, verdict in enumerate(rest[:_MAX_LISTED]):
            if row and rest[row - 1].finding and not verdict.finding:
                menu.addSeparator()
            action = menu.addAction(icon(_ICONS[verdict.tone], verdict.tone), escape_mnemonic(verdict.text))
            action.setToolTip(verdict.why)
            action.setData(verdict)

    def _show_reason(self, menu: QMenu, verdict: ClusterVerdict) -> None:
        label = QLabel(verdict.why, menu)
        label.setWordWrap(True)
        label.setContentsMargins(12, 8, 12, 8)
        label.setFixedSize(_WHY_WIDTH, label.heightForWidth(_WHY_WIDTH))
        why = QWidgetAction(menu)
        why.setDefaultWidget(label)
        menu.addAction(why)
        menu.addSeparator()
        show_object = tr("Show {name}", name=ref_name(self._view.cluster, verdict.ref))
        titles = {"what if": tr("What if..."), "quorum": tr("Show votes"), "health": tr("Show Health")}
        menu.addAction(escape_mnemonic(titles.get(verdict.tab, show_object))).setData(verdict)

    def _follow(self, action: QAction) -> None:
        if action.data() is not None:
            self.followed.emit(action.data())

    def sizeHint(self) -> QSize:
        return QSize(0, self.fontMetrics().height() + 12)

    def resizeEvent(self, event: QResizeEvent) -> None:
        """Show as many verdicts as fit."""
        super().resizeEvent(event)
        self.redraw()

    def showEvent(self, event: QShowEvent) -> None:
        """Judge what has changed while it was hidden."""
        super().showEvent(event)
        self.renew(is_stale=True)
        self.redraw()

    def hideEvent(self, event: QHideEvent) -> None:
        """Stop working."""
        super().hideEvent(event)
        self._timer.stop()
        self._work.close()


def _assessed(cluster: Cluster, sample: MetricsSample | None, _channel: Channel) -> tuple[ClusterVerdict, ...]:
    return assess(cluster, sample)


class ColorLegend(QWidget):
    """Shows what the shades mean: a scale, or the categories that fit."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self._key: Key = ()
        self._has_squares = False
        self._sized_for: object = None
        set_accessible_role(self, QAccessible.Role.StaticText)
        self.show_key((), 0)

    def show_key(self, key: Key, max_width: int, *, has_squares: bool = False) -> None:
        """Show other categories, or the scale if there are none."""
        sized_for = (key, max_width, has_squares, self.font())
        if sized_for == self._sized_for:
            return
        self._key = key
        self._has_squares = has_squares
        self._sized_for = sized_for
        font = CardStyle(colors(), self.font()).small
        widths = [text_width(font, name) + 24 for _, name in key]
        while sum(widths) > max_width:
            widths.pop()
        scale = text_width(font, "0") + text_width(font, "100 %") + RAMP_SHADES * (_SWATCH + 1) + 14
        self.setFixedWidth(sum(widths) if key else scale)
        self.setAccessibleName(", ".join(name for _, name in key) or tr("Five shades from 0 to 100 %"))
        self.setToolTip(self.accessibleName())
        self.update()

    def paintEvent(self, event: QPaintEvent) -> None:
        inks = CardStyle(colors(), self.font())
        painter = QPainter(self)
        painter.setRenderHint(QPainter.RenderHint.Antialiasing)
        edge = inks.border if inks.is_contrast else None
        top = self.height() // 2 - 5
        left = 0
        shades = inks.squares if self._has_squares else inks.shades
        scale = ((None, "0"), *((shade, "") for shade in range(RAMP_SHADES)), (None, "100 %"))
        for shade, name in self._key or scale:
            width = text_width(inks.small, name)
            if self._key and left + width + 24 > self.width():
                break
            if shade is not None:
                box(painter, QRectF(left, top, 10 if name else _SWATCH, 10), 2, shades[shade], edge)
                left += 14 if name else _SWATCH + 1
            if name:
                if shade is None and left:
                    left += 6
                write(painter, QRectF(left, 0, width + 1, self.height()), name, inks.small, inks.muted, LEFT)
                left += width + (10 if self._key else 7)
        painter.end()


class ColorChooser(QWidget):
    """Selects what the tile colors represent, and shows the legend."""

    chosen = Signal(object)
    """Emitted with a Colouring."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self.caption = QLabel(tr("Size: memory. Color:"), self)
        self.caption.setProperty("role", "muted")
        self.button = QToolButton(self)
        self.button.setObjectName("tile color")
        self.button.setProperty("role", "choice")
        self.button.setPopupMode(QToolButton.ToolButtonPopupMode.InstantPopup)
        self.button.setToolButtonStyle(Qt.ToolButtonStyle.ToolButtonTextBesideIcon)
        self.button.setLayoutDirection(Qt.LayoutDirection.RightToLeft)
        self.button.setToolTip(tr("Selects what tile colors show."))
        menu = QMenu(self)
        self._choices = QActionGroup(self)
        for colouring in TileColoring:
            action = self._choices.addAction(menu.addAction(tr(colouring.value)))
            action.setCheckable(True)
            action.setData(colouring.name)
        self._choices.triggered.connect(self._choose)
        self.button.setMenu(menu)
        self.key = ColorLegend(self)
        self.setLayout(hbox(self.caption, self.button, self.key, margins=(0, 0, 16, 2), spacing=4))

    def show_colouring(self, colouring: TileColoring) -> None:
        """Show the choice, in the colors of the current scheme."""
        self.button.setText(tr(colouring.value))
        self.button.setIcon(icon("chevron-down", "accent"))
        self.button.setAccessibleName(tr("Tile color: {what}", what=tr(colouring.value)))
        for action in self._choices.actions():
            action.setChecked(action.data() == colouring.name)

    def show_key(self, key: Key, max_width: int, *, has_squares: bool) -> None:
        """Show what the shades and the sizes of tiles mean."""
        self.caption.setText(tr("One square per VM. Color:") if has_squares else tr("Size: memory. Color:"))
        self.key.show_key(key, max_width, has_squares=has_squares)

    def _choose(self, action: QAction) -> None:
        self.chosen.emit(TileColoring[action.data()])


class ClusterVerdict(msgspec.Struct, frozen=True):
    """One finding. `tone` is `good`, `warning`, `bad`, `accent` for work in progress, or `muted` if it isn't known."""

    tone: str
    text: str
    why: str
    ref: Ref = Ref(Kind.CLUSTER)
    """The object that has more details."""
    tab: str = ""
    """The object's tab with the details, or `what if` for What if."""
    finding: str = ""
    """The key of the finding on the Health tab, if it has one."""
    aspect: Aspect | None = None
    """None: it is a finding."""
    needs_simulation: bool = False
    """Whether it's only unknown until Health has simulated the failures."""


def with_findings(
    assessed: Sequence[ClusterVerdict], report: HealthReport | None, *, is_current: bool = False
) -> tuple[ClusterVerdict, ...]:
    """Return the serious findings of Health, with good news and with the verdicts on this very moment.

    Those follow the clock more closely than a health check. They stand for their findings, and lead to them.
    `is_current`: nothing has changed since the report, so its simulations can settle a verdict.
    """
    if report is None:
        return tuple(assessed)
    findings = {finding.key: finding for finding in report.findings}
    verdicts = []
    if is_current:
        assessed = [_settled(verdict, report) for verdict in assessed]
    for verdict in assessed:
        own = next((finding for finding in findings.values() if _stands_for(verdict, finding)), None)
        if own is not None and verdict.aspect in _OF_THE_MOMENT:
            verdicts.append(replace(verdict, finding=findings.pop(own.key).key))
        elif verdict.aspect in _OF_THE_MOMENT or not Rating(verdict.tone).is_trouble:
            verdicts.append(verdict)
    serious = [
        _of_finding(finding)
        for finding in findings.values()
        if finding.severity.rating.is_trouble and not finding.is_accepted and not _is_over(finding, assessed)
    ]
    line = (*_about_real_cluster(report), *verdicts, *serious)
    return tuple(sorted(line, key=_place_in_line))


def _is_over(unmatched: HealthFinding, assessed: Sequence[ClusterVerdict]) -> bool:
    """Return whether a finding on a node's state is obsolete. That state changes faster than Health checks it."""
    return bool(assessed) and unmatched.kind == _OF_THE_MOMENT[Aspect.NODE_STATE]


def _place_in_line(verdict: ClusterVerdict) -> int:
    """Return a verdict's rank. Not knowing whether a node can fail matters as much as a warning."""
    is_doubt = verdict.aspect is Aspect.N_MINUS_1 and verdict.tone == Rating.UNKNOWN.value
    return _ORDER.index(Rating.WARNING if is_doubt else Rating(verdict.tone))


def _settled(verdict: ClusterVerdict, report: HealthReport) -> ClusterVerdict:
    simulated = report.node_failure
    if not verdict.needs_simulation or simulated is None:
        return verdict
    return replace(verdict, tone=simulated.rating.value, text=simulated.title, why=simulated.sentence)


def _about_real_cluster(report: HealthReport) -> tuple[ClusterVerdict, ...]:
    """Return the reminder that the real cluster is worse than the lab, if it is."""
    serious = [finding for finding in report.only_in_lab if finding.severity.rating.is_trouble]
    if not serious:
        return ()
    text = counted(
        len(serious), "{count} finding only in the real cluster", "{count} findings only in the real cluster"
    )
    return (ClusterVerdict(serious[0].severity.rating.value, text, report.about_real_cluster, tab="health"),)


def _of_finding(finding: HealthFinding) -> ClusterVerdict:
    return ClusterVerdict(finding.severity.rating.value, finding.title, finding.consequence, finding=finding.key)


def not_shown(
    verdicts: Sequence[ClusterVerdict], shown_count: int, report: HealthReport | None
) -> list[ClusterVerdict]:
    """Return what the line leaves out: first the findings of Health, also the smaller ones, then the other verdicts."""
    known = {verdict.finding for verdict in verdicts}
    smaller = [_of_finding(finding) for finding in (report.open_findings if report else ()) if finding.key not in known]
    return sorted((*verdicts[shown_count:], *smaller), key=lambda verdict: not verdict.finding)


def more_text(verdicts: Sequence[ClusterVerdict], shown_count: int, report: HealthReport | None) -> str:
    """Return how much the line leaves out. Good news isn't counted with findings, so that they add up to Health's."""
    rest = not_shown(verdicts, shown_count, report)
    keys = {finding.key for finding in (report.open_findings if report else ())}
    if findings := sum(verdict.finding in keys for verdict in rest):
        if findings == len(keys):
            return counted(findings, "{count} finding", "{count} findings")
        return counted(findings, "{count} more finding", "{count} more findings")
    return counted(len(rest), "{count} more", "{count} more")


def _stands_for(verdict: ClusterVerdict, finding: HealthFinding) -> bool:
    if verdict.aspect is None or finding.kind != _OF_THE_MOMENT.get(verdict.aspect) or verdict.tone == "good":
        return False
    if verdict.aspect is Aspect.N_MINUS_1:
        return verdict.tone == finding.severity.rating.value
    return verdict.ref.kind is not Kind.NODE or any(subject.id == verdict.ref.node for subject in finding.objects[:1])


def assess(cluster: Cluster, sample: MetricsSample | None) -> tuple[ClusterVerdict, ...]:
    """Return the verdicts, the most serious first. Any thread may call it with a copy."""
    result = assessment.assess(cluster, cpu_shares_of(cluster, sample))
    return tuple(_verdict(cluster, statement, result) for statement in sorted(result.statements, key=_sort_key))


def _sort_key(statement: Statement) -> tuple[int, int]:
    aspects = _ASPECT_ORDER_OF_GOOD if statement.rating is Rating.GOOD else _ASPECT_ORDER
    aspect_rank = aspects.index(statement.aspect) if statement.aspect in aspects else len(aspects)
    return _ORDER.index(statement.rating), aspect_rank


def _verdict(cluster: Cluster, statement: Statement, result: Assessment) -> ClusterVerdict:
    text = statement.title
    why = statement.sentence
    ref = Ref(Kind.CLUSTER)
    if statement.node is not None and statement.aspect is not Aspect.QUORUM:
        ref = node_ref(statement.node)
        node = as_shown(cluster, cluster.nodes[statement.node])
        if statement.aspect is Aspect.NODE_STATE and statement.rating.is_trouble:
            # The label is that of its card, and the tooltip has the finding.
            text = tr("{name}: {state}", name=node.name, state=short_node_state(node))
    elif statement.volume is not None:
        ref = Ref(Kind.VOLUME, statement.volume)
    elif statement.aspect in (Aspect.POOL_HEALTH, Aspect.POOL_DRIVES, Aspect.POOL_RESERVE, Aspect.POOL_SPACE):
        ref = Ref(Kind.POOL, cluster.pool.san)
    elif statement.aspect is Aspect.UNAVAILABLE:
        ref = Ref(Kind.SERVICES)
    elif statement.aspect is Aspect.N_MINUS_1:
        why = f"{why} {result.basis}"
    is_open = False
    if statement.aspect is Aspect.N_MINUS_1 and result.node_failure and result.node_failure.reasons:
        is_open = ReasonCode(result.node_failure.reasons[0].code) in OF_RULE_ALONE
    tab = _TABS.get(statement.aspect, "")
    return ClusterVerdict(
        statement.rating.value, text, why, ref, tab, aspect=statement.aspect, needs_simulation=is_open
    )
