"""Shows the assessment of a cluster as a few short verdicts: N-1 capacity, votes, and the most serious warnings."""

from __future__ import annotations

from dataclasses import dataclass

from hvgui.cluster.assessment import Aspect, Assessment, Rating, Statement
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.metrics import MetricsSample
from hvgui.cluster.storage import Volume
from hvgui.gui.look.translate import tr
from hvgui.gui.model.node_labels import node_state, short_node_state
from hvgui.gui.model.objects import Kind, Ref, node_ref
from hvgui.requests import assessing

_ORDER = (Rating.BAD, Rating.WARNING, Rating.IN_PROGRESS, Rating.GOOD, Rating.UNKNOWN)
"""The end of the line may be collapsed, so good news must never come before bad news."""
_FIRST_OF_EQUALS = (Aspect.POOL, Aspect.QUORUM, Aspect.UNAVAILABLE, Aspect.N_MINUS_1)
_FIRST_OF_GOOD = (Aspect.N_MINUS_1, Aspect.QUORUM)
_TABS = {Aspect.N_MINUS_1: "what if", Aspect.SITES: "what if", Aspect.QUORUM: "quorum"}


@dataclass(frozen=True)
class ClusterVerdict:
    """One finding. `tone` is `good`, `warning`, `bad`, `accent` for work in progress, or `muted` if it isn't known."""

    tone: str
    text: str
    why: str
    ref: Ref = Ref(Kind.CLUSTER)  # noqa: RUF009  a tuple
    """The object that has more details."""
    tab: str = ""
    """The object's tab with the details, or `what if` for that window."""


def assess(cluster: Cluster, sample: MetricsSample | None) -> tuple[ClusterVerdict, ...]:
    """Return the verdicts, the most serious first. Any thread may call it with a copy."""
    found = assessing.assess(cluster, assessing.cpu_shares_of(cluster, sample))
    return tuple(_verdict(cluster, one, found) for one in sorted(found.statements, key=_place))


def fullness_tone(volume: Volume) -> str:
    """Return `warning` for a volume that is nearly full, `bad` for a full one, or an empty string."""
    rating = assessing.fullness(volume)
    return rating.value if rating.is_trouble else ""


def _place(one: Statement) -> tuple[int, int]:
    first = _FIRST_OF_GOOD if one.rating is Rating.GOOD else _FIRST_OF_EQUALS
    return _ORDER.index(one.rating), first.index(one.aspect) if one.aspect in first else len(first)


def _verdict(cluster: Cluster, one: Statement, whole: Assessment) -> ClusterVerdict:
    text, why, ref = one.title, one.sentence, Ref(Kind.CLUSTER)
    if one.node is not None:
        ref, node = node_ref(one.node), cluster.nodes[one.node]
        if one.aspect is Aspect.NODE_STATE and one.rating.is_trouble:
            # Use the same wording as its card.
            text = tr("{name}: {state}", name=node.name, state=short_node_state(node))
            why = tr("State of {name}: {state}.", name=node.name, state=node_state(node))
    elif one.volume is not None:
        ref = Ref(Kind.VOLUME, one.volume)
    elif one.aspect is Aspect.UNAVAILABLE:
        ref = Ref(Kind.SERVICES)
    elif one.aspect is Aspect.N_MINUS_1:
        why = f"{why} {whole.basis}"
    return ClusterVerdict(one.rating.value, text, why, ref, _TABS.get(one.aspect, ""))
