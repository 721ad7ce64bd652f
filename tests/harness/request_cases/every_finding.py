"""A cluster for each kind of warning or critical finding, beside the same cluster without it."""

from collections.abc import Callable
from functools import partial

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.storage_pool import Resiliency
from hvgui.cluster.rules.quorum import with_assigned_votes
from tests.harness.clusters.validation_faults import FAULTS, healthy_record
from tests.harness.engine.pool_labs import pool_record
from tests.harness.inventories.dormant_faults import Change, both, setting
from tests.harness.inventories.fault_product import BAD_VALUES, Case, imported, spoiled
from tests.harness.request_cases.endangered_requests import AILMENTS, Ailment
from tests.harness.request_cases.migration_cases import CASES

SoundAndAiling = Callable[[], tuple[Cluster, Cluster]]
_FEW_VMS = 4
"""Every job is asked for every VM."""


def _read(change: Change) -> SoundAndAiling:
    return Ailment(change).clusters


def _bad_value(name: str) -> SoundAndAiling:
    return Ailment(BAD_VALUES[name], Case(name).has_pool).clusters


def _built(sound: Callable[[], ClusterRecord], change: Callable[[ClusterRecord], ClusterRecord]) -> SoundAndAiling:
    def clusters() -> tuple[Cluster, Cluster]:
        record = sound()
        return with_assigned_votes(Cluster(record)), with_assigned_votes(Cluster(change(record)))

    return clusters


def _small_record() -> ClusterRecord:
    record = healthy_record()
    return replace(record, vms=tuple({vm.owner: vm for vm in reversed(record.vms)}.values())[::-1])


def _of_validate(test: str, number: int = 0) -> SoundAndAiling:
    return _built(_small_record, FAULTS[test][number].change)


def _of_pool(change: Callable[[ClusterRecord], ClusterRecord]) -> SoundAndAiling:
    return _built(partial(pool_record, vms=_FEW_VMS), change)


def _of_first_vm(**fields: object) -> SoundAndAiling:
    def change(record: ClusterRecord) -> ClusterRecord:
        first, *others = record.vms
        return replace(record, vms=(replace(first, **fields), *others))

    return _built(lambda: imported(spoiled()).record(), change)


def _one_node(record: ClusterRecord) -> ClusterRecord:
    first, *others = record.nodes
    nodes = (first, *(replace(node, is_member=False) for node in others))
    return replace(record, nodes=nodes, vms=tuple(vm for vm in record.vms if vm.owner == first.id))


def _same_addresses(record: ClusterRecord) -> ClusterRecord:
    return replace(record, links=tuple(replace(link, address=f"10.0.{link.network}.1") for link in record.links))


def _needed_node(record: ClusterRecord) -> ClusterRecord:
    """Of two nodes, the one without VMs is paused."""
    first, second, *_ = record.nodes
    others = (replace(node, is_member=False) for node in record.nodes[2:])
    nodes = (first, replace(second, state=NodeState.PAUSED), *others)
    return replace(record, nodes=nodes, vms=tuple(vm for vm in record.vms if vm.owner == first.id))


def _full_pool(record: ClusterRecord) -> ClusterRecord:
    size_bytes = sum(drive.size_bytes for drive in record.pool.drives)
    others_bytes = sum(volume.footprint_bytes for volume in record.pool.volumes[1:])
    footprint_bytes = round(0.9 * size_bytes) - others_bytes
    thin = replace(
        record.pool.volumes[0], thin_factor=3.0, footprint_bytes=footprint_bytes, thin_base_bytes=footprint_bytes
    )
    return replace(record, pool=record.pool.with_volume(thin))


_SLOW_NETWORK = Ailment(both(*CASES["M21"].changes), sound=CASES["M21"]._replace(changes=()).inventory)
_NO_VSS = setting("vms.0", CheckpointType="ProductionOnly", IntegrationServices=[{"Name": "VSS", "Enabled": False}])
_UPDATES = [{"HotFixID": "KB1"}, {"HotFixID": "KB2"}]
_FAILED_CORE = {"Name": "Cluster Group", "GroupType": "Cluster", "State": "Failed"}
CLUSTERS_BY_KIND: dict[str, SoundAndAiling] = {
    **{kind: ailment.clusters for kind, ailment in AILMENTS.items()},
    "quorum": _of_validate("cluster.quorum"),
    "no-witness": _of_validate("cluster.quorum", 1),
    "single-node": _built(_small_record, _one_node),
    "vm-too-large": _of_validate("cluster.spare-memory"),
    "full-nodes": _of_validate("cluster.spare-memory"),
    "node-needed": _built(_small_record, _needed_node),
    "core-group": _read(lambda inventory: inventory["groups"].append(_FAILED_CORE)),
    "no-drain-on-shutdown": _bad_value("cluster.DrainOnShutdown False"),
    "missing-updates": _read(both(setting("hosts.*", Updates=_UPDATES), setting("hosts.1", Updates=_UPDATES[:1]))),
    "vms-unavailable": _bad_value("vms.State RunningCritical"),
    "no-restart": _bad_value("no automatic start"),
    "no-failover-left": _of_first_vm(failed_over_ns=(0,) * 10),
    "cannot-move": _of_first_vm(version=99.0),
    "guest-silent": _bad_value("vms.Heartbeat LostCommunication"),
    "guest-application": _bad_value("vms.Heartbeat OkApplicationsCritical"),
    "adapter-disconnected": _bad_value("vms.NetworkAdapters.Connected False"),
    "slow-migration-network": _SLOW_NETWORK.clusters,
    "pool-at-risk": _bad_value("physicalDisks.OperationalStatus In Maintenance Mode"),
    "pool": _bad_value("physicalDisks.OperationalStatus In Maintenance Mode"),
    "not-read:pool": _bad_value("virtualDisks.HealthStatus Warning"),
    "drive-failed": _bad_value("physicalDisks.OperationalStatus Lost Communication"),
    "pool-reserve": _of_validate("storage.pool-reserve"),
    "pool-space": _of_pool(_full_pool),
    "two-copies": _of_pool(lambda _: pool_record(resiliency=Resiliency.TWO_WAY, vms=_FEW_VMS)),
    "backup-inconsistent": _read(_NO_VSS),
    "replication": _bad_value("vms.ReplicationState Error"),
    "validate:storage.witness": _of_validate("storage.witness", 2),
    "validate:cluster.quorum": _of_validate("cluster.quorum", 4),
    "validate:network.communication": _of_validate("network.configuration", 3),
    "validate:network.ip": _built(_small_record, _same_addresses),
    **{
        f"validate:{test}": _of_validate(test)
        for test in (
            *("network.configuration", "network.firewall", "network.latency", "network.speed", "network.subnets"),
            *("storage.potential", "storage.reservation", "storage.latency", "storage.sizes", "storage.pool-networks"),
            *("system.versions", "system.virtualisation", "system.manufacturers", "system.active-directory"),
            *("system.cluster-service", "system.installation-option", "system.required-services"),
            *("system.architecture", "system.service-packs", "system.limits", "cluster.vm-networks"),
        )
    },
}
"""A kind that is missing here must be declared to endanger nothing."""
