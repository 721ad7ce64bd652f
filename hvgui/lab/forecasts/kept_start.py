"""The state that a worker keeps between the questions of a dialog, which asks about it for each keystroke."""

from collections.abc import Sequence
from functools import cached_property, lru_cache
from typing import TYPE_CHECKING

from hvgui.cluster.rules.vms.boots import demand_sums
from hvgui.engine.saving import saved_world
from hvgui.engine.state.world import World
from hvgui.requests.core.request import Request
from hvgui.requests.verdicts.failures import FailureVerdicts

if TYPE_CHECKING:
    from hvgui.lab.forecasts.preview import SketchedTrial

_SIMILAR_STATES: list[object] = []
"""`Cluster.similar_states` of all restored worlds. While the lab's clock runs, each question comes with another one."""


class KeptStart:
    """A world that is never changed. All trials share what is known of this side, which is the one without the job."""

    def __init__(self, world: World) -> None:
        self.world = world
        self._checked_types: set[type[Request]] = set()
        self._sketched: SketchedTrial | None = None

    @cached_property
    def verdicts(self) -> FailureVerdicts:
        """The verdicts on its failures."""
        demand_sums(self.world.cluster)  # once for all the copies on which they are tried
        return FailureVerdicts(self.world.cluster)

    def keep_sketched(self, trial: SketchedTrial) -> None:
        """Keep the trial of a sketch, whose verdict is usually the next question."""
        self._sketched = trial

    def take_sketched(self) -> SketchedTrial | None:
        """Return the trial that was kept, and forget it."""
        trial, self._sketched = self._sketched, None
        return trial

    def index_for(self, requests: Sequence[Request]) -> None:
        """Build the indexes that the check of such requests needs, or each trial would build them on its own copy."""
        for request in requests[:1]:
            if type(request) not in self._checked_types:
                self._checked_types.add(type(request))
                request.check(self.world.cluster)


@lru_cache(maxsize=1)
def restore_once(data: bytes) -> KeptStart:
    """Return a state that was just saved."""
    world = saved_world.restore_own(data)
    world.cluster.similar_states = _SIMILAR_STATES
    return KeptStart(world)
