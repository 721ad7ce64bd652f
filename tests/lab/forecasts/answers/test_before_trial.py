"""What the records and the checks tell before any trial, and when a command asks first."""

import pytest

from hvgui.cluster.records.gaps import FactGaps
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.vm_settings import Clients, VideoStream
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.results.harm_answer import DATA_LOSS, WRITES_TO_PARENT
from hvgui.cluster.results.rating import NEUTRAL, Rating
from hvgui.cluster.rules.misconfigurations import Misconfiguration
from hvgui.lab.forecasts.answers.asking_first import needs_question
from hvgui.lab.forecasts.answers.before_trial import foreseen_harm
from hvgui.lab.forecasts.answers.foreseen_losses import foreseen_losses, lost_connection_notes, stops_nodes
from hvgui.lab.forecasts.answers.interruptions import interruption_text, list_interruptions
from hvgui.lab.forecasts.answers.left_out import left_out_warnings
from hvgui.requests.core.problems import NOT_READ, UNSAVED_WORK, Problem, warning
from hvgui.requests.nodes.failures import MisconfigureNode
from hvgui.requests.nodes.membership import EvictNode, StopClusterService
from hvgui.requests.nodes.shutdown import ShutDownNode
from hvgui.requests.vms.lifecycle import ResetVm, ShutDownVm, StartVm, TurnOffVm
from hvgui.requests.vms.settings import SetNotes
from hvgui.requests.vms.snapshots import ApplySnapshot, RevertVm
from tests.harness.clusters.changed_clusters import change_nodes, cluster_of, vm_on

IMPORTED = FactGaps(is_recorded=True)


def _firewall(node):
    return MisconfigureNode(node, Misconfiguration.FIREWALL)


def _warning(code):
    return warning(code, "A check warns.", subject="VM00")


def _serving(number, connections, **changes):
    return vm_on(0, number, clients=Clients(connections), **changes)


@pytest.mark.parametrize(
    ("code", "asks"), [(WRITES_TO_PARENT, True), ("vms-stop", True), (NOT_READ, True), ("slow", False)]
)
def test_command_asks_first_for_damage_lost_disks_and_unknowns(code, asks):
    assert needs_question(cluster_of(vm_on(0)), [StartVm(0)], [_warning("mild"), _warning(code)]) is asks


def test_command_asks_first_if_it_cuts_off_a_node():
    assert needs_question(cluster_of(), [_firewall(1)], [])


def test_partners_that_stop_together_are_foreseen_and_need_a_question():
    cluster = cluster_of(*(vm_on(number, number, anti_affinity=("sql",)) for number in range(2)))
    both = [ShutDownVm(0), ShutDownVm(1)]
    assert (needs_question(cluster, both, []), needs_question(cluster, both[:1], [])) == (True, False)
    assert foreseen_harm(cluster, both, []).stops_last_partner


@pytest.mark.parametrize(
    ("codes", "rating"),
    [
        ((), Rating.GOOD),
        ((NOT_READ,), Rating.UNKNOWN),
        ((UNSAVED_WORK,), Rating.WARNING),
        (("slow", DATA_LOSS), Rating.BAD),
    ],
)
def test_warnings_have_their_color_before_the_trial(codes, rating):
    assert foreseen_harm(cluster_of(vm_on(0)), [TurnOffVm(0)], [_warning(code) for code in codes]).rating is rating


def test_lost_quorum_is_red_and_needs_all_requests_together():
    cluster = cluster_of()
    harm = foreseen_harm(cluster, [_firewall(1), SetNotes(0, ""), _firewall(2)], [])
    assert (harm.rating, harm.stops_cluster, harm.caveats[0].rating) == (Rating.BAD, True, Rating.BAD)
    assert harm.caveats[0].text.startswith("The cluster will stop because it loses quorum")
    assert cluster.record() == cluster_of().record()


@pytest.mark.parametrize("leave", [StopClusterService, ShutDownNode, EvictNode])
def test_last_spare_vote_is_only_a_note(leave):
    harm = foreseen_harm(cluster_of(nodes=2), [leave(1)], [])
    assert (harm.rating, [caveat.rating for caveat in harm.caveats]) == (Rating.GOOD, [NEUTRAL])
    assert not stops_nodes(cluster_of(), [leave(2)])
    # Of three nodes, two remain, and dynamic quorum gives the witness its vote.
    assert foreseen_losses(cluster_of(), [leave(2)]) == []


def test_vote_that_was_not_spare_before_needs_no_note():
    assert foreseen_losses(change_nodes(cluster_of(nodes=2), 1, state=NodeState.DOWN), [EvictNode(1)]) == []


