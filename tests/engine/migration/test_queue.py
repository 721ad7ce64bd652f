"""The queue of live migrations starts as many as the limits of both nodes allow, the oldest first."""

import pytest

from hvgui.cluster.records.tasks import TaskState
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.settings import SetMigrationSettings
from tests.harness.engine.engine_world import Lab, guest, lab_record


@pytest.mark.parametrize(
    ("routes", "running"),
    [
        pytest.param([(0, 1), (0, 2), (0, 3)], [0, 1], id="from one node"),
        pytest.param([(1, 0), (2, 0), (3, 0)], [0, 1], id="to one node"),
        pytest.param([(1, 0), (2, 0), (0, 3)], [0, 1], id="arrivals and departures count together"),
        pytest.param([(1, 0), (2, 0), (3, 0), (3, 1)], [0, 1, 3], id="one that has to wait holds up no other"),
    ],
)
def test_no_node_takes_part_in_more_migrations_than_its_limit(routes, running):
    vms = [guest(number, owner=source) for number, (source, _) in enumerate(routes)]
    lab = Lab(lab_record(*vms, nodes=4, profile=PROFILES["2022"]))
    for vm, (_, target) in enumerate(routes):
        lab.ask(LiveMigrate(vm, target, queue=True))
    assert _running_vms(lab) == [0]

    lab.ask(SetMigrationSettings(simultaneous=2))

    assert _running_vms(lab) == running


def _running_vms(lab):
    return sorted(task.vm for task in lab.world.cluster.tasks.values() if task.state is TaskState.RUNNING)
