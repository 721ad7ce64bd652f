"""Which gaps of an imported cluster are still open, which questions they leave unanswered, and how they are named.

A gap (`FactGap`) is a fact that the import couldn't read, so that the lab has an assumed value in its place. It is open
for as long as the lab has that value, unless a request has confirmed it. A "doubt" is an open gap that could change
the answer to a question. Most gaps are recorded by the import. "Noted" gaps are carried by the VMs themselves, and
others follow from reported faults.

Begin with `open_gaps` and `doubts`. `gap_clause`, `gap_phrase` and `gap_remedy` put a gap into words.
"""

from collections.abc import Callable, Collection, Iterable, Iterator

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster, remembered_until
from hvgui.cluster.records.gaps import (
    QUESTIONS_OF_CLUSTER,
    QUESTIONS_OF_HOST,
    FactGap,
    GapCause,
    Question,
    ReportedFault,
    Topic,
)
from hvgui.cluster.records.nodes import Node, NodeState
from hvgui.cluster.records.quorum import QuorumModel
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.storage import Volume
from hvgui.cluster.records.vms import ReadFault, UnreadMemory, VirtualMachine, VmState
from hvgui.cluster.rules.health.catalogue import CHECK_OF_KIND, HEALTH_CHECKS
from hvgui.cluster.rules.knowledge.access_barriers import cure_of, remote_target
from hvgui.cluster.rules.knowledge.gap_topics import DECIDE_STARTS, TOPICS, GapScope
from hvgui.cluster.rules.knowledge.sources import ENTERED, SIZES, Subject, has_input, is_tried, origin_of
from hvgui.cluster.rules.knowledge.unmodeled_faults import (
    FAULT_TOPICS,
    SHARE_INSIDE,
    node_fault_doubts,
    vm_fault_doubts,
)
from hvgui.cluster.rules.knowledge.unread_sites import SITE_TOPICS, sans_without_site, site_gaps
from hvgui.cluster.rules.numa import numa_gap
from hvgui.cluster.rules.quorum import is_pair_without_witness, is_witness_on_any_node
from hvgui.cluster.rules.storage.node_drives import with_present_drives
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.names import list_names


def _questions_needing(topic: Topic) -> tuple[Question, ...]:
    questions = set(TOPICS[topic].questions)
    for check in HEALTH_CHECKS:
        if topic in check.needs:
            questions.update(check.changes)
    return tuple(question for question in QUESTIONS_OF_CLUSTER if question in questions)


QUESTIONS = {topic: _questions_needing(topic) for topic in Topic}
"""The questions that depend on each kind of fact. The failure of a node asks several: failover, quorum and storage."""


def _may_fail_over(vm: VirtualMachine) -> bool:
    """Return whether a clustered VM holds memory. One in a critical state may, although the lab has it as failed."""
    is_critical = vm.read_fault is ReadFault.CRITICAL and vm.is_failed
    return vm.highly_available and (vm.state.holds_memory or is_critical)


