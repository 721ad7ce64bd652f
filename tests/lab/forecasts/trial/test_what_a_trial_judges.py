"""Which jobs a trial judges by what they leave behind, and what it says only once."""

from hvgui.cluster.results.afterward import ObservedAnswer, SpoiledWorkAnswer
from hvgui.cluster.results.assessment import Aspect
from hvgui.cluster.results.brief import RedundancyNote
from hvgui.cluster.results.harm import WILL_FAIL
from hvgui.cluster.results.rating import Rating
from hvgui.engine import run
from hvgui.engine.new_world import new_world
from hvgui.engine.state.world import Recorder, Silent
from hvgui.lab.forecasts.trial.job_trial import JobTrial
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.nodes.failures import CrashNode
from hvgui.requests.nodes.pause_and_drain import PauseNode
from hvgui.requests.nodes.shutdown import ShutDownCluster
from hvgui.requests.vms.lifecycle import TurnOffVm
from hvgui.requests.vms.settings import SetNotes
from tests.harness.clusters.changed_clusters import cluster_of, vm_on

MIGRATION = LiveMigrate(0, 1)


def _never():
    return False


def _world(*earlier, nodes=2):
    world = new_world(cluster_of(vm_on(0, 0, 1), vm_on(1, 1, 1), nodes=nodes).record(), 1)
    for request in earlier:
        assert run.apply(world, request, Silent()).accepted
    return world


def _ended(world, *requests, **options):
    trial = JobTrial(world, requests, Recorder(), **options)
    for request in requests:
        assert trial.apply(request).accepted
    trial.run_to_end(_never)
    return trial


def _redundancy_notes(trial):
    return [caveat for caveat in trial.find_harm(_never).caveats if isinstance(caveat, RedundancyNote)]


def test_failover_that_a_paused_node_ends_is_told_by_the_assessment_or_else_in_a_note():
    assessed = _ended(_world(), PauseNode(1))
    assert assessed.find_consequences(_never).about(Aspect.N_MINUS_1)
    assert _redundancy_notes(assessed) == []
    assert len(_redundancy_notes(_ended(_world(), SetNotes(0, "Too"), PauseNode(1)))) == 1


def test_simulation_that_lacks_vms_says_nothing_of_failover_or_findings():
    assert _redundancy_notes(_ended(_world(), PauseNode(1), is_whole=False)) == []
    answers = _ended(_world(), MIGRATION, is_whole=False).find_afterward(_never)
    assert not any(isinstance(answer, ObservedAnswer) for answer in answers)


def test_one_lasting_request_makes_the_job_answer_for_what_it_leaves():
    assert _ended(_world(), TurnOffVm(1), MIGRATION).find_harm(_never).afterward
    assert _ended(_world(), TurnOffVm(1)).find_harm(_never).afterward == ()


def test_failure_and_shutdown_of_the_cluster_do_not_answer_for_running_work():
    for request in (CrashNode(1), ShutDownCluster(force=True)):
        answers = _ended(_world(MIGRATION), request).find_afterward(_never)
        assert not any(isinstance(answer, SpoiledWorkAnswer) for answer in answers)


def test_only_the_jobs_own_task_makes_it_fail():
    harm = _ended(_world(nodes=3), MIGRATION, CrashNode(1)).find_harm(_never)
    assert (harm.fails, [(one.rating, *one.key) for one in harm.failures]) == (True, [(Rating.BAD, WILL_FAIL, "VM00")])
    assert not _ended(_world(MIGRATION, nodes=3), CrashNode(1)).find_harm(_never).fails


def test_job_that_has_not_ended_has_no_duration_and_is_not_complete():
    trial = JobTrial(_world(), (MIGRATION,), Recorder())
    trial.apply(MIGRATION)
    trial.run_to_end(_never, horizon_seconds=0.1)
    assert (trial.duration_seconds, trial.find_blackouts().is_complete) == (None, False)
