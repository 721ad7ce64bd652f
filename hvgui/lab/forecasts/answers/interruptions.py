"""What the clients of a VM lose through a stop that was asked for, but isn't the job's purpose."""

from collections.abc import Iterator, Sequence

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.brief import Remark
from hvgui.cluster.results.harm import INTERRUPTS
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.knowledge.clients import counts_clients
from hvgui.cluster.values.ids import VmId
from hvgui.requests.core.request import Request
from hvgui.requests.vms.lifecycle import ShutDownVm, StartVm
from hvgui.requests.vms.snapshots import ApplySnapshot, RevertVm


def list_interruptions(cluster: Cluster, requests: Sequence[Request]) -> Iterator[Remark]:
    """Yield a warning for each VM whose clients notice its return to a checkpoint, or that restarts for a change."""
    for restarted in _restarted_for_changes(cluster, requests):
        yield Remark(Rating.WARNING, f"{restarted.name} is unavailable while it restarts.", INTERRUPTS, restarted.name)
    for request in requests:
        vm = request.vm_in(cluster)
        if vm is None or not isinstance(request, ApplySnapshot | RevertVm):
            continue
        if text := interruption_text(cluster, vm):
            yield Remark(Rating.WARNING, text, INTERRUPTS, vm.name)


def _restarted_for_changes(cluster: Cluster, requests: Sequence[Request]) -> Iterator[VirtualMachine]:
    """Yield the VMs that the job shuts down, changes, and starts again."""
    shut_down: set[VmId] = set()
    changed: set[VmId] = set()
    for request in requests:
        vm = request.vm_in(cluster)
        if vm is None:
            continue
        if isinstance(request, ShutDownVm):
            shut_down.add(vm.id)
        elif isinstance(request, StartVm) and vm.id in changed:
            yield vm
        elif vm.id in shut_down:
            changed.add(vm.id)


def interruption_text(cluster: Cluster, vm: VirtualMachine) -> str:
    """Return what the clients of a VM notice when it returns to a snapshot, and so stops running."""
    count = vm.clients.connections
    noticed = []
    if count and not counts_clients(cluster, (vm.id,)):
        noticed.append("Its clients will be disconnected")
    elif count == 1:
        noticed.append("1 client connection will be lost")
    elif count:
        noticed.append(f"{count:,} client connections will be lost")
    if vm.clients.video is not None:
        noticed.append("its video stream will stop" if count else "Its video stream will stop")
    if noticed and vm.state.holds_memory:
        return f"{', and '.join(noticed)}."
    return ""
