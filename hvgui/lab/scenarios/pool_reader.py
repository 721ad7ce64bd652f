"""Reads the pool of a scenario with Storage Spaces Direct: its drives and its volumes.

The volumes are read before the VMs that are stored on them, and the pool is put together afterwards.
"""

from collections.abc import Iterator

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.network import GIGABIT
from hvgui.cluster.records.storage import Lun, LunUse, San, Volume
from hvgui.cluster.records.storage_pool import (
    Drive,
    DriveState,
    PoolVolume,
    RepairSpeed,
    Resiliency,
    StoragePool,
    lun_name_of,
)
from hvgui.cluster.rules.storage import pool_capacity
from hvgui.cluster.rules.storage.pool_health import pool_volume_name
from hvgui.cluster.rules.storage.thin_volumes import why_not_thin
from hvgui.cluster.values.ids import LunId, NodeId, SanId
from hvgui.cluster.values.units import GIB, TIB, format_bytes, format_compared_bytes
from hvgui.exchange.building.cluster_builder import ClusterBuilder, with_pool
from hvgui.exchange.building.lab_plan import HYPERCONVERGED, STORAGE_KINDS, LabPlan
from hvgui.exchange.building.new_lab import drives_of, pool_plan_problems
from hvgui.lab.scenarios.fields import with_given_fields
from hvgui.lab.scenarios.toml_tables import ScenarioError, Table, find_matching, find_one, printable_name
from hvgui.requests.storage.pool import FOLDER_NAME, MIRROR_SHARES

_POOL = SanId(0)
_DRIVE_KEYS = ("drives", "drive_size", "media", "cache_drives", "cache_size")
_RESILIENCIES = {resiliency.value: resiliency for resiliency in Resiliency}
_USUAL_VOLUME_BYTES = 2 * TIB


