"""The bars of a comparison of releases: their values are whole sentences, and none is cut off."""

import pytest
from msgspec.structs import replace
from pytestqt.qtbot import QtBot

from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.results.what_if import Interruptions, Mishap, MishapQuestion, ReleaseCourse
from hvgui.cluster.values.ids import NodeId
from hvgui.gui.features.analysis.release_comparison import interruptions_text, release_answer, release_bars
from hvgui.gui.graphs.painted.bar_chart import BarChart, BarStyle
from hvgui.lab.forecasts.experiments.comparisons import simulate_on_release
from tests.harness.answers.replayed_outages import cluster_with, vm_on
from tests.harness.clusters.small_cluster import small_record


@pytest.mark.parametrize(
    ("found", "words"),
    [
        (Interruptions(0, 0.0, ()), "no interruption"),
        (Interruptions(1, 52.0, ()), "52 s, one VM"),
        (Interruptions(1, 52.0, ("A",)), "one VM, which stays offline"),
        (Interruptions(18, 52.0, ("A",)), "18 VMs, 1 stays offline"),
        (Interruptions(18, 52.0, ("A", "B")), "18 VMs, 2 stay offline"),
    ],
)
def test_interruption_shows_its_number_of_vms(found: Interruptions, words: str) -> None:
    assert interruptions_text(found) == words


def test_longest_bar_leaves_room_for_its_label(qtbot: QtBot) -> None:
    chart = BarChart("bars", "Bars", BarStyle(34, 16))
    qtbot.addWidget(chart)
    chart.resize(680, 240)
    result = ReleaseCourse("2022", Interruptions(7_812, 1_800.0, tuple(map(str, range(3_000)))))
    chart.show_bars(release_bars((result,), "2022"))
    (bar,) = chart.bars
    assert bar.is_bold
    assert bar.value == bar.full
    assert chart.width() - chart.track_of(0).right() > chart.fontMetrics().horizontalAdvance(bar.text)


def test_vm_that_runs_on_without_a_network_is_not_called_uninterrupted() -> None:
    record = cluster_with(vm_on(1, "MAIL"))
    record = replace(record, volumes=(replace(record.volumes[0], share=r"\\FS01\VMs"),))
    course = simulate_on_release(record, PROFILES["2022"], MishapQuestion(Mishap.NODE_CUT_OFF, NodeId(1)), 1)
    assert release_bars((course,), "")[0].text == "one VM has no network"


def test_answer_sets_the_own_release_beside_the_one_that_differs_most() -> None:
    question = MishapQuestion(Mishap.NODE_FAILS, NodeId(0))
    record = small_record(nodes=3)
    old, new = (simulate_on_release(record, PROFILES[name], question, 1) for name in ("2012 R2", "2022"))
    answer = release_answer((old, new), "2022", question.mishap)
    assert answer.sentence == "VMs would be back sooner on 2012 R2"
    assert [figure.label for figure in answer.figures] == ["down on 2022", "down on 2012 R2"]
    assert release_answer((old, new), "2012 R2", question.mishap).sentence == "VMs would be down longer on 2022"
    assert "the same on every release" in release_answer((new, new), "2022", question.mishap).sentence
