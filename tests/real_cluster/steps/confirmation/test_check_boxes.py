"""Which ticked boxes let a step go on: each accepts one obstacle of one object."""

import pytest

from hvgui.exchange.runbook.core.guard import Obstacle, WayPast
from hvgui.real_cluster.steps.confirmation.accepted_obstacles import UnacceptedObstaclesError, require_accepted

FIRST_DRIVE = Obstacle("weak-drive", "S1 is weak.", way_past=WayPast.CHECK_BOX, object_id="S1")
SECOND_DRIVE = Obstacle("weak-drive", "S12 is weak.", way_past=WayPast.CHECK_BOX, object_id="S12")
NODE = Obstacle("silent-node", "S1 is silent.", way_past=WayPast.CHECK_BOX, object_id="S1")
MERE_WARNING = Obstacle("silent-node", "HV02 is silent.", way_past=WayPast.NOT_NEEDED, object_id="HV02")


@pytest.mark.parametrize(
    ("obstacles", "ticked", "open_one"),
    [
        ([FIRST_DRIVE], [], FIRST_DRIVE),
        ([FIRST_DRIVE, SECOND_DRIVE], [FIRST_DRIVE], SECOND_DRIVE),
        ([FIRST_DRIVE, SECOND_DRIVE], [SECOND_DRIVE], FIRST_DRIVE),
        ([FIRST_DRIVE, NODE], [FIRST_DRIVE], NODE),
    ],
)
def test_step_is_refused_until_each_box_is_ticked(obstacles, ticked, open_one):
    with pytest.raises(UnacceptedObstaclesError, match=open_one.message) as refusal:
        require_accepted([MERE_WARNING, *obstacles], [obstacle.key for obstacle in ticked])
    assert refusal.value.obstacles == tuple(obstacles)
    require_accepted([MERE_WARNING, *obstacles], [obstacle.key for obstacle in obstacles])
