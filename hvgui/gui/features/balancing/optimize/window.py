"""The Balance window: a plan with its options and its execution, and the way to automatic balancing."""

from __future__ import annotations

from PySide6.QtCore import QSize, Qt, QTimer
from PySide6.QtWidgets import (
    QDialog,
    QLabel,
    QListWidgetItem,
    QProgressBar,
    QPushButton,
    QToolButton,
    QVBoxLayout,
    QWidget,
)

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.balancing import Policy
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.features.balancing.optimize.plan_labels import (
    plan_brief,
    plan_status_text,
    why_cannot_plan,
    why_cannot_run,
    why_cannot_stop,
)
from hvgui.gui.features.balancing.optimize.plan_run import (
    PlanAnswer,
    PlanOptions,
    PlanRequester,
    PlanRun,
    PlanStatus,
    run_of,
)
from hvgui.gui.features.balancing.optimize.plan_sheet import PlanSheet
from hvgui.gui.model.labels.balancing import automatic_text
from hvgui.gui.model.objects import Ref, exists
from hvgui.gui.model.terms import clock_text
from hvgui.gui.model.tree import name_key
from hvgui.gui.model.undo import reason_of
from hvgui.gui.style.application_style import fit_on_screen
from hvgui.gui.style.settings import remember, remembered_bytes
from hvgui.gui.style.theme import set_tone
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.answer_view import AnswerView
from hvgui.gui.widgets.controls import Label, hbox, vbox, with_name
from hvgui.gui.widgets.dialogs import SecondaryWindow
from hvgui.gui.widgets.forms.fields import check_box, choice, decimal, number
from hvgui.gui.widgets.forms.form_page import FieldRow, FormPage, form_of
from hvgui.gui.widgets.forms.lists import node_check_list, text_listing
from hvgui.gui.widgets.progress import Spinner
from hvgui.lab.forecasts.balancing import LoadBasis, Wish
from hvgui.requests.core.request import vm_name

_GEOMETRY = "plan/geometry"
_FIRST_SHARE = 0.8
"""Initial size relative to the screen."""
_MIN_AT_FIRST, _LARGEST_AT_FIRST = QSize(1080, 720), QSize(1400, 900)
_LOOK_MS = 500
"""Minimum interval between checks for changes in the cluster."""

_VM = int(Qt.ItemDataRole.UserRole)
_MAX_MOVES = 100_000


