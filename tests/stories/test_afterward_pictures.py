"""Each item of the row Afterward opens its picture, and nothing flips while the user works."""

import pytest
from PySide6.QtCore import QSize, Qt
from PySide6.QtGui import QAccessible
from PySide6.QtTest import QTest

from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.results.afterward import RowTopic
from hvgui.cluster.results.margin_pictures import Resource
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.units import GIB
from hvgui.gui.features.migration.migrate.dialog import MigrateDialog
from hvgui.gui.features.storage.disks.add_disk.dialog import AddDiskDialog
from hvgui.gui.features.vms.import_vm.dialog import ImportDialog
from hvgui.gui.features.vms.memory.dialog import DynamicMemoryDialog
from hvgui.gui.graphs.live_chart import MAIN_PLOT_HEIGHT
from hvgui.gui.jobs.phase import JobPhase
from tests.harness.answers.left_behind import dynamic_vm, filling_volume, lab_of, nodes_of, shared_peak, two_full_nodes
from tests.harness.window.newcomer import Newcomer
from tests.harness.window.screens import LAPTOP, assert_on_screen, use_screen
from tests.harness.window.user_actions import wait_for_color

pytestmark = pytest.mark.slow

LARGE_SCREEN = QSize(1920, 1040)


@pytest.fixture
def user_in(qtbot, furnished, monkeypatch):
    def begin(lab, screen: QSize = LAPTOP) -> Newcomer:
        use_screen(monkeypatch, screen)
        return Newcomer(qtbot, furnished(lab.world.cluster.record()))

    return begin


def open_topic(dialog) -> RowTopic | None:
    """Return the item that is framed, after checking that a picture is shown exactly then."""
    framed = [topic for topic, item in dialog.banner.afterward.items.items() if item.isChecked()]
    view = dialog.pictures.view
    assert bool(framed) == (view is not None and view.isVisible())
    return next(iter(framed), None)


def sees_answer(user: Newcomer, dialog, rating: Rating) -> None:
    user.until(lambda: dialog.answer.brief.afterward and dialog.answer.brief.rating is rating)


def clicks_item(dialog, topic: RowTopic) -> None:
    QTest.mouseClick(dialog.banner.afterward.items[topic], Qt.MouseButton.LeftButton)


def migrates(user: Newcomer, vms: list[str], node: str) -> MigrateDialog:
    ids = tuple(user.vm(name).id for name in vms)
    user.app.window.services.ask_migration(ids, TaskKind.LIVE_MIGRATION, user.node(node).id)
    return user.sees(MigrateDialog)


def test_click_opens_the_week_of_a_warning_and_the_start_brings_the_live_graph_back(user_in) -> None:
    user = user_in(shared_peak())
    dialog = migrates(user, ["RDS2"], "A")
    sees_answer(user, dialog, Rating.WARNING)
    assert (open_topic(dialog), dialog.graphs.isVisible()) == (None, True)

    clicks_item(dialog, RowTopic.PEAK)

    assert open_topic(dialog) is RowTopic.PEAK
    assert not dialog.graphs.isVisible()
    assert_on_screen(dialog, LAPTOP)
    week = dialog.pictures.view.picture
    assert (week.resource, week.subject) == (Resource.MEMORY, "A")
    # Each guest needs 26 GB, and there are three of them in place of two.
    assert max(week.with_job) == pytest.approx(78 * GIB, rel=0.06)
    assert max(week.without_job) == pytest.approx(52 * GIB, rel=0.06)
    assert max(week.without_job) < week.limit < max(week.with_job)

    wait_for_color(dialog)

    dialog.accept()

    user.until(dialog.graphs.isVisible)
    assert open_topic(dialog) is None


def test_later_warning_opens_nothing_and_the_users_choice_stays(user_in) -> None:
    user = user_in(shared_peak())
    dialog = migrates(user, ["RDS2"], "C")
    sees_answer(user, dialog, Rating.GOOD)

    user.selects("Target node", "A")
    sees_answer(user, dialog, Rating.WARNING)
    assert open_topic(dialog) is None

    clicks_item(dialog, RowTopic.PEAK)
    user.presses("Processors")
    user.selects("Target node", "C")
    sees_answer(user, dialog, Rating.GOOD)
    assert open_topic(dialog) is RowTopic.PEAK
    assert (dialog.pictures.view.picture.resource, dialog.pictures.view.picture.subject) == (Resource.PROCESSORS, "C")

    user.presses("Live graph")
    assert dialog.graphs.isVisible()
    assert dialog.focusWidget() is dialog.banner.afterward.items[RowTopic.PEAK]


def test_picture_takes_the_place_of_the_overview_of_several_vms(user_in) -> None:
    user = user_in(shared_peak())
    dialog = migrates(user, ["RDS0", "RDS1"], "B")
    sees_answer(user, dialog, Rating.WARNING)
    clicks_item(dialog, RowTopic.PEAK)
    assert open_topic(dialog) is RowTopic.PEAK
    assert not dialog.several_vms.overview.isVisible()

    clicks_item(dialog, RowTopic.PEAK)

    assert dialog.several_vms.table.isVisible()
    assert not dialog.graphs.passes.isVisible()


