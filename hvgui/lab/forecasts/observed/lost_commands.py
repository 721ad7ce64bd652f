"""Asks the checks of a start and of a checkpoint again after a job, to find the VMs that can no longer do that."""

from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from itertools import islice

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.releases.profiles import in_terms_of
from hvgui.cluster.results.afterward import CANNOT_START_AGAIN, ENDS_CHECKPOINTS, ObservedAnswer, StandingQuestion
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.requests.core.problems import TEMPORARY_CODES, Problem, Severity, vm_names
from hvgui.requests.core.request import Request
from hvgui.requests.vms.lifecycle import StartVm
from hvgui.requests.vms.snapshots import TakeSnapshot

_COMMANDS: dict[str, Callable[[VmId], Request]] = {CANNOT_START_AGAIN: StartVm, ENDS_CHECKPOINTS: TakeSnapshot}
COMMAND_CODES = tuple(_COMMANDS)
_FORETELLING_CODES = {
    CANNOT_START_AGAIN: ("will-not-start", "vms-stop"),
    ENDS_CHECKPOINTS: ("boot-disk", "shared-vhdx"),
}
_MAX_OTHER_VMS = 100
"""These checks take too long for thousands of VMs."""
_FOR_LACK_OF_ROOM = ("memory", "no-room")
"""VMs lose their room to others all the time. The margins say when that matters."""


def find_lost_commands(
    before: Cluster, after: Cluster, own_vms: Collection[VmId], taken_out: Collection[NodeId] = ()
) -> Iterator[ObservedAnswer]:
    """Yield a warning for each command that the job takes from some VMs, and for each cause of that.

    That nothing starts on the nodes that are `taken_out` is the job's purpose.
    """
    in_service = (vm for vm in after.vms.values() if vm.owner not in taken_out)
    kept = [vm for vm in in_service if vm.id in before.vms and vm.task is None]
    others = (vm for vm in kept if vm.id not in own_vms and _may_be_affected(before.vms[vm.id], vm))
    vms = [*(vm for vm in kept if vm.id in own_vms), *islice(others, _MAX_OTHER_VMS)]
    for code in COMMAND_CODES:
        refusals = {}
        for vm in vms:
            refusal = _find_refusal(code, after, vm)
            if refusal is None or (vm.id not in own_vms and refusal.code in _FOR_LACK_OF_ROOM):
                continue
            if _was_possible(code, before, before.vms[vm.id], vm):
                refusals[vm.id] = refusal
        for cause in dict.fromkeys(refusal.code for refusal in refusals.values()):
            refused = [vm for vm, refusal in refusals.items() if refusal.code == cause]
            yield _as_warning(code, after, refused, refusals[refused[0]])
        # What keeps a VM from starting mostly ends its checkpoints too.
        vms = [vm for vm in vms if vm.id not in refusals]


def lost_command_again(answer: ObservedAnswer, cluster: Cluster) -> ObservedAnswer | None:
    """Return the warning on the VMs that are still refused. None: it's cured."""
    vms: Iterable[VirtualMachine] = (cluster.vms[vm] for vm in answer.vms if vm in cluster.vms)
    refusals = {vm.id: refusal for vm in vms if (refusal := _find_refusal(answer.code, cluster, vm))}
    if not refusals:
        return None
    return _as_warning(answer.code, cluster, list(refusals), next(iter(refusals.values())))


def _may_be_affected(earlier: VirtualMachine, vm: VirtualMachine) -> bool:
    """A running VM whose disks are the same keeps its checkpoints."""
    if vm.state in StartVm.allowed:
        return True
    return vm.disks is not earlier.disks and [disk.key for disk in vm.disks] != [disk.key for disk in earlier.disks]


def _find_refusal(code: str, cluster: Cluster, vm: VirtualMachine) -> Problem | None:
    if code == CANNOT_START_AGAIN and vm.state not in StartVm.allowed:
        return None
    refusals = (problem for problem in _COMMANDS[code](vm.id).refusals(cluster) if problem.severity is Severity.BLOCKER)
    return next((refusal for refusal in refusals if refusal.code not in TEMPORARY_CODES), None)


def _was_possible(code: str, before: Cluster, earlier: VirtualMachine, vm: VirtualMachine) -> bool:
    if earlier.state is vm.state:
        return _find_refusal(code, before, earlier) is None
    # Whoever stops a VM expects to get it back. What else differs in another state is the job's purpose.
    return code == CANNOT_START_AGAIN and earlier.state.holds_memory


def _as_warning(code: str, cluster: Cluster, vms: Sequence[VmId], refusal: Problem) -> ObservedAnswer:
    names = vm_names(cluster, vms)
    forecast = f"{names} could no longer start."
    sentence = f"{names} can't start now."
    if code == ENDS_CHECKPOINTS:
        checkpoints = in_terms_of(cluster.profile, "Snapshots")
        forecast = f"{checkpoints} would no longer work for {names}."
        sentence = f"{checkpoints} no longer work for {names}."
    return ObservedAnswer(
        StandingQuestion.OTHER,
        Rating.WARNING,
        sentence.removesuffix("."),
        f"{forecast} {refusal.message}",
        f"{sentence} {refusal.message}",
        vms=tuple(vms),
        subject=names,
        observed_code=code,
        foretold_as=(refusal.code, *_FORETELLING_CODES[code]),
        # A check may name the disk that is to blame, which says nothing of a second VM.
        names=tuple(disk.name for disk in cluster.vms[vms[0]].disks) if len(vms) == 1 else (),
    )
