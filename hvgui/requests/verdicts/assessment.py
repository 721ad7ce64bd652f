"""Assesses the state of a cluster: overload, broken rules, N-1 capacity, quorum, storage and lost clients.

Every verdict of hvgui comes from here. `assess` judges a state, and `worsened` says what a change makes worse.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from math import inf

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.labels import label
from hvgui.cluster.records.failover import AffinityRule
from hvgui.cluster.records.nodes import DrainState, Node, NodeState, ServiceState
from hvgui.cluster.records.storage import Volume, VolumeState
from hvgui.cluster.records.storage_pool import DriveState, Health
from hvgui.cluster.records.tasks import Task, TaskKind
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.releases.profiles import DrainedDrives
from hvgui.cluster.results.assessment import (
    Answer,
    Aspect,
    Assessment,
    Rating,
    Statement,
    most_serious_first,
)
from hvgui.cluster.results.metrics import MetricsSample
from hvgui.cluster.rules.pool_capacity import has_room_for_repair, unallocated_bytes
from hvgui.cluster.rules.pool_health import (
    Loss,
    PoolOutage,
    drive_name,
    drive_warning,
    health,
    outlook,
    repair_progress,
    why_offline,
    why_unhealthy,
)
from hvgui.cluster.rules.quorum import (
    fault_domains,
    has_witness,
    has_witness_without_site,
    nodes_in,
    places,
    sans_in,
    shown_quorum_status,
)
from hvgui.cluster.rules.storage_access import volume_state
from hvgui.cluster.rules.switches import NetworkOutages
from hvgui.cluster.rules.thin_volumes import allocated_share, is_above_alert, is_full
from hvgui.cluster.values.ids import LunId, NodeId, VmId
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.units import format_bytes, format_seconds
from hvgui.requests.checks.pool_checks import offline_cause, rounded, volume_names
from hvgui.requests.core.problems import capitalized, member_names, vm_names
from hvgui.requests.core.request import node_name
from hvgui.requests.failover_rules.n_minus_1 import LossResult, SpareCapacity, memory_doubt, under_load
from hvgui.requests.failover_rules.usual_peak import Overload, UsualPeak, has_real_loads, without_week

CpuShares = Mapping[NodeId, float]
"""How busy the processors of each node are, 0 to 1."""

NEARLY_FULL, FULL = 0.85, 0.97
"""Shares of a volume that are in use."""
FURTHER_OVERLOAD = "overload after a further failure"
FURTHER_LOW_MEMORY = "nodes that are low on memory after a further failure"
"""Only What if checks these."""
_PLACED_FOR_OVERLOAD = 300
"""VMs that are placed one by one to see which node they overload. The others count as spread evenly."""
_LACKING = {"processors": "too few processors", "memory": "too little memory"}
_NOTICEABLE = 0.01
"""An amount has to grow by this much to be worse."""
_TENSES = re.compile(r"\[([^|\]]*)\|([^\]]*)\]")
_TO_END_DOUBT = "Enter the memory in the VM's settings, and remove its note."
_NEVER_CHECKED = ("applications in the guests", "disk and network load")


def assess(cluster: Cluster, cpu_shares: CpuShares | None = None, *, failures: bool = True) -> Assessment:
    """Return the assessment of a cluster, which isn't changed. Without `cpu_shares`, the guests have their average
    load. `failures`: also check what the loss of a node or a site would do, which needs all VMs and more time."""
    shares = usual_cpu_shares(cluster) if cpu_shares is None else cpu_shares
    members = (node for node in cluster.nodes.values() if node.is_member)
    statements = [
        _quorum(cluster),
        *(statement for node in members for statement in _of_node(cluster, node, shares)),
        *_unavailable(cluster),
        *_broken_affinity(cluster),
        *_of_networks(cluster),
        *_of_storage(cluster),
        *_pool_health(cluster),
        *_pool_drives(cluster),
        *_pool_space(cluster),
        *_pool_reserve(cluster),
    ]
    assumed = [
        "guests have their average load" if cpu_shares is None else "guests keep their current load",
        *_assumed(cluster),
    ]
    not_checked = list(_NEVER_CHECKED)
    n_minus_1: Answer = "unknown"
    if failures:
        n_minus_1, found = _of_failures(cluster)
        statements += (*found, *_pool_failures(cluster))
        assumed.append("VMs that are off stay off")
        if any(vm.memory.settings.dynamic for vm in cluster.vms.values()):
            assumed.append("after a failure, VMs restart with their startup memory")
        if has_witness_without_site(cluster) and any(node.site for node in cluster.nodes.values()):
            assumed.append("the file share witness isn't in any of the sites")
        if not all(vm.highly_available or not vm.assigned_bytes for vm in cluster.vms.values()):
            not_checked.append("failover of VMs that aren't clustered")
        assumed += _assumed_peaks(cluster)
        not_checked.append(FURTHER_LOW_MEMORY if has_real_loads(cluster) else FURTHER_OVERLOAD)
    else:
        not_checked.append("N-1 capacity")
    if doubt := cluster.pool_doubt:
        title = "Storage pool is assumed" if cluster.pool.exists else "Storage pool isn't checked"
        statements.append(Statement(Aspect.POOL, Rating.WARNING, title, doubt, doubt))
    if cluster.has_pool and not cluster.pool.exists:
        not_checked.append("Storage Spaces Direct")
    return Assessment(most_serious_first(statements), n_minus_1, tuple(assumed), tuple(not_checked))


def _assumed(cluster: Cluster) -> Iterator[str]:
    """Return the assumptions made in place of facts that the lab doesn't have."""
    if doubt := memory_doubt(cluster):
        yield f"VMs need no more memory than they have in the lab, although {doubt}"
    if any(volume.is_use_estimated for volume in cluster.volumes.values()):
        yield "disks are half full if the imported table doesn't specify their used space"
    if any(volume.is_size_assumed for volume in cluster.volumes.values()):
        yield "the storage is as large as the disks need"
    if cluster.pool.exists:
        yield "every volume of the pool has data on all of its drives"
    if cluster.pool.drained and cluster.profile.drained_drives is DrainedDrives.ASSUMED_OUT:
        yield f"a drain takes the node's drives out of the pool in Windows Server {cluster.profile.title}"
    parted = [network for network in cluster.networks.values() if network.partition]
    used = {adapter.network for vm in cluster.vms.values() for adapter in vm.adapters} if parted else ()
    if names := [network.name for network in parted if network.id in used]:
        yield f"the clients on {list_names(names)} are on the side of the partition with the most nodes"