class PoolReader:
    """Reads `storage` and `[pool]`. Without either, a cluster keeps the storage that it has."""

    def __init__(self, root: Table, base: ClusterRecord | None) -> None:
        self._root = root
        self._table = root.table("pool")
        self._adding = base is None
        self._had_pool = base is not None and base.pool.exists
        storage = root.choice("storage", {kind: kind for kind in STORAGE_KINDS})
        if storage == "san" and (self._table is not None or self._had_pool):
            raise root.error("the cluster has a pool, so its 'storage' can't be \"san\". Remove that key.", "storage")
        self.is_direct = storage == "direct" or self._table is not None or self._had_pool
        self._resiliencies: dict[LunId, tuple[Resiliency | None, float | None, Table]] = {}
        """For each volume that has a table: the resiliency and the mirror share that it gives, and the table."""
        self._thin: dict[LunId, bool] = {}
        self._stated_sizes: dict[LunId, tuple[int, Table]] = {}
        """For each volume whose size a table gives: that size in bytes, and the table."""
        self._known_nodes = set() if base is None else {node.id for node in base.nodes}
        self._known_luns = {} if base is None else {lun.id: lun for lun in base.luns}

    def sans(self, record: ClusterRecord) -> tuple[San, ...]:
        """Return the storage systems before the scenario's own are read. A new pool comes first."""
        if self.is_direct and not record.sans:
            return (San(_POOL, f"Pool on {record.name}", GIGABIT, is_pool=True),)
        return record.sans

    def with_volumes(self, record: ClusterRecord) -> ClusterRecord:
        """Return the cluster with the volumes of `[[pool.volume]]`."""
        if self._table is None or not record.nodes:
            return record
        cluster = ClusterBuilder(record)
        for table in self._table.tables("volume"):
            name = table.needed("name", table.text("name"))
            size = table.size("size")
            if size is not None and size < GIB:
                raise table.error("the 'size' of a volume must be at least 1 GB.", "size")
            if table.flag("new") or self._adding:
                volumes = [_new_volume(table, cluster, name, size or _USUAL_VOLUME_BYTES)]
            else:
                in_pool = [volume for volume in cluster.volumes if cluster.luns[volume.lun].san == _POOL]
                volumes = list(find_matching(table, "name", name, "volume of the pool", in_pool))
            given = table.choice("resiliency", _RESILIENCIES), table.number("mirror_share", *MIRROR_SHARES), table
            is_thin = table.flag("thin")
            if is_thin and (why := why_not_thin(record.profile)):
                raise table.error(why, "thin")
            for volume in volumes:
                if is_thin is not None:
                    self._thin[volume.lun] = is_thin
                if size is not None:
                    self._stated_sizes[volume.lun] = size, table
                _change_volume(table, cluster, volume, size)
                self._resiliencies[volume.lun] = given
            table.close()
        return cluster.record()

    def check_stated_sizes(self, record: ClusterRecord) -> None:
        """Raise ScenarioError if the VMs have filled a volume beyond the size that the scenario gives it."""
        for volume in record.volumes:
            if volume.lun not in self._stated_sizes:
                continue
            stated_bytes, table = self._stated_sizes[volume.lun]
            if volume.size_bytes > stated_bytes:
                needed, stated = format_compared_bytes(volume.used_bytes, stated_bytes)
                text = f"the files on {volume.name} need {needed}, but its size is {stated}."
                raise table.error(f"{text} Use a larger size, or store some of them elsewhere.", "size")

    def with_pool(self, record: ClusterRecord) -> ClusterRecord:
        """Return the finished cluster with its pool. Raises ScenarioError if it can't have it."""
        if not self.is_direct:
            return record
        # A real cluster may have a single node.
        nodes = max(sum(node.is_member for node in record.nodes), 2 if self._had_pool else 0)
        if why := pool_capacity.why_no_pool(record.profile, nodes):
            raise self._error(why)
        drives = tuple(self._pool_drives(record))
        record = replace(record, luns=tuple(self._grown_luns(record)))
        built = with_pool(record, drives)
        pool = replace(record.pool, drives=drives, volumes=built.pool.volumes, repair_speed=self._repair_speed(record))
        default = None if self._table is None else self._table.choice("resiliency", _RESILIENCIES)
        if default is not None and (why := pool_capacity.why_unavailable(Cluster(replace(built, vms=())), default)):
            raise self._error(why)
        for volume in pool.volumes:
            before = record.pool.volume(volume.lun)
            pool = pool.with_volume(self._with_resiliency(replace(built, pool=pool), volume, before, default))
        if self._table is not None:
            pool = self._across_racks(self._table, built, pool)
            self._table.close()
        if pool != record.pool and not pool_capacity.has_room_for_repair(_all_working(pool)):
            space = pool_capacity.capacity(pool)
            sizes = f"{format_bytes(space.footprint_bytes)} with their copies, and don't fit on its drives"
            raise self._error(f"the volumes of the pool need {sizes}. Use more or larger drives, or smaller volumes.")
        built = replace(built, pool=pool)
        return replace(built, sans=(pool_capacity.as_san(Cluster(replace(built, vms=()))), *built.sans[1:]))

    def _across_racks(self, table: Table, record: ClusterRecord, pool: StoragePool) -> StoragePool:
        """Read `across_racks`, with which a pool divides its copies between two racks."""
        is_across = table.flag("across_racks")
        if is_across is None:
            return pool
        if is_across and pool_capacity.why_unavailable(Cluster(replace(record, vms=())), Resiliency.FOUR_COPIES):
            text = "'across_racks' requires Windows Server 2025, and two equal racks of 2 or more nodes."
            raise table.error(text, "across_racks")
        return replace(pool, volumes=tuple(replace(volume, spans_racks=is_across) for volume in pool.volumes))

    def _error(self, sentence: str) -> ScenarioError:
        if self._table is None:
            return self._root.error(sentence, "storage")
        return self._table.error(sentence)

    def _pool_drives(self, record: ClusterRecord) -> Iterator[Drive]:
        """Return the drives of all nodes. A node that the scenario adds to a pool gets those of its first node."""
        table = self._table
        before = record.pool
        members = [node for node in record.nodes if node.is_member]
        usual = replace(HYPERCONVERGED, nodes=len(members))
        if self._had_pool:
            usual = _plan_like(usual, before.drives_of(before.nodes[0]))
        plans: dict[NodeId, LabPlan] = {}
        if table is not None and any(table.has(key) for key in _DRIVE_KEYS):
            usual = _read_drives(table, usual, record)
            plans = dict.fromkeys((node.id for node in members), usual)
        node_tables = () if table is None else table.tables("node")
        for inner in node_tables:
            for node in find_matching(inner, "name", inner.needed("name", inner.text("name")), "node", members):
                plans[node.id] = _read_drives(inner, plans.get(node.id, usual), record)
            inner.close()
        for node in record.nodes:
            if self._had_pool and node.id in self._known_nodes and node.id not in plans:
                yield from before.drives_of(node.id)
            elif node.is_member:
                plan = replace(plans.get(node.id, usual), nodes=1)
                yield from (replace(drive, node=node.id) for drive in drives_of(plan))

    def _grown_luns(self, record: ClusterRecord) -> Iterator[Lun]:
        """Return the LUNs, with those of the pool as large as the volumes that VMs have filled."""
        volumes = {volume.lun: volume for volume in record.volumes}
        for lun in record.luns:
            volume = volumes.get(lun.id)
            is_new = lun.id not in self._known_luns
            was_in_pool = self._had_pool and not is_new
            if lun.san != _POOL or (was_in_pool and (volume is None or volume.share)):
                yield lun
            elif lun.use is LunUse.VM or (volume is not None and volume.share):
                text = (
                    f"Storage Spaces Direct keeps virtual machines on Cluster Shared Volumes, and {lun.name} isn't one."
                )
                raise self._error(f"{text} Use 'storage = \"shared volume\"' for them, or a [[san]].")
            elif volume is None:
                yield lun
            else:
                name = lun_name_of(volume.name) if is_new else lun.name
                yield replace(lun, name=name, size_bytes=max(lun.size_bytes, volume.size_bytes))

    def _with_resiliency(
        self, record: ClusterRecord, volume: PoolVolume, before: PoolVolume | None, usual: Resiliency | None
    ) -> PoolVolume:
        """Return a volume with its resiliency: its own, the pool's, the one that it had, or the usual one."""
        own_resiliency, share, table = self._resiliencies.get(volume.lun, (None, None, self._table))
        chosen = own_resiliency or usual
        size = record.luns[volume.lun].size_bytes
        cluster = Cluster(replace(record, vms=()))
        is_thin = self._thin.get(volume.lun, before is not None and before.is_thin)
        used_bytes = next((other.used_bytes for other in record.volumes if other.lun == volume.lun), 0)
        if before is not None and chosen is None and share is None and is_thin == before.is_thin:
            if is_thin:
                return before.holding(used_bytes)
            if size == self._known_luns[volume.lun].size_bytes:
                return before
        volume = before or volume
        volume = replace(volume, is_unprotected=volume.is_unprotected and chosen is None)
        volume = replace(volume, resiliency=chosen or volume.resiliency, mirror_share=share or volume.mirror_share)
        if why := pool_capacity.why_unavailable(cluster, volume.resiliency):
            raise (table or self._root).error(f"{pool_volume_name(cluster, volume.lun)}: {why}", "resiliency")
        footprint = pool_capacity.footprint_bytes(record.pool, volume.resiliency, size, volume.mirror_share)
        volume = replace(volume, footprint_bytes=footprint, thin_factor=0.0, thin_base_bytes=0)
        if is_thin:
            return volume.made_thin(footprint / size, used_bytes)
        return volume

    def _repair_speed(self, record: ClusterRecord) -> RepairSpeed:
        speed = None
        if self._table is not None:
            speed = self._table.choice("repair_speed", {member.value: member for member in RepairSpeed})
        if speed is not None and record.profile.functional_level < pool_capacity.REPAIR_SPEED_FROM:
            raise self._error("'repair_speed' can be set from Windows Server 2022 on.")
        return speed or record.pool.repair_speed


