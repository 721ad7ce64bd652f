"""The dialog of Import with new ID and Copy with new ID: old and new identity, steps, and storage activity."""

from __future__ import annotations

from collections import deque
from collections.abc import Sequence
from pathlib import PureWindowsPath

import numpy as np
from PySide6.QtCore import QEvent, QRect, QSize, Qt
from PySide6.QtGui import (
    QAccessible,
    QColor,
    QContextMenuEvent,
    QFont,
    QFontMetrics,
    QGuiApplication,
    QHelpEvent,
    QPainter,
    QPaintEvent,
)
from PySide6.QtWidgets import QMenu, QSizePolicy, QStackedWidget, QTabBar, QToolTip, QWidget

from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.records.vms import VirtualMachine, has_sid, sid_of
from hvgui.cluster.results.brief import Brief, Remark, brief_of
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.ids import NodeId, VmId, VolumeId
from hvgui.cluster.values.units import in_seconds
from hvgui.exchange.imports.found_vms import FoundVm, SourceFormat
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.opens import OpenMode, Steps, open_in_steps
from hvgui.gui.features.vms.import_export.import_form import ImportForm
from hvgui.gui.features.vms.import_export.import_plan import CopyPlan
from hvgui.gui.features.vms.import_export.import_progress import (
    ImportList,
    ImportRun,
    ImportRuns,
    Verdict,
    forecast_brief,
    progress_verdict,
    question_of,
    steps_of,
    watched_of,
)
from hvgui.gui.graphs.axes import Quantity
from hvgui.gui.graphs.colors import ColorRole
from hvgui.gui.graphs.history import StoredMetrics, history_of
from hvgui.gui.graphs.job_bands import job_bands
from hvgui.gui.graphs.live_chart import Curve, LiveChart
from hvgui.gui.graphs.plot import EMPTY_LINE, Line
from hvgui.gui.model.labels.jobs import solve_first
from hvgui.gui.model.labels.vms import is_imported
from hvgui.gui.model.measured import running_job_text, silence_text
from hvgui.gui.model.objects import Kind, vm_ref
from hvgui.gui.model.tree import name_key
from hvgui.gui.style.accessibility import set_accessible_role
from hvgui.gui.style.layout_items import add_layout
from hvgui.gui.style.theme import colors
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.answer_view import AnswerView
from hvgui.gui.widgets.controls import push_button, vbox, with_name
from hvgui.gui.widgets.live_dialog import LiveDialog
from hvgui.gui.widgets.progress import StepBar
from hvgui.lab.messages.frames import Frame
from hvgui.lab.messages.measured_work import MeasuredJob
from hvgui.requests.core.request import Request

_IDENTITY, _LIST, _CONTENTS = range(3)
_SECONDS_BEFORE = 120.0
_MAX_POINTS = 20_000
_MIN_PLOT_HEIGHT = 80
"""The graph gives way to findings, so that they don't enlarge the dialog."""

_PADDING, _GAP = 8, 14
_BOLD_FACTOR = 1.15
_NONE = "–"
_LINES = (1, 1, 2, 1, 2, 2)
"""Of the titles and of each row of the identity. IDs and paths need two."""


