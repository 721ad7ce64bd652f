"""Reads RVTools exports, and the host and datastore sheets of similar tools.

Versions differ: sizes are called `MB` up to 4.0 and `MiB` later, columns come and go, and administrators add their own.
With `-DBColumnNames`, headings begin with the name of their sheet. Nutanix Collector writes much the same sheets. Only
vInfo is required. VMs are matched between sheets by their ids, or else by their names.
"""

import re
from collections.abc import Callable, Iterable, Iterator, Sequence

import msgspec

from hvgui.cluster.records.events import Level
from hvgui.cluster.rules.knowledge.stand_ins import StandIns
from hvgui.cluster.values.units import GIB, KIB, MIB, format_bytes
from hvgui.exchange.files.csv_files import AmbiguousNumberError, heading_key
from hvgui.exchange.findings import MEMORY_ASSUMED, PROCESSORS_ASSUMED, Findings
from hvgui.exchange.tables.table import (
    MAX_BYTES,
    MAX_VMS,
    ColumnUse,
    ListedDatastore,
    ListedDisk,
    ListedHost,
    ListedInventory,
    ListedVm,
    ReadingProgress,
    Rows,
    SheetUse,
    SourceTable,
    TableError,
    Tables,
    VmLimit,
    column_letters,
    flag_in,
    is_total,
    larger_of,
    note_implausible,
    text_in,
    too_many_rows,
    unit_of,
    uses_memory,
)

MAX_DISKS_PER_VM = 256
_SHEET = re.compile(r"(.*[-_. ])??(?:rvtools_)?(?:tab)?(v[a-z]+)", re.IGNORECASE)
"""`vInfo`, `RVTools_tabvInfo`, `site1_RVTools_tabvInfo`."""
_NAMES = ("VM", "VM Name", "Name")
_VCPUS = ("CPUs", "Num CPU", "vCPU", "vCPUs", "# CPU")
_CLUSTERS = ("Cluster", "Cluster Name")
_GUIDS = ("VM UUID", "UUID")
_COUNTED_BY = (_NAMES, ("Powerstate",), _CLUSTERS, _GUIDS, ("Template",), ("SRM Placeholder",))
"""The columns of vInfo that tell whether a row counts toward the limit on VMs."""
_COMMON_HEADINGS = (*_NAMES, "Host", "Cluster", "Datacenter", "Powerstate", "Template")
_KEYS = ("VM UUID", "VM ID", "Object ID", "MOID", "UUID")
_SOURCE = ("VI SDK UUID", "VI SDK Server")
"""For files with exports of several vCenters, where IDs such as `vm-12` occur in each."""
_STANDARD_VINFO_COLUMN = re.compile(
    r"vinfo(?!.*(?:annotation|notes|tags)).*|(?:boot(?:req|delay|retry|bios)|visdk|osaccording|clusterrule|suspend|network#?\d).*|"
    r"(?:ft|ha|hw)(?:state|role|latency|bandwidth|sec.?latency|restart.*|isolation.*|vmmon.*|version|upgrade.*|target)|"
    r"config(?:status|checksum)|dnsname|(?:connection|guest)state|heartbeat|consolidationneeded|poweron|creationdate|"
    r"changeversion|overallcpureadiness|activememory|nics|disks|totaldiskcapacity|fixedpassthruhotplug|minrequired.*|"
    r"latencysensitivity|opnotificationtimeout|enableuuid|cbt|primaryipaddress|nummonitors|videoram|resourcepool|"
    r"folder(?:id)?|vapp|dasprotection|vmfailoverinprogress|unshared|rebootpoweroff|efisecureboot|path|"
    r"(?:log|snapshot)directory|datacenter|customizationinfo|guestdetaileddata|smbiosuuid"
)
"""The columns that RVTools writes and that don't change what a VM needs. Any other one may."""
_STANDARD_SHEETS = frozenset(
    f"v{name}"
    for names in (
        "info cpu memory disk partition network cd usb floppy snapshot tool source rp cluster",
        "host hba nic switch port datastore multipath license fileinfo health metadata",
    )
    for name in names.split()
)
"""As `sheet_names` writes them."""
_HEADINGS_OF_EXPORTS = (
    {"visdkserver"},
    {"visdkuuid"},
    {"vm", "powerstate"},
    {"vm", "vmuuid"},
    {"vm", "vmid"},
    {"vm", "cpus"},
    {"vm", "sizemib"},
    {"vm", "sizemb"},
    {"vm", "capacitymib"},
    {"vm", "capacitymb"},
    {"vmname", "uuid"},
    {"vmname", "moid"},
    {"host", "#memory"},
    {"name", "capacitymib", "freemib"},
    {"name", "capacitymb", "freemb"},
)
"""A sheet of an export has all headings of one of these sets."""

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