class PlanWindow(SecondaryWindow):
    """Opens beside the main window. If it is closed during a run, the lab continues the plan."""

    remembers_size = True

    def __init__(self, context: CommandContext) -> None:
        super().__init__(context.parent, "plan window", can_maximize=True)
        if context.bridge is None or context.cluster_view is None:
            raise RuntimeError("no lab is open")
        self._context, self._bridge = context, context.bridge
        self.setWindowTitle(tr("Balance {cluster}", cluster=context.cluster.name))
        self.run: PlanRun | None = None
        self._changed: tuple[str, ...] = ()
        self.asker = PlanRequester(self._bridge, self)
        self.form = PlanOptionsForm(context.cluster)
        self.sheet = PlanSheet(self._bridge, context.cluster_view, self)
        self._make_labels()
        self._make_buttons()
        self._build()
        self._connect()
        self.resize(self.screen().availableSize() * _FIRST_SHARE)
        self.resize(self.size().boundedTo(_LARGEST_AT_FIRST).expandedTo(_MIN_AT_FIRST))
        kept = remembered_bytes(_GEOMETRY)
        if not kept.isEmpty():
            self.restoreGeometry(kept)
        fit_on_screen(self)
        self._begin()

    def _make_labels(self) -> None:
        self.title, self.moment = QLabel(self.windowTitle(), self), QLabel(self)
        self.title.setProperty("role", "title")
        self.moment.setProperty("role", "muted")
        self.moment.setObjectName("plan moment")
        self.answer = AnswerView(self, "plan verdict", self.sheet)
        self.answer.show_sentence("")
        self.standing = with_name(QLabel(self), "plan standing")
        self.standing.setWordWrap(True)
        self.automatic = Label(parent=self, role="muted", name="automatic balancing")
        self.spinner = Spinner(self)
        self.bar = with_name(QProgressBar(self), "plan progress", tr("Completed migrations"))
        self.bar.setMaximumHeight(12)
        self.bar.setTextVisible(False)

    def _make_buttons(self) -> None:
        self.again = QPushButton(tr("&Plan again"), self)
        self.run_all, self.run_next = QPushButton(tr("&Run all"), self), QPushButton(tr("Run &next round"), self)
        self.stop, self.close_button = QPushButton(tr("&Stop"), self), QPushButton(tr("Close"), self)
        self.settings = QPushButton(tr("&Automatic balancing..."), self)
        self.play = QPushButton(tr("&Play"), self)
        self.skip = QPushButton(tr("S&kip ahead"), self)
        for button, name in (
            (self.skip, "skip plan"),
            (self.again, "plan again"),
            (self.settings, "automatic settings"),
            (self.run_all, "run all"),
            (self.run_next, "next round"),
            (self.stop, "stop plan"),
            (self.play, "play plan"),
            (self.close_button, "close plan"),
        ):
            button.setObjectName(name)
            button.setAutoDefault(False)

    def _build(self) -> None:
        head = hbox(
            self.title, (self.moment, 1, Qt.AlignmentFlag.AlignBottom), self.spinner, self.automatic, self.settings
        )
        wish = hbox((self.form, 1), (self.again, 0, Qt.AlignmentFlag.AlignTop))
        buttons = (self.play, self.skip, self.stop, self.run_next, self.run_all, self.close_button)
        foot = hbox((self.standing, 1), *buttons)
        self.setLayout(vbox(head, wish, (self.answer, 1), self.bar, foot, margins=(16, 12, 16, 12), spacing=8))

    def _connect(self) -> None:
        bridge = self._bridge
        self._look_soon = QTimer(self)
        self._look_soon.setObjectName("plan look")
        self._look_soon.setSingleShot(True)
        self._look_soon.setInterval(_LOOK_MS)
        self._look_soon.timeout.connect(self._look_for_changes)
        self.form.changed.connect(self.ask)
        self.again.clicked.connect(self.ask)
        self.settings.clicked.connect(self.open_settings)
        self.run_all.clicked.connect(self._run_all)
        self.run_next.clicked.connect(self._run_next)
        self.stop.clicked.connect(self._stop)
        self.skip.clicked.connect(self._skip)
        self.play.clicked.connect(self._play)
        self.close_button.clicked.connect(self.reject)
        self.asker.began.connect(self._show_all)
        self.asker.planned.connect(self._answered)
        self.asker.failed.connect(self._failed)
        self.asker.progressed.connect(self._show_progress)
        self.sheet.unticked.connect(self._leave)
        self.sheet.emptied.connect(self._empty)
        self.sheet.reveal_wanted.connect(self._reveal)
        self.sheet.said.connect(self._context.window.show_message)
        if self._context.cluster_view is not None:
            self._context.cluster_view.refreshed.connect(self._follow)
        bridge.cluster_changed.connect(self._look_later)
        bridge.world_replaced.connect(self._world_replaced)
        bridge.timeline_changed.connect(self._show_all)
        bridge.pace_changed.connect(self._show_all)
        bridge.destroyed.connect(self._lab_closed)

    def open_settings(self) -> None:
        """Open the settings of automatic balancing."""
        self._context.window.run_command("cluster.settings", "balancing")

    # Planning

    def _begin(self) -> None:
        """Show the running plan, or create one."""
        kept = run_of(self._bridge)
        if kept is not None and (kept.is_under_way or (kept.standing is PlanStatus.READY and kept.has_begun)):
            self._take_run(kept)
        else:
            self.ask()
            self.asker.hurry()  # The delay is for options that are being changed.

    def ask(self) -> None:
        """Create a plan for the current options."""
        if not why_cannot_plan(self.run):
            self.sheet.nodes_to_empty = frozenset(self.form.emptied.value)
            self.asker.request(self.form.question())
            self._show_all()

    def _answered(self, answer: PlanAnswer) -> None:
        self._drop_run()
        run = PlanRun(self._bridge, answer.plan, answer.expected)
        run.rested.connect(self._context.window.show_message)
        run.outdated.connect(self._context.window.withdraw_message)
        self._take_run(run)
        self.moment.setText(tr("as of {moment}", moment=clock_text(answer.time_ns)))

    def _take_run(self, run: PlanRun) -> None:
        self.run, self._changed = run, ()
        run.is_watched = True
        run.changed.connect(self._show_all)
        brief = plan_brief(self._bridge.cluster, run.plan)
        self.answer.show_brief(brief)
        self.sheet.show_plan(self._bridge.cluster, run.plan, run.moves, brief.sentence)
        self._look_for_changes()

    def _drop_run(self) -> None:
        run, self.run = self.run or run_of(self._bridge), None
        if run is not None and not run.is_under_way:
            run.leave()

    def _failed(self, why: str) -> None:
        sentence = tr("Can't create a plan: {why}.", why=why)
        self.answer.show_sentence(sentence, Rating.BAD)
        if self.run is None:
            self.sheet.clear(sentence)
        self._show_all()

    def _leave(self, vms: tuple[VmId, ...]) -> None:
        self.form.leave(vms)

    def _empty(self, node: NodeId) -> None:
        self.form.toggle_emptied(node)

    def _reveal(self, ref: Ref) -> None:
        if exists(self._bridge.cluster, ref):
            self._context.window.reveal(ref)
        else:
            self._context.window.show_message(tr("The virtual machine is no longer in the cluster."))

    # Running

    def _run_all(self) -> None:
        if self.run is not None:
            self.run.run_all()

    def _run_next(self) -> None:
        if self.run is not None:
            self.run.run_next()

    def _stop(self) -> None:
        """Let current moves finish on the first click, and cancel them on the second."""
        if self.run is None:
            return
        if self.run.standing is PlanStatus.STOPPING:
            self.run.cancel_moves()
        else:
            self.run.stop()

    def _skip(self) -> None:
        if self.run is not None:
            self.run.skip.begin()

    def _play(self) -> None:
        self._bridge.session.play()

    # Display

    def _show_all(self, _news: object = None) -> None:
        """Update everything."""
        run, is_planning = self.run, self.asker.is_busy
        self.automatic.setText(automatic_text(self._bridge.cluster).partition(":")[0])
        self.spinner.turn(is_planning)
        self._show_buttons(is_planning)
        if is_planning:
            self._show_progress(None)
            return
        if run is None:
            self.standing.setText("")
            self.bar.hide()
            return
        said, tone = plan_status_text(run, self._bridge, self._changed) if run.moves else ("", "")
        self.standing.setText(said)
        set_tone(self.standing, tone)
        self.bar.setVisible(run.has_begun)
        self.bar.setRange(0, len(run.moves))
        self.bar.setValue(sum(one.is_over for one in run.moves))
        why_not = self._not_to_leave()
        self.sheet.refresh(may_untick=not why_not, why_not=why_not)

    def _not_to_leave(self) -> str:
        if self.run is not None and self.run.has_begun:
            return tr("This plan has been started. Create a new plan first.")
        return ""

    def _show_buttons(self, is_planning: bool) -> None:
        not_run = why_cannot_run(self.run, self._bridge, is_planning=is_planning)
        not_plan, not_stop = why_cannot_plan(self.run), why_cannot_stop(self.run)
        stopping = self.run is not None and self.run.standing is PlanStatus.STOPPING
        stands = not self._bridge.pace.playing and not reason_of(self._bridge.timeline)
        self.play.setVisible(self.run is not None and self.run.is_under_way and stands)
        if self.skip.hasFocus() and not_stop:
            self.setFocus()  # Qt would pass the focus on to another button, which Space would then press.
        self.skip.setVisible(not not_stop)
        self.stop.setText(tr("&Cancel migrations") if stopping else tr("&Stop"))
        stop_hint = (
            tr("Keeps the virtual machines on their current nodes. Migrations in their last step are completed.")
            if stopping
            else tr("Completes the current migrations without starting another round.")
        )
        for button, reason, hint in (
            (self.run_all, not_run, tr("Runs all remaining rounds, one after the other.")),
            (self.run_next, not_run, tr("Runs one round.")),
            (self.again, not_plan, tr("Creates a new plan for the current state of the cluster.")),
            (self.stop, not_stop, stop_hint),
            (self.skip, reason_of(self._bridge.timeline), tr("Runs the simulation until the migrations have ended.")),
        ):
            button.setEnabled(not reason)
            button.setToolTip(reason or hint)
        self.form.setEnabled(not not_plan)
        self.form.setToolTip(not_plan)

    def _show_progress(self, fraction: float | None) -> None:
        set_tone(self.standing, "")
        percent = "" if fraction is None else f" {fraction * 100:.0f} %"
        self.standing.setText(tr("Planning...") + percent)
        self.bar.setVisible(fraction is not None)
        if fraction is not None:
            self.bar.setRange(0, 100)
            self.bar.setValue(round(fraction * 100))

    # Changes during the run

    def _follow(self, _refresh: object) -> None:
        """Update the progress."""
        if self.run is not None and self.run.is_under_way:
            self.sheet.moves.notify_all()
            self.standing.setText(plan_status_text(self.run, self._bridge, self._changed)[0])

    def _look_later(self, _changes: object) -> None:
        if not self._look_soon.isActive():
            self._look_soon.start()

    def _look_for_changes(self) -> None:
        run = self.run
        self._changed = run.whats_changed() if run is not None and run.standing is PlanStatus.READY else ()
        self._show_all()

    def _world_replaced(self, _opening: object) -> None:
        """Handle another moment: a plan that hasn't started is created again."""
        if self.run is None or not self.run.has_begun:
            self.ask()
        else:
            self._look_for_changes()

    def _lab_closed(self) -> None:
        self.run = None
        self.done(QDialog.DialogCode.Rejected)

    def reject(self) -> None:
        """Close the window. The plan continues, and the main window reports it."""
        if self.run is not None and self.run.is_under_way:
            self.run.is_watched = False
            self.run.show_notice(
                tr(
                    "The plan continues with round {round} of {rounds}. To see its progress, open Balance again.",
                    round=self.run.round,
                    rounds=self.run.plan.rounds,
                )
            )
        super().reject()

    def done(self, result: int) -> None:
        """Save the sizes and stop planning."""
        remember(_GEOMETRY, self.saveGeometry())
        self.sheet.keep_settings()
        self.asker.cancel()
        super().done(result)


