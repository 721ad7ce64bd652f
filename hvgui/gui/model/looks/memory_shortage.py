"""VMs that are short of memory. Only the measurements tell that, so it's added to the look that their records give."""

from typing import TYPE_CHECKING

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.metrics import MetricsSample
from hvgui.cluster.rules.knowledge.assumed_figures import MEMORY_DEMAND
from hvgui.cluster.rules.vms.dynamic_memory import SHORTAGE_RATING, looks_short
from hvgui.cluster.values.ids import VmId
from hvgui.gui.model.labels.figures import is_sample_assumed
from hvgui.gui.model.looks.any_object import look_of
from hvgui.gui.model.looks.look import Look
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.style.translate import tr

if TYPE_CHECKING:
    from hvgui.gui.model.cluster_view import ClusterView


def starving_vms(cluster: Cluster, sample: MetricsSample | None) -> set[VmId]:
    """Return the VMs that are known to demand more memory than they have."""
    if sample is None:
        return set()
    demand, assigned = sample.vm_memory_demand_bytes, sample.vm_memory_bytes
    wants_more = (demand > assigned) & (assigned > 0)
    candidates = map(VmId, wants_more.nonzero()[0].tolist())
    starving = (vm for vm in candidates if vm in cluster.vms and looks_short(cluster.vms[vm], demand[vm], assigned[vm]))
    return {vm for vm in starving if not is_sample_assumed(cluster, cluster.vms[vm], *MEMORY_DEMAND)}


def measured_look(view: ClusterView, ref: Ref) -> Look:
    """Return an object's look. That of a starving VM says so."""
    look = look_of(view.cluster, ref)
    return as_starving(look) if ref.kind is Kind.VM and ref.vm in view.starving else look


def as_starving(look: Look) -> Look:
    """Return the look of a VM that is short of memory, unless it has something else to say."""
    if look.has_usual_state and not look.remark:
        return look.with_remark(tr("Short of memory"), SHORTAGE_RATING)
    return look
