"""The values of a migration: what is forecast, and beside it what happened."""

from __future__ import annotations

from PySide6.QtCore import Qt
from PySide6.QtWidgets import QGridLayout, QLabel, QWidget

from hvgui.gui.kit.wrapped_label import Label
from hvgui.gui.look.tone import set_tone
from hvgui.gui.look.translate import tr
from hvgui.gui.migrate.forecast_labels import ForecastComparison

_MAX_ROWS = 6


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
