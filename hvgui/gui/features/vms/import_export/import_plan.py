"""Plans the requests of the import dialog: imports from files, or copies of a VM of this cluster.

Each new VM is placed and checked as if the earlier ones existed, and is recorded with the ID, MAC addresses and files
that it will get.
"""

from __future__ import annotations

import uuid
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from functools import cached_property

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vm_settings import NetworkAdapter
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.guests import is_linux
from hvgui.cluster.rules.switches import free_macs
from hvgui.cluster.values.ids import LunId, NetworkId, NodeId
from hvgui.exchange.imports.found_vms import FoundVm, ImportRefusedError
from hvgui.exchange.imports.plan import ImportChoices, plan_import
from hvgui.gui.features.vms.import_export.disk_locations import Place, SpecialLocation
from hvgui.gui.style.translate import tr
from hvgui.requests.balancing.host_rating import HostRatings, Target, best_first
from hvgui.requests.checks.new_vm_checks import Arrivals, Home, files_of, needs_of, next_id
from hvgui.requests.core.problems import Problem, Severity, blockers, busy_problem, held_by, vm_names, warning
from hvgui.requests.vms.import_and_clone import CloneVm, ImportVm, cloned, copy_problem

FEW_VMS = 500
"""In a cluster with more VMs, the rating of nodes is prepared in steps."""

Source = FoundVm | VirtualMachine
"""A VM in an export, or a VM of this cluster."""


def are_linux(sources: tuple[Source, ...]) -> bool:
    """Return whether all sources run Linux, which has no Sysprep and no SID."""
    return bool(sources) and all(is_linux(machine_of(one).guest) for one in sources)


def machine_of(source: Source) -> VirtualMachine:
    """Return the record of a source."""
    return source.machine if isinstance(source, FoundVm) else source


def file_problems(found: FoundVm) -> tuple[Problem, ...]:
    """Return the problems with a VM's files. An ID that is already in use doesn't matter for a copy."""
    return tuple(one for one in found.problems if one.code != "id-taken")


@dataclass(frozen=True)
class CopyDraft:
    """The values in the dialog."""

    sources: tuple[Source, ...] = ()
    names: tuple[str, ...] = ()
    """One name per copy of a single source. If empty, each source is imported once under its own name."""
    restores: bool = False
    """Whether the VMs keep their unique IDs."""
    in_place: bool = False
    generalised: bool = False
    without_memory: bool = False
    then_start: bool = False
    place: Place = SpecialLocation.AS_BEFORE
    networks: Mapping[str, NetworkId | None] = field(default_factory=dict)
    target: NodeId | None = None
    """The node, or None for the best node for each VM."""
    shown_node: NodeId | None = None
    """The node that the dialog shows as the best. It remains so until another one has more stars."""


@dataclass(frozen=True)
class PlannedCopy:
    """One new VM."""

    name: str
    before: VirtualMachine
    after: VirtualMachine | None = None
    """The VM as the cluster will have it. Like the request, it is None if `problems` prevent planning it."""
    request: ImportVm | CloneVm | None = None
    problems: tuple[Problem, ...] = ()

    @property
    def size_bytes(self) -> int:
        """The size of all its files, those of checkpoints included."""
        return 0 if self.after is None else sum(needs_of(self.after).values())


@dataclass(frozen=True)
class CopyPlan:
    """All new VMs in the order of their requests."""

    copies: tuple[PlannedCopy, ...] = ()
    targets: tuple[Target, ...] = ()
    """All nodes for the first VM, the best first."""

    @property
    def blockers(self) -> tuple[Problem, ...]:
        """The problems that block any of the VMs."""
        return tuple(dict.fromkeys(one for copy in self.copies for one in blockers(copy.problems)))

    @property
    def warnings(self) -> tuple[Problem, ...]:
        """The first VM's warnings, plus the last warning of each other kind, which covers the most VMs."""
        found = [[one for one in copy.problems if one.severity is Severity.WARNING] for copy in self.copies]
        first = found[0] if found else []
        last = {one.code: one for later in found[1:] for one in later}
        return tuple(dict.fromkeys((*last.values(), *(one for one in first if one.code not in last))))

    @property
    def requests(self) -> tuple[ImportVm | CloneVm, ...]:
        """The requests of all VMs, or none if any of them is blocked."""
        return () if self.blockers else tuple(one.request for one in self.copies if one.request is not None)

    @property
    def needs(self) -> dict[Home, int]:
        """The bytes that all VMs need in each location."""
        needs: dict[Home, int] = {}
        for machine in (one.after for one in self.copies if one.after is not None):
            for home, need in needs_of(machine).items():
                needs[home] = needs.get(home, 0) + need
        return needs


