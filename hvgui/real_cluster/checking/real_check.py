"""Checks the connection to a real cluster with the two scripts that following uses. Both only read."""

import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import closing
from functools import partial
from itertools import product
from pathlib import Path

from msgspec.structs import replace

from hvgui.cluster.records.gaps import AccessBarrier
from hvgui.cluster.rules.knowledge.access_barriers import ReadTarget, cure_of
from hvgui.exchange.inventory.access_errors import target_named
from hvgui.exchange.inventory.collector import (
    CollectorOptions,
    CollectorStep,
    OnCollectorStep,
    ReadingObstacle,
    ScriptError,
    checked_name,
    collect,
    explains,
    find_obstacles_of,
    powershell_command,
    read_setup,
)
from hvgui.exchange.inventory.format.powershell_json import InventoryError
from hvgui.exchange.inventory.powershell_setup import PowerShellSetup, SetupObstacle
from hvgui.real_cluster.checking.collector_checks import (
    CONFIGURATION,
    NAMELESS,
    collected_nodes,
    collector_checks,
    inventory_root,
    script_failure,
)
from hvgui.real_cluster.checking.comparisons import counter_comparisons, reading_comparisons
from hvgui.real_cluster.checking.query_checks import query_checks
from hvgui.real_cluster.checking.report import ConnectionCheck, ConnectionReport, OnProgress
from hvgui.real_cluster.checking.single_round import SingleRound, StartScript
from hvgui.real_cluster.powershell.known_names import collected_sections, known_names
from hvgui.real_cluster.powershell.protocol import Part
from hvgui.real_cluster.powershell.script_process import ScriptProcess
from hvgui.real_cluster.powershell.watch_queries import CLUSTER_PARTS, WATCH_QUERIES

_NODE_PARTS = tuple(part for part in Part if part not in CLUSTER_PARTS)
_STATES_OF_VMS = WATCH_QUERIES["Summaries"]
_OPTIONS = CollectorOptions(sample_seconds=2)
_MAJOR_VERSION_OF_2016 = 10


def _collect_inventory(cluster: str, on_step: OnCollectorStep) -> bytes:
    try:
        with tempfile.TemporaryDirectory(prefix="hvgui-") as folder:
            path = Path(folder) / "inventory.json"
            collect(cluster, path, on_step, _OPTIONS)
            return path.read_bytes()
    except OSError as error:
        raise InventoryError(f"Can't write temporary files: {error.strerror or error}.") from None


def check_connection(
    cluster: str,
    on_progress: OnProgress,
    *,
    start_script: StartScript | None = None,
    collector: Callable[[str, OnCollectorStep], bytes] = _collect_inventory,
    clock_seconds: Callable[[], float] = time.monotonic,
) -> ConnectionReport:
    """Send each query once. Raises InventoryError for an invalid name. Tests replace the scripts and the clock."""
    cluster = checked_name(cluster)
    setup = read_setup()
    try:
        start_script = start_script or partial(ScriptProcess, powershell_command(cluster))
        with closing(SingleRound(cluster, start_script, clock_seconds)) as queries:
            queries.ask(product([cluster], CLUSTER_PARTS), on_progress)
            if queries.is_standalone:
                # The first answer has only now shown that these need a host's queries.
                queries.ask(product([cluster], (Part.DOMAIN, Part.STORAGE)), on_progress)
            queries.ask(product(queries.nodes, _NODE_PARTS), on_progress)
    except ScriptError as error:
        return ConnectionReport(cluster, tuple(_start_failures(cluster, error, setup)))
    checks = [*_setup_checks(cluster, setup, queries.host or target_named(cluster)), *_watch_checks(cluster, queries)]
    began_seconds = clock_seconds()
    try:
        inventory = collector(cluster, partial(_report_step, on_progress))
        checks += _inventory_checks(cluster, queries, inventory, round(clock_seconds() - began_seconds, 3))
    except InventoryError as error:
        checks.append(
            _collector_failure(cluster, error, queries.host or target_named(cluster), has_answered=bool(queries.nodes))
        )
    return ConnectionReport(cluster, tuple(checks))


