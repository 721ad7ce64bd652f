"""The plan of a new lab, as Create lab and `hvgui new` ask for it, and the command line that creates it."""

import enum
import shlex
from collections.abc import Iterator

import msgspec

from hvgui.cluster.records.network import GIGABIT, NetworkRole
from hvgui.cluster.records.storage import FileSystem
from hvgui.cluster.records.storage_pool import USUAL_DRIVE_BYTES, USUAL_DRIVES, Media, Resiliency
from hvgui.cluster.releases.profiles import PROFILES, TEST_LAB
from hvgui.cluster.rules.vms.workloads import WORKLOADS
from hvgui.cluster.values.units import GIB

MAX_NODES = 64
MAX_VMS = 8_000
MAX_VOLUMES = 256
MAX_NETWORKS = 8
MAX_SITES = 8
MAX_DRIVES = 100
STORAGE_KINDS = ("san", "direct")

ROLES = {
    "cluster and client": NetworkRole.CLUSTER_AND_CLIENT,
    "cluster only": NetworkRole.CLUSTER_ONLY,
    "none": NetworkRole.NONE,
}
_ROLE_NAMES = {role: name for name, role in ROLES.items()}

_VALUES = {
    "--name": "cluster",
    "--platform": "profile",
    "--domain": "domain",
    "--nodes": "nodes",
    "--node-prefix": "node_prefix",
    "--processor": "processor",
    "--sockets": "sockets",
    "--memory": "memory_bytes",
    "--volumes": "volumes",
    "--volume-size": "volume_bytes",
    "--file-system": "file_system",
    "--sites": "sites",
    "--seed": "seed",
}
"""Options that take a value, and the plan's field that each sets. Sizes, rates and durations are in plain units."""
SAN_OPTIONS = {
    "--san": "san",
    "--san-speed": "san_bytes_per_second",
    "--san-iops": "san_iops",
    "--san-latency": "san_latency_seconds",
}
POOL_OPTIONS = {
    "--drives": "drives",
    "--drive-size": "drive_bytes",
    "--drive-type": "drive_media",
    "--cache-drives": "cache_drives",
    "--cache-size": "cache_bytes",
    "--resiliency": "resiliency",
}
"""The options that only apply to a pool, and the plan's field that each sets."""
_SWITCHED_OFF = {
    "--no-domain-controller": "domain_controller",
    "--no-hardware-virtualisation": "hardware_virtualisation",
    "--no-csv": "shared_volumes",
    "--no-witness": "witness",
    "--no-video": "video",
}


class NetworkPlan(msgspec.Struct, frozen=True):
    """A network with one switch. Every node is connected to it at the same speed."""

    name: str
    bytes_per_second: float = GIGABIT
    role: NetworkRole = NetworkRole.CLUSTER_ONLY


class VmGroup(msgspec.Struct, frozen=True):
    """A number of VMs of one kind of `workloads`."""

    kind: str
    count: int


class PlanPart(enum.Enum):
    """The part of a plan that a problem is about."""

    CLUSTER = "cluster"
    DOMAIN = "domain"
    NODES = "nodes"
    NETWORKS = "networks"
    STORAGE = "storage"
    MACHINES = "virtual machines"


class PlanProblem(msgspec.Struct, frozen=True):
    """Why a plan can't be carried out, and where to fix it."""

    part: PlanPart
    sentence: str
    field: str = ""
    """The field of `LabPlan` to change. `networks.0` is the first network."""