_IS_OPEN_FOR_VM: dict[Topic, Callable[[VirtualMachine], bool]] = {
    Topic.VM_FAULT: _may_fail_over,
    Topic.MISSING_PARENTS: lambda vm: vm.protection.is_fragile,
    Topic.VM_STATES: lambda vm: vm.state is VmState.OFF,
    Topic.POSSIBLE_OWNERS: lambda vm: vm.highly_available and vm.possible_owners is None,
    Topic.PREFERRED_OWNERS: lambda vm: vm.highly_available and not vm.preferred_owners,
    Topic.UNSHARED_DISKS: lambda vm: vm.highly_available and vm.has_pass_through_disk,
}
DERIVED_TOPICS = frozenset((Topic.VM_MEMORY, *FAULT_TOPICS, *SITE_TOPICS, Topic.NUMA, Topic.POOL))
"""The topics that can have gaps beside the recorded ones."""
_FAULTS_OF_SINGLE_VMS = (Topic.VM_FAULT, Topic.UNSHARED_DISKS, Topic.MISSING_PARENTS, Topic.UNMATCHED_TPMS)
_FREE_MEMORY_TOPICS = (Topic.NODE, Topic.NODE_MEMORY, Topic.VMS, Topic.VM_STATES, Topic.VM_MEMORY)
_WHOLE_KIND_PHRASES = {
    GapScope.NODES: " of the nodes",
    GapScope.VMS: " of the VMs",
    GapScope.VOLUMES: " of the volumes",
}
_REMEDIES = {
    Topic.UNSHARED_DISKS: "Add the disk to the cluster and to the VM's role, or copy it to a virtual hard disk.",
    Topic.MISSING_PARENTS: "Follow Health's advice on the disk file, and read the {cluster} again.",
    Topic.UNMATCHED_TPMS: "Import the certificates with their keys on every node before the VM restarts.",
    Topic.TABLE_QUESTION: "Correct the VMs if the guess is wrong, and then confirm the table in Health.",
    Topic.LIVE_MIGRATION: "Turn on live migration in the node's Hyper-V settings, and read the {cluster} again.",
    Topic.NODE_FAULT: "Fix the fault, and read the {cluster} again.",
    Topic.VM_FAULT: "Follow the advice in Health.",
    Topic.WITNESS_FAULT: "Move the witness to a server outside the cluster.",
    Topic.STORAGE_SITES: "Enter its site in its settings, or say there that it's mirrored.",
    Topic.WITNESS_SITE: "Enter it under Configure Cluster Quorum Settings. It can be a site without nodes.",
    Topic.PARTITION: "Repair the network, and read the {cluster} again.",
    Topic.OTHER: "Read the {cluster} again.",
    Topic.NUMA: "Allow NUMA spanning there and read the {cluster} again, or make the VM smaller.",
    Topic.SETUP: "Validate the real cluster, or import its inventory.",
    Topic.POOL: "Read the {cluster} again with the current collector, once its pool is healthy.",
}


# Which gaps are open
def open_gaps(cluster: Cluster) -> tuple[FactGap, ...]:
    """Return the facts that aren't known, without those that have been entered in the lab since the import."""
    return _still_open(cluster, _all_gaps(cluster))


def open_gaps_on(cluster: Cluster, topics: Collection[Topic]) -> tuple[FactGap, ...]:
    """Return the `open_gaps` on some topics, without going through the nodes and VMs of the others."""
    return _still_open(cluster, (gap for gap in _all_gaps(cluster) if gap.topic in topics))


def questions_of(gap: FactGap) -> tuple[Question, ...]:
    """Return the questions that a gap leaves open."""
    if gap.finding_kind in CHECK_OF_KIND:
        return CHECK_OF_KIND[gap.finding_kind].changes
    return QUESTIONS[gap.topic]


def questions_asked(cluster: Cluster) -> tuple[Question, ...]:
    """Return the questions that are asked of a cluster, or of a standalone host."""
    return QUESTIONS_OF_HOST if cluster.is_standalone else QUESTIONS_OF_CLUSTER


def questions_needing(cluster: Cluster, topic: Topic) -> tuple[Question, ...]:
    """Return the questions in `questions_asked` that depend on a kind of fact."""
    if not cluster.is_standalone:
        return QUESTIONS[topic]
    questions = []
    if topic in DECIDE_STARTS:
        questions.append(Question.START)
    if Question.SPACE in QUESTIONS[topic] or topic is Topic.NODE_DRIVES:
        questions.append(Question.SPACE)
    return tuple(questions)


def doubts(cluster: Cluster, *questions: Question) -> tuple[FactGap, ...]:
    """Return the open gaps that could change the answer to one of these questions."""
    gaps_asked_for = (gap for gap in _all_gaps(cluster) if gap.cause is not GapCause.NOT_ASKED)
    gaps = _still_open(cluster, (gap for gap in gaps_asked_for if _leaves_open(cluster, gap, questions)))
    return tuple(gap for gap in gaps if not is_of_absent_nodes(cluster, gap))