def _start_failures(cluster: str, error: ScriptError, setup: PowerShellSetup | None) -> Iterator[ConnectionCheck]:
    target = target_named(cluster)
    obstacles = [] if setup is None else find_obstacles_of(error, setup, target)
    for obstacle in obstacles:
        stops_following = obstacle.is_certain and not obstacle.is_missing_module
        yield replace(_obstacle_check(cluster, obstacle), stops_following=stops_following)
    if not explains(obstacles, error) or error.obstacle is ReadingObstacle.NO_TOOLS:
        failure = script_failure(cluster, "PowerShell", error, NAMELESS[target], target)
        yield replace(failure, stops_following=True)


def _setup_checks(cluster: str, setup: PowerShellSetup | None, target: ReadTarget) -> Iterator[ConnectionCheck]:
    """The script has run, so no policy is in its way. Whether the account's rights are enough, its queries show."""
    if setup is None:
        return
    yield ConnectionCheck(cluster, "PowerShell", True, setup.summary)
    for obstacle in setup.find_obstacles(target):
        if obstacle.is_missing_module:
            yield _obstacle_check(cluster, obstacle)


def _obstacle_check(cluster: str, obstacle: SetupObstacle) -> ConnectionCheck:
    result = obstacle.cause if obstacle.is_certain else f"Possible cause: {obstacle.cause}"
    return ConnectionCheck(cluster, obstacle.part.value, False, result, remedy=obstacle.cure)


def _report_step(on_progress: OnProgress, step: CollectorStep) -> None:
    on_progress(step.text or "Reading the configuration", step.done / max(1, step.whole))


def _watch_checks(cluster: str, queries: SingleRound) -> Iterator[ConnectionCheck]:
    yield from query_checks(cluster, {part: queries.answers[cluster, part] for part in CLUSTER_PARTS}, queries.host)
    # One silent node is something that following shows. If no node lists its VMs, there is nothing to follow.
    lists_no_vms = all(queries.answers[node, Part.STATES].rows.summaries is None for node in queries.nodes)
    for node in queries.answers[cluster, Part.CLUSTER].rows.nodes or ():
        if 0 < node.major_version < _MAJOR_VERSION_OF_2016:
            result = "Following requires Windows Server 2016 or later."
            remedy = "Import the cluster into a lab instead."
            release = ConnectionCheck(node.name, "Release", False, result, missing="the cluster", remedy=remedy)
            yield replace(release, stops_following=True)
        answers = {part: queries.answers[node.name, part] for part in _NODE_PARTS}
        for check in query_checks(node.name, answers, queries.host):
            if lists_no_vms and check.query == _STATES_OF_VMS.wmi_class:
                yield replace(check, stops_following=True)
            else:
                yield check


def _inventory_checks(
    cluster: str, queries: SingleRound, inventory: bytes, seconds: float
) -> Iterator[ConnectionCheck]:
    names = known_names(collected_sections(inventory))
    root = inventory_root(inventory)
    yield from collector_checks(cluster, root, seconds)
    yield from reading_comparisons(cluster, queries.reading(names), root)
    for node in collected_nodes(root):
        if node.name in queries.nodes:
            states = queries.answers[node.name, Part.STATES]
            loads = queries.answers[node.name, Part.LOADS]
            yield from counter_comparisons(node, states.rows, loads.rows, names)


def _collector_failure(
    cluster: str, error: InventoryError, target: ReadTarget, *, has_answered: bool
) -> ConnectionCheck:
    check = script_failure(cluster, CONFIGURATION, error, "hardware, settings and forecasts", target)
    has_answered_over_winrm = has_answered and target is not ReadTarget.THIS_COMPUTER
    if has_answered_over_winrm and isinstance(error, ScriptError) and error.obstacle is ReadingObstacle.NOT_FOUND:
        result = f"{NAMELESS[target].capitalize()} answers on port 5985, but not over RPC."
        return replace(check, result=result, remedy=cure_of(AccessBarrier.NO_RPC, target))
    return check