def sheet_names(tables: Tables) -> dict[str, str]:
    """Return the RVTools sheets among these tables: their actual names by their lowercase standard names."""
    return _sheets_among(tables.names)


def _sheets_among(names: Iterable[str]) -> dict[str, str]:
    sheets: dict[str, str] = {}
    for name in names:
        match = _SHEET.fullmatch(name)
        if match is not None:
            sheets.setdefault(match[2].lower().removesuffix("s"), name)
    return sheets


def exports_in(tables: Tables) -> list[dict[str, str]]:
    """Return the sheets of each export, as `sheet_names` does. The sheets of one export share a prefix."""
    by_prefix: dict[str, list[str]] = {}
    for name in tables.names:
        if (match := _SHEET.fullmatch(name)) is not None:
            by_prefix.setdefault((match[1] or "").casefold(), []).append(name)
    exports = [sheets for names in by_prefix.values() if "vinfo" in (sheets := _sheets_among(names))]
    return [sheet_names(tables)] if len(exports) == 1 else exports


def is_vinfo(headings: Sequence[str]) -> bool:
    """Whether a table has vInfo's own columns, whatever it is called."""
    keys = {heading_key(heading) for heading in headings}
    return {"vm", "powerstate", "template"} <= keys or "vinfovmname" in keys


def is_sheet_of_export(table: SourceTable) -> bool:
    """Return whether a table has both the name and the headings of a sheet of an export."""
    sheet = next(iter(_sheets_among([table.name])), "")
    if sheet not in _STANDARD_SHEETS:
        return False
    keys = {heading_key(heading) for heading in table.headings}
    has_database_names = sum(key.startswith(sheet) for key in keys) > len(keys) / 2
    return has_database_names or any(headings <= keys for headings in _HEADINGS_OF_EXPORTS)


def is_rvtools(tables: Tables) -> bool:
    """Return whether the tables are an RVTools export."""
    return "vinfo" in sheet_names(tables)


def read_rvtools(
    tables: Tables, told: ReadingProgress = lambda _: None, vinfo: str = "", limit: VmLimit | None = None
) -> ListedInventory:
    """Return the VMs and hosts of all exports, or of the one whose vInfo has that name. Raises TableError."""
    exports = exports_in(tables)
    findings = Findings()
    if vinfo:
        others = [export["vinfo"] for export in exports if export["vinfo"] != vinfo]
        exports = [export for export in exports if export["vinfo"] == vinfo] or [{"vinfo": vinfo}]
        if others:
            findings.doubt(", ".join(others[:5]), "This is another export. To read it too, open the folder.")
    elif len(exports) > 1:
        findings.note(tables.title, f"There are {len(exports)} exports. They were read together.")
    parts = [_ExportReader(tables, told, sheets, findings, limit).read() for sheets in exports]
    # An export that is present twice, or was made on two days, must not duplicate anything.
    vms: list[ListedVm] = []
    custom_cells: list[dict[str, object]] = []
    for part in parts:
        known = {_identity(vm): place for place, vm in enumerate(vms)}
        for vm, cells in zip(part.vms, part.custom_cells, strict=True):
            place = known.get(_identity(vm))
            if place is not None:
                findings.assumed("The VM is in several exports. It was counted once.", vm.name, Level.WARNING)
                vms[place] = larger_of(vms[place], vm)
                custom_cells[place] |= cells
            else:
                vms.append(vm)
                custom_cells.append(cells)
    hosts = {host.name.casefold(): host for part in parts for host in part.hosts}
    datastores: list[ListedDatastore] = []
    for index, part in enumerate(parts):
        datastores += [datastore for datastore in part.datastores if not _is_in(datastore, parts[:index])]
    columns = [column for part in parts for column in part.columns]
    read = {column.sheet for column in columns}
    return ListedInventory(
        tables.title,
        tuple(vms),
        tuple(hosts.values()),
        sum(datastore.capacity_bytes for datastore in datastores if datastore.host_count != 1),
        findings.gathered(),
        tuple(datastores),
        (*columns, *(ColumnUse(name, "") for name in tables.names if name not in read)),
        sheets=(SheetUse(" and ".join(export["vinfo"] for export in exports), is_read=True, vms=len(vms)),),
        custom_cells=tuple(custom_cells) if any(custom_cells) else (),
    )


