"""Reads and writes the nodes of an inventory.

The section `nodes` has what the cluster says about each member, and `hosts` what each computer says about itself. The
parts of this module are: nodes, their memory, the release of Windows, fault domains, and GPUs.
"""

import re
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.events import Level
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.nodes import DrainState, Installation, InstallationOption, Node, NodeState
from hvgui.cluster.records.sources import Input, Origin, Source
from hvgui.cluster.records.storage import Lun, San
from hvgui.cluster.records.vm_settings import DeviceKind, HostDevice, first_level_of
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.releases.desktops import desktop_profile
from hvgui.cluster.releases.processors import Processor
from hvgui.cluster.releases.profiles import DEFAULT_PROFILE, Profile, profile_named
from hvgui.cluster.rules.host_reserve import HOST_RESERVE_FORMULA, default_host_reserve_bytes
from hvgui.cluster.rules.knowledge.sources import ASSUMED_HOST_RESERVE
from hvgui.cluster.rules.knowledge.stand_ins import StandIns
from hvgui.cluster.values.ids import NodeId, SanId
from hvgui.cluster.values.units import GIB, format_bytes, format_compared_bytes
from hvgui.exchange.building.hardware import (
    MEMORY_STEPS,
    assumed_features,
    assumed_slat,
    is_recognized,
    processor_vendor,
)
from hvgui.exchange.findings import Findings
from hvgui.exchange.inventory.format.enumerations import FAULT_DOMAINS, NODE_STATES
from hvgui.exchange.inventory.format.powershell_json import InventoryError, PsObject, Value, as_number, clean_text
from hvgui.exchange.inventory.format.properties import bad_states
from hvgui.exchange.inventory.sections.standalone import WINDOWS_CAPTION, WINDOWS_VERSION, reads_as_standalone
from hvgui.requests.vms.gpus import MAX_GPUS, MAX_PARTITIONS

MAX_NODES = 4_096
_UNKNOWN = "unknown"
_LONGEST_FOLDER = 1_024
_LIKE_ANOTHER = Origin(Source.ASSUMED, "the same as another node")
_WITHOUT_THREADS = Origin(Source.ASSUMED, "one logical processor for each core")
_MAX_UPDATES = 500
_CORE_EDITIONS = frozenset((12, 13, 14, 29, 39, 40, 41, 42))
"""Win32_OperatingSystem.OperatingSystemSKU of Server Core installations up to 2008 R2, and of Hyper-V Server (42)."""
_ISOLATED = 1
_QUARANTINED = 2
"""Flags of StatusInformation, the only property that shows that a node is isolated or quarantined."""
_DESKTOP = re.compile(r"Windows\s1[01]\b")
_TRADE_MARKS = re.compile(r"\((?:r|tm|c)\)", re.IGNORECASE)


def short_name(name: str) -> str:
    """Return a computer's name as a key: `NODE1.corp.example` and `node1` are the same."""
    return name.split(".", maxsplit=1)[0].strip().lower()