def _leaves_open(cluster: Cluster, gap: FactGap, questions: Collection[Question]) -> bool:
    left_open = questions_of(gap)
    if cluster.is_standalone:
        # A rule that it shares with clusters, such as the rating of a node, must keep its doubts.
        left_open += questions_needing(cluster, gap.topic)
    return any(question in questions for question in left_open)


def doubts_on_moving(cluster: Cluster, vms: Collection[VmId]) -> tuple[FactGap, ...]:
    """Return the doubts on a drain of only these VMs. The faults of other VMs don't concern it."""
    gaps = []
    for gap in doubts(cluster, Question.DRAIN):
        # A VM anywhere loses its files if the drain moves the share that has them.
        if gap.topic not in _FAULTS_OF_SINGLE_VMS or not gap.vms or gap.finding_kind == SHARE_INSIDE:
            gaps.append(gap)
        elif moving := tuple(vm for vm in gap.vms if vm in vms):
            gaps.append(replace(gap, vms=moving))
    return tuple(gaps)


def is_of_absent_nodes(cluster: Cluster, gap: FactGap) -> bool:
    """Return whether a gap only concerns nodes that are down and empty. It counts again when one of them starts."""
    if not gap.nodes or gap.vms or Question.QUORUM in QUESTIONS[gap.topic]:
        return False
    return all(cluster.nodes[node].state is NodeState.DOWN and not cluster.vms_on(node) for node in gap.nodes)


def doubt_on_free_memory(cluster: Cluster, node: NodeId) -> FactGap | None:
    """Return a gap that leaves open how much memory a node has free: of the node itself, or of VMs on it."""
    noted = _noted_gaps(cluster)
    topics: tuple[Topic, ...] = _FREE_MEMORY_TOPICS
    if cluster.profile.is_desktop:
        # No formula says what the other programs of a desktop use.
        topics += (Topic.HOST_RESERVE,)
    for gap in (*cluster.gaps.gaps, *noted):
        if gap.topic not in topics or gap.cause in (GapCause.NOT_ASKED, GapCause.UNANSWERED):
            continue
        if TOPICS[gap.topic].about is GapScope.NODES:
            if node not in gap.nodes:
                continue
            part = replace(gap, nodes=(node,))
        else:
            on_node = (cluster.vms[vm] for vm in sorted(_vms_of(cluster, gap).intersection(cluster.vms_on(node))))
            vms = tuple(vm.id for vm in on_node if vm.assigned_bytes or gap.topic is Topic.VM_STATES)
            if not vms:
                continue
            part = replace(gap, nodes=(), vms=vms)
        if gap in noted:
            return part
        if still_open := open_part(cluster, part):
            return still_open
    return None


def _vms_of(cluster: Cluster, gap: FactGap) -> frozenset[VmId]:
    """Return the VMs of a gap as a set, which is kept because a drain asks about every node."""
    vms: frozenset[VmId]
    key = (_vms_of, gap.topic, gap.cause)
    known, vms = cluster.remembered.get(key, (None, frozenset()))
    if known is not gap:
        vms = frozenset(gap.vms)
        cluster.remembered[key] = (gap, vms)
    return vms


def open_faults(cluster: Cluster) -> tuple[ReportedFault, ...]:
    """Return the bad states that were read but aren't simulated, without those of VMs that are gone."""
    recorded = (fault for fault in cluster.gaps.faults if fault.vm is None or fault.vm in cluster.vms)
    return tuple(with_present_drives(cluster, recorded))


