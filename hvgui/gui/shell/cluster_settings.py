"""The Settings dialogs of the cluster and of nodes, which collect the forms of several features."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from functools import partial
from typing import NamedTuple

from hvgui.cluster.labels import label
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.quorum import QuorumModel
from hvgui.cluster.rules.live_migration import live_migration_default
from hvgui.cluster.rules.quorum import model_of
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.commands.command import NODE, CommandPage
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.opens import Steps
from hvgui.gui.commands.request_commands import always_refused, why_not
from hvgui.gui.details.corrections import node_memory
from hvgui.gui.features.failover.affinity_dialogs import anti_affinity
from hvgui.gui.features.failover.quorum.dialogs import heartbeat_settings, node_votes, quorum_settings
from hvgui.gui.features.failover.resiliency_dialogs import fault_domain, preferred_site, resiliency_settings
from hvgui.gui.features.migration.settings_dialog import migration_settings
from hvgui.gui.features.nodes.gpu_dialog import node_gpus
from hvgui.gui.features.vms.processor_dialogs import node_processors
from hvgui.gui.model.labels.failover import place_of
from hvgui.gui.model.labels.releases import gpu_text
from hvgui.gui.model.labels.states import first_names
from hvgui.gui.shell.menus.paged_commands import CLUSTER_PAGES, NODE_PAGES
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Explanation
from hvgui.gui.widgets.forms.form_page import FormPage, ReadingPage
from hvgui.gui.widgets.forms.paged_form import ListedForm, PagedForm
from hvgui.requests.checks.site_checks import sites_of
from hvgui.requests.failover.quorum import SetQuorum
from hvgui.requests.failover.resiliency import isolation_problems
from hvgui.requests.migration.settings import SetMigrationSettings


class _Form(NamedTuple):
    icon: str
    make: Callable[[CommandContext], FormPage]
    line: Callable[[], str]
    """Returns the current settings in short."""
    reason: str = ""
    """Why nothing on the page can be changed now."""


def cluster_settings(context: CommandContext) -> Steps:
    """Build the settings of the cluster."""
    cluster = context.cluster
    forms = {
        "quorum": _Form(
            "scale",
            quorum_settings,
            lambda: tr(label(model_of(cluster))),
            always_refused(context, SetQuorum(quorum_model=QuorumModel.NODE_MAJORITY), "no-quorum"),
        ),
        "heartbeats": _Form("heartbeat", heartbeat_settings, partial(tr, "How soon a failure is detected")),
        "migration": _Form(
            "transfer",
            migration_settings,
            lambda: tr("{count} at a time per node", count=live_migration_default(cluster)),
            why_not(SetMigrationSettings())(context),
        ),
        "resiliency": _Form(
            "hourglass",
            resiliency_settings,
            partial(tr, "Isolation and quarantine"),
            next(map(str, isolation_problems(cluster)), ""),
        ),
        "anti-affinity": _Form(
            "arrows-split-2",
            anti_affinity,
            lambda: tr("Enforced") if cluster.affinity.enforces_classes else tr("Not enforced"),
        ),
        "site": _Form(
            "sitemap",
            preferred_site,
            partial(tr, "Which site survives a split"),
            "" if sites_of(cluster) else tr("No node has a site. Assign nodes to sites first."),
        ),
    }
    title = tr("Settings for {name}", name=cluster.name)
    listed = _listed(CLUSTER_PAGES, forms, context)
    first = next((form for form in listed if form.id == context.page), listed[0])
    first_page = first.make()
    yield first_page
    return PagedForm(context, title, "cluster settings", listed, first=(first.id, first_page))


def node_settings(context: CommandContext) -> PagedForm:
    """Return the settings of the selected nodes."""
    cluster, nodes = context.cluster, tuple(ref.node for ref in context.chosen(NODE))

    def line(describe: Callable[[Node], str]) -> Callable[[], str]:
        def common() -> str:
            texts = {describe(cluster.nodes[node]) for node in nodes if node in cluster.nodes}
            return texts.pop() if len(texts) == 1 else tr("Different values")

        return common

    forms = {
        "site": _Form("sitemap", partial(fault_domain, nodes), line(place_of)),
        "processors": _Form(
            "cpu",
            partial(node_processors, nodes[0]),
            line(lambda node: node.processor.model),
            tr("Select one node to replace its processors.") if len(nodes) > 1 else "",
        ),
        "memory": _Form("stack-2", partial(node_memory, nodes), line(lambda node: format_bytes(node.memory_bytes))),
        "gpus": _Form("cpu", partial(node_gpus, nodes), line(gpu_text)),
        "vote": _Form("scale", partial(node_votes, nodes), line(lambda node: tr("Yes" if node.may_vote else "No"))),
    }
    title = tr("Settings for {name}", name=first_names([cluster.nodes[node].name for node in nodes]))
    return PagedForm(context, title, "node settings", _listed(NODE_PAGES, forms, context), is_of_several=len(nodes) > 1)


def _listed(pages: tuple[CommandPage, ...], forms: Mapping[str, _Form], context: CommandContext) -> list[ListedForm]:
    """Return the pages that the release has."""
    supported = ((page, forms[page.id]) for page in pages if not page.why_missing(context.cluster))
    return [
        ListedForm(page.id, tr(page.title), form.icon, form.line, partial(_made, form, context))
        for page, form in supported
    ]


def _made(form: _Form, context: CommandContext) -> FormPage:
    if not form.reason:
        return form.make(context)
    page = ReadingPage("", "", "unavailable settings", (Explanation(form.reason, name="reason"),))
    page.column.addStretch(1)
    return page
