"""Describes a cluster as plain values for drawing: cards, tiles, volumes and migrations."""

from __future__ import annotations

import msgspec
from msgspec.structs import replace

from hvgui.cluster.results.tones import Drawing, Ink, Tone
from hvgui.cluster.values.marks import marked
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.model.looks.look import Look
from hvgui.gui.model.objects import Kind


class VmTile(msgspec.Struct, frozen=True, gc=False):
    """A VM on a card. Its area is proportional to its memory."""

    vm: int
    name: str
    size_bytes: int
    state: str = ""
    """A word for any state other than running."""
    tone: Tone | None = None
    """Any tone replaces the shade with a color and a pattern."""
    is_outline: bool = False
    """The VM isn't here yet: it's migrating here, or will according to a forecast."""
    is_dimmed: bool = False
    is_size_assumed: bool = False

    @property
    def size_text(self) -> str:
        """Its memory."""
        return marked(format_bytes(self.size_bytes), self.is_size_assumed)


class DropOffer(msgspec.Struct, frozen=True, gc=False):
    """The hint that a node or volume shows for the VMs being dragged."""

    tone: Tone
    """Bad if they can't be dropped."""
    headline: str
    detail: str = ""


class NodeCard(msgspec.Struct, frozen=True, gc=False):
    """A node. The area for its tiles represents its memory."""

    node: int
    name: str
    capacity_bytes: int
    tiles: tuple[VmTile, ...] = ()
    shades: bytes = b""
    """The shade of each tile, stored separately because shades change every second. Missing ones are 0."""
    resting: tuple[VmTile, ...] = ()
    """VMs that use no memory. They are shown in a thin row below the others."""
    icon: Drawing = (Kind.NODE.icon, Ink.MUTED)
    """That of its look. The default is for a server that is only planned."""
    state: str = ""
    """A few words for any state other than up."""
    tone: Tone | None = None
    """The color of the state and the border."""
    count: str = ""
    """`16 VMs`."""
    footer: str = ""
    """`144 GB free`."""
    cpu_percent: int | None = None
    offer: DropOffer | None = None
    remark: str | None = None
    """Shown in place of the CPU usage."""
    last_known: tuple[str, ...] = ()
    """If the node doesn't answer, the lines that say of when its tiles are."""
    is_cpu_assumed: bool = False
    short_footer: str = ""
    """The footer for the head of a card that has no room for it below its tiles, if that differs."""
    joins_blank_tiles: bool = False
    """Whether neighbors that have no room for their names are painted as one tile, with their number."""
    migrating: frozenset[int] = frozenset()
    """The VMs at the ends of migration lines. They keep their own tiles."""

    @property
    def cpu_text(self) -> str:
        """`12 %`, or a dash."""
        if self.cpu_percent is None:
            return "–"
        return marked(f"{self.cpu_percent} %", self.is_cpu_assumed)


def with_look(card: NodeCard, look: Look) -> NodeCard:
    """Return a card with the icon of its node, and with its state unless that goes without saying."""
    state = "" if look.has_usual_state else look.brief
    return replace(card, icon=look.drawing, state=state, tone=look.state_tone)


class CardGroup(msgspec.Struct, frozen=True, gc=False):
    """The nodes of a site or rack. A group without a title has no heading."""

    title: str
    cards: tuple[NodeCard, ...]
    place: int = 0
    """The number of the site's or rack's Ref, or 0."""


class VolumeCard(msgspec.Struct, frozen=True, gc=False):
    """A volume with its usage."""

    volume: int
    name: str
    used_share: float | None
    """None: it wasn't read."""
    use: str
    """`6.2 of 10 TB`."""
    note: str = ""
    """Its coordinator, or its state if that has a tone."""
    tone: Tone | None = None
    """Only if access isn't direct."""
    use_tone: Tone | None = None
    """Only if it's nearly full."""
    offer: DropOffer | None = None
    icon: Drawing = (Kind.VOLUME.icon, Ink.TEXT)


class MigrationLine(msgspec.Struct, frozen=True, gc=False):
    """A migration from a VM's tile on one card to its outline on another."""

    task: int
    vm: int
    source: int
    target: int
    copied_share: float
    label: str
    is_blackout: bool = False


class ClusterPicture(msgspec.Struct, frozen=True, gc=False):
    """Everything that is drawn."""

    groups: tuple[CardGroup, ...] = ()
    volumes: tuple[VolumeCard, ...] = ()
    migrations: tuple[MigrationLine, ...] = ()
    is_moving: bool = False
    """Whether time passes, so that dots move along the lines."""
    keeps_one_row: bool = False
    """For a picture with little height. Cards get narrower, and are small if they still don't fit side by side."""
    keeps_proportions: bool = False
    """Whether tiles rather lose their names than make their node look fuller than it is."""

    @property
    def cards(self) -> tuple[NodeCard, ...]:
        """The cards of all groups."""
        return tuple(card for group in self.groups for card in group.cards)
