"""Describes an object in the line below its name: its state, where it is, and what it is."""

from typing import NamedTuple

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import RecordFact, Topic
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink, Tone
from hvgui.cluster.rules.knowledge.assumed_figures import (
    with_mark,
    with_pool_mark,
)
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.knowledge.last_known import last_known_of
from hvgui.cluster.rules.quorum import members
from hvgui.cluster.rules.storage.pool_capacity import capacity
from hvgui.cluster.rules.versions import platform_product, releases_title
from hvgui.cluster.values.calendar import format_date
from hvgui.cluster.values.ids import LunId, SanId, VolumeId
from hvgui.cluster.values.units import format_bytes, format_link_speed
from hvgui.gui.details.list_counts import counts_text
from hvgui.gui.details.node_drives import space_text
from hvgui.gui.details.vm_location import describe_location
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.labels.failover import place_contents, place_tint, place_title
from hvgui.gui.model.labels.following import last_known_text, silence_text
from hvgui.gui.model.labels.network import (
    KIND_TEXTS,
    role_of,
    switch_of,
)
from hvgui.gui.model.labels.nodes import node_vms_text
from hvgui.gui.model.labels.releases import upgrade_text
from hvgui.gui.model.labels.storage import use_text
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.model.looks.any_object import look_of
from hvgui.gui.model.looks.look import Look
from hvgui.gui.model.objects import Kind, Ref, local_drive_at, machine_of, node_ref, place_at
from hvgui.gui.model.terms import is_simulated
from hvgui.gui.style.translate import counted, tr, vm_count_text
from hvgui.gui.widgets.linked_line import ObjectLink
lazy from hvgui.gui.features.history.incidents.entries import news_line


class StateLine(NamedTuple):
    """The parts of the line. `state` comes first, in bold."""

    rest: str
    state: str = ""
    tone: Tone | None = None
    links: tuple[ObjectLink, ...] = ()
    """The names in `rest` that lead to their objects."""


def state_line(cluster_view: ClusterView, ref: Ref) -> StateLine:
    """Return the line for an object."""
    if ref.kind is Kind.CLUSTER and cluster_view.cluster.is_standalone:
        return _host(cluster_view, machine_of(cluster_view.cluster, ref))
    return _LINE_OF_KIND.get(ref.kind, _group)(cluster_view, ref)


def _events(cluster_view: ClusterView, _ref: Ref) -> StateLine:
    return StateLine(news_line(cluster_view))


def _pool(cluster_view: ClusterView, ref: Ref) -> StateLine:
    pool = cluster_view.cluster.pool
    rest = tr(
        "Storage Spaces Direct. {nodes}, {drives}, {raw} raw.",
        nodes=counted(len(pool.nodes), "{count} node", "{count} nodes"),
        drives=counted(len(pool.drives), "{count} drive", "{count} drives"),
        raw=format_bytes(capacity(pool).raw_bytes),
    )
    rest = with_pool_mark(rest, cluster_view.cluster)
    return _unless_usual(look_of(cluster_view.cluster, ref), rest)


def _cluster(cluster_view: ClusterView, _ref: Ref) -> StateLine:
    cluster = cluster_view.cluster
    own = cluster.readings.own
    read = None if own is None or not is_simulated() else own.date
    vms = ("{count} virtual machine", "{count} virtual machines")
    if read is not None:
        vms = ("{count} VM", "{count} VMs")  # With the date, the long word would leave no room for buttons.
    summary = "Windows Server {release}. {nodes}, {vms}."
    if cluster.gaps.is_partial:
        summary = "{nodes}, {vms}."  # The release may still be assumed.
    rest = tr(
        summary,
        release=releases_title(cluster),
        nodes=counted(len(members(cluster)), "{count} node", "{count} nodes"),
        vms=counted(len(cluster.vms), *vms),
    )
    rest = _with_date(rest, cluster)
    if not cluster_view.quorum_status.active:
        return StateLine(rest, tr("Stopped."), Rating.BAD)
    isolated = [node.name for node in cluster.nodes.values() if node.isolated_since_ns is not None]
    if isolated:
        state = counted(len(isolated), "{name} is isolated.", "{count} nodes are isolated.", name=isolated[0])
        return StateLine(rest, state, Rating.WARNING)
    upgrade = upgrade_text(cluster)
    return StateLine("", upgrade, Rating.WARNING) if upgrade else StateLine(rest)


