"""A background study with a stand-in session reports its results and failures, and notices changes."""

from __future__ import annotations

from collections.abc import Sequence

import pytest
from msgspec.structs import replace
from PySide6.QtCore import QObject

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.results.what_if import WhatIfCase, WhatIfKind, WhatIfOutcome, WhatIfReport
from hvgui.cluster.values.ids import NodeId
from hvgui.engine.new_world import new_world
from hvgui.engine.state.world import World
from hvgui.gui.features.analysis.what_if.form import FailureChoice, trial_seconds
from hvgui.gui.features.analysis.what_if.run import StudyRun
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.style.settings import remember
from hvgui.lab.messages.errors import LabError
from hvgui.lab.what_if.background import Study
from stand_in import StandInSession


class RunRecorder:
    """Records the signals of a run."""

    def __init__(self, run: StudyRun) -> None:
        self.began = 0
        self.came: list[WhatIfOutcome] = []
        self.reports: list[WhatIfReport] = []
        self.failed: list[str] = []
        self.aged = 0
        run.began.connect(self._began)
        run.came.connect(self.came.extend)
        run.ended.connect(self.reports.append)
        run.failed.connect(self.failed.append)
        run.aged.connect(self._aged)

    def _began(self) -> None:
        self.began += 1

    def _aged(self) -> None:
        self.aged += 1


@pytest.fixture
def studies(stand_in: StandInSession, monkeypatch: pytest.MonkeyPatch) -> list[Study]:
    """The studies that were started, newest last. None of them is actually run."""
    begun: list[Study] = []

    def begin(cases: Sequence[WhatIfCase]) -> Study:
        begun.append(Study(cases, None))
        return begun[-1]

    monkeypatch.setattr(stand_in, "study", begin, raising=False)
    return begun


@pytest.fixture
def run(office_bridge: Bridge, studies: list[Study]) -> StudyRun:
    del studies
    return StudyRun(office_bridge, office_bridge)


def deliver_world(study: Study, record: ClusterRecord) -> World:
    """Deliver the world to the run."""
    world = new_world(record, 1)
    study.cluster, study.time_ns = world.cluster, 5
    return world


def test_results_are_signaled_as_they_arrive_and_the_report_last(
    run: StudyRun, studies: list[Study], office: ClusterRecord, office_bridge: Bridge
) -> None:
    told, cases = RunRecorder(run), FailureChoice().cases(Cluster(office))
    run.begin(cases)
    (study,) = studies
    assert study.cases == cases
    run._look()
    assert told.began == 0
    world = deliver_world(study, office)
    first = WhatIfOutcome(cases[1])
    study.take(1, first)
    run._look()
    assert (told.began, told.came, run.time_ns, run.cluster) == (1, [first], 5, world.cluster)
    assert run.rest_seconds is None, "one trial says nothing of the rest"
    study.take(0, WhatIfOutcome(cases[0]))
    assert run.rest_seconds is not None
    assert run.is_busy
    study.end(world)
    office_bridge.tick()
    assert not run.is_busy
    assert [outcome.case for outcome in told.reports[0].outcomes] == [cases[0], first.case]
    assert not told.reports[0].is_complete
    assert told.failed == []


def test_failure_is_reported_and_dropped_run_is_silent(
    run: StudyRun, studies: list[Study], office: ClusterRecord, office_bridge: Bridge
) -> None:
    told, cases = RunRecorder(run), FailureChoice().cases(Cluster(office))
    run.begin(cases)
    studies[-1].answer.set_exception(LabError("The lab has been closed."))
    office_bridge.tick()
    assert told.failed == ["The analysis failed with an error: The lab has been closed."]
    run.begin(cases)
    run.cancel()
    assert studies[-1].is_called_off
    studies[-1].answer.cancel()
    office_bridge.tick()
    assert told.failed[1:] == ["The lab was closed."]
    run.begin(cases)
    run.drop()
    assert studies[-1].is_called_off
    office_bridge.tick()
    assert len(told.failed) == 2
    assert told.reports == []


def test_changes_count_from_the_analyzed_moment(
    run: StudyRun, studies: list[Study], office: ClusterRecord, stand_in: StandInSession, office_bridge: Bridge
) -> None:
    """This includes changes that arrive before the window knows which moment is being studied."""
    told, node = RunRecorder(run), office.nodes[0]
    run.begin(FailureChoice().cases(Cluster(office)))
    stand_in.put(replace(node, state=NodeState.PAUSED))
    office_bridge.tick()
    deliver_world(studies[-1], office)
    run._look()
    assert run.changes is not None
    assert run.changes.words == "The lab has changed since this analysis: 1 node."
    stand_in.put(node)
    office_bridge.tick()
    assert run.changes.words == ""
    assert told.aged == 1
    stand_in.command("Remove the witness")
    office_bridge.tick()
    assert (run.changes_text, told.aged, run.is_busy) == ("The lab has changed since this analysis.", 2, True)
    run.drop()


def test_how_long_trials_took_is_remembered_for_the_next_estimate(
    run: StudyRun, studies: list[Study], office: ClusterRecord, office_bridge: Bridge
) -> None:
    cluster = Cluster(office)
    cases = FailureChoice().cases(cluster)
    run.begin(cases)
    world = deliver_world(studies[-1], office)
    for number, case in enumerate(cases):
        slower = 6.0 if case.kind is WhatIfKind.DRAIN else 3.0
        studies[-1].time(number, slower * trial_seconds(case, world.cluster))
        studies[-1].take(number, WhatIfOutcome(case))
    studies[-1].end(world)
    office_bridge.tick()
    assert run.paces == pytest.approx({WhatIfKind.CRASH: 3.0, WhatIfKind.DRAIN: 6.0, WhatIfKind.LOAD: 3.0})
    remember("what-if/pace/CRASH", 1e9)
    assert run.paces[WhatIfKind.CRASH] == 20.0, "what somebody wrote into the settings is not believed"


def test_run_is_deleted_with_its_parent(office_bridge: Bridge, studies: list[Study], office: ClusterRecord) -> None:
    parent = QObject()
    run = StudyRun(office_bridge, parent)
    run.begin(FailureChoice(node=NodeId(0)).cases(Cluster(office)))
    run.drop()
    parent.deleteLater()
    assert studies[-1].is_called_off
