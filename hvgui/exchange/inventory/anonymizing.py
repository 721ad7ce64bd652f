"""Anonymizes an inventory: replaces every name, address and note consistently, so that it can be shared.

Only values that can't identify anyone are kept: numbers, states, sizes and Windows keywords. All other text is
replaced, or left out if it isn't needed.

The key, which maps replacements to original names, is a file that the user keeps. With it, a later inventory gets the
same names.

The parts of this module are: the walk through the inventory, the generator of new names (`ReplacedNames`), the rules
for each kind of text, and the tables that give each property its rule. A property without a rule is left out.
"""

import re
import uuid
from collections import Counter
from collections.abc import Callable, Iterable, Iterator
from functools import partial
from pathlib import Path

import msgspec

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import BadState, EndangeredJob, GapCause, Topic
from hvgui.cluster.records.guest_report import guest_addresses
from hvgui.cluster.records.vm_settings import Guest, IntegrationService, ReportedMemoryStatus
from hvgui.cluster.results.incident import IncidentPartKind
from hvgui.cluster.rules.storage.self_hosted_shares import LOOPBACK_SERVERS
from hvgui.cluster.rules.vms.guests import system_of
from hvgui.cluster.values.error_causes import ROW_OF_KEY
from hvgui.cluster.values.windows_paths import plain_path
from hvgui.exchange.files.atomic_write import write_files_atomically
from hvgui.exchange.files.permissions import Privacy
from hvgui.exchange.files.replacing import any_file
from hvgui.exchange.findings import Findings
from hvgui.exchange.inventory.format import enumerations
from hvgui.exchange.inventory.format.powershell_json import (
    InventoryError,
    PsObject,
    Value,
    as_list,
    as_scalar,
    clean_text,
    read_inventory_json,
)
from hvgui.exchange.inventory.format.problem_codes import ANSWER_IDS, barrier_of, error_codes_of, error_id_of
from hvgui.exchange.inventory.format.properties import failed_queries, properties
from hvgui.exchange.inventory.gaps_and_faults.parts import WRITTEN_BY_HVGUI
from hvgui.exchange.inventory.gaps_and_faults.pending_gaps import IS_PARTIAL
from hvgui.exchange.inventory.gaps_and_faults.writing import lost_faults, lost_gaps
from hvgui.exchange.inventory.history.anonymous_events import EventNames, anonymous_excerpt
from hvgui.exchange.inventory.history.incident_logs import INCIDENT_LOGS, excerpt_in, excerpt_table
from hvgui.exchange.inventory.history.loads import OLD_MEANING
from hvgui.exchange.inventory.history.maintenance_events import MEANINGS, MIGRATION_LOG, SETUP_LOG, SYSTEM_LOG
from hvgui.exchange.inventory.reading import inventory_sections, read_inventory
from hvgui.exchange.inventory.sections.standalone import STANDALONE
from hvgui.exchange.inventory.sections.storage_pool import REPAIR_JOB

_MAX_TEXT_LENGTH = 4_096

_SECTIONS = ("cluster", "quorum", "nodes", "hosts", "groups", "resources", "sharedVolumes", "disks", "networks")
_LAST_SECTIONS = ("networkInterfaces", "faultDomains", "storageSystems", "affinityRules", "groupSets", "vms")
_POOL_SECTIONS = ("storagePool", "physicalDisks", "virtualDisks", "storageJobs")
_PROTECTION = ("replicaCertificates", "checkpointEvents")
_HEALTH_SECTIONS = ("volumeStates", "networkNames", "healthFaults", "errorLogs")
_MEASUREMENTS = ("samples", "history", "migrationEvents", "maintenanceEvents", "eventLogs")
_WRITTEN_BY_HVGUI = (OLD_MEANING, WRITTEN_BY_HVGUI)
"""These texts under `collector` are kept, because they tell the import what CPUUsage means."""

_ENUMS = [table for name, table in vars(enumerations).items() if name.isupper() and isinstance(table, dict)]