def _all_working(pool: StoragePool) -> StoragePool:
    return replace(pool, drives=tuple(replace(drive, state=DriveState.OK) for drive in pool.drives))


def _new_volume(table: Table, cluster: ClusterBuilder, name: str, size_bytes: int) -> Volume:
    if FOLDER_NAME.fullmatch(name) is None or name != name.strip():
        raise table.error(f"'{printable_name(name)}' isn't a valid name for a new volume.", "name")
    if any(volume.name.casefold() == name.casefold() for volume in cluster.volumes):
        raise table.error(f"a volume named '{printable_name(name)}' already exists.", "name")
    nodes = [node for node in cluster.base.nodes if node.is_up] or cluster.base.nodes
    cluster.add_volume(name, lun_name_of(name), size_bytes, nodes[len(cluster.volumes) % len(nodes)].id)
    return cluster.volumes[-1]


def _change_volume(table: Table, cluster: ClusterBuilder, volume: Volume, size_bytes: int | None) -> None:
    row = cluster.volumes.index(volume)
    lun = cluster.luns[volume.lun]
    if size_bytes is not None:
        if size_bytes < volume.used_bytes:
            raise table.error(
                f"{volume.name} already holds {format_bytes(volume.used_bytes)}. Use a larger size.", "size"
            )
        volume = replace(volume, size_bytes=size_bytes)
        lun = replace(lun, size_bytes=size_bytes)
    if (name := table.text("coordinator")) is not None:
        node = find_one(table, "coordinator", name, "node", cluster.base.nodes).id
        volume = replace(volume, coordinator=node)
        lun = replace(lun, owner=node)
    cluster.volumes[row] = with_given_fields(table, volume, "file_system")
    cluster.luns[volume.lun] = lun


def _plan_like(plan: LabPlan, drives: tuple[Drive, ...]) -> LabPlan:
    """Return the plan with the drives that a node has."""
    capacity = [drive for drive in drives if not drive.is_cache]
    cache = [drive for drive in drives if drive.is_cache]
    if capacity:
        plan = replace(plan, drives=len(capacity), drive_bytes=capacity[0].size_bytes, drive_media=capacity[0].media)
    if cache:
        return replace(plan, cache_drives=len(cache), cache_bytes=cache[0].size_bytes)
    return plan


def _read_drives(table: Table, before: LabPlan, record: ClusterRecord) -> LabPlan:
    plan = replace(
        with_given_fields(table, before, "drives", "cache_drives", drive_media="media"),
        profile=record.profile.name,
        drive_bytes=table.drive_size("drive_size", before.drive_bytes),
        cache_bytes=table.drive_size("cache_size", before.cache_bytes),
    )
    for sentence in pool_plan_problems(plan, record.profile):
        raise table.error(sentence)
    return plan
