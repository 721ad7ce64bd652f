"""Events carry the objects that their messages name."""

import random
import re
from collections.abc import Iterable

import pytest

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.events import Event
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.engine import run
from hvgui.engine.new_world import new_world
from hvgui.engine.state.world import Recorder
from hvgui.requests.nodes.random_failures import StartChaos
from tests.harness.engine.chaos_labs import chaos_record, pool_chaos_record
from tests.harness.request_cases.every_request import ONE_OF_EACH

pytestmark = pytest.mark.slow

QUOTING = ("request-refused", "server-came")
"""Their messages quote advice or a description, which can name objects that the event isn't about."""


def longer_names(cluster: Cluster, name: str) -> tuple[str, ...]:
    """Return the names of other objects that contain a name, such as `Data 2` for `Data`, longest first."""
    kinds = (cluster.volumes, cluster.luns, cluster.sans, cluster.networks, cluster.nodes, cluster.vms)
    names = {record.name for records in kinds for record in records.values() if name in record.name}
    return tuple(sorted(names - {name}, key=len, reverse=True))


def mentions(event: Event, name: str, longer: Iterable[str] = ()) -> bool:
    """Return whether the message has a whole name, and not as a part of one of the longer names."""
    text = event.message
    if not name or name not in text:
        return False
    for other in longer:
        text = _whole_name_pattern(other).sub("", text)
    return _whole_name_pattern(name).search(text) is not None


def _whole_name_pattern(name: str) -> re.Pattern[str]:
    # A hyphen continues a name, and so does a period before a letter, as in a file name.
    return re.compile(rf"(?<![\w-]){re.escape(name)}(?![\w-]|\.\w)")


def missing_objects(cluster: Cluster, event: Event) -> list[str]:
    return [
        f"{record.name} in {event.code}: {event.message}"
        for kind in ("volumes", "luns", "sans", "networks")
        for record in getattr(cluster, kind).values()
        if record.id not in getattr(event.details, kind)
        and mentions(event, record.name, longer_names(cluster, record.name))
    ]


@pytest.mark.parametrize("seed", range(6))
def test_event_has_every_object_that_its_message_names(seed: int) -> None:
    world, sink = new_world((chaos_record if seed % 3 else pool_chaos_record)(seed), seed), Recorder()
    chance, with_objects = random.Random(seed), 0
    for request in (StartChaos(30), *chance.sample(ONE_OF_EACH, len(ONE_OF_EACH))):
        run.apply(world, request, sink)
        run.advance_to(world, world.now_ns + chance.choice([0, 2, 20]) * NANOSECONDS, sink)
        for event in sink.events:
            assert event.details is not None
            assert event.code in QUOTING or not missing_objects(world.cluster, event)
            with_objects += bool(event.details.luns or event.details.networks)
        sink.events.clear()
    assert with_objects > 5
