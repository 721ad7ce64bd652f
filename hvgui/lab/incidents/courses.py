"""The states that a VM or a part goes through in an incident of a lab."""

import msgspec

from hvgui.cluster.records.events import Event
from hvgui.cluster.results.incident import IncidentCause, SpanState, StateSpan, VmOutage, VmRecovery
from hvgui.cluster.values.ids import NodeId


class StateCourse(msgspec.Struct, eq=False):
    """The states that one VM or part goes through, as consecutive spans of time."""

    first: Event
    """The event with which the VM or part failed or stopped."""
    spans: tuple[StateSpan, ...] = ()

    @property
    def state(self) -> SpanState | None:
        """Return the present state. None: it's up."""
        if self.spans and self.spans[-1].ended_ns is None:
            return self.spans[-1].state
        return None

    def enter(self, state: SpanState | None, time_ns: int) -> None:
        """End the present span, and begin the next one unless the object is up."""
        if state is self.state:
            return
        if self.state is not None:
            last = self.spans[-1]
            self.spans = self.spans[:-1]
            # A state that is replaced in the same instant is dropped.
            if last.began_ns < time_ns or state is None:
                self.spans += (StateSpan(last.state, last.began_ns, time_ns),)
        if state is not None:
            self.spans += (StateSpan(state, time_ns, None),)


class PartCourse(StateCourse):
    """One failure of a node, a network or storage."""

    cause: IncidentCause = IncidentCause.UNKNOWN
    stop_code: int = 0


class VmCourse(StateCourse):
    """All interruptions of a VM in one incident."""

    ran_on: NodeId | None = None
    came_back_on: NodeId | None = None
    recovery: VmRecovery = VmRecovery.WAITING
    has_lost_memory: bool = False
    is_saved_by_cluster: bool = False
    is_stop_unknown: bool = False
    """Whether the VM had stopped before the first event that is known."""
    changed_ns: int = 0
    cached_account: VmOutage | None = None
    """The VM's record in the account, until it changes. An outage can have thousands, and few change at a time."""

    @property
    def down_ns(self) -> int:
        """Return the length of the spans that are over. The time in which it ran between two stops doesn't count."""
        return sum(span.ended_ns - span.began_ns for span in self.spans if span.ended_ns is not None)

    def update(self, recovery: VmRecovery, state: SpanState | None, time_ns: int) -> None:
        """Enter a state, and set how far the VM has recovered."""
        self.enter(state, time_ns)
        self.recovery = recovery
        self.changed_ns = time_ns
        self.cached_account = None

    def run_again(self, node: NodeId | None, time_ns: int) -> None:
        """Note that the interruption is over."""
        self.came_back_on = node
        if self.has_lost_memory:
            self.update(VmRecovery.RESTARTED, None, time_ns)
        else:
            self.update(VmRecovery.RESUMED, None, time_ns)
