"""The window on one host without a cluster: in a lab and followed, nothing speaks of what only a cluster has."""

import re
from collections.abc import Callable, Iterable, Iterator

import pytest
from PySide6.QtWidgets import QAbstractButton

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.results.capacity import CapacityQuestion
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.assumed_marker import MARK
from hvgui.cluster.values.units import GIB, format_bytes
from hvgui.exchange.inventory.comparing.summary import findings_of
from hvgui.exchange.reports.capacity_report import capacity_html
from hvgui.exchange.reports.incident_report import incidents_html
from hvgui.gui.commands.availability import availability_of
from hvgui.gui.details.status_line import StatusLine
from hvgui.gui.features.history.incidents.moments import clock_of, happened_so_far
from hvgui.gui.features.vms.import_export import export_form
from hvgui.gui.features.vms.import_export.export_dialog import ExportDialog
from hvgui.gui.model.labels.vms import ref_name
from hvgui.gui.model.looks.any_object import look_of
from hvgui.gui.model.objects import Kind, Ref, node_ref, storage_of_host, vm_ref
from hvgui.gui.shell import start_page
from hvgui.gui.shell.application import Application
from hvgui.gui.shell.menus.all_commands import BY_ID, COMMANDS
from hvgui.gui.shell.start_page import StartPage
from hvgui.lab.drafts.disk_places import lasting_home, ranked_places
from tests.harness.inventories.one_host import desktop, half_read, host_record, server
from tests.harness.inventories.two_worlds import Shown
from tests.harness.real_cluster.followed_window import FollowedWindow
from tests.harness.real_cluster.scripted_cluster import AsSteppedSource
from tests.harness.real_cluster.scripted_host import scripted_host
from tests.harness.window.every_dialog import open_dialogs
from tests.harness.window.every_text import in_dialogs, in_menus, on_page, rows_of_tree
from tests.harness.window.lockstep import LockstepBot
from tests.harness.window.user_actions import visible_widget

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("forecasts_in_this_process")]

Furnish = Callable[[ClusterRecord], Application]
Follow = Callable[..., FollowedWindow]

_OF_A_CLUSTER = re.compile(r"quorum|witness|N-1|drain|highly available|node down", re.IGNORECASE)
_CLUSTER_OR_NODE = re.compile(r"\b(cluster|node|fail ?over)s?\b", re.IGNORECASE)
_MAIN_PLACES = ("CLUSTER > Overview", "CLUSTER > Health", "CLUSTER > Capacity", "CLUSTER > Properties", "STORAGE > Dr")
_MAIN_PLACES_OF_VMS = ("VM > Summary", "vm.add-disk", "vm.memory", "file.import-vm")
_NOT_ABOUT_THE_HOST = frozenset(
    {
        *("file.open", "file.create-lab", "file.table", "help.guide", "help.tour"),
        # Both lead to Try it as a cluster.
        *("vm.live-migrate-ask", "host.try-as-cluster"),
    }
)


def _on_pages(qtbot: LockstepBot, app: Application) -> Iterator[Shown]:
    """Yield the texts of one object of each kind. Of VMs that's the first one, and TEST1, which is off."""
    cluster = app.bridge.cluster
    firsts = {ref.kind: ref for ref in reversed(list(rows_of_tree(app)))}
    that_is_off = [ref for ref in rows_of_tree(app) if ref_name(cluster, ref) == "TEST1"]
    for ref in (*firsts.values(), *that_is_off):
        yield from on_page(qtbot, app, ref)
    yield from in_menus(app)


def _in_reports(qtbot: LockstepBot, app: Application) -> Iterator[Shown]:
    health = app.bridge.session.health_page()
    capacity = app.bridge.session.capacity(CapacityQuestion())
    qtbot.waitUntil(lambda: health.done() and capacity.done())
    view = app.window.panes.cluster_view
    incidents = incidents_html(happened_so_far(view), view.cluster.name, clock_of(view))
    yield from (Shown("import notes", str(note)) for note in findings_of(view.cluster.readings.own))
    for page in (health.result(), "".join(capacity_html(capacity.result(), ())), "".join(incidents)):
        body = page.partition("<body")[2]
        assert body
        yield from (Shown("report", line) for line in re.split(r"<[^>]*>", body))


def _misplaced(shown: Iterable[Shown]) -> str:
    """Return the texts that speak of a cluster. On the main pages and in the main dialogs, not even the word occurs."""
    places = {}
    for text in shown:
        is_main = text.place.startswith((*_MAIN_PLACES, *_MAIN_PLACES_OF_VMS))
        if _OF_A_CLUSTER.search(text.text) or (is_main and _CLUSTER_OR_NODE.search(text.text)):
            places[text.text] = text.place
    return "\n".join(f"{place}: {text}" for text, place in places.items())


