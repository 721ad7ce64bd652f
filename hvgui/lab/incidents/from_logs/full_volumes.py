"""Finds the volumes that ran full. Windows only logs that for each VM that it pauses, with a path."""

import re
from collections import defaultdict

from hvgui.cluster.results.incident import IncidentCause, IncidentPartKind, SpanState
from hvgui.cluster.values.windows_paths import plain_path, share_of, shared_volume_folder
from hvgui.lab.incidents.from_logs.entries import MINUTE_MS, LogEntry, first_between
from hvgui.lab.incidents.from_logs.event_schemas import EventMeaning
from hvgui.lab.incidents.from_logs.failures import LoggedFailure, LoggedState, LoggedVm
from hvgui.lab.incidents.from_logs.joined_logs import JoinedLogs
from hvgui.lab.incidents.from_logs.vm_names import LoggedVms

_SAME_SHORTAGE_MS = 30 * MINUTE_MS
"""A VM is only paused when its disk has to grow, so those of one volume stop at different times."""
_DRIVE = re.compile(r"[a-z]:", re.IGNORECASE)


class FullVolumes:
    """Makes one failure of all pauses on a volume. Ask it in the order of time."""

    def __init__(self, logs: JoinedLogs, vms: LoggedVms) -> None:
        self.failures: list[LoggedFailure] = []
        self._node_names = logs.node_names
        self._latest: dict[str, LoggedFailure] = {}
        self._reports: dict[LoggedVm, list[LogEntry]] = defaultdict(list)
        for entry in logs.of(EventMeaning.VM_OUT_OF_SPACE):
            self._reports[vms.of_worker(entry)].append(entry)

    def behind(self, vm: LoggedVm, pause: LogEntry) -> LoggedFailure | None:
        """Return the full volume for which a VM was paused. The pause may be logged just before its reason."""
        report = first_between(self._reports.get(vm, ()), pause.time_ms, pause.time_ms + MINUTE_MS)
        if report is None:
            return None
        name = self._volume_name(vm, report)
        failure = self._latest.get(name.casefold())
        if failure is not None and pause.time_ms - failure.first_signs[-1].time_ms <= _SAME_SHORTAGE_MS:
            failure.first_signs.append(pause)
            return failure
        failure = LoggedFailure(IncidentPartKind.VOLUME, name, pause.time_ms, [pause], IncidentCause.VOLUME_FULL)
        failure.states = [LoggedState(pause.time_ms, SpanState.DOWN)]
        self._latest[name.casefold()] = failure
        self.failures.append(failure)
        return failure

    def _volume_name(self, vm: LoggedVm, report: LogEntry) -> str:
        for path in report.event.fields[2:]:
            if name := shared_volume_folder(path) or share_of(path):
                return name
            if drive := _DRIVE.match(plain_path(path)):
                return f"{drive[0].upper()} on {self._node_names[report.node]}"
        return f"The storage of {vm.name}"
