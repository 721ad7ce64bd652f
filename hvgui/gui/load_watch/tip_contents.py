"""What a tip's card says, as one value: a card is painted anew only where that value differs."""

from __future__ import annotations

from dataclasses import dataclass

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.load_watch import LoadWatch, Tip, TipState
from hvgui.cluster.tasks import Task
from hvgui.cluster.units import format_seconds
from hvgui.cluster.watch_figures import WatchFigures
from hvgui.gui.look.translate import tr
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.load_watch_labels import (
    RESOURCES,
    dismissed_words,
    move_words,
    share_words,
    span_words,
    waiting_words,
)
from hvgui.gui.model.wording import node_name, pass_per_mille, task_step, time_left
from hvgui.requests.load_watch import DismissTip, ImplementTip
from hvgui.requests.problems import blockers


@dataclass(frozen=True)
class Evidence:
    """The samples in the averaging window and the thresholds, all as shares of the node's capacity."""

    samples: tuple[float, ...]
    limit: float
    ease: float
    """The mean must fall below this before the recommendation is withdrawn."""
    span: str
    """The length of the averaging window."""
    words: str


@dataclass(frozen=True)
class Change:
    """One node before and after the move."""

    node: str
    before: float
    after: float


@dataclass(frozen=True)
class CardContents:
    """The contents of one recommendation's card."""

    tip: int
    title: str
    tone: str
    reason: str
    move: str
    costs: str
    """The cost of the migration, or empty if there is no move."""
    state: str
    evidence: Evidence
    changes: tuple[Change, ...]
    """The source and target nodes, or empty if there is no move."""
    per_mille: int | None
    """Progress of the migration's current pass, or None if there is nothing to measure."""
    why_not_implement: str
    why_not_dismiss: str
    shown: tuple[tuple[str, str], ...]
    """The entries of the Show button, each as an action name and a label."""
    is_quiet: bool
    """Whether it was dismissed: it is still shown, but doesn't call for action."""
    under_way: bool


def card_contents(cluster_view: ClusterView, tip: Tip, figures: WatchFigures | None, past_reason: str) -> CardContents:
    """Return a recommendation's current contents. Without the latest `figures`, its own stored values are used."""
    cluster = cluster_view.cluster
    watch, task = cluster.load_watch, cluster.tasks.get(tip.task) if tip.task is not None else None
    samples = _samples(tip, figures)
    share = sum(samples) / len(samples) if samples else tip.share
    name, what = node_name(cluster, tip.node), tr(RESOURCES[tip.resource])
    progress = cluster_view.progress.get(task.id) if task is not None else None
    has_move = tip.vm is not None and tip.target is not None
    return CardContents(
        tip=tip.id,
        title=tr("{node}: {what} at {share}", node=name, share=share_words(share), what=what.lower()),
        tone="bad" if share > tip.limit else "warning",
        reason=f"{tip.reason}.",
        move=move_words(cluster, tip),
        costs=_costs(tip) if has_move else "",
        state=_state(cluster_view, tip, task),
        evidence=_evidence(watch, tip, samples, share),
        changes=_changes(cluster, tip, share) if has_move else (),
        per_mille=pass_per_mille(progress) if progress is not None else None,
        why_not_implement=past_reason or _why_not(cluster, tip, ImplementTip(tip=tip.id)),
        why_not_dismiss=past_reason or _why_not(cluster, tip, DismissTip(tip=tip.id)),
        shown=_shown(cluster, tip),
        is_quiet=tip.state is TipState.DISMISSED,
        under_way=tip.state is TipState.UNDER_WAY,
    )


def _samples(tip: Tip, figures: WatchFigures | None) -> tuple[float, ...]:
    """Return the current window's samples or, just after a restart, the longer series stored in the tip."""
    window = figures.window(tip.resource, tip.node) if figures is not None else ()
    return window if len(window) >= len(tip.evidence) else tip.evidence


def _evidence(watch: LoadWatch, tip: Tip, samples: tuple[float, ...], share: float) -> Evidence:
    ease = max(0.0, tip.limit - watch.hysteresis)
    span = span_words(watch.window_seconds)
    words = tr(
        "{what}: average {share} over {span}, limit {limit}. The recommendation is withdrawn below {ease}.",
        what=tr(RESOURCES[tip.resource]),
        span=span,
        share=share_words(share),
        limit=share_words(tip.limit),
        ease=share_words(ease),
    )
    return Evidence(samples, tip.limit, ease, span, words)


def _changes(cluster: Cluster, tip: Tip, share: float) -> tuple[Change, ...]:
    target = node_name(cluster, tip.target) if tip.target is not None else "–"
    return (
        Change(node_name(cluster, tip.node), share, tip.source_after),
        Change(target, tip.target_before, tip.target_after),
    )


def _costs(tip: Tip) -> str:
    return tr(
        "Will take about {seconds}, with a blackout of {blackout}",
        seconds=format_seconds(tip.seconds),
        blackout=format_seconds(tip.blackout_seconds),
    )


def _state(cluster_view: ClusterView, tip: Tip, task: Task | None) -> str:
    if tip.state is TipState.DISMISSED:
        return dismissed_words(cluster_view.cluster.load_watch, tip)
    if tip.state is TipState.OPEN:
        return waiting_words(cluster_view.cluster, tip, cluster_view.time_ns)
    if task is None:
        return tr("In progress")
    left = time_left(cluster_view.progress.get(task.id))
    step = task_step(cluster_view, task)
    if left == "–":
        return tr("In progress: {step}", step=step)
    return tr("In progress: {step}, {span} remaining", step=step, span=left)


def _shown(cluster: Cluster, tip: Tip) -> tuple[tuple[str, str], ...]:
    found = [("show-node", tr("{name}: graphs", name=node_name(cluster, tip.node)))]
    vm = cluster.vms.get(tip.vm) if tip.vm is not None else None
    if vm is not None:
        found.append(("show-vm", tr("{name}: graphs", name=vm.name)))
    if tip.target is not None:
        found.append(("show-target", tr("{name}: graphs", name=node_name(cluster, tip.target))))
    if vm is not None and tip.state is TipState.UNDER_WAY:
        found.append(("show-migration", tr("{name}: migration", name=vm.name)))
    return tuple(found)


def _why_not(cluster: Cluster, tip: Tip, request: ImplementTip | DismissTip) -> str:
    if tip.state is TipState.UNDER_WAY:
        return tr("The migration is already in progress.")
    if tip.state is TipState.DISMISSED:
        return tr(
            "This recommendation was dismissed. A new one is created if the load decreases and then increases again."
        )
    found = blockers(request.check(cluster))
    return str(found[0]) if found else ""
