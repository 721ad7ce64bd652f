"""Makes the same random requests in two simulations, of which one is saved and restored before each."""

from collections.abc import Iterator
from random import Random

import msgspec

from hvgui import Lab
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.values.units import nanoseconds
from hvgui.engine import run
from hvgui.engine.saving import saved_world
from hvgui.engine.state.world import Recorder, World
from hvgui.requests.catalogue import REQUEST_TYPES, AnyRequest
from hvgui.requests.core.request import Request
from tests.harness.answers.drawn_requests import RequestDrawer
from tests.harness.clusters.tight_labs import tight_lab

_EVERYDAY = (
    *("live-migrate", "live-migrate", "quick-migrate", "move", "move-storage", "drain-node", "resume-node"),
    *("start", "start", "shut-down", "turn-off", "save", "reset", "take-snapshot", "revert", "set-memory"),
    *("crash-node", "power-on-node", "shut-down-cluster", "start-cluster", "clone-vm", "make-highly-available"),
)
"""What changes the order of VMs or replaces their records. Half of all requests are drawn from these."""
_PAUSES_SECONDS = (0, 0.4, 3, 3, 20, 90)


def lab_of_seed(seed: int) -> Lab:
    """Return a tight lab, and now and then a sample."""
    samples = {0: "small-business-2", 5: "hyperconverged-2", 10: "inherited-cluster", 15: "article-lab-4"}
    if seed % 20 in samples:
        return Lab.load(samples[seed % 20])
    return tight_lab(Random(seed))


def find_difference_after_reopening(seed: int, request_count: int) -> str:
    """Return the first request after which the two simulations differ, with the values. Empty: they never do."""
    dice = Random(seed)
    kept = lab_of_seed(seed).world.fork()
    reopened = kept.fork()
    titles = []
    for _ in range(request_count):
        request = _draw(dice, kept.cluster)
        if request is None:
            continue
        titles.append(request.title(kept.cluster))
        reopened = saved_world.restore(saved_world.snapshot(reopened))
        # The journal has each request as bytes, so a replay's shares no object with the cluster.
        from_journal = msgspec.msgpack.decode(msgspec.msgpack.encode(request), type=AnyRequest)
        seconds = dice.choice(_PAUSES_SECONDS)
        outcomes = (_outcome(kept, request, seconds), _outcome(reopened, from_journal, seconds))
        if differences := list(_differences("", *outcomes)):
            return f"Seed {seed}, after {'; '.join(titles)}: {'; '.join(differences[:3])}"
    return ""


def _draw(dice: Random, cluster: Cluster) -> Request | None:
    if not cluster.vms:
        return None
    name = dice.choice(_EVERYDAY if dice.random() < 0.5 else sorted(REQUEST_TYPES))
    return RequestDrawer(dice, cluster).accepted(REQUEST_TYPES[name])


def _outcome(world: World, request: Request, seconds: float) -> dict[str, object]:
    recorder = Recorder()
    answer = run.apply(world, request, recorder)
    run.advance_to(world, world.now_ns + nanoseconds(seconds), recorder)
    return {
        "problems": [str(problem) for problem in answer.problems],
        "events": [(event.time_ns, event.code, event.message) for event in recorder.events],
        "state": saved_world.record_of(saved_world.snapshot(world)),
    }


def _differences(path: str, kept: object, reopened: object) -> Iterator[str]:
    if kept == reopened:
        return
    if isinstance(kept, msgspec.Struct) and type(kept) is type(reopened):
        yield from _differences(path, msgspec.structs.asdict(kept), msgspec.structs.asdict(reopened))
    elif isinstance(kept, dict) and isinstance(reopened, dict):
        for key in dict.fromkeys((*kept, *reopened)):
            yield from _differences(f"{path}.{key}", kept.get(key), reopened.get(key))
    elif isinstance(kept, list | tuple) and isinstance(reopened, list | tuple) and len(kept) == len(reopened):
        for index, pair in enumerate(zip(kept, reopened, strict=True)):
            yield from _differences(f"{path}[{index}]", *pair)
    else:
        yield f"{path} is {kept!r:.200}, but {reopened!r:.200} after reopening"
