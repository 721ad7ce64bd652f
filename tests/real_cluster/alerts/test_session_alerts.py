"""The alerts of `hvgui follow --notify`: one for each cause and one for its end, also across restarts."""

from collections.abc import Iterator
from pathlib import Path
from unittest.mock import ANY

import pytest
from msgspec.structs import replace

from hvgui import Lab
from hvgui.cluster.records.accepted_risks import AcceptedRisk, AcceptedRisks
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.exchange.delivery.recipients import Recipient
from hvgui.lab.daily.risks import LabRisks
from hvgui.real_cluster.alerts.outbox import AlertOutbox
from hvgui.real_cluster.alerts.session_alerts import Alerts
from hvgui.real_cluster.following.session import FollowedSession
from hvgui.real_cluster.practice.practice import SimulatedCluster
from hvgui.requests.failover.failover_policy import SetOwners
from hvgui.requests.nodes.failures import CrashNode, PowerOnNode
from hvgui.requests.nodes.pause_and_drain import DrainNode, ResumeNode
from hvgui.requests.nodes.shutdown import ShutDownNode
from hvgui.requests.vms.lifecycle import SaveVm
from tests.harness.real_cluster.mornings import LoggedSource, few_vms
from tests.harness.real_cluster.own_servers import HOST, WebServer

pytestmark = pytest.mark.slow


