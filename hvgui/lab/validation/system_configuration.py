"""Tests whether all nodes are configured alike and can run VMs."""

from collections import defaultdict
from collections.abc import Callable, Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.releases.profiles import capabilities, runs_version
from hvgui.cluster.results.validation import ValidationFinding
from hvgui.cluster.rules.consistency import beyond_limits
from hvgui.cluster.rules.live_migration import LIVE_WORKGROUPS_FROM
from hvgui.cluster.rules.misconfigurations import Misconfiguration
from hvgui.cluster.rules.versions import has_next, needs_slat, next_release, release_of, version_of
from hvgui.cluster.values.units import format_bytes
from hvgui.lab.validation import required_facts
from hvgui.lab.validation.definitions import (
    Check,
    ValidatedCluster,
    failure_finding,
    names_text,
    needs_several_nodes,
    validation_test,
    warning_finding,
)

_FIRST_LEVEL_WITH_WORKGROUPS = 9
"""The functional level from which a cluster needs no domain: Windows Server 2016."""


def _sameness_check(
    code: str,
    facts: required_facts.Bases,
    value: Callable[[ValidatedCluster, Node], str],
    text: str,
    remedy: str,
    consequence: str = "The cluster fails validation.",
    *,
    simulated: Misconfiguration | None = None,
    fails: bool = True,
) -> Check:
    """Return a check that all nodes have the same value. The smallest group is named first.

    `simulated`: how the lab simulates a difference.
    """
    make_finding = failure_finding if fails else warning_finding

    def check(subject: ValidatedCluster) -> Iterator[ValidationFinding]:
        groups: defaultdict[str, list[str]] = defaultdict(list)
        for node in subject.comparable(facts, simulated):
            groups[value(subject, node)].append(node.name)
        if len(groups) < 2:
            return
        fewest_first = sorted(groups.items(), key=lambda group: (len(group[1]), group[0]))
        detail = "; ".join(f"{names_text(nodes)}: {group_value or 'none'}" for group_value, nodes in fewest_first)
        _, smallest_group = fewest_first[0]
        yield make_finding(
            names_text(smallest_group),
            text,
            remedy,
            code=code,
            consequence=consequence,
            detail=f"{detail}.",
            of=subject.named(smallest_group),
        )

    return check


def _check_versions(subject: ValidatedCluster) -> Iterator[ValidationFinding]:
    """Check the Windows versions. Two consecutive releases mean that a rolling upgrade is in progress."""
    profile = capabilities(subject.cluster.profile)
    releases = {capabilities(release_of(subject.cluster, node.id)).functional_level for node in subject.nodes}
    if profile.features.rolling_upgrade and releases == {profile.functional_level, profile.functional_level + 1}:
        upgraded = [node.name for node in subject.nodes if has_next(subject.cluster, node.id)]
        upgraded_names = names_text(upgraded)
        verb = "runs" if len(upgraded) == 1 else "run"
        text = "A rolling upgrade is unfinished."
        detail = f"{upgraded_names} already {verb} the next release."
        yield warning_finding(
            upgraded_names,
            text,
            "Upgrade the other nodes within four weeks.",
            code="mixed-releases",
            consequence="New VMs get the old configuration version, and volumes must not be created or resized.",
            detail=detail,
            of=subject.named(upgraded),
        )
        vms = [vm.name for vm in subject.cluster.vms.values() if _is_too_old(subject.cluster, vm)]
        if vms:
            yield warning_finding(
                upgraded_names,
                f"{upgraded_names} can't run {names_text(vms)} because the configuration version is too old.",
                "Shut them down, and update their configuration version.",
                code="vm-version-too-old",
                consequence="They can't run on the upgraded nodes.",
                of=subject.named(upgraded),
            )
        return
    check_releases = _sameness_check(
        "uneven-releases",
        required_facts.RELEASES,
        ValidatedCluster.system_of,
        "The nodes run different releases of Windows.",
        "Install the same release on all nodes.",
        simulated=Misconfiguration.RELEASE,
    )
    yield from check_releases(subject)