def _assumed_peaks(cluster: Cluster) -> Iterator[str]:
    """Return what the load after a failure rests on."""
    if not has_real_loads(cluster):
        return
    steady = without_week(cluster)
    if len(steady) < sum(bool(vm.assigned_bytes) for vm in cluster.vms.values()):
        yield "a failure comes in the busiest hour of a usual week"
        if any(vm.memory.settings.dynamic for vm in cluster.vms.values()):
            yield "guests with Dynamic Memory then give up their buffer, which they don't for a drain"
    if steady:
        yield f"the load of {vm_names(cluster, steady)} has no peak, because it wasn't measured for a day"


def worsened(
    before: Cluster, after: Cluster, cpu_shares: CpuShares | None = None, *, failures: bool = True
) -> Assessment:
    """Return the assessment of `after` with only the problems that are new or worse.

    `cpu_shares`: those of `after`. Processors only count where a node has a higher load, because loads also vary on
    their own.
    """
    now = assess(after, cpu_shares, failures=failures)
    if failures and now.n_minus_1 == "unknown":
        now = replace(now, not_checked=(*now.not_checked, "N-1 capacity, which is unknown"))
    found = [statement for statement in now.troubles if statement.forecast]
    if not found:
        return replace(now, statements=())
    needs_failures = any(
        statement.aspect in (Aspect.N_MINUS_1, Aspect.SITES, Aspect.POOL_FAILURES) for statement in found
    )
    # Adding up the loads of all VMs takes longer than all the rest, and only an overloaded node needs it.
    is_overloaded = any(statement.aspect is Aspect.PROCESSORS for statement in found)
    usual, usual_after = (usual_cpu_shares(before), usual_cpu_shares(after)) if is_overloaded else ({}, {})
    known = {
        (statement.aspect, statement.subject): statement
        for statement in assess(before, usual, failures=needs_failures).troubles
    }

    def is_worse(statement: Statement) -> bool:
        if statement.aspect is Aspect.PROCESSORS and statement.node is not None:
            return usual_after[statement.node] > usual.get(statement.node, 0.0) + 1e-9
        was = known.get((statement.aspect, statement.subject))
        if was is None or statement.aspect is Aspect.POOL or not was.forecast:
            return True
        return statement.rating.rank > was.rating.rank or statement.amount > was.amount + _NOTICEABLE

    worse = [statement for statement in found if is_worse(statement)]
    aspects = {statement.aspect for statement in worse}
    # Without a spare vote no node can fail, and if no node can fail, no site can either.
    implied = [Aspect.N_MINUS_1] * (Aspect.QUORUM in aspects)
    implied += [Aspect.SITES] * bool(aspects & {Aspect.QUORUM, Aspect.N_MINUS_1})
    return replace(now, statements=tuple(worse)).without(*implied)


def placement_troubles(cluster: Cluster, nodes: Iterable[NodeId], cpu_shares: CpuShares) -> tuple[Statement, ...]:
    """Return what is wrong with the VMs on some nodes: overload, broken rules and missing networks. Unlike `assess`,
    this is quick enough for every refresh of the window."""
    there = [cluster.nodes[node] for node in sorted(set(nodes)) if node in cluster.nodes]
    of_nodes = (statement for node in there for statement in _of_node(cluster, node, cpu_shares))
    rules = _broken_affinity(cluster)
    ids = {node.id for node in there}
    found = (
        *(statement for statement in of_nodes if statement.aspect is not Aspect.NODE_STATE),
        *(statement for statement in rules if any(cluster.vms[vm].owner in ids for vm in statement.vms)),
        *(statement for statement in without_network(cluster) if statement.node in ids),
    )
    return most_serious_first(found)


