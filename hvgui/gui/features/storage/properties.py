"""Lists the properties of SANs, LUNs and Cluster Shared Volumes by section."""

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import RecordFact
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.storage import Lun, LunUse, San, Volume
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.knowledge.assumed_figures import (
    with_mark,
)
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.knowledge.last_known import is_pool_state_old
from hvgui.cluster.rules.storage.pool_health import health, repair_progress, why_offline, why_unhealthy
from hvgui.cluster.rules.storage.storage_access import Access, redirection_network, volume_access
from hvgui.cluster.rules.storage.thin_volumes import is_limited_by_pool, room_bytes
from hvgui.cluster.rules.storage.volume_space import StoragePlace, growth_ahead
from hvgui.cluster.values.ids import LunId
from hvgui.cluster.values.units import format_bytes, format_rate, format_used_bytes
from hvgui.gui.features.storage.offload_fields import file_system_text, odx_text
from hvgui.gui.model.labels.affinity_rules import volume_rule_rows
from hvgui.gui.model.labels.failover import place_of
from hvgui.gui.model.labels.following import unless_unread
from hvgui.gui.model.labels.pool_states import health_text, repair_text, resiliency_text
from hvgui.gui.model.labels.sources import sourced
from hvgui.gui.model.labels.states import percent
from hvgui.gui.model.labels.storage import (
    access_text,
    coordinator_text,
    lun_path,
    path_text,
    san_network_text,
    use_text,
)
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.model.looks.any_object import look_of
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.space.storage_paths import volume_routes
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.tables.network_columns import latency_text
from hvgui.requests.core.problems import vm_names

Section = tuple[str, tuple[tuple[str, str], ...]]
_MAX_NODES = 64


def volume_sections(cluster: Cluster, volume: Volume) -> tuple[Section, ...]:
    """Return a volume's properties: state, space, and how each node accesses it."""
    vms = StoragePlace(volume.id).vms_in(cluster)
    free = format_bytes(max(0, volume.size_bytes - volume.used_bytes))
    if is_limited_by_pool(cluster, volume):
        free = tr("{free}, but the pool has room for {room}", free=free, room=format_bytes(room_bytes(cluster, volume)))
    used = format_used_bytes(volume.used_bytes, volume.size_bytes)
    if source_of(cluster, RecordFact.USED_SPACE, volume).is_stand_in:
        used = free = tr("Not read")
    growth = growth_ahead(cluster, StoragePlace(volume.id))
    return (
        (
            tr("General"),
            (
                (tr("State"), look_of(cluster, Ref(Kind.VOLUME, volume.id)).state),
                (tr("Path"), volume.path),
                (tr("Disk"), cluster.luns[volume.lun].name),
                (tr("File system"), file_system_text(cluster, volume)),
                (tr("Coordinator"), coordinator_text(cluster, volume)),
                *volume_rule_rows(cluster, volume.id),
                (tr("Virtual machines"), f"{len(vms):,}"),
            ),
        ),
        (
            tr("Space"),
            (
                (tr("Capacity"), sourced(format_bytes(volume.size_bytes), cluster, Input.VOLUME_SIZE, volume)),
                (tr("Used"), used),
                (tr("Free"), free),
                (tr("Possible growth"), with_mark(format_bytes(growth), cluster, volume, Input.DISK_SIZES)),
            ),
        ),
        *_pool_sections(cluster, volume.lun),
        (tr("Access by node"), tuple(_volume_access(cluster, volume))),
    )


def _pool_sections(cluster: Cluster, lun: LunId) -> tuple[Section, ...]:
    """Return the resiliency and health of a volume of the pool, or nothing for a LUN of a SAN."""
    volume = cluster.pool.volume(lun)
    if volume is None:
        return ()
    state, _ = unless_unread(health_text(health(cluster)[lun]), is_unread=is_pool_state_old(cluster))
    why = why_offline(cluster, lun) or why_unhealthy(cluster, lun)
    size_bytes = cluster.luns[lun].size_bytes
    waiting, _ = unless_unread((tr("None"), Rating.GOOD), is_unread=is_pool_state_old(cluster))
    if volume.repairs:
        waiting = repair_text(repair_progress(cluster.pool, lun=lun))
    rows = (
        (tr("Pool"), cluster.sans[cluster.pool.san].name),
        (tr("Resiliency"), resiliency_text(volume.resiliency, volume.mirror_share)),
        (tr("Health"), tr("{state} because {why}", state=state, why=why) if why else state),
        (tr("Repair"), tr("In progress") if volume.is_repairing else waiting),
        (
            tr("Footprint"),
            with_mark(format_bytes(volume.footprint_bytes), cluster, cluster.luns[lun], Input.VOLUME_SIZE),
        ),
        (tr("Provisioning"), tr("Thin" if volume.is_thin else "Fixed")),
        (tr("Efficiency"), percent(size_bytes / max(1, volume.full_bytes(size_bytes)))),
    )
    return ((tr("Storage Spaces Direct"), rows),)


