"""Builders for the entries of `required_facts.py`, and `UnknownFact`, which says what an imported cluster lacks."""

from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import NamedTuple

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import FactGap, GapCause, Topic
from hvgui.cluster.records.network import Network
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.storage import Lun, San, Volume
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.validation import (
    NOT_COLLECTED,
    NOT_READ,
    ValidatedKind,
    ValidatedObject,
    ValidationFinding,
    Verdict,
)
from hvgui.cluster.rules.knowledge.gaps import gap_clause, gap_remedy, open_gaps_on
from hvgui.cluster.values.names import list_names
from hvgui.requests.core.problems import capitalized
from hvgui.requests.verdicts.failures import FailureVerdicts

_RUN_TEST_CLUSTER = "Run Test-Cluster on the real cluster."
_MAX_NAMES = 4
Examined = Node | VirtualMachine | Volume | Lun | San | Network
_KINDS: dict[type, ValidatedKind] = {
    Node: "node",
    VirtualMachine: "vm",
    Volume: "volume",
    Lun: "lun",
    San: "san",
    Network: "network",
}


def examined(records: Iterable[Examined]) -> tuple[ValidatedObject, ...]:
    """Return records as the objects of a finding."""
    return tuple(ValidatedObject(_KINDS[type(record)], record.name, record.id) for record in records)


class UnknownFact(NamedTuple):
    """A fact for which the lab only has an assumed value."""

    sentence: str
    remedy: str
    objects: tuple[ValidatedObject, ...] = ()
    """Empty: it's unknown for the whole cluster."""
    is_doubt: bool = False
    """Whether the fact should have been read: its query failed, or it's essential."""

    def concerns(self, objects: Sequence[ValidatedObject]) -> bool:
        """Return whether the fact is unknown for one of these objects. No objects stand for the whole cluster."""
        return not self.objects or not objects or any(thing in self.objects for thing in objects)

    def includes(self, other: UnknownFact) -> bool:
        """Return whether the fact concerns all objects of another one."""
        return not self.objects or (bool(other.objects) and set(other.objects) <= set(self.objects))

    def as_finding(self, cluster: Cluster) -> ValidationFinding:
        """Return the reason why a test wasn't checked."""
        about = cluster.name
        if self.objects:
            about = list_names([thing.name for thing in self.objects], _MAX_NAMES)
        code = NOT_READ if self.is_doubt else NOT_COLLECTED
        return ValidationFinding(Verdict.NOT_CHECKED, about, self.sentence, self.remedy, code, self.objects)


Basis = Callable[[Cluster], Iterable[UnknownFact]]
"""A fact that a test depends on, as a function that returns what an imported cluster lacks of it."""


def never_read(phrase: str) -> Basis:
    """Return the basis for something that no import has."""
    return of_cluster(phrase, lambda _: True)


def read(*topics: Topic) -> Basis:
    """Return the basis for facts that the collector reads, and that a file can lack."""
    return lambda cluster: [_unknown_fact_of_gap(cluster, gap) for gap in open_gaps_on(cluster, topics)]


def read_if_asked(*topics: Topic) -> Basis:
    """Return the basis for facts that only count as lacking if their query failed, or if they are essential."""
    return lambda cluster: [fact for fact in read(*topics)(cluster) if fact.is_doubt]


def node_failures(cluster: Cluster) -> list[UnknownFact]:
    """Return what the verdict on the failure of a node lacks. This is a basis itself."""
    return [_unknown_fact_of_gap(cluster, gap) for gap in FailureVerdicts(cluster).doubts_on_nodes()]


def _unknown_fact_of_gap(cluster: Cluster, gap: FactGap) -> UnknownFact:
    objects = (
        *examined(cluster.nodes[node] for node in gap.nodes if node in cluster.nodes),
        *examined(cluster.vms[vm] for vm in gap.vms if vm in cluster.vms),
        *examined(cluster.volumes[volume] for volume in gap.volumes if volume in cluster.volumes),
    )
    sentence = f"{capitalized(gap_clause(cluster, gap))}."
    if gap.topic is Topic.POOL:
        sentence = cluster.pool_doubt or sentence
    return UnknownFact(sentence, gap_remedy(cluster, gap), objects, gap.cause is not GapCause.NOT_ASKED)


def of_nodes(phrase: str, is_lacking: Callable[[Cluster, Node], bool]) -> Basis:
    """Return the basis for a value that each node should have."""
    return lambda cluster: _unknown_of(phrase, (node for node in cluster.member_nodes if is_lacking(cluster, node)))


def of_volumes(phrase: str, is_lacking: Callable[[Cluster, Volume], bool]) -> Basis:
    """Return the basis for a value that each volume should have."""
    return lambda cluster: _unknown_of(phrase, (one for one in cluster.volumes.values() if is_lacking(cluster, one)))


def of_cluster(phrase: str, is_lacking: Callable[[Cluster], bool]) -> Basis:
    """Return the basis for a value of the whole cluster."""
    unknown = UnknownFact(f"The import has no data on {phrase}.", _RUN_TEST_CLUSTER)
    return lambda cluster: (unknown,) if is_lacking(cluster) else ()


def _unknown_of(phrase: str, records: Iterable[Examined]) -> Iterator[UnknownFact]:
    if objects := examined(records):
        names = list_names([thing.name for thing in objects], _MAX_NAMES)
        yield UnknownFact(f"The import has no data on {phrase} of {names}.", _RUN_TEST_CLUSTER, objects)
