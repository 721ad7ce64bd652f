"""A lab's outage is replayed from its own history, and a promised gain is what Try in a lab gives."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.settings import FaultKind
from hvgui.cluster.results.incident import EvidenceSource, IncidentEvidence, VmRecovery
from hvgui.cluster.values.units import nanoseconds
from hvgui.engine.state.world import Recorder
from hvgui.lab.failures.trial import outages_in
from hvgui.lab.file.new_paths import free_path
from hvgui.lab.messages.errors import RestoreCanceledError
from hvgui.lab.replay.advice import PrecautionKind, ReplayLabOrder, ReplayOutcome, ReplayQuestion
from hvgui.lab.replay.answers import what_would_have_helped, write_replay_lab
from hvgui.lab.running.session import Session
from hvgui.requests.failover.resiliency import SetResiliency
from hvgui.requests.network.cluster_networks import HealNetwork, PartitionNetwork
from hvgui.requests.nodes.failures import CrashNode, PowerOnNode
from hvgui.requests.nodes.random_failures import StartChaos
from hvgui.requests.storage.sans import FailLun, RestoreLun
from tests.harness.answers.replayed_outages import cluster_with, down_seconds_in, vm_on

USUAL = (vm_on(1, "MAIL"), vm_on(1, "SAP"), vm_on(0, "WEB"))


class Trainer:
    """Works in a lab, and answers in this process what a worker would."""

    def __init__(self, session):
        self.session = session
        self.seen = Recorder()

    def do(self, *steps):
        """Make requests, and wait for numbers of seconds."""
        for step in steps:
            if isinstance(step, int | float):
                self.session.skip_to(self.session._loop.world.now_ns + nanoseconds(step))
                self.finish()
            else:
                assert self.finish(self.session.submit(step)).accepted
        return self

    def finish(self, answer=None):
        while self.session.work():
            pass
        self.seen.events += [event for frame in self.session.drain() for event in frame.events]
        return answer and answer.result(0)

    @property
    def outages(self):
        return outages_in(self.session._loop.world, self.seen)

    def _asked(self, account):
        question = ReplayQuestion(account or self.outages[-1], self.session._loop.world.now_ns)
        return self.finish(self.session._before_outage(question)), question

    def advice(self, account=None, on_progress=lambda _: None):
        source, question = self._asked(account)
        return what_would_have_helped(source, on_progress, question)

    def replay(self, precaution=None):
        source, question = self._asked(None)
        path = free_path(self.session.path.parent, "Replay")
        return write_replay_lab(source, lambda _: None, question, ReplayLabOrder("Replay", precaution), path)


@pytest.fixture
def lab(tmp_path):
    sessions = []

    def begin(record):
        sessions.append(Session.new(record, path=tmp_path / "own.hvlab"))
        return Trainer(sessions[-1])

    yield begin
    for session in sessions:
        session.close()


WINNERS = {
    PrecautionKind.ISOLATION_WAIT: (
        lambda: cluster_with(*USUAL),
        [1],
        "Wait 30 s for an isolated node: 3 min 30 s less for every VM",
        "But a network fault of more than 30 s then restarts VMs.",
    ),
    PrecautionKind.PRIORITY: (
        lambda: cluster_with(*(vm_on(1, f"APP{number}", "1 GB") for number in range(40)), nodes=2, wait_seconds=0),
        [1],
        "less for it",
        "longer.",
    ),
    PrecautionKind.ANTI_AFFINITY: (
        lambda: cluster_with(vm_on(1, "DC01"), vm_on(1, "DC02"), wait_seconds=30),
        [1],
        "Anti-affinity for DC01 and DC02: DC02 keeps running",
        "It takes 4 GB of memory on HOST",
    ),
    PrecautionKind.WITNESS: (
        lambda: cluster_with(*USUAL, nodes=4, has_witness=False),
        [1, 2],
        "A cloud witness: WEB keeps running, and MAIL and SAP come back instead of staying down",
        "It needs an Azure storage account",
    ),
    PrecautionKind.MEMORY: (
        lambda: cluster_with(vm_on(0, "SQL", "40 GB"), vm_on(1, "SAP", "32 GB"), nodes=2),
        [1],
        "16 GB more memory per node: SAP comes back instead of staying down",
        "You have to buy 32 GB",
    ),
}


@pytest.mark.slow(but=["PrecautionKind.ANTI_AFFINITY"])
@pytest.mark.parametrize("kind", PrecautionKind)
def test_each_change_wins_somewhere_and_the_lab_gives_what_was_promised(lab, kind):
    record, nodes, gain, price = WINNERS[kind]
    trainer = lab(record()).do(100.5, *map(CrashNode, nodes), 900)
    advice = trainer.advice()
    assert advice.outcome is ReplayOutcome.HELPED, advice.sentence
    best = advice.helpful[0]
    assert best.precaution.kind is kind
    assert gain in f"{best.precaution.title}: {best.gain}"
    assert price in best.price

    happened = {vm.name: vm.down_seconds for vm in trainer.outages[-1].vms}
    assert down_seconds_in(trainer.replay()) == happened
    tried = down_seconds_in(trainer.replay(best.precaution))
    assert set(best.effect.spared) == happened.keys() - tried.keys()
    for name, seconds in happened.items():
        if seconds is None:
            assert (name in best.effect.rescued) == (tried.get(name, 0) is not None)
        else:
            assert seconds - tried.get(name, 0) == pytest.approx(best.effect.saved_seconds.get(name, 0), abs=1)


def test_the_price_of_a_priority_is_the_vm_that_makes_room(lab):
    advice = lab(WINNERS[PrecautionKind.MEMORY][0]()).do(CrashNode(1), 900).advice()
    assert (advice.helpful[1].precaution.title, advice.helpful[1].price) == (
        "High priority for SAP",
        "SQL stays down instead.",
    )


def test_a_setting_made_at_the_instant_of_the_failure_belongs_to_the_cluster_before(lab):
    record = cluster_with(*USUAL)
    trainer = lab(record).do(SetResiliency(replace(record.resiliency, default_period_seconds=90)), CrashNode(1), 400)
    assert trainer.advice().helpful[0].gain == "1 min less for every VM"


@pytest.mark.slow
def test_lost_storage_is_repaired_at_its_time_and_nothing_helps(lab):
    record = cluster_with(*USUAL)
    trainer = lab(record).do(60, FailLun(record.volumes[0].lun), 200, RestoreLun(record.volumes[0].lun), 100)
    assert trainer.advice().outcome is ReplayOutcome.NOTHING_HELPS
    assert down_seconds_in(trainer.replay())["SAP"] == pytest.approx(200, abs=2)


def test_a_shorter_wait_names_the_vms_that_it_would_have_restarted(lab):
    trainer = lab(cluster_with(*USUAL)).do(60, PartitionNetwork(((1,),)), 200, HealNetwork(), 100)
    assert trainer.advice().helpful[0].price.startswith("MAIL and SAP restart instead of continuing.")


def test_nothing_is_promised_while_the_cluster_is_still_at_work(lab):
    trainer = lab(cluster_with(*USUAL)).do(CrashNode(1), 60)
    assert trainer.advice().outcome is ReplayOutcome.IN_PROGRESS
    assert down_seconds_in(trainer.replay())["SAP"] > 240


@pytest.mark.slow
def test_nothing_is_promised_when_the_replay_differs_or_cant_be_checked(lab):
    trainer = lab(cluster_with(*USUAL)).do(60, CrashNode(1), 400)
    account = trainer.outages[-1]
    mail, sap = sorted(account.vms, key=lambda vm: vm.name)
    logged = IncidentEvidence(time_ns=0, sentence="", source=EvidenceSource.WINDOWS_EVENT)
    cases = {
        "SAP was down for 10 min, and in the replay for": {"vms": (mail, replace(sap, down_seconds=600))},
        "SAP was only down in the replay.": {"vms": (mail,)},
        "WEB was down, but not in the replay.": {"vms": (mail, sap, replace(sap, name="WEB"))},
        "SAP only came back in the replay.": {"vms": (mail, replace(sap, recovery=VmRecovery.LEFT_OFF))},
        "SAP only had to restart in the replay.": {"vms": (mail, replace(sap, recovery=VmRecovery.RESUMED))},
        "the downtime of some VMs isn't known": {"vms": (mail, replace(sap, down_seconds=None))},
        "can't be checked": {"has_all_vms": False},
        "The cluster of that moment isn't known": {"began_ns": -1},
        "only read after the failure": {"evidence": (logged,)},
    }
    for words, changes in cases.items():
        advice = trainer.advice(replace(account, **changes))
        assert words in advice.sentence
        assert not advice.helpful


@pytest.mark.slow
def test_an_earlier_outage_is_replayed_without_the_next_one(lab):
    trainer = lab(cluster_with(*USUAL)).do(60, CrashNode(1), 400, PowerOnNode(1), 400, CrashNode(0), 400)
    assert set(trainer.advice(trainer.outages[0]).helpful[0].effect.saved_seconds) == {"MAIL", "SAP"}


def test_a_replay_whose_vm_stays_down_lasts_until_the_cluster_has_tried(lab):
    trainer = lab(WINNERS[PrecautionKind.MEMORY][0]()).do(CrashNode(1), 900)
    assert nanoseconds(240) < trainer.replay().ended_ns < nanoseconds(400)


@pytest.mark.slow
def test_an_undone_repair_isnt_replayed(lab):
    record = cluster_with(*USUAL)
    trainer = lab(record).do(60, FailLun(record.volumes[0].lun), 200)
    before_repair = list(trainer.seen.events)
    undone = trainer.do(RestoreLun(record.volumes[0].lun)).session.undo()
    while not undone.done():
        trainer.finish()
        trainer.session._wake.wait(0.1)
        trainer.session._wake.clear()
    trainer.seen.events = before_repair
    assert down_seconds_in(trainer.replay())["SAP"] is None


def test_progress_rises_and_canceling_ends_the_trials(lab):
    fractions = []

    def cancel_in_the_trials(fraction):
        fractions.append(fraction)
        if fraction > 0.2:
            raise RestoreCanceledError

    with pytest.raises(RestoreCanceledError):
        lab(cluster_with(*USUAL)).do(CrashNode(1), 400).advice(on_progress=cancel_in_the_trials)
    assert fractions == sorted(fractions)


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(1, 5))
def test_random_failures_replay_as_they_happened(lab, seed):
    kinds = tuple(kind for kind in FaultKind if kind is not FaultKind.DRIVE)
    trainer = lab(cluster_with(*USUAL)).do(StartChaos(faults_per_hour=5, kinds=kinds, chaos_seed=seed), 4 * 3600)
    outages = [outage for outage in trainer.outages if outage.vms and outage.ended_ns is not None]
    assert outages
    for outage in outages:
        advice = trainer.advice(outage)
        assert advice.outcome in (ReplayOutcome.HELPED, ReplayOutcome.NOTHING_HELPS), advice.sentence


@pytest.mark.slow
def test_a_longer_wait_says_that_the_vms_keep_running_without_a_network(lab):
    record = cluster_with(*USUAL, wait_seconds=30)
    record = replace(record, volumes=(replace(record.volumes[0], share=r"\\FS01\VMs"),))
    trainer = lab(record).do(60, PartitionNetwork(((1,),)), 100, HealNetwork(), 200)
    assert trainer.advice().helpful[0].gain == "MAIL and SAP keep running without a network"
