"""Which VMs may be domain controllers. An inventory seldom says so, but their names often do."""

from __future__ import annotations

import re

from hvgui.cluster.records.vms import VirtualMachine

_NUMBERED = re.compile(r"(.*?[^\W\d_])[-_ .]?\d{1,3}")
_CONTROLLER = re.compile(r"(?:^|[^a-z])(?:ad|adds|addc|[pb]?dc)$")


def name_stem(vm: VirtualMachine) -> str:
    """Return a VM's name without its number. Empty: it has none."""
    numbered = _NUMBERED.fullmatch(vm.name.partition(".")[0].casefold())
    if numbered is None:
        return ""
    return numbered[1]


def controller_stem(vm: VirtualMachine) -> str:
    """Return what the names of one domain's controllers have in common. Its first one often has no number."""
    return name_stem(vm) or vm.name.partition(".")[0].casefold()


def may_be_controller(vm: VirtualMachine) -> bool:
    """Return whether a VM is a domain controller, or is named like one. A name never counts against a fact."""
    if vm.guest.is_domain_controller:
        return True
    return not vm.guest.is_no_controller and _CONTROLLER.search(controller_stem(vm)) is not None


def advice_for_twin(*, may_be_controller: bool) -> str:
    """Return what to do about a Windows guest with the identity of another one. Sysprep can't help a controller."""
    if may_be_controller:
        return "Keep the copy of a domain controller off the original's network."
    return "Generalize it with Sysprep before both run in the same network."
