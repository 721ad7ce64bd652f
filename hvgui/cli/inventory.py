"""`hvgui inventory`: creates a lab from an inventory or a table of VMs, and lists what couldn't be imported."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable
from pathlib import Path

from hvgui.cli.exits import WELL, BadInputError
from hvgui.cli.labs import record_of, write_lab
from hvgui.cli.options import Options
from hvgui.cli.outputs import check_output
from hvgui.cli.terminal import say, say_json, say_lines
from hvgui.cluster.assessment import Assessment
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.events import Level
from hvgui.cluster.records import ClusterRecord
from hvgui.exchange.findings import Finding
from hvgui.exchange.inventory import InventoryError, read_inventory
from hvgui.exchange.inventory_changes import InventoryChange, changes_between, with_lab_settings
from hvgui.exchange.recognition import INSTEAD, FileKind, UnknownFileError, what_is
from hvgui.requests.assessing import assess

_WORDS = {Level.ERROR: "left out", Level.WARNING: "doubtful", Level.INFORMATION: "assumed"}
_TABLES = (FileKind.TABLE, FileKind.RVTOOLS_FOLDER)


def take_inventory(options: Options) -> int:
    """Read the inventory, write the lab and print what was found."""
    path = options.lab
    if path is None:
        raise BadInputError("enter the lab to create with -o LAB.hvlab.")
    check_output(path, overwrite=options.force)
    if _kind(options.file) in _TABLES:
        return _plan_for_table(options, path)
    try:
        imported = read_inventory(options.file)
    except InventoryError as error:
        raise BadInputError(str(error)) from None
    record, lab = imported.record, None if options.since is None else record_of(options.since)
    write_lab(record if lab is None else with_lab_settings(record, lab), path, seed=1, name=record.name)
    changes = None if lab is None else changes_between(lab, record)
    _tell(options, path, record, imported.findings, {}, (), changes)
    return WELL


def _kind(file: Path) -> FileKind:
    """Return the type of the file. Raises BadInputError if hvgui can't read it, or if it is for another command."""
    try:
        kind = what_is(file)
    except UnknownFileError as error:
        raise BadInputError(str(error)) from None
    if kind is not FileKind.INVENTORY and kind not in _TABLES:
        raise BadInputError(f"{file.name} is {kind.value} instead of an inventory. {INSTEAD[kind]}")
    return kind


def _plan_for_table(options: Options, path: Path) -> int:
    from hvgui.cli.table_plan import as_json, lines_of, planned_lab

    plan = planned_lab(options)
    lab = plan.lab
    write_lab(lab.record, path, seed=1, name=lab.record.name)
    _tell(options, path, lab.record, lab.findings, as_json(plan), tuple(lines_of(plan)), amended=plan.sizing.applied_to)
    return WELL


def _tell(
    options: Options,
    path: Path,
    record: ClusterRecord,
    findings: tuple[Finding, ...],
    plan: dict[str, object],
    verdict: tuple[str, ...],
    changes: tuple[InventoryChange, ...] | None = None,
    amended: Callable[[Assessment], Assessment] = lambda found: found,
) -> None:
    if not options.json:
        say_lines((*report_lines(record, findings), *verdict))
        if changes is not None:
            say(f"Since {options.since}: {_counted(len(changes), 'change')}.")
            say_lines(f"  {change}" for change in changes)
        say(f"The lab was saved as {path}.")
        return
    found = [{"severity": _WORDS[one.severity], "where": one.where, "sentence": one.sentence} for one in findings]
    counts = {"nodes": len(record.nodes), "vms": len(record.vms), "volumes": len(record.volumes)}
    about: dict[str, object] = {"lab": str(path), "cluster": record.name, "platform": record.profile.name, **counts}
    since = {} if changes is None else {"changes": changes}
    about["assessment"] = amended(assess(Cluster(record))).for_programs()
    say_json({**about, "findings": found, **({"plan": plan} if plan else {}), **since})


def _counted(number: int, what: str) -> str:
    return f"{number:,} {what}" if number == 1 else f"{number:,} {what}s"


def report_lines(record: ClusterRecord, findings: tuple[Finding, ...]) -> list[str]:
    """Return a summary of the inventory, with everything that couldn't be imported."""
    counted = (
        (len(record.nodes), "node"),
        (len(record.vms), "VM"),
        (len(record.volumes), "Cluster Shared Volume"),
        (len(record.networks), "network"),
    )
    lines = [f"{record.name} ({record.profile.name}): {', '.join(_counted(number, what) for number, what in counted)}."]
    if not findings:
        return [*lines, "Everything was imported."]
    totals = Counter(finding.severity for finding in findings)
    lines.append(", ".join(f"{totals[level]:,} {word}" for level, word in _WORDS.items() if totals[level]) + ":")
    return [*lines, *(f"  {_WORDS[finding.severity]}: {finding}" for finding in findings)]
