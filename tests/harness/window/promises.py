"""What a dialog has promised when its button is pressed, and where the lab differs from that afterward."""

from collections.abc import Callable, Iterator
from dataclasses import dataclass
from typing import Any

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import DiskKind, VirtualDisk
from hvgui.cluster.records.tasks import Task, TaskState
from hvgui.cluster.records.vms import VirtualMachine, memory_file_bytes
from hvgui.cluster.results.afterward import StandingQuestion
from hvgui.cluster.results.brief import Brief, Figure
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.what_if import WhatIfCase, WhatIfKind
from hvgui.cluster.rules.storage.volume_space import StoragePlace, known_room
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import GIB, in_seconds
from hvgui.engine.state.world import World
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.jobs.job import Job
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.jobs.vm_table.table import VmTable
from hvgui.gui.model.vm_marks import MarkKind
from hvgui.lab.what_if.trial import run_trial
from tests.harness.window.card_laws import amount_of, count_on_button
from tests.harness.window.drawn_inputs import shown_values

_MEMORY_FIELDS = {
    "startup": "startup_bytes",
    "minimum": "least_bytes",
    "maximum": "most_bytes",
    "buffer": "buffer_percent",
    "weight": "weight",
}
_PLACE_FIELDS = ("disk place", "copy place", "storage place", "new vm place")


@dataclass(frozen=True)
class Promise:
    """What a dialog shows at the moment of the click."""

    before: Cluster
    brief: Brief
    values: dict[str, Any]
    """Of the form's inputs, by their names."""
    entered: dict[str, Any]
    """Those values that were entered."""
    button_count: int
    targets: dict[VmId, NodeId]
    """Where the table of migrations sends each VM."""
    left_out: set[int]
    """The VMs, or the numbers of the copies, whose rows say why they don't take part."""
    disk_count: int
    """The disks in the list of Add disk."""
    foresees_trouble: bool
    """Whether the card says that some of the work fails, or that a VM stops."""

    @classmethod
    def of(cls, dialog: JobDialog, entered: dict[str, Any]) -> Promise:
        """Read a dialog whose forecast has arrived."""
        job = dialog.job
        rows = {}
        for table in dialog.findChildren(VmTable):
            if table.isVisible():
                rows = dict(zip(table.model.keys, table.rows(), strict=True))
        nodes = {node.name: node.id for node in job.cluster.nodes.values()}
        targets = {key: nodes[row.target] for key, row in rows.items() if row.target in nodes and not row.reason}
        left_out = {key for key, row in rows.items() if row.reason}
        disk_count = sum(entry.disk_count for entry in getattr(dialog.page, "_entries", ()))
        harm = job.harm()
        foresees_trouble = harm.fails or harm.rating is Rating.BAD
        values = shown_values(dialog)
        count = count_on_button(dialog)
        return cls(
            job.cluster.fork(),
            dialog.answer.brief,
            values,
            entered,
            count,
            targets,
            left_out,
            disk_count,
            foresees_trouble,
        )

    def amount(self, is_meant: Callable[[Figure], bool]) -> float | None:
        """Return the seconds or bytes of the first such figure, if it's a single number."""
        return next(map(amount_of, filter(is_meant, self.brief.figures)), None)


def broken_promises(promise: Promise, job: Job[Any], after: World) -> Iterator[str]:
    """Yield where the lab differs from the dialog, once its job has ended by itself."""
    if job.phase is not JobPhase.DONE:
        if not promise.foresees_trouble:
            yield f"a job that was called ready has ended as {job.phase.name}"
        return
    yield from _PROMISES_OF_FORMS[type(job).__name__](promise, job, after.cluster)
    if promise.foresees_trouble:
        return
    yield from _of_times(promise, job)
    yield from _of_space(promise, job, after.cluster)
    yield from _of_failover(promise, after)
    stopped = [
        vm.name for vm in promise.before.vms.values() if vm.is_running and not after.cluster.vms[vm.id].is_running
    ]
    if stopped:
        yield f"{stopped} no longer run"


def left_by_cancel(promise: Promise, job: Job[Any], after: Cluster) -> Iterator[str]:
    """Yield what the canceled parts of a job have changed all the same."""
    for part in job.parts:
        if part.phase is not JobPhase.CANCELED:
            continue
        old = promise.before.vms.get(part.vm)
        new = after.vms.get(part.vm)
        if old is None and new is not None:
            yield f"the canceled {new.name} exists"
        elif old is not None and _setup_of(old) != _setup_of(new):
            yield f"{old.name} has changed, although its job was canceled"
    for task in job.parts.tasks:
        if task.state is TaskState.CANCELLED and task.kind.is_migration and _has_mark(job, task):
            yield "a canceled migration has the mark of one that has happened"


