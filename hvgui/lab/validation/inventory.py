"""Tests that list the hardware and software of each node."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from itertools import chain

from hvgui.cluster.records.nodes import Node
from hvgui.cluster.results.validation import Category, Listing, ValidationFinding
from hvgui.cluster.rules.storage_access import path_bytes_per_second, path_is_up
from hvgui.cluster.values.units import format_bytes, format_link_speed, format_rate
from hvgui.lab.validation import bases
from hvgui.lab.validation.definitions import (
    NOT_KNOWN,
    Check,
    Need,
    ValidatedCluster,
    ValidationTest,
    always_applicable,
    failure_finding,
    names_text,
    needs_storage_system,
    unreachable_node_findings,
    warning_finding,
)

_UNKNOWN = "unknown"


def _by_node(
    *heads: str, row: Callable[[ValidatedCluster, Node], tuple[str, ...]]
) -> Callable[[ValidatedCluster], Listing]:
    """A list with a line for each node."""

    def listing(subject: ValidatedCluster) -> Listing:
        return Listing(("Node", *heads), tuple((node.name, *row(subject, node)) for node in subject.nodes))

    return listing


def _if_known(subject: ValidatedCluster, node: Node, rests_on: bases.Bases, *cells: str) -> tuple[str, ...]:
    """Return the cells, unless their values are only assumed."""
    return cells if subject.knows(rests_on, node) else (NOT_KNOWN,) * len(cells)


def _usual(subject: ValidatedCluster, value: str) -> str:
    """Return the cell for a sound value of something that no import has."""
    return NOT_KNOWN if subject.is_imported else value


def _system(subject: ValidatedCluster, node: Node) -> tuple[str, ...]:
    return (
        node.manufacturer or _UNKNOWN,
        node.model or _UNKNOWN,
        *_if_known(subject, node, bases.DOMAIN, node.domain or "none"),
        *_if_known(subject, node, bases.SYSTEM_DRIVES, node.system_drive),
    )


def _processors(subject: ValidatedCluster, node: Node) -> tuple[str, ...]:
    one = node.processor
    shape = f"{one.sockets} × {one.cores_per_socket} × {one.threads_per_core}"
    cells = _if_known(subject, node, bases.PROCESSORS, one.model, shape, str(one.logical), "yes" if one.slat else "no")
    return (*cells, _usual(subject, "yes") if node.hardware_virtualisation else "no")


def _memory(subject: ValidatedCluster, node: Node) -> tuple[str, ...]:
    cluster = subject.cluster
    sizes = (
        node.memory_bytes,
        node.root_reserve_bytes,
        cluster.assigned_bytes_on(node.id),
        max(0, cluster.free_bytes_on(node.id)),
    )
    return _if_known(subject, node, bases.MEMORY, *map(format_bytes, sizes))


def _operating_system(subject: ValidatedCluster, node: Node) -> tuple[str, ...]:
    return (
        *_if_known(subject, node, bases.RELEASES, subject.system_of(node), node.installation.service_pack or "none"),
        *_if_known(subject, node, bases.OPTIONS, node.installation.option.value),
        *_if_known(subject, node, bases.ARCHITECTURES, node.installation.architecture),
    )


def _updates(subject: ValidatedCluster, node: Node) -> tuple[str, ...]:
    return _if_known(subject, node, bases.UPDATES, ", ".join(node.installation.updates) or "none")


def _drivers(subject: ValidatedCluster, node: Node) -> tuple[str, ...]:
    return (", ".join(node.installation.unsigned_drivers) or _usual(subject, "none"),)


def _services(subject: ValidatedCluster, node: Node) -> tuple[str, ...]:
    start = _usual(subject, "automatic") if node.installation.cluster_service_automatic else "manual"
    return (start, ", ".join(node.installation.stopped_services) or _usual(subject, "none"))


def _adapters(subject: ValidatedCluster) -> Listing:
    cluster = subject.cluster
    rows = tuple(
        (
            subject.name(link.node),
            link.adapter or _UNKNOWN,
            cluster.networks[link.network].name,
            format_link_speed(link.bytes_per_second) if subject.knows_speed(link) else NOT_KNOWN,
            link.address or _UNKNOWN,
            "up" if link.up else "cut",
        )
        for link in subject.each(cluster.links.values())
    )
    return Listing(("Node", "Adapter", "Network", "Speed", "Address", "State"), rows)


def _storage_adapters(subject: ValidatedCluster) -> Listing:
    cluster = subject.cluster
    rows = tuple(
        (
            node.name,
            san.name,
            _usual(subject, format_rate(path_bytes_per_second(cluster, node.id, san.id))),
            _usual(subject, "up") if path_is_up(cluster, node.id, san.id) else "down",
        )
        for node in subject.each(subject.nodes)
        for san in cluster.sans.values()
    )
    return Listing(("Node", "Storage system", "Speed", "State"), rows)


def _answers_and_unsigned(subject: ValidatedCluster) -> Iterator[ValidationFinding]:
    yield from unreachable_node_findings(subject)
    for node in subject.nodes:
        if node.installation.unsigned_drivers:
            files = names_text(node.installation.unsigned_drivers)
            yield warning_finding(
                node.name,
                f"{node.name} has unsigned drivers: {files}.",
                "Install signed drivers.",
                code="unsigned-drivers",
                of=(node,),
            )


def _answers_and_adapters(subject: ValidatedCluster) -> Iterator[ValidationFinding]:
    tied = {node for node, _ in subject.cluster.links}
    lonely = (node for node in subject.nodes if node.id not in tied)
    without = (
        failure_finding(
            node.name,
            f"{node.name} has no network adapters.",
            "Connect the node to the cluster's networks.",
            code="missing-adapter",
            of=(node,),
        )
        for node in lonely
    )
    return chain(unreachable_node_findings(subject), without)


def _test(
    name: str,
    title: str,
    about: str,
    listing: Callable[[ValidatedCluster], Listing],
    check: Check = unreachable_node_findings,
    needs: Need = always_applicable,
) -> ValidationTest:
    return ValidationTest(f"inventory.{name}", Category.INVENTORY, title, about, check, needs, listing)


TESTS = (
    _test(
        "system",
        "List System Information",
        "Lists the manufacturer, model, domain and system drive of each node.",
        _by_node("Manufacturer", "Model", "Domain", "System drive", row=_system),
    ),
    _test(
        "processors",
        "List Processors",
        "Lists the processors of each node and their support for Hyper-V.",
        _by_node("Model", "Sockets × cores × threads", "Logical", "SLAT", "Virtualization", row=_processors),
    ),
    _test(
        "memory",
        "List Memory Information",
        "Lists the memory of each node: installed, reserved for the host, assigned to virtual machines, and available.",
        _by_node("Installed", "Reserved for the host", "Assigned", "Available", row=_memory),
    ),
    _test(
        "operating-system",
        "List Operating System Information",
        "Lists the operating system of each node.",
        _by_node("Operating system", "Service pack", "Installation option", "Architecture", row=_operating_system),
    ),
    _test(
        "updates",
        "List Software Updates",
        "Lists the software updates of each node.",
        _by_node("Updates", row=_updates),
    ),
    _test(
        "drivers",
        "List Unsigned Drivers",
        "Lists the unsigned drivers of each node.",
        _by_node("Unsigned drivers", row=_drivers),
        _answers_and_unsigned,
    ),
    _test(
        "services",
        "List Services Information",
        "Lists the start type of the Cluster service, and required services that aren't running.",
        _by_node("Cluster service", "Stopped", row=_services),
    ),
    _test(
        "adapters",
        "List Network Adapters",
        "Lists the network adapters of each node with network, speed and address.",
        _adapters,
        _answers_and_adapters,
    ),
    _test(
        "storage-adapters",
        "List iSCSI Host Bus Adapters",
        "Lists the path from each node to each storage system.",
        _storage_adapters,
        needs=needs_storage_system,
    ),
)
"""In the order of the wizard."""
