"""VM states and cluster failures: what each state allows, and that every request has a description."""

from typing import get_args

import msgspec
import pytest

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.vm_settings import Guest, Load, LoadCurve
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.engine.new_world import new_world
from hvgui.engine.run import advance_to, apply
from hvgui.engine.state.world import Recorder
from hvgui.requests.catalogue import REQUEST_TYPES, AnyRequest
from hvgui.requests.core.problems import blockers
from hvgui.requests.core.request import Request
from hvgui.requests.network.cluster_networks import CutLink, RestoreLink, SetLinkSpeed
from hvgui.requests.nodes.failures import CrashNode, PowerOnNode
from hvgui.requests.nodes.pause_and_drain import PauseNode, ResumeNode
from hvgui.requests.vms.lifecycle import (
    DeleteSavedState,
    PauseVm,
    ResetVm,
    ResumeVm,
    SaveVm,
    ShutDownVm,
    StartVm,
    TurnOffVm,
    VmRequest,
)
from hvgui.requests.vms.memory_and_processors import SetLoad
from hvgui.requests.vms.restart import RestartVm
from tests.harness.clusters.small_cluster import MIGRATION, small_record, small_vm
from tests.harness.clusters.wording import MAX_LETTERS, WIDE, largest, message_problems, title_problems
from tests.harness.request_cases.every_request import ONE_OF_EACH

VM, NODE = VmId(0), NodeId(0)

ALLOWED = {
    StartVm: {VmState.OFF, VmState.SAVED, VmState.CRITICAL},
    TurnOffVm: {
        VmState.RUNNING,
        VmState.PAUSED,
        VmState.PAUSED_CRITICAL,
        VmState.SAVED,
        VmState.STARTING,
        VmState.STOPPING,
    },
    ShutDownVm: {VmState.RUNNING},
    ResetVm: {VmState.RUNNING},
    RestartVm: {VmState.RUNNING},
    PauseVm: {VmState.RUNNING},
    SaveVm: {VmState.RUNNING, VmState.PAUSED},
    ResumeVm: {VmState.PAUSED},
    DeleteSavedState: {VmState.SAVED},
}


@pytest.mark.parametrize("kind", list(ALLOWED), ids=lambda kind: kind.__name__)
@pytest.mark.parametrize("state", list(VmState), ids=lambda state: state.value)
def test_each_action_is_allowed_in_its_states_and_no_other(kind: type[VmRequest], state: VmState) -> None:
    cluster = Cluster(small_record((small_vm(state=state),)))
    assert (blockers(kind(vm=VM).check(cluster)) == ()) == (state in ALLOWED[kind])


def test_a_guest_without_integration_components_cannot_be_asked_to_shut_down() -> None:
    vm = msgspec.structs.replace(small_vm(), guest=Guest("OS/2", integration_components=False))
    cluster = Cluster(small_record((vm,)))
    assert "integration services" in str(ShutDownVm(vm=VM).check(cluster)[0])
    assert blockers(TurnOffVm(vm=VM).check(cluster)) == ()


def test_start_needs_an_owner_that_is_up_and_enough_memory() -> None:
    cluster = Cluster(small_record((small_vm(state=VmState.OFF), small_vm(1, gigabytes=26))))
    assert StartVm(vm=VM).check(cluster) == ()
    cluster.put(msgspec.structs.replace(cluster.vms[VmId(1)], assigned_bytes=26 * 2**30 + 1))
    assert [problem.code for problem in StartVm(vm=VM).check(cluster)] == ["memory"]
    cluster.put(msgspec.structs.replace(cluster.nodes[NODE], state=NodeState.DOWN))
    assert [problem.code for problem in StartVm(vm=VM).check(cluster)] == ["node-down"]


def test_virtual_processors_are_checked_against_logical_processors() -> None:
    crowd = tuple(msgspec.structs.replace(small_vm(one, gigabytes=1), vcpus=16) for one in range(1, 9))
    cluster = Cluster(small_record((msgspec.structs.replace(small_vm(state=VmState.OFF), vcpus=1), *crowd)))
    (problem,) = StartVm(vm=VM).check(cluster)
    assert problem.code == "too-many-vcpus"
    assert "129" in problem.message
    assert "128" in problem.message


