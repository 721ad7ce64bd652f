"""The commands that give a VM a role in the cluster, force quorum and end a quarantine."""

from hvgui.gui.commands.command import NODE, NODE_MENU, VM, VM_MENU, Command
from hvgui.gui.commands.real_steps import with_real_step
from hvgui.requests.failover.high_availability import MakeHighlyAvailable
from hvgui.requests.failover.quorum import ForceQuorum
from hvgui.requests.failover.resiliency import ClearQuarantine

VM_COMMANDS = (
    with_real_step(
        Command(
            "vm.configure-role",
            "Configure role",
            VM_MENU,
            VM,
            "heartbeat",
            request=lambda _, ref: MakeHighlyAvailable(vm=ref.vm),
            asks=True,
            explanation="Gives the VM a role in the cluster, so that it can migrate and fail over.",
            needs_cluster=True,
        )
    ),
)

NODE_COMMANDS = (
    Command(
        "node.force-quorum",
        "Force Cluster Start",
        NODE_MENU,
        NODE,
        "urgent",
        request=lambda _, ref: ForceQuorum(node=ref.node),
        asks=True,
        explanation="Starts the cluster on this node without quorum.",
        needs_cluster=True,
    ),
    Command(
        "node.clear-quarantine",
        "Clear quarantine",
        NODE_MENU,
        NODE,
        "lock",
        request=lambda _, ref: ClearQuarantine(node=ref.node),
        needs=lambda release: release.failures.isolates,
        explanation="Lets a quarantined node rejoin the cluster immediately.",
        needs_cluster=True,
    ),
)