def mark_entered(cluster: Cluster, topic: Topic, subject: int | None = None) -> None:
    """Close the gap on a topic, or only for one node or VM. The value that was entered may be the assumed one."""
    recorded = cluster.gaps
    remaining = []
    for gap in recorded.gaps:
        if gap.topic is not topic or (subject is not None and subject not in (*gap.nodes, *gap.vms)):
            remaining.append(gap)
        elif subject is not None and len(gap.nodes) + len(gap.vms) > 1:
            nodes = tuple(node for node in gap.nodes if node != subject)
            remaining.append(replace(gap, nodes=nodes, vms=tuple(vm for vm in gap.vms if vm != subject)))
    if tuple(remaining) != recorded.gaps:
        cluster.put(replace(recorded, gaps=tuple(remaining), is_recorded=True))


# Collecting gaps, and leaving out what has been entered since
def _all_gaps(cluster: Cluster) -> Iterator[FactGap]:
    yield from cluster.gaps.gaps
    yield from _noted_gaps(cluster)
    yield from _fault_gaps(cluster)
    yield from site_gaps(cluster)
    for topic in (Topic.WITNESS_FAULT, Topic.NUMA, Topic.POOL):
        yield from derived_gaps(cluster, topic)


def derived_gaps(cluster: Cluster, topic: Topic) -> Iterator[FactGap]:
    """Yield the gaps on one of `DERIVED_TOPICS` that follow from the cluster as it is now."""
    if topic is Topic.WITNESS_FAULT:
        if is_witness_on_any_node(cluster):
            yield FactGap(Topic.WITNESS_FAULT, GapCause.MISSING)
    elif topic in SITE_TOPICS:
        yield from (gap for gap in site_gaps(cluster) if gap.topic is topic)
    elif topic is Topic.NUMA:
        if numa := numa_gap(cluster):
            yield numa
    elif topic is Topic.POOL:
        recorded = cluster.gaps
        is_doubted = cluster.pool_doubt or any(fault.kind.is_of_pool for fault in recorded.faults)
        if is_doubted and not any(gap.topic is Topic.POOL for gap in recorded.gaps):
            yield FactGap(Topic.POOL, GapCause.MISSING)
    elif topic is Topic.VM_MEMORY:
        yield from _noted_gaps(cluster)
    else:
        yield from (gap for gap in _fault_gaps(cluster) if gap.topic is topic)


@remembered_until("doubt_changes")
def _fault_gaps(cluster: Cluster) -> tuple[FactGap, ...]:
    """Return the gaps that known faults cause. They are cached until a change may affect them."""
    return (*node_fault_doubts(cluster), *vm_fault_doubts(cluster))


@remembered_until("doubt_changes")
def _noted_gaps(cluster: Cluster) -> tuple[FactGap, ...]:
    """Return the gaps that VMs carry themselves, so that their clones have them too."""
    noted = [vm for vm in cluster.vms.values() if vm.unread_memory]
    gaps = []
    for source in UnreadMemory:
        vms = tuple(vm.id for vm in noted if vm.unread_memory is source)
        if vms:
            gaps.append(FactGap(Topic.VM_MEMORY, GapCause.MISSING, vms=vms))
    return tuple(gaps)


def _still_open(cluster: Cluster, gaps: Iterable[FactGap]) -> tuple[FactGap, ...]:
    noted = _noted_gaps(cluster)
    parts = []
    for gap in gaps:
        # Noted gaps are derived from the VMs as they are now, so nothing has to be taken out.
        if any(gap is other for other in noted):
            parts.append(gap)
        elif (part := open_part(cluster, gap)) is not None:
            parts.append(part)
    return tuple(parts)


