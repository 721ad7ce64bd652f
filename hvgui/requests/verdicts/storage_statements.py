"""Statements on SANs, LUNs, paths and volumes."""

from collections.abc import Iterator

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.storage import Lun, San, Volume, VolumeState
from hvgui.cluster.results.assessment import Aspect, Statement, stated
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.storage.base_images import vms_needing_volume
from hvgui.cluster.rules.storage.space_runway import is_only_short_by_writing
from hvgui.cluster.rules.storage.storage_access import volume_state
from hvgui.cluster.rules.storage.volume_space import StoragePlace, rating_of_share
from hvgui.cluster.values.names import count_of
from hvgui.cluster.values.units import format_bytes
from hvgui.requests.findings.parts import as_statement
from hvgui.requests.findings.volumes import full_volume
from hvgui.requests.findings.witness import failed_witness, witness_disk

_RESTORE_STORAGE = "Restore the storage and the paths to it."
_VOLUME_WORDS = {VolumeState.REDIRECTED: "in redirected access", VolumeState.MAINTENANCE: "in maintenance mode"}


def fullness(volume: Volume) -> Rating:
    """Return whether a volume is full (bad), nearly full (a warning), or neither."""
    return rating_of_share(volume.used_bytes / max(1, volume.size_bytes))


def storage_statements(cluster: Cluster) -> Iterator[Statement]:
    """Return what is wrong with the storage, except with a pool."""
    yield from (san_statement(san) for san in cluster.sans.values() if not san.up)
    # Volumes of the pool have one statement together, with the reason.
    down = [lun for lun in cluster.luns.values() if not lun.up]
    down_in_pool = {lun.id for lun in down if cluster.pool.is_san(lun.san)}
    yield from (lun_statement(cluster, lun) for lun in down if lun.id not in down_in_pool)
    for path in cluster.paths.values():
        node = cluster.nodes[path.node]
        san = cluster.sans[path.san]
        if not path.up and san.up and node.is_member:
            yield path_statement(node, san)
    for volume in cluster.volumes.values():
        if volume.lun not in down_in_pool and (statement := volume_state_statement(cluster, volume)):
            yield statement
        if fullness(volume).is_trouble:
            yield from _space_statements(cluster, volume)


def san_statement(san: San) -> Statement:
    """Return the statement on a SAN that has failed."""
    return _unavailable(san.name, "san-down")


def lun_statement(cluster: Cluster, lun: Lun) -> Statement:
    """Return the statement on a LUN that is offline."""
    if lun == witness_disk(cluster) and (finding := failed_witness(cluster)):
        return replace(as_statement(finding, Aspect.STORAGE, lun.name), code="lun-offline")
    return _unavailable(lun.name, "lun-offline")


def _unavailable(name: str, code: str) -> Statement:
    consequence = "The VMs that are stored there can't run."
    return stated(
        Aspect.STORAGE, Rating.BAD, f"{name} is unavailable", consequence, _RESTORE_STORAGE, code, subject=name
    )


def path_statement(node: Node, san: San) -> Statement:
    """Return the statement on a path that is down."""
    title = f"{node.name} can't access {san.name}"
    consequence = "It can only use that storage through other nodes, if at all."
    statement = stated(
        Aspect.STORAGE, Rating.WARNING, title, consequence, "Restore the path.", "path-down", subject=title
    )
    return replace(statement, node=node.id)


def volume_state_statement(cluster: Cluster, volume: Volume) -> Statement | None:
    """Return the statement on a volume that isn't in direct access."""
    state = volume_state(cluster, volume)
    if state is VolumeState.DIRECT:
        return None
    stored = vms_needing_volume(cluster, volume.id)
    stopped = tuple(vm for vm in stored if cluster.vms[vm].state.holds_memory)
    rating = Rating.WARNING if state in _VOLUME_WORDS else Rating.BAD
    remedy = _RESTORE_STORAGE
    if volume.state is VolumeState.REDIRECTED:
        remedy = "Check the storage paths. Then turn off redirected access."
    elif volume.state is not VolumeState.DIRECT:
        remedy = "Bring the volume online when the work on it is done."
    if volume.state in (VolumeState.DIRECT, VolumeState.REDIRECTED):
        stopped = ()
    elif stopped:
        rating = Rating.BAD
    title = f"{volume.name} is {_VOLUME_WORDS.get(state, 'offline')}"
    code = "volume-not-direct" if state is volume.state else "volume-impaired"
    statement = stated(
        Aspect.STORAGE, rating, title, _effect_on_vms(volume, state, len(stored)), remedy, code, subject=volume.name
    )
    return replace(statement, volume=volume.id, vms=stopped)


def _effect_on_vms(volume: Volume, state: VolumeState, vm_count: int) -> str:
    if state is VolumeState.REDIRECTED and volume.state is VolumeState.DIRECT and not volume.share:
        return "The disk traffic of nodes without a path goes through its coordinator."
    if not vm_count:
        return "No VM is known to be stored there."
    if state is VolumeState.REDIRECTED:
        return f"The disk traffic of {count_of(vm_count, 'VM')} goes through one node."
    return f"{count_of(vm_count, 'VM')} can't use it."


def _space_statements(cluster: Cluster, volume: Volume) -> Iterator[Statement]:
    finding = full_volume(cluster, volume)
    if finding is None:
        return
    share = volume.used_bytes / max(1, volume.size_bytes)
    free = format_bytes(max(0, volume.size_bytes - volume.used_bytes))
    forecast = f"{volume.name} will be {'full' if share >= 1 else 'nearly full'}: {free} free."
    if is_only_short_by_writing(cluster, StoragePlace(volume.id)):
        forecast = ""  # Only the guests' writing fills it, and a job's row Afterward tells that.
    statement = as_statement(finding, Aspect.SPACE, volume.name)
    yield replace(statement, forecast=forecast, amount=share, volume=volume.id)
