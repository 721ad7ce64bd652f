"""Configure Cluster Quorum Settings: the model, its witness, and what follows."""

from __future__ import annotations

from collections.abc import Callable

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.ids import LunId, NetworkId
from hvgui.cluster.labels import label
from hvgui.cluster.membership import dealt_votes, members, model_of, tally_of, witness_lun
from hvgui.cluster.networks import NetworkRole
from hvgui.cluster.quorum import QuorumModel
from hvgui.cluster.units import format_bytes
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.kit.choices import Choice
from hvgui.gui.kit.fields import Field, choice, options, text
from hvgui.gui.kit.request_page import RequestPage
from hvgui.gui.kit.wrapped_label import Words
from hvgui.gui.look.translate import counted, tr
from hvgui.gui.model.inventory_order import name_key
from hvgui.gui.quorum.survival import Survival, survivals
from hvgui.requests.fault_domains import sites_of
from hvgui.requests.problems import blockers
from hvgui.requests.quorum import SetQuorum

_KEYS = {
    QuorumModel.NODE_MAJORITY: "&Node Majority",
    QuorumModel.NODE_AND_DISK: "Node and &Disk Majority",
    QuorumModel.NODE_AND_SHARE: "Node and File &Share Majority",
    QuorumModel.DISK_ONLY: "No &Majority: Disk Only",
    QuorumModel.NODE_AND_CLOUD: "Node and &Cloud Witness Majority",
}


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
    disk = choice("disk witness", tr("Disk witness"), witness_lun(cluster), _disks(cluster), gray=no_disk)
    share = text(
        "share witness",
        tr("File share witness"),
        cluster.quorum.witness_share,
        example="\\\\server\\share",
        gray=no_share,
    )
    sites = sites_of(cluster)
    places = {"": tr("None of the cluster's sites")} | {
        one: one for one in (*sites, cluster.quorum.witness_site) if one
    }
    site = choice(
        "witness site",
        tr("Site of the share"),
        cluster.quorum.witness_site,
        places,
        gray=no_share,
        shown=lambda: bool(sites),
    )
    account = _account(cluster, no_cloud, is_shown=any(row.model is QuorumModel.NODE_AND_CLOUD for row in rows))
    network = choice(
        "share network", tr("Witness network"), cluster.quorum.share_network, _networks(cluster), gray=no_network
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

    about = tr(
        "{cluster} has {nodes}. The cluster runs while more than half of the votes are available. Otherwise, "
        "the Cluster service and the VMs stop on all nodes.",
        cluster=cluster.name,
        nodes=counted(len(members(cluster)), "{count} node", "{count} nodes"),
    )
    return RequestPage(
        context,
        tr("Configure Cluster Quorum Settings"),
        (model, disk, share, site, account, network, Words(lambda: _outcome(cluster, request()), name="outcome")),
        lambda: (request(),),
        name="quorum settings",
        verb=tr("Configure"),
        about=about,
    )


def _account(cluster: Cluster, gray: Callable[[], str], *, is_shown: bool) -> Field[str]:
    """Return the field for a cloud witness, which releases before 2016 don't have."""
    return text(
        "cloud witness",
        tr("Storage account"),
        cluster.quorum.cloud_account,
        example="ourwitness",
        most=24,
        gray=gray,
        shown=lambda: is_shown,
    )


def _networks(cluster: Cluster) -> dict[NetworkId | None, str]:
    """Return the networks over which an external witness can be reached."""
    found: dict[NetworkId | None, str] = {None: tr("Any client network")}
    return found | {one.id: one.name for one in cluster.networks.values() if one.role is not NetworkRole.NONE}


def _outcome(cluster: Cluster, request: SetQuorum) -> str:
    """Describe the votes after this request, given the nodes that are up now."""
    if blockers(request.check(cluster)):
        return ""
    changed = cluster.fork()
    changed.put(request.settings(cluster))
    up = [node for node in members(changed) if changed.nodes[node].is_up]
    for record in dealt_votes(changed, up):
        changed.put(record)
    tally = tally_of(changed, up, with_witness=request.quorum_model.has_witness)
    return tr("With these settings: {tally}.", tally=tally)


def _model(row: Survival) -> Choice[QuorumModel]:
    title = tr(_KEYS[row.model])
    words = tr("Can sustain the failure of {with_witness}.", with_witness=row.with_witness)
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
    for lun in sorted(cluster.luns.values(), key=lambda one: name_key(one.name)):
        wrong = blockers(SetQuorum(quorum_model=QuorumModel.NODE_AND_DISK, lun=lun.id).check(cluster))
        why = next((str(one) for one in wrong if one.code in ("lun-in-use", "no-path")), "")
        found.append(Choice(lun.id, f"{lun.name}, {format_bytes(lun.size_bytes)}", reason=why))
    return sorted(found, key=lambda one: bool(one.reason)) or [Choice(None, tr("No LUN is available"))]
