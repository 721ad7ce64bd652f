"""What settings of the load watch would say of the loads as they are."""

from __future__ import annotations

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.load_watch import LoadWatch, WatchedResource
from hvgui.cluster.watch_figures import WatchFigures
from hvgui.gui.look.translate import counted, tr
from hvgui.gui.model.inventory_order import name_key
from hvgui.gui.model.load_watch_labels import RESOURCES, share_words, span_words

_MOST_NAMED = 3


def outlook(cluster: Cluster, figures: WatchFigures, watch: LoadWatch) -> tuple[str, str]:
    """Return a sentence and tone naming the nodes above these limits or, if there are none, the closest one."""
    found = _pressures(cluster, figures, watch)
    when = _when(cluster, figures)
    if not found:
        return (tr("No node is up."), "")
    above = [what for pressure, what, _ in found if pressure > 1.0]
    if not above:
        _, nearest, limit = found[0]
        words = tr("No node exceeds these limits {when}. Highest load: {what}, limit {limit}.")
        return (words.format(when=when, what=nearest, limit=limit), "")
    named, more = ", ".join(above[:_MOST_NAMED]), len(above) - _MOST_NAMED
    if more > 0:
        named += counted(more, " and {count} more", " and {count} more")
    return (tr("These limits are exceeded {when} by {named}.", when=when, named=named), "warning")


def _pressures(cluster: Cluster, figures: WatchFigures, watch: LoadWatch) -> list[tuple[float, str, str]]:
    """Return each node's and resource's mean as a share of its limit, with both as text, the highest first."""
    found: list[tuple[float, str, str]] = []
    for node in sorted(cluster.nodes.values(), key=lambda one: name_key(one.name)):
        for resource in WatchedResource if node.is_up else ():
            share, bound = figures.share(resource, node.id), watch.limit(resource)
            words = tr("{node} ({what}: {share})")
            what = tr(RESOURCES[resource]).lower()
            words = words.format(node=node.name, share=share_words(share), what=what)
            found.append((share / bound, words, share_words(bound)))
    return sorted(found, key=lambda one: -one[0])


def _when(cluster: Cluster, figures: WatchFigures) -> str:
    """Describe the period that the values cover: the filled part of the current averaging window."""
    most = int(figures.filled.max()) if len(figures.filled) else 0
    if not most:
        return tr("at the moment")
    return tr("over the last {span}", span=span_words(most * cluster.load_watch.sample_seconds))
