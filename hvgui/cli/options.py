"""The command line options of hvgui and their help."""

from __future__ import annotations

import argparse
from collections.abc import Callable, Sequence
from pathlib import Path

import hvgui
from hvgui.cli.balance_options import balance_parser
from hvgui.cli.command_parser import CommandParser
from hvgui.cli.exits import EXIT_CODES
from hvgui.cli.inventory_options import inventory_parser
from hvgui.cli.lab_options import ask_parser, collect_parser, validate_parser, verify_parser
from hvgui.cli.machine_options import export_parser, import_parser
from hvgui.cli.new_options import new_parser
from hvgui.cli.rehearse_options import compare_parser, rehearse_parser
from hvgui.cli.runbook_options import runbook_parser
from hvgui.cli.vhd_options import vhd_parser
from hvgui.cli.whatif_options import whatif_parser

_HELP = f"""\
commands without a window:
  hvgui rehearse SCENARIO.toml [--json] [--lab OUT.hvlab]
                               run the requests of a scenario in a simulated cluster and report the results
  hvgui compare-measured FILE.csv [--json]
                               compare the live migration model with measurements
  hvgui collect CLUSTER -o FILE.json [--anonymize]
                               save the inventory of a real cluster, read with PowerShell
  hvgui inventory FILE -o LAB.hvlab [--since LAB.hvlab]
                               convert the inventory of a real cluster to a lab, or plan a cluster for the virtual
                               machines of an RVTools export or another table
  hvgui verify LAB.hvlab [--json]
                               replay the past of a lab and check that the results are the same
  hvgui new LAB.hvlab [--nodes N] [--memory SIZE] [--vms N] ...
                               create a lab with a cluster of any size
  hvgui validate LAB.hvlab|INVENTORY.json|SAMPLE [--tests ...] [--html OUT.html] [--json]
                               validate a cluster and report problems
  hvgui balance LAB [--apply] [--policy spread|pack] [--json]
                               plan live migrations that balance a cluster, and run them
  hvgui whatif LAB [--nodes 1|2] [--html OUT.html] [--json] [--scheduler tcp://HOST:PORT]
                               simulate failures, drains and higher load, and check N-1 capacity
  hvgui vhd info|create|convert|check|merge|compact|expand|reconnect FILE ...
                               create, inspect, repair and change virtual hard disks (VHD)
  hvgui export LAB.hvlab VM --into DIR [--configuration-only] [--dynamic-disks] [--json]
                               export a virtual machine that is off or saved to a folder with VHD files
  hvgui import FOLDER|FILE [LAB.hvlab] [--look] [--restore] [--count N] ...
                               import virtual machines from an export, an OVF file or another hypervisor's list
  hvgui ask LAB.hvlab REQUEST [KEY=VALUE ...] [--json]
                               send a request to the cluster of a lab, such as migrating a VM or draining a node
  hvgui runbook LAB.hvlab [-o OUT.ps1] [--steps 1-3] [--compare TRANSCRIPT.txt] [--json]
                               write rehearsed changes as a PowerShell script for the real cluster, with a report
  hvgui COMMAND --help         show the options of a command

{EXIT_CODES}
"""


class Options(argparse.Namespace):
    """The parsed options. `command` is empty for the window."""

    command: str = ""
    opened: str | None = None
    smoke: bool = False
    file: Path
    json: bool
    strict: bool
    lab: Path | None
    platform: str | None = None
    each_platform: bool = False
    force: bool
    doing: str
    target: Path | None
    type: str | None
    size: str
    parent: Path | None
    validated: str
    tests: list[str]
    html: Path | None
    offline: list[str]
    vm: str
    into: Path
    configuration_only: bool
    dynamic_disks: bool
    look: bool
    restore: bool
    in_place: bool
    name: str
    count: int
    node: str
    volume: str
    network: list[str]
    generalised: bool
    larger: bool
    cluster_name: str | None
    profile: str | None
    domain: str | None
    node_count: str | None
    node_prefix: str | None
    processor: str | None
    sockets: str | None
    memory: str | None
    networks: list[str] | None
    san: str | None
    san_speed: str | None
    san_iops: str | None
    san_latency: str | None
    volumes: str | None
    volume_size: str | None
    vms: str | None
    sites: str | None
    storage_per_site: bool
    machines: list[str] | None
    seed: str | None
    named: str
    apply: bool
    policy: str | None
    loads: str
    score_per_second: float
    most_moves: int | None
    empty: list[str]
    nodes: int
    crashes_only: bool
    like: str
    workers: int | None
    scheduler: str
    clusters: list[str] | None
    include_off: bool
    include_templates: bool
    storage: str | None
    vcpus_per_core: float | None
    growth: float
    columns: list[str] | None
    answers: list[str] | None
    request: str
    values: list[str]
    cluster: str
    collected: Path | None
    output: Path | None
    anonymize: bool
    key: Path | None
    since: Path | None
    steps: frozenset[int]
    compare: Path | None


_PARSERS: dict[str, Callable[[], argparse.ArgumentParser]] = {
    "rehearse": rehearse_parser,
    "compare-measured": compare_parser,
    "collect": collect_parser,
    "inventory": inventory_parser,
    "verify": verify_parser,
    "validate": validate_parser,
    "new": new_parser,
    "vhd": vhd_parser,
    "export": export_parser,
    "import": import_parser,
    "balance": lambda: balance_parser(CommandParser, EXIT_CODES),
    "ask": ask_parser,
    "runbook": runbook_parser,
    "whatif": lambda: whatif_parser(CommandParser, EXIT_CODES),
}
COMMANDS = tuple(_PARSERS)
"""The commands that work without a window."""


def parser_of(command: str) -> argparse.ArgumentParser:
    """Return the parser of one command. The reference in the guide is made from it as well."""
    return _PARSERS[command]()


def parse(argv: Sequence[str]) -> Options:
    """Parse the command line. Ends the process with exit code 2 and a usage line if it's invalid."""
    if argv and argv[0] in _PARSERS:
        options = parser_of(argv[0]).parse_args(argv[1:], Options())
        options.command = argv[0]
        return options
    window = _window()
    options = window.parse_args(argv, Options())
    if options.smoke and options.opened is not None:
        window.error("--smoke uses its own sample. Remove FILE_OR_SAMPLE")
    return options


def _window() -> CommandParser:
    parser = CommandParser(
        "hvgui",
        "Opens the window of the cluster manager.",
        _HELP,
    )
    parser.add_argument("--version", action="version", version=f"hvgui {hvgui.__version__}")
    parser.add_argument(
        "--smoke",
        action="store_true",
        help="test this installation: open the window off screen, live migrate a VM in a sample, and close",
    )
    parser.add_argument(
        "opened",
        nargs="?",
        metavar="FILE_OR_SAMPLE",
        help="a lab, an inventory, a table of virtual machines (RVTools) or a sample; without it, the start page opens",
    )
    return parser