def test_cluster_that_is_down_loses_nothing():
    assert foreseen_losses(change_nodes(cluster_of(), 0, 1, 2, state=NodeState.DOWN), [_firewall(1)]) == []


@pytest.mark.parametrize(
    ("release", "node", "end"),
    [
        ("2022", 2, "The Cluster service will stop there."),
        ("2012 R2", 1, "The Cluster service will stop there, together with 2 VMs."),
        ("2022", 1, "2 VMs will be paused until then, because isolated nodes can't access Cluster Shared Volumes."),
    ],
)
def test_node_that_is_cut_off_stops_or_pauses_its_own_vms(release, node, end):
    cluster = cluster_of(vm_on(0, 0), vm_on(1, 1), vm_on(1, 2), release=release)
    loss = foreseen_losses(cluster, [_firewall(node)])[0]
    assert loss.text.startswith(f"NODE{node + 1} will lose communication")
    assert loss.text.endswith(end)


def test_cut_power_costs_the_connections_of_all_running_vms():
    vms = (_serving(0, 3), _serving(1, 4), _serving(2, 50, state=VmState.OFF), _serving(3, 600))
    requests = [TurnOffVm(0), ResetVm(1), TurnOffVm(2), ShutDownVm(3)]
    assert [note.text for note in lost_connection_notes(cluster_of(*vms), requests)] == [
        "7 client connections will be lost."
    ]
    assert lost_connection_notes(cluster_of(*vms), requests[2:]) == []
    (uncounted,) = lost_connection_notes(cluster_of(*vms, gaps=IMPORTED), requests)
    assert uncounted.text == "Their clients will be disconnected."


@pytest.mark.parametrize(
    ("clients", "state", "text"),
    [
        (Clients(), VmState.RUNNING, ""),
        (Clients(1), VmState.RUNNING, "1 client connection will be lost."),
        (Clients(2), VmState.PAUSED, "2 client connections will be lost."),
        (Clients(video=VideoStream()), VmState.RUNNING, "Its video stream will stop."),
        (
            Clients(2, video=VideoStream()),
            VmState.RUNNING,
            "2 client connections will be lost, and its video stream will stop.",
        ),
        (Clients(2), VmState.OFF, ""),
    ],
)
def test_return_to_a_checkpoint_interrupts_the_clients_that_a_vm_has(clients, state, text):
    cluster = cluster_of(vm_on(0, clients=clients, state=state))
    for request in (RevertVm(0), ApplySnapshot(0, 0)):
        found = [(remark.rating, remark.text) for remark in list_interruptions(cluster, [SetNotes(0, ""), request])]
        assert found == ([(Rating.WARNING, text)] if text else [])


def test_made_up_connections_are_not_counted():
    cluster = cluster_of(_serving(0, 5), _serving(1, 0), gaps=IMPORTED)
    assert [interruption_text(cluster, vm) for vm in cluster.vms.values()] == ["Its clients will be disconnected.", ""]


@pytest.mark.parametrize(
    ("requests", "names"),
    [
        ([EvictNode(2), ShutDownVm(0), ShutDownVm(1), SetNotes(1, ""), StartVm(0), StartVm(1)], ["VM01"]),
        ([SetNotes(0, ""), ShutDownVm(0), StartVm(0)], []),
        ([ShutDownVm(0), SetNotes(0, ""), SetNotes(0, "")], []),
        ([ShutDownVm(0), SetNotes(1, ""), StartVm(1)], []),
    ],
)
def test_restart_only_interrupts_a_vm_that_is_changed_while_it_is_off(requests, names):
    found = list_interruptions(cluster_of(vm_on(0, 0), vm_on(0, 1)), requests)
    assert [remark.subject for remark in found] == names


def test_each_cause_of_leaving_out_has_one_warning_with_its_first_reason():
    cluster = cluster_of(*(vm_on(0, number) for number in range(3)))
    refused = [
        (StartVm(0), Problem("full", "First.")),
        (1, Problem("busy", "Busy.")),
        (StartVm(2), Problem("full", "Next.")),
    ]
    assert [(one.rating, one.text, *one.key) for one in left_out_warnings(cluster, refused)] == [
        (Rating.WARNING, "VM00 and VM02 are left out. First.", "full", "VM00"),
        (Rating.WARNING, "VM01 is left out. Busy.", "busy", "VM01"),
    ]
    assert left_out_warnings(cluster, refused, is_over=True)[1].text == "VM01 was left out. Busy."


def test_evicted_node_leaves_the_others_their_votes():
    assert foreseen_losses(cluster_of(nodes=5), [EvictNode(0), EvictNode(1), EvictNode(2)]) == []
