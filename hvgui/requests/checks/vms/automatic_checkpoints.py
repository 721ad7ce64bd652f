"""The warnings and the PowerShell with which requests that start or stop VMs allow for automatic checkpoints.

The rule itself is in `cluster/rules/vms/automatic_checkpoints.py`.
"""

from collections.abc import Iterable, Iterator, Mapping

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.vm_settings import StopAction
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.rules.vms.automatic_checkpoints import (
    checkpoint_merged_by_stop,
)
from hvgui.requests.checks.disks.merging import is_merge_unread, whole_merge_warnings
from hvgui.requests.checks.migration.host_rules import restarts_to_move
from hvgui.requests.checks.storage.space_checks import read_again
from hvgui.requests.checks.storage.storage_checks import save_room_warnings
from hvgui.requests.core.needs import gap_of_vm, unread_warning
from hvgui.requests.core.powershell import get_checkpoints, get_vm, steps, stop_if
from hvgui.requests.core.problems import Problem, warning

IS_AUTOMATIC = "Where-Object { $_.IsAutomaticCheckpoint }"
"""The filter for automatic checkpoints. Windows gives them names in its own language."""
HAS_AUTOMATIC_BASE = "$hasAutomaticBase"
"""The variable in which a script notes whether it has to save a VM that the lab expects to be turned off."""
WAIT_OUT_CACHE = "Start-Sleep -Seconds 6"
"""For five seconds, the Hyper-V module remembers which checkpoint a VM is based on, even if it takes a new one."""


# Stopping


def powered_off_among(stops: Iterable[tuple[VirtualMachine, StopAction]]) -> list[VirtualMachine]:
    """Return the VMs that their stop actions shut down or turn off. One with a device of its node can't be saved."""
    return [vm for vm, action in stops if action is not StopAction.SAVE or restarts_to_move(vm)]


def stop_merge_warnings(cluster: Cluster, vms: Iterable[VirtualMachine]) -> Iterator[Problem]:
    """Warn if the merges that follow shutting down or turning off these VMs may not fit."""
    for vm in vms:
        checkpoint = checkpoint_merged_by_stop(cluster, vm)
        if checkpoint is None:
            continue
        remedy = "Stopping it merges its automatic checkpoint, so free some space there first, or save it instead."
        yield from whole_merge_warnings(cluster, vm, (checkpoint.id,), remedy)
        if is_merge_unread(cluster, vm):
            text = f"The size of the automatic checkpoint of {vm.name} wasn't read, so its merge may not fit."
            yield unread_warning(
                text, read_again(cluster), gap_of_vm(Topic.DISK_SIZES, vm), doubted_code="no-room", subject=vm.name
            )


def lost_checkpoint_warnings(cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
    """Warn that turning a VM off takes away its way back, which whoever does that to a broken guest may want."""
    if checkpoint_merged_by_stop(cluster, vm) is not None:
        text = f"The automatic checkpoint of {vm.name} will be merged, so you can't revert to it afterward."
        yield warning(
            "merges-checkpoint", text, "To discard the changes since then, revert it instead.", subject=vm.name
        )


# Applying a checkpoint


def is_saved_before_apply(cluster: Cluster, vm: VirtualMachine, *, takes_first: bool = False) -> bool:
    """Return whether a script is known to save a VM before it applies a checkpoint, instead of turning it off."""
    if takes_first and _may_refuse_save(vm):
        return False
    return vm.state.holds_memory and checkpoint_merged_by_stop(cluster, vm) is not None


def _may_refuse_save(vm: VirtualMachine) -> bool:
    """An assigned device is never saved, and a GPU partition only with some releases and drivers."""
    return bool(vm.devices)


def commands_before_apply(cluster: Cluster, vm: VirtualMachine, take_checkpoint: str = "") -> str:
    """Return `take_checkpoint` with the commands that stop a VM, so that it doesn't run after one is applied.

    Turning it off would delete an automatic checkpoint that it's based on, and merge the changes that were to go.
    A new checkpoint doesn't prevent that at once, because Stop-VM goes by the base that the module remembers.
    """
    if not vm.state.holds_memory:
        return take_checkpoint
    real_vm = get_vm(cluster, vm.id)
    turn_off = f"{real_vm} | Stop-VM -TurnOff"
    save = f"{real_vm} | Save-VM"
    if is_saved_before_apply(cluster, vm, takes_first=bool(take_checkpoint)):
        return steps(take_checkpoint, save)
    if not cluster.profile.has_automatic_checkpoints:
        return steps(take_checkpoint, turn_off)
    # The reading can be old, or lack the flag.
    is_base = f"Where-Object {{ $_.Id -eq ({real_vm}).ParentSnapshotId }}"
    automatic_base = f"{get_checkpoints(real_vm)} | {IS_AUTOMATIC} | {is_base}"
    if take_checkpoint and _may_refuse_save(vm):
        danger = f"{vm.name} is still based on its automatic checkpoint, which turning it off would delete."
        return steps(take_checkpoint, WAIT_OUT_CACHE, stop_if(automatic_base, danger), turn_off)
    return steps(
        f"{HAS_AUTOMATIC_BASE} = [bool] ({automatic_base})",
        take_checkpoint,
        f"if ({HAS_AUTOMATIC_BASE}) {{ {save} }} else {{ {turn_off} }}",
    )


def save_before_apply_warnings(
    cluster: Cluster, vm: VirtualMachine, new_checkpoint_bytes: Mapping[StoragePlace, int] | None = None
) -> Iterator[Problem]:
    """Warn if a VM that the script has to save before it applies a checkpoint may not be saved.

    `new_checkpoint_bytes` is what a checkpoint that is taken first writes. None: none is taken.
    """
    if not is_saved_before_apply(cluster, vm, takes_first=new_checkpoint_bytes is not None):
        return
    need = f"A script has to save {vm.name} first, because turning it off would merge its automatic checkpoint."
    if restarts_to_move(vm):
        text = f"{need} It can't be saved with {vm.devices[0].name}."
        yield warning("cannot-save", text, "Take a checkpoint first.", subject=vm.devices[0].name)
    elif vm.state is VmState.PAUSED_CRITICAL:
        yield warning(
            "cannot-save", f"{need} It can't be saved while Hyper-V has paused it.", "Resume it first.", subject=vm.name
        )
    for problem in save_room_warnings(cluster, (vm,), new_checkpoint_bytes):
        yield replace(problem, message=f"{need} {problem.message}", remedy="Free some space there first.")
