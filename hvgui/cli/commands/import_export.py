"""`hvgui import` and `hvgui export`: import VMs into a lab, and export a VM to a folder."""

import argparse
import sys
import textwrap
import uuid
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Protocol

import msgspec
from msgspec.structs import replace

from hvgui.cli.files import record_of
from hvgui.cli.switch_mappings import parse_mappings
from hvgui.cli.terminal import (
    EXIT_CODES,
    FAILURE,
    SUCCESS,
    BadInputError,
    print_json,
    print_line,
    print_lines,
    progress,
)
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.labels import label
from hvgui.cluster.records.snapshots import shown
from hvgui.cluster.records.storage import Lun, VirtualDisk, Volume
from hvgui.cluster.records.tasks import Task, TaskState
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.brief import Brief
from hvgui.cluster.rules.vms.vm_lookup import ambiguous_name_text, vms_called
from hvgui.cluster.values.ids import LunId, NodeId, TaskId, VolumeId
from hvgui.cluster.values.units import format_bytes, format_clock, one_line
from hvgui.exchange.export.configuration import file_key
from hvgui.exchange.export.plan import ExportPlan, plan_export
from hvgui.exchange.export.writing import export_vm, note_on_space
from hvgui.exchange.imports.found_vms import SOURCES, FoundVm, ImportRefusedError, ScanResult
from hvgui.exchange.imports.plan import ImportChoices, ImportPlan, numbered_names, plan_import_series
from hvgui.exchange.imports.scanning import scan_for_vms
from hvgui.exchange.vhd.errors import VhdError
from hvgui.lab.batch.unattended import UnattendedLab, open_unattended
from hvgui.lab.forecasts.judge import lines_by_object
from hvgui.lab.messages.errors import LabError
from hvgui.requests.core.problems import Problem, Severity, blockers
from hvgui.requests.vms.import_and_clone import CancelImport

_LOCAL = "local"


class _ImportOutcome(msgspec.Struct):
    """The result for one VM."""

    name: str
    guid: str
    node: str
    state: str
    result: str
    message: str
    changed: tuple[str, ...]


def add_import_arguments(parser: argparse.ArgumentParser) -> None:
    """Declare the help and the arguments of `hvgui import`."""
    parser.description = (
        "Imports virtual machines into a lab: an export from hvgui or Hyper-V, a Hyper-V configuration, an OVF or OVA\n"
        "file, a libvirt domain, or a resource list from Proxmox VE. Files are copied at the speed of the lab's\n"
        "storage, and the lab's clock advances accordingly."
    )
    parser.epilog = (
        textwrap.dedent(
            """\
            JSON keys:
              path, rating (of the forecast: good, unknown, warning or bad; not with --look)
              problems[]: code, message, remedy, severity (blocker or warning)
              imported[]: name, guid, node, state, result, message, changed
              machines[] (with --look): name, guid, source, state, vcpus, memory_bytes, generation, guest,
                integration_components, snapshots, networks, problems (as above), assumed
              machines[].attached[]: name, controller, number, location, size_bytes, kind
              machines[].disks[]: name, file, kind, size_bytes, file_bytes, parents, is_unread
            For disks from Hyper-V, size, type and parents are imported. Their data isn't used in the simulation.

            """
        )
        + EXIT_CODES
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
        "--to-folder",
        default="",
        metavar="PATH",
        help="a folder on a drive of the node, in which each VM gets its own; by default that of the host",
    )
    parser.add_argument(
        "--network",
        action="append",
        default=[],
        metavar='"OLD=NEW"',
        help="use this switch or network of the lab for a switch of the export; empty to disconnect",
    )
    parser.add_argument(
        "--generalised", action="store_true", help="give the guest of a copy a new computer name and SID"
    )
    connection = parser.add_mutually_exclusive_group()
    connection.add_argument(
        "--connect-anyway",
        action="store_true",
        help="connect a copy that isn't generalized in runbooks too, as --network does",
    )
    connection.add_argument(
        "--disconnected", action="store_true", help="keep a copy that isn't generalized off the lab's network too"
    )
    parser.add_argument("--without-memory", action="store_true", help="discard the saved memory")
    parser.add_argument("--processors", type=int, metavar="N", help="another number of virtual processors")
    parser.add_argument("--json", action="store_true", help="print JSON instead of text")
    parser.set_defaults(run=run_import)


