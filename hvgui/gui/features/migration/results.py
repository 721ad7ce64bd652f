"""Tracks the migrations that were requested, and shows each result beside its forecast."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, NamedTuple

from msgspec.structs import replace
from PySide6.QtCore import QObject, Qt, Signal
from PySide6.QtWidgets import QGridLayout, QLabel, QWidget

from hvgui.cluster.records.tasks import MigrationResult, Phase, Task, TaskKind, TaskState
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import format_bytes, format_seconds, in_seconds
from hvgui.gui.graphs.history import history_of
from hvgui.gui.model.labels.states import PHASES, TASK_STATES
from hvgui.gui.model.request_tracking import RequestTracker, TrackedRequest
from hvgui.gui.model.scheduling import soon
from hvgui.gui.style.theme import set_tone
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.tables.table_model import Column, TableKind, TableModel
from hvgui.gui.tables.table_view import TableView
from hvgui.gui.widgets.controls import Label
from hvgui.gui.widgets.live_dialog import format_time_left
from hvgui.lab.forecasts.forecast_text import will_fail
from hvgui.lab.messages.frames import Forecast, Span
from hvgui.requests.migration.live_migration import CancelMigration

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge
    from hvgui.gui.model.migration import Migration

Verdict = tuple[str, str]
"""A sentence or two, and their tone: `good`, `warning`, `bad`, or `muted` while nothing is decided."""

_HALF_A_PASS = 0.5
_HALF_A_PER_CENT = 0.005

_MAX_ROWS = 6

_SIGNS = {"bad": "circle-x", "warning": "alert-triangle", "good": "circle-check"}

_Row = tuple[VmId, str]


def span_text(span: Span | None, figure: Callable[[float], str]) -> str:
    """Format a range as `37 s – 41 s`, as one value if both ends look the same, or as a dash if there is none."""
    if span is None:
        return "–"
    low, high = figure(span.low), figure(span.high)
    return low if low == high else f"{low} – {high}"


def whole_number(value: float) -> str:
    """Format a count."""
    return f"{value:,.0f}"


def centered_on(forecast: Forecast | None, task: Task, connections: int) -> Forecast:
    """Return the forecast with the values of the run that the graphs show, so that words and graphs agree. The ranges
    and losses of the other runs stay."""
    known = forecast if forecast is not None else Forecast("", "")
    result = task.result
    if task.state is not TaskState.SUCCEEDED or result is None:
        return Forecast("failed", task.message, tasks=(task,))

    def around(span: Span | None, value: float) -> Span:
        return Span(value, value, value) if span is None else Span(value, min(span.low, value), max(span.high, value))

    lost = max(known.connections_lost, result.connections_lost)
    return replace(
        known,
        result="succeeded",
        duration_seconds=around(known.duration_seconds, _whole_seconds(task)),
        passes=around(known.passes, result.passes),
        blackout_seconds=around(known.blackout_seconds, result.blackout_seconds),
        sent_bytes=around(known.sent_bytes, result.sent_bytes),
        converges=result.converged,
        streams_stalled=max(known.streams_stalled, result.streams_stalled),
        stall_seconds=max(known.stall_seconds, result.stall_seconds),
        connections_lost=lost,
        connections_kept=max(0, connections - lost),
        tasks=(task,),
    )


def _whole_seconds(task: Task) -> float:
    """Return the time from the request to the end, including the queue."""
    return in_seconds((task.ended_ns or task.asked_ns) - task.asked_ns)


def _middle(span: Span | None) -> float:
    return 0.0 if span is None else span.middle


def verdict_before(forecast: Forecast, kind: TaskKind, vm: str, node: str) -> Verdict:
    """Describe what will happen."""
    if forecast.result in ("failed", "refused"):
        return will_fail(forecast.message), "bad"
    if forecast.result == "unfinished":
        return tr("The migration won't finish within the forecast period: {why}", why=forecast.message), "warning"
    pause_seconds, losses = _middle(forecast.blackout_seconds), _coming_losses(forecast)
    values = {"vm": vm, "node": node, "pause": format_seconds(pause_seconds)}
    values["span"] = format_seconds(_middle(forecast.duration_seconds))
    if kind is TaskKind.LIVE_MIGRATION and not forecast.converges:
        text = tr("The passes won't get below the threshold: {vm} will be paused for {pause}.", **values)
        return f"{text} {losses}".strip(), "warning"
    if losses:
        return f"{tr('Clients will notice: {vm} will be unavailable for {pause}.', **values)} {losses}", "warning"
    if kind is TaskKind.LIVE_MIGRATION:
        return tr("Clients won't notice: {vm} will pause for {pause} and run on {node} after {span}.", **values), "good"
    text = tr("{vm} will be unavailable for {pause}. No connections will be lost.", **values)
    return text if pause_seconds else tr("{vm} will be on {node} after {span}.", **values), "good"


def _coming_losses(forecast: Forecast) -> str:
    lost, stall = forecast.connections_lost, format_seconds(forecast.stall_seconds)
    sentences = (
        counted(lost, "{count} connection will be lost.", "{count} connections will be lost.") if lost else "",
        tr("The video will stall for {length}.", length=stall) if forecast.streams_stalled else "",
    )
    return " ".join(filter(None, sentences))


def phase_text(task: Task) -> str:
    """Return the name of a migration's current step."""
    if task.phase is Phase.COPYING:
        return tr("Pass {number}", number=max(1, task.pass_number))
    return tr(PHASES[task.phase])


