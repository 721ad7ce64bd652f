"""The commands that simulate a failure and end it."""

from typing import TYPE_CHECKING

from hvgui.cluster.records.tasks import TaskKind
from hvgui.gui.commands.command import CLUSTER_MENU, Command, CommandPage
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.lazy_dialogs import OpenMode, Steps, opens
from hvgui.gui.commands.request_commands import no_lab, sends, why_not
from hvgui.gui.features.failures.repairs import RESTORABLE, repairs_for
from hvgui.gui.jobs.kind import JobKind, SentWords
from hvgui.gui.style.translate import tr
from hvgui.requests.nodes.random_failures import StopChaos

if TYPE_CHECKING:
    from hvgui.gui.features.failures.job import FailureJob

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
        run=opens("features.failures.dialog:failure_dialog", place=OpenMode.BESIDE),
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


def _load_failure_job() -> type[FailureJob]:
    from hvgui.gui.features.failures.job import FailureJob

    return FailureJob


def _load_failure_words() -> SentWords[FailureJob]:
    from hvgui.gui.features.failures.answer import describe_sent_failure

    return describe_sent_failure


def _build_failure_dialog(job: FailureJob, context: CommandContext) -> Steps:
    from hvgui.gui.features.failures.dialog import dialog_of_job

    return dialog_of_job(job, context)


JOB_KINDS = (
    JobKind("FailureJob", _load_failure_job, _build_failure_dialog, _load_failure_words, tasks=(TaskKind.FAILOVER,)),
)
