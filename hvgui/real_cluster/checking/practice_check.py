"""Checks the practice cluster. It has no WMI, so its readings stand for the queries."""

import enum
import time
from collections import Counter

from msgspec.structs import replace

from hvgui.real_cluster.checking.collector_checks import collector_checks, inventory_root
from hvgui.real_cluster.checking.comparisons import reading_comparisons
from hvgui.real_cluster.checking.query_checks import query_check
from hvgui.real_cluster.checking.report import ConnectionCheck, ConnectionReport, OnProgress
from hvgui.real_cluster.powershell.protocol import Answer, QueryFailure
from hvgui.real_cluster.powershell.watch_queries import WATCH_QUERIES
from hvgui.real_cluster.practice.definition import PRACTICE_NAME, PRACTICE_SEED, practice_record
from hvgui.real_cluster.practice.simulated_cluster import SimulatedCluster


class PracticeFailure(enum.Enum):
    """A failure that can be staged, to show how the check reports it."""

    DETAIL = "detail"
    """One node lacks its disk counters."""
    ACCESS = "access"
    """The cluster denies access."""


_NO_COUNTERS = QueryFailure(id="HRESULT 0x80041010,GetCimInstanceCommand", message="Invalid class")
_DENIED = QueryFailure(id="HRESULT 0x80070005,GetCimInstanceCommand", message="Access is denied")


def _failed_check(computer: str, query: str, failure: QueryFailure) -> ConnectionCheck:
    """Return what the real check makes of this failure."""
    return query_check(computer, query, Answer(0, failures={query: failure}))


def check_practice_cluster(on_progress: OnProgress, failure: PracticeFailure | None = None) -> ConnectionReport:
    """Read a new practice cluster once in each way, and compare the two."""
    if failure is PracticeFailure.ACCESS:
        denied = replace(_failed_check(PRACTICE_NAME, "Nodes", _DENIED), name="Connection")
        return ConnectionReport(PRACTICE_NAME, (denied,), is_simulated=True)
    on_progress("Starting the practice cluster", 0.0)
    simulated = SimulatedCluster(practice_record(), PRACTICE_SEED)
    simulated.advance(1)
    began_seconds = time.monotonic()
    reading = simulated.light_reading()
    event_counts = Counter[str]()
    for excerpt in simulated.log_reading().excerpts:
        event_counts[excerpt.node] += len(excerpt.events)
    light_seconds = round(time.monotonic() - began_seconds, 3)
    root = inventory_root(simulated.full_reading().inventory)
    full_seconds = round(time.monotonic() - began_seconds, 3)

    def answered(node: str, query: str, rows: int) -> ConnectionCheck:
        result = f"The simulation answered. Rows: {rows:,}."
        return ConnectionCheck(node, WATCH_QUERIES[query].title, True, result, light_seconds)

    vm_counts = Counter(vm.node for vm in reading.vms)
    checks = (
        answered(PRACTICE_NAME, "Nodes", len(reading.nodes)),
        answered(PRACTICE_NAME, "Volumes", len(reading.volumes)),
        *(answered(node.name, "Summaries", vm_counts[node.name]) for node in reading.nodes),
        *(answered(node, "Logs", count) for node, count in event_counts.items()),
        *collector_checks(PRACTICE_NAME, root, full_seconds),
        *reading_comparisons(PRACTICE_NAME, reading, root),
    )
    if failure is PracticeFailure.DETAIL:
        checks += (_failed_check(reading.nodes[1].name, "Disks", _NO_COUNTERS),)
    return ConnectionReport(PRACTICE_NAME, checks, is_simulated=True)
