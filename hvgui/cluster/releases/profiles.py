"""Platforms: the limits, features, terms and behavior of each Windows Server release, as data.

Sources of the limits: Microsoft's "Requirements and Limits for Virtual Machines and Hyper-V in Windows Server 2008 R2"
and its successors for the later releases; `R2 (article)` holds the figures of the article that hvgui began with (16
disks a SCSI controller, 32 logical processors) and the dynamic memory that it anticipated, which came with SP1. Each
time of a migration names its source or is called an estimate, and a scenario may override every one of them. Codes such
as L14 are rows of `resources/measurements/published_hyper_v.csv`, which has the addresses.

A lab keeps the profile that it was created with. A new field therefore goes at the end of its record, and its default
must leave the behavior of stored profiles unchanged. The table below gives each release its own value. The guide quotes
the first sentence of a field's docstring, unless the releases differ in it.
"""

import enum
import re
from functools import lru_cache

import msgspec
from msgspec.structs import replace

from hvgui.cluster.values.units import GIB, MIB, TIB

TEST_LAB = "R2 (article)"
"""The platform of the two-node test lab, as files name it."""
TEST_LAB_TITLE = "2008 R2 (test lab)"

_CHECKPOINTS_SINCE = (2012, True)
_LEVEL_OF_2016 = 9
_LEVEL_OF_2019 = 10
_BUILD_OF_WINDOWS_10_1709 = 16299
_FIRST_BUILD_OF_WINDOWS_11 = 22000
_RELEASE = re.compile(r"(20\d\d)( R2)?")


class Transport(enum.Enum):
    """The performance option of live migration (`VirtualMachineMigrationPerformanceOption`)."""

    TCP_IP = "tcp/ip"
    COMPRESSION = "compression"
    """Pages are compressed: fewer bytes on the network, more work for the processors of the source."""
    SMB = "smb"
    """SMB Direct: the adapters copy the data themselves, and one migration can saturate them."""


class StopRule(enum.Enum):
    """When a live migration stops copying memory and pauses the VM for the switchover."""

    HYPER_V = "hyper-v"
    """After `max_passes`, or when the rest fits the blackout target, or when the passes no longer shrink."""
    THRESHOLD = "threshold"
    """When the rest fits bandwidth x blackout target, however many passes that takes (QEMU's rule); with `max_passes`
    above 0 it is forced to stop after that many passes.
    """


class DrainedDrives(enum.Enum):
    """What a drain does with a node's drives in a Storage Spaces Direct pool (Microsoft, its FAQ on that)."""

    STAY = "stay"
    """The pool keeps using them until the node is shut down, or storage maintenance mode is turned on."""
    ASSUMED_OUT = "assumed out"
    """The sources disagree. hvgui simulates `OUT`, which is worse, and a script has to look at the drives."""
    OUT = "out"
    """The drain puts them into storage maintenance mode, and the resume ends it."""

    @property
    def are_out(self) -> bool:
        """Return whether the lab takes them out of the pool from the drain to the resume."""
        return self is not DrainedDrives.STAY


class PassRule(msgspec.Struct, frozen=True):
    """The thresholds that determine when a live migration stops copying."""

    stop: StopRule = StopRule.HYPER_V
    """Which rule ends the passes: "hyper-v", or "threshold", which goes on even if they don't shrink."""
    max_passes: int = 10
    """10 on 2008 R2 and 5 from 2012 on, as Microsoft describes them. 0: no limit (only with `THRESHOLD`)."""
    blackout_target_seconds: float = 0.3
    """The passes end when the rest can be sent in this time. It is QEMU's default, and an estimate for Hyper-V."""
    not_shrinking_ratio: float = 0.95
    """A pass hasn't shrunk if it's more than this share of the one before. An estimate, and only for HYPER_V."""


