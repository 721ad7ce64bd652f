"""Finds the details of events that hvgui 0.4 and earlier stored. This is the only code that reads an event's message.

Those events only have a VM, a node and a task. Their messages never change, so the words below must not follow changes
to the engine's wording.
"""

from __future__ import annotations

import re
from collections.abc import Iterable

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.events import NO_DETAILS, Event, EventDetails, EventReason
from hvgui.cluster.rules.fault_domains import FaultDomain, places


def reason_of(event: Event) -> EventReason | None:
    """Return the reason of any event."""
    if event.details is not None:
        return event.details.reason
    if event.code == "drain-began" and event.message.endswith("power optimization"):
        return EventReason.POWER_OPTIMIZATION
    if event.code == "quorum-lost" and "quorum was lost" in event.message:
        return EventReason.NO_QUORUM_ANYWHERE
    return None


def failed_objects(cluster: Cluster, event: Event) -> EventDetails:
    """Return the details of any event with which an outage begins."""
    if event.details is not None:
        return event.details
    code = event.code
    text = event.message
    sans = cluster.sans.values()
    luns = cluster.luns.values()
    networks = cluster.networks.values()
    details = NO_DETAILS
    if code == "san-failed":
        details = EventDetails(sans=tuple(san.id for san in sans if text.startswith(f"{san.name} has failed")))
    elif code == "path-failed":
        details = EventDetails(sans=tuple(san.id for san in sans if text.endswith(f" path to {san.name}")))
    elif code == "lun-failed":
        details = EventDetails(luns=tuple(lun.id for lun in luns if text.startswith(f"{lun.name} has failed")))
    elif code == "link-cut":
        details = EventDetails(networks=tuple(net.id for net in networks if text.endswith(f" to {net.name} is down")))
    elif code == "network-partitioned":
        where = text.partition(" partitioned: ")[0].casefold()
        named = [net for net in networks if where.endswith(f"{net.name.casefold()} is")]
        meant = sorted(named, key=lambda net: len(net.name))[-1:] or networks
        details = EventDetails(networks=tuple(net.id for net in meant))
    elif code == "place-failed":
        failed = (place for place in places(cluster) if text == _failure_of(place))
        details = EventDetails(places=tuple((place.site, place.rack, place.chassis) for place in failed))
    return details


def _failure_of(place: FaultDomain) -> str:
    within = f" in {place.site}" if place.site and place.name != place.site else ""
    return f"The {place.kind} {place.name}{within} has failed"


def longer_names(cluster: Cluster, name: str) -> tuple[str, ...]:
    """Return the names of other objects that contain a name, such as `Data 2` for `Data`, longest first."""
    kinds = (cluster.volumes, cluster.luns, cluster.sans, cluster.networks, cluster.nodes, cluster.vms)
    names = {record.name for records in kinds for record in records.values() if name in record.name}
    return tuple(sorted(names - {name}, key=len, reverse=True))


def mentions(event: Event, name: str, longer: Iterable[str] = ()) -> bool:
    """Return whether the message has a whole name, and not as a part of one of the longer names."""
    text = event.message
    if not name or name not in text:
        return False
    for other in longer:
        text = _whole_name_pattern(other).sub("", text)
    return _whole_name_pattern(name).search(text) is not None


def _whole_name_pattern(name: str) -> re.Pattern[str]:
    # A hyphen continues a name, and so does a period before a letter, as in a file name.
    return re.compile(rf"(?<![\w-]){re.escape(name)}(?![\w-]|\.\w)")
