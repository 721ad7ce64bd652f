"""Every place that tells a crash tells the same one, at each of its moments, and links to the account."""

import pytest

from hvgui import Lab
from hvgui.cluster.results.incident import IncidentAccount, VmRecovery
from hvgui.cluster.results.incident_text import effect_line, effect_text, failure_text, incident_sentence, vm_sentence
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.gui.details.current_status import status_of
from hvgui.gui.features.health.page import HealthPage
from hvgui.gui.features.history.event_model import EventGroup
from hvgui.gui.features.history.timeline import TimelineStrip
from hvgui.gui.model.objects import Kind, Ref, vm_ref
from hvgui.gui.model.terms import clock_seconds
from hvgui.gui.shell.application import Application
from hvgui.gui.shell.following.notifications import Notifier
from hvgui.requests.nodes.failures import CrashNode, PowerOnNode
from tests.harness.window.user_actions import run_command, select_object, visible_widget

pytestmark = pytest.mark.slow

RECORD = Lab.new(nodes=3, vms=12).world.cluster.record()


def _open_health(app: Application) -> None:
    select_object(app, Ref(Kind.CLUSTER))
    run_command(app, "cluster.health")


def _agreed_outage(app: Application) -> IncidentAccount:
    """Return the only outage, after comparing the bands, the timeline, the event list and Health with it."""
    panes = app.window.panes
    view = panes.cluster_view
    view.flush()
    (outage,) = view.what_happened().outages
    sentence = incident_sentence(outage, clock_seconds)
    assert f"{failure_text(outage, clock_seconds)} {effect_text(outage)}" in panes.page.status_line.text
    assert len(outage.vms) == 4
    for vm in outage.vms:
        assert vm.recovery in (VmRecovery.WAITING, VmRecovery.RESTARTED)
        assert vm_sentence(vm) in status_of(view, vm_ref(vm.vm)).words
    tooltip = app.window.findChild(TimelineStrip).text_between(outage.began_ns, outage.began_ns)
    assert sentence in tooltip.replace("\n", " ")
    events = panes.events.model
    rows = [events.record(row).message for row in events.rows if isinstance(row, EventGroup) and row.incident]
    assert rows or outage.ended_ns is None
    assert all(effect_line(outage) in row for row in rows)
    assert visible_widget(app, HealthPage).outage.sentence.text() == sentence
    return outage


def _check_links(qtbot, app: Application, outage: IncidentAccount) -> None:
    panes = app.window.panes
    for link in (visible_widget(app, HealthPage).outage.links[0], panes.page.status_line.account_link):
        _open_health(app)
        assert link.isVisible()
        with qtbot.waitSignal(panes.cluster_view.incident_wanted) as wanted:
            link.click()
        assert wanted.args == [outage.key]


def test_all_places_agree_on_a_crash_in_a_lab(qtbot, furnished) -> None:
    app = furnished(RECORD)
    _open_health(app)
    bridge = app.window.panes.cluster_view.bridge
    bridge.submit(CrashNode(0))
    lines = []
    for seconds in (30, 290, 400):
        bridge.session.skip_to(seconds * NANOSECONDS)
        qtbot.waitUntil(lambda: bridge.time_ns == seconds * NANOSECONDS)  # noqa: B023
        outage = _agreed_outage(app)
        lines.append(effect_line(outage))
    assert lines == ["4 VMs down", "4 VMs starting", "4 VMs down for 5 min 15 s"]
    _check_links(qtbot, app, outage)
    app.window.context.past.undo()
    qtbot.waitUntil(lambda: not app.window.panes.cluster_view.what_happened().incidents)


def test_all_places_agree_on_a_crash_of_the_practice_cluster(qtbot, follow, monkeypatch) -> None:
    followed = follow(RECORD, is_practice=True)
    monkeypatch.setattr(Notifier, "notify", Notifier._show_notice)
    _open_health(followed.app)
    followed.read(20)
    followed.simulated.apply(CrashNode(0))
    states = set()
    for seconds in (40, 220, 20, 20, 60):
        followed.read(seconds)
        outage = _agreed_outage(followed.app)
        states.update(vm.spans[-1].state.value for vm in outage.vms if vm.recovery is VmRecovery.WAITING)
        assert followed.window.notice.text.endswith(incident_sentence(outage, clock_seconds))
    assert "starting" in states
    assert all(vm.down_seconds == pytest.approx(315, abs=10) for vm in outage.vms), "not only the time of the start"

    followed.simulated.apply(PowerOnNode(0))
    followed.read(240, every=20)
    followed.source.deliver(followed.simulated.log_reading())
    followed.read()
    completed = _agreed_outage(followed.app)
    assert (outage.cause.value, completed.key) == ("unknown", outage.key)
    assert completed.cause is not outage.cause
    _check_links(qtbot, followed.app, completed)
