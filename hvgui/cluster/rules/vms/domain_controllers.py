"""Which VMs may be domain controllers. An inventory seldom says so, but their names often do."""

import re
from functools import lru_cache

from hvgui.cluster.records.vms import VirtualMachine

_NUMBERED = re.compile(r"(.*?[^\W\d_])[-_ .]?\d{1,3}")
_CONTROLLER = re.compile(r"(?:^|[^a-z])(?:ad|adds|addc|[pb]?dc)$")
_CACHED_NAMES = 16_384
"""Each trial of a job looks at the names of all VMs again. This is twice as many as the largest cluster has."""


def name_stem(vm: VirtualMachine) -> str:
    """Return a VM's name without its number. Empty: it has none."""
    return _stem_of(vm.name)


@lru_cache(maxsize=_CACHED_NAMES)
def _stem_of(name: str) -> str:
    numbered = _NUMBERED.fullmatch(name.partition(".")[0].casefold())
    if numbered is None:
        return ""
    return numbered[1]


def controller_stem(vm: VirtualMachine) -> str:
    """Return what the names of one domain's controllers have in common. Its first one often has no number."""
    return _controller_stem_of(vm.name)


def _controller_stem_of(name: str) -> str:
    return _stem_of(name) or name.partition(".")[0].casefold()


def may_be_controller(vm: VirtualMachine) -> bool:
    """Return whether a VM is a domain controller, or is named like one. A name never counts against a fact."""
    if vm.guest.is_domain_controller:
        return True
    return not vm.guest.is_no_controller and _is_controller_name(vm.name)


@lru_cache(maxsize=_CACHED_NAMES)
def _is_controller_name(name: str) -> bool:
    return _CONTROLLER.search(_controller_stem_of(name)) is not None


def advice_for_twin(*, may_be_controller: bool) -> str:
    """Return what to do about a Windows guest with the identity of another one. Sysprep can't help a controller."""
    if may_be_controller:
        return "Keep the copy of a domain controller off the original's network."
    return "Generalize it with Sysprep before both run in the same network."
