"""The Switch tab shows that one ARP packet tells the switch where a VM is now."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.network import LabSurroundings
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.engine import run
from hvgui.engine.new_world import new_world
from hvgui.engine.state.world import Recorder
from hvgui.gui.features.network.switch_learning.answer import switch_answer
from hvgui.gui.features.network.switch_learning.layout import MIN_HEIGHT, MIN_WIDTH, lay_out_switch
from hvgui.gui.features.network.switch_learning.story import SwitchStage, tell_switch_story
from hvgui.gui.features.network.switch_learning.tab import SwitchTab
from hvgui.gui.model.objects import Kind, Ref
from hvgui.lab.importing.samples import load_sample
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import QuickMigrate
from hvgui.requests.nodes.failures import CrashNode
from tests.harness.clusters.small_cluster import small_record, small_vm
from tests.harness.window.user_actions import visible_widget

pytestmark = pytest.mark.slow

FS01 = VmId(0)
NODE2 = NodeId(1)


def _open_tab(app):
    app.window.services.show_tab(Ref(Kind.NETWORKS), "switch")
    return visible_widget(app, SwitchTab)


def _skip_to(qtbot, app, seconds):
    app.bridge.skip_to(seconds * NANOSECONDS)
    qtbot.waitUntil(lambda: app.bridge.time_ns >= seconds * NANOSECONDS)


@pytest.mark.parametrize(
    ("migration", "stages", "rating"),
    [
        (LiveMigrate, ("COPYING", "PAUSED", "ANNOUNCING"), Rating.GOOD),
        (QuickMigrate, ("PAUSED",), Rating.WARNING),
    ],
)
def test_packets_go_to_the_old_port_until_the_arp_packet(migration, stages, rating):
    world = new_world(load_sample("article-lab").record)
    sink = Recorder()
    run.apply(world, migration(FS01, NODE2), sink)
    seen = {}
    while world.cluster.tasks:
        story = tell_switch_story(world.cluster, None)
        assert (story.vm.id, story.known.port, story.other.port) == (FS01, 1, 3)
        assert switch_answer(world.cluster, story).rating is Rating.IN_PROGRESS
        seen[story.stage.name] = None
        run.step(world, sink)
    assert tuple(seen) == stages
    while not sink.tasks:
        run.step(world, sink)
    story = tell_switch_story(world.cluster, sink.tasks[-1])
    assert (story.old_port, story.known.port) == (1, 3)
    assert switch_answer(world.cluster, story).rating is rating


def test_vm_that_has_lost_its_network_is_not_green():
    record = load_sample("article-lab").record
    links = tuple(replace(link, up=link.key != (0, 0)) for link in record.links)
    cluster = new_world(replace(record, links=links)).cluster
    assert switch_answer(cluster, tell_switch_story(cluster, None)).rating is Rating.WARNING


@pytest.mark.parametrize("change", [{"mac": ""}, {"network": None, "switch": None}])
def test_there_is_no_picture_without_an_address_or_a_port(change):
    record = load_sample("article-lab").record
    vms = tuple(replace(vm, adapters=(replace(vm.adapters[0], **change),)) for vm in record.vms)
    assert tell_switch_story(new_world(replace(record, vms=vms)).cluster, None) is None


@pytest.mark.parametrize(("node_count", "vm_count"), [(1, 1), (2, 1), (6, 9)])
def test_at_most_two_nodes_are_drawn_and_no_vm_is_left_uncounted(node_count, vm_count):
    adapter = load_sample("article-lab").record.vms[0].adapters[0]
    vms = tuple(replace(small_vm(number, gigabytes=1), adapters=(adapter,)) for number in range(vm_count))
    cluster = new_world(replace(small_record(vms, node_count), surroundings=LabSurroundings("Switch"))).cluster
    story = tell_switch_story(cluster, None)
    layout = lay_out_switch(cluster, story, MIN_WIDTH, MIN_HEIGHT)
    assert len(layout.nodes) == min(2, node_count)
    assert 1 + sum(len(places.neighbors) + places.more_count for places in layout.nodes.values()) == vm_count


def test_tab_follows_the_vm_that_moved_last(qtbot, furnished):
    app = furnished(load_sample("article-lab").record)
    tab = _open_tab(app)
    assert tab.picture.story.stage is SwitchStage.RESTING
    assert tab.banner.remedy_button.text() == "Migrate FS01..."

    app.bridge.submit(QuickMigrate(FS01, NODE2))
    qtbot.waitUntil(lambda: tab.picture.story.stage is SwitchStage.PAUSED)
    stages = set()
    app.window.panes.cluster_view.refreshed.connect(lambda: stages.add(tab.picture.story.stage))
    for seconds in range(30, 45):  # The result only comes when the video plays again.
        _skip_to(qtbot, app, seconds)
        app.window.panes.cluster_view.flush()
    assert SwitchStage.RESTING not in stages
    _skip_to(qtbot, app, 120)
    qtbot.waitUntil(lambda: "4 of 4 connections lost" in tab.banner.words.accessibleName())
    assert [tab.table.currentItem().text(column) for column in (1, 2)] == ["FS01", "1 → 3"]
    assert not tab.picture.grab().isNull()

    app.bridge.submit(CrashNode(NODE2))
    _skip_to(qtbot, app, 600)
    qtbot.waitUntil(lambda: tab.picture.story is not None and tab.picture.story.stage is SwitchStage.RESTING)
    assert (tab.picture.story.known.port, tab.picture.story.old_port) == (1, None)


def test_lab_that_names_no_switch_has_no_such_tab(furnished):
    app = furnished(small_record())
    app.window.services.show_tab(Ref(Kind.NETWORKS), "switch")
    assert app.window.panes.details.shown_tab.objectName() == "map"
