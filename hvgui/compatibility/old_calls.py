"""Adapters for functions of 0.1 to 0.3 that are gone or take other arguments. `moved` puts them in place.

Each takes the old arguments and calls the current implementation. Nothing is imported until it's called, so this module
can stay outside the layers.
"""

from __future__ import annotations

import importlib
from collections.abc import Callable
from functools import cache, partial
from typing import Any, NamedTuple

World = Any
"""Like all other records here, it can't be named without importing it."""


def now(path: str) -> Any:
    """Return a current object by `module:name`, without `hvgui.`."""
    module, _, name = path.partition(":")
    return getattr(importlib.import_module(f"hvgui.{module}"), name)


def _handle(world: World, kind: str, *values: Any, **named: Any) -> Any:
    """Call the handler of a request or of a planned event, without any check."""
    importlib.import_module("hvgui.engine.run")
    return now("engine.state.agenda:HANDLERS")[now(kind)](world, now(kind)(*values, **named))


def _preemption(world: World, rooms: Any) -> Any:
    return now("engine.cluster_service.preemption:Preemption")(world, rooms)


def _placement(node: Any, why: str = "") -> Any:
    return now("requests.failover_rules.placement:Placement")(node, why or None)


def _reordered(kind: str, fields: str) -> Callable[..., Any]:
    """Return a function that creates a record from values in the old order."""
    return lambda *values, **named: now(kind)(**dict(zip(fields.split(), values, strict=False)), **named)


def _assumed_connections() -> Any:
    return now("cluster.rules.knowledge.stand_ins:StandIns").client_connections


def _beginnings(names: str) -> dict[type, Callable[..., Any]]:
    """Return a table of the functions that begin these requests."""
    return {
        now("requests.catalogue:REQUEST_TYPES")[name]: now("engine.procedures.dispatch:begin") for name in names.split()
    }


def _readers(*names: str) -> dict[str, Callable[..., Any]]:
    """Return a table of the functions that read these request fields from a scenario."""
    return {name: now("lab.scenarios.requests:READERS").get(name) or partial(_field, name) for name in names}


def _field(name: str, table: Any, record: Any, vm: Any) -> Any:
    kinds = now("requests.catalogue:REQUEST_TYPES")
    fields = (field for tag in ("set-owners", "set-failover-policy", "dismiss-tip") for field in _fields(kinds[tag]))
    kind = next(field.type for field in fields if field.name == name)
    value = now("lab.scenarios.fields:read_field")(table, name, kind, record)
    return getattr(vm, name, None) if value is None else value


def _fields(kind: type) -> Any:
    return importlib.import_module("msgspec.structs").fields(kind)


def _replace(record: Any, **changes: Any) -> Any:
    return importlib.import_module("msgspec.structs").replace(record, **changes)


class Waits(NamedTuple):
    """The storage waits in the form that `check_storage` used to take."""

    stopped: Any
    volume_moves: Any
    lun_moves: Any
    storage_changed: Any
    suspects: Any


def _plain(**values: Any) -> Any:
    return now("engine.state.world:PlainState")(**values)


class Postponed:
    """The placeholder of a storage layout that hadn't been built."""

    is_redirected = False


def _pass_over_growth(world: World, latest: int) -> Any:
    due = now("engine.shortcuts.disk_growth:next_due")(world, latest)
    now("engine.shortcuts.disk_growth:skip_to")(world, due)
    return due


def _rebuild(self: Any, node: int, processor: Any, limits: Any = None) -> None:
    limits = limits or now("cluster.releases.profiles:DEFAULT_PROFILE").limits
    logical = limits.used_logical_processors(processor.logical)
    capacity = now("cluster.releases.processors:processor_capacity")(processor, logical)
    overhead = now("cluster.releases.processors:processor_overhead")(processor)
    for name, value in (("_logical", logical), ("_capacities", capacity), ("_translation", overhead)):
        setattr(self, name, column := getattr(self, name).copy())
        column[node] = value
    self.restore(self.delivered, self.pace, self.work)  # so that a fast world notices


