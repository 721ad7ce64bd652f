"""The connection checks of the collector script: one for each node that it has read, or for each query that failed."""

import re
from collections.abc import Iterator
from typing import NamedTuple

import msgspec
from msgspec.structs import replace

from hvgui.cluster.rules.knowledge.access_barriers import ReadTarget
from hvgui.cluster.rules.knowledge.gap_topics import TOPICS
from hvgui.cluster.values.names import list_names
from hvgui.exchange.findings import Findings
from hvgui.exchange.inventory.collector import ReadingObstacle, ScriptError, cause_and_remedy
from hvgui.exchange.inventory.format.powershell_json import LONGEST_NOTE, InventoryError, PsObject
from hvgui.exchange.inventory.format.properties import failed_queries
from hvgui.exchange.inventory.sections.standalone import STANDALONE
from hvgui.real_cluster.checking.report import ConnectionCheck
from hvgui.real_cluster.powershell.connection_troubles import remedy_without_powershell

CONFIGURATION = "Configuration"
_MAX_NAMED = 3
_PLACEHOLDER = re.compile(r"\{(\w+)\}")
NAMELESS = {ReadTarget.CLUSTER: "the cluster", ReadTarget.HOST: "the host", ReadTarget.THIS_COMPUTER: "this computer"}
"""What a report says in place of a name, so that it can be anonymized."""


class CollectedNode(NamedTuple):
    """The entries of an inventory about a node that has answered."""

    name: str
    host: PsObject
    vms: list[PsObject]
    sampled_vms: list[PsObject]


def inventory_root(inventory: bytes) -> PsObject:
    """Return the sections of the collector's file, which is known to be JSON."""
    return PsObject(msgspec.json.decode(inventory), "", Findings())


def collected_nodes(root: PsObject) -> list[CollectedNode]:
    """Return the nodes that the collector has read."""
    hosts = {host.text("ComputerName"): host for host in root.objects("hosts")}
    nodes = {name: CollectedNode(name, host, [], []) for name, host in hosts.items()}
    for vm in root.objects("vms"):
        if node := nodes.get(vm.text("ComputerName")):
            node.vms.append(vm)
    for sample in root.objects("samples"):
        if node := nodes.get(sample.text("ComputerName")):
            node.sampled_vms.extend(sample.objects("VMs"))
    return list(nodes.values())


def script_failure(cluster: str, name: str, error: InventoryError, missing: str, target: ReadTarget) -> ConnectionCheck:
    """Return the check of a script that hasn't run to its end."""
    check = ConnectionCheck(cluster, name, False, "The script has failed.", missing=missing)
    if not isinstance(error, ScriptError) or error.obstacle is None:
        return replace(check, details=str(error), remedy="Check whether security software ends PowerShell.")
    if error.obstacle is ReadingObstacle.NO_POWERSHELL:
        remedy = remedy_without_powershell(cluster)
        return replace(check, result="Windows PowerShell isn't available on this computer.", remedy=remedy)
    cause, remedy = cause_and_remedy(NAMELESS[target], error.obstacle, target)
    return replace(check, result=cause, details=error.windows_words, remedy=remedy)


def collector_checks(cluster: str, root: PsObject, seconds: float) -> Iterator[ConnectionCheck]:
    """Yield a check for each kind of failed query on each node, and one for each node that was read without any."""
    names = [node.text("Name") for node in root.objects("nodes")]
    is_standalone = bool(root.flag(STANDALONE))
    result = "Answered." if is_standalone else f"Answered. Nodes: {len(names)}."
    yield ConnectionCheck(cluster, CONFIGURATION, True, result, seconds)
    checks_by_query: dict[tuple[str, str], list[ConnectionCheck]] = {}
    for problem in root.objects("problems"):
        check = _problem_check(cluster, names, problem, "host" if is_standalone else "node")
        checks_by_query.setdefault((check.node, check.name), []).append(check)
    for first, *others in checks_by_query.values():
        if others:
            yield replace(first, result=f"The query failed {len(others) + 1:,} times.")
        else:
            yield first
    troubled = {node for node, _ in checks_by_query}
    for node in collected_nodes(root):
        if node.name not in troubled:
            yield ConnectionCheck(node.name, CONFIGURATION, True, f"Answered. VMs: {len(node.vms):,}.")


def _problem_check(cluster: str, nodes: list[str], problem: PsObject, noun: str) -> ConnectionCheck:
    """Return the failed check for an entry of the inventory's `problems`. `noun` stands for a computer's name."""
    where = problem.text("where", longest=LONGEST_NOTE)
    prefix = where.partition(": ")[0]
    name = CONFIGURATION
    missing = "a part of the configuration"
    for query in failed_queries(where):
        if prefix in nodes or not query.is_only_names:
            # The pattern, unlike the place, has no names in it.
            subject = query.pattern.removeprefix("{node}: ").removeprefix("{vm}: ")
            subject = subject.replace("share {path}", "a share")
            name = f"{CONFIGURATION}: " + _PLACEHOLDER.sub(r"a \1", subject).replace("a vm", "a VM")
            missing = list_names([TOPICS[topic].fact for topic in query.topics], _MAX_NAMED)
            break
    remedy = problem.text("remedy", longest=LONGEST_NOTE) or "Fix what Windows reports, and check again."
    # Only `node`, `details` and `error_id` may contain names, because the report can be anonymized.
    for known in filter(None, (prefix, *nodes)):
        remedy = re.sub(rf"\b(of|on|let) {re.escape(known)}(?![\w-])", rf"\1 the {noun}", remedy)
    message = problem.text("message", longest=LONGEST_NOTE).rstrip(". ")
    return ConnectionCheck(
        prefix if prefix in nodes else cluster,
        name,
        False,
        "The query failed.",
        details=f"{where}: {message}.",
        error_id=problem.text("errorId"),
        missing=missing,
        remedy=remedy,
    )
