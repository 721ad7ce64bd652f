"""The controls of the Balancing tab that change the lab: what happens on an overload, and the recommendations."""

from collections.abc import Iterator
from functools import partial

from msgspec.structs import replace
from PySide6.QtWidgets import QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.balancing import BalancerMode, Tip, TipState, WatchMode
from hvgui.cluster.results.tones import Ink
from hvgui.cluster.rules.balancers import balances_itself, has_own_balancing
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.model.labels.balancing import MODES, move_text
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.controls import Label, enable_unless, hbox, link_button, push_button, with_name
from hvgui.gui.widgets.forms.choices import Choice, ChoiceBox
from hvgui.requests.balancing.load_balancing import DismissTip, SetAutoBalancer, SetLoadWatch
from hvgui.requests.core.request import Request, node_name
lazy from hvgui.gui.features.balancing.balance.dialog import open_balance

BalancingChoice = WatchMode | BalancerMode
_BY_CLUSTER = BalancerMode.ALWAYS
_BY_CLUSTER_TITLE = "Let the cluster move VMs"


class ModeRow(QWidget):
    """Chooses what happens when a node is overloaded, and leads to the other settings."""

    def __init__(self, context: CommandContext, parent: QWidget) -> None:
        super().__init__(parent)
        self._context = context
        self.box: ChoiceBox[BalancingChoice] = ChoiceBox((), WatchMode.OFF)
        with_name(self.box, "when overloaded", tr("When overloaded"))
        has_own = context.cluster.profile.features.auto_balancing
        self.box.setMinimumContentsLength(len(_BY_CLUSTER_TITLE if has_own else MODES[WatchMode.MANUAL][0]))
        self.box.activated.connect(self._apply_choice)
        open_limits = partial(context.window.run_command, "cluster.settings", "balancing", (Ref(Kind.CLUSTER),))
        limits = link_button(tr("Limits..."), "balancing limits", open_limits)
        self.setLayout(hbox(Label(tr("When overloaded"), tone=Ink.MUTED), self.box, limits, margins=0, spacing=8))

    def refresh(self) -> None:
        """Show the lab's setting, unless the user is choosing."""
        cluster = self._context.cluster
        titles: dict[BalancingChoice, str] = {mode: title for mode, (title, _) in MODES.items()}
        titles[WatchMode.OFF] = "Do nothing"
        if cluster.profile.features.auto_balancing:
            titles[_BY_CLUSTER] = _BY_CLUSTER_TITLE
        self.box.offer(tuple(Choice(mode, tr(title)) for mode, title in titles.items()))
        if not self.box.view().isVisible():
            self.box.choose(_BY_CLUSTER if balances_itself(cluster) else cluster.load_watch.mode)
        enable_unless(self.box, self._context.past_reason)

    def turn_on(self) -> None:
        """Let VMs move by themselves."""
        self.box.choose(WatchMode.AUTOMATIC)
        self._apply_choice()

    def _apply_choice(self) -> None:
        self._context.submit(tuple(_requests_for(self._context.cluster, self.box.chosen)))


def _requests_for(cluster: Cluster, chosen: BalancingChoice) -> Iterator[Request]:
    mode = chosen if isinstance(chosen, WatchMode) else WatchMode.OFF
    if mode is not cluster.load_watch.mode:
        yield SetLoadWatch(replace(cluster.load_watch, mode=mode))
    if chosen is WatchMode.OFF and has_own_balancing(cluster):
        yield SetAutoBalancer(BalancerMode.OFF)
    elif chosen is _BY_CLUSTER and not has_own_balancing(cluster):
        yield SetAutoBalancer(_BY_CLUSTER)


class TipRow(QWidget):
    """Lists the recommendations that wait. The page tells of the selected one. It's hidden without any."""

    def __init__(self, context: CommandContext, parent: QWidget) -> None:
        super().__init__(parent)
        self._context = context
        self._count = Label(parent=self, role="strong")
        self.box: ChoiceBox[int] = ChoiceBox((), 0)
        with_name(self.box, "recommendations", tr("Recommendations"))
        self.implement = push_button(tr("Implement..."), "implement tip", self._open_forecast, self)
        self.dismiss = push_button(tr("Dismiss"), "dismiss tip", self._dismiss, self)
        self.setLayout(hbox(self._count, (self.box, 1), self.implement, self.dismiss, margins=0, spacing=8))
        self.hide()

    @property
    def tip(self) -> Tip | None:
        """The selected one."""
        return self._context.cluster.tips.with_id(self.box.chosen) if self.box.choices else None

    def refresh(self) -> None:
        """Show those of the moment."""
        cluster = self._context.cluster
        waiting = [tip for tip in cluster.tips.all if tip.state is not TipState.UNDER_WAY]
        waiting.sort(key=lambda tip: (tip.state is TipState.DISMISSED, tip.vm is None))
        self.box.offer(tuple(Choice(tip.id, _title_of(cluster, tip)) for tip in waiting))
        self._count.setText(counted(len(waiting), "Recommendation", "{count} recommendations"))
        self.setVisible(bool(waiting))
        if tip := self.tip:
            why_not = tr("This recommendation was dismissed.") if tip.state is TipState.DISMISSED else ""
            why_not = self._context.past_reason or why_not
            no_move = tr("There is no virtual machine to migrate.") if tip.vm is None else ""
            enable_unless(self.implement, why_not or no_move, tr("Shows the forecast of the move first."))
            enable_unless(self.dismiss, why_not, tr("Ignores it until the load has decreased."))

    def _open_forecast(self) -> None:
        if tip := self.tip:
            open_balance(self._context, tip.id)

    def _dismiss(self) -> None:
        if tip := self.tip:
            self._context.submit((DismissTip(tip.id),))


def _title_of(cluster: Cluster, tip: Tip) -> str:
    if tip.state is TipState.DISMISSED:
        return tr("Dismissed for {node}", node=node_name(cluster, tip.node))
    if tip.vm is None:
        return tr("Reduce the load of {node}, or add a node", node=node_name(cluster, tip.node))
    return move_text(cluster, tip)
