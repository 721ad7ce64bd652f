"""The options of `hvgui export` and `hvgui import`."""

from __future__ import annotations

import textwrap
from pathlib import Path

from hvgui.cli.command_parser import CommandParser
from hvgui.cli.exits import EXIT_CODES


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
