"""The choices of What if, such as "a node fails", and the cases of each, such as "HOST1 fails"."""

import enum

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.what_if import WhatIfCase, WhatIfKind
from hvgui.cluster.rules.fault_domains import places
from hvgui.gui.model.objects import Ref, drive_ref, node_ref, place_ref
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.forms.choices import Choice
from hvgui.lab.what_if.analysis import crashes_of, drive_cases, fault_domain_cases, up_nodes
from hvgui.requests.core.problems import capitalized
from hvgui.requests.verdicts.failures import place_failure


class CaseKind(enum.Enum):
    """A kind of case. Its value completes "What if"."""

    NODE = "a node fails"
    TWO_NODES = "two nodes fail"
    PLACE = "a site or rack fails"
    DRIVE = "a drive fails"
    NODE_AND_DRIVE = "a node and a drive fail"
    DRAIN = "a node is drained"
    LOAD = "the load rises"
    ANY = "any of these happens"


_OF_POOL = {CaseKind.DRIVE: WhatIfKind.DRIVE, CaseKind.NODE_AND_DRIVE: WhatIfKind.NODE_AND_DRIVE}


def kind_choices(cluster: Cluster) -> tuple[Choice[CaseKind], ...]:
    """Return the choices for a cluster. Those on drives are left out unless it has a pool."""
    offered = (kind for kind in CaseKind if cluster.pool.exists or kind not in _OF_POOL)
    return tuple(Choice(kind, capitalized(tr(kind.value)), reason=why_not(kind, cluster)) for kind in offered)


def why_not(kind: CaseKind, cluster: Cluster) -> str:
    """Return why a choice has no cases in a cluster, or an empty string."""
    up_count = len(up_nodes(cluster))
    if not up_count:
        return tr("No node is up. Start a node first.")
    if up_count < 2 and kind in (CaseKind.TWO_NODES, CaseKind.NODE_AND_DRIVE, CaseKind.DRAIN):
        return tr("At least two nodes must be up.")
    if kind is CaseKind.PLACE and not fault_domain_cases(cluster):
        return tr("No node or storage system has a site or rack.")
    return ""


def cases_of_kind(kind: CaseKind, cluster: Cluster, load_percent: int) -> list[WhatIfCase]:
    """Return the cases of a choice, for the nodes that are up. `load_percent`: by how much the load rises."""
    if why_not(kind, cluster):
        return []
    if kind is CaseKind.ANY:
        others = (other for other in CaseKind if other is not CaseKind.ANY)
        return [case for other in others for case in cases_of_kind(other, cluster, load_percent)]
    if kind in _OF_POOL:
        cases = drive_cases(cluster, with_nodes=kind is CaseKind.NODE_AND_DRIVE)
        return [case for case in cases if case.kind is _OF_POOL[kind]]
    if kind is CaseKind.DRAIN:
        return [WhatIfCase(WhatIfKind.DRAIN, (node,)) for node in up_nodes(cluster)]
    if kind is CaseKind.LOAD:
        return [WhatIfCase(WhatIfKind.LOAD, load_factor=1.0 + load_percent / 100.0)]
    if kind is CaseKind.PLACE:
        failures = fault_domain_cases(cluster)
    else:
        count = 2 if kind is CaseKind.TWO_NODES else 1
        failures = crashes_of(up_nodes(cluster), count)
    return list(failures)


def failing_objects(case: WhatIfCase, cluster: Cluster) -> tuple[Ref, ...]:
    """Return what fails in a case. Nothing does in a drain, or under a higher load."""
    if case.kind.is_place:
        return tuple(place_ref(place) for place in places(cluster) if place_failure(cluster, place) == case.failure)
    refs = []
    if case.drive is not None:
        refs.append(drive_ref(case.drive))
    if case.kind.is_loss:
        refs += map(node_ref, case.nodes)
    return tuple(refs)
