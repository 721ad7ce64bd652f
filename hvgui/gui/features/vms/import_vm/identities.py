"""What the two cards of an import say at the moment that is shown: the original, and the VM that is made from it.

A copy gets its unique ID and its MAC addresses when it's registered, and its guest's identity with its first start.
"""

import enum
from collections.abc import Iterable, Iterator
from typing import NamedTuple

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import RecordFact
from hvgui.cluster.records.tasks import TaskKind, TaskState
from hvgui.cluster.records.vms import VirtualMachine, VmState, computer_name_of, has_sid, identity_of, sid_of
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Drawing, Ink
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.vms.guests import is_linux
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.exchange.imports.found_vms import FoundVm, SourceFormat
from hvgui.gui.features.vms.import_vm.job import ImportJob
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.model.looks.any_object import look_of
from hvgui.gui.model.objects import Kind, vm_ref
from hvgui.gui.style.translate import tr
from hvgui.requests.core.problems import blockers
from hvgui.requests.vms.import_and_clone import CloneVm, ImportVm

_WITHOUT_A_BOOTED_GUEST = (VmState.OFF, VmState.STARTING, VmState.CRITICAL)
_COMING: Drawing = ("copy-plus", Ink.ACCENT)
_REFUSED: Drawing = ("circle-x", Rating.BAD)
_ENDS: dict[JobPhase, tuple[str, Drawing]] = {
    JobPhase.CANCELED: ("Canceled", ("x", Ink.MUTED)),
    JobPhase.FAILED: ("Failed", ("circle-x", Rating.BAD)),
    JobPhase.DONE: ("Deleted", ("trash", Ink.MUTED)),
}
"""Why a copy isn't in the cluster, by how its copying has ended."""


class IdChange(enum.Enum):
    """How an ID of the copy compares with that of the original."""

    NONE = enum.auto()
    """There is no copy, or nothing is known about the ID."""
    COMING = enum.auto()
    NEW = enum.auto()
    SHARED = enum.auto()
    """Two VMs have it, so they conflict in one network."""
    KEPT = enum.auto()
    """A restored VM is meant to keep it, or the original has given it up since its export."""


class IdRow(NamedTuple):
    """One ID on both cards. A value that isn't known is empty."""

    caption: str
    old: str
    new: str
    """The copy's ID. While it's `COMING`, the value that is planned."""
    change: IdChange
    moment: str = ""
    """When the ID changes, in words."""

    @property
    def old_text(self) -> str:
        """What the original's card shows."""
        return self.old or tr("Not read")

    @property
    def new_text(self) -> str:
        """What the copy's card shows."""
        if self.change is IdChange.NONE:
            return "–"
        if self.change is IdChange.COMING:
            return self.moment
        return self.new or tr("A new one" if self.change is IdChange.NEW else "The same")


class IdCard(NamedTuple):
    """One VM, apart from its IDs."""

    name: str
    state: str
    drawing: Drawing
    node: str = ""
    files: tuple[str, ...] = ()
    exists: bool = True
    """False until its files are complete, and once it's deleted."""
    is_export: bool = False

    @property
    def state_and_node(self) -> str:
        """`Running on HOST1`."""
        if not self.node:
            return self.state
        return tr("{state} on {node}", state=self.state, node=self.node)


class CardPair(NamedTuple):
    """Both cards."""

    original: IdCard
    copy: IdCard
    rows: tuple[IdRow, ...] = ()
    copied_share: float = 0.0
    disk_note: str = ""
    """What the copy has in place of its bar."""
    is_copying: bool = False


def empty_pair() -> CardPair:
    """Return the cards while there is nothing to copy."""
    original = IdCard(tr("Original"), "", (Kind.VM.icon, Ink.MUTED), exists=False)
    return CardPair(original, IdCard(tr("Copy"), "", ("copy-plus", Ink.MUTED), exists=False))


