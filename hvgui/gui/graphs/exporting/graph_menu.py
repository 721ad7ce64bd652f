"""The menu of every graph: it copies the picture or the values, and saves PNG, SVG or CSV."""

import re
from functools import partial

from PySide6.QtGui import QKeySequence
from PySide6.QtWidgets import QMenu, QToolTip, QWidget

from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Tone
from hvgui.exchange.files.cluster_privacy import privacy_of_cluster
from hvgui.exchange.files.permissions import Privacy
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.graphs.exporting.export import copy_picture, copy_values, save
from hvgui.gui.graphs.graph import Graph, graphs_in
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import enable_unless, popup_menu
from hvgui.gui.widgets.file_dialogs import ask_new_file, save_at
from hvgui.gui.widgets.question import QuestionDialog

_NOT_IN_FILE_NAMES = re.compile(r'[\s<>:"/\\|?*]+')


def graph_menu(graph: Graph) -> QMenu:
    """Return the context menu of a graph. It deletes itself when it closes."""
    menu = popup_menu(graph, "graph menu")
    fill_graph_menu(menu, graph)
    return menu


def fill_graph_menu(menu: QMenu, graphs: QWidget) -> None:
    """Replace the entries of a menu with those for a graph, or for a widget that contains graphs."""
    menu.clear()
    picture = menu.addAction(tr("Copy &picture"), partial(copy_picture, graphs))
    if isinstance(graphs, Graph):
        picture.setShortcut(QKeySequence.StandardKey.Copy)
    values = menu.addAction(tr("Copy &values"), partial(copy_values, graphs))
    has_values = any(graph.table().rows for graph in graphs_in(graphs))
    why_not = "" if has_values else tr("The graph has no values yet.")
    enable_unless(values, why_not, tr("Copies a table for a spreadsheet."))
    saving = menu.addAction(tr("&Save as..."), partial(_ask_where_to_save, graphs))
    saving.setToolTip(tr("Saves a picture as PNG or SVG, or the values as CSV."))


def _ask_where_to_save(graphs: QWidget) -> None:
    kinds = (tr("Picture (*.png)"), tr("Drawing (*.svg)"), tr("Table (*.csv)"))
    name = _NOT_IN_FILE_NAMES.sub(" ", graphs.accessibleName()).strip(" .") or tr("Graph")
    ask_new_file(graphs, tr("Save graph"), kinds, partial(save_and_report, graphs), proposed=f"{name}.png")


def save_and_report(graphs: QWidget, path: str) -> None:
    """Save a graph, or a widget that contains graphs, and say where it is or why that failed."""
    save_at(path, partial(save, graphs, privacy=_privacy_of(graphs)), partial(_report, graphs))


def _privacy_of(graphs: QWidget) -> Privacy:
    """A graph doesn't know its cluster, but the main window above it does. What has no known source is private."""
    widget: QWidget | None = graphs
    while widget is not None:
        context = getattr(widget, "context", None)
        if isinstance(context, CommandContext) and context.bridge is not None:
            return privacy_of_cluster(context.bridge.cluster)
        widget = widget.parentWidget()
    return Privacy.PRIVATE


def _report(graphs: QWidget, sentence: str, tone: Tone) -> None:
    """A graph may be in any window, and a dialog would cover the notices of the main one."""
    if tone is not Rating.BAD:
        QToolTip.showText(graphs.mapToGlobal(graphs.rect().center()), sentence, graphs)
        return
    verb = tr("Save elsewhere...")
    question = QuestionDialog(graphs.window(), sentence, name="graph not saved", verb=verb, title=tr("Save graph"))
    graphs.destroyed.connect(question.reject)
    question.accepted.connect(partial(_ask_where_to_save, graphs))
    question.open()