def _is_too_old(cluster: Cluster, vm: VirtualMachine) -> bool:
    """Return whether the next release can't run a VM."""
    following = next_release(capabilities(cluster.profile))
    return vm.highly_available and following is not None and not runs_version(following, version_of(cluster, vm))


def _check_domain(subject: ValidatedCluster) -> Iterator[ValidationFinding]:
    cluster_domain = subject.cluster.domain.lower()
    level = subject.cluster.profile.functional_level
    nodes = [
        node
        for node in subject.nodes
        if subject.knows(required_facts.DOMAIN, node) or Misconfiguration.DOMAIN.value in node.set_up_wrongly
    ]
    if (
        level >= _FIRST_LEVEL_WITH_WORKGROUPS
        and len(nodes) == len(subject.nodes)
        and not any(node.domain for node in nodes)
    ):
        if level < LIVE_WORKGROUPS_FROM:
            yield warning_finding(
                subject.cluster.name,
                "No node is joined to a domain.",
                "Join all nodes to the same domain.",
                code="workgroup",
                consequence="Virtual machines can't live migrate in such a cluster before Windows Server 2025.",
            )
        return
    domains = {node.domain.lower() for node in nodes if node.domain}
    for node in nodes:
        if not node.domain:
            yield failure_finding(
                node,
                f"{node.name} isn't joined to a domain.",
                "Join the node to the domain of the other nodes.",
                code="no-domain",
                consequence="It can't join the cluster again.",
            )
        elif cluster_domain and node.domain.lower() != cluster_domain:
            text = (
                f"{node.name} is joined to the domain {node.domain}, but the cluster belongs to "
                f"{subject.cluster.domain}."
            )
            yield failure_finding(
                node,
                text,
                f"Join it to {subject.cluster.domain}.",
                code="other-domain",
                consequence="All nodes of a cluster must be in the same domain.",
            )
    if not cluster_domain and len(domains) > 1:
        domain_names = ", ".join(sorted(domains))
        yield failure_finding(
            subject.cluster.name,
            f"The nodes are joined to different domains: {domain_names}.",
            "Join all nodes to the same domain.",
            code="uneven-domains",
            consequence="All nodes of a cluster must be in the same domain.",
        )


def _check_drivers(subject: ValidatedCluster) -> Iterator[ValidationFinding]:
    for node in subject.nodes:
        if node.installation.unsigned_drivers:
            yield warning_finding(
                node,
                f"{node.name} has unsigned drivers: {names_text(node.installation.unsigned_drivers)}.",
                "Install signed drivers from their manufacturers.",
                code="unsigned-drivers",
                consequence="Their origin can't be verified.",
            )


def _check_cluster_service(subject: ValidatedCluster) -> Iterator[ValidationFinding]:
    for node in subject.nodes:
        if not node.installation.cluster_service_automatic:
            yield failure_finding(
                node,
                f"The Cluster service of {node.name} doesn't start automatically.",
                "Set its start type to Automatic.",
                code="service-not-automatic",
                consequence="The node stays out of the cluster after a restart.",
            )


def _check_required_services(subject: ValidatedCluster) -> Iterator[ValidationFinding]:
    for node in subject.nodes:
        if node.installation.stopped_services:
            text = (
                f"Services that the cluster requires aren't running on {node.name}: "
                f"{names_text(node.installation.stopped_services)}."
            )
            yield failure_finding(
                node,
                text,
                "Start them, and set their start type to Automatic.",
                code="services-stopped",
                consequence="The cluster fails validation.",
            )


def _check_memory_dump(subject: ValidatedCluster) -> Iterator[ValidationFinding]:
    for node in subject.nodes:
        if not node.installation.memory_dump:
            yield warning_finding(
                node,
                f"{node.name} doesn't save a memory dump.",
                "Select a kernel memory dump under Startup and Recovery.",
                code="no-memory-dump",
                consequence="If Windows stops unexpectedly, the cause can't be analyzed.",
            )


