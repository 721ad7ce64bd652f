"""Answers "what if these nodes fail?" with a verdict: yes, yes at a price, unknown or no. Begin with `FailureVerdicts`.

A "price" is a side effect of a failure after which all clustered VMs restart, such as an overloaded node. "Effort" is
the number of VMs that have to be placed one by one to get an answer.

A verdict puts together four things: whether the VMs restart (`SpareCapacity`, or a simulation of the failure), what
they want at their usual peak (`UsualPeak`), what else the failure costs, and which facts weren't read. Each answer
depends only on the cluster and the question, never on what was asked before.
"""

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from functools import cached_property
from itertools import combinations, islice

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import FactGap, Question, Topic
from hvgui.cluster.records.quorum import QuorumModel
from hvgui.cluster.records.vms import Priority, VirtualMachine
from hvgui.cluster.results.verdict import Failure, FailureVerdict, Reason, ReasonCode, VerdictValue
from hvgui.cluster.rules.effects import restarting_on
from hvgui.cluster.rules.fault_domains import FaultDomain, has_witness, nodes_in, places, sans_in
from hvgui.cluster.rules.knowledge.facts import gap_of
from hvgui.cluster.rules.knowledge.gaps import doubts
from hvgui.cluster.rules.knowledge.unmodeled_faults import SHARE_INSIDE, UNEXPLAINED_STATE
from hvgui.cluster.rules.knowledge.unread_sites import SITE_TOPICS
from hvgui.cluster.rules.quorum import quorum_status, quorum_status_among, tally_of
from hvgui.cluster.rules.storage.file_users import real_path
from hvgui.cluster.rules.storage.pool_health import survives_any_two
from hvgui.cluster.rules.storage.storage_access import may_lose_storage_with
from hvgui.cluster.rules.vms.partners import known_partners_on
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.requests.checks.migration.host_needs import binding_files
from hvgui.requests.failover_rules.n_minus_1 import MAX_PLACED, LossResult, SpareCapacity, offline_then
from hvgui.requests.failover_rules.usual_peak import UsualPeak, has_real_loads
from hvgui.requests.findings.request_warnings import endangering
from hvgui.requests.verdicts.down_vms import down_vm_reasons
from hvgui.requests.verdicts.vm_statements import broken_classes, rule_breakers

MAX_PLACED_FOR_PRICE = 2_000
"""Up to so many VMs in a cluster, each is placed to see which node it overloads or which rule it breaks. In a
larger cluster the load is estimated, unless the failure was followed VM by VM anyway."""
MAX_PAIRS = 150
"""Pairs of nodes that are judged one by one. If more are in doubt, two nodes aren't promised."""
_PLACED_FOR_PAIRS = 500

_WITNESS_TOPICS = (Topic.QUORUM, Topic.WITNESS_STATE, Topic.WITNESS_FAULT, Topic.WITNESS_SITE)
_PER_VM_TOPICS = (
    Topic.VM_DISKS,
    Topic.UNSHARED_DISKS,
    Topic.POSSIBLE_OWNERS,
    Topic.NUMA,
    Topic.VM_FAULT,
    Topic.MISSING_PARENTS,
)
"""Gaps on some VMs that only matter if their own node fails."""
OF_ROOM = (Topic.NODE, Topic.NODES, Topic.NODE_MEMORY, Topic.NODE_PROCESSORS)
"""Gaps that leave open how much the nodes have."""
_GAPS_THAT_VOID_REASON: dict[ReasonCode, tuple[Topic, ...]] = {
    ReasonCode.QUORUM_LOST: (Topic.NODES, Topic.QUORUM),
    ReasonCode.VOLUMES_OFFLINE: (Topic.NODES, Topic.QUORUM),
    ReasonCode.NO_OTHER_NODE: (Topic.NODES,),
    ReasonCode.NO_MEMORY: OF_ROOM,
    ReasonCode.NO_HOST: (*OF_ROOM, Topic.VOLUMES),
    ReasonCode.SAVED_FOR_GOOD: OF_ROOM,
    ReasonCode.PROCESSORS_SHORT: OF_ROOM,
    ReasonCode.MEMORY_SHORT: OF_ROOM,
}
"""With a gap on one of these topics, the reason may only come from an assumed value, so the verdict is unknown."""


def rests_on_guess(reason: Reason, gaps: Iterable[FactGap]) -> bool:
    """Return whether a reason may only come from a value that was assumed for one of these gaps."""
    return any(gap.topic in _GAPS_THAT_VOID_REASON.get(reason.code, ()) for gap in gaps)


