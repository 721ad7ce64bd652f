"""What a failure would do, as its dialog shows it."""

import msgspec

from hvgui.cluster.results.brief import Brief
from hvgui.cluster.results.harm import Harm
from hvgui.cluster.results.incident import IncidentAccount, VmOutage
from hvgui.cluster.values.ids import NodeId, VmId


class FailurePreview(msgspec.Struct, frozen=True, kw_only=True):
    """The simulated effects of a failure. The lab behaves in the same way if the failure happens at `asked_ns`."""

    asked_ns: int
    brief: Brief
    outages: tuple[IncidentAccount, ...] = ()
    """The outages as the What happened page will show them. Some failures, such as that of a drive, cause none."""
    network_losses: tuple[VmOutage, ...] = ()
    """The VMs that run while clients can't reach them."""
    targets: dict[VmId, NodeId] = {}
    """The VMs that run on another node afterward."""
    offline: tuple[VmId, ...] = ()
    lost_nodes: tuple[NodeId, ...] = ()
    """The nodes that are out of the cluster afterward, and weren't before."""
    overloaded_nodes: tuple[NodeId, ...] = ()
    has_quorum: bool = True
    is_complete: bool = True
    """False: the trial was refused or ended early, so nothing is known of the VMs."""
    harm: Harm = Harm(is_complete=False)
    already_unavailable: tuple[VmId, ...] = ()
    """The VMs that the harm leaves out, because they were failed or paused-critical before."""