def run_import(options: argparse.Namespace) -> int:
    """List the VMs, or import them. Raises BadInputError before anything has changed."""
    try:
        if options.look:
            return _list_contents(options)
        if options.lab is None:
            raise BadInputError("Enter the lab to import into, or use --look to only check the files.")
        return _import(options, options.lab)
    except (ImportRefusedError, LabError) as error:
        raise BadInputError(str(error)) from None


def _list_contents(options: argparse.Namespace) -> int:
    scan = scan_for_vms(options.file)
    if options.json:
        print_json(
            {
                "path": scan.path,
                "problems": scan.problems,
                "machines": [_found_vm_json(found_vm) for found_vm in scan.machines],
            }
        )
    else:
        print_lines(line for found_vm in scan.machines for line in _text_lines(found_vm))
        print_lines(_problem_lines(scan.problems, ""))
    return FAILURE if blockers(scan.all_problems) else SUCCESS


def _found_vm_json(found_vm: FoundVm) -> dict[str, object]:
    vm = found_vm.machine
    return {
        "name": vm.name,
        "guid": vm.guid,
        "source": found_vm.source.value,
        "state": vm.state.value,
        "vcpus": vm.vcpus,
        "memory_bytes": vm.memory.settings.startup_bytes,
        "generation": vm.generation,
        "guest": vm.guest.system,
        "integration_components": vm.guest.integration_components,
        "snapshots": [snapshot.name for snapshot in shown(vm.snapshots)],
        "networks": found_vm.switches,
        "attached": [
            {
                "name": disk.name,
                "controller": disk.controller.value,
                "number": disk.controller_number,
                "location": disk.controller_location,
                "size_bytes": disk.size_bytes,
                "kind": disk.kind.value,
            }
            for disk in vm.disks
        ],
        "disks": [
            {key: value for key, value in msgspec.structs.asdict(disk).items() if key not in ("key", "home")}
            | {"kind": "" if disk.kind is None else disk.kind.value}
            for disk in found_vm.disks
        ],
        "problems": found_vm.problems,
        "assumed": found_vm.assumed,
    }


def _text_lines(found_vm: FoundVm) -> Iterator[str]:
    vm = found_vm.machine
    memory = format_bytes(vm.memory.settings.startup_bytes)
    processors = f"{vm.vcpus} processor{'s' if vm.vcpus != 1 else ''}"
    yield f"{vm.name}: {SOURCES[found_vm.source]}, {processors}, {memory}, {label(vm.state)}"
    yield f"  id         {vm.guid}"
    components = "with" if vm.guest.integration_components else "without"
    yield f"  guest      {vm.guest.system}, {components} integration components, generation {vm.generation}"
    controller_texts = {file_key(disk): _controller_text(disk) for disk in vm.disks}
    for disk in found_vm.disks:
        size = format_bytes(disk.size_bytes)
        if disk.kind is not None:
            size = f"{label(disk.kind)}, {size}"
        elif disk.is_unread:
            size = f"{size}, its file wasn't read" if disk.size_bytes else "its file wasn't read"
        elif not disk.file:
            size = f"{size}, the file is missing" if disk.size_bytes else "the file is missing"
        parents = f", based on {', '.join(disk.parents)}" if disk.parents else ""
        yield f"  disk       {disk.name}: {size}{parents}{controller_texts.get(disk.key, '')}"
    for name in dict.fromkeys(found_vm.switches):
        yield f"  network    {name or 'none'}"
    for snapshot in shown(vm.snapshots):
        yield f"  checkpoint {snapshot.name}"
    yield from _problem_lines(found_vm.problems, "  ")
    yield from (f"  assumed    {text}" for text in found_vm.assumed)


