"""`hvgui inventory` and `hvgui collect`: create a lab from an inventory, and collect one from a real cluster."""

from __future__ import annotations

import argparse
import math
import tempfile
import textwrap
from collections import Counter
from collections.abc import Callable
from pathlib import Path

from hvgui.cli.commands.sizing import (
    add_table_arguments,
    planned_lab,
    sizing_json,
    sizing_lines,
    summary_lines,
    table_options,
)
from hvgui.cli.files import check_output, check_outputs, record_with_readings, write_lab
from hvgui.cli.terminal import (
    EXIT_CODES,
    FAILURE,
    SUCCESS,
    BadInputError,
    print_error,
    print_json,
    print_line,
    print_lines,
    progress,
)
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.events import Level
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.results.assessment import Assessment
from hvgui.cluster.rules.knowledge.facts import gap_of
from hvgui.cluster.rules.knowledge.source_table import source_counts, source_lines
from hvgui.cluster.rules.versions import releases_title
from hvgui.cluster.values.units import parse_duration
from hvgui.exchange.building.sample_catalog import save_inherited_inventories
from hvgui.exchange.files.atomic_write import atomic_write
from hvgui.exchange.files.sqlite_files import RECORDING_SUFFIX, is_recording
from hvgui.exchange.findings import Finding
from hvgui.exchange.inventory.anonymizing import anonymize_inventory, default_key_path, key_bytes, read_key
from hvgui.exchange.inventory.collector import (
    LONGEST_SAMPLE_SECONDS,
    USUAL_SAMPLE_SECONDS,
    CollectorOptions,
    CollectorStep,
    collect,
)
from hvgui.exchange.inventory.comparing.changes import ReadingComparison, compare_with_lab
from hvgui.exchange.inventory.format.powershell_json import InventoryError, OtherListError
from hvgui.exchange.recognition import INSTEAD, FileKind, UnknownFileError, is_json_list_of_vms, kind_of, recognize_file
from hvgui.exchange.recording.anonymizing import anonymize_recording
from hvgui.exchange.recording.errors import RecordingError
from hvgui.lab.importing.inventory import import_inventory
from hvgui.lab.importing.ongoing_failure import NodeFate
from hvgui.lab.importing.read_again import with_lab_settings
from hvgui.requests.verdicts.assessment import assess

_SEVERITY_LABELS = {Level.ERROR: "left out", Level.WARNING: "to check", Level.INFORMATION: "assumed"}
_SEVERITY_IN_JSON = {Level.ERROR: "left out", Level.WARNING: "doubtful", Level.INFORMATION: "assumed"}
_TABLES = (FileKind.TABLE, FileKind.RVTOOLS_FOLDER)


def add_inventory_arguments(parser: argparse.ArgumentParser) -> None:
    """Declare the help and the arguments of `hvgui inventory`."""
    parser.description = (
        "Converts the inventory of a real cluster to a lab, and lists the findings. From a table of VMs (an RVTools\n"
        "export as .xlsx or as a folder of CSV files, or any list of VMs), it plans a cluster and reports whether the\n"
        "VMs fit, with and without N-1 capacity, and proposes the smallest number of nodes."
    )
    parser.epilog = EXIT_CODES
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
        help="list what has changed since this lab's cluster was read, and keep its readings and notes, but no fixes",
    )
    parser.add_argument(
        "--cut-off", action="store_true", help="take an isolated node that didn't answer as cut off, instead of failed"
    )
    add_table_arguments(parser)
    parser.set_defaults(run=run_inventory)


def run_inventory(options: argparse.Namespace) -> int:
    """Read the inventory, write the lab and print what was found."""
    path = options.lab
    check_output(path, overwrite=options.force)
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
    write_lab(record_to_save, path, seed=1, name=record.name)
    _print_result(options, path, record, imported.findings, {}, (), compared)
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
    lab = plan.lab
    write_lab(lab.record, path, seed=1, name=lab.record.name)
    if not options.json:
        print_lines(summary_lines(plan))
    _print_result(
        options,
        path,
        lab.record,
        lab.findings,
        sizing_json(plan),
        tuple(sizing_lines(plan)),
        amended=plan.sizing.applied_to,
    )
    return SUCCESS


