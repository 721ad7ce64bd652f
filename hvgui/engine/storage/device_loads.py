"""Names the devices on the routes of tasks, and reads how busy they are. No speed or duration depends on it."""

from collections.abc import Mapping
from math import inf
from typing import TYPE_CHECKING

from hvgui.cluster.results.devices import Device, DeviceKind, DeviceLoad, TaskRoute
from hvgui.cluster.values.ids import VmId

if TYPE_CHECKING:
    from hvgui.engine.state.world import World

_FULL_SHARE = 0.9999
"""Less than all of a device's room, because of rounding. Our own choice."""


def read_routes(world: World, flows: Mapping[VmId, int]) -> tuple[dict[VmId, TaskRoute], dict[Device, DeviceLoad]]:
    """Return the route of each VM's flow, and the load of all their devices."""
    sharing = world.flows.sharing
    devices = {row: _device_of(world, row) for flow in flows.values() for row in sharing.links_of[flow]}
    routes = {}
    for vm, flow in flows.items():
        crossed = tuple(devices[row] for row in sharing.links_of[flow])
        routes[vm] = TaskRoute(crossed, sharing.rates[flow])
    loads: dict[Device, DeviceLoad] = {}
    for row, device in devices.items():
        load = _load_of(world, row)
        if device not in loads or load.busy_share > loads[device].busy_share:
            loads[device] = load
    return routes, loads


def _device_of(world: World, row: int) -> Device:
    rows = world.rows
    if (link := rows.link_of(row)) is not None:
        return Device(DeviceKind.LINK, *link)
    if row in rows.paths:
        return Device(DeviceKind.PATH, *rows.paths[row])
    if row in rows.drives:
        node, root = rows.drives[row]
        return Device(DeviceKind.DRIVE, node, root=root)
    (san,) = rows.sans_among((row,))
    return Device(DeviceKind.SAN, number=san)


def _load_of(world: World, row: int) -> DeviceLoad:
    sharing = world.flows.sharing
    max_bytes_per_second = world.rows.capacity(world.cluster, row)
    transfers = sum(sharing.traffic(row).values())
    if row in world.rows.paths:
        _, san = world.rows.paths[row]
        if max_bytes_per_second == world.cluster.sans[san].bytes_per_second:
            return DeviceLoad(inf, transfers, busy_share=0.0, is_full=False)
    room = sharing.capacities[row]  # `io.share` has taken off the guests' traffic.
    # Of two devices with the same room, only one gets a level.
    if sharing.levels[row] < inf or transfers >= _FULL_SHARE * room:
        return DeviceLoad(max_bytes_per_second, transfers, busy_share=1.0, is_full=True)
    busy_share = 1.0 - (room - transfers) / max_bytes_per_second
    return DeviceLoad(max_bytes_per_second, transfers, busy_share, is_full=False)
