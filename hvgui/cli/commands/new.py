"""`hvgui new`: creates a lab from options, as Create lab in the window does."""

import argparse
from collections.abc import Callable
from enum import Enum
from functools import partial
from pathlib import Path
from typing import Any

from msgspec.structs import replace

from hvgui.cli.files import check_output, write_lab
from hvgui.cli.terminal import EXIT_CODES, SUCCESS, BadInputError, print_line
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.network import NetworkRole
from hvgui.cluster.records.storage import FileSystem
from hvgui.cluster.records.storage_pool import Media, Resiliency
from hvgui.cluster.rules.storage.pool_capacity import usable_bytes, usual_resiliency
from hvgui.cluster.values.units import (
    format_bytes,
    parse_bytes,
    parse_drive_bytes,
    parse_duration,
    parse_network_speed,
    parse_rate,
)
from hvgui.exchange.building.default_sizes import growth_warning, with_sizes_that_fit
from hvgui.exchange.building.hardware import PROCESSORS
from hvgui.exchange.building.lab_plan import (
    ARTICLE,
    DIRECT,
    HYPERCONVERGED,
    LARGER,
    POOL_OPTIONS,
    ROLES,
    SAN_OPTIONS,
    STORAGE_KINDS,
    LabPlan,
    NetworkPlan,
    VmGroup,
    typical_vm_mix,
)
from hvgui.exchange.building.new_lab import build_lab_cluster


def _parse_choice(kind: type[Enum], text: str) -> Enum:
    choices = {str(member.value).lower(): member for member in kind}
    if text.lower() not in choices:
        raise ValueError(f"'{text[:60]}' isn't valid. Available: {', '.join(str(member.value) for member in kind)}")
    return choices[text.lower()]


_VALUE_OPTIONS = (
    ("--name", "cluster_name", "NAME", "name of the cluster"),
    ("--platform", "profile", "PLATFORM", "platform: '2008 R2 SP1', '2012 R2', '2019' ..."),
    ("--domain", "domain", "DOMAIN", "domain of the nodes"),
    ("--nodes", "node_count", "N", "number of servers"),
    ("--node-prefix", "node_prefix", "TEXT", "prefix of the server names"),
    ("--processor", "processor", "MODEL", "processor model: xeon-e5540, '2 x xeon-gold-6326', epyc-7452 ..."),
    ("--sockets", "sockets", "N", "processors per server"),
    ("--memory", "memory", "SIZE", "memory per server, such as 64GB"),
    ("--san", "san", "NAME", "name of the storage system"),
    ("--san-speed", "san_speed", "RATE", "its speed, such as '1 Gbit/s' or '400 MB/s'"),
    ("--san-iops", "san_iops", "N", "its operations per second"),
    ("--san-latency", "san_latency", "TIME", "its latency, such as 1ms"),
    ("--drives", "drives", "N", "capacity drives per server in the pool (default: 6)"),
    ("--drive-size", "drive_size", "SIZE", "size of each, as drives are sold (default: 3.84TB)"),
    ("--drive-type", "drive_type", "TYPE", "their type: NVMe, SSD (default) or HDD"),
    ("--cache-drives", "cache_drives", "N", "NVMe cache drives per server (default: 0)"),
    ("--cache-size", "cache_size", "SIZE", "size of each (default: 1.6TB)"),
    ("--resiliency", "resiliency", "KIND", "resiliency of the pool's volumes: 'three-way mirror', 'dual parity' ..."),
    ("--volumes", "volumes", "N", "number of Cluster Shared Volumes"),
    ("--volume-size", "volume_size", "SIZE", "size of each; 0 to fit the disks on it"),
    (
        "--file-system",
        "file_system",
        "NAME",
        "their file system: NTFS or ReFS (default: NTFS on a SAN, ReFS in a pool)",
    ),
    ("--vms", "vms", "N", "number of virtual machines in a typical mix"),
    ("--sites", "sites", "N", "number of sites that the servers are in"),
    ("--seed", "seed", "N", "seed for random numbers"),
)
_OMIT_OPTIONS = (
    ("--no-domain-controller", "no domain controller in the lab"),
    ("--no-hardware-virtualisation", "hardware virtualization disabled, so that virtual machines can't start"),
    ("--no-csv", "no Cluster Shared Volumes: a dedicated LUN for each virtual machine"),
    ("--no-witness", "no witness"),
    ("--no-video", "no client with a video stream"),
)
_VALUE_FIELDS: dict[str, tuple[str, Callable[[str], Any]]] = {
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
    "drives": ("drives", int),
    "drive_size": ("drive_bytes", parse_drive_bytes),
    "drive_type": ("drive_media", partial(_parse_choice, Media)),
    "cache_drives": ("cache_drives", int),
    "cache_size": ("cache_bytes", parse_drive_bytes),
    "resiliency": ("resiliency", partial(_parse_choice, Resiliency)),
    "volumes": ("volumes", int),
    "volume_size": ("volume_bytes", parse_bytes),
    "file_system": ("file_system", partial(_parse_choice, FileSystem)),
    "sites": ("sites", int),
    "seed": ("seed", int),
}
"""The field that each text option sets, and its parser."""
_OMIT_FIELDS = {
    "no_domain_controller": "domain_controller",
    "no_hardware_virtualisation": "hardware_virtualisation",
    "no_csv": "shared_volumes",
    "no_witness": "witness",
    "no_video": "video",
}


