"""How a check says what it rests on: the facts that it needs, and what no inventory shows it.

`findings/unknowns.py` joins both with what was read of a real cluster.
"""

from collections.abc import Collection, Mapping, Sequence
from typing import NamedTuple

from hvgui.cluster.records.gaps import FactGap, GapCause, Topic
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.values.ids import NodeId, VolumeId
from hvgui.requests.core.problems import NOT_READ, UNNAMED, WarningProblem

Facts = Mapping[Topic, tuple[str, ...]]
"""Kinds of facts, each with the codes of the problems that a bad value of it would bring."""

FREE_MEMORY: Facts = {Topic.NODE_MEMORY: ("memory",)}
"""A node's free memory. It also rests on the states and the sizes of all VMs there."""
STATES: Facts = {
    Topic.VM_STATES: ("wrong-state", "vm-not-off"),
    Topic.VM_CONDITIONS: ("wrong-state", "vm-not-off"),
    Topic.NODE_STATES: ("node-down",),
    Topic.NODES: ("node-down",),
}
"""The states of VMs and their nodes, which nearly every check begins with."""
VM_STATE: Facts = {Topic.VM_STATES: ("wrong-state", "not-running"), Topic.VM_CONDITIONS: ()}
"""The state of one VM, for `Request.facts`. A VM whose state wasn't read is taken to be off."""
VM_STATE_AND_ROLE: Facts = {**VM_STATE, Topic.ROLES: (), Topic.ROLE_STATES: ()}
"""The state of one VM and of its role, for requests that refuse a VM whose role has failed."""
NODE_STATE: Facts = {Topic.NODE_STATES: (), Topic.NODES: ()}
"""The state of a node, which is taken to be up."""
ROOM_FOR_VMS: Facts = {**FREE_MEMORY, Topic.VM_MEMORY: ("memory",)}
"""Whether some VMs fit into that memory."""


class Needs(NamedTuple):
    """The facts that some checks need of some objects. Those of the VMs' volumes count too."""

    facts: Facts
    vms: Sequence[VirtualMachine] = ()
    nodes: Collection[NodeId] = ()
    """Empty: the nodes of the VMs."""
    volumes: Collection[VolumeId] = ()


class JobBlindSpot(NamedTuple):
    """Something that can spoil a request, and that hvgui can't see. It never changes the color of an answer."""

    codes: tuple[str, ...]
    """The codes by which a job's conditions know it."""
    subject: str
    """A phrase that follows `Not checked:`."""
    why: str
    """Whole sentences."""
    is_unread: bool = False
    """Whether another reading could tell it. All of these share one entry under Not checked."""


class UnreadFact(WarningProblem, frozen=True, kw_only=True):
    """The warning that a request's answer is unknown, because these facts weren't read."""

    gaps: tuple[FactGap, ...] = ()
    refusal_code: str = ""
    """The code of a guessed refusal about the same value. One warning is enough."""
    doubted_code: str = ""
    """The code of the problem that a bad value would bring."""

    @property
    def condition_code(self) -> str:
        return self.doubted_code or self.code


def unread_warning(
    message: str, remedy: str, *gaps: FactGap, subject: str, code: str = NOT_READ, doubted_code: str = ""
) -> UnreadFact:
    """Return the warning of a check that words an unknown itself."""
    return UnreadFact(code, message, remedy, subject=subject or UNNAMED, gaps=gaps, doubted_code=doubted_code)


def gap_of_vm(topic: Topic, vm: VirtualMachine) -> FactGap:
    """Return the gap that such a warning about one VM stands for."""
    return FactGap(topic, GapCause.MISSING, vms=(vm.id,))