_USUAL_NAMES = frozenset(("available storage", "cluster group", "file share witness", "cloud witness"))
"""Standard names that every cluster has and that describe an object's purpose."""
_PLAIN = re.compile(
    r"-?\d{1,20}(\.\d{1,9})?( ?[KMGT]i?B)?|(\d+\.)?\d\d:\d\d:\d\d(\.\d+)?|\d{4}-\d\d-\d\dT[\d:.+Z-]+"
    r"|/Date\(-?\d+\)/|KB\d+"
)
_VERSION = re.compile(r"\d{1,2}\.\d{1,2}\.\d{4,6}(\.\d+)?")
_PROCESSOR = re.compile(r"(Intel|AMD|Genuine Intel|QEMU|Virtual)\b[\w ()@.,+/-]{0,100}")
_SYSTEM = re.compile(r"(Microsoft |Hyper-V |Windows |Azure )[\w ().,-]{0,80}")
_SHARE = re.compile(r"\\\\(?:\?\\UNC\\)?([^\\?.][^\\]*)", re.IGNORECASE)
_WINDOWS_GUEST = re.compile(r"Windows (Server 20\d\d( R2)?|1[01]|8\.1)\b")
_ENDINGS = re.compile(r"\.(vhdx?|avhdx?|vhds|iso|vfd|vsv|bin|vmcx|xml)$", re.IGNORECASE)
_VOLUME = re.compile(r"Volume\{([0-9a-f-]+)\}", re.IGNORECASE)
_HOST_ADAPTER = re.compile(r"vEthernet \((.+)\)", re.IGNORECASE)
_PCI = re.compile(r"[\\?]{0,4}PCIP?[\\#]VEN_[0-9A-F]{4}&DEV_[0-9A-F]{4}", re.IGNORECASE)
_PASSED_THROUGH = re.compile(r"Disk (\d+)\b", re.IGNORECASE)
_GUID = re.compile(r"\{?[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}\}?", re.IGNORECASE)
_FAULT_TYPE = re.compile(r"Microsoft\.Health\.(FaultType|EntityType)(\.[A-Za-z0-9]{1,60}){1,6}")
_SECONDS = re.compile(r"\d{1,4}([.,]\d{1,9})?")
_NOT_IN_NUMBERS = re.compile(r"[^\d,.eE+ -]|(?<![\d.])[eE]|\.\d*\.", re.ASCII)
_SERIES = re.compile(
    r"(vm|vhd|vmnetworkadapter|clusternode|volume|physicaldisk)(\.(cpu|memory|iops|throughput|latency|bandwidth|size"
    r"|capacity|storage|usage|guest|host|assigned|pressure|available|total|used|current|maximum|read|write|average"
    r"|inbound|outbound|degraded))+",
    re.IGNORECASE,
)
"""The name of a series of the performance history. Its first word is the kind of object."""

REMOVED_MESSAGE = "Its error message was removed when names were replaced."
KEY_FORMAT = "hvgui-names"
_WORD = re.compile(r"[^\W_]+")


def anonymize_inventory(path: Path, key: NameKey | None = None) -> tuple[bytes, NameKey]:
    """Return the inventory in a file as JSON with its names replaced, and the name key, which extends `key`.

    Raises InventoryError if the file isn't an inventory.
    """
    root = sections_in(path)
    names = names_for(root, key)
    return anonymized(root, names), names.key


def sections_in(path: Path, content: bytes | None = None) -> PsObject:
    """Return the sections of an inventory in a file, or in `content` that has come from it. Raises InventoryError."""
    findings = Findings()
    return inventory_sections(read_inventory_json(path, findings, content), path, findings)


def names_for(root: PsObject, key: NameKey | None) -> ReplacedNames:
    """Return a generator of new names that avoids every word in this inventory."""
    return ReplacedNames(_texts(root), key)


def replaced_name(names: ReplacedNames, section: str, text: str) -> str:
    """Return the name that the `cluster`, or one of the `nodes`, `vms` or `volumes`, gets in an inventory."""
    if section == "volumes":
        return _folder(names, text)
    return _NAME_RULES[section](names, text) or ""


def anonymized(root: PsObject, names: ReplacedNames, indent: int = 1) -> bytes:
    """Return an inventory as JSON with its names replaced. With a negative `indent`, it has no spaces at all."""
    _replace_main_names(names, root)
    inventory: dict[str, Value] = {
        "format": "hvgui-inventory",
        "version": 1,
        "collector": _collector(root),
        "collected": _collected(root),
        "problems": [],
    }
    for mark in (IS_PARTIAL, STANDALONE):
        if root.flag(mark):
            inventory[mark] = True
    offset = root.number("utcOffsetMinutes")
    if offset is not None:
        inventory["utcOffsetMinutes"] = round(offset)
    sections = (
        *_SECTIONS,
        *_LAST_SECTIONS,
        *_POOL_SECTIONS,
        *_PROTECTION,
        *_HEALTH_SECTIONS,
        INCIDENT_LOGS,
        *_MEASUREMENTS,
    )
    for section in (*sections, "shares", "gaps", "faults"):
        value = root.raw(section)
        if value is not None:
            inventory[section] = _section(names, section, value)
    inventory["problems"] = [_problem(names, problem) for problem in root.objects("problems")]
    _add_lost_gaps_and_faults(names, root, inventory)
    return msgspec.json.format(msgspec.json.encode(inventory), indent=indent)


def _add_lost_gaps_and_faults(names: ReplacedNames, root: PsObject, sections: dict[str, Value]) -> None:
    """Add the gaps and faults that the original has, but that anonymizing has hidden.

    For example, an unknown state is left out, and a name loses the space at its end. A check that is unknown for the
    original would then pass for the copy.
    """
    try:
        original = _cluster_in({name: root.raw(name) for name in root.property_names()})
        copy = _cluster_in(sections)
    except InventoryError:
        return  # It answers no question, but can still be shared to find out why.
    faults = as_list(_section(names, "faults", lost_faults(original, copy)))
    for section, entries in (("gaps", lost_gaps(original, copy)), ("faults", faults)):
        if entries:
            sections[section] = [*as_list(sections.get(section)), *entries]


