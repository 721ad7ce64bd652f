"""A drive warns before a drain. The confirmation says so, and only its check box lets the step go on."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.results.rating import Rating
from hvgui.gui.model.objects import node_ref
from hvgui.requests.nodes.pause_and_drain import DrainNode
from tests.harness.engine.pool_labs import pool_record
from tests.stories.following.test_carrying_out import Administrator

pytestmark = pytest.mark.slow


def test_drain_is_refused_until_the_box_of_its_weak_drive_is_ticked(qtbot, follow):
    record = pool_record(4)
    first, *others = record.pool.drives
    weak = replace(first, serial="S1", warning="Predictive Failure")
    admin = Administrator(qtbot, follow, replace(record, pool=replace(record.pool, drives=(weak, *others))), None)
    admin.allow()
    admin.press_real(admin.open_dialog(node_ref(1), "node.drain"))
    dialog = admin.confirmation()
    (box,) = dialog.obstacles.boxes.values()
    assert (dialog.proposal, dialog.answer.brief.rating) == (None, Rating.BAD)
    assert box.isVisible() and not box.isChecked()

    box.click()
    assert admin.confirmation().answer.brief.rating is Rating.WARNING
    assert "You have accepted that." in " ".join(remark.text for remark in dialog.answer.brief.remarks)
    box.click()
    assert dialog.proposal is None
    assert admin.confirmation().proposal is None

    box.click()
    admin.send()
    assert admin.applied == [DrainNode(1)]
