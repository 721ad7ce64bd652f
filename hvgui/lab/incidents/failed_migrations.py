"""Finds the live migrations that have failed in a cluster's logs, each with its route.

The error only names the VM and the node that it was to leave. The target is that of a migration which began shortly
before and never ended. Without an error, such a migration may have been canceled, or its end wasn't read.
"""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from datetime import datetime, timedelta
from functools import cache

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.past_migrations import UnfinishedMigration
from hvgui.cluster.results.incident import Symptom, WhatHappened
from hvgui.cluster.results.logged_events import LoggedEvent
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import in_seconds
from hvgui.lab.incidents.from_logs.event_schemas import EventMeaning, form_of
from hvgui.requests.checks.migration.migration_checks import storage_problems
from hvgui.requests.checks.migration.processor_checks import processor_problems
from hvgui.requests.checks.nodes.drain_checks import bound_vms
from hvgui.requests.checks.vms.start_checks import switch_problems
from hvgui.requests.core.problems import blockers

_LONGEST_ATTEMPT = timedelta(hours=1)
_SAME_ATTEMPT = timedelta(minutes=1)
"""Hyper-V and the cluster each log an error for one failure, and their clocks aren't exact."""


def find_failed_migrations(happened: WhatHappened, cluster: Cluster, zero: datetime) -> list[UnfinishedMigration]:
    """Return the failed migrations, without those whose VM can't make that move today either.

    `zero` is the moment 0 of the account.
    """
    unfinished: dict[VmId, list[UnfinishedMigration]] = defaultdict(list)
    for attempt in cluster.past_migrations.unfinished:
        unfinished[attempt.vm].append(attempt)
    node_by_name = {node.name.casefold(): node.id for node in cluster.nodes.values()}
    last_errors: dict[VmId, datetime] = {}
    failures: dict[UnfinishedMigration, None] = {}
    for event in sorted(_migration_errors(happened), key=lambda event: event.time_ns):
        moment = zero + timedelta(seconds=in_seconds(event.time_ns))
        for vm in event.subjects.vms:
            failure = _attempt_before(unfinished[vm], moment)
            is_repeat = vm in last_errors and moment - last_errors[vm] <= _SAME_ATTEMPT
            if failure is None and not is_repeat:
                source = node_by_name.get(event.node.casefold())
                failure = UnfinishedMigration(moment.isoformat(timespec="seconds"), vm, source)
            if failure is not None and vm in cluster.vms:
                failures[failure] = None
            last_errors[vm] = moment
    return list(_unexplained(cluster, list(failures)))


def _migration_errors(happened: WhatHappened) -> Iterator[LoggedEvent]:
    for incident in happened.incidents:
        if any(part.symptom is Symptom.MIGRATION_FAILED for part in incident.parts):
            events = (event for line in incident.evidence for event in line.events)
            yield from (event for event in events if form_of(event).sign is EventMeaning.MIGRATION_FAILED)


def _attempt_before(attempts: Sequence[UnfinishedMigration], error: datetime) -> UnfinishedMigration | None:
    for attempt in reversed(attempts):
        if timedelta(0) <= error - datetime.fromisoformat(attempt.began) <= _LONGEST_ATTEMPT:
            return attempt
    return None


def _unexplained(cluster: Cluster, failures: Sequence[UnfinishedMigration]) -> Iterator[UnfinishedMigration]:
    """Yield the failures that the VM itself doesn't explain, as with a local disk. Only those tell of the route."""

    @cache
    def bound_to(node: NodeId) -> frozenset[VmId]:
        return frozenset(bound_vms(cluster, node))

    for failure in failures:
        vm = cluster.vms[failure.vm]
        if vm.id in bound_to(vm.owner):
            continue
        if failure.target is not None and failure.target != vm.owner:
            checks = (processor_problems, storage_problems, switch_problems)
            if any(blockers(tuple(check(cluster, vm, failure.target))) for check in checks):
                continue
        yield failure