def _cluster_in(sections: dict[str, Value]) -> Cluster:
    return Cluster(read_inventory(Path("inventory.json"), content=msgspec.json.encode(sections)).record)


def event_names(names: ReplacedNames) -> EventNames:
    """Return the replacements for the fields of Windows' events."""
    return EventNames(
        lambda text: _named("name")(names, text) or "", partial(_computer, names), names.guid, names.knows
    )


def _incident_log(names: ReplacedNames, table: dict[str, Value]) -> dict[str, Value]:
    entry = PsObject(table, INCIDENT_LOGS, Findings())
    excerpt = excerpt_in(entry, entry.text("ComputerName"))
    if excerpt is None:
        return {}
    return excerpt_table(anonymous_excerpt(excerpt, event_names(names)))


def _replace_main_names(names: ReplacedNames, root: PsObject) -> None:
    """Replace the names of nodes, VMs and networks first, so that roles and files named after them get the same."""
    for section in ("nodes", "vms", "networks"):
        rule = rule_for(section, "name")
        for entry in root.objects(section):
            name = entry.text("Name", "NodeName", "VMName")
            if rule is not None and name:
                rule(names, name)


def _collector(root: PsObject) -> str:
    text = root.text("collector")
    return text if text in _WRITTEN_BY_HVGUI else "names replaced by hvgui"


def _collected(root: PsObject) -> str | None:
    moment = root.moment("collected")
    return None if moment is None else moment.isoformat()


def _problem(names: ReplacedNames, problem: PsObject) -> Value:
    """Return a problem with its query, on which verdicts depend, but without its message, which can contain names."""
    where = "collector"
    for query in failed_queries(problem.text("where", longest=_MAX_TEXT_LENGTH)):
        if not query.is_only_names or all(map(names.knows, query.names.values())):
            rules: dict[str, Rule] = {"node": _computer, "path": _path, "series": lambda _names, _text: "Series"}
            new = {kind: rules.get(kind, _named("name"))(names, text) for kind, text in query.names.items()}
            where = query.pattern.format_map(new)
            break
    entry: dict[str, Value] = {"where": where, "message": REMOVED_MESSAGE}
    if last_read := problem.moment("LastRead"):
        entry["LastRead"] = last_read.isoformat()
    if barrier := barrier_of(problem):
        entry["cause"] = barrier.value
    if error_id_of(problem) in ANSWER_IDS:
        entry["errorId"] = error_id_of(problem)
    if codes := error_codes_of(problem):
        entry["errorCodes"] = [f"0x{code:08X}" for code in codes]
    if path := problem.text("path", longest=_MAX_TEXT_LENGTH):
        entry["path"] = _path(names, path)
    if problem.has("exists"):
        entry["exists"] = problem.flag("exists")
    return entry


def _section(names: ReplacedNames, section: str, value: Value) -> Value:
    if section in ("cluster", "quorum", "storagePool"):
        if isinstance(value, dict):
            return _object(names, section.lower(), value)
        return {}
    objects = [item for item in as_list(value) if isinstance(item, dict)]
    special_rules = {
        "history": _series,
        "migrationEvents": _migration_event,
        "maintenanceEvents": _maintenance_event,
        "eventLogs": _event_log,
        INCIDENT_LOGS: _incident_log,
    }
    if section in special_rules:
        return [replaced for table in objects if (replaced := special_rules[section](names, table))]
    return [_object(names, section.lower(), table) for table in objects]


def _series(names: ReplacedNames, table: dict[str, Value]) -> dict[str, Value]:
    """Return a series of the performance history, or an empty table for one that Windows doesn't have."""
    entry = PsObject(table, "history", Findings())
    series = entry.text("Series")
    name = entry.text("Name")
    values = entry.raw("Values")
    match = _SERIES.fullmatch(series)
    if match is None:
        return {}
    result: dict[str, Value] = {"Series": series}
    if name:
        replace = {"clusternode": _computer, "volume": _folder}.get(match[1].lower(), _named("name"))
        result["Name"] = replace(names, name)
    result |= _object(names, "history", table)
    if isinstance(values, str):
        result["Values"] = "" if _NOT_IN_NUMBERS.search(values) else values
    elif values is not None:
        result["Values"] = _replaced(names, keep_windows_word, values)
    return result


def _migration_event(names: ReplacedNames, table: dict[str, Value]) -> dict[str, Value]:
    """Return an event. Its Id is its kind, and its properties keep their places."""
    entry = PsObject(table, "migrationEvents", Findings())
    texts = [clean_text(value) for value in as_list(entry.raw("Properties"))]
    replaced: list[Value] = [_event_property(names, text, is_first=index == 0) for index, text in enumerate(texts)]
    return {
        "Id": entry.count("Id"),
        "TimeCreated": _replaced(names, keep_windows_word, entry.raw("TimeCreated")),
        "MachineName": _computer(names, entry.text("MachineName")),
        "Properties": replaced,
    }


