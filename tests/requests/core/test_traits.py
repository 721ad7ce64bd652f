"""What a request declares about its VM is what the engine does."""

from random import Random

import pytest

from hvgui.cluster.records.vms import VmState
from hvgui.engine import run
from hvgui.engine.new_world import new_world
from hvgui.engine.state.world import Recorder
from hvgui.exchange.building.samples import sample
from hvgui.requests.cancel import CancelRequest
from hvgui.requests.catalogue import REQUEST_TYPES
from hvgui.requests.core.traits import Purpose, VmStop
from hvgui.requests.vms.lifecycle import VmRequest
from tests.harness.request_cases.random_requests import random_request

_TEN_MINUTES_NS = 600 * 10**9
_STATE_REQUESTS = [kind for kind in REQUEST_TYPES.values() if issubclass(kind, VmRequest)]


def _run(world, request) -> bool:
    sink = Recorder()
    is_accepted = run.apply(world, request, sink).accepted
    run.advance_to(world, world.now_ns + _TEN_MINUTES_NS, sink)
    return is_accepted


@pytest.mark.parametrize("kind", _STATE_REQUESTS, ids=lambda kind: kind.__name__)
def test_request_on_the_state_of_a_vm_leads_to_the_state_that_it_declares(kind) -> None:
    world = new_world(sample("article-lab"), seed=1)
    vm = next(vm.id for vm in world.cluster.vms.values() if vm.is_running and vm.highly_available)
    if VmState.RUNNING not in kind.allowed:
        stops = (other for other in _STATE_REQUESTS if other.vm_stop is VmStop.LASTING)
        stop = next(other for other in stops if other.leads_to in kind.allowed)
        assert _run(world, stop(vm))

    assert _run(world, kind(vm))
    assert world.cluster.vms[vm].state is kind.leads_to


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(4))
def test_only_a_request_that_declares_a_stop_leaves_its_vm_stopped(seed: int) -> None:
    dice = Random(seed)
    accepted_count = 0
    for _ in range(25):
        world = new_world(sample("small-business"), seed=seed)
        before = dice.choice([vm for vm in world.cluster.vms.values() if vm.is_running])
        request = random_request(dice, world.cluster, before)
        if request.named_vm != before.id or not _run(world, request):
            continue
        accepted_count += 1
        after = world.cluster.vms[before.id]
        assert after.is_running or request.vm_stop is VmStop.LASTING, request
    assert accepted_count > 3


def test_requests_that_cancel_or_correct_declare_that() -> None:
    for name, kind in REQUEST_TYPES.items():
        if issubclass(kind, CancelRequest):
            assert kind.purpose is Purpose.BOOKKEEPING, name
        if name.startswith(("correct-", "enter-")):
            assert kind.purpose is Purpose.CORRECTION, name
        if name.startswith(("crash-", "fail-")):
            assert kind.purpose is Purpose.FAILURE, name
