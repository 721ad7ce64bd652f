"""The Settings command of each kind of object, with its pages. The palette finds a page by its title and words."""

from collections.abc import Callable
from functools import partial
from typing import TYPE_CHECKING, Any

from msgspec.structs import replace

from hvgui.cluster.records.vm_settings import DeviceKind, first_level_of
from hvgui.cluster.releases.profiles import Profile
from hvgui.gui.commands.command import (
    CLUSTER_MENU,
    NETWORK_MENU,
    NODE_MENU,
    STORAGE_MENU,
    SWITCH,
    VM_MENU,
    Command,
    CommandPage,
)
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.request_commands import no_lab
from hvgui.gui.features.nodes.commands import MISCONFIGURATIONS
from hvgui.gui.features.storage.commands import why_no_san
from hvgui.gui.features.storage.pool.commands import why_no_pool
from hvgui.gui.model.objects import Kind, Ref, san_ref
from hvgui.gui.style.translate import tr
lazy from hvgui.gui.settings.cluster_pages.balancing_page import BalancingPage
lazy from hvgui.gui.settings.cluster_pages.migration_page import MigrationSettingsPage
lazy from hvgui.gui.settings.cluster_pages.quorum_pages import HeartbeatsPage, QuorumPage
lazy from hvgui.gui.settings.cluster_pages.resiliency_pages import ComputeResiliencyPage, PreferredSitePage
lazy from hvgui.gui.settings.cluster_pages.rule_pages import AffinityRulesPage, AntiAffinityPage, StartOrderPage
lazy from hvgui.gui.settings.network_pages import LinksPage, NetworkRolePage, SwitchPage
lazy from hvgui.gui.settings.node_pages.hardware_pages import GpusPage, NodeMemoryPage
lazy from hvgui.gui.settings.node_pages.load_page import NodeLoadPage
lazy from hvgui.gui.settings.node_pages.misconfiguration_page import MisconfigurationPage
lazy from hvgui.gui.settings.node_pages.place_pages import SiteAndRackPage, VotePage
lazy from hvgui.gui.settings.node_pages.processors_page import NodeProcessorsPage
lazy from hvgui.gui.settings.storage_pages import (
    FileSystemPage,
    LunPage,
    RepairSpeedPage,
    SanPage,
    StoragePathsPage,
    VolumeAccessPage,
)
lazy from hvgui.gui.settings.vm_pages.boot_pages import BootOrderPage, DvdPage
lazy from hvgui.gui.settings.vm_pages.checkpoints_page import SnapshotsPage
lazy from hvgui.gui.settings.vm_pages.devices_page import DevicesPage
lazy from hvgui.gui.settings.vm_pages.disks_page import AttachedDisksPage
lazy from hvgui.gui.settings.vm_pages.failover_page import FailoverPage
lazy from hvgui.gui.settings.vm_pages.load_page import LoadPage
lazy from hvgui.gui.settings.vm_pages.management_pages import AutomaticPage, ClientsPage, IntegrationPage, NamePage
lazy from hvgui.gui.settings.vm_pages.memory_page import MemoryPage
lazy from hvgui.gui.settings.vm_pages.network_page import AdaptersPage
lazy from hvgui.gui.settings.vm_pages.processor_page import ProcessorPage
lazy from hvgui.gui.settings.vm_pages.resiliency_page import VmResiliencyPage
lazy from hvgui.gui.settings.vm_pages.tags_page import TagsPage

if TYPE_CHECKING:
    from hvgui.gui.settings.page import SettingsPage


class ListedPage(CommandPage, frozen=True, kw_only=True):
    """A row of the Settings window. Its page is imported when the window opens, and built when it's selected."""

    page_class: Callable[[], type[SettingsPage[Any]]]
    """A lambda, which keeps the import of the page lazy."""
    icon: str
    group: str = ""
    """The heading that begins above it."""
    is_for_several: bool = True
    is_only_for_labs: bool = False
    """Whether the page only has values of the simulation, or values that hvgui doesn't read from a real cluster."""


def _has_devices(release: Profile) -> bool:
    return release.functional_level >= first_level_of(DeviceKind.ASSIGNED, is_clustered=False)


