"""The command line arguments of hvgui and all its commands, with their help."""

from __future__ import annotations

import argparse
import textwrap
from collections.abc import Callable, Sequence
from pathlib import Path

import hvgui
from hvgui.cli.terminal import EXIT_CODES
from hvgui.shipped import shipped_folder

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
                               export a virtual machine to a folder with VHD files
  hvgui import FOLDER|FILE [LAB.hvlab] [--look] [--restore] [--count N] ...
                               import virtual machines from an export, an OVF file or another hypervisor's list
  hvgui ask LAB.hvlab REQUEST [KEY=VALUE ...] [--json]
                               send a request to the cluster of a lab, such as migrating a VM or draining a node
  hvgui runbook LAB.hvlab [-o OUT.ps1] [--steps 1-3] [--compare TRANSCRIPT.txt] [--json]
                               write rehearsed changes as a PowerShell script for the real cluster, with a report
  hvgui COMMAND --help         show the options of a command

{EXIT_CODES}
"""

_TARGET = (
    ("--name", "cluster_name", "NAME", "name of the planned cluster"),
    ("--profile", "profile", "PLATFORM", "release of Windows Server: '2019', '2022' (the default), '2025' ..."),
    ("--nodes", "node_count", "N", "new nodes instead of the hosts in the table (default: the fewest with N-1)"),
    ("--processor", "processor", "MODEL", "processor model of new nodes: xeon-gold-6430, epyc-9354 ..."),
    ("--sockets", "sockets", "N", "processors in each new node"),
    ("--memory", "memory", "SIZE", "memory of each new node, such as 512GB"),
    ("--storage", "storage", "SIZE", "size of the shared storage (default: as in the table, or as needed)"),
)

_NEW_LAB = (
    ("--name", "cluster_name", "NAME", "name of the cluster"),
    ("--profile", "profile", "PLATFORM", "platform: '2008 R2 SP1', '2012 R2', '2019' ..."),
    ("--domain", "domain", "DOMAIN", "domain of the nodes"),
    ("--nodes", "node_count", "N", "number of servers"),
    ("--node-prefix", "node_prefix", "TEXT", "beginning of the servers' names"),
    ("--processor", "processor", "MODEL", "processor model: xeon-e5540, '2 x xeon-gold-6326', epyc-7452 ..."),
    ("--sockets", "sockets", "N", "processors per server"),
    ("--memory", "memory", "SIZE", "memory per server, such as 64GB"),
    ("--san", "san", "NAME", "name of the storage system"),
    ("--san-speed", "san_speed", "RATE", "its speed, such as '1 Gbit/s' or '400 MB/s'"),
    ("--san-iops", "san_iops", "N", "its operations per second"),
    ("--san-latency", "san_latency", "TIME", "its latency, such as 1ms"),
    ("--volumes", "volumes", "N", "number of Cluster Shared Volumes"),
    ("--volume-size", "volume_size", "SIZE", "size of each; 0 to fit the disks on it"),
    ("--vms", "vms", "N", "number of virtual machines in a typical mixture"),
    ("--sites", "sites", "N", "number of sites that the servers are in"),
    ("--seed", "seed", "N", "seed for everything that is random"),
)
_LEAVE_OUT = (
    ("--no-domain-controller", "no domain controller in the lab"),
    ("--no-hardware-virtualisation", "hardware virtualization disabled, so that virtual machines can't start"),
    ("--no-csv", "no Cluster Shared Volumes: a dedicated LUN for each virtual machine"),
    ("--no-witness", "no disk witness"),
    ("--no-video", "no client with a video stream"),
)

ParserOf = Callable[[str, str, str], argparse.ArgumentParser]
"""Creates a parser from a command's name, description and epilog."""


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


