"""Reads the cluster of a scenario and its platform: a sample or an inventory with changes, or a whole one.

A table whose name (or pattern) matches an existing object overrides it. With `new = true`, or in a scenario without a
sample or inventory, the table adds an object. Omitted parts of a cluster get minimal defaults: a network "LAN" at one
gigabit, and a SAN of 400 MB/s with one Cluster Shared Volume that holds a disk of every VM.

The keys of `[profile]` are the fields of the profile's records, so every value of a profile can be overridden.
"""

import re
from collections.abc import Callable, Iterator, Sequence

import msgspec

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.labels import label
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.network import GOODPUT_SHARE, Link, Network
from hvgui.cluster.records.nodes import Installation, Node
from hvgui.cluster.records.storage import San
from hvgui.cluster.releases.processors import PROCESSOR_MODELS, Processor
from hvgui.cluster.releases.profiles import PROFILES, MigrationTimings, Profile, StopRule
from hvgui.cluster.rules.consistency import inconsistencies
from hvgui.cluster.rules.release_change import on_release
from hvgui.cluster.values.ids import NetworkId, NodeId, SanId
from hvgui.cluster.values.units import format_bytes
from hvgui.exchange.building.hardware import PROCESSORS
from hvgui.lab.scenarios.fields import with_given_fields
from hvgui.lab.scenarios.pool_reader import PoolReader
from hvgui.lab.scenarios.toml_tables import Named, Table, find_matching, is_pattern, printable_name
from hvgui.lab.scenarios.vms import read_vms
from hvgui.requests.checks.migration.host_rules import gpu_problems

_MAX_OF_A_KIND = 64
"""Maximum nodes, as in the largest cluster. It also applies to networks and SANs."""
_MIN_RATE = 1000.0
"""The lowest speed that a scenario may set, in bytes per second."""
_MAX_LINK_RATE = 1e12
_DEFAULT_SAN_RATE = 400e6


def read_cluster(root: Table, base: ClusterRecord | None, seed: int, platform: Profile | None = None) -> ClusterRecord:
    """Return the cluster with everything that the scenario changes. `base` None: there is none yet.

    The scenario is written for its own platform. `platform` replaces that once everything has been read.

    Raises ScenarioError for unknown objects, contradictions, and VMs or disks that don't fit.
    """
    record = base or ClusterRecord(name=root.text("title") or "Cluster")
    record = on_release(record, read_profile(root, record.profile))
    adding = base is None
    nodes = _read_records(root, "node", record.nodes, _read_node, adding=adding)
    networks = _read_records(root, "network", record.networks, _read_network, adding=adding)
    if adding and not networks:
        networks = (Network(NetworkId(0), "LAN"),)
    pool = PoolReader(root, base)
    sans = _read_records(root, "SAN", pool.sans(record), _read_san, adding=adding)
    if adding and not sans:
        sans = (San(SanId(0), "SAN", _DEFAULT_SAN_RATE),)
    record = msgspec.structs.replace(record, nodes=nodes, networks=networks, sans=sans)
    record = msgspec.structs.replace(record, links=_read_links(root, record))
    without_vms = pool.with_volumes(record)
    record = read_vms(root, without_vms, adding=adding, seed=seed)
    pool.check_stated_sizes(record)
    root.notes.extend(_describe_enlarged_volumes(without_vms, record))
    if platform is not None:
        record = on_release(record, read_profile(root, record.profile, platform))
    elif any(volume.share for volume in record.volumes) and not record.profile.failures.file_shares:
        text = f"Windows Server {record.profile.title} can't store virtual machines on SMB 3 shares."
        raise root.error(f"{text} Use 'storage = \"shared volume\"', or another platform.")
    if not record.nodes:
        raise root.error("the cluster has no nodes. Use a 'sample' or an 'inventory', or add a [[node]].")
    record = pool.with_pool(record)
    for sentence in (*inconsistencies(record), *_vms_on_down_nodes(record), *_gpu_shortages(record)):
        raise root.error(f"the cluster isn't consistent: {sentence}")
    return record


def _describe_enlarged_volumes(before: ClusterRecord, after: ClusterRecord) -> Iterator[str]:
    sizes = {volume.id: volume.size_bytes for volume in before.volumes}
    for volume in after.volumes:
        if volume.size_bytes > sizes.get(volume.id, volume.size_bytes):
            yield (
                f"{volume.name} was enlarged from {format_bytes(sizes[volume.id])} to "
                f"{format_bytes(volume.size_bytes)}, because the files of its VMs don't fit. "
                "Use a larger volume, or store some of them elsewhere."
            )


