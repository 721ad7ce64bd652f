"""Keeps what the window of a followed session shows, and sends it frames like those of a lab."""

from typing import NamedTuple

from hvgui.cluster.records.changes import Changes, ClusterRecord
from hvgui.lab.messages.frames import Opening, Pace, Timeline
from hvgui.lab.messages.measured_work import MeasuredWork
from hvgui.lab.running.outbox import Outbox
from hvgui.real_cluster.following.follower import Update
from hvgui.real_cluster.following.measured_samples import measured_sample
from hvgui.real_cluster.following.past import Moment
from hvgui.real_cluster.following.present import Present
from hvgui.real_cluster.following.record_changes import changes_between

_ONLY_BRANCH = 0


class ShownState(NamedTuple):
    """The cluster that the window shows, and its moment. As one value, other threads can read it without a lock."""

    record: ClusterRecord
    time_ns: int


class WindowFeed:
    """Only the session's thread calls the methods. Any thread may read the attributes, which change before a frame."""

    def __init__(self, outbox: Outbox, name: str) -> None:
        self.opening = Opening(ClusterRecord(), 0, (), name)
        self.shown = ShownState(self.opening.record, 0)
        self.measured_work = MeasuredWork()
        self.is_in_past = False
        """Whether an earlier moment is shown. Readings go on meanwhile, but only the timeline follows them."""
        self._outbox = outbox

    @property
    def is_open(self) -> bool:
        """Return whether there has been a first moment to show."""
        return bool(self.opening.record.nodes)

    def open(self, present: Present) -> None:
        """Make the present the first moment that is shown."""
        moment = present.moment()
        self.opening = moment.opening
        self._set_shown(moment)
        self.send_timeline(present)
        self._send_loads(moment, present.pace)

    def show(self, present: Present, earlier: Moment | None = None) -> None:
        """Send the whole cluster as it is at present, or as it was at an earlier moment."""
        moment = earlier or present.moment()
        self.is_in_past = earlier is not None
        self._set_shown(moment)
        self._outbox.replace_world(moment.opening, self._timeline(present))
        self._send_loads(moment, Pace() if self.is_in_past else present.pace)

    def send_update(self, present: Present, update: Update) -> None:
        """Send what has changed, or the whole cluster if `Changes` can't express that."""
        if self.is_in_past:
            return
        changes = changes_between(self.shown.record, update.record)
        if changes is None:
            self.show(present)
            return
        time_ns = present.window_clock.in_ns(update.reading.time_ms)
        self.shown = ShownState(update.record, time_ns)
        self.measured_work = update.work
        sample = measured_sample(update.record, update.reading, time_ns)
        self._outbox.publish(present.now_ns(), present.pace, changes)
        for event in update.events:
            self._outbox.event(event)
        for ended in update.ended:
            self._outbox.task_ended(ended.task)
        self._outbox.sample(sample)
        self._outbox.progress(update.migrations, ())

    def send_faults(self, present: Present) -> None:
        """Send the faults of the present, which have changed without a reading."""
        if not self.is_in_past:
            self._set_shown(present.moment())
            self._outbox.publish(present.now_ns(), present.pace, Changes((self.shown.record.gaps,)))

    def send_risks(self, present: Present) -> None:
        """Send the accepted risks, which have changed without a reading."""
        if not self.is_in_past:
            self._set_shown(present.moment())
            self._outbox.publish(present.now_ns(), present.pace, Changes((self.shown.record.accepted_risks,)))

    def send_time(self, present: Present) -> None:
        """Keep the window's clock running between readings."""
        if self.is_in_past:
            self.send_timeline(present)
        else:
            self._outbox.publish(present.now_ns(), present.pace, Changes())

    def send_timeline(self, present: Present) -> None:
        """Send the timeline. That always makes a frame, with which the window also reads the status."""
        self._outbox.timeline(self._timeline(present))

    def _timeline(self, present: Present) -> Timeline:
        if self.is_in_past:
            return Timeline(_ONLY_BRANCH, present.name, present.now_ns(), self.shown.time_ns, _ONLY_BRANCH)
        return Timeline(_ONLY_BRANCH, present.name, present.now_ns())

    def _set_shown(self, moment: Moment) -> None:
        self.shown = ShownState(moment.opening.record, moment.opening.time_ns)
        self.measured_work = moment.work

    def _send_loads(self, moment: Moment, pace: Pace) -> None:
        self._outbox.sample(moment.sample)
        self._outbox.progress(moment.migrations, ())
        self._outbox.publish(moment.opening.time_ns, pace, Changes())