def add_new_arguments(parser: argparse.ArgumentParser) -> None:
    """Declare the help and the arguments of `hvgui new`."""
    parser.description = (
        "Creates a lab like the dialog 'Create lab'. Defaults are those of the two-node test lab: a "
        "domain controller,\nan iSCSI SAN, and a file server with a video stream. "
        "Sizes that you leave out grow if the VMs need it."
    )
    parser.epilog = EXIT_CODES
    parser.add_argument("lab", type=Path, metavar="LAB.hvlab", help="the lab to create")
    parser.add_argument("--larger", action="store_true", help="start with four nodes from 2021 and no virtual machines")
    parser.add_argument(
        "--storage",
        choices=STORAGE_KINDS,
        default="san",
        help="direct: Storage Spaces Direct instead of a SAN; starts with four nodes, 2025, and no virtual machines",
    )
    for option, name, metavar, meaning in _VALUE_OPTIONS:
        parser.add_argument(option, dest=name, metavar=metavar, help=meaning)
    parser.add_argument("--profile", metavar="PLATFORM", help="the former name of --platform")
    parser.add_argument(
        "--network",
        dest="networks",
        nargs="+",
        metavar="NAME=SPEED:ROLE",
        help="'Client=1 Gbit/s:cluster and client' 'Cluster=10 Gbit/s:cluster only'; replaces the default networks",
    )
    parser.add_argument(
        "--vm",
        dest="machines",
        nargs="+",
        metavar="KIND=N",
        help="'web server=10' 'database server=2'; replaces the default virtual machines",
    )
    for option, meaning in _OMIT_OPTIONS:
        parser.add_argument(option, action="store_true", help=meaning)
    parser.add_argument(
        "--domain-controller-vm",
        dest="controller_is_vm",
        action="store_true",
        help="create the domain controller as a virtual machine on the first node",
    )
    parser.add_argument(
        "--storage-per-site",
        action="store_true",
        help="a storage system in each site, which fails with it, instead of one that is mirrored between them",
    )
    parser.add_argument("--odx", action="store_true", help="the SAN writes zeros and copies files itself (ODX)")
    parser.add_argument("--force", action="store_true", help="replace LAB.hvlab if it exists")
    parser.set_defaults(run=run_new)


def run_new(options: argparse.Namespace) -> int:
    """Plan the lab and write it. Raises BadInputError before anything is written."""
    check_output(options.lab, overwrite=options.force)
    try:
        plan = with_sizes_that_fit(plan_of(options), _given_fields(options))
        record = build_lab_cluster(plan)
    except ValueError as error:
        text = str(error)
        raise BadInputError(text if text.endswith(".") else f"{text}.") from None
    write_lab(record, options.lab, seed=plan.seed, name=plan.cluster, overwrite=options.force)
    volumes = f"{len(record.volumes):,} Cluster Shared Volume{'' if len(record.volumes) == 1 else 's'}"
    vms = f"{len(record.vms):,} virtual machine{'' if len(record.vms) == 1 else 's'}"
    print_line(
        f"{record.name} ({record.profile.name}): {len(record.nodes):,} nodes with "
        f"{format_bytes(plan.memory_bytes)} each, {vms}, {volumes}."
    )
    if record.pool.exists:
        resiliency = plan.resiliency or usual_resiliency(plan.nodes)
        room = format_bytes(usable_bytes(record.pool, resiliency))
        print_line(f"The pool has {len(record.pool.drives):,} drives, and room for {room} more as {resiliency.value}.")
    if warning := growth_warning(plan, Cluster(record)):
        print_line(f"Warning: {warning}")
    print_line(f"The lab was saved as {options.lab}.")
    return SUCCESS


