"""`hvgui import` and `hvgui export`: import VMs into a lab, and export a VM to a folder."""

from __future__ import annotations

import sys
import uuid
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Protocol, TypeVar

import msgspec

from hvgui.cli.arguments import Options
from hvgui.cli.files import record_of
from hvgui.cli.terminal import FAILURE, SUCCESS, BadInputError, print_json, print_line, print_lines, progress
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.labels import label
from hvgui.cluster.records.snapshots import shown
from hvgui.cluster.records.storage import Lun, VirtualDisk, Volume
from hvgui.cluster.records.tasks import Task, TaskState
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.values.ids import LunId, NetworkId, NodeId, TaskId, VolumeId
from hvgui.cluster.values.units import format_bytes, format_clock, one_line
from hvgui.exchange.export.configuration import file_key
from hvgui.exchange.export.plan import ExportPlan, plan_export
from hvgui.exchange.export.writing import export_vm, note_on_space
from hvgui.exchange.imports.found_vms import SOURCES, FoundVm, ImportRefusedError, ScanResult
from hvgui.exchange.imports.plan import ImportChoices, ImportPlan, numbered_names, plan_import_series
from hvgui.exchange.imports.scanning import scan_for_vms
from hvgui.exchange.vhd.errors import VhdError
from hvgui.lab.batch.unattended import UnattendedLab, open_unattended
from hvgui.lab.messages.errors import LabError
from hvgui.requests.core.problems import Problem, Severity, blockers
from hvgui.requests.vms.import_and_clone import CancelImport

_LOCAL = "local"


class _Imported(msgspec.Struct):
    """The result for one VM."""

    name: str
    guid: str
    node: str
    state: str
    result: str
    message: str
    changed: tuple[str, ...]


def run_import(options: Options) -> int:
    """List the VMs, or import them. Raises BadInputError before anything has changed."""
    try:
        if options.look:
            return _look(options)
        if options.lab is None:
            raise BadInputError("Enter the lab to import into, or use --look to only check the files.")
        return _import(options, options.lab)
    except (ImportRefusedError, LabError) as error:
        raise BadInputError(str(error)) from None


def _look(options: Options) -> int:
    found = scan_for_vms(options.file)
    if options.json:
        print_json(
            {"path": found.path, "problems": found.problems, "machines": [_machine(one) for one in found.machines]}
        )
    else:
        print_lines(line for one in found.machines for line in _for_people(one))
        print_lines(_problems(found.problems, ""))
    return FAILURE if blockers(found.all_problems) else SUCCESS


def _machine(one: FoundVm) -> dict[str, object]:
    vm = one.machine
    return {
        "name": vm.name,
        "guid": vm.guid,
        "source": one.source.value,
        "state": vm.state.value,
        "vcpus": vm.vcpus,
        "memory_bytes": vm.memory.settings.startup_bytes,
        "generation": vm.generation,
        "guest": vm.guest.system,
        "integration_components": vm.guest.integration_components,
        "snapshots": [snapshot.name for snapshot in shown(vm.snapshots)],
        "networks": one.networks,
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
            for disk in one.disks
        ],
        "problems": one.problems,
        "assumed": one.assumed,
    }


def _for_people(one: FoundVm) -> Iterator[str]:
    vm = one.machine
    memory = format_bytes(vm.memory.settings.startup_bytes)
    processors = f"{vm.vcpus} processor{'s' if vm.vcpus != 1 else ''}"
    yield f"{vm.name}: {SOURCES[one.source]}, {processors}, {memory}, {label(vm.state)}"
    yield f"  id         {vm.guid}"
    components = "with" if vm.guest.integration_components else "without"
    yield f"  guest      {vm.guest.system}, {components} integration components, generation {vm.generation}"
    places = {file_key(disk): _place(disk) for disk in vm.disks}
    for disk in one.disks:
        size = format_bytes(disk.size_bytes)
        if disk.kind is not None:
            size = f"{label(disk.kind)}, {size}"
        elif not disk.file:
            size = f"{size}, the file is missing" if disk.size_bytes else "the file is missing"
        above = f", based on {', '.join(disk.parents)}" if disk.parents else ""
        yield f"  disk       {disk.name}: {size}{above}{places.get(disk.key, '')}"
    for name in dict.fromkeys(one.networks):
        yield f"  network    {name or 'none'}"
    for snapshot in shown(vm.snapshots):
        yield f"  checkpoint {snapshot.name}"
    yield from _problems(one.problems, "  ")
    yield from (f"  assumed    {text}" for text in one.assumed)


