"""Whatever state a VM is in, the first step that a refusal advises is accepted."""

import re

import pytest
from msgspec.structs import replace

from hvgui import Lab
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vm_settings import MemorySettings
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import GIB
from hvgui.requests.vms.lifecycle import DeleteSavedState, ResumeVm, ShutDownVm, StartVm, TurnOffVm
from hvgui.requests.vms.memory_and_processors import SetMemory
from tests.harness.request_cases.every_request import ONE_OF_EACH

VM = VmId(0)
FIRST_STEPS = {
    "Turn it off": TurnOffVm,
    "Shut it down": ShutDownVm,
    "Shut down the virtual machine": ShutDownVm,
    "Start it": StartVm,
    "Resume it": ResumeVm,
    "Delete its saved state": DeleteSavedState,
}
STATES = ("running", "pause", "save", "turn-off", "paused by the host", "node lost", "off on a lost node", "all lost")


def cluster_with_vm(state: str, release: str) -> Cluster:
    lab = Lab.new(nodes=3, vms=3, platform=release)
    cluster = lab.world.cluster
    vm = cluster.vms[VM]
    if state in ("pause", "save", "turn-off"):
        lab.ask(state, vm=vm.name)
        lab.run_until_idle()
    elif state == "paused by the host":
        cluster.put(replace(vm, state=VmState.PAUSED_CRITICAL))
    elif state == "off on a lost node":
        lab.turn_off(vm.name)
    if state.endswith(("lost", "lost node")):
        for node in cluster.nodes if state == "all lost" else (vm.owner,):
            lab.crash(cluster.nodes[node].name)
        lab.run(seconds=40 if release == "2025" else 2)  # Nothing has failed over yet.
    return lab.world.cluster


@pytest.mark.parametrize("release", ["2008 R2 SP1", "2025"])
@pytest.mark.parametrize("state", STATES)
def test_advised_first_step_is_accepted(state: str, release: str) -> None:
    cluster = cluster_with_vm(state, release)
    requests = [replace(request, vm=VM) for request in ONE_OF_EACH if hasattr(request, "vm")]
    requests.append(SetMemory(VM, MemorySettings(GIB, dynamic=not cluster.vms[VM].memory.settings.dynamic)))
    advised = set()
    for request in requests:
        for problem in request.refusals(cluster):
            if step := re.match("|".join(FIRST_STEPS), problem.remedy):
                advised.add((FIRST_STEPS[step[0]](VM), f"{type(request).__name__}: {problem}"))
    assert [text for step, text in advised if step.refusals(cluster)] == []
    assert advised or "lost" in state
