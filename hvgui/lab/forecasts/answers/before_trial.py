"""What is known of requests before their trial: whether to ask first, and what speaks against them already."""

from __future__ import annotations

from collections.abc import Sequence

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.harm import Harm
from hvgui.lab.forecasts.answers.foreseen_losses import STOPS_CLUSTER, foreseen_losses, stops_nodes
from hvgui.lab.forecasts.answers.job_caveats import untried_harm
from hvgui.requests.checks.vms.partner_checks import last_partner_warnings, with_joint_partner_warnings
from hvgui.requests.core.problems import Problem, is_unknown
from hvgui.requests.core.request import Request
from hvgui.requests.findings.damage import cuts_off_disks, does_damage


def needs_question(cluster: Cluster, requests: Sequence[Request], warnings: Sequence[Problem]) -> bool:
    """Return whether a command that has no dialog must ask first. Other warnings can wait for its trial."""
    if any(does_damage(warning) or cuts_off_disks(warning) or is_unknown(warning) for warning in warnings):
        return True
    return bool(last_partner_warnings(cluster, requests)) or stops_nodes(cluster, requests)


def foreseen_harm(cluster: Cluster, requests: Sequence[Request], warnings: Sequence[Problem]) -> Harm:
    """Return what the judge can rate at once. A trial only adds to it."""
    harm = untried_harm(requests, tuple(with_joint_partner_warnings(cluster, requests, warnings)))
    losses = foreseen_losses(cluster, requests)
    stops_cluster = any(loss.code == STOPS_CLUSTER for loss in losses)
    return replace(harm, caveats=(*losses, *harm.caveats), stops_cluster=stops_cluster, is_complete=True)