def _controller_text(disk: VirtualDisk) -> str:
    return f", on {label(disk.controller)} {disk.controller_number}:{disk.controller_location}"


def _problem_lines(problems: Sequence[Problem], indent: str) -> Iterator[str]:
    labels = {Severity.BLOCKER: "error", Severity.WARNING: "warning"}
    yield from (f"{indent}{labels[problem.severity]:<10} {problem}" for problem in problems)


# Importing into a lab


def _import(options: argparse.Namespace, path: Path) -> int:
    scan = scan_for_vms(options.file)
    if options.count > 1 and (options.restore or len(scan.machines) > 1):
        raise BadInputError(
            "--count can't be used with --restore or with several virtual machines, because copies need new unique "
            "IDs and a single source."
        )
    if options.name and len(scan.machines) > 1:
        raise BadInputError(
            f"There are {len(scan.machines)} virtual machines in {options.file}, so they can't all have the same name."
        )
    with open_unattended(path) as lab:
        plans = _plan_imports(options, scan, lab.cluster)
        judgment = lab.judge([plan.request for plan in plans])
        imported = _run_imports(lab, _with_warnings(plans, judgment))
        now_ns = lab.now_ns
    if options.json:
        rating = judgment.rating.name.lower()
        print_json({"path": scan.path, "problems": scan.all_problems, "imported": imported, "rating": rating})
    else:
        print_lines(line for outcome in imported for line in _result_lines(outcome))
        print_lines(_problem_lines(scan.all_problems, ""))
        print_line(f"The lab {path} was saved. Its clock is at {format_clock(now_ns)}.")
    succeeded = all(outcome.result == TaskState.SUCCEEDED.value for outcome in imported)
    return SUCCESS if succeeded else FAILURE


def _result_lines(outcome: _ImportOutcome) -> Iterator[str]:
    yield f"{outcome.name} on {outcome.node} ({outcome.guid}): {outcome.message}."
    yield from (f"  {text}" for text in outcome.changed)


def _plan_imports(options: argparse.Namespace, scan: ScanResult, cluster: Cluster) -> list[ImportPlan]:
    """Return an import plan for every VM, or for every copy of a single one."""
    choices, nodes = _choices(options, scan, cluster)
    scratch = cluster.fork()
    plans: list[ImportPlan] = []
    for machine in scan.machines:
        names = numbered_names(options.name, options.count)
        guids = ["" if options.restore else str(uuid.uuid4()) for _ in names]
        for_this_vm = choices
        if machine.machine.guest.is_domain_controller:
            # --network alone doesn't insist on a second controller with the same identity.
            for_this_vm = replace(choices, connect_anyway=options.connect_anyway)
        plans += plan_import_series(machine, for_this_vm, scratch, names, guids, nodes=nodes)
    return plans


def _choices(options: argparse.Namespace, scan: ScanResult, cluster: Cluster) -> tuple[ImportChoices, list[NodeId]]:
    nodes = [node.id for node in cluster.up_nodes]
    if options.node:
        nodes = [_find_by_name("node", options.node, list(cluster.nodes.values())).id]
    if not nodes:
        raise BadInputError("All nodes in this lab are down.")
    volume: VolumeId | None = None
    lun: LunId | None = None
    if options.volume and options.volume.casefold() != _LOCAL:
        locations: list[Volume | Lun] = [*cluster.volumes.values(), *cluster.luns.values()]
        location = _find_by_name("volume or LUN", options.volume, locations)
        if isinstance(location, Volume):
            volume = location.id
        else:
            lun = location.id
    switches = parse_mappings(options.network, scan.machines, cluster)
    choices = ImportChoices(
        node=nodes[0],
        in_place=options.in_place,
        volume=volume,
        lun=lun,
        local=options.volume.casefold() == _LOCAL,
        folder=options.to_folder,
        switches=switches,
        generalised=options.generalised,
        without_memory=options.without_memory,
        connect_anyway=_connect_anyway(options, switches),
        processors=options.processors,
    )
    return choices, nodes


