"""Tests of networks: connections between all nodes, redundancy, speed and addresses."""

from collections import Counter
from collections.abc import Iterator
from itertools import combinations

from hvgui.cluster.records.network import SLOW_LINK, Link, Network, NetworkRole
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.results.validation import Listing, ValidationFinding
from hvgui.cluster.rules.misconfigurations import Misconfiguration, is_misconfigured
from hvgui.cluster.rules.network.connectivity import miss_share
from hvgui.cluster.rules.network.link_addresses import OUTSIDE_SUBNET, is_outside_subnet, subnet_of
from hvgui.cluster.rules.network.spare_networks import (
    WITHOUT_SPARE_NETWORK,
    WITHOUT_SPARE_PATH,
    networks_between,
    only_cluster_network,
)
from hvgui.cluster.rules.network.switchless import direct_networks, pairs_without_cable
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import format_link_speed, format_seconds
from hvgui.lab.validation.definitions import (
    ValidatedCluster,
    failure_finding,
    info_finding,
    names_text,
    needs_several_nodes,
    unreachable_node_findings,
    validation_test,
    warning_finding,
)
from hvgui.lab.validation.shared_findings import from_statement
from hvgui.requests.findings.networks import INVALID, links_with_bad_address
from hvgui.requests.verdicts.network_statements import partition_statement
from hvgui.requests.verdicts.node_statements import firewall_statement

MAX_ROUND_TRIP_SECONDS = 0.5
"""Microsoft's requirement for the networks of a cluster: an answer within half a second."""
ADVISED_ROUND_TRIP_SECONDS = 0.005
"""Our own limit. Beyond it, the round trip slows down live migration passes and redirected I/O."""
MAX_LOST_SHARE = 0.01
"""Our own limit. More lost heartbeats than this mean that something is damaged."""
_FAULTY_CABLE_BYTES_PER_SECOND = 100 * 125_000.0
"""100 Mbit/s. A link that is this slow often has a faulty cable or port."""


def _list_binding_order(subject: ValidatedCluster) -> Listing:
    ordered = sorted(subject.cluster.networks.values(), key=lambda network: (network.metric, network.id))
    rows = tuple(
        (
            network.name,
            network.role.name.replace("_", " ").lower(),
            str(network.metric),
            network.address or "unknown",
            str(len(_links_of(subject, network))),
        )
        for network in ordered
    )
    return Listing(("Network", "Role", "Metric", "Subnet", "Connected nodes"), rows)


def _links_of(subject: ValidatedCluster, network: Network) -> list[Link]:
    return [link for link in subject.cluster.links.values() if link.network == network.id]


# Configuration


def _check_configuration(subject: ValidatedCluster) -> Iterator[ValidationFinding]:
    name = subject.cluster.name
    usable = subject.networks
    if not usable:
        yield failure_finding(
            name,
            "No network allows cluster communication.",
            "Allow cluster communication on at least one network.",
            code="no-cluster-network",
            consequence="The nodes can't exchange heartbeats.",
        )
        return
    if only := only_cluster_network(subject.cluster):
        yield warning_finding(
            name,
            f"{only.name} is the only network that allows cluster communication.",
            "Add a second network with separate switches.",
            code="single-network",
            consequence=WITHOUT_SPARE_NETWORK,
            of=usable,
        )
    if all(network.role is NetworkRole.CLUSTER_ONLY for network in usable):
        yield warning_finding(
            name,
            "No network allows client access.",
            "Allow client access on one network.",
            code="no-client-network",
            consequence="Clients can't connect to the cluster.",
        )
    for network in subject.cluster.networks.values():
        if network.id not in direct_networks(subject.cluster):
            yield from _check_all_nodes_connected(subject, network)
    yield from _check_direct_cables(subject)
    yield from _check_iscsi_traffic(subject)
    for node in subject.nodes:
        if is_misconfigured(subject.cluster, node, Misconfiguration.MIGRATION_NETWORK):
            yield warning_finding(
                node,
                f"{node.name} accepts no live migrations on the networks that the cluster prefers.",
                "Select the same networks for live migration in the cluster and on its nodes.",
                code="migration-network",
                consequence="They use the management network.",
            )


