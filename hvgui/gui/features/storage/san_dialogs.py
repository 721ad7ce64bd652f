"""The settings of storage systems, of their LUNs, and of the nodes' paths to them."""

from __future__ import annotations

from collections.abc import Iterator

from hvgui.cluster.records.storage import LunUse
from hvgui.cluster.rules.storage_access import path_bytes_per_second
from hvgui.cluster.values.ids import LunId, NetworkId, NodeId, SanId
from hvgui.cluster.values.units import format_link_speed
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.features.storage.offload_fields import odx_field
from hvgui.gui.model.labels.states import first_names
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Explanation
from hvgui.gui.widgets.forms.fields import check_box, choice, quantity, text
from hvgui.gui.widgets.forms.form_page import multiple_objects_note
from hvgui.gui.widgets.forms.lists import ListedRow, node_check_list, row_checks
from hvgui.gui.widgets.forms.quantity_field import LATENCY, LINK_SPEED
from hvgui.gui.widgets.forms.request_page import RequestPage, changes
from hvgui.requests.core.request import Request
from hvgui.requests.failover.fault_domains import SetSanFaultDomain
from hvgui.requests.storage.corrections import SetOdx
from hvgui.requests.storage.sans import (
    FailPath,
    PresentLun,
    RestorePath,
    SetPathSpeed,
    SetReservations,
    SetSanLatency,
    SetSanNetwork,
)
from hvgui.requests.storage.shared_volumes import MoveLun


def san_settings(sans: tuple[SanId, ...], context: CommandContext) -> RequestPage:
    """Return the settings of one or more storage systems."""
    cluster = context.cluster
    records = [cluster.sans[san] for san in sans]
    first = records[0]
    latency = quantity("san latency", tr("&Latency when idle"), first.latency_seconds, LATENCY)
    networks: dict[NetworkId | None, str] = {None: tr("A dedicated network")}
    networks |= {one.id: one.name for one in cluster.networks.values()}
    tip = tr("The network that iSCSI uses. On a shared one, migrations and disks slow each other down.")
    network = choice("san network", tr("&Connect over"), first.network, networks, tip=tip)
    tip = tr("Failover clusters require SCSI-3 persistent reservations. Validation tests for them.")
    reserves = check_box(
        "reservations", tr("Supports &persistent reservations"), first.persistent_reservations, tip=tip
    )
    odx = odx_field(cluster, first)
    site = text("site", tr("&Site"), first.site, example=tr("none"))
    rack = text("rack", tr("&Rack"), first.rack, example=tr("none"))
    about_site = tr(
        "Storage fails together with its site, and virtual machines on it start there first. Without a site, "
        "storage is mirrored and survives the loss of any site."
    )

    def requests() -> Iterator[Request]:
        for san in records:
            if latency.or_own(san.latency_seconds) != san.latency_seconds:
                yield SetSanLatency(san.id, latency.value)
            if network.or_own(san.network) != san.network:
                yield SetSanNetwork(san.id, network.value)
            if reserves.or_own(san.persistent_reservations) != san.persistent_reservations:
                yield SetReservations(san=san.id, supported=reserves.value)
            if odx.is_edited and odx.value is not None and odx.value is not san.odx:
                yield SetOdx(san.id, odx.value)
            if (place := (site.or_own(san.site), rack.or_own(san.rack))) != (san.site, san.rack):
                yield SetSanFaultDomain(san.id, *place)

    place_rows = (site, rack, Explanation(about_site)) if cluster.profile.failures.preferred_site else ()
    return RequestPage(
        context,
        tr("Settings for {name}", name=first_names([san.name for san in records])),
        (latency, network, reserves, odx, *place_rows, *multiple_objects_note(sans)),
        lambda: changes(requests()),
        name="san settings",
        verb=tr("Save"),
    )


def lun_settings(luns: tuple[LunId, ...], context: CommandContext) -> RequestPage:
    """Return the settings of one or more LUNs."""
    cluster = context.cluster
    records = [cluster.luns[lun] for lun in luns]
    first = records[0]
    names: dict[NodeId | None, str] = {None: tr("None")} if first.owner is None else {}
    names |= {node.id: node.name for node in cluster.nodes.values()}
    shared = tr("A Cluster Shared Volume has a coordinator instead.") if first.use is LunUse.SHARED_VOLUME else ""
    owner = choice("lun owner", tr("&Owner node"), first.owner, names, disabled_reason=lambda: shared)
    seeing = tuple(cluster.nodes) if first.paths is None else first.paths
    heading = Explanation(tr("Present to (LUN masking)"), role="section")
    nodes = node_check_list("lun nodes", tr("Present to"), cluster, seeing)

    def requests() -> Iterator[Request]:
        wanted = None if set(nodes.value) >= cluster.nodes.keys() else tuple(sorted(nodes.value))
        for lun in records:
            if nodes.is_edited and wanted != lun.paths:
                yield PresentLun(lun.id, wanted)
            if owner.is_edited and owner.value is not None and owner.value != lun.owner:
                yield MoveLun(lun.id, owner.value)

    return RequestPage(
        context,
        tr("Settings for {name}", name=first_names([lun.name for lun in records])),
        (owner, *(() if cluster.pool.is_san(first.san) else (heading, nodes)), *multiple_objects_note(luns)),
        lambda: changes(requests()),
        name="lun settings",
        verb=tr("Save"),
    )


def storage_paths(ref: Ref, context: CommandContext) -> RequestPage:
    """Return the page for the paths of a node to every SAN, or for those of every node to a SAN."""
    cluster = context.cluster
    if ref.kind is Kind.NODE:
        ends = [(ref.node, san) for san in cluster.sans if not cluster.pool.is_san(san)]
    else:
        ends = [(node, SanId(ref.number)) for node in cluster.nodes]

    def is_up(end: tuple[NodeId, SanId]) -> bool:
        return end not in cluster.paths or cluster.paths[end].up

    def row(node: NodeId, san: SanId) -> ListedRow:
        rate = path_bytes_per_second(cluster, node, san)
        texts = (cluster.nodes[node].name, cluster.sans[san].name, format_link_speed(rate) if rate else "–")
        return ListedRow(texts, drawing="plug-connected")

    titles, rows = (tr("Node"), tr("Storage system"), tr("Speed")), {end: row(*end) for end in ends}
    connected = row_checks("paths", tr("Connected paths"), titles, rows, tuple(filter(is_up, ends)))
    speed = quantity("path speed", tr("&Speed of each path"), None, LINK_SPEED, empty=tr("unchanged"))

    def requests() -> Iterator[Request]:
        wanted = set(connected.value)
        for end in ends:
            if connected.is_edited and (end in wanted) != is_up(end):
                yield (RestorePath if end in wanted else FailPath)(*end)
            if speed.value:
                yield SetPathSpeed(*end, speed.value)

    return RequestPage(
        context,
        tr("Storage paths"),
        (connected, speed),
        lambda: changes(requests()),
        name="storage paths",
        verb=tr("Save"),
        about=tr("Clear a check box to simulate the failure of that path. Select it to restore the path."),
    )