def _connect_anyway(options: argparse.Namespace, switches: dict[str, str]) -> bool | None:
    """Return whether a copy that isn't generalized is connected to a network. None: the options don't say."""
    has_chosen_network = any(switches.values())
    if options.disconnected and has_chosen_network:
        raise BadInputError("--disconnected can't be used with a network in --network. Leave out one of them.")
    if options.disconnected:
        return False
    if options.connect_anyway or has_chosen_network:
        return True
    return None


class _HasName(Protocol):
    @property
    def name(self) -> str:
        """The name."""
        ...


def _find_by_name[N: _HasName](kind: str, name: str, records: Sequence[N]) -> N:
    for record in records:
        if record.name.casefold() == name.casefold():
            return record
    available = ", ".join(record.name for record in records[:8]) or "none"
    raise BadInputError(f"The {kind} '{one_line(name)[:60]}' wasn't found in this lab. Available: {available}.")


def _run_imports(lab: UnattendedLab, plans: Sequence[ImportPlan]) -> list[_ImportOutcome]:
    """Start all imports and run the lab until they have finished. If the command is interrupted, they are canceled."""
    waiting: dict[TaskId, ImportPlan] = {}
    refused: list[tuple[ImportPlan, str]] = []
    try:
        for plan in plans:
            receipt = lab.ask(plan.request)
            if receipt.accepted and receipt.task is not None:
                waiting[TaskId(receipt.task)] = plan
            else:
                refused.append((plan, "; ".join(str(problem) for problem in blockers(receipt.problems))))
        _wait(lab, waiting)
    except KeyboardInterrupt:
        for task in waiting:
            if task not in lab.ended:
                lab.ask(CancelImport(task))
        raise
    done = [_outcome(plan, lab.cluster, lab.ended.get(task)) for task, plan in waiting.items()]
    return [*done, *(_refused(plan, lab.cluster, why) for plan, why in refused)]


def _with_warnings(plans: Sequence[ImportPlan], judgment: Brief) -> list[ImportPlan]:
    """Return the plans with the judge's lines added to `changed`, except for those that are printed anyway."""
    lines = lines_by_object(judgment, [plan.request.machine.name for plan in plans])
    of_files = {(found.code, found.subject) for plan in plans for found in plan.request.export.warnings}
    completed = []
    for plan in plans:
        own_lines = lines[plan.request.machine.name]
        news = [line.text for line in own_lines if line.key not in of_files and line.code != "missing-switch"]
        completed.append(msgspec.structs.replace(plan, changed=(*plan.changed, *news)))
    return completed


def _wait(lab: UnattendedLab, waiting: dict[TaskId, ImportPlan]) -> None:
    with progress("Importing") as bar:
        total = len(waiting)
        lab.wait_for(waiting, lambda _: bar.reached(_ended_count(lab, waiting), total, format_clock(lab.now_ns)))


def _ended_count(lab: UnattendedLab, waiting: dict[TaskId, ImportPlan]) -> int:
    return sum(task in lab.ended for task in waiting)


def _outcome(plan: ImportPlan, cluster: Cluster, task: Task | None) -> _ImportOutcome:
    outcome = _refused(plan, cluster, "the import hasn't finished; it continues when the lab is opened")
    if task is None:
        return msgspec.structs.replace(outcome, result="unfinished")
    message = task.message.rstrip(".") or label(task.state)
    return msgspec.structs.replace(outcome, result=task.state.value, message=message)


