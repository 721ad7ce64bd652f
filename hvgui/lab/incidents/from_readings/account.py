"""The incidents of a followed cluster or a recording. Both get the same changes of state, and so the same result."""

from collections.abc import Iterable, Mapping, Sequence

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.tasks import TaskState
from hvgui.cluster.records.windows_events import LogExcerpt
from hvgui.cluster.results.incident import (
    BlindSpot,
    EvidenceSource,
    IncidentAccount,
    IncidentCause,
    IncidentKind,
    IncidentPartKind,
    WhatHappened,
)
from hvgui.cluster.values.ids import NodeId
from hvgui.exchange.recording.events import Change, JobOutcome, RecordedEvent, SeenChange
from hvgui.exchange.recording.recording import Recording
from hvgui.exchange.recording.state_history import state_history
from hvgui.exchange.recording.step_records import StepRecord
from hvgui.lab.incidents.from_logs.account import account_of_logs
from hvgui.lab.incidents.from_readings.drains_and_changes import CHANGE_SENTENCES, read_changes, read_drains
from hvgui.lab.incidents.from_readings.gaps import read_gaps, silent_members, unlogged, within
from hvgui.lab.incidents.from_readings.matching import matched
from hvgui.lab.incidents.from_readings.merging import merged_account, unseen_account
from hvgui.lab.incidents.from_readings.outages import TOGETHER_NS, read_outages
from hvgui.lab.incidents.from_readings.sent_shutdowns import SentShutdowns
from hvgui.lab.incidents.from_readings.vm_stops import read_vm_stops
from hvgui.lab.incidents.from_readings.watch import ReadingsWatch


def account_of_recording(recording: Recording, *, zero_ms: int, cluster: Cluster) -> WhatHappened:
    """Return all incidents of a recording. The cluster gives IDs and priorities. Raises RecordingError."""
    last_ms = recording.last_ms
    account = ReadingsAccount(zero_ms)
    account.add_recording(recording, last_ms)
    account.set_logs(recording.log_excerpts(), cluster)
    return account.what_happened(cluster, last_ms, last_ms)


def listed_changes(happenings: Iterable[RecordedEvent]) -> list[SeenChange]:
    """Return the events that an account lists as changes."""
    changes = []
    for happening in happenings:
        if isinstance(happening, SeenChange) and happening.change in CHANGE_SENTENCES:
            changes.append(happening)
        elif isinstance(happening, JobOutcome) and happening.kind.creates_vm and happening.state is TaskState.SUCCEEDED:
            # A VM that appears with its job leaves no change of its own.
            changes.append(
                SeenChange(happening.time_ms, Change.VM_ADDED, happening.vm, happening.vm_name, happening.node)
            )
    return changes