def _with_date(text: str, cluster: Cluster) -> str:
    """Append the date of the reading from which a lab was made."""
    own = cluster.readings.own
    if own is None or own.date is None or not is_simulated():
        return text
    is_newest = cluster.readings.by_date[-1] == own
    template = "Read on {date}." if is_newest else "As of {date}; a later reading exists."
    return f"{text} {tr(template, date=format_date(own.date))}"


def _host(cluster_view: ClusterView, ref: Ref) -> StateLine:
    cluster = cluster_view.cluster
    line = _node(cluster_view, ref)
    rest = line.rest.removeprefix(f"{look_of(cluster, ref).state}. ")
    if not cluster.gaps.is_partial:  # Until then, the release may be assumed.
        rest = f"{platform_product(cluster)}. {rest}"
    return line._replace(rest=_with_date(rest, cluster))


def _group(cluster_view: ClusterView, ref: Ref) -> StateLine:
    """Describe what a heading of the tree, a site, a rack or a chassis contains, and how much of it has failed."""
    cluster = cluster_view.cluster
    place = place_at(cluster, ref) if ref.kind is Kind.PLACE else None
    if place is None:
        return StateLine(counts_text(cluster_view, ref) or tr("In cluster {name}.", name=cluster.name))
    rest = tr("{title} with {contents}.", title=place_title(place), contents=place_contents(cluster, place))
    tint = place_tint(cluster, place)
    if tint is Ink.MUTED:
        return StateLine(rest)
    return StateLine(rest, tr("Failed.") if tint is Rating.BAD else tr("Partly failed."), tint)


def _folder_or_search(cluster_view: ClusterView, ref: Ref) -> StateLine:
    """Describe how many VMs a folder contains, or what a saved search looks for."""
    vms = vm_count_text(len(cluster_view.vms_in(ref)))
    if cluster_view.vms_in(ref):
        vms = f"{vms} ({counts_text(cluster_view, ref)})"
    search = cluster_view.folders.searches.get(ref.number) if ref.kind is Kind.SEARCH else None
    if search is None:
        return StateLine(tr("Folder with {vms}.", vms=vms))
    return StateLine(tr("Saved search for {words}: {vms}.", words=search.text, vms=vms))


def _with_age(text: str, cluster_view: ClusterView, subject: Node | VirtualMachine) -> str:
    """Append the age of the first fact that couldn't be read again. The properties list them all."""
    parts = last_known_of(cluster_view.cluster, subject)
    if not parts:
        return text
    return f"{text} {last_known_text(cluster_view.cluster, parts[0], cluster_view.time_ns)}".lstrip()


def _vm(cluster_view: ClusterView, ref: Ref) -> StateLine:
    cluster = cluster_view.cluster
    vm = cluster.vms[ref.vm]
    look = look_of(cluster, ref)
    location, links = describe_location(cluster, vm, look.state)
    if (silent_ns := cluster.nodes[vm.owner].unanswered_since_ns) is not None:
        silence = silence_text(silent_ns, cluster_view.time_ns)
        tint = look_of(cluster, node_ref(vm.owner)).tint
        return StateLine(_with_age(location, cluster_view, vm), f"{silence}.", tint, links)
    rest = "" if vm.highly_available or cluster.is_standalone else tr("Not highly available.")
    rest = _with_age(rest, cluster_view, vm)
    if look.remark:
        return StateLine(f"{location} {rest}".rstrip(), f"{look.remark}.", look.rating, links)
    if look.trouble or look.rating is Rating.UNKNOWN:
        location, links = describe_location(cluster, vm, "")
        return StateLine(f"{location} {rest}".rstrip(), look.state, look.rating, links)
    return StateLine(f"{location} {rest}".rstrip(), links=links)


def _node(cluster_view: ClusterView, ref: Ref) -> StateLine:
    cluster = cluster_view.cluster
    node = cluster.nodes[ref.node]
    vms = node_vms_text(cluster, node.id, len(cluster.vms_on(node.id)), is_short=False)
    template = "{vms}, {memory} of memory."
    if source_of(cluster, Topic.NODE_MEMORY, node).is_stand_in:
        template = "{vms}. Its memory wasn't read."
    rest = tr(template, vms=vms, memory=format_bytes(node.memory_bytes))
    rest = _with_age(rest, cluster_view, node)
    look = look_of(cluster, ref)
    if node.unanswered_since_ns is not None and node.is_up:
        return StateLine(rest, f"{silence_text(node.unanswered_since_ns, cluster_view.time_ns)}.", look.tint)
    return _with_state(look, rest)


