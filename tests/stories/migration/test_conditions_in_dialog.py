"""The Migrate dialog tells each condition that doesn't hold, and lists it under What was checked."""

import pytest

from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.results.brief import WHY
from hvgui.cluster.results.rating import Rating
from hvgui.gui.widgets.answer_view import AnswerView
from hvgui.requests.conditions.checked import WHAT_WAS_CHECKED
from hvgui.requests.migration.live_migration import LiveMigrate
from tests.harness.inventories.collected_inventories import cluster_of
from tests.harness.request_cases.migration_cases import CASES, ELM, ERP, WEB
from tests.harness.window.migrate_dialog import open_migrate_dialog

RATINGS = {"refused": Rating.BAD, "warned": Rating.WARNING}
LOSES_NETWORK = "M6"
"""The check only warns of the target's private switch, but the forecast shows that the VM stays cut off."""


@pytest.mark.slow(but=["M9"])
@pytest.mark.parametrize("name", CASES)
def test_dialog_tells_the_condition(name, qtbot, furnished, tmp_path):
    case = CASES[name]
    app = furnished(cluster_of(case.inventory(), tmp_path).record())
    if case.is_busy:
        app.bridge.ask(LiveMigrate(WEB, ELM))
        qtbot.waitUntil(lambda: bool(app.bridge.cluster.tasks))
    dialog = open_migrate_dialog(app.window, app.bridge, (ERP,), TaskKind.LIVE_MIGRATION, ELM)
    answer = dialog.findChild(AnswerView)

    def is_listed() -> bool:
        links = (detail for detail in answer.brief.details if detail.link == WHAT_WAS_CHECKED)
        return any(case.words in line for detail in links for line in detail.lines)

    # The forecast can make the answer worse than the checks alone.
    qtbot.waitUntil(lambda: not dialog.job.draft.is_checking and not dialog.job.forecast.is_coming)
    dialog.redraw()
    qtbot.waitUntil(is_listed)
    told = " ".join((answer.brief.sentence, *(remark.text for remark in answer.brief.remarks)))
    assert dialog.refusal.isVisible() == (name in ("M1", "M2"))
    if dialog.refusal.isVisible():  # The picture takes the place of the long sentence.
        (told,) = next(detail.lines for detail in answer.brief.details if detail.link == WHY)
    assert (case.words in told) == (case.outcome in RATINGS)
    if case.outcome in RATINGS and not case.is_busy:  # The dialog queues a migration that has to wait.
        assert answer.brief.rating is (Rating.BAD if name == LOSES_NETWORK else RATINGS[case.outcome])
    dialog.close()
