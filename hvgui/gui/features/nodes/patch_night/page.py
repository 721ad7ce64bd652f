"""The left side of a patch night: the conditions of the present node and of the next, and what the user can say."""

from collections.abc import Callable

from PySide6.QtWidgets import QCheckBox

from hvgui.cluster.results.tones import Ink
from hvgui.cluster.results.watched_night import TurnPhase, WatchedNight
from hvgui.cluster.results.watched_night_text import doubts_about, minutes_between, updates_phrase
from hvgui.gui.features.nodes.patch_night.checklist_view import ChecklistView
from hvgui.gui.style.layout_items import add_layout
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.controls import WrappedLabel, enable_unless, hbox, link_button, push_button, spring, with_name
from hvgui.gui.widgets.dialogs import Page
from hvgui.real_cluster.following.night.checklist import ChecklistItem, ItemState
from hvgui.real_cluster.steps.night.night_guidance import Checklist, Guidance

_INDENT = 24


class NightPage(Page):
    """Shows a `Guidance`, or the result of each node once the night is over."""

    def __init__(
        self, cluster: str, waive: Callable[[], None], start: Callable[[], None], play: Callable[[], None] | None
    ) -> None:
        """`play`: only the practice cluster has it."""
        super().__init__(tr("Patch night: {cluster}", cluster=cluster), "patch night")
        self._can_play = play is not None
        self.of_present = ChecklistView(self, "present conditions")
        self.of_next = ChecklistView(self, "next conditions")
        self.no_restart = link_button(tr("It &needs no restart"), "needs no restart", waive)
        self.no_restart.setToolTip(tr("Goes on to the checks without a restart. The record notes that you said so."))
        self.start_vms = link_button("", "start stopped vms", start)
        self.start_vms.setToolTip(tr("Asks you to confirm the start of what was stopped for a restart."))
        self.play = push_button(tr("Play the res&tart"), "play restart", play, self)
        self.is_late = with_name(QCheckBox(tr("The node comes back &late"), self), "comes back late")
        self.is_late.setToolTip(tr("It stays off until hvgui has called it late, which takes a while."))
        self._note = WrappedLabel(parent=self, tone=Ink.MUTED, name="night note")
        self.column.addWidget(self.of_present)
        add_layout(self.column, hbox(self.no_restart, spring(), margins=(_INDENT, 0, 0, 0)))
        add_layout(self.column, hbox(self.play, spring(), margins=0))
        self.column.addWidget(self.is_late)
        self.column.addWidget(self.of_next)
        add_layout(self.column, hbox(self.start_vms, spring(), margins=(_INDENT, 0, 0, 0)))
        self.column.addWidget(self._note)
        self.column.addStretch(1)

    def show_night(self, night: WatchedNight, guidance: Guidance | None) -> None:
        """Show the conditions, and offer what fits the present node."""
        turn = night.present
        is_out = guidance is not None and guidance.of_present is not None
        self.of_present.show_list(_results(night) if guidance is None else guidance.of_present)
        self.of_next.show_list(None if guidance is None else guidance.of_next, folds_met=is_out)
        self.of_next.setContentsMargins(0, 12 if is_out else 0, 0, 0)
        is_updating = turn is not None and turn.phase is TurnPhase.UPDATING
        self.no_restart.setVisible(is_out and is_updating)
        start_count = 0 if guidance is None else len(guidance.offered_starts)
        self.start_vms.setText(counted(start_count, "St&art the stopped VM...", "St&art the {count} stopped VMs..."))
        self.start_vms.setVisible(start_count > 0)
        for control in (self.play, self.is_late):
            control.setVisible(is_out and self._can_play)
        asks = guidance is not None and guidance.instruction.asks_for_restart
        tip = tr("Installs two updates and restarts the node, as you would on a real cluster.")
        enable_unless(self.play, "" if asks else tr("hvgui doesn't ask for a restart now."), tip)
        has_last = guidance is not None and bool(night.last_node)
        self._note.setText(tr("The night ends after {node}.", node=night.last_node) if has_last else "")


def _results(night: WatchedNight) -> Checklist:
    rows = []
    for turn in night.turns:
        if turn.done_ms is None or turn.began_ms is None:
            state = ItemState.WARNING if turn.is_in_progress else ItemState.LATER
            rows.append(ChecklistItem(turn.node, state, tr("Not done" if turn.is_in_progress else "Not begun")))
            continue
        doubts = doubts_about(night, turn)
        state = ItemState.WARNING if doubts else ItemState.MET
        took = "" if turn.is_rough else minutes_between(turn.began_ms, turn.done_ms)
        rows.append(ChecklistItem(f"{turn.node}: {updates_phrase(turn)}", state, took, " ".join(doubts)))
    return Checklist(night.plan.title, rows)
