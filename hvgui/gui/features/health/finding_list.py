"""The panel "Fix first": the findings, what is folded away, and what was fixed in this lab."""

from collections.abc import Callable, Sequence

from msgspec.structs import replace
from PySide6.QtCore import QPoint, Signal
from PySide6.QtGui import QAccessible
from PySide6.QtWidgets import QPushButton, QWidget

from hvgui.cluster.results.brief import Brief
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.severity import HealthSeverity
from hvgui.cluster.results.tones import Ink
from hvgui.gui.cards.panels import Panel, PanelRow, ShareBar
from hvgui.gui.features.health.answer import health_brief
from hvgui.gui.features.health.checked_list import CheckedList
from hvgui.gui.features.health.finding_row import HealthRow, RowState
from hvgui.gui.features.health.fixes import LabFixes, MadeFix
from hvgui.gui.features.health.only_in_lab import OnlyInLabRow
from hvgui.gui.model.futures import result_if_ready
from hvgui.gui.model.health import HealthMonitor
from hvgui.gui.model.scheduling.plain_timer import timer
from hvgui.gui.model.terms import is_simulated
from hvgui.gui.style.accessibility import keep_space, set_accessible_role
from hvgui.gui.style.icons import icon
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.controls import (
    ElidedLabel,
    Label,
    ScrollArea,
    Spacer,
    enable_unless,
    hbox,
    link_button,
    push_button,
    spring,
    vbox,
    with_name,
)
from hvgui.gui.widgets.icon_widgets import ToneIcon
from hvgui.gui.widgets.message_banner import MessageBanner
from hvgui.requests.health.report import HealthFinding, HealthReport

_ROWS_AT_ONCE = 12
"""How many rows of a group are added at a time, because a large cluster can have hundreds of findings."""
_TRYING = "Trying it on a copy of the lab..."
_LAYOUT_DELAY_MS = 40
"""Wrapped text needs a few turns of the event loop to find its height."""
_PROGRESS_MS = 150
_PROGRESS_WIDTH = 70
_Likeness = tuple[str, HealthSeverity]


class FindingGroup(QWidget):
    """The serious, the smaller or the accepted findings. Those that have no row yet are behind a button."""

    toggled = Signal()

    def __init__(self, name: str, titles: tuple[str, str], parent: QWidget, *, is_open: bool = False) -> None:
        """`titles`: those of its button for one finding and for several. An open group has no such button."""
        super().__init__(parent)
        self.findings: Sequence[HealthFinding] = ()
        self.unfolded: set[_Likeness] = set()
        """The findings of these likenesses all have rows."""
        self._alike: dict[_Likeness, list[HealthFinding]] = {}
        self.limit = _ROWS_AT_ONCE * is_open
        self._titles = titles
        self._head, self.fold = self._line(f"{name} findings", self._fold)
        self._foot, self.more = self._line(f"more {name} findings", self._show_more)
        self._can_fold = not is_open
        self._was_toggled = False
        self._column = vbox(margins=0, spacing=0)
        self.setLayout(vbox(self._head, self._column, self._foot, margins=0, spacing=0))

    def _line(self, name: str, run: object) -> tuple[PanelRow, QPushButton]:
        line = PanelRow(self)
        button = push_button("", name, parent=line)
        button.setProperty("role", "fold")
        button.clicked.connect(run)
        keep_space(button)
        line.setLayout(hbox(button, margins=(0, 1, 0, 0)))
        return line, button

    def set_findings(self, findings: Sequence[HealthFinding]) -> None:
        """Replace the group's findings.

        A long list folds the same fault on further VMs, or it would bury the others.
        """
        self.findings = findings
        self._alike = {}
        for finding in findings:
            likeness = _likeness(finding) if len(findings) > _ROWS_AT_ONCE else (finding.key, finding.severity)
            self._alike.setdefault(likeness, []).append(finding)

    @property
    def listed(self) -> list[HealthFinding]:
        """The findings that aren't folded into another one."""
        parts = (alike if likeness in self.unfolded else alike[:1] for likeness, alike in self._alike.items())
        return [finding for part in parts for finding in part]

    @property
    def shown(self) -> Sequence[HealthFinding]:
        """The findings that have rows."""
        return self.listed[: self.limit]

    def followers_of(self, finding: HealthFinding) -> Sequence[HealthFinding]:
        """Return the findings that can be folded into this one."""
        alike = self._alike.get(_likeness(finding), ())
        return alike[1:] if alike and alike[0].key == finding.key else ()

    def toggle_alike(self, finding: HealthFinding) -> None:
        """Show or hide the findings that are like this one."""
        self.unfolded ^= {_likeness(finding)}
        if _likeness(finding) in self.unfolded:
            self.limit += min(_ROWS_AT_ONCE, len(self.followers_of(finding)))
        self.toggled.emit()

    def reveal(self, finding: HealthFinding) -> None:
        """Give one of its findings a row."""
        if finding not in self.listed:
            self.unfolded.add(_likeness(finding))
        self.limit = max(_ROWS_AT_ONCE, self.limit, self.listed.index(finding) + 1)

    def arrange(self, rows: Sequence[HealthRow]) -> None:
        """Arrange the rows of the findings that are shown."""
        for place, row in enumerate(rows):
            if self._column.indexOf(row) != place:
                self._column.insertWidget(place, row)
            row.show_followers(self.followers_of(row.finding), are_shown=_likeness(row.finding) in self.unfolded)
            row.show()
        rest = len(self.listed) - len(rows)
        self._head.setVisible(self._can_fold and bool(self.findings))
        self._foot.setVisible(bool(rows) and rest > 0)
        self.fold.setText("  " + counted(len(self.findings), *self._titles))
        self.fold.setIcon(icon("chevron-down" if self.limit else "chevron-right", Ink.MUTED))
        self.fold.setAccessibleDescription(tr("Expanded") if self.limit else tr("Collapsed"))
        self.more.setText("  " + counted(rest, "{count} more", "{count} more"))
        self.more.setIcon(icon("chevron-right", Ink.MUTED))

    def open_by_default(self) -> None:
        """Show the group's findings, unless the user has decided otherwise."""
        if not self._was_toggled:
            self.limit = max(self.limit, _ROWS_AT_ONCE)

    def _fold(self) -> None:
        self._was_toggled = True
        self.limit = 0 if self.limit else _ROWS_AT_ONCE
        self.toggled.emit()

    def _show_more(self) -> None:
        self.limit += _ROWS_AT_ONCE
        self.toggled.emit()


