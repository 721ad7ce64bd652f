"""Requests that install integration services in a guest, and turn each of them on or off."""

from __future__ import annotations

from collections.abc import Iterator
from typing import ClassVar

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.guest_systems import system_of
from hvgui.cluster.labels import label
from hvgui.cluster.machines import VirtualMachine, VmState
from hvgui.cluster.vm_settings import IntegrationService
from hvgui.requests.free_vm import FreeVmRequest
from hvgui.requests.powershell import (
    comment,
    get_vm,
    in_hyper_v_manager,
    is_2012,
    is_2016,
    on_vm,
    steps,
)
from hvgui.requests.problems import Problem, warning
from hvgui.requests.request import vm_name


class InstallIntegrationServices(FreeVmRequest, frozen=True, tag="install-integration-services"):
    """Install the integration services in a guest. They become active when the guest is restarted."""

    title_text = "Install integration services in {vm}"

    leaves_files: ClassVar[bool] = True

    def problems_of(self, cluster: Cluster, vm: VirtualMachine) -> tuple[Problem, ...]:
        return (
            self._why_not(vm)
            or warning("restart", f"The integration services are used after the next restart of {vm.name}."),
        )

    @staticmethod
    def _why_not(vm: VirtualMachine) -> Problem | None:
        if vm.guest.integration_components:
            return Problem("installed", f"Integration services are already installed in {vm.name}.")
        if vm.guest.components_at_restart:
            text = f"Integration services are installed in {vm.name}, but not active yet."
            return Problem("installed", text, "Restart the virtual machine.")
        if system_of(vm.guest).components == "none":
            text = f"There are no integration services for {vm.guest.system}, the guest operating system of {vm.name}."
            return Problem("no-drivers", text, "The virtual machine keeps using emulated devices.")
        if vm.state is not VmState.RUNNING:
            return Problem(
                "wrong-state",
                f"Can't install integration services because {vm.name} is {label(vm.state)}.",
                "Start the virtual machine first.",
            )
        return None

    def powershell(self, cluster: Cluster) -> str:
        """See Request.powershell. From 2016 on the host has no set-up disk: Windows Update brings the services."""
        name = vm_name(cluster, self.vm)
        if is_2016(cluster):
            return comment(f"Install Windows updates in {name}. They bring its integration services.")
        by_hand = "Connect to it, select Action > Insert Integration Services Setup Disk, and run the setup in it."
        disc = "Get-VMDvdDrive | Set-VMDvdDrive -Path 'C:\\Windows\\System32\\vmguest.iso'"
        insert = on_vm(cluster, self.vm, disc, by_hand)
        return steps(insert, comment(f"Run the setup on that disc in {name}.")) if is_2012(cluster) else insert


class SetIntegrationServices(FreeVmRequest, frozen=True, tag="set-integration-services"):
    """Turn off the integration services that are given, and turn on all others."""

    title_text = "Change the integration services of {vm}"

    off: tuple[IntegrationService, ...] = ()
    """Those that are turned off."""

    leaves_files: ClassVar[bool] = True

    def problems_of(self, cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
        del cluster
        if len(set(self.off)) < len(self.off):
            yield Problem("twice", "A service is listed twice.", "List each service once.")
        if IntegrationService.SHUTDOWN in self.off and IntegrationService.SHUTDOWN not in vm.services_off:
            text = f"Without this service, {vm.name} can only be saved or turned off."
            yield warning("shutdown-service-off", text)

    def powershell(self, cluster: Cluster) -> str:
        """See Request.powershell. Services that the lab doesn't change stay as they are."""
        if not is_2012(cluster):
            names = ", ".join(one.value for one in self.off) or "none"
            step = f"In its settings under Integration Services, select all services except: {names}."
            return in_hyper_v_manager(cluster, self.vm, step)
        machine = cluster.vms.get(self.vm)
        on = [one for one in (IntegrationService if machine is None else machine.services_off) if one not in self.off]
        changes = [*(("Enable", one) for one in on), *(("Disable", one) for one in self.off)]
        return steps(
            f"$vm = {get_vm(cluster, self.vm)}",
            *(f"{get_service(one)} | {verb}-VMIntegrationService  {comment(one.value)}" for verb, one in changes),
        )


def get_service(service: IntegrationService) -> str:
    """Return the command that gets an integration service of the VM in `$vm`, in any language of Windows."""
    return f"$vm | Get-VMIntegrationService | Where-Object {{ $_.Id -like '*{service.guid}' }}"