def _volume_access(cluster: Cluster, volume: Volume) -> list[tuple[str, str]]:
    rows: list[tuple[str, str]] = []
    routes = volume_routes(cluster, volume)
    for node in list(cluster.nodes.values())[:_MAX_NODES]:
        access = volume_access(cluster, node.id, volume)
        route = access_text(access)[0]
        if access is Access.DIRECT:
            route = tr(routes[node.id].value)
        if node.id == volume.coordinator and not volume.share:
            route = tr("{access} (coordinator)", access=route)
        network = redirection_network(cluster, node.id, volume.coordinator)
        if access is Access.REDIRECTED and network is not None:
            route = tr("{access}, over {network}", access=route, network=cluster.networks[network].name)
        rows.append((node.name, route))
    return rows


def lun_sections(cluster: Cluster, lun: Lun) -> tuple[Section, ...]:
    """Return a LUN's properties: use, owner, and paths."""
    paths = tr("All nodes")
    if lun.paths is not None:
        paths = ", ".join(node_name(cluster, node) for node in lun.paths) or tr("None")
    rows = [
        (tr("State"), look_of(cluster, Ref(Kind.LUN, lun.id)).state),
        (tr("Assigned to"), use_text(lun)),
        (tr("Path"), lun_path(cluster, lun) or "–"),
        (tr("Owner node"), tr("None") if lun.owner is None else node_name(cluster, lun.owner)),
        (tr("Storage system"), cluster.sans[lun.san].name),
        (tr("Presented to"), paths),
        (tr("Capacity"), with_mark(format_bytes(lun.size_bytes), cluster, lun, Input.VOLUME_SIZE)),
    ]
    if lun.use is LunUse.VM:
        used = with_mark(format_bytes(cluster.lun_used_bytes(lun.id)), cluster, lun, Input.DISK_SIZES)
        rows.append((tr("Used by files"), used))
    users = cluster.vms_on_lun(lun.id)
    if len(users) > 1:
        names = vm_names(cluster, users)
        rows.append((tr("Moves together"), tr("{vms} (only one node can own the LUN at a time)", vms=names)))
    carried = next((volume for volume in cluster.volumes.values() if volume.lun == lun.id), None)
    if carried is not None:
        rows.append((tr("Volume"), carried.path))
    return (
        (tr("General"), tuple(rows)),
        *(_pool_sections(cluster, lun.id) or [(tr("Paths by node"), _paths(cluster, cluster.sans[lun.san], lun))]),
    )


def san_sections(cluster: Cluster, san: San) -> tuple[Section, ...]:
    """Return a SAN's properties and the path of each node."""
    luns = [lun for lun in cluster.luns.values() if lun.san == san.id]
    total = format_bytes(sum(lun.size_bytes for lun in luns))
    iops = tr("{iops} per second", iops=f"{san.iops:,.0f}")
    return (
        (
            tr("General"),
            (
                (tr("State"), tr("Up") if san.up else tr("Failed")),
                (tr("Bandwidth"), sourced(format_rate(san.bytes_per_second), cluster, Input.STORAGE_SPEED, san)),
                (tr("Maximum IOPS"), sourced(iops, cluster, Input.STORAGE_SPEED, san)),
                (tr("Latency when idle"), latency_text(san.latency_seconds)),
                (tr("Connected over"), san_network_text(cluster, san)),
                (tr("Site and rack"), place_of(san)),
                (
                    tr("Persistent reservations"),
                    tr("Supported") if san.persistent_reservations else tr("Not supported"),
                ),
                (tr("ODX"), odx_text(cluster, san)),
                (tr("LUNs"), counted(len(luns), "{count} LUN", "{count} LUNs")),
                (tr("Total capacity"), with_mark(total, cluster, san, Input.VOLUME_SIZE)),
            ),
        ),
        (tr("Paths by node"), _paths(cluster, san)),
    )


def _paths(cluster: Cluster, san: San, lun: Lun | None = None) -> tuple[tuple[str, str], ...]:
    rows: list[tuple[str, str]] = []
    for node in list(cluster.nodes.values())[:_MAX_NODES]:
        presented = lun is None or lun.paths is None or node.id in lun.paths
        rows.append((node.name, path_text(cluster, node.id, san) if presented else tr("Not presented")))
    return tuple(rows)
