"""The migration of events that hvgui 0.4 and earlier stored without details. Only this code reads an event's message.

Those events only have a VM, a node and a task. Their messages never change, so the words below must not follow changes
to the engine's wording.
"""

import re
from collections.abc import Iterable, Sequence
from typing import Any

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.events import NO_DETAILS, Event, EventDetails, EventReason
from hvgui.cluster.rules.fault_domains import FaultDomain, places
from hvgui.cluster.rules.network.switches import every_switch
from hvgui.cluster.rules.storage.pool_health import drive_name
from hvgui.lab.file.event_rows import event_of, row_of

_NAMING_FIELDS = ("volumes", "luns", "sans", "networks", "switches", "disks", "drives", "places")
_TERMS = re.compile(r"\bCluster (service|network|Shared Volume)")
"""These terms don't name a network that is called Cluster."""
_Named = tuple[str, object]
"""A field of `EventDetails`, and one of its members."""


class DetailFinder:
    """Finds the details of events by the names in some states of their cluster."""

    def __init__(self, clusters: Sequence[Cluster]) -> None:
        self._clusters = clusters
        self._named: dict[str, list[_Named]] = {}
        for cluster in clusters:
            for name, field, member in _names_in(cluster):
                self._named.setdefault(name, []).append((field, member))

    def converted_row(self, row: tuple[Any, ...]) -> tuple[Any, ...]:
        """Return an event's row with details. Raises LabError or msgspec.MsgspecError for a damaged one."""
        event = event_of(row)
        if event.details is not None:
            return row
        return row_of(row[0], replace(event, details=self.details_of(event)))

    def details_of(self, event: Event) -> EventDetails:
        """Return what an event is about, as far as its message tells."""
        members: dict[str, dict[object, None]] = {field: {} for field in _NAMING_FIELDS}
        for field, member in self._mentioned(event):
            members[field][member] = None
        named: dict[str, Any] = {field: tuple(found) for field, found in members.items()}
        details = EventDetails(**named, reason=_reason_of(event))
        if event.code in _OF_ONE_KIND:
            details = self._failed_or_repaired(event, details)
        return NO_DETAILS if details == NO_DETAILS else details

    def _mentioned(self, event: Event) -> Iterable[_Named]:
        named = self._named | self._names_of_vm(event)
        text = _TERMS.sub("", event.message)
        candidates = [name for name in named if name and name in text]
        # The longest first, so that `Data` isn't found in `Data 2`.
        for name in sorted(candidates, key=len, reverse=True):
            # A hyphen continues a name, and so does a period before a letter, as in a file name.
            text, count = re.subn(rf"(?<![\w-]){re.escape(name)}(?![\w-]|\.\w)", "", text)
            if count:
                yield from named[name]

    def _names_of_vm(self, event: Event) -> dict[str, list[_Named]]:
        named: dict[str, list[_Named]] = {}
        for cluster in self._clusters:
            if event.vm is not None and event.vm in cluster.vms:
                vm = cluster.vms[event.vm]
                named[vm.name] = self._named.get(vm.name, [])
                named |= {disk.name: [("disks", disk.name)] for disk in (*vm.disks, *vm.checkpoint_disks)}
        return named

    def _failed_or_repaired(self, event: Event, details: EventDetails) -> EventDetails:
        """Keep only the object itself, because a repair is matched with its failure by their details."""
        field = _OF_ONE_KIND[event.code]
        members = getattr(details, field)
        if event.code == "network-partitioned" and not members:
            members = tuple({network: None for cluster in self._clusters for network in cluster.networks})
        if field == "places":
            # A rack is named with its site. A name alone can also be that of a rack in another site.
            exact = [names for names in members if _place_words(FaultDomain(*names)) in event.message]
            members = tuple(sorted(exact, key=lambda names: len(_place_words(FaultDomain(*names))))[-1:])
        only: dict[str, Any] = {field: members}
        return EventDetails(**only)


_OF_ONE_KIND = {
    **dict.fromkeys(("san-failed", "san-restored", "path-failed", "path-restored"), "sans"),
    **dict.fromkeys(("lun-failed", "lun-restored"), "luns"),
    **dict.fromkeys(("link-cut", "link-restored", "network-partitioned", "network-healed"), "networks"),
    **dict.fromkeys(("place-failed", "place-restored"), "places"),
}
"""The failures and repairs, with the field that has their object."""


def _names_in(cluster: Cluster) -> Iterable[tuple[str, str, object]]:
    """Yield the name of each object that details can have, with its field and its member there."""
    yield from ((volume.name, "volumes", volume.id) for volume in cluster.volumes.values())
    yield from ((lun.name, "luns", lun.id) for lun in cluster.luns.values())
    yield from ((san.name, "sans", san.id) for san in cluster.sans.values())
    yield from ((network.name, "networks", network.id) for network in cluster.networks.values())
    yield from ((switch.name, "switches", switch.name) for switch in every_switch(cluster))
    yield from ((kept.disk.name, "disks", kept.disk.name) for kept in cluster.detached_disks.values())
    yield from ((drive_name(cluster, drive.key), "drives", drive.key) for drive in cluster.pool.drives)
    yield from ((place.name, "places", (place.site, place.rack, place.chassis)) for place in places(cluster))


def _place_words(place: FaultDomain) -> str:
    within = f" in {place.site}" if place.site and place.name != place.site else ""
    return f"{place.kind} {place.name}{within}"


def _reason_of(event: Event) -> EventReason | None:
    if event.code == "drain-began" and event.message.endswith("power optimization"):
        return EventReason.POWER_OPTIMIZATION
    if event.code == "quorum-lost" and "quorum was lost" in event.message:
        return EventReason.NO_QUORUM_ANYWHERE
    return None