class ReadingsAccount:
    """Collects readings and logs, and makes incidents of them on demand. One thread at a time may use it."""

    def __init__(self, zero_ms: int) -> None:
        """`zero_ms`: when the clock of the account begins, by the clock of the readings."""
        self.watch = ReadingsWatch(zero_ms)
        self.changes: list[SeenChange] = []
        self.steps: list[StepRecord] = []
        self._logged = WhatHappened(began_ns=0, ended_ns=0)
        self._only_logged_ns: dict[str, int] = {}
        """The beginning of each incident that only the logs had in the last result, by its key."""
        self._first_keys: dict[str, str] = {}
        """The key under which each incident of the readings was first returned, so that it keeps its identity."""

    def add_recording(self, recording: Recording, until_ms: int) -> None:
        """Begin with the readings of a recording. Raises RecordingError."""
        self.changes += listed_changes(recording.happenings(0, until_ms))
        self.steps += recording.steps()
        for state_changes in state_history(recording, until_ms):
            self.watch.on_reading(state_changes)

    def set_logs(self, excerpts: Sequence[LogExcerpt], cluster: Cluster) -> None:
        """Use these excerpts instead of the earlier ones."""
        if excerpts:
            self._logged = account_of_logs(excerpts, zero_ms=self.watch.zero_ms, cluster=cluster)

    def what_happened(self, cluster: Cluster, read_ms: int, now_ms: int) -> WhatHappened:
        """Return the incidents. `read_ms` is the last reading, and `now_ms` is later if none has come since."""
        watch = self.watch
        logged = self._logged
        if watch.first_ns is None:
            return logged
        read_ns = watch.in_ns(read_ms)
        now_ns = watch.in_ns(now_ms)
        began_ns = watch.first_ns
        if logged.sources:
            began_ns = min(began_ns, logged.began_ns)
        gaps = read_gaps(watch, logged, read_ns, now_ns)
        unfollowed = [gap.blind_spots[0] for gap in gaps]
        incidents = [
            self._with_blind_spots(incident, unfollowed, now_ns)
            for incident in self._merged_incidents(cluster, read_ns)
        ]
        incidents += read_changes(watch, self.changes)
        incidents += read_vm_stops(watch, logged.incidents)
        node_ids = {node.name.casefold(): node.id for node in cluster.nodes.values()}
        own_shutdowns = SentShutdowns(self.steps, cluster, watch.zero_ms)
        incidents = [own_shutdowns.named_in(_with_node_ids(incident, node_ids)) for incident in incidents]
        # A time is only blind if neither the readings nor the logs have all of it.
        blind_spots = within(logged.blind_spots, began_ns, watch.first_ns)
        blind_spots += [spot for gap in gaps if len(gap.blind_spots) > 1 for spot in gap.blind_spots]
        blind_spots += [
            spot for spot in silent_members(watch, now_ns) if unlogged(logged, spot.began_ns, spot.ended_ns)
        ]
        return WhatHappened(
            began_ns=began_ns,
            ended_ns=now_ns,
            incidents=tuple(sorted((*gaps, *incidents), key=lambda incident: (incident.began_ns, incident.key))),
            sources=(EvidenceSource.READING, *logged.sources),
            blind_spots=tuple(sorted(blind_spots, key=lambda spot: spot.began_ns)),
            events=logged.events,
            unplaced=logged.unplaced,
        )

    def _merged_incidents(self, cluster: Cluster, read_ns: int) -> list[IncidentAccount]:
        """Return the outages and drains of the readings, completed from the logs, and those that only the logs have."""
        vms = {vm.guid.lower(): vm for vm in cluster.vms.values()}
        read = [*read_outages(self.watch, vms, read_ns), *read_drains(self.watch, vms, read_ns)]
        matches, only_logged = matched(read, self._logged.incidents)
        incidents = [unseen_account(logged, self.watch.read_again_ns(logged.began_ns)) for logged in only_logged]
        only_logged_before = self._only_logged_ns
        self._only_logged_ns = {logged.key: logged.began_ns for logged in only_logged}
        # These were only in the logs last time, and a reading has now shown them too.
        absorbed = {key: began_ns for key, began_ns in only_logged_before.items() if key not in self._only_logged_ns}
        for match in matches:
            incident = replace(merged_account(match), key=self._first_key(match.read, absorbed))
            # What was down at the very first reading may have been so for months, and on purpose.
            is_old_state = incident.began_earlier and incident.began_ns == self.watch.first_ns and not incident.vms
            if not is_old_state or match.logged or incident.kind is IncidentKind.DRAIN:
                incidents.append(incident)
        return incidents

    def _first_key(self, read: IncidentAccount, absorbed: dict[str, int]) -> str:
        """Return the key that an incident had first. The logs can show a failure seconds before a reading does."""
        if read.key not in self._first_keys:
            known_keys = [key for key, began_ns in absorbed.items() if abs(began_ns - read.began_ns) <= TOGETHER_NS]
            self._first_keys[read.key] = min(known_keys, default=read.key)
            absorbed.pop(self._first_keys[read.key], None)
        return self._first_keys[read.key]

    def _with_blind_spots(
        self, incident: IncidentAccount, unfollowed: Sequence[BlindSpot], now_ns: int
    ) -> IncidentAccount:
        if incident.kind in (IncidentKind.PROBLEM, IncidentKind.CHANGES):
            return incident
        until_ns = now_ns if incident.ended_ns is None else incident.ended_ns
        spots = [spot for spot in unfollowed if spot.began_ns < until_ns and incident.began_ns <= spot.ended_ns]
        spots += incident.blind_spots
        is_unexplained = incident.kind is IncidentKind.OUTAGE and incident.cause is IncidentCause.UNKNOWN
        if is_unexplained and not incident.blind_spots:
            spots += unlogged(self._logged, incident.began_ns, until_ns)
        return replace(incident, blind_spots=tuple(spots))


def _with_node_ids(incident: IncidentAccount, node_ids: Mapping[str, NodeId]) -> IncidentAccount:
    if not incident.nodes:
        return incident
    parts = []
    for part in incident.parts:
        if part.kind is IncidentPartKind.NODE:
            parts.append(replace(part, node=node_ids.get(part.name.casefold())))
        else:
            parts.append(part)
    return replace(incident, parts=tuple(parts))
