"""Tests that list the hardware and software of each node."""

from collections.abc import Callable, Iterator

from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.sources import Input
from hvgui.cluster.results.validation import Listing, ValidationFinding
from hvgui.cluster.rules.knowledge.assumed_figures import (
    rests_on_stand_in,
)
from hvgui.cluster.rules.storage.storage_access import path_bytes_per_second, path_is_up
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.units import format_bytes, format_link_speed, format_rate
from hvgui.lab.validation import required_facts
from hvgui.lab.validation.definitions import (
    NOT_KNOWN,
    Check,
    ValidatedCluster,
    ValidationTest,
    failure_finding,
    names_text,
    needs_storage_system,
    unreachable_node_findings,
    validation_test,
    warning_finding,
)

_UNKNOWN = "unknown"


def _listing_by_node(
    *headings: str, row: Callable[[ValidatedCluster, Node], tuple[str, ...]]
) -> Callable[[ValidatedCluster], Listing]:
    """Return a function that makes a listing with a row for each node."""

    def listing(subject: ValidatedCluster) -> Listing:
        return Listing(("Node", *headings), tuple((node.name, *row(subject, node)) for node in subject.nodes))

    return listing


def _cells_if_known(
    subject: ValidatedCluster, node: Node, needed_facts: required_facts.Bases, *cells: str
) -> tuple[str, ...]:
    """Return the cells, unless their values are only assumed."""
    if subject.knows(needed_facts, node):
        return cells
    return (NOT_KNOWN,) * len(cells)


def _cell_unless_imported(subject: ValidatedCluster, value: str) -> str:
    """Return the cell for a normal value that no import reads, and that is therefore unknown in a real cluster."""
    return NOT_KNOWN if subject.is_imported else value


def _system_cells(subject: ValidatedCluster, node: Node) -> tuple[str, ...]:
    return (
        node.manufacturer or _UNKNOWN,
        node.model or _UNKNOWN,
        *_cells_if_known(subject, node, required_facts.DOMAIN, node.domain or "none"),
        *_cells_if_known(subject, node, required_facts.SYSTEM_DRIVES, node.system_drive),
    )


def _processor_cells(subject: ValidatedCluster, node: Node) -> tuple[str, ...]:
    processor = node.processor
    shape = processor.shape
    slat = "yes" if processor.slat else "no"
    cells = _cells_if_known(
        subject, node, required_facts.PROCESSORS, processor.model, shape, str(processor.logical), slat
    )
    virtualization = _cell_unless_imported(subject, "yes") if node.hardware_virtualisation else "no"
    return (*cells, virtualization)


def _memory_cells(subject: ValidatedCluster, node: Node) -> tuple[str, ...]:
    cluster = subject.cluster
    is_use_assumed = rests_on_stand_in(cluster, node, Input.VM_MEMORY)
    sizes = (
        format_bytes(node.memory_bytes),
        format_bytes(node.root_reserve_bytes),
        marked(format_bytes(cluster.assigned_bytes_on(node.id)), is_use_assumed),
        marked(format_bytes(max(0, cluster.free_bytes_on(node.id))), is_use_assumed),
    )
    return _cells_if_known(subject, node, required_facts.MEMORY, *sizes)


def _operating_system_cells(subject: ValidatedCluster, node: Node) -> tuple[str, ...]:
    return (
        *_cells_if_known(
            subject, node, required_facts.RELEASES, subject.system_of(node), node.installation.service_pack or "none"
        ),
        *_cells_if_known(subject, node, required_facts.OPTIONS, node.installation.option.value),
        *_cells_if_known(subject, node, required_facts.ARCHITECTURES, node.installation.architecture),
    )


def _update_cells(subject: ValidatedCluster, node: Node) -> tuple[str, ...]:
    return _cells_if_known(subject, node, required_facts.UPDATES, ", ".join(node.installation.updates) or "none")


def _driver_cells(subject: ValidatedCluster, node: Node) -> tuple[str, ...]:
    return (", ".join(node.installation.unsigned_drivers) or _cell_unless_imported(subject, "none"),)