class LabPlan(msgspec.Struct, frozen=True):
    """A planned lab. The defaults are those of the two-node test lab."""

    cluster: str = "LAB-CLUSTER"
    profile: str = "2008 R2 SP1"
    domain: str = "lab.example"
    domain_controller: bool = True
    """Whether the lab includes a domain controller. It is a separate computer, unless `controller_is_vm`."""
    nodes: int = 2
    node_prefix: str = "NODE"
    processor: str = "xeon-e5540"
    """A key of `processors`."""
    sockets: int = 1
    memory_bytes: int = 8 * GIB
    hardware_virtualisation: bool = True
    networks: tuple[NetworkPlan, ...] = (
        NetworkPlan("Client", role=NetworkRole.CLUSTER_AND_CLIENT),
        NetworkPlan("Cluster"),
    )
    san: str = "iSCSI SAN"
    san_bytes_per_second: float = 110e6
    san_iops: float = 2_000.0
    san_latency_seconds: float = 0.003
    shared_volumes: bool = True
    """Cluster Shared Volumes; without them every VM has a LUN of its own."""
    volumes: int = 1
    volume_bytes: int = 500 * GIB
    """Size of each volume. 0: as large as its disks need."""
    witness: bool = True
    machines: tuple[VmGroup, ...] = (VmGroup("file server", 1),)
    video: bool = True
    """Whether a client streams a video from the first file server."""
    seed: int = 1
    controller_is_vm: bool = False
    """The domain controller is a VM on the first node's own disk. It isn't clustered: the cluster needs it to start."""

    sites: int = 1
    """Number of sites that the nodes are divided into, in order. 1: no site is named."""
    storage_per_site: bool = False
    """Each site has a storage system, which fails with it. Otherwise one is mirrored between them."""
    storage: str = "san"
    """`san`, or `direct` for Storage Spaces Direct. The fields below then replace those of the SAN."""
    drives: int = USUAL_DRIVES
    """Capacity drives per node."""
    drive_bytes: int = USUAL_DRIVE_BYTES
    drive_media: Media = Media.SSD
    cache_drives: int = 0
    """NVMe drives per node that cache for the others."""
    cache_bytes: int = 1_600_000_000_000
    resiliency: Resiliency | None = None
    """None: a three-way mirror, or a two-way mirror on two nodes."""
    file_system: FileSystem | None = None
    """The file system of the volumes. None: ReFS in a pool, and NTFS on a SAN."""
    odx: bool = False
    """Whether the SAN writes zeros and copies files itself."""

    @property
    def is_direct(self) -> bool:
        """Return whether the volumes are on the nodes' own drives."""
        return self.storage == "direct"

    def site_of(self, node: int) -> int:
        """Return the number of the site that a node is in."""
        return node * self.sites // max(1, self.nodes)

    @property
    def site_names(self) -> tuple[str, ...]:
        """Return the names of the sites, or none if there is only one."""
        if self.sites > 1:
            return tuple(f"Site{row + 1}" for row in range(self.sites))
        return ()

    @property
    def storage_systems(self) -> int:
        """Return the number of storage systems."""
        return self.sites if self.storage_per_site else 1

    def volume_of(self, vm: int, node: int) -> int:
        """Return the volume for the VM with that number. The volumes in its node's site are used round-robin."""
        first = self.site_of(node) if self.storage_per_site else 0
        candidates = range(first, max(1, self.volumes), self.storage_systems)
        return candidates[vm % len(candidates)] if candidates else 0

    @property
    def has_controller_vm(self) -> bool:
        """Whether one of the VMs is the domain's controller."""
        return self.domain_controller and self.controller_is_vm

    @property
    def platform(self) -> str:
        """Return the display name of the platform."""
        known = PROFILES.get(self.profile)
        return self.profile if known is None else known.title


ARTICLE = LabPlan(profile=TEST_LAB)
"""Two nodes, a domain controller, an iSCSI SAN, a gigabit switch, and a file server that streams a video."""

LARGER = LabPlan(
    cluster="CLUSTER1",
    profile="2025",
    domain="corp.example",
    domain_controller=False,
    nodes=4,
    processor="xeon-gold-6326",
    sockets=2,
    memory_bytes=256 * GIB,
    networks=(
        NetworkPlan("Client", 10 * GIGABIT, NetworkRole.CLUSTER_AND_CLIENT),
        NetworkPlan("Live Migration", 10 * GIGABIT),
        NetworkPlan("Cluster", 10 * GIGABIT),
    ),
    san="SAN1",
    san_bytes_per_second=2e9,
    san_iops=50_000.0,
    san_latency_seconds=0.0005,
    volumes=4,
    volume_bytes=0,
    machines=(),
)
"""The starting plan for a cluster of any size, before VMs are chosen."""

