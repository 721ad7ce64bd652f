"""A site and its storage fail in the window, and are restored in one step."""

from __future__ import annotations

from collections.abc import Callable

import pytest
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.rules.quorum import FaultDomain
from hvgui.cluster.values.ids import NodeId, SanId
from hvgui.exchange.building.samples import sample
from hvgui.gui.cards.view import CardsView
from hvgui.gui.details.pane import PAGES
from hvgui.gui.details.properties import properties
from hvgui.gui.details.state_line import state_line
from hvgui.gui.features.health.what_if.panel import WhatIfPanel
from hvgui.gui.model.objects import Kind, Ref, node_ref, place_ref, vm_ref
from hvgui.gui.shell.application import Application
from hvgui.gui.widgets.question import Question
from site_labs import SOUTH, stored, two_sites
from user_actions import cluster_of, press, run_command, select_object, visible_page, visible_widget


def test_a_site_fails_and_is_restored_from_the_tree(
    qtbot: QtBot, furnished: Callable[[ClusterRecord], Application]
) -> None:
    app = furnished(two_sites(stored(0, 0, SOUTH), stored(1, 2)))
    cluster, view = cluster_of(app), app.window.context.cluster_view
    assert view is not None
    select_object(app, Ref(Kind.SAN, 0))
    run_command(app, "san.settings")
    page = visible_page(app, "san settings")
    page["site"].value = "South"
    press(qtbot, page)
    qtbot.waitUntil(lambda: cluster.sans[SanId(0)].site == "South")
    south = place_ref(FaultDomain("South"))
    select_object(app, south)
    assert state_line(view, south).rest == "Site with 2 nodes, 1 virtual machine, 2 storage systems."
    nodes, vms, luns = (list(rows(south, view)) for _, rows in PAGES[Kind.PLACE].tables)
    assert (len(nodes), vms, len(luns)) == (2, [vm_ref(1)], 2)
    rows = dict(row for _, section in properties(view, vm_ref(0)) for row in section)
    assert rows["Site and rack"] == "North, R1, C1, stored in South"
    run_command(app, "place.fail")
    dialog = visible_widget(app, Question)
    dialog.accept()
    qtbot.waitUntil(lambda: not cluster.sans[SanId(0)].up)
    assert state_line(view, south).state == "Failed."
    qtbot.waitUntil(app.window.registry.actions["place.restore"].isEnabled)
    run_command(app, "place.restore")
    qtbot.waitUntil(lambda: cluster.sans[SanId(0)].up)
    run_command(app, "place.what-if")
    what_if = visible_widget(app, WhatIfPanel)
    qtbot.waitUntil(lambda: what_if.scenario.currentText() == "The site South fails")


@pytest.mark.thorough
def test_question_before_a_failure_fits_its_text_and_counts_votes_once(
    qtbot: QtBot, furnished: Callable[[ClusterRecord], Application]
) -> None:
    app = furnished(sample("small-business"))
    select_object(app, node_ref(NodeId(0)))
    run_command(app, "node.crash")
    qtbot.waitUntil(lambda: any(one.isVisible() for one in app.window.findChildren(Question)))
    dialog = visible_widget(app, Question)
    answer = dialog.answer
    qtbot.waitUntil(lambda: "None stays offline." in answer.text)
    assert answer.text.count("2 of 3 votes") == 1
    failing, *others = dialog.findChild(CardsView).placed.picture.cards
    assert failing.state == "Fails"
    assert {tile.vm for card in others for tile in card.tiles if tile.is_outline} == {t.vm for t in failing.tiles}
    rests_on = answer.details.links[-1]
    assert not answer.details.lines.isVisible()
    rests_on.click()
    assert answer.details.lines.isVisible() and "Not checked: applications" in answer.details.lines.text()
    banner, words = answer.banner, answer.banner.words

    def fits() -> bool:
        is_whole = banner.height() >= words.height() >= words.heightForWidth(words.width())
        return is_whole and dialog.height() == dialog.heightForWidth(dialog.width())

    qtbot.waitUntil(fits)


@pytest.mark.thorough
def test_question_before_the_failure_of_two_nodes_has_one_answer_and_its_picture(
    qtbot: QtBot, furnished: Callable[[ClusterRecord], Application]
) -> None:
    app = furnished(sample("todays-business"))
    select_object(app, node_ref(NodeId(0)))
    app.window.context.refs = (node_ref(NodeId(0)), node_ref(NodeId(1)))
    app.window.registry.refresh()
    run_command(app, "node.crash")
    qtbot.waitUntil(lambda: any(one.isVisible() for one in app.window.findChildren(Question)))
    dialog, cluster = visible_widget(app, Question), cluster_of(app)

    def check() -> None:
        cards = dialog.findChild(CardsView).placed.picture.cards
        assert [card.state == "Fails" for card in cards[:3]] == [True, True, False]
        arriving = {tile.vm for card in cards for tile in card.tiles if tile.is_outline}
        assert {cluster.vms[vm].owner for vm in arriving} == {0, 1}

    qtbot.waitUntil(check)
    assert "run again after" in dialog.answer.text
    dialog.reject()
