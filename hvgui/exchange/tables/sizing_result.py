"""The result of a sizing, with its verdicts on N-1 capacity and on the storage."""

from collections import Counter
from collections.abc import Iterable
from typing import Literal

import msgspec
import numpy as np

from hvgui.cluster.records.balancing import LoadWatch
from hvgui.cluster.results.assessment import WHOLE_CLUSTER, Aspect, Assessment, Statement
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.verdict import StatedVerdict, VerdictValue
from hvgui.cluster.rules.host_reserve import HOST_RESERVE_FORMULA
from hvgui.cluster.values.units import format_bytes
from hvgui.exchange.tables.sizing_plan import PlannedNode, PlannedPool
from hvgui.exchange.tables.table import ListedVm, TableQuestion, VerdictName
from hvgui.requests.verdicts.assessment import with_statements
from hvgui.requests.verdicts.failure_text import CANNOT_SUSTAIN_TITLE, UNKNOWN_TITLE
from hvgui.requests.verdicts.node_statements import memory_overload


class NodeLoss(msgspec.Struct, frozen=True):
    """The VMs that couldn't restart after the failure of one node."""

    node: int
    vms: tuple[int, ...]
    """Indexes into `Sizing.vms`."""


class ProcessorLoad(msgspec.Struct, frozen=True):
    """The VMs' measured load, with the expected growth, as a share of the processors left after a node fails."""

    vms: int
    """For how many VMs it was measured."""
    average: float
    peak: float
    """If all VMs had their peaks at once."""

    @property
    def sentence(self) -> str:
        """Return the load for a verdict."""
        peaks = f", and {self.peak:.0%} if all peaks coincide" if self.peak > self.average else ""
        noun = "VM" if self.vms == 1 else "VMs"
        return (
            f"After the failure of a node, the measured load of {self.vms:,} {noun} takes "
            f"{self.average:.0%} of the processors on average{peaks}."
        )


def storage_demand_bytes(vms: Iterable[ListedVm]) -> int:
    """Return what the disks take when all are full, and the memory files when all VMs run."""
    return sum(vm.disk_bytes + (0 if vm.is_template else vm.memory_bytes) for vm in vms)