def _check_direct_cables(subject: ValidatedCluster) -> Iterator[ValidationFinding]:
    """Check that a switchless cluster has a cable between every two nodes."""
    cluster = subject.cluster
    lacking = pairs_without_cable(cluster, (node.id for node in subject.nodes))
    for pair in lacking:
        ends = " and ".join(map(subject.name, pair))
        yield failure_finding(
            ends,
            f"{ends} aren't cabled to each other, although other nodes are.",
            "Without a switch, connect every pair of nodes directly.",
            code="missing-cable",
            consequence="Their storage and migration traffic has no direct path.",
            of=(cluster.nodes[node] for node in pair),
        )
    if direct_networks(cluster) and not lacking:
        text = "The nodes are cabled directly to each other. Live migrations between some of them take longer to begin."
        yield info_finding(cluster.name, text)


def _check_iscsi_traffic(subject: ValidatedCluster) -> Iterator[ValidationFinding]:
    """Check for iSCSI on a network with cluster traffic. That works, but slows down both."""
    for san in subject.cluster.sans.values():
        if san.network is not None:
            network = subject.cluster.networks[san.network]
            yield warning_finding(
                network,
                f"The network {network.name} is used for cluster communication and for iSCSI traffic to {san.name}.",
                f"Use a dedicated network for {san.name}. This is recommended, but not required.",
                code="shared-iscsi",
                consequence="Migrations and disk access slow each other down.",
            )


def _check_all_nodes_connected(subject: ValidatedCluster, network: Network) -> Iterator[ValidationFinding]:
    connected_nodes = {link.node for link in _links_of(subject, network)}
    if not connected_nodes:
        yield failure_finding(
            network,
            f"No nodes are connected to the network {network.name}.",
            "Connect the nodes to it, or remove it.",
            code="unused-network",
            consequence="The cluster can't use it.",
        )
        return
    missing = [node.name for node in subject.nodes if node.id not in connected_nodes]
    if missing:
        verb = "has" if len(missing) == 1 else "have"
        yield failure_finding(
            network,
            f"{names_text(missing)} {verb} no adapter on the network {network.name}.",
            "Connect all nodes to all networks.",
            code="missing-adapter",
            consequence="They can't communicate over it.",
        )


# Addresses


def _check_addresses(subject: ValidatedCluster) -> Iterator[ValidationFinding]:
    def place_of(link: Link) -> str:
        return f"{subject.name(link.node)} on {subject.cluster.networks[link.network].name}"

    links_by_address = links_with_bad_address(subject.cluster)
    for link in subject.each(links_by_address.get(INVALID, ())):
        yield failure_finding(
            place_of(link),
            f"{place_of(link)} has the address '{link.address[:60]}', which isn't a valid IP address.",
            "Enter a valid address.",
            code="invalid-address",
            consequence="The adapter can't be reached.",
            of=subject.ends_of(link),
        )
    for address, links in links_by_address.items():
        if address != INVALID:
            yield failure_finding(
                address,
                f"{names_text([place_of(link) for link in links])} have the same address {address}.",
                "Assign a unique address to each adapter.",
                code="duplicate-address",
                consequence="Their traffic can go to the wrong node.",
                of=[end for link in links for end in subject.ends_of(link)],
            )
    if not subject.is_imported and not any(link.address for link in subject.cluster.links.values()):
        yield info_finding(subject.cluster.name, "No addresses are known, so they couldn't be compared.")