def _setup_of(vm: VirtualMachine) -> tuple[object, ...]:
    """A disk whose formatting is canceled stays attached, so only the first disk counts."""
    return vm.owner, vm.is_running, vm.memory.settings, [disk.path for disk in vm.disks[:1]]


def _has_mark(job: Job[Any], task: Task) -> bool:
    marks = job.bridge.vm_marks.marks_of(job.cluster.vms[task.vm], None, job.bridge.time_ns)
    return any(mark.kind is MarkKind.MOVE and mark.ended_ns == task.ended_ns for mark in marks)


# The card


def _differs(name: str, said: float | None, true: float, slack: float) -> Iterator[str]:
    if said is not None and abs(said - true) > slack:
        yield f"the figure '{name}' was {said:,.3f}, and the truth is {true:,.3f}"


def _of_times(promise: Promise, job: Job[Any]) -> Iterator[str]:
    seconds = in_seconds(job.times.ended_ns - job.times.began_ns) if job.parts.works else 0.0
    yield from _differs("in all", promise.amount(lambda figure: figure.label == "in all"), seconds, 0.1 * seconds + 1)
    blackouts = [task.result.blackout_seconds for task in job.parts.tasks if task.result is not None]
    for figure in promise.brief.figures:
        if "blackout" in figure.label:
            longest = max(blackouts)
            share = 0.5 if figure.value.startswith("≈") else 0.1
            yield from _differs(figure.label, amount_of(figure), longest, share * longest + 0.02)


def _of_space(promise: Promise, job: Job[Any], after: Cluster) -> Iterator[str]:
    said_bytes = promise.amount(lambda figure: figure.label == "space left")
    place = next((promise.values[name] for name in _PLACE_FIELDS if name in promise.values), None)
    if said_bytes is None or place is None or (room_bytes := known_room(after, place)) is None:
        return
    # The guests go on writing, each at up to 0.2 MB/s, and their memory files follow Dynamic Memory.
    written_bytes = len(after.vms) * 0.2 * 2**20 * in_seconds(job.bridge.time_ns - job.times.began_ns)
    for old in promise.before.vms.values():
        new = after.vms[old.id]
        written_bytes += abs(memory_file_bytes(after.profile, new) - memory_file_bytes(after.profile, old))
    yield from _differs("space left", said_bytes, room_bytes, 0.01 * room_bytes + written_bytes + GIB)


def _of_failover(promise: Promise, after: World) -> Iterator[str]:
    answers = promise.brief.afterward
    if not any(answer.question is StandingQuestion.FAILOVER and answer.rating is Rating.GOOD for answer in answers):
        return
    for node in after.cluster.nodes.values():
        if run_trial(after, WhatIfCase(WhatIfKind.CRASH, (node.id,))).clustered_down:
            yield f"failover has a check mark, but the crash of {node.name} leaves VMs down"


# The forms


def _unlike_form(promise: Promise, results: dict[str, object]) -> Iterator[str]:
    """Compare results with the inputs of the same names. A hidden, disabled or automatic one says nothing."""
    for name, result in results.items():
        shown = promise.values.get(name)
        if shown is not None and shown != result:
            yield f"the form had {shown} for '{name}', and the result is {result}"


def _misplaced(place: StoragePlace | None, disks: list[VirtualDisk], after: Cluster) -> Iterator[str]:
    if place is not None and not place.is_local:
        yield from (f"{disk.name} isn't in the chosen place" for disk in disks if not place.holds(after, disk))


def _new_vms(promise: Promise, after: Cluster) -> list[VirtualMachine]:
    return [vm for vm in after.vms.values() if vm.id not in promise.before.vms]


def _of_migrations(promise: Promise, job: Job[Any], after: Cluster) -> Iterator[str]:
    moved = [vm for vm in job.vms if after.vms[vm].owner != promise.before.vms[vm].owner]
    if len(moved) != promise.button_count:
        yield f"the button promised {promise.button_count} VMs, and {len(moved)} have moved"
    if any(after.vms[vm].owner != target for vm, target in promise.targets.items()):
        yield "a VM isn't on the node that the list named"
    for vm in moved:
        yield from _unlike_form(promise, {"node": after.vms[vm].owner})
    for part in job.parts:
        if part.request is not None:
            yield from _unlike_form(promise, {"migration kind": part.task.kind})


