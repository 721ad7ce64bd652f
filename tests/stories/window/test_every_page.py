"""Every tab of every kind of object fits a laptop in light and dark, has a large picture, and works by keyboard."""

import pytest

from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import nanoseconds
from hvgui.gui.details.object_tabs import PAGES
from hvgui.gui.features.health.parts import HealthPart
from hvgui.gui.model.objects import Kind, Ref, link_ref, ref_of, tree_key
from hvgui.gui.model.tree import Inventory
from hvgui.gui.style.theme import colors
from hvgui.requests.nodes.failures import CrashNode
from tests.harness.window.cut_text import cut_texts
from tests.harness.window.fonts import OTHER_FONTS
from tests.harness.window.page_checks import out_of_reach, overflows, plain_tables, small_picture
from tests.harness.window.screens import LAPTOP, assert_on_screen, use_screen
from tests.harness.window.user_actions import cluster_of, select_object

pytestmark = pytest.mark.slow

SAMPLE = "todays-business"
SAMPLE_WITH_POOL = "hyperconverged"
TITLE_BAR_PIXELS = 30
FONTS_IN_DARK = OTHER_FONTS[::2]
"""The schemes take turns with the fonts, which is half the work of trying each pair."""


@pytest.fixture
def laptop(monkeypatch, each_font, request):
    use_screen(monkeypatch, LAPTOP)
    app = request.getfixturevalue("app")
    is_dark = request.node.callspec.params["each_font"] in FONTS_IN_DARK
    app.theme.apply("dark" if is_dark else "light")
    assert colors().is_dark is is_dark
    app.window.resize(LAPTOP.width(), LAPTOP.height() - TITLE_BAR_PIXELS)
    app.window.activateWindow()
    yield app
    app.theme.apply("light")


def first_of_each_kind(app):
    branches = Inventory(app.window.panes.cluster_view).branches()
    keys = [tree_key(Ref(Kind.CLUSTER))]
    for key in keys:
        keys += branches.children(key)
    refs = [*map(ref_of, keys), *(link_ref(*link) for link in cluster_of(app).links)]
    return {ref.kind: ref for ref in reversed(refs) if ref.kind in PAGES}


def pages_of(app, ref):
    """Open each tab of an object and each part of Health, and yield its name."""
    select_object(app, ref)
    details = app.window.panes.details
    for index in range(details.tabs.count()):
        details.tabs.setCurrentIndex(index)
        name = f"{ref.kind.name}, {details.tabs.tabText(index)}"
        if details.shown_tab is not details.health:
            yield name
            continue
        for part in HealthPart:
            if part is not HealthPart.CHANGES or app.bridge.following is not None:
                details.health.page.switch.buttons[part].click()
                yield f"{name}, {part.value}"


def assert_usable(qtbot, app, name):
    panes = app.window.panes

    def check():
        assert_on_screen(app.window, LAPTOP)
        faults = [*cut_texts(app.window), *overflows(panes.page), *small_picture(panes.page)]
        faults += plain_tables(panes.details)
        faults += out_of_reach(panes.page, panes.inventory.tree)
        assert faults == [], name

    qtbot.wait_for_answers()
    assert app.window.things_to_try.isVisible()
    qtbot.waitUntil(check)


def open_paused(qtbot, app, sample):
    earlier = app.window.panes
    app.window.services.open_sample(sample)
    qtbot.waitUntil(lambda: app.window.panes not in (None, earlier) and app.bridge.pace.playing)
    app.session.pause()
    qtbot.waitUntil(lambda: not app.bridge.pace.playing)


def fail_a_node(qtbot, app):
    """The cluster's pages then have the failure above them, and the events have an outage to show."""
    app.bridge.submit(CrashNode(NodeId(0)))
    qtbot.waitUntil(lambda: not cluster_of(app).nodes[NodeId(0)].has_power)
    app.bridge.skip_to(app.bridge.time_ns + nanoseconds(30))
    qtbot.waitUntil(lambda: app.window.panes.cluster_view.what_happened().outages)


def test_every_page_fits_and_works_by_keyboard(qtbot, laptop):
    # A folder and a saved search have the tabs of all VMs.
    unseen = PAGES.keys() - {Kind.FOLDER, Kind.SEARCH}

    def visit_unseen():
        for kind, ref in first_of_each_kind(laptop).items():
            if kind in unseen:
                unseen.remove(kind)
                for name in pages_of(laptop, ref):
                    assert_usable(qtbot, laptop, name)

    visit_unseen()
    fail_a_node(qtbot, laptop)
    unseen |= {Kind.CLUSTER, Kind.EVENTS}
    visit_unseen()
    open_paused(qtbot, laptop, SAMPLE_WITH_POOL)
    visit_unseen()
    assert not unseen, "no sample has such an object"