def _memory_curves(_self: Any, vms: Any, cluster: Any) -> Any:
    return now("engine.state.guests:load_curves")(now("engine.physics.guest_load:Use").MEMORY, cluster, vms)


def _look(self: Any, memory: Any, demand: Any, free: Any, **named: Any) -> Any:
    if "is_still" in named:  # 0.2 passed the demands of all VMs.
        return bool(self.calculate(memory, demand[:, memory.dynamic_vms], free))
    return self.calculate(memory, demand, free)


def _check_entries(entries: Any, cluster: Any, halted: Any, joining: Any) -> None:
    plain = _plain(halted=dict.fromkeys(halted), joining=dict.fromkeys(joining, 0))
    now("engine.saving.loading:check_entries")(entries, cluster, plain)


def _check_storage(cluster: Any, waits: Waits, redirected: Any, background: Any) -> None:
    plain = _plain(**waits._asdict(), background=background)
    now("engine.saving.loading:check_storage")(cluster, plain, redirected)


def _check_under_way(cluster: Any, procedures: Any, streams: Any, recoveries: Any, flows: Any, redirected: Any) -> None:
    plain = _plain(streams=streams, recoveries=recoveries)
    now("engine.saving.loading:check_under_way")(cluster, procedures, plain, flows, redirected)


def _relief(cluster: Any, of: Any, source: int, watched: int, limits: Any, margin: float, targets: Any) -> Any:
    return now("engine.balancing.planner:ReliefFinder")(cluster, of).find(source, watched, limits, margin, targets)


def _recovery_due(world: World, task: int) -> bool:
    is_there = task in world.recoveries
    if is_there:
        _handle(world, "engine.state.streams:RecoveryDue", task)
    return is_there


def _begin_maintenance(world: World, wanted: Any, *, restarts: bool, offline_seconds: float) -> None:
    _handle(world, "requests.nodes.maintenance:PatchNodes", wanted, restarts, offline_seconds)


def _read_failover(table: Any, vm: Any, nodes: Any) -> dict[str, Any]:
    names = ("preferred_owners", "possible_owners", "anti_affinity", "start_delay_seconds")
    cluster = now("cluster.records.changes:ClusterRecord")(nodes=tuple(nodes))
    read = now("lab.scenarios.fields:with_given_fields")(table, vm, *names, cluster=cluster)
    policy = now("lab.scenarios.vms:read_policy")(table, vm.failover)
    return {name: getattr(read, name) for name in names} | {"failover": policy}


def _read_setting_up(table: Any, node: Any) -> Any:
    with_written = now("lab.scenarios.fields:with_given_fields")
    node = with_written(table, node, "domain", "system_drive", "hardware_virtualisation")
    installation = with_written(table, node.installation, *node.installation.__struct_fields__)
    return _replace(node, system_drive=node.system_drive.upper(), installation=installation)


def _outcome_of(asked: Any) -> Any:
    # Without the cluster, the network of a migration has no name.
    cluster = now("cluster.cluster:Cluster")(now("cluster.records.changes:ClusterRecord")())
    return now("lab.batch.request_outcome:outcome_of")(asked, cluster)


def _inventory_machines(
    self: Any, nodes: Any, roles: Any, devices: Any, migration_order: Any, system: str, findings: Any
) -> None:
    profiles, platform = now("cluster.releases.profiles:PROFILES").values(), now("exchange.building.generated:Platform")
    profile = next(
        (profile for profile in profiles if platform.of(profile).server == system),
        now("cluster.releases.profiles:DEFAULT_PROFILE"),
    )
    type(self).__init__(self, nodes, roles, devices, migration_order, profile, findings)


def _machines(nodes: Any, profile: Any, random: Any, volumes: int, load_factor: float) -> Any:
    record = now("cluster.records.changes:ClusterRecord")(profile=profile, nodes=nodes)
    cluster = now("exchange.building.cluster_builder:ClusterBuilder")(record)
    return now("exchange.building.generated:VmGenerator")(cluster, random, volumes, load_factor)


