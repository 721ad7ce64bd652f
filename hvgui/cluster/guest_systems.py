"""Guest operating systems: which have integration services, which can get them, and how the others work.

With integration components, a guest talks to its host over VMBus. Without them, every device is emulated, which costs
host processor time for each operation and limits the throughput. The costs are our own estimates, in the range that
measurements from that time report. The emulated (legacy) network adapter is the DEC 21140, 100 Mbit/s.
"""

from __future__ import annotations

import msgspec

from hvgui.cluster.load import Load
from hvgui.cluster.machines import Guest

EXTRA_SECONDS_AN_OPERATION = 70e-6
"""The extra host processor time for an emulated disk operation, compared with one over VMBus."""
EXTRA_SECONDS_A_BYTE = 25e-9
"""The same for each byte through an emulated network adapter: about a third of a core at 100 Mbit/s."""
MOST_EMULATED_IOPS = 1_500.0
MOST_EMULATED_NETWORK_BYTES_PER_SECOND = 12_500_000.0


class GuestSystem(msgspec.Struct, frozen=True):
    """A guest operating system, or a family of them."""

    name: str
    """The prefix of a guest's `system` that identifies it."""
    components: str
    """Where the drivers come from: `built in`, `to install`, or `none`."""
    is_desktop: bool = False


GUEST_SYSTEMS: tuple[GuestSystem, ...] = (
    GuestSystem("Windows Server 2008 R2", "built in"),
    GuestSystem("Windows Server 2008", "to install"),
    GuestSystem("Windows Server 2003", "to install"),
    GuestSystem("Windows Server 20", "built in"),
    GuestSystem("Windows 2000", "to install"),
    GuestSystem("Windows NT", "none"),
    GuestSystem("Windows 7", "built in", is_desktop=True),
    GuestSystem("Windows Vista", "to install", is_desktop=True),
    GuestSystem("Windows XP", "to install", is_desktop=True),
    GuestSystem("Windows 8", "built in", is_desktop=True),
    GuestSystem("Windows 1", "built in", is_desktop=True),
    GuestSystem("Linux", "to install"),
    GuestSystem("FreeBSD", "none"),
    GuestSystem("Solaris", "none"),
    GuestSystem("NetWare", "none"),
)
"""A guest gets the first entry whose name is a prefix of its system. Linux is recognized anywhere in the text."""
_UNKNOWN = GuestSystem("", "none")
_WITHOUT_UEFI = (
    *(f"Windows Server {release}" for release in ("2003", "2008")),
    *(f"Windows {name}" for name in ("2000", "NT", "XP", "Vista", "7")),
)
_LINUX = next(system for system in GUEST_SYSTEMS if system.name == "Linux")
_DISTRIBUTIONS = ("linux", "debian", "ubuntu", "suse", "red hat", "centos", "fedora", "rocky", "alma")


def system_of(guest: Guest) -> GuestSystem:
    """Return what is known about a guest's operating system. An unknown one is assumed to have no integration
    services."""
    text = guest.system.lower()
    if any(word in text for word in _DISTRIBUTIONS):
        return _LINUX
    return next((system for system in GUEST_SYSTEMS if text.startswith(system.name.lower())), _UNKNOWN)


def is_linux(guest: Guest) -> bool:
    """Return whether a guest runs Linux."""
    return system_of(guest) is _LINUX


def starts_with_uefi(guest: Guest) -> bool:
    """Return whether a guest starts in a VM of generation 2: Windows 8, Windows Server 2012 and later do, and Linux."""
    return not guest.system.startswith(_WITHOUT_UEFI)


def emulation_processors(guest: Guest, load: Load) -> float:
    """Return how many processors of the node emulating the guest's devices takes at its usual load."""
    if guest.integration_components:
        return 0.0
    iops = min(load.disk_iops.usual, MOST_EMULATED_IOPS)
    network = min(load.network_bytes_per_second.usual, MOST_EMULATED_NETWORK_BYTES_PER_SECOND)
    return iops * EXTRA_SECONDS_AN_OPERATION + network * EXTRA_SECONDS_A_BYTE


TAKEN_AWAY = (
    "shutdown",
    "dynamic memory",
    "adding disks while running",
    "Disk Management in the guest",
    "heartbeat",
)
"""A description of what a guest without integration components can't do."""
