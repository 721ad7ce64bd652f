"""The identity of a guest: the computer name and security identifier (SID) from its installation.

A copy of a VM has the same name and SID as its original until its guest is generalized (sysprep) and runs setup again.
Two guests with the same identity conflict if they run in the same network.
"""

from __future__ import annotations

import hashlib
import re

from hvgui.cluster.ids import VmId
from hvgui.cluster.machines import VirtualMachine

LONGEST_COMPUTER_NAME = 15
"""The maximum length of a NetBIOS name."""
_COMPUTER_NAME = re.compile(r"[A-Za-z0-9](?:[A-Za-z0-9-]{0,13}[A-Za-z0-9])?")


def is_computer_name(text: str) -> bool:
    """Return whether Windows accepts a computer name: up to 15 letters, digits and hyphens, without a hyphen at either
    end."""
    return _COMPUTER_NAME.fullmatch(text) is not None


def identity_of(vm: VirtualMachine) -> str:
    """Return the ID of the installation that a guest comes from. Copies that weren't generalized share it."""
    return (vm.guest.identity or vm.guid).lower()


def computer_name_of(vm: VirtualMachine) -> str:
    """Return the guest's name in its network."""
    return vm.guest.computer_name or vm.name[:LONGEST_COMPUTER_NAME].upper()


def has_sid(vm: VirtualMachine) -> bool:
    """Return whether the guest is Windows, because no other system has a SID."""
    return vm.guest.system.casefold().startswith("windows")


def sid_of(vm: VirtualMachine) -> str:
    """Return the guest's machine SID. It's always the same for the same installation."""
    drawn = hashlib.sha256(identity_of(vm).encode("utf-8")).digest()
    parts = (int.from_bytes(drawn[start : start + 4], "big") for start in (0, 4, 8))
    return "S-1-5-21-" + "-".join(str(part) for part in parts)


class Copies:
    """Finds the VMs whose guests come from the same installation. It's built from the records and never saved."""

    __slots__ = ("_vms",)

    def __init__(self) -> None:
        self._vms: dict[str, dict[VmId, None]] = {}

    def fork(self) -> Copies:
        """Return an independent copy."""
        copy = Copies()
        copy._vms = {identity: vms.copy() for identity, vms in self._vms.items()}
        return copy

    def count(self, before: VirtualMachine | None, after: VirtualMachine | None) -> None:
        """Take a changed VM into account. None: there was no such VM before, or there is none after."""
        if before is not None and before.guest.identity:
            self._vms[identity_of(before)].pop(before.id, None)
        if after is not None and after.guest.identity:
            self._vms.setdefault(identity_of(after), {})[after.id] = None

    def of(self, identity: str) -> tuple[VmId, ...]:
        """Return the VMs of one installation, by ID."""
        return tuple(sorted(self._vms.get(identity.lower(), ())))
