"""Warns of moving or merging the files of a VM whose checkpoint failed halfway, or whose parent disk is missing."""

from __future__ import annotations

from hvgui.cluster.records.vms import VirtualMachine
from hvgui.requests.core.problems import Problem, warning

DAMAGED_CHAIN = "damaged-chain"


def damaged_chain_problems(vm: VirtualMachine) -> tuple[Problem, ...]:
    """Return the warning. It's no refusal, because Hyper-V would try."""
    if not vm.protection.is_fragile:
        return ()
    text = f"The chain of the disk files of {vm.name} may be damaged, so this can lose data."
    return (warning(DAMAGED_CHAIN, text, "Follow the advice in Health first."),)