def with_statements(assessment: Assessment, more: Iterable[Statement]) -> Assessment:
    """Return an assessment with more statements."""
    return replace(assessment, statements=most_serious_first((*assessment.statements, *more)))


def cpu_shares_of(cluster: Cluster, sample: MetricsSample | None) -> CpuShares | None:
    """Return the processor use of the nodes in a sample, or None without one."""
    if sample is None:
        return None
    shares = sample.node_cpu_share
    return {node: float(shares[node]) for node in cluster.nodes if node < len(shares)}


def usual_cpu_shares(cluster: Cluster) -> dict[NodeId, float]:
    """Return what the running VMs of each node need on average, as a share of its logical processors."""
    wanted = dict.fromkeys(cluster.nodes, 0.0)
    for vm in cluster.vms.values():
        if vm.assigned_bytes:
            wanted[vm.owner] += min(1.0, vm.load.cpu.usual) * vm.vcpus
    return {node: vcpus / max(1, cluster.logical_processors_of(node)) for node, vcpus in wanted.items()}


def _stated(aspect: Aspect, rating: Rating, title: str, template: str, **values: object) -> Statement:
    """Return a statement in both tenses. The template has `[is|will be]` where they differ."""
    present, future = (_TENSES.sub(tense, template).format(**values) for tense in (r"\1", r"\2"))
    return Statement(aspect, rating, title, present, future)


def _percent(share: float) -> str:
    return f"{100 * share:.0f} %"


# Nodes


def _of_node(cluster: Cluster, node: Node, cpu_shares: CpuShares) -> Iterator[Statement]:
    state = _node_state(cluster, node)
    if state is not None:
        yield replace(state, subject=node.name, node=node.id)
    if not node.is_up:
        return
    watch, share = cluster.load_watch, cpu_shares.get(node.id, 0.0)
    used_bytes = cluster.assigned_bytes_on(node.id)
    memory = memory_overload(node.name, used_bytes, node.memory_for_vms_bytes, watch.memory_limit)
    if memory is not None:
        yield replace(memory, node=node.id)
    if share > watch.processors_limit:
        found = _stated(
            Aspect.PROCESSORS,
            Rating.WARNING,
            f"{node.name} is overloaded",
            "{node} [is|will be] overloaded: its CPU usage [is|will be about] {share}, above the limit of {limit}.",
            node=node.name,
            share=_percent(min(1.0, share)),
            limit=_percent(watch.processors_limit),
        )
        yield replace(found, subject=node.name, amount=share, node=node.id)


def memory_overload(node: str, used_bytes: int, for_vms_bytes: int, limit: float) -> Statement | None:
    """Return a statement if the VMs on a node use more memory than its limit allows."""
    share = used_bytes / max(1, for_vms_bytes)
    if share <= limit:
        return None
    found = _stated(
        Aspect.MEMORY,
        Rating.WARNING,
        f"{node} is low on memory",
        "{node} [is|will be] low on memory: its VMs [use|will use] {used} of the {whole} available to VMs.",
        node=node,
        used=format_bytes(used_bytes),
        whole=format_bytes(for_vms_bytes),
    )
    return replace(found, subject=node, amount=share)


def _node_state(cluster: Cluster, node: Node) -> Statement | None:
    if node.is_up and node.drain is DrainState.IN_PROGRESS:
        left = sum(cluster.vms[vm].highly_available for vm in cluster.vms_on(node.id))
        title = f"{node.name} is draining: {left:,} {'VM' if left == 1 else 'VMs'} left"
        return Statement(Aspect.NODE_STATE, Rating.IN_PROGRESS, title, f"{node.name} is being drained.")
    is_stopped = node.state is NodeState.DOWN and node.has_power
    cases = (
        (node.quarantined_until_ns is not None and not node.is_up, Rating.BAD, "is quarantined"),
        (node.is_up and node.service is ServiceState.HUNG, Rating.BAD, "has a Cluster service that isn't responding"),
        (node.is_up and node.blocks_cluster_traffic, Rating.BAD, "has a firewall that blocks cluster traffic"),
        (node.is_up and node.drain is DrainState.FAILED, Rating.BAD, "is paused, and some VMs couldn't be moved"),
        (node.state is NodeState.DOWN and not is_stopped, Rating.BAD, "is down"),
        (node.state is not NodeState.UP, Rating.WARNING, f"is {label(node.state)}"),
        (bool(node.set_up_wrongly), Rating.WARNING, "is misconfigured"),
    )
    for applies, rating, words in cases:
        if applies and not node.saves_power:
            return Statement(Aspect.NODE_STATE, rating, f"{node.name} {words}", f"{node.name} {words}.")
    return None


