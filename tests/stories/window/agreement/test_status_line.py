"""The status line follows an outage or a drain from its cause to its result, and its numbers agree with the engine."""

from collections.abc import Callable

import pytest
from msgspec.structs import replace
from PySide6.QtCore import Qt
from PySide6.QtWidgets import QAbstractButton, QScrollArea
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.events import Event
from hvgui.cluster.records.vm_settings import Clients, MoveType
from hvgui.cluster.records.vms import Priority
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.ids import LunId, NetworkId, NodeId, SanId, VmId
from hvgui.cluster.values.units import NANOSECONDS, in_seconds
from hvgui.exchange.building.samples import sample
from hvgui.gui.cards.panels import ShareBar
from hvgui.gui.details.current_status import status_of
from hvgui.gui.details.status import span
from hvgui.gui.details.status_line import StatusLine
from hvgui.gui.features.history.event_model import EventGroup
from hvgui.gui.model.labels.jobs import format_time_left
from hvgui.gui.model.objects import Kind, Ref, node_ref, vm_ref
from hvgui.gui.model.tree_text import state_text
from hvgui.gui.shell.application import Application
from hvgui.gui.shell.panes.lab_panes import LabPanes
from hvgui.requests.core.request import Request
from hvgui.requests.failover.failover_policy import SetMoveType
from hvgui.requests.failover.fault_domains import FailPlace
from hvgui.requests.failover.quorum import FailWitnessShare
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.network.cluster_networks import CutLink, PartitionNetwork
from hvgui.requests.nodes.failures import CrashNode, HangClusterService
from hvgui.requests.nodes.pause_and_drain import DrainNode
from hvgui.requests.nodes.shutdown import ShutDownCluster, ShutDownNode
from hvgui.requests.storage.sans import FailLun, FailPath, FailSan
from hvgui.requests.verdicts.vm_statements import unavailable_vms
from hvgui.requests.vms.lifecycle import ResetVm, ShutDownVm
from tests.harness.engine.engine_world import guest, lab_record
from tests.harness.engine.site_labs import NORTH, stored, two_sites
from tests.harness.window.cut_text import cut_texts
from tests.harness.window.user_actions import cluster_of, label_text, run_command, select_object, send_job

pytestmark = pytest.mark.slow

CLUSTER = Ref(Kind.CLUSTER)
Furnish = Callable[[ClusterRecord], Application]


class Story:
    """Four nodes. NODE1 has six VMs with 10 clients each on the SAN FLASH-N, and NODE2 one on another SAN."""

    def __init__(self, qtbot: QtBot, furnished: Furnish) -> None:
        vms = (*(stored(number, 0, NORTH) for number in range(6)), stored(6, 1))
        self.qtbot = qtbot
        self.app = furnished(two_sites(*(replace(vm, clients=Clients(connections=10)) for vm in vms)))
        self.app.window.resize(1280, 772)
        select_object(self.app, CLUSTER)

    @property
    def panes(self) -> LabPanes:
        assert self.app.window.panes is not None
        return self.app.window.panes

    @property
    def line(self) -> StatusLine:
        return self.panes.page.status_line

    @property
    def now_ns(self) -> int:
        return self.panes.cluster_view.time_ns

    def until(self, come: Callable[[], object]) -> None:
        self.qtbot.waitUntil(lambda: bool(come()))

    def says(self, text: str) -> None:
        def check() -> None:
            assert text in self.line.text
            assert cut_texts(self.line) == []

        self.qtbot.waitUntil(check)

    def offers(self, command: str, *, is_there: bool = True) -> None:
        self.until(lambda: (f"status {command}" in [one.objectName() for one in self.line.buttons]) is is_there)

    def ask(self, request: Request) -> None:
        self.panes.cluster_view.bridge.submit(request)

    def press(self, name: str) -> None:
        button = next(one for one in self.line.findChildren(QAbstractButton, name) if one.isVisible())
        assert button.isEnabled()
        self.qtbot.mouseClick(button, Qt.MouseButton.LeftButton)

    def on(self, ref: Ref) -> str:
        select_object(self.app, ref)
        text = self.line.text
        select_object(self.app, CLUSTER)
        return text

    def events(self, code: str) -> list[Event]:
        return [event for event in self.panes.events.model.events if event.code == code]

    def reopen(self) -> None:
        assert self.app.session is not None
        path, panes = self.app.session.path, self.panes
        self.app.open_first("small-business")
        self.until(lambda: self.app.window.panes not in (None, panes))
        panes = self.panes
        self.app.open_first(str(path))
        self.until(lambda: self.app.window.panes not in (None, panes))
        select_object(self.app, CLUSTER)


