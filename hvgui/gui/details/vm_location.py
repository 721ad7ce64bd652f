"""Says on which node a VM is and where it's stored, with a link to each."""

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.vms import VirtualMachine, needed_folders
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.storage.volume_space import StoragePlace, places_of
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.model.objects import Kind, Ref, local_drive_ref, node_ref
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.linked_line import ObjectLink

_NAME = "\0"
"""Stands for a name until the sentence is complete. A search for the name itself could find another word."""
_SENTENCES_BY_PLACE_COUNT = (
    "{state} on {node}.",
    "{state} on {node}, stored on {place}.",
    "{state} on {node}, stored on {place} and {place}.",
    "{state} on {node}, stored on {place}, {place} and {count} more.",
)
_MAX_PLACES = 2


def describe_location(cluster: Cluster, vm: VirtualMachine, state: str) -> tuple[str, tuple[ObjectLink, ...]]:
    """Return `Running on HOST1, stored on Volume2.` with its links. Without a state, the sentence begins at `on`."""
    places = places_of(cluster, (*vm.disks, *(folder.as_file for folder in needed_folders(vm))))
    if source_of(cluster, Topic.VM_DISKS, vm).is_stand_in:
        places = []
    named = [(node_name(cluster, vm.owner), node_ref(vm.owner))]
    named += [(place.name_in_sentence(cluster), _page_of(cluster, vm, place)) for place in places[:_MAX_PLACES]]
    template = _SENTENCES_BY_PLACE_COUNT[min(len(places), _MAX_PLACES + 1)]
    sentence = tr(template, state=state, node=_NAME, place=_NAME, count=len(places) - _MAX_PLACES)
    text, *after_names = sentence.lstrip().rsplit(_NAME, len(named))
    links = []
    for (name, ref), after_name in zip(named, after_names, strict=True):
        links.append(ObjectLink(len(text), len(text) + len(name), ref))
        text += name + after_name
    return text, tuple(links)


def _page_of(cluster: Cluster, vm: VirtualMachine, place: StoragePlace) -> Ref:
    """In a cluster, the drives of a node are on that node's page."""
    if place.volume is not None:
        return Ref(Kind.VOLUME, place.volume)
    if place.lun is not None:
        return Ref(Kind.LUN, place.lun)
    drive = place.drive_in(cluster)
    if drive is not None and cluster.is_standalone:
        return local_drive_ref(drive)
    return node_ref(vm.owner if place.local_node is None else place.local_node)
