"""Following one host without a cluster: how it's recognized, and what is never taken for one or shown as empty."""

import contextlib

import pytest

from hvgui.cluster.values.units import GIB
from hvgui.exchange.inventory.collector import ReadingObstacle, obstacle_error
from hvgui.exchange.recording.live_readings import FullReading
from hvgui.exchange.recording.recording import Recording
from hvgui.exchange.recording.source import TroubleKind
from hvgui.real_cluster.checking.real_check import check_connection
from hvgui.real_cluster.following.past import import_full_reading
from hvgui.real_cluster.following.session import FollowedSession
from hvgui.real_cluster.powershell.protocol import Part
from tests.harness.inventories.collector_runs import needs_powershell
from tests.harness.inventories.one_host import desktop, server
from tests.harness.powershell.changing_host import ChangingHost
from tests.harness.real_cluster.scripted_host import HYPER_V, WORKSTATION, scripted_host

_NO_RIGHTS = {"Msvm_SummaryInformation": [], "Msvm_VirtualSystemManagementService": []}


def _with_cluster_service(mode):
    return {"Win32_Service": [WORKSTATION, HYPER_V, {"Name": "ClusSvc", "Started": False, "StartMode": mode}]}


def _started(host):
    host.source.start(lambda _: None)
    host.pass_seconds(30)
    return host


def _without_collector(host):
    def collect(*_):
        raise obstacle_error("DESK1", ReadingObstacle.NOT_FOUND)

    host.collect = collect
    return host


def test_first_poll_is_a_host_before_the_collector_has_read_it():
    host = scripted_host()
    host.source._configuration.begin_what_is_due = lambda _: None
    reading = host.start()
    (outline,) = (message for message in host.messages if isinstance(message, FullReading))
    record = import_full_reading(outline).record
    assert (record.is_standalone, record.name, len(reading.vms), reading.unanswered) == (True, "DESK1", 3, ())
    assert {question.computer for _, question in host.asked} == {"desk1"}
    assert all(question.standalone for _, question in host.asked[1:])


def test_polls_have_the_drives_and_the_recording_has_the_host(tmp_path):
    host = scripted_host()
    with contextlib.closing(FollowedSession(host.source, tmp_path / "host.hvrec")) as session:
        for _ in range(4):
            session.work()
            host.read()
        session.work()
        drives = {drive.name: drive.free_bytes for drive in session.follower.last.record.node_drives}
    assert drives["D:"] == 7 * GIB < drives["C:"]
    with contextlib.closing(Recording.open(tmp_path / "host.hvrec")) as recording:
        assert import_full_reading(recording.full_reading_at(recording.last_ms)).record.is_standalone
        assert [volume.name for volume in recording.reading_at(recording.last_ms).volumes] == ["D:"]


@pytest.mark.parametrize(
    ("tables", "kind"),
    [
        (_NO_RIGHTS, TroubleKind.DENIED),
        ({"Msvm_SummaryInformation": {"id": "HRESULT 0x80041003"}}, TroubleKind.DENIED),
        ({"Msvm_SummaryInformation": {"id": "HRESULT 0x80041001"}}, TroubleKind.OTHER),
        ({"Win32_Service": [WORKSTATION]}, TroubleKind.NO_TOOLS),
        ({"Win32_Service": [WORKSTATION, HYPER_V | {"Started": False}]}, TroubleKind.OTHER),
        ({"Win32_Service": []}, TroubleKind.NOT_FOUND),
        (_with_cluster_service("Auto"), TroubleKind.NOT_FOUND),
    ],
)
def test_nothing_is_shown_of_a_node_or_of_a_host_without_its_vms(tables, kind):
    host = _started(scripted_host(**tables))
    (trouble,) = host.troubles
    assert (trouble.kind, trouble.is_final, host.readings) == (kind, True, [])
    assert ("Hyper-V Administrators" in trouble.sentence) is (kind is TroubleKind.DENIED)


def test_host_without_vms_is_shown():
    assert scripted_host(Msvm_SummaryInformation=[]).start().vms == ()


def test_disabled_cluster_service_needs_the_collectors_word():
    assert _started(scripted_host(**_with_cluster_service("Disabled"))).readings
    assert not _started(_without_collector(scripted_host(**_with_cluster_service("Disabled")))).readings


@pytest.mark.parametrize("number", ["0x80070005", "0x8007052E", "0x803380E4", "0x80338012"])
def test_no_question_follows_a_sign_in_that_has_failed(number):
    host = _started(scripted_host(MSCluster_Node={"id": f"HRESULT {number}"}))
    assert ([question.part for _, question in host.asked], host.collected) == ([Part.CLUSTER], [])


@pytest.mark.parametrize("tables", [_NO_RIGHTS, _with_cluster_service("Auto")])
def test_vms_stay_and_nothing_counts_as_read_after_a_change(tmp_path, tables):
    host = scripted_host()
    with contextlib.closing(FollowedSession(host.source, tmp_path / "host.hvrec")) as session:
        for number in range(6):
            session.work()
            host.read()
            if number == 2:
                host.tables |= tables
        session.work()
        last = session.follower.last
    assert len(last.record.vms) == 3
    assert not last.reading.cluster_answers or last.reading.nodes[0].silence


@pytest.mark.slow
@needs_powershell
@pytest.mark.parametrize(("name", "inventory"), [("localhost", desktop), ("mill-hv1.millbrook.example", server)])
def test_real_scripts_check_this_computer_without_winrm(tmp_path, monkeypatch, name, inventory):
    host = ChangingHost(tmp_path, inventory())
    host.replace_powershell(monkeypatch)
    report = check_connection(name, lambda *_: None)
    queried = [check for check in report.checks if check.query]
    assert [check for check in queried if not check.is_ok] == []
    assert {"Win32_Volume", "Msvm_SummaryInformation", "event logs"} <= {check.query for check in queried}
    assert host.calls("WinRM") == []