@pytest.fixture
def story(qtbot: QtBot, furnished: Furnish) -> Story:
    return Story(qtbot, furnished)


def test_node_failure_is_shown_from_cause_to_result(story: Story) -> None:
    story.ask(CrashNode(NodeId(0)))
    story.says("NODE1 failed at 00:00:00. Its 6 VMs are down. 60 clients are cut off.")
    story.says("and will react in")
    assert [button.text() for button in story.line.buttons] == ["Skip ahead", "Power on NODE1", "Undo"]
    story.panes.cluster_view.bridge.session.skip_to(30 * NANOSECONDS)
    story.says(" for NODE1, then fails over 6 VMs.")
    story.until(lambda: story.line.sentence.startswith("NODE1 failed at 00:00:00. 6 VMs will run again in about "))
    isolated, isolated_ns, outlook = story.line.text, story.now_ns, story.line.sentence
    assert state_text(story.panes.cluster_view, vm_ref(0)) == "Unmonitored"
    assert story.on(node_ref(0)) == story.on(Ref(Kind.EVENTS)) == isolated
    assert "is down. 10 clients are cut off." in story.on(vm_ref(0))
    assert story.on(node_ref(1)) == story.on(vm_ref(6)) == "", "The failure doesn't affect them."
    story.press("status more")
    assert [row.line.text[:17] for row in story.line.details.remarks.rows] == [
        "Its 6 VMs are dow",
        "The cluster waits",
    ]
    assert cut_texts(story.line.details) == []
    story.qtbot.keyClick(story.line.details, Qt.Key.Key_Escape)
    assert story.line.details.isHidden()

    story.press("status time.skip")
    story.says("6 VMs were down for")
    assert outlook.endswith(f"in about {span(story.now_ns - isolated_ns)}.")
    assert f"waits {span(story.events('isolation-over')[0].time_ns - isolated_ns)} for NODE1" in isolated
    assert story.panes.page.isAncestorOf(story.app.window.focusWidget()), "not Undo, which Space would press"
    vms = [cluster_of(story.app).vms[VmId(one)] for one in range(6)]
    assert all(vm.is_running for vm in vms)
    assert story.now_ns == story.events("failover-succeeded")[0].time_ns
    assert {vm.owner for vm in vms} == {1}
    result = (
        f"NODE1 failed at 00:00:00. Its 6 VMs were down for {span(story.now_ns)}, and all run again. "
        "60 connections were lost. NODE1 is still down."
    )
    assert story.line.sentence.startswith(
        f"NODE1 is still down. Its 6 VMs were down for {span(story.now_ns)}, and all run again."
    )
    assert story.line.text == story.on(node_ref(0)) == result
    assert "10 connections were lost." in story.on(vm_ref(0))

    past = story.app.window.context.past
    assert past is not None
    past.look_at(isolated_ns)
    story.says(isolated)
    story.until(lambda: not any(button.isEnabled() for button in story.line.buttons))
    past.return_to_present()
    story.says(result)
    story.reopen()
    story.says(result)
    story.press("status node.power-on")
    story.says("NODE1 rejoins the cluster in 3 min.")
    assert story.line.sentence.startswith("NODE1 rejoins the cluster in 3 min.")
    story.press("close status")
    assert story.line.text == ""
    assert story.on(vm_ref(0)) == ""