def _identity(vm: ListedVm) -> tuple[str, str]:
    return vm.name, vm.guid or vm.cluster or vm.host


def _is_in(datastore: ListedDatastore, parts: Sequence[ListedInventory]) -> bool:
    return any(
        (other.name, other.hosts) == (datastore.name, datastore.hosts) for part in parts for other in part.datastores
    )


def _is_separator(name: str, heading: str) -> bool:
    return is_total(name) or name == heading


def _vm_counter(info: SourceTable, limit: VmLimit) -> Callable[[Rows], None]:
    """Return a function that counts the VMs in rows of vInfo, and raises TableError when there are too many."""
    *places, template, placeholder = (info.place(*names) for names in _COUNTED_BY)
    heading = text_in(info.headings, places[0])

    def count_vms(rows: Rows) -> None:
        for row in rows:
            name, state, cluster, guid = (text_in(row, place) for place in places)
            is_on = uses_memory(state, "Powerstate")
            is_vm = name and (is_on is not None or not _is_separator(name, heading))
            if is_vm and not flag_in(row, template) and not flag_in(row, placeholder):
                limit.count((name, guid or cluster), cluster, is_on=is_on is not False)

    return count_vms


class _VmValues(msgspec.Struct):
    """The values of one VM, collected sheet by sheet."""

    name: str
    info: dict[str, str]
    vcpus: int = 0
    memory_mib: float = 0.0
    provisioned_mib: float = 0.0
    used_mib: float = 0.0
    is_on: bool = True
    is_template: bool = False
    disks: list[ListedDisk] = []
    networks: list[str] = []
    busy: float | None = None
    active_mib: float | None = None
    custom_cells: dict[str, object] = {}


