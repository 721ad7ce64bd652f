"""The hosts and datastores in a sheet, as RVTools, Nutanix Collector and Live Optics list them."""

from __future__ import annotations

import re
from collections.abc import Iterator

from hvgui.cluster.events import Level
from hvgui.cluster.units import GIB, KIB, MIB, format_bytes
from hvgui.exchange.csv_reading import heading_key
from hvgui.exchange.findings import Findings
from hvgui.exchange.tables.machine_list import ListedDatastore, ListedHost
from hvgui.exchange.tables.table import SourceTable, flag_in, is_total, text_in

HOST_HEADINGS = (
    "Host",
    "Host Name",
    "Name",
    "Cluster",
    "Cluster Name",
    "# CPU",
    "CPU Sockets",
    "CPU Cores",
    "# Memory",
)
_HOST_SHEET = re.compile(r"(?:esxi?|hyperv|v|vm)?(?:hosts?|nodes?|hypervisors?)(?:list|info)?")
_TRADE_MARKS = re.compile(r"\((?:r|tm|c)\)|\bCPU\b|@.*$", re.IGNORECASE)


def is_host_sheet(name: str) -> bool:
    """Return whether a sheet lists hosts, by its name."""
    return _HOST_SHEET.fullmatch(heading_key(name)) is not None


def hosts_in(table: SourceTable, findings: Findings) -> Iterator[ListedHost]:
    """Return the hosts of a sheet, each once. Raises AmbiguousNumberError."""
    names = table.use("Host", "Host Name", "Name", "Node", "Computer Name")
    cluster, model = table.use("Cluster", "Cluster Name"), table.use("CPU Model", "CPU Description", "Processor")
    sockets = table.use("# CPU", "CPU Sockets", "Sockets", "NumCpu", "CPUs")
    cores = table.use("Cores per CPU", "Cores per Socket")
    all_cores, threads = table.use("# Cores", "CPU Cores", "NumCpuCores", "Cores"), table.use("HT Active")
    memory = table.use("# Memory", "Memory", "Memory Size", "Memory Capacity", "Total Memory", "RAM")
    maker, server = table.use("Vendor", "Manufacturer"), table.use("Model")
    table.expect_numbers(sockets, cores, all_cores, memory, are_whole=table.unit(memory) in (None, 1, KIB, MIB))
    known: set[str] = set()
    for row in table.rows:
        name = text_in(row, names)
        if not name or name.casefold() in known or is_total(name):
            continue
        known.add(name.casefold())
        number = table.number(row, memory)
        unit = table.unit(memory) or _memory_unit(number or 0.0)
        size = table.size(row, memory, unit)
        if not size:
            findings.assumed("The host's memory isn't given. It was left out.", name, Level.ERROR)
            continue
        if number and table.unit(memory) is None and unit != MIB:
            said = format_bytes(unit).removeprefix("1 ")
            findings.assumed(f"The memory of the host has no unit. {said} was assumed.", name)
        count = int(table.number(row, sockets) or 1) or 1
        each = int(table.number(row, cores) or (table.number(row, all_cores) or 0) / count)
        if not each:
            findings.assumed("The host's cores aren't given. 1 per socket was assumed.", name, Level.WARNING)
        yield ListedHost(
            name,
            text_in(row, cluster),
            " ".join(_TRADE_MARKS.sub("", text_in(row, model)).split()),
            min(count, 64),
            min(each or 1, 1024),
            2 if flag_in(row, threads) else 1,
            size,
            text_in(row, maker),
            text_in(row, server),
        )


def _memory_unit(number: float) -> int:
    """Return the unit that makes a number a plausible server memory size, from 8 GB to 6 TB."""
    return next((unit for unit in (1, KIB, MIB) if number * unit >= 7 * GIB), GIB)


def datastores_in(table: SourceTable, findings: Findings) -> Iterator[ListedDatastore]:
    """Return the datastores of a sheet that can be accessed. Raises AmbiguousNumberError."""
    names, capacity = table.use("Name", "Datastore", "Datastore Name"), table.use("Capacity")
    accessible, hosts = table.use("Accessible"), table.use("Hosts", "Host Names")
    count = table.use("# Hosts", "Number of Hosts")
    table.expect_numbers(capacity, are_whole=table.unit(capacity) in (None, 1, KIB, MIB))
    for row in table.rows:
        name, size = text_in(row, names), table.size(row, capacity, MIB)
        if not size or is_total(name) or (names is not None and not name):
            continue
        if flag_in(row, accessible) is False:
            findings.assumed("The datastore isn't accessible. It doesn't count as storage.", name, Level.WARNING)
            continue
        listed = row[hosts] if hosts is not None and hosts < len(row) else ""
        seen_by = tuple(re.findall(r"[^\s,;]+", listed)) if isinstance(listed, str) else ()
        yield ListedDatastore(name, size, seen_by, len(seen_by) or int(table.number(row, count) or 0))