def _check_subnets(subject: ValidatedCluster) -> Iterator[ValidationFinding]:
    networks = subject.cluster.networks.values()
    known = [(network, subnet) for network in networks if (subnet := subnet_of(network))]
    for (first, first_subnet), (second, second_subnet) in combinations(known, 2):
        if first_subnet.version == second_subnet.version and first_subnet.overlaps(second_subnet):
            yield failure_finding(
                f"{first.name} and {second.name}",
                f"{first.name} ({first_subnet}) and {second.name} ({second_subnet}) are in the same subnet.",
                "Use a separate subnet for each network.",
                code="same-subnet",
                consequence="The cluster treats them as one network.",
                of=(first, second),
            )
    for network, subnet in known:
        for link in subject.each(_links_of(subject, network)):
            if is_outside_subnet(network, link.address):
                where = f"{subject.name(link.node)} on {network.name}"
                yield failure_finding(
                    where,
                    f"{subject.name(link.node)} has the address {link.address} on {network.name}, which is outside "
                    f"the subnet {subnet}.",
                    "Assign an address in that subnet.",
                    code="outside-subnet",
                    consequence=OUTSIDE_SUBNET,
                    of=subject.ends_of(link),
                )


# Paths between nodes


def _check_communication(subject: ValidatedCluster) -> Iterator[ValidationFinding]:
    """Check heartbeats between each pair of nodes.

    No path is a failure; a single path or lost heartbeats, a warning.
    """
    cluster = subject.cluster
    for network in cluster.networks.values():
        if network.is_reported_partitioned:
            yield from_statement(partition_statement(network), network, code="reported")
    # Most nodes have nothing to report with each other, and 64 nodes make 2,016 pairs.
    has_troubled_network = any(network.partition or network.heartbeat_loss for network in subject.networks)
    sound_nodes: set[NodeId] = set()
    if subject.networks and not has_troubled_network:
        sound_nodes = {node.id for node in subject.nodes if _has_sound_links(subject, node.id)}
    for first, second in subject.each(combinations(subject.nodes, 2)):
        if first.id not in sound_nodes or second.id not in sound_nodes:
            yield from _check_pair_of_nodes(subject, first, second)


def _check_pair_of_nodes(subject: ValidatedCluster, first: Node, second: Node) -> Iterator[ValidationFinding]:
    cluster = subject.cluster
    ends = f"{first.name} and {second.name}"
    working = networks_between(cluster, first.id, second.id)
    cabled_count = sum(
        (first.id, network.id) in cluster.links and (second.id, network.id) in cluster.links
        for network in subject.networks
    )
    is_link_down = len(working) < cabled_count
    if not working:
        yield failure_finding(
            ends,
            f"{ends} can't communicate over any network.",
            "Restore their links, end the partition, or connect both nodes to a network that allows cluster "
            "communication.",
            code="link-down" if is_link_down else "no-common-network",
            consequence="They can't be in the cluster together.",
            of=(first, second),
        )
        return
    if len(working) == 1 and len(subject.networks) > 1:
        yield warning_finding(
            ends,
            f"{ends} can only communicate over {working[0].name}.",
            "Restore the other networks.",
            code="link-down" if is_link_down else "single-path",
            consequence=WITHOUT_SPARE_PATH,
            of=(first, second),
        )
    lost_share = miss_share(cluster, first.id, second.id)
    if lost_share > MAX_LOST_SHARE:
        yield warning_finding(
            ends,
            f"{lost_share:.0%} of heartbeats between {ends} are lost on all networks.",
            "Check cables, ports and adapters for damage, or increase the heartbeat threshold.",
            code="heartbeat-loss",
            consequence="The cluster may remove a node that works.",
            of=(first, second),
        )


def _has_sound_links(subject: ValidatedCluster, node: NodeId) -> bool:
    """Return whether a node's heartbeats go out over every network that the cluster may use, without loss."""
    links = (subject.link(node, network.id) for network in subject.networks)
    return all(link is not None and not link.heartbeat_loss for link in links)


