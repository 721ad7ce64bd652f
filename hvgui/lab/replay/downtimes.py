"""How long each VM was down by an account, in a form that can be compared."""

from collections.abc import Iterable

import msgspec

from hvgui.cluster.results.incident import IncidentAccount, VmRecovery


class Downtimes(msgspec.Struct, frozen=True):
    """The downtime of each VM. They go by name, because a real cluster and its simulation needn't share IDs."""

    seconds: dict[str, float]
    """For the VMs that run again."""
    resumed: set[str]
    """The VMs in `seconds` that didn't have to restart."""
    still_down: set[str]
    unknown: set[str]

    @property
    def interrupted(self) -> set[str]:
        """Return all that are known to have been down."""
        return self.still_down.union(self.seconds)


def downtimes_of(outages: Iterable[IncidentAccount]) -> Downtimes:
    """Add up the outages of each VM, which are given oldest first."""
    downtimes = Downtimes({}, set(), set(), set())
    restarted = set()
    for outage in outages:
        for vm in outage.vms:
            if vm.recovery in (VmRecovery.WAITING, VmRecovery.LEFT_OFF):
                downtimes.still_down.add(vm.name)
                downtimes.seconds.pop(vm.name, None)
            elif vm.down_seconds is None:
                downtimes.unknown.add(vm.name)
            else:
                downtimes.still_down.discard(vm.name)
                downtimes.seconds[vm.name] = downtimes.seconds.get(vm.name, 0.0) + vm.down_seconds
            if vm.recovery is not VmRecovery.RESUMED:
                restarted.add(vm.name)
    downtimes.resumed.update(downtimes.seconds.keys() - restarted)
    return downtimes
