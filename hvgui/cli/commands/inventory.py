"""`hvgui inventory`: creates a lab from an inventory, or plans one for a table of VMs."""

import argparse
from collections import Counter
from pathlib import Path

from hvgui.cli.commands.sizing import (
    add_table_arguments,
    planned_lab,
    sizing_json,
    sizing_lines,
    summary_lines,
    table_options,
)
from hvgui.cli.files import check_outputs, record_with_readings, write_lab
from hvgui.cli.json_keys import SHARED_KEYS
from hvgui.cli.terminal import (
    EXIT_CODES,
    SUCCESS,
    BadInputError,
    print_error,
    print_json,
    print_line,
    print_lines,
)
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.events import Level
from hvgui.cluster.results.assessment import Assessment
from hvgui.cluster.rules.knowledge.source_table import source_counts, source_lines
from hvgui.cluster.rules.versions import platform_product, releases_title
from hvgui.cluster.values.names import count_of
from hvgui.exchange.findings import Finding
from hvgui.exchange.inventory.comparing.changes import ReadingComparison, compare_with_lab
from hvgui.exchange.inventory.format.powershell_json import InventoryError, OtherListError
from hvgui.exchange.recognition import INSTEAD, FileKind, UnknownFileError, is_json_list_of_vms, kind_of, recognize_file
from hvgui.lab.importing.inventory import import_inventory
from hvgui.lab.importing.ongoing_failure import NodeFate
from hvgui.lab.importing.reimport import with_lab_settings
from hvgui.requests.verdicts.assessment import assess

_SEVERITY_LABELS = {Level.ERROR: "left out", Level.WARNING: "to check", Level.INFORMATION: "assumed"}
_SEVERITY_IN_JSON = {Level.ERROR: "left out", Level.WARNING: "doubtful", Level.INFORMATION: "assumed"}
_TABLES = (FileKind.TABLE, FileKind.RVTOOLS_FOLDER)
_JSON_KEYS = """\
JSON keys:
  lab, cluster, platform, nodes, vms, volumes, sources (as in hvgui health), assessment, changes (with --since; as in
    hvgui readings), since, caveat
  findings[]: severity (left out, doubtful or assumed), where, sentence
  plan (for a table): fits, survives_one, n_minus_1, proposed_nodes, nodes_assumed, without_room, losses (each node
    whose failure leaves VMs without_room), storage_bytes, needed_storage_bytes (of the disks), memory_file_bytes,
    used_storage_bytes, storage_assumed, used_storage_estimated, enough_storage, left_out_off, unknown_memory,
    host_reserve_bytes, host_reserve_assumed, processor_load, questions (about the table, for --answer), open_questions
  plan.columns[]: sheet, heading, used_as
  plan.sheets[]: name, is_read, vms
  plan.totals: vms, running, vcpus, memory_bytes, disk_bytes
  plan.totals.largest[]: name, vcpus, memory_bytes, disk_bytes
  plan.pool: drives, drive_bytes, resiliency, raw_bytes, reserve_bytes, usable_bytes

"""


def add_inventory_arguments(parser: argparse.ArgumentParser) -> None:
    """Declare the help and the arguments of `hvgui inventory`."""
    parser.description = (
        "Converts the inventory of a real cluster to a lab, and lists the findings. From a table of VMs (an RVTools\n"
        "export as .xlsx or as a folder of CSV files, or any list of VMs), it plans a cluster and reports whether the\n"
        "VMs fit, with and without N-1 capacity, and proposes the smallest number of nodes."
    )
    parser.epilog = _JSON_KEYS + SHARED_KEYS + EXIT_CODES
    parser.add_argument(
        "file", type=Path, metavar="FILE", help="the inventory, the recording, the table, or RVTools' folder"
    )
    parser.add_argument("-o", "--lab", type=Path, required=True, metavar="LAB.hvlab", help="the lab to create")
    parser.add_argument("--force", action="store_true", help="replace LAB.hvlab if it exists")
    parser.add_argument("--json", action="store_true", help="print JSON instead of text")
    parser.add_argument(
        "--since",
        type=Path,
        metavar="LAB.hvlab",
        help="list the changes since this lab's cluster was read; the new lab keeps its readings and notes, "
        "but not its fixes",
    )
    parser.add_argument(
        "--cut-off",
        action="store_true",
        help="assume that an isolated node that didn't answer is cut off, but still runs",
    )
    add_table_arguments(parser)
    parser.set_defaults(run=run_inventory)