def _sans(self: Any) -> Any:
    return self.placed(
        now("exchange.inventory.format.powershell_json:PsObject")({}, "", now("exchange.findings:Findings")())
    )[0]


def _sample_definition(*values: Any, heartbeats_missed: Any = None, **named: Any) -> Any:
    if heartbeats_missed is not None or any(value is not None for value in values[12:13]):
        raise TypeError("A sample can't set 'heartbeats_missed' anymore. It has the heartbeats of its release.")
    fields = "title description order cluster domain profile generate node network san volume witness vm"
    return _reordered("exchange.building.samples:SampleDefinition", fields)(*values[:12], *values[13:], **named)


def _candidates(child: Any, file: Any, header: Any) -> Any:
    texts = now("exchange.vhd.vhd_format:locator_paths")(file, header)
    return now("exchange.vhd.vhd_format:parent_candidates")(child, texts, header.parent_name)


def _trials_table(report: Any, cluster: Any) -> Any:
    trials = now("exchange.reports.what_if_report:trial_rows")(cluster, report.outcomes)
    return now("exchange.reports.rendering:render")("trials.html", trials=trials, links_to_details=True)


def _statement_on(aspect: str, results: Any, doubt: str, subject: str = "") -> tuple[str, Any]:
    """Return the answer and the statement for `LossResult`s by name. Today's verdicts need the cluster instead."""
    kinds = importlib.import_module("hvgui.cluster.results.assessment")
    results = sorted(dict(results).items(), key=lambda pair: ("no", "unknown", "yes").index(pair[1].answer))
    name, worst = results[0] if results else ("", None)
    if worst is not None and worst.answer == "no":
        answer, rating, sentence = "no", "warning", f"If {name} fails, {worst.why}."
    elif doubt or (worst is not None and worst.answer == "unknown"):
        answer, rating, sentence = "unknown", "muted", f"It isn't known: {doubt or results[0][1].why}."
    else:
        answer, rating, sentence = "yes", "good", f"Any one {subject or 'node'} can fail."
    count = sum(result.answer == "no" for _, result in results)
    values = (kinds.Rating(rating), sentence.removesuffix("."), sentence, sentence, subject, count)
    return answer, kinds.Statement(kinds.Aspect[aspect], *values)


def _memory_doubt(cluster: Any) -> str:
    gaps = (
        gap
        for gap in now("cluster.rules.knowledge.gaps:open_gaps")(cluster)
        if gap.topic.name in ("VM_MEMORY", "TABLE_QUESTION")
    )
    return next((now("cluster.rules.knowledge.gaps:gap_clause")(cluster, gap) for gap in gaps), "")


def _place_statements(kind: str, results: Any, doubt: str = "") -> Any:
    answer, statement = _statement_on("SITES", results, doubt, kind)
    if answer != "yes":
        yield statement


def _attention_items(cluster: Any, cpu_shares: Any = None) -> tuple[str, ...]:
    statements = now("requests.verdicts.assessment:assess")(cluster, cpu_shares).statements
    return tuple(statement.sentence for statement in statements if statement.rating.value != "good")


def _cluster_html(
    cluster: Any, time_ns: int, events: Any = (), tasks: Any = (), forecast: Any = None, cpu_shares: Any = None
) -> Any:
    """Return the Health report, followed by what the caller brought along."""
    clock = now("cluster.values.units:format_clock")
    report = now("lab.health.check:check_health")(now("engine.new_world:new_world")(cluster.record(), 1))
    sentences = _attention_items(cluster, cpu_shares) if forecast is None else (forecast.conclusion, *forecast.warnings)
    serious = [(clock(event.time_ns), event.message) for event in events if event.level.name != "INFORMATION"]
    tables = (
        ("Needs attention", ("Statement",), [(sentence,) for sentence in sentences]),
        ("Virtual machines", ("Name", "State"), sorted((vm.name, vm.state.value) for vm in cluster.vms.values())),
        ("Tasks", ("Name", "Task", "Status"), list(tasks)[:50]),
        ("Warnings and errors", ("Time", "Event"), serious[:100]),
    )
    return now("exchange.reports.health_report:health_html")(_replace(report, time_ns=time_ns), cluster, tables=tables)