def _maintenance_event(names: ReplacedNames, table: dict[str, Value]) -> dict[str, Value]:
    """Return an event of a patch night, or an empty table for a provider that hvgui doesn't know."""
    entry = PsObject(table, "maintenanceEvents", Findings())
    if (provider := entry.text("ProviderName")).lower() not in map(str.lower, MEANINGS):
        return {}
    texts = [clean_text(value) for value in as_list(entry.raw("Properties"))]
    replaced: list[Value] = [_role_or_node(names, text) for text in texts]
    offset = entry.number("UtcOffsetMinutes")
    event = _migration_event(names, {key: value for key, value in table.items() if key.lower() != "properties"})
    return event | {"ProviderName": provider, "Properties": replaced, "UtcOffsetMinutes": offset and round(offset)}


def _role_or_node(names: ReplacedNames, text: str) -> str | None:
    """Replace the name of a role or of a node. Those of nodes are known by now, and may come with their domain."""
    if "." in text and names.knows(text.partition(".")[0]):
        return _computer(names, text)
    return _named("role")(names, text)


def _event_log(names: ReplacedNames, table: dict[str, Value]) -> dict[str, Value]:
    entry = PsObject(table, "eventLogs", Findings())
    if (log := entry.text("LogName")).lower() not in map(str.lower, (SYSTEM_LOG, SETUP_LOG, MIGRATION_LOG)):
        return {}
    oldest = _replaced(names, keep_windows_word, entry.raw("Oldest"))
    return {"MachineName": _computer(names, entry.text("MachineName")), "LogName": log, "Oldest": oldest}


def _event_property(names: ReplacedNames, text: str, *, is_first: bool) -> str:
    """Replace an ID or a name, and keep seconds. The first property is the name of a VM, which may be gone by now."""
    if _GUID.fullmatch(text):
        return names.guid(text)
    if is_first or names.knows(text):
        return names.name(text, "name")
    if _SECONDS.fullmatch(text):
        return text
    if names.knows(text.partition(".")[0]):
        return _computer(names, text)
    return names.name(text, "name")


def _object(names: ReplacedNames, within: str, table: dict[str, Value]) -> dict[str, Value]:
    result: dict[str, Value] = {}
    for name, value in table.items():
        key = name.lower()
        if key in INNER:
            result[name] = _inner(names, key, value)
            continue
        rule = rule_for(within, key)
        if rule is not None:
            result[name] = _replaced(names, rule, value)
    return result


def _inner(names: ReplacedNames, key: str, value: Value) -> Value:
    if isinstance(value, dict):
        return _object(names, key, value)
    return [_object(names, key, item) for item in as_list(value) if isinstance(item, dict)]


def _replaced(names: ReplacedNames, rule: Rule, value: Value) -> Value:
    """Replace every text, except numbers where a rule expects words."""
    if isinstance(value, list):
        return [_replaced(names, rule, item) for item in value]
    plain = as_scalar(value)
    if plain is None or isinstance(plain, bool):
        return plain
    if isinstance(plain, int | float):
        if rule in (keep_windows_word, _quorum_type):
            return plain
        return rule(names, f"{plain:g}")
    return rule(names, plain[:_MAX_TEXT_LENGTH])


def _texts(root: PsObject) -> Iterator[str]:
    """Return every text in the file that will be replaced or left out."""
    waiting: list[Value] = [root.raw(name) for name in root.property_names()]
    while waiting:
        value = waiting.pop()
        if isinstance(value, dict):
            # The values of the history are most of a large file, and they are only numbers.
            waiting.extend(inner for key, inner in value.items() if key.lower() != "values")
        elif isinstance(value, list):
            waiting.extend(value)
        elif isinstance(value, str) and keep_windows_word(_NO_NAMES, value) is None:
            yield value[:_MAX_TEXT_LENGTH]


# New names
class NameKey(msgspec.Struct, omit_defaults=True):
    """The contents of a key file: original names by their replacements."""

    format: str = KEY_FORMAT
    originals: dict[str, str] = {}


