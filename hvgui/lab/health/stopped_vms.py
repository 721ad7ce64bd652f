"""Keeps the findings of a real cluster that its lab only lacks because VMs are stopped there.

Stopping a VM doesn't untie it from its node, and makes no room for its disks.
"""

from collections.abc import Iterator, Sequence

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.values.names import plural
from hvgui.lab.findings.real_cluster import real_cluster
from hvgui.lab.findings.space import space_findings
from hvgui.lab.findings.unmovable_vms import bound_vm_findings
from hvgui.lab.health.evidence import HealthEvidence
from hvgui.lab.health.only_in_lab import gone_or_milder
from hvgui.lab.health.questions import with_questions
from hvgui.requests.findings.parts import some_vms
from hvgui.requests.health.report import HealthFinding


def with_unfixed_findings(
    evidence: HealthEvidence, in_lab: list[HealthFinding], real: Sequence[HealthFinding]
) -> list[HealthFinding]:
    """Return the lab's findings, with those of the real cluster that come back as soon as its VMs run again."""
    lacking = {finding.key for finding in gone_or_milder(real, in_lab)}
    restarted = list(_as_running_again(evidence.cluster)) if lacking else []
    if not restarted:
        return in_lab
    running = evidence.cluster.fork()
    for vm in restarted:
        running.put(vm)
    then = HealthEvidence(running, evidence.time_ns, pause=evidence.pause)
    then.may_simulate = False
    returning = [finding for finding in (*bound_vm_findings(then), *space_findings(then)) if finding.key in lacking]
    names = some_vms(running, [vm.id for vm in restarted])
    note = f"This holds once {names} {plural(len(restarted), 'runs', 'run')} again, as in the real cluster."
    by_key = {finding.key: finding for finding in in_lab}
    for finding in with_questions(running, gone_or_milder(returning, in_lab)):
        by_key[finding.key] = replace(finding, details=(*finding.details, note))
    return list(by_key.values())


def _as_running_again(lab: Cluster) -> Iterator[VirtualMachine]:
    """Yield the VMs that ran in the real cluster and are stopped in the lab, with the lab's settings."""
    real = real_cluster(lab)
    if real is None:
        return
    for read in real.vms:
        vm = lab.vms.get(read.id)
        if vm is None or vm.guid != read.guid or not read.is_running:
            continue
        if vm.state.holds_memory or vm.task is not None or not lab.nodes[vm.owner].is_up:
            continue
        if vm.processor_compatibility == read.processor_compatibility and vm.owner == read.owner:
            vm = replace(vm, seen_features=read.seen_features, booted_vendor=read.booted_vendor)
        yield replace(
            vm,
            state=VmState.RUNNING,
            assigned_bytes=vm.memory_bytes,
            saved_bytes=0,
            starts_again=False,
            is_failed=False,
        )
