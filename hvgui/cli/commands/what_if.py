"""`hvgui whatif`: tries failures, drains and more load on copies of a cluster."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import msgspec

from hvgui.cli.arguments import Options
from hvgui.cli.files import check_output
from hvgui.cli.terminal import (
    FAILURE,
    SUCCESS,
    BadInputError,
    format_table,
    print_json,
    print_line,
    print_lines,
    progress,
)
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.assessment import statement_for_programs
from hvgui.cluster.results.what_if import WhatIfKind, WhatIfOutcome, WhatIfReport
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import format_bytes
from hvgui.exchange.files.atomic_write import atomic_write
from hvgui.exchange.inventory.powershell_json import InventoryError
from hvgui.exchange.reports.what_if_report import case_title, what_if_html
from hvgui.lab.messages.errors import LabError
from hvgui.lab.what_if.analysis import failure_matrix
from hvgui.simulation import Lab
from hvgui.simulation.answers import WHAT_IF_HEADS, what_if_row

_MAX_TOLD = 12
"""Maximum VMs listed per trial. --json lists all."""


def run_what_if(options: Options) -> int:
    """Try all cases. Returns 1 with `--strict` if the cluster doesn't sustain a failure. Raises BadInputError."""
    if options.html is not None:
        check_output(options.html, overwrite=options.force)
    try:
        lab = Lab.load(options.named)
        report = _studied(options, lab)
    except (LabError, InventoryError) as error:
        raise BadInputError(str(error)) from None
    cluster = lab.world.cluster
    if options.html is not None:
        _write(report, cluster, options.html)
    if options.json:
        print_json(_for_programs(report, cluster))
    else:
        print_lines(_for_people(report, cluster))
        if options.html is not None:
            print_line(f"The report was saved as {options.html}.")
    return FAILURE if options.strict and report.survives < int(options.nodes) else SUCCESS


def _studied(options: Options, lab: Lab) -> WhatIfReport:
    with progress(f"Simulating {lab.world.cluster.name}") as shown:

        def watch(done: int, whole: int) -> bool:
            shown.reached(done, whole, f"{done} of {whole} scenarios")
            return True

        return lab.what_if(
            int(options.nodes),
            crashes_only=options.crashes_only,
            like=options.like,
            processes=options.workers,
            scheduler=options.scheduler,
            watch=watch,
        )


def _write(report: WhatIfReport, cluster: Cluster, path: Path) -> None:
    try:
        with atomic_write(path) as beside, beside.open("w", encoding="utf-8") as file:
            file.writelines(what_if_html(report, cluster))
    except OSError as error:
        raise BadInputError(f"Can't write {path}: {(error.strerror or str(error)).lower()}.") from None


def _for_programs(report: WhatIfReport, cluster: Cluster) -> dict[str, object]:
    names = {node.id: node.name for node in cluster.nodes.values()}
    told: dict[str, object] = {field: getattr(report, field) for field in WhatIfReport.__struct_fields__}
    told["assessment"] = report.assessment.for_programs()
    if report.room is not None:
        told["room"] = msgspec.structs.asdict(report.room) | {"like": cluster.vms[report.room.like].name}
    told["outcomes"] = [
        {
            "kind": one.case.kind.value,
            "nodes": [names[node] for node in one.case.nodes],
            "load_factor": one.case.load_factor,
            "place": one.case.place,
            "sans": [cluster.sans[san].name for san in one.case.sans],
            "has_quorum": one.has_quorum,
            "overloaded": [names[node] for node in one.overloaded],
            "troubles": [statement_for_programs(trouble) for trouble in one.troubles],
            "seconds": one.seconds,
            "refused": one.refused,
            "fates": [
                msgspec.structs.asdict(fate)
                | {"vm": cluster.vms[fate.vm].name, "node": None if fate.node is None else names[fate.node]}
                for fate in one.fates
            ],
        }
        for one in report.outcomes
    ]
    return told


def _for_people(report: WhatIfReport, cluster: Cluster) -> Iterator[str]:
    alone = [one for one in report.outcomes if one.case.kind is not WhatIfKind.CRASH or len(one.case.nodes) <= 1]
    yield from format_table(WHAT_IF_HEADS, [what_if_row(cluster, one) for one in alone])
    yield ""
    if len(alone) < len(report.outcomes):
        yield from _pairs(report, cluster)
    for one in alone:
        yield from _told(one, cluster)
    if report.room is not None:
        name, size = cluster.vms[report.room.like].name, format_bytes(report.room.memory_bytes)
        yield (
            f"Capacity for {report.room.in_all} more virtual machines like {name} ({size}), {report.room.covered} "
            f"of them with N-1 capacity. {report.room.why} {report.room.why_covered}".rstrip()
        )
    yield from report.warnings
    yield report.assessment.basis
    yield report.conclusion


def _pairs(report: WhatIfReport, cluster: Cluster) -> Iterator[str]:
    """Return a table with the VMs that stay offline for each pair of failed nodes."""
    nodes = [NodeId(node) for node in sorted({node for one in report.outcomes for node in one.case.nodes})]
    yield "VMs that stay offline if both nodes fail (diagonal: if the one node fails; !: no quorum):"
    rows = []
    for first, cells in zip(nodes, failure_matrix(report, nodes), strict=True):
        row = [cluster.nodes[first].name]
        for second, cell in zip(nodes, cells, strict=True):
            found = report.of_nodes(WhatIfKind.CRASH, (first,) if first == second else (first, second))
            row.append(("" if cell is None else str(cell)) + ("" if found is None or found.has_quorum else "!"))
        rows.append(tuple(row))
    yield from format_table(("", *(cluster.nodes[node].name for node in nodes)), rows)
    yield ""


def _told(one: WhatIfOutcome, cluster: Cluster) -> Iterator[str]:
    troubles = [*one.stays_down, *one.left_behind]
    if one.refused:
        yield f"{case_title(one, cluster)}: {one.refused}"
    for fate in troubles[:_MAX_TOLD]:
        yield f"{case_title(one, cluster)}: {fate.why or cluster.vms[fate.vm].name + ' stays down.'}"
    if len(troubles) > _MAX_TOLD:
        yield f"{case_title(one, cluster)}: and {len(troubles) - _MAX_TOLD} more VMs. Use --json for all of them."
