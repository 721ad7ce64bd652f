"""Finds the cluster as it was just before an outage in a recording, for its replay."""

import msgspec
from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.incident import IncidentAccount
from hvgui.cluster.values.calendar import DAY_NS
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.engine.new_world import new_world
from hvgui.lab.replay.advice import LEAD_NS, ReplayQuestion
from hvgui.lab.replay.from_account import scripts_of_account
from hvgui.lab.replay.script import Pause, ReplayScript, ReplaySource, UnknownMoment
from hvgui.real_cluster.following.moment_lab import record_for_lab
from hvgui.real_cluster.following.past import RecordedPast

_NOT_FOLLOWED = UnknownMoment("it wasn't followed then")


class ReadingBeforeOutage(msgspec.Struct, frozen=True):
    """A `ReplaySource` that starts the replay of an outage from the last reading before it."""

    record: ClusterRecord
    """The cluster without its VMs."""
    packed_vms: tuple[bytes, ...]
    """The VMs, each encoded by itself. Sending thousands of records to a process at once would hold up the window."""
    read_ns: int
    start_ns: int
    local_start_ns: int
    """The start of the replay as clocks showed it."""

    def scripts(self, question: ReplayQuestion, pause: Pause) -> list[ReplayScript]:
        """Return the scripts for the replay, in a simulation whose clock shows the real time of day."""
        vms = tuple(msgspec.msgpack.decode(packed, type=VirtualMachine) for packed in self.packed_vms)
        record = record_for_lab(replace(self.record, vms=vms), self.start_ns, None, self.local_start_ns)
        pause()
        time_of_day_ns = self.local_start_ns % DAY_NS
        world = new_world(record, 1, at_second=time_of_day_ns // NANOSECONDS)
        return scripts_of_account(world, question, time_of_day_ns - self.start_ns, self.read_ns)


def reading_before_outage(past: RecordedPast, account: IncidentAccount) -> ReplaySource:
    """Return the last reading in which the outage hadn't begun. Raises RecordingError."""
    recording = past.recording
    start_ns = account.began_ns - LEAD_NS
    # An outage can be dated by the first reading that shows it, or by a log whose clock is ahead.
    for time_ns in (account.began_ns, account.began_ns - 1, start_ns):
        time_ms = past.clock.in_ms(time_ns)
        if not recording.first_ms <= time_ms <= recording.last_ms or recording.gaps(time_ms, time_ms + 1):
            return _NOT_FOLLOWED
        opening = past.moment(time_ns).opening
        if _is_before(opening.record, account):
            packed_vms = tuple(msgspec.msgpack.encode(vm) for vm in opening.record.vms)
            local_ns = past.clock.local_time.at(start_ns)
            return ReadingBeforeOutage(replace(opening.record, vms=()), packed_vms, opening.time_ns, start_ns, local_ns)
    return UnknownMoment("no poll shows it just before the failure")


def _is_before(record: ClusterRecord, account: IncidentAccount) -> bool:
    """Return whether the node that failed first still answers, and the VMs that stopped first still run."""
    for node in record.nodes:
        if node.name in account.nodes[:1] and (not node.is_up or node.unanswered_since_ns is not None):
            return False
    first_stopped = {vm.name for vm in account.vms if vm.spans and vm.spans[0].began_ns <= account.began_ns}
    return not first_stopped or any(vm.is_running for vm in record.vms if vm.name in first_stopped)