def _quorum(cluster: Cluster) -> Statement:
    now = shown_quorum_status(cluster)
    tally = now.tally
    votes = f"{tally.present} of {tally.votes} {'vote' if tally.votes == 1 else 'votes'}"
    if now.forced:
        words = "The cluster [runs|will run] with forced quorum: {votes}."
        return _stated(Aspect.QUORUM, Rating.WARNING, f"Forced quorum: {votes}", words, votes=votes)
    if not now.active:
        words = "The cluster [has stopped because it lost|will stop because it loses] quorum."
        return _stated(Aspect.QUORUM, Rating.BAD, f"No quorum: {votes}", words)
    if tally.spare <= 0:
        words = "The cluster [has|will have] {votes}, and [stops|will stop] if one more is lost."
        return _stated(Aspect.QUORUM, Rating.WARNING, f"{votes}, none to spare", words, votes=votes)
    rating = Rating.GOOD if tally.present == tally.votes else Rating.WARNING
    return Statement(Aspect.QUORUM, rating, votes, f"The cluster has {tally}.")


# Virtual machines


def _unavailable(cluster: Cluster) -> Iterator[Statement]:
    failed, paused = VmState.CRITICAL, VmState.PAUSED_CRITICAL
    vms = [
        vm for vm in cluster.vms.values() if vm.state is failed or vm.state is paused or vm.is_failed or vm.starts_again
    ]
    if vms:
        verb = "is" if len(vms) == 1 else "are"
        title = f"{len(vms):,} {'VM' if len(vms) == 1 else 'VMs'} {verb} unavailable"
        names = vm_names(cluster, [vm.id for vm in vms])
        found = _stated(Aspect.UNAVAILABLE, Rating.BAD, title, f"{{vms}} [{verb}|will be] unavailable.", vms=names)
        yield replace(found, sentence=f"{found.sentence} {vms[0].pending}".strip(), amount=len(vms))


def lost_clients(cluster: Cluster, ended: Iterable[Task]) -> tuple[Statement, ...]:
    """Return a statement if these tasks have dropped connections or stalled video streams."""
    vms: dict[VmId, None] = {}
    for task in ended:
        vm, result = cluster.vms.get(task.vm), task.result
        if vm is None:
            continue
        # A guest that has restarted has lost all its connections.
        has_restarted = task.kind is TaskKind.FAILOVER and (vm.clients.connections or vm.clients.video is not None)
        if has_restarted or (result is not None and (result.connections_lost or result.streams_stalled)):
            vms[vm.id] = None
    if not vms:
        return ()
    words = "Clients of {vms} [were|will be] interrupted."
    found = _stated(Aspect.CLIENTS, Rating.WARNING, "Clients are affected", words, vms=vm_names(cluster, list(vms)))
    return (replace(found, amount=len(vms)),)


def _broken_affinity(cluster: Cluster) -> Iterator[Statement]:
    yield from _broken_classes(cluster)
    for rule in cluster.affinity.in_force:
        yield from _broken_rule(cluster, rule)


def _broken_classes(cluster: Cluster) -> Iterator[Statement]:
    together: dict[tuple[str, NodeId], list[VmId]] = {}
    for vm in cluster.vms.values():
        if vm.anti_affinity and vm.state.holds_memory:
            for name in dict.fromkeys(vm.anti_affinity):
                together.setdefault((name, vm.owner), []).append(vm.id)
    crowded: dict[str, list[tuple[NodeId, list[VmId]]]] = {}
    for (name, node), vms in together.items():
        if len(vms) > 1:
            crowded.setdefault(name, []).append((node, vms))
    for name, groups in crowded.items():
        node, vms = max(groups, key=lambda group: len(group[1]))
        names = vm_names(cluster, vms)
        found = _stated(
            Aspect.RULES,
            Rating.WARNING,
            f"{names} share a node",
            "{vms} [run|will run] together on {node}, against their anti-affinity class '{name}'.",
            vms=names,
            node=node_name(cluster, node),
            name=name,
        )
        sharing = tuple(vm for _, group in groups for vm in group)
        yield replace(found, subject=f"class {name}", amount=len(sharing) - len(groups), node=node, vms=sharing)


def _broken_rule(cluster: Cluster, rule: AffinityRule) -> Iterator[Statement]:
    domains: Mapping[NodeId, object] = fault_domains(cluster) if rule.kind.is_by_domain else {}
    vms = [cluster.vms[vm] for vm in rule.vms if vm in cluster.vms and cluster.vms[vm].state.holds_memory]
    volumes = [cluster.volumes[volume] for volume in rule.volumes if volume in cluster.volumes]
    of_vms = [domains.get(vm.owner, vm.owner) for vm in vms]
    of_volumes = [domains.get(volume.coordinator, volume.coordinator) for volume in volumes]
    if rule.kind.keeps_apart:
        vms = [vm for vm, at in zip(vms, of_vms, strict=True) if of_vms.count(at) > 1 or at in of_volumes]
        volumes = [volume for volume, at in zip(volumes, of_volumes, strict=True) if at in of_vms]
    elif len({*of_vms, *of_volumes}) < 2:
        return
    if vms:
        where = ("in the same fault domain", "in different fault domains") if domains else ()
        found = _stated(
            Aspect.RULES,
            Rating.WARNING,
            f"The rule {rule.name} is broken",
            "{members} [are|will be] {where}, against the affinity rule {name}.",
            members=member_names(cluster, [vm.id for vm in vms], [volume.id for volume in volumes]),
            where=(where or ("on the same node", "on different nodes"))[not rule.kind.keeps_apart],
            name=rule.name,
        )
        yield replace(
            found, subject=f"rule {rule.name}", amount=len(vms), node=vms[0].owner, vms=tuple(vm.id for vm in vms)
        )