class ImportDialog(LiveDialog):
    """Stays open after its main button is pressed, and shows the progress of the import."""

    def __init__(self, form: ImportForm) -> None:
        bridge = form.context.bridge
        if bridge is None:
            raise RuntimeError("no lab is open")
        answer = AnswerView(None, "verdict")
        super().__init__(form.context.parent, bridge, form, answer=answer)
        self.answer = answer
        answer.column.setSpacing(4)
        self.verdict.setMinimumHeight(0)
        self.pictures.setStretchFactor(answer, 0)
        self.form, self._imports = form, form.source is not None
        self.runs: ImportRuns | None = None
        self._began_seconds = 0.0
        self._copy_rates: deque[tuple[float, float]] = deque(maxlen=_MAX_POINTS)
        """Simulated times and the combined speed of all copies since the requests were sent."""
        self._was_complete = False
        self._watched = watched_of(bridge.cluster, form.draft, form.plan)
        self._scripted: tuple[Request, ...] = ()
        self._shows_contents = False
        self._add_pictures()
        self.stop = push_button(tr("Cancel import") if self._imports else tr("Cancel copy"), "cancel all", self._cancel)
        self.show_vm = push_button(tr("Show in tree"), "show new vm", self._show_vm)
        for button in (self.stop, self.show_vm):
            self.buttons.put_left(button)
            button.hide()
        self.buttons.cancel.setAutoDefault(False)
        form.planned.connect(self._take_plan)
        form.contents_button.clicked.connect(self._show_contents)
        if form.source is not None:
            form.source.reading.ended.connect(self._take_contents)
        bridge.frame_arrived.connect(self._take_samples)
        self._take_plan()

    def _add_pictures(self) -> None:
        source = self.form.source
        titles = (tr("In the export"), tr("After the import")) if self._imports else (tr("Original"), tr("Copy"))
        self.identity, self.list = IdentityTable(titles, is_simulated=not self.is_followed), ImportList()
        home = self.pictures.parentWidget()  # Qt would style them again after a move.
        self.tabs, self._pages = with_name(QTabBar(home), "import tabs", tr("Details")), QStackedWidget(home)
        self.tabs.setDrawBase(False)
        self.tabs.setExpanding(False)
        for title, page in ((tr("Identity"), self.identity), ("", self.list)):
            self.tabs.addTab(title)
            self._pages.addWidget(page)
        if source is not None:
            self.tabs.addTab(tr("Contents"))
            self._pages.addWidget(source.contents)
        self.tabs.currentChanged.connect(self._show_tab)
        self.list.tree.itemSelectionChanged.connect(self.redraw_soon)
        self.list.tree.itemDoubleClicked.connect(self._show_identity)
        self.list.cancel_some.clicked.connect(self._cancel_selected)
        self.steps = StepBar()
        self.chart = LiveChart(
            "",
            Quantity.RATE,
            seconds_before=_SECONDS_BEFORE,
            seconds_after=30.0,
            min_plot_height=_MIN_PLOT_HEIGHT,
            has_readings=self.is_followed,
        )
        add_layout(self.pictures, vbox(self.tabs, (self._pages, 1), spacing=4), 1)
        self.pictures.addWidget(self.steps)
        self.pictures.addWidget(self.chart, 1)
        self._show_tab(_IDENTITY)

    # Tabs

    def _show_tab(self, number: int) -> None:
        """Give a list more room than the identity table, as far as the graph can spare it."""
        self._pages.setCurrentIndex(number)
        height = self.identity.sizeHint().height()
        self._pages.setMinimumHeight(height)
        self._pages.setMaximumHeight(height if number == _IDENTITY else 3 * height)
        self._pages.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Ignored)

    def _show_identity(self) -> None:
        self.tabs.setCurrentIndex(_IDENTITY)

    def _take_contents(self) -> None:
        found = self.form.source.found if self.form.source is not None else None
        self._shows_contents = False
        if found is not None and (len(found.machines) != 1 or not found.machines[0].is_importable):
            self._show_contents()

    def _show_contents(self) -> None:
        self._shows_contents = True
        self._offer_tabs()
        self.tabs.setCurrentIndex(_CONTENTS)

    def _offer_tabs(self) -> None:
        """A single VM without notes needs no tabs."""
        count, source = len(self.form.plan.copies), self.form.source
        has_contents = source is not None and source.found is not None and (self._shows_contents or source.needs_a_look)
        self.tabs.setTabText(_LIST, counted(count, "{count} virtual machine", "{count} virtual machines"))
        if not (True, count > 1, has_contents)[self.tabs.currentIndex()]:
            self._show_identity()
        self.tabs.setTabVisible(_LIST, count > 1)
        if source is not None:
            self.tabs.setTabVisible(_CONTENTS, has_contents)
        self.tabs.setVisible(count > 1 or has_contents)

    # Before the import starts

    def _take_plan(self) -> None:
        form = self.form
        # The forecast of a real step stays, and only has the values that were watched when it was made.
        if self.real_step is None or self.real_step.step is None:
            self._watched = watched_of(self.bridge.cluster, form.draft, form.plan)
        is_ready = bool(form.plan.requests) and not form.obstacle
        self.forecast.ask(question_of(form.plan, self._watched) if is_ready else None)
        if not self.bridge.pace.playing:
            self.forecast.renew()
        self._offer_tabs()
        requests = form.plan.requests if is_ready else ()
        if requests != self._scripted:
            self.command.show_commands(tuple(one.powershell(self.bridge.cluster) for one in requests))
        self._scripted = requests
        if not requests and form.source is not None:
            # Only Hyper-V can read some exports. These commands make them readable.
            self.command.show_commands(form.source.reading.powershell)

    def recheck(self, *_: object) -> None:
        form, runs = self.form, self.runs
        if self.real_step is not None and self.real_step.step is not None:
            form.lock()  # Or it would propose the next free name as soon as the VM appears.
        form.next_text, form.reason = self._verb(), ""
        if runs is None:
            form.reason = self._why_not()
        super().recheck()
        if runs is not None and runs.are_complete and not form.context.past_reason:
            self.buttons.hint("")

    def leave_real_step(self, *, is_done: bool) -> None:
        self.form.unlock(for_new_vms=is_done)

    @property
    def is_working(self) -> bool:
        return self.runs is not None and not self.runs.are_complete

    def _why_not(self) -> str:
        if self.form.is_waiting:
            return tr("Checking...")
        if not self.form.sources:
            return tr("There is nothing to import.") if self._imports else self.form.obstacle
        return solve_first() if self.form.obstacle else ""

    def requests(self) -> tuple[Request, ...]:
        return self._scripted

    def why_not_real(self) -> str:
        is_practice = self.bridge.following is not None and self.bridge.following.is_practice
        if self.form.source is not None and self.form.source.is_example and not is_practice:
            return tr("This is an example. Enter the folder of your export.")
        draft = self.form.draft
        has_sysprep = draft.generalised and not draft.restores
        return tr("hvgui doesn't run Sysprep in a real VM. Clear 'Generalize the guest'.") if has_sysprep else ""

    def text_for_confirmation(self) -> str:
        """A share has the same path on the node. Any other folder only does if this computer is that node."""
        source = self.form.source
        if source is not None and source.is_example:
            return "C:\\ClusterStorage\\Volume1\\Example"
        path = "" if source is None else source.box.currentText().strip()
        return path if path.casefold().startswith(("\\\\", "c:\\clusterstorage\\")) else ""

    def _verb(self) -> str:
        if self.runs is not None and self.runs.are_complete:
            return tr("&Import another") if self._imports else tr("&Copy again")
        return tr("&Import") if self._imports else tr("&Copy")

    def accept(self) -> None:
        """Send the requests, or return to the form once they have finished."""
        if self.runs is not None:
            if self.runs.are_complete:
                self._begin_again(for_new_vms=True)
            return
        if self.form.is_waiting or self.form.obstacle or not self.form.plan.requests:
            return
        self.form.lock()
        self._began_seconds = self.now_seconds
        self._copy_rates.clear()
        self._copy_rates.append((self.now_seconds, 0.0))
        self.forecast.hold(self.now_seconds)
        self.runs = ImportRuns(self.bridge, self.form.plan.copies, self)
        self.runs.changed.connect(self._take_runs)
        self.runs.submit()
        self.start_clock()
        if len(self.runs.runs) > 1:
            self.tabs.setCurrentIndex(_LIST)
        self.recheck()
        self.buttons.cancel.setFocus()

    # After the import starts

    def _take_runs(self) -> None:
        if self.runs is not None and self.runs.was_undone:
            self._begin_again(for_new_vms=False)
        self.recheck()

    def _begin_again(self, *, for_new_vms: bool) -> None:
        self._leave_runs()
        self.forecast.ask(None)
        self.form.unlock(for_new_vms=for_new_vms)

    def _leave_runs(self) -> None:
        if self.runs is not None:
            runs, self.runs = self.runs, None
            runs.leave()
            runs.deleteLater()

    def _take_samples(self, frame: Frame) -> None:
        if self.runs is None or self.form.context.past_reason:
            return
        # The first samples may arrive before the answers, which contain the VMs' IDs.
        vms = (run.last.vm if run.last else run.planned.after.id for run in self.runs.runs if run.planned.after)
        rows = np.fromiter(vms, dtype=np.int64)
        for sample in frame.samples:
            seconds, rates = in_seconds(sample.time_ns), sample.vm_copy_bytes_per_second
            while self._copy_rates and self._copy_rates[-1][0] >= seconds:
                self._copy_rates.pop()
            self._copy_rates.append((seconds, float(rates[rows[rows < len(rates)]].sum())))

    def _run_list(self) -> list[ImportRun]:
        return [] if self.runs is None else self.runs.runs

    def _cancel(self) -> None:
        if self.runs is not None:
            self.runs.cancel(self.runs.runs)

    def _cancel_selected(self) -> None:
        if self.runs is not None:
            self.runs.cancel([self.runs.runs[row] for row in self.list.selected_rows])

    def _new_vm(self) -> VmId | None:
        """Return the first new VM that is in the cluster."""
        vms = (run.last.vm for run in self._run_list() if run.last is not None and run.went_well)
        return next((vm for vm in vms if vm in self.bridge.cluster.vms), None)

    def _show_vm(self) -> None:
        vm = self._new_vm()
        if vm is not None:
            self.form.context.window.reveal(vm_ref(vm))
            self.reject()

    def done(self, result: int) -> None:
        """Close the dialog. The imports continue."""
        self._leave_runs()
        super().done(result)

    # Drawing

    def redraw(self) -> None:
        form, runs, cluster = self.form, self._run_list(), self.bridge.cluster
        is_complete = self.runs is not None and self.runs.are_complete
        if is_complete != self._was_complete:
            self._was_complete = is_complete
            self.recheck()
        if (brief := self._brief()) != self.answer.brief:
            self.answer.show_brief(brief)
        self.list.show_copies(cluster, form.plan.copies, runs)
        self._show_machines(form.plan, runs)
        preview = self.forecast.preview if self.forecast.is_current else None
        self.steps.show_steps(steps_of(form.draft, form.plan, preview, runs, self.bridge.time_ns))
        self.stop.setVisible(any(run.is_copying for run in runs) and not form.context.past_reason)
        self.show_vm.setVisible(is_complete and self._new_vm() is not None)
        self._draw_chart()

    def _show_machines(self, plan: CopyPlan, runs: Sequence[ImportRun]) -> None:
        """Show the VM that is selected in the list: as planned, and then as the cluster really has it."""
        if not plan.copies:
            self.identity.show_machines(None, None)
            return
        row = next(iter(self.list.selected_rows), 0)
        copy = plan.copies[row]
        # Nothing reads a guest's SID, so only a VM that began in the simulation has one to show.
        is_foreign = any(isinstance(one, FoundVm) and one.source is not SourceFormat.OWN for one in self.form.sources)
        knows_sid = not (is_foreign or self.is_followed or is_imported(self.bridge.cluster))
        after = (runs[row].machine if runs else None) or copy.after
        self.identity.show_machines(copy.before, after, knows_sid=knows_sid)

    def _brief(self) -> Brief:
        status, preview = self._status(), self.forecast.preview
        if status is None and preview is not None:
            return self._with_measured(forecast_brief(self.bridge.cluster, self.form.plan, preview, self._watched))
        words, tone = status or ("", "muted")
        return self._with_measured(Brief(words, Rating(tone)))

    def _outside_imports(self) -> list[MeasuredJob]:
        return [job for job in self.bridge.session.measured_work.jobs if job.task.kind is TaskKind.IMPORT]

    def _with_measured(self, brief: Brief) -> Brief:
        """Add what a followed cluster's readings say beside the forecast."""
        if not self.is_followed:
            return brief
        owners = (copy.after.owner for copy in self.form.plan.copies if copy.after is not None)
        is_sent = self.real_step is not None and self.real_step.step is not None
        has_export = self._imports and bool(self.form.sources) and not is_sent
        asks = tr("The node may need another path to the export. You're asked for it before the import.")
        remarks = (
            Remark(Rating.UNKNOWN, silence_text(self.bridge.cluster, owners)),
            Remark(Rating.IN_PROGRESS, running_job_text(self._outside_imports())),
            Remark(Rating.IN_PROGRESS, asks if has_export else ""),
        )
        said = (*(remark for remark in remarks if remark.text), *brief.remarks)
        return brief_of(brief.sentence, brief.rating, said, brief.details)

    def _status(self) -> Verdict | None:
        """Return what is said instead of a forecast, or None if there is a current one."""
        form, cluster, preview = self.form, self.bridge.cluster, self.forecast.preview
        if self.runs is not None:
            whole = None if preview is None else preview.duration_seconds
            left = None if whole is None else self._began_seconds + whole - self.now_seconds
            return progress_verdict(cluster, form.plan, self.runs.runs, left)
        if form.source is not None and form.source.is_reading:
            return tr("Reading the files..."), "muted"
        if form.obstacle and not form.is_stale:
            return form.obstacle, "bad"
        if not form.sources:
            return tr(
                "Select an export of hvgui or Hyper-V, a folder with several exports, an OVF or OVA file, a libvirt "
                "domain (.xml) or a resource list of Proxmox VE (.json)."
            ), "accent"
        if form.is_stale or preview is None or not self.forecast.is_current:
            failure = self.forecast.failure
            return (failure, "warning") if failure else (tr("Calculating the forecast..."), "muted")
        return None

    def _draw_chart(self) -> None:
        watched, now = self._watched, self.now_seconds
        began = self.forecast.held_seconds if self.runs is None else self._began_seconds
        since = (now if began is None else began) - _SECONDS_BEFORE
        history = history_of(self.bridge)
        series = (history.seen(StoredMetrics.LUNS, lun, since) for lun in watched.luns)
        traffic = _until(_summed([(times, rates) for times, _, rates, _ in series]), now)
        copied = EMPTY_LINE
        if self.runs is not None and self._copy_rates:
            times, rates = np.array(self._copy_rates).T
            copied = _until((times, rates), now)
        # A forecast would wrongly continue after a cancellation or failure.
        shows_preview = not any(run.failure for run in self._run_list())
        ahead = [
            _summed([self.forecast.line(one) for one in metrics if shows_preview])
            for metrics in (watched.traffic, watched.copying)
        ]
        name = tr("This import") if self._imports else tr("This copy (read and written)")
        curves = [Curve(name, ColorRole.MAIN, copied, ahead[1], filled=True)]
        if watched.luns:
            usual = EMPTY_LINE if self.is_followed else ahead[0]
            curves.insert(0, Curve(tr("Running VMs"), ColorRole.SECOND, traffic, usual, filled=True))
        bands = job_bands(self._outside_imports(), self.bridge.time_ns)
        self.chart.show_curves(curves, now, began_seconds=began, bands=bands, title=watched.title)