class FailureVerdicts:
    """Judges failures for one state of a cluster. Migrations and restarts in progress count as complete."""

    def __init__(
        self,
        cluster: Cluster,
        time_ns: int | None = None,
        spare: SpareCapacity | None = None,
        *,
        with_prices: bool = True,
    ) -> None:
        """Prepare to judge a cluster.

        With `time_ns`, the VMs have their load of that hour instead of their usual peak. `spare` is the cluster's
        spare capacity, if the caller has it. Without `with_prices`, a yes comes without its price, which is quicker.
        """
        self.with_prices = with_prices
        self.spare = spare or SpareCapacity(cluster)
        self.cluster = self.spare.cluster
        self.up = tuple(node.id for node in self.cluster.up_nodes)
        self.peak = UsualPeak(self.cluster, time_ns)
        self.max_placed_for_price = MAX_PLACED_FOR_PRICE
        self._judged: dict[tuple[Failure, int], tuple[FailureVerdict, LossResult]] = {}

    def after_change(self, cluster: Cluster, nodes: Collection[NodeId]) -> FailureVerdicts:
        """Return the verdicts for a copy of `cluster` that only differs in the running VMs of these nodes."""
        changed = FailureVerdicts(cluster, spare=self.spare.after_moves(cluster, nodes))
        changed.peak = self.peak.after_change(cluster, nodes)
        changed.is_unsettled = self.is_unsettled
        return changed

    def has_judged(self, cluster: Cluster) -> bool:
        """Return whether these are the verdicts on that very cluster, and some have been worked out already."""
        return self.spare.before_tasks is cluster and bool(self._judged)

    @cached_property
    def is_unsettled(self) -> bool:
        """Return whether the cluster is still reacting to an earlier failure."""
        return self.spare.is_unsettled

    # Questions

    def of(self, failure: Failure, loss: LossResult | None = None) -> FailureVerdict:
        """Return the verdict on a failure. `loss`: what becomes of the VMs, if the caller has simulated that."""
        if loss is None:
            loss = self.loss_of(failure)
        reasons = [loss.reason] if loss.reason else []
        # Adding up the loads takes long, so it's left out where they can be neither a reason nor a price.
        shortage = None
        if loss.answer != "no" and (self.with_prices or has_real_loads(self.cluster)):
            shortage = self.peak.shortage(failure.nodes)
        # Loads that are made up can warn, but they can't be the reason for a no.
        if shortage is not None and has_real_loads(self.cluster):
            reasons.append(shortage)
        elif loss.answer == "yes" and self.with_prices:
            reasons += self._prices(failure, loss)
            reasons += self._find_known_faults(failure, loss)
            if shortage is not None and shortage.code is ReasonCode.MEMORY_SHORT:
                reasons.append(replace(shortage, code=ReasonCode.LOW_ON_MEMORY))
        gaps = self.doubts_on(failure)
        topics = {gap.topic for gap in gaps}
        reasons = [reason for reason in reasons if not rests_on_guess(reason, gaps)]
        offline = tuple(loss.offline)
        is_voided = loss.answer == "no" and loss.reason not in reasons
        if is_voided and (bound := self._bound_vms(failure, topics)):
            reasons.append(Reason(ReasonCode.NO_HOST, bound))
            offline = bound
        for down in down_vm_reasons(self.cluster, failure.nodes):
            is_only_no = all(reason.code.verdict is not VerdictValue.NO for reason in reasons)
            if down.code is ReasonCode.STAYS_DOWN and is_only_no:
                offline = down.vms
            elif offline:  # A no from totals names no VMs, and these alone would look like all.
                offline = tuple(dict.fromkeys((*offline, *down.vms)))
            reasons.append(down)
        reasons += (Reason(ReasonCode.NOT_READ, gap=gap) for gap in gaps)
        if failure.nodes and loss.answer != "no" and (gap := gap_of(self.cluster, Topic.VOTING_NODE)):
            reasons.append(Reason(ReasonCode.NOT_READ, gap=gap))
        verdict = FailureVerdict(failure, tuple(sorted(reasons, key=lambda reason: reason.code.order)))
        if verdict.value is VerdictValue.NO:
            return replace(verdict, offline=offline)
        return verdict

    def of_each(self, failures: Iterable[Failure], max_effort: int = MAX_PLACED) -> Iterator[FailureVerdict]:
        """Return the verdict on each failure. Together they place no more than `max_effort` VMs."""
        return (verdict for verdict, _ in self.of_each_with_loss(failures, max_effort))

    def of_each_with_loss(
        self, failures: Iterable[Failure], max_effort: int = MAX_PLACED
    ) -> Iterator[tuple[FailureVerdict, LossResult]]:
        """Yield the verdicts of `of_each`, each with what becomes of the VMs."""
        for failure in failures:
            # A job's assessment and its margins ask the same.
            if (failure, max_effort) not in self._judged:
                loss = self.loss_of(failure, max_effort)
                self._judged[failure, max_effort] = (self.of(failure, loss), loss)
            verdict, loss = self._judged[failure, max_effort]
            max_effort -= loss.effort
            yield verdict, loss

    @cached_property
    def of_each_node(self) -> tuple[FailureVerdict, ...]:
        """Return the verdict on each node that is up. The worst of them says whether any one node can fail."""
        if not self.up:
            return (FailureVerdict(Failure(), (Reason(ReasonCode.NO_NODE_UP),)),)
        return tuple(self.of_each(Failure((node,)) for node in self.up))

    def of_each_place(self) -> dict[str, list[FailureVerdict]]:
        """Return the verdicts on the sites, on the racks and on the chassis, by their kind."""
        by_kind: dict[str, list[FailureVerdict]] = {}
        for verdict in self.of_each(place_failures(self.cluster)):
            by_kind.setdefault(verdict.failure.place_kind, []).append(verdict)
        return by_kind

    def of_harmful_pair(self) -> FailureVerdict | None:
        """Return the verdict on two nodes whose failure stops VMs or needs more than the others have, or may.

        None: any two can fail. Unlike for one node, this doesn't look for single overloaded nodes and broken rules.
        """
        pairs = self._doubtful_pairs()
        max_effort = _PLACED_FOR_PAIRS
        unknown = None
        for failure in map(Failure, islice(pairs, MAX_PAIRS)):
            if failure.nodes in self._pairs_with_room:
                loss = self.spare.without_quorum_or_storage(failure.nodes) or LossResult("yes")
            else:
                loss = self.loss_of(failure, max_effort)
            max_effort -= loss.effort
            if loss.answer == "no" or loss.stopped:
                return self.of(failure, loss)
            if unknown is None and (loss.answer == "unknown" or self.doubts_on(failure)):
                unknown = self.of(failure, loss)
        if shortage := self.peak.shortage_of_any(2):
            nodes, _ = shortage
            verdict = self.of(Failure(nodes), LossResult("yes"))
            if verdict.reasons:
                return verdict
        if unknown is None and (untried := next(pairs, None)):
            return FailureVerdict(Failure(untried), (Reason(ReasonCode.TOO_MANY_VMS),))
        return unknown

    @cached_property
    def _pairs_with_room(self) -> set[tuple[NodeId, NodeId]]:
        """Return pairs of nodes whose VMs surely restart unless quorum or storage is lost. All are found at once."""
        stays_off = any(vm.priority is Priority.NO_AUTO_START for vm in self.cluster.vms.values())
        if self.is_unsettled or stays_off:
            return set()
        return set(combinations(self.up, 2)).difference(self._pairs_short_of_room)

    @cached_property
    def _pairs_short_of_room(self) -> list[tuple[NodeId, NodeId]]:
        return self.spare.pairs_in_doubt(self.up)

    def _doubtful_pairs(self) -> Iterator[tuple[NodeId, NodeId]]:
        """Return the pairs whose failure isn't certain to be sustained, those with the most memory in use first."""
        cluster = self.cluster
        quorum = quorum_status(self.cluster)
        # The witness may be lost together with two nodes.
        has_votes = len(quorum.active) == len(self.up) and quorum.tally.spare >= 2 + quorum.has_witness
        is_safe = has_votes and not self._gaps and (not cluster.pool.exists or survives_any_two(cluster))
        is_safe = is_safe and not may_lose_storage_with(cluster, 2)
        pairs = self._pairs_short_of_room if is_safe else combinations(self.up, 2)
        return iter(sorted(pairs, key=lambda pair: -sum(map(cluster.assigned_bytes_on, pair))))

    def loss_of(self, failure: Failure, max_effort: int = MAX_PLACED) -> LossResult:
        """Return whether the VMs restart after a failure, if that takes placing no more than `max_effort` of them."""
        if not self.is_unsettled:
            return self.spare.without(failure.nodes, failure.sans, witness=failure.witness, max_effort=max_effort)
        # Where the VMs end up doesn't matter to quorum and storage.
        lost = self.spare.without_quorum_or_storage(failure.nodes, failure.sans, witness=failure.witness)
        return lost or self.spare.result_for(Reason(ReasonCode.UNSETTLED))

    # Prices

    def _prices(self, failure: Failure, loss: LossResult) -> Iterator[Reason]:
        """Yield the side effects of a failure after which all clustered VMs run again."""
        if loss.stopped:
            yield Reason(ReasonCode.VMS_STOPPED, tuple(loss.stopped), tuple(dict.fromkeys(loss.stopped.values())))
        failed_vms = [vm for vm in self._vms_on(failure.nodes) if vm.assigned_bytes]
        if unclustered := tuple(vm.id for vm in failed_vms if not vm.highly_available):
            yield Reason(ReasonCode.NOT_CLUSTERED, unclustered)
        for node in failure.nodes:
            yield from (Reason(ReasonCode.PARTNERS_DOWN, vms) for vms in known_partners_on(self.cluster, node))
        if overload := self.overloaded_node(failure, loss):
            yield overload
        if any(map(self._has_rules, failed_vms)) and (placed := self.placement(failure, loss)) is not None:
            yield from self._broken_rules(failure, placed)

    def _find_known_faults(self, failure: Failure, loss: LossResult) -> Iterator[Reason]:
        """Yield the worst finding that can prevent a restart, although the lab doesn't simulate its cause."""
        vms = [vm for node in failure.nodes for vm in self.spare.failing_over_from(node)]
        if not vms:
            return
        targets = {node for node in self.up if node not in failure.nodes}
        findings = endangering(self.cluster, restarting_on(vms, targets))
        # Placing the VMs takes long, so it's only done to see whether they avoid a node with a fault.
        is_of_node = any(thing.kind == "node" for finding in findings for thing in finding.objects)
        if is_of_node and (placed := self.placement(failure, loss)):
            findings = endangering(self.cluster, restarting_on(vms, set(placed.values())))
        if findings:
            named = findings[0].vms.intersection(vm.id for vm in vms)
            yield Reason(ReasonCode.KNOWN_FAULT, tuple(sorted(named)), name=findings[0].title)

    def placement(self, failure: Failure, loss: LossResult) -> Mapping[VmId, NodeId] | None:
        """Return where the VMs restart. None: there are too many to work that out only for the price."""
        if loss.restarts:
            return loss.restarts
        if len(self.cluster.vms) <= self.max_placed_for_price:
            return self.spare.placement(*failure.nodes)
        return None

    def overloaded_node(self, failure: Failure, loss: LossResult) -> Reason | None:
        """Return the busiest of the nodes that take over, if it's above the limit."""
        limit = self.cluster.load_watch.processors_limit
        if self.peak.overload_at_most(failure.nodes) <= limit:
            return None
        placed = loss.restarts if loss.offline else self.placement(failure, loss)
        busiest = self.peak.busiest(failure.nodes, placed)
        if busiest and busiest.share > limit:
            return busiest
        return None

    def _broken_rules(self, failure: Failure, placed: Mapping[VmId, NodeId]) -> Iterator[Reason]:
        """Yield the classes and rules that the restarts break, unless too few nodes are left to keep them."""
        after = self.cluster.fork()
        for vm in self._vms_on(failure.nodes):
            if vm.id in placed and self._has_rules(vm):
                after.put(replace(vm, owner=placed[vm.id]))
        hosts_left = len(set(self.spare.hosts).difference(failure.nodes))
        for name, by_node in broken_classes(after).items():
            if sum(map(len, by_node.values())) > hosts_left:
                continue
            for node, vms in by_node.items():
                if len({self.cluster.vms[vm].owner for vm in vms}) > 1:
                    yield Reason(ReasonCode.RULE_BROKEN, tuple(vms), nodes=(node,), name=name)
        for rule in after.affinity.in_force:
            is_avoidable = not rule.kind.keeps_apart or len(rule.vms) <= hosts_left
            vms = [vm.id for vm in rule_breakers(after, rule)[0]]
            if is_avoidable and vms and not rule_breakers(self.cluster, rule)[0]:
                yield Reason(ReasonCode.RULE_BROKEN, tuple(vms), name=rule.name)

    def _has_rules(self, vm: VirtualMachine) -> bool:
        """Return whether a class or a rule of any kind says where a VM belongs."""
        if vm.anti_affinity:
            return True
        affinity = self.cluster.affinity
        return bool(affinity.rules and (affinity.naming(vm.id) or affinity.soft_rules_of(vm.id)))

    def _vms_on(self, nodes: Sequence[NodeId]) -> list[VirtualMachine]:
        return [self.cluster.vms[vm] for node in nodes for vm in sorted(self.cluster.vms_on(node))]

    # Doubt

    @cached_property
    def _gaps(self) -> tuple[FactGap, ...]:
        return doubts(self.cluster, Question.FAILOVER, Question.QUORUM, Question.STORAGE)

    def doubts_on(self, failure: Failure) -> tuple[FactGap, ...]:
        """Return the facts that weren't read, and whose worst value could change the verdict on a failure."""
        site_gaps = doubts(self.cluster, Question.SITE) if failure.place else ()
        return tuple(gap for gap in dict.fromkeys((*self._gaps, *site_gaps)) if self._matters(gap, failure))

    def doubts_on_nodes(self) -> tuple[FactGap, ...]:
        """Return `doubts_on` for the failure of any one node."""
        return tuple(dict.fromkeys(gap for node in self.up for gap in self.doubts_on(Failure((node,)))))

    def doubts_on_drains(self) -> tuple[FactGap, ...]:
        """Return the unread facts that matter to draining and restarting the nodes one after the other."""
        return tuple(dict.fromkeys((*doubts(self.cluster, Question.DRAIN), *self.doubts_on_nodes())))

    def _bound_vms(self, failure: Failure, unread: Collection[Topic]) -> tuple[VmId, ...]:
        """Return the clustered VMs whose files are known to fail with their node, whatever room the others have."""
        if Topic.VOLUMES in unread or Topic.CLUSTER_DISKS in unread:
            return ()  # What looks like a local path may be on storage that wasn't listed.
        bound = []
        for vm in (vm for node in failure.nodes for vm in self.spare.failing_over_from(node)):
            homes = [disk.local_node for disk in vm.disks if real_path(vm, disk)]
            homes += [file.node for file in binding_files(vm)]
            if any(home in failure.nodes for home in homes):
                bound.append(vm.id)
        return tuple(sorted(bound))

    def _matters(self, gap: FactGap, failure: Failure) -> bool:
        if gap.topic in SITE_TOPICS and failure.place_kind != "site":
            return False
        if gap.topic in _WITNESS_TOPICS:
            return not self._holds_without_witness(failure)
        if gap.finding_kind == SHARE_INSIDE:
            return True  # The server can be on any node by then.
        if gap.finding_kind == UNEXPLAINED_STATE:
            return True  # Its cause may stop other VMs from starting too.
        if gap.topic in _PER_VM_TOPICS and gap.vms:
            return any(vm.id in gap.vms and vm.assigned_bytes for vm in self._vms_on(failure.nodes))
        return True

    def _holds_without_witness(self, failure: Failure) -> bool:
        """Return whether the cluster and its pool keep quorum even if the witness doesn't exist, or has failed."""
        cluster = self.cluster
        remaining = [node for node in self.up if node not in failure.nodes]
        # Before dynamic witness, one that has failed keeps its vote, which is worse than having none.
        if not (
            cluster.profile.failures.dynamic_witness or tally_of(cluster, remaining, with_witness=False).has_quorum
        ):
            return False
        bare = self._without_witness
        return bool(quorum_status_among(bare, remaining).active) and not offline_then(bare, failure.nodes)

    @cached_property
    def _without_witness(self) -> Cluster:
        bare = self.cluster.fork()
        bare.put(replace(bare.quorum, model=QuorumModel.NODE_MAJORITY))
        return bare


def worst_of(verdicts: Iterable[FailureVerdict]) -> FailureVerdict:
    """Return the worst of one or more verdicts."""
    return max(verdicts, key=lambda verdict: verdict.badness)


def place_failure(cluster: Cluster, place: FaultDomain) -> Failure:
    """Return what fails with a site, a rack or a chassis."""
    return Failure(
        tuple(node for node in nodes_in(cluster, place) if cluster.nodes[node].is_up),
        tuple(san for san in sans_in(cluster, place) if cluster.sans[san].up),
        has_witness(cluster, place) and cluster.quorum.share_up,
        place.name,
        place.kind,
    )


def place_failures(cluster: Cluster) -> list[Failure]:
    """Return the failure of each site, rack and chassis in which a node, a SAN or the witness is up."""
    failures = (place_failure(cluster, place) for place in places(cluster))
    return [failure for failure in failures if failure.nodes or failure.sans or failure.witness]