_AFFINITY_RULES = ListedPage(
    "affinity",
    "Affinity rules",
    ("keep together", "keep apart"),
    lambda release: release.features.affinity_rules,
    page_class=lambda: AffinityRulesPage,
    needs_cluster=True,
    icon="arrows-split-2",
)
_START_ORDER = ListedPage(
    "start-order",
    "Start order",
    ("Start order after failures", "group sets"),
    lambda release: release.features.group_sets,
    page_class=lambda: StartOrderPage,
    needs_cluster=True,
    icon="stairs-down",
)
_STORAGE_PATHS = ListedPage(
    "paths",
    "Storage paths",
    ("Storage path speed",),
    page_class=lambda: StoragePathsPage,
    needs_cluster=True,
    icon="plug-connected",
    is_only_for_labs=True,
)

_VM_PAGES = (
    ListedPage(
        "processor",
        "Processor",
        ("Processors", "vCPU", "CPU", "processor compatibility", "EVC"),
        page_class=lambda: ProcessorPage,
        icon="cpu",
        group="Hardware",
    ),
    ListedPage("memory", "Memory", page_class=lambda: MemoryPage, icon="gauge"),
    ListedPage(
        "disks",
        "Controllers and disks",
        ("Add SCSI controller", "Remove the last SCSI controller"),
        page_class=lambda: AttachedDisksPage,
        icon=Kind.DISK.icon,
        is_for_several=False,
    ),
    ListedPage("dvd", "DVD drive", ("ISO",), page_class=lambda: DvdPage, icon="disc"),
    ListedPage(
        "adapters",
        "Network adapters",
        ("VLAN",),
        page_class=lambda: AdaptersPage,
        icon=Kind.NETWORK.icon,
        is_for_several=False,
    ),
    ListedPage(
        "devices",
        "Host devices",
        ("Assign a GPU", "Add a GPU partition"),
        page_class=lambda: DevicesPage,
        icon="cpu",
        needs=_has_devices,
    ),
    ListedPage(
        "start",
        "Boot order",
        page_class=lambda: BootOrderPage,
        icon="list-check",
        is_for_several=False,
    ),
    ListedPage(
        "failover",
        "Failover",
        ("Properties", "priority", "preferred owners", "failback"),
        page_class=lambda: FailoverPage,
        needs_cluster=True,
        icon="heartbeat",
        group="Cluster",
    ),
    ListedPage(
        "resiliency",
        "Resiliency",
        page_class=lambda: VmResiliencyPage,
        needs_cluster=True,
        icon="hourglass",
        needs=lambda release: release.failures.isolates,
    ),
    _AFFINITY_RULES,
    _START_ORDER,
    ListedPage(
        "name",
        "Name and notes",
        ("Convert to template", "Convert to virtual machine"),
        page_class=lambda: NamePage,
        icon="list-check",
        group="Management",
    ),
    ListedPage("tags", "Tags", page_class=lambda: TagsPage, icon="tag", is_only_for_labs=True),
    ListedPage(
        "integration",
        "Integration services",
        ("Install integration services", "integration components", "VMware Tools"),
        page_class=lambda: IntegrationPage,
        icon="tool",
    ),
    ListedPage(
        "snapshots",
        "Snapshots",
        ("Snapshot type", "Checkpoint type"),
        page_class=lambda: SnapshotsPage,
        icon="history",
    ),
    ListedPage("automatic", "Automatic start and stop", page_class=lambda: AutomaticPage, icon="power"),
    ListedPage(
        "load",
        "Load",
        ("Change load",),
        page_class=lambda: LoadPage,
        icon="activity",
        group="Simulation",
        is_only_for_labs=True,
    ),
    ListedPage(
        "clients",
        "Video stream and clients",
        ("Change clients",),
        page_class=lambda: ClientsPage,
        icon="video",
        is_only_for_labs=True,
    ),
)
_NODE_PAGES = (
    ListedPage(
        "memory",
        "Memory",
        ("Change memory", "Correct memory", "host reserve"),
        page_class=lambda: NodeMemoryPage,
        icon="gauge",
        group="Hardware",
    ),
    ListedPage(
        "processors",
        "Processors",
        ("Replace processors", "CPU", "Intel", "AMD"),
        page_class=lambda: NodeProcessorsPage,
        icon="cpu",
        is_for_several=False,
    ),
    ListedPage("gpus", "GPUs for VMs", page_class=lambda: GpusPage, icon="cpu", needs=_has_devices),
    _STORAGE_PATHS,
    ListedPage(
        "site",
        "Site and rack",
        page_class=lambda: SiteAndRackPage,
        needs_cluster=True,
        icon=Kind.PLACE.icon,
        group="Cluster",
        needs=lambda release: release.failures.preferred_site,
    ),
    ListedPage(
        "vote",
        "Quorum vote",
        ("Remove quorum vote", "Restore quorum vote"),
        page_class=lambda: VotePage,
        needs_cluster=True,
        icon="scale",
        needs=lambda release: release.failures.dynamic_witness,
    ),
    ListedPage(
        "misconfiguration",
        "Misconfiguration",
        page_class=lambda: MisconfigurationPage,
        needs_cluster=True,
        icon="adjustments",
        words=tuple(MISCONFIGURATIONS.values()),
        group="Simulation",
        is_only_for_labs=True,
    ),
    ListedPage(
        "load",
        "Load",
        ("Increase load", "overload"),
        page_class=lambda: NodeLoadPage,
        icon="activity",
        is_for_several=False,
        is_only_for_labs=True,
    ),
)
_CLUSTER_PAGES = (
    ListedPage(
        "quorum",
        "Quorum",
        ("Configure Cluster Quorum Settings", "witness"),
        page_class=lambda: QuorumPage,
        icon="scale",
        group="Failures",
    ),
    ListedPage(
        "heartbeats",
        "Heartbeats",
        ("Heartbeat settings",),
        page_class=lambda: HeartbeatsPage,
        icon="heartbeat",
    ),
    ListedPage(
        "resiliency",
        "Compute resiliency",
        ("isolation",),
        page_class=lambda: ComputeResiliencyPage,
        icon="hourglass",
        needs=lambda release: release.failures.isolates,
    ),
    _START_ORDER,
    ListedPage(
        "site",
        "Preferred site",
        page_class=lambda: PreferredSitePage,
        icon=Kind.PLACE.icon,
        needs=lambda release: release.failures.preferred_site,
    ),
    ListedPage(
        "balancing",
        "Automatic balancing",
        ("VM load balancing", "Settings of recommendations", "power optimization"),
        page_class=lambda: BalancingPage,
        icon="scale",
        group="Placement",
    ),
    ListedPage(
        "migration",
        "Migration settings",
        ("transport",),
        page_class=lambda: MigrationSettingsPage,
        icon="transfer",
        needs=lambda release: release.functional_level > 0,
    ),
    ListedPage("anti-affinity", "Anti-affinity", page_class=lambda: AntiAffinityPage, icon="arrows-split-2"),
    _AFFINITY_RULES,
)
_VOLUME_PAGES = (
    ListedPage(
        "access",
        "Access",
        ("direct access",),
        page_class=lambda: VolumeAccessPage,
        icon=Kind.VOLUME.icon,
    ),
    ListedPage("file-system", "File system", ("ReFS", "NTFS"), page_class=lambda: FileSystemPage, icon="folder"),
)
_LUN_PAGES = (
    ListedPage(
        "access",
        "Owner and masking",
        ("Present to", "LUN masking", "Move this disk to another node"),
        page_class=lambda: LunPage,
        icon=Kind.LUN.icon,
    ),
)
_SAN_PAGES = (
    ListedPage(
        "system",
        "Storage system",
        ("Set latency", "Connect over", "iSCSI", "Turn off persistent reservations", "Site and rack"),
        page_class=lambda: SanPage,
        icon=Kind.SAN.icon,
    ),
    _STORAGE_PATHS,
)
_POOL_PAGES = (
    ListedPage(
        "repair",
        "Storage repair speed",
        ("repair speed", "resync"),
        page_class=lambda: RepairSpeedPage,
        icon="refresh",
    ),
)
_NETWORK_PAGES = (
    ListedPage(
        "links",
        "Links",
        ("Set speed of all links", "Set latency", "Set address", "bandwidth"),
        page_class=lambda: LinksPage,
        icon=Kind.LINK.icon,
    ),
    ListedPage("role", "Role", page_class=lambda: NetworkRolePage, icon=Kind.NETWORK.icon),
)
_SWITCH_PAGES = (ListedPage("switch", "Virtual switch", page_class=lambda: SwitchPage, icon=Kind.SWITCH.icon),)

