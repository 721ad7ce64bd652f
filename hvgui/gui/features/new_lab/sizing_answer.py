"""The words and the color of the answer to whether the VMs of a table fit on a planned cluster."""

from collections.abc import Iterator
from enum import Enum, auto

from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.units import format_bytes
from hvgui.exchange.tables.sizing_result import Proposal, Sizing
from hvgui.gui.style.translate import counted, tr


class _Fit(Enum):
    """The most important thing that is known about the VMs on the nodes."""

    NO_NODE = auto()
    NO_STORAGE = auto()
    TOO_BUSY_AFTER_FAILURE = auto()
    MEMORY_UNKNOWN = auto()
    OPEN_QUESTION = auto()
    FITS = auto()
    """The nodes can host all VMs, at least while none of them fails."""


def _fit_of(sizing: Sizing) -> _Fit:
    if sizing.homeless:
        return _Fit.NO_NODE
    if not sizing.fits_storage:
        return _Fit.NO_STORAGE
    if sizing.is_too_busy and not sizing.losses:
        return _Fit.TOO_BUSY_AFTER_FAILURE
    if sizing.unknown:
        return _Fit.MEMORY_UNKNOWN
    if sizing.question_on("n_minus_1"):
        return _Fit.OPEN_QUESTION
    return _Fit.FITS


def _storage_doubt(sizing: Sizing) -> str:
    sentence = tr("The storage wasn't checked, because {why}.", why=sizing.storage_doubt)
    if sizing.is_storage_assumed and sizing.without_disks < len(sizing.vms):
        return f"{sentence} {tr('Enter it under Shared storage.')}"
    return sentence


def sizing_rating(sizing: Sizing) -> Rating:
    """Return the color of the answer."""
    if not sizing.fits:
        return Rating.BAD
    if not sizing.survives_one or sizing.overloads or sizing.storage_doubt or sizing.may_be_too_busy:
        return Rating.WARNING
    return Rating.GOOD


def sizing_sentence(sizing: Sizing) -> str:
    """Return the answer to whether the VMs fit."""
    fit = _fit_of(sizing)
    if fit is _Fit.NO_NODE:
        sentence = counted(len(sizing.homeless), "{count} VM doesn't fit.", "{count} VMs don't fit.")
        return f"{sentence} {_reason(sizing)}"
    if fit is _Fit.NO_STORAGE:
        return tr("All VMs fit on the nodes, but the storage is too small.")
    if fit is _Fit.TOO_BUSY_AFTER_FAILURE:
        return tr("All VMs fit, but if a node fails, the processors of the others can't carry the measured load.")
    if fit is _Fit.MEMORY_UNKNOWN:
        return counted(
            len(sizing.unknown),
            "It isn't known whether the VMs fit: the table doesn't specify the memory of {count} VM.",
            "It isn't known whether the VMs fit: the table doesn't specify the memory of {count} VMs.",
        )
    if question := sizing.question_on("n_minus_1"):
        return tr("It isn't known whether the VMs fit. {question}", question=question.sentence)
    return _verdict_on_failures(sizing)


def _verdict_on_failures(sizing: Sizing) -> str:
    if sizing.survives_one:
        fit = tr("All VMs fit, even if any one node fails.")
        if sizing.storage_doubt:
            fit = f"{tr('The nodes can host all VMs, even if any one fails.')} {_storage_doubt(sizing)}"
        if sizing.may_be_too_busy:
            fit += " " + tr("If their peaks coincide then, the processors are overloaded.")
        return " ".join((fit, *(statement.forecast for statement in sizing.overloads[:1])))
    if sizing.storage_doubt:
        return f"{tr('The nodes can host all VMs, but not if one fails.')} {_storage_doubt(sizing)}"
    return tr("All VMs fit, but not if a node fails.")


def _reason(sizing: Sizing) -> str:
    if sizing.lacks_memory:
        return tr("The nodes don't have enough memory.")
    if sizing.lacks_processors:
        most = f"{sizing.most_vcpus:,.0f}"
        return tr("The maximum is {count} virtual processors on these nodes with this overcommitment.", count=most)
    return tr("No single node has enough available capacity.")