def verdict_during(task: Task, forecast: Forecast | None, left_ns: int | None, vm: str, node: str) -> Verdict:
    """Describe the progress and what remains. `left_ns` is the length of the dashed line."""
    if forecast is not None and forecast.result != "succeeded":
        return verdict_before(forecast, task.kind, vm, node)
    values = {"phase": phase_text(task), "vm": vm, "node": node}
    if forecast is None or left_ns is None:
        return tr("{phase}: {vm} is moving to {node}.", **values), "muted"
    values["left"] = format_time_left(in_seconds(left_ns))
    values["pause"] = format_seconds(_middle(forecast.blackout_seconds))
    text = tr("{phase}: {vm} will be on {node} in about {left}.", **values)
    if task.kind is TaskKind.LIVE_MIGRATION:
        text = tr("{phase}: {vm} will run on {node} in about {left}, after a pause of {pause}.", **values)
    losses = _coming_losses(forecast)
    return f"{text} {losses}".strip(), "warning" if losses or not forecast.converges else "muted"


def verdict_after(task: Task, vm: str, node: str) -> Verdict:
    """Describe what happened."""
    result = task.result
    if task.state is not TaskState.SUCCEEDED or result is None:
        return f"{task.message.removesuffix('.') or tr(TASK_STATES[task.state])}.", tone_of(task)
    values = {"vm": vm, "node": node, "pause": format_seconds(result.blackout_seconds)}
    values["span"] = format_seconds(_whole_seconds(task))
    if not result.blackout_seconds:
        return tr("{vm} was moved to {node} in {span}.", **values), "good"
    text = tr("{vm} was moved to {node} and was unavailable for {pause}.", **values)
    if task.kind is TaskKind.LIVE_MIGRATION:
        text = tr("{vm} moved to {node} in {span} and was paused for {pause}.", **values)
    lost, stall = result.connections_lost, format_seconds(result.stall_seconds)
    sentences = (
        "" if result.converged else tr("The passes didn't get below the threshold."),
        counted(lost, "{count} connection was lost.", "{count} connections were lost.") if lost else "",
        tr("The video stalled for {length}.", length=stall) if result.streams_stalled else "",
    )
    fine = tr("Clients didn't notice.") if task.kind is TaskKind.LIVE_MIGRATION else tr("No connections were lost.")
    return f"{text} {' '.join(filter(None, sentences)) or fine}", tone_of(task)


