"""The one description of a restart. The lab's run, the real steps, the copied PowerShell and the runbook follow it."""

from collections.abc import Sequence
from typing import NamedTuple

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine, VmState, memory_file_bytes
from hvgui.cluster.rules.storage.volume_space import memory_file_place, put_used_bytes
from hvgui.cluster.rules.vms.automatic_checkpoints import may_have_automatic_checkpoint
from hvgui.cluster.rules.vms.partners import Stop
from hvgui.cluster.values.ids import VmId
from hvgui.requests.core.powershell import NOTHING, comment, in_hyper_v_manager, indented, is_2012, merged, steps
from hvgui.requests.core.request import Request
from hvgui.requests.vms.lifecycle import ShutDownVm, StartVm


class Restart(NamedTuple):
    """A VM waits for its turn, shuts down, is changed while it's off, and starts. Its turn ends with its boot."""

    vm: VmId
    changes: Sequence[Request] = ()

    @property
    def steps(self) -> tuple[Request, ...]:
        """The requests that the restart consists of, in their order."""
        return (ShutDownVm(self.vm), *self.changes, StartVm(self.vm))

    @property
    def stop(self) -> Stop:
        """How the restart interrupts its VM."""
        return Stop((self.vm,), takes_turn=True, awaits_restarts=True)

    def statements(self, cluster: Cluster) -> str:
        """Return the PowerShell of the steps. The VM is started again even if Hyper-V refuses a change."""
        # Restart-VM resets a VM. Its parameter for a real restart isn't documented, and needs 2016.
        vm = cluster.vms.get(self.vm)
        if vm is None:
            return NOTHING
        changes = [change.statements(cluster) for change in self.changes]
        changes = [text for text in changes if text != NOTHING]
        if self.changes and not changes:
            return NOTHING
        if not is_2012(cluster):
            by_hand = in_hyper_v_manager(cluster, vm.id, "Shut it down.")
            return steps(by_hand, *changes, comment(f"Start {vm.name}, and wait until its guest is up."))
        stop = ShutDownVm(vm.id).statements(cluster)
        if ShutDownVm(vm.id).refusals(cluster):
            stop = comment(f"Shut down {vm.name} from within its guest.")
        # The shutdown merges an automatic checkpoint, and a start during the merge can fail.
        merge = merged(cluster, vm.id) if may_have_automatic_checkpoint(cluster.profile, vm) else ""
        start = StartVm(vm.id).statements(cluster)
        if not changes:
            return steps(stop, merge, start)
        return steps(stop, "try {", *indented(merge, *changes), "}", f"finally {{ {start} }}")


def after_shutdown(cluster: Cluster, vm: VmId) -> Cluster:
    """Return a copy of the cluster in which a VM is off, to check what is to follow its shutdown."""
    scratch = cluster.fork()
    put_with_file(scratch, turned_off(scratch.vms[vm]))
    return scratch


def put_with_file(scratch: Cluster, vm: VirtualMachine) -> None:
    """Change a VM's record, and the space that its memory file takes."""
    old_bytes = memory_file_bytes(scratch.profile, scratch.vms[vm.id])
    new_bytes = memory_file_bytes(scratch.profile, vm)
    scratch.put(vm)
    if place := memory_file_place(scratch, vm):
        put_used_bytes(scratch, place, new_bytes - old_bytes)


def turned_off(vm: VirtualMachine) -> VirtualMachine:
    """Return the record of a VM as it is after its shutdown."""
    return replace(vm, state=VmState.OFF, assigned_bytes=0)
