"""The bars beside a form, which follow what is entered."""

from collections.abc import Callable, Sequence
from dataclasses import replace

from PySide6.QtWidgets import QSizePolicy, QWidget

from hvgui.cluster.results.tones import Ink
from hvgui.gui.graphs.painted.bar_chart import BarChart, BarStyle, ChartBar
from hvgui.gui.widgets.forms.form_page import FormPage
from hvgui.gui.widgets.request_form import titled

_STYLE = BarStyle(row_height=30, bar_height=14, width=400)
"""The bars compare sizes. With a track behind them, they would read as fill levels."""


class FormBars(BarChart):
    """A bar chart that is recalculated whenever its form changes. The longest bar has the full length."""

    def __init__(self, page: FormPage, accessible_name: str, bars: Callable[[], Sequence[ChartBar]]) -> None:
        super().__init__(f"{page.objectName()} bars", accessible_name, _STYLE)
        self.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Fixed)
        self._bars_of_form = bars
        page.changed.connect(self._update_bars)
        self._update_bars()

    def _update_bars(self) -> None:
        try:
            bars = self._bars_of_form()
        except ValueError:
            return  # The last bars stay while a value is being typed.
        longest = max((bar.value for bar in bars), default=0.0) or 1.0
        self.show_bars([replace(bar, full=longest) for bar in bars])


def form_bar(label: str, value: float, text: str, *, is_chosen: bool = False) -> ChartBar:
    """Return a bar that is gray unless the form is about it."""
    if is_chosen:
        return ChartBar(label, value, text, value, is_bold=True)
    return ChartBar(label, value, text, value, Ink.MUTED)


def bars_beside(page: FormPage, title: str, bars: Callable[[], Sequence[ChartBar]], *below: QWidget) -> QWidget:
    """Return the bars with their title, for the right side of a `RequestForm`."""
    return titled(title, FormBars(page, title, bars), *below)
