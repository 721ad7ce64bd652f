"""What the Capacity tab shows in place of its chart on request: all findings, reasons and assumptions."""

from PySide6.QtCore import Qt
from PySide6.QtWidgets import QSizePolicy, QWidget

from hvgui.cluster.results.brief import Brief, Detail
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Label, ScrollArea, WrappedLabel, discard, selectable, spring, vbox, with_name
from hvgui.gui.widgets.remark_list import RemarkList, lines_of

_REMARKS_AT_FIRST = 5


class DetailsView(ScrollArea):
    """The remarks and the details of an answer, one below the other. The arrow keys scroll them."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent, scrolls_sideways=False)
        with_name(self, "capacity details", tr("Details"))
        self.setFocusPolicy(Qt.FocusPolicy.StrongFocus)
        # However long the text is, it takes the place of the chart and no more.
        self.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Ignored)
        self._shown = Brief("")
        self._labels: list[QWidget] = []
        self.remarks = RemarkList("", "capacity findings")
        self.remarks.show_at_first(_REMARKS_AT_FIRST)
        self._sections = vbox(spacing=2)
        sheet = QWidget(self.viewport())
        sheet.setLayout(vbox(self.remarks, self._sections, spring(), margins=(2, 0, 8, 0), spacing=0))
        self.set_content(sheet)

    def show_brief(self, brief: Brief) -> None:
        """Show those of another answer."""
        if brief.remarks != self._shown.remarks:
            self.remarks.show_lines(lines_of(brief.remarks), is_new=True)
        if brief.details != self._shown.details:
            discard(*self._labels)
            self._labels = [label for detail in brief.details for label in _labels_of(detail)]
            for label in self._labels:
                self._sections.addWidget(label)
        self._shown = brief


def _labels_of(detail: Detail) -> tuple[QWidget, QWidget]:
    heading = Label(tr(detail.link), role="section")
    heading.setContentsMargins(0, 8, 0, 0)
    lines = "\n".join(f"•  {line}" for line in detail.lines)
    return heading, selectable(WrappedLabel(lines, name="answer details"))
