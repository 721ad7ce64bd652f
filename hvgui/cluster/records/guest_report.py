"""What a real VM reports about its guest: addresses, heartbeat, silent services, uptime and VLANs.

Most of these values are only shown and searched, and an odd one never fails an import.
"""

import contextlib
import enum
from collections.abc import Iterable
from ipaddress import ip_address

import msgspec

from hvgui.cluster.records.vm_settings import IntegrationService, StartDevice

_MAX_ADDRESSES = 64


class GuestHeartbeat(enum.Enum):
    """Whether a running guest answers its host."""

    OK = "ok"
    APPLICATION_CRITICAL = "application critical"
    ERROR = "error"
    NO_CONTACT = "no contact"
    """The guest has never answered, or doesn't have the service."""
    LOST = "lost"
    DISABLED = "disabled"


class RoleReport(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """What was read of the role of a real VM, besides its settings."""

    is_unlisted: bool = False
    """Whether the role is offline or failed, and its owner answers but doesn't list the VM.

    Stopping a role takes the VM's configuration offline too. Its files are intact, but nothing of it can be read.
    """
    is_shared: bool = False
    """Whether the role holds further VMs."""
    other_resources: int = 0
    """How many resources it holds that belong to no VM, such as cluster disks."""


class GuestReport(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """The addresses, heartbeat, uptime and VLANs of a real VM. None stands for a value that wasn't read."""

    addresses: tuple[str, ...] | None = None
    """Empty: the guest has reported none."""
    heartbeat: GuestHeartbeat | None = None
    """After another boot, it only tells whether the guest has that service: see `VirtualMachine.heartbeat`."""
    uptime_seconds: int | None = None
    """The uptime at the moment when the inventory was read."""
    started_ns: int | None = None
    """When the VM started, by the last poll. This is a time on the followed cluster's clock, not on that of a lab."""
    are_checkpoints_read: bool = False
    are_vlans_read: bool = False
    trunk_vlans: tuple[tuple[int, int], ...] = ()
    """The trunk VLANs of all its adapters, as ranges from the first to the last ID. `private_vlans` has this form."""
    private_vlans: tuple[tuple[int, int], ...] = ()
    silent_services: tuple[IntegrationService, ...] = ()
    """The integration services that were turned on, but got no answer from the guest."""
    peak_demand_bytes: int | None = None
    """The highest single reading of the guest's memory demand. None: there is none besides the VM's load."""
    listed_demand_bytes: int | None = None
    """The peak of the demand that a table gave the VM, once the lab has replaced that. 0: it isn't from the table."""
    demand_bound_bytes: int | None = None
    """The most that the guest can have demanded, if its history only gives an upper bound for its peak."""
    role: RoleReport = RoleReport()
    has_tpm: bool = False
    """Whether a virtual TPM was read, even if its guardians weren't."""
    is_boot_order_read: bool = False
    unlisted_boot_devices: tuple[StartDevice, ...] = ()
    """The kinds of devices that a VM of generation 2 had, but without an entry in its boot order."""


NOTHING_REPORTED = GuestReport()


def guest_addresses(texts: Iterable[str]) -> tuple[str, ...]:
    """Return the IP addresses among a guest's texts, IPv4 first, without the link-local one of every IPv6 adapter."""
    by_version: dict[int, dict[str, None]] = {4: {}, 6: {}}
    for text in texts:
        with contextlib.suppress(ValueError):
            address = ip_address(text.strip().partition("%")[0])
            if address.version == 4 or not address.is_link_local:
                by_version[address.version][str(address)] = None
    return (*by_version[4], *by_version[6])[:_MAX_ADDRESSES]