class Guids:
    """Unique IDs for the new VMs. They are generated once, so that the dialog shows the IDs that the VMs will get."""

    def __init__(self) -> None:
        self._drawn: list[str] = []

    def __getitem__(self, number: int) -> str:
        """Return the ID of the new VM with this number."""
        while len(self._drawn) <= number:
            self._drawn.append(str(uuid.uuid4()))
        return self._drawn[number]


class CopyPlanning:
    """Plans one VM per step, which keeps the window responsive when there are hundreds."""

    def __init__(
        self, draft: CopyDraft, cluster: Cluster, guids: Guids, cpu_shares: Mapping[NodeId, float] | None = None
    ) -> None:
        self._draft, self._guids = draft, guids
        self._cluster, self._later = cluster.fork(), cluster.fork()
        """The cluster as it is, and with the VMs that have been planned."""
        self._places = HostRatings(self._cluster, cpu_shares)
        self._macs: dict[NodeId, list[str]] = {}
        self._rated: dict[int, tuple[VirtualMachine, tuple[Target, ...]]] = {}
        self._spread: list[NodeId | None] = []
        self._copies: list[PlannedCopy] = []

    @cached_property
    def _arrivals(self) -> Arrivals:
        """This reads the names of all files in the cluster, which an empty form doesn't need."""
        return Arrivals(self._cluster)

    @property
    def plan(self) -> CopyPlan:
        """The plan so far."""
        return CopyPlan(tuple(self._copies), self._rated[0][1] if 0 in self._rated else ())

    def steps(self) -> Iterator[None]:
        """Plan the next VM."""
        draft = self._draft
        wanted = [(0, name) for name in draft.names] or [(number, "") for number in range(len(draft.sources))]
        if draft.sources and len(self._cluster.vms) > FEW_VMS:
            yield from self._places.preparing()
            files_of(self._cluster)  # Its result is kept.
            yield
            _ = self._arrivals
            yield
        for number, name in wanted if draft.sources else ():
            before = machine_of(draft.sources[number])
            try:
                if number not in self._rated:
                    yield from self._rating(number, name)
                yield from self._planning(number, name)
            except ImportRefusedError as error:
                self._copies.append(
                    PlannedCopy(name or before.name, before, problems=(Problem("refused", str(error)),))
                )
            yield

    def _rating(self, number: int, name: str) -> Iterator[None]:
        """Rate the nodes for a source, in a large cluster one per step."""
        source, is_large = self._draft.sources[number], len(self._cluster.vms) > FEW_VMS
        _, model, _ = self._made(source, name, next(iter(self._cluster.nodes)))
        # An import's possible owners are those of its old cluster. Its plan adds the node that it gets.
        owners = None if isinstance(source, FoundVm) else model.possible_owners
        model = replace(model, id=next_id(self._cluster), possible_owners=owners)
        targets, shown = [], self._draft.shown_node
        for target in self._places.each_for_new(model):
            targets.append(target)
            if is_large:
                yield
        rated = sorted(best_first(targets), key=lambda one: (-one.stars, one.node != shown))
        self._rated[number] = (model, tuple(rated))

    def _planning(self, number: int, name: str) -> Iterator[None]:
        source = self._draft.sources[number]
        model, targets = self._rated[number]
        node = self._node(model, targets)
        request, machine, notes = self._made(source, name, node)
        if not self._copies:
            yield  # The first check reads the names and addresses of all VMs.
        of_node = next(one.problems for one in targets if one.node == node)
        problems = (
            *self._of_original(source),
            *self._arrivals.add(machine),
            *of_node,
            *self._immobile(machine),
            *notes,
        )
        after = replace(machine, id=next_id(self._later), adapters=self._with_macs(machine))
        self._later.put(after)
        self._copies.append(PlannedCopy(after.name, machine_of(source), after, request, tuple(dict.fromkeys(problems))))

    def _made(
        self, source: Source, name: str, node: NodeId
    ) -> tuple[ImportVm | CloneVm, VirtualMachine, tuple[Problem, ...]]:
        """Return the request, the VM that it creates, and how that VM differs from its files."""
        draft, guid = self._draft, self._guids[len(self._copies)]
        volume, lun = draft.place if isinstance(draft.place, tuple) else (None, None)
        if isinstance(source, VirtualMachine):
            clone = CloneVm(source.id, name, guid, node, volume, lun, draft.generalised, draft.then_start)
            return clone, cloned(self._cluster, clone), ()
        choices = ImportChoices(
            node=node,
            guid="" if draft.restores else guid,
            in_place=draft.in_place,
            volume=volume,
            lun=lun,
            local=draft.place is SpecialLocation.LOCAL,
            networks=draft.networks,
            name=name,
            generalised=draft.generalised and not draft.restores,
            without_memory=draft.without_memory,
        )
        plan = plan_import(source, choices, self._later)
        request = replace(plan.request, then_start=draft.then_start and not source.machine.is_template)
        return request, request.machine, (*file_problems(source), *(warning("changed", one) for one in plan.changed))

    def _node(self, model: VirtualMachine, targets: tuple[Target, ...]) -> NodeId:
        """Return the node for the next VM.

        The first VM gets the best-rated one. If none is suitable, the VM's problems say why.
        """
        if self._draft.target in self._cluster.nodes and self._draft.target is not None:
            return self._draft.target
        for lun in _luns_of(model):
            for vm in self._later.vms_on_lun(lun):
                if vm not in self._cluster.vms:
                    return self._later.vms[vm].owner
        if not self._copies:
            self._places.take(model, targets[0].node)
            return targets[0].node
        if not self._spread:
            self._spread = list(reversed(self._places.spread(model, max(1, len(self._draft.names) - 1))))
        node = self._spread.pop()
        return targets[0].node if node is None else node

    def _with_macs(self, machine: VirtualMachine) -> tuple[NetworkAdapter, ...]:
        if machine.owner not in self._macs:
            whole = self._cluster.profile.limits.macs_per_node
            self._macs[machine.owner] = list(reversed(free_macs(self._cluster, machine.owner, whole)))
        free = self._macs[machine.owner]
        return tuple(one if one.mac or not free else replace(one, mac=free.pop()) for one in machine.adapters)

    def _of_original(self, source: Source) -> tuple[Problem, ...]:
        if isinstance(source, FoundVm):
            return ()
        task = held_by(self._cluster, source)
        found = copy_problem(self._cluster, source) if task is None else busy_problem(self._cluster, source, task)
        return () if found is None else (found,)

    def _immobile(self, machine: VirtualMachine) -> Iterator[Problem]:
        """Warn if the location of the VM's files prevents live migration of this VM or others."""
        for lun in _luns_of(machine):
            others = self._later.vms_on_lun(lun)
            if others:
                text = tr(
                    "{vm} will share {lun} with {others}, so none of them can be live migrated.",
                    vm=machine.name,
                    lun=self._cluster.luns[lun].name,
                    others=vm_names(self._later, others),
                )
                yield warning("shared-lun", text, tr("Use a Cluster Shared Volume, or a LUN for each."))
        if any(disk.local_node is not None for disk in machine.disks):
            text = tr("{vm} will be stored on its node's local disk, so it can't fail over.", vm=machine.name)
            yield warning("local-disk", text)


def _luns_of(machine: VirtualMachine) -> list[LunId]:
    """Return the dedicated LUNs that get files of a VM."""
    return [lun for volume, lun in needs_of(machine) if volume is None and lun is not None]
