"""Rehearse from here: makes a lab of the moment that is shown, and opens it in a window of its own.

That window is another process, so a lab at full speed can't hold up the polls, and each can be closed alone.
"""

from collections.abc import Sequence
from concurrent.futures import Future
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

from PySide6.QtWidgets import QWidget

from hvgui.cluster.records.nodes import Node
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.calendar import DAY_NS
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.gui.model.bridge import WantedRehearsal, why_refused
from hvgui.gui.model.terms import local_ns
from hvgui.gui.shell.new_instance import start_window
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.controls import progress_bar
from hvgui.gui.widgets.forms.choices import Choice
from hvgui.gui.widgets.forms.fields import Field, options
from hvgui.gui.widgets.question import QuestionDialog
from hvgui.gui.widgets.worker_thread import BackgroundWork, Channel, error_sentence
from hvgui.lab.importing.ongoing_failure import NodeFate, nodes_of_unknown_fate
from hvgui.lab.messages.errors import LabError
from hvgui.lab.running.session import Session
from hvgui.real_cluster.following.session import FollowedSession

if TYPE_CHECKING:
    from hvgui.cluster.records.changes import ClusterRecord
    from hvgui.gui.model.bridge import Bridge


class RehearsalQuestion(QuestionDialog):
    """The dialog that creates the lab. It asks first if the user wants a later change, or a node's fate is unknown."""

    def __init__(self, parent: QWidget, bridge: Bridge, session: FollowedSession, rehearsal: WantedRehearsal) -> None:
        self._bridge = bridge
        self._session = session
        self._rehearsal = rehearsal
        self._lost_nodes = nodes_of_unknown_fate(bridge.cluster.record())
        self.fate: Field[NodeFate] | None = None
        sentence = tr("Rehearse in a lab of this moment?")
        if self._lost_nodes:
            self.fate = _fate_field()
            sentence = _fate_question(self._lost_nodes)
        note = ""
        if rehearsal.asks_first:
            note = tr("hvgui never schedules a change on {name}. A lab shows how it would go then.", name=bridge.name)
        super().__init__(parent, sentence, name="rehearse", verb=tr("Rehearse from here"), note=note, field=self.fate)
        self._bar = progress_bar(self)
        self._bar.hide()
        self.column.addWidget(self._bar)
        self._work = BackgroundWork(self, "rehearsal")
        self._work.succeeded.connect(self._open_window)
        self._work.raised.connect(self._show_failure)

    def accept(self) -> None:
        """Begin, and stay open until the lab is ready."""
        time_ns = local_ns(self._bridge.time_ns)
        moment = self._bridge.cluster.calendar.date_and_time(time_ns)
        name = tr("Lab of {name} at {moment}", name=self._bridge.name, moment=moment)
        fates = {}
        if self.fate is not None:
            fates = {node.id: self.fate.value for node in self._lost_nodes}
        self._work.begin_work(partial(make_lab, self._session.record_for_lab(fates), name, time_ns, self._rehearsal))
        self.answer.show_sentence(tr("Creating a lab of {name} at {moment}...", name=self._bridge.name, moment=moment))
        self._bar.setRange(0, 0)
        self._bar.show()
        self.buttons.main.setEnabled(False)

    def done(self, result: int) -> None:
        """Stop creating the lab."""
        self._work.close()
        super().done(result)

    def _open_window(self, path: Path) -> None:
        if start_window(path, self._rehearsal.speed):
            self.close()
        else:
            self._show_failure(LabError(tr("Can't start another window. The lab was saved as {path}.", path=path)))

    def _show_failure(self, error: BaseException) -> None:
        self._bar.setRange(0, 1)
        self._bar.hide()
        sentence = str(error) if isinstance(error, LabError) else error_sentence(error)
        self.answer.show_sentence(sentence, Rating.BAD)
        self.buttons.offer(tr("Try again"))
        self.buttons.cancel.setText(tr("Close"))


def _fate_question(lost_nodes: Sequence[Node]) -> str:
    return counted(
        len(lost_nodes),
        "{names} doesn't answer, and the cluster can't tell why. Which failure should the lab continue?",
        "{names} don't answer, and the cluster can't tell why. Which failure should the lab continue?",
        names=list_names([node.name for node in lost_nodes]),
    )


def _fate_field() -> Field[NodeFate]:
    failed = Choice(NodeFate.FAILED, tr("Node &failure"), tr("The server is down, and its VMs have stopped."))
    explanation = tr("The server runs. Its VMs continue if you restore its links before they fail over.")
    cut_off = Choice(NodeFate.CUT_OFF, tr("&Cut off from the other nodes"), explanation)
    return options("fate", "", NodeFate.FAILED, (failed, cut_off))


def open_rehearsal(bridge: Bridge, session: FollowedSession, rehearsal: WantedRehearsal, parent: QWidget) -> None:
    """Open the dialog, and begin unless it has to ask first."""
    question = RehearsalQuestion(parent, bridge, session, rehearsal)
    if not rehearsal.asks_first and question.fate is None:
        question.accept()
    question.open()


def make_lab(
    record: Future[ClusterRecord], name: str, time_ns: int, rehearsal: WantedRehearsal, channel: Channel
) -> Path:
    """Save a lab whose clock shows the time of day, with the requests made. Raises LabError if one is refused."""
    lab = Session.new(record.result(), name=name, at_second=time_ns % DAY_NS // NANOSECONDS)
    try:
        _make_requests(lab, time_ns - time_ns % DAY_NS, rehearsal, channel)
    except BaseException:
        lab.close()
        lab.path.unlink(missing_ok=True)
        raise
    lab.close()
    return lab.path


def _make_requests(lab: Session, midnight_ns: int, rehearsal: WantedRehearsal, channel: Channel) -> None:
    if rehearsal.stages:
        answer = lab.submit_stages(rehearsal.stages)
    elif rehearsal.requests:
        start_ns = None if rehearsal.start_ns is None else rehearsal.start_ns - midnight_ns
        answer = lab.rehearse(start_ns, rehearsal.requests)
    else:
        return
    while not answer.done():
        channel.report(None)
        lab.work()
    if why := why_refused(answer):
        raise LabError(tr("This can't be rehearsed. {why}", why=" ".join(why)))
