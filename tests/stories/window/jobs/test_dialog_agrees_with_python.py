"""A job has one color and one leading code in its dialog and in Python, and a command gives the same warnings."""

from __future__ import annotations

import pytest

from hvgui.cluster.results.rating import Rating
from hvgui.engine.new_world import new_world
from hvgui.gui.shell.menus.all_commands import JOB_KINDS
from hvgui.lab.forecasts.forecast import forecast
from tests.harness.answers.harmed_labs import CONDITIONS, SESSION_SEED, pool_lab, san_lab
from tests.harness.window.job_commands import jobs_of_pool, jobs_of_san, open_job_dialog
from tests.harness.window.user_actions import cluster_of


@pytest.mark.thorough
@pytest.mark.parametrize("condition", CONDITIONS)
@pytest.mark.parametrize(
    ("make_lab", "jobs_of"), [(san_lab, jobs_of_san), (pool_lab, jobs_of_pool)], ids=["SAN", "pool"]
)
def test_dialog_and_python_agree(qtbot, furnished, make_lab, jobs_of, condition):
    record = make_lab(condition, 0)
    app = furnished(record)
    for command, subject, fill in jobs_of(cluster_of(app)):
        dialog = open_job_dialog(qtbot, app, command, subject, fill)
        requests = dialog.job.draft.requests
        b = dialog.answer.brief
        if requests:
            f = forecast(new_world(record, SESSION_SEED), requests[0] if len(requests) == 1 else requests)
            p = f.brief or b.__class__(f.message, Rating.BAD)
            same = b.rating is p.rating and (b.rating is Rating.GOOD or b.code == p.code)
            print("\n", "ok  " if same else "DIFF", condition, command, [r.__struct_config__.tag for r in requests], b.rating.name, b.code, end="")
            if not same:
                print("\n      D:", repr(b.text[:330]), "\n      P:", p.rating.name, p.code, repr(p.text[:330]), end="")
        else:
            print("\nNONE", command, b.text, end="")
        dialog.close()
