"""A method for each of the most common requests. `Lab.ask` makes all others."""

from abc import ABC, abstractmethod

from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.requests.core.request import Request
from hvgui.simulation.operations import LabOperation
from hvgui.simulation.tasks import LabTask

Vm = str | VirtualMachine
"""A VM by its name, or its record."""
OneNode = str | Node
"""A node by its name, or its record."""


class Verbs(ABC):
    """Each method makes its request and returns immediately. Time only passes with `run` and related methods.

    All raise RefusedError with the reasons if the cluster refuses, and WrongRequestError for a name that doesn't exist.
    """

    @abstractmethod
    def ask(self, request: Request | str, **values: object) -> LabTask | LabOperation | None:
        """See Lab.ask."""

    def _task(self, request: str, **values: object) -> LabTask:
        task = self.ask(request, **values)
        if not isinstance(task, LabTask):
            raise AssertionError(f"{request} is carried out by a task")
        return task

    def _operation(self, request: str, **values: object) -> LabOperation:
        operation = self.ask(request, **values)
        if not isinstance(operation, LabOperation):
            raise AssertionError(f"{request} continues in the background")
        return operation

    # Virtual machines

    def live_migrate(self, vm: Vm, to: OneNode, *, queue: bool = True) -> LabTask:
        """Move a running VM to another node while its clients keep working. `queue`: wait if the nodes are busy."""
        return self._task("live-migrate", vm=vm, to=to, queue=queue)

    def quick_migrate(self, vm: Vm, to: OneNode) -> LabTask:
        """Save a VM, move it, and restore it on the other node."""
        return self._task("quick-migrate", vm=vm, to=to)

    def move(self, vm: Vm, to: OneNode, *, then_start: bool | None = None) -> LabTask:
        """Move a VM that is off, or shut it down for the move."""
        return self._task("move", vm=vm, to=to, then_start=then_start)

    def start(self, vm: Vm) -> LabTask:
        """Start a VM, from its saved state if it has one."""
        return self._task("start", vm=vm)

    def shut_down(self, vm: Vm) -> LabTask:
        """Shut a VM's guest down."""
        return self._task("shut-down", vm=vm)

    def restart(self, vm: Vm) -> LabTask:
        """Shut a VM's guest down, and start it again. Several restarts run one after another."""
        return self._task("restart", vm=vm)

    def turn_off(self, vm: Vm) -> None:
        """Turn a VM off, as if its power failed."""
        self.ask("turn-off", vm=vm)

    def save_state(self, vm: Vm) -> LabTask:
        """Save a VM's memory to disk and turn it off."""
        return self._task("save", vm=vm)

    def pause(self, vm: Vm) -> None:
        """Pause a VM. It keeps its memory."""
        self.ask("pause", vm=vm)

    def resume(self, vm: Vm) -> None:
        """Let a paused VM run again."""
        self.ask("resume", vm=vm)

    def take_snapshot(self, vm: Vm, name: str) -> LabTask | None:
        """Take a snapshot of a VM. Returns None if it is complete at once because no memory had to be saved."""
        task = self.ask("take-snapshot", vm=vm, name=name)
        return task if isinstance(task, LabTask) else None

    def apply_snapshot(self, vm: Vm, snapshot: str) -> LabTask | None:
        """Return a VM to its newest snapshot of that name."""
        task = self.ask("apply-snapshot", vm=vm, snapshot=snapshot)
        return task if isinstance(task, LabTask) else None

    def new_vm(self, name: str, node: OneNode, **values: object) -> LabTask:
        """Create a VM. Further values are those of a scenario's `new-vm`, such as `memory="4 GB"` or `image`.

        >>> from hvgui import Lab
        >>> lab = Lab.sample("small-business-2")
        >>> task = lab.new_vm("WEB09", "HV02", memory="4 GB", volume="Volume1", workload="web server", then_start=True)
        >>> lab.run_until_idle()
        >>> lab.vms["WEB09"].is_running
        True
        """
        return self._task("new-vm", name=name, node=node, **values)

    def clone(self, vm: Vm, name: str, to: OneNode | None = None, *, folder: str | None = None) -> LabTask:
        """Copy a VM that is off. With `folder`, the copy gets a folder of its own in that one, on its node's drive."""
        return self._task("clone-vm", vm=vm, name=name, to=to, folder=folder)

    def expand_disk(self, vm: Vm, slot: str, size: str | int, *, extend_volume: bool = False) -> LabTask | None:
        """Expand the disk at a location such as "SCSI 0:1". Returns None if nothing has to be written first."""
        task = self.ask("expand-disk", vm=vm, slot=slot, size=size, extend_volume=extend_volume)
        return task if isinstance(task, LabTask) else None

    # Nodes

    def drain(self, node: OneNode) -> LabOperation:
        """Pause a node and move its VMs to others. It fails if one can't leave; the message says why."""
        return self._operation("drain-node", node=node)

    def pause_node(self, node: OneNode) -> None:
        """Pause a node, so that it accepts no more VMs. Its current VMs stay."""
        self.ask("pause-node", node=node)

    def resume_node(self, node: OneNode) -> None:
        """Let a paused or drained node accept VMs again."""
        self.ask("resume-node", node=node)

    def crash(self, node: OneNode) -> None:
        """Cut a node's power. Its VMs fail over."""
        self.ask("crash-node", node=node)

    def power_on(self, node: OneNode) -> LabOperation:
        """Power on a node that is down. The operation succeeds when the node has joined the cluster."""
        return self._operation("power-on-node", node=node)

    def set_node_memory(self, node: OneNode, memory: str | int) -> None:
        """Give a node that is off more or less memory."""
        self.ask("set-node-memory", node=node, memory=memory)

    def add_node_memory(self, node: OneNode, memory: str | int) -> None:
        """Bring a node to this much memory at once, without the shutdown that a real one needs."""
        self.ask("add-node-memory", node=node, memory=memory)

    # Networks and storage

    def cut_link(self, node: OneNode, network: str) -> None:
        """Cut a node's link to a network."""
        self.ask("cut-link", node=node, network=network)

    def restore_link(self, node: OneNode, network: str) -> None:
        """Restore a link."""
        self.ask("restore-link", node=node, network=network)

    def set_link_speed(self, node: OneNode, network: str, speed: str) -> None:
        """Set the speed of a link, such as "10 Gbit/s"."""
        self.ask("set-link-speed", node=node, network=network, speed=speed)

    def fail_san(self, san: str) -> None:
        """Simulate the failure of a SAN. VMs on it pause."""
        self.ask("fail-san", san=san)

    def restore_san(self, san: str) -> None:
        """Restore a failed SAN."""
        self.ask("restore-san", san=san)

    def extend_volume(self, volume: str, size: str | int) -> None:
        """Extend a volume to a size such as "6 TB", on a SAN or in the pool."""
        self.ask("extend-volume", volume=volume, size=size)

    def extend_lun(self, lun: str, size: str | int) -> None:
        """Extend a LUN, and the volume on it, to a size."""
        self.ask("extend-lun", lun=lun, size=size)

    # Storage Spaces Direct

    def fail_drive(self, node: OneNode, drive: int) -> None:
        """Simulate the failure of a drive, by its number in the node. After 15 minutes, its data is rebuilt.

        >>> from hvgui import Lab
        >>> lab = Lab.sample("hyperconverged-2")
        >>> lab.fail_drive("HCI01", 3)
        >>> lab.volumes["Volume1"].health == "degraded"
        True
        """
        self.ask("fail-drive", node=node, drive=drive)

    def restore_drive(self, node: OneNode, drive: int) -> None:
        """Bring a failed drive back with the data that it had."""
        self.ask("restore-drive", node=node, drive=drive)

    def replace_drive(self, node: OneNode, drive: int) -> None:
        """Replace a failed drive with an empty one."""
        self.ask("replace-drive", node=node, drive=drive)

    def add_drives(self, per_node: int = 1, drive_size: str | None = None) -> None:
        """Add drives to each node, like its largest ones or of a size as sold. A rebalance follows."""
        self.ask("add-drives", per_node=per_node, drive_size=drive_size)

    def create_volume(self, name: str, size: str | int, resiliency: str | None = None) -> None:
        """Create a Cluster Shared Volume in the pool: `lab.create_volume("Archive", "4 TB", "dual parity")`."""
        self.ask("create-volume", name=name, size=size, resiliency=resiliency)
