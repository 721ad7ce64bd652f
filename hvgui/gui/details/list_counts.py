"""The subtitle of a list, which counts its objects by their state."""

from collections import Counter
from collections.abc import Iterable

from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.names import list_names
from hvgui.gui.details.object_tabs import tabs_of
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.looks.any_object import look_of
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.style.translate import counted, tr
from hvgui.requests.verdicts.host_statements import places_with_disks

_MAX_NAMES = 3
VM_GROUPS = (Kind.SERVICES, Kind.FOLDER, Kind.SEARCH)
MEMBER_COUNTS = {
    Kind.NODES: ("{count} node", "{count} nodes"),
    Kind.PLACE: ("{count} node", "{count} nodes"),
    Kind.VOLUMES: ("{count} volume", "{count} volumes"),
    Kind.STORAGE: ("{count} LUN", "{count} LUNs"),
    Kind.NETWORKS: ("{count} network", "{count} networks"),
    Kind.SWITCHES: ("{count} virtual switch", "{count} virtual switches"),
}


def count_of_members(view: ClusterView, ref: Ref, count: int) -> str:
    """Return `4 nodes` or `2 drives`, for the objects of a group."""
    if ref.kind is Kind.STORAGE and view.cluster.is_standalone:
        return counted(count, "{count} drive", "{count} drives")
    return counted(count, *MEMBER_COUNTS[ref.kind])


def members_of(view: ClusterView, ref: Ref) -> list[Ref]:
    """Return the objects of a group, which are the rows of the first table on its page."""
    _, rows_of = tabs_of(view.cluster, ref.kind).tables[0]
    return list(rows_of(ref, view))


def counts_text(view: ClusterView, ref: Ref) -> str:
    """Return `61 running, 1 moving, 2 off` or `4 nodes up`. Empty for a group without objects."""
    if ref.kind is Kind.SERVICES:
        return _of_all_vms(view)
    if ref.kind in VM_GROUPS:
        return count_vm_states(view, view.vms_in(ref))
    return _of_members(view, ref) if ref.kind in MEMBER_COUNTS else ""


def count_vm_states(view: ClusterView, vms: Iterable[VmId]) -> str:
    """Return `3 running, 1 off` for some VMs."""
    return _listed(view.vm_counts.of(vms))


def _of_members(view: ClusterView, ref: Ref) -> str:
    members = members_of(view, ref)
    counts = Counter(_state_of(view, member) for member in members)
    if not counts:
        return ""
    total_text = count_of_members(view, ref, counts.total())
    text = f"{total_text} {_in_sentence(*counts)}" if len(counts) == 1 else f"{total_text}: {_listed(counts)}"
    if ref.kind is Kind.STORAGE and _lacks_drives(view):
        return tr("{counts}. Other drives weren't read.", counts=text)
    if unread := [view.cluster.nodes[member.node].name for member in members if _is_up_but_unread(view, member)]:
        # Another count would read like further nodes.
        template = "{names} wasn't read." if len(unread) == 1 else "{names} weren't read."
        note = tr(template, names=list_names(unread, _MAX_NAMES))
        return f"{text}. {note}"
    return text


def _lacks_drives(view: ClusterView) -> bool:
    """Return whether a standalone host has disks of VMs on a drive that it doesn't list."""
    cluster = view.cluster
    return cluster.is_standalone and any(place.is_local and not place.drive for place in places_with_disks(cluster))


def _is_up_but_unread(view: ClusterView, member: Ref) -> bool:
    """Such a node counts as up, as it does in the tree."""
    if member.kind is not Kind.NODE:
        return False
    look = look_of(view.cluster, member)
    return look.has_usual_state and look.rating is Rating.UNKNOWN


def _of_all_vms(view: ClusterView) -> str:
    text = _listed(view.vm_counts.of())
    if not source_of(view.cluster, Topic.VMS).is_stand_in:
        return text
    if text:
        return tr("{counts}. Not all VMs were read.", counts=text)
    return tr("The VMs weren't read.")


def _state_of(view: ClusterView, member: Ref) -> str:
    look = look_of(view.cluster, member)
    if member.kind is Kind.VOLUME:  # Its remark is about its space, and "direct" needs the column's title.
        return tr("Online") if look.has_usual_state else look.short_state or look.state
    if member.kind is Kind.NETWORK and look.trouble:  # A state such as "2 links down" can't follow a count.
        return tr("With a problem")
    return look.state if _is_up_but_unread(view, member) else look.brief


def _listed(counts: Counter[str]) -> str:
    by_size = sorted(counts, key=lambda state: (-counts[state], state))
    return ", ".join(f"{counts[state]:,} {_in_sentence(state)}" for state in by_size)


def _in_sentence(state: str) -> str:
    return state[:1].lower() + state[1:]