def open_part(cluster: Cluster, gap: FactGap) -> FactGap | None:
    """Return a gap without the objects that are gone or whose fact was entered. None: nothing is left of it."""
    if gap.topic is Topic.QUORUM:
        return gap if cluster.quorum.model is None else None
    if gap.topic is Topic.VOTING_NODE:
        return gap if is_pair_without_witness(cluster) else None
    if not (gap.nodes or gap.vms or gap.volumes):
        return gap
    entered_input = TOPICS[gap.topic].entered_as
    is_open_for = _IS_OPEN_FOR_VM.get(gap.topic)
    if cluster.is_standalone and gap.topic is Topic.VM_FAULT:
        is_open_for = None  # A host is asked about the start of every VM.
    members = (cluster.nodes[node] for node in gap.nodes if node in cluster.nodes and cluster.nodes[node].is_member)
    nodes = tuple(node.id for node in members if not _is_entered_for(cluster, gap.topic, node))
    vms = tuple(filter(cluster.vms.__contains__, gap.vms))
    if is_open_for is not None:
        vms = tuple(vm for vm in vms if is_open_for(cluster.vms[vm]))
    if entered_input is not None:
        vms = tuple(vm for vm in vms if not _is_entered(cluster, entered_input, cluster.vms[vm]))
    present = (cluster.volumes[volume] for volume in gap.volumes if volume in cluster.volumes)
    volumes = tuple(volume.id for volume in present if not _is_entered(cluster, entered_input, volume))
    is_left = bool(nodes) if gap.nodes else bool(vms or volumes)
    if is_left:
        return replace(gap, nodes=nodes, vms=vms, volumes=volumes)
    return None


def _is_entered_for(cluster: Cluster, topic: Topic, node: Node) -> bool:
    if topic is Topic.LINK_SPEEDS:
        links = (link for link in cluster.links.values() if link.node == node.id)
        return all(_is_entered(cluster, Input.LINK_SPEED, link) for link in links)
    if topic is Topic.HOST_RESERVE and cluster.profile.is_desktop:
        # A poll of a followed desktop measures it too.
        origin = origin_of(cluster, Input.HOST_RESERVE, node)
        return origin is not None and not origin.source.is_guess
    return _is_entered(cluster, TOPICS[topic].entered_as, node)


def _is_entered(cluster: Cluster, entered_input: Input | None, subject: Subject) -> bool:
    """Return whether the user has entered a real value. A size that was only tried, like added memory, isn't one."""
    # The gap of a whole node also names its VMs, which have other inputs.
    if entered_input is None or not has_input(subject, entered_input):
        return False
    if origin_of(cluster, entered_input, subject) != ENTERED:
        return False
    return entered_input not in SIZES or not is_tried(cluster, entered_input, subject)


# Wording
def gap_clause(cluster: Cluster, gap: FactGap) -> str:
    """Return a clause that names the fact, such as `the quorum settings couldn't be read`."""
    names = _names(cluster, gap)
    if gap.cause in (GapCause.UNANSWERED, GapCause.PENDING):
        return _unanswered_clause(cluster, gap, names)
    if gap.finding_kind in CHECK_OF_KIND:
        return CHECK_OF_KIND[gap.finding_kind].doubt.format(names=names)
    clauses = {
        Topic.NODE: f"{names or 'a node'} couldn't be read",
        Topic.TABLE_QUESTION: "a question about the imported table is open",
        Topic.WITNESS_FAULT: "the cluster serves its own witness share",
        Topic.OTHER: "an earlier version of hvgui had to assume some values",
        Topic.SETUP: "the imported table doesn't say how the cluster is set up",
        Topic.UNSHARED_DISKS: f"other nodes may not have the pass-through disk of {names or 'a VM'}",
        Topic.MISSING_PARENTS: f"a disk file of {names or 'a VM'} can't be opened",
        Topic.UNMATCHED_TPMS: f"the virtual TPM of {names or 'a VM'} has no certificates on its own node",
        Topic.LIVE_MIGRATION: f"live migration is turned off on {names or 'a node'}",
    }
    if gap.topic is Topic.PROCESSOR_MODELS and gap.cause is GapCause.UNCLEAR:
        clauses[gap.topic] = f"the processor model of {names or 'a node'} isn't one that hvgui knows"
    if gap.topic is Topic.NUMA:
        large = _names(cluster, replace(gap, nodes=())) or "a VM"
        clauses[Topic.NUMA] = f"NUMA spanning is off on {names or 'a node'}, where {large} may not fit a NUMA node"
    if gap.topic in clauses:
        return clauses[gap.topic]
    if gap.topic is Topic.POOL and cluster.pool_doubt:
        state = "is assumed" if cluster.pool.exists else "isn't simulated"
        return f"the storage pool {state}"
    if gap.topic is Topic.POOL and any(fault.kind.is_of_pool for fault in cluster.gaps.faults):
        return "the storage pool's drives don't explain its state"
    return _clause_of_cause(cluster, gap)