def test_results_end_when_the_user_asks_for_something_else(story: Story) -> None:
    session = story.panes.cluster_view.bridge.session
    select_object(story.app, vm_ref(6))
    story.ask(LiveMigrate(VmId(6), NodeId(2)))
    session.skip_to(600 * NANOSECONDS)
    story.until(lambda: story.now_ns == 600 * NANOSECONDS)
    story.says("moved to NODE3. Clients didn't notice.")
    story.ask(SetMoveType(VmId(6), MoveType.QUICK))
    story.until(lambda: not story.line.text)
    select_object(story.app, CLUSTER)
    story.ask(CrashNode(NodeId(0)))
    counts = set()
    for seconds in range(630, 1000, 30):
        session.skip_to(seconds * NANOSECONDS)
        story.until(lambda: story.now_ns == seconds * NANOSECONDS)  # noqa: B023
        count = sum(one.amount for one in unavailable_vms(cluster_of(story.app)))
        story.says(f"{count} VMs are " if count else "6 VMs were down")
        counts.add((count, "starting" in story.line.text))
    assert {(6, True), (0, False)} <= counts, "the overview counts VMs that are restarting, as the line does"
    story.press("status node.power-on")
    session.skip_to(2000 * NANOSECONDS)
    story.until(lambda: story.now_ns == 2000 * NANOSECONDS)
    story.says("6 VMs were down")
    story.ask(SetMoveType(VmId(5), MoveType.QUICK))
    story.until(lambda: not story.line.text)


def test_unaffected_vm_keeps_its_own_status_during_a_failure(story: Story) -> None:
    select_object(story.app, vm_ref(6))
    story.ask(LiveMigrate(VmId(6), NodeId(2)))
    story.says("Setting up on NODE3. Clients won't notice.")
    story.panes.cluster_view.bridge.session.skip_to(600 * NANOSECONDS)
    story.until(lambda: story.now_ns == 600 * NANOSECONDS)
    story.says("moved to NODE3. Clients didn't notice.")
    story.ask(CrashNode(NodeId(0)))
    story.until(lambda: not cluster_of(story.app).nodes[NodeId(0)].has_power and not story.line.text)
    assert story.line.sentence.startswith(f"{cluster_of(story.app).vms[VmId(6)].name} is running. ")
    assert "failure of NODE3" in story.line.status.text or "NODE3 fails" in story.line.status.text
    story.ask(ShutDownVm(VmId(6)))
    story.says("is shutting down. The guest is stopping its services.")
    assert "NODE1" not in story.line.text


def test_reset_vm_says_that_its_guest_is_booting(story: Story) -> None:
    select_object(story.app, vm_ref(6))
    story.ask(ResetVm(VmId(6)))
    story.says("is booting after a reset. Clients can connect as soon as the guest has booted.")


def test_failed_san_is_named_and_its_events_are_one_row_until_it_is_undone(story: Story) -> None:
    story.ask(FailSan(SanId(1)))
    told = (
        "FLASH-N failed at 00:00:00. 6 VMs are paused. 60 clients are cut off. "
        "6 VMs fail in 30 min unless they can access their disks again."
    )
    story.says(told)
    assert story.on(Ref(Kind.VOLUME, NORTH)) == story.on(Ref(Kind.SAN, 1)) == story.on(node_ref(0)) == told
    assert story.on(Ref(Kind.SAN, 0)) == ""
    story.until(lambda: story.panes.activity._titles[1] == "Events (8 errors)")
    story.press("status edit.undo")
    story.until(lambda: story.app.window.notice.text.startswith("Undone: ") and not story.line.text)
    assert "FLASH-N" in story.app.window.notice.text
    assert story.panes.activity._titles[1] == "Events"
    story.until(story.app.window.registry.actions["edit.redo"].isEnabled)
    run_command(story.app, "edit.redo")
    story.says(told)
    assert story.panes.activity._titles[1] == "Events (8 errors)"

    story.panes.activity.open_at("events")
    model, view = story.panes.events.model, story.panes.events.view
    (group,) = model.rows
    assert isinstance(group, EventGroup)
    assert view.written()[1][1] == "FLASH-N failed. 6 VMs paused (8 events, 8 errors)"
    story.until(lambda: view.viewport().width() > view.visualRect(model.index(0, 1)).right())
    story.qtbot.mouseClick(view.viewport(), Qt.MouseButton.LeftButton, pos=view.visualRect(model.index(0, 1)).center())
    assert model.rows == (group, *model.events)
    scroll = story.panes.event_area.details.findChild(QScrollArea)
    assert scroll is not None
    story.until(lambda: scroll.isVisible() and scroll.verticalScrollBar().maximum() == 0)
    story.qtbot.keyClick(view, Qt.Key.Key_Return)
    assert model.rows == (group,)

    story.panes.cluster_view.bridge.session.skip_to(10 * NANOSECONDS)
    story.says("fail in 29 min 50 s")
    story.press("status san.restore")
    story.says("FLASH-N failed at 00:00:00. 6 VMs were paused for 10 s, and all run again. No connection was lost.")
    assert len(story.events("runs-on")) == 6


