"""What an import of one or several VMs asks for, and the plan that `copy_planning.py` makes of it."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from functools import cached_property
from typing import NamedTuple

from hvgui.cluster.records.vm_settings import StartAction
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.exchange.imports.found_vms import FoundVm
from hvgui.requests.balancing.host_rating import Target
from hvgui.requests.core.problems import Problem, blockers
from hvgui.requests.placing.volumes import PlannedPlace
from hvgui.requests.vms.import_and_clone import CloneVm, ImportVm

Source = FoundVm | VirtualMachine
"""A VM in an export, or a VM of this cluster."""


def vm_of(source: Source) -> VirtualMachine:
    """Return the record of a source."""
    if isinstance(source, FoundVm):
        return source.machine
    return source


def file_problems(export: FoundVm) -> tuple[Problem, ...]:
    """Return the problems with a VM's files. An ID that is already in use doesn't matter for a copy."""
    return tuple(problem for problem in export.problems if problem.code != "id-taken")


class CopyTarget(NamedTuple):
    """The node and the place of one copy. None: that follows the form."""

    node: NodeId | None = None
    place: StoragePlace | None = None


@dataclass(frozen=True)
class CopyChoices:
    """The values of the form."""

    sources: tuple[Source, ...] = ()
    names: tuple[str, ...] = ()
    """One name per copy of a single source. If empty, each source is imported once under its own name."""
    restores: bool = False
    """Whether the VMs keep their unique IDs."""
    in_place: bool = False
    generalised: bool = False
    connect_anyway: bool = False
    without_memory: bool = False
    processors: int | None = None
    then_start: bool = False
    place: StoragePlace | None = None
    """None: each disk goes where that of the original is, or was."""
    folder: str = ""
    """On the node's own drive. Empty: the default."""
    switches: Mapping[str, str] = field(default_factory=dict)
    """See `ImportChoices`."""
    node: NodeId | None = None
    """None: the best node for each VM."""
    shown_node: NodeId | None = None
    """The node that the form shows as the best. It remains so until another one has more stars."""
    is_followed: bool = False
    is_best_for_each: bool = False
    """Whether each copy gets the best volume, instead of `place`."""
    is_size_assumed: bool = False
    """If so, only the checks can tell whether a copy is refused for its size."""
    unticked: frozenset[int] = frozenset()
    """The numbers of the copies that aren't made."""
    pinned: Mapping[int, CopyTarget] = field(default_factory=dict)

    @property
    def start_action(self) -> StartAction | None:
        """The automatic start action of a VM's copy.

        A copy that could be made as a real step is rehearsed and copied as that step makes it.
        """
        is_put_into_service = self.generalised or self.connect_anyway or self.then_start
        if self.is_followed and not is_put_into_service:
            return StartAction.NOTHING
        return None


@dataclass(frozen=True)
class PlannedCopy:
    """One new VM."""

    original: VirtualMachine
    vm: VirtualMachine
    """As the cluster will have it, with its ID, MAC addresses and files."""
    request: ImportVm | CloneVm
    problems: tuple[Problem, ...]
    counted_in: frozenset[StoragePlace] = frozenset()
    """The places whose used space already has its files."""
    number: int = 0
    """Among all copies that the form asks for."""
    source: Source | None = None
    targets: tuple[Target, ...] = ()
    """All nodes for it, the best first."""
    lacking: PlannedPlace | None = None
    """Where the copies that go ahead leave it no room."""
    other_place: StoragePlace | None = None
    """A volume with room for this copy beside those."""

    @property
    def reason(self) -> str:
        """Why the copy can't be made, for its row."""
        if self.lacking is not None:
            return self.lacking.reason
        return next((refusal.message for refusal in blockers(self.problems)), "")


class CopyRow(NamedTuple):
    """One of the copies that the form asks for."""

    number: int
    name: str
    size_bytes: int
    """The room that it takes, with its memory file."""
    copy: PlannedCopy | None
    """None: the user has left it out."""


@dataclass(frozen=True)
class CopyPlan:
    """All new VMs in the order of their requests."""

    choices: CopyChoices = field(default_factory=CopyChoices)
    copies: tuple[PlannedCopy, ...] = ()
    """Those that go ahead. If none can, those that are refused."""
    rows: tuple[CopyRow, ...] = ()
    """All copies that the form asks for."""
    left_out: tuple[PlannedCopy, ...] = ()
    """Those that are refused while others go ahead."""
    is_best_for_each_better: bool = False
    """Whether more would have room than in the one place."""
    refusals: tuple[Problem, ...] = ()
    """Why nothing could be planned."""

    @property
    def targets(self) -> tuple[Target, ...]:
        """All nodes for the first VM, the best first."""
        return self.copies[0].targets if self.copies else ()

    @cached_property
    def positions(self) -> dict[int, int]:
        """Where each of the `copies` is among them, by its number."""
        return {copy.number: position for position, copy in enumerate(self.copies)}

    @cached_property
    def cloned_vms(self) -> frozenset[VmId]:
        """The originals that are in the cluster."""
        return frozenset(copy.original.id for copy in self.copies if isinstance(copy.request, CloneVm))

    @cached_property
    def blockers(self) -> tuple[Problem, ...]:
        """The problems that block any of the VMs."""
        problems = list(self.refusals)
        for copy in self.copies:
            problems += blockers(copy.problems)
        return tuple(dict.fromkeys(problems))

    @cached_property
    def warnings(self) -> tuple[Problem, ...]:
        """For each kind of warning, those of the last VM that has it, which take the earlier VMs into account."""
        warnings: list[Problem] = []
        for copy in reversed(self.copies):
            reported_codes = {problem.code for problem in (*warnings, *blockers(copy.problems))}
            warnings += [problem for problem in copy.problems if problem.code not in reported_codes]
        return tuple(warnings)

    @property
    def requests(self) -> tuple[ImportVm | CloneVm, ...]:
        """The requests of the VMs that go ahead."""
        if self.blockers:
            return ()
        return tuple(copy.request for copy in self.copies)