def _service_cells(subject: ValidatedCluster, node: Node) -> tuple[str, ...]:
    installation = node.installation
    start_type = _cell_unless_imported(subject, "automatic") if installation.cluster_service_automatic else "manual"
    stopped = ", ".join(installation.stopped_services) or _cell_unless_imported(subject, "none")
    return (start_type, stopped)


def _list_network_adapters(subject: ValidatedCluster) -> Listing:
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


def _list_storage_adapters(subject: ValidatedCluster) -> Listing:
    cluster = subject.cluster
    rows = tuple(
        (
            node.name,
            san.name,
            _cell_unless_imported(subject, format_rate(path_bytes_per_second(cluster, node.id, san.id))),
            _cell_unless_imported(subject, "up") if path_is_up(cluster, node.id, san.id) else "down",
        )
        for node in subject.each(subject.nodes)
        for san in cluster.sans.values()
    )
    return Listing(("Node", "Storage system", "Speed", "State"), rows)


def _check_unsigned_drivers(subject: ValidatedCluster) -> Iterator[ValidationFinding]:
    yield from unreachable_node_findings(subject)
    for node in subject.nodes:
        if node.installation.unsigned_drivers:
            files = names_text(node.installation.unsigned_drivers)
            yield warning_finding(
                node,
                f"{node.name} has unsigned drivers: {files}.",
                "Install signed drivers.",
                code="unsigned-drivers",
            )


def _check_nodes_have_adapters(subject: ValidatedCluster) -> Iterator[ValidationFinding]:
    yield from unreachable_node_findings(subject)
    connected_nodes = {node for node, _ in subject.cluster.links}
    for node in subject.nodes:
        if node.id not in connected_nodes:
            yield failure_finding(
                node,
                f"{node.name} has no network adapters.",
                "Connect the node to the cluster's networks.",
                code="missing-adapter",
            )


def _inventory_test(
    test_id: str,
    title: str,
    about: str,
    listing: Callable[[ValidatedCluster], Listing],
    check: Check = unreachable_node_findings,
) -> ValidationTest:
    return validation_test(test_id, title, about, check, listing=listing)


TESTS = (
    _inventory_test(
        "inventory.system",
        "List System Information",
        "Lists the manufacturer, model, domain and system drive of each node.",
        _listing_by_node("Manufacturer", "Model", "Domain", "System drive", row=_system_cells),
    ),
    _inventory_test(
        "inventory.processors",
        "List Processors",
        "Lists the processors of each node and their support for Hyper-V.",
        _listing_by_node(
            "Model", "Sockets × cores × threads", "Logical", "SLAT", "Virtualization", row=_processor_cells
        ),
    ),
    _inventory_test(
        "inventory.memory",
        "List Memory Information",
        "Lists the memory of each node: installed, reserved for the host, assigned to virtual machines, and available.",
        _listing_by_node("Installed", "Reserved for the host", "Assigned", "Available", row=_memory_cells),
    ),
    _inventory_test(
        "inventory.operating-system",
        "List Operating System Information",
        "Lists the operating system of each node.",
        _listing_by_node(
            "Operating system", "Service pack", "Installation option", "Architecture", row=_operating_system_cells
        ),
    ),
    _inventory_test(
        "inventory.updates",
        "List Software Updates",
        "Lists the software updates of each node.",
        _listing_by_node("Updates", row=_update_cells),
    ),
    _inventory_test(
        "inventory.drivers",
        "List Unsigned Drivers",
        "Lists the unsigned drivers of each node.",
        _listing_by_node("Unsigned drivers", row=_driver_cells),
        _check_unsigned_drivers,
    ),
    _inventory_test(
        "inventory.services",
        "List Services Information",
        "Lists the start type of the Cluster service, and required services that aren't running.",
        _listing_by_node("Cluster service", "Stopped", row=_service_cells),
    ),
    _inventory_test(
        "inventory.adapters",
        "List Network Adapters",
        "Lists the network adapters of each node with network, speed and address.",
        _list_network_adapters,
        _check_nodes_have_adapters,
    ),
    validation_test(
        "inventory.storage-adapters",
        "List iSCSI Host Bus Adapters",
        "Lists the path from each node to each storage system.",
        unreachable_node_findings,
        needs_storage_system,
        _list_storage_adapters,
    ),
)
"""In the order of the wizard."""
