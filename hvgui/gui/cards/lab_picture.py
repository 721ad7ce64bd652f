"""Describes the open lab as a picture of cards."""

import math
from collections.abc import Collection, Iterable, Mapping
from functools import partial

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.sources import Input, Source
from hvgui.cluster.records.storage import Volume
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.knowledge.assumed_figures import CPU_USAGE, candidates_for, is_reserve_unknown
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.network.switches import NetworkOutages
from hvgui.cluster.rules.quorum import stays_until_ns
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.ids import NodeId, VmId, VolumeId
from hvgui.cluster.values.names import name_key
from hvgui.cluster.values.units import format_bytes, in_seconds
from hvgui.gui.cards.card_style import NO_SHADE
from hvgui.gui.cards.descriptions import last_known_lines, lines_about
from hvgui.gui.cards.harm_tones import HarmTones
from hvgui.gui.cards.migration_lines import arriving_tasks, migration_lines
from hvgui.gui.cards.picture import (
    CardGroup,
    ClusterPicture,
    DropOffer,
    HostMemory,
    NodeCard,
    VmTile,
    VolumeCard,
    used_percent,
    with_look,
)
from hvgui.gui.cards.shading import Key, Shades, TileColoring, UnshadedVms, fullness_tone, shades_of
from hvgui.gui.cards.vm_tiles import NodeTiles, TileCache, TileMaker, needs_memory
from hvgui.gui.model.cluster_view import ClusterView, Refresh
from hvgui.gui.model.folders import SearchFilter
from hvgui.gui.model.hardware_cache import cached
from hvgui.gui.model.labels.figures import is_sample_assumed
from hvgui.gui.model.labels.following import is_unanswered, silence_text
from hvgui.gui.model.labels.nodes import (
    grouped_nodes,
    is_load_unknown,
    node_vms_text,
)
from hvgui.gui.model.labels.states import metric_value, part_of
from hvgui.gui.model.labels.storage import coordinator_text
from hvgui.gui.model.looks.any_object import look_of
from hvgui.gui.model.objects import Kind, Ref, node_ref
from hvgui.gui.style.translate import counted, tr


