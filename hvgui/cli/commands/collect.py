"""`hvgui collect`: saves the inventory of a real cluster, or anonymizes an inventory or a recording."""

import argparse
import math
import tempfile
import textwrap
from pathlib import Path

from hvgui.cli.commands.inventory import report_lines
from hvgui.cli.files import check_outputs, write_outputs
from hvgui.cli.terminal import (
    EXIT_CODES,
    FAILURE,
    SUCCESS,
    BadInputError,
    print_error,
    print_line,
    print_lines,
    progress,
)
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.values.units import parse_duration
from hvgui.exchange.building.sample_catalog import save_inherited_inventories
from hvgui.exchange.files.permissions import Privacy
from hvgui.exchange.files.replacing import KeptFileError, if_forced
from hvgui.exchange.files.sqlite_files import RECORDING_SUFFIX, is_recording
from hvgui.exchange.inventory.anonymizing import anonymize_inventory, default_key_path, read_key, write_key
from hvgui.exchange.inventory.collector import (
    LONGEST_SAMPLE_SECONDS,
    USUAL_SAMPLE_SECONDS,
    CollectorOptions,
    CollectorStep,
    collect,
)
from hvgui.exchange.inventory.format.powershell_json import InventoryError
from hvgui.exchange.recording.anonymizing import anonymize_recording
from hvgui.exchange.recording.errors import RecordingError
from hvgui.lab.daily.morning import has_read_a_node
from hvgui.lab.importing.inventory import import_inventory

_SHARED_NAME = "anonymized"
"""A file to share isn't named after its cluster."""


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
        "-o",
        "--output",
        type=Path,
        metavar="FILE.json",
        help="the file to create (default: CLUSTER-inventory.json, or anonymized-inventory.json)",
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
    path = options.output or Path(f"{_SHARED_NAME if options.anonymize else options.cluster}-inventory.json")
    key_paths = [options.key or default_key_path(path)] if options.anonymize else []
    check_outputs([path], [options.collected, *key_paths], overwrite=options.force)
    try:
        with tempfile.TemporaryDirectory(prefix="hvgui-") as folder:
            collected = options.collected or _read_cluster(
                options.cluster, Path(folder) / "inventory.json", collector_options
            )
            content = _anonymize(collected, path, options.key) if options.anonymize else collected.read_bytes()
        write_outputs({path: content}, Privacy.USUAL if options.anonymize else Privacy.PRIVATE, overwrite=options.force)
        imported = import_inventory(path)
    except InventoryError as error:
        raise BadInputError(str(error)) from None
    except KeptFileError as error:
        raise BadInputError(f"Can't write {error.filename} because {error.strerror}.") from None
    except OSError as error:
        raise BadInputError(f"{path} can't be written: {(error.strerror or str(error)).lower()}.") from None
    print_lines(report_lines(imported.record, imported.findings))
    print_line(f"The inventory was saved as {path}.")
    if options.anonymize:
        print_line(f"The original names are in {options.key or default_key_path(path)}. Don't share this file.")
    if options.cluster and not has_read_a_node(Cluster(imported.record)):
        print_error("No node could be read, so the inventory only has what the cluster says of its roles.")
        return FAILURE
    return SUCCESS


def _anonymize_recording(options: argparse.Namespace) -> int:
    path = options.output or Path(f"{_SHARED_NAME}{RECORDING_SUFFIX}")
    key_path = options.key or default_key_path(path)
    check_outputs([path], [options.collected, key_path], overwrite=options.force)
    try:
        with progress(f"Anonymizing {options.collected.name}") as bar:
            notice = anonymize_recording(
                options.collected,
                path,
                lambda share: bar.reached(share, 1.0, "replacing names"),
                key_path,
                if_forced(options.force),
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
    write_key(key, key_file)
    return content
