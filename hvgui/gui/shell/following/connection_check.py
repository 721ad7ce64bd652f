"""The window that checks the connection to a cluster, and lists the result of each query by node."""

import json
from collections.abc import Callable, Sequence
from pathlib import Path

from PySide6.QtCore import Qt
from PySide6.QtWidgets import QComboBox, QTreeWidgetItem, QWidget

from hvgui.cluster.results.rating import Rating
from hvgui.exchange.files.permissions import Privacy
from hvgui.gui.style.icons import icon
from hvgui.gui.style.theme import text_scale
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import (
    Label,
    enable_unless,
    progress_bar,
    read_only_text,
    vbox,
    with_name,
)
from hvgui.gui.widgets.file_dialogs import ask_new_file, save_at, writing_text
from hvgui.gui.widgets.form_dialog import WIDE_SIZE, AnswerPage, FormDialog
from hvgui.gui.widgets.forms.lists import tree_listing
from hvgui.gui.widgets.worker_thread import BackgroundWork, Channel, error_sentence
from hvgui.real_cluster.checking.report import ConnectionCheck, ConnectionReport, OnProgress

_COLUMN_WIDTHS = (320, 80)
_EXPLANATION_LINES = 22
_EXPLANATION_ROLE = Qt.ItemDataRole.UserRole


