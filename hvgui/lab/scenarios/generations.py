"""Gives a scenario's VM the disks that its `generation` can start from."""

from collections.abc import Iterable
from itertools import count

from msgspec.structs import replace

from hvgui.cluster.records.storage import Controller, VirtualDisk
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.releases.profiles import Profile
from hvgui.lab.scenarios.toml_tables import Table
from hvgui.requests.checks.disks.starting_disk import is_old_format
from hvgui.requests.vms.create_and_delete import has_generation_2


def fit_to_generation(table: Table, vm: VirtualMachine, profile: Profile, parents: Iterable[str]) -> VirtualMachine:
    """Return a VM whose generation has just changed, with suitable disks. Raises ScenarioError.

    `parents`: the paths of the files that other disks build on.
    """
    if vm.generation == 2 and not has_generation_2(profile):
        sentence = f"Windows Server {profile.title} doesn't support generation 2 virtual machines."
        raise table.error(f"{sentence} Use 'profile = \"2012 R2\"' or later.", "generation")
    if vm.snapshots:
        raise table.error(f"the generation of {vm.name} can't change, because it has checkpoints.", "generation")
    if not vm.disks:
        return vm
    system, *others = vm.disks
    if vm.generation == 1:
        return replace(vm, disks=(_at(system, Controller.IDE, 0), *others))
    if is_old_format(system):
        if system.parent or system.path in parents:
            image = system.parent or system.path
            sentence = f"a generation 2 virtual machine can't start from {image}, because it isn't a VHDX file."
            raise table.error(f"{sentence} Use generation 1, or another image.", "generation")
        system = replace(system, name=f"{system.name}x", path=f"{system.path}x")
    return replace(vm, disks=_on_scsi((system, *others)))


def _on_scsi(disks: tuple[VirtualDisk, ...]) -> tuple[VirtualDisk, ...]:
    """Move the disks on IDE to free locations of the first SCSI controller. The others stay where they are."""
    taken = {disk.slot for disk in disks}
    free = (location for location in count() if (Controller.SCSI, 0, location) not in taken)
    return tuple(
        _at(disk, Controller.SCSI, next(free)) if disk.controller is Controller.IDE else disk for disk in disks
    )


def _at(disk: VirtualDisk, controller: Controller, location: int) -> VirtualDisk:
    return replace(disk, controller=controller, controller_number=0, controller_location=location)
