"""The dialog for a new volume in a Storage Spaces Direct pool."""

from functools import cache

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage_pool import USUAL_MIRROR_SHARE, Resiliency, lun_name_of
from hvgui.cluster.rules.knowledge.assumed_figures import with_pool_mark
from hvgui.cluster.rules.storage.pool_capacity import (
    efficiency,
    footprint_bytes,
    usable_bytes,
    usual_resiliency,
    why_unavailable,
)
from hvgui.cluster.rules.storage.pool_health import losses_of, would_survive
from hvgui.cluster.rules.storage.thin_volumes import why_not_thin
from hvgui.cluster.values.names import unique_name
from hvgui.cluster.values.units import GIB, TIB, format_bytes
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.graphs.painted.bar_chart import ChartBar
from hvgui.gui.graphs.painted.form_bars import bars_beside, form_bar
from hvgui.gui.model.labels.pool_states import LOSS_TITLES
from hvgui.gui.model.labels.states import percent
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Explanation, Label, push_button
from hvgui.gui.widgets.forms.choices import Choice
from hvgui.gui.widgets.forms.fields import Field, number, options, quantity, text
from hvgui.gui.widgets.forms.form_page import FieldRow, FormPage
from hvgui.gui.widgets.forms.quantity_field import SIZE
from hvgui.gui.widgets.request_form import RequestForm
from hvgui.requests.storage.pool import (
    MAX_ADVISED_BYTES,
    MIRROR_SHARES,
    CreateVolume,
)

_FORM_WIDTH = 380
_SURVIVAL = {
    True: "It stays online after the failure of {losses}.",
    False: "It can go offline after the failure of {losses}.",
}


