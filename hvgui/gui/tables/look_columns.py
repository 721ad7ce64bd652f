"""Gives the rows of a table the icon and the state of their objects."""

from collections.abc import Callable
from typing import Any

from hvgui.cluster.results.tones import Drawing, Ink, Tone
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.looks.look import Look
from hvgui.gui.model.looks.memory_shortage import measured_look
from hvgui.gui.model.objects import Ref
from hvgui.gui.tables.table_model import Column


class RowLooks:
    """The column functions for one kind of record."""

    def __init__(self, ref_of: Callable[[Any], Ref]) -> None:
        self._ref_of = ref_of

    def of(self, view: ClusterView, record: Any) -> Look:
        """Return the look of a row's object."""
        return measured_look(view, self._ref_of(record))

    def icon(self, view: ClusterView, record: Any) -> Drawing:
        """Return the icon for a row's first column."""
        return self.of(view, record).drawing

    def state(self, view: ClusterView, record: Any) -> str:
        """Return a row's state. Remarks have columns of their own."""
        return self.of(view, record).state

    def tint(self, view: ClusterView, record: Any) -> Tone:
        """Return the color of a row's state. The usual state is quiet."""
        return self.of(view, record).state_tone or Ink.MUTED

    def tint_with_remark(self, view: ClusterView, record: Any) -> Tone:
        """Return the color of a state that is followed by its remark."""
        look = self.of(view, record)
        return look.trouble or look.state_tone or Ink.MUTED

    def state_column(self, width: int) -> Column:
        """Return the usual column for the state."""
        return Column("state", "State", self.state, width, tint=self.tint)