def rehearse_parser() -> CommandParser:
    """Return the parser for the options of `hvgui rehearse`."""
    parser = CommandParser(
        "hvgui rehearse",
        "Runs the requests of a scenario in a simulated cluster and reports the result of each.",
        textwrap.dedent(
            """\
            keys of the JSON (null if a value doesn't apply):
              requests: list of do, vm, from, to, node, result, message, warnings, duration_seconds, passes,
                blackout_seconds, sent_bytes, converged, streams_stalled, stall_seconds, connections_lost,
                at_seconds, ended_at_seconds (result is succeeded, failed, cancelled, refused or unfinished, once the
                request's work has ended; node is the volume, LUN, SAN, site, affinity rule or set if the request is
                about one),
                vms: location of VMs afterwards (list of vm, node, state, reason: why it couldn't be moved),
                network: the one that a live migration used (duration_seconds is without the time in a queue,
                and vm is also the one that a request creates)
              incidents: list of at_seconds, level, code, message
              interruptions: count (VMs that didn't run for more than a second), longest_seconds, still_down (names)
              scenario, seed, ended_at_seconds, saved_kilowatt_hours (an estimate), wall_seconds
            With --each-platform: platforms, a list of platform and these keys.
            The same scenario and seed produce the same output, except for wall_seconds.

            """
        )
        + _shipped_scenarios()
        + EXIT_CODES,
    )
    parser.add_argument(
        "file", type=Path, metavar="SCENARIO.toml", help="the scenario file, or the name of an included scenario"
    )
    parser.add_argument("--json", action="store_true", help="print JSON instead of a table")
    parser.add_argument("--strict", action="store_true", help="exit with 1 unless all requests succeed")
    which = parser.add_mutually_exclusive_group()
    which.add_argument(
        "--platform", metavar="RELEASE", help="the platform, instead of the scenario's: '2012 R2', '2019' ..."
    )
    which.add_argument(
        "--each-platform", action="store_true", help="run the scenario on every platform, and compare the results"
    )
    parser.add_argument(
        "--lab", type=Path, metavar="OUT.hvlab", help="save the simulation as a lab that can be opened in the window"
    )
    parser.add_argument("--force", action="store_true", help="replace OUT.hvlab if it exists")
    return parser


def compare_parser() -> CommandParser:
    """Return the parser for the options of `hvgui compare-measured`."""
    parser = CommandParser(
        "hvgui compare-measured",
        "Runs the live migration model on each row of a file with measurements, and compares the results.",
        textwrap.dedent(
            """\
            keys of the JSON (null if a value doesn't apply):
              rows: list of run_id, converged_measured, converged_model, total_seconds_measured, total_seconds_model,
                total_seconds_range, sent_bytes_measured, sent_bytes_model, blackout_seconds_measured,
                blackout_seconds_model, passes_measured, passes_model, lottery, within_tolerance
              summary: rows, verdicts, verdicts_right, completed, lottery_rows, lottery_in_range, holds, and for
                total_seconds, sent_bytes and blackout_seconds: rows, within, and the relative error's least, p5,
                median, p95, greatest
            A lottery is a run whose result depends on the phase of the guest's writes. Its measured time must be
            in total_seconds_range. The columns of the file are those of measured_migrations.csv: see the guide.

            """
        )
        + EXIT_CODES,
    )
    parser.add_argument("file", type=Path, metavar="FILE.csv", help="the measurements, one run per row")
    parser.add_argument("--json", action="store_true", help="print JSON instead of a table")
    parser.add_argument(
        "--strict", action="store_true", help="exit with 1 unless the results are within the tolerances"
    )
    return parser


def inventory_parser() -> CommandParser:
    """Return the parser for the options of `hvgui inventory`."""
    parser = CommandParser(
        "hvgui inventory",
        "Converts the inventory of a real cluster to a lab, and lists the findings. From a table of VMs (an RVTools\n"
        "export as .xlsx or as a folder of CSV files, or any list of VMs), it plans a cluster and reports whether the\n"
        "VMs fit, with and without N-1 capacity, and proposes the smallest number of nodes.",
        EXIT_CODES,
    )
    parser.add_argument("file", type=Path, metavar="FILE", help="the inventory, the table, or RVTools' folder")
    parser.add_argument("-o", "--lab", type=Path, required=True, metavar="LAB.hvlab", help="the lab to create")
    parser.add_argument("--force", action="store_true", help="replace LAB.hvlab if it exists")
    parser.add_argument("--json", action="store_true", help="print JSON instead of text")
    parser.add_argument(
        "--since",
        type=Path,
        metavar="LAB.hvlab",
        help="list what has changed since this lab was created, and keep its policies and notes",
    )
    table = parser.add_argument_group("for tables")
    table.add_argument(
        "--cluster",
        dest="clusters",
        nargs="+",
        metavar="NAME",
        help="only VMs of these clusters; * matches any text",
    )
    table.add_argument("--include-off", action="store_true", help="include VMs that are off, with room to start them")
    table.add_argument("--include-templates", action="store_true", help="include templates")
    for option, name, metavar, words in _TARGET:
        table.add_argument(option, dest=name, metavar=metavar, help=words)
    table.add_argument(
        "--vcpus-per-core",
        type=float,
        metavar="N",
        help="maximum number of virtual processors per core (default 4; 0: no limit)",
    )
    table.add_argument(
        "--growth", type=float, default=0.0, metavar="PERCENT", help="expected growth of the VMs in percent"
    )
    table.add_argument(
        "--column",
        dest="columns",
        action="extend",
        nargs="+",
        metavar="FIELD=HEADING",
        help="the meaning of a column that wasn't recognized: name, processors, memory, assigned, disk, used, "
        "state, template, generation, host, cluster, system or network",
    )
    table.add_argument(
        "--answer",
        dest="answers",
        nargs="+",
        action="extend",
        metavar="SUBJECT=ANSWER",
        help="the answer to a question about the table, such as Memory=GB",
    )
    return parser