class ReplacedNames:
    """Replaces texts by kind. `originals` has all original texts, so that none of their words is used as a new name."""

    def __init__(self, originals: Iterable[str], key: NameKey | None = None) -> None:
        self.key = NameKey() if key is None else key
        self._by_original = {original.casefold(): new for new, original in self.key.originals.items()}
        self._words = {word.casefold() for text in originals for word in _WORD.findall(text) if not word.isdigit()}
        self._addresses = {text.casefold() for text in originals}
        self._counts: Counter[str] = Counter()
        self._networks: dict[str, str] = {}

    def name(self, text: str, kind: str) -> str:
        """Return the new name: `SQL01` of the kind `vm` becomes `vm001`, or the next free one."""
        return self._replacement(text, lambda: self._fresh_name(kind))

    def knows(self, text: str) -> bool:
        """Return whether the text has a replacement already."""
        return text.strip().casefold() in self._by_original

    def guid(self, text: str) -> str:
        """Return the new ID."""
        return self._replacement(text.strip("{}"), lambda: str(uuid.uuid4()))

    def mac(self, text: str) -> str:
        """Return a replacement MAC address that no manufacturer assigns."""
        digits = re.sub(r"[^0-9A-Fa-f]", "", text)
        return self._replacement(digits, self._fresh_mac) if digits.strip("0") else ""

    def address(self, text: str) -> str:
        """Return a replacement address from a test range. Addresses in one network stay together."""
        return self._replacement(text, lambda: self._fresh_address(text))

    def subnet(self, text: str) -> str:
        """Return a replacement subnet that contains the replacements of its addresses."""
        address, _, bits = text.partition("/")
        if bits.isdigit():
            return f"{self.address(address)}/{bits}"
        return self.address(address)

    def _replacement(self, text: str, make: Callable[[], str]) -> str:
        original = text.strip()
        if not original:
            return ""
        new = self._by_original.get(original.casefold())
        if new is None:
            new = make()
            self._by_original[original.casefold()] = new
            self.key.originals[new] = original
        return new

    def _fresh_name(self, kind: str) -> str:
        while True:
            self._counts[kind] += 1
            new = f"{kind}{self._counts[kind]:03d}"
            if new not in self.key.originals and new not in self._words:
                return new

    def _fresh_mac(self) -> str:
        while True:
            self._counts["mac"] += 1
            new = f"02{self._counts['mac']:010X}"
            if new not in self.key.originals and new.casefold() not in self._words:
                return new

    def _fresh_address(self, text: str) -> str:
        is_ipv4 = ":" not in text
        prefix, _, last_part = text.rpartition("." if is_ipv4 else ":")
        host = last_part if is_ipv4 and last_part.isdigit() else str(len(self._by_original) % 65_536)
        while True:
            if prefix not in self._networks:
                self._networks[prefix] = self._fresh_network(is_ipv4=is_ipv4)
            new = self._networks[prefix] + host
            if new not in self.key.originals and new.casefold() not in self._addresses:
                return new
            del self._networks[prefix]

    def _fresh_network(self, *, is_ipv4: bool) -> str:
        """Return the prefix of the next network in the ranges that are reserved for tests and documentation."""
        self._counts["network"] += 1
        number = self._counts["network"]
        if is_ipv4:
            return f"198.{18 + number // 256}.{number % 256}."
        return f"2001:db8:{number:x}::"


_NO_NAMES = ReplacedNames(())


def default_key_path(path: Path) -> Path:
    """Return the usual place of the key to an inventory: `office.key.json` for `office.json`."""
    return path.with_name(f"{path.stem}.key.json")


# Rules
Rule = Callable[[ReplacedNames, str], str | None]
"""Returns the replacement text, or None to leave the text out."""


def word_set(text: str) -> frozenset[str]:
    """Return the words of a text as a set."""
    return frozenset(text.split())


_OTHER_WORDS = word_set(
    """
    true false normal isolated quarantined draininprogress draincompleted drainfailed avoidplacement server
    servercore nanoserver hyper-vserver compression tcpip smb vhd vhdx vhdset 64-bit 32-bit site rack chassis
    node production productiononly standard pause virtualmachine filesharewitness cloudwitness physicaldisk
    clussvc vmms lanmanserver lanmanworkstation msiscsi auto manual disabled ntfs refs csvfs csvfs_ntfs csvfs_refs
    activedirectoryanddns dns connected disconnected information c0130021 fat fat32 exfat
    paused unavailable direct filesystemredirected blockredirected notblockredirected notfilesystemredirected
    nodiskconnectivity storagespacenotattached volumereplicationenabled userrequest incompatiblefilesystemfilter
    incompatiblevolumefilter filesystemtiering bitlockerinitializing filesystemrefs backingupvirtualmachine
    mergingdisks creatingsnapshot ok error nonrecoverableerror nocontact lostcommunication protocolmismatch
    livemigration default servicepack1 servicepack2 guestserviceinterface minimumfeatureset commonclusterfeatureset
    nvme sas sata raid incomplete degraded detached noredundancy suboptimal read-only unspecified
    """
)
_WORDS = frozenset(
    (
        *(key for table in _ENUMS for key in table if isinstance(key, str)),
        *(service.value.replace(" ", "").lower() for service in IntegrationService),
        *(name.replace(" ", "").lower() for row in properties().values() for name in row.bad_values),
        *_OTHER_WORDS,
    )
)
"""Windows keywords, without spaces."""


def _guest_system(_names: ReplacedNames, text: str) -> str | None:
    # A guest can report any text, so only its family or its release of Windows is kept.
    if release := _WINDOWS_GUEST.match(text):
        return release[0]
    return system_of(Guest(text)).name or None


def _guest_address(names: ReplacedNames, text: str) -> str | None:
    # A guest can report any text in place of an address.
    return next(map(names.address, guest_addresses([text])), None)


def _memory_status(_names: ReplacedNames, text: str) -> str:
    if not text or any(text == status.value for status in ReportedMemoryStatus):
        return text
    return ReportedMemoryStatus.OTHER.value


def _named(kind: str) -> Rule:
    def rule(names: ReplacedNames, text: str) -> str:
        if text.strip().lower() in _USUAL_NAMES:
            return text
        return names.name(text, kind)

    return rule