class PictureMaker:
    """Makes pictures of a lab."""

    def __init__(self, cluster_view: ClusterView) -> None:
        self._view = cluster_view
        self.colouring = TileColoring.CPU
        self.only: NodeId | None = None
        """The node to show alone."""
        self.filter = SearchFilter()
        self.marked_volume: VolumeId | None = None
        """VMs that aren't stored on it are dimmed."""
        self.landings: Mapping[VmId, NodeId] = {}
        """Where VMs will be according to a forecast or a drag."""
        self.restarting: Collection[VmId] = ()
        """The VMs in `landings` that will start anew there, with their startup memory."""
        self.harm_tones = HarmTones()
        self.offers: Mapping[Ref, DropOffer] = {}
        self.key: Key = ()
        """What the shades of the last picture mean."""
        self._tiles = TileCache(cluster_view)
        self._shades: tuple[object, Shades] | None = None
        self._unshaded = UnshadedVms()
        self._sources: set[NodeId] = set()
        """The nodes that the VMs of `landings` are on."""

    def follow(self, refresh: Refresh) -> None:
        """Discard what a change may have made out of date."""
        self._tiles.follow(refresh)
        self._unshaded.follow(self._view.cluster, refresh)
        if refresh.things or refresh.vms:
            self._shades = None

    def make_first_tiles(self, max_nodes: int) -> bool:
        """Make the tiles of a few nodes that have none yet. Return whether there were any."""
        nodes = [node for node in self._view.cluster.nodes.values() if node.id not in self._tiles]
        outages = NetworkOutages(self._view.cluster)
        for node in nodes[:max_nodes]:
            self._tiles.of(node, self._tile_maker(), outages)
        return bool(nodes)

    def picture(self, *, with_volumes: bool = True) -> ClusterPicture:
        """Return the picture of the moment that is shown."""
        cluster = self._view.cluster
        if self.marked_volume not in cluster.volumes:
            self.marked_volume = None
        outages = NetworkOutages(cluster)
        maker = self._tile_maker()
        shades = self._current_shades()
        outlines = self._outlines(maker)
        self._sources = {cluster.vms[vm].owner for vm in self.landings if vm in cluster.vms}
        nodes = [node for node in cluster.nodes.values() if self.only in (None, node.id)]
        cards = {}
        for node in nodes:
            own = self._tiles.of(node, maker, outages)
            cards[node.id] = self._card(node, own, shades, outlines.get(node.id, []))
        groups = tuple(
            CardGroup(title, tuple(cards[node.id] for node in members), place)
            for title, place, members in grouped_nodes(nodes)
        )
        volumes = self._volume_cards() if with_volumes else ()
        lines = migration_lines(self._view, self.only)
        return ClusterPicture(groups, volumes, lines, self._view.bridge.pace.playing and not is_unanswered(cluster))

    def _tile_maker(self) -> TileMaker:
        return TileMaker(self._view, self.filter, self.marked_volume)

    def _volume_cards(self) -> tuple[VolumeCard, ...]:
        cluster = self._view.cluster
        cards = cached(cluster, _volume_cards, partial(_volume_cards, cluster), *cluster.volumes.values())
        if not self.offers:
            return cards
        return tuple(replace(card, offer=self.offers.get(Ref(Kind.VOLUME, card.volume))) for card in cards)

    def _current_shades(self) -> Shades:
        cluster = self._view.cluster
        sample = self._view.sample
        measured = sample if self.colouring.is_measured else None
        made_from = (self.colouring, cluster.last_vm_id, measured)
        if self._shades is None or self._shades[0] != made_from:
            shades, self.key = shades_of(self.colouring, cluster, sample)
            shades[self._unshaded.vms(self.colouring, cluster)] = NO_SHADE
            self._shades = made_from, shades
        return self._shades[1]

    def _outlines(self, maker: TileMaker) -> dict[NodeId, list[VmTile]]:
        cluster = self._view.cluster
        targets = {**self.landings, **{task.vm: task.target for task in arriving_tasks(cluster)}}
        outlines: dict[NodeId, list[VmTile]] = {}
        for vm_id, node in targets.items():
            vm = cluster.vms.get(vm_id)
            if vm is not None and vm.owner != node and (vm.state.holds_memory or needs_memory(cluster, vm)):
                outline = maker.tile(vm, is_outline=True)
                if vm_id in self.restarting:
                    outline = replace(outline, size_bytes=vm.memory.settings.startup_bytes)
                outlines.setdefault(node, []).append(outline)
        return outlines

    def _card(self, node: Node, own: NodeTiles, shades: Shades, outlines: list[VmTile]) -> NodeCard:
        cluster = self._view.cluster
        ref = node_ref(node.id)
        sample = None if is_load_unknown(cluster, node.id) else self._view.sample
        cpu_shares = sample.node_cpu_share if sample is not None and node.is_up else None
        cpu = metric_value(cpu_shares, node.id)
        last_known = last_known_lines(cluster, node)
        landings = self.landings if node.id in self._sources else {}
        tiles = self.harm_tones.toned(node.id, own.tiles)
        card = NodeCard(
            node.id,
            node.name,
            node.memory_for_vms_bytes,
            (*tiles, *outlines) if outlines else tiles,
            shades[own.ids].tobytes(),
            self.harm_tones.toned((node.id, "resting"), own.resting),
            count=node_vms_text(cluster, node.id, len(own.records)),
            cpu_percent=None if cpu < 0 else round(100 * cpu),
            offer=self.offers.get(ref),
            last_known=last_known,
            is_cpu_assumed=is_sample_assumed(cluster, node, *CPU_USAGE),
            host=None if self.only is None else _host_memory(cluster, node, own.tiles),
        )
        if not last_known:
            card = _with_memory(card, cluster, own.tiles, outlines, landings)
        card = with_look(card, look_of(cluster, ref))
        if timed_state := self._timed_state(node, own.records):
            return replace(card, state=timed_state)
        return card

    def _timed_state(self, node: Node, vms: list[VirtualMachine]) -> str:
        """Return a countdown while the cluster waits for a node, or for how long it hasn't answered."""
        if node.isolated_since_ns is not None and node.quarantined_until_ns is None:
            until_ns = max(
                (stays_until_ns(self._view.cluster, vm) or 0 for vm in vms if vm.highly_available), default=0
            )
            seconds_left = math.ceil(in_seconds(until_ns - self._view.time_ns))
            if 0 < seconds_left < 6000:
                return tr(
                    "Isolated, {minutes}:{seconds} left", minutes=seconds_left // 60, seconds=f"{seconds_left % 60:02d}"
                )
        if node.unanswered_since_ns is not None and node.is_up:
            return silence_text(node.unanswered_since_ns, self._view.time_ns)
        return ""

    def describe(self, ref: Ref) -> tuple[str, ...]:
        """Return the lines that describe an object in the picture."""
        return lines_about(self._view, ref, self.landings, self.only)


def _volume_cards(cluster: Cluster) -> tuple[VolumeCard, ...]:
    by_name = sorted(cluster.volumes.values(), key=lambda volume: name_key(volume.name))
    return tuple(cached(cluster, (_volume_card, one.id), partial(_volume_card, cluster, one), one) for one in by_name)