def test_destructive_requests_warn() -> None:
    cluster = Cluster(small_record())
    for kind in (TurnOffVm, ResetVm):
        assert [problem.code for problem in kind(vm=VM).check(cluster)] == ["unsaved-work"]
    assert str(CrashNode(node=NODE).check(cluster)[0]) == "One virtual machine on NODE1 will fail."


def test_links_and_nodes_fail_once_and_are_restored_once() -> None:
    cluster = Cluster(small_record())
    assert CutLink(node=NODE, network=MIGRATION).check(cluster) == ()
    assert blockers(RestoreLink(node=NODE, network=MIGRATION).check(cluster))
    cluster.put(msgspec.structs.replace(cluster.links[(NODE, MIGRATION)], up=False))
    assert blockers(CutLink(node=NODE, network=MIGRATION).check(cluster))
    assert RestoreLink(node=NODE, network=MIGRATION).check(cluster) == ()
    assert blockers(PowerOnNode(node=NODE).check(cluster))
    assert blockers(ResumeNode(node=NODE).check(cluster))
    cluster.put(msgspec.structs.replace(cluster.nodes[NODE], state=NodeState.DOWN))
    assert blockers(CrashNode(node=NODE).check(cluster))
    assert PowerOnNode(node=NODE).check(cluster) == ()
    assert blockers(PauseNode(node=NODE).check(cluster))


@pytest.mark.parametrize("speed", [0.0, -5.0, float("nan"), float("inf")])
def test_a_link_has_a_sensible_speed(speed: float) -> None:
    request = SetLinkSpeed(node=NODE, network=MIGRATION, bytes_per_second=speed)
    assert blockers(request.check(Cluster(small_record())))


@pytest.mark.parametrize(
    "curve",
    [LoadCurve(level=-1), LoadCurve(period_seconds=0), LoadCurve(burst_share=2), LoadCurve(level=float("nan"))],
)
def test_a_load_must_make_sense(curve: LoadCurve) -> None:
    assert blockers(SetLoad(vm=VM, load=Load(cpu=curve)).check(Cluster(small_record())))


@pytest.mark.checklist
def test_every_request_is_in_the_catalog_and_round_trips() -> None:
    assert {type(request) for request in ONE_OF_EACH} == set(get_args(AnyRequest)) == set(REQUEST_TYPES.values()), (
        "Add an example of the request to ONE_OF_EACH in tests/harness/request_cases/every_request.py."
    )
    for request in ONE_OF_EACH:
        assert msgspec.msgpack.decode(msgspec.msgpack.encode(request), type=AnyRequest) == request
        assert REQUEST_TYPES[str(type(request).__struct_config__.tag)] is type(request)


@pytest.mark.parametrize("record", [small_record(), small_record((), nodes=0)], ids=["there", "not there"])
def test_every_request_has_a_title_even_for_missing_objects(record: ClusterRecord) -> None:
    cluster = Cluster(record)
    for request in ONE_OF_EACH:
        assert request.title(cluster)
        assert request.statements(cluster)
        for problem in request.check(cluster):
            assert problem.message.endswith(".")
            assert "None" not in str(problem)
        assert request.refusals(cluster) == blockers(request.check(cluster)), "the quick way finds the same"


@pytest.mark.slow(but=["LiveMigrate0"])
@pytest.mark.parametrize("asked", [*ONE_OF_EACH, *WIDE], ids=lambda one: type(one).__name__)
def test_messages_are_short_well_formed_sentences(asked: Request) -> None:
    """The title, the blockers and the result in a cluster of 64 nodes."""
    world, told = new_world(largest(), seed=1), Recorder()
    assert title_problems(asked.title(world.cluster)) == ""
    assert [one.message for one in asked.check(world.cluster) if len(one.message) > 2 * MAX_LETTERS] == []
    apply(world, asked, told)
    advance_to(world, 30 * 10**9, told)
    assert message_problems(told.events, world.cluster) == []