# Networks and storage


def without_network(cluster: Cluster) -> Iterator[Statement]:
    """Return a statement for each node with running VMs that have no connection to a network there."""
    outages = NetworkOutages(cluster)
    for node in outages.nodes:
        running = (vm for vm in map(cluster.vms.__getitem__, sorted(cluster.vms_on(node))) if vm.is_running)
        vms = {vm.id: network for vm in running if (network := outages.network(vm, node))}
        if vms:
            name, has = node_name(cluster, node), "has" if len(vms) == 1 else "have"
            found = _stated(
                Aspect.NETWORK,
                Rating.BAD,
                f"{len(vms):,} {'VM' if len(vms) == 1 else 'VMs'} on {name} {has} no network",
                f"{{vms}} [{has}|will have] no connection to {{network}}, because {{cause}}.",
                vms=vm_names(cluster, list(vms)),
                network=" or ".join(dict.fromkeys(vms.values())),
                cause=outages.cause(cluster.vms[next(iter(vms))], node),
            )
            yield replace(found, subject=f"VMs on {name}", amount=len(vms), node=node, vms=tuple(vms))


def _of_networks(cluster: Cluster) -> Iterator[Statement]:
    yield from without_network(cluster)
    for link in cluster.links.values():
        node, name = cluster.nodes[link.node], cluster.networks[link.network].name
        if not link.up and node.is_member:
            sentence = f"{node.name} has lost communication over {name}."
            title = f"{node.name}: {name} is down"
            yield Statement(Aspect.NETWORK, Rating.WARNING, title, sentence, subject=title, node=node.id)
    for network in cluster.networks.values():
        if network.partition:
            title = f"{network.name} is partitioned"
            yield Statement(Aspect.NETWORK, Rating.WARNING, title, f"The network {title}.", subject=network.name)
        elif network.is_reported_partitioned:
            title = f"{network.name} is partitioned"
            sentence = f"The network {title}. The inventory doesn't say between which nodes, so that isn't simulated."
            yield Statement(Aspect.NETWORK, Rating.WARNING, title, sentence, subject=network.name)


def fullness(volume: Volume) -> Rating:
    """Return whether a volume is full (bad), nearly full (a warning), or neither."""
    share = volume.used_bytes / max(1, volume.size_bytes)
    return Rating.BAD if share >= FULL else Rating.WARNING if share >= NEARLY_FULL else Rating.GOOD


def _of_storage(cluster: Cluster) -> Iterator[Statement]:
    sans = [san.name for san in cluster.sans.values() if not san.up]
    # Volumes of the pool have one statement together, with the reason.
    down = {lun.id: lun for lun in cluster.luns.values() if not lun.up}
    of_pool = {lun.id for lun in down.values() if cluster.pool.is_san(lun.san)}
    for name in (*sans, *(lun.name for lun in down.values() if lun.id not in of_pool)):
        yield Statement(Aspect.STORAGE, Rating.BAD, f"{name} is unavailable", f"{name} is unavailable.", subject=name)
    for path in cluster.paths.values():
        node, san = cluster.nodes[path.node], cluster.sans[path.san]
        if not path.up and san.up and node.is_member:
            title = f"{node.name} can't access {san.name}"
            yield Statement(Aspect.STORAGE, Rating.WARNING, title, f"{title}.", subject=title, node=node.id)
    for volume in cluster.volumes.values():
        for statement in _of_volume(cluster, volume):
            if volume.lun not in of_pool or statement.aspect is Aspect.SPACE:
                yield replace(statement, subject=volume.name, volume=volume.id)


def _of_volume(cluster: Cluster, volume: Volume) -> Iterator[Statement]:
    state = volume_state(cluster, volume)
    if state is not VolumeState.DIRECT:
        words = {VolumeState.REDIRECTED: "in redirected access", VolumeState.MAINTENANCE: "in maintenance mode"}
        title = f"{volume.name} is {words.get(state, 'offline')}"
        yield Statement(Aspect.STORAGE, Rating.WARNING if state in words else Rating.BAD, title, f"{title}.")
    if fullness(volume).is_trouble:
        share = volume.used_bytes / max(1, volume.size_bytes)
        found = _stated(
            Aspect.SPACE,
            fullness(volume),
            f"{volume.name} is {_percent(share)} full",
            "{volume} [is|will be] {full}: {free} free.",
            full="full" if share >= 1 else "nearly full",
            volume=volume.name,
            free=format_bytes(max(0, volume.size_bytes - volume.used_bytes)),
        )
        yield replace(found, amount=share)


# Storage Spaces Direct