HYPERCONVERGED = msgspec.structs.replace(
    LARGER,
    storage="direct",
    networks=(LARGER.networks[0], NetworkPlan("Storage 1", 25 * GIGABIT), NetworkPlan("Storage 2", 25 * GIGABIT)),
)
"""The starting plan for a cluster with Storage Spaces Direct, and the two fast storage networks that it should have."""

DIRECT = msgspec.structs.replace(HYPERCONVERGED, domain_controller=True)
"""What `hvgui new --storage direct` starts with. As in the test lab, an option leaves out the domain controller."""


def typical_vm_mix(vms: int) -> tuple[VmGroup, ...]:
    """Return this many VMs in a typical mix: each kind as often as its `frequency` says."""
    by_frequency = sorted(WORKLOADS.values(), key=lambda kind: -kind.frequency)
    total_frequency = sum(kind.frequency for kind in by_frequency)
    counts = {kind.name: vms * kind.frequency // total_frequency for kind in by_frequency}
    remainder = vms - sum(counts.values())
    for kind in by_frequency[:remainder]:
        counts[kind.name] += 1
    return tuple(VmGroup(kind.name, counts[kind.name]) for kind in WORKLOADS.values() if counts[kind.name])


def new_lab_command(plan: LabPlan, file: str = "lab.hvlab") -> str:
    """Return the command `hvgui new lab.hvlab --nodes 4 ...` for a plan, leaving out default values."""
    return shlex.join(("hvgui", "new", file, *_options(plan)))


def _options(plan: LabPlan) -> Iterator[str]:
    defaults = DIRECT if plan.is_direct else ARTICLE
    if plan.is_direct:
        yield from ("--storage", plan.storage)
    for option, field in (_VALUES | (POOL_OPTIONS if plan.is_direct else SAN_OPTIONS)).items():
        value = getattr(plan, field)
        if value != getattr(defaults, field):
            yield from (option, _format_value(field, value))
    for option, field in _SWITCHED_OFF.items():
        if not getattr(plan, field):
            yield option
    if plan.controller_is_vm:
        yield "--domain-controller-vm"
    if plan.odx:
        yield "--odx"
    if plan.storage_systems > 1:
        yield "--storage-per-site"
    if plan.networks != defaults.networks:
        yield "--network"
        yield from (_format_network(network) for network in plan.networks)
    if plan.machines != defaults.machines:
        yield "--vm"
        yield from (f"{group.kind}={group.count}" for group in plan.machines or (VmGroup("file server", 0),))


def _format_value(field: str, value: object) -> str:
    """Format a value with a readable unit if that is exact, and otherwise in plain units."""
    if isinstance(value, enum.Enum):
        return str(value.value)
    if field in POOL_OPTIONS.values() and isinstance(value, int) and value and value % 10**9 == 0:
        return f"{value // 10**9}GB"
    if field.endswith("_bytes") and isinstance(value, int) and value and value % GIB == 0:
        return f"{value // GIB}GiB"
    if field.endswith("_per_second") and isinstance(value, float) and value % 1e6 == 0.0:
        return f"{value / 1e6:.0f}MB/s"
    return repr(value) if isinstance(value, float) else str(value)


def _format_speed(bytes_per_second: float) -> str:
    megabits = bytes_per_second / 125_000.0
    if megabits != round(megabits):
        return repr(bytes_per_second)
    if megabits % 1000 == 0:
        return f"{megabits / 1000:.0f}Gbit/s"
    return f"{megabits:.0f}Mbit/s"


def _format_network(network: NetworkPlan) -> str:
    return f"{network.name}={_format_speed(network.bytes_per_second)}:{_ROLE_NAMES[network.role]}"