def _summed(lines: Sequence[Line]) -> Line:
    """Return the sum of lines. A shorter one, such as that of a new LUN, counts as 0 before it begins."""
    lines = [one for one in lines if len(one[0])]
    if not lines:
        return EMPTY_LINE
    times = max((one[0] for one in lines), key=len)
    return times, sum((np.interp(times, *one, left=0.0) for one in lines), np.zeros(len(times)))


def _until(line: Line, seconds: float) -> Line:
    count = int(np.searchsorted(line[0], seconds, side="right"))
    return line[0][:count], line[1][:count]


def import_dialog(context: CommandContext, path: str = "", node: NodeId | None = None) -> Steps:
    """Build the dialog for an import, to the selected volume if there is one."""
    volumes = [VolumeId(ref.number) for ref in context.chosen(frozenset({Kind.VOLUME}))]
    place = (volumes[0], None) if len(volumes) == 1 else None
    return _around(ImportForm(context, tr("Import with new ID"), path=path, node=node, place=place))


def _around(form: ImportForm) -> Steps:
    yield form
    yield from form.building()
    yield None
    return ImportDialog(form)


def copy_vm(vm: VmId, context: CommandContext) -> Steps:
    """Build the dialog that copies a VM."""
    originals = (vm, *(one for one in context.cluster.vms if one != vm))
    return _around(ImportForm(context, tr("Copy with new ID"), originals=originals))