def keep_windows_word(_names: ReplacedNames, text: str) -> str | None:
    """Keep Windows keywords, numbers and dates, and drop all other text."""
    is_keyword = text.replace(" ", "").lower() in _WORDS
    if is_keyword or all(part.strip().lower() in _WORDS for part in text.split(",")):
        return text
    return text if _PLAIN.fullmatch(text.strip()) else None


def _keep_matching(pattern: re.Pattern[str]) -> Rule:
    return lambda _names, text: text if pattern.fullmatch(text.strip()) else None


def _keep_code(_names: ReplacedNames, text: str) -> str | None:
    """Keep the words that hvgui has written for a gap or a fault."""
    codes = (*Topic, *GapCause, *BadState, *IncidentPartKind, *EndangeredJob)
    if text in ROW_OF_KEY or any(text == code.value for code in codes):
        return text
    return None


def _part(names: ReplacedNames, text: str) -> str:
    """Keep a service or a type of fault, and replace any other name."""
    if text.lower() in _OTHER_WORDS or _FAULT_TYPE.fullmatch(text):
        return text
    return names.name(text, "name")


def _kind_of_role(names: ReplacedNames, text: str) -> str:
    return keep_windows_word(names, text) or "Other"


def _quorum_type(names: ReplacedNames, text: str) -> str:
    """Keep an unknown type unknown. Without any, the import would conclude it from the witness."""
    if not text.strip():
        return ""
    return keep_windows_word(names, text) or "Other"


def _computer(names: ReplacedNames, text: str) -> str:
    """Replace a computer name, treating it as the same with or without its domain."""
    short, _, domain = text.strip().partition(".")
    node = names.name(short, "node")
    return f"{node}.{_domain(names, domain)}" if domain else node


def _domain(names: ReplacedNames, text: str) -> str:
    return f"{names.name(text, 'domain')}.example" if text.strip() else ""


def _adapter(names: ReplacedNames, text: str) -> str:
    """Replace an adapter name. It contains the name of its virtual switch, which is used to find the network."""
    match = _HOST_ADAPTER.fullmatch(text.strip())
    if match:
        return f"vEthernet ({names.name(match[1], 'network')})"
    return names.name(text, "adapter")


def _guids(names: ReplacedNames, text: str) -> str:
    return ";".join(names.guid(guid) for guid in text.split(";"))


def _node_id(names: ReplacedNames, text: str) -> str:
    return text if text.isdigit() else names.guid(text)


def _path(names: ReplacedNames, text: str) -> str:
    """Replace a path folder by folder, so that files stay together in their folders and on their volumes."""
    match = _PASSED_THROUGH.match(text)
    if match:
        return f"Disk {match[1]}"
    path = plain_path(text)
    start = ""
    if share := _SHARE.match(path):
        start = "\\\\" + _server(names, share[1])
        path = path[share.end() :]
    return start + "\\".join(_folder(names, part) for part in path.split("\\"))


def _server(names: ReplacedNames, text: str) -> str:
    """Replace the server of a share, so that Health still recognizes it as a node, a VM, a role or the domain."""
    if text.lower() in LOOPBACK_SERVERS:
        return text
    if address := _guest_address(names, text):
        return address
    short, _, domain = text.partition(".")
    if not domain:
        return names.name(short, "server")
    if names.knows(text):
        return _domain(names, text)
    return f"{names.name(short, 'server')}.{_domain(names, domain)}"


def _folder(names: ReplacedNames, part: str) -> str:
    if part in ("", "?", ".") or re.fullmatch(r"[a-z]:|clusterstorage(\.[0-9]{3})?", part.lower()):
        return part
    volume = _VOLUME.fullmatch(part)
    if volume:
        return f"Volume{{{names.guid(volume[1])}}}"
    if ending := _ENDINGS.search(part):
        return names.name(part[: ending.start()], "file") + ending[0]
    return names.name(part, "folder")


def _job(names: ReplacedNames, text: str) -> str:
    """Keep whether a storage job is a repair, and replace the name of its virtual disk."""
    match = REPAIR_JOB.fullmatch(text.strip())
    if match is None:
        return names.name(text, "job")
    if match[1]:
        return f"{names.name(match[1], 'volume')}-{match[2]}"
    return match[2]


def _pci_device(_names: ReplacedNames, text: str) -> str | None:
    """Keep the make and model of a device, and drop what identifies the individual device."""
    match = _PCI.match(text)
    return match[0] if match else None


def _integration_service(_names: ReplacedNames, text: str) -> str:
    """Keep the ID of one of Hyper-V's own services. Any other may identify a product."""
    return text if text.upper() in {service.guid for service in IntegrationService} else "0"