def _no_dates() -> Any:
    return now("cluster.values.calendar:Calendar")()


def _best_vm_table(tables: Any) -> Any:
    candidates = (tables.table(name, now("exchange.tables.headings:known_headings")()) for name in tables.names)
    return now("exchange.tables.generic_table:best_of")(
        tables.title, [table for table in candidates if table is not None]
    )


def _read_any_table(title: str, table: Any, columns: Any, answers: Any = None, limit: Any = None) -> Any:
    now("exchange.tables.generic_table:load_rows")(title, table, columns, limit)
    questions = now("exchange.tables.questions:TableQuestions")(answers)
    listed = now("exchange.tables.generic_table:read_rows")(title, table, columns, questions)
    vms = now("exchange.tables.questions:with_missing_values")(listed.vms, questions)
    return _replace(listed, vms=vms, questions=questions.asked)


def _restored_state(kept: Any, path: Any, on_progress: Any = None) -> Any:
    return now("lab.file.recalculation:restored_moment")(kept, path, on_progress).state


@cache
def _older_engine(message: str, remedy: str) -> Any:
    return now("requests.core.problems:Problem")("older-engine", message, remedy)


def _dvd_of(vm: Any, owner: Any) -> Any:
    """Return the first disc of an inventory's VM, as if the cluster had no disks but its shared volumes."""
    findings = now("exchange.findings:Findings")()
    root = now("exchange.inventory.format.powershell_json:PsObject")({}, "", findings)
    nodes = now("exchange.inventory.sections.nodes_and_hosts:InventoryNodes")(root, [], findings)
    storage = now("exchange.inventory.sections.shared_volumes_and_disks:InventoryStorage")(root, nodes, findings)
    return next(now("exchange.inventory.sections.host_needs:discs_of")(vm, owner, storage), None)


def _space(name: str) -> Any:
    return now(f"cluster.rules.storage.volume_space:{name}")


def _get_new_vm(cluster: Any, node: Any, name: str) -> str:
    host = now("requests.core.powershell:on_host")(cluster, node)
    if set(name) & set("*?[]`"):
        return f"Get-VM {host} | {now('requests.core.powershell:where_name_is')(name)}"
    return f"Get-VM -Name {now('requests.core.powershell:quoted')(name)} {host}"


def _place_of(cluster: Any, disk: Any) -> tuple[str, int, int] | None:
    place = _space("StoragePlace").of(cluster, disk)
    if place.is_local:
        return None
    record = cluster.luns[place.lun] if place.volume is None else cluster.volumes[place.volume]
    return record.name, record.size_bytes, max(0, _free_bytes(cluster, place.volume, place.lun))


def _free_bytes(cluster: Any, volume: Any, lun: Any) -> Any:
    if volume is not None:
        return now("cluster.rules.storage.thin_volumes:room_bytes")(cluster, cluster.volumes[volume])
    return _space("room_limit")(cluster, _space("StoragePlace")(lun=lun))


def _growth_ahead_bytes(cluster: Any, volume: Any, lun: Any) -> Any:
    return _space("growth_ahead")(cluster, _space("StoragePlace")(volume, lun))


def _needs_of(machine: Any) -> dict[Any, int]:
    needs: dict[Any, int] = {}
    for disk, size_bytes in now("requests.checks.new_vm_checks:files_with_sizes")(machine):
        needs[disk.volume, disk.lun] = needs.get((disk.volume, disk.lun), 0) + size_bytes
    return needs


def _growth_of(machine: Any, home: Any) -> int:
    return sum(max(0, disk.size_bytes - disk.file_bytes) for disk in machine.disks if (disk.volume, disk.lun) == home)


def _room_problems(cluster: Any, machine: Any, home: Any, free_there: int, growth_there: int) -> Any:
    taken_bytes = _free_bytes(cluster, *home) - free_there
    place = _space("StoragePlace")(*home)
    return now("requests.checks.new_vm_checks:fit_problems")(cluster, machine, place, taken_bytes, growth_there)