def _switch(cluster_view: ClusterView, ref: Ref) -> StateLine:
    cluster = cluster_view.cluster
    switch = switch_of(cluster, ref)
    rest = tr("{kind} virtual switch.", kind=tr(KIND_TEXTS[switch.kind]))
    return _unless_usual(look_of(cluster, ref), rest)


def _volume(cluster_view: ClusterView, ref: Ref) -> StateLine:
    """Name the state only if it's trouble. A green state would contradict the answer on a volume that is full."""
    cluster = cluster_view.cluster
    volume = cluster.volumes[VolumeId(ref.number)]
    san = cluster.sans[cluster.luns[volume.lun].san].name
    where = tr("{path}, on {san}.", san=san, path=volume.path)
    if volume.share:
        where = tr("{path}, an SMB share.", path=volume.path)
    if not source_of(cluster, RecordFact.USED_SPACE, volume).is_stand_in:
        size = with_mark(format_bytes(volume.size_bytes), cluster, volume, Input.VOLUME_SIZE)
        where = tr("{path}, {size} on {san}.", size=size, san=san, path=volume.path)
        if volume.share:
            where = tr("{path}, an SMB share of {size}.", size=size, path=volume.path)
    return _unless_usual(look_of(cluster, ref), where)


def _local_drive(cluster_view: ClusterView, ref: Ref) -> StateLine:
    cluster = cluster_view.cluster
    look = look_of(cluster, ref)
    rest = f"{space_text(local_drive_at(cluster, ref))}."
    return StateLine(rest, f"{look.remark}.", look.rating) if look.trouble else StateLine(rest)


def _lun(cluster_view: ClusterView, ref: Ref) -> StateLine:
    cluster = cluster_view.cluster
    lun = cluster.luns[LunId(ref.number)]
    if lun.owner is None:
        rest = tr("{use}, not owned by any node.", use=use_text(lun))
    else:
        rest = tr("{use}, owned by {node}.", use=use_text(lun), node=node_name(cluster, lun.owner))
    return _with_state(look_of(cluster, ref), rest)


def _san(cluster_view: ClusterView, ref: Ref) -> StateLine:
    cluster = cluster_view.cluster
    san = SanId(ref.number)
    lun_count = sum(lun.san == san for lun in cluster.luns.values())
    rest = counted(lun_count, "Storage system with {count} LUN.", "Storage system with {count} LUNs.")
    look = look_of(cluster, ref)
    return _with_state(look, rest) if look.trouble else StateLine(rest)


def _network_or_link(cluster_view: ClusterView, ref: Ref) -> StateLine:
    cluster = cluster_view.cluster
    if ref.kind is Kind.LINK:
        link = cluster.links[ref.link]
        speed = with_mark(format_link_speed(link.bytes_per_second), cluster, link, Input.LINK_SPEED)
        return _with_state(look_of(cluster, ref), tr("{speed}.", speed=speed))
    rest = tr("{role}.", role=role_of(cluster, cluster.networks[ref.network]))
    return _unless_usual(look_of(cluster, ref), rest)


def _with_state(look: Look, rest: str) -> StateLine:
    """Name the state, in color only if it needs attention or isn't known."""
    if look.has_usual_state or look.state_rating is None:
        return StateLine(f"{look.state}. {rest}")
    return StateLine(rest, f"{look.state}.", look.state_rating)


def _unless_usual(look: Look, rest: str) -> StateLine:
    return StateLine(rest) if look.has_usual_state else _with_state(look, rest)


_LINE_OF_KIND = {
    Kind.CLUSTER: _cluster,
    Kind.VM: _vm,
    Kind.NODE: _node,
    Kind.FOLDER: _folder_or_search,
    Kind.SEARCH: _folder_or_search,
    Kind.POOL: _pool,
    Kind.VOLUME: _volume,
    Kind.LOCAL_DRIVE: _local_drive,
    Kind.LUN: _lun,
    Kind.SAN: _san,
    Kind.SWITCH: _switch,
    Kind.NETWORK: _network_or_link,
    Kind.LINK: _network_or_link,
    Kind.EVENTS: _events,
}
