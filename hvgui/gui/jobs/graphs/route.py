"""Words a job's route as cards: where its bytes come from, their busiest way, where they go, and what limits them."""

from __future__ import annotations

from math import inf
from typing import Any, NamedTuple

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.storage import NodeDrive, San
from hvgui.cluster.results.devices import Device, DeviceKind
from hvgui.cluster.results.job_route import JobRoute, Stop
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.storage.node_drives import drive_title
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.ids import NetworkId, NodeId, SanId
from hvgui.cluster.values.units import format_rate
from hvgui.gui.jobs.job import Job
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.style.translate import tr

SOURCE_VIEW = "source traffic"
DESTINATION_VIEW = "traffic"


class JobWords(NamedTuple):
    """What a kind of job calls its traffic, and the two ends of its route."""

    traffic: str
    """The name of its curve, such as `Copy`."""
    source: str = ""
    destination: str = ""


class RouteCard(NamedTuple):
    """What the card of a device shows."""

    title: str
    text: str
    busy_share: float | None = None
    """None: its speed isn't known, so it has no bar."""
    is_limit: bool = False
    explanation: str = ""
    view: str = ""
    """The name of the view that a click selects. Empty: the device has no graph."""


def find_route(job: Job[Any]) -> JobRoute | None:
    """Return the route of the present second while a job writes, and else the one that it takes most of the time."""
    readings = job.readings
    if job.phase is JobPhase.DRAFTING:
        preview = job.forecast.preview
        route = None if preview is None else preview.routes.typical
    elif job.written_ns is None and readings.latest_route is not None:
        route = readings.latest_route
    else:
        # A fast clock can leave out all of its seconds.
        route = readings.routes.typical or readings.foreseen_route
    if route is None or not all(_exists(job.cluster, stop.device) for stop in route.stops):
        return None
    return route


def route_cards(job: Job[Any], route: JobRoute, words: JobWords) -> tuple[RouteCard, ...]:
    """Return at most three cards, in the order in which the bytes travel. A device appears once."""
    cards = []
    source = route.source
    destination = route.destination
    is_within_one = source is not None and destination is not None and source.device == destination.device
    if source is not None and not is_within_one:
        cards.append(_card_of(job, route, source, words.source)._replace(view=SOURCE_VIEW))
    if route.way is not None:
        cards.append(_card_of(job, route, route.way, ""))
    if destination is not None:
        role = words.destination
        if is_within_one:
            role = tr("{source} and {destination}", source=words.source, destination=words.destination)
        cards.append(_card_of(job, route, destination, role)._replace(view=DESTINATION_VIEW))
    return tuple(cards)


def _card_of(job: Job[Any], route: JobRoute, stop: Stop, role: str) -> RouteCard:
    cluster = job.cluster
    title = name_device(cluster, stop.device)
    if role:
        title = tr("{device} ({role})", device=title, role=role)
    if _is_paced(cluster, stop.device):
        why = tr("The job runs at the pace of earlier jobs, whose times or speeds were entered or measured.")
        return RouteCard(title, tr("As fast as earlier jobs"), explanation=why)
    has_own_speed = stop.load.max_bytes_per_second < inf
    if not has_own_speed and not is_imported(cluster):
        why = tr("It has no speed of its own in this lab, so it never limits a job.")
        return RouteCard(title, tr("As fast as the storage"), explanation=why)
    if not has_own_speed or not _is_speed_known(cluster, stop.device):
        why = tr("Its speed wasn't read or entered, so hvgui can't tell how busy it is.")
        return RouteCard(title, tr("Speed assumed"), explanation=why)
    explanation = tr("It carries up to {rate}.", rate=format_rate(stop.load.max_bytes_per_second))
    if stop is route.limit:
        text = tr("Limited the speed") if job.written_ns is not None else tr("Limits the speed")
        return RouteCard(title, text, 1.0, is_limit=True, explanation=explanation)
    percent = round(100 * stop.load.busy_share)
    template = "Was {percent} % busy" if job.written_ns is not None else "{percent} % busy"
    return RouteCard(title, tr(template, percent=percent), percent / 100, explanation=explanation)


def name_device(cluster: Cluster, device: Device) -> str:
    """Return a name such as `SAN1`, `Path of NODE1` or `D: on HV1`."""
    if device.node is None:
        return cluster.sans[SanId(device.number)].name
    node = node_name(cluster, device.node)
    if device.kind is DeviceKind.PATH:
        return tr("Path of {node}", node=node)
    if device.kind is DeviceKind.LINK:
        return tr("{network} link of {node}", network=cluster.networks[NetworkId(device.number)].name, node=node)
    drive = cluster.node_drives.get((device.node, device.root))
    return tr("Drive of {node}", node=node) if drive is None else drive_title(cluster, drive)


def _exists(cluster: Cluster, device: Device) -> bool:
    """A finished job outlives hardware that is removed, and so does a forecast until the next one comes."""
    if device.node is not None and device.node not in cluster.nodes:
        return False
    if device.kind is DeviceKind.LINK:
        return (device.node, device.number) in cluster.links
    return device.kind is DeviceKind.DRIVE or device.number in cluster.sans


def _storage_record(cluster: Cluster, device: Device) -> San | NodeDrive | None:
    if device.kind is DeviceKind.SAN:
        return cluster.sans[SanId(device.number)]
    if device.kind is DeviceKind.DRIVE and device.node is not None:
        return cluster.node_drives.get((device.node, device.root))
    return None


def _is_paced(cluster: Cluster, device: Device) -> bool:
    """Earlier jobs only pace this one. Whether they were slow because the storage was full isn't known."""
    storage = _storage_record(cluster, device)
    return storage is not None and bool(storage.copy_speeds or storage.timed_jobs)


def _is_speed_known(cluster: Cluster, device: Device) -> bool:
    if device.kind is DeviceKind.DRIVE:
        return not is_imported(cluster)
    node = NodeId(device.node or 0)
    if device.kind is DeviceKind.LINK:
        return source_of(cluster, Input.LINK_SPEED, cluster.links[(node, NetworkId(device.number))]).is_known
    if device.kind is DeviceKind.PATH:
        return True  # No inventory has the speed of a path, so one of its own was entered.
    return source_of(cluster, Input.STORAGE_SPEED, cluster.sans[SanId(device.number)]).is_known
