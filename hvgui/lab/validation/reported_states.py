"""Findings on bad states that the inventory reported, although the lab doesn't simulate them."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator

from hvgui.cluster.records.gaps import BadState
from hvgui.cluster.results.validation import ValidationFinding
from hvgui.cluster.rules.gaps import open_faults
from hvgui.lab.validation.definitions import ValidatedCluster, failure_finding, warning_finding
from hvgui.requests.findings.conditions import still_applies

_SENTENCES_BY_TEST: dict[str, dict[BadState, str]] = {
    "network.configuration": {BadState.ADAPTER_DOWN: "The adapter {part} of {name} had no link"},
    "network.communication": {
        BadState.PACKET_SIZE: "{name} had another packet size on {part} than other nodes",
        BadState.NO_MIGRATION_LISTENER: "Nothing listened for live migrations on {name}",
    },
    "storage.paths": {
        BadState.SAN_PATHS_LOST: "{name} had only {amount} of {usual} paths to the LUN {part}",
        BadState.SAN_LUN_MISSING: "MPIO on {name} lacked the LUN {part}",
        BadState.SAN_SINGLE_PATH: "{name} had only one path to a LUN",
        BadState.VOLUME_NOT_CONNECTED: "{name} had no connection to the disk of {part}",
        BadState.ISCSI_NOT_PERSISTENT: "{name} had iSCSI sessions that weren't persistent",
        BadState.ISCSI_CONNECTIONS_LOST: "{name} had fewer iSCSI connections than other nodes",
        BadState.STORAGE_ERRORS: "{name} had recently logged stalls of its storage",
    },
    "storage.pool-volumes": {
        BadState.POOL: "The pool of {name} was in the state {state}",
        BadState.VIRTUAL_DISK: "The virtual disk {name} was in the state {state}",
        BadState.REPAIR: "The repair of {name} had failed",
    },
    "system.active-directory": {
        BadState.CLOCK: "The time on {name} differed from that of the other nodes",
        BadState.NAME_SIGN_IN: "The network name {part} couldn't sign in to the domain",
        BadState.NAME_NOT_IN_DNS: "The network name {part} couldn't register in DNS",
    },
    "system.required-services": {
        BadState.SERVICE_STOPPED: "The service {part} wasn't running on {name}",
        BadState.SERVICE_NOT_AUTOMATIC: "The service {part} wasn't set to start automatically on {name}",
    },
    "system.updates": {BadState.RESTART_PENDING: "{name} was waiting for a restart"},
    "cluster.nodes": {
        BadState.NODE_DRAIN: "The drain of {name} had failed",
        BadState.NODE_AVOIDED: "The cluster avoided placing roles on {name}",
    },
    "cluster.resource-status": {
        BadState.ROLE: "The role {name} was in the state {state}",
        BadState.CORE_GROUP: "The core resources of {name} were in the state {state}",
        BadState.VM_WITHOUT_STORAGE: "{name} was in the state {state}",
        BadState.REPLICA_BROKER: "The Hyper-V Replica Broker {name} was in the state {state}",
    },
    "cluster.volumes": {
        BadState.VOLUME_PAUSED: "{name} couldn't access {part}",
        BadState.VOLUME_FILTERED: "A driver on {name} forced redirected access to {part}",
        BadState.REFS_ON_SAN: "ReFS kept {part} in redirected access",
        BadState.FILE_SYSTEM_ERRORS: "{name} had recently reported a damaged file system",
    },
    "cluster.vm-networks": {
        BadState.SWITCH_NOT_EXTERNAL: "The virtual switch {part} wasn't external on {name}",
        BadState.MAC_DUPLICATE: "{name} shared the MAC address {part} with another virtual machine",
        BadState.MAC_RANGE: "{name} didn't have its own range of MAC addresses",
    },
}
"""The other bad states are outside the subject of every test, and only Health has them."""
_FAILING = (BadState.ROLE, BadState.CORE_GROUP, BadState.VM_WITHOUT_STORAGE)
_NOT_OF_NODES = (*_FAILING, BadState.REPLICA_BROKER, BadState.POOL, BadState.VIRTUAL_DISK, BadState.REPAIR)


def reported_state_findings(subject: ValidatedCluster, test_id: str) -> Iterator[ValidationFinding]:
    """Return a finding for each reported state that is the subject of a test."""
    cluster, sentences = subject.cluster, _SENTENCES_BY_TEST.get(test_id)
    if sentences is None:
        return
    faults = [fault for fault in open_faults(cluster) if fault.kind in sentences]
    faults = [fault for fault in faults if fault.kind in _NOT_OF_NODES or still_applies(cluster, fault)]
    sharing = Counter(fault.part for fault in faults if fault.kind is BadState.MAC_DUPLICATE)
    for fault in faults:
        if fault.kind is BadState.MAC_DUPLICATE and sharing[fault.part] < 2:
            continue
        vms = [] if fault.vm is None else [cluster.vms[fault.vm]]
        name = vms[0].name if vms else fault.name or cluster.name
        clause = sentences[fault.kind].format(
            name=name, state=fault.state, part=fault.part, amount=fault.amount, usual=fault.usual_amount
        )
        say = failure_finding if fault.kind in _FAILING else warning_finding
        remedy = "Fix it on the real cluster, and read that again."
        yield say(name, f"{clause} when the cluster was read.", remedy, code="reported", of=vms)
