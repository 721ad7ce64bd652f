"""The Shut Down Cluster dialog: what happens to the VMs and servers, and how long it takes."""

from __future__ import annotations

from hvgui.cluster.records.vm_settings import StopAction
from hvgui.gui.cards.job_picture import JobPicture, NodeMark, Outlook
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Explanation
from hvgui.gui.widgets.forms.choices import Choice
from hvgui.gui.widgets.forms.fields import check_box, options
from hvgui.gui.widgets.forms.form_page import FormPage
from hvgui.gui.widgets.request_form import RequestForm
from hvgui.requests.nodes.shutdown import ShutDownCluster


def shut_down_cluster(context: CommandContext) -> RequestForm | None:
    """Return the dialog. Every change updates the forecast, so the time can be compared with a battery's."""
    if context.cluster_view is None:
        return None
    ways = [
        Choice(
            StopAction.SAVE,
            tr("&Save the virtual machines"),
            tr("All of their memory is written to the storage first."),
        ),
        Choice(StopAction.SHUT_DOWN, tr("Shut down their &guests"), tr("VMs that can't shut down are saved.")),
        Choice(StopAction.TURN_OFF, tr("&Turn them off"), tr("Unsaved data in the guests is lost.")),
    ]
    action = options("stop action", "", StopAction.SAVE, ways)
    power_off = check_box("power off", tr("Shut down the ser&vers as well"), True)
    about = tr(
        "Stops the VMs on their current nodes, then the Cluster service on all nodes. Start Cluster brings them back."
    )
    page = FormPage(tr("Shut Down Cluster"), "shut down cluster", (Explanation(about), action, power_off))
    picture = JobPicture(context.cluster_view, "shutdown picture")
    stops = NodeMark(tr("Stops"), "warning", "server-off")
    picture.show_outlook(Outlook(nodes={node.id: stops for node in context.cluster.nodes.values() if node.is_up}))

    def requests() -> tuple[ShutDownCluster]:
        return (ShutDownCluster(action.value, power_off.value),)

    return RequestForm(context, page, requests, verb=tr("Shut down"), picture=picture, has_forecast=True)