def run_inventory(options: argparse.Namespace) -> int:
    """Read the inventory, write the lab and print what was found."""
    path = options.lab
    check_outputs([path], (options.file,), overwrite=options.force)
    given = table_options(options)
    is_list = bool(given) and is_json_list_of_vms(options.file, has_any_keys=bool(options.columns))
    if is_list or (kind_of(options.file) is not FileKind.RECORDING and _file_kind(options.file) in _TABLES):
        return _plan_for_table(options, path)
    lab = None if options.since is None else record_with_readings(options.since)
    fate = NodeFate.CUT_OFF if options.cut_off else NodeFate.FAILED
    try:
        imported = import_inventory(options.file, lab, fate)
    except OtherListError:
        return _plan_for_table(options, path)
    except InventoryError as error:
        raise BadInputError(str(error)) from None
    if given:
        print_error(f"{options.file.name} is an inventory, so the options for tables were ignored: {', '.join(given)}.")
    record = imported.record
    compared = None
    record_to_save = record
    if lab is not None:
        try:
            compared = compare_with_lab(lab.readings, record.readings, options.file.name)
        except ValueError as error:
            raise BadInputError(f"Can't compare with {options.since} because {error}.") from None
        record_to_save = with_lab_settings(record, lab)
    write_lab(record_to_save, path, seed=1, name=record.name, overwrite=options.force)
    if options.json:
        result = _result_json(path, record, imported.findings, assess(Cluster(record)))
        if compared is not None:
            result["changes"] = compared.changes
            result["since"] = compared.since.collected or None
            result["caveat"] = compared.caveat
        print_json(result)
        return SUCCESS
    print_lines((*report_lines(record, imported.findings), *source_lines(record)))
    if compared is not None:
        _print_changes(compared, options.since)
    print_line(f"The lab was saved as {path}.")
    return SUCCESS


def _file_kind(file: Path) -> FileKind:
    """Return the type of the file. Raises BadInputError if hvgui can't read it, or if it is for another command."""
    try:
        kind = recognize_file(file)
    except UnknownFileError as error:
        raise BadInputError(str(error)) from None
    if kind is not FileKind.INVENTORY and kind not in _TABLES:
        raise BadInputError(f"{file.name} is {kind.value} instead of an inventory. {INSTEAD[kind]}")
    return kind


def _plan_for_table(options: argparse.Namespace, path: Path) -> int:
    plan = planned_lab(options)
    record = plan.lab.record
    write_lab(record, path, seed=1, name=record.name, overwrite=options.force)
    if options.json:
        assessment = plan.sizing.applied_to(assess(Cluster(record)))
        result = _result_json(path, record, plan.lab.findings, assessment)
        result["plan"] = sizing_json(plan)
        print_json(result)
        return SUCCESS
    print_lines(summary_lines(plan))
    print_lines((*report_lines(record, plan.lab.findings), *source_lines(record), *sizing_lines(plan)))
    print_line(f"The lab was saved as {path}.")
    return SUCCESS


def _print_changes(compared: ReadingComparison, earlier_lab: Path) -> None:
    """Print the result of `--since`."""
    if compared.caveat:
        print_line(compared.caveat)
    later = "" if compared.is_since_origin else f"the reading of {compared.since.name} in "
    print_line(f"Since {later}{earlier_lab}: {count_of(len(compared.changes), 'change')}.")
    print_lines(f"  {change}" for change in compared.changes)


def _result_json(
    path: Path, record: ClusterRecord, findings: tuple[Finding, ...], assessment: Assessment
) -> dict[str, object]:
    """Return the keys that `--json` prints for inventories and tables alike."""
    return {
        "lab": str(path),
        "cluster": record.name,
        "platform": record.profile.name,
        "nodes": len(record.nodes),
        "vms": len(record.vms),
        "volumes": len(record.volumes),
        "sources": source_counts(record),
        "assessment": assessment.for_programs(),
        "findings": [
            {"severity": _SEVERITY_IN_JSON[finding.severity], "where": finding.where, "sentence": finding.sentence}
            for finding in findings
        ],
    }


def _host_summary(record: ClusterRecord) -> str:
    vms = count_of(len(record.vms), "VM")
    return f"{record.name} ({platform_product(Cluster(record))}): a standalone host with {vms}."


def _cluster_summary(record: ClusterRecord) -> str:
    counted = (
        (len(record.nodes), "node"),
        (len(record.vms), "VM"),
        (len(record.volumes), "Cluster Shared Volume"),
        (len(record.networks), "network"),
    )
    releases = releases_title(Cluster(record))
    level = record.profile.title
    platform = record.profile.name if releases == level else f"{releases}, functional level of {level}"
    counts = ", ".join(count_of(number, noun) for number, noun in counted)
    return f"{record.name} ({platform}): {counts}."


def report_lines(record: ClusterRecord, findings: tuple[Finding, ...]) -> list[str]:
    """Return a summary of the inventory, with everything that couldn't be imported."""
    lines = [_host_summary(record) if record.is_standalone else _cluster_summary(record)]
    if not findings:
        return [*lines, "Everything was imported."]
    totals = Counter(finding.severity for finding in findings)
    lines.append(
        ", ".join(f"{totals[level]:,} {word}" for level, word in _SEVERITY_LABELS.items() if totals[level]) + ":"
    )
    return [*lines, *(f"  {_SEVERITY_LABELS[finding.severity]}: {finding}" for finding in findings)]
