"""Each draft of Migrate is that of the form's newest choices, and none can be sent before it's checked."""

from hvgui.cluster.records.tasks import TaskKind
from hvgui.gui.features.migration.migrate.planner import MigrationPlanner
from hvgui.requests.core.problems import Problem
from hvgui.requests.migration.quick_migration import QuickMigrate
from hvgui.requests.placing.migrations import MigrationChoices
from tests.harness.engine.engine_world import NODE2, guest, lab_record

CHOICES = MigrationChoices(TaskKind.QUICK_MIGRATION, (0, 1), NODE2, has_rounds=True)
FIRST, SECOND = QuickMigrate(0, NODE2), QuickMigrate(1, NODE2)


def test_request_that_the_forecast_refuses_is_left_out_until_the_choices_change(stepped_lab):
    bridge = stepped_lab(lab_record(guest(0), guest(1))).bridge
    planner = MigrationPlanner(bridge, bridge)
    drafts = []
    planner.changed.connect(lambda: drafts.append(planner.draft))

    planner.plan_anew(CHOICES)
    planner.refresh(CHOICES)  # Nothing has changed, so this gives no draft.
    planner.leave_out(FIRST, (Problem("no-room", "Volume1 is full."),), CHOICES)
    planner.plan_anew(CHOICES)

    assert [draft.is_checking for draft in drafts] == [True, False] * 3
    assert [draft.requests for draft in drafts[1::2]] == [(FIRST, SECOND), (SECOND,), (FIRST, SECOND)]
    assert [draft.can_be_sent for draft in (drafts[0], drafts[1], drafts[4])] == [False, True, False]
    assert all((draft.kind, draft.choices) == (CHOICES.kind, CHOICES) for draft in drafts)
