"""The text for each reason of a verdict. It is only displayed: decisions use the codes."""

from collections.abc import Callable, Collection

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vm_settings import HOUR_SECONDS
from hvgui.cluster.results.verdict import Reason, ReasonCode
from hvgui.cluster.rules.knowledge.gaps import gap_clause
from hvgui.cluster.rules.storage.storage_access import offline_pool_luns
from hvgui.cluster.values.ids import LunId
from hvgui.cluster.values.names import plural
from hvgui.cluster.values.units import format_bytes, format_percent, in_seconds
from hvgui.requests.checks.storage.pool_checks import volume_names
from hvgui.requests.core.problems import vm_names


def reason_clause(cluster: Cluster, reason: Reason) -> str:
    """Return a clause that follows `If NODE1 fails, `."""
    clause = _CLAUSES[reason.code]
    return clause if isinstance(clause, str) else clause(cluster, reason)


def volumes_go_offline(cluster: Cluster, luns: Collection[LunId]) -> str:
    """Return a clause such as `Volume1 and Volume2 go offline`."""
    offline = offline_pool_luns(cluster)
    is_any_online = any(cluster.luns[lun].up and lun not in offline for lun in luns)
    verbs = ("goes", "go") if is_any_online else ("stays", "stay")
    return f"{volume_names(cluster, luns)} {plural(len(luns), *verbs)} offline"


def _vms_that(cluster: Cluster, reason: Reason, for_one: str, for_many: str) -> str:
    return f"{vm_names(cluster, reason.vms)} {plural(len(reason.vms), for_one, for_many)}"


def _where(cluster: Cluster, reason: Reason) -> str:
    if len(reason.nodes) == 1:
        return cluster.nodes[reason.nodes[0]].name
    return "the other nodes"


def _when(cluster: Cluster, reason: Reason) -> str:
    if reason.is_of_one_hour:
        return "at that hour"
    if reason.peak_ns is None:
        return "at their usual load"
    if cluster.calendar.first_day is None and not cluster.sources.is_recorded:
        # Made-up offices are busy when the lab begins, so a weekday and a time of day would mislead.
        hours = round(in_seconds(reason.peak_ns) / HOUR_SECONDS)
        return f"at the usual peak ({hours} h after the lab's start)"
    return f"at the usual peak ({cluster.calendar.weekday_and_time(reason.peak_ns)})"


def _saved_for_good(cluster: Cluster, reason: Reason) -> str:
    saved = _vms_that(cluster, reason, "is saved and stays", "are saved and stay")
    return f"{saved} offline to make room for {vm_names(cluster, reason.for_vms)}"


def _no_network(cluster: Cluster, reason: Reason) -> str:
    restart = _vms_that(cluster, reason, "restarts", "restart")
    return f"{restart} on {_where(cluster, reason)} without the network {reason.name}"


def _processors_short(cluster: Cluster, reason: Reason) -> str:
    share = format_percent(reason.share)
    return f"the VMs need {share} of the processors of {_where(cluster, reason)} {_when(cluster, reason)}"


def _memory_short(cluster: Cluster, reason: Reason) -> str:
    lacking = format_bytes(reason.lacking_bytes)
    return f"the VMs need {lacking} more memory than is left on {_where(cluster, reason)} {_when(cluster, reason)}"


def _not_read(cluster: Cluster, reason: Reason) -> str:
    if reason.gap is None:
        return "a fact wasn't read"
    return gap_clause(cluster, reason.gap)


def _stopped(cluster: Cluster, reason: Reason) -> str:
    saved = _vms_that(cluster, reason, "is", "are")
    return f"{saved} saved to make room, and {plural(len(reason.vms), 'resumes', 'resume')} on another node"


def _overloaded(cluster: Cluster, reason: Reason) -> str:
    needs = f"{_where(cluster, reason)} needs {format_percent(reason.share)} of its processors"
    return f"{needs} {_when(cluster, reason)}, above the limit of {format_percent(cluster.load_watch.processors_limit)}"


def _rule_broken(cluster: Cluster, reason: Reason) -> str:
    if reason.nodes:
        together = f"{vm_names(cluster, reason.vms)} run together on {_where(cluster, reason)}"
        return f"{together}, against their anti-affinity class '{reason.name}'"
    return f"{_vms_that(cluster, reason, 'breaks', 'break')} the affinity rule {reason.name}"


_CLAUSES: dict[ReasonCode, str | Callable[[Cluster, Reason], str]] = {
    ReasonCode.NO_NODE_UP: "no node is up",
    ReasonCode.QUORUM_LOST: "the cluster loses quorum",
    ReasonCode.VOLUMES_OFFLINE: lambda cluster, reason: volumes_go_offline(cluster, reason.luns),
    ReasonCode.STORAGE_LOST: lambda cluster, reason: f"the storage of {vm_names(cluster, reason.vms)} is lost",
    ReasonCode.NO_OTHER_NODE: "no other node can host virtual machines",
    ReasonCode.NO_MEMORY: "the other nodes don't have enough memory",
    ReasonCode.NO_HOST: lambda cluster, reason: f"no other node can host {vm_names(cluster, reason.vms)}",
    ReasonCode.SAVED_FOR_GOOD: _saved_for_good,
    ReasonCode.NO_AUTO_START: lambda cluster, reason: (
        f"the priority No Auto Start keeps {vm_names(cluster, reason.vms)} offline"
    ),
    ReasonCode.NO_FAILOVER_LEFT: lambda cluster, reason: (
        f"{_vms_that(cluster, reason, 'stays', 'stay')} failed after too many recent failovers"
    ),
    ReasonCode.STAYS_DOWN: lambda cluster, reason: _vms_that(
        cluster,
        reason,
        "is turned off, and its storage keeps it from starting",
        "are turned off, and their storage keeps them from starting",
    ),
    ReasonCode.NO_NETWORK: _no_network,
    ReasonCode.PROCESSORS_SHORT: _processors_short,
    ReasonCode.MEMORY_SHORT: _memory_short,
    ReasonCode.NOT_READ: _not_read,
    ReasonCode.UNSETTLED: "clustered VMs are waiting for a node, or are on one that has left the cluster",
    ReasonCode.NOT_SIMULATED: "it can't be simulated",
    ReasonCode.TOO_MANY_VMS: "there are too many virtual machines to place them one by one",
    ReasonCode.TIMING: "it depends on how long it takes to save VMs of lower priority",
    ReasonCode.POWER_SAVING: "it depends on nodes that power optimization has turned off",
    ReasonCode.VMS_STOPPED: _stopped,
    ReasonCode.NOT_CLUSTERED: lambda cluster, reason: _vms_that(
        cluster, reason, "isn't clustered and stays offline", "aren't clustered and stay offline"
    ),
    ReasonCode.ALREADY_DOWN: lambda cluster, reason: _vms_that(
        cluster, reason, "is down already and stays offline", "are down already and stay offline"
    ),
    ReasonCode.OVERLOADED: _overloaded,
    ReasonCode.LOW_ON_MEMORY: _memory_short,
    ReasonCode.RULE_BROKEN: _rule_broken,
    ReasonCode.PARTNERS_DOWN: lambda cluster, reason: (
        f"{vm_names(cluster, reason.vms)}, which stand in for each other, are down at the same time"
    ),
    ReasonCode.KNOWN_FAULT: lambda _, reason: f"a known fault can prevent a restart ({reason.name})",
}