def _leeway_bytes(world: World, home: Any) -> Any:
    return now("engine.shortcuts.disk_growth:place_leeway_bytes")(world, _space("StoragePlace")(*home))


CALLS: dict[str, Callable[..., Any]] = {
    "engine.state.register:leeway_bytes": _leeway_bytes,
    "requests.checks.disk_plan:free_bytes": _free_bytes,
    "requests.checks.disk_plan:growth_ahead_bytes": _growth_ahead_bytes,
    "requests.checks.new_vm_checks:growth_of": _growth_of,
    "requests.checks.new_vm_checks:needs_of": _needs_of,
    "requests.checks.new_vm_checks:room_problems": _room_problems,
    "requests.checks.storage_checks:place_of": _place_of,
    "requests.core.powershell:get_new_vm": _get_new_vm,
    "requests.disk_plan:free_bytes": _free_bytes,
    "requests.disk_plan:growth_ahead_bytes": _growth_ahead_bytes,
    "requests.machine_checks:growth_of": _growth_of,
    "requests.machine_checks:needs_of": _needs_of,
    "requests.machine_checks:room_problems": _room_problems,
    "requests.powershell:get_new_vm": _get_new_vm,
    "requests.snapshots:place_of": _place_of,
    "requests.storage_room:place_of": _place_of,
    "exchange.inventory_vm_settings:dvd_of": _dvd_of,
    "exchange.inventory.vms:dvd_of": _dvd_of,
    "requests.checks.assessment:n_minus_1_of": lambda results, doubt="": _statement_on("N_MINUS_1", results, doubt),
    "requests.checks.assessment:place_statements": _place_statements,
    "requests.checks.n_minus_1:memory_doubt": _memory_doubt,
    "cluster.results.maintenance_plan:format_day_and_time": lambda time_ns: _no_dates().weekday_and_time(time_ns),
    "cluster.results.maintenance_plan:format_night_time": lambda time_ns, start_ns: _no_dates().night_time(
        time_ns, start_ns
    ),
    "cluster.results.maintenance_plan:parse_day_and_time": lambda text, earliest_ns: _no_dates().parse(
        text, earliest_ns
    ),
    "engine.balancing.relief:relief": _relief,
    "engine.chaos:due": lambda world: _handle(world, "engine.procedures.nodes.random_failures:ChaosDue", 0, 0),
    "engine.chaos:mend": lambda world, request: _handle(
        world, "engine.procedures.nodes.random_failures:MendDue", request
    ),
    "engine.checkpoint_checks:Waits": Waits,
    "engine.checkpoint_checks:check_entries": _check_entries,
    "engine.checkpoint_checks:check_storage": _check_storage,
    "engine.checkpoint_checks:check_under_way": _check_under_way,
    "engine.cluster_service.preemption:hold_room": lambda world, rooms: _preemption(world, rooms).hold_room(),
    "engine.cluster_service.preemption:make_room": lambda world, vm, rooms: _preemption(world, rooms).make_room(vm),
    "engine.drains:go_on": lambda world: now("engine.automation.drain:advance")(world, (), anywhere=True),
    "engine.due:counts": lambda world, entry: entry.counts(world),
    "engine.failback:due": lambda world: _handle(world, "engine.cluster_service.failback_timer:FailbackDue", 0),
    "engine.load_watch:dismiss": lambda world, tip: _handle(
        world, "requests.balancing.load_balancing:DismissTip", tip.id
    ),
    "engine.load_watch:set_watch": lambda world, watch: _handle(
        world, "requests.balancing.load_balancing:SetLoadWatch", watch
    ),
    "engine.maintenance:begin": _begin_maintenance,
    "engine.maintenance:cancel": lambda world: _handle(world, "requests.nodes.maintenance:CancelMaintenance"),
    "engine.maintenance:patched": lambda world, node: _handle(
        world, "engine.procedures.nodes.maintenance:PatchedDue", node, 0
    ),
    "engine.membership:heartbeats_lost": lambda world, node: _handle(
        world, "engine.cluster_service.heartbeats:HeartbeatsLost", node, 0
    ),
    "engine.membership:node_due": lambda world, node: _handle(world, "engine.cluster_service.joining:NodeDue", node, 0),
    "engine.membership:silence_due": lambda world, since_ns: _handle(
        world, "engine.cluster_service.heartbeats:SilenceDue", since_ns
    ),
    "engine.physics.balloon:heard_over": lambda average, before, demand, assigned: now(
        "engine.shortcuts.batched_balloon:averaged"
    )(average, demand, now("engine.shortcuts.batched_balloon:counts_at_once")(before, demand, assigned)),
    "engine.procedures.handovers:lun_due": lambda world, lun_id: _handle(
        world, "engine.storage.coordinators:LunDue", lun_id, 0
    ),
    "engine.procedures.handovers:volume_due": lambda world, volume_id: _handle(
        world, "engine.storage.coordinators:VolumeDue", volume_id, 0
    ),
    "engine.procedures.network_faults:hang_service": lambda world, node: _handle(
        world, "requests.nodes.failures:HangClusterService", node
    ),
    "engine.procedures.network_faults:hung_long_enough": lambda world, node: _handle(
        world, "engine.procedures.nodes.failures:HangDue", node, 0
    ),
    "engine.recovery:due": _recovery_due,
    "engine.servers:take_away": lambda world, node: _handle(world, "requests.nodes.servers:RemoveServer", node),
    "engine.physics.storage:Postponed": Postponed,
    "engine.storage.growth:pass_over": _pass_over_growth,
    "engine.storage_watch:waited_long_enough": lambda world, vm: _handle(
        world, "engine.storage.lost_access:DiskDue", vm, world.waiting_for_disk[vm]
    ),
    "exchange.cluster_report:cluster_html": _cluster_html,
    "exchange.cluster_report:needs_attention": _attention_items,
    "exchange.reports.cluster_report:attention_items": _attention_items,
    "exchange.reports.cluster_report:cluster_html": _cluster_html,
    "exchange.what_if_report:trials_table": _trials_table,
    "lab.request_outcome:outcome_of": _outcome_of,
    "lab.scenario_failover_policy:read_failover": _read_failover,
    "lab.scenario_installation:read_setting_up": _read_setting_up,
    "exchange.imports.kvm:is_libvirt_domain": lambda root: now("exchange.imports.kvm:domain_in")(root) is not None,
    "exchange.tables.any_table:best_vm_table": _best_vm_table,
    "exchange.tables.any_table:read_any_table": _read_any_table,
    "lab.running.undo:restored_state": _restored_state,
}
"""By old `module:name`: names that are gone, and names in modules that have moved."""


