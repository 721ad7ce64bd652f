"""The commands that simulate a failure and end it."""

from hvgui.cluster.records.tasks import TaskKind
from hvgui.gui.commands.command import CLUSTER_MENU, Command, CommandPage
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.lazy_dialogs import OpenMode, opens
from hvgui.gui.commands.request_commands import no_lab, sends, why_not
from hvgui.gui.features.failures.repairs import RESTORABLE, repairs_for
from hvgui.gui.jobs.kind import JobKind
from hvgui.gui.style.translate import tr
from hvgui.requests.nodes.random_failures import StopChaos
lazy from hvgui.gui.features.failures.answer import describe_sent_failure
lazy from hvgui.gui.features.failures.dialog import dialog_of_job as build_failure_dialog
lazy from hvgui.gui.features.failures.dialog import failure_dialog
lazy from hvgui.gui.features.failures.job import FailureJob

MODE_PAGES = (
    CommandPage(
        "node",
        "Node",
        (
            *("Simulate node failure", "crash", "failover", "fail node", "kill", "blue screen"),
            *("power failure", "power loss", "cut the power", "pull the plug"),
        ),
    ),
    CommandPage("hang", "Cluster service hangs", ("Simulate unresponsive Cluster service", "hang", "freeze")),
    CommandPage("service", "Cluster service crashes", ("Simulate crash of Cluster service",)),
    CommandPage("place", "Site or rack", ("Simulate failure of this site or rack",)),
    CommandPage("link", "Link", ("Simulate link failure", "cable", "unplug")),
    CommandPage("partition", "Partition", ("split brain",)),
    CommandPage("heartbeats", "Heartbeat loss", ("Simulate heartbeat loss",)),
    CommandPage("lun", "LUN", ("Simulate LUN failure",)),
    CommandPage("san", "SAN", ("Simulate failure of this SAN",)),
    CommandPage("path", "Storage path", ("Simulate storage path failure",)),
    CommandPage("drive", "Drive", ("Simulate drive failure",)),
    CommandPage("witness", "Witness", ("Simulate failure of file share or cloud witness",)),
    CommandPage("random", "Random failures", ("chaos",)),
)
"""One for each of `modes.MODES`."""


def _restore(context: CommandContext) -> None:
    context.submit(repairs_for(context.cluster, context.chosen(RESTORABLE)))


def _nothing_to_restore(context: CommandContext) -> str:
    refs = context.chosen(RESTORABLE)
    if not context.has_lab or not refs:
        return tr("Select what has failed first.")
    if repairs_for(context.cluster, refs):
        return ""
    return tr("Nothing has failed here.")


COMMANDS = (
    Command(
        "failure.simulate",
        "Simulate failure...",
        CLUSTER_MENU,
        icon="bolt",
        run=opens(lambda: failure_dialog, place=OpenMode.BESIDE),
        pages=MODE_PAGES,
        reason=no_lab,
        changes=True,
        explanation="Shows what a failure would do to each VM, and then lets it happen in the lab.",
        needs_cluster=True,
    ),
    Command(
        "failure.restore",
        "Restore",
        CLUSTER_MENU,
        RESTORABLE,
        "plug-connected",
        run=_restore,
        reason=_nothing_to_restore,
        explanation="Ends the failures of the selected object and its parts.",
        needs_cluster=True,
    ),
    Command(
        "cluster.chaos-stop",
        "Stop random failures",
        CLUSTER_MENU,
        icon="player-stop",
        run=sends(StopChaos()),
        reason=why_not(StopChaos()),
        changes=True,
        explanation="Stops new failures. Existing ones are still repaired.",
        needs_cluster=True,
    ),
)


JOB_KINDS = (
    JobKind(
        "FailureJob",
        lambda: FailureJob,
        lambda job, context: build_failure_dialog(job, context),
        lambda: describe_sent_failure,
        tasks=(TaskKind.FAILOVER,),
    ),
)
