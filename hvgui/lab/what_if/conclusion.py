"""Summarizes a what-if analysis: how many nodes may fail, and the worst effects."""

from __future__ import annotations

import math
from collections.abc import Mapping, Sequence

from hvgui.cluster.ids import NodeId
from hvgui.cluster.what_if import WhatIfKind, WhatIfOutcome


def survived(outcomes: Sequence[WhatIfOutcome], up: int) -> int:
    """Return how many nodes may fail at the same time, in any combination, as far as it was tried. `up`: the number of
    running nodes."""
    survives = 0
    for count in range(1, up + 1):
        losses = _losses(outcomes, count)
        if len(losses) < math.comb(up, count) or not all(one.is_survived for one in losses):
            break
        survives = count
    return survives


def conclusion(cluster: str, names: Mapping[NodeId, str], up: int, outcomes: Sequence[WhatIfOutcome]) -> str:
    """Return the summary as a sentence."""
    crashes = [outcome for outcome in outcomes if outcome.case.kind is WhatIfKind.CRASH]
    if not crashes:
        return "No failures were simulated."
    survives = survived(outcomes, up)
    every = (
        "all clustered virtual machines"
        if any(not fate.is_clustered for one in crashes for fate in one.stays_down)
        else "all virtual machines"
    )
    good = f"{cluster} can sustain the failure of any {_nodes(survives)}: {every} restart" if survives else ""
    bad = [one for one in crashes if not one.is_survived]
    if not bad:
        return _all_well(cluster, good, crashes, survives, up)
    fewest = min(len(one.case.nodes) for one in bad)
    worst = max((one for one in bad if len(one.case.nodes) == fewest), key=_badness)
    lost = " and ".join(names[node] for node in worst.case.nodes)
    begins = f"{good}. It can't sustain" if good else f"{cluster} can't sustain"
    if fewest > survives + 1:
        # Not every smaller loss was tried.
        return f"{begins} the simultaneous failure of {lost}, which {_damage(worst)}."
    if len(_losses(outcomes, fewest)) < math.comb(up, fewest):
        return f"{begins} the failure of {lost}, which {_damage(worst)}."
    return f"{begins} the failure of any {_nodes(fewest)}. For example, the failure of {lost} {_damage(worst)}."


def _losses(outcomes: Sequence[WhatIfOutcome], count: int) -> list[WhatIfOutcome]:
    return [one for one in outcomes if one.case.kind is WhatIfKind.CRASH and len(one.case.nodes) == count]


def _all_well(cluster: str, good: str, crashes: Sequence[WhatIfOutcome], survives: int, up: int) -> str:
    """Return the conclusion if no trial ended badly. Not every case may have been tried."""
    more = max(len(one.case.nodes) for one in crashes)
    if more <= survives:
        return f"{good}."
    tried = len([one for one in crashes if len(one.case.nodes) > survives])
    whole = math.comb(up, more)
    begins = good or f"{cluster} can sustain the failures that were simulated"
    were = "was" if tried == 1 else "were"
    return f"{begins}. Only {tried} of {whole} possible failures of {_nodes(more)} {were} simulated."


def _badness(one: WhatIfOutcome) -> tuple[bool, int]:
    return not one.has_quorum, len(one.clustered_down)


def _damage(one: WhatIfOutcome) -> str:
    if one.refused:
        return f"couldn't be simulated ({one.refused.rstrip('.')})"
    return "costs the quorum" if not one.has_quorum else f"leaves {_vms(len(one.clustered_down))} offline"


def _nodes(count: int) -> str:
    return "one node" if count == 1 else f"{count} nodes"


def _vms(count: int) -> str:
    return "one virtual machine" if count == 1 else f"{count} virtual machines"
