"""The part of an older lab's conversion that needs Health, which the file's own layer can't ask."""

from collections.abc import Callable
from pathlib import Path

from hvgui.engine.saving import saved_world
from hvgui.engine.state.world import World
from hvgui.lab.file.reading import RestorePoint
from hvgui.lab.file.recalculation import RestoredMoment, restored_moment
lazy from hvgui.lab.health.risk_objects import risks_with_objects


def convert_risks(world: World, point: RestorePoint) -> None:
    """Give the acceptances of a world that was restored from `point` their objects, if another version made it."""
    if point.is_older and world.cluster.accepted_risks.risks:
        world.cluster.put(risks_with_objects(world.cluster))


def converted_moment(
    point: RestorePoint, path: Path, on_progress: Callable[[float], None] | None = None
) -> RestoredMoment:
    """Return `restored_moment` as opening would give it. Otherwise an undo would bring back what hides findings."""
    moment = restored_moment(point, path, on_progress)
    if not point.is_older:
        return moment
    world = saved_world.restore(moment.state)
    convert_risks(world, point)
    return moment._replace(state=saved_world.snapshot(world))