def _refused(plan: ImportPlan, cluster: Cluster, why: str) -> _ImportOutcome:
    vm = plan.request.machine
    node = cluster.nodes[vm.owner].name
    return _ImportOutcome(vm.name, vm.guid, node, vm.state.value, "refused", why.rstrip("."), plan.changed)


# Exporting


def add_export_arguments(parser: argparse.ArgumentParser) -> None:
    """Declare the help and the arguments of `hvgui export`."""
    parser.description = (
        "Exports a virtual machine of a lab, in its last saved state, to a folder with its name. The lab isn't changed."
    )
    parser.epilog = (
        textwrap.dedent(
            """\
            JSON keys:
              vm, folder, configuration_only, shown_bytes (total size of the files)
              disks[]: file, kind, size_bytes, file_bytes, parent (empty if there is none)
            Exporting the same VM of the same lab again creates identical files. Simulated data is mostly empty.

            """
        )
        + EXIT_CODES
    )
    parser.add_argument("lab", type=Path, metavar="LAB.hvlab", help="the lab")
    parser.add_argument("vm", metavar="VM", help="the name or unique ID of the virtual machine")
    parser.add_argument("--into", type=Path, required=True, metavar="DIR", help="the folder to create the export in")
    parser.add_argument("--configuration-only", action="store_true", help="export without disks and saved memory")
    parser.add_argument(
        "--dynamic-disks", action="store_true", help="export empty dynamic disks, which are small even on FAT and exFAT"
    )
    parser.add_argument("--json", action="store_true", help="print JSON instead of text")
    parser.set_defaults(run=run_export)


def run_export(options: argparse.Namespace) -> int:
    """Export the VM to a folder. Raises BadInputError."""
    cluster = Cluster(record_of(options.lab))
    vm = _find_vm(cluster, options.vm)
    try:
        plan = plan_export(
            cluster, vm.id, configuration_only=options.configuration_only, dynamic_disks=options.dynamic_disks
        )
        if note := note_on_space(plan, options.into):
            sys.stderr.write(f"hvgui: {note}\n")
        with progress(f"Exporting {vm.name}") as bar:
            folder = export_vm(
                plan, options.into, watch=lambda done, total: bar.reached(done, total, format_bytes(done))
            )
    except VhdError as error:
        text = str(error)
        raise BadInputError(f"{text[:1].upper()}{text[1:]}.") from None
    if options.json:
        print_json(_export_json(plan, str(folder)))
    else:
        disks = f"{len(plan.disks)} disk file{'s' if len(plan.disks) != 1 else ''}"
        size = "empty" if plan.disks and not plan.shown_bytes else f"{format_bytes(plan.shown_bytes)} in total"
        print_line(f"{vm.name} was exported to {folder}: {disks}, {size}.")
    return SUCCESS


def _find_vm(cluster: Cluster, name: str) -> VirtualMachine:
    """Return the VM with this unique ID or name, ignoring case."""
    namesakes = vms_called(cluster.vms.values(), name)
    if len(namesakes) > 1:
        raise BadInputError(ambiguous_name_text(namesakes))
    if not namesakes:
        available = ", ".join(sorted(vm.name for vm in cluster.vms.values())[:8])
        raise BadInputError(
            f"The virtual machine '{one_line(name)[:60]}' wasn't found in this lab. Available: {available or 'none'}."
        )
    return namesakes[0]


def _export_json(plan: ExportPlan, folder: str) -> dict[str, object]:
    return {
        "vm": plan.vm.name,
        "folder": folder,
        "configuration_only": plan.configuration_only,
        "shown_bytes": plan.shown_bytes,
        "disks": [
            {
                "file": planned.place,
                "kind": planned.disk.kind.value,
                "size_bytes": planned.disk.size_bytes,
                "file_bytes": planned.disk.file_bytes,
                "parent": planned.parent,
            }
            for planned in plan.disks
        ],
    }