class Following:
    """A session with alerts, which the test steps and restarts."""

    def __init__(self, folder: Path, web: WebServer) -> None:
        self.web = web
        self.troubles: list[str] = []
        self.recording: Path | None = folder / "office.hvrec"
        self.risks: LabRisks | None = None
        self.session: FollowedSession | None = None
        self._alerted = folder / "alerted"

    def begin(self, record: ClusterRecord) -> None:
        self.simulated = SimulatedCluster(record)
        self.restart()

    def restart(self) -> None:
        if self.session is not None:
            self.session.close()
        self.source = LoggedSource(self.simulated)
        self.session = FollowedSession(self.source, self.recording, listener=lambda _: None)
        self.session.board.on_trouble = self.troubles.append
        self.outbox = AlertOutbox(self._alerted, [Recipient(self.web.address, 1)], self.troubles.append)
        Alerts(self.session, self.outbox, self.risks)
        self.session.work()

    def told_in(self, seconds: int, every: int = 15) -> list[str]:
        """Let time pass, and return the subjects that have arrived."""
        before = len(self.web.posts)
        for _ in range(seconds // every):
            self.source.read(every)
            self.session.work()
        self.outbox.deliver()
        return [post["title"].partition(": ")[2] for post in self.web.posts[before:]]

    def fill(self, share: float) -> None:
        cluster = self.simulated.world.cluster
        volume = next(iter(cluster.volumes.values()))
        cluster.put(replace(volume, used_bytes=round(share * volume.size_bytes)))


@pytest.fixture
def following(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Following]:
    monkeypatch.setenv("no_proxy", HOST)
    with WebServer().running() as web:
        made = Following(tmp_path, web)
        yield made
        made.session.close()


def test_node_with_200_vms_has_one_alert_one_outcome_and_one_end(following: Following) -> None:
    record = Lab.new(nodes=3, vms=200, memory="2 TB").world.cluster.record()
    following.begin(replace(record, vms=tuple(replace(vm, owner=0) for vm in record.vms)))
    assert following.told_in(30) == []
    following.simulated.apply(CrashNode(0))
    subject, outcome = following.told_in(600, every=30)
    assert outcome == "All 200 VMs run again"
    assert record.nodes[0].name in subject
    assert "200 VMs" in following.web.posts[0]["message"]
    following.simulated.apply(PowerOnNode(0))
    assert following.told_in(600, every=60) == [f"{record.nodes[0].name} is back"]
    assert following.troubles == []


@pytest.mark.parametrize("is_recorded", [True, False])
def test_restart_repeats_nothing_and_still_tells_the_end(following: Following, is_recorded: bool) -> None:
    following.recording = following.recording if is_recorded else None
    following.begin(few_vms())
    following.told_in(30)
    following.simulated.apply(CrashNode(0))
    assert len(following.told_in(45)) == 1
    for told in (["All 2 VMs run again"], []):
        following.restart()
        assert following.told_in(420, every=30) == told
    following.simulated.apply(PowerOnNode(0))
    assert following.told_in(600) == ["HV01 is back"]
    following.restart()
    assert following.told_in(180) == []
    following.simulated.apply(CrashNode(0))
    assert len(following.told_in(120)) == 1, "The next failure of that node is news."
    assert following.troubles == []


def test_vm_that_stays_down_is_told_once_with_the_reason_and_so_is_its_restart(following: Following) -> None:
    record = few_vms()
    bound = replace(record.vms[0], possible_owners=(record.vms[0].owner,))
    following.begin(replace(record, vms=(bound, *record.vms[1:])))
    following.told_in(30)
    following.simulated.apply(CrashNode(bound.owner))
    assert len(following.told_in(540, every=60)) == 1
    assert following.told_in(120, every=60) == [f"{bound.name} is still down"]
    assert "possible owner" in following.web.posts[-1]["message"]
    following.restart()
    assert following.told_in(180, every=60) == []
    following.simulated.apply(SetOwners(bound.id, (), None))
    assert following.told_in(300, every=60) == ["All 2 VMs run again"]


def test_second_node_gets_its_own_subject_and_outcome_with_the_vms_saved_for_it(following: Following) -> None:
    record = few_vms()
    first, second = (replace(vm, possible_owners=(vm.owner,)) for vm in record.vms[:2])
    following.begin(replace(record, vms=(first, second, *record.vms[2:])))
    following.told_in(30)
    following.simulated.apply(CrashNode(first.owner))
    assert following.told_in(660, every=60)[1:] == [f"{first.name} is still down"]
    following.simulated.apply(CrashNode(second.owner))
    assert following.told_in(120, every=30) == ["HV02 dropped out of the cluster too"]
    bystander = next(vm for vm in following.simulated.world.cluster.vms.values() if vm.owner == 3)
    following.simulated.apply(SaveVm(bystander.id))
    assert following.told_in(600, every=60) == [f"{first.name}, {second.name} and {bystander.name} are still down"]
    assert "saved during the failover" in following.web.posts[-1]["message"]
    following.restart()
    assert following.told_in(120, every=60) == []


def test_connection_is_lost_after_two_minutes(following: Following) -> None:
    following.begin(few_vms())
    for seconds, told in ((90, []), (600, ["The connection is lost"])):
        following.simulated.is_connected = False
        assert following.told_in(seconds) == told
        following.simulated.reconnect()
        assert following.told_in(300) == ["The connection is back"] * len(told)


def test_return_after_a_failed_start_is_told(following: Following) -> None:
    following.begin(few_vms())
    following.outbox.post([], following.outbox.alerted().after_failed_start())
    following.restart()
    assert following.told_in(15) == ["The connection is back"]


def test_critical_finding_is_told_once_and_so_is_its_end(following: Following) -> None:
    following.begin(few_vms())
    following.told_in(30)
    following.fill(0.99)
    following.restart()
    assert following.told_in(240) == ["Volume1 is 99 % full"], "It came while hvgui wasn't running."
    following.restart()
    following.fill(0.5)
    assert following.told_in(240, every=30) == [], "It may come back."
    assert following.told_in(780, every=30) == ["No longer critical: Volume1 is 99 % full"]
    following.fill(0.99)
    assert following.told_in(240, every=30) == ["Volume1 is 99 % full"]


def test_accepted_risk_is_no_alert(following: Following) -> None:
    accepted = AcceptedRisks((AcceptedRisk("volume-full:volume1", severity="critical"),))
    following.risks = LabRisks(Path("office.hvlab"), "PRACTICE", accepted)
    following.begin(few_vms())
    following.told_in(30)
    following.fill(0.99)
    assert following.told_in(240, every=30) == []


def test_alert_waits_for_its_server_across_a_restart(following: Following) -> None:
    following.begin(few_vms())
    following.told_in(30)
    following.web.status = 503
    following.simulated.apply(CrashNode(0))
    assert following.told_in(60) == following.told_in(15) == []
    assert len(following.troubles) == 1
    following.restart()
    following.web.status = 200
    assert len(following.told_in(15)) == 1
    assert not following.outbox.has_undelivered


def with_pool() -> ClusterRecord:
    """Return a cluster whose pool can't lose a further node."""
    return Lab.new(nodes=3, vms=6, storage="direct").world.cluster.record()


def drain_and_shut_down(following: Following, node: int = 0) -> list[str]:
    following.simulated.apply(DrainNode(node))
    told = following.told_in(150, every=30)
    assert following.simulated.apply(ShutDownNode(node)).accepted
    return told + following.told_in(420, every=30)


@pytest.mark.parametrize("make", [few_vms, with_pool])
def test_patch_run_of_somebody_else_is_no_alert(following: Following, make) -> None:
    following.begin(make())
    following.told_in(30)
    for node in (0, 1):
        assert drain_and_shut_down(following, node) == []
        following.restart()
        following.simulated.apply(PowerOnNode(node))
        assert following.told_in(420, every=30) == []
        assert following.simulated.apply(ResumeNode(node, failback=True)).accepted
        assert following.told_in(1200, every=60) == []


def test_node_that_stays_down_for_an_hour_is_an_alert(following: Following) -> None:
    following.begin(few_vms())
    following.told_in(30)
    assert drain_and_shut_down(following) + following.told_in(2880, every=60) == []
    assert following.told_in(720, every=60) == ["HV01 is down"]
    assert "as for maintenance" in following.web.posts[-1]["message"]
    following.simulated.apply(PowerOnNode(0))
    assert following.told_in(420, every=60) == []
    following.simulated.apply(ResumeNode(0))
    assert following.told_in(900, every=60) == ["HV01 is back in service"]


def test_second_node_ends_the_quiet_of_maintenance(following: Following) -> None:
    following.begin(few_vms())
    following.told_in(30)
    drain_and_shut_down(following)
    following.simulated.apply(CrashNode(2))
    assert following.told_in(420, every=30) == ["HV03 dropped out of the cluster", "HV01 is down", ANY]


def test_volume_that_fills_during_an_outage_is_told(following: Following) -> None:
    following.begin(few_vms())
    following.told_in(30)
    following.simulated.apply(CrashNode(2))
    following.fill(0.99)
    assert following.told_in(420, every=30) == ["HV03 dropped out of the cluster", "Volume1 is 99 % full", ANY]
