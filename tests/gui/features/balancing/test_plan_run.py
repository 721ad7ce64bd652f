"""Plans that the window runs in a real session on random clusters: every step is possible."""

import tempfile
from pathlib import Path

import pytest
from hypothesis import HealthCheck, given, settings

from hvgui.cluster.records.balancing import Policy
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.results.balance_plan import LoadBasis
from hvgui.engine.balancing.planner import Wish
from hvgui.engine.new_world import new_world
from hvgui.gui.features.balancing.balance.draft import draft_of_plan
from hvgui.gui.features.balancing.balance.job import BalanceJob
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.bridge import Bridge
from hvgui.lab.forecasts.nodes.balancing import plan_balance
from hvgui.lab.running.session import Session
from tests.harness.clusters.random_clusters import SEEDS, random_cluster

pytestmark = pytest.mark.slow

_MAX_STEPS = 5_000
PATIENT = settings(max_examples=6, deadline=None, suppress_health_check=list(HealthCheck))


def _run_plan(record: ClusterRecord, wish: Wish, folder: Path) -> None:
    session = Session.new(record, seed=3, path=folder / "drawn.hvlab")
    bridge = Bridge(session)
    try:
        plan = plan_balance(new_world(record, 3), wish, LoadBasis.USUAL)
        if not plan.moves:
            return
        job = BalanceJob(bridge)
        job.set_draft(draft_of_plan(plan, bridge.cluster))
        job.send()
        session.pause()
        for _ in range(_MAX_STEPS):
            while session.work():
                pass
            bridge.tick()
            if not job.phase.is_active or job.is_waiting:
                break
            session.step()
        assert job.phase is JobPhase.DONE, job.hindrance or job.change
        assert not job.skipped
        for row in plan.nodes:
            assert len(bridge.cluster.vms_on(row.node)) == row.vms_after
    finally:
        bridge.stop()
        session.close()
        bridge.deleteLater()


@PATIENT
@given(SEEDS)
def test_every_plan_step_is_possible_when_its_turn_comes(qapp: object, seed: int) -> None:
    policy = (Policy.SPREAD, Policy.PACK)[seed % 2]
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as folder:
        _run_plan(random_cluster(seed), Wish(policy=policy), Path(folder))
