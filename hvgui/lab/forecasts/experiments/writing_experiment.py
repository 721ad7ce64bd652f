"""An invented speed for the device that limits a job on storage, and what a trial at that speed finds.

The trials are in `writing_trials.py`. They make the same request as Use in this lab, so both agree.
"""

from typing import TYPE_CHECKING

import msgspec

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.devices import Device, DeviceKind
from hvgui.cluster.rules.measurements.copy_speeds import drive_bytes_per_second
from hvgui.cluster.values.ids import NetworkId, SanId, VolumeId
from hvgui.lab.forecasts.experiments.conditions import Notice
from hvgui.requests.core.request import Request
from hvgui.requests.network.cluster_networks import SetLinkSpeed
from hvgui.requests.storage.correct_speed_and_space import CorrectSanSpeed
from hvgui.requests.storage.sans import SetPathSpeed

if TYPE_CHECKING:
    from hvgui.lab.forecasts.preview import Preview, PreviewQuestion


class WritingConditions(msgspec.Struct, frozen=True):
    """The speed of a storage system, a drive, a path or a link."""

    bytes_per_second: float


class WritingRoute(msgspec.Struct, frozen=True):
    """A job that writes files, with the device whose speed is tried."""

    question: PreviewQuestion
    device: Device
    real: WritingConditions
    has_tracks: bool
    """False if the lab only has a guess for the speed, or doesn't count the other VMs, as on a node's own drive."""

    can_be_kept: bool = True
    """False for a pool or a node's own drive. No request changes their speed, so only a trial can have it."""

    volumes_as_ntfs: tuple[VolumeId, ...] = ()
    """Those that the lab only assumes to have ReFS. They are tried with NTFS, where the speed matters."""

    def requests_to_set(self, conditions: WritingConditions) -> tuple[Request, ...]:
        """Return the requests that give a lab this speed."""
        device = self.device
        speed = conditions.bytes_per_second
        if conditions == self.real or not self.can_be_kept:
            return ()
        if device.node is None:
            return (CorrectSanSpeed(SanId(device.number), speed),)
        if device.kind is DeviceKind.PATH:
            return (SetPathSpeed(device.node, SanId(device.number), speed),)
        return (SetLinkSpeed(device.node, NetworkId(device.number), speed),)

    def why_refused(self, cluster: Cluster, conditions: WritingConditions) -> str:
        """Return why a lab can't have this speed, or an empty string."""
        refusals = (problem for request in self.requests_to_set(conditions) for problem in request.refusals(cluster))
        return next((problem.message for problem in refusals), "")


class WritingTrial(msgspec.Struct, frozen=True):
    """Whether other VMs may be slow at one speed."""

    conditions: WritingConditions
    notice: Notice


class WritingForecast(msgspec.Struct, frozen=True, eq=False):
    """The forecast of a job at one speed."""

    trial: WritingTrial
    preview: Preview

    @property
    def is_sketch(self) -> bool:
        """Whether the forecast still lacks what the judge needs."""
        return self.preview.is_sketch


def speed_of(cluster: Cluster, device: Device) -> float:
    """Return the nominal bytes per second of a device."""
    if device.node is None:
        return cluster.sans[SanId(device.number)].bytes_per_second
    if device.kind is DeviceKind.DRIVE:
        return drive_bytes_per_second(cluster.node_drives.get((device.node, device.root)))
    if device.kind is DeviceKind.LINK:
        return cluster.links[device.node, NetworkId(device.number)].bytes_per_second
    path = cluster.paths.get((device.node, SanId(device.number)))
    return (path or cluster.sans[SanId(device.number)]).bytes_per_second


def has_speed_setting(cluster: Cluster, device: Device) -> bool:
    """Return whether a request can change the speed of a device. That of a pool follows from its drives."""
    if device.kind is DeviceKind.SAN:
        return not cluster.sans[SanId(device.number)].is_pool
    return device.kind is not DeviceKind.DRIVE