class MigrationTimings(msgspec.Struct, frozen=True, cache_hash=True):
    """The fixed durations of a migration, which don't depend on memory and network."""

    setup_seconds: float = 3.0
    """Sending the configuration and creating a skeleton VM on the target. An estimate, near what L1 and L4 show."""
    sync_seconds: float = 0.002
    """Gathering the dirty pages at the end of a pass. Measured on QEMU."""
    stop_seconds: float = 0.003
    """Stopping the guest's processors and the last gathering. Measured on QEMU."""
    device_state_bytes: int = 1 * MIB
    """The state of processors and devices, which is sent last. An estimate."""
    in_flight_bytes: int = 3_300_000
    """What sockets and switches still hold when the guest stops, and send within the blackout. Measured on QEMU."""
    storage_handover_seconds: float = 0.02
    """Handing the open disks to the target. On a Cluster Shared Volume nothing changes owner. An estimate."""
    lun_move_seconds: float = 1.5
    """Moving the ownership of a LUN that is not a Cluster Shared Volume; part of the blackout. An estimate."""
    resume_seconds: float = 0.02
    """Starting the guest's processors on the target. An estimate."""
    arp_seconds: float = 0.01
    """Until the switches have learned the new port from the unsolicited ARP. An estimate."""
    page_overhead_bytes: int = 8
    """The header that is sent with each page. Measured on QEMU."""
    zero_page_bytes: int = 9
    """What a page of zeros takes on the wire. Measured on QEMU."""
    bandwidth_cap_bytes_per_second: float = 0.0
    """The maximum speed of the passes. 0: none. The blackout still runs at line rate."""
    stop_line_bytes_per_second: float = 0.0
    """The speed in the blackout, if it isn't that of the link. 0: it is."""
    quick_flush_seconds: float = 0.4
    """Quick migration: flushing the saved state to the disk. Measured on QEMU."""
    quick_fixed_seconds: float = 0.1
    """Quick migration: the overhead besides writing, flushing, changing the owner and reading. Measured on QEMU."""
    group_move_seconds: float = 2.0
    """Taking a cluster group offline on one node and online on another. An estimate."""
    boot_seconds: float = 45.0
    """From power on to the guest answering. An estimate."""
    shutdown_seconds: float = 20.0
    """From the request until the guest is off. An estimate."""
    setup_apart_seconds: float = 0.0
    """The part of the setup that a source does for one VM at a time.

    When VMs migrate together, each starts copying this much later than the previous one.
    """
    stream_bytes_per_second: float = 0.0
    """The maximum speed of one migration over TCP/IP, however fast the link is. 0: the full link speed."""
    least_zero_share: float = 0.0
    """The minimum share of zero pages in the memory that a guest doesn't write to."""
    idle_compression: float = 1.0
    """By how much compression shrinks pages that the guest doesn't write to."""
    busy_compression: float = 1.0
    """By how much compression shrinks pages that the guest writes to."""
    compression_core_bytes_per_second: float = 300_000_000.0
    """How fast one logical processor of the source compresses memory. An estimate."""
    smb_bytes_per_second: float = 0.0
    """The maximum speed of one migration over SMB. Past migrations can show it. 0: the full link speed."""
    reserve_bytes_per_second: float = 0.0
    """How fast the target reserves the VM's memory, which adds to the setup. 0: at once."""
    smb_multichannel: bool = False
    """Whether a migration over SMB adds the other networks of the same speed to its own."""
    unused_memory_share: float = 1.0
    """How much of the memory that a guest doesn't use is written to a saved state, and read from it."""

    def setup_seconds_of(self, memory_bytes: float) -> float:
        """Return the time until a VM with this much memory begins to be copied."""
        if self.reserve_bytes_per_second <= 0.0:
            return self.setup_seconds
        return self.setup_seconds + memory_bytes / self.reserve_bytes_per_second


