"""The dialogs Configure Cluster Quorum Settings and heartbeat settings."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.labels import label
from hvgui.cluster.records.network import NetworkRole
from hvgui.cluster.records.quorum import Distance, HeartbeatSettings, QuorumModel, ranges_of
from hvgui.cluster.rules.quorum import assigned_votes, members, model_of, quorum_status, tally_of, witness_lun
from hvgui.cluster.values.ids import LunId, NetworkId, NodeId
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.model.labels.failover import detection_range
from hvgui.gui.model.tree import name_key
from hvgui.gui.model.votes import Survival, survivals
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.controls import Explanation
from hvgui.gui.widgets.forms.choices import Choice
from hvgui.gui.widgets.forms.fields import Field, check_box, choice, number, options, text
from hvgui.gui.widgets.forms.form_page import multiple_objects_note
from hvgui.gui.widgets.forms.request_page import RequestPage
from hvgui.requests.checks.site_checks import sites_of
from hvgui.requests.core.problems import blockers
from hvgui.requests.failover.quorum import SetHeartbeat, SetNodeVote, SetQuorum, witness_disk_problems

_KEYS = {
    QuorumModel.NODE_MAJORITY: "&Node Majority",
    QuorumModel.NODE_AND_DISK: "Node and &Disk Majority",
    QuorumModel.NODE_AND_SHARE: "Node and File &Share Majority",
    QuorumModel.DISK_ONLY: "No &Majority: Disk Only",
    QuorumModel.NODE_AND_CLOUD: "Node and &Cloud Witness Majority",
}

_SETTINGS = (
    "same_subnet_delay_ms",
    "same_subnet_threshold",
    "cross_subnet_delay_ms",
    "cross_subnet_threshold",
    "cross_site_delay_ms",
    "cross_site_threshold",
)
"""In the order of the fields."""


def quorum_settings(context: CommandContext) -> RequestPage:
    """Return the page that lists the quorum models and what each survives. Witness fields belong to their model."""
    cluster = context.cluster
    rows = survivals(cluster)
    model = options("quorum model", "", model_of(cluster), [_model(row) for row in rows])

    def only(words: str, *models: QuorumModel) -> Callable[[], str]:
        """Return a function that explains why a field is disabled for models other than these."""
        return lambda: "" if model.value in models else tr(words, model=tr(label(model.value)))

    no_disk = only("{model} doesn't use a disk witness.", QuorumModel.NODE_AND_DISK, QuorumModel.DISK_ONLY)
    no_share = only("{model} doesn't use a witness on the network.", QuorumModel.NODE_AND_SHARE)
    no_cloud = only("{model} doesn't use a cloud witness.", QuorumModel.NODE_AND_CLOUD)
    no_network = only(
        "{model} doesn't use a witness on the network.", QuorumModel.NODE_AND_SHARE, QuorumModel.NODE_AND_CLOUD
    )
    disk = choice("disk witness", tr("Disk witness"), witness_lun(cluster), _disks(cluster), disabled_reason=no_disk)
    share = text(
        "share witness",
        tr("File share witness"),
        cluster.quorum.witness_share,
        example="\\\\server\\share",
        disabled_reason=no_share,
    )
    site = _site(cluster, no_share)
    account = _account(cluster, no_cloud, is_shown=any(row.model is QuorumModel.NODE_AND_CLOUD for row in rows))
    network = choice(
        "share network",
        tr("Witness network"),
        cluster.quorum.share_network,
        _networks(cluster),
        disabled_reason=no_network,
    )

    def request() -> SetQuorum:
        is_share = model.value is QuorumModel.NODE_AND_SHARE
        return SetQuorum(
            quorum_model=model.value,
            lun=disk.value if model.value.needs_disk else None,
            witness_share=share.value if is_share else "",
            share_network=None if no_network() else network.value,
            cloud_account="" if no_cloud() else account.value,
            witness_site=site.value if is_share else "",
        )

    return RequestPage(
        context,
        tr("Configure Cluster Quorum Settings"),
        (model, disk, share, site, account, network, Explanation(lambda: _outcome(cluster, request()), name="outcome")),
        lambda: (request(),),
        name="quorum settings",
        verb=tr("Configure"),
        about=_about_quorum(cluster),
    )


def _about_quorum(cluster: Cluster) -> str:
    return tr(
        "{cluster} has {nodes}. The cluster runs while more than half of the votes are available. Otherwise, "
        "the Cluster service and the VMs stop on all nodes.",
        cluster=cluster.name,
        nodes=counted(len(members(cluster)), "{count} node", "{count} nodes"),
    )


def _site(cluster: Cluster, no_share: Callable[[], str]) -> Field[str]:
    sites = sites_of(cluster)
    places = {"": tr("None of the cluster's sites")} | {
        name: name for name in (*sites, cluster.quorum.witness_site) if name
    }
    return choice(
        "witness site",
        tr("Site of the share"),
        cluster.quorum.witness_site,
        places,
        disabled_reason=no_share,
        shown=lambda: bool(sites),
    )


def _account(cluster: Cluster, disabled_reason: Callable[[], str], *, is_shown: bool) -> Field[str]:
    """Return the field for a cloud witness, which releases before 2016 don't have."""
    return text(
        "cloud witness",
        tr("Storage account"),
        cluster.quorum.cloud_account,
        example="ourwitness",
        most=24,
        disabled_reason=disabled_reason,
        shown=lambda: is_shown,
    )


def _networks(cluster: Cluster) -> dict[NetworkId | None, str]:
    """Return the networks over which an external witness can be reached."""
    found: dict[NetworkId | None, str] = {None: tr("Any client network")}
    return found | {
        network.id: network.name for network in cluster.networks.values() if network.role is not NetworkRole.NONE
    }


