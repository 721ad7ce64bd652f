"""Describes a cluster as plain values for drawing: cards, tiles, volumes and migrations."""

import enum

import msgspec
from msgspec.structs import replace

from hvgui.cluster.records.nodes import Node
from hvgui.cluster.results.tones import Drawing, Ink, Tone
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.model.looks.look import Look
from hvgui.gui.model.objects import Kind


class VmTile(msgspec.Struct, frozen=True, gc=False):
    """A VM on a card. On the overview, more memory makes it larger."""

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
        """The VM's memory as text."""
        return marked(format_bytes(self.size_bytes), self.is_size_assumed)


class DropOffer(msgspec.Struct, frozen=True, gc=False):
    """The hint that a node or volume shows for the VMs being dragged."""

    tone: Tone
    """Bad if the VMs can't be dropped."""
    headline: str
    detail: str = ""


class VmRole(enum.Enum):
    """What a job does with a VM, as seen from one node."""

    LEAVES = enum.auto()
    ARRIVES = enum.auto()
    HAS_ARRIVED = enum.auto()
    STAYS = enum.auto()


class JobFocus(msgspec.Struct, frozen=True):
    """The VMs of a card that a job touches."""

    roles: dict[int, VmRole]
    """In the order in which they are shown."""
    foremost: frozenset[int] = frozenset()
    """The VMs that keep their names if there is no room for all: they move now, or are selected."""
    names_only_foremost: bool = True
    """Otherwise, more names fill the room that those leave."""


class HostMemory(msgspec.Struct, frozen=True, gc=False):
    """What a card adds on its node's own page, where it stands for all of the memory."""

    use: str = ""
    """`21 of 32 GB`."""
    share: float = 0.0
    """The part that the host itself takes. 0 if that isn't shown."""
    text: str = ""


class NodeCard(msgspec.Struct, frozen=True, gc=False):
    """A node. Its bar tells how full it is. Its tiles don't, because they grow to fit their names."""

    node: int
    name: str
    capacity_bytes: int
    tiles: tuple[VmTile, ...] = ()
    shades: bytes = b""
    """The shade of each tile, stored separately because shades change every second. Missing ones are 0."""
    resting: tuple[VmTile, ...] = ()
    """VMs that use no memory. They are shown in a thin row below the others."""
    icon: Drawing = (Kind.NODE.icon, Ink.MUTED)
    """The icon of the node's state. The default is for a server that is only planned."""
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
    memory_percent: int | None = None
    """How much of the node's memory is in use. None: that isn't known, or the node is down."""
    coming_memory_percent: int | None = None
    """How much of the node's memory is in use once the dashed VMs have arrived."""
    focus: JobFocus | None = None
    """Only in a job's dialog."""
    host: HostMemory | None = None

    @property
    def cpu_text(self) -> str:
        """`12 %`, or a dash."""
        if self.cpu_percent is None:
            return "–"
        return marked(f"{self.cpu_percent} %", self.is_cpu_assumed)


def used_percent(node: Node, free_bytes: int) -> int:
    """Return the memory that is in use with this much free. As in the list of nodes, the node's own counts too."""
    return round(100 * (1 - max(0, free_bytes) / max(1, node.memory_bytes)))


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
    """The volume's coordinator, or its state if that has a tone."""
    tone: Tone | None = None
    """Only if access isn't direct."""
    use_tone: Tone | None = None
    """The color of the usage, only if the volume is nearly full."""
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
    is_of_job: bool = False
    """Whether the picture's cards have a `focus`. They need less room then."""

    @property
    def cards(self) -> tuple[NodeCard, ...]:
        """The cards of all groups."""
        return tuple(card for group in self.groups for card in group.cards)
