"""What the return of a VM to a checkpoint does to backups and other computers. The lab simulates none of that."""

from collections.abc import Iterator

from hvgui.cluster.records.snapshots import CheckpointPurpose, checkpoints_below, shown
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.vms.domain_controllers import may_be_controller
from hvgui.requests.checks.disks.added_disk_warnings import is_replicated
from hvgui.requests.core.problems import Problem, warning


def earlier_state_warnings(vm: VirtualMachine) -> Iterator[Problem]:
    """Warn of a domain controller and a replicated VM, whose past state also concerns other computers."""
    if may_be_controller(vm):
        what = "is a domain controller" if vm.guest.is_domain_controller else "is named like a domain controller"
        text = f"{vm.name} {what}. Returning one to an earlier state can lose changes to the domain, such as passwords."
        yield warning("reverts-controller", text, subject=vm.name)
    if is_replicated(vm):
        text = f"{vm.name} is replicated. Its replica may have to be resynchronized afterward."
        yield warning("reverts-replicated", text, subject=vm.name)


def backup_base_warnings(vm: VirtualMachine, *, keeps_state: bool) -> Iterator[Problem]:
    """Warn if a VM is based on a backup's checkpoint. That goes when the backup ends, so it's no way back."""
    below = shown(checkpoints_below(vm.snapshots, vm.current_snapshot))
    if not below or below[0].purpose is not CheckpointPurpose.BACKUP:
        return
    text = f"{vm.name} is based on '{below[0].name}', which a backup may still be reading, and deletes when it ends."
    lasting = [checkpoint for checkpoint in below if checkpoint.purpose is not CheckpointPurpose.BACKUP]
    if lasting and not keeps_state:
        text += f" No other checkpoint keeps the changes since '{lasting[0].name}'."
    remedy = "Wait until the backup has deleted it. If it was left behind, take a checkpoint of your own beforehand."
    yield warning("backup-base", text, remedy, subject=vm.name)