# The rule of each property
_RULES_BY_PROPERTY: dict[str, Rule] = {
    **dict.fromkeys(
        ("computername", "pscomputername", "ownernode", "node", "nodes", "preferredowners", "possibleowners"), _computer
    ),
    "domain": _domain,
    **dict.fromkeys(("path", "parentpath", "friendlyvolumename", "volumename", "paths", "sharepath"), _path),
    **dict.fromkeys(("configurationlocation", "snapshotfilelocation", "smartpagingfilepath"), _path),
    **dict.fromkeys(("virtualharddiskpath", "virtualmachinepath"), _path),
    **dict.fromkeys(("encryptioncertificate", "signingcertificate", "tpmcertificates"), _named("certificate")),
    **dict.fromkeys(("fibrechannelsans", "virtualsans"), _named("san")),
    "configurationowners": _computer,
    **dict.fromkeys(("ipaddress", "address", "defaultipgateway"), ReplacedNames.address),
    **dict.fromkeys(("parentpaths", "missingparent"), _path),
    **dict.fromkeys(("primaryservername", "replicaservername"), _computer),
    **dict.fromkeys(("certificatethumbprint", "thumbprint"), _named("certificate")),
    "ipaddresses": _guest_address,
    "subnet": ReplacedNames.subnet,
    **dict.fromkeys(("macaddress", "macaddressminimum"), ReplacedNames.mac),
    "smbiosbiosversion": _named("firmware"),
    **dict.fromkeys(("faulttype", "part"), _part),
    **dict.fromkeys(("migrationnetworkorder", "migrationexcludenetworks"), _guids),
    **dict.fromkeys(("id", "vmid", "vmids", "parentsnapshotid"), _node_id),
    "volumes": _folder,
    **dict.fromkeys(("topic", "cause", "kind", "partkind", "causekey", "sparedjobs"), _keep_code),
    "notes": _named("note"),
    "antiaffinityclassnames": _named("class"),
    **dict.fromkeys(("preferredsite", "faultdomain", "parentname", "location", "site", "rack"), _named("place")),
    **dict.fromkeys(("ownergroup", "groups", "groupnames"), _named("role")),
    **dict.fromkeys(("providernames", "providers"), _named("set")),
    **dict.fromkeys(("quorumresource", "clusterdisks", "clusterdisk"), _named("disk")),
    "virtualdisk": _named("volume"),
    "serialnumber": _named("serial"),
    "uniqueid": _named("drive"),
    **dict.fromkeys(("network", "switchname"), _named("network")),
    **dict.fromkeys(("adapter", "description", "netconnectionid", "netadapterinterfacedescriptions"), _adapter),
    "netadapternames": _adapter,
    "component": _integration_service,
    "grouptype": _kind_of_role,
    "quorumtype": _quorum_type,
    "version": lambda names, text: _keep_matching(_VERSION)(names, text) or keep_windows_word(names, text),
    "integrationservicesversion": _keep_matching(_VERSION),
    "caption": _keep_matching(_SYSTEM),
    "guestsystem": _guest_system,
    "memorystatus": _memory_status,
    "instanceid": _pci_device,
    "locationpath": _keep_matching(re.compile(r"PCIROOT\([0-9A-F]{1,4}\)(#PCI\([0-9A-F]{4}\)){1,20}", re.IGNORECASE)),
    "classcode": _keep_matching(re.compile("[0-9A-F]{4}")),
    "videocontroller": _named("gpu"),
    "systemdrive": _keep_matching(re.compile("[A-Za-z]:")),
}
"""The rule for a text, by lowercase property name."""
_TECHNICAL = word_set(
    """
    owncpupercent hasnoharddrives
    clusterfunctionallevel s2denabled dynamicquorum witnessdynamicweight samesubnetdelay samesubnetthreshold
    crosssubnetdelay crosssubnetthreshold crosssitedelay crosssitethreshold routehistorylength resiliencylevel
    resiliencydefaultperiod quarantinethreshold quarantineduration maximumparallelmigrations
    setsmbbandwidthlimit smbbandwidthlimitfactor autobalancermode autobalancerlevel clusterenforcedantiaffinity
    drainonshutdown movetypethreshold state enabledstate statusinformation drainstatus nodeweight dynamicweight
    resourcetype priority autofailbacktype failoverthreshold failoverperiod failbackwindowstart
    failbackwindowend resiliencyperiod coldstartsetting maintenancemode redirectedaccess faultstate size
    freespace usedspace iswitness role metric automatic autometric type totalphysicalmemory numberofprocessors
    csdversion osarchitecture operatingsystemsku installationtype hotfixid numberofcores
    numberoflogicalprocessors secondleveladdresstranslationextensions speed logicalprocessorcount memorycapacity
    clockoffsetseconds rebootpending rebootrequired auoptions noautoupdate started startmode numberpaths ispersistent
    numberofconnections mediaconnectstate mtusize localport filesystem stateinfo filesystemredirectedioreason amount
    eventid
    blockredirectedioreason statuskerberos statusdns administrativeaccesspoint perceivedseverity code
    numaspanningenabled virtualmachinemigrationenabled maximumvirtualmachinemigrations maximumstoragemigrations
    virtualmachinemigrationperformanceoption useanynetworkformigration switchtype allowmanagementos
    embeddedteamingenabled vlanid category bytespersecond uptime generation processorcount cpuusage
    memorystartup memoryassigned memorydemand memoryminimum memorymaximum dynamicmemoryenabled isclustered
    heartbeat automaticstartaction automaticstartdelay automaticstopaction automaticcriticalerroraction
    automaticcriticalerroractiontimeout checkpointtype startup minimum maximum buffer reserve relativeweight
    ruletype startupsetting startupdelaytrigger startupcount startupdelay isglobal
    softantiaffinity lockedfrommoving filesystemtype primaryoperationalstatus
    assignabledevices gpupartitions partitioncount guestisdomaincontroller replicationmode iscoregroup
    replicationstate replicationhealth lastreplicationtime replicationfrequencysec lastsuccessfulbackuptime
    snapshottype isautomaticcheckpoint hiddenlinks unlistedfiles ispresent notafter timecreated lastread islastknown
    count compatibilityformigrationenabled compatibilityformigrationmode controllertype
    controllernumber controllerlocation disknumber
    supportpersistentreservations vhdformat vhdtype filesize parentfilesizes enabled islegacy connected ticks
    totalseconds
    tpmenabled ishostguarded exists automaticcheckpointsenabled
    partofdomain memorytotal logicalprocessors scsicontrollers exposevirtualizationextensions
    clustermonitored dynamicmacaddressenabled defaultmovetype
    allocatedsize healthstatus operationalstatus virtualdiskrepairqueuedepth isassumed slotnumber mediatype bustype
    usage footprintonpool provisioningtype resiliencysettingname numberofdatacopies physicaldiskredundancy
    faultdomainawareness jobstate bytestotal bytesprocessed percentcomplete drive isrebuild
    totaliops totalbytespersecond trunkvlanids privatevlanids
    start seconds cpupercent availablememory assignedmemory readiops writeiops readbytespersecond writebytespersecond
    networkbytespersecond stepseconds peak percentile95 hostreserve creationtime
    """
)
"""Properties whose values are numbers, Booleans or Windows keywords."""
_NAME_RULES: dict[str, Rule] = {
    "cluster": _named("cluster"),
    "nodes": _computer,
    "hosts": _computer,
    "processors": _keep_matching(_PROCESSOR),
    "gpus": _named("gpu"),
    "partitionablegpus": _pci_device,
    "switches": _named("network"),
    "services": keep_windows_word,
    "netadapters": _adapter,
    "networknames": _named("name"),
    "volumestates": _named("disk"),
    "groups": _named("role"),
    "resources": _named("resource"),
    "sharedvolumes": _named("disk"),
    "partition": _path,
    "disks": _named("disk"),
    "networks": _named("network"),
    "networkinterfaces": _named("interface"),
    "faultdomains": _named("place"),
    "storagesystems": _named("storage"),
    "affinityrules": _named("rule"),
    "groupsets": _named("set"),
    "vms": _named("vm"),
    "virtualmachines": _named("vm"),
    "checkpoints": _named("checkpoint"),
    "harddrives": _named("file"),
    "networkadapters": _named("adapter"),
    "integrationservices": keep_windows_word,
    "storagejobs": _job,
    "faults": _named("name"),
}
"""The rule for `Name`, by the list or object that contains it."""
_FRIENDLY_NAME_RULES: dict[str, Rule] = {"storagepool": _named("pool"), "virtualdisks": _named("volume")}
INNER = word_set(
    """
    computersystem operatingsystem updates processors adapters vmhost migrationnetworks gpus switches smbbandwidthlimits
    replication replicateddisks
    restart services systemvolume bios mpiodisks iscsisessions netadapters migrationports events
    tpmguardians numanodes drives
    sharedvolumeinfo partition memory processor harddrives harddiskdrives dvddrives networkadapters
    integrationservices vms virtualmachines dismounteddevices partitionablegpus assigneddevices checkpoints tiers
    """
)
"""Properties that are objects, or lists of them."""


