"""Guards the VM in which hvgui itself runs, for every step.

What would end hvgui's own script halfway is refused. What only cuts the administrator off gets a warning.
"""

import contextlib
import sys
from collections.abc import Collection, Iterator, Sequence
from functools import cache

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.network.switches import cuts_off_clients, switch_name
from hvgui.cluster.values.ids import VmId
from hvgui.exchange.recording.step_records import INTERRUPTING_KINDS, REVERTING_KINDS, RealStepKind
from hvgui.real_cluster.steps.kinds.catalogue import kind_for
from hvgui.requests.core.problems import Problem
from hvgui.requests.core.request import Request
from hvgui.requests.network.adapters import SetAdapter

_GUEST_KEY = r"SOFTWARE\Microsoft\Virtual Machine\Guest\Parameters"
"""Hyper-V fills this key in a Windows guest whose data exchange service is on."""


@cache
def read_own_vm_id() -> str:
    """Return Hyper-V's ID of the VM in which hvgui runs, in lower case. Empty: Windows doesn't tell of one."""
    guid = ""
    if sys.platform == "win32":
        import winreg  # noqa: PLC0415  only Windows has it

        with contextlib.suppress(OSError), winreg.OpenKey(winreg.HKEY_LOCAL_MACHINE, _GUEST_KEY) as key:
            guid, _ = winreg.QueryValueEx(key, "VirtualMachineId")
    return str(guid).strip("{} ").lower()


def own_vm_problems(requests: Sequence[Request], cluster: Cluster) -> Iterator[Problem]:
    """Yield why hvgui couldn't finish these steps, which are sent one after the other."""
    for number, request in enumerate(requests, start=1):
        vm = _find_own_vm_cut_off_by(request, cluster)
        if vm is None:
            continue
        if kind_for(request).recorded_as in REVERTING_KINDS:
            consequence = "it would be turned off before it has applied the checkpoint"
        elif isinstance(request, SetAdapter) and _changes_switch_and_vlan(request, vm, cluster):
            consequence = "it could lose its connection between the change of the switch and that of the VLAN"
        elif number < len(requests):
            consequence = f"it couldn't send the steps after this one: {request.title(cluster)}"
        else:
            continue
        yield Problem("own-vm", f"hvgui runs in {vm.name}, so {consequence}.", "Do this from another computer.")


def warn_of_own_vm(requests: Sequence[Request], saved_vms: Collection[VmId], cluster: Cluster) -> Iterator[str]:
    """Yield how steps cut the administrator off. `saved_vms` are those that a drain saves in order to move them."""
    for request in requests:
        vm = _find_own_vm_cut_off_by(request, cluster)
        if vm is None:
            continue
        if isinstance(request, SetAdapter):
            consequence = "you may lose your session, and hvgui may no longer reach the host to take this back"
        elif kind_for(request).recorded_as is RealStepKind.RESET:
            consequence = "this ends hvgui and your session"
        else:
            consequence = "this stops hvgui and your session, and only another computer can bring the VM back"
        yield f"hvgui runs in {vm.name}, so {consequence}."
    for vm in filter(_is_own, (cluster.vms[saved] for saved in saved_vms if saved in cluster.vms)):
        yield f"hvgui runs in {vm.name}, so hvgui and your session are paused while that VM is saved and moved."


def _is_own(vm: VirtualMachine) -> bool:
    return bool(vm.guid) and vm.guid.lower() == read_own_vm_id()


def _find_own_vm_cut_off_by(request: Request, cluster: Cluster) -> VirtualMachine | None:
    kind = kind_for(request)
    vm = kind.vm_of(request, cluster)
    if vm is None or not _is_own(vm):
        return None
    if not isinstance(request, SetAdapter):
        return vm if kind.recorded_as in INTERRUPTING_KINDS else None
    adapters = vm.adapters[request.adapter :][:1]
    return vm if any(cuts_off_clients(cluster, vm, old, request.made(cluster, old)) for old in adapters) else None


def _changes_switch_and_vlan(request: SetAdapter, vm: VirtualMachine, cluster: Cluster) -> bool:
    """Such a change takes several commands, of which the first disconnects the adapter."""
    old = vm.adapters[request.adapter]
    return request.switch not in (None, switch_name(cluster, old)) and request.vlan is not None