def collect_parser() -> CommandParser:
    """Return the parser for the options of `hvgui collect`."""
    parser = CommandParser(
        "hvgui collect",
        "Reads a real cluster and saves its inventory as a JSON file. Nothing is changed on the cluster.",
        textwrap.dedent(
            """\
            examples:
              hvgui collect OFFICE -o office.json
              hvgui collect OFFICE -o office.json --anonymize
              hvgui collect --file office.json --anonymize -o to-share.json
            The collector runs in Windows PowerShell with your own account. On a computer without Windows PowerShell,
            the command shows which line to run on a node of the cluster.

            """
        )
        + EXIT_CODES,
    )
    parser.add_argument("cluster", nargs="?", default="", metavar="CLUSTER", help="the cluster, or one of its nodes")
    parser.add_argument(
        "--file", type=Path, dest="collected", metavar="FILE", help="use this inventory instead of reading a cluster"
    )
    parser.add_argument(
        "-o", "--output", type=Path, metavar="FILE.json", help="the file to create (default: CLUSTER-inventory.json)"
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
    return parser


def verify_parser() -> CommandParser:
    """Return the parser for the options of `hvgui verify`."""
    parser = CommandParser(
        "hvgui verify",
        "Replays all branches of a lab and compares the results with the saved states and events.",
        textwrap.dedent(
            """\
            keys of the JSON:
              path, agrees, difference (the first one as a sentence, or null)
              branches: list of id, name, commands, checkpoints, events, last_ns (those that match)
            The lab isn't changed. With another numpy version, states may differ in their last bits.

            """
        )
        + EXIT_CODES,
    )
    parser.add_argument("file", type=Path, metavar="LAB.hvlab", help="the lab to verify")
    parser.add_argument("--json", action="store_true", help="print JSON instead of text")
    return parser


def ask_parser() -> CommandParser:
    """Return the parser for the options of `hvgui ask`."""
    parser = CommandParser(
        "hvgui ask",
        "Sends a request to the cluster of a lab, waits until it is completed, and saves the lab.",
        textwrap.dedent(
            """\
            examples:
              hvgui ask night.hvlab live-migrate vm=FILE01 to=HV02
              hvgui ask night.hvlab new-vm name=WEB09 node=HV02 memory="4 GB" volume=Volume1 then_start=true
              hvgui ask night.hvlab drain-node node=HV01
            Requests and their keys are those of scenarios. With a pattern
            such as vm=SQL*, the request is sent for each VM. Exit code 1: a request was refused or failed.

            keys of the JSON:
              outcomes: list of title, result (succeeded, failed, cancelled, refused, unfinished), message, warnings
              at_seconds (of the lab's clock, at the end)

            """
        )
        + EXIT_CODES,
    )
    parser.add_argument("lab", type=Path, metavar="LAB.hvlab", help="the lab, which is saved afterwards")
    parser.add_argument("request", metavar="REQUEST", help="the request, such as live-migrate")
    parser.add_argument(
        "values",
        nargs="*",
        metavar="KEY=VALUE",
        help="the values of the request; separate list entries with commas, and write tables as in a scenario",
    )
    parser.add_argument("--json", action="store_true", help="print JSON instead of text")
    return parser


def validate_parser() -> CommandParser:
    """Return the parser for the options of `hvgui validate`."""
    parser = CommandParser(
        "hvgui validate",
        "Validates the cluster of a lab, an inventory or a sample.",
        textwrap.dedent(
            """\
            keys of the JSON:
              verdict, conclusion, cluster, platform, nodes, started, seconds, lab_time_ns, is_complete
              results: list of id, category, title, about, verdict, findings (verdict, about, sentence, remedy),
                listing (heads, rows; only for tests that list objects), seconds
            A verdict is Success, Warning, Failed, Not applicable or Cancelled. Nothing is changed in the lab.

            """
        )
        + EXIT_CODES,
    )
    parser.add_argument(
        "validated",
        metavar="LAB_INVENTORY_OR_SAMPLE",
        help="a lab (.hvlab), an inventory (.json) or the name of a sample",
    )
    parser.add_argument(
        "--tests",
        nargs="+",
        default=[],
        metavar="TEST",
        help="run only these tests: IDs, titles or categories (inventory, network, storage, system, cluster)",
    )
    parser.add_argument(
        "--offline",
        nargs="+",
        default=[],
        metavar="DISK",
        help="LUNs in use that can be taken offline for the tests ('*' for all); others are skipped",
    )
    parser.add_argument("--html", type=Path, metavar="OUT.html", help="save the report as this file")
    parser.add_argument("--json", action="store_true", help="print JSON instead of text")
    parser.add_argument("--force", action="store_true", help="replace OUT.html if it exists")
    parser.add_argument("--strict", action="store_true", help="exit with 1 if a test fails")
    return parser


def new_parser() -> CommandParser:
    """Return the parser for the options of `hvgui new`."""
    parser = CommandParser(
        "hvgui new",
        "Creates a lab like the wizard 'Create a test lab'. Defaults are those of the two-node test lab: a "
        "domain controller,\nan iSCSI SAN, and a file server with a video stream.",
        EXIT_CODES,
    )
    parser.add_argument("lab", type=Path, metavar="LAB.hvlab", help="the lab to create")
    parser.add_argument("--larger", action="store_true", help="start with four nodes from 2021 and no virtual machines")
    for option, name, metavar, words in _NEW_LAB:
        parser.add_argument(option, dest=name, metavar=metavar, help=words)
    parser.add_argument(
        "--network",
        dest="networks",
        nargs="+",
        metavar="NAME=SPEED:ROLE",
        help="'Client=1 Gbit/s:cluster and client' 'Cluster=10 Gbit/s:cluster only'; replaces the default networks",
    )
    parser.add_argument(
        "--vm",
        dest="machines",
        nargs="+",
        metavar="KIND=N",
        help="'web server=10' 'database server=2'; replaces the default virtual machines",
    )
    for option, words in _LEAVE_OUT:
        parser.add_argument(option, action="store_true", help=words)
    parser.add_argument(
        "--domain-controller-vm",
        dest="controller_is_vm",
        action="store_true",
        help="create the domain controller as a virtual machine on the first node",
    )
    parser.add_argument(
        "--storage-per-site",
        action="store_true",
        help="a storage system in each site, which fails with it, instead of one that is mirrored between them",
    )
    parser.add_argument("--force", action="store_true", help="replace LAB.hvlab if it exists")
    return parser


def export_parser() -> CommandParser:
    """Return the parser for the options of `hvgui export`."""
    parser = CommandParser(
        "hvgui export",
        "Exports a virtual machine of a lab, in its last saved state, to a folder with its name. The lab isn't "
        "changed.",
        textwrap.dedent(
            """\
            keys of the JSON:
              vm, folder, configuration_only, shown_bytes (total size of the files)
              disks: list of file, kind, size_bytes, file_bytes, parent (empty if there is none)
            Exporting the same VM of the same lab again creates identical files. Simulated data is mostly empty.

            """
        )
        + EXIT_CODES,
    )
    parser.add_argument("lab", type=Path, metavar="LAB.hvlab", help="the lab")
    parser.add_argument("vm", metavar="VM", help="the name or unique ID of the virtual machine")
    parser.add_argument("--into", type=Path, required=True, metavar="DIR", help="the folder to create the export in")
    parser.add_argument("--configuration-only", action="store_true", help="export without disks and saved memory")
    parser.add_argument(
        "--dynamic-disks", action="store_true", help="export empty dynamic disks, which are small even on FAT and exFAT"
    )
    parser.add_argument("--json", action="store_true", help="print JSON instead of text")
    return parser


def import_parser() -> CommandParser:
    """Return the parser for the options of `hvgui import`."""
    parser = CommandParser(
        "hvgui import",
        "Imports virtual machines into a lab: an export from hvgui or Hyper-V, a Hyper-V configuration, an OVF or OVA\n"
        "file, a libvirt domain, or a resource list from Proxmox VE. Files are copied at the speed of the lab's\n"
        "storage, and the lab's clock advances accordingly.",
        textwrap.dedent(
            """\
            keys of the JSON:
              path, problems: list of code, message, remedy, severity (blocker or warning)
              machines (with --look): list of name, guid, source, state, vcpus, memory_bytes, generation, guest,
                integration_components, snapshots, networks, attached (name, controller, number, location, size_bytes,
                kind), disks (name, file, kind, size_bytes, file_bytes, parents), problems, assumed
              imported (without): list of name, guid, node, state, result, message, changed
            For disks from Hyper-V, size, type and parents are imported. Their data isn't used in the simulation.

            """
        )
        + EXIT_CODES,
    )
    parser.add_argument(
        "file", type=Path, metavar="FOLDER|FILE", help="the folder of the export, a configuration or an OVF file"
    )
    parser.add_argument("lab", type=Path, nargs="?", metavar="LAB.hvlab", help="the lab; not required with --look")
    parser.add_argument(
        "--look", action="store_true", help="only list the contents and problems (exit code 1 if there are any)"
    )
    parser.add_argument(
        "--restore", action="store_true", help="keep the unique ID; otherwise a copy with a new ID is created"
    )
    parser.add_argument(
        "--in-place", action="store_true", help="use the files in their current location without copying them"
    )
    parser.add_argument(
        "--name", default="", help="another name; for several copies, use # in place of the number: WEB-##"
    )
    parser.add_argument(
        "--count", type=int, default=1, metavar="N", help="number of copies, which are spread across the nodes"
    )
    parser.add_argument("--node", default="", help="the node; by default the one with the most available memory")
    parser.add_argument(
        "--volume", default="", help="the volume or LUN for the files, or 'local' for a local disk of the node"
    )
    parser.add_argument(
        "--network",
        action="append",
        default=[],
        metavar='"SWITCH=NETWORK"',
        help="connect a switch to this network; empty for no network",
    )
    parser.add_argument(
        "--generalised", action="store_true", help="give the guest of a copy a new computer name and SID"
    )
    parser.add_argument("--json", action="store_true", help="print JSON instead of text")
    return parser


def vhd_parser() -> CommandParser:
    """Return the parser for the options of `hvgui vhd`."""
    parser = CommandParser(
        "hvgui vhd",
        "Works on virtual hard disks (VHD and VHDX), including the parents of differencing disks. The name of a new "
        "file\ndecides its format: .vhdx or .vhd. Files are never left incomplete.",
        EXIT_CODES,
    )
    doings = parser.add_subparsers(dest="doing", metavar="DOING", required=True, parser_class=argparse.ArgumentParser)

    def add(name: str, what: str) -> argparse.ArgumentParser:
        made = doings.add_parser(name, help=what, description=what, allow_abbrev=False)
        made.add_argument("file", type=Path, metavar="FILE", help="the disk")
        return made

    checks = "list everything that is wrong with a disk (exit code 1)"
    for name, what in (("info", "show information about a disk"), ("check", checks)):
        add(name, what).add_argument("--json", action="store_true", help="print JSON instead of text")
    _with_target(add("create", "create an empty disk"), "a differencing disk has the size of its parent")
    made = add("convert", "convert a disk to a fixed or dynamic one")
    made.add_argument("target", type=Path, metavar="TARGET", help="the file to create")
    _with_target(made, "")
    made = add("merge", "merge a differencing disk with its parents")
    made.add_argument(
        "--into", dest="target", type=Path, metavar="NEW", help="a new disk; by default the parent itself is changed"
    )
    made.add_argument("--force", action="store_true", help="replace NEW if it exists")
    add("compact", "remove empty blocks from the file")
    add("expand", "increase the size of a disk").add_argument(
        "--size", required=True, help="the new size, such as 100GiB"
    )
    made = add("reconnect", "reconnect a differencing disk with its parent")
    made.add_argument("--parent", type=Path, required=True, metavar="PARENT", help="the current location of the parent")
    return parser


def runbook_parser() -> CommandParser:
    """Return the parser for the options of `hvgui runbook`."""
    parser = CommandParser(
        "hvgui runbook",
        "Saves the rehearsal in a lab as a PowerShell script for the real cluster, together with a report.",
        textwrap.dedent(
            """\
            examples:
              hvgui runbook night.hvlab                          # list the steps
              hvgui runbook night.hvlab -o night.ps1             # write night.ps1 and night.html
              hvgui runbook night.hvlab -o night.ps1 --steps 1-3,7
              hvgui runbook night.hvlab --compare runbook-2026-12-24-2200.txt

            keys of the JSON:
              title, cluster, platform, lab, rehearsed, inventory, seconds, left_out
              steps: list of number, title, run, before, after, seconds, interruption_seconds, connections_lost, moves,
                remarks; with --compare: number, title, forecast_seconds, seconds, result, message
            The lab isn't changed. With --compare, the exit code is 1 if a step failed or didn't end.

            """
        )
        + EXIT_CODES,
    )
    parser.add_argument("file", type=Path, metavar="LAB.hvlab", help="the lab that contains the rehearsal")
    parser.add_argument(
        "-o",
        "--output",
        type=Path,
        metavar="OUT.ps1",
        help="the script to create; the report is saved in the same folder",
    )
    parser.add_argument(
        "--steps", type=_steps, default=frozenset(), metavar="STEPS", help="only these steps, such as 1-3,7"
    )
    parser.add_argument(
        "--compare",
        type=Path,
        metavar="TRANSCRIPT.txt",
        help="compare the forecast with the transcript of the script",
    )
    parser.add_argument("--json", action="store_true", help="print JSON instead of text")
    parser.add_argument("--force", action="store_true", help="replace existing files")
    return parser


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


class CommandParser(argparse.ArgumentParser):
    """An argparse parser that keeps the line breaks of descriptions."""

    def __init__(self, prog: str, description: str, epilog: str) -> None:
        super().__init__(
            prog=prog,
            description=description,
            epilog=epilog,
            formatter_class=argparse.RawDescriptionHelpFormatter,
            allow_abbrev=False,
        )


def _shipped_scenarios() -> str:
    """Return the names of the scenarios that come with hvgui, for the help."""
    folder = shipped_folder() / "scenarios"
    names = "".join(f"  {path.stem}\n" for path in sorted(folder.glob("*.toml")))
    return f"scenarios included with hvgui, in {folder}:\n{names}\n" if names else ""


def _with_target(parser: argparse.ArgumentParser, sized: str) -> None:
    kinds = ["fixed", "dynamic", "differencing"] if sized else ["fixed", "dynamic"]
    parser.add_argument("--type", choices=kinds, default="dynamic", help="dynamic by default")
    if sized:
        parser.add_argument("--size", default="", help=f"such as 100GiB; {sized}")
        parser.add_argument("--parent", type=Path, metavar="PARENT", help="the parent of a differencing disk")
    parser.add_argument("--force", action="store_true", help="replace the file if it exists")


def balance_parser(parser_of: ParserOf, exit_codes: str) -> argparse.ArgumentParser:
    """Return the parser for the options of `hvgui balance`."""
    parser = parser_of(
        "hvgui balance",
        "Plans live migrations that balance a cluster, in an order in which each of them is possible.",
        textwrap.dedent(
            """\
            keys of the JSON:
              policy, score_before, score_after (hbal's cluster score: 0 is a perfect balance), seconds, rounds
              moves: list of round, vm, from, to, seconds, blackout_seconds, memory_bytes, on_the_way
              left_out: list of vm, from, to (the same node if no other can take the VM), reason
              nodes: list of node, vms_before, vms_after, memory_before, memory_after, processor_before,
                processor_after (shares), covered_before, covered_after (N-1 capacity)
              emptied: names of nodes that can be turned off; saving_power: nodes turned off by power optimization
              outcomes: with --apply, list of vm, from, to, result, message, seconds, blackout_seconds
            With --apply, the migrations are run in the lab, round after round. Otherwise, nothing is changed.

            """
        )
        + exit_codes,
    )
    parser.add_argument("named", metavar="LAB", help="a lab (.hvlab); without --apply also an inventory or a sample")
    parser.add_argument("--apply", action="store_true", help="run the migrations in the lab and save it")
    parser.add_argument(
        "--policy",
        choices=["spread", "pack"],
        default=None,
        help="distribute the load evenly, or use as few nodes as possible (default: the cluster's own setting)",
    )
    parser.add_argument(
        "--loads",
        choices=["usual", "now"],
        default="usual",
        help="use the average load of the guests, or their current load",
    )
    parser.add_argument(
        "--score-per-second",
        type=_share,
        default=0.0,
        metavar="SCORE",
        help="how much a migration must improve the score for each second that it takes (default: 0)",
    )
    parser.add_argument("--most-moves", type=_count, default=None, metavar="N", help="maximum number of migrations")
    parser.add_argument("--empty", nargs="+", default=[], metavar="NODE", help="nodes to empty")
    parser.add_argument("--json", action="store_true", help="print JSON instead of a table")
    return parser


def _share(text: str) -> float:
    try:
        value = float(text)
    except ValueError:
        value = -1.0
    if not 0.0 <= value <= 1.0:
        raise argparse.ArgumentTypeError(f"'{text[:20]}' isn't a number from 0 to 1")
    return value


def _count(text: str) -> int:
    if not text.isdecimal() or not 0 < int(text[:9]) < 1_000_000:
        raise argparse.ArgumentTypeError(f"'{text[:20]}' isn't a positive number")
    return int(text)


def whatif_parser(parser_of: ParserOf, exit_codes: str) -> argparse.ArgumentParser:
    """Return the parser for the options of `hvgui whatif`."""
    parser = parser_of(
        "hvgui whatif",
        "Simulates the failure of each node or pair of nodes and of each site and rack, draining each node, and 10 "
        "percent\nhigher load. The lab itself isn't changed.",
        textwrap.dedent(
            """\
            keys of the JSON:
              cluster, time_ns, survives (number of simultaneous node failures), conclusion, is_complete
              room: like, memory_bytes, in_all, covered (capacity for more VMs, in total and with N-1 capacity)
              outcomes: list of kind, nodes, load_factor, place, sans, has_quorum, overloaded, seconds, refused,
                fates (vm, node, down_seconds: null if it stays offline, why, connections_lost, streams_stalled,
                is_clustered: false if it waits for its own node, which doesn't affect N-1 capacity;
                is_cut_off: true if one of its networks is down on its new node, which costs N-1 capacity;
                is_storage_lost: true if it is stored on one of the sans that fail)

            """
        )
        + exit_codes,
    )
    parser.add_argument("named", metavar="LAB", help="a lab (.hvlab), an inventory (.json) or the name of a sample")
    parser.add_argument(
        "--nodes",
        type=int,
        choices=[1, 2],
        default=1,
        help="simulate the failure of each node (1), or also of each pair (2)",
    )
    parser.add_argument("--crashes-only", action="store_true", help="don't simulate drains and higher load")
    parser.add_argument(
        "--like", default="", metavar="VM", help="show the capacity for more virtual machines like this one"
    )
    parser.add_argument(
        "--workers", type=_workers, default=None, metavar="N", help="number of worker processes; 0 for none"
    )
    parser.add_argument(
        "--scheduler", default="", metavar="tcp://HOST:PORT", help="the Dask scheduler to use (requires hvgui[dask])"
    )
    parser.add_argument("--html", type=Path, metavar="OUT.html", help="save a report as this file")
    parser.add_argument("--json", action="store_true", help="print JSON instead of a table")
    parser.add_argument("--force", action="store_true", help="replace OUT.html if it exists")
    parser.add_argument(
        "--strict", action="store_true", help="exit with 1 unless the cluster can sustain the failure of any --nodes"
    )
    return parser


def _workers(text: str) -> int:
    if not text.isdecimal() or int(text[:4]) > 256:
        raise argparse.ArgumentTypeError(f"'{text[:20]}' isn't a valid number of processes (0 to 256)")
    return int(text)


def _steps(text: str) -> frozenset[int]:
    """Read step numbers such as `1-3,7`."""
    found: set[int] = set()
    for part in text.split(","):
        first, _, last = part.partition("-")
        if not first.strip().isdecimal() or (last and not last.strip().isdecimal()) or len(part) > 12:
            raise argparse.ArgumentTypeError(f"'{part[:20]}' isn't a step. Enter numbers such as 1-3,7.")
        found.update(range(int(first), min(int(last or first), int(first) + 10_000) + 1))
    return frozenset(found)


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
