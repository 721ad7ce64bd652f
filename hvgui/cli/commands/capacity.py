"""`hvgui capacity`: says how many more VMs fit, until when the cluster lasts, and what to buy."""

import argparse
import textwrap
from contextlib import ExitStack
from pathlib import Path
from typing import TYPE_CHECKING

from hvgui.cli.caveat import caveat_lines
from hvgui.cli.files import check_outputs, print_recording_notes, write_outputs
from hvgui.cli.json_keys import SHARED_KEYS
from hvgui.cli.loading import load_with_past
from hvgui.cli.terminal import EXIT_CODES, SUCCESS, BadInputError, flush, print_json, print_lines, progress
from hvgui.cluster.results.capacity import SpareFor
from hvgui.exchange.files.cluster_privacy import privacy_of_cluster
from hvgui.lab.messages.errors import LabError
lazy from hvgui.exchange.inventory.format.powershell_json import InventoryError

if TYPE_CHECKING:
    from hvgui.simulation.capacity import LabCapacity
    from hvgui.simulation.lab import Lab

_KEYS = ("verdict", "rating", "remarks", "today", "room", "resources", "options", "oversized", "licenses", "rests_on")


def add_capacity_arguments(parser: argparse.ArgumentParser) -> None:
    """Declare the help and the arguments of `hvgui capacity`."""
    parser.description = "Says how many more VMs fit, until when the cluster lasts, and what more hardware changes."
    parser.epilog = (
        textwrap.dedent(
            """\
            examples:
              hvgui capacity inherited-cluster --html capacity.html
              hvgui capacity small-business-2 --growth 15 --new-vms 4

            JSON keys:
              cluster, today, verdict, rating (good, unknown, warning or bad), remarks, rests_on, node_failure, caveat
                (says if a finding was fixed only in the lab)
              room, options[].room: vms, limited_by (memory, cpu, virtual processors, storage or other), like,
                memory_bytes, vcpus, disk_bytes, why, doubts, obstacles (what else prevents N-1; vms is then 0),
                vms_once_fixed
              resources[]: name, kind, used, is_use_known, limit, until (null if it's unknown, or more than ten years
                away), earliest, latest, is_known, growth_per_year, basis
              options[]: kind, title, until, earliest, latest, is_known, limited_by, patch_night_seconds, core_licenses,
                refused, notes
              oversized[]: vm, name, vcpus, enough_vcpus, memory_bytes, enough_memory_bytes, needs_restart, is_idle,
                peak_memory_bytes, busy_vcpus (as measured, or null)
              licenses (a guest whose system isn't known counts as Windows Server): datacenter, standard, by_vm

            Nothing is changed in a lab.
            """
        )
        + SHARED_KEYS
        + EXIT_CODES
    )
    add = parser.add_argument
    add(
        "cluster",
        metavar="LAB_INVENTORY_OR_SAMPLE",
        help="a lab (.hvlab), an inventory (.json), a recording (.hvrec) or the name of a sample",
    )
    add("--like", metavar="VM", help="count VMs like this one (default: the most common size)")
    add("--memory", metavar="SIZE", help="count VMs with this much memory instead, such as 16GB")
    add("--vcpus", type=int, metavar="N", help="with --memory: their virtual processors (default: 2)")
    add("--disk", metavar="SIZE", help="with --memory: the space that their disks take (default: none)")
    add(
        "--spare",
        choices=[spare.value for spare in SpareFor],
        default=SpareFor.NODE.value,
        help="the failure to keep spare capacity for (default: node)",
    )
    add("--history", type=Path, nargs="+", action="extend", default=[], metavar="FILE", help="earlier inventories")
    add("--growth", type=float, metavar="PERCENT", help="growth per year, instead of the trend of the history")
    add("--months", type=int, default=24, metavar="N", help="how long the options should last (default: 24)")
    add("--new-vms", type=int, metavar="N", help="add an option with so many more VMs")
    add("--html", type=Path, metavar="OUT.html", help="save the report as this file")
    add("--json", action="store_true", help="print JSON instead of text")
    add("--force", action="store_true", help="replace OUT.html if it exists")
    parser.set_defaults(run=run_capacity)


def run_capacity(options: argparse.Namespace) -> int:
    """Print the answer, and then the options. Raises BadInputError."""
    if options.html is not None:
        check_outputs([options.html], (Path(options.cluster), *options.history), overwrite=options.force)
    try:
        lab = load_with_past(options.cluster)
        print_recording_notes(Path(options.cluster), lab.world.cluster)
        capacity = _calculate(lab, options)
    except (LabError, InventoryError) as error:
        raise BadInputError(str(error)) from None
    if options.html is not None:
        privacy = privacy_of_cluster(lab.world.cluster)
        write_outputs({options.html: capacity.report().encode()}, privacy, overwrite=options.force)
    if options.json:
        node_failure = capacity.node_failure and capacity.node_failure.for_programs()
        answer = {key: getattr(capacity, key) for key in _KEYS}
        print_json(
            {"cluster": lab.world.cluster.name, **answer, "node_failure": node_failure, "caveat": capacity.caveat}
        )
        return SUCCESS
    if capacity.options:
        print_lines(["", *capacity.options_text().splitlines()])
    print_lines(["", *capacity.rests_on])
    if options.html is not None:
        print_lines([f"The report was saved as {options.html}."])
    return SUCCESS


def _calculate(lab: Lab, options: argparse.Namespace) -> LabCapacity:
    """Return the whole result. Unless JSON is wanted, print the answer as soon as it's known."""
    title = f"Calculating the capacity of {lab.world.cluster.name}"
    with ExitStack() as shown:
        bar = shown.enter_context(progress(title))

        def print_answer(answer: LabCapacity) -> None:
            nonlocal bar
            shown.close()  # While a terminal shows the bar, standard output is diverted to standard error.
            print_lines([*repr(answer).splitlines(), *caveat_lines(answer.caveat)])
            flush()
            bar = shown.enter_context(progress(title))

        return lab.capacity(
            options.like,
            memory=options.memory,
            vcpus=options.vcpus,
            disk=options.disk,
            spare=options.spare,
            history=options.history,
            growth=options.growth,
            months=options.months,
            new_vms=options.new_vms,
            watch=lambda share: bar.reached(share, 1.0, "trying options"),
            on_answer=None if options.json else print_answer,
        )
