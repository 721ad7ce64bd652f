"""Integration services page: turns each service on or off."""

from __future__ import annotations

from collections.abc import Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.machines import VirtualMachine
from hvgui.cluster.vm_settings import IntegrationService
from hvgui.gui.kit.fields import tick
from hvgui.gui.kit.wrapped_label import Words
from hvgui.gui.look.translate import tr
from hvgui.gui.processors.labels import integration_rows
from hvgui.gui.vm_settings.chosen_vms import ChosenVms
from hvgui.gui.vm_settings.command_buttons import CommandButtons
from hvgui.gui.vm_settings.page import SettingsPage
from hvgui.gui.vm_settings.setting import Setting
from hvgui.gui.vms.commands import GUEST_COMMANDS
from hvgui.requests.integration import SetIntegrationServices

_SERVICES = {
    IntegrationService.SHUTDOWN: (
        "Operating system shutdown",
        "Without this service, the VM can only be saved or turned off.",
    ),
    IntegrationService.TIME: ("Time synchronization", "Synchronizes the guest's clock with its node."),
    IntegrationService.KEY_EXCHANGE: ("Data Exchange", "Provides the guest's computer name and addresses to the node."),
    IntegrationService.HEARTBEAT: ("Heartbeat", "Reports whether the guest operating system responds."),
    IntegrationService.BACKUP: ("Backup (volume snapshot)", "Lets the guest write its data to disk before a backup."),
}
"""The services as in Hyper-V Manager, with their purpose."""


def integration_line(cluster: Cluster, vm: VirtualMachine) -> str:
    """Describe how many services are turned on."""
    del cluster
    if not vm.guest.integration_components:
        return tr("Not installed in the guest")
    count = len(IntegrationService)
    if not vm.services_off:
        return tr("All {count} turned on", count=count)
    return tr("{on} of {count} turned on", on=count - len(vm.services_off), count=count)


class IntegrationPage(SettingsPage):
    """Changes on this page apply immediately."""

    def __init__(self, subject: ChosenVms) -> None:
        super().__init__(subject, tr("Integration services"), "vm integration services")
        self.services = {one: self._service(one) for one in IntegrationService}
        self.now(*(self.services[one] for one in _SERVICES))
        if subject.is_one:
            self.card(
                tr("Guest"), Words(self._guest, name="guest drivers", role=""), CommandButtons(subject, GUEST_COMMANDS)
            )

    @staticmethod
    def _service(service: IntegrationService) -> Setting[bool]:
        title, note = _SERVICES[service]
        return Setting(
            tick(f"service {service.name.lower()}", tr(title), True),
            tr(title).lower(),
            lambda vm: service not in vm.services_off,
            note=tr(note),
        )

    def _guest(self) -> str:
        return "\n".join(f"{caption}: {words}" for caption, words in integration_rows(self.subject.first))

    def asks(self, vm: VirtualMachine) -> Iterator[SetIntegrationServices]:
        yield SetIntegrationServices(vm.id, tuple(one for one, setting in self.services.items() if not setting.of(vm)))
