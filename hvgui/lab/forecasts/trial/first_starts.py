"""The warnings on space of the last of several new VMs. Its check can't see the memory files of the others yet."""

from __future__ import annotations

from hvgui.cluster.records.vms import growth_at_start
from hvgui.cluster.rules.storage.volume_space import memory_file_place, put_used_bytes
from hvgui.engine.procedures.vms.import_and_clone import ImportProcedure
from hvgui.engine.state.world import World
from hvgui.requests.core.problems import FILLS_VOLUME, LITTLE_ROOM, Problem
from hvgui.requests.core.request import Request

_SPACE_CODES = (LITTLE_ROOM, FILLS_VOLUME, "overcommitted")


def check_beside_first_starts(world: World, request: Request) -> dict[tuple[str, str], Problem]:
    """Return a request's warnings on space once the VMs that are being imported have started, by code and subject."""
    starting = [work.vm for work in world.procedures.values() if isinstance(work, ImportProcedure) and work.then_start]
    if not starting:
        return {}
    cluster = world.cluster.fork()
    for vm in (cluster.vms[vm] for vm in starting):
        if (place := memory_file_place(cluster, vm)) is not None:
            put_used_bytes(cluster, place, growth_at_start(cluster.profile, vm))
    warnings = (problem for problem in request.check(cluster) if problem.code in _SPACE_CODES)
    return {(warning.code, warning.subject): warning for warning in warnings}
