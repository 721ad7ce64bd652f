"""`hvgui new`: creates a lab from options, as the wizard in the window does."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from msgspec.structs import replace

from hvgui.cli.arguments import Options
from hvgui.cli.files import check_output, write_lab
from hvgui.cli.terminal import SUCCESS, BadInputError, print_line
from hvgui.cluster.records.network import NetworkRole
from hvgui.cluster.values.units import format_bytes, parse_bytes, parse_duration, parse_rate
from hvgui.exchange.building.hardware import PROCESSORS
from hvgui.exchange.building.lab_plan import ARTICLE, LARGER, ROLES, LabPlan, NetworkPlan, VmGroup, typical_vm_mix
from hvgui.exchange.building.new_lab import build_lab_cluster

_READ: dict[str, tuple[str, Callable[[str], Any]]] = {
    "cluster_name": ("cluster", str),
    "profile": ("profile", str),
    "domain": ("domain", str),
    "node_count": ("nodes", int),
    "node_prefix": ("node_prefix", str),
    "sockets": ("sockets", int),
    "memory": ("memory_bytes", parse_bytes),
    "san": ("san", str),
    "san_speed": ("san_bytes_per_second", parse_rate),
    "san_iops": ("san_iops", float),
    "san_latency": ("san_latency_seconds", parse_duration),
    "volumes": ("volumes", int),
    "volume_size": ("volume_bytes", parse_bytes),
    "sites": ("sites", int),
    "seed": ("seed", int),
}
"""The field that each text option sets, and its parser."""
_FLAGS = {
    "no_domain_controller": "domain_controller",
    "no_hardware_virtualisation": "hardware_virtualisation",
    "no_csv": "shared_volumes",
    "no_witness": "witness",
    "no_video": "video",
}


def run_new(options: Options) -> int:
    """Plan the lab and write it. Raises BadInputError before anything is written."""
    if options.lab is None:
        raise BadInputError("enter the lab to create, such as lab.hvlab.")
    check_output(options.lab, overwrite=options.force)
    try:
        plan = plan_of(options)
        record = build_lab_cluster(plan)
    except ValueError as error:
        text = str(error)
        raise BadInputError(text if text.endswith(".") else f"{text}.") from None
    write_lab(record, options.lab, seed=plan.seed, name=plan.cluster)
    volumes = f"{len(record.volumes):,} Cluster Shared Volume{'' if len(record.volumes) == 1 else 's'}"
    vms = f"{len(record.vms):,} virtual machine{'' if len(record.vms) == 1 else 's'}"
    print_line(
        f"{record.name} ({record.profile.name}): {len(record.nodes):,} nodes with "
        f"{format_bytes(plan.memory_bytes)} each, {vms}, {volumes}."
    )
    print_line(f"The lab was saved as {options.lab}.")
    return SUCCESS


def plan_of(options: Options) -> LabPlan:
    """Return the plan of the lab that the options describe. Raises ValueError."""
    plan = LARGER if options.larger else ARTICLE
    changes: dict[str, Any] = {}
    for name, (field, read) in _READ.items():
        text = getattr(options, name)
        if text is not None:
            changes[field] = _value(name, text, read)
    for name, field in _FLAGS.items():
        if getattr(options, name):
            changes[field] = False
    if options.controller_is_vm:
        changes["controller_is_vm"] = True
        changes["domain_controller"] = not options.no_domain_controller
    if options.storage_per_site:
        changes["storage_per_site"] = True
    if options.processor is not None:
        changes.update(_processor(options.processor, sockets=options.sockets is not None))
    if options.networks is not None:
        changes["networks"] = tuple(_network(text) for text in options.networks)
    if options.vms is not None:
        changes["machines"] = typical_vm_mix(_value("vms", options.vms, int))
    if options.machines is not None:
        changes["machines"] = tuple(group for text in options.machines if (group := _group(text)).count)
    plan = replace(plan, **changes)
    if plan.storage_per_site and plan.sites == 1:
        raise ValueError("--storage-per-site needs at least two sites. Enter their number with --sites")
    return plan


def _value(name: str, text: str, read: Callable[[str], Any]) -> Any:
    option = "--" + {"node_count": "nodes", "cluster_name": "name"}.get(name, name).replace("_", "-")
    try:
        return read(text)
    except ValueError as error:
        said = f"'{text[:60]}' isn't a whole number" if read is int else str(error)
        raise ValueError(f"{option}: {said}") from None


def _processor(text: str, *, sockets: bool) -> dict[str, Any]:
    """Read a processor model: `xeon-e5540`, or `2 x xeon-e5540` for two sockets."""
    count, cross, key = text.rpartition(" x ")
    if not cross:
        return {"processor": text}
    if text not in PROCESSORS or sockets:
        raise ValueError(f"--processor: '{text[:60]}' isn't valid. Use '2 x xeon-e5540', or --sockets as well")
    return {"processor": key, "sockets": int(count)}


def _network(text: str) -> NetworkPlan:
    """Read a network: `Cluster=10 Gbit/s:cluster only`. The role is optional."""
    name, equals, rest = text.partition("=")
    speed, colon, role = rest.partition(":")
    found: NetworkRole | None = ROLES.get(role.strip().lower()) if colon else NetworkRole.CLUSTER_ONLY
    if not equals or found is None:
        raise ValueError(
            f"--network: '{text[:60]}' isn't valid. Use 'Cluster=1 Gbit/s:cluster only' with one of the roles "
            f"{', '.join(ROLES)}"
        )
    return NetworkPlan(name.strip(), _value("network", speed, parse_rate), found)


def _group(text: str) -> VmGroup:
    kind, equals, count = text.rpartition("=")
    if not equals or not count.strip().isdigit():
        raise ValueError(f"--vm: '{text[:60]}' isn't valid. Use 'web server=10'")
    return VmGroup(kind.strip().lower(), int(count))
