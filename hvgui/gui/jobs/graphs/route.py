"""A job's route in words: the device that limits it."""

from typing import Any

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.storage import NodeDrive, San
from hvgui.cluster.results.devices import Device, DeviceKind
from hvgui.cluster.results.job_route import JobRoute
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.storage.node_drives import drive_title
from hvgui.cluster.rules.storage.storage_access import is_slow_to_answer
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.ids import NetworkId, NodeId, SanId
from hvgui.cluster.values.units import format_rate
from hvgui.gui.jobs.graphs.course import VmCourse
from hvgui.gui.jobs.job import Job
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.style.translate import tr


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
    if route is None or not all(device_exists(job.cluster, stop.device) for stop in route.stops):
        return None
    return route


def describe_limit(job: Job[Any], *, is_several: bool) -> str:
    """Return `SAN1 limits it to 420 MB/s`. Empty: that would be a guess, as always on a real cluster."""
    route = find_route(job) if job.backend.is_simulated else None
    if route is None or not (device := _name_limit(job.cluster, route)):
        return ""
    if is_several and route.limit is not None and not route.limit.device.kind.is_storage:
        return tr("{device} is the limit", device=device)  # How much of their traffic takes this way isn't recorded.
    rate = sum(stop.written_bytes_per_second for stop in route.stops)
    if not is_several:
        rate = _present_rate(job) or rate
    elif route.limit is not None:  # Some may go to another storage.
        rate = max(route.limit.read_bytes_per_second, route.limit.written_bytes_per_second)
    return _describe_rate(device, rate, is_several=is_several, is_over=job.written_ns is not None)


def describe_vm_limit(job: Job[Any], course: VmCourse) -> str:
    """Return what limits one of several VMs. The rate is that of all which share its limit."""
    route, is_over = _find_vm_route(job, course)
    if route is None or not job.backend.is_simulated:
        return ""
    if not all(device_exists(job.cluster, stop.device) for stop in route.stops):
        return ""
    device = _name_limit(job.cluster, route)
    stop = route.limit or route.destination
    if not device or stop is None:
        return ""
    # How much of the traffic takes a path, or waits for the same answers, isn't recorded.
    if not stop.device.kind.is_storage or (route.limit is None and len(route.vms_by_devices) > 1):
        return tr("{device} is the limit", device=device)
    rate = max(stop.read_bytes_per_second, stop.written_bytes_per_second)
    return _describe_rate(device, rate, is_several=route.count_vms_at(stop.device) > 1, is_over=is_over)


def _find_vm_route(job: Job[Any], course: VmCourse) -> tuple[JobRoute | None, bool]:
    """Return a VM's part of what `find_route` returns, and whether its writing is over."""
    readings = job.readings
    if job.phase is JobPhase.DRAFTING:
        preview = job.forecast.preview
        if preview is None or course.foreseen_vm is None:
            return None, False
        return preview.routes.typical_of(course.foreseen_vm), False
    if course.vm is None:
        return None, False
    latest = readings.latest_route
    if job.written_ns is None and latest is not None and (present := latest.part_of(course.vm)):
        return present, False
    return readings.routes.typical_of(course.vm), True


def _name_limit(cluster: Cluster, route: JobRoute) -> str:
    """Return what limits a route. Empty: that would be a guess."""
    if any(_is_paced(cluster, stop.device) for stop in route.stops):
        return ""
    if route.limit is None:
        return tr("The storage's latency") if _waits_for_answers(cluster, route) else ""
    return name_device(cluster, route.limit.device) if is_speed_known(cluster, route.limit.device) else ""


def _describe_rate(device: str, bytes_per_second: float, *, is_several: bool, is_over: bool) -> str:
    if is_several:
        template = "{device} limited them to {rate} together" if is_over else "{device} limits them to {rate} together"
    else:
        template = "{device} limited it to {rate}" if is_over else "{device} limits it to {rate}"
    return tr(template, device=device, rate=format_rate(bytes_per_second))


def _present_rate(job: Job[Any]) -> float:
    """Return the speed that the answer shows, or 0. A sample is up to a second older."""
    running = [part.progress for part in job.parts if part.phase.is_active and part.progress is not None]
    return sum(progress.link_bytes_per_second for progress in running) if job.written_ns is None else 0.0


def _waits_for_answers(cluster: Cluster, route: JobRoute) -> bool:
    sans = (cluster.sans[SanId(stop.device.number)] for stop in route.stops if stop.device.kind is DeviceKind.SAN)
    return any(map(is_slow_to_answer, sans))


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


def device_exists(cluster: Cluster, device: Device) -> bool:
    """Return False for hardware that was removed. A finished job outlives it, and so does a forecast for a while."""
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


def is_speed_known(cluster: Cluster, device: Device) -> bool:
    """Return whether the speed of a device is more than a guess."""
    if device.kind is DeviceKind.DRIVE:
        return not is_imported(cluster)
    node = NodeId(device.node or 0)
    if device.kind is DeviceKind.LINK:
        return source_of(cluster, Input.LINK_SPEED, cluster.links[(node, NetworkId(device.number))]).is_known
    if device.kind is DeviceKind.PATH:
        return True  # No inventory has the speed of a path, so one of its own was entered.
    return source_of(cluster, Input.STORAGE_SPEED, cluster.sans[SanId(device.number)]).is_known