class SameName(NamedTuple):
    """A call whose name is still in use in the same place, so its arguments decide which version is meant."""

    adapter: Callable[..., Any]
    is_old: Callable[[tuple[Any, ...], dict[str, Any]], bool]
    """Gets the arguments by position and by name."""


def _has(
    place: int, name: str, kind: type | tuple[type, ...] = object
) -> Callable[[tuple[Any, ...], dict[str, Any]], bool]:
    """Return a test for an argument that only the old call has."""
    return lambda values, named: name in named or (len(values) > place and isinstance(values[place], kind))


def _gone(adapter: Callable[..., Any]) -> SameName:
    """Return the entry for a method that its class doesn't have anymore."""
    return SameName(adapter, lambda _values, _named: True)


SAME_NAMES: dict[str, SameName] = {
    "engine.procedures.inside_guests:delete_partition": SameName(
        lambda world, vm, slot, number: _handle(
            world, "requests.storage.guest_disks:DeletePartition", vm, slot, number
        ),
        _has(1, "vm", int),
    ),
    "engine.procedures.inside_guests:initialise": SameName(
        lambda world, vm, slot, style: _handle(world, "requests.storage.guest_disks:InitialiseDisk", vm, slot, style),
        _has(1, "vm", int),
    ),
    "engine.procedures.inside_guests:set_online": SameName(
        lambda world, vm, slot, *, online: _handle(
            world, "requests.storage.guest_disks:SetDiskOnline", vm, slot, online
        ),
        _has(1, "vm", int),
    ),
    "engine.procedures.snapshot_merging:merge_now": SameName(
        lambda world, vm_id: _handle(world, "requests.vms.snapshots:MergeSnapshots", vm_id), _has(1, "vm_id", int)
    ),
    "engine.shortcuts.memory_forecast:MemoryAhead.look": _gone(_look),
    "engine.state.guests:Guests.assignment": _gone(
        lambda self: (self.owner, self.running, self.vcpus, self.assigned_bytes)
    ),
    # Caches now notice by themselves what they have to forget.
    "engine.state.guests:Guests.forget_curves": _gone(lambda _self: None),
    "engine.state.guests:Guests.forget_values": _gone(lambda _self: None),
    "engine.state.guests:Guests.memory_curves": _gone(_memory_curves),
    "engine.state.guests:Guests.memory_wanted_from": _gone(
        lambda self, tick, vms, cluster, seed: _memory_curves(self, vms, cluster).values(seed, tick, 16)
    ),
    "engine.state.guests:Guests.rebuild": _gone(_rebuild),
    "engine.state.guests:Guests.wanted": _gone(
        lambda self, use, tick, cluster, seed: self.wanted_in(use, range(tick, tick + 1), cluster, seed)
    ),
    "engine.state.load_columns:LoadColumns.take": _gone(
        lambda self, shares, wants: self.add_samples(shares[None], wants[None])
    ),
    "engine.state.memory_columns:MemoryColumns.follow": _gone(
        lambda self, cluster, vm, *, stands_still=False, **_: self.update_vm(cluster, vm, stands_still=stands_still)
    ),
    "requests.checks.failover_placement:Placement": SameName(_placement, _has(1, "why", str)),
    "requests.failover_rules.rooms:Rooms.unwilling": _gone(lambda self, node: str(self.why_unwilling(node) or "")),
    "requests.placement:Placement": SameName(_placement, _has(1, "why", str)),
    "exchange.generated:Machines": SameName(_machines, lambda values, named: len(values) + len(named) == 5),
    "exchange.inventory_machines:InventoryMachines.__init__": SameName(_inventory_machines, _has(5, "system", str)),
    "exchange.inventory_quorum:quorum_of": SameName(
        lambda root, luns, findings: now("exchange.inventory.sections.witness_and_votes:quorum_of")(
            root, luns, now("cluster.releases.profiles:DEFAULT_PROFILE"), findings
        ),
        lambda values, named: len(values) + len(named) == 3,
    ),
    "exchange.inventory_quorum:with_votes": SameName(
        lambda nodes, root, profile, findings: now("exchange.inventory.sections.witness_and_votes:with_votes")(
            nodes, root, profile
        ),
        _has(3, "findings"),
    ),
    "exchange.inventory_roles:Role": SameName(
        _reordered(
            "exchange.inventory.sections.roles_and_rules:Role",
            "name where vm_guid owner online priority preferred_owners possible_owners anti_affinity failover certain "
            "matched",
        ),
        _has(10, "", bool),
    ),
    "exchange.inventory_storage:InventoryStorage.sans": SameName(_sans, lambda _values, _named: True),
    "exchange.sample_definition:SampleDefinition": SameName(_sample_definition, _has(11, "heartbeats_missed", bool)),
    "exchange.sample_definition:VmTable": SameName(
        _reordered(
            "exchange.building.samples:VmTable",
            "name kind owner memory vcpus volume system_disk data_disk guest state dynamic_maximum regions "
            "cold_zero_share cpu_factor connections guest_cluster video clustered possible_owners preferred_owners "
            "anti_affinity priority notes tags",
        ),
        _has(6, "", str),
    ),
    "exchange.vhd.image:Image.own_sectors": _gone(
        lambda self, block: now("exchange.vhd.image:VhdImage").own_sectors(self, block)
    ),
    "exchange.vhd.parents:candidates": SameName(
        _candidates, lambda values, named: "header" in named or (len(values) > 2 and not isinstance(values[2], str))
    ),
    "lab.request_outcome:Asked": SameName(
        _reordered(
            "lab.batch.request_outcome:SubmittedRequest",
            "timed vm source to node result message warnings task_id task ended_ns",
        ),
        lambda values, _named: len(values) == 11,
    ),
}
"""By `module:name` or `module:class.method`. Those of today's modules are also listed in `renamed.REMOVED_METHODS`."""

