"""The samples of seconds that are jumped over are, bit for bit, those of a world that stops at each."""

import numpy as np
import pytest
from msgspec.structs import asdict, replace

from hvgui import Lab
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.storage_pool import RETIRED_AFTER_SECONDS
from hvgui.cluster.results.metrics import MetricsSample
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.engine.metrics import metrics_sample
from hvgui.engine.new_world import new_world
from hvgui.engine.run import advance_to, apply
from hvgui.engine.saving.saved_world import snapshot
from hvgui.engine.state.world import Recorder, World
from tests.harness.engine.drawn_labs import POOL_SEEDS, SECONDS, Script, drawn_lab
from tests.harness.long_form import short_or_long

pytestmark = pytest.mark.slow


class Sampler(Recorder):
    def __init__(self, every_seconds: int, samples_at_once: int) -> None:
        super().__init__()
        self.every_seconds, self.samples_at_once = every_seconds, samples_at_once
        self.samples: list[MetricsSample] = []
        self.skipped = 0

    def tick(self, world: World) -> None:
        if world.guests.tick % self.every_seconds == 0:
            self.samples.append(metrics_sample(world))

    def take_skipped(self, samples: list[MetricsSample]) -> None:
        assert 0 < len(samples) <= self.samples_at_once
        self.samples += samples
        self.skipped += len(samples)


def _bits(sample: MetricsSample) -> dict[str, object]:
    assert sample.disks is not None
    fields = asdict(sample) | asdict(sample.disks) | {"disks": None}
    return {
        name: (value.dtype, value.tobytes()) if isinstance(value, np.ndarray) else value
        for name, value in fields.items()
    }


def _compare(record: ClusterRecord, script: Script, every_seconds: int) -> float:
    """Compare the samples, events and final states, and return the share of the samples that were skipped."""
    stopping, jumping, states = Sampler(every_seconds, 0), Sampler(every_seconds, 20), []
    for sink in (stopping, jumping):
        world = new_world(record, 3)
        for moment_ns, request in script:
            advance_to(world, moment_ns, sink)
            apply(world, request, sink)
        advance_to(world, SECONDS * NANOSECONDS, sink)
        states.append(snapshot(world))
    for sample, expected in zip(jumping.samples, stopping.samples, strict=True):
        assert _bits(sample) == _bits(expected)
    assert (jumping.events, states[1]) == (stopping.events, states[0])
    return jumping.skipped / len(jumping.samples)


@pytest.mark.parametrize("seed", [*short_or_long((1, 2, 7), (0, 1, 2, 3, 5, 7)), POOL_SEEDS[0]])
def test_labs_near_their_limits(seed: int) -> None:
    _compare(*drawn_lab(seed), every_seconds=23)


@pytest.mark.parametrize(
    "name", ["article-lab", "small-business", "todays-business", "hyperconverged", "inherited-cluster"]
)
def test_samples_of_a_quiet_lab_are_skipped(name: str) -> None:
    assert _compare(Lab.sample(name).world.cluster.record(), [], every_seconds=30) >= 0.5


def test_busy_processors_and_a_slow_san() -> None:
    record = Lab.sample("small-business").world.cluster.record()
    vms = tuple(replace(vm, vcpus=16 * vm.vcpus) for vm in record.vms)
    sans = tuple(replace(san, bytes_per_second=1e6) for san in record.sans)
    assert _compare(replace(record, vms=vms, sans=sans), [], every_seconds=30) >= 0.5


def test_guests_wait_behind_the_repairs_of_a_pool_in_skipped_seconds_too() -> None:
    stopping, jumping = Sampler(5, 0), Sampler(5, 20)
    lab = Lab.sample("hyperconverged")
    drive = next(drive for drive in lab.pool.drives if not drive.is_cache)
    lab.ask("fail-drive", node=lab.world.cluster.nodes[drive.node].name, drive=drive.number)
    lab.run(seconds=RETIRED_AFTER_SECONDS + 10)
    for sink in (stopping, jumping):
        advance_to(lab.fork().world, lab.world.now_ns + 60 * NANOSECONDS, sink)
    assert list(map(_bits, jumping.samples)) == list(map(_bits, stopping.samples))
    assert jumping.skipped
    assert all(sample.disks.route_added_seconds.all() for sample in jumping.samples)