def _pool_health(cluster: Cluster) -> Iterator[Statement]:
    """Return a statement on the volumes that are offline, and one on the others that aren't healthy."""
    states = health(cluster)
    offline = [lun for lun, state in states.items() if state is Health.OFFLINE]
    if offline:
        found = _stated(
            Aspect.POOL_HEALTH,
            Rating.BAD,
            f"{_volumes_are(cluster, offline)} offline",
            f"{{volumes}} [{_are(offline)}|will be] offline because {{why}}.",
            volumes=volume_names(cluster, offline),
            why=why_offline(cluster, offline[0]),
        )
        yield replace(found, subject="offline", amount=len(offline))
    degraded = [lun for lun, state in states.items() if state in (Health.DEGRADED, Health.REPAIRING)]
    if not degraded:
        return
    title, progress = f"{_volumes_are(cluster, degraded)} degraded", repair_progress(cluster.pool)
    worst = max(degraded, key=lambda lun: len(why_unhealthy(cluster, lun)))
    sentence = f"{volume_names(cluster, degraded)} {_are(degraded)} degraded because {why_unhealthy(cluster, worst)}."
    if cluster.pool.is_repairing and progress.seconds_left < inf:
        title = f"{_volumes_are(cluster, degraded)} being repaired"
        left, time = progress.total_bytes - progress.done_bytes, format_seconds(rounded(progress.seconds_left))
        sentence += f" The repair has {format_bytes(left)} left, which takes an estimated {time}."
    # Forecasts don't mention it, because it follows from any node or drive that is taken out.
    yield Statement(Aspect.POOL_HEALTH, Rating.WARNING, title, sentence, subject="degraded", amount=len(degraded))


def _pool_drives(cluster: Cluster) -> Iterator[Statement]:
    """Return a statement on each drive with a warning, and on retired ones that no degraded volume points to."""
    for drive in cluster.pool.weak_drives:
        title = capitalized(drive_warning(cluster, drive))
        sentence = f"{title}. Replace it before it fails."
        subject = drive_name(cluster, drive.key)
        yield Statement(Aspect.POOL_DRIVES, Rating.WARNING, title, sentence, subject=subject, node=drive.node)
    retired = [drive_name(cluster, drive.key) for drive in cluster.pool.drives if drive.state is DriveState.RETIRED]
    if retired and all(state is Health.HEALTHY for state in health(cluster).values()):
        names, has = capitalized(list_names(retired)), "has" if len(retired) == 1 else "have"
        title = f"{names} has failed" if len(retired) == 1 else f"{len(retired):,} drives have failed"
        sentence = f"{names} {has} failed. All volumes are healthy, but the pool has less room."
        yield Statement(Aspect.POOL_DRIVES, Rating.WARNING, title, sentence, subject="retired", amount=len(retired))


def _are(luns: Sequence[LunId]) -> str:
    return "is" if len(luns) == 1 else "are"


def _volumes_are(cluster: Cluster, luns: Sequence[LunId]) -> str:
    return f"{volume_names(cluster, luns)} is" if len(luns) == 1 else f"{len(luns):,} volumes are"


def _pool_space(cluster: Cluster) -> Iterator[Statement]:
    """Return the statement that the pool is running out of space for its thin volumes."""
    pool = cluster.pool
    if not pool.thin_volumes:
        return
    share, luns = allocated_share(pool), [volume.lun for volume in pool.thin_volumes]
    if is_full(pool):
        words = "The pool [is|will be] full, so nothing more can be written to {volumes}, whatever is free there."
        found = _stated(Aspect.POOL_SPACE, Rating.BAD, "The pool is full", words, volumes=volume_names(cluster, luns))
        yield replace(found, amount=share)
    elif is_above_alert(pool):
        words = "The pool [is|will be] {share} full, with {free} left for its thin volumes and their copies."
        title, free = f"The pool is {_percent(share)} full", format_bytes(unallocated_bytes(pool))
        found = _stated(Aspect.POOL_SPACE, Rating.WARNING, title, words, share=_percent(share), free=free)
        yield replace(found, amount=share)


def _pool_reserve(cluster: Cluster) -> Iterator[Statement]:
    """Return the statement that there is no room to rebuild the drives that are lost, or the next one."""
    pool = cluster.pool
    if not pool.volumes or has_room_for_repair(pool, one_more=True):
        return
    lost = [
        drive_name(cluster, drive.key)
        for drive in pool.drives
        if drive.state is not DriveState.OK and not drive.is_cache
    ]
    if lost and not has_room_for_repair(pool):
        words = "The pool [has|will have] no room to rebuild the data of {drives} without a replacement."
        yield _stated(Aspect.POOL_RESERVE, Rating.BAD, "No room for the repair", words, drives=list_names(lost))
    else:
        words = "The pool [has|will have] too little reserve: if {which} drive fails, there is no room to rebuild it."
        yield _stated(
            Aspect.POOL_RESERVE, Rating.WARNING, "Too little reserve", words, which="another" if lost else "a"
        )