def rule_for(within: str, key: str) -> Rule | None:
    """Return the rule for a lowercase property of an object in `within`, or None if the property is left out."""
    if key in ("name", "vmname", "nodename"):
        return _NAME_RULES.get(within)
    if key == "id" and within == "events":
        return keep_windows_word
    if key == "friendlyname":
        return _FRIENDLY_NAME_RULES.get(within)
    if key == "manufacturer" and within == "processors":
        return _keep_matching(re.compile("GenuineIntel|AuthenticAMD|Intel|AMD"))
    return keep_windows_word if key in _TECHNICAL else _RULES_BY_PROPERTY.get(key)


def read_key(path: Path) -> NameKey:
    """Read a key. Raises InventoryError if the file isn't a key."""
    try:
        key = msgspec.json.decode(path.read_bytes(), type=NameKey)
    except OSError as error:
        raise InventoryError(f"Can't read the key {path}: {(error.strerror or str(error)).lower()}.") from None
    except msgspec.MsgspecError, UnicodeDecodeError:
        key = NameKey("")
    if key.format != KEY_FORMAT:
        raise InventoryError(f"{path.name} isn't an anonymization key. Select another key file.")
    return key


def write_key(key: NameKey, path: Path) -> None:
    """Save a key so that only its owner can read it. It must extend the one at that path. Raises OSError."""
    content = msgspec.json.format(msgspec.json.encode(key), indent=1)
    write_files_atomically({path: content}, Privacy.SECRET, any_file)