def open_from_template(context: CommandContext) -> None:
    """Open the dialog that copies a template, to the selected node if there is one."""
    found = sorted((vm for vm in context.cluster.vms.values() if vm.is_template), key=lambda one: name_key(one.name))
    if found:
        title, originals = tr("New virtual machine from template"), tuple(vm.id for vm in found)
        form = ImportForm(context, title, originals=originals, node=context.one_node)
        open_in_steps(context, _around(form), OpenMode.BESIDE, originals)


class IdentityTable(QWidget):
    """Highlights new values. A right-click copies a value."""

    def __init__(self, titles: tuple[str, str], *, is_simulated: bool = True) -> None:
        """`titles`: the headings of the columns with the old and the new values."""
        super().__init__()
        self._titles, self._is_simulated = titles, is_simulated
        self.rows: dict[str, tuple[str, str]] = {}
        """The old and the new value by caption."""
        self.setObjectName("identity")
        self.setAccessibleName(tr("Identity"))
        self.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Fixed)
        set_accessible_role(self, QAccessible.Role.StaticText)
        self.show_machines(None, None)

    def show_machines(
        self, before: VirtualMachine | None, after: VirtualMachine | None, *, knows_sid: bool = True
    ) -> None:
        """Show the values of both VMs, or dashes for one that isn't known."""
        captions = (tr("Name"), tr("Unique ID"), tr("MAC address"), tr("Windows SID"), tr("Disk"))
        name, guid, mac, sid, disk = zip(_values(before), _values(after), strict=True)
        if not self._is_simulated:  # Hyper-V chooses them.
            guid, mac = _without_new_value(guid), _without_new_value(mac)
        if not knows_sid and sid[0] != _NONE:
            sid = (tr("Not read"), tr("The same") if sid[0] == sid[1] else _without_new_value(sid)[1])
        rows = dict(zip(captions, (name, guid, mac, sid, disk), strict=True))
        if rows != self.rows:
            self.rows = rows
            spoken = (tr("{what}: {old}, then {new}", what=what, old=old, new=new) for what, (old, new) in rows.items())
            self.setAccessibleDescription("; ".join(spoken))
            self.update()

    def sizeHint(self) -> QSize:
        """Return the height of the titles and all rows."""
        return QSize(300, self._top_of(len(_LINES)))

    def _top_of(self, row: int) -> int:
        return sum(_LINES[:row]) * self.fontMetrics().height() + row * _PADDING

    def _cell(self, row: int, column: int) -> QRect:
        """Row 0 has the titles, column 0 the captions."""
        captions = max(map(self.fontMetrics().horizontalAdvance, self.rows)) + _GAP
        # Equal values must be shortened alike, so both columns have the same width.
        values = (self.width() - captions - _GAP) // 2
        left, width = ((0, captions), (captions, values), (captions + values + _GAP, values))[column]
        return QRect(left, self._top_of(row), width, self._top_of(row + 1) - self._top_of(row))

    def paintEvent(self, _event: QPaintEvent) -> None:
        scheme, painter, bold = colors(), QPainter(self), QFont(self.font())
        bold.setWeight(QFont.Weight.DemiBold)
        lines = (("", *self._titles), *((caption, *values) for caption, values in self.rows.items()))
        for row, texts in enumerate(lines):
            if row:
                painter.setPen(QColor(scheme.border))
                painter.drawLine(0, self._cell(row, 0).top(), self.width(), self._cell(row, 0).top())
            for column, text in enumerate(texts):
                is_new = row > 0 and column == 2 and text not in (texts[1], _NONE, tr("The same"))
                ink = scheme.accent if is_new else scheme.text if row and column else scheme.muted
                font, cell = bold if is_new else self.font(), self._cell(row, column)
                painter.setPen(QColor(ink))
                painter.setFont(font)
                painter.drawText(cell, Qt.AlignmentFlag.AlignVCenter, "\n".join(self.lines_of(row, text, font)))
        painter.end()

    def lines_of(self, row: int, text: str, font: QFont) -> list[str]:
        """Return a value as it is drawn. Old and new are broken alike: after the separator nearest to the middle."""
        width, parts = self._cell(row, 1).width(), [text]
        breaks = [place + 1 for place, letter in enumerate(text) if letter in "-\\"]
        if _LINES[row] > 1 and breaks and len(text) * self.fontMetrics().horizontalAdvance("0") * _BOLD_FACTOR > width:
            middle = min(breaks, key=lambda place: abs(place - len(text) / 2))
            parts = [text[:middle], text[middle:]]
        return [QFontMetrics(font).elidedText(part, Qt.TextElideMode.ElideMiddle, width) for part in parts]

    def _value_at(self, x: int, y: int) -> str:
        for row, values in enumerate(self.rows.values(), start=1):
            for column, value in enumerate(values, start=1):
                if self._cell(row, column).contains(x, y) and value != _NONE:
                    return value
        return ""

    def event(self, event: QEvent) -> bool:
        """Show the whole value as the tooltip."""
        if isinstance(event, QHelpEvent) and event.type() is QEvent.Type.ToolTip:
            QToolTip.showText(event.globalPos(), self._value_at(event.x(), event.y()), self)
            return True
        return super().event(event)

    def contextMenuEvent(self, event: QContextMenuEvent) -> None:
        """Offer to copy the value under the mouse."""
        value = self._value_at(event.x(), event.y())
        if value:
            menu = QMenu(self)
            menu.setAttribute(Qt.WidgetAttribute.WA_DeleteOnClose)
            menu.addAction(tr("&Copy"), lambda: QGuiApplication.clipboard().setText(value))
            menu.popup(event.globalPos())


def _without_new_value(pair: tuple[str, str]) -> tuple[str, str]:
    old, new = pair
    return old, new if new in (old, _NONE) else tr("A new one")


def _values(vm: VirtualMachine | None) -> tuple[str, ...]:
    if vm is None:
        return (_NONE,) * 5
    macs = ", ".join(one.mac for one in vm.adapters if one.mac)
    disks = [_short_path(disk.path or disk.name) for disk in vm.disks]
    files = disks[0] if len(disks) == 1 else ""
    if len(disks) > 1:
        files = tr("{names} and {count} more", names=disks[0], count=len(disks) - 1)
    return (vm.name, vm.guid.lower(), macs or _NONE, sid_of(vm) if has_sid(vm) else _NONE, files or _NONE)


def _short_path(path: str) -> str:
    r"""Return a path without `C:\ClusterStorage`, which all Cluster Shared Volumes have in common."""
    parts = PureWindowsPath(path).parts
    return "\\".join(parts[2:]) if parts[1:2] == ("ClusterStorage",) else path