PAGES_OF_KIND: dict[Kind, tuple[ListedPage, ...]] = {
    Kind.VM: _VM_PAGES,
    Kind.NODE: _NODE_PAGES,
    Kind.CLUSTER: _CLUSTER_PAGES,
    Kind.VOLUME: _VOLUME_PAGES,
    Kind.LUN: _LUN_PAGES,
    Kind.SAN: _SAN_PAGES,
    Kind.POOL: _POOL_PAGES,
    Kind.NETWORK: _NETWORK_PAGES,
    Kind.LINK: _NETWORK_PAGES,
    Kind.SWITCH: _SWITCH_PAGES,
}


def _open(refs_of: Callable[[CommandContext], tuple[Ref, ...]], context: CommandContext) -> None:
    context.window.open_settings(refs_of(context), context.page)


def _settings(command_id: str, menu: str, explanation: str, *kinds: Kind) -> Command:
    """Return the command that opens the Settings of the selected objects of these kinds."""
    on = frozenset(kinds)
    return Command(
        command_id,
        "Settings...",
        menu,
        on,
        "adjustments",
        run=partial(_open, lambda context: context.chosen(on)),
        pages=PAGES_OF_KIND[kinds[0]],
        explanation=explanation,
    )


def _why_not_one_switch(context: CommandContext) -> str:
    if len(context.chosen(SWITCH)) > 1:
        return tr("Select one virtual switch.")
    return ""