def _vms_on_down_nodes(record: ClusterRecord) -> Iterator[str]:
    down = {node.id: node.name for node in record.nodes if not node.is_up}
    for vm in record.vms:
        if vm.owner in down and vm.state.holds_memory:
            yield (
                f"{vm.name} is {label(vm.state)} on {down[vm.owner]}, which is down. Start with the virtual machine "
                "off."
            )


def _gpu_shortages(record: ClusterRecord) -> Iterator[str]:
    """Yield a sentence for each running VM that needs more GPU capacity than its node has."""
    running = [vm for vm in record.vms if vm.devices and vm.state.holds_memory]
    if not running:
        return
    cluster = Cluster(record)
    for vm in running:
        yield from (problem.message for problem in gpu_problems(cluster, vm, vm.owner))


def _read_records[R: (Node, Network, San)](
    root: Table, kind: str, records: Sequence[R], read: Callable[[Table, int, R | None], R], *, adding: bool
) -> tuple[R, ...]:
    """Return the nodes, networks or SANs after the scenario's tables of that kind have added to or changed them."""
    results = list(records)
    tables = root.tables(kind.lower())
    count = len(results) + sum(bool(adding or table.flag("new")) for table in tables)
    if count > max(len(results), _MAX_OF_A_KIND):
        raise root.error(
            f"the cluster has {count:,} {kind}s, and the maximum is {_MAX_OF_A_KIND}. Remove some of them."
        )
    for table in tables:
        name = table.needed("name", table.text("name"))
        if table.flag("new") or adding:
            _check_new(table, name, kind, results)
            results.append(read(table, len(results), None))
        else:
            for match in find_matching(table, "name", name, kind, results):
                results[match.id] = read(table, match.id, match)
        table.close()
    return tuple(results)


def _check_new(table: Table, name: str, kind: str, present: Sequence[Named]) -> None:
    if not name.strip() or is_pattern(name):
        raise table.error(f"'{printable_name(name)}' isn't a valid name for a new {kind}.", "name")
    if any(other.name.casefold() == name.casefold() for other in present):
        raise table.error(f"a {kind} named '{printable_name(name)}' already exists.", "name")


def _read_node(table: Table, number: int, before: Node | None) -> Node:
    node = before or Node(NodeId(number), table.needed("name", table.text("name")))
    node = with_given_fields(table, node, "memory_bytes", "root_reserve_bytes", "live_migrations", "state")
    node = with_given_fields(
        table, node, "domain", "system_drive", "hardware_virtualisation", "site", "rack", "chassis"
    )
    if table.has("domain"):
        node = msgspec.structs.replace(node, is_in_workgroup=not node.domain)
    node = with_given_fields(table, node, "gpu_count", "gpu_name", "gpu_partitions", "may_vote")
    if re.fullmatch(r"[A-Za-z]:", node.system_drive) is None:
        raise table.error("'system_drive' must be a letter and a colon, such as \"C:\".", "system_drive")
    return msgspec.structs.replace(
        node,
        processor=_read_processor(table, node.processor),
        system_drive=node.system_drive.upper(),
        installation=with_given_fields(table, node.installation, *Installation.__struct_fields__),
    )


def _read_processor(table: Table, before: Processor) -> Processor:
    """Read `processor`: a known name, or a table that overrides its `model` or the previous processor."""
    if not table.is_table("processor"):
        return table.choice("processor", PROCESSORS) or before
    inner = table.needed("processor", table.table("processor"))
    written = (inner.text("model") or "").casefold()
    model = next((known for known in PROCESSOR_MODELS.values() if written in (known.key, known.name.casefold())), None)
    if model is None:
        processor = with_given_fields(inner, before, *Processor.__struct_fields__)
    else:
        others = (name for name in Processor.__struct_fields__ if name != "model")
        processor = with_given_fields(inner, model.processor(before.sockets), *others)
    inner.close()
    return processor


def _read_network(table: Table, number: int, before: Network | None) -> Network:
    network = before or Network(NetworkId(number), table.needed("name", table.text("name")))
    return with_given_fields(table, network, "role", "has_gateway", "metric", "address")


def _read_san(table: Table, number: int, before: San | None) -> San:
    if before is not None and before.is_pool:
        raise table.error(
            f"{before.name} is a pool, whose speed follows from its drives. Change it with [pool].", "name"
        )
    san = before or San(SanId(number), table.needed("name", table.text("name")), _DEFAULT_SAN_RATE)
    san = with_given_fields(table, san, "bytes_per_second", "iops", "latency_seconds", "up", "persistent_reservations")
    san = with_given_fields(table, san, "site", "rack", "odx")
    if san.bytes_per_second < _MIN_RATE:
        raise table.error("the 'speed' of a SAN must be at least 1 kB/s. To disconnect it, use 'up = false'.", "speed")
    return san


