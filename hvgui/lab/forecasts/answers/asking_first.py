"""Decides whether a command asks before it's sent. The menus import this, so it must not need the engine."""

from collections.abc import Sequence

from hvgui.cluster.cluster import Cluster
from hvgui.lab.forecasts.answers.foreseen_losses import stops_nodes
from hvgui.requests.checks.vms.partner_checks import last_partner_warnings
from hvgui.requests.core.problems import Problem, is_unknown
from hvgui.requests.core.request import Request
from hvgui.requests.findings.damage import cuts_off_disks, does_damage


def needs_question(cluster: Cluster, requests: Sequence[Request], warnings: Sequence[Problem]) -> bool:
    """Return whether a command that has no dialog must ask first. Other warnings can wait for its trial."""
    if any(does_damage(warning) or cuts_off_disks(warning) or is_unknown(warning) for warning in warnings):
        return True
    return bool(last_partner_warnings(cluster, requests)) or stops_nodes(cluster, requests)