_OF_VMS = _settings("vm.settings", VM_MENU, "Changes the hardware, failover and load of virtual machines.", Kind.VM)
_OF_CLUSTER = _settings(
    "cluster.settings", CLUSTER_MENU, "Configures quorum, live migration, balancing and rules.", Kind.CLUSTER
)
_OF_POOL = _settings("pool.settings", STORAGE_MENU, "Sets the storage repair speed.", Kind.POOL)
_OF_SAN = _settings("san.settings", STORAGE_MENU, "Sets the latency, paths and site of the storage system.", Kind.SAN)
_OF_VOLUME = _settings(
    "volume.settings", STORAGE_MENU, "Moves the coordinator, or changes access to the volume.", Kind.VOLUME
)
_OF_LUN = _settings("lun.settings", STORAGE_MENU, "Sets the owner of the LUN, and the nodes that can see it.", Kind.LUN)
_OF_NETWORK = _settings(
    "network.settings", NETWORK_MENU, "Sets the role of a network, and its links.", Kind.NETWORK, Kind.LINK
)
_OF_SWITCH = _settings("switch.settings", NETWORK_MENU, "Changes the switch's name, type and nodes.", Kind.SWITCH)

COMMANDS = (
    replace(_OF_VMS, shortcut="Alt+Return"),
    # There is only one cluster and one pool, so they needn't be selected.
    replace(
        _OF_CLUSTER,
        on=frozenset(),
        run=partial(_open, lambda _: (Ref(Kind.CLUSTER),)),
        reason=no_lab,
        changes=True,
        needs_cluster=True,
    ),
    _settings("node.settings", NODE_MENU, "Configures the hardware, site and quorum vote of nodes.", Kind.NODE),
    replace(_OF_VOLUME, needs_cluster=True),
    replace(_OF_LUN, needs_cluster=True),
    replace(_OF_SAN, not_applicable=why_no_san, needs_cluster=True),
    replace(
        _OF_POOL,
        title="Pool settings...",
        on=frozenset(),
        run=partial(_open, lambda context: (san_ref(context.cluster, context.cluster.pool.san),)),
        reason=no_lab,
        not_applicable=why_no_pool,
        needs_cluster=True,
        changes=True,
    ),
    replace(_OF_NETWORK, needs_cluster=True),
    replace(_OF_SWITCH, reason=_why_not_one_switch),
)