def _volume_card(cluster: Cluster, volume: Volume) -> VolumeCard:
    look = look_of(cluster, Ref(Kind.VOLUME, volume.id))
    note = coordinator_text(cluster, volume) if look.has_usual_state else look.state
    card = VolumeCard(volume.id, volume.name, None, tr("Not read"), note, look.state_tone, icon=look.drawing)
    if look.remark_rating is Rating.UNKNOWN:
        return card
    share = round(volume.used_bytes / max(1, volume.size_bytes), 3)
    use = part_of(volume.used_bytes, volume.size_bytes)
    return replace(card, used_share=share, use=use, use_tone=fullness_tone(volume))


def is_memory_unread(cluster: Cluster, node: Node, tiles: Iterable[VmTile]) -> bool:
    """Return whether the free memory of a node with these VMs would rest on a stand-in."""
    if source_of(cluster, Topic.NODE_MEMORY, node).is_stand_in or is_reserve_unknown(cluster, node):
        return True
    candidates = candidates_for(cluster, Input.VM_MEMORY)
    if not candidates:
        return False
    vms = (cluster.vms[VmId(tile.vm)] for tile in tiles if tile.vm in candidates)
    return any(source_of(cluster, Input.VM_MEMORY, vm).is_stand_in for vm in vms)


def _host_memory(cluster: Cluster, node: Node, tiles: tuple[VmTile, ...]) -> HostMemory:
    if source_of(cluster, Topic.NODE_MEMORY, node).is_stand_in:
        return HostMemory(tr("Not read"))
    use = format_bytes(node.memory_bytes)
    if not node.is_up:
        return HostMemory(use)
    is_use_unknown = is_load_unknown(cluster, node.id) or is_memory_unread(cluster, node, tiles)
    if node.unanswered_since_ns is None and not is_use_unknown:
        free_bytes = max(0, cluster.free_bytes_on(node.id))
        use = part_of(node.memory_bytes - free_bytes, node.memory_bytes)
    source = source_of(cluster, Input.HOST_RESERVE, node)
    size = marked(format_bytes(node.root_reserve_bytes), source.is_stand_in)
    text = tr("The host itself, about {size}" if source is Source.ESTIMATED else "The host itself, {size}", size=size)
    return HostMemory(use, node.root_reserve_bytes / max(1, node.memory_bytes), text)


def _footer_of_absent_node(cluster: Cluster, tiles: tuple[VmTile, ...]) -> str:
    waiting = [cluster.vms[VmId(tile.vm)] for tile in tiles if tile.tone in (Rating.WARNING, Rating.BAD)]
    if stopped := sum(not vm.is_running for vm in waiting):  # The band counts them the same way.
        return counted(stopped, "{count} VM unavailable", "{count} VMs unavailable")
    if waiting:
        return counted(len(waiting), "{count} VM unmonitored", "{count} VMs unmonitored")
    return ""


def _with_memory(
    card: NodeCard, cluster: Cluster, tiles: tuple[VmTile, ...], outlines: list[VmTile], landings: Mapping[VmId, NodeId]
) -> NodeCard:
    """Return a card with its memory bar and its footer, as far as they are known."""
    node = cluster.nodes[NodeId(card.node)]
    if not node.is_up:
        return replace(card, footer=_footer_of_absent_node(cluster, tiles))
    if is_memory_unread(cluster, node, tiles):
        return replace(card, footer=tr("Free memory unknown"), short_footer=tr("? GB free"))
    card = replace(card, memory_percent=used_percent(node, cluster.free_bytes_on(node.id)))
    if outlines and is_memory_unread(cluster, node, outlines):
        return replace(card, footer=tr("Free memory unknown"), short_footer=tr("? GB free"))
    reserved = {task.vm for task in cluster.tasks_on(node.id) if task.reserved_bytes} if outlines else set()
    coming = sum(tile.size_bytes for tile in outlines if tile.vm not in reserved)
    free_bytes = cluster.free_bytes_on(node.id) - coming
    if coming and landings:
        free_bytes += sum(tile.size_bytes for tile in tiles if landings.get(VmId(tile.vm), node.id) != node.id)
    if coming:
        card = replace(card, coming_memory_percent=used_percent(node, free_bytes))
    footer, short_footer = _footers(free_bytes, is_forecast=bool(coming))
    return replace(card, footer=footer, short_footer=short_footer)


def _footers(free_bytes: int, *, is_forecast: bool) -> tuple[str, str]:
    """Return the footer of a card, and its short form if it has one."""
    if free_bytes <= 0:
        return tr("Will be full" if is_forecast else "Memory full"), tr("Full")
    size = format_bytes(free_bytes)
    if is_forecast:
        return tr("{size} will be free", size=size), tr("{size} left", size=size)
    return tr("{size} free", size=size), ""