def _read_links(root: Table, record: ClusterRecord) -> tuple[Link, ...]:
    """Connect every node to its existing networks and to new ones, and apply the scenario's changes."""
    links = {link.key: link for link in record.links}
    linked_nodes = {node for node, _ in links}
    linked_networks = {network for _, network in links}
    for node in record.nodes:
        for network in record.networks:
            if node.id not in linked_nodes or network.id not in linked_networks:
                links.setdefault((node.id, network.id), Link(node.id, network.id, adapter=f"{network.name} port"))
    for table in root.tables("link"):
        nodes = find_matching(table, "node", table.text("node") or "*", "node", record.nodes)
        networks = find_matching(table, "network", table.text("network") or "*", "network", record.networks)
        pairs = ((node.id, network.id) for node in nodes for network in networks)
        keys = [key for key in pairs if key in links]
        if not keys:
            raise table.error(f"there is no link between {nodes[0].name} and {networks[0].name}.", "node")
        for key in keys:
            links[key] = _read_link(table, links[key])
        table.close()
    return tuple(links.values())


def _read_link(table: Table, before: Link) -> Link:
    speed = link_speed(table) or before.bytes_per_second
    return msgspec.structs.replace(
        with_given_fields(table, before, "latency_seconds", "up", "address"), bytes_per_second=speed
    )


def link_speed(table: Table, *, is_network: bool = True) -> float | None:
    """Return the speed of a link from `speed`, or from `payload`, which is the speed without protocol overhead."""
    read_speed = table.network_speed if is_network else table.rate
    speed = read_speed("speed")
    payload = read_speed("payload")
    if speed is not None and payload is not None:
        raise table.error("'speed' and 'payload' can't be used together. Remove one of them.", "payload")
    if payload is not None:
        speed = payload / GOODPUT_SHARE
    if speed is not None and not _MIN_RATE <= speed <= _MAX_LINK_RATE:
        key = "speed" if payload is None else "payload"
        raise table.error(
            "the speed of a link must be between 8 kbit/s and 8,000 Gbit/s. To disconnect it, use 'up = false'.", key
        )
    return speed


def read_profile(root: Table, base: Profile, instead: Profile | None = None) -> Profile:
    """Return the platform of the scenario. `base`: the cluster's own. `instead` replaces the one that it names."""
    if not root.is_table("profile"):
        named = base
        if root.text("profile") is not None:
            named = root.choice("profile", PROFILES) or base
        return instead or named
    table = root.needed("profile", root.table("profile"))
    named = table.choice("base", PROFILES) or base
    named = instead or named
    profile = _overridden(
        table,
        named,
        pass_rule=_overridden(table, named.pass_rule),
        timings=_overridden(table, named.timings),
        limits=_overridden(table, named.limits),
        features=_overridden(table, named.features),
        failures=_overridden(table, named.failures),
    )
    table.close()
    _check_profile(table, profile)
    return profile


def _overridden[StructT: msgspec.Struct](table: Table, record: StructT, **parts: msgspec.Struct) -> StructT:
    return msgspec.structs.replace(with_given_fields(table, record, *plain_fields(record)), **parts)


def plain_fields(record: msgspec.Struct) -> list[str]:
    """Return the record's own fields, excluding nested records and what says which system it is."""
    names = (name for name in record.__struct_fields__ if name not in ("name", "desktop_build"))
    return [name for name in names if not isinstance(getattr(record, name), msgspec.Struct)]


def _check_profile(table: Table, profile: Profile) -> None:
    rule = profile.pass_rule
    if rule.stop is StopRule.HYPER_V and rule.max_passes < 1:
        raise table.error("'max_passes' can only be 0 (no limit) with the stop rule 'threshold'.", "max_passes")
    if rule.max_passes < 1 and rule.blackout_target_seconds < 0.001:
        sentence = "with 'blackout_target' below 1 ms and no limit for 'max_passes', migrations would never end."
        raise table.error(sentence, "blackout_target")
    if profile.live_migrations_per_node < 1:
        raise table.error("'live_migrations_per_node' must be at least 1.", "live_migrations_per_node")
    timings: MigrationTimings = profile.timings
    for key, rate in (
        ("bandwidth_cap", timings.bandwidth_cap_bytes_per_second),
        ("stream", timings.stream_bytes_per_second),
        ("reserve", timings.reserve_bytes_per_second),
    ):
        if rate and rate < _MIN_RATE:
            raise table.error(f"'{key}' must be at least 1 kB/s. Use 0 for no limit.", key)
    if timings.compression_core_bytes_per_second < _MIN_RATE:
        raise table.error("'compression_core' must be at least 1 kB/s.", "compression_core")
