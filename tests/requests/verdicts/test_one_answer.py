"""The rule, the simulation, the window and the validation say the same about one failure of a real cluster."""

from pathlib import Path

import pytest

from hvgui import Lab
from hvgui.cluster.results.assessment import Aspect
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.what_if import WhatIfCase, WhatIfKind
from hvgui.cluster.values.ids import NodeId
from hvgui.gui.details.failure_forecast import failure_forecast_of
from hvgui.lab.health.check import validate
from hvgui.lab.validation.running import ALL_TESTS, ValidationPlan
from hvgui.lab.what_if.trial import remaining_capacity, run_trial
from hvgui.requests.failover_rules.n_minus_1 import SpareCapacity
from hvgui.requests.verdicts.assessment import assess

NOVEMBER = Path(__file__).parents[2] / "data" / "inventories" / "november.json"


@pytest.mark.slow
def test_every_place_says_that_exch02_gives_way_to_erpsql01_when_hv05_fails() -> None:
    world = Lab.inventory(NOVEMBER).world
    cluster = world.cluster
    node = next(node.id for node in cluster.nodes.values() if node.name == "HV05")
    erp, mail = (next(vm for vm in cluster.vms.values() if vm.name == name) for name in ("ERPSQL01", "EXCH02"))
    found = SpareCapacity(cluster).in_detail((node,))
    assert found.why == "EXCH02 is saved and stays offline to make room for ERPSQL01"
    trial = run_trial(world, WhatIfCase(WhatIfKind.CRASH, (node,)))
    assert [fate.vm for fate in trial.clustered_down] == list(found.offline) == [mail.id]
    page = failure_forecast_of(cluster, erp, trial)
    assert f"restarts on {cluster.nodes[found.restarts[erp.id]].name}" in page.verdict
    assert (page.tone, "EXCH02" in page.why) == (Rating.BAD, True)
    tests = tuple(test for test in ALL_TESTS if test.id == "cluster.spare-memory")
    told = [finding.sentence for finding in validate(cluster, ValidationPlan(tests)).results[0].findings]
    assert f"If HV05 fails, {found.why}." in told
    assert "HV05" in assess(cluster).about(Aspect.N_MINUS_1)[0].sentence
    room = remaining_capacity(cluster)
    assert room is not None
    assert room.covered == 0


def test_a_vms_page_names_what_its_new_node_is_short_of_as_the_trial_does() -> None:
    world = Lab.sample("small-business").world
    cluster = world.cluster
    trial = run_trial(world, WhatIfCase(WhatIfKind.CRASH, (NodeId(0),)))
    (full,) = (one for one in trial.troubles if one.aspect in (Aspect.MEMORY, Aspect.PROCESSORS))
    assert full.aspect is Aspect.MEMORY
    pages = {fate: failure_forecast_of(cluster, cluster.vms[fate.vm], trial) for fate in trial.fates}
    assert {fate.node == full.node for fate in pages} == {True, False}
    for fate, page in pages.items():
        assert [remark.text for remark in page.remarks] == [full.forecast] * (fate.node == full.node)
        assert "overloaded" not in page.why