def _clause_of_cause(cluster: Cluster, gap: FactGap) -> str:
    if gap.cause is GapCause.UNCLEAR:
        return f"the inventory is unclear about {gap_phrase(cluster, gap)}"
    if gap.cause is GapCause.FAILED:
        return f"{gap_phrase(cluster, gap)} couldn't be read"
    source = "imported table" if _is_of_table(cluster, gap) else "inventory"
    return f"the {source} doesn't specify {gap_phrase(cluster, gap)}"


def _unanswered_clause(cluster: Cluster, gap: FactGap, names: str) -> str:
    if gap.cause is GapCause.PENDING:
        return "the settings haven't all been read yet"
    if gap.topic is Topic.NODE:
        if len(gap.nodes) == 1:
            return f"{names} doesn't answer"
        return f"{names} don't answer"
    if gap.topic is Topic.NODE_STATES:
        return f"the {cluster.noun} doesn't answer"
    return f"hvgui hasn't read {gap_phrase(cluster, gap)} yet"


def gap_subject(cluster: Cluster, gap: FactGap) -> str:
    """Return the names of the objects that lack the fact, or else that of the cluster."""
    return _names(cluster, gap) or cluster.name


def gap_phrase(cluster: Cluster, gap: FactGap) -> str:
    """Return the fact as a phrase that follows `Not checked:`."""
    rules = TOPICS[gap.topic]
    quorum = cluster.quorum
    names = _names(cluster, gap)
    if gap.topic is Topic.WITNESS_STATE and quorum.model is QuorumModel.NODE_AND_SHARE and not quorum.witness_share:
        return "the path of the witness share"
    volumes = (cluster.volumes[volume] for volume in gap.volumes if volume in cluster.volumes)
    if gap.topic is Topic.VOLUME_ACCESS and gap.nodes:
        return f"the access of {names} to {list_names([volume.name for volume in volumes]) or 'volumes'}"
    is_of_space = gap.topic is Topic.VOLUME_SPACE and gap.cause is GapCause.MISSING
    if is_of_space and names and not any(_has_guessed_size(cluster, volume) for volume in volumes):
        return f"the used space of {names}"
    fact = rules.fact
    if gap.topic is Topic.STORAGE_SITES and (sans := sans_without_site(cluster)):
        fact = f"the site of {list_names([san.name for san in sans])}"
    if gap.topic is Topic.UNKNOWN_QUERY:
        fact = cluster.wording(fact, on_host="a part of the host")
    if names:
        return f"{fact} of {names}"
    if rules.about is GapScope.NODES and cluster.is_standalone:
        return f"{fact} of the host"
    return fact + _WHOLE_KIND_PHRASES.get(rules.about, "")


def _has_guessed_size(cluster: Cluster, volume: Volume) -> bool:
    origin = origin_of(cluster, Input.VOLUME_SIZE, volume)
    return volume.is_size_assumed or (origin is not None and origin.source.is_guess)


def _remedy_while_following(cluster: Cluster, gap: FactGap) -> str:
    is_silent = gap.cause is GapCause.UNANSWERED and gap.topic in (Topic.NODE, Topic.NODE_STATES)
    if not is_silent:
        return "Wait until hvgui reads the settings again."
    if cluster.is_standalone:
        return "Check that the host runs, and your rights there."
    is_any_up = any(node.is_up for node in cluster.nodes.values() if node.id in gap.nodes)
    if gap.topic is Topic.NODE and not is_any_up:
        return "The cluster has lost contact too. Check the power and the network there."
    return "Check the network, WinRM and your rights there."