def _check_latency(subject: ValidatedCluster) -> Iterator[ValidationFinding]:
    """Check the round trip time between the two slowest nodes of each network."""
    for network in subject.networks:
        links = filter(None, (subject.link(node.id, network.id) for node in subject.nodes))
        slowest = sorted(links, key=lambda link: -link.latency_seconds)[:2]
        if len(slowest) < 2:
            continue
        seconds = 2 * sum(link.latency_seconds for link in slowest)
        ends = " and ".join(subject.name(link.node) for link in slowest)
        text = f"The round-trip time between {ends} over the network {network.name} is {format_seconds(seconds)}"
        if seconds > MAX_ROUND_TRIP_SECONDS:
            yield failure_finding(
                network,
                f"{text}.",
                "Use another network, or reduce the distance between the nodes.",
                code="round-trip-too-long",
                consequence="Heartbeats may arrive too late.",
                detail=f"A cluster requires less than {format_seconds(MAX_ROUND_TRIP_SECONDS)}.",
            )
        elif seconds > ADVISED_ROUND_TRIP_SECONDS:
            yield warning_finding(
                network,
                f"{text}.",
                "Find out what delays the packets.",
                code="round-trip-long",
                consequence="That slows down live migration and redirected access.",
            )


def _check_speed(subject: ValidatedCluster) -> Iterator[ValidationFinding]:
    for network in subject.networks:
        links = [link for link in _links_of(subject, network) if link.up and subject.knows_speed(link)]
        slow = [link for link in links if link.bytes_per_second < SLOW_LINK]
        for link in subject.each(slow):
            node = subject.name(link.node)
            speed = format_link_speed(link.bytes_per_second)
            text = f"{node} is connected to the network {network.name} at only {speed}."
            advice = "Use a faster adapter."
            if link.bytes_per_second <= _FAULTY_CABLE_BYTES_PER_SECOND:
                advice += " Check the cable and the switch port."
            yield warning_finding(
                f"{node} on {network.name}",
                text,
                advice,
                code="slow-link",
                consequence="That slows down live migration and redirected access.",
                detail="At least 1 Gbit/s is recommended for live migration and Cluster Shared Volumes.",
                of=subject.ends_of(link),
            )
        speeds = Counter(link.bytes_per_second for link in links)
        if len(speeds) > 1 and not slow:
            counts_text = ", ".join(f"{count} at {format_link_speed(speed)}" for speed, count in sorted(speeds.items()))
            slowest = [subject.cluster.nodes[link.node] for link in links if link.bytes_per_second == min(speeds)]
            yield warning_finding(
                network.name,
                f"The links to the network {network.name} have different speeds.",
                "Use the same speed for all links.",
                code="uneven-links",
                consequence="The slower link limits each transfer.",
                detail=f"There are {counts_text}. It's slowest on {names_text(node.name for node in slowest)}.",
                of=(network, *slowest),
            )


def _check_firewall(subject: ValidatedCluster) -> Iterator[ValidationFinding]:
    for node in subject.nodes:
        if not node.installation.firewall_open:
            yield from_statement(firewall_statement(node), node)


TESTS = (
    validation_test(
        "network.binding-order",
        "List Network Binding Order",
        "Lists the networks in the order in which the cluster uses them.",
        unreachable_node_findings,
        listing=_list_binding_order,
    ),
    validation_test(
        "network.configuration",
        "Validate Cluster Network Configuration",
        "Checks that at least two networks allow cluster communication, and that all nodes are connected to them.",
        _check_configuration,
    ),
    validation_test(
        "network.ip",
        "Validate IP Configuration",
        "Checks that the addresses of adapters are unique.",
        _check_addresses,
    ),
    validation_test(
        "network.subnets",
        "Validate Multiple Subnet Properties",
        "Checks that each network has a separate subnet, and that the addresses of its adapters belong to it.",
        _check_subnets,
    ),
    validation_test(
        "network.communication",
        "Validate Network Communication",
        "Checks that all nodes can communicate with each other over more than one network.",
        _check_communication,
        needs_several_nodes,
    ),
    validation_test(
        "network.latency",
        "Validate Network Latency",
        "Checks that the round-trip time is less than half a second.",
        _check_latency,
        needs_several_nodes,
    ),
    validation_test(
        "network.speed",
        "Validate Network Speed",
        "Checks that links have at least 1 Gbit/s, and the same speed within a network.",
        _check_speed,
    ),
    validation_test(
        "network.firewall",
        "Validate Windows Firewall Configuration",
        "Checks that the firewalls of the nodes allow cluster traffic.",
        _check_firewall,
    ),
)
"""In the order of the wizard."""