def _place(disk: VirtualDisk) -> str:
    return f", on {label(disk.controller)} {disk.controller_number}:{disk.controller_location}"


def _problems(problems: Sequence[Problem], indent: str) -> Iterator[str]:
    words = {Severity.BLOCKER: "stops it", Severity.WARNING: "doubtful"}
    yield from (f"{indent}{words[problem.severity]:<10} {problem}" for problem in problems)


# Importing into a lab


def _import(options: Options, path: Path) -> int:
    found = scan_for_vms(options.file)
    if options.count > 1 and (options.restore or len(found.machines) > 1):
        raise BadInputError(
            "Copies need new unique IDs and a single source, so --restore and several virtual machines aren't "
            "possible here."
        )
    if options.name and len(found.machines) > 1:
        raise BadInputError(
            f"There are {len(found.machines)} virtual machines in {options.file}, so they can't all have the same name."
        )
    with open_unattended(path) as lab:
        plans = _planned(options, found, lab.cluster)
        imported = _carried_out(lab, plans)
        moment = lab.now_ns
    if options.json:
        print_json({"path": found.path, "problems": found.all_problems, "imported": imported})
    else:
        print_lines(line for one in imported for line in _told(one))
        print_lines(_problems(found.all_problems, ""))
        print_line(f"The lab {path} was saved. Its clock is at {format_clock(moment)}.")
    went_well = all(one.result == TaskState.SUCCEEDED.value for one in imported)
    return SUCCESS if went_well else FAILURE


def _told(one: _Imported) -> Iterator[str]:
    yield f"{one.name} on {one.node} ({one.guid}): {one.message}."
    yield from (f"  {text}" for text in one.changed)


def _planned(options: Options, found: ScanResult, cluster: Cluster) -> list[ImportPlan]:
    """Return an import plan for every VM, or for every copy of a single one."""
    choices, nodes = _choices(options, cluster)
    beside = cluster.fork()
    plans: list[ImportPlan] = []
    for machine in found.machines:
        names = numbered_names(options.name, options.count)
        guids = ["" if options.restore else str(uuid.uuid4()) for _ in names]
        plans += plan_import_series(machine, choices, beside, names, guids, nodes=nodes)
    return plans


def _choices(options: Options, cluster: Cluster) -> tuple[ImportChoices, list[NodeId]]:
    nodes = [node.id for node in cluster.nodes.values() if node.is_up]
    if options.node:
        nodes = [_named("node", options.node, list(cluster.nodes.values())).id]
    if not nodes:
        raise BadInputError("No node of this lab is up.")
    volume: VolumeId | None = None
    lun: LunId | None = None
    if options.volume and options.volume.casefold() != _LOCAL:
        homes: list[Volume | Lun] = [*cluster.volumes.values(), *cluster.luns.values()]
        home = _named("volume or LUN", options.volume, homes)
        volume, lun = (home.id, None) if isinstance(home, Volume) else (None, home.id)
    choices = ImportChoices(
        node=nodes[0],
        in_place=options.in_place,
        volume=volume,
        lun=lun,
        local=options.volume.casefold() == _LOCAL,
        networks=_mapped(options.network, cluster),
        generalised=options.generalised,
    )
    return choices, nodes


class _HasName(Protocol):
    @property
    def name(self) -> str:
        """The name."""
        ...


_N = TypeVar("_N", bound=_HasName)


def _named(kind: str, name: str, records: Sequence[_N]) -> _N:
    found = next((one for one in records if one.name.casefold() == name.casefold()), None)
    if found is None:
        some = ", ".join(one.name for one in records[:8])
        raise BadInputError(
            f"The {kind} '{one_line(name)[:60]}' wasn't found in this lab. Available: {some or 'none'}."
        )
    return found


