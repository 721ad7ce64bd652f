"""The small dialogs: forms that edit draft requests, and read-only dialogs."""

import pytest
from msgspec.structs import replace
from PySide6.QtCore import Qt
from PySide6.QtWidgets import (
    QApplication,
    QDialog,
    QLabel,
    QLineEdit,
    QListWidget,
    QPushButton,
    QTreeWidget,
    QWidget,
)
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.balancing import LoadWatch
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.events import Level
from hvgui.cluster.records.failover import UNTIL_CLEARED_SECONDS, ResiliencySettings
from hvgui.cluster.records.settings import Chaos
from hvgui.cluster.records.vm_settings import Clients, CurveKind, VideoStream
from hvgui.cluster.records.vms import FailoverPolicy
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.values.ids import NetworkId, NodeId, VmId
from hvgui.exchange.building.samples import sample
from hvgui.exchange.findings import Finding
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.details.calibration_dialogs import link_speed
from hvgui.gui.features.failures.random_fields import RandomFields
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.objects import Kind, Ref, link_ref, node_ref, vm_ref
from hvgui.gui.settings.cluster_pages.balancing_page import LoadBalancingFields
from hvgui.gui.settings.page import SettingsPage
from hvgui.gui.settings.subject import Subject
from hvgui.gui.settings.window import SettingsWindow
from hvgui.gui.shell.findings_dialog import FindingsDialog
from hvgui.gui.shell.help.about_dialog import AboutDialog
from hvgui.gui.shell.help.shortcuts_dialog import ShortcutsDialog
from hvgui.gui.shell.menus.all_commands import COMMANDS
from hvgui.gui.widgets.dialogs import BottomRow
from hvgui.gui.widgets.forms.form_page import form_of
from hvgui.requests.failover.resiliency import SetResiliency
from hvgui.requests.network.cluster_networks import SetLinkSpeed
from hvgui.requests.vms.gpus import SetGpus
from hvgui.requests.vms.memory_and_processors import SetClients, SetLoad
from tests.harness.window.mock_session import MockSession


@pytest.fixture
def office() -> ClusterRecord:
    """The small business on a release that has every page of Settings."""
    return replace(sample("small-business"), profile=PROFILES["2025"])


@pytest.fixture
def context(qtbot: QtBot, office_bridge: Bridge) -> CommandContext:
    parent = QWidget()
    qtbot.addWidget(parent)
    made = CommandContext(None, parent)  # type: ignore[arg-type]  # these dialogs ask nothing of the window
    made.bridge = office_bridge
    return made


def _page(context: CommandContext, page_id: str, *refs: Ref) -> SettingsPage:
    return SettingsWindow(Subject(context, refs)).show_page(page_id)


def _apply(dialog: QWidget) -> QPushButton:
    button = dialog.findChild(QPushButton, "apply")
    assert isinstance(button, QPushButton)
    return button


def test_load_is_set_for_several_guests(context: CommandContext, mock_session: MockSession) -> None:
    page = _page(context, "load", vm_ref(0), vm_ref(1))
    dialog = page.window()
    page["cpu level"].value = 0.75
    page["cpu shape"].value = CurveKind.CONSTANT
    assert not page["cpu swing"].isEnabled()
    page["cpu shape"].value = CurveKind.BURSTY
    page["cpu swing"].value = 0.2
    _apply(dialog).click()
    assert [type(one) for one in mock_session.submitted] == [SetLoad, SetLoad]
    request = mock_session.submitted[0]
    assert isinstance(request, SetLoad)
    assert request.load.cpu.kind is CurveKind.BURSTY
    assert request.load.cpu.level == pytest.approx(0.75)
    assert request.load.cpu.swing == pytest.approx(0.2)
    before, other = (context.cluster.vms[VmId(number)].load for number in (0, 1))
    assert request.load.cpu.period_seconds == before.cpu.period_seconds
    assert before.memory != other.memory
    kept = mock_session.submitted[1]
    assert isinstance(kept, SetLoad)
    assert kept.load == replace(other, cpu=replace(other.cpu, kind=CurveKind.BURSTY, level=0.75, swing=0.2))


@pytest.mark.slow
def test_an_untouched_load_stays_as_it_is(context: CommandContext, mock_session: MockSession) -> None:
    for vm in context.cluster.vms.values():
        page = _page(context, "load", vm_ref(vm.id))
        assert list(page.requests()) == []
        page["disk_iops level"].value = 7.0
        (request,) = page.requests()
        assert replace(request.load, disk_iops=vm.load.disk_iops) == vm.load


@pytest.mark.parametrize(("typed", "seconds"), [("", UNTIL_CLEARED_SECONDS), ("0 s", 0.0), ("2 h", 7200.0)])
def test_only_an_empty_duration_quarantines_until_it_is_cleared(
    context: CommandContext, typed: str, seconds: float
) -> None:
    context.cluster.put(ResiliencySettings(quarantine_seconds=seconds))
    page = _page(context, "resiliency", Ref(Kind.CLUSTER))
    page["threshold"].value = 1
    (request,) = page.requests()
    assert isinstance(request, SetResiliency)
    assert request.resiliency == replace(context.cluster.resiliency, quarantine_threshold=1), "the rest stays"
    line = page["quarantine"].control
    assert isinstance(line, QLineEdit)
    line.setText("1 h")
    line.setText(typed)
    (request,) = page.requests()
    assert isinstance(request, SetResiliency)
    assert request.resiliency.quarantine_seconds == seconds


