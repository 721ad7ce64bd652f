"""Finds the node that has the likely cause of a VM's failure, so that jobs on other VMs warn of it too.

A lack of memory or space isn't passed on. The reading has both figures, and each job checks them for its own VM.
"""

from datetime import datetime

from msgspec.structs import replace

from hvgui.cluster.records.gaps import BadState, ReportedFault
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.results.logged_events import LoggedEvent, events_since
from hvgui.cluster.rules.health.logged_causes import CAUSE_ON_TARGET
from hvgui.cluster.values.calendar import MINUTE_NS
from hvgui.cluster.values.error_causes import ROW_OF_KEY
from hvgui.cluster.values.error_rows import CausePlace
from hvgui.lab.incidents.from_logs.event_schemas import EventMeaning, form_of
from hvgui.lab.incidents.log_faults.search import FaultSearch

_LONGEST_CONNECTING_NS = 10 * MINUTE_NS
"""A migration that can't reach its target has failed by then. It's our own estimate."""


def with_causing_node(search: FaultSearch, fault: ReportedFault, error: LoggedEvent) -> ReportedFault:
    """Return a fault with the node of its cause, unless the same operation has worked there since."""
    row = ROW_OF_KEY.get(fault.cause_key)
    if row is None or row.place is not CausePlace.NODE or row.key == "memory":
        return fault
    if row.key == CAUSE_ON_TARGET:
        node = _find_target(search, fault, error)
    else:
        node = next((node for node in search.cluster.nodes.values() if node.name == error.node), None)
    if node is None or _has_worked_on(search, node, fault, error):
        return fault
    if node.name in search.other_fault_names(BadState.NO_MIGRATION_LISTENER):
        return fault  # That finding warns the other VMs.
    return replace(fault, name=node.name)


def _find_target(search: FaultSearch, fault: ReportedFault, error: LoggedEvent) -> Node | None:
    for attempt in reversed(search.cluster.past_migrations.unfinished):
        if attempt.vm != fault.vm or attempt.target is None:
            continue
        began_ns = search.time_ns(datetime.fromisoformat(attempt.began))
        if 0 <= error.time_ns - began_ns <= _LONGEST_CONNECTING_NS:
            return search.cluster.nodes.get(attempt.target)
    return None


def _has_worked_on(search: FaultSearch, node: Node, fault: ReportedFault, error: LoggedEvent) -> bool:
    cluster = search.cluster
    if fault.kind is BadState.MIGRATION_FAILED:
        later = (past for began_ns, past in search.migrations if began_ns > error.time_ns)
        if fault.cause_key == CAUSE_ON_TARGET:
            return any(past.target == node.id for past in later)
        return any(past.source == node.id for past in later)
    if fault.cause_key == "no-hypervisor" and any(cluster.vms[vm].is_running for vm in cluster.vms_on(node.id)):
        return True
    events = (event for event in events_since(search.happened.events, error.time_ns) if event.node == node.name)
    return any(form_of(event).sign is EventMeaning.VM_STARTED for event in events)