def plan_of(options: argparse.Namespace) -> LabPlan:
    """Return the plan of the lab that the options describe. Raises ValueError."""
    plan = _starting_plan(options)
    changes: dict[str, Any] = {}
    for name, (field, read) in _VALUE_FIELDS.items():
        text = getattr(options, name)
        if text is not None:
            changes[field] = _parse_value(name, text, read)
    _check_storage_options(plan, changes)
    for name, field in _OMIT_FIELDS.items():
        if getattr(options, name):
            changes[field] = False
    if options.controller_is_vm:
        changes["controller_is_vm"] = True
        changes["domain_controller"] = not options.no_domain_controller
    if options.odx:
        changes["odx"] = True
    if options.storage_per_site:
        changes["storage_per_site"] = True
    if options.processor is not None:
        changes.update(_parse_processor(options.processor, sockets=options.sockets is not None))
    if options.networks is not None:
        changes["networks"] = tuple(_parse_network(text) for text in options.networks)
    if options.vms is not None:
        changes["machines"] = typical_vm_mix(_parse_value("vms", options.vms, int))
    if options.machines is not None:
        changes["machines"] = tuple(group for text in options.machines if (group := _parse_vm_group(text)).count)
    plan = replace(plan, **changes)
    if plan.storage_per_site and plan.sites == 1:
        raise ValueError("--storage-per-site needs at least two sites. Enter their number with --sites")
    return plan


def _given_fields(options: argparse.Namespace) -> set[str]:
    given = {field for name, (field, _) in _VALUE_FIELDS.items() if getattr(options, name) is not None}
    if options.processor is not None:
        given.update(_parse_processor(options.processor, sockets=options.sockets is not None))
    return given


def _starting_plan(options: argparse.Namespace) -> LabPlan:
    if options.storage == "direct":
        return HYPERCONVERGED if options.larger else DIRECT
    return LARGER if options.larger else ARTICLE


def _check_storage_options(plan: LabPlan, changes: dict[str, Any]) -> None:
    """Raise ValueError for an option of the other kind of storage, which would have no effect."""
    for option, field in (SAN_OPTIONS if plan.is_direct else POOL_OPTIONS).items():
        if field in changes:
            verb = "can't be used with" if plan.is_direct else "needs"
            raise ValueError(f"{option} {verb} --storage direct")


def _parse_value(name: str, text: str, read: Callable[[str], Any]) -> Any:
    option = "--" + {"node_count": "nodes", "cluster_name": "name"}.get(name, name).replace("_", "-")
    try:
        return read(text)
    except ValueError as error:
        reason = f"'{text[:60]}' isn't a whole number" if read is int else str(error)
        raise ValueError(f"{option}: {reason}") from None


def _parse_processor(text: str, *, sockets: bool) -> dict[str, Any]:
    """Read a processor model: `xeon-e5540`, or `2 x xeon-e5540` for two sockets."""
    count, cross, key = text.rpartition(" x ")
    if not cross:
        return {"processor": text}
    if text not in PROCESSORS or sockets:
        raise ValueError(f"--processor: '{text[:60]}' isn't valid. Use '2 x xeon-e5540', or --sockets as well")
    return {"processor": key, "sockets": int(count)}


def _parse_network(text: str) -> NetworkPlan:
    """Read a network: `Cluster=10 Gbit/s:cluster only`. The role is optional."""
    name, equals, rest = text.partition("=")
    speed, colon, role_name = rest.partition(":")
    role = ROLES.get(role_name.strip().lower()) if colon else NetworkRole.CLUSTER_ONLY
    if not equals or role is None:
        raise ValueError(
            f"--network: '{text[:60]}' isn't valid. Use 'Cluster=1 Gbit/s:cluster only' with one of the roles "
            f"{', '.join(ROLES)}"
        )
    return NetworkPlan(name.strip(), _parse_value("network", speed, parse_network_speed), role)


def _parse_vm_group(text: str) -> VmGroup:
    kind, equals, count = text.rpartition("=")
    if not equals or not count.strip().isdigit():
        raise ValueError(f"--vm: '{text[:60]}' isn't valid. Use 'web server=10'")
    return VmGroup(kind.strip().lower(), int(count))