class Limits(msgspec.Struct, frozen=True):
    """The maximum values that the platform supports."""

    logical_processors: int
    """The maximum that Hyper-V uses on a host."""
    host_memory_bytes: int
    running_vms_per_node: int
    vcpus_per_node: int
    vcpus_per_vm: int
    memory_per_vm_bytes: int
    nodes: int
    vms: int
    vhd_bytes: int
    vcpus_per_logical_processor: int = 0
    """0: the platform states no ratio."""
    desktop_vcpus_per_logical_processor: int = 0
    """The ratio if every guest on the node is a Windows 7 desktop. 0: there is no separate ratio."""
    scsi_controllers: int = 4
    disks_per_scsi_controller: int = 64
    snapshots_per_vm: int = 50
    adapters_per_vm: int = 12
    """The total of legacy adapters (at most 4) and all others."""
    macs_per_node: int = 256
    vcpus_per_first_generation_vm: int = 0
    """0: the same as for generation 2."""
    memory_per_first_generation_vm_bytes: int = 0
    """0: the same as for generation 2."""
    windows_logical_processors: int = 0
    """The maximum that Windows itself supports, if that is higher.

    Such a host is accepted, and Hyper-V leaves the rest idle. 0: a host can't have more than Hyper-V uses.
    """

    @property
    def most_logical_processors(self) -> int:
        """Return the maximum number of logical processors of a node."""
        return self.windows_logical_processors or self.logical_processors

    def used_logical_processors(self, there: int) -> int:
        """Return how many of a host's logical processors run VMs."""
        if self.windows_logical_processors:
            return min(there, self.logical_processors)
        return there

    def vcpus_of(self, generation: int) -> int:
        """Return the maximum virtual processors of a VM of that generation."""
        if generation == 1 and self.vcpus_per_first_generation_vm:
            return self.vcpus_per_first_generation_vm
        return self.vcpus_per_vm

    def memory_bytes_of(self, generation: int) -> int:
        """Return the maximum memory of a VM of that generation."""
        if generation == 1 and self.memory_per_first_generation_vm_bytes:
            return self.memory_per_first_generation_vm_bytes
        return self.memory_per_vm_bytes


class Features(msgspec.Struct, frozen=True):
    """What the platform supports. If hvgui offers something that isn't supported, it's marked as an extension."""

    dynamic_memory: bool = False
    minimum_memory: bool = False
    """A minimum below the startup memory without WMI, and limits that can be changed while the VM runs."""
    makes_room: bool = False
    """VMs with dynamic memory release memory when another VM starts on a node that is short of it."""
    smart_paging: bool = False
    drain: bool = False
    queues_live_migrations: bool = False
    dynamic_quorum: bool = False
    live_merge: bool = False
    balancing: bool = False
    prefers_faster_networks: bool = False
    """Among networks with the same metric, live migration uses the fastest."""
    auto_balancing: bool = False
    """The cluster itself moves VMs away from nodes that are under pressure; see `records.balancing`."""
    resizes_running_memory: bool = False
    """The startup memory of a running VM without dynamic memory can be changed."""
    production_checkpoints: bool = False
    group_sets: bool = False
    """VMs start in an order of sets of groups."""
    affinity_rules: bool = False
    rolling_upgrade: bool = False
    """Nodes of the next release can join while the others still run this one."""
    shared_disks: bool = False
    """Several VMs can have the same virtual disk attached (shared VHDX)."""
    rescales_dynamic_processors: bool = False
    """Processor compatibility offers what all nodes of the cluster have in common."""


class FailureRules(msgspec.Struct, frozen=True):
    """How the platform reacts when nodes or storage fail.

    The defaults are the rules of 2008 R2.
    """

    same_subnet_threshold: int = 5
    """Heartbeats missed in a row (`SameSubnetThreshold`), as set in a new Hyper-V cluster."""
    cross_subnet_threshold: int = 5
    isolates: bool = False
    """Compute resiliency: a silent node is isolated first, and its VMs start elsewhere later."""
    regroup_seconds: float = 0.0
    """After an isolation: the time until the other nodes have agreed on the new membership."""
    storage_pause_seconds: float = 60.0
    """How long a VM that has lost its disks stays paused before it fails. For 2008 R2, an estimate."""
    starts_at_once: int = 0
    """Maximum simultaneous VM starts per node. 0: no limit."""
    boot_processors: float = 1.0
    """Processors that a VM keeps busy while it boots. An estimate."""
    boot_iops: float = 200.0
    """Disk operations per second that a VM needs while it boots. An estimate."""
    preempts: bool = False
    """Where a VM of higher priority lacks memory after a failure, VMs of lower priority make room."""
    dynamic_witness: bool = False
    """The witness votes only while it is needed, so every cluster should have one."""
    cloud_witness: bool = False
    preferred_site: bool = False
    """Sites and racks are known; in a split into halves the preferred site continues."""
    file_shares: bool = False
    """VMs can be stored on SMB 3 shares."""
    full_volume_pauses_all: bool = True
    """Below 200 MB of free space, all VMs whose disks grow there pause.

    If False, only the VM whose disk can't grow pauses, until a user resumes it.
    """
    drains_on_stop: bool = False
    """Before the cluster service of a node stops, its VMs are live migrated as in a drain (`DrainOnShutdown`); False:
    they are quick migrated."""
    quarantined_share: float = 0.25
    """The share of the nodes that can be quarantined at a time. One always can. An estimate."""
    witness_retry_seconds: float = 900.0
    """How often a cluster retries a failed witness. That is `WitnessRestartInterval`, whose value is an estimate."""
    service_restart_seconds: float = 60.0
    """The delay before Windows restarts a crashed Cluster service. An estimate."""
    hard_affinity_rules: bool = True
    """After a failure, a VM stays off rather than breaking an affinity rule. Not known for certain."""
    full_volume_needs_resume: bool = False
    """Whether the VMs of `full_volume_pauses_all` wait for a user too, instead of resuming once there is space."""


