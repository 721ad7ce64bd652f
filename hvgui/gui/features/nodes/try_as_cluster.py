"""Try it as a cluster: says what is assumed for a cluster of a standalone host's VMs, and opens it as a new lab."""

from functools import partial

from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.ids import VmId
from hvgui.exchange.tables.host_as_cluster import host_as_cluster
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.style.theme import text_scale
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.question import QuestionDialog
from hvgui.gui.widgets.remark_list import RemarkRow, lines_of

_WIDTH = 640


def try_as_cluster(context: CommandContext) -> QuestionDialog | None:
    """Return the question. If Live migrate has led here, the new lab continues with that."""
    try:
        tried = host_as_cluster(context.cluster)
    except ValueError as error:
        context.window.show_message(str(error), Rating.BAD)
        return None
    sentence = tr("Try the VMs of {host} on a simulated cluster of two nodes?", host=tried.host)
    if context.is_following:
        note = tr("Nothing is changed on {host}.", host=tried.host)
    else:
        note = tr("This lab stays in its file, under File > Open recent.")
    migrating: tuple[VmId, ...] = ()
    if context.page == "migrate":
        migrating = tuple(tried.vms[vm] for vm in context.vms())
        note = tr("{host} has no other node to migrate to.", host=tried.host) + " " + note
    question = QuestionDialog(
        context.parent,
        sentence,
        name="try as cluster",
        verb=tr("Open the lab"),
        title=tr("Try it as a cluster"),
        note=note,
        on_accept=partial(context.window.open_as_cluster, tried, migrating),
    )
    width = round(_WIDTH * text_scale(question))
    for line in lines_of(tried.remarks):
        row = RemarkRow(question, is_ruled=False)
        # Wrapped text takes its height from its width, so it gets that first.
        row.resize(width, row.height())
        row.height_at(width)
        row.show_line(line)
        question.column.addWidget(row)
    question.column.setSpacing(6)
    question.resize(width, question.heightForWidth(width))
    return question