def tone_of(task: Task) -> str:
    """Return the tone of a finished migration. It's only good if nothing was lost."""
    if task.state is not TaskState.SUCCEEDED:
        return "bad" if task.state is TaskState.FAILED else "warning"
    result = task.result
    is_noticed = result is not None and (result.streams_stalled or result.connections_lost or not result.converged)
    return "warning" if is_noticed else "good"


def task_in_short(task: Task) -> str:
    """Summarize a finished or forecast migration for a list row: `43 s, blackout 120 ms`."""
    if task.state is not TaskState.SUCCEEDED or task.result is None:
        return f"{tr(TASK_STATES[task.state])}: {task.message}"
    span, blackout = format_seconds(_whole_seconds(task)), format_seconds(task.result.blackout_seconds)
    words, lost = tr("{span}, blackout {blackout}", span=span, blackout=blackout), task.result.connections_lost
    return f"{counted(lost, '{count} connection lost', '{count} connections lost')}, {words}" if lost else words


def verdict_of_several(tasks: Sequence[Task], count: int, *, has_happened: bool) -> Verdict:
    """Summarize the finished or forecast migrations of `count` VMs."""
    moved = [task for task in tasks if task.state is TaskState.SUCCEEDED]
    if not moved:
        return tr("No VM was migrated.") if has_happened else tr("No VM will be migrated."), "bad"
    seconds = in_seconds(max(task.ended_ns or 0 for task in moved) - min(task.asked_ns for task in moved))
    longest = max(task.result.blackout_seconds if task.result is not None else 0.0 for task in moved)
    values = {"moved": len(moved), "count": count, "span": format_seconds(seconds), "pause": format_seconds(longest)}
    noticed = sum(tone_of(task) != "good" for task in moved)
    if has_happened:
        text = tr("{moved} of {count} VMs moved in {span}. The longest blackout was {pause}.", **values)
        more = counted(noticed, "Clients of {count} VM were affected.", "Clients of {count} VMs were affected.")
    else:
        text = tr("{moved} of {count} VMs will move in {span}. The longest blackout will be {pause}.", **values)
        more = counted(noticed, "Clients of {count} VM will notice.", "Clients of {count} VMs will notice.")
    return f"{text} {more}" if noticed else text, "warning" if noticed or len(moved) < count else "good"


def shrinking_text(result: MigrationResult | None) -> str:
    """Explain why the first pass sends less data than the VM has memory. Empty if it doesn't."""
    if result is None or not result.memory_passes or result.memory_passes[0].number != 1:
        return ""
    first = result.memory_passes[0]
    values = {"memory": format_bytes(first.memory_bytes), "sent": format_bytes(first.sent_bytes)}
    values["zeros"] = format_bytes(result.zero_bytes)
    if result.compressed and result.zero_bytes:
        return tr("Pass 1 sends {memory} as {sent}: it skips {zeros} of zero pages and compresses the rest.", **values)
    if result.compressed:
        return tr("Pass 1 sends {memory} as {sent}, because memory is compressed.", **values)
    if result.zero_bytes:
        return tr("Pass 1 sends {memory} as {sent}, because it skips {zeros} of zero pages.", **values)
    return ""


@dataclass(frozen=True)
class ForecastComparison:
    """One value of a migration. `happened` is empty until it has succeeded; `inside` is None unless both are known."""

    name: str
    forecast: str
    happened: str = ""
    inside: bool | None = None
    loss_expected: bool = False
    loss_happened: bool = False