class Profile(msgspec.Struct, frozen=True):
    """One platform: a release of Windows Server."""

    name: str
    limits: Limits
    features: Features
    pass_rule: PassRule = PassRule()
    timings: MigrationTimings = MigrationTimings()
    live_migrations_per_node: int = 1
    tcp_timeout_seconds: float = 20.0
    """A blackout beyond this breaks TCP connections. Microsoft says about 20 s (TechNet dn440540)."""
    guest_cluster_timeout_seconds: float = 5.0
    """A blackout beyond this breaks the heartbeat of a cluster made of VMs. Microsoft's figure, from the same page."""
    transport: Transport = Transport.TCP_IP
    """What live migrations use unless the cluster's settings say otherwise."""
    move_type_threshold: int = 0
    """A drain quick-migrates VMs of a lower priority than this (`MoveTypeThreshold`); 0: none."""
    smb_limit_share: float = 0.0
    """Part of all links of a node together that live migrations over SMB get (`SMBBandwidthLimitFactor`); 0: all."""
    storage_migrations_per_node: int = 0
    """0: the platform can't move the disks of a running VM."""
    vm_version: float = 0.0
    """Configuration version of new VMs; 0: the platform doesn't tell them apart."""
    oldest_vm_version: float = 0.0
    """The oldest one that it runs."""
    functional_level: int = 0
    """`ClusterFunctionalLevel`; 0: the platform has none."""
    failures: FailureRules = FailureRules()
    balanced_at_once: int = 1
    """VMs that each overloaded node moves away per round of the cluster's own load balancing. An estimate."""
    desktop_build: int = 0
    """The build of Windows 10 or 11, if it's a desktop: see `desktops.py`. 0: it's Windows Server."""

    @property
    def has_automatic_checkpoints(self) -> bool:
        """Return whether VMs can have automatic checkpoints, which came with Windows 10 1709 and Server 2019."""
        if self.is_desktop:
            return self.desktop_build >= _BUILD_OF_WINDOWS_10_1709
        return self.functional_level >= _LEVEL_OF_2019

    @property
    def delays_balloon(self) -> bool:
        """Return whether a node with memory to spare leaves guests their surplus for a while.

        We have no readings of releases before 2016.
        """
        return self.functional_level >= _LEVEL_OF_2016

    @property
    def is_desktop(self) -> bool:
        """Return whether the platform is Windows 10 or 11, whose VMs share the memory with other programs."""
        return self.desktop_build > 0

    @property
    def product(self) -> str:
        """Return the full name of the release, such as `Windows Server 2022` or `Windows 11`."""
        if not self.is_desktop:
            return f"Windows Server {self.title}"
        return "Windows 11" if self.desktop_build >= _FIRST_BUILD_OF_WINDOWS_11 else "Windows 10"

    @property
    def title(self) -> str:
        """Return the display name of the release. `name` is the one in files and scenarios."""
        return TEST_LAB_TITLE if self.name == TEST_LAB else self.name

    @property
    def drained_drives(self) -> DrainedDrives:
        """Return what a drain does with the node's drives. As a field, it would miss stored profiles."""
        if self.functional_level == _LEVEL_OF_2019:
            return DrainedDrives.ASSUMED_OUT
        if self.functional_level > _LEVEL_OF_2019:
            return DrainedDrives.OUT
        return DrainedDrives.STAY