def _pool_failures(cluster: Cluster) -> Iterator[Statement]:
    """Return a statement on which additional failures the pool's volumes can survive."""
    states = health(cluster)
    online = [lun for lun, state in states.items() if state is not Health.OFFLINE]
    if not online:
        return

    def at_risk(loss: Loss) -> dict[LunId, PoolOutage]:
        found = outlook(cluster, loss)
        return {lun: outage for lun in online if (outage := found[lun]) is not None}

    for loss in (Loss.DRIVE, Loss.NODE):
        if risks := at_risk(loss):
            first = next(iter(risks.values()))
            failed = [
                *(node_name(cluster, node) for node in first.nodes),
                *(drive_name(cluster, k) for k in first.drives),
            ]
            if not failed:
                return  # The cluster has lost quorum, which has its own statement.
            luns = [lun for lun, outage in risks.items() if outage == first]
            cause = offline_cause(cluster, luns[0], first.nodes, first.drives)
            # What a degraded volume lacks has its own statement.
            is_news = not cause.is_by_design and states[luns[0]] is Health.HEALTHY
            found = _stated(
                Aspect.POOL_FAILURES,
                Rating.WARNING,
                f"Losing {loss.value} takes volumes offline",
                f"{{volumes}} [{'goes' if len(luns) == 1 else 'go'}|will go] offline if {{failed}} fails{{why}}.",
                volumes=volume_names(cluster, luns),
                failed=failed[0],
                why=f", because {cause.clause}" if is_news else "",
            )
            # In a forecast, the statement on N-1 capacity covers the loss of a node.
            yield replace(found, amount=len(risks), forecast=found.forecast if loss is Loss.DRIVE else "")
            return
    if len(online) < len(states) or cluster.pool_doubt:
        return
    if not at_risk(Loss.TWO_NODES):
        most, limit = "two nodes", "any two nodes fail"
    elif not at_risk(Loss.NODE_AND_DRIVE):
        most, limit = "a node and a drive", "a node and a drive fail, but not if two nodes fail"
    else:
        most, limit = "a node or a drive", "one node or one drive fails, but not if a node and a drive fail"
    room = " The pool has room to rebuild a drive." if has_room_for_repair(cluster.pool, one_more=True) else ""
    sentence = f"All volumes of the pool stay online if {limit}.{room}"
    yield Statement(Aspect.POOL_FAILURES, Rating.GOOD, f"Volumes can lose {most}", sentence)


# Failures


def _of_failures(cluster: Cluster) -> tuple[Answer, list[Statement]]:
    """Return whether the cluster has N-1 capacity, and the statements on the loss of nodes and places."""
    spare, up = SpareCapacity(cluster), [node for node in cluster.nodes.values() if node.is_up]
    if not up or spare.is_unsettled:
        why = "clustered VMs are waiting for a node, or are on one that has left the cluster" if up else "no node is up"
        return "unknown", [_unknown(f"N-1 capacity is unknown: {why}.")]
    doubt, peak = memory_doubt(cluster), UsualPeak(spare.cluster)
    alone = {node.name: under_load(spare.without((node.id,)), peak, (node.id,)) for node in up}
    answer, statement = n_minus_1_of(alone, doubt)
    if statement.rating is Rating.GOOD:
        statement = _overloaded_survivor(spare, peak, up) or _without_peak(cluster, statement)
    results: dict[str, list[tuple[str, LossResult]]] = {}
    for place in places(cluster):
        nodes = [node for node in nodes_in(cluster, place) if cluster.nodes[node].is_up]
        sans = [san for san in sans_in(cluster, place) if cluster.sans[san].up]
        witness = has_witness(cluster, place) and cluster.quorum.share_up
        if nodes or sans or witness:
            result = under_load(spare.without(nodes, sans, witness=witness), peak, nodes)
            results.setdefault(place.kind, []).append((place.name, result))
    of_places = (statement for kind, found in results.items() for statement in place_statements(kind, found, doubt))
    return answer, [statement, *of_places]


def _without_peak(cluster: Cluster, sustained: Statement) -> Statement:
    """Return the statement that any node can fail, with its condition if the peaks of most VMs aren't known."""
    if 2 * len(without_week(cluster)) <= sum(bool(vm.assigned_bytes) for vm in cluster.vms.values()):
        return sustained
    title, condition = f"{sustained.title} at this load", "The peak load wasn't measured, and may be too high."
    return replace(sustained, title=title, sentence=f"{sustained.sentence} {condition}")


