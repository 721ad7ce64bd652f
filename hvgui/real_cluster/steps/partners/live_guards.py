"""Gives the scripts of a proposal what only a followed cluster knows: who is up, and how long a guest needs."""

from collections.abc import Mapping

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.exchange.runbook.guards.partner_guards import with_partner_guards
from hvgui.real_cluster.steps.confirmation.proposal import StepProposal, with_steps
from hvgui.real_cluster.steps.outcome.absent_vms import VmPresence
from hvgui.real_cluster.steps.partners.live_partners import LivePartners


def with_live_guards(
    proposal: StepProposal, cluster: Cluster, presence: VmPresence, values: Mapping[str, str]
) -> StepProposal:
    """Return a proposal whose scripts check a partner wherever its confirmation doesn't warn of the last one."""
    guest_seconds = presence.guest_time.seconds
    stand_ins = LivePartners(cluster, presence).find_stand_ins(proposal.every_step)

    def has_heartbeat(vm: VirtualMachine) -> bool:
        return presence.expects_heartbeat(vm.guid.lower())

    steps = [
        with_partner_guards(part.step, cluster, stand_ins[part.id], guest_seconds, has_heartbeat)
        for part in proposal.every_step
    ]
    return with_steps(replace(proposal, guest_time=presence.guest_time), steps, cluster, values)