def compare(
    forecast: Forecast | None, task: Task | None, kind: TaskKind, *, has_video: bool
) -> tuple[ForecastComparison, ...]:
    """Return each value of the forecast, beside the result if there is one."""
    result = task.result if task is not None and task.state is TaskState.SUCCEEDED else None
    expected = forecast if forecast is not None and forecast.result == "succeeded" else None
    known, got = expected or Forecast("", ""), result or MigrationResult(0.0, 0, 0.0, 0, converged=True)

    def amount(
        name: str, span: Span | None, value: float, figure: Callable[[float], str], tolerance: float
    ) -> ForecastComparison:
        """Compare a value with its range, allowing 0.5 % of the midpoint or `tolerance`, whichever is more."""
        room = max(tolerance, _HALF_A_PER_CENT * _middle(span))
        inside = None if span is None or result is None else span.low - room <= value <= span.high + room
        return ForecastComparison(name, span_text(span, figure), figure(value) if result else "", inside)

    def loss(name: str, counts: tuple[int, int], words: tuple[str, str]) -> ForecastComparison:
        inside = counts[0] == counts[1] if expected and result else None
        texts = (words[0] if expected else "–", words[1] if result else "")
        return ForecastComparison(name, *texts, inside, bool(counts[0]), bool(counts[1]))

    seconds = 0.0 if task is None else _whole_seconds(task)
    lines = [amount(tr("Duration"), known.duration_seconds, seconds, format_seconds, 0.05)]
    if kind is TaskKind.LIVE_MIGRATION:
        lines.append(amount(tr("Passes"), known.passes, got.passes, whole_number, _HALF_A_PASS))
        lines.append(amount(tr("Blackout"), known.blackout_seconds, got.blackout_seconds, format_seconds, 0.005))
    else:
        lines.append(amount(tr("Downtime"), known.blackout_seconds, got.blackout_seconds, format_seconds, 0.005))
    if kind is not TaskKind.MOVE:
        name = tr("Data sent") if kind is TaskKind.LIVE_MIGRATION else tr("Saved state")
        lines.append(amount(name, known.sent_bytes, got.sent_bytes, format_bytes, 65_536.0))
    if has_video:
        stalls = (_stall_text(known), _stall_text(got))
        lines.append(loss(tr("Video stall"), (known.streams_stalled, got.streams_stalled), stalls))
    lost = (known.connections_lost, got.connections_lost)
    return (*lines, loss(tr("Connections"), lost, (_lost_text(lost[0]), _lost_text(lost[1]))))


def _stall_text(outcome: Forecast | MigrationResult) -> str:
    return format_seconds(outcome.stall_seconds) if outcome.streams_stalled else tr("none")


def _lost_text(lost: int) -> str:
    return counted(lost, "{count} lost", "{count} lost") if lost else tr("none lost")


class ResultCard(QWidget):
    """Highlights losses, and marks results that differ from their forecast."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self.setAccessibleName(tr("Forecast and result"))
        self.lines: tuple[ForecastComparison, ...] = ()
        grid = QGridLayout(self)
        grid.setContentsMargins(0, 4, 0, 0)
        grid.setHorizontalSpacing(12)
        grid.setVerticalSpacing(2)
        grid.setColumnStretch(1, 1)
        forecast = Label(tr("Forecast"), self, role="section")
        forecast.setToolTip(tr("The range of several runs on copies of the lab."))
        self._result = Label(tr("Result"), self, role="section")
        grid.addWidget(forecast, 0, 1)
        grid.addWidget(self._result, 0, 2)
        self._cells = [(Label(parent=self, role="muted"), QLabel(self), QLabel(self)) for _ in range(_MAX_ROWS)]
        for row, cells in enumerate(self._cells, start=1):
            for column, cell in enumerate(cells):
                cell.setTextInteractionFlags(Qt.TextInteractionFlag.TextSelectableByMouse)
                grid.addWidget(cell, row, column)
        self.hide()

    def line(self, name: str) -> ForecastComparison:
        """Return a line by its name. Raises KeyError if there is none."""
        return {one.name: one for one in self.lines}[name]

    def show_lines(self, lines: tuple[ForecastComparison, ...]) -> None:
        """Show these values, or nothing."""
        if lines == self.lines:
            return
        self.lines = lines
        self.setVisible(bool(lines))
        self._result.setVisible(any(line.happened for line in lines))
        for number, cells in enumerate(self._cells):
            for cell in cells:
                cell.setVisible(number < len(lines))
        for (name, forecast, happened), line in zip(self._cells, lines, strict=False):
            name.setText(line.name)
            forecast.setText(line.forecast)
            happened.setText(f"{line.happened} ≠" if line.inside is False else line.happened)
            happened.setToolTip(tr("This differs from the forecast.") if line.inside is False else "")
            set_tone(forecast, "warning" if line.loss_expected else "")
            set_tone(happened, "warning" if line.loss_happened or line.inside is False else "")
        self.setAccessibleDescription("; ".join(f"{one.name}: {one.happened or one.forecast}" for one in lines))


class VmRowText(NamedTuple):
    """The texts in a VM's row, beside its name."""

    route: str = "–"
    stands: str = ""
    tone: str = ""
    """Puts an icon before the last text."""