def _print_result(
    options: argparse.Namespace,
    path: Path,
    record: ClusterRecord,
    findings: tuple[Finding, ...],
    plan: dict[str, object],
    verdict: tuple[str, ...],
    compared: ReadingComparison | None = None,
    amended: Callable[[Assessment], Assessment] = lambda assessment: assessment,
) -> None:
    """Print what was imported, as text or JSON.

    `plan` (JSON keys), `verdict` (lines) and `amended` (which adjusts the assessment) come from the sizing of a table.
    `compared` is the result of `--since`.
    """
    if not options.json:
        print_lines((*report_lines(record, findings), *source_lines(record), *verdict))
        if compared is not None:
            later = "" if compared.is_since_origin else f"the reading of {compared.since.name} in "
            print_lines(filter(None, (compared.caveat,)))
            print_line(f"Since {later}{options.since}: {_counted(len(compared.changes), 'change')}.")
            print_lines(f"  {change}" for change in compared.changes)
        print_line(f"The lab was saved as {path}.")
        return
    result: dict[str, object] = {
        "lab": str(path),
        "cluster": record.name,
        "platform": record.profile.name,
        "nodes": len(record.nodes),
        "vms": len(record.vms),
        "volumes": len(record.volumes),
        "sources": source_counts(record),
        "assessment": amended(assess(Cluster(record))).for_programs(),
        "findings": [
            {"severity": _SEVERITY_IN_JSON[finding.severity], "where": finding.where, "sentence": finding.sentence}
            for finding in findings
        ],
    }
    if plan:
        result["plan"] = plan
    if compared is not None:
        result |= {"changes": compared.changes, "since": compared.since.collected or None, "caveat": compared.caveat}
    print_json(result)


def _counted(number: int, noun: str) -> str:
    return f"{number:,} {noun}" if number == 1 else f"{number:,} {noun}s"


def _host_summary(record: ClusterRecord) -> str:
    vms = _counted(len(record.vms), "VM")
    return f"{record.name} ({record.profile.product}): a standalone host with {vms}."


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
    counts = ", ".join(_counted(number, noun) for number, noun in counted)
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


def add_collect_arguments(parser: argparse.ArgumentParser) -> None:
    """Declare the help and the arguments of `hvgui collect`."""
    parser.description = (
        "Reads a real cluster or one host, and saves its inventory as a JSON file. Nothing is changed there."
    )
    parser.epilog = (
        textwrap.dedent(
            """\
            examples:
              hvgui collect OFFICE -o office.json
              hvgui collect localhost -o this-computer.json
              hvgui collect OFFICE -o office.json --sample 15min
              hvgui collect OFFICE -o office.json --anonymize
              hvgui collect --file office.json --anonymize -o to-share.json
              hvgui collect --file office.hvrec --anonymize -o to-share.hvrec
            The collector runs in Windows PowerShell with your own account. On a computer without Windows PowerShell,
            the command shows which line to run on a node of the cluster.

            """
        )
        + EXIT_CODES
    )
    parser.add_argument(
        "cluster",
        nargs="?",
        default="",
        metavar="CLUSTER",
        help="the cluster, one of its nodes, or a standalone host; localhost is this computer",
    )
    parser.add_argument(
        "--file",
        type=Path,
        dest="collected",
        metavar="FILE",
        help="use this inventory or recording instead of reading a cluster",
    )
    parser.add_argument(
        "-o", "--output", type=Path, metavar="FILE.json", help="the file to create (default: CLUSTER-inventory.json)"
    )
    parser.add_argument(
        "--sample",
        metavar="DURATION",
        help=f"how long to measure the load, up to 1h; 0 skips it (default: {USUAL_SAMPLE_SECONDS}s)",
    )
    parser.add_argument(
        "--no-history",
        action="store_true",
        help="skip the performance history, past migrations, patch nights and incidents",
    )
    parser.add_argument(
        "--anonymize", action="store_true", help="replace names, addresses, MAC addresses and notes with generated ones"
    )
    parser.add_argument(
        "--key",
        type=Path,
        metavar="FILE",
        help="the file for the original names (default: FILE.key.json); an existing key is used again",
    )
    parser.add_argument("--force", action="store_true", help="replace FILE.json if it exists")
    parser.add_argument(
        "--examples",
        type=Path,
        metavar="FOLDER",
        help="save inventories of the sample inherited-cluster, a bad night and one host there, instead of reading",
    )
    parser.set_defaults(run=run_collect)