def _mapped(pairs: Sequence[str], cluster: Cluster) -> dict[str, NetworkId | None]:
    mapped: dict[str, NetworkId | None] = {}
    for pair in pairs:
        switch, sign, network = pair.partition("=")
        if not sign or not switch:
            raise BadInputError(
                f"'{one_line(pair)[:60]}' isn't a mapping. Use SWITCH=NETWORK, or SWITCH= for no network."
            )
        mapped[switch] = _named("network", network, list(cluster.networks.values())).id if network else None
    return mapped


def _carried_out(lab: UnattendedLab, plans: Sequence[ImportPlan]) -> list[_Imported]:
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


def _wait(lab: UnattendedLab, waiting: dict[TaskId, ImportPlan]) -> None:
    with progress("Importing") as told:
        whole = len(waiting)
        lab.wait_for(waiting, lambda _: told.reached(_reached(lab, waiting), whole, format_clock(lab.now_ns)))


def _reached(lab: UnattendedLab, waiting: dict[TaskId, ImportPlan]) -> int:
    return sum(task in lab.ended for task in waiting)


def _outcome(plan: ImportPlan, cluster: Cluster, task: Task | None) -> _Imported:
    one = _refused(plan, cluster, "the import hasn't finished; it continues when the lab is opened")
    if task is None:
        return msgspec.structs.replace(one, result="unfinished")
    message = task.message.rstrip(".") or label(task.state)
    return msgspec.structs.replace(one, result=task.state.value, message=message)


def _refused(plan: ImportPlan, cluster: Cluster, why: str) -> _Imported:
    vm = plan.request.machine
    node = cluster.nodes[vm.owner].name
    return _Imported(vm.name, vm.guid, node, vm.state.value, "refused", why.rstrip("."), plan.changed)


def run_export(options: Options) -> int:
    """Write the folder. Raises BadInputError."""
    if options.lab is None:
        raise BadInputError("enter the name of the lab.")
    cluster = Cluster(record_of(options.lab))
    vm = _meant(cluster, options.vm)
    try:
        plan = plan_export(
            cluster, vm.id, configuration_only=options.configuration_only, dynamic_disks=options.dynamic_disks
        )
        if note := note_on_space(plan, options.into):
            sys.stderr.write(f"hvgui: {note}\n")
        with progress(f"Exporting {vm.name}") as shown:
            folder = export_vm(plan, options.into, watch=lambda done, whole: shown.reached(done, whole, _far(done)))
    except VhdError as error:
        text = str(error)
        raise BadInputError(f"{text[:1].upper()}{text[1:]}.") from None
    if options.json:
        print_json(_for_programs(plan, str(folder)))
    else:
        disks = f"{len(plan.disks)} disk file{'s' if len(plan.disks) != 1 else ''}"
        size = "empty" if plan.disks and not plan.shown_bytes else f"{format_bytes(plan.shown_bytes)} in total"
        print_line(f"{vm.name} was exported to {folder}: {disks}, {size}.")
    return SUCCESS


def _far(done: int) -> str:
    return format_bytes(done)


def _meant(cluster: Cluster, name: str) -> VirtualMachine:
    """Return the VM with this unique ID or name, ignoring case."""
    found = [vm for vm in cluster.vms.values() if vm.guid.lower() == name.lower()]
    found = found or [vm for vm in cluster.vms.values() if vm.name.casefold() == name.casefold()]
    if len(found) > 1:
        raise BadInputError(f"{len(found)} virtual machines are named {one_line(name)}. Use the unique ID instead.")
    if not found:
        some = ", ".join(sorted(vm.name for vm in cluster.vms.values())[:8])
        raise BadInputError(
            f"The virtual machine '{one_line(name)[:60]}' wasn't found in this lab. Available: {some or 'none'}."
        )
    return found[0]


def _for_programs(plan: ExportPlan, folder: str) -> dict[str, object]:
    return {
        "vm": plan.vm.name,
        "folder": folder,
        "configuration_only": plan.configuration_only,
        "shown_bytes": plan.shown_bytes,
        "disks": [
            {
                "file": one.place,
                "kind": one.disk.kind.value,
                "size_bytes": one.disk.size_bytes,
                "file_bytes": one.disk.file_bytes,
                "parent": one.parent,
            }
            for one in plan.disks
        ],
    }
