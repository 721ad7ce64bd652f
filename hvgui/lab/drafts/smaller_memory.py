"""Lists smaller raises of a VM's memory settings, as cures for what the whole raise would leave behind."""

from collections.abc import Iterator

from msgspec.structs import replace

from hvgui.cluster.records.vm_settings import MemorySettings
from hvgui.cluster.values.units import GIB, format_bytes
from hvgui.lab.drafts.draft import Alternative, Ladder
from hvgui.requests.conditions.condition import Fix
from hvgui.requests.vms.memory_and_processors import SetMemory

_BUFFER_STEP_PERCENT = 10


def smaller_changes(present: MemorySettings, request: SetMemory) -> Iterator[Ladder]:
    """Yield, for each setting that a request raises, the round values down to the present one, without that."""
    settings = request.settings

    def instead(label: str, **changes: int) -> Alternative:
        other = replace(request, settings=replace(settings, **changes))
        return Alternative(Fix(label, instead=other), (other,))

    if not settings.dynamic:
        sizes = _round_values_between(present.startup_bytes, settings.startup_bytes, GIB)
        yield [instead(f"Use {format_bytes(size)}", startup_bytes=size) for size in sizes]
        return
    shares = _round_values_between(present.buffer_percent, settings.buffer_percent, _BUFFER_STEP_PERCENT)
    yield [instead(f"Use a buffer of {share} %", buffer_percent=share) for share in shares]
    sizes = _round_values_between(present.least_bytes, settings.least_bytes, GIB)
    yield [instead(f"Use a minimum of {format_bytes(size)}", minimum_bytes=size) for size in sizes]
    sizes = _round_values_between(max(present.most_bytes, settings.startup_bytes), settings.most_bytes, GIB)
    yield [instead(f"Use a maximum of {format_bytes(size)}", maximum_bytes=size) for size in sizes]


def _round_values_between(low: int, high: int, step: int) -> range:
    """Return the multiples of a step that lie between two values, the largest first."""
    return range((high - 1) // step * step, low, -step)