def _of_disks(promise: Promise, job: Job[Any], after: Cluster) -> Iterator[str]:
    (vm,) = job.vms
    old_slots = {disk.slot for disk in promise.before.vms[vm].disks}
    added = [disk for disk in after.vms[vm].disks if disk.slot not in old_slots]
    if len(added) != promise.disk_count:
        yield f"the list had {promise.disk_count} disks, and {len(added)} were added"
    # The fields show the last entry of the list.
    size_bytes, kind, place = (promise.values.get(name) for name in ("disk size", "disk kind", "disk place"))
    alike = [disk for disk in added if size_bytes in (None, disk.size_bytes) and kind in (None, disk.kind)]
    placed = [disk for disk in alike if not any(_misplaced(place, [disk], after))]
    if len(placed) < promise.values.get("number of disks", 1):
        yield "too few of the new disks have the size, the type and the place of the form"


def _of_copies(promise: Promise, job: Job[Any], after: Cluster) -> Iterator[str]:
    del job
    copies = _new_vms(promise, after)
    yield from _unlike_form(promise, {"copy count": len(copies) + len(promise.left_out)})
    for copy in copies:
        yield from _unlike_form(promise, {"copy node": copy.owner})
        yield from _misplaced(promise.values.get("copy place"), list(copy.disks), after)
        if promise.values.get("copy processors"):
            yield from _unlike_form(promise, {"copy processors": copy.vcpus})
        if not promise.foresees_trouble:
            yield from _unlike_form(promise, {"copy then start": copy.is_running})


def _of_memory(promise: Promise, job: Job[Any], after: Cluster) -> Iterator[str]:
    for vm in (after.vms[vm] for vm in job.vms if vm not in promise.left_out):
        settings = vm.memory.settings
        names = _MEMORY_FIELDS if settings.dynamic else ("startup",)
        results = {name: getattr(settings, _MEMORY_FIELDS[name]) for name in names} | {"dynamic": settings.dynamic}
        yield from _unlike_form(promise, {name: results[name] for name in results.keys() & promise.entered.keys()})
    assigned_bytes = promise.amount(lambda figure: figure.label.endswith("assigned"))
    left_bytes = promise.amount(lambda figure: figure.label.startswith("left on"))
    shown = after.vms[job.outlook.shown_vm.id]
    neighbors = [vm for vm in job.vms if after.vms[vm].owner == shown.owner]
    if assigned_bytes and left_bytes and len(neighbors) == 1:
        # The balloon may take minutes, but whatever the VM gets, its node loses.
        both_bytes = shown.assigned_bytes + after.free_bytes_on(shown.owner)
        yield from _differs("left on its node", assigned_bytes + left_bytes, both_bytes, 0.01 * both_bytes + GIB / 2)


def _of_moved_storage(promise: Promise, job: Job[Any], after: Cluster) -> Iterator[str]:
    moved = [after.vms[vm] for vm in job.vms if vm not in promise.left_out]
    disks = [disk for vm in moved for disk in vm.disks if disk.lun is None or disk.volume is not None]
    for vm in promise.left_out:
        if _setup_of(after.vms[vm]) != _setup_of(promise.before.vms[vm]):
            yield f"{after.vms[vm].name} has changed, although its row said that it stays"
    yield from _misplaced(promise.values.get("storage place"), disks, after)


def _of_new_vm(promise: Promise, job: Job[Any], after: Cluster) -> Iterator[str]:
    del job
    (vm,) = _new_vms(promise, after)
    results: dict[str, object] = {
        "node": vm.owner,
        "new vm memory": vm.memory.settings.startup_bytes,
        "new vm dynamic": vm.memory.settings.dynamic,
        "new vm processors": vm.vcpus,
        "new vm generation": vm.generation,
        "new vm system": vm.guest.system,
        "new vm disk": vm.disks[0].size_bytes,
        "new vm fixed": vm.disks[0].kind is DiskKind.FIXED,
    }
    if not promise.foresees_trouble:
        results["new vm start"] = vm.is_running
    yield from _unlike_form(promise, results)
    yield from _misplaced(promise.values.get("new vm place"), list(vm.disks), after)


_PROMISES_OF_FORMS = {
    "MigrateJob": _of_migrations,
    "AddDiskJob": _of_disks,
    "ImportJob": _of_copies,
    "MemoryJob": _of_memory,
    "MoveStorageJob": _of_moved_storage,
    "NewVmJob": _of_new_vm,
}
