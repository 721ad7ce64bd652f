"""The table of what hvgui does to a real VM's state and settings. A request without a row stays a runbook."""

from __future__ import annotations

from hvgui.cluster.records.vms import VmState
from hvgui.exchange.recording.step_records import FactSubject, RealStepKind
from hvgui.exchange.runbook.steps.role_refresh import REFRESH
from hvgui.real_cluster.steps.kinds import row_limits, row_texts
from hvgui.real_cluster.steps.kinds.kind import StepQuestion
from hvgui.real_cluster.steps.kinds.vm_step import StepRow
from hvgui.requests.failover.failover_policy import SetFailoverPolicy
from hvgui.requests.failover.high_availability import MakeHighlyAvailable
from hvgui.requests.network.adapters import AddAdapter, RemoveAdapter, SetAdapter
from hvgui.requests.storage.disks import AddDisks
from hvgui.requests.storage.expand_disk import ExpandDisk
from hvgui.requests.vms.lifecycle import PauseVm, ResetVm, ResumeVm, SaveVm, ShutDownVm, StartVm, TurnOffVm
from hvgui.requests.vms.memory_and_processors import SetMemory, SetProcessors
from hvgui.requests.vms.settings import RenameVm, SetAutomaticActions, SetDvdDrive, SetNotes
from hvgui.requests.vms.snapshots import ApplySnapshot, DeleteSnapshot, RevertVm, TakeSnapshot

_SET_AGAIN = "You can set the old values again."
LOST_FOR_GOOD = "What is lost can't be brought back."
_START_TO_CONTINUE = "Start the VM to continue from the checkpoint."