RowTextOf = Callable[[VmId], VmRowText]
"""Called only for visible rows, so thousands of hidden ones cost nothing."""


def _sign(text_of: RowTextOf, row: _Row) -> tuple[str, str]:
    tone = text_of(row[0]).tone
    return (_SIGNS[tone], tone) if tone else ("circle", "muted")


MIGRATION_TABLE = TableKind(
    id="migrations",
    rows="Virtual machines to migrate",
    columns=(
        Column("vm", "VM", lambda _, row: row[1], 11, icon=lambda *_: ("device-desktop", "text")),
        Column("route", "From – to", lambda text_of, row: text_of(row[0]).route, 14),
        Column("stands", "Status", lambda text_of, row: text_of(row[0]).stands, icon=_sign),
    ),
    sorted_by=None,
    can_sort=False,
    key=lambda row: row[0],
    one_at_a_time=True,
    is_filled=True,
)

_FIRST_ROWS = 200


class VmList(TableView):
    """A list with one row per VM."""

    vm_chosen = Signal(object)
    """Emitted with a VmId."""

    def __init__(self, vms: tuple[_Row, ...], text_of: RowTextOf, parent: QWidget) -> None:
        super().__init__(TableModel(MIGRATION_TABLE, text_of, parent), parent)
        # Qt lays out all rows again whenever the list gets a new parent, so the rest follow when the dialog is open.
        self._model.show_rows(vms[:_FIRST_ROWS])
        self._vms = vms
        self._rest = soon("list all VMs", self, self._show_rest)
        if len(vms) > _FIRST_ROWS:
            self._rest.start()
        self.setMinimumHeight(110)
        self.choose((vms[0][0],))
        self.chosen.connect(self._emit_vm)

    @property
    def vm(self) -> VmId:
        """The VM in the current row."""
        row: _Row = self._model.row_at(self.currentIndex()) or self._model.rows[0]
        return row[0]

    def refresh(self) -> None:
        """Update the rows after their texts have changed."""
        self._model.notify_all(1)

    def _show_rest(self) -> None:
        self._model.put(self._vms[_FIRST_ROWS:])
        self._model.rearrange()

    def _emit_vm(self, rows: tuple[_Row, ...]) -> None:
        for vm, _ in rows:
            self.vm_chosen.emit(vm)


@dataclass(kw_only=True)
class MigrationRun(TrackedRequest):
    """One VM's migration."""

    vm: VmId
    request: Migration | None
    forecast: Forecast | None = None


class MigrationRuns(RequestTracker):
    """Submits the requests and follows each to its end."""

    def __init__(self, bridge: Bridge, runs: list[MigrationRun], parent: QObject) -> None:
        super().__init__(bridge, runs, parent)
        self._history = history_of(bridge)
        self.runs = runs

    def cancel(self, run: MigrationRun) -> None:
        """Request that a run be canceled. A refusal is shown as a notice in the window."""
        if run.task is not None:
            self._bridge.submit(CancelMigration(task=run.task))

    def _begun(self, run: TrackedRequest) -> None:
        """Store the forecast that was on screen with the task."""
        if isinstance(run, MigrationRun) and run.task is not None and run.forecast is not None:
            self._history.migrations.remember_forecast(run.task, run.forecast)