def test_gpus_of_several_nodes_keep_what_is_not_changed(context: CommandContext) -> None:
    cluster = context.cluster
    one, other = (cluster.nodes[NodeId(number)] for number in (0, 1))
    cluster.put(replace(one, gpu_count=2, gpu_name="NVIDIA L4", gpu_partitions=4))
    page = _page(context, "gpus", node_ref(0), node_ref(1))
    assert list(page.requests()) == []
    page["gpu partitions"].value = 8
    assert list(page.requests()) == [SetGpus(one.id, 2, "NVIDIA L4", 8)], "the other one has no GPU to divide"
    page["gpu count"].value = 3
    assert list(page.requests())[1] == SetGpus(other.id, 3, "NVIDIA L4", 8), "its first GPUs are those that are shown"
    page["gpu count"].value = 0
    assert page["gpu name"].toolTip() == "Enter the number of GPUs first."
    assert list(page.requests()) == [SetGpus(one.id, 0, "NVIDIA L4", 8)]
    cluster.put(replace(other, gpu_count=1, gpu_name="NVIDIA A2"))
    page = _page(context, "gpus", node_ref(0), node_ref(1))
    page["gpu count"].value = 3
    assert list(page.requests()) == [SetGpus(one.id, 3, "NVIDIA L4", 4), SetGpus(other.id, 3, "NVIDIA A2", 0)]


def test_video_stream_is_set_for_a_vm(context: CommandContext, mock_session: MockSession) -> None:
    page = _page(context, "clients", vm_ref(2))
    dialog = page.window()
    page["video"].value = False
    assert not page["bit rate"].isEnabled()
    page["video"].value = True
    page["connections"].value = 120
    page["bit rate"].value = 1_000_000.0
    _apply(dialog).click()
    (request,) = mock_session.submitted
    assert isinstance(request, SetClients)
    assert request.clients.connections == 120
    assert request.clients.video is not None
    assert request.clients.video.bytes_per_second == pytest.approx(1_000_000)


def test_invalid_speed_is_reported_and_cannot_be_applied(context: CommandContext, mock_session: MockSession) -> None:
    dialog = link_speed((link_ref(1, 0),), context)
    dialog.open()
    line = dialog.field.control
    line.setText("fast")
    assert not _apply(dialog).isEnabled()
    assert "'fast' isn't a rate" in dialog.answer.text
    line.setText("1 bit/s")
    assert not _apply(dialog).isEnabled()
    line.setText("100 Mbit/s")
    assert not dialog.answer.text
    _apply(dialog).click()
    assert mock_session.submitted == [SetLinkSpeed(NodeId(1), NetworkId(0), 12_500_000.0)]


def test_findings_are_listed_and_copied(qtbot: QtBot, context: CommandContext) -> None:
    findings = (Finding(Level.ERROR, "row 7", "left out"), Finding(Level.WARNING, "WEB1", "assumed something"))
    dialog = FindingsDialog("cluster.json", findings, context.parent)
    dialog.open()
    listed = dialog.findChild(QListWidget)
    assert listed is not None
    assert listed.count() == 2
    copy = dialog.findChild(QPushButton, "copy findings")
    assert copy is not None
    copy.click()
    assert QApplication.clipboard().text() == "row 7: left out\nWEB1: assumed something"
    dialog.reject()


def test_every_shortcut_is_listed(context: CommandContext) -> None:
    dialog = ShortcutsDialog(context.parent)
    table = dialog.findChild(QTreeWidget)
    assert table is not None
    keys = [table.topLevelItem(row).text(1) for row in range(table.topLevelItemCount())]
    command_count = sum(bool(command.shortcut) for command in COMMANDS)
    assert keys[command_count:] == ["F2", "Del"]
    dialog.deleteLater()
    about = AboutDialog(context.parent)
    assert any("MIT" in label.text() for label in about.findChildren(QLabel))
    about.deleteLater()


@pytest.mark.slow
def test_untouched_values_stay_exact(context: CommandContext, mock_session: MockSession) -> None:
    """Each of these values is more precise than its field shows."""
    vm, cluster = context.cluster.vms[VmId(0)], context.cluster
    policy = FailoverPolicy(most_failures=3, period_hours=6.25)
    clients = Clients(5, video=VideoStream(156_789.0, 4.04))
    cluster.put(replace(vm, failover=policy, start_delay_seconds=12.5, clients=clients, anti_affinity=("a, b",)))
    cluster.put(LoadWatch(processors_limit=0.8765, hysteresis=0.0512, window_seconds=601))
    cluster.put(Chaos(faults_per_hour=1.234, mended_after_seconds=100.0))
    settings = SettingsWindow(Subject(context, (vm_ref(vm.id),)))
    for name in settings.listed:
        settings.show_page(name)
    assert settings.changes == (), "what nobody touches stays exact"
    assert not settings.buttons.main.isEnabled()
    settings.pages["clients"]["connections"].value = 6
    assert tuple(settings.pages["clients"].requests()) == (SetClients(vm.id, replace(clients, connections=6)),)
    assert LoadBalancingFields(cluster).watch == cluster.load_watch
    random_fields = RandomFields(cluster, lambda: True)
    form_of(random_fields.fields, context.parent)
    chaos = random_fields.read_request()
    assert (chaos.faults_per_hour, chaos.mended_after_seconds) == (1.234, 100.0)


def test_enter_presses_the_button_with_the_focus_or_else_the_main_one(qtbot: QtBot) -> None:
    dialog = QDialog()
    pressed: list[str] = []
    qtbot.addWidget(dialog)
    row, line = BottomRow(dialog), QLineEdit(dialog)
    row.main.clicked.connect(lambda: pressed.append("main"))
    dialog.rejected.connect(lambda: pressed.append("cancel"))
    dialog.show()
    for widget in (line, row.cancel):
        widget.setFocus()
        qtbot.keyClick(widget, Qt.Key.Key_Return)
    assert pressed == ["main", "cancel"]
