"""Converts a whole cluster to another release of Windows Server, for scenarios and for comparisons of releases.

This isn't a rolling upgrade: all nodes change at once, and the new release may be an older one.
"""

from functools import partial

from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.failover import GroupSets
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.past_migrations import PastMigrations
from hvgui.cluster.records.quorum import QuorumModel, QuorumSettings, usual_heartbeat
from hvgui.cluster.records.storage import VirtualDisk
from hvgui.cluster.records.vm_settings import MoveType, first_level_of
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.releases.profiles import PROFILES, Profile, capabilities, runs_version
from hvgui.cluster.rules.vms.carried_fields import with_changed_checkpoints

_FITTED = (
    *("setup_seconds", "reserve_bytes_per_second", "least_zero_share"),
    *("stream_bytes_per_second", "smb_bytes_per_second", "compression_core_bytes_per_second"),
)


def on_release(record: ClusterRecord, profile: Profile) -> ClusterRecord:
    """Return the cluster on another release. A heartbeat setting at the old default gets the new default.

    All nodes get the release, and what it doesn't have is left out: affinity rules, sets, devices of VMs, a cloud
    witness. A VM whose configuration version the release doesn't run gets the release's own. SMB 3 shares become
    Cluster Shared Volumes where the release can't store VMs on shares.
    """
    profile = with_calibration(profile, record.profile, record.past_migrations)
    is_usual = record.heartbeat == usual_heartbeat(record.profile)
    heartbeat = usual_heartbeat(profile) if is_usual else record.heartbeat
    if profile.name != record.profile.name:
        record = _without_unsupported(record, profile)
    vms = tuple(vm if runs_version(profile, vm.version) else replace(vm, version=0.0) for vm in record.vms)
    record = replace(record, profile=profile, heartbeat=heartbeat, vms=vms)
    return record if profile.failures.file_shares else _without_shares(record)


def _without_unsupported(record: ClusterRecord, profile: Profile) -> ClusterRecord:
    """Return the cluster without the settings that a release doesn't have, and with its nodes reinstalled."""
    features = capabilities(profile).features
    if not profile.failures.preferred_site:
        record = replace(record, quorum=replace(record.quorum, witness_site=""))
    on_this_release = partial(vm_on_release, profile=profile)
    return replace(
        record,
        nodes=tuple(_installed_anew(node) for node in record.nodes),
        vms=tuple(with_changed_checkpoints(on_this_release(vm), on_this_release) for vm in record.vms),
        affinity=record.affinity if features.affinity_rules else replace(record.affinity, rules=()),
        group_sets=record.group_sets if features.group_sets else GroupSets(),
        quorum=record.quorum if profile.failures.cloud_witness else _without_cloud(record.quorum),
    )


def _installed_anew(node: Node) -> Node:
    """Return the node with the platform's operating system, so that it doesn't appear to be in a rolling upgrade."""
    if not node.installation.system:
        return node
    return replace(node, installation=replace(node.installation, system="", service_pack=""))


def vm_on_release(vm: VirtualMachine, profile: Profile) -> VirtualMachine:
    """Return the VM without the move type, the devices and the checkpoint type that a release doesn't have."""
    release = capabilities(profile)
    if vm.move_type is not MoveType.LIVE and not release.features.drain:
        vm = replace(vm, move_type=MoveType.LIVE)
    if vm.automatic_checkpoints and not release.has_automatic_checkpoints:
        vm = replace(vm, automatic_checkpoints=None)
    supported_devices = (
        device
        for device in vm.devices
        if release.functional_level >= first_level_of(device.kind, is_clustered=vm.highly_available)
    )
    checkpoints = vm.checkpoints if release.features.production_checkpoints else None
    if vm.devices or vm.checkpoints:
        return replace(vm, devices=tuple(supported_devices), checkpoints=checkpoints)
    return vm


def _without_cloud(quorum: QuorumSettings) -> QuorumSettings:
    """Return the quorum settings with a file share witness in place of a cloud witness."""
    if quorum.model is QuorumModel.NODE_AND_CLOUD:
        return replace(quorum, model=QuorumModel.NODE_AND_SHARE, cloud_account="")
    return quorum


def _without_shares(record: ClusterRecord) -> ClusterRecord:
    """Return the cluster with each SMB 3 share turned into a Cluster Shared Volume, and the paths of disks changed."""
    shares = {volume.id: volume for volume in record.volumes if volume.share}
    if not shares:
        return record
    volumes = {volume.id: replace(volume, share="") for volume in record.volumes}

    def moved(disk: VirtualDisk) -> VirtualDisk:
        if disk.volume not in shares:
            return disk
        return replace(disk, path=disk.path.replace(shares[disk.volume].path, volumes[disk.volume].path, 1))

    vms = tuple(replace(vm, disks=tuple(map(moved, vm.disks))) for vm in record.vms)
    return replace(record, volumes=tuple(volumes.values()), vms=vms)


def with_calibration(after: Profile, before: Profile, past: PastMigrations) -> Profile:
    """Return a cluster's next profile with its calibrated times, because the hardware stays the same.

    Times that the next profile has of its own stay: those of a release that migrates differently, or of a scenario.
    """
    if past.within_share is None:
        return after
    usual = PROFILES.get(before.name, before).timings
    if PROFILES.get(after.name, after).timings != usual:
        return after
    calibrated = {
        name: getattr(before.timings, name) for name in _FITTED if getattr(after.timings, name) == getattr(usual, name)
    }
    return replace(after, timings=replace(after.timings, **calibrated))
