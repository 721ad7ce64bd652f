"""The request that sets VM load balancing of Windows Server 2016 and later."""

from __future__ import annotations

from hvgui.cluster.auto_balancer import BalancerLevel, BalancerMode
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.load_watch import WatchMode
from hvgui.cluster.profiles import capabilities
from hvgui.requests.powershell import comment, steps
from hvgui.requests.problems import Problem, warning
from hvgui.requests.request import Request

_MODES = {BalancerMode.OFF: 0, BalancerMode.ON_JOIN: 1, BalancerMode.ALWAYS: 2}
_LEVELS = {BalancerLevel.LOW: 1, BalancerLevel.MEDIUM: 2, BalancerLevel.HIGH: 3}


class SetAutoBalancer(Request, frozen=True, tag="set-auto-balancer"):
    """Set when the cluster moves VMs away from nodes that are under pressure. Settings that aren't given stay as they
    are."""

    title_text = "Change VM load balancing"

    mode: BalancerMode | None = None
    level: BalancerLevel | None = None

    def check(self, cluster: Cluster) -> tuple[Problem, ...]:
        if not capabilities(cluster.profile).features.auto_balancing:
            text = f"Windows Server {cluster.profile.title} doesn't support VM load balancing."
            return (Problem("no-balancer", text, "Use recommendations or a plan: Balance in the Cluster menu."),)
        if cluster.load_watch.mode is not WatchMode.OFF and self.mode is not BalancerMode.OFF:
            text = "VM load balancing has no effect while recommendations are on."
            return (warning("load-watch-on", text, "Turn off recommendations."),)
        return ()

    def powershell(self, cluster: Cluster) -> str:
        if not capabilities(cluster.profile).features.auto_balancing:
            return comment(f"Windows Server {cluster.profile.title} has no VM load balancing.")
        return steps(
            "" if self.mode is None else f"(Get-Cluster).AutoBalancerMode = {_MODES[self.mode]}",
            "" if self.level is None else f"(Get-Cluster).AutoBalancerLevel = {_LEVELS[self.level]}",
        ) or comment("Nothing changes.")
