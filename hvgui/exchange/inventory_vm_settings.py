"""What an inventory says of a VM's DVD drive, its integration services, and its automatic start and stop."""

from __future__ import annotations

from hvgui.cluster.ids import NodeId
from hvgui.cluster.machines import VirtualMachine
from hvgui.cluster.profiles import Profile
from hvgui.cluster.vm_settings import AS_USUAL, AutomaticActions, DvdImage, IntegrationService, StartAction, StopAction
from hvgui.exchange.enumerations import PAUSES, START_ACTIONS, STOP_ACTIONS
from hvgui.exchange.findings import Findings
from hvgui.exchange.inventory_file import Value
from hvgui.exchange.powershell_json import PsObject
from hvgui.requests.automatic_actions import LONGEST_DELAY_SECONDS, START_IN_POWERSHELL, STOP_IN_POWERSHELL
from hvgui.requests.dvd import LONGEST_PATH
from hvgui.requests.resiliency import LONGEST_PAUSE_SECONDS

_SHARED = ("\\\\", "c:\\clusterstorage\\")
_BY_GUID = {one.guid: one for one in IntegrationService}
_SERVICES: dict[str, IntegrationService | None] = {
    **{one.value.casefold(): one for one in IntegrationService},
    "herunterfahren": IntegrationService.SHUTDOWN,
    "zeitsynchronisierung": IntegrationService.TIME,
    "austausch von schlüsselwertepaaren".casefold(): IntegrationService.KEY_EXCHANGE,
    "takt": IntegrationService.HEARTBEAT,
    "guest service interface": None,
    "gastdienstschnittstelle": None,
}
"""By their English and German names, for inventories without IDs. None: it isn't simulated."""


def automatic_of(vm: PsObject, *, clustered: bool) -> AutomaticActions:
    """Return the VM's automatic actions.

    Clustering turns off a VM's automatic start, so that value is meaningless then.
    """
    if clustered:
        return AS_USUAL
    found = AutomaticActions(
        vm.one_of(START_ACTIONS, "AutomaticStartAction") or StartAction.IF_RUNNING,
        float(vm.count("AutomaticStartDelay", most=int(LONGEST_DELAY_SECONDS)) or 0),
        vm.one_of(STOP_ACTIONS, "AutomaticStopAction") or StopAction.SAVE,
    )
    return AS_USUAL if found == AS_USUAL else found


def storage_pause_of(vm: PsObject, profile: Profile) -> float | None:
    """Return how long a VM stays paused without its storage, or None for the platform's default."""
    pauses = vm.one_of(PAUSES, _ACTION) if vm.has(_ACTION) else None
    if pauses is None or not profile.failures.isolates:
        return None
    minutes = vm.count(_TIMEOUT, most=LONGEST_PAUSE_SECONDS // 60) if pauses else 0
    seconds = None if minutes is None else minutes * 60.0
    return None if seconds == profile.failures.storage_pause_seconds else seconds


def storage_pause_table(vm: VirtualMachine) -> dict[str, Value]:
    """Return a VM's storage pause setting in inventory format. Empty for the platform's default."""
    seconds = vm.storage_pause_seconds
    if seconds is None:
        return {}
    return {_ACTION: 1, _TIMEOUT: round(seconds / 60.0)} if seconds else {_ACTION: 0}


_ACTION, _TIMEOUT = "AutomaticCriticalErrorAction", "AutomaticCriticalErrorActionTimeout"


def dvd_of(vm: PsObject, owner: NodeId) -> DvdImage | None:
    """Return the image in its first DVD drive that has one."""
    paths = (drive.text("Path", longest=LONGEST_PATH) for drive in vm.objects("DvdDrives"))
    path = next((one for one in paths if one.casefold().endswith(".iso")), "")
    if not path:
        return None
    return DvdImage(path, None if path.casefold().startswith(_SHARED) else owner)


def services_off(vm: PsObject, findings: Findings | None = None) -> tuple[IntegrationService, ...]:
    """Return the integration services that are turned off. They are known by their IDs, or else by their names."""
    off = []
    for one in (one for one in vm.objects("IntegrationServices") if one.flag("Enabled") is False):
        guid, name = one.text("Component", "Id").rpartition("\\")[2].upper(), one.text("Name")
        off.append(_BY_GUID.get(guid) if guid else _SERVICES.get(name.casefold()))
        if not guid and name.casefold() not in _SERVICES and findings is not None:
            text = f"The disabled integration service '{name[:60]}' is unknown and was ignored. Collect again."
            findings.assumed(text, vm.text("Name") or vm.where)
    return tuple(dict.fromkeys(filter(None, off)))


def settings_table(vm: VirtualMachine) -> dict[str, Value]:
    """Return a VM's settings in inventory format."""
    return {
        "AutomaticStartAction": START_IN_POWERSHELL[vm.automatic.start],
        "AutomaticStartDelay": round(vm.automatic.delay_seconds),
        "AutomaticStopAction": STOP_IN_POWERSHELL[vm.automatic.stop],
        "DvdDrives": [{"Path": "" if vm.dvd is None else vm.dvd.path}],
        "IntegrationServices": [
            {"Name": one.value, "Enabled": one not in vm.services_off} for one in IntegrationService
        ],
    }
