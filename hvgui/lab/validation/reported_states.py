"""Findings on bad states that the inventory reported, although the lab doesn't simulate them."""

from __future__ import annotations

from collections.abc import Iterator

from hvgui.cluster.records.gaps import BadState
from hvgui.cluster.results.validation import ValidationFinding
from hvgui.cluster.rules.gaps import open_faults
from hvgui.lab.validation.definitions import ValidatedCluster, failure_finding, warning_finding

_SENTENCES = {
    BadState.ROLE: "The role {name} was in the state {state}",
    BadState.CORE_GROUP: "The core resources of {name} were in the state {state}",
    BadState.VM_WITHOUT_STORAGE: "{name} was in the state {state}",
    BadState.NODE_DRAIN: "The drain of {name} had failed",
    BadState.NODE_AVOIDED: "The cluster avoided placing roles on {name}",
    BadState.POOL: "The pool of {name} was in the state {state}",
    BadState.VIRTUAL_DISK: "The virtual disk {name} was in the state {state}",
    BadState.REPAIR: "The repair of {name} had failed",
}
_FAILING = (BadState.ROLE, BadState.CORE_GROUP, BadState.VM_WITHOUT_STORAGE)


def reported_state_findings(subject: ValidatedCluster, *kinds: BadState) -> Iterator[ValidationFinding]:
    """Return a finding for each reported state of these kinds."""
    cluster = subject.cluster
    for fault in open_faults(cluster):
        if fault.kind in kinds:
            vms = [] if fault.vm is None else [cluster.vms[fault.vm]]
            name = vms[0].name if vms else fault.name or cluster.name
            sentence = f"{_SENTENCES[fault.kind].format(name=name, state=fault.state)} when the cluster was read."
            say = failure_finding if fault.kind in _FAILING else warning_finding
            yield say(name, sentence, "Fix it on the real cluster, and read that again.", code="reported", of=vms)