def _overloaded_survivor(spare: SpareCapacity, peak: UsualPeak, up: Sequence[Node]) -> Statement | None:
    """Return a statement if all VMs restart after the failure of a node, but on one that is then above its limit."""
    limit, to_place = spare.cluster.load_watch.processors_limit, _PLACED_FOR_OVERLOAD
    overloads: dict[str, Overload] = {}
    at_most = {node.id: peak.overload_at_most(node.id) for node in up}
    for node in sorted((node for node in up if at_most[node.id] > limit), key=lambda node: -at_most[node.id]):
        to_place -= len(spare.failing_over_from(node.id))
        overload = peak.overload(node.id, spare.placement(node.id) if to_place >= 0 else None)
        if overload is not None and overload.share > limit:
            overloads[node.name] = overload
    if not overloads:
        return None
    failed, worst = max(overloads.items(), key=lambda item: item[1].share)
    found = _stated(
        Aspect.N_MINUS_1,
        Rating.WARNING,
        f"Overloaded if {failed} fails" if len(overloads) == 1 else "Overloaded if a node fails",
        "If {failed} fails, its VMs [|will ]restart, but {node} [needs|will need] {share} of its processors {when}, "
        "above the limit of {limit}.",
        failed=failed,
        node=node_name(spare.cluster, worst.node),
        share=_percent(worst.share),
        when=worst.when,
        limit=_percent(limit),
    )
    # Less than one node that can't fail at all, so that losing N-1 capacity counts as worse.
    return replace(found, amount=min(worst.share, 2.0) / 4.0)


def n_minus_1_of(results: Mapping[str, LossResult], doubt: str = "") -> tuple[Answer, Statement]:
    """Return the verdict on N-1 capacity, given what the failure of each node does. `doubt`: see `memory_doubt`."""
    failed = [name for name, result in results.items() if result.answer == "no"]
    if failed:
        # A VM that stays offline is worse than one that is slow.
        failed.sort(key=lambda name: bool(results[name].lacks))
        title = f"No N-1 capacity if {failed[0]} fails" if len(failed) == 1 else "No N-1 capacity"
        lacks = results[failed[0]].lacks
        found = _stated(
            Aspect.N_MINUS_1,
            Rating.WARNING,
            f"{title}: {_LACKING[lacks]}" if lacks else title,
            "The cluster [has|will have] no N-1 capacity: if {node} fails, {why}.",
            node=failed[0],
            why=results[failed[0]].why,
        )
        others = f" It can't sustain the failure of {list_names(failed[1:], word='or')} either." if failed[1:] else ""
        return "no", replace(found, sentence=found.sentence + others, amount=len(failed))
    if doubt:
        return "unknown", _unknown(f"N-1 capacity is unknown: {doubt}. {_TO_END_DOUBT}")
    for name, result in results.items():
        if result.answer == "unknown":
            return "unknown", _unknown(f"N-1 capacity is unknown: if {name} fails, {result.why}. What if simulates it.")
    if costly := {name: len(result.stopped) for name, result in results.items() if result.stopped}:
        return "yes", _makes_room(costly)
    sentence = "If any one node fails, the cluster keeps quorum and the other nodes can host its clustered VMs."
    return "yes", Statement(Aspect.N_MINUS_1, Rating.GOOD, "Any one node can fail", sentence)


def _makes_room(stopped_counts: Mapping[str, int]) -> Statement:
    """Return the statement that all VMs run again, but only after others were saved. The counts are by failed node."""
    failed, count = max(stopped_counts.items(), key=lambda item: item[1])
    found = _stated(
        Aspect.N_MINUS_1,
        Rating.WARNING,
        f"VMs are stopped if {failed if len(stopped_counts) == 1 else 'a node'} fails",
        "If {failed} fails, its VMs [|will ]restart, but {vms} of lower priority [{are}|will be] saved to make room, "
        "and [{resume}|will resume] on another node.",
        failed=failed,
        vms="1 VM" if count == 1 else f"{count:,} VMs",
        are="is" if count == 1 else "are",
        resume="resumes" if count == 1 else "resume",
    )
    # Worse than any overload, and less than one node that can't fail at all.
    return replace(found, amount=0.75)


def _unknown(why: str) -> Statement:
    return Statement(Aspect.N_MINUS_1, Rating.UNKNOWN, "N-1 capacity is unknown", why)


def place_statements(kind: str, results: Sequence[tuple[str, LossResult]], doubt: str = "") -> Iterator[Statement]:
    """Return the statement on sites, racks or chassis, unless each one can fail. `doubt`: see `memory_doubt`."""
    failed = [(name, result) for name, result in results if result.answer == "no"]
    unknown = [(name, result) for name, result in results if result.answer == "unknown"]
    if failed:
        found = _stated(
            Aspect.SITES,
            Rating.WARNING,
            f"Not protected against the loss of a {kind}",
            "The cluster [can't|won't be able to] sustain the loss of the {kind} {names}: without {first}, {why}.",
            kind=kind,
            names=list_names([name for name, _ in failed], word="or"),
            first=failed[0][0],
            why=failed[0][1].why,
        )
        yield replace(found, subject=kind, amount=len(failed))
    elif doubt:
        sentence = f"It isn't known whether the cluster can sustain the loss of a {kind}: {doubt}."
        yield Statement(Aspect.SITES, Rating.UNKNOWN, f"Loss of a {kind} is unknown", sentence, subject=kind)
    elif unknown:
        name, result = unknown[0]
        sentence = f"It isn't known what the loss of the {kind} {name} does: {result.why}. What if simulates it."
        yield Statement(Aspect.SITES, Rating.UNKNOWN, f"Loss of a {kind} is unknown", sentence, subject=kind)
