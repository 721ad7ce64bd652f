"""Parts of a VM's settings: network adapters, guest, processor claims, DVD drive, integration services and automatic
actions."""

from __future__ import annotations

import enum

import msgspec

from hvgui.cluster.ids import NetworkId, NodeId


class NetworkAdapter(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """A VM's network adapter. `network` is the cluster network that its virtual switch is connected to. None: none."""

    name: str
    mac: str
    network: NetworkId | None
    legacy: bool = False
    switch: str | None = ""
    """The name of its virtual switch. Empty: the switch named after its network. None: disconnected."""
    vlan: int = 0
    """The VLAN that it is in; 0: untagged."""
    protected: bool = True
    """Protected network: from 2012 R2 on, the cluster moves the VM away from a node on which its network is down."""
    static_mac: bool = False
    """False: the address is dynamic, and the VM gets a new one when it next starts on another node."""


class Guest(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """The guest operating system, and whether its integration components are installed."""

    system: str = "Windows Server 2008 R2"
    integration_components: bool = True
    components_at_restart: bool = False
    """The integration components have been installed and work from the guest's next start on."""
    identity: str = ""
    """The id of the VM whose installation this is a copy of; empty: its own. See `guest_identity`."""
    computer_name: str = ""
    """The guest's computer name. Empty: the same as the VM's name."""
    is_domain_controller: bool = False


class Scheduling(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """The VM's share of its node's processors: weight, reserve and limit, as in Hyper-V Manager."""

    weight: int = 100
    """Relative weight (1..10,000), which decides the shares when demand exceeds capacity."""
    reserve_percent: int = 0
    """The guaranteed share of its virtual processors (0..100)."""
    limit_percent: int = 100
    """The maximum share of its virtual processors (1..100)."""


class DvdImage(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """An ISO file in a VM's DVD drive."""

    path: str
    node: NodeId | None = None
    """The node on whose own disk the file is; None: every node can access it."""

    @property
    def file_name(self) -> str:
        """Return the file name without folders."""
        return self.path.rpartition("\\")[2]


class StartDevice(enum.Enum):
    """The devices that a VM can start from."""

    DVD = "DVD drive"
    HARD_DISK = "hard disk"
    NETWORK = "network adapter"
    FLOPPY = "floppy disk"


def start_order_of(generation: int, order: tuple[StartDevice, ...]) -> tuple[StartDevice, ...]:
    """Return the start order of a VM. Without one of its own, it's the default."""
    if order:
        return order
    if generation == 2:
        return StartDevice.HARD_DISK, StartDevice.DVD, StartDevice.NETWORK
    return StartDevice.DVD, StartDevice.HARD_DISK, StartDevice.NETWORK, StartDevice.FLOPPY


class IntegrationService(enum.Enum):
    """The integration services, with their names in PowerShell."""

    SHUTDOWN = "Shutdown"
    TIME = "Time Synchronization"
    KEY_EXCHANGE = "Key-Value Pair Exchange"
    HEARTBEAT = "Heartbeat"
    BACKUP = "VSS"

    @property
    def guid(self) -> str:
        """Return the end of the service's `Id`. Unlike its name, it is the same in every language of Windows."""
        return _SERVICE_GUIDS[self]


_SERVICE_GUIDS = {
    IntegrationService.SHUTDOWN: "9F8233AC-BE49-4C79-8EE3-E7E1985B2077",
    IntegrationService.TIME: "2497F4DE-E9FA-4204-80E4-4B75C46419C0",
    IntegrationService.KEY_EXCHANGE: "2A34B1C2-FD73-4043-8A5B-DD2159BC743F",
    IntegrationService.HEARTBEAT: "84EAAE65-2F2E-45F5-9BB5-0E857DC8EB47",
    IntegrationService.BACKUP: "5CED1297-4598-4915-A5FC-AD21BB4D02A4",
}


class StartAction(enum.Enum):
    """What happens to a VM when its node starts."""

    NOTHING = "nothing"
    IF_RUNNING = "start if running"
    ALWAYS = "start"


class StopAction(enum.Enum):
    """What happens to a running VM when its node shuts down."""

    SAVE = "save"
    TURN_OFF = "turn off"
    SHUT_DOWN = "shut down"


class MoveType(enum.Enum):
    """How the cluster moves a VM by itself, as in a drain (`DefaultMoveType`)."""

    LIVE = "live"
    """By live migration, unless its priority is below the cluster's threshold."""
    QUICK = "quick"


class AutomaticActions(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """What a node does with its own VMs. For clustered VMs the cluster decides instead, and the stop action only
    says whether they have a memory file."""

    start: StartAction = StartAction.IF_RUNNING
    delay_seconds: float = 0.0
    """How long the node waits after its own start before it starts the VM."""
    stop: StopAction = StopAction.SAVE


AS_INSTALLED = Guest()
NO_CLAIMS = Scheduling()
AS_USUAL = AutomaticActions()
"""Defaults that VMs and their snapshots share. A file only omits them if they are the identical object."""


class CheckpointType(enum.Enum):
    """What a checkpoint of a running VM contains (`Set-VM -CheckpointType`)."""

    DISABLED = "disabled"
    PRODUCTION = "production"
    """Only the disks, which the guest has prepared. Falls back to a standard checkpoint if the guest can't do that."""
    PRODUCTION_ONLY = "production only"
    STANDARD = "standard"
    """Disks and memory, so that the VM continues where it was."""

    @property
    def is_production(self) -> bool:
        """Return whether the guest prepares its disks, so that no memory is needed."""
        return self in (CheckpointType.PRODUCTION, CheckpointType.PRODUCTION_ONLY)
