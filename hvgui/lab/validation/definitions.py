"""What a validation test consists of, when it applies, and the cluster that it examines."""

from collections.abc import Callable, Collection, Iterable, Iterator
from functools import cached_property, partial
from itertools import chain, islice

import msgspec

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.network import Link, Network
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.storage import Lun, LunUse
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.validation import (
    Category,
    Listing,
    ValidationFinding,
    Verdict,
)
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.misconfigurations import Misconfiguration
from hvgui.cluster.rules.quorum import model_of
from hvgui.cluster.rules.storage.storage_access import is_working, lun_is_online
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.ids import LunId, NetworkId, NodeId
from hvgui.cluster.values.names import list_names
from hvgui.exchange.building.cluster_builder import Platform
from hvgui.lab.failures.crashes import ClusterState
from hvgui.lab.validation import required_facts
from hvgui.lab.validation.unknowns import Basis, Examined, UnknownFact, examined, node_failures
from hvgui.requests.failover_rules.n_minus_1 import SpareCapacity
from hvgui.requests.health.report import HealthFinding
from hvgui.requests.verdicts.quorum_findings import no_witness

NOT_KNOWN = "not read"
"""Stands in a listing for a value that the import doesn't have."""
_ITEMS_BETWEEN_PAUSES = 64
"""How many items a test processes before it pauses."""


class ValidatedCluster:
    """A cluster that is being validated. It doesn't change meanwhile."""

    def __init__(
        self,
        cluster: Cluster,
        take_offline: frozenset[LunId] = frozenset(),
        *,
        is_formed: bool = True,
        state: ClusterState | None = None,
        yield_control: Callable[[], None] = lambda: None,
    ) -> None:
        self.cluster = cluster
        self.take_offline = take_offline
        self.state = state or ClusterState(cluster)
        self.is_formed = is_formed
        """False: the servers aren't a cluster yet."""
        self.is_imported = is_imported(cluster)
        self.yield_control = yield_control
        self._unknown: dict[Basis, tuple[UnknownFact, ...]] = {}

    def each[T](self, items: Iterable[T]) -> Iterator[T]:
        """Return the items one by one, and pause from time to time."""
        return chain.from_iterable(self._batches(iter(items)))

    def _batches[T](self, items: Iterator[T]) -> Iterator[tuple[T, ...]]:
        while batch := tuple(islice(items, _ITEMS_BETWEEN_PAUSES)):
            self.yield_control()
            yield batch

    @cached_property
    def nodes(self) -> tuple[Node, ...]:
        """Return the nodes that can be tested: those that are up in the cluster, or all without a cluster."""
        return tuple(node for node in self.members if not self.is_formed or is_working(self.cluster, node.id))

    @cached_property
    def members(self) -> tuple[Node, ...]:
        """Return the nodes that belong to the cluster, up or down."""
        return tuple(self.cluster.member_nodes)

    @cached_property
    def silent_nodes(self) -> tuple[Node, ...]:
        """Return the nodes that can't be tested."""
        responding = {node.id for node in self.nodes}
        return tuple(node for node in self.members if node.id not in responding)

    @property
    def luns(self) -> Iterator[Lun]:
        """Return all LUNs, as `each` does."""
        return self.each(self.cluster.luns.values())

    @cached_property
    def networks(self) -> tuple[Network, ...]:
        """Return the networks that the cluster may use."""
        return tuple(self.cluster.used_networks)

    def link(self, node: NodeId, network: NetworkId) -> Link | None:
        """Return a node's link to a network. None: it's missing or down."""
        link = self.cluster.links.get((node, network))
        if link is not None and link.goodput_bytes_per_second > 0:
            return link
        return None

    @cached_property
    def in_use(self) -> frozenset[LunId]:
        """Return the LUNs in use. They are only tested with permission.

        No disk is in use before the cluster exists.
        """
        if not self.is_formed:
            return frozenset()
        return frozenset(
            lun.id
            for lun in self.cluster.luns.values()
            if (lun.use is not LunUse.AVAILABLE or self.cluster.vms_on_lun(lun.id))
            and lun_is_online(self.cluster, lun.id)
        )

    @cached_property
    def tested_disks(self) -> tuple[Lun, ...]:
        """Return the LUNs to test."""
        skipped = self.in_use - self.take_offline
        return tuple(lun for lun in self.cluster.luns.values() if lun.id not in skipped)

    @cached_property
    def clustered_vms(self) -> tuple[VirtualMachine, ...]:
        """Return the clustered VMs."""
        return tuple(vm for vm in self.each(self.cluster.vms.values()) if vm.highly_available and not vm.is_template)

    @cached_property
    def essential_nodes(self) -> list[Node]:
        """Return the nodes whose failure stops the cluster."""
        spare = SpareCapacity(self.cluster)
        return [node for node in self.members if node.is_up and not spare.keeps_quorum((node.id,))]

    @cached_property
    def no_witness(self) -> HealthFinding | None:
        """Return the finding that the cluster has no witness."""
        stopping = [] if self.cluster.absent_nodes else self.essential_nodes
        return no_witness(self.cluster, stopping)

    def unknown(self, rests_on: required_facts.Bases) -> list[UnknownFact]:
        """Return what the lab lacks of these facts, each once."""
        if not self.is_imported:
            return []
        for basis in rests_on:
            if basis not in self._unknown:
                self._unknown[basis] = tuple(basis(self.cluster))
        return list(dict.fromkeys(fact for basis in rests_on for fact in self._unknown[basis]))

    def knows(self, rests_on: required_facts.Bases, node: Node) -> bool:
        """Return whether a node's value is known, and not just assumed."""
        return not any(fact.concerns(examined((node,))) for fact in self.unknown(rests_on))

    def comparable(self, rests_on: required_facts.Bases, simulated: Misconfiguration | None = None) -> tuple[Node, ...]:
        """Return the nodes whose values are known. A simulated difference is compared with the lab's values of all."""
        if simulated is not None and any(simulated.value in node.set_up_wrongly for node in self.nodes):
            return self.nodes
        return tuple(node for node in self.nodes if self.knows(rests_on, node))

    def knows_speed(self, link: Link) -> bool:
        """Return whether the speed of a link is known, and not just assumed."""
        return not source_of(self.cluster, Input.LINK_SPEED, link).is_guess

    def ends_of(self, link: Link) -> tuple[Node, Network]:
        """Return the node and the network of a link."""
        return self.cluster.nodes[link.node], self.cluster.networks[link.network]

    def named(self, names: Collection[str]) -> list[Node]:
        """Return the nodes with these names."""
        return [node for node in self.members if node.name in names]

    def system_of(self, node: Node) -> str:
        """Return the name of the node's operating system."""
        return node.installation.system or Platform.of(self.cluster.profile).server

    def name(self, node: NodeId) -> str:
        """Return the name of a node."""
        return self.cluster.nodes[node].name


