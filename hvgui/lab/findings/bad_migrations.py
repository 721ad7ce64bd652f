"""Findings on the nodes whose last live migrations were slow or failed. Jobs warn of the same records."""

from collections.abc import Iterable, Sequence

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import BadState
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.results.severity import Urgency
from hvgui.cluster.rules.measurements.route_migration_history import BadRouteHistory, group_bad_records
from hvgui.cluster.values.names import list_names
from hvgui.requests.checks.migration.route_warnings import has_known_cause
from hvgui.requests.findings.parts import WARNING, key_of, of_node
from hvgui.requests.health.report import HealthFinding, HealthFix


def with_bad_migrations(cluster: Cluster, fault_findings: Iterable[HealthFinding]) -> list[HealthFinding]:
    """Return the findings with one for each such node. If its failures have a finding already, that names the node."""
    findings = list(fault_findings)
    for node_ids, records in group_bad_records(cluster).items():
        nodes = [cluster.nodes[node] for node in node_ids]
        if not all(node.is_member for node in nodes) or all(has_known_cause(cluster, record) for record in records):
            continue
        of_nodes = _build_finding(cluster, nodes, records)
        twin = next((finding for finding in findings if _has_same_failures(finding, records)), None)
        if twin is None:
            findings.append(of_nodes)
            continue
        objects = tuple(dict.fromkeys((*of_nodes.objects, *twin.objects)))
        consequence = f"{records[0].describe(cluster)}. {twin.consequence}"
        findings[findings.index(twin)] = replace(twin, objects=objects, consequence=consequence)
    return findings


def _has_same_failures(finding: HealthFinding, records: Sequence[BadRouteHistory]) -> bool:
    if finding.kind != BadState.MIGRATION_FAILED.finding_kind:
        return False
    return all(record.has_only_failures and not record.vms.isdisjoint(finding.vms) for record in records)


def _build_finding(cluster: Cluster, nodes: Sequence[Node], records: Sequence[BadRouteHistory]) -> HealthFinding:
    names = sorted(node.name for node in nodes)
    where = f"of the node {names[0]}" if len(nodes) == 1 else f"between {list_names(names)}"
    moves = [move for record in records for move in record.bad_moves]
    outcomes = sorted({"have failed" if move.has_failed else "were slow" for move in moves})
    first, *others = (f"{record.describe(cluster)}." for record in records)
    return HealthFinding(
        key_of("bad-migrations", " ".join(names)),
        WARNING,
        f"Live migrations {where} {' or '.join(outcomes)}",
        f"{first} The next ones can go the same way, also in a drain.",
        tuple(map(of_node, nodes)),
        HealthFix(f"Check the migration network, and the drivers and logs of {list_names(names)}."),
        Urgency.IN_MAINTENANCE,
        len({move.vm for move in moves}),
        details=tuple(others),
    )