_R2 = Limits(
    logical_processors=64,
    host_memory_bytes=TIB,
    running_vms_per_node=384,
    vcpus_per_node=512,
    vcpus_per_vm=4,
    memory_per_vm_bytes=64 * GIB,
    nodes=16,
    vms=1000,
    vhd_bytes=2040 * GIB,
    vcpus_per_logical_processor=8,
)
_2012_R2 = Limits(
    logical_processors=320,
    host_memory_bytes=4 * TIB,
    running_vms_per_node=1024,
    vcpus_per_node=2048,
    vcpus_per_vm=64,
    memory_per_vm_bytes=TIB,
    nodes=64,
    vms=8000,
    vhd_bytes=64 * TIB,
)
_2016 = replace(
    _2012_R2,
    logical_processors=512,
    host_memory_bytes=24 * TIB,
    vcpus_per_vm=240,
    memory_per_vm_bytes=12 * TIB,
    vcpus_per_first_generation_vm=64,
    memory_per_first_generation_vm_bytes=TIB,
)
_2019 = replace(_2016, adapters_per_vm=68)
_2022 = replace(
    _2019,
    logical_processors=1024,
    host_memory_bytes=4096 * TIB,  # with 5-level paging; 256 TB without
    vcpus_per_vm=1024,
    memory_per_vm_bytes=240 * TIB,
)
_2025 = replace(_2022, logical_processors=2048, vcpus_per_vm=2048)
_SP1 = replace(_R2, desktop_vcpus_per_logical_processor=12)
_SP1_FEATURES = Features(dynamic_memory=True, makes_room=True)
"""Ben Armstrong describes how this release takes memory for a start (Virtual PC Guy's blog, 5 August 2010)."""
_2012_R2_FEATURES = Features(
    dynamic_memory=True,
    minimum_memory=True,
    makes_room=True,
    smart_paging=True,
    drain=True,
    queues_live_migrations=True,
    dynamic_quorum=True,
    live_merge=True,
    prefers_faster_networks=True,
    rolling_upgrade=True,
    shared_disks=True,
)
_2016_FEATURES = replace(
    _2012_R2_FEATURES,
    balancing=True,
    auto_balancing=True,
    resizes_running_memory=True,
    production_checkpoints=True,
    group_sets=True,
)
_2022_FEATURES = replace(_2016_FEATURES, affinity_rules=True)
_2025_FEATURES = replace(_2022_FEATURES, rescales_dynamic_processors=True)
_FIVE_PASSES = PassRule(max_passes=5)
_ON_2008_R2 = MigrationTimings(
    # Fitted to P7a and P7b, in which an unused GB cost at most a quarter of a used one.
    unused_memory_share=0.2,
)
_FROM_2012 = replace(
    _ON_2008_R2,
    # These three are fitted to L1 to L6: up to 20 VMs of 512 MB, on 1 and on 10 Gbit/s.
    setup_seconds=3.4,
    setup_apart_seconds=0.8,
    least_zero_share=0.16,
    # Fitted to L14, in which 19 s passed before 55 GB began to be copied. That reserving is the cause is a guess.
    reserve_bytes_per_second=3_800_000_000.0,
    # One connection fills 10 Gbit/s (P2). Where it ends on a faster link is an estimate.
    stream_bytes_per_second=2_000_000_000.0,
    # Two adapters carried twice as much as one (L10 and L11).
    smb_multichannel=True,
    # Both are estimates.
    idle_compression=4.0,
    busy_compression=2.0,
)


_2012_R2_FAILURES = FailureRules(
    same_subnet_threshold=10,
    cross_subnet_threshold=20,
    starts_at_once=32,
    preempts=True,
    dynamic_witness=True,
    file_shares=True,
    drains_on_stop=True,
    full_volume_needs_resume=True,
)
_2016_FAILURES = replace(
    _2012_R2_FAILURES,
    isolates=True,
    regroup_seconds=7.5,
    storage_pause_seconds=1800.0,
    cloud_witness=True,
    preferred_site=True,
    full_volume_pauses_all=False,
)
_2019_FAILURES = replace(_2016_FAILURES, same_subnet_threshold=20)