class FixFirstPanel(Panel):
    """The list of Health's findings. Rows are kept by key, so that a newer report only changes what differs."""

    asked = Signal(str, object)
    """See HealthRow.asked. Also emitted with `undo`, `runbook` or `report`, and None."""

    def __init__(self, monitor: HealthMonitor, fixes: LabFixes, parent: QWidget) -> None:
        super().__init__(parent)
        self._monitor = monitor
        self._fixes = fixes
        self.rows: dict[str, HealthRow] = {}
        self.selected = ""
        self.real_label_of: Callable[[HealthFinding], str] = lambda _finding: ""
        """Returns the text of the button that carries out a fix on a followed cluster, if it can."""
        self.as_offered: Callable[[HealthFinding], HealthFinding] = lambda finding: finding
        """Returns a finding with the fix that can be offered now."""
        self.why_not = ""
        self._is_chosen = False
        """Whether the user has selected the row. Otherwise the worst one is selected."""
        self._scroll = ScrollArea(self, scrolls_sideways=False)
        self._sheet = sheet = QWidget(self._scroll)
        set_accessible_role(sheet, QAccessible.Role.List)
        with_name(sheet, "health findings", tr("Findings, worst first"))
        self.only_in_lab = OnlyInLabRow(sheet)
        self.only_in_lab.runbook_wanted.connect(lambda: self.asked.emit("runbook", None))
        self.checked = CheckedList(sheet)
        self.groups = (
            FindingGroup("serious", ("", ""), sheet, is_open=True),
            FindingGroup("smaller", ("{count} smaller finding", "{count} smaller findings"), sheet),
            FindingGroup("accepted", ("{count} accepted risk", "{count} accepted risks"), sheet),
        )
        for group in self.groups:
            group.toggled.connect(self.refresh)
        sheet.setLayout(vbox(self.only_in_lab, *self.groups, self.checked, spring(), margins=0, spacing=0))
        self._scroll.set_content(sheet)
        self.banner = MessageBanner(self, "health verdict")
        self.controls = self._make_controls()
        self.setLayout(vbox((self._scroll, 1), self._make_foot(), margins=(1, 3, 1, 1), spacing=0))
        self._progress_timer = timer("show health progress", self, self._show_progress, _PROGRESS_MS)
        self._scroll_timer = timer("scroll to finding", self, self._scroll_to_selected, _LAYOUT_DELAY_MS)

    def _make_controls(self) -> QWidget:
        row = QWidget(self)
        self.status = Label(tr("Checking..."), row, role="small", name="health status")
        self.progress = ShareBar(row)
        self.progress.setFixedWidth(_PROGRESS_WIDTH)
        self.report = push_button(tr("Report..."), "health report", lambda: self.asked.emit("report", None), row)
        self.runbook = push_button("", "health runbook", lambda: self.asked.emit("runbook", None), row)
        keep_space(self.report, self.runbook)
        if not is_simulated():
            self.runbook.hide()
        row.setLayout(hbox(spring(), self.status, self.progress, self.report, self.runbook, margins=0, spacing=8))
        return row

    def _make_foot(self) -> QWidget:
        self._foot = foot = PanelRow(self)
        self._fixed_icon = ToneIcon(foot)
        self.fixed = with_name(ElidedLabel(foot), "fixed")
        self.undo = link_button(tr("Undo"), "undo fix", lambda: self.asked.emit("undo", None))
        self.skip = link_button(tr("Skip ahead"), "skip fix", self._fixes.skip_ahead)
        self.skip.setToolTip(tr("Runs the clock to the end of the fixes that are in progress."))
        keep_space(self.skip, self.undo)
        foot.setLayout(
            hbox(self._fixed_icon, (self.fixed, 1), self.skip, Spacer(6), self.undo, margins=(11, 4, 14, 3), spacing=8)
        )
        foot.setMinimumHeight(self.fontMetrics().height() + 16)
        return foot

    @property
    def is_trying(self) -> bool:
        """Whether the selected finding still waits for its before and after."""
        row = self.rows.get(self.selected)
        return row is not None and row.state is not None and row.state.is_being_tried

    def select(self, key: str) -> None:
        """Select a finding, unfold its group if that is needed, and give it the focus."""
        self.selected = key
        self._is_chosen = True
        self.refresh()
        if key in self.rows or self._unfold(key):
            self.rows[key].setFocus()
            self._scroll_timer.start()

    def _unfold(self, key: str) -> bool:
        for group in self.groups:
            for finding in group.findings:
                if finding.key == key:
                    group.reveal(finding)
                    self.selected = key
                    self.refresh()
                    return True
        return False

    def refresh(self) -> None:
        """Show the monitor's report."""
        report = self._monitor.report
        made_fixes = self._fixes.in_effect
        findings = [] if report is None else [self.as_offered(finding) for finding in report.findings]
        for number, group in enumerate(self.groups):
            group.set_findings([finding for finding in findings if _group_of(finding) == number])
        serious, smaller, _ = self.groups
        has_room = not (serious.findings or self._monitor.error or (report is not None and report.only_in_lab))
        if has_room and report is not None and report.is_complete:
            smaller.open_by_default()
        visible = {finding.key: finding for group in self.groups for finding in group.shown}
        had_focus = any(row.isAncestorOf(self.window().focusWidget()) for row in self.rows.values())
        was_selected = self.selected
        if self.selected not in visible or not self._is_chosen:
            self.selected = next(iter(visible), "")
        removed_rows = [self.rows.pop(key) for key in self.rows.keys() - visible.keys()]
        for key, finding in visible.items():
            row = self.rows.get(key) or self._add_row(finding)
            made_fix = next((fix for fix in made_fixes if fix.finding.key == key), None)
            row.show_state(self._state_of(finding, made_fix))
        for group in self.groups:
            group.arrange([self.rows[finding.key] for finding in group.shown])
        if had_focus and was_selected and was_selected not in visible:
            self.rows.get(self.selected, self.runbook).setFocus()
        for row in removed_rows:
            row.hide()
            row.setParent(None)
            row.deleteLater()
        self.only_in_lab.show_report(report, has_runbook=self._fixes.runbook_steps > 0)
        self._show_answer(report)
        self.checked.show_report(report, is_outdated=self._monitor.is_outdated)
        self.checked.setVisible(has_room)
        self._show_controls()
        self._show_fixed(made_fixes, {finding.key for finding in findings})

    def _add_row(self, finding: HealthFinding) -> HealthRow:
        row = self.rows[finding.key] = HealthRow(finding, self.groups[_group_of(finding)])
        row.asked.connect(self.asked)
        row.stepped.connect(self._step)
        row.followers_toggled.connect(self._toggle_alike)
        return row

    def _toggle_alike(self, finding: HealthFinding) -> None:
        self.groups[_group_of(finding)].toggle_alike(finding)

    def _state_of(self, finding: HealthFinding, fix: MadeFix | None) -> RowState:
        real_label = self.real_label_of(finding)
        state = RowState(finding, finding.key == self.selected, why_not=self.why_not, real_label=real_label)
        if fix is not None and self._is_pending(fix):
            waiting = tr("The fix is in progress.") if fix.needs_time else ""
            is_running = self._fixes.is_running(fix)
            return state._replace(is_made=True, can_skip=is_running, trial=result_if_ready(fix.trial), waiting=waiting)
        if not state.is_selected or not finding.fix.requests:
            return state
        answer = None if self._monitor.is_outdated else self._fixes.trial(finding)
        if answer is None or not answer.done():
            return state._replace(waiting=tr(_TRYING), is_being_tried=True)
        trial = result_if_ready(answer)
        if trial is not None and self._fixes.running:
            trial = replace(trial, seconds=0.0)  # The copy has also waited for the other fixes.
        return state._replace(trial=trial, waiting="" if trial else tr("It couldn't be tried on a copy of the lab."))

    def _is_pending(self, fix: MadeFix) -> bool:
        """Return whether a fix's result is still open."""
        return fix.first is None or self._monitor.is_checking or self._fixes.is_running(fix)

    def _show_answer(self, report: HealthReport | None) -> None:
        if self._monitor.error:
            brief = Brief(self._monitor.error, Rating.WARNING)
            self.banner.offer_remedy(tr("Check again"), self._monitor.check_again)
        else:
            brief = health_brief(report, is_outdated=self._monitor.is_outdated)
            self.banner.withdraw_remedy()
        self.banner.show_brief(brief)

    def _show_controls(self) -> None:
        steps = self._fixes.runbook_steps
        self.status.setVisible(self._monitor.is_checking)
        self.runbook.setText(tr("Runbook ({count})...", count=f"{steps:,}") if steps else tr("Runbook..."))
        self.runbook.setToolTip(tr("Saves the fixes and your other actions as a script for the real cluster."))
        self.report.setToolTip(tr("Saves the findings as one page to print or pass on."))
        self._show_progress()

    def _show_progress(self) -> None:
        self.progress.setVisible(self._monitor.is_checking)
        share = self._monitor.fraction or 0.0
        self.progress.show_share(share, Ink.ACCENT)
        self.progress.setAccessibleName(tr("{percent} % checked", percent=round(100 * share)))
        if self._monitor.is_checking and self.isVisible():
            self._progress_timer.start()

    def _show_fixed(self, made_fixes: Sequence[MadeFix], keys: set[str]) -> None:
        """Show the newest fix. It only counts as fixed once its finding has gone and its tasks have ended."""
        self._foot.setVisible(bool(made_fixes))
        if not made_fixes:
            return
        fix = made_fixes[0]
        fixed = sum(earlier_fix.finding.key not in keys for earlier_fix in made_fixes[1:])
        self.skip.setVisible(bool(self._fixes.running) and not self.why_not)
        if fix.finding.key not in keys and not self._fixes.is_running(fix):
            tone = Rating.GOOD
            drawing = ""
            template = "Fixed in this lab: {title}."
        elif self._is_pending(fix):
            tone = Rating.IN_PROGRESS
            drawing = "hourglass"
            template = "Being fixed in this lab: {title}."
        else:
            tone = Rating.WARNING
            drawing = ""
            template = "The fix wasn't enough: {title}."
        earlier = counted(fixed, "{count} more was fixed before.", "{count} more were fixed before.") if fixed else ""
        self._fixed_icon.show_tone(tone, drawing)
        self.fixed.show_message(f"{tr(template, title=fix.finding.title)} {earlier}".strip())
        why_not = self.why_not
        if not why_not and not self._fixes.can_undo(fix):
            why_not = tr("Undo the later commands first (Ctrl+Z).")
        enable_unless(self.undo, why_not, tr("Takes this fix back, and sets the clock back to before it."))

    def _step(self, step: int) -> None:
        keys = [finding.key for group in self.groups for finding in group.shown]
        position = max(0, min(len(keys) - 1, keys.index(self.selected) + step))
        self.asked.emit("select", self.rows[keys[position]].finding)

    def _scroll_to_selected(self) -> None:
        if self.selected in self.rows:
            row = self.rows[self.selected]
            top = row.mapTo(self._sheet, QPoint()).y()
            # If it doesn't fit, its title matters more.
            for edge in (top + row.height(), top):
                self._scroll.ensureVisible(0, edge, 0, 0)


def _likeness(finding: HealthFinding) -> _Likeness:
    """Return a key that is equal for findings that report the same fault about different VMs."""
    is_of_a_vm = finding.vms_affected == 1 and finding.objects[0].kind == "vm"
    return finding.kind if is_of_a_vm else finding.key, finding.severity


def _group_of(finding: HealthFinding) -> int:
    if finding.is_accepted:
        return 2
    return int(finding.severity is HealthSeverity.INFO)