def _check_virtualization(subject: ValidatedCluster) -> Iterator[ValidationFinding]:
    for node in subject.nodes:
        if not node.hardware_virtualisation:
            yield failure_finding(
                node,
                f"{node.name} has no hardware virtualization, or it is disabled in the firmware.",
                "Enable Intel VT or AMD-V, or use another processor.",
                code="no-virtualization",
                consequence="Virtual machines can't start there.",
            )


def _check_processor_features(subject: ValidatedCluster) -> Iterator[ValidationFinding]:
    """Check for features that a node lacks but others of its vendor have. A VM booted on those can't move to it."""
    nodes = subject.comparable(required_facts.PROCESSORS)
    for vendor in dict.fromkeys(node.processor.vendor for node in nodes):
        vendor_nodes = [node for node in nodes if node.processor.vendor == vendor]
        offered = dict.fromkeys(feature for node in vendor_nodes for feature in node.processor.features)
        for node in vendor_nodes:
            lacking = [feature for feature in offered if feature not in node.processor.features]
            if lacking:
                yield warning_finding(
                    node,
                    f"The processors of {node.name} lack features of other nodes.",
                    "Turn on processor compatibility for these virtual machines, or use the same processors in "
                    "all nodes.",
                    code="uneven-features",
                    consequence="Virtual machines that use them can't live migrate to it.",
                    detail=f"It lacks {names_text(lacking, 6)}.",
                )
    lacking_slat = [node for node in nodes if not node.processor.slat]
    if needs_slat(subject.cluster.profile):
        for node in lacking_slat:
            yield failure_finding(
                node,
                f"The processors of {node.name} lack Second Level Address Translation.",
                "Replace the processors.",
                code="no-slat",
                consequence="Hyper-V of this release requires it.",
            )
    elif 0 < len(lacking_slat) < len(nodes):
        without = names_text(node.name for node in lacking_slat)
        yield warning_finding(
            without,
            f"{without} has no Second Level Address Translation.",
            "Use processors with SLAT in all nodes.",
            code="uneven-slat",
            consequence="Virtual machines need more memory and processor time there.",
            of=lacking_slat,
        )


def _check_hardware(subject: ValidatedCluster) -> Iterator[ValidationFinding]:
    check_memory = _sameness_check(
        "uneven-memory",
        required_facts.MEMORY,
        lambda _, node: format_bytes(node.memory_bytes),
        "The nodes have different amounts of memory.",
        _UNEVEN_HARDWARE_ADVICE,
        "A small node may not be able to replace a large one.",
        fails=False,
    )
    check_processors = _sameness_check(
        "uneven-processors",
        required_facts.PROCESSORS,
        lambda _, node: f"{node.processor.sockets} × {node.processor.model} ({node.processor.logical} logical)",
        "The nodes have different processors.",
        _UNEVEN_HARDWARE_ADVICE,
        "A small node may not be able to replace a large one.",
        fails=False,
    )
    yield from check_memory(subject)
    yield from check_processors(subject)


_UNEVEN_HARDWARE_ADVICE = "Plan for the smallest node, which must be able to replace the largest one."


def _check_limits(subject: ValidatedCluster) -> Iterator[ValidationFinding]:
    for sentence in subject.each(beyond_limits(subject.cluster.record())):
        about = sentence.partition(":")[0]
        yield failure_finding(
            about,
            "The cluster exceeds the limits of its release.",
            f"Stay within the limits of Windows Server {subject.cluster.profile.title}.",
            code="beyond-limits",
            consequence="Such a configuration isn't supported.",
            detail=sentence,
        )