class ConnectionCheckWindow(FormDialog):
    """The window of a connection check. The check begins when it is created, and is canceled when it closes."""

    is_about_cluster = False

    def __init__(self, parent: QWidget | None, check: Callable[[OnProgress], ConnectionReport]) -> None:
        picture = QWidget()
        page = AnswerPage(tr("Check the connection"), "connection check", (), picture)
        page.opening_size = WIDE_SIZE
        super().__init__(page, parent)
        self.setObjectName("connection check")
        self.report: ConnectionReport | None = None
        self._check = check
        self._progress = progress_bar(self, "check progress")
        titles = (tr("Check"), tr("Time"), tr("Result"))
        widths = [round(width * text_scale(self)) for width in _COLUMN_WIDTHS]
        self.list = tree_listing("connection checks", tr("Checks"), titles, self, widths=widths)
        self.list.currentItemChanged.connect(self._explain)
        self.explanation = read_only_text("check explanation", tr("Selected check"), is_code=False)
        self.explanation.setPlaceholderText(tr("Select a check to see its whole result."))
        self.explanation.setFixedHeight(_EXPLANATION_LINES * self.fontMetrics().lineSpacing())
        self.again_button = self.buttons.add(tr("Check &again"), "check again", self._begin, left=True)
        self.save_button = self.buttons.add(tr("&Save anonymized..."), "save check", self._ask_for_file, left=True)
        picture.setLayout(vbox(self._progress, (self.list, 1), margins=0, spacing=10))
        page.add_rows((Label(tr("Selected check"), role="section"), self.explanation))
        self._work = BackgroundWork(self, "connection-check", max_news=1)
        self._work.progressed.connect(self._show_progress)
        self._work.succeeded.connect(self._show_report)
        self._work.raised.connect(self._show_error)
        self._begin()

    def offer_variants(self, checks: dict[str, Callable[[OnProgress], ConnectionReport]]) -> None:
        """Let the user choose among simulated checks, by their titles. The first is the one that has begun."""
        self.variant = with_name(QComboBox(self), "simulated failure", tr("Simulated failure"))
        self.variant.addItems(list(checks))
        self._variants = checks
        self.variant.currentTextChanged.connect(self._choose_variant)
        self.page.form.insertRow(0, tr("Simulated &failure"), self.variant)

    def _choose_variant(self, title: str) -> None:
        self._check = self._variants[title]
        self._work.abandon(lambda _: None)
        self._begin()

    def done(self, result: int) -> None:
        """End the scripts of a check that is still running."""
        self._work.close()
        super().done(result)

    def save(self, path: Path | str) -> None:
        """Write the anonymized result as JSON."""
        if self.report is None:
            return
        content = json.dumps(self.report.anonymized().for_programs(), indent=2)
        save_at(path, writing_text((content,), Privacy.USUAL), lambda text, _: self.buttons.hint(text))

    def _ask_for_file(self) -> None:
        kinds = (tr("JSON (*.json)"),)
        ask_new_file(self, tr("Save the anonymized result"), kinds, self.save, proposed="connection-check.json")

    def _begin(self) -> None:
        check = self._check

        def work(channel: Channel) -> ConnectionReport:
            return check(lambda text, done_share: channel.report((text, done_share)))

        self.report = None
        self.list.clear()
        self.list.setFocus()
        self._show_progress((tr("Starting"), 0.0))
        self.buttons.hint(tr("The check only reads. It changes nothing."))
        self._work.begin_work(work)
        self._update_buttons()

    def _update_buttons(self) -> None:
        is_busy = self._work.is_busy
        self._progress.setVisible(is_busy)
        self.buttons.cancel.setText(tr("Cancel" if is_busy else "Close"))
        still_running = tr("The check is still running.") if is_busy else ""
        enable_unless(self.again_button, still_running, tr("Sends each query once more."))
        no_result = tr("There is no result yet.") if self.report is None else ""
        tip = tr("Saves the result without names, and with numbers instead of Windows' words.")
        enable_unless(self.save_button, no_result, tip)

    def _show_progress(self, news: tuple[str, float]) -> None:
        text, done_share = news
        self.banner.show_message(f"{text}...")
        self._progress.setValue(round(100 * done_share))

    def _show_error(self, error: BaseException) -> None:
        self.banner.show_message(error_sentence(error), Rating.BAD)
        self._update_buttons()

    def _show_report(self, report: ConnectionReport) -> None:
        self.report = report
        self.banner.show_message(report.sentence, report.rating)
        for node, checks in report.by_node().items():
            self._add_node(node, checks)
        if not report.failed:
            self.list.expandAll()
        self._update_buttons()

    def _add_node(self, node: str, checks: list[ConnectionCheck]) -> None:
        failed = [check for check in checks if not check.is_ok]
        passed = [check for check in checks if check.is_ok]
        summary = tr("{passed} of {count} passed", passed=len(passed), count=len(checks))
        group = QTreeWidgetItem(self.list, [node, "", summary])
        _set_icon(group, failed)
        group.setExpanded(bool(failed))
        for check in failed:
            item = _add_check(group, check)
            if not self.list.selectedItems():
                self.list.setCurrentItem(item)
        if failed and passed:
            # Folded, so that they don't push the failures of the next node out of sight.
            group = QTreeWidgetItem(group, [tr("Passed checks")])
            _set_icon(group, ())
        for check in passed:
            _add_check(group, check)

    def _explain(self, item: QTreeWidgetItem | None) -> None:
        self.explanation.clear()
        if item is not None:
            self.explanation.setPlainText(item.data(0, _EXPLANATION_ROLE) or "")


def _add_check(group: QTreeWidgetItem, check: ConnectionCheck) -> QTreeWidgetItem:
    item = QTreeWidgetItem(group, [check.name, check.time_text, check.result])
    _set_icon(item, () if check.is_ok else (check,))
    lines = check.sentences
    if check.query:
        lines.append(tr("Query: {query}", query=check.query))
    item.setData(0, _EXPLANATION_ROLE, "\n".join(lines))
    return item


def _set_icon(item: QTreeWidgetItem, failed: Sequence[ConnectionCheck]) -> None:
    """Give a row the sign of the worst of its failed checks."""
    if not failed:
        item.setIcon(0, icon("circle-check", Rating.GOOD))
        return
    if any(check.stops_following for check in failed):
        item.setIcon(0, icon("circle-x", Rating.BAD))
    else:
        item.setIcon(0, icon("alert-triangle", Rating.WARNING))
    item.setData(0, Qt.ItemDataRole.AccessibleDescriptionRole, tr("Failed"))