def n_minus_1_text(sizing: Sizing) -> str:
    """Return whether a node can fail, as the text of the button that lists the VMs that wouldn't fit."""
    if len(sizing.nodes) < 2:
        return tr("Can a node fail? No. The cluster has only one node")
    if sizing.n_minus_1 == "unknown":
        return tr(
            "Can a node fail? Unknown. See which VMs lack values" if sizing.unknown else "Can a node fail? Unknown"
        )
    if sizing.is_too_busy and not sizing.losses and not sizing.homeless:
        return tr("Can a node fail? No. The processors are overloaded")
    if sizing.survives_one:
        return tr("Can a node fail? Yes")
    return tr("Can a node fail? No. See which VMs don't fit")


def describe_proposal(proposal: Proposal) -> str:
    """Return how many nodes are proposed, or why no number is enough."""
    node = proposal.node
    kind = tr("{cores} cores and {memory}", cores=node.cores, memory=format_bytes(node.memory_bytes))
    if proposal.too_large:
        return tr("{vm} is too large for a node with {kind}. Select larger nodes.", vm=proposal.too_large[0], kind=kind)
    if proposal.lacks_storage:
        return tr("No pool with these drives holds the disks. Select more or larger drives, or another resiliency.")
    if proposal.pool is not None:
        template = "Proposal: {count} nodes with {kind} each are the fewest that can lose one and hold the disks."
        return tr(template, count=proposal.count, kind=kind)
    if proposal.count is None:
        return tr("No number of nodes with {kind} is enough. Select larger nodes, or fewer VMs.", kind=kind)
    return tr(
        "Proposal: {count} nodes with {kind} each are the fewest that can lose one.", count=proposal.count, kind=kind
    )


def list_assumptions(sizing: Sizing, *, is_new: bool) -> Iterator[str]:
    """Yield what the answer assumes, and what it leaves unchecked."""
    if sizing.question_on("n_minus_1"):
        yield tr("All figures are based on the assumed answers.")
    if is_new:
        yield tr("The nodes are those that you describe here, not hosts from the table.")
    if any(not vm.is_on and not vm.is_template for vm in sizing.vms):
        yield tr("VMs that are off count as if they were running.")
    # Where the VMs fit, the answer itself says that the storage wasn't checked.
    if sizing.storage_doubt and _fit_of(sizing) is not _Fit.FITS:
        yield _storage_doubt(sizing)
    if sizing.pool is not None:
        yield tr("The pool has flash drives without a cache, and the cluster has a file share witness.")
    if sizing.is_use_estimated:
        yield tr("Disks whose used space isn't specified are assumed to be half full.")
    if sizing.reserve_assumption:
        yield sizing.reserve_assumption
    if sizing.processor_load is None:
        yield tr("The load of processors, disks and networks isn't checked.")
    else:
        yield tr("The load of disks and networks isn't checked.")


def list_figures(sizing: Sizing) -> list[str]:
    """Return what the VMs need and what the nodes have, a line for each resource."""
    lines = [
        tr(
            "{vms} on {nodes}",
            vms=counted(len(sizing.vms), "{count} VM", "{count} VMs"),
            nodes=counted(len(sizing.nodes), "{count} node", "{count} nodes"),
        ),
        tr(
            "Memory: {needed} of {all}",
            needed=format_bytes(sizing.needed_memory_bytes),
            all=format_bytes(sizing.memory_bytes),
        ),
        tr(
            "Virtual processors: {vcpus} on {cores} cores ({ratio} per core)",
            vcpus=f"{sizing.vcpus:,}",
            cores=f"{sizing.cores:,}",
            ratio=f"{sizing.vcpus / max(1, sizing.cores):.1f}",
        ),
    ]
    if sizing.processor_load is not None:
        lines.append(sizing.processor_load.sentence)
    lines.append(_storage_figures(sizing))
    if sizing.pool is not None:
        lines.append(tr("Pool: {figures}", figures=sizing.pool.description))
    return lines


def _storage_figures(sizing: Sizing) -> str:
    if sizing.without_disks == len(sizing.vms):
        return tr("Storage: disk sizes aren't known")
    used = format_bytes(sizing.used_storage_bytes)
    if sizing.is_use_estimated:
        used = tr("an estimated {size}", size=used)
    needed = format_bytes(sizing.needed_storage_bytes)
    memory_files = tr("plus {size} of memory files", size=format_bytes(sizing.needed_memory_bytes))
    if sizing.is_storage_assumed:
        disks = tr("Storage: disks of up to {needed}, {used} used", needed=needed, used=used)
    else:
        total = format_bytes(sizing.storage_bytes)
        disks = tr("Storage: disks of up to {needed} on {all}, {used} used", needed=needed, all=total, used=used)
    return f"{disks}, {memory_files}"