def _outcome(cluster: Cluster, request: SetQuorum) -> str:
    """Describe the votes after this request, given the nodes that are up now."""
    if blockers(request.check(cluster)):
        return ""
    changed = cluster.fork()
    changed.put(request.settings(cluster))
    up = [node for node in members(changed) if changed.nodes[node].is_up]
    for record in assigned_votes(changed, up):
        changed.put(record)
    tally = tally_of(changed, up, with_witness=request.quorum_model.has_witness)
    return tr("With these settings: {tally}.", tally=tally)


def _model(row: Survival) -> Choice[QuorumModel]:
    title = tr(_KEYS[row.model])
    words = tr("Nodes that can fail: {with_witness}.", with_witness=row.with_witness)
    if row.model.has_witness and row.without_witness != "–":
        words += " " + tr("Without its witness: {without}.", without=row.without_witness)
    return Choice(
        row.model,
        f"{title}  ({tr('recommended')})" if row.is_recommended else title,
        f"{words} {row.remark}".strip(),
    )


def _disks(cluster: Cluster) -> list[Choice[LunId | None]]:
    """Return every LUN, with those that can't be the witness last."""
    found: list[Choice[LunId | None]] = []
    active = quorum_status(cluster).active
    for lun in sorted(cluster.luns.values(), key=lambda lun: name_key(lun.name)):
        wrong = witness_disk_problems(cluster, lun.id, active)
        why = next((str(problem) for problem in wrong if problem.code in ("lun-in-use", "no-path")), "")
        found.append(Choice(lun.id, f"{lun.name}, {format_bytes(lun.size_bytes)}", reason=why))
    return sorted(found, key=lambda disk: bool(disk.reason)) or [Choice(None, tr("No LUN is available"))]


def heartbeat_settings(context: CommandContext) -> RequestPage:
    """Return the page with the heartbeat properties. Cross-site ones appear only if the nodes have sites."""
    profile, beat = context.cluster.profile, context.cluster.heartbeat
    ranges = ranges_of(profile)
    cross = ranges.cross_delay_ms
    fields = [
        _delay("same delay", tr("Delay, same subnet"), ranges.delay_ms, beat.same_subnet_delay_ms),
        _calls("same threshold", tr("Threshold, same subnet"), ranges.threshold, beat.same_subnet_threshold),
        _delay("cross delay", tr("Delay, across subnets"), cross, beat.cross_subnet_delay_ms),
        _calls("cross threshold", tr("Threshold, across subnets"), ranges.threshold, beat.cross_subnet_threshold),
    ]

    if any(node.site for node in context.cluster.nodes.values()):
        fields.append(_delay("site delay", tr("Delay, across sites"), cross, beat.cross_site_delay_ms))
        fields.append(
            _calls("site threshold", tr("Threshold, across sites"), ranges.threshold, beat.cross_site_threshold)
        )

    def settings() -> HeartbeatSettings:
        values = dict(zip(_SETTINGS, (field.value for field in fields), strict=False))
        return replace(beat, **values)

    def noticed(distance: Distance) -> str:
        return tr("A failed node is detected after {range}.", range=detection_range(settings(), distance))

    accepted = tr(
        "Windows Server {profile} supports delays of {low} to {high} ms ({cross} ms across subnets) and "
        "thresholds of {few} to {many}.",
        profile=profile.title,
        low=ranges.delay_ms[0],
        high=f"{ranges.delay_ms[1]:,}",
        cross=f"{cross[1]:,}",
        few=ranges.threshold[0],
        many=ranges.threshold[1],
    )
    about = tr(
        "Nodes send heartbeats to each other on every cluster network. A node that misses this many "
        "heartbeats in a row is considered down. Lower values detect failures sooner, but also react to short "
        "network interruptions."
    )
    return RequestPage(
        context,
        tr("Heartbeat settings"),
        (
            *fields[:2],
            Explanation(partial(noticed, Distance.SAME_SUBNET), name="noticed"),
            *fields[2:4],
            Explanation(partial(noticed, Distance.CROSS_SUBNET), name="cross noticed"),
            *(
                (*fields[4:], Explanation(partial(noticed, Distance.CROSS_SITE), name="site noticed"))
                if fields[4:]
                else ()
            ),
            Explanation(accepted),
        ),
        lambda: (SetHeartbeat(heartbeat=settings()),),
        name="heartbeat settings",
        verb=tr("Save"),
        about=about,
    )


def _delay(name: str, caption: str, span: tuple[int, int], value: int) -> Field[int]:
    return number(name, caption, value, _widened(span, value), step=50, unit=tr("ms"))


def _calls(name: str, caption: str, span: tuple[int, int], value: int) -> Field[int]:
    return number(name, caption, value, _widened(span, value))


def _widened(span: tuple[int, int], value: int) -> tuple[int, int]:
    """Widen the range to keep a value from another platform until it is edited.

    The check explains what is wrong with it.
    """
    return min(span[0], value), max(span[1], value)


def node_votes(nodes: tuple[NodeId, ...], context: CommandContext) -> RequestPage:
    """Return the page that removes or restores the quorum votes of nodes."""
    votes = check_box("node votes", tr("Has a quorum &vote"), context.cluster.nodes[nodes[0]].may_vote)

    def requests() -> tuple[SetNodeVote, ...]:
        records = filter(None, map(context.cluster.nodes.get, nodes))
        return tuple(SetNodeVote(node.id, votes.value) for node in records if node.may_vote != votes.value)

    about = tr("The failure of a node without a vote never stops the cluster. That suits the nodes of a recovery site.")
    rows = (votes, *multiple_objects_note(nodes))
    return RequestPage(context, tr("Quorum vote"), rows, requests, name="node vote", verb=tr("Save"), about=about)