def test_drain_shows_progress_and_time_left_and_then_its_result(story: Story) -> None:
    story.ask(DrainNode(NodeId(0)))
    story.says("Draining NODE1. 0 of 6 moved, 0 interrupted.")
    waiting = next(vm for vm in cluster_of(story.app).vms_owned_by(NodeId(0)) if vm.task is None)
    assert story.on(vm_ref(waiting.id)) == f"{waiting.name} is still on NODE1, which is draining."
    story.until(lambda: label_text(story.line, "status aside"))
    forecast, meter = label_text(story.line, "status aside"), story.line.findChild(ShareBar)
    assert meter is not None
    assert meter.isVisible()
    story.press("status time.skip")
    story.says("The drain of NODE1 is complete.")
    took = format_time_left(in_seconds(story.events("drain-completed")[0].time_ns))
    assert forecast == f"About {format_time_left(in_seconds(story.now_ns))} left"
    story.says(f"{took} in all, 6 of 6 moved, 0 interrupted.")
    assert not cluster_of(story.app).vms_on(NodeId(0))
    assert [type(row) for row in story.panes.events.model.rows] == [EventGroup]
    story.press("status node.resume")
    story.until(lambda: not story.line.text)


def test_failing_roles_back_has_a_status_until_they_are_back(story: Story) -> None:
    story.ask(DrainNode(NodeId(0)))
    story.until(lambda: label_text(story.line, "status aside"))
    story.press("status time.skip")
    story.offers("node.fail-back")
    story.press("status node.fail-back")
    send_job(story.qtbot, story.app)
    story.app.session.pause()
    story.says("Moving the VMs back to NODE1. 0 of 6 moved")
    story.until(lambda: label_text(story.line, "status aside"))
    forecast, began_ns = label_text(story.line, "status aside"), story.now_ns
    story.press("status time.skip")
    story.says("The VMs are back on NODE1.")
    assert forecast == f"About {format_time_left(in_seconds(story.events('failed-back')[0].time_ns - began_ns))} left"
    assert len(cluster_of(story.app).vms_on(NodeId(0))) == 6
    story.press("close status")
    story.until(lambda: not story.line.text)


def test_failing_roles_back_tells_whose_clients_noticed(story: Story) -> None:
    cluster = cluster_of(story.app)
    vm = max(map(cluster.vms.__getitem__, cluster.vms_on(NodeId(0))), key=lambda vm: vm.clients.connections)
    story.ask(SetMoveType(vm.id, MoveType.QUICK))
    story.ask(DrainNode(NodeId(0)))
    story.until(lambda: label_text(story.line, "status aside"))
    story.press("status time.skip")
    story.says(f"Clients of {vm.name} noticed. The longest blackout was ")
    story.offers("node.fail-back")
    story.press("status node.fail-back")
    send_job(story.qtbot, story.app)
    story.app.session.pause()
    story.until(lambda: label_text(story.line, "status aside"))
    story.press("status time.skip")
    story.until(lambda: len(cluster_of(story.app).vms_on(NodeId(0))) == 6 and story.line.status.result_of)
    story.says(f"Clients of {vm.name} noticed. The longest blackout was ")
    assert story.line.status.tone is Rating.WARNING