def _everywhere(qtbot: LockstepBot, app: Application, poll: Callable[[], object] = lambda: None) -> list[Shown]:
    shown = [*_on_pages(qtbot, app), *_in_reports(qtbot, app), *in_dialogs(qtbot, app, _NOT_ABOUT_THE_HOST, poll)]
    for place in (*_MAIN_PLACES, *_MAIN_PLACES_OF_VMS):
        assert any(text.place.startswith(place) for text in shown), place
    return shown


def test_lab_of_a_desktop_with_a_full_drive_and_a_share_speaks_of_no_cluster(
    qtbot: LockstepBot, furnished: Furnish
) -> None:
    inventory = desktop()
    inventory["hosts"][0]["Drives"][1]["FreeSpace"] = GIB
    inventory["vms"][-1]["HardDrives"][0]["Path"] = r"\\NAS\VMs\on a share.vhdx"
    shown = _everywhere(qtbot, furnished(host_record(inventory)))
    assert not (found := _misplaced(shown)), found
    of_the_host = [text.text for text in shown if text.place.startswith(("CLUSTER", "node.settings"))]
    assert [text for text in of_the_host if "Windows Server 20" in text] == []


def test_followed_server_with_failed_queries_speaks_of_no_cluster(qtbot: LockstepBot, follow: Follow) -> None:
    followed = follow(host_record(half_read(server())))
    shown = _everywhere(qtbot, followed.app, followed.read)
    assert not (found := _misplaced(shown)), found


def test_first_poll_speaks_of_no_cluster_and_nor_does_a_host_that_stops_answering(
    qtbot: LockstepBot, follow: Follow
) -> None:
    host = scripted_host()
    host.source._configuration.begin_what_is_due = lambda _: None
    followed = follow(AsSteppedSource(host))
    assert followed.cluster.gaps.is_partial
    shown = list(_on_pages(qtbot, followed.app))
    host.tables["Msvm_SummaryInformation"] = {"id": "HRESULT 0x800706BA"}
    host.pass_seconds(90)
    followed.session.work()
    qtbot.wait_for_answers()
    shown += _on_pages(qtbot, followed.app)
    assert not (found := _misplaced(shown)), found


def test_host_is_the_root_with_its_drives_switches_events_and_vms(qtbot: LockstepBot, furnished: Furnish) -> None:
    inventory = desktop()
    inventory["hosts"][0]["Drives"][1]["FreeSpace"] = GIB
    app = furnished(host_record(inventory))
    cluster = app.bridge.cluster
    panes = app.window.panes
    assert [ref_name(cluster, ref) for ref in rows_of_tree(app)] == [
        *("DESK1", "Drives", "C:", "D:", "Virtual switches", "Default Switch", "Events"),
        *("Virtual machines", "DEV1", "TEST1", "WEB1"),
    ]
    assert [look_of(cluster, ref).rating for ref in storage_of_host(cluster)] == [Rating.GOOD, Rating.BAD]
    (node,) = cluster.nodes
    panes.reveal(Ref(Kind.EVENTS))
    panes.show_tab(node_ref(node), "overview")
    assert panes.details.ref == Ref(Kind.CLUSTER)
    assert panes.details.overview.hardware.isVisible()

    panes.show_tab(Ref(Kind.CLUSTER), "health")
    qtbot.wait_for_answers()
    page = panes.details.health.page
    qtbot.waitUntil(lambda: page.cards.cards)
    cards = {button.card.key: button for button in page.cards.cards}
    assert list(cards) == ["memory", "drives", "restart"]
    cards["drives"].click()
    assert panes.details.ref == Ref(Kind.STORAGE)

    app.window.registry.give(BY_ID["node.settings"])
    qtbot.waitUntil(open_dialogs)
    (settings,) = open_dialogs()
    assert list(settings.listed) == ["memory", "processors", "gpus", "load"]
    settings.close()


def test_command_whose_request_needs_a_cluster_says_so_too(furnished: Furnish) -> None:
    app = furnished(host_record())
    context = app.window.context
    objects = (*rows_of_tree(app), *map(node_ref, context.cluster.nodes))
    for command in COMMANDS:
        ref = next((ref for ref in objects if ref.kind in command.on), None)
        request = command.request(context.cluster, ref) if command.request and ref else None
        if request is not None and request.needs_cluster:
            assert command.needs_cluster, command.id
        if command.needs_cluster:
            assert not availability_of(command, context.about((ref,) if ref else ())).enabled


