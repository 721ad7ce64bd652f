"""The volumes in the menu of a row, and the cure of a row whose files find no room."""

from collections.abc import Callable, Iterable, Iterator
from functools import partial

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.jobs.answers.unknowns import Offer
from hvgui.gui.jobs.next_step import extending
from hvgui.gui.jobs.vm_table.rows import TargetOption
from hvgui.gui.style.translate import tr
from hvgui.requests.checks.storage.volume_choice import VolumeOption


def place_targets(options: Iterable[VolumeOption]) -> Iterator[TargetOption[StoragePlace]]:
    """Yield the places by name. `options` have what the row's VM alone needs."""
    for option in sorted(options, key=lambda option: option.name.casefold()):
        text = option.name
        if option.room_bytes is not None:
            text = tr("{place}, {size} free", place=option.name, size=format_bytes(option.room_bytes))
        yield TargetOption(option.place, text, option.obstacle)


def cure_for_space(
    context: CommandContext, full: StoragePlace, other: StoragePlace | None, use: Callable[[StoragePlace], None]
) -> Offer | None:
    """Return the offer to `use` another place for this VM alone, or else to extend the full one.

    If the `other` is the `full` one, the VM fits there, and only Best for each has left it out.
    """
    cluster: Cluster = context.cluster
    if other is not None and other.exists_in(cluster):
        return Offer(
            tr("Use {volume} anyway" if other == full else "Use {volume}", volume=other.name_in(cluster)),
            partial(use, other),
        )
    if full.is_local or not full.exists_in(cluster):
        return None
    step = extending(cluster, full)
    return Offer(tr("Extend..."), partial(context.window.run_command, step.command, refs=step.refs))