ROWS = (
    # States
    StepRow(
        RealStepKind.START,
        StartVm,
        verb="Start",
        commands="Start-VM Start-ClusterGroup",
        way_back="You can shut it down again.",
        state=VmState.RUNNING,
    ),
    StepRow(
        RealStepKind.SHUT_DOWN,
        ShutDownVm,
        applies_to=lambda request: not request.force,
        verb="Shut down",
        commands="Stop-VM",
        way_back="You can start it again, but its programs end.",
        state=VmState.OFF,
        merges=True,
    ),
    StepRow(
        RealStepKind.SAVE,
        SaveVm,
        verb="Save",
        commands="Save-VM",
        way_back="You can start it again, and it continues where it was.",
        state=VmState.SAVED,
    ),
    StepRow(
        RealStepKind.PAUSE,
        PauseVm,
        verb="Pause",
        commands="Suspend-VM",
        way_back="You can resume it, and it continues where it was.",
        state=VmState.PAUSED,
    ),
    StepRow(
        RealStepKind.RESUME_VM,
        ResumeVm,
        verb="Resume",
        commands="Resume-VM",
        way_back="You can pause it again.",
        state=VmState.RUNNING,
    ),
    # Settings
    StepRow(
        RealStepKind.MEMORY,
        SetMemory,
        verb="Change memory",
        commands=f"Set-VMMemory {REFRESH}",
        way_back=_SET_AGAIN,
        settings=(FactSubject.MEMORY,),
        other_way_back=row_texts.way_back_from_memory,
    ),
    StepRow(
        RealStepKind.PROCESSORS,
        SetProcessors,
        verb="Change processors",
        commands=f"Set-VMProcessor {REFRESH}",
        way_back=_SET_AGAIN,
        settings=(FactSubject.PROCESSORS,),
    ),
    StepRow(
        RealStepKind.ADD_DISK,
        AddDisks,
        verb="Add disk",
        commands="New-VHD Add-VMHardDiskDrive Undo-NewDisk",
        way_back="hvgui doesn't remove disks. Do that in Hyper-V Manager or with a runbook.",
        settings=(FactSubject.DISK,),
        limits=row_limits.new_disk_limits,
        leftovers="The disk's file may be left over.",
    ),
    StepRow(
        RealStepKind.EXPAND_DISK,
        ExpandDisk,
        verb="Expand",
        commands="Resize-VHD",
        way_back="hvgui doesn't shrink disks.",
        settings=(FactSubject.DISK_SIZE,),
        limits=row_limits.expand_limits,
        reminder="To use the new space, extend the volume in the guest.",
    ),
    StepRow(
        RealStepKind.INSERT_ISO,
        SetDvdDrive,
        applies_to=lambda request: bool(request.path),
        verb="Insert",
        commands="Add-VMDvdDrive Set-VMDvdDrive",
        way_back="You can eject it again.",
        settings=(FactSubject.DISC,),
    ),
    StepRow(
        RealStepKind.EJECT_ISO,
        SetDvdDrive,
        applies_to=lambda request: not request.path,
        verb="Eject",
        commands="Set-VMDvdDrive",
        way_back="You can insert it again.",
        settings=(FactSubject.DISC,),
    ),
    StepRow(
        RealStepKind.ADAPTER,
        SetAdapter,
        verb="Change adapter",
        commands=f"Disconnect-VMNetworkAdapter Set-VMNetworkAdapterVlan Connect-VMNetworkAdapter {REFRESH}",
        way_back="You can set the old values again, but its clients may lose their connections meanwhile.",
        settings=(FactSubject.SWITCH, FactSubject.VLAN),
        limits=row_limits.adapter_limits,
        leftovers="The adapter may be left disconnected.",
    ),
    StepRow(
        RealStepKind.ADD_ADAPTER,
        AddAdapter,
        verb="Add adapter",
        commands=f"Add-VMNetworkAdapter Set-VMNetworkAdapterVlan Connect-VMNetworkAdapter {REFRESH}",
        way_back="You can disconnect it, or remove it again.",
        settings=(FactSubject.ADAPTER_COUNT,),
        limits=row_limits.new_adapter_limits,
        leftovers="The adapter may be there, but disconnected.",
    ),
    StepRow(
        RealStepKind.CONFIGURE_ROLE,
        MakeHighlyAvailable,
        verb="Configure role",
        commands="Add-ClusterVirtualMachineRole",
        way_back="hvgui doesn't remove roles. Do that in Failover Cluster Manager, which leaves the VM as it is.",
        settings=(FactSubject.ROLE_NAME,),
    ),
    StepRow(
        RealStepKind.START_ACTION,
        SetAutomaticActions,
        verb="Change start action",
        commands="Set-VM",
        way_back=_SET_AGAIN,
        settings=(FactSubject.START_ACTION,),
        limits=row_limits.start_action_limits,
    ),
    StepRow(
        RealStepKind.RENAME,
        RenameVm,
        verb="Rename",
        commands="Rename-VM",
        way_back="You can give it its old name again.",
        settings=(FactSubject.NAME, FactSubject.ROLE_NAME),
        reminder="Its files and its guest keep their names.",
    ),
    StepRow(
        RealStepKind.NOTES,
        SetNotes,
        verb="Change notes",
        commands="Set-VM",
        way_back="You can enter the old notes again.",
        settings=(FactSubject.NOTES,),
        limits=row_limits.notes_limits,
    ),
    StepRow(
        RealStepKind.PRIORITY,
        SetFailoverPolicy,
        verb="Change priority",
        commands="",  # It assigns a property of the role.
        way_back="You can set the old priority again.",
        settings=(FactSubject.PRIORITY,),
        limits=row_limits.priority_limits,
    ),
    StepRow(
        RealStepKind.CHECKPOINT,
        TakeSnapshot,
        verb="Take checkpoint",
        commands="Checkpoint-VM",
        way_back="You can delete the checkpoint again, which needs its own permission.",
        settings=(FactSubject.CHECKPOINT_NAME,),
        limits=row_limits.new_checkpoint_limits,
        question=StepQuestion("&Name", "The VM's name and the current time"),
    ),
    # Those that lose something
    StepRow(
        RealStepKind.REMOVE_ADAPTER,
        RemoveAdapter,
        verb="Remove adapter",
        commands=f"Remove-VMNetworkAdapter {REFRESH}",
        way_back="You can add a new adapter.",
        settings=(FactSubject.ADAPTER,),
        limits=row_limits.removed_adapter_limits,
        loss=row_texts.loss_by_removed_adapter,
    ),
    StepRow(
        RealStepKind.DELETE_CHECKPOINT,
        DeleteSnapshot,
        verb="Delete",
        commands="Remove-VMSnapshot",
        way_back=LOST_FOR_GOOD,
        settings=(FactSubject.CHECKPOINT,),
        merges=True,
        limits=row_limits.delete_limits,
        loss=row_texts.loss_by_delete,
        warnings=row_texts.warn_of_backup,
        leftovers="The checkpoint may be gone, although its files weren't merged.",
    ),
    StepRow(
        RealStepKind.REVERT,
        RevertVm,
        verb="Revert",
        commands=f"Save-VM Stop-VM -TurnOff Restore-VMSnapshot {REFRESH}",
        way_back=LOST_FOR_GOOD,
        reverts=True,
        limits=row_limits.apply_limits,
        loss=row_texts.loss_by_apply,
        warnings=row_texts.warn_of_backup,
        reminder=_START_TO_CONTINUE,
    ),
    StepRow(
        RealStepKind.APPLY_CHECKPOINT,
        ApplySnapshot,
        verb="Apply",
        commands=f"Checkpoint-VM Start-Sleep Save-VM Stop-VM -TurnOff Restore-VMSnapshot {REFRESH}",
        way_back=LOST_FOR_GOOD,
        settings=(FactSubject.CHECKPOINT_COUNT,),
        reverts=True,
        limits=row_limits.apply_limits,
        loss=row_texts.loss_by_apply,
        warnings=row_texts.warn_of_backup,
        reminder=_START_TO_CONTINUE,
    ),
    StepRow(
        RealStepKind.TURN_OFF,
        TurnOffVm,
        verb="Turn off",
        commands="Stop-VM -TurnOff",
        way_back=LOST_FOR_GOOD,
        state=VmState.OFF,
        merges=True,
        loss=row_texts.loss_by_turn_off,
    ),
    StepRow(
        RealStepKind.RESET,
        ResetVm,
        verb="Reset",
        commands="Restart-VM -Force",
        way_back=LOST_FOR_GOOD,
        restarts=True,
        loss=row_texts.loss_by_reset,
        reminder="Its guest needs some time to start.",
    ),
    StepRow(
        RealStepKind.FORCE_SHUT_DOWN,
        ShutDownVm,
        applies_to=lambda request: request.force,
        verb="Force shutdown",
        commands="Stop-VM -Force",
        way_back=LOST_FOR_GOOD,
        state=VmState.OFF,
        merges=True,
        loss=row_texts.loss_by_force,
    ),
)
