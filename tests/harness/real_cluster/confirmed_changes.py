"""Compares a confirmation with what its step has then done to the simulated "real" cluster.

It shares no code with the table, and looks at the simulation itself instead of hvgui's readings of it.
"""

from collections.abc import Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.units import GIB
from hvgui.real_cluster.steps.confirmation.proposal import StepProposal
from hvgui.requests.difference.vm_values import ChangeSubject as Subject
from tests.harness.real_cluster.vm_fields import NEVER_CHANGED_BY_A_STEP

_WITHOUT_TRACE = (Subject.DOWNTIME, Subject.UNSAVED_WORK)
RealChange = tuple[Subject, str, str]
"""A subject, with words that its row must have under Now and under Afterward."""


def assert_all_changes_were_confirmed(proposal: StepProposal, before: Cluster, after: Cluster) -> None:
    """Check that each real change has a row with its values, and that no row is about something that stayed."""
    assert before.vms.keys() == after.vms.keys()
    rows_by_name = {difference.name: difference.changes for difference in proposal.differences}
    for old in before.vms.values():
        new = after.vms[old.id]
        assert [name for name in NEVER_CHANGED_BY_A_STEP if getattr(old, name) != getattr(new, name)] == []
        rows = rows_by_name.get(old.name, ())
        real_changes = list(_list_real_changes(old, new, after))
        are_others_unread = any(row.subject is Subject.OTHER_SETTINGS and row.rating is Rating.UNKNOWN for row in rows)
        if not are_others_unread:
            real_changes += _list_changes_that_a_checkpoint_hides(old, new)
        for subject, now, afterward in real_changes:
            has_row = any(row.subject is subject and now in row.now and afterward in row.afterward for row in rows)
            assert has_row, (proposal.step.title, old.name, subject, now, afterward, rows)
        promised = {row.subject for row in rows if row.rating is not Rating.UNKNOWN}
        happened = {subject for subject, _, _ in real_changes}
        assert promised <= {*happened, *_WITHOUT_TRACE}, (proposal.step.title, rows)


def _compare(subject: Subject, old: object, new: object) -> Iterator[RealChange]:
    if old != new:
        yield subject, str(old), str(new)


def _list_real_changes(old: VirtualMachine, new: VirtualMachine, cluster: Cluster) -> Iterator[RealChange]:
    yield from _compare(Subject.STATE, old.state.value.title(), new.state.value.title())
    yield from _compare(Subject.NODE, cluster.nodes[old.owner].name, cluster.nodes[new.owner].name)
    yield from _compare(Subject.NAME, old.name, new.name)
    yield from _compare(Subject.PROCESSORS, old.vcpus, new.vcpus)
    for old_size, new_size in zip(_list_memory_sizes(old), _list_memory_sizes(new), strict=True):
        yield from _compare(Subject.MEMORY, old_size, new_size)
    old_disks, new_disks = ({disk.slot: f"{disk.size_bytes // GIB:,} GB" for disk in vm.disks} for vm in (old, new))
    for slot in {*old_disks, *new_disks}:
        yield from _compare(Subject.DISK, old_disks.get(slot, "None"), new_disks.get(slot, "Not attached"))
    switches = {None: "Not connected"} | {network.id: network.name for network in cluster.networks.values()}
    for old_adapter, new_adapter in zip(old.adapters, new.adapters, strict=True):
        yield from _compare(Subject.NETWORK, switches[old_adapter.network], switches[new_adapter.network])
        yield from _compare(Subject.NETWORK, old_adapter.vlan or "", new_adapter.vlan or "")
    yield from _list_checkpoint_changes(old, new)


def _list_memory_sizes(vm: VirtualMachine) -> Iterator[str]:
    memory = vm.memory.settings
    yield f"{memory.startup_bytes // GIB} GB"
    for limit_bytes in (memory.least_bytes, memory.most_bytes):
        yield f"{limit_bytes // GIB} GB" if memory.dynamic else "Not used"


def _list_checkpoint_changes(old: VirtualMachine, new: VirtualMachine) -> Iterator[RealChange]:
    old_tree, new_tree = ({one.id: one for one in vm.snapshots if not one.is_deleted} for vm in (old, new))
    for lost in (old_tree[number] for number in old_tree.keys() - new_tree.keys()):
        if lost.is_automatic:
            yield Subject.AUTOMATIC_CHECKPOINT, "", "Merged"
        else:
            yield Subject.CHECKPOINT, lost.name, "Deleted"
    added = [new_tree[number] for number in new_tree.keys() - old_tree.keys()]
    for checkpoint in added:
        if checkpoint.is_automatic:
            yield Subject.AUTOMATIC_CHECKPOINT, "None", ""
        else:
            yield Subject.CHECKPOINT, "None", checkpoint.name
    # A VM gets a new layer of files with each new checkpoint, and whenever it returns to one.
    if new.last_snapshot - old.last_snapshot > len(added):
        yield Subject.DATA, "", ""


def _list_changes_that_a_checkpoint_hides(old: VirtualMachine, new: VirtualMachine) -> Iterator[RealChange]:
    yield from _compare(Subject.MEMORY, f"{old.memory.settings.weight:,}", f"{new.memory.settings.weight:,}")
    yield from _compare(Subject.RESOURCE_CONTROL, old.scheduling.weight, new.scheduling.weight)
    yield from _compare(Subject.DVD, old.dvd.path if old.dvd else "Empty", new.dvd.path if new.dvd else "Empty")
    yield from _compare(Subject.OTHER_SETTINGS, old.scsi_controller_count, new.scsi_controller_count)