Check = Callable[[ValidatedCluster], Iterable[ValidationFinding]]
"""The body of a test, which yields its findings."""
Need = Callable[[ValidatedCluster], str]
"""A precondition of a test. It returns why the test isn't applicable, or an empty text if it is."""


def always_applicable(_: ValidatedCluster) -> str:
    """Return no reason: the test is always applicable."""
    return ""


class ValidationTest(msgspec.Struct, frozen=True):
    """One test. `needs` returns why it isn't applicable. Empty: it is."""

    id: str
    category: Category
    title: str
    about: str
    check: Check
    needs: Need = always_applicable
    listing: Callable[[ValidatedCluster], Listing] | None = None


def validation_test(
    test_id: str,
    title: str,
    about: str,
    check: Check,
    needs: Need = always_applicable,
    listing: Callable[[ValidatedCluster], Listing] | None = None,
) -> ValidationTest:
    """Return a test of the category with which its ID begins."""
    category, _ = test_id.split(".")
    return ValidationTest(test_id, Category[category.upper()], title, about, check, needs, listing)


def unreachable_node_findings(subject: ValidatedCluster) -> Iterator[ValidationFinding]:
    """Return a finding for each node that can't be tested."""
    for node in subject.silent_nodes:
        make_finding = warning_finding if node.saves_power else failure_finding
        yield make_finding(
            node,
            f"{node.name} is {node.state_text} and couldn't be tested.",
            "Bring the node up and validate again.",
            code="node-not-up",
        )


# Preconditions of tests


def needs_several_nodes(subject: ValidatedCluster) -> str:
    """Return why the test isn't applicable: it needs more than one node."""
    if len(subject.nodes) > 1:
        return ""
    return "Fewer than two nodes are responding, so there is nothing to compare."


def needs_cluster(subject: ValidatedCluster) -> str:
    """Return why the test isn't applicable: it needs an existing cluster."""
    if subject.is_formed:
        return ""
    return "These servers don't form a cluster yet."


