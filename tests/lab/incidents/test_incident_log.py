"""Outages are read from a lab's events, even if there are more events than the window initially loads."""

from pathlib import Path

import pytest

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.events import Event, Level
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.values.ids import NodeId, SanId, VmId
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.exchange.building.samples import sample
from hvgui.lab.file.reading import OPENING_EVENTS
from hvgui.lab.incidents.incident_log import IncidentLog
from hvgui.lab.incidents.tracked_incidents import Outage
from hvgui.lab.messages.frames import Opening
from hvgui.lab.running.session import Session
from hvgui.requests.storage.sans import FailSan
from tests.harness.clusters.small_cluster import small_record


def _outage(*told: tuple[int, str, int | None, int | None]) -> Outage:
    """Return the last outage of events, each given as second, code, VM and node."""
    events = (
        Event(
            serial,
            second * NANOSECONDS,
            Level.ERROR,
            code,
            "",
            None if vm is None else VmId(vm),
            None if node is None else NodeId(node),
        )
        for serial, (second, code, vm, node) in enumerate(told, 1)
    )
    outage = IncidentLog.at(Cluster(small_record((), 3)), 0, events, ()).outage
    assert outage is not None
    return outage


def test_failures_are_one_outage_only_while_a_vm_waits() -> None:
    first = ((0, "node-down", None, 0), (0, "vm-lost", 7, 0))
    second = (900, "node-down", None, 1)
    assert _outage(*first, second).nodes == {0, 1}
    later = _outage(*first, (60, "failover-succeeded", 7, 2), second)
    assert (later.nodes, later.restarted) == ({1}, {})


def test_abandoned_vm_counts_as_restarted_once_it_starts() -> None:
    told = ((0, "node-down", None, 0), (0, "vm-lost", 7, 0), (10, "group-failed", 7, 0))
    assert (_outage(*told).left_off, _outage(*told).waiting) == ({7}, {})
    later = _outage(*told, (500, "start-succeeded", 7, 1))
    assert (later.left_off, later.restarted, later.recovered_ns) == (set(), {7: 1}, 500 * NANOSECONDS)


def test_skipping_ahead_keeps_the_playback_speed(tmp_path: Path) -> None:
    session = Session.new(small_record(), path=tmp_path / "small.hvlab")
    try:
        session.play()
        session.skip_to(600 * NANOSECONDS)
        now_ns = 0
        while now_ns <= 600 * NANOSECONDS:
            assert session.work()
            now_ns = max((frame.time_ns for frame in session.drain()), default=now_ns)
        assert now_ns < 660 * NANOSECONDS
    finally:
        session.close()


def _work(session: Session) -> None:
    while session.work():
        pass


def _check_whole(opening: Opening) -> None:
    cluster = Cluster(opening.record)
    assert len(opening.events) == OPENING_EVENTS
    assert all(event.code != "san-failed" for event in opening.events)
    outage = IncidentLog.at(cluster, opening.time_ns, (*opening.earlier, *opening.events), ()).outage
    assert outage is not None
    assert [event.code for event in outage.causes] == ["san-failed"]
    assert set(outage.waiting) == {vm.id for vm in cluster.vms.values() if vm.state is VmState.CRITICAL}
    assert set(outage.waiting.values()) == {0}


@pytest.mark.slow
def test_large_outage_keeps_its_cause_in_the_past_and_after_reopening(tmp_path: Path) -> None:
    session = Session.new(sample("r2-maximum"), path=tmp_path / "large.hvlab")
    try:
        session.submit(FailSan(SanId(0)))
        session.skip_to(62 * NANOSECONDS)
        _work(session)
        last = session.drain()[-1]
        assert (last.time_ns, last.pace.playing) == (62 * NANOSECONDS, False)
        session.start()
        session.look_at(61 * NANOSECONDS).result(timeout=60)
        _check_whole(next(frame.opening for frame in session.drain() if frame.opening is not None))
    finally:
        session.close()
    session = Session.open(session.path)
    try:
        _check_whole(session.opening())
    finally:
        session.close()


def test_vm_that_an_old_maintenance_lost_with_its_node_belongs_to_that() -> None:
    codes = ("maintenance-began", "drain-began", "service-stopped")
    events = [Event(serial, 0, Level.INFORMATION, code, "", node=NodeId(0)) for serial, code in enumerate(codes, 1)]
    events.append(Event(4, 0, Level.ERROR, "vm-lost", "", VmId(7), NodeId(0)))
    log = IncidentLog.at(Cluster(small_record((), 3)), 0, events, ())
    assert (log.outage, list(log.maintenance.vms)) == (None, [7])
