"""A label stands for one quantity, and a state has one color, wherever they are shown."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.vm_settings import LoadCurve
from hvgui.cluster.results.rating import NEUTRAL, Rating
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.exchange.building.samples import sample
from hvgui.gui.details.tiles import tiles
from hvgui.gui.details.vm.hardware_parts import memory_part
from hvgui.gui.details.vm.history import VmHistory
from hvgui.gui.features.overview.small_graphs import SmallGraphs
from hvgui.gui.model.objects import Kind, Ref, vm_ref
from hvgui.gui.model.tree_text import cell_icon
from hvgui.gui.shell.menus.all_commands import BY_ID
from hvgui.gui.tables.vm_columns import VM_TABLE
from hvgui.requests.vms.memory_and_processors import SetLoad
from tests.harness.clusters.small_cluster import small_record, small_vm
from tests.harness.engine.memory_labs import memory_record
from tests.harness.window.every_dialog import dialogs_of, wait_for_all_work
from tests.harness.window.user_actions import select_object, visible_widget

pytestmark = pytest.mark.slow


def _skip(qtbot, app, seconds):
    end_ns = app.bridge.time_ns + seconds * NANOSECONDS
    app.bridge.skip_to(end_ns)
    qtbot.waitUntil(lambda: app.bridge.latest is not None and app.bridge.latest.time_ns >= end_ns - NANOSECONDS)


def _overview_tile(app, vm):
    cards = app.window.panes.details.overview.cards.placed.picture.cards
    return next(tile for card in cards for tile in card.tiles if tile.vm == vm.id)


def test_overview_and_summary_have_the_same_memory_in_use(qtbot, furnished):
    app = furnished(small_record())
    select_object(app, Ref(Kind.CLUSTER))
    _skip(qtbot, app, 3)
    graphs = visible_widget(app, SmallGraphs)
    graphs.refresh()
    figures = {tile.caption: tile.figure for tile in tiles(app.window.context.cluster_view, Ref(Kind.CLUSTER))}
    memory = graphs.graphs[1]
    assert figures[memory.title] == memory.figure == "8 of 64 GB"


def test_starving_vm_has_one_color_until_it_has_enough(qtbot, furnished):
    app = furnished(sample("article-lab"))
    view = app.window.context.cluster_view
    usual = next(vm for vm in view.cluster.vms.values() if vm.name == "APP01")
    ref = vm_ref(usual.id)
    app.bridge.submit(SetLoad(usual.id, replace(usual.load, memory=LoadCurve(level=20.0))))
    _skip(qtbot, app, 120)
    qtbot.waitUntil(lambda: _overview_tile(app, usual).tone is Rating.WARNING)
    select_object(app, ref)
    vm = view.cluster.vms[usual.id]
    tones = {
        "tree": cell_icon(view, ref)[1],
        "list": VM_TABLE.column("name").icon(view, vm)[1],
        "column": VM_TABLE.column("memory-status").tint(view, vm),
        "tile": memory_part(view, view.cluster.vms[ref.vm]).tone,
        "status line": app.window.panes.page.status_line.status.tone,
    }
    for name, dialog in dialogs_of(app, [BY_ID["vm.memory"]], selection=(ref,)):
        wait_for_all_work(qtbot, app, dialog)
        dialog.redraw()
        tones[name] = dialog.answer.brief.rating
    assert tones == dict.fromkeys((*tones, "vm.memory"), Rating.WARNING)
    app.bridge.submit(SetLoad(usual.id, usual.load))
    _skip(qtbot, app, 10)
    qtbot.waitUntil(lambda: cell_icon(view, ref)[1] is Rating.GOOD)


@pytest.mark.parametrize("vms", [(), (small_vm(0, 0), small_vm(1, 1))], ids=["empty", "balanced"])
def test_job_with_nothing_to_do_is_neither_a_warning_nor_unknown(qtbot, furnished, vms):
    app = furnished(small_record(vms))
    commands = [BY_ID[name] for name in ("cluster.balance", "vm.memory", "vm.move-storage", "node.drain")]
    answers = {}
    for name, dialog in dialogs_of(app, commands):
        wait_for_all_work(qtbot, app, dialog)
        dialog.redraw()
        if not dialog.job.draft.requests or not vms:
            answers[name] = dialog.answer.brief
    assert "cluster.balance" in answers
    assert [brief.text for brief in answers.values() if brief.rating not in (NEUTRAL, Rating.GOOD)] == []


def test_static_vm_shows_its_whole_demand_and_turns_amber_at_the_threshold_of_health(qtbot, furnished):
    vms = []
    for number, level in enumerate((1.05, 1.5)):
        vm = small_vm(number)
        vms.append(replace(vm, load=replace(vm.load, memory=LoadCurve(level=level))))
    app = furnished(memory_record(vms))
    app.window.resize(1600, 1000)
    view = app.window.context.cluster_view
    _skip(qtbot, app, 5)
    qtbot.waitUntil(lambda: view.starving == {1})
    assert [memory_part(view, vm).tone for vm in vms] == [None, Rating.WARNING]
    select_object(app, vm_ref(1))

    def drawn_bytes():
        drawings = (graphs.memory.drawing for graphs in app.window.findChildren(VmHistory))
        return [drawing.lines[1][1].max(initial=0) for drawing in drawings if drawing]

    qtbot.waitUntil(lambda: 1.5 * vms[1].assigned_bytes in drawn_bytes())
