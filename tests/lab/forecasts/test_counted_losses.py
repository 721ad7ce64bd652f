"""How the losses of clients add up from the tasks and the harm of a forecast."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.gaps import FactGaps
from hvgui.cluster.records.tasks import MigrationResult, TaskKind
from hvgui.cluster.records.vm_settings import Clients, VideoStream
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.results.harm import Harm, HarmKind, VmHarm
from hvgui.engine.new_world import new_world
from hvgui.lab.forecasts.client_losses import count_client_losses
from hvgui.lab.messages.frames import Aftermath, Forecast
from hvgui.requests.network.cluster_networks import SetLinkSpeed
from hvgui.requests.vms.lifecycle import TurnOffVm
from hvgui.requests.vms.settings import SetNotes
from tests.harness.clusters.changed_clusters import change, cluster_of, task_of, vm_on
from tests.harness.clusters.small_cluster import CLIENTS

OWN, OTHER, OFF = 0, 1, 2
NOTES = SetNotes(OWN, "Ours")


def _cluster(**changes):
    video = VideoStream(buffer_seconds=2.0)
    own, other = (vm_on(vm, vm, clients=Clients(count, video=video)) for vm, count in ((OWN, 7), (OTHER, 20)))
    return cluster_of(own, other, vm_on(0, OFF, clients=Clients(300, video=video), state=VmState.OFF), **changes)


def _losses(request=NOTES, cluster=None, **facts):
    world = new_world((cluster or _cluster()).record())
    return count_client_losses(world, request, replace(Forecast("succeeded", "", harm=Harm()), **facts))


def _moved(vm, connections, stall_seconds=0.0):
    result = MigrationResult(9.0, 1, 5.0, 0, True, int(stall_seconds > 0), stall_seconds, connections)
    return task_of(vm, TaskKind.LIVE_MIGRATION, 0, 1, result=result)


def _harm(kind, seconds, vm=OTHER):
    return Harm((VmHarm(vm, "VM", kind, 0, seconds),))


def test_refused_request_costs_nothing():
    assert _losses(TurnOffVm(OWN), result="refused", harm=Harm(is_complete=False)) == (0, 0, 0.0)


@pytest.mark.parametrize("harm", [Harm(is_complete=False), Harm(stops_cluster=True)])
def test_nothing_is_counted_unless_all_vms_were_watched(harm):
    assert _losses(harm=harm) == (None, None, None)


def test_connections_of_all_moves_add_up_and_the_longest_stall_counts():
    tasks = (_moved(OTHER, 20, 4.0), _moved(OTHER, 20, 1.0), _moved(OWN, 7, 2.0))
    assert _losses(tasks=tasks) == (47, 2, 4.0)


def test_own_migration_counts_with_its_worst_run():
    worst = {"connections_lost": 7, "streams_stalled": 1, "stall_seconds": 3.0}
    assert _losses(tasks=(_moved(OWN, 0),), **worst) == (7, 1, 3.0)
    assert _losses(tasks=(_moved(OTHER, 0),), **worst) == (0, 0, 0.0)


@pytest.mark.parametrize("kind", [HarmKind.PAUSE, HarmKind.NO_NETWORK])
@pytest.mark.parametrize(
    ("seconds", "losses"), [(2.0, (0, 0, 0.0)), (2.5, (0, 1, None)), (600.0, (20, 1, None)), (None, (20, 1, None))]
)
def test_interruption_costs_what_it_outlasts(kind, seconds, losses):
    assert _losses(harm=_harm(kind, seconds)) == losses


def test_stop_costs_everything_however_short_but_only_of_a_running_vm():
    assert _losses(harm=_harm(HarmKind.STOP, 1.0)) == (20, 1, None)
    assert _losses(harm=_harm(HarmKind.STOP, 1.0, OFF)) == (0, 0, 0.0)
    assert _losses(aftermath=Aftermath(offline=(OTHER,)), harm=_harm(HarmKind.PAUSE, 1.0)) == (20, 1, None)


def test_vm_that_moves_and_is_interrupted_counts_once_with_its_larger_loss():
    assert _losses(tasks=(_moved(OTHER, 20),), harm=_harm(HarmKind.STOP, 1.0)).connections_lost == 20
    assert _losses(tasks=(_moved(OTHER, 20),), harm=_harm(HarmKind.PAUSE, 1.0)).connections_lost == 20


def test_made_up_connections_only_lack_a_number_if_some_are_lost():
    imported = _cluster(gaps=FactGaps(is_recorded=True))
    assert _losses(cluster=imported, tasks=(_moved(OTHER, 0),)).connections_lost == 0
    assert _losses(cluster=imported, tasks=(_moved(OTHER, 20),)).connections_lost is None


def test_video_that_lacked_room_before_is_not_the_jobs_loss():
    cluster = _cluster()
    for link in list(cluster.links.values()):
        change(cluster, link, bytes_per_second=1000.0)
    assert _losses(cluster=cluster) == (0, 0, 0.0)


def test_slow_link_stalls_no_video_of_a_vm_that_is_off():
    assert _losses(SetLinkSpeed(0, CLIENTS, 1000.0)) == (0, 1, None)