def open_plan(context: CommandContext) -> PlanWindow:
    """Open the window or bring it to the front."""
    open_already = context.parent.findChild(PlanWindow)
    window = open_already if isinstance(open_already, PlanWindow) else PlanWindow(context)
    window.show()
    window.raise_()
    window.activateWindow()
    if context.page == "automatic":
        window.open_settings()
    return window


class PlanOptionsForm(FormPage):
    """`changed` is emitted when an option has changed."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        policies = {Policy.SPREAD: tr("Even load"), Policy.PACK: tr("Fewest nodes")}
        tip = tr("Distributes the load evenly, or uses as few nodes as possible.")
        self.policy = choice("policy", tr("Goal"), Policy.SPREAD, policies, tip=tip)
        loads = {LoadBasis.USUAL: tr("Average load"), LoadBasis.NOW: tr("Current load")}
        tip = tr("Uses the average load of the guests, or their load at this moment.")
        self.loads = choice("loads", tr("Based on"), LoadBasis.USUAL, loads, tip=tip)
        self.more = with_name(QToolButton(), "more wishes")
        self.more.setText(tr("More options"))
        self.more.setCheckable(True)
        self.more.setToolButtonStyle(Qt.ToolButtonStyle.ToolButtonTextBesideIcon)
        self.more.setArrowType(Qt.ArrowType.RightArrow)
        self.said = Label(role="muted", name="wishes said")
        self.panel = self._build_panel()
        super().__init__(
            tr("Options"), "", "wish form", (FieldRow(self.policy, self.loads, self.more, self.said), self.panel)
        )
        self.panel.hide()
        self.more.toggled.connect(self._show_more)
        self.stay.itemChanged.connect(self._drop_unticked)

    def _build_panel(self) -> QWidget:
        def not_spread() -> str:
            return "" if self.policy.value is Policy.SPREAD else tr("Only available for the goal Even load.")

        self.most = number(
            "most moves",
            tr("Maximum migrations"),
            0,
            (0, _MAX_MOVES),
            least=tr("No limit"),
            tip=tr("Limits the plan to this many migrations. The most effective ones are used."),
            disabled_reason=not_spread,
        )
        self.worth = decimal(
            "worth of a second",
            tr("Minimum improvement per second"),
            0.0,
            (0.0, 1.0),
            decimals=4,
            tip=tr("How much a migration must improve the score for each second that it takes."),
            disabled_reason=not_spread,
        )
        most = max(1, len(self._cluster.nodes))
        self.least = number(
            "least nodes",
            tr("Minimum active nodes"),
            min(Wish().least_nodes, most),
            (1, most),
            disabled_reason=lambda: (
                "" if self.policy.value is Policy.PACK else tr("Only available for the goal Fewest nodes.")
            ),
        )
        tip = tr("Makes no move that would leave too little capacity for the failure of a node.")
        self.covers = check_box(
            "keeps cover", tr("Keep N-1 capacity for all nodes"), True, tip=tip, disabled_reason=not_spread
        )
        self.emptied = node_check_list("emptied nodes", tr("Nodes to empty"), self._cluster, ())
        self.stay = text_listing("staying VMs", tr("Virtual machines to keep on their nodes"))
        self.stay.setToolTip(tr("Clear a check box to allow the virtual machine to move again."))
        panel = QWidget()
        panel.setLayout(
            hbox(
                form_of((self.most, self.worth, self.least, self.covers)),
                (_titled(tr("Nodes to empty"), self.emptied), 1),
                (_titled(tr("Keep on their nodes"), self.stay), 1),
                margins=0,
                spacing=16,
            )
        )
        panel.setMaximumHeight(190)
        return panel

    def question(self) -> PlanOptions:
        """Return the current options."""
        wish = Wish(
            policy=self.policy.value,
            score_per_second=self.worth.value,
            most_moves=self.most.value or None,
            keep_covered=self.covers.value,
            emptied=frozenset(self.emptied.value),
            least_nodes=self.least.value,
            stay=frozenset(self.staying()),
            skips_small_gains=True,
        )
        return PlanOptions(wish, self.loads.value)

    def staying(self) -> tuple[VmId, ...]:
        """The VMs that should stay on their nodes."""
        return tuple(VmId(int(self.stay.item(row).data(_VM))) for row in range(self.stay.count()))

    def leave(self, vms: tuple[VmId, ...]) -> None:
        """Add VMs that should stay on their nodes."""
        new = [vm for vm in dict.fromkeys(vms) if vm not in self.staying()]
        self.stay.blockSignals(True)
        for vm in sorted(new, key=lambda one: name_key(vm_name(self._cluster, one))):
            item = QListWidgetItem(vm_name(self._cluster, vm))
            item.setData(_VM, int(vm))
            item.setFlags(item.flags() | Qt.ItemFlag.ItemIsUserCheckable)
            item.setCheckState(Qt.CheckState.Checked)
            self.stay.addItem(item)
        self.stay.blockSignals(False)
        if new:
            self.emit_changed()

    def toggle_emptied(self, node: NodeId) -> None:
        """Select or clear a node to empty."""
        emptied = set(self.emptied.value) ^ {node}
        self.emptied.value = tuple(emptied)

    def _drop_unticked(self, item: QListWidgetItem) -> None:
        if item.checkState() is Qt.CheckState.Unchecked:
            self.stay.takeItem(self.stay.row(item))
            self.emit_changed()

    def _show_more(self, shown: bool) -> None:
        self.more.setArrowType(Qt.ArrowType.DownArrow if shown else Qt.ArrowType.RightArrow)
        self.panel.setVisible(shown)

    def refresh(self) -> None:
        """Refresh the form and summarize the selected options beside the first row."""
        super().refresh()
        packs, parts = self.policy.value is Policy.PACK, []
        if self.most.value and not packs:
            parts.append(counted(self.most.value, "maximum {count} migration", "maximum {count} migrations"))
        if self.emptied.value:
            parts.append(counted(len(self.emptied.value), "{count} node to empty", "{count} nodes to empty"))
        if self.stay.count():
            parts.append(
                counted(self.stay.count(), "{count} virtual machine not moved", "{count} virtual machines not moved")
            )
        if not self.covers.value and not packs:
            parts.append(tr("N-1 capacity not required"))
        self.said.setText(", ".join(parts))


def _titled(words: str, widget: QWidget) -> QVBoxLayout:
    return vbox(Label(words, role="section"), (widget, 1), spacing=4)
