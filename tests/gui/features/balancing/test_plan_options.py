"""The options of a plan: what each field means to the planner, and how the first row summarizes them."""

from __future__ import annotations

from collections.abc import Iterator

import pytest
from msgspec.structs import replace
from PySide6.QtCore import Qt
from pytestqt.qtbot import QtBot

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.balancing import Policy
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.engine.balancing.planner import Wish
from hvgui.gui.features.balancing.optimize.plan_run import PlanOptions
from hvgui.gui.features.balancing.optimize.window import PlanOptionsForm
from hvgui.gui.style.icons import forget_icons
from hvgui.lab.forecasts.balancing import LoadBasis
from small_cluster import small_record, small_vm


@pytest.fixture
def form(qtbot: QtBot) -> Iterator[PlanOptionsForm]:
    made = PlanOptionsForm(Cluster(small_record((small_vm(0), small_vm(1)), nodes=3)))
    qtbot.addWidget(made)
    yield made
    forget_icons()


def test_form_starts_with_the_planner_defaults(form: PlanOptionsForm) -> None:
    assert form.question() == PlanOptions(Wish(skips_small_gains=True), LoadBasis.USUAL)
    assert form.said.text() == ""
    assert form.panel.isHidden()
    form.more.click()
    assert not form.panel.isHidden()


def test_every_field_applies_and_signals_a_change(form: PlanOptionsForm, qtbot: QtBot) -> None:
    with qtbot.waitSignal(form.changed):
        form.most.value = 3
    with qtbot.waitSignal(form.changed):
        form.worth.value = 0.002
    with qtbot.waitSignal(form.changed):
        form.covers.value = False
    with qtbot.waitSignal(form.changed):
        form.toggle_emptied(NodeId(2))
    with qtbot.waitSignal(form.changed):
        form.leave((VmId(1), VmId(1)))
    with qtbot.waitSignal(form.changed):
        form.loads.value = LoadBasis.NOW
    wish = Wish(
        score_per_second=0.002,
        most_moves=3,
        keep_covered=False,
        emptied=frozenset({NodeId(2)}),
        stay=frozenset({VmId(1)}),
    )
    assert form.question() == PlanOptions(replace(wish, skips_small_gains=True), LoadBasis.NOW)
    parts = ("maximum 3 migrations", "1 node to empty", "1 virtual machine not moved", "N-1 capacity not required")
    assert form.said.text() == ", ".join(parts)
    form.toggle_emptied(NodeId(2))
    form.stay.item(0).setCheckState(Qt.CheckState.Unchecked)
    assert form.said.text() == "maximum 3 migrations, N-1 capacity not required"


def test_fields_irrelevant_to_the_goal_are_disabled_with_a_reason(form: PlanOptionsForm) -> None:
    assert not form.least.isEnabled()
    assert form.least.toolTip() == "Only available for the goal Fewest nodes."
    form.policy.value = Policy.PACK
    form.least.value = 1
    assert form.question().wish == Wish(policy=Policy.PACK, least_nodes=1, skips_small_gains=True)
    for field in (form.most, form.worth, form.covers):
        assert not field.isEnabled()
        assert field.toolTip() == "Only available for the goal Even load."
