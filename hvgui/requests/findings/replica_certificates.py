"""Findings on the certificates with which Hyper-V Replica signs in."""

from collections.abc import Iterable, Iterator, Sequence

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.protection import Replication, ReplicationRole
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.severity import Urgency
from hvgui.cluster.rules.effects import Effect
from hvgui.cluster.rules.vms.protection import DAY_SECONDS, age_text
from hvgui.cluster.values.names import list_names, plural
from hvgui.requests.findings.parts import WARNING, key_of, of_vm, some_vms
from hvgui.requests.health.report import HealthFinding, HealthFix

_EXPIRES_SOON_SECONDS = 30 * DAY_SECONDS
"""Our own limit."""


def certificate_findings(cluster: Cluster, vms: Iterable[VirtualMachine]) -> Iterator[HealthFinding]:
    """Yield the findings on each certificate of these VMs."""
    users: dict[str, list[VirtualMachine]] = {}
    replications: dict[str, Replication] = {}
    for vm in vms:
        replication = vm.protection.replication
        if replication is not None and replication.role is not ReplicationRole.TEST_REPLICA:
            users.setdefault(replication.thumbprint.lower(), []).append(vm)
            replications.setdefault(replication.thumbprint.lower(), replication)
    for thumbprint, replication in replications.items():
        yield from _findings_on_certificate(cluster, users[thumbprint], replication)


def lacking_certificate_findings(cluster: Cluster, effect: Effect) -> Iterator[HealthFinding]:
    """Yield the findings on the certificates that an effect's VMs need and its nodes lack."""
    return certificate_findings(cluster, (vm for vm in effect.vms if _stops_on(cluster, vm, effect)))


def _stops_on(cluster: Cluster, vm: VirtualMachine, effect: Effect) -> bool:
    replication = vm.protection.replication
    if replication is None:
        return False
    lacking = {copy.node_name for copy in replication.certificates if not copy.is_present}
    return any(cluster.nodes[node].name in lacking for node in effect.nodes)


def _findings_on_certificate(
    cluster: Cluster, vms: Sequence[VirtualMachine], replication: Replication
) -> Iterator[HealthFinding]:
    """Yield the findings on one certificate: that nodes lack it, and that it expires. All `vms` sign in with it."""
    vm_names = some_vms(cluster, [vm.id for vm in vms])
    objects = tuple(map(of_vm, vms))
    details = (f"Its thumbprint is {replication.thumbprint}.",)
    needing_nodes = {name for vm in vms for name in host_names(cluster, vm)}
    copies = [copy for copy in replication.certificates if copy.node_name in needing_nodes]
    if lacking := [copy.node_name for copy in copies if not copy.is_present]:
        where = "" if cluster.is_standalone else " there, as after a failover or a drain"
        store = "the host" if cluster.is_standalone else "each node"
        yield HealthFinding(
            key_of("replica-certificate-missing", replication.thumbprint),
            WARNING,
            f"{list_names(lacking)} {plural(len(lacking), 'lacks', 'lack')} a certificate for Hyper-V Replica",
            f"The replication of {vm_names} stops{where}.",
            objects,
            HealthFix(f"Import the certificate with its private key into the Personal store of {store}."),
            Urgency.ON_FAILURE,
            len(vms),
            details=details,
        )
    left_seconds = min((copy.valid_seconds for copy in copies if copy.valid_seconds is not None), default=None)
    if left_seconds is not None and left_seconds <= _EXPIRES_SOON_SECONDS:
        when = f"expires in {age_text(left_seconds)}" if left_seconds > 0 else "has expired"
        yield HealthFinding(
            key_of("replica-certificate-expires", replication.thumbprint),
            WARNING,
            f"A certificate for Hyper-V Replica {when}",
            f"The replication of {vm_names} stops without a valid one.",
            objects,
            HealthFix("Install a new one on each node, and select it with Set-VMReplication -CertificateThumbprint."),
            Urgency.SOON,
            len(vms),
            max(0, left_seconds) / DAY_SECONDS,
            details,
            endangers_instead=(),
        )


def host_names(cluster: Cluster, vm: VirtualMachine) -> list[str]:
    """Return the names of the nodes that a VM may come to run on."""
    hosts = (vm.possible_owners or cluster.nodes) if vm.highly_available else (vm.owner,)
    return [node.name for node in cluster.member_nodes if node.id in hosts]