def run_collect(options: argparse.Namespace) -> int:
    """Read the cluster or a file, anonymize it if requested, and list what couldn't be read."""
    if options.examples is not None:
        return _save_examples(options)
    if bool(options.cluster) == (options.collected is not None):
        raise BadInputError("enter the name of the cluster, or use --file with an inventory.")
    if options.collected is not None and not options.anonymize:
        raise BadInputError("use --file together with --anonymize.")
    if options.collected is not None and (options.sample is not None or options.no_history):
        raise BadInputError("--sample and --no-history are for reading a cluster. Don't use them with --file.")
    if options.collected is not None and is_recording(options.collected):
        return _anonymize_recording(options)
    collector_options = CollectorOptions(_sample_seconds(options.sample), not options.no_history)
    path = options.output or Path(f"{options.cluster or (options.collected and options.collected.stem)}-inventory.json")
    check_output(path, overwrite=options.force)
    try:
        with tempfile.TemporaryDirectory(prefix="hvgui-") as folder:
            collected = options.collected or _read_cluster(
                options.cluster, Path(folder) / "inventory.json", collector_options
            )
            content = _anonymize(collected, path, options.key) if options.anonymize else collected.read_bytes()
            with atomic_write(path) as temporary:
                temporary.write_bytes(content)
        imported = import_inventory(path)
    except InventoryError as error:
        raise BadInputError(str(error)) from None
    except OSError as error:
        raise BadInputError(f"{path} can't be written: {(error.strerror or str(error)).lower()}.") from None
    print_lines(report_lines(imported.record, imported.findings))
    print_line(f"The inventory was saved as {path}.")
    if options.anonymize:
        print_line(f"The original names are in {options.key or default_key_path(path)}. Don't share this file.")
    if options.cluster and not _has_read_a_node(Cluster(imported.record)):
        print_error("No node could be read, so the inventory only has what the cluster says of its roles.")
        return FAILURE
    return SUCCESS


def _has_read_a_node(cluster: Cluster) -> bool:
    return any(gap_of(cluster, Topic.NODE, node) is None for node in cluster.nodes.values())


def _anonymize_recording(options: argparse.Namespace) -> int:
    path = options.output or Path(f"{options.collected.stem}-anonymized{RECORDING_SUFFIX}")
    key_path = options.key or default_key_path(path)
    check_outputs([path], [options.collected, key_path], overwrite=options.force)
    try:
        with progress(f"Anonymizing {options.collected.name}") as bar:
            notice = anonymize_recording(
                options.collected, path, lambda share: bar.reached(share, 1.0, "replacing names"), key_path
            )
    except RecordingError as error:
        raise BadInputError(str(error)) from None
    print_lines(filter(None, (notice, f"The recording was saved as {path}.")))
    print_line(f"The original names are in {key_path}. Don't share this file.")
    return SUCCESS


def _sample_seconds(text: str | None) -> int:
    if text is None:
        return USUAL_SAMPLE_SECONDS
    try:
        seconds = parse_duration(text)
    except ValueError as error:
        raise BadInputError(f"--sample: {error}") from None
    if seconds > LONGEST_SAMPLE_SECONDS:
        raise BadInputError(f"--sample {text} is too long, because an average hides the busy hours. Use 1h or less.")
    return math.ceil(seconds)


def _save_examples(options: argparse.Namespace) -> int:
    if options.cluster or options.collected or options.output or options.anonymize:
        raise BadInputError("--examples doesn't read a cluster. Use it without a cluster, --file, -o and --anonymize.")
    try:
        older, newer, night, host = save_inherited_inventories(options.examples, overwrite=options.force)
    except ValueError as error:
        raise BadInputError(str(error)) from None
    print_line(f"The inventories were saved as {older} and {newer}.")
    print_line(f"{night} has a night with incidents, and {host} one host without a cluster.")
    return SUCCESS


def _read_cluster(cluster: str, path: Path, measured: CollectorOptions) -> Path:
    with progress(f"Reading {cluster}") as bar:

        def show_step(step: CollectorStep) -> None:
            bar.reached(step.done, step.whole, step.text)

        collect(cluster, path, show_step, measured)
    return path


def _anonymize(collected: Path, path: Path, key_path: Path | None) -> bytes:
    """Return the inventory with replaced names. The key file is written first, so that it can't be missing."""
    key_file = key_path or default_key_path(path)
    earlier_key = read_key(key_file) if key_file.exists() else None
    content, key = anonymize_inventory(collected, earlier_key)
    with atomic_write(key_file) as temporary:
        temporary.write_bytes(key_bytes(key))
    return content