def test_every_kind_of_failure_is_named_and_has_a_remedy(story: Story) -> None:
    network = cluster_of(story.app).networks[NetworkId(0)].name
    failures: tuple[tuple[Request, str, str], ...] = (
        (FailLun(LunId(1)), "LUN1 failed at 00:00:00. 6 VMs are paused.", "lun.restore"),
        (FailPath(NodeId(2), SanId(1)), "The path from NODE3 to FLASH-N failed at 00:00:00.", "path.restore"),
        (CutLink(NodeId(3), NetworkId(0)), f"The link from NODE4 to {network} failed at 00:00:00.", "link.restore"),
        (PartitionNetwork(groups=((NodeId(0),),)), "All networks were partitioned at 00:00:00.", "network.heal"),
        (FailWitnessShare(), "The witness failed at 00:00:00.", "witness.restore"),
        (FailPlace(site="North"), "The site North failed at 00:00:00. 7 VMs are", "place.restore"),
    )
    past = story.app.window.context.past
    assert past is not None
    for request, told, way in failures:
        story.ask(request)
        story.says(told)
        story.offers(way)
        story.press(f"status {way}")
        story.offers(way, is_there=False)
        past.undo()
        past.undo()
        story.until(lambda: not story.line.text)
    story.ask(HangClusterService(NodeId(0)))
    story.says("The Cluster service on NODE1 failed at 00:00:00. Windows stops and restarts NODE1 in 1 min.")


def test_cluster_that_was_shut_down_has_not_lost_quorum(story: Story) -> None:
    story.ask(ShutDownCluster())
    story.until(lambda: cluster_of(story.app).tasks)
    story.panes.cluster_view.bridge.session.skip_to(300 * NANOSECONDS)
    story.until(lambda: story.now_ns == 300 * NANOSECONDS)
    story.until(lambda: story.line.status is not None and story.line.status.tone is Rating.GOOD)
    story.press("close status")
    story.says("The cluster was shut down at ")
    story.press("status cluster.start")
    story.says("It starts again in ")
    story.press("status time.skip")
    story.until(lambda: story.panes.cluster_view.quorum_status.active and "shut down" not in story.line.text)


def test_status_counts_the_vms_without_a_network(qtbot: QtBot, furnished: Furnish) -> None:
    story = Story(qtbot, lambda _: furnished(sample("todays-business")))
    client = next(one.id for one in cluster_of(story.app).networks.values() if one.name == "Client")
    story.ask(CutLink(NodeId(0), client))
    story.says("18 virtual machines have no network.")
    story.press("status link.restore")
    story.says("had no network for")


def test_shutdown_ends_with_the_node_off_and_names_what_the_drain_left(qtbot: QtBot, furnished: Furnish) -> None:
    story = Story(qtbot, lambda _: furnished(sample("small-business")))
    story.ask(ShutDownNode(NodeId(0)))
    story.says("Clients of 8 VMs will notice.")
    story.panes.cluster_view.bridge.session.skip_to(900 * NANOSECONDS)
    story.says("Clients of 8 VMs noticed.")
    story.offers("node.power-on")
    story.says("HV03 is low on memory")
    story.says("DC01 and DC02 ")
    status = status_of(story.panes.cluster_view, CLUSTER)
    assert status is not None
    assert status.tone is Rating.WARNING


def test_vms_that_were_saved_to_make_room_are_unavailable(qtbot: QtBot, furnished: Furnish) -> None:
    vms = (replace(guest(0, 0, 16), priority=Priority.HIGH), replace(guest(1, 1, 20), priority=Priority.LOW))
    story = Story(qtbot, lambda _: furnished(lab_record(*vms, profile=PROFILES["2012 R2"])))
    story.ask(CrashNode(NodeId(0)))
    story.panes.cluster_view.bridge.session.skip_to(900 * NANOSECONDS)
    story.until(lambda: story.now_ns == 900 * NANOSECONDS)
    story.says("1 VM was saved to make room.")
    story.says(f"{vms[1].name} is down. {vms[0].name} restarted on NODE2 after")