class ShownCopy:
    """One new VM of a job with its original. It's made anew for each frame."""

    def __init__(self, job: ImportJob, selected_row: int | None) -> None:
        """Without a selected row, it's the first VM that hasn't been given up."""
        self._job = job
        self._cluster = job.cluster
        new_vms = job.new_vms
        remaining = (row for row, new in enumerate(new_vms) if not new.part.phase.can_be_tried_again)
        row = next(remaining, 0) if selected_row is None else selected_row
        copies = job.draft.plan.copies
        self._plan = copies[row] if copies else None
        self._new = new_vms[row] if new_vms else None
        self._record = self._plan.vm if self._plan else None
        if self._new is not None:
            self._record = self._new.record
        self.vm = self._find_copy()
        """As the cluster has it now. None before it's registered, and once it's gone."""
        self.original = self._find_original()
        """The original as the cluster has it now. None once it's gone, and for an export."""

    def pair(self) -> CardPair:
        """Return what the cards show."""
        if self._plan is None and self._new is None:
            return empty_pair()
        share, note = self._copied_share_or_note()
        return CardPair(self._original_card(), self._copy_card(), tuple(self._rows()), share, note, self.is_copying)

    # Finding both VMs. A later VM can get the number of a deleted one.

    def _find_copy(self) -> VirtualMachine | None:
        if self._new is None or self._record is None:
            return None
        task = self._new.part.task
        if task is not None:
            vm = self._cluster.vms.get(task.vm)
            return vm if vm is not None and vm.guid == self._record.guid else None
        if self._job.backend.is_simulated or self._new.part.phase is not JobPhase.DONE:
            return None
        # Hyper-V has chosen the ID, so only the name is known.
        return next((vm for vm in self._cluster.vms.values() if vm.name == self._record.name), None)

    def _find_original(self) -> VirtualMachine | None:
        origin = self._job.origin
        vm = None
        if self._plan is not None and not self._is_from_export:
            vm = self._cluster.vms.get(self._plan.original.id)
        elif origin is not None and origin.vm is not None:
            vm = self._cluster.vms.get(origin.vm)
        return vm if vm is not None and vm.guid.lower() == self._old_guid else None

    def find_original_running_beside(self) -> VirtualMachine | None:
        """Return the VM that was copied or exported, if both it and its copy are running."""
        if self.vm is None or not self.vm.is_running:
            return None
        original = self._find_by_old_guid()
        if original is None or original.id == self.vm.id or not original.is_running:
            return None
        return original

    def _find_by_old_guid(self) -> VirtualMachine | None:
        """The VM of an export may still be in the cluster."""
        if not self._is_from_export:
            return self.original
        old_guid = self._old_guid
        return next((vm for vm in self._cluster.vms.values() if vm.guid.lower() == old_guid), None)

    @property
    def _source(self) -> VirtualMachine | None:
        """The original as it was copied. A task only keeps its name and its ID."""
        return self.original if self._plan is None else self._plan.original

    @property
    def _old_guid(self) -> str:
        source = self._job.origin if self._plan is None else self._plan.original
        return "" if source is None else source.guid.lower()

    @property
    def _is_from_export(self) -> bool:
        if self._plan is not None:
            return not isinstance(self._plan.request, CloneVm)
        return any(task.kind is TaskKind.IMPORT for task in self._job.parts.tasks)

    # How far the copy has got

    @property
    def is_copying(self) -> bool:
        """Whether the copy's files are being written."""
        if self._new is None or self._is_before_the_job:
            return False
        task = self._new.part.task
        if task is not None and self._job.backend.is_simulated:
            return self.vm is not None and self.vm.task == task.id
        return self._new.part.phase.is_active

    @property
    def is_being_generalized(self) -> bool:
        """Whether the copy's guest is in the start that gives it an identity."""
        if self.vm is None or self.vm.state is not VmState.STARTING:
            return False
        return self._gets_own_guest and not self._has_booted

    @property
    def _is_before_the_job(self) -> bool:
        began_ns = self._job.times.began_ns
        return began_ns is None or self._job.bridge.time_ns < began_ns

    @property
    def _is_gone(self) -> bool:
        return self.vm is None and not self._is_before_the_job and not self.is_copying

    @property
    def _gets_own_guest(self) -> bool:
        if self._plan is not None:
            return identity_of(self._plan.vm) != identity_of(self._plan.original)
        return self._job.origin is not None and self._job.origin.is_generalized

    @property
    def _has_booted(self) -> bool:
        if self.vm is None or self._new is None or self.is_copying:
            return False
        if self.vm.state not in _WITHOUT_A_BOOTED_GUEST:
            return True
        bridge = self._job.bridge
        for start in (self._new.start, bridge.task_log.last_ended(self.vm.id, (TaskKind.START,))):
            if start is None or start.state is not TaskState.SUCCEEDED:
                continue
            if self._job.times.since_ns < (start.ended_ns or 0) <= bridge.time_ns:
                return True
        return False

    def _copied_share_or_note(self) -> tuple[float, str]:
        job = self._job
        if self._is_gone:
            return 0.0, "–"
        if job.draft.plan.choices.in_place:
            return 0.0, tr("The export's files")
        if self._new is None or not self.is_copying:
            return float(self.vm is not None), ""
        part = self._new.part
        is_unmeasured = part.progress is None and not job.backend.is_simulated
        if is_unmeasured or job.bridge.is_in_past:
            return 0.0, tr("Being copied")
        return part.done_share, ""

    # The cards

    def _original_card(self) -> IdCard:
        if self.original is not None:
            return _card_of(self._cluster, self.original)
        source = self._source or self._job.origin
        name = source.name if source is not None and source.name else tr("Original")
        if not self._is_from_export:
            return IdCard(name, tr("Deleted") if source else "", (Kind.VM.icon, Ink.MUTED), exists=False)
        files = _files_of(self._source)
        return IdCard(name, tr("Export"), ("folder", Ink.TEXT), files=files, is_export=True)

    def _copy_card(self) -> IdCard:
        finished = None if self.is_copying else self.vm
        card = self._unfinished_card() if finished is None else _card_of(self._cluster, finished)
        if self.is_being_generalized:
            card = card._replace(state=tr("Being generalized"), node="")
        return card

    def _unfinished_card(self) -> IdCard:
        if self._new is not None and self._is_gone:
            state, drawing = _ENDS.get(self._new.part.phase, ("Unknown", ("help", Rating.UNKNOWN)))
            return IdCard(self._new.name, tr(state), drawing, exists=False)
        if self._record is None:
            return empty_pair().copy
        state = tr("Being copied" if self.is_copying else "Planned")
        drawing = _COMING
        if self._plan is not None and blockers(self._plan.problems):
            state = tr("Can't be added")
            drawing = _REFUSED
        return IdCard(self._record.name, state, drawing, files=_files_of(self._record), exists=False)

    # The IDs

    def _rows(self) -> Iterator[IdRow]:
        copy = self.vm or self._record or self._source
        if copy is None:
            return
        for row in (self._guid_row(copy), self._mac_row(copy), self._guest_row(copy)):
            if row is not None:
                yield row._replace(new="", change=IdChange.NONE) if self._is_gone else row

    def _change(self, copy: VirtualMachine, *, is_same: bool, has_changed: bool) -> IdChange:
        if not is_same:
            return IdChange.NEW if has_changed else IdChange.COMING
        return IdChange.KEPT if copy.guid.lower() == self._old_guid else IdChange.SHARED

    def _unless_chosen_by_hyper_v(self, planned: str, change: IdChange) -> str:
        return "" if change is IdChange.COMING and not self._job.backend.is_simulated else planned

    def _guid_row(self, copy: VirtualMachine) -> IdRow:
        old = self._old_guid
        change = self._change(copy, is_same=copy.guid.lower() == old, has_changed=self.vm is not None)
        source = self._source
        if self._is_foreign or (source is not None and source_of(self._job.cluster, RecordFact.VM_ID, source).is_guess):
            old = ""
        new = self._unless_chosen_by_hyper_v(copy.guid.lower(), change)
        return IdRow(tr("Unique ID"), old, new, change, tr("New"))

    def _mac_row(self, copy: VirtualMachine) -> IdRow | None:
        if not copy.adapters:
            return None
        old = _macs_of(self._source)
        new = _macs_of(copy)
        is_same = not set(old).isdisjoint(new) or (not old and copy.guid.lower() == self._old_guid)
        change = self._change(copy, is_same=is_same, has_changed=self.vm is not None and bool(new))
        if change is IdChange.SHARED and self._has_original_given_up(new):
            change = IdChange.KEPT
        new_text = self._unless_chosen_by_hyper_v(", ".join(new), change)
        return IdRow(tr("MAC address"), ", ".join(old), new_text, change, tr("New"))

    def _has_original_given_up(self, macs: Iterable[str]) -> bool:
        original = self._find_by_old_guid()
        return original is not None and set(_macs_of(original)).isdisjoint(macs)

    def _guest_row(self, copy: VirtualMachine) -> IdRow | None:
        if self._plan is None and self._job.origin is None:
            return None
        if not has_sid(copy) and not is_linux(copy.guest):
            return None
        caption = tr("Windows SID" if has_sid(copy) else "Host name")
        value_of = sid_of if has_sid(copy) else computer_name_of
        change = self._change(copy, is_same=not self._gets_own_guest, has_changed=self._has_booted)
        moment = tr("Being generated" if self.is_being_generalized else "New at first start")
        if self.has_real_guest:
            return IdRow(caption, "", "", change, moment)
        old = "" if self._source is None else value_of(self._source)
        return IdRow(caption, old, value_of(self._record or copy), change, moment)

    @property
    def _is_foreign(self) -> bool:
        """The VM of another hypervisor has no ID of Hyper-V."""
        return (
            self._plan is not None and isinstance(self._plan.request, ImportVm) and self._plan.request.export.is_foreign
        )

    @property
    def has_real_guest(self) -> bool:
        """Whether the guest is that of a real VM, whose SID and computer name nothing reads."""
        for source in self._job.draft.plan.choices.sources:
            if isinstance(source, FoundVm) and source.source is not SourceFormat.OWN:
                return True
        return is_imported(self._cluster) or not self._job.backend.is_simulated


def list_new_ids(job: ImportJob) -> Iterator[str]:
    """Yield a sentence for each new VM with the IDs that it has got or will get, as far as they are known."""
    for number in range(len(job.new_vms or job.draft.plan.copies)):
        pair = ShownCopy(job, number).pair()
        new_rows = (row for row in pair.rows if row.new and row.change in (IdChange.NEW, IdChange.COMING))
        if ids := "; ".join(f"{row.caption} {row.new}" for row in new_rows):
            yield tr("New IDs of {vm}: {ids}.", vm=pair.copy.name, ids=ids)


def _card_of(cluster: Cluster, vm: VirtualMachine) -> IdCard:
    look = look_of(cluster, vm_ref(vm.id))
    if look.remark:
        return IdCard(vm.name, look.text, look.drawing, files=_files_of(vm))
    return IdCard(vm.name, look.brief, look.drawing, node_name(cluster, vm.owner), _files_of(vm))


def _files_of(vm: VirtualMachine | None) -> tuple[str, ...]:
    return () if vm is None else tuple(disk.path or disk.name for disk in vm.disks)


def _macs_of(vm: VirtualMachine | None) -> list[str]:
    return [] if vm is None else [adapter.mac for adapter in vm.adapters if adapter.mac]
