"""Tries the failure of single nodes for the quick checks, which have little time.

The N-1 rule tells at once that a failure is harmless. Where it isn't, a trial says which VMs it hits.
"""

from collections.abc import Callable, Mapping
from typing import NamedTuple

from hvgui.cluster.cluster import Cluster, answers_of_state
from hvgui.cluster.results.what_if import WhatIfCase, WhatIfKind, WhatIfOutcome
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.engine.new_world import new_world
from hvgui.engine.state.world import World
from hvgui.lab.failures.trial import try_failure
from hvgui.requests.failover_rules.n_minus_1 import LossResult
from hvgui.requests.nodes.failures import CrashNode


class ClusterState(NamedTuple):
    """What a trial starts from."""

    cluster: Cluster
    time_ns: int = 0
    world: World | None = None
    """The cluster's simulation. None: one is made from the records. In an overfull cluster, other VMs may then be the
    ones that find no room, because Dynamic Memory doesn't release the same amounts."""


def try_harmful_crashes(
    state: ClusterState, by_rule: Mapping[NodeId, LossResult], max_vms: int, pause: Callable[[], None]
) -> dict[NodeId, WhatIfOutcome]:
    """Return the trials of the nodes whose failure stops VMs, according to the rule.

    The worst node is always tried, and the next ones until the trials have simulated `max_vms` VMs together.
    `pause` is called between steps, and may raise an exception to cancel.
    """
    harmful = [node for node, loss in by_rule.items() if loss.answer == "no" or loss.stopped]
    if not harmful:
        return {}
    harmful.sort(key=lambda node: harm_of(by_rule[node]), reverse=True)
    max_trials = max(1, max_vms // max(1, len(state.cluster.vms)))

    def should_stop() -> bool:
        pause()
        return False

    world = state.world or new_world(state.cluster.record(), at_second=state.time_ns // NANOSECONDS)
    outcomes = {}
    for node in harmful[:max_trials]:
        case = WhatIfCase(WhatIfKind.CRASH, (node,))
        outcome = tried_cases(world).get(case) or try_failure(world, (CrashNode(node),), should_stop).outcome(case)
        if not outcome.refused:
            outcomes[node] = outcome
    return outcomes


def tried_cases(world: World) -> dict[WhatIfCase, WhatIfOutcome]:
    """Return the cases that were simulated for this state, which Health, What if and Validate share and add to."""
    key = (tried_cases, world.now_ns, world.random_key)
    outcomes: dict[WhatIfCase, WhatIfOutcome] = answers_of_state(world.cluster).setdefault(key, {})
    return outcomes


def harm_of(loss: LossResult) -> tuple[bool, int, int]:
    """Return a key that is larger for a worse failure."""
    return loss.answer == "no", len(loss.offline), len(loss.stopped)
