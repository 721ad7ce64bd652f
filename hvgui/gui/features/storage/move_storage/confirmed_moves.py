"""Shows the stage of moves that were confirmed without their dialog, as those of Health's fix are."""

from collections.abc import Sequence

from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.lazy_dialogs import OpenMode, open_dialog
from hvgui.gui.features.storage.move_storage.dialog import dialog_of_job
from hvgui.gui.features.storage.move_storage.job import MoveStorageJob
from hvgui.lab.drafts.draft import CheckedRequest, Draft
from hvgui.requests.migration.moved_bytes import moved_bytes
from hvgui.requests.migration.storage_migration import MoveStorage


def show_confirmed_moves(context: CommandContext, moves: Sequence[MoveStorage], step_ids: tuple[str, ...]) -> None:
    """Open Move VMs off for real steps that have just been sent."""
    if not all(move.vm in context.cluster.vms for move in moves):
        return
    source = moved_bytes(context.cluster, moves).most_relieved
    job = MoveStorageJob(context.required_bridge, tuple(move.vm for move in moves), source)
    job.set_draft(Draft(requests=tuple(moves), checks=tuple(CheckedRequest(move, ()) for move in moves)))
    job.backend.follow_steps(job.draft, step_ids)
    open_dialog(context, dialog_of_job(job, context), OpenMode.BESIDE)