class Sizing(msgspec.Struct, frozen=True):
    """The result of sizing a cluster."""

    nodes: tuple[PlannedNode, ...]
    vms: tuple[ListedVm, ...]
    """The VMs that move, with the expected growth applied."""
    owners: tuple[int | None, ...]
    """The node of each VM, or None if no node can host it."""
    losses: tuple[NodeLoss, ...]
    """Nodes whose VMs can't all be restarted on the other nodes."""
    storage_bytes: int
    needed_storage_bytes: int
    """The maximum total size of the disks."""
    used_storage_bytes: int
    """The current total size of their files."""
    most_vcpus: float = np.inf
    """Virtual processors that the overcommitment allows on all nodes."""
    is_storage_assumed: bool = False
    """Neither the plan nor the table gives the storage, so it's as large as needed."""
    possible_disks: tuple[str, ...] = ()
    """Headings of columns that may be sizes of further disks, and aren't counted."""
    pool: PlannedPool | None = None
    questions: tuple[TableQuestion, ...] = ()
    """The open questions about these VMs on which a verdict depends."""
    processor_load: ProcessorLoad | None = None
    """None: the table has no measured loads, or there is only one node."""

    def question_on(self, verdict: VerdictName) -> TableQuestion | None:
        """Return the first question that keeps a verdict from being "yes"."""
        return next((question for question in self.questions if verdict in question.decides), None)

    @property
    def is_too_busy(self) -> bool:
        """Whether the measured average load exceeds the processors left after a node fails."""
        return self.processor_load is not None and self.processor_load.average > 1

    @property
    def may_be_too_busy(self) -> bool:
        """Whether the peaks, if they coincide, exceed the processors left after a node fails."""
        return self.processor_load is not None and self.processor_load.peak > 1

    @property
    def reserve_assumption(self) -> str:
        """Return a sentence on the memory that the nodes are assumed to keep for themselves. Empty: it was given."""
        sizes = sorted({node.reserve_bytes for node in self.nodes if node.given_reserve_bytes is None})
        if not sizes:
            return ""
        span = " to ".join(dict.fromkeys([format_bytes(sizes[0]), format_bytes(sizes[-1])]))
        return f"Each node is assumed to keep {span} for the host: {HOST_RESERVE_FORMULA}."

    @property
    def needed_memory_bytes(self) -> int:
        """Return the memory that the VMs need when all of them run."""
        return sum(vm.memory_bytes for vm in self.vms if not vm.is_template)

    @property
    def memory_bytes(self) -> int:
        """Return the memory that all nodes have available for VMs."""
        return sum(node.memory_for_vms_bytes for node in self.nodes)

    @property
    def vcpus(self) -> int:
        """Virtual processors of the VMs when all of them run."""
        return sum(vm.vcpus for vm in self.vms if not vm.is_template)

    @property
    def cores(self) -> int:
        """Physical cores of all nodes."""
        return sum(node.cores for node in self.nodes)

    @property
    def homeless(self) -> tuple[int, ...]:
        """VMs that fit on no node."""
        return tuple(place for place, owner in enumerate(self.owners) if owner is None)

    @property
    def lacks_memory(self) -> bool:
        """Whether the nodes together have too little memory."""
        return self.needed_memory_bytes > self.memory_bytes

    @property
    def lacks_processors(self) -> bool:
        """Whether the VMs together have more virtual processors than the overcommitment allows."""
        return self.vcpus > self.most_vcpus

    @property
    def fits_storage(self) -> bool:
        """Whether the storage holds all that the VMs are known to need."""
        assumed_bytes = sum(self.vms[place].memory_bytes for place in self.unknown)
        return storage_demand_bytes(self.vms) - assumed_bytes <= self.storage_bytes

    @property
    def storage_sentence(self) -> str:
        """Return the figures that `fits_storage` compares."""
        available = format_bytes(self.storage_bytes)
        disks = format_bytes(self.needed_storage_bytes)
        memory_files = format_bytes(self.needed_memory_bytes)
        return f"The storage has {available}, and the disks may grow to {disks}. Memory files take {memory_files}."

    @property
    def without_disks(self) -> int:
        """Return for how many VMs the table contains no disk size."""
        return sum(not vm.disks for vm in self.vms)

    @property
    def is_use_estimated(self) -> bool:
        """Whether `used_storage_bytes` counts disks as half full because the table doesn't say."""
        return any(disk.is_use_estimated for vm in self.vms for disk in vm.disks)

    @property
    def storage_doubt(self) -> str:
        """Return a clause on why the storage can't be judged. Empty: it's known whether there is enough."""
        if not self.fits_storage:
            return ""
        if self.without_disks == len(self.vms):
            return "the table contains no disk sizes"
        if self.is_storage_assumed:
            return "its capacity isn't specified"
        return self._doubt_about_disks or self._doubt_about_memory_files

    @property
    def _doubt_about_memory_files(self) -> str:
        # Whatever the VMs' sizes are, those that run can't have more memory than the nodes.
        most_bytes = max(self.memory_bytes, self.needed_memory_bytes)
        if self.needed_storage_bytes + most_bytes <= self.storage_bytes:
            return ""
        if self.unknown:
            return "the size of some memory files isn't known"
        if question := self.question_on("n_minus_1"):
            return f"the question about '{question.subject}' is open"
        return ""

    @property
    def _doubt_about_disks(self) -> str:
        if question := self.question_on("enough_storage"):
            if question.subject in self.possible_disks:
                return f"the column '{question.subject}' may be the size of another disk"
            return f"the question about '{question.subject}' is open"
        if name := next((vm.name for vm in self.vms if vm.disks and not vm.are_disks_complete), ""):
            return f"the table doesn't give the size of all disks of {name}"
        count = self.without_disks
        if count:
            return f"the table contains no disk size for {count:,} {'VM' if count == 1 else 'VMs'}"
        return ""

    @property
    def enough_storage(self) -> Literal["yes", "no", "unknown"]:
        """Return the verdict on the storage. It is separate from N-1, since a failed node doesn't change it."""
        if not self.fits_storage:
            return "no"
        if self.storage_doubt:
            return "unknown"
        return "yes"

    @property
    def fits(self) -> bool:
        """Return whether every VM fits on a node."""
        return not self.homeless and self.fits_storage

    @property
    def unknown(self) -> tuple[int, ...]:
        """Return the VMs for which the table gives no reliable memory size."""
        return tuple(place for place, vm in enumerate(self.vms) if not vm.is_memory_known and not vm.is_template)

    @property
    def has_spare_node(self) -> bool:
        """Whether the other nodes can host all VMs as they were read, whichever node fails."""
        return not self.homeless and not self.losses and len(self.nodes) > 1 and not self.is_too_busy

    @property
    def n_minus_1(self) -> Literal["yes", "no", "unknown"]:
        """Return whether all VMs restart after any one node fails (N-1). The window, the text and JSON all use this."""
        if not self.has_spare_node:
            return "no"
        if self.unknown or self.question_on("n_minus_1"):
            return "unknown"
        return "yes"

    @property
    def overloads(self) -> tuple[Statement, ...]:
        """Nodes that the assessment of the planned cluster calls low on memory even without a failure."""
        used: Counter[int | None] = Counter()
        for vm, owner in zip(self.vms, self.owners, strict=True):
            if not vm.is_template:
                used[owner] += vm.memory_bytes
        limit = LoadWatch().memory_limit
        statements = (
            memory_overload(node.name, used[row], node.memory_for_vms_bytes, limit)
            for row, node in enumerate(self.nodes)
        )
        return tuple(statement for statement in statements if statement is not None)

    @property
    def survives_one(self) -> bool:
        """Whether N-1 is certain."""
        return self.n_minus_1 == "yes"

    def applied_to(self, assessment: Assessment) -> Assessment:
        """Return the assessment of the planned cluster with the sizing's verdict on the storage.

        Its N-1 capacity gets no better than the sizing's, which also counts VMs that are off and the overcommitment.
        """
        if not self.fits_storage:
            text = self.storage_sentence
            small = Statement(
                Aspect.SPACE, Rating.WARNING, "The storage is too small", text, forecast="", subject=WHOLE_CLUSTER
            )
            assessment = with_statements(assessment, (small,))
        elif self.storage_doubt:
            text = f"The storage wasn't checked, because {self.storage_doubt}."
            unsure = Statement(
                Aspect.SPACE, Rating.UNKNOWN, "The storage wasn't checked", text, forecast="", subject=WHOLE_CLUSTER
            )
            assessment = with_statements(assessment, () if self.is_storage_assumed else (unsure,))
            assessment = msgspec.structs.replace(assessment, not_checked=(*assessment.not_checked, "storage capacity"))
        if self.n_minus_1 in ("yes", assessment.n_minus_1) or assessment.n_minus_1 == "no":
            return assessment
        if self.n_minus_1 == "unknown":
            value = VerdictValue.UNKNOWN
            title = UNKNOWN_TITLE
            why = "the memory of some VMs isn't specified" if self.unknown else "a question about the table is open"
        else:
            value = VerdictValue.NO
            title = CANNOT_SUSTAIN_TITLE
            why = "the nodes can't host all VMs of the plan"
        stated = StatedVerdict(value, value.rating, title, title, f"{title}: {why}.", judged=len(self.nodes))
        rest = msgspec.structs.replace(
            assessment.without(Aspect.N_MINUS_1), n_minus_1=value.answer, node_failure=stated
        )
        return with_statements(
            rest,
            (Statement(Aspect.N_MINUS_1, stated.rating, title, stated.sentence, forecast="", subject=WHOLE_CLUSTER),),
        )


class Proposal(msgspec.Struct, frozen=True):
    """The smallest number of nodes of one kind with N-1 capacity."""

    node: PlannedNode
    count: int | None
    """None: no number that the release supports is enough."""
    too_large: tuple[str, ...] = ()
    """Names of the VMs that don't fit on such a node even alone."""
    pool: PlannedPool | None = None
    """The planned pool on that many nodes. It holds the disks."""
    lacks_storage: bool = False
    """Whether a number of nodes has N-1 capacity, but no pool on such nodes holds the disks."""
