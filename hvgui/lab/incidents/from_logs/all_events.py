"""Lists every entry as an event of the account, with its level and the objects that it's about."""

import re
from collections.abc import Callable

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.windows_events import EventProvider
from hvgui.cluster.results.logged_events import EventSubjects, LoggedEvent, WindowsLevel
from hvgui.cluster.values.ids import NodeId, VolumeId
from hvgui.lab.incidents.from_logs.entries import LogEntry, node_key
from hvgui.lab.incidents.from_logs.event_schemas import EventMeaning, level_of
from hvgui.lab.incidents.from_logs.joined_logs import JoinedLogs
from hvgui.lab.incidents.from_logs.vm_names import LoggedVms

_VOLUME_IN_TEXT = re.compile(r"\\ClusterStorage\\([^\\'\"]+)|^Cluster Virtual Disk \((.+)\)$", re.IGNORECASE)


def logged_events(
    logs: JoinedLogs, vms: LoggedVms, cluster: Cluster | None, in_ns: Callable[[int], int]
) -> dict[LogEntry, LoggedEvent]:
    """Return the event of each entry, oldest first."""
    finder = _SubjectFinder(vms, cluster)
    cached_by_content: dict[tuple[object, ...], tuple[WindowsLevel, EventSubjects]] = {}
    events = {}
    for entry in logs.entries:
        event = entry.event
        content = entry.content
        if content not in cached_by_content:
            cached_by_content[content] = level_of(event), finder.subjects(entry)
        level, subjects = cached_by_content[content]
        events[entry] = LoggedEvent(
            time_ns=in_ns(entry.time_ms),
            node=logs.node_names[entry.node],
            log=entry.excerpt.log,
            provider=event.provider,
            number=event.number,
            version=event.version,
            record_id=event.record_id,
            level=level,
            fields=event.fields,
            subjects=subjects,
            message=event.message,
        )
    return events


class _SubjectFinder:
    """Finds the nodes, VMs and volumes of the cluster that an entry names."""

    def __init__(self, vms: LoggedVms, cluster: Cluster | None) -> None:
        self._vms = vms
        self._nodes: dict[str, NodeId] = {}
        self._volumes: dict[str, VolumeId] = {}
        if cluster is None:
            return
        self._nodes = {node_key(node.name): node.id for node in cluster.nodes.values()}
        for volume in cluster.volumes.values():
            self._volumes[volume.name.casefold()] = volume.id
            # Some events only name the volume's disk resource.
            if volume.lun in cluster.luns:
                self._volumes.setdefault(cluster.luns[volume.lun].name.casefold(), volume.id)

    def subjects(self, entry: LogEntry) -> EventSubjects:
        vms = self._vms.named_by(entry)
        node_keys = [entry.node]
        volume_names = [path or disk for field in entry.event.fields for path, disk in _VOLUME_IN_TEXT.findall(field)]
        if entry.event.provider == EventProvider.CLUSTER:
            node_keys += map(node_key, entry.event.fields)
            if not vms and entry.sign not in (EventMeaning.NETWORK_FAILED, EventMeaning.NETWORK_UP):
                volume_names += entry.event.fields[:2]
        volume_keys = dict.fromkeys(name.casefold() for name in volume_names)
        return EventSubjects(
            nodes=tuple(self._nodes[key] for key in dict.fromkeys(node_keys) if key in self._nodes),
            vms=tuple(vm.record.id for vm in vms if vm.record is not None),
            volumes=tuple({self._volumes[key] for key in volume_keys if key in self._volumes}),
        )