class _ExportReader:
    def __init__(
        self,
        tables: Tables,
        on_sheet: ReadingProgress,
        sheets: dict[str, str],
        findings: Findings,
        limit: VmLimit | None,
    ) -> None:
        self._tables = tables
        self._on_sheet = on_sheet
        self._sheets = sheets
        self._findings = findings
        self._limit = limit
        self._read_tables: list[SourceTable] = []
        self._machines: list[_VmValues] = []
        self._by_key: dict[str, _VmValues] = {}

    def read(self) -> ListedInventory:
        """Read all sheets in turn."""
        try:
            self._read_info()
            self._read_processors()
            self._read_memory()
            self._read_disks()
            self._read_networks()
            hosts = tuple(self._hosts())
            table = self._table("vdatastore", "Capacity")
            datastores = () if table is None else tuple(datastores_in(table, self._findings))
        except AmbiguousNumberError as error:
            raise TableError(f"{self._tables.title}: a number {error}. Export it again as a workbook.") from None
        vms = tuple(note_implausible(self._listed(machine), self._findings) for machine in self._machines)
        columns = tuple(
            ColumnUse(table.name, heading, "used" if place in table.used else "")
            for table in self._read_tables
            for place, heading in enumerate(table.headings)
            if heading
        )
        custom = tuple(machine.custom_cells for machine in self._machines)
        return ListedInventory(
            self._tables.title, vms, hosts, datastores=datastores, columns=columns, custom_cells=custom
        )

    # Sheets of VMs

    def _table(self, sheet: str, *numbers: str) -> SourceTable | None:
        """Return a sheet, with the names of its numeric columns."""
        if sheet not in self._sheets:
            return None
        self._on_sheet(self._sheets[sheet])
        known = (*_COMMON_HEADINGS, *_KEYS, *numbers)
        table = self._tables.table(self._sheets[sheet], (*known, *(sheet + name for name in known)))
        if table is not None:
            table.know_without(sheet)
            if sheet == "vinfo":
                self._check_size(table)
            places = [table.place(name) for name in numbers]
            table.expect_numbers(*places, are_whole=all((table.unit(place) or 1) <= MIB for place in places))
            self._read_tables.append(table)
        return table

    def _check_size(self, info: SourceTable) -> None:
        """Refuse a vInfo with too many VMs, if possible before it is read."""
        if self._limit is not None:
            columns = (info.place(*names) for names in _COUNTED_BY)
            info.check_first_vms(self._tables.title, self._limit, _vm_counter(info, self._limit), columns)
        info.check_length(self._tables.title)

    def _read_info(self) -> None:
        table = self._table("vinfo", "CPUs", "Memory", "Provisioned", "In Use")
        names = table.use(*_NAMES) if table is not None else None
        if table is None or names is None:
            raise TableError(f"{self._tables.title}: vInfo has no column 'VM'. Export all sheets with RVTools again.")
        texts = _text_columns(table)
        power = table.use("Powerstate")
        template = table.use("Template")
        placeholder = table.use("SRM Placeholder")
        vcpus = table.use(*_VCPUS)
        memory = table.use("Memory", "Size MiB", "Memory Size")
        provisioned = table.use("Provisioned", "Total disk capacity")
        used = table.use("In Use")
        networks = [table.use(f"Network #{number}", f"Network {number}") for number in range(1, 9)]
        keys = self._keys(table)
        custom = _custom_columns(table)
        count_vms = None if self._limit is None else _vm_counter(table, self._limit)
        for row in table.rows:
            name = text_in(row, names)
            state = text_in(row, power)
            is_on = uses_memory(state, "Powerstate")
            if not name:
                continue
            if is_on is None and _is_separator(name, table.headings[names]):
                self._findings.loss(name, "This row is a total or a separator, not a VM. It was left out.")
                continue
            if flag_in(row, placeholder):
                self._findings.assumed("The VM is a Site Recovery Manager placeholder. It was left out.", name)
                continue
            if is_on is None and state:
                self._warn(f"The state '{state}' is unknown. The VM was treated as running.", name)
            is_template = flag_in(row, template)
            if is_template is None and (template_text := text_in(row, template)):
                self._warn(f"Template is '{template_text}', which is unknown. It was treated as a VM.", name)
            machine = _VmValues(
                name,
                {key: text_in(row, place) for key, place in texts.items()},
                vcpus=int(table.number(row, vcpus) or 0),
                memory_mib=_mib(table, row, memory),
                provisioned_mib=_mib(table, row, provisioned),
                used_mib=_mib(table, row, used),
                is_on=is_on is not False,
                is_template=bool(is_template),
                networks=[network for place in networks if (network := text_in(row, place))],
                custom_cells={
                    heading: row[place]
                    for place, heading in custom
                    if place < len(row) and row[place] not in ("", None)
                },
            )
            self._machines.append(machine)
            if count_vms is not None:
                count_vms((row,))
            for key in (*keys(row), _name_key(name)):
                self._by_key.setdefault(key, machine)
            if len(self._machines) > MAX_VMS:
                raise too_many_rows(self._tables.title)
        if not self._machines:
            raise TableError(f"{self._tables.title}: vInfo contains no VMs. Export the VMs again with RVTools.")

    def _warn(self, assumption: str, vm: str) -> None:
        self._findings.assumed(assumption, vm, Level.WARNING)

    def _keys(self, table: SourceTable) -> Callable[[Sequence[object]], list[str]]:
        """Return the keys that identify a row's VM, most reliable first."""
        places = [place for name in _KEYS if (place := table.use(name)) is not None]
        source = table.use(*_SOURCE)

        def keys(row: Sequence[object]) -> list[str]:
            ids = [text for place in places if (text := text_in(row, place))]
            server = text_in(row, source)
            return [*(f"{identifier} of {server}" for identifier in ids if server), *ids]

        return keys

    def _rows_with_vms(self, table: SourceTable) -> Iterator[tuple[_VmValues, Sequence[object]]]:
        """Return the rows of a sheet, each with its VM."""
        names = table.use(*_NAMES)
        keys = self._keys(table)
        for row in table.rows:
            machine = next((self._by_key[key] for key in keys(row) if key in self._by_key), None)
            machine = machine or self._by_key.get(_name_key(text_in(row, names)))
            if machine is not None:
                yield machine, row

    def _read_processors(self) -> None:
        table = self._table("vcpu", "CPUs", "Max", "Overall")
        if table is None:
            return
        count = table.use(*_VCPUS)
        maximum = table.use("Max")
        overall = table.use("Overall")
        for machine, row in self._rows_with_vms(table):
            machine.vcpus = machine.vcpus or int(table.number(row, count) or 0)
            megahertz = table.number(row, maximum) or 0.0
            if megahertz > 0 and machine.is_on:
                machine.busy = min(1.0, max(0.0, (table.number(row, overall) or 0.0) / megahertz))

    def _read_memory(self) -> None:
        table = self._table("vmemory", "Size", "Active", "Consumed")
        if table is None:
            return
        size = table.use("Size")
        active = table.use("Active")
        for machine, row in self._rows_with_vms(table):
            machine.memory_mib = machine.memory_mib or _mib(table, row, size)
            machine.active_mib = _mib(table, row, active) or None

    def _read_disks(self) -> None:
        """Read disk sizes from vDisk. Used space is given for the whole VM, or else by its guest's partitions."""
        self._read_partitions()
        table = self._table("vdisk", "Capacity")
        if table is None:
            return
        size = table.use("Capacity")
        thin = table.use("Thin", "Thin Provisioned")
        for machine, row in self._rows_with_vms(table):
            capacity = table.size(row, size, MIB)
            if capacity > 0 and len(machine.disks) < MAX_DISKS_PER_VM:
                machine.disks.append(ListedDisk(capacity, 0, flag_in(row, thin) is not False))

    def _read_partitions(self) -> None:
        if all(machine.used_mib for machine in self._machines):
            return
        table = self._table("vpartition", "Capacity", "Consumed")
        if table is None:
            return
        consumed = table.use("Consumed")
        unknown = {id(machine) for machine in self._machines if not machine.used_mib}
        for machine, row in self._rows_with_vms(table):
            if id(machine) in unknown:
                machine.used_mib += _mib(table, row, consumed)

    def _read_networks(self) -> None:
        table = self._table("vnetwork")
        if table is None:
            return
        network = table.use("Network", "Port Group")
        seen: set[int] = set()
        for machine, row in self._rows_with_vms(table):
            if id(machine) not in seen:
                seen.add(id(machine))
                machine.networks = []
            machine.networks.append(text_in(row, network))

    def _listed(self, machine: _VmValues) -> ListedVm:
        """Return the finished VM. Missing processors or memory are assumed, and reported as findings."""
        if not machine.vcpus:
            self._findings.assumed(
                f"The VM's number of processors isn't specified. {StandIns.vm_processors} was assumed.",
                machine.name,
                Level.WARNING,
                PROCESSORS_ASSUMED,
            )
        if not machine.memory_mib:
            self._findings.assumed(
                f"The VM's memory isn't specified. {format_bytes(StandIns.vm_memory_bytes)} was assumed.",
                machine.name,
                Level.WARNING,
                MEMORY_ASSUMED,
            )
        disks = self._disks(machine)
        return ListedVm(
            name=machine.name,
            vcpus=max(1, min(machine.vcpus or StandIns.vm_processors, 4096)),
            memory_bytes=_bytes(machine.memory_mib) or StandIns.vm_memory_bytes,
            disks=disks,
            cluster=machine.info["cluster"],
            host=machine.info["host"],
            system=machine.info["tools"] or machine.info["system"],
            networks=tuple(machine.networks),
            guid=machine.info["guid"],
            generation=2 if machine.info["firmware"].casefold() == "efi" else 1,
            is_on=machine.is_on,
            is_template=machine.is_template,
            busy_share=machine.busy,
            used_memory_bytes=None if machine.active_mib is None else _bytes(machine.active_mib),
            is_memory_known=bool(machine.memory_mib),
            are_vcpus_known=bool(machine.vcpus),
        )

    def _disks(self, machine: _VmValues) -> tuple[ListedDisk, ...]:
        """Return the disks from vDisk with their shares of the used space, or else one with the size from vInfo."""
        used = _bytes(machine.used_mib)
        if not machine.disks:
            size = _bytes(max(machine.provisioned_mib, machine.used_mib))
            if not size:
                self._findings.assumed("The VM's disks aren't specified. It was imported without disks.", machine.name)
                return ()
            self._findings.assumed(
                "The VM's disks aren't listed. One disk with the size in vInfo was assumed.", machine.name
            )
            return (ListedDisk(size, min(used, size)),)
        total_bytes = sum(disk.size_bytes for disk in machine.disks)
        share = min(1.0, used / total_bytes)
        disks = []
        for disk in machine.disks:
            used_bytes = round(disk.size_bytes * share) if disk.is_thin else disk.size_bytes
            disks.append(ListedDisk(disk.size_bytes, used_bytes, disk.is_thin))
        return tuple(disks)

    # Hosts and datastores

    def _hosts(self) -> Iterator[ListedHost]:
        table = self._table("vhost", *HOST_HEADINGS)
        hosts = [] if table is None else list(hosts_in(table, self._findings))
        yield from hosts
        known = {host.name.casefold() for host in hosts}
        missing = {vm.info["host"].casefold() for vm in self._machines if vm.info["host"]} - known
        if known and missing:
            self._findings.doubt(
                "vHost",
                f"VMs run on {len(missing):,} hosts that vHost doesn't list. These hosts aren't among the nodes.",
            )
        elif not known:
            yield from self._hosts_of_clusters()

    def _hosts_of_clusters(self) -> Iterator[ListedHost]:
        """Without vHost, create as many identical hosts as vCluster counts, sharing its processors and memory."""
        table = self._table("vcluster", "NumHosts", "NumCpuCores", "TotalMemory")
        if table is None:
            return
        names = table.use("Name", "Cluster")
        hosts = table.use("NumHosts", "# Hosts")
        cores = table.use("NumCpuCores")
        memory = table.use("TotalMemory")
        for row in table.rows:
            name = text_in(row, names)
            count = min(4_096, int(table.number(row, hosts) or 0))
            size = _bytes(table.number(row, memory))
            if not name or not count or not size:
                continue
            cores_per_host = max(1, int((table.number(row, cores) or count) / count))
            self._findings.doubt(
                name,
                "The export has no vHost sheet. The hosts were assumed to be identical, with the totals in vCluster.",
            )
            for number in range(1, count + 1):
                yield ListedHost(f"{name}-{number:02d}", name, "", 1, cores_per_host, 1, size // count)


def _bytes(mib: float | None) -> int:
    """Convert a size in RVTools' unit to bytes."""
    return min(MAX_BYTES, round((mib or 0.0) * MIB))


def _text_columns(table: SourceTable) -> dict[str, int | None]:
    """Return the columns of vInfo whose texts are kept as they are."""
    return {
        "cluster": table.use(*_CLUSTERS),
        "host": table.use("Host", "ESX Host", "Host Name"),
        "system": table.use("OS according to the configuration file", "OS", "Guest OS"),
        "tools": table.use("OS according to the VMware Tools", "OS Tools"),
        "guid": table.use(*_GUIDS),
        "firmware": table.use("Firmware"),
    }


def _custom_columns(table: SourceTable) -> list[tuple[int, str]]:
    """Return the places and headings of the unused columns of vInfo that RVTools doesn't write itself."""
    return [
        (place, heading or f"column {column_letters(place)}")
        for place, heading in enumerate(table.headings)
        if place not in table.used and not _STANDARD_VINFO_COLUMN.fullmatch(heading_key(unit_of(heading)[0]))
    ]


def _mib(table: SourceTable, row: Sequence[object], place: int | None) -> float:
    """Return a size in RVTools' unit, converting it if its heading or cell names another unit."""
    return table.size(row, place, MIB) / MIB


def _name_key(name: str) -> str:
    """Return a key for a VM's name that can't collide with an ID."""
    return f"name {name.casefold()}" if name else ""


def is_host_sheet(name: str) -> bool:
    """Return whether a sheet lists hosts, by its name."""
    return _HOST_SHEET.fullmatch(heading_key(name)) is not None


def hosts_in(table: SourceTable, findings: Findings) -> Iterator[ListedHost]:
    """Return the hosts of a sheet, each once. Raises AmbiguousNumberError."""
    names = table.use("Host", "Host Name", "Name", "Node", "Computer Name")
    cluster = table.use("Cluster", "Cluster Name")
    model = table.use("CPU Model", "CPU Description", "Processor")
    sockets = table.use("# CPU", "CPU Sockets", "Sockets", "NumCpu", "CPUs")
    cores = table.use("Cores per CPU", "Cores per Socket")
    all_cores = table.use("# Cores", "CPU Cores", "NumCpuCores", "Cores")
    threads = table.use("HT Active")
    memory = table.use("# Memory", "Memory", "Memory Size", "Memory Capacity", "Total Memory", "RAM")
    maker = table.use("Vendor", "Manufacturer")
    server = table.use("Model")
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
            findings.assumed("The host's memory isn't specified. It was left out.", name, Level.ERROR)
            continue
        if number and table.unit(memory) is None and unit != MIB:
            unit_name = format_bytes(unit).removeprefix("1 ")
            findings.assumed(f"The memory of the host has no unit. {unit_name} was assumed.", name)
        count = int(table.number(row, sockets) or 1) or 1
        cores_per_socket = int(table.number(row, cores) or (table.number(row, all_cores) or 0) / count)
        if not cores_per_socket:
            findings.assumed("The host's cores aren't specified. 1 per socket was assumed.", name, Level.WARNING)
        yield ListedHost(
            name,
            text_in(row, cluster),
            " ".join(_TRADE_MARKS.sub("", text_in(row, model)).split()),
            min(count, 64),
            min(cores_per_socket or 1, 1024),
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
    names = table.use("Name", "Datastore", "Datastore Name")
    capacity = table.use("Capacity")
    accessible = table.use("Accessible")
    hosts = table.use("Hosts", "Host Names")
    count = table.use("# Hosts", "Number of Hosts")
    table.expect_numbers(capacity, are_whole=table.unit(capacity) in (None, 1, KIB, MIB))
    for row in table.rows:
        name = text_in(row, names)
        size = table.size(row, capacity, MIB)
        if not size or is_total(name) or (names is not None and not name):
            continue
        if flag_in(row, accessible) is False:
            findings.assumed("The datastore isn't accessible. It wasn't counted as storage.", name, Level.WARNING)
            continue
        listed = row[hosts] if hosts is not None and hosts < len(row) else ""
        seen_by = tuple(re.findall(r"[^\s,;]+", listed)) if isinstance(listed, str) else ()
        yield ListedDatastore(name, size, seen_by, len(seen_by) or int(table.number(row, count) or 0))