def needs_storage_system(subject: ValidatedCluster) -> str:
    """Return why the test isn't applicable: it needs shared storage."""
    if subject.cluster.sans:
        return ""
    return "This cluster has no storage system."


def needs_testable_disks(subject: ValidatedCluster) -> str:
    """Return why the test isn't applicable: it needs a disk that may be tested."""
    if not subject.cluster.luns:
        return "This cluster has no shared disks."
    if subject.tested_disks:
        return ""
    return (
        "All disks are online and in use, so they were skipped. Testing a disk takes it offline, together with "
        "everything that uses it. To test disks, select them for the validation."
    )


def _needs_cluster_with(subject: ValidatedCluster, part: object, why_not: str) -> str:
    return needs_cluster(subject) or ("" if part else why_not)


def needs_disks(subject: ValidatedCluster) -> str:
    """Return why the test isn't applicable: it needs a cluster with shared disks."""
    return _needs_cluster_with(subject, subject.cluster.luns, "This cluster has no shared disks.")


def needs_pool(subject: ValidatedCluster) -> str:
    """Return why the test isn't applicable: it needs Storage Spaces Direct."""
    return _needs_cluster_with(
        subject, subject.cluster.pool.exists, "This cluster has no pool of Storage Spaces Direct."
    )


def needs_shared_volumes(subject: ValidatedCluster) -> str:
    """Return why the test isn't applicable: it needs Cluster Shared Volumes."""
    return _needs_cluster_with(subject, subject.cluster.volumes, "This cluster has no Cluster Shared Volumes.")


def needs_vms(subject: ValidatedCluster) -> str:
    """Return why the test isn't applicable: it needs clustered VMs."""
    return _needs_cluster_with(subject, subject.clustered_vms, "This cluster has no clustered virtual machines.")


def needs_witness(subject: ValidatedCluster) -> str:
    """Return why the test isn't applicable: it needs a quorum model with a witness."""
    return _needs_cluster_with(
        subject, model_of(subject.cluster).has_witness, "The quorum model Node Majority has no witness."
    )


def needs_vms_and_nodes(subject: ValidatedCluster) -> str:
    """Return why the test isn't applicable: it needs VMs and several nodes."""
    # Even if no VM could be read, it may be certain that a node's failure stops the cluster.
    may_have_vms = (
        not subject.clustered_vms and subject.unknown(required_facts.VMS) and subject.unknown((node_failures,))
    )
    reason = needs_cluster(subject) if may_have_vms else needs_vms(subject)
    return reason or needs_several_nodes(subject)


APPLIES_BY: dict[Need, required_facts.Bases] = {
    needs_several_nodes: required_facts.NODES,
    needs_storage_system: required_facts.DISKS,
    needs_testable_disks: required_facts.DISKS,
    needs_shared_volumes: required_facts.VOLUMES,
    needs_disks: required_facts.DISKS,
    needs_pool: required_facts.POOL,
    needs_witness: required_facts.QUORUM,
    needs_vms: required_facts.VMS,
    needs_vms_and_nodes: (*required_facts.NODES, *required_facts.VMS),
}
"""The facts that decide whether a test applies. A cluster whose VMs weren't read isn't one without VMs."""


# Creating findings


def _trouble_finding(
    verdict: Verdict,
    about: str | Examined,
    sentence: str,
    remedy: str = "",
    *,
    code: str = "",
    of: Iterable[Examined] = (),
    consequence: str = "",
    detail: str = "",
) -> ValidationFinding:
    """Return a finding that gives its test a verdict.

    `about` is the record that it concerns, or a name for the records in `of`. `sentence` is its title, and `detail` has
    figures or lists. `code` identifies the cause for programs.
    """
    if not isinstance(about, str):
        of = (about,)
        about = about.name
    text = " ".join(filter(None, (sentence, consequence, detail)))
    title = sentence.removesuffix(".")
    return ValidationFinding(verdict, about, text, remedy, code, examined(of), title, consequence)


failure_finding = partial(_trouble_finding, Verdict.FAILED)
warning_finding = partial(_trouble_finding, Verdict.WARNING)


def info_finding(about: str, sentence: str, *, code: str = "") -> ValidationFinding:
    """Return a finding for information."""
    return ValidationFinding(Verdict.SUCCESS, about, sentence, code=code)


def names_text(names: Iterable[str], most: int = 4) -> str:
    """Return names as `A`, `A and B`, or `A, B, C, D and 5 more`."""
    listed = list(names)
    return list_names(listed, most) if listed else "none"