def _profile_from_2012_r2(
    name: str, limits: Limits, features: Features, failures: FailureRules, level: int, versions: tuple[float, float]
) -> Profile:
    """Return a platform from 2012 R2 on. `versions`: the oldest and newest configuration version of its VMs."""
    return Profile(
        name,
        limits,
        features,
        pass_rule=_FIVE_PASSES,
        timings=_FROM_2012,
        live_migrations_per_node=2,
        failures=failures,
        transport=Transport.COMPRESSION,
        move_type_threshold=2000,
        storage_migrations_per_node=2,
        vm_version=versions[1],
        oldest_vm_version=versions[0],
        functional_level=level,
    )


def _one_at_a_time(profile: Profile) -> Profile:
    """Return a platform as updated in September 2022: one live migration per node, and a limit for those over SMB."""
    return replace(profile, live_migrations_per_node=1, smb_limit_share=0.25)


PROFILES: dict[str, Profile] = {
    profile.name: profile
    for profile in (
        Profile(
            TEST_LAB,
            replace(_R2, disks_per_scsi_controller=16, logical_processors=32, windows_logical_processors=256),
            _SP1_FEATURES,
            # Estimates that give the article's own results.
            timings=replace(_ON_2008_R2, lun_move_seconds=0.7, arp_seconds=0.05),
        ),
        Profile("2008 R2", _R2, Features(), timings=_ON_2008_R2),
        Profile("2008 R2 SP1", _SP1, _SP1_FEATURES, timings=_ON_2008_R2),
        _profile_from_2012_r2("2012 R2", _2012_R2, _2012_R2_FEATURES, _2012_R2_FAILURES, 8, (5.0, 5.0)),
        _profile_from_2012_r2("2016", _2016, _2016_FEATURES, _2016_FAILURES, 9, (5.0, 8.0)),
        _profile_from_2012_r2("2019", _2019, _2016_FEATURES, _2019_FAILURES, 10, (5.0, 9.0)),
        _one_at_a_time(_profile_from_2012_r2("2022", _2022, _2022_FEATURES, _2019_FAILURES, 11, (8.0, 10.0))),
        _one_at_a_time(_profile_from_2012_r2("2025", _2025, _2025_FEATURES, _2019_FAILURES, 12, (8.0, 12.0))),
    )
}
"""Every profile by its name, oldest first."""

DEFAULT_PROFILE = PROFILES["2008 R2 SP1"]


def profile_named(name: str) -> Profile:
    """Return the platform with this name. Raises ValueError with all names if there is none."""
    profile = PROFILES.get(name)
    if profile is None:
        raise ValueError(f"The platform profile '{name}' doesn't exist. Available profiles: {', '.join(PROFILES)}.")
    return profile


def capabilities(profile: Profile) -> Profile:
    """Return the profile that determines which requests are available.

    A stored profile without a functional level lacks these facts. Its automatic behavior still follows its own values.
    """
    if profile.functional_level:
        return profile
    return PROFILES.get(profile.name, profile)


def in_terms_of(profile: Profile, text: str) -> str:
    """Return a text in the terminology of a platform. Fill in names afterward, so that they aren't changed.

    Texts are written with the terms of Windows Server 2008 R2: "Take a snapshot of {vm}".
    """
    return _translated(profile.name, text)


@lru_cache(maxsize=4096)
def _translated(release: str, text: str) -> str:
    match = _RELEASE.match(release)
    if match is None:
        return text
    version = (int(match[1]), match[2] is not None)
    if version >= _CHECKPOINTS_SINCE:
        text = text.replace("snapshot", "checkpoint").replace("Snapshot", "Checkpoint")
    return text


def runs_version(profile: Profile, version: float) -> bool:
    """Return whether a release can run VMs with a configuration version."""
    return not version or not profile.vm_version or profile.oldest_vm_version <= version <= profile.vm_version
