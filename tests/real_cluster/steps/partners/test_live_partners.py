"""A real step never stops the last partner unnamed, and a series of restarts waits for partners."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.guest_report import GuestHeartbeat
from hvgui.cluster.records.vms import Priority
from hvgui.cluster.results.rating import Rating
from hvgui.gui.shell.following.step_answer import describe_proposal
from hvgui.lab.messages.errors import LabError
from hvgui.real_cluster.steps.readings.boot_watch import GuestTime
from hvgui.requests.nodes.pause_and_drain import DrainNode
from hvgui.requests.vms.lifecycle import PauseVm, ResetVm, SaveVm, ShutDownVm, StartVm, TurnOffVm
from hvgui.requests.vms.restart import RestartVm
from tests.harness.powershell.mock_state import state_of
from tests.harness.real_cluster.carried_cluster import CarriedCluster
from tests.harness.real_cluster.powered_cluster import PoweredCluster
from tests.harness.real_cluster.scripted_cluster import small_record
from tests.harness.real_cluster.stepped_source import SteppedSource

A = 0
B = 3
OTHER = 6
UNRELATED = 7
"""A and B are partners, on HV01 and HV02. A drain saves A."""
_CHANGES = {
    A: {"name": "A", "anti_affinity": ("pair",), "priority": Priority.LOW},
    B: {"name": "B", "anti_affinity": ("pair",)},
}
RECORD = replace(small_record(), vms=tuple(replace(vm, **_CHANGES.get(vm.id, {})) for vm in small_record().vms))
ONE_TURN = [ShutDownVm, StartVm]


def follow(tmp_path, simulated):
    cluster = CarriedCluster(tmp_path / "steps.hvrec", SteppedSource(simulated))
    cluster.gate.allow(cluster.session.name, may_lose=True)
    return cluster


@pytest.fixture
def carried(tmp_path):
    cluster = follow(tmp_path, PoweredCluster(RECORD))
    yield cluster
    cluster.session.close()


def id_of(vm):
    return RECORD.vms[vm].guid.lower()


def outside(carried, request):
    assert carried.simulated.apply(request).accepted
    carried.read()


def restart(carried, *vms, seconds=0.0):
    """Ask for restarts, and return the future of their proposal."""
    answer = carried.gate.prepare(tuple(map(RestartVm, vms)), guest_time=GuestTime(seconds))
    carried.session.work()
    carried.read(seconds=1)
    return answer


def list_sent(carried):
    return [(type(request), request.vm) for request in carried.applied]


def turns_of(*vms):
    return [(kind, vm) for vm in vms for kind in ONE_TURN]


# The confirmation


@pytest.mark.slow
@pytest.mark.parametrize(
    "stop",
    [*(kind(A) for kind in (ShutDownVm, SaveVm, PauseVm, TurnOffVm, ResetVm, RestartVm)), DrainNode(0)],
    ids=lambda stop: type(stop).__name__,
)
def test_headline_names_the_last_partner_once(carried, stop):
    assert "the last" not in describe_proposal(carried.prepare(stop), carried.cluster).sentence
    outside(carried, TurnOffVm(B))
    proposal = carried.prepare(stop)
    brief = describe_proposal(proposal, carried.cluster)
    assert (brief.headline_and_quiet_line[0], brief.rating) == ("A is the last partner that is up.", Rating.WARNING)
    assert brief.text.count("B is off") == 1
    carried.send(proposal)
    assert len(carried.applied) == 1


@pytest.mark.slow
@pytest.mark.parametrize(
    ("trouble", "words"),
    [
        ("boot", "B is running without a heartbeat"),
        ("silence", "B is on a node that doesn't answer"),
        ("step", "B is expected to stop"),
    ],
)
def test_partner_that_only_seems_to_run_does_not_count(carried, monkeypatch, trouble, words):
    if trouble == "boot":
        outside(carried, ResetVm(B))
    elif trouble == "silence":
        carried.simulated.silence("HV02")
    else:
        monkeypatch.setattr(carried.gate._sender, "send", lambda *_: None)
        carried.send(carried.prepare(ShutDownVm(B)))
    assert words in describe_proposal(carried.prepare(SaveVm(A)), carried.cluster).sentence


@pytest.mark.slow
def test_partners_that_are_shut_down_together_are_named_and_both_stop(carried):
    proposal = carried.prepare((ShutDownVm(A), ShutDownVm(B)))
    assert describe_proposal(proposal, carried.cluster).text.count("the last partner") == 1
    carried.send(proposal)
    carried.finish()
    assert list_sent(carried) == [(ShutDownVm, A), (ShutDownVm, B)]


@pytest.mark.parametrize("mishap", [TurnOffVm(B), ResetVm(B)])
def test_stop_is_not_sent_if_the_vm_has_become_the_last_since_its_confirmation_opened(carried, mishap):
    proposal = carried.prepare(ShutDownVm(A))
    outside(carried, mishap)
    with pytest.raises(LabError, match="A is the last partner"):
        carried.send(proposal)
    assert carried.applied == []


@pytest.mark.slow
def test_later_shutdown_is_not_sent_if_its_vm_has_become_the_last(carried):
    carried.send(carried.prepare((ShutDownVm(OTHER), ShutDownVm(A))))
    outside(carried, ResetVm(B))
    assert "A is the last partner" in carried.finish(seconds=10).why_failed
    assert list_sent(carried) == [(ShutDownVm, OTHER)]


# The series


@pytest.mark.slow
def test_partners_restart_in_turn_without_a_warning(carried):
    proposal = restart(carried, A, B).result(0)
    assert proposal.last_partners == ()
    carried.send(proposal)
    assert not carried.finish().has_open_failure
    assert list_sent(carried) == turns_of(A, B)


@pytest.mark.slow
def test_series_waits_for_a_partner_that_is_not_selected_whoever_has_restarted_it(carried):
    carried.send(restart(carried, OTHER, A).result(0))
    carried.simulated.heartbeats[id_of(B)] = GuestHeartbeat.NO_CONTACT
    outside(carried, ResetVm(B))
    carried.read(10, seconds=30)
    assert list_sent(carried) == turns_of(OTHER) and "until B is up" in carried.gate.sequences[0].awaited
    carried.simulated.heartbeats.clear()
    carried.finish()
    assert list_sent(carried) == turns_of(OTHER, A)


@pytest.mark.slow
def test_other_vm_that_hvgui_stops_never_ends_a_series(carried):
    carried.send(restart(carried, A, B).result(0))
    carried.send(carried.prepare(ShutDownVm(UNRELATED)))
    carried.finish()
    assert [sent for sent in list_sent(carried) if sent[1] != UNRELATED] == turns_of(A, B)


@pytest.mark.slow
@pytest.mark.parametrize(("hours", "is_named"), [(23, True), (25, False)])
def test_heartbeat_is_expected_until_the_vm_has_run_for_a_day(carried, hours, is_named):
    carried.simulated.heartbeats[id_of(B)] = GuestHeartbeat.NO_CONTACT
    carried.read()
    outside(carried, ResetVm(B))
    carried.simulated.set_clock(carried.simulated.now_ms + hours * 3_600_000)
    carried.read(2)
    assert bool(carried.prepare(SaveVm(A)).last_partners) is is_named


@pytest.mark.slow
def test_heartbeat_that_an_earlier_run_has_polled_is_expected(carried, tmp_path):
    carried.read()
    carried.session.close()
    carried.simulated.heartbeats[id_of(B)] = GuestHeartbeat.NO_CONTACT
    carried.simulated.apply(ResetVm(B))
    carried.simulated.advance(120)
    reopened = follow(tmp_path, carried.simulated)
    try:
        assert reopened.prepare(SaveVm(A)).last_partners
    finally:
        reopened.session.close()


# The time that a guest needs


@pytest.mark.slow
def test_next_vm_stops_when_the_guest_has_had_its_time(carried):
    proposal = restart(carried, A, B, seconds=1_200).result(0)
    # Each VM takes 20 s to shut down, and then the 20 minutes.
    assert describe_proposal(proposal, carried.cluster).figures[0].value == "40 min 40 s"
    carried.send(proposal)
    assert not carried.finish().has_open_failure
    _, start, next_stop, _ = carried.gate.steps
    assert 1_200_000 <= next_stop.sent.time_ms - start.sent.time_ms <= 1_290_000


@pytest.mark.slow
@pytest.mark.parametrize(("silent_minutes", "vms"), [(23, (A, B)), (26, (A,))])
def test_time_of_a_guest_extends_the_15_minutes(carried, silent_minutes, vms):
    carried.send(restart(carried, A, B, seconds=600).result(0))
    carried.simulated.heartbeats[id_of(A)] = GuestHeartbeat.NO_CONTACT
    carried.read(silent_minutes, seconds=60)
    carried.simulated.heartbeats.clear()
    last = carried.finish()
    assert list_sent(carried) == turns_of(*vms)
    assert ("within 25 minutes" in last.why_failed) is (vms == (A,))


# The scripts


@pytest.mark.slow
def test_script_checks_the_partner_unless_its_confirmation_has_warned(carried):
    assert "Assert-PartnerUp 'A' 45 @(@{ Name = 'B'" in carried.prepare(ShutDownVm(A)).script
    carried.simulated.heartbeats[id_of(B)] = GuestHeartbeat.LOST
    carried.read()
    warned = carried.prepare(ShutDownVm(A))
    assert warned.last_partners
    assert "Assert-PartnerUp 'A'" not in warned.script + warned.pasted + warned.all_pasted


@pytest.mark.slow
def test_copy_of_a_series_waits_as_long_as_the_user_has_entered(carried):
    carried.read(seconds=700)
    copy = restart(carried, A, B, seconds=600).result(0).all_pasted
    between = copy[copy.index("----- Start A") : copy.index("----- Start B")]
    assert between.index("Assert-Booted $vm 600") < between.index("Assert-PartnerUp 'B' 600") < between.index("Stop-VM")
    assert "Wait-For -Minutes 25" in between


@pytest.mark.slow
def test_confirmation_does_not_wait_for_an_unrelated_vm_that_was_started(carried):
    outside(carried, TurnOffVm(UNRELATED))
    carried.read(seconds=700)
    carried.send(carried.prepare(StartVm(UNRELATED)))
    carried.settle()
    assert restart(carried, OTHER, seconds=600).done()


@pytest.mark.slow
def test_copy_of_a_series_restarts_partners_in_turn_on_the_mocks(carried, real):
    copy = restart(carried, A, B).result(0).all_pasted
    real.begin(state_of(carried.cluster), copy, carried.cluster.profile.name)
    (pasted,) = real.paste(copy)
    assert (pasted.errors, pasted.commands) == ([], ["Stop-VM", "Start-VM"] * 2)
    vms = real.state()["vms"]
    assert vms[B]["started"] - vms[A]["started"] >= 45


@pytest.mark.slow
def test_step_refuses_if_the_partner_has_stopped_since_the_last_poll(carried, real):
    script = carried.prepare(ShutDownVm(A)).script
    state = state_of(carried.cluster)
    state["vms"][B]["State"] = "Off"
    real.begin(state, script, carried.cluster.profile.name)
    run = real.run(SendBy=2**62)
    assert run.commands == []
    assert "hvgui-step refused No partner of A is up. B is Off. Bring one up first." in run.said
