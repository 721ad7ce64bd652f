"""Requests that update a VM's configuration version, and set the type of its checkpoints."""

from __future__ import annotations

from collections.abc import Iterator
from typing import ClassVar

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.labels import label
from hvgui.cluster.machines import VirtualMachine, VmState
from hvgui.cluster.membership import members
from hvgui.cluster.profiles import capabilities
from hvgui.cluster.releases import (
    PRODUCTION_CHECKPOINTS_VERSION,
    has_version,
    release_of,
    runs_version,
    version_of,
)
from hvgui.cluster.vm_settings import CheckpointType, IntegrationService
from hvgui.requests.free_vm import FreeVmRequest
from hvgui.requests.powershell import comment, get_vm
from hvgui.requests.problems import Problem, warning

CHECKPOINTS_IN_POWERSHELL = {
    CheckpointType.DISABLED: "Disabled",
    CheckpointType.PRODUCTION: "Production",
    CheckpointType.PRODUCTION_ONLY: "ProductionOnly",
    CheckpointType.STANDARD: "Standard",
}


class UpdateVmVersion(FreeVmRequest, frozen=True, tag="update-vm-version"):
    """Update a VM that is off to the newest configuration version of its cluster."""

    title_text = "Update the configuration version of {vm}"

    leaves_files: ClassVar[bool] = True

    def problems_of(self, cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
        newest = cluster.profile.vm_version
        if not newest:
            text = f"Virtual machines on Windows Server {cluster.profile.title} have no configuration version."
            yield Problem("no-versions", text)
        elif version_of(cluster, vm) >= newest:
            text = f"{vm.name} already has the newest configuration version of Windows Server {cluster.profile.title}."
            yield Problem("newest-version", text)
        elif vm.state is not VmState.OFF:
            text = f"Can't update the configuration version of {vm.name} because it's {label(vm.state)}."
            yield Problem("vm-not-off", text, _way_to_off(cluster, vm))
        elif (held := next((one for one in vm.snapshots if one.memory_bytes and not one.is_deleted), None)) is not None:
            text = f"Can't update the configuration version of {vm.name} because its checkpoint '{held.name}' contains"
            yield Problem("saved-memory", f"{text} memory.", "Delete the checkpoint first.")
        else:
            text = f"{vm.name} can't go back to version {version_of(cluster, vm):.1f}, nor to nodes that need it."
            yield warning("no-way-back", text)

    def powershell(self, cluster: Cluster) -> str:
        if not capabilities(cluster.profile).features.balancing:
            return comment(f"Windows Server {cluster.profile.title} can't update configuration versions.")
        return f"{get_vm(cluster, self.vm)} | Update-VMVersion -Force"


def _way_to_off(cluster: Cluster, vm: VirtualMachine) -> str:
    """Return what to do so that a VM is off. Its saved state is lost if no node runs its version."""
    if vm.state is not VmState.SAVED:
        return "Shut it down first."
    can_start = any(runs_version(release_of(cluster, node), version_of(cluster, vm)) for node in members(cluster))
    return "Start it, and shut it down." if can_start else "No node can start it, so delete its saved state."


class SetCheckpointType(FreeVmRequest, frozen=True, tag="set-checkpoint-type"):
    """Set the checkpoint type of a VM: production, standard or disabled."""

    title_text = "Change the checkpoint type of {vm}"

    checkpoints: CheckpointType = CheckpointType.PRODUCTION

    leaves_files: ClassVar[bool] = True

    def problems_of(self, cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
        if not capabilities(cluster.profile).features.production_checkpoints:
            text = f"Windows Server {cluster.profile.title} has standard checkpoints only."
            yield Problem(
                "no-production", text, "Use a cluster of Windows Server 2016 or later for production checkpoints."
            )
        elif self.checkpoints.is_production and not has_version(cluster, vm, PRODUCTION_CHECKPOINTS_VERSION):
            yield older_version(cluster, vm, "production checkpoints", PRODUCTION_CHECKPOINTS_VERSION)
        elif self.checkpoints is checkpoint_type(cluster, vm):
            yield warning("same-type", f"{vm.name} already has the checkpoint type '{label(self.checkpoints)}'.")
        elif self.checkpoints is CheckpointType.STANDARD and vm.guest.is_domain_controller:
            yield not_for_controllers(vm)

    def powershell(self, cluster: Cluster) -> str:
        if not capabilities(cluster.profile).features.production_checkpoints:
            return comment(f"Windows Server {cluster.profile.title} has standard checkpoints only.")
        return f"{get_vm(cluster, self.vm)} | Set-VM -CheckpointType {CHECKPOINTS_IN_POWERSHELL[self.checkpoints]}"


class SetDomainController(FreeVmRequest, frozen=True, tag="set-domain-controller"):
    """Set whether the guest of a VM is a domain controller."""

    title_text = "Change whether {vm} is a domain controller"
    cmdlet = "# Windows knows whether {vm} is a domain controller."

    is_domain_controller: bool = True

    leaves_files: ClassVar[bool] = True

    def problems_of(self, cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
        has_others = cluster.profile.features.production_checkpoints
        if self.is_domain_controller and has_others and checkpoint_type(cluster, vm) is CheckpointType.STANDARD:
            yield not_for_controllers(vm)


def older_version(cluster: Cluster, vm: VirtualMachine, what: str, needed: float) -> Problem:
    """Return the problem that a VM's configuration version is too old for something."""
    text = f"{vm.name} needs configuration version {needed:.1f} for {what}, and has {version_of(cluster, vm):.1f}."
    return Problem("vm-version", text, "Update its configuration version first.")


def checkpoint_type(cluster: Cluster, vm: VirtualMachine) -> CheckpointType:
    """Return the kind of checkpoints that a VM has: production by default from 2016 on, unless its configuration is
    older."""
    if vm.checkpoints is not None:
        return vm.checkpoints
    is_able = has_version(cluster, vm, PRODUCTION_CHECKPOINTS_VERSION)
    has_production = cluster.profile.features.production_checkpoints and is_able
    return CheckpointType.PRODUCTION if has_production else CheckpointType.STANDARD


def takes_disks_alone(cluster: Cluster, vm: VirtualMachine) -> bool:
    """Return whether a checkpoint of a VM, as it is now, holds no memory because its guest prepares its disks."""
    return vm.state is VmState.RUNNING and checkpoint_type(cluster, vm).is_production and can_prepare(vm)


def not_for_controllers(vm: VirtualMachine) -> Problem:
    """Return the warning that a domain controller must not be restored to an earlier memory state."""
    text = f"Only production checkpoints are supported for {vm.name} because it's a domain controller."
    return warning("domain-controller", text, "Select production checkpoints.")


def can_prepare(vm: VirtualMachine) -> bool:
    """Return whether a guest can prepare its disks for a production checkpoint. It needs the integration service for
    VSS."""
    return vm.guest.integration_components and IntegrationService.BACKUP not in vm.services_off
