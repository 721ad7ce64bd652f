"""The answer of Plan maintenance leaves the details to the list below it."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.results.harm import Harm, HarmKind, VmHarm
from hvgui.cluster.results.maintenance_plan import Stage
from hvgui.cluster.values.ids import VmId
from hvgui.engine.new_world import new_world
from hvgui.gui.features.nodes.maintenance import answer
from hvgui.lab.maintenance.planning import plan_maintenance
from tests.harness.clusters.small_cluster import small_record, small_vm

pytestmark = pytest.mark.slow


@pytest.fixture(scope="module")
def first_run():
    world = new_world(small_record((small_vm(0), small_vm(1, owner=1)), 3, PROFILES["2022"]))
    return plan_maintenance(world, stages=()), world.cluster


def test_unfinished_plan_names_only_what_keeps_it_from_being_green(first_run):
    forecast, cluster = first_run
    assert answer.forecast_answer(forecast, cluster).outcome == "Further runs have yet to confirm that."
    with_range = replace(forecast, stages=(Stage.RANGE,))
    assert "failure of a node" in answer.forecast_answer(with_range, cluster).outcome


def test_lesser_harm_is_not_repeated_below_the_findings(first_run, monkeypatch):
    down = VmHarm(VmId(0), "VM00", HarmKind.STOP, 0, 60.0)
    noticed = VmHarm(VmId(1), "VM01", HarmKind.POSSIBLE_BLACKOUT, 0, 11.0)
    monkeypatch.setattr(answer, "harm_of_plan", lambda *_: Harm((down, noticed)))
    brief = answer.forecast_answer(*first_run)
    assert (brief.sentence, brief.remarks) == ("VM00 would be down", ())