# Nodes
class InventoryNodes:
    """The nodes of an inventory, found by name in whatever form a property gives it."""

    def __init__(self, root: PsObject, vms: list[PsObject], findings: Findings) -> None:
        self._findings = findings
        self.hosts = self._by_name(root, "hosts", ("ComputerName", "Name", "PSComputerName"))
        listed = self._by_name(root, "nodes", ("Name", "NodeName"))
        names = {key: entry.text("Name", "NodeName") for key, entry in listed.items()}
        if not listed:
            names = self._names_without_cluster(vms)
        self.is_standalone = reads_as_standalone(root, vms, len(names.keys() | self.hosts.keys()), findings)
        """Whether the only node is a host without a cluster."""
        self.polled_version = root.text(WINDOWS_VERSION)
        self.polled_caption = root.text(WINDOWS_CAPTION)
        """What the first poll knows of a followed host's Windows. Both are empty in any other inventory."""
        if listed:
            self._report_hosts_outside_cluster(listed)
        elif names and not self.is_standalone:
            first = ", ".join(list(names.values())[:10])
            findings.missing(
                "nodes", f"The inventory contains no cluster nodes. They were derived from hosts and VMs: {first}."
            )
        if len(names) > MAX_NODES:
            raise InventoryError(f"The inventory contains {len(names):,} nodes, but the maximum is {MAX_NODES:,}.")
        self._ids = {key: NodeId(row) for row, key in enumerate(names)}
        domain = root.child("cluster").text("Domain")
        empty_entry = PsObject({}, "nodes", findings)
        described = [
            self._node(self._ids[key], name, listed.get(key, empty_entry), self.hosts.get(key, empty_entry), domain)
            for key, name in names.items()
        ]
        self.records = [self._completed_from_others(node, described) for node in described]
        self._report_unknown_processors(described)

    def _report_hosts_outside_cluster(self, members: Mapping[str, PsObject]) -> None:
        for key, host in self.hosts.items():
            if key not in members:
                text = f"{host.text('ComputerName', 'Name')} isn't a node of the cluster and was left out."
                self._findings.unsure(Topic.NODES, host.where, text, Level.ERROR)

    def _report_unknown_processors(self, described: Sequence[Node]) -> None:
        """Report processors with unknown features. That only matters if the nodes have different models."""
        read = [node for node in described if node.processor.model != _UNKNOWN]
        if len({node.processor.model for node in read}) < 2:
            return
        for node in read:
            if not is_recognized(node.processor.vendor, node.processor.model):
                text = f"The features of its {node.processor.model} aren't known, and other nodes have another model."
                self._findings.unsure(Topic.PROCESSOR_MODELS, node.name, text)

    def find(self, name: str) -> NodeId | None:
        """Return the node with a name, with or without its domain, or None."""
        return self._ids.get(short_name(name)) if name else None

    def find_all(self, names: tuple[str, ...], where: str) -> tuple[NodeId, ...]:
        """Return the named nodes in order, without duplicates. Unknown names become findings."""
        nodes: dict[NodeId, None] = {}
        for name in names:
            node = self.find(name)
            if node is None:
                self._findings.note(
                    where, f"The node {name} isn't in the inventory. This reference to it was left out."
                )
            else:
                nodes[node] = None
        return tuple(nodes)

    def versions(self) -> dict[str, str]:
        """Return the version of Windows by node, where it is known."""
        versions = {key: host.child("OperatingSystem").text("Version") for key, host in self.hosts.items()}
        if self.is_standalone and not self.hosts:
            versions = dict.fromkeys(self._ids, self.polled_version)
        return {key: version for key, version in versions.items() if version}

    def _by_name(self, root: PsObject, section: str, properties: tuple[str, ...]) -> dict[str, PsObject]:
        entries: dict[str, PsObject] = {}
        for entry in root.objects(section):
            name = entry.text(*properties)
            if not short_name(name):
                self._findings.unsure(
                    Topic.NODES, entry.where, "This computer has no name and was left out.", Level.ERROR
                )
            elif short_name(name) in entries:
                self._findings.unsure(
                    Topic.NODES, entry.where, f"{name} is listed twice. The second one was left out.", Level.ERROR
                )
            else:
                entries[short_name(name)] = entry
        return entries

    def _names_without_cluster(self, vms: list[PsObject]) -> dict[str, str]:
        """Return the node names if Get-ClusterNode wasn't read: those of the hosts, and the computers of the VMs."""
        names = {key: host.text("ComputerName", "Name", "PSComputerName") for key, host in self.hosts.items()}
        for vm in vms:
            name = vm.text("ComputerName", "PSComputerName")
            if short_name(name):
                names.setdefault(short_name(name), name)
        if not names and vms:
            names = {"node1": "NODE1"}
        return names

    def _node(self, node: NodeId, name: str, member: PsObject, host: PsObject, domain: str) -> Node:
        """Create a node from its entries in `nodes` (`member`) and in `hosts`. Either may be empty."""
        if self.hosts and not host.property_names():
            self._findings.missing(name, "The collector couldn't read this node. Its hardware was assumed.")
        isolation_flags = _isolation_flags(member)
        state = NodeState.ISOLATED if isolation_flags else _state(member)
        system = host.child("ComputerSystem")
        installed = self._memory_bytes(name, host, system)
        stand_in = Origin(Source.ASSUMED) if self.is_standalone else _LIKE_ANOTHER
        if not installed:
            self._findings.came_from(Input.NODE_MEMORY, node, stand_in)
        if not host.raw("Processors") and not _vm_host(host).has("LogicalProcessorCount"):
            self._findings.came_from(Input.NODE_PROCESSORS, node, stand_in)
        own_domain = system.text("Domain") or domain
        is_drain_failed = state is NodeState.PAUSED and has_failed_drain(member)
        return Node(
            id=node,
            name=name.split(".", maxsplit=1)[0],
            state=state,
            processor=self._processor(name, host),
            memory_bytes=installed,
            root_reserve_bytes=_assumed_reserve(installed),
            live_migrations=_vm_host(host).count("MaximumVirtualMachineMigrations", most=1_000),
            domain=own_domain,
            system_drive=(host.child("OperatingSystem").text("SystemDrive") or "C:")[:2],
            default_disk_folder=host.child("VMHost").text("VirtualHardDiskPath", longest=_LONGEST_FOLDER),
            default_vm_folder=host.child("VMHost").text("VirtualMachinePath", longest=_LONGEST_FOLDER),
            manufacturer=member.text("Manufacturer") or system.text("Manufacturer"),
            model=member.text("Model") or system.text("Model"),
            drain=DrainState.FAILED if is_drain_failed else DrainState.NONE,
            installation=_installation(host),
            # Both periods restart when the lab is created, because no cmdlet reports when they began.
            isolated_since_ns=0 if isolation_flags & _ISOLATED else None,
            quarantined_until_ns=0 if isolation_flags & _QUARANTINED else None,
        )

    def _completed_from_others(self, node: Node, described: list[Node]) -> Node:
        """Fill in a node's missing values from another node, since the servers of a cluster are usually identical."""
        if node.processor.model == _UNKNOWN:
            known = (other.processor for other in described if other.processor.model != _UNKNOWN)
            processor = next(known, Processor())
            logical = node.processor.logical
            if logical > 1 and logical != processor.logical:
                processor = replace(processor, sockets=1, cores_per_socket=logical, threads_per_core=1)
                processor = replace(processor, single_thread_cores=0)
            elif logical == 1:
                cores = processor.cores_per_socket * StandIns.node_cores_factor
                processor = replace(processor, cores_per_socket=cores)
            node = replace(node, processor=processor)
        if not node.installation.system:
            known_installations = (other.installation for other in described if other.installation.system)
            partial = node.installation
            usual = next(known_installations, partial)
            host = self.hosts.get(short_name(node.name))
            if host is not None and host.child("OperatingSystem").property_names():
                installation = replace(partial, system=usual.system, service_pack=usual.service_pack)
            else:
                installation = replace(usual, updates=partial.updates or usual.updates)
            node = replace(node, installation=installation)
        if not node.memory_bytes:
            installed = next((other.memory_bytes for other in described if other.memory_bytes), 0)
            installed *= StandIns.node_memory_factor
            node = _with_memory(node, installed, _assumed_reserve(installed))
        return node

    def _memory_bytes(self, name: str, host: PsObject, system: PsObject) -> int:
        installed = _vm_host(host).size("MemoryCapacity") or system.size("TotalPhysicalMemory")
        if installed:
            return installed
        text = (
            "The node's memory isn't specified. The memory of another node, or the memory that its VMs "
            "need, was assumed."
        )
        if self.is_standalone:
            text = "The host's memory isn't specified. The memory that its VMs need was assumed."
        self._findings.assumed(text, name)
        return 0

    def _processor(self, name: str, host: PsObject) -> Processor:
        sockets = list(host.objects("Processors"))
        logical = _vm_host(host).count("LogicalProcessorCount", most=100_000)
        if not sockets:
            text = "The node's processors aren't specified. The processors of another node were assumed."
            if self.is_standalone:
                text = "The host's processors aren't specified. Typical ones were assumed."
            self._findings.assumed(text, name)
            return Processor(_UNKNOWN, "", sockets=1, cores_per_socket=logical or 1, threads_per_core=1, features=())
        first = sockets[0]
        model = " ".join(_TRADE_MARKS.sub("", first.text("Name")).split())
        vendor = processor_vendor(first.text("Manufacturer"), model)
        cores = first.count("NumberOfCores", most=10_000) or 1
        logical_per_socket = first.count("NumberOfLogicalProcessors", most=100_000) or (logical or 0) // len(sockets)
        if not logical_per_socket:
            self._findings.came_from(Input.NODE_PROCESSORS, self._ids[short_name(name)], _WITHOUT_THREADS)
        threads = max(1, logical_per_socket // cores)
        single_cores = 0
        if cores < logical_per_socket < 2 * cores:  # A hybrid processor
            threads = 2
            single_cores = 2 * cores - logical_per_socket
        self._compare_counts(name, sockets, len(sockets) * (cores * threads - single_cores), logical)
        if not self.is_standalone:  # The features only matter when VMs move.
            self._findings.assumed(
                "Windows doesn't list processor features. They were inferred from the processor name.",
                name,
            )
        features = assumed_features(vendor, model)
        # Windows says "no" once Hyper-V runs, whatever the processor has: the hypervisor hides it.
        reports_slat = first.flag("SecondLevelAddressTranslationExtensions")
        slat = bool(reports_slat) or assumed_slat(vendor, model)
        model = model or f"{vendor} processor"
        return Processor(model, vendor, len(sockets), cores, threads, features, slat, single_cores)

    def _compare_counts(self, name: str, sockets: list[PsObject], assumed: int, hyper_v_count: int | None) -> None:
        # The lab takes every socket to be like the first, and Hyper-V to use them all.
        by_socket = [socket.quietly().count("NumberOfLogicalProcessors") for socket in sockets]
        fewest = hyper_v_count or assumed
        if all(by_socket):
            fewest = min(fewest, sum(filter(None, by_socket)))
        if fewest < assumed:
            text = f"It reports {fewest:,} logical processors, but its sockets suggest {assumed:,}, which was assumed."
            self._findings.unsure(Topic.NODE_PROCESSORS, name, text)


def isolation_table(node: Node) -> dict[str, Value]:
    """Return the inventory properties of an isolated or quarantined node. Empty for other nodes."""
    flags = 0
    if node.isolated_since_ns is not None:
        flags |= _ISOLATED
    if node.quarantined_until_ns is not None:
        flags |= _QUARANTINED
    return {"StatusInformation": flags} if flags else {}


def has_failed_drain(member: PsObject) -> bool:
    """Return whether the last drain of a node has failed."""
    flags = bad_states(member, "nodes.StatusInformation")
    return "DrainFailed" in flags or bool(bad_states(member, "nodes.DrainStatus"))


def _isolation_flags(member: PsObject) -> int:
    """Return whether a node is isolated or in quarantine, as flags."""
    status = member.raw("StatusInformation")
    number = as_number(status)
    if number is not None:
        return int(number) & (_ISOLATED | _QUARANTINED)
    flag_names = clean_text(status).lower()
    flags = 0
    if "isolated" in flag_names:
        flags |= _ISOLATED
    if "quarantined" in flag_names:
        flags |= _QUARANTINED
    return flags


def _state(member: PsObject) -> NodeState:
    """Return a node's state. One that is missing or unknown is a gap, and no reason to take the node for down."""
    return member.one_of(NODE_STATES, "State") or NodeState.UP


def _installation(host: PsObject) -> Installation:
    """Return the Windows installation that the collector found.

    The firmware's virtualization setting can't be queried once Hyper-V runs, because the hypervisor hides it.
    """
    system = host.child("OperatingSystem")
    updates = {update.text("HotFixID").upper() for update in host.objects("Updates")}
    sku = system.count("OperatingSystemSKU", most=100_000)
    bits = system.text("OSArchitecture")
    kind = system.text("InstallationType").lower()
    # From 2012 on, the number is the same with and without a desktop, so the registry value decides.
    is_core = "core" in kind if kind else sku in _CORE_EDITIONS
    return Installation(
        system=system.text("Caption").removeprefix("Microsoft ").strip(),
        service_pack=system.text("CSDVersion"),
        option=InstallationOption.CORE if is_core else InstallationOption.FULL,
        architecture="x86" if bits.startswith("32") else "x64",
        updates=tuple(sorted(update for update in updates if update.startswith("KB")))[:_MAX_UPDATES],
    )


def _vm_host(host: PsObject) -> PsObject:
    """Return the output of Get-VMHost: nested in the host object, or that object itself if it was saved directly."""
    return host.child("VMHost") if host.has("VMHost") else host


# Memory
def _assumed_reserve(installed: int) -> int:
    return min(default_host_reserve_bytes(installed), installed // 2)


def with_host_reserve(
    node: Node,
    host: PsObject | None,
    sample: PsObject | None,
    profile: Profile,
    findings: Findings,
    listed_bytes: int | None = None,
) -> Node:
    """Return a node with the memory that it keeps for itself: all that its VMs neither have nor could get.

    `listed_bytes`: the memory of the VMs that a host lists. None: it's a node, whose counters may include a VM that
    another node lists, because it has migrated meanwhile.
    """
    written = None if host is None else host.size("HostReserve")
    if written is not None and written < node.memory_bytes:
        return replace(node, root_reserve_bytes=written)
    available = None if sample is None else sample.size("AvailableMemory")
    assigned = None if sample is None else sample.size("AssignedMemory")
    if available is not None and assigned is not None:
        reserve = node.memory_bytes - available - assigned
        if reserve > 0 and listed_bytes is not None and assigned > listed_bytes:
            reserve += assigned - listed_bytes
            _note_unlisted_memory(node, assigned - listed_bytes, findings)
        if 0 < reserve < node.memory_bytes:
            origin = Origin(Source.MEASURED, "what the host had neither assigned to VMs nor left for them")
            findings.came_from(Input.HOST_RESERVE, node.id, origin)
            return replace(node, root_reserve_bytes=reserve)
        findings.unsure(
            Topic.HOST_RESERVE, node.name, "The memory that it has left for VMs doesn't fit its size, and was ignored."
        )
    findings.came_from(Input.HOST_RESERVE, node.id, ASSUMED_HOST_RESERVE)
    if profile.is_desktop:
        text = f"Its free memory wasn't measured. On {profile.product}, other programs can use any amount of it."
        findings.missing(node.name, text)
        return node
    findings.assumed(
        f"The memory that the host keeps for itself wasn't measured. {HOST_RESERVE_FORMULA} was assumed, which is "
        "Microsoft's formula for an earlier release.",
        node.name,
    )
    return node


def _note_unlisted_memory(node: Node, unlisted_bytes: int, findings: Findings) -> None:
    # Less can be what Dynamic Memory has added between the list of VMs and the sample.
    if unlisted_bytes >= GIB:
        size = format_bytes(unlisted_bytes)
        text = f"Its counters show {size} more for VMs than its listed VMs have. That counts as the host's own memory."
        findings.note(node.name, text)


def fit_node_memory(nodes: list[Node], assigned_bytes: dict[NodeId, int], findings: Findings) -> list[Node]:
    """Return nodes with enough memory for their VMs, correcting values that are missing or contradictory.

    First the parent partition's reserve is reduced, then the installed memory is raised to the next typical size.
    """
    return [_with_enough_memory(node, assigned_bytes.get(node.id, 0), findings) for node in nodes]


def _with_enough_memory(node: Node, assigned: int, findings: Findings) -> Node:
    installed = node.memory_bytes
    if installed and assigned <= node.memory_for_vms_bytes:
        return node
    if installed and assigned <= installed:
        findings.note(
            node.name, "Its VMs leave less memory than usual for the parent partition. The host reserve was reduced."
        )
        findings.came_from(Input.HOST_RESERVE, node.id, Origin(Source.ESTIMATED, "all that its VMs leave"))
        return _with_memory(node, installed, installed - assigned)
    sizes = (step for step in MEMORY_STEPS if step - default_host_reserve_bytes(step) >= assigned)
    size = next(sizes, assigned + default_host_reserve_bytes(2 * assigned))
    size *= StandIns.node_memory_factor
    if installed:
        assigned_text, installed_text = format_compared_bytes(assigned, installed)
        findings.unsure(
            Topic.NODE_MEMORY,
            node.name,
            f"Its VMs use {assigned_text} of memory, but the node has {installed_text}. "
            f"{format_bytes(size)} was assumed.",
        )
    findings.came_from(Input.NODE_MEMORY, node.id, Origin(Source.ESTIMATED, "enough for its VMs"))
    findings.came_from(Input.HOST_RESERVE, node.id, ASSUMED_HOST_RESERVE)
    return _with_memory(node, size, default_host_reserve_bytes(size))


def _with_memory(node: Node, installed: int, reserve: int) -> Node:
    return replace(node, memory_bytes=installed, root_reserve_bytes=reserve)


# The release of Windows

_PROFILE_BY_LEVEL = {7: "2012 R2", 8: "2012 R2", 9: "2016", 10: "2019", 11: "2022", 12: "2025"}
"""Get-Cluster's ClusterFunctionalLevel, integer part (2019 is 10.x); 7 is 2012, which has no profile of its own."""

_PROFILE_BY_BUILD = (
    (7600, "2008 R2"),
    (7601, "2008 R2 SP1"),
    (9200, "2012 R2"),
    (9600, "2012 R2"),
    (14393, "2016"),
    (17763, "2019"),
    (20348, "2022"),
    (26100, "2025"),
)
"""The first build of Windows of each profile; 9200 is 2012."""

_LEVEL_OF_2012 = 7
_BUILD_OF_2012 = 9200
_FIRST_BUILD_OF_HYPER_V_R2 = 7600
_FIRST_VM_VERSION = 5.0
"""The VM configuration version of Windows Server 2012 R2."""


def profile_of(
    cluster: PsObject,
    versions: dict[str, str],
    modern_files: bool,
    findings: Findings,
    vm_version: float = 0.0,
    *,
    is_followed: bool = False,
) -> Profile:
    """Choose the profile by the functional level, else by the oldest node's Windows version, else by the VM files.

    `versions` is the version of Windows by node, `modern_files` whether a VM has features introduced in 2012, and
    `vm_version` the newest configuration version of a VM. `is_followed`: it has answered polls, so it's 2016 or later.
    """
    level = cluster.number("ClusterFunctionalLevel")
    if level is not None:
        name = _PROFILE_BY_LEVEL.get(int(level))
        if name is not None:
            return _profile_with_note(name, int(level) == _LEVEL_OF_2012, findings)
        findings.note(
            cluster.where, f"ClusterFunctionalLevel {level:g} is unknown. The version of Windows is used instead."
        )
    builds = {node: build for node, version in versions.items() if (build := _build(version)) is not None}
    if builds:
        if len({_profile_name(build) for build in builds.values()}) > 1:
            findings.unsure(
                Topic.NODE_WINDOWS,
                cluster.where,
                "The nodes run different releases of Windows. The oldest release is used.",
            )
        build = min(builds.values())
        return _profile_with_note(_profile_name(build), build == _BUILD_OF_2012, findings)
    profile = profile_named("2012 R2") if modern_files else DEFAULT_PROFILE
    if is_followed:
        profile = profile_named("2016")
    if vm_version > max(profile.vm_version, _FIRST_VM_VERSION):
        # An older release would refuse to run the VMs that it has.
        later = map(profile_named, _PROFILE_BY_LEVEL.values())
        profile = next((release for release in later if release.vm_version >= vm_version), profile)
    findings.came_from(Input.RELEASE, 0, Origin(Source.ASSUMED, "the inventory doesn't specify it"))
    findings.missing(
        cluster.where,
        f"The release of Windows isn't specified. Windows Server {profile.title} was assumed.",
        Topic.NODE_WINDOWS,
    )
    return profile


def with_desktop(profile: Profile, nodes: InventoryNodes, vm_version: float) -> Profile:
    """Return the platform of a standalone host that runs Windows 10 or 11, and any other unchanged."""
    if not nodes.is_standalone:
        return profile
    build = _build(nodes.polled_version)
    is_desktop = bool(_DESKTOP.search(nodes.polled_caption))
    for host in nodes.hosts.values():
        system = host.child("OperatingSystem")
        build = _build(system.text("Version"))
        # The type comes from the registry, which an account may not be allowed to read.
        is_desktop = system.text("InstallationType").lower() == "client" or bool(
            _DESKTOP.search(system.text("Caption"))
        )
    if build is None or not is_desktop:
        return profile
    return desktop_profile(profile, build, vm_version)


def _build(version: str) -> int | None:
    """Return the build number in `6.1.7601` or `10.0.17763`, or None if it is too old or not a version."""
    parts = version.split(".")
    if len(parts) < 3 or not all(part.isdigit() and len(part) < 9 for part in parts[:3]):
        return None
    build = int(parts[2])
    return build if build >= _FIRST_BUILD_OF_HYPER_V_R2 else None


def _profile_name(build: int) -> str:
    return [name for first, name in _PROFILE_BY_BUILD if build >= first][-1]


def _profile_with_note(name: str, is_2012: bool, findings: Findings) -> Profile:
    if is_2012:
        findings.note("cluster", "Windows Server 2012 isn't simulated. Windows Server 2012 R2 is used instead.")
    return profile_named(name)


def first_build(profile: Profile) -> int:
    """Return the build number of a platform's Windows."""
    return max((build for build, name in _PROFILE_BY_BUILD if name == profile.name), default=_FIRST_BUILD_OF_HYPER_V_R2)


# Fault domains, and the storage systems in them

_MAX_SYSTEMS = 1_000
_MAX_FAULT_DOMAIN_DEPTH = 8
"""The depth at which a cycle of fault domains is cut off. A real tree has four levels: site, rack, chassis and node."""


def with_fault_domains(nodes: Sequence[Node], root: PsObject) -> tuple[Node, ...]:
    """Return the nodes with their site, rack and chassis."""
    domains = {entry.text("Name").lower(): entry for entry in root.objects("faultDomains")}
    if domains:
        return tuple(_with_fault_domain(node, domains) for node in nodes)
    return tuple(nodes)


def _with_fault_domain(node: Node, domains: dict[str, PsObject]) -> Node:
    names_by_kind = dict[str, str]()
    name = node.name.lower()
    for _ in range(_MAX_FAULT_DOMAIN_DEPTH):
        domain = domains.get(name)
        if domain is None:
            break
        names_by_kind[domain.one_of(FAULT_DOMAINS, "Type") or ""] = domain.text("Name")
        name = domain.text("ParentName").lower()
    site, rack, chassis = (names_by_kind.get(kind, "") for kind in ("site", "rack", "chassis"))
    return replace(node, site=site, rack=rack, chassis=chassis)


def fault_domains_table(nodes: Sequence[Node]) -> list[Value]:
    """Return the tree for an exported inventory, empty if no node has a site, a rack or a chassis."""
    domains: dict[tuple[str, str], Value] = {}
    for node in nodes:
        parent = ""
        if not (node.site or node.rack or node.chassis):
            continue
        for kind, name in (("Site", node.site), ("Rack", node.rack), ("Chassis", node.chassis), ("Node", node.name)):
            if name:
                domains[kind, name] = {"Name": name, "Type": kind, "ParentName": parent}
                parent = name
    return list(domains.values())


def with_storage_systems(
    san: San, luns: Sequence[Lun], root: PsObject, findings: Findings
) -> tuple[tuple[San, ...], tuple[Lun, ...]]:
    """Return the storage systems that the inventory names, and the LUNs on them. `san` has all others."""
    places = {name.lower(): name for domain in root.objects("faultDomains") if (name := domain.text("Name"))}
    lun_names = {lun.name.lower() for lun in luns}
    sans = [san]
    index_by_disk: dict[str, int] = {}
    for system in list(root.objects("storageSystems"))[:_MAX_SYSTEMS]:
        # Places get the spelling that the nodes' fault domains have.
        site, rack = (places.get(place.lower(), place) for place in (system.text("Site"), system.text("Rack")))
        listed_san = replace(san, name=system.text("Name") or f"SAN {site or len(sans)}", site=site, rack=rack)
        listed_san = replace(listed_san, is_mirrored=system.flag("Mirrored") is True and not site)
        disks = system.names("ClusterDisks")
        _report_unknown_places(listed_san, system.where, places, findings)
        for disk in disks:
            index_by_disk[disk.lower()] = len(sans)
            if disk.lower() not in lun_names:
                text = f"The cluster disk '{disk}' isn't listed in this inventory. It was ignored."
                if site or rack:
                    findings.unsure(Topic.FAULT_DOMAINS, system.where, text)
                else:
                    findings.note(system.where, text)
        sans.append(listed_san)

    # Only the systems that have a LUN are kept, and they are numbered without gaps.
    index_of_luns = [index_by_disk.get(lun.name.lower(), 0) for lun in luns]
    id_by_index = {index: SanId(row) for row, index in enumerate(sorted(set(index_of_luns)))}
    for index in range(1, len(sans)):
        if index not in id_by_index:
            _report_unused_system(sans[index], findings)
    return (
        tuple(replace(sans[index], id=san_id) for index, san_id in id_by_index.items()),
        tuple(replace(lun, san=id_by_index[index]) for lun, index in zip(luns, index_of_luns, strict=True)),
    )


def _report_unknown_places(san: San, where: str, places: Mapping[str, str], findings: Findings) -> None:
    for kind, place in (("site", san.site), ("rack", san.rack)):
        if place and place.lower() not in places:
            text = f"No node is in the {kind} '{place}' of the storage system {san.name}. Check its spelling."
            findings.unsure(Topic.FAULT_DOMAINS, where, text)


def _report_unused_system(san: San, findings: Findings) -> None:
    text = f"The storage system {san.name} has none of the cluster disks in this inventory. It was left out."
    if san.site or san.rack:
        findings.unsure(Topic.FAULT_DOMAINS, "storageSystems", text, Level.ERROR)
    else:
        findings.note("storageSystems", text)


def storage_systems_table(record: ClusterRecord) -> list[Value]:
    """Return the storage systems with their sites and racks, for an exported inventory. Empty: none has any.

    Beside a pool, all others are listed, because their disks would otherwise count as part of it.
    """
    # A made-up SAN without a site is mirrored.
    is_made_up = not record.collected and len({node.site for node in record.nodes if node.site}) > 1
    if not (record.pool.exists or is_made_up or any(san.place or san.is_mirrored for san in record.sans)):
        return []
    return [
        {
            "Name": san.name,
            "Site": san.site,
            "Rack": san.rack,
            "Mirrored": san.is_mirrored or (is_made_up and not san.site),
            "ClusterDisks": [lun.name for lun in record.luns if lun.san == san.id],
        }
        for san in record.sans
        if not record.pool.is_san(san.id)
    ]


# GPUs and other devices for VMs

_WHOLE_COUNT = "AssignableDevices"
_PARTITION_COUNT = "GpuPartitions"
_ASSIGNED_DEVICES = "AssignedDevices"
_DISMOUNTED = "DismountedDevices"
_PARTITIONABLE = "PartitionableGpus"
_MAX_DEVICES = 64
_OLD_WINDOWS = "6."
"""Releases up to 2012 R2, which can't assign devices to VMs."""
_GPU = "GPU"
_DISPLAY = "03"
"""The PCI class of graphics processors."""
_OTHER_DEVICES = {"01": "Storage controller", "02": "Network adapter", "FF": "Device"}
"""Names of other devices by the PCI class."""
_VENDORS = {"10DE": "NVIDIA", "1002": "AMD", "8086": "Intel"}
_GPU_VENDORS = ("10DE", "1002")
"""Vendors whose devices count as GPUs if the class isn't specified."""
_VENDOR = re.compile(r"VEN_([0-9A-F]{4})", re.IGNORECASE)


class _Gpus(NamedTuple):
    """The GPUs that a node offers to VMs."""

    number: int = 0
    name: str = ""
    partitions: int = 0


def devices_of(vm: PsObject) -> tuple[HostDevice, ...]:
    """Return the host devices that are assigned to a VM, whole or partitioned."""
    whole_count = vm.count(_WHOLE_COUNT, most=_MAX_DEVICES) or 0
    partition_count = vm.count(_PARTITION_COUNT, most=_MAX_DEVICES) or 0
    others = [HostDevice(DeviceKind.ASSIGNED, name, is_gpu=False) for name in _non_gpu_names(vm)][:whole_count]
    gpus = [HostDevice(DeviceKind.ASSIGNED, _GPU)] * (whole_count - len(others))
    partitions = [HostDevice(DeviceKind.PARTITION, _GPU)] * partition_count
    return (*gpus, *others, *partitions)


def devices_table(vm: VirtualMachine) -> dict[str, Value]:
    """Return a VM's devices in inventory format, or an empty table if it has none."""
    if not vm.devices:
        return {}
    assigned = [device for device in vm.devices if device.kind is DeviceKind.ASSIGNED]
    classes = {name: f"{kind}00" for kind, name in _OTHER_DEVICES.items()}
    others: list[Value] = [{"ClassCode": classes.get(device.name, "FF00")} for device in assigned if not device.is_gpu]
    table: dict[str, Value] = {_WHOLE_COUNT: len(assigned), _PARTITION_COUNT: len(vm.devices) - len(assigned)}
    if others:
        table[_ASSIGNED_DEVICES] = others
    return table


def gpus_table(node: Node) -> dict[str, Value]:
    """Return the GPUs that a node has for VMs, for an inventory; empty where there are none."""
    if not node.gpu_count:
        return {}
    return {"Gpus": {"Name": node.gpu_name, "Count": node.gpu_count, "PartitionCount": node.gpu_partitions}}


def with_gpus(
    nodes: Iterable[Node],
    hosts: Mapping[str, PsObject],
    vms: Iterable[PsObject],
    profile: Profile,
    findings: Findings,
) -> tuple[Node, ...]:
    """Return the nodes with their GPUs. A node that wasn't read is assumed to have the same as another node."""
    vms_by_node: dict[str, list[PsObject]] = {}
    for vm in vms:
        if vm.has(_WHOLE_COUNT, _PARTITION_COUNT):
            vms_by_node.setdefault(short_name(vm.text("ComputerName", "PSComputerName")), []).append(vm)
    listed = tuple(nodes)
    gpus_by_node = {key: _gpus_of(host, vms_by_node.get(key, []), profile, findings) for key, host in hosts.items()}
    fallback = next((gpus for gpus in gpus_by_node.values() if gpus is not None and gpus.number), None)
    if fallback is None:
        return listed
    if any(host.has("Gpus") for host in hosts.values()):
        fallback = _Gpus()  # written by hvgui or added by hand, so a node without them has none
    return tuple(_with_node_gpus(node, gpus_by_node.get(short_name(node.name)), fallback, findings) for node in listed)


def _with_node_gpus(node: Node, gpus: _Gpus | None, fallback: _Gpus, findings: Findings) -> Node:
    if gpus is None and fallback.number:
        findings.assumed(
            "The node's GPUs couldn't be read. It was assumed to have the same GPUs as another node.", node.name
        )
    gpus = fallback if gpus is None else gpus
    return replace(node, gpu_count=gpus.number, gpu_name=gpus.name, gpu_partitions=gpus.partitions)


def _gpus_of(host: PsObject, vms: list[PsObject], profile: Profile, findings: Findings) -> _Gpus | None:
    """Return the GPUs of one node, or None if the inventory doesn't say."""
    if host.has("Gpus"):
        gpus = host.child("Gpus")
        count = gpus.count("Count", most=MAX_GPUS) or 0
        parts = gpus.count("PartitionCount", most=MAX_PARTITIONS) or 0
        return _Gpus(count, gpus.text("Name") or _GPU, parts) if count else _Gpus()
    if not host.has(_DISMOUNTED, _PARTITIONABLE):
        if host.child("OperatingSystem").text("Version").startswith(_OLD_WINDOWS):
            return _Gpus()
        return None
    dismounted = _dismounted_gpus(host, vms)
    partitionable = list(_partitionable_gpus(host))
    has_partition = any(vm.count(_PARTITION_COUNT, most=_MAX_DEVICES) for vm in vms)
    gives_partitions = profile.functional_level >= first_level_of(DeviceKind.PARTITION, is_clustered=True)
    # A node of the lab offers either whole GPUs or partitions.
    prefers_partitions = has_partition or (gives_partitions and not dismounted.number)
    if not partitionable or not prefers_partitions:
        return dismounted
    if dismounted.number:
        where = host.text("ComputerName", "Name")
        findings.unsure(
            Topic.NODE_DEVICES,
            where,
            "Some of its GPUs are partitioned and others are dismounted. The dismounted ones were ignored.",
        )
    fewest = min(gpu.partitions for gpu in partitionable)
    return _Gpus(min(len(partitionable), MAX_GPUS), _commonest(gpu.name for gpu in partitionable), fewest)


def _partitionable_gpus(host: PsObject) -> Iterator[_Gpus]:
    for gpu in host.objects(_PARTITIONABLE):
        parts = gpu.count("PartitionCount", most=65_535)
        if parts:
            yield _Gpus(1, gpu.text("VideoController") or _name_by_vendor(gpu.text("Name")), min(parts, MAX_PARTITIONS))


def _dismounted_gpus(host: PsObject, vms: list[PsObject]) -> _Gpus:
    """Return the GPUs for direct assignment, both free ones and those already assigned to VMs."""
    devices = (*host.objects(_DISMOUNTED), *(device for vm in vms for device in vm.objects(_ASSIGNED_DEVICES)))
    by_place = {place: device for device in devices if (place := device.text("LocationPath", "InstanceID"))}
    names = [_name_by_vendor(device.text("InstanceID")) for device in by_place.values() if _is_gpu(device)]
    if names:
        return _Gpus(min(len(names), MAX_GPUS), _commonest(names))
    return _Gpus()


def _commonest(names: Iterable[str]) -> str:
    return Counter(names).most_common(1)[0][0]


def _non_gpu_names(vm: PsObject) -> Iterator[str]:
    """Return the names of a VM's directly assigned devices that aren't GPUs."""
    for device in vm.objects(_ASSIGNED_DEVICES):
        if not _is_gpu(device):
            yield _OTHER_DEVICES.get(device.text("ClassCode")[:2], _OTHER_DEVICES["FF"])


def _is_gpu(device: PsObject) -> bool:
    kind = device.text("ClassCode")
    vendor = _VENDOR.search(device.text("InstanceID"))
    if kind:
        return kind.startswith(_DISPLAY)
    # A VM that gets its device from a pool has no specific one until it starts. Pools are meant for GPUs.
    return vendor is None or vendor[1].upper() in _GPU_VENDORS


def _name_by_vendor(path: str) -> str:
    vendor = _VENDOR.search(path)
    make = _VENDORS.get(vendor[1].upper()) if vendor else None
    return f"{make} {_GPU}" if make else _GPU