def test_menus_of_a_cluster_return_when_the_host_is_closed(furnished: Furnish) -> None:
    app = furnished(host_record())

    def titles() -> set[str]:
        return {action.text() for action in app.window.menuBar().actions() if action.isVisible()}

    of_host = titles()
    app.close_lab()
    assert (of_host - titles(), titles() - of_host) == ({"H&ost"}, {"&Cluster", "&Node", "&Storage"})


@pytest.mark.parametrize("is_installed", [False, True])
def test_start_page_offers_this_computer_only_with_hyper_v(
    qtbot: LockstepBot, monkeypatch: pytest.MonkeyPatch, is_installed: bool
) -> None:
    monkeypatch.setattr(start_page, "has_hyper_v", lambda: is_installed)
    page = StartPage()
    qtbot.addWidget(page)
    assert (page.findChild(QAbstractButton, "welcome this computer") is not None) is is_installed


@pytest.mark.parametrize(("free_gib", "drive", "folder"), [(1500, "d:", ""), (40, "c:", "C:\\VMs")])
def test_new_disk_stays_on_its_vms_drive_while_that_has_room(free_gib: int, drive: str, folder: str) -> None:
    inventory = desktop()
    inventory["hosts"][0]["Drives"][1]["FreeSpace"] = free_gib * GIB
    inventory["hosts"][0]["VMHost"] |= {"VirtualMachinePath": "D:\\VMs", "VirtualHardDiskPath": "D:\\VMs"}
    cluster = Cluster(host_record(inventory))
    vm = next(vm for vm in cluster.vms.values() if vm.name == "WEB1")
    best = ranked_places(cluster, vm, GIB)[0]
    assert (best.drive[:2], best.folder, lasting_home(cluster, vm)) == (drive, folder, None)


def test_pages_say_how_full_a_drive_is_what_vms_take_there_and_which_start(
    qtbot: LockstepBot, furnished: Furnish
) -> None:
    inventory = desktop()
    inventory["hosts"][0]["Drives"][1]["FreeSpace"] = 40 * GIB
    inventory["vms"][0]["AutomaticStartAction"] = "Nothing"
    app = furnished(host_record(inventory))

    def texts_of(ref: Ref) -> str:
        return "\n".join(shown.text for shown in on_page(qtbot, app, ref))

    panes = app.window.panes
    panes.show_tab(Ref(Kind.CLUSTER), "health")
    qtbot.wait_for_answers()
    banner = panes.details.findChild(StatusLine).calm.of_failures()
    assert banner.title.split() == ["D:", "98", "%", "full"]
    assert re.search(r"^38\sGB$", texts_of(list(storage_of_host(app.bridge.cluster))[1]), re.MULTILINE)
    assert "Do nothing" in texts_of(Ref(Kind.SERVICES))


def test_free_memory_that_was_not_measured_has_no_figure_anywhere(qtbot: LockstepBot, furnished: Furnish) -> None:
    record = host_record(desktop() | {"samples": []})
    (node,) = record.nodes
    free_bytes = Cluster(record).free_bytes_on(node.id)
    free = format_bytes(free_bytes)
    used = format_bytes(node.memory_bytes - free_bytes)
    shown = _everywhere(qtbot, furnished(record))
    assert [text for text in shown if free in text.text] == []
    assert [text for text in shown if used in text.text and MARK not in text.text + text.beside] == []


@pytest.mark.parametrize(("free_gib", "is_green"), [(75, False), (4_000, True)])
def test_export_of_a_followed_host_is_judged_by_its_real_size(
    qtbot: LockstepBot, follow: Follow, monkeypatch: pytest.MonkeyPatch, free_gib: int, is_green: bool
) -> None:
    monkeypatch.setattr(export_form, "free_bytes", lambda _: free_gib * GIB)
    followed = follow(host_record())
    files = next(vm for vm in followed.cluster.vms.values() if vm.name == "FILES1")
    BY_ID["vm.export"].run(followed.app.window.context.about((vm_ref(files.id),)))
    dialog = visible_widget(followed.app, ExportDialog)
    qtbot.wait_for_answers()
    brief = dialog.brief()
    assert dialog.job.plan.needed_bytes == (38 + 900 + 8) * GIB
    assert (brief.rating is Rating.GOOD) is is_green
    assert ("needs 946 GB" in str(brief)) is not is_green
    dialog.close()