TESTS = (
    validation_test(
        "system.active-directory",
        "Validate Active Directory Configuration",
        "Checks that all nodes are joined to the same domain.",
        _check_domain,
    ),
    validation_test(
        "system.drivers", "Validate All Drivers Signed", "Checks that all drivers are signed.", _check_drivers
    ),
    validation_test(
        "system.cluster-service",
        "Validate Cluster Service and Driver Settings",
        "Checks that the Cluster service starts automatically.",
        _check_cluster_service,
    ),
    validation_test(
        "system.memory-dump",
        "Validate Memory Dump Settings",
        "Checks that nodes save a memory dump when Windows stops unexpectedly.",
        _check_memory_dump,
    ),
    validation_test(
        "system.installation-option",
        "Validate Operating System Installation Option",
        "Checks that all nodes use the full installation, or all use Server Core.",
        _sameness_check(
            "uneven-options",
            required_facts.OPTIONS,
            lambda _, node: node.installation.option.value,
            "The nodes have different installation options.",
            "Use the same installation option on all nodes.",
            simulated=Misconfiguration.OPTION,
        ),
        needs_several_nodes,
    ),
    validation_test(
        "system.required-services",
        "Validate Required Services",
        "Checks that the services that a cluster requires are running.",
        _check_required_services,
    ),
    validation_test(
        "system.architecture",
        "Validate Same Processor Architecture",
        "Checks that all nodes have the same processor architecture.",
        _sameness_check(
            "uneven-architectures",
            required_facts.ARCHITECTURES,
            lambda _, node: node.installation.architecture,
            "The nodes have different processor architectures.",
            "Use x64 servers for all nodes.",
        ),
        needs_several_nodes,
    ),
    validation_test(
        "system.versions",
        "Validate Operating System Versions",
        "Checks that all nodes run the same release of Windows.",
        _check_versions,
        needs_several_nodes,
    ),
    validation_test(
        "system.service-packs",
        "Validate Service Pack Levels",
        "Checks that all nodes have the same service pack.",
        _sameness_check(
            "uneven-service-packs",
            required_facts.RELEASES,
            lambda _, node: node.installation.service_pack,
            "The nodes have different service packs.",
            "Install the same service pack on all nodes.",
            simulated=Misconfiguration.SERVICE_PACK,
        ),
        needs_several_nodes,
    ),
    validation_test(
        "system.updates",
        "Validate Software Update Levels",
        "Checks that all nodes have the same software updates.",
        _sameness_check(
            "uneven-updates",
            required_facts.UPDATES,
            lambda _, node: ", ".join(sorted(node.installation.updates)),
            "The nodes have different software updates.",
            "Install the same updates on all nodes.",
            "They may behave differently.",
            simulated=Misconfiguration.UPDATE,
            fails=False,
        ),
        needs_several_nodes,
    ),
    validation_test(
        "system.system-drive",
        "Validate System Drive Variable",
        "Checks that all nodes have the same system drive letter, and free space there.",
        _sameness_check(
            "uneven-system-drives",
            required_facts.SYSTEM_DRIVES,
            lambda _, node: node.system_drive.upper(),
            "The nodes have different system drive letters.",
            "Use the same system drive letter on all nodes.",
            "The path of ClusterStorage isn't the same on all of them.",
            simulated=Misconfiguration.SYSTEM_DRIVE,
        ),
        needs_several_nodes,
    ),
    validation_test(
        "system.manufacturers",
        "Validate Matching Processor Manufacturers",
        "Checks that all processors are from the same vendor. Virtual machines can't live migrate between Intel "
        "and AMD.",
        _sameness_check(
            "uneven-vendors",
            required_facts.PROCESSORS,
            lambda _, node: node.processor.vendor,
            "The nodes have processors of different manufacturers.",
            "Use processors from the same vendor in all nodes.",
            "Virtual machines can't live migrate between Intel and AMD.",
        ),
        needs_several_nodes,
    ),
    validation_test(
        "system.features",
        "Validate Processor Features",
        "Checks that the processors of all nodes support the same features.",
        _check_processor_features,
        needs_several_nodes,
    ),
    validation_test(
        "system.hardware",
        "Validate Memory and Processors",
        "Checks that all nodes have the same amount of memory and processors.",
        _check_hardware,
        needs_several_nodes,
    ),
    validation_test(
        "system.virtualisation",
        "Validate Hardware Virtualization",
        "Checks that virtual machines can run on all nodes.",
        _check_virtualization,
    ),
    validation_test(
        "system.limits",
        "Validate Platform Limits",
        "Checks that nodes and virtual machines are within the limits of the platform.",
        _check_limits,
    ),
)
"""In the order of the wizard."""
