"""The dialog that saves a runbook: it goes through the lab's past or a plan, and writes the selected steps."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from pathlib import Path

import platformdirs

from hvgui.cluster.values.names import list_names, unique_name
from hvgui.exchange.export.plan import safe_file_name
from hvgui.exchange.reports.runbook_report import is_another_page, save_runbook
from hvgui.exchange.runbook.plan import Runbook, RunbookStep
from hvgui.exchange.runbook.plan_text import interruption_cell
from hvgui.exchange.vhd.writing import Watch
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.model.labels.validation import view_report
from hvgui.gui.style.layout_items import add_layout
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Explanation, hbox, push_button, spring
from hvgui.gui.widgets.dialogs import PageDialog
from hvgui.gui.widgets.file_dialogs import last_folder, remember_folder
from hvgui.gui.widgets.forms.file_forms import PathKind, WorkPage, path_field
from hvgui.gui.widgets.forms.lists import ListedRow, row_checks
from hvgui.gui.widgets.message_banner import MessageBanner
from hvgui.gui.widgets.worker_thread import FileJob
from hvgui.lab.batch.runbook import runbook_of
from hvgui.lab.batch.runbook_making.replay import Watcher
from hvgui.lab.messages.errors import LabError


class RunbookPage(WorkPage):
    """Finds the steps first, with `read` on a worker thread, and can then write the runbook."""

    def __init__(
        self, lab: Path, cluster: str, read: Callable[[Watcher], Runbook], about: str, folder: Path | None = None
    ) -> None:
        """`folder`: where to propose the file, instead of beside the lab."""
        self._read = read
        self._report: Path | None = None
        self._found: Runbook | None = None
        self._nothing = tr("this lab has no steps to save")
        kinds = (tr("PowerShell script (*.ps1)"),)
        self.file = path_field(
            "runbook file", tr("&File"), str(_free_name(lab, cluster, folder)), asks=PathKind.NEW_FILE, kinds=kinds
        )
        super().__init__(
            tr("Save runbook"), (Explanation(about), self.file), self._writing, name="runbook", verb=tr("&Save")
        )
        self.min_width = 720
        self.view = push_button(tr("&View steps"), "view report", self._view_report, self)
        self.view.hide()
        add_layout(self.column, hbox(self.view, spring()), index=self.column.count() - 1)
        self.file.changed.connect(self._show_replaced_files)

    def entered(self) -> None:
        """Simulate the steps to find out how long each takes."""
        self.bar.show()
        self.work.begin(self._reading)
        self.recheck()

    def _reading(self, watch: Watch) -> str:
        """Find the steps. Runs on the worker thread."""
        try:
            self._found = self._read(lambda now, until, _: watch(int(now), int(until)))
        except LabError as error:
            raise ValueError(str(error).rstrip(".")) from None
        return ""

    def _ended(self, sentence: str, went_well: bool) -> None:
        if self._found is not None and len(self.fields) == 1:
            titles = (tr("Step"), tr("Needs step"), tr("Duration"), tr("Interruption"))
            rows = {step.number: _row(self._found, step) for step in self._found.steps}
            self.steps = row_checks("runbook steps", tr("Steps"), titles, rows, tuple(rows))
            self.missing_steps = MessageBanner(self, "object band", "missing steps")
            self.add_rows((self.steps, self.missing_steps))
            self.steps.changed.connect(self._warn_of_missing_steps)
            self._warn_of_missing_steps()
            self._warn_of_unfinished(self._found.unfinished)
        elif self._found is None and not went_well:
            # The reason is shown beside the disabled button.
            self._nothing, sentence = sentence.rstrip("."), ""
        self.view.setVisible(self._report is not None)
        if self._report is not None:
            remember_folder(self._report)
        super()._ended(sentence, went_well)

    def _warn_of_missing_steps(self) -> None:
        warnings = () if self._found is None else self._found.only(self.steps.value).missing_steps
        self.missing_steps.setVisible(bool(warnings))
        if not warnings:
            return
        text = warnings[0]
        if len(warnings) > 1:
            text += " " + tr("The list of steps names all {count} such cases.", count=len(warnings))
        self.missing_steps.show_message(text, "warning")

    def _warn_of_unfinished(self, titles: tuple[str, ...]) -> None:
        """Without them, the script could shut down a VM and never start it."""
        if not titles:
            return
        words = "Still in progress, and left out: {steps}. Let the clock run, and then open this dialog again."
        banner = MessageBanner(self, "object band", "unfinished steps")
        banner.show_message(tr(words, steps=list_names(titles, 3)), "warning")
        self.add_rows((banner,))

    def _view_report(self) -> None:
        wrong = view_report(self._report) if self._report is not None else ""
        if wrong:
            self.told.setText(wrong)

    def _show_replaced_files(self) -> None:
        path = self.file.value
        there = next((one.name for one in (_files(path) if path is not None else ()) if one.exists()), "")
        is_replaced = path is not None and there and not is_another_page(_files(path)[1])
        self.told.setText(tr("{file} will be replaced.", file=there) if is_replaced else "")

    def _writing(self) -> FileJob:
        found, path = self._found, self.file.value
        if found is None:
            raise ValueError(self._nothing)
        chosen = found.only(self.steps.value)
        if not chosen.steps:
            raise ValueError(tr("select at least one step"))
        if path is None:
            raise ValueError(tr("enter the name of a file"))
        if not path.parent.is_dir():
            raise ValueError(tr("the folder doesn't exist"))
        if is_another_page(steps := _files(path)[1]):
            raise ValueError(tr("the list of its steps would replace {file}. Enter another name", file=steps.name))

        def work(_watch: Watch) -> str:
            script, self._report = save_runbook(chosen, path)
            words = "The runbook was saved as {script}, and the list of its steps as {report}."
            return tr(words, script=script, report=self._report)

        return work


def _files(path: Path) -> tuple[Path, Path]:
    """Return the script and report files for a path."""
    return path.with_suffix(".ps1"), path.with_suffix(".html")


def _free_name(lab: Path, cluster: str, folder: Path | None) -> Path:
    """Return an unused script name beside the lab.

    Unnamed labs are kept in a folder that is hard to find, so their scripts go to the folder that was last used.
    """
    beside = lab
    if lab.is_relative_to(platformdirs.user_data_path("hvgui")):
        name = safe_file_name(tr("Runbook {cluster}", cluster=cluster))
        beside = last_folder() / f"{name}.ps1"
    beside = beside if folder is None else folder / beside.name
    name = unique_name(
        lambda number: f"{beside.stem}-{number}.ps1",
        lambda name: any(one.exists() for one in _files(beside.with_name(name))),
        first=f"{beside.stem}.ps1",
    )
    return beside.with_name(name)


def _row(runbook: Runbook, step: RunbookStep) -> ListedRow:
    needs = ", ".join(str(needed.number) for needed in step.depends_on)
    return ListedRow((f"{step.number}. {step.title}", needs, step.duration, interruption_cell(runbook, step)))


def open_runbook(context: CommandContext) -> PageDialog | None:
    """Show the dialog over the window."""
    bridge = context.bridge
    if bridge is None:
        return None
    read = partial(runbook_of, bridge.session.path, until_ns=bridge.time_ns)
    about = tr("Saves the steps of this lab as a script for the real cluster, with a printable list of its steps.")
    dialog = PageDialog(RunbookPage(bridge.session.path, bridge.cluster.name, read, about), context.parent)
    bridge.destroyed.connect(dialog.reject)
    dialog.open()
    return dialog