VALUES: dict[str, Callable[[], Any]] = {
    "exchange.building.workloads:ASSUMED_CONNECTIONS": _assumed_connections,
    "exchange.guest_defaults:ASSUMED_CONNECTIONS": _assumed_connections,
    "engine.cluster_beginnings:CLUSTER_BEGINNINGS": lambda: _beginnings(
        "partition-network heal-network set-heartbeat-loss hang-cluster-service fail-witness-share "
        "restore-witness-share set-quorum set-heartbeat set-owners start-chaos stop-chaos set-failover-policy "
        "force-quorum"
    ),
    "engine.machine_beginnings:MACHINE_BEGINNINGS": lambda: _beginnings(
        "import-vm clone-vm cancel-import set-template generalise delete-vm"
    ),
    "engine.procedures.fabric_setup:FABRIC_BEGINNINGS": lambda: _beginnings(
        "set-network-role set-address set-link-latency set-san-latency set-reservations present-lun"
    ),
    "engine.resource_beginnings:RESOURCE_BEGINNINGS": lambda: _beginnings(
        "set-memory set-processors replace-processors install-integration-services"
    ),
    "engine.snapshot_beginnings:SNAPSHOT_BEGINNINGS": lambda: _beginnings(
        "take-snapshot apply-snapshot revert rename-snapshot delete-snapshot merge-snapshots cancel-snapshot"
    ),
    "engine.storage_beginnings:STORAGE_BEGINNINGS": lambda: _beginnings(
        "add-disks cancel-add-disks remove-disk add-controller remove-controller delete-disk-file initialise-disk "
        "create-partition format-partition change-drive-letter delete-partition set-disk-online enable-csv add-csv "
        "remove-csv move-lun create-lun move-coordinator turn-on-redirected-access turn-off-redirected-access "
        "turn-on-maintenance turn-off-maintenance take-volume-offline bring-volume-online fail-san restore-san "
        "fail-lun restore-lun fail-path restore-path set-path-speed"
    ),
    "exchange.cluster_report:MOST_EVENTS": lambda: 100,
    "exchange.cluster_report:MOST_TASKS": lambda: 50,
    "exchange.imports.ovf:DISK": lambda: 17,
    "exchange.imports.ovf:SATA": lambda: 20,
    "exchange.report_style:STYLE": lambda: now("exchange.reports.rendering:template_source")("style.css"),
    "exchange.reports.cluster_report:MAX_EVENTS": lambda: 100,
    "exchange.reports.cluster_report:MAX_TASKS": lambda: 50,
    "lab.scenario_balance:BALANCE_READERS": lambda: _readers("load_watch", "tip"),
    "lab.scenario_failover_policy:POLICY_READERS": lambda: _readers(
        "policy", "anti_affinity", "start_delay_seconds", "priority", "preferred", "possible"
    ),
    "lab.validation.shared_volumes:ENOUGH_BYTES": lambda: 200 * 2**30,
    "lab.validation.shared_volumes:LOW_SHARE": lambda: 0.1,
    "lab.validation.storage:ENOUGH_BYTES": lambda: 200 * 2**30,
    "lab.validation.storage:LOW_SHARE": lambda: 0.1,
    "lab.messages.errors:OLDER_BRANCH": lambda: _older_engine(
        "Can't switch to this branch because this version of hvgui can't repeat its last commands.",
        "Select one of its moments on the timeline, and create a branch from there.",
    ),
    "lab.messages.errors:OLDER_ENGINE": lambda: _older_engine(
        "Can't undo this because it was done with another version of hvgui. "
        "Only saved states of that time are available.",
        "Go to that moment on the timeline, and create a branch from there.",
    ),
}
"""The function that builds each removed table and constant."""
