"""A forecast rests while the lab only drifts a little, and is renewed after each kind of change that matters."""

from concurrent.futures import Future

import numpy as np
import pytest
from msgspec.structs import replace
from PySide6.QtCore import QTimer

from hvgui.cluster.records.events import Event, Level
from hvgui.cluster.records.storage import NodeDrive
from hvgui.cluster.records.tasks import Phase, Task, TaskKind, TaskState
from hvgui.cluster.results.metrics import MetricsSample
from hvgui.cluster.values.units import GIB, MIB, NANOSECONDS
from hvgui.gui.features.failures.draft import FailureDraft
from hvgui.gui.features.failures.job import FailureJob
from hvgui.gui.features.vms.import_vm.kept_failures import KeptFailures
from hvgui.gui.jobs.request_job import RequestJob
from hvgui.gui.model.drift import DRIFT_SECONDS
from hvgui.gui.model.forecast_basis import MAX_AGE_SECONDS, ForecastBasis
from hvgui.lab.drafts.draft import CheckedRequest, Draft
from hvgui.lab.forecasts.preview import Preview
from hvgui.lab.messages.frames import FollowingStatus
from hvgui.requests.core.problems import Problem
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.nodes.failures import CrashNode

OWN_VM, OTHER_VM = 0, 1
REQUEST = LiveMigrate(OWN_VM, to=2)
DRIVE = NodeDrive(0, "D:\\", 200 * GIB, 100 * GIB)
TASK = Task(1, TaskKind.SAVE, OTHER_VM, 0, 0, TaskState.RUNNING, Phase.SAVING, 0, 0, 0)
LOADS = {
    "node_cpu_share": 0.3,
    "node_sent_bytes_per_second": 50e6,
    "lun_iops": 2000.0,
    "lun_bytes_per_second": 20e6,
    "vm_cpu_wanted_share": 0.2,
    "vm_memory_demand_bytes": 2.0 * GIB,
    "vm_iops_wanted": 100.0,
}


class OpenDraft:
    """A job whose draft has its answer, in a running lab."""

    def __init__(self, bridge, session) -> None:
        self.bridge = bridge
        self.session = session
        self.cluster = session.cluster
        self.answers: list[Future] = []
        session.preview = self._preview
        session.play()
        session.put(DRIVE)
        self.measure()
        bridge.tick()
        self.job = RequestJob(bridge, (OWN_VM,))
        self.timer = self.job.forecast.findChild(QTimer, "preview")
        self.check()
        self.job.watch()
        self.answer()

    def _preview(self, _question, _start) -> Future:
        self.answers.append(Future())
        return self.answers[-1]

    def answer(self) -> None:
        self.timer.timeout.emit()
        self.answers[-1].set_result(Preview(0, (), np.zeros(0), {}))
        self.bridge.tick()

    def check(self, *problems: Problem) -> None:
        self.job.set_draft(Draft(requests=(REQUEST,), checks=(CheckedRequest(REQUEST, problems),)))

    def let_pass(self, seconds: int) -> None:
        self.session.time_ns += seconds * NANOSECONDS
        self.session.say()
        self.bridge.tick()

    def measure(self, name: str = "", factor: float = 1.0, row: int = OWN_VM) -> None:
        columns = {load: np.full(3, value) for load, value in LOADS.items()}
        if name:
            columns[name][row] *= factor
        unwatched = ("node_memory_bytes", "node_received_bytes_per_second", "vm_cpu_share", "vm_memory_bytes")
        columns |= dict.fromkeys(unwatched, np.zeros(3))
        self.session.say(samples=(MetricsSample(self.session.time_ns, **columns),))

    def assign(self, vm: int, more_bytes: int) -> None:
        record = self.cluster.vms[vm]
        self.session.put(replace(record, assigned_bytes=record.assigned_bytes + more_bytes))

    def fill_node(self, share_of_room: float) -> None:
        self.assign(OTHER_VM, round(share_of_room * self.cluster.free_bytes_on(self.cluster.vms[OTHER_VM].owner)))

    def fill_volume(self, share_of_room: float) -> None:
        volume = self.cluster.volumes[0]
        more_bytes = round(share_of_room * (volume.size_bytes - volume.used_bytes))
        self.session.put(replace(volume, used_bytes=volume.used_bytes + more_bytes))

    def change(self, record, **values) -> None:
        self.session.put(replace(record, **values))


@pytest.fixture
def draft(office_bridge, mock_session):
    draft = OpenDraft(office_bridge, mock_session)
    draft.let_pass(DRIFT_SECONDS)
    assert draft.job.forecast.is_current
    assert not draft.timer.isActive()
    yield draft
    draft.job.unwatch()


