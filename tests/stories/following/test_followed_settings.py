"""Settings on a followed cluster show what was read, and change nothing there."""

from collections.abc import Callable

import pytest
from msgspec.structs import replace
from PySide6.QtWidgets import QApplication
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.gaps import FactGap, GapCause, Topic
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.ids import VmId
from hvgui.exchange.building.samples import sample
from hvgui.gui.model.objects import Kind, Ref, node_ref, vm_ref
from tests.harness.real_cluster.followed_window import FollowedWindow
from tests.harness.window.user_actions import cluster_of, label_text, main_button, open_settings

pytestmark = pytest.mark.slow

Follow = Callable[..., FollowedWindow]


def _forget(followed: FollowedWindow, *gaps: FactGap) -> None:
    """Make the window's cluster one whose reading has these gaps."""
    cluster = cluster_of(followed.app)
    cluster.put(replace(cluster.gaps, gaps=gaps, is_recorded=True))


def test_change_is_copied_or_rehearsed_and_never_green(qtbot: QtBot, follow: Follow) -> None:
    record = sample("todays-business")
    followed = follow(replace(record, vms=record.vms[:3]))
    vm = next(iter(cluster_of(followed.app).vms.values()))
    page = open_settings(followed.app, "processor", vm_ref(vm.id))
    window = page.window()
    assert {"load", "clients"}.isdisjoint(window.listed), "a real VM has no simulated load"
    assert page["weight"].value == vm.scheduling.weight
    page["weight"].value = 300
    assert window.answer.brief.rating is not Rating.GOOD
    window.review.powershell.click()
    assert "-RelativeWeight 300" in QApplication.clipboard().text()
    assert main_button(page).text() == "Rehearse in a lab"
    rehearsals = []
    window.subject.context.rehearse = rehearsals.append
    main_button(page).click()
    assert [request.scheduling.weight for (request,) in rehearsals] == [300]
    assert cluster_of(followed.app).vms[vm.id].scheduling == vm.scheduling


def test_value_that_was_not_read_is_blank_only_for_its_vm(follow: Follow) -> None:
    followed = follow(sample("article-lab"))
    _forget(followed, FactGap(Topic.VM_PROCESSORS, GapCause.FAILED, vms=(VmId(0),)))
    page = open_settings(followed.app, "processor", vm_ref(0))
    assert page.window().rows.line("processor") == "Not read"
    assert page["limit"].control.text() == "–"
    assert label_text(page, "limit note").startswith("Not read.")
    page["weight"].value = 100
    assert page.changes() == ("relative weight",), "even the assumed value is news"
    assert "Not read: processor reserve, processor limit" in page.window().answer.text
    other = open_settings(followed.app, "processor", vm_ref(1))
    assert other["limit"].control.text() == "100"


def test_every_page_opens_although_nothing_was_read(follow: Follow) -> None:
    followed = follow(sample("todays-business"))
    _forget(followed, FactGap(Topic.VMS, GapCause.PENDING))
    cluster = cluster_of(followed.app)
    refs = {
        "processor": vm_ref(0),
        "memory": node_ref(0),
        "quorum": Ref(Kind.CLUSTER),
        "access": Ref(Kind.VOLUME, next(iter(cluster.volumes))),
        "role": Ref(Kind.NETWORK, next(iter(cluster.networks))),
    }
    for first_page, ref in refs.items():
        window = open_settings(followed.app, first_page, ref).window()
        for page_id in window.listed:
            page = window.show_page(page_id)
            assert window.rows.line(page_id) == "Not read", page_id
            assert all(setting.is_unread() for setting in page.settings), page_id
        assert window.changes == ()
        window.close()
    assert not followed.app.errors.traces