def new_volume(context: CommandContext) -> RequestForm:
    """Return the dialog for a new volume. It shows the usable space of each resiliency, and what the selected one
    survives."""
    cluster = context.cluster
    usual = usual_resiliency(len(context.cluster.pool.nodes))
    name = text("volume name", tr("&Name"), _free_name(cluster), codes=("name", "name-taken"))
    choices = [_resiliency_choice(cluster, kind) for kind in Resiliency]
    resiliency = options("resiliency", tr("Resiliency"), usual, choices)
    share = _mirror_share(resiliency)

    def largest() -> int:
        usable = usable_bytes(context.cluster.pool, resiliency.value, share.value / 100)
        return max(GIB, min(usable, MAX_ADVISED_BYTES) // GIB * GIB)

    size = quantity("volume size", tr("&Size"), min(TIB, largest()), SIZE)
    thin = _provisioning(cluster)

    def use_all() -> None:
        size.value = largest()

    def space() -> str:
        pool = context.cluster.pool
        chosen = resiliency.value
        template = "It takes {footprint} of the pool. Up to {usable} is usable with the reserve kept free."
        if thin.value:
            template = (
                "When full, it takes {footprint} of the pool. Up to {usable} is usable with the reserve kept free."
            )
        return tr(
            template,
            footprint=format_bytes(footprint_bytes(pool, chosen, int(size.value), share.value / 100)),
            usable=with_pool_mark(format_bytes(usable_bytes(pool, chosen, share.value / 100)), context.cluster),
        )

    rows = (
        name,
        FieldRow(size, push_button(tr("Use &all"), "largest volume", use_all)),
        Label(tr("Resiliency"), role="section"),
        resiliency,
        share,
        Label(tr("Provisioning"), role="section"),
        thin,
    )
    page = FormPage(tr("New volume"), "new volume", rows)

    def requests() -> tuple[CreateVolume]:
        return (CreateVolume(name.value, int(size.value), resiliency.value, share.value / 100, thin.value),)

    def bars() -> list[ChartBar]:
        kinds = (kind for kind in Resiliency if not why_unavailable(cluster, kind))
        return [_usable_bar(cluster, kind, share.value / 100, is_chosen=kind is resiliency.value) for kind in kinds]

    def summary() -> str:
        return tr("{volume} will have {size}.", volume=name.value, size=format_bytes(size.value))

    footprint = Explanation(space, name="space", role="")
    picture = bars_beside(page, tr("Usable space"), bars, footprint, _survival_row(context, resiliency))
    return RequestForm(
        context, page, requests, verb=tr("Create volume"), picture=picture, summary=summary, form_width=_FORM_WIDTH
    )


def _usable_bar(cluster: Cluster, resiliency: Resiliency, mirror_share: float, *, is_chosen: bool) -> ChartBar:
    size_bytes = usable_bytes(cluster.pool, resiliency, mirror_share)
    share = percent(efficiency(cluster.pool, resiliency, mirror_share))
    usable = with_pool_mark(format_bytes(size_bytes), cluster)
    caption = tr("{usable}, {efficiency} efficiency", usable=usable, efficiency=share)
    return form_bar(tr(resiliency.title), size_bytes, caption, is_chosen=is_chosen)


def _mirror_share(resiliency: Field[Resiliency]) -> Field[int]:
    least, most = (round(100 * share) for share in MIRROR_SHARES)
    return number(
        "mirror share",
        tr("&Mirror part"),
        round(100 * USUAL_MIRROR_SHARE),
        (least, most),
        step=5,
        unit="%",
        shown=lambda: resiliency.value.has_mirror_share,
    )


def _provisioning(cluster: Cluster) -> Field[bool]:
    why_fixed = why_not_thin(cluster.profile)
    provisioning = (
        Choice(False, tr("&Fixed"), tr("Takes its whole size of the pool now.")),
        Choice(
            True, tr("&Thin"), why_fixed or tr("Takes space as it fills, and may be larger than the pool."), why_fixed
        ),
    )
    return options("provisioning", tr("Provisioning"), False, provisioning)


def _survival_row(context: CommandContext, resiliency: Field[Resiliency]) -> Explanation:
    """Return the sentence on what the selected resiliency survives. It is only renewed if the cluster changes."""

    @cache
    def survival(chosen: Resiliency, _state: object) -> str:
        return _survival_text(context.cluster, chosen)

    def survives() -> str:
        pool = context.cluster.pool
        view = context.cluster_view
        quorum_status = repr(view.quorum_status if view else None)
        return survival(resiliency.value, (pool.drives, pool.in_maintenance, quorum_status))

    return Explanation(survives, name="survives", role="")


def _resiliency_choice(cluster: Cluster, resiliency: Resiliency) -> Choice[Resiliency]:
    title = tr(resiliency.title)
    if reason := why_unavailable(cluster, resiliency):
        return Choice(resiliency, title, reason.replace(f"{resiliency.title} requires", tr("Requires")), reason)
    return Choice(resiliency, title)


def _survival_text(cluster: Cluster, resiliency: Resiliency) -> str:
    """Say which failures a new volume survives on this cluster, where quorum may allow less than its copies."""
    survives = {tr(LOSS_TITLES[loss]).lower(): would_survive(cluster, resiliency, loss) for loss in losses_of(cluster)}
    lines = []
    for wanted, template in _SURVIVAL.items():
        if losses := [loss for loss, is_online in survives.items() if is_online is wanted]:
            lines.append(tr(template, losses=_either(losses)))
    if resiliency.write_speed < 1.0:
        lines.append(
            tr("It writes at an estimated {share} of a mirror's speed.", share=percent(resiliency.write_speed))
        )
    return "\n".join(lines)


def _either(losses: list[str]) -> str:
    """Return `A or B`, or `A, B, or C`. The comma also keeps "a node and a drive" together."""
    if len(losses) == 1:
        return losses[0]
    first = ", ".join(losses[:-1])
    is_plain = len(losses) == 2 and not any(" and " in loss for loss in losses)
    return tr("{first} or {last}" if is_plain else "{first}, or {last}", first=first, last=losses[-1])


def _free_name(cluster: Cluster) -> str:
    taken = {
        record.name.casefold() for records in (cluster.volumes.values(), cluster.luns.values()) for record in records
    }
    return unique_name(
        lambda count: f"Volume{count}",
        lambda name: not taken.isdisjoint((name.casefold(), lun_name_of(name).casefold())),
        start=len(cluster.volumes) + 1,
    )