LITTLE_DRIFT = {
    "time": lambda draft: draft.let_pass(MAX_AGE_SECONDS - DRIFT_SECONDS - 1),
    "memory of a node": lambda draft: draft.fill_node(0.005),
    "space of a volume": lambda draft: draft.fill_volume(0.005),
    "space of a drive": lambda draft: draft.change(DRIVE, free_bytes=DRIVE.free_bytes - MIB),
    "load of another VM": lambda draft: draft.measure("vm_cpu_wanted_share", 3.0, OTHER_VM),
    "the same checks": lambda draft: draft.check(),
    **{name: lambda draft, name=name: draft.measure(name, 1.05) for name in LOADS},
}
CHANGES = {
    "time": lambda draft: draft.let_pass(MAX_AGE_SECONDS - DRIFT_SECONDS),
    "pause": lambda draft: draft.session.pause(),
    "request": lambda draft: draft.session.command("Crash NODE1"),
    "event": lambda draft: draft.session.say(events=(Event(1, 0, Level.INFORMATION, "test", "A node is down."),)),
    "task begins": lambda draft: draft.session.put(TASK),
    "task ends": lambda draft: draft.session.say(ended_tasks=(replace(TASK, state=TaskState.SUCCEEDED),)),
    "node": lambda draft: draft.change(draft.cluster.nodes[2], silent_since_ns=1),
    "VM": lambda draft: draft.change(draft.cluster.vms[OTHER_VM], name="OTHER"),
    "VM is removed": lambda draft: draft.session.remove(OTHER_VM),
    "volume": lambda draft: draft.change(draft.cluster.volumes[0], moving_to=1),
    "drive": lambda draft: draft.change(DRIVE, size_bytes=300 * GIB),
    "memory of its own VM": lambda draft: draft.assign(OWN_VM, 2 * MIB),
    "memory of a node": lambda draft: draft.fill_node(0.02),
    "memory of a node, in steps": lambda draft: [(draft.fill_node(0.005), draft.bridge.tick()) for _ in range(3)],
    "space of a volume": lambda draft: draft.fill_volume(0.02),
    "space of a drive": lambda draft: draft.change(DRIVE, free_bytes=DRIVE.free_bytes - 2 * GIB),
    "a check has another result": lambda draft: draft.check(Problem("memory", "HV03 lacks memory.")),
    **{f"{name} rises": lambda draft, name=name: draft.measure(name, 1.5) for name in LOADS},
    **{f"{name} falls": lambda draft, name=name: draft.measure(name, 0.5) for name in LOADS},
}


@pytest.mark.parametrize("drift", LITTLE_DRIFT)
def test_little_drift_leaves_the_forecast(draft: OpenDraft, drift: str) -> None:
    LITTLE_DRIFT[drift](draft)
    draft.bridge.tick()

    assert not draft.timer.isActive()


@pytest.mark.parametrize("change", CHANGES)
def test_change_renews_the_forecast_without_the_wait_for_drift(draft: OpenDraft, change: str) -> None:
    asked_count = len(draft.answers)
    CHANGES[change](draft)
    draft.bridge.tick()

    assert draft.timer.isActive()
    assert draft.timer.interval() < 1000
    draft.answer()
    assert len(draft.answers) == asked_count + 1


def test_change_while_the_answer_is_on_its_way_renews_it_again(draft: OpenDraft) -> None:
    draft.fill_node(0.02)
    draft.bridge.tick()
    draft.timer.timeout.emit()
    draft.fill_volume(0.02)
    draft.let_pass(1)
    draft.answer()

    assert draft.timer.isActive()


def test_forecast_does_not_rest_while_a_task_runs(draft: OpenDraft) -> None:
    draft.session.put(TASK)
    draft.bridge.tick()
    draft.answer()
    draft.let_pass(1)

    assert draft.timer.isActive()


def test_forecast_of_a_followed_cluster_never_rests(draft: OpenDraft) -> None:
    assert ForecastBasis(draft.bridge).holds

    draft.session.following = FollowingStatus("OFFICE", is_connected=True)
    draft.let_pass(1)
    assert not ForecastBasis(draft.bridge).holds


def test_draft_is_drawn_for_each_measurement_and_not_between_them(draft: OpenDraft) -> None:
    changes = []
    draft.job.changed.connect(lambda: changes.append(None))
    draft.let_pass(1)
    assert not changes

    draft.measure()
    draft.bridge.tick()
    assert changes


def test_import_rates_the_nodes_anew_after_more_than_a_little_drift(draft: OpenDraft) -> None:
    kept = KeptFailures(draft.bridge, draft.job)
    failures = kept.current()
    draft.fill_node(0.005)
    draft.bridge.tick()
    assert kept.current() is failures

    draft.fill_node(0.02)
    draft.bridge.tick()
    assert kept.current() is not failures


def test_trial_of_a_failure_rests_by_the_same_rule(draft: OpenDraft) -> None:
    trial = Future()
    draft.session.failure_preview = lambda _requests: trial
    job = FailureJob(draft.bridge)
    timer = job.findChild(QTimer, "forecast a failure")
    job.watch()
    job.set_draft(FailureDraft(requests=(CrashNode(0),)))
    timer.timeout.emit()
    trial.set_result(None)
    draft.let_pass(MAX_AGE_SECONDS - 1)
    draft.measure()
    draft.bridge.tick()
    assert not timer.isActive()

    draft.fill_node(0.02)
    draft.bridge.tick()
    assert timer.isActive()
    job.unwatch()
