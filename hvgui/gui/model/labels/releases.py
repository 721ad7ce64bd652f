"""Describes what depends on the release: VM generation, configuration version, devices and rolling upgrades."""

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.vm_settings import CheckpointType, DeviceKind
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.releases.profiles import Profile, capabilities
from hvgui.cluster.rules.quorum import members
from hvgui.cluster.rules.versions import checkpoint_type, has_next, next_release, version_of
from hvgui.gui.style.translate import counted, tr

CHECKPOINT_TYPES = {
    CheckpointType.PRODUCTION: "Production or standard",
    CheckpointType.PRODUCTION_ONLY: "Production only",
    CheckpointType.STANDARD: "Standard, with memory",
    CheckpointType.DISABLED: "Disabled",
}
"""Short versions of the choices in Hyper-V Manager."""


def is_of_2008(profile: Profile) -> bool:
    """Return whether a release is Windows Server 2008 or 2008 R2."""
    return not capabilities(profile).functional_level


def version_text(cluster: Cluster, vm: VirtualMachine) -> str:
    """Return a VM's configuration version, or an empty string if its platform has none."""
    version = version_of(cluster, vm)
    return f"{version:.1f}" if version else ""


def device_text(vm: VirtualMachine) -> str:
    """List the host devices that a VM uses."""
    names = []
    for device in vm.devices:
        if device.kind is DeviceKind.PARTITION:
            names.append(tr("{device} (partition)", device=device.name))
        else:
            names.append(device.name)
    return ", ".join(names) or tr("None")


def release_rows(cluster: Cluster, vm: VirtualMachine) -> tuple[tuple[str, str], ...]:
    """Return captions and values for the properties of a VM."""
    rows = [(tr("Generation"), str(vm.generation))]
    if version_text(cluster, vm):
        rows.append((tr("Configuration version"), version_text(cluster, vm)))
    if cluster.profile.features.production_checkpoints:
        rows.append((tr("Checkpoint type"), tr(CHECKPOINT_TYPES[checkpoint_type(cluster, vm)])))
    if vm.devices:
        rows.append((tr("Host devices"), device_text(vm)))
    return tuple(rows)


def upgrade_text(cluster: Cluster) -> str:
    """Describe the progress of a rolling upgrade. Empty if none is in progress."""
    release = next_release(capabilities(cluster.profile))
    nodes = members(cluster)
    done = sum(has_next(cluster, node) for node in nodes)
    if release is None or not done:
        return ""
    if done < len(nodes):
        template = tr("{done} of {all} nodes run Windows Server {release}.")
        return template.format(done=done, all=len(nodes), release=release.name)
    return tr("All nodes run Windows Server {release}. Update the functional level.", release=release.name)


def gpu_text(node: Node) -> str:
    """Describe the graphics processors that a node has for VMs."""
    if not node.gpu_count:
        return tr("None")
    name = f"{node.gpu_count} x {node.gpu_name}"
    if not node.gpu_partitions:
        return name
    parts = counted(node.gpu_partitions, "{count} partition each", "{count} partitions each")
    return f"{name}, {parts}"