def gap_remedy(cluster: Cluster, gap: FactGap) -> str:
    """Return a sentence on how to read or enter the fact."""
    if gap.cause in (GapCause.UNANSWERED, GapCause.PENDING):
        return _remedy_while_following(cluster, gap)
    if gap.topic is Topic.UNMATCHED_TPMS and cluster.is_standalone:
        return "Import the certificates with their keys before the VM restarts."
    topic = Topic.MISSING_PARENTS if is_of_unopened_files(cluster, gap) else gap.topic
    if topic in _REMEDIES:
        return _REMEDIES[topic].format(cluster=cluster.noun)
    if _is_of_table(cluster, gap):
        return "Enter the memory in the VM's settings."
    if _is_of_stopped_roles(cluster, gap):
        return "Hyper-V only lists a VM once its role has been started."
    return _remedy_by_reading(cluster, gap)


def _remedy_by_reading(cluster: Cluster, gap: FactGap) -> str:
    read = f"Read the {cluster.noun} again"
    if gap.topic is Topic.UNKNOWN_QUERY and gap.notes and gap.barrier is None:
        return f"{gap.notes[0].removesuffix('.')}. {read}."
    if gap.cause is GapCause.NOT_ASKED:
        read = f"Read the {cluster.noun} with the current collector"
    if gap.topic is Topic.HOST_RESERVE and gap.cause is GapCause.MISSING and cluster.is_standalone:
        read = "Read the host again, and let the collector measure its load"
    if gap.barrier is not None:
        cure = cure_of(gap.barrier, remote_target(is_standalone=cluster.is_standalone))
        read = f"{cure} Then read the {cluster.noun} again"
    if gap.cause is GapCause.UNCLEAR:
        read = f"Read the {cluster.noun} again"
    if gap.cause is GapCause.UNCLEAR and gap.topic is Topic.PROCESSOR_MODELS:
        read = "Try a migration with Compare-VM"
    entry = TOPICS[gap.topic].entry
    can_be_entered = bool(gap.nodes or gap.vms or gap.volumes) or TOPICS[gap.topic].about is GapScope.CLUSTER
    return f"{read}, or {entry}." if entry and can_be_entered else f"{read}."


def is_of_unopened_files(cluster: Cluster, gap: FactGap) -> bool:
    """Return whether a gap only lacks the sizes of VMs that have a finding on a file that Hyper-V couldn't open."""
    if gap.topic is not Topic.DISK_SIZES or gap.barrier is not None or not gap.vms:
        return False
    return all(vm is not None and vm.protection.unopened_files for vm in map(cluster.vms.get, gap.vms))


def _is_of_stopped_roles(cluster: Cluster, gap: FactGap) -> bool:
    """Return whether a gap is only about VMs that no node lists, so that another reading wouldn't close it."""
    vms = [cluster.vms.get(vm) for vm in gap.vms]
    return bool(vms) and not gap.nodes and all(vm is not None and vm.is_unlisted for vm in vms)


def _is_of_table(cluster: Cluster, gap: FactGap) -> bool:
    """Return whether the gap is the memory of VMs that were imported from a table, and not from an inventory."""
    first = cluster.vms.get(gap.vms[0]) if gap.topic is Topic.VM_MEMORY and gap.vms else None
    return first is not None and first.unread_memory is UnreadMemory.TABLE


def _names(cluster: Cluster, gap: FactGap) -> str:
    """Return the names of a gap's objects. The VMs beside a node are only those that it would have reported."""
    names = [cluster.nodes[node].name for node in gap.nodes if node in cluster.nodes]
    names = names or [vm.name for vm in map(cluster.vms.get, gap.vms) if vm is not None]
    return list_names(names or [cluster.volumes[volume].name for volume in gap.volumes if volume in cluster.volumes])
