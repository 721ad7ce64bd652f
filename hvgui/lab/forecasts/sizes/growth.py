"""Says what more memory, more drives or a larger volume will bring, and how long a rebalance will take."""

from collections.abc import Callable

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import RecordFact
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.storage_pool import REBALANCE_AFTER_SECONDS
from hvgui.cluster.rules.knowledge.assumed_figures import with_mark
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.storage.pool_capacity import capacity, usable_bytes, usual_resiliency
from hvgui.cluster.rules.storage.space_runway import FORESEEABLE_DAYS, days_of_space, runway_text
from hvgui.cluster.rules.storage.thin_volumes import room_bytes
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.units import NANOSECONDS, format_bytes, format_seconds
from hvgui.engine import run
from hvgui.engine.state.world import Silent, World
from hvgui.engine.storage import rebalance
from hvgui.requests.checks.storage.pool_checks import rounded
from hvgui.requests.core.request import Request
from hvgui.requests.nodes.servicing import NodeMemoryRequest
from hvgui.requests.storage.extend_volume import ExtendLun, ExtendVolume, LunExtension
from hvgui.requests.storage.pool import AddDrives


def growth_forecast_text(world: World, request: Request, should_stop: Callable[[], bool]) -> str:
    """Return the forecast of a request that the lab accepts. Empty: it's of another kind."""
    cluster = world.cluster
    if isinstance(request, NodeMemoryRequest):
        node = cluster.nodes[request.node]
        now = with_mark(format_bytes(node.memory_for_vms_bytes), cluster, node, Input.NODE_MEMORY)
        then = format_bytes(request.changed(node).memory_for_vms_bytes)
        return f"{node.name} will have {then} for virtual machines instead of {now}."
    if isinstance(request, ExtendVolume | ExtendLun):
        return extension_text(request.extension(cluster))
    if isinstance(request, AddDrives):
        fork = world.fork()
        run.apply(fork, request, Silent())
        return f"{room_text(cluster, fork.cluster)} {_rebalance_text(fork, should_stop)}".rstrip()
    return ""


def extension_text(extension: LunExtension) -> str:
    """Return the space that an extension gives, and then what it takes of a pool."""
    after = extension.cluster_afterward()
    text = _new_space_text(extension, after)
    if in_pool := pool_use_text(extension, after):
        return f"{text} {in_pool}"
    if not is_imported(after):  # A made-up SAN has room for anything.
        return text
    return f"If {after.sans[extension.lun.san].name} has the space, {text}"


def pool_use_text(extension: LunExtension, after: Cluster) -> str:
    """Return what an extension takes of a pool. Empty without a pool whose space is known."""
    if extension.in_pool is None or not extension.is_pool_space_known:
        return ""
    taken = f"Its copies take another {format_bytes(extension.footprint_bytes)} of the pool"
    if extension.in_pool.is_thin:
        return f"{taken} as it fills."
    space = capacity(after.pool)
    left = f"{format_bytes(space.free_bytes)} besides the reserve"
    if not space.free_bytes:
        left = f"{format_bytes(space.reserve_left_bytes)} of its reserve of {format_bytes(space.reserve_bytes)}"
    return f"{taken}, which leaves {left}."


def _new_space_text(extension: LunExtension, after: Cluster) -> str:
    if extension.volume is None or source_of(after, RecordFact.USED_SPACE, extension.volume).is_stand_in:
        return f"{extension.name} will have {format_bytes(extension.new_bytes)} and stay online."
    volume = after.volumes[extension.volume.id]
    free = format_bytes(max(0, room_bytes(after, volume)))
    if lasts := lasting_text(extension, after):
        return f"{extension.name} will have {free} free, which lasts {lasts}."
    return f"{extension.name} will have {free} free and stay online."


def lasting_text(extension: LunExtension, after: Cluster) -> str:
    """Return how long the new space lasts: `for years at its present growth`. Empty if that isn't known."""
    if extension.volume is None or source_of(after, RecordFact.USED_SPACE, extension.volume).is_stand_in:
        return ""
    days = days_of_space(after, StoragePlace(extension.volume.id))
    if not days:
        return ""
    lasts = f"about {runway_text(days)}" if days < FORESEEABLE_DAYS else "for years"
    return f"{lasts} at its present growth"


def room_text(before: Cluster, after: Cluster) -> str:
    """Return what more drives add to a pool."""
    resiliency = usual_resiliency(len(before.pool.nodes))
    now, then = (format_bytes(usable_bytes(cluster.pool, resiliency)) for cluster in (before, after))
    return f"The pool will have room for {then} as {resiliency.value} instead of {now}."


def _rebalance_text(fork: World, should_stop: Callable[[], bool]) -> str:
    planned = fork.cluster.pool.rebalance
    if planned is None:
        return ""
    run.advance_to(fork, planned.begins_ns + NANOSECONDS, Silent(), should_stop)
    moves = f"a rebalance will move {format_bytes(planned.left_bytes)}"
    start = f"After {format_seconds(REBALANCE_AFTER_SECONDS)}, {moves}"
    if left := rebalance.seconds_left(fork):
        return f"{start} in an estimated {format_seconds(rounded(left[0]))}."
    is_waiting = fork.cluster.pool.rebalance is not None and fork.now_ns > planned.begins_ns
    if is_waiting:
        return f"Once all volumes are healthy, {moves}."
    return f"{start}."
