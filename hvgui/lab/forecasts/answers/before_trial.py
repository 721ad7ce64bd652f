"""What speaks against requests before their trial."""

from collections.abc import Sequence

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.harm import Harm
from hvgui.lab.forecasts.answers.foreseen_losses import STOPS_CLUSTER, foreseen_losses
from hvgui.lab.forecasts.answers.job_caveats import untried_harm
from hvgui.requests.checks.vms.partner_checks import with_joint_partner_warnings
from hvgui.requests.core.problems import Problem
from hvgui.requests.core.request import Request


def foreseen_harm(cluster: Cluster, requests: Sequence[Request], warnings: Sequence[Problem]) -> Harm:
    """Return what the judge can rate at once. A trial only adds to it."""
    harm = untried_harm(requests, tuple(with_joint_partner_warnings(cluster, requests, warnings)))
    losses = foreseen_losses(cluster, requests)
    stops_cluster = any(loss.code == STOPS_CLUSTER for loss in losses)
    return replace(harm, caveats=(*losses, *harm.caveats), stops_cluster=stops_cluster, is_complete=True)