def test_keyboard_and_screen_reader_reach_the_failover_of_each_node(user_in) -> None:
    user = user_in(two_full_nodes())
    user.right_clicks("WEB", "Import with new ID...")
    dialog = user.sees(ImportDialog)
    user.turns_on("Generalize the guest (Sysprep)")
    user.turns_on("Start it afterward")
    dialog.form.count.value = 5
    user.until(lambda: "ends-failover" in [answer.code for answer in dialog.answer.brief.afterward if answer.warns])
    item = dialog.banner.afterward.items[RowTopic.FAILOVER]
    stops = []
    for _ in range(40):
        dialog.focusNextChild()
        stops.append(dialog.focusWidget())
    assert item in stops

    QTest.keyClick(item, Qt.Key.Key_Return)

    assert dialog.job.phase is JobPhase.DRAFTING, "Enter hasn't started the job"
    assert QAccessible.queryAccessibleInterface(item).state().checked
    assert item.accessibleName().startswith("Afterward: No room")
    table = dialog.pictures.view.failover
    ratings = [(row.subject, row.without_job.rating, row.with_job.rating) for row in table.rows]
    assert ratings == [(name, Rating.GOOD, Rating.WARNING) for name in "AB"]
    assert "If A fails. Without the copies" in table.accessibleDescription()
    item.setFocus()
    for _ in range(8):
        dialog.focusNextChild()
        stops.append(dialog.focusWidget())
    assert table in stops, "the picture follows its item"


def test_add_disk_opens_on_its_stage_and_keeps_a_clicked_picture_while_the_user_types(user_in) -> None:
    user = user_in(filling_volume(free_gb=200))
    user.right_clicks("APP", "Add disk...")
    dialog = user.sees(AddDiskDialog)
    user.until(lambda: dialog.answer.brief.afterward)
    assert (open_topic(dialog), dialog.graphs.graph.isVisible()) == (None, True)
    clicks_item(dialog, RowTopic.SPACE)
    assert not dialog.graphs.graph.isVisible()

    for size in ("60 TB", "900 TB"):  # The second is more than a disk can have.
        user.types("Size", size)
        user.until(lambda: not dialog.job.draft.is_checking and not dialog.job.forecast.is_coming)
        dialog.redraw()
        assert open_topic(dialog) is RowTopic.SPACE
    user.types("Size", "100 GB")
    dialog.form["disk kind"].value = DiskKind.FIXED

    def has_shorter_time() -> bool:
        assert dialog.pictures.view.space.isVisible()
        return dialog.answer.brief.code == "space-runs-out"

    user.until(has_shorter_time)
    # Up to the last 3 %, the other 100 GB last 28 hours at 1 MB/s.
    assert dialog.pictures.view.space.full_text == "Critical in 28 hours"
    assert_on_screen(dialog, LAPTOP)
    wait_for_color(dialog)
    dialog.accept()
    user.until(dialog.graphs.graph.isVisible)


@pytest.mark.parametrize(("entry", "kind"), [("Add disk...", AddDiskDialog), ("Import with new ID...", ImportDialog)])
def test_picture_takes_the_place_of_the_stage_on_a_large_screen_too(user_in, entry: str, kind: type) -> None:
    user = user_in(filling_volume(free_gb=200), LARGE_SCREEN)
    user.right_clicks("APP", entry)
    dialog = user.sees(kind)
    user.until(lambda: dialog.answer.brief.afterward)
    assert (open_topic(dialog), dialog.graphs.graph.isVisible()) == (None, True)

    clicks_item(dialog, RowTopic.SPACE)

    assert (open_topic(dialog), dialog.graphs.graph.isVisible()) == (RowTopic.SPACE, False)
    user.until(lambda: dialog.pictures.view.space.plot.height() >= MAIN_PLOT_HEIGHT)
    assert dialog.graphs.height() <= dialog.graphs.parentWidget().height(), "nothing scrolls"


def test_dynamic_memory_opens_a_picture_only_on_a_click(user_in) -> None:
    demands_gb = {"APP": 16, "SQL": 20, "WEB": 16}
    lab = lab_of(nodes_of("ABC") + "".join(dynamic_vm(name, "A", need, need) for name, need in demands_gb.items()))
    lab.run(minutes=3)
    user = user_in(lab)
    user.right_clicks("APP", "Dynamic Memory...")
    dialog = user.sees(DynamicMemoryDialog)
    dialog.form.buffer.value = 200
    sees_answer(user, dialog, Rating.WARNING)
    assert open_topic(dialog) is None

    clicks_item(dialog, RowTopic.PEAK)

    assert not dialog.graphs.isVisible()
    assert [line.name for line in dialog.pictures.view.week.lines] == ["With or without it", "With buffers"]
