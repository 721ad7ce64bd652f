"""What each text in an inventory is: a name or address, which is replaced when the inventory is shared, or a number or
a word of Windows, which stays."""

from __future__ import annotations

import re
from collections.abc import Callable

from hvgui.cluster.vm_settings import IntegrationService
from hvgui.exchange import enumerations
from hvgui.exchange.replaced_names import ReplacedNames

Rule = Callable[[ReplacedNames, str], str | None]
"""Returns the replacement text, or None to leave the text out."""


def words_in(text: str) -> frozenset[str]:
    """A list of words as a set."""
    return frozenset(text.split())


_ENUMS = [table for name, table in vars(enumerations).items() if name.isupper() and isinstance(table, dict)]
_OTHER_WORDS = words_in(
    """
    true false normal isolated quarantined draininprogress draincompleted drainfailed avoidplacement server
    servercore nanoserver hyper-vserver compression tcpip smb vhd vhdx vhdset 64-bit 32-bit site rack chassis
    node production productiononly standard pause virtualmachine filesharewitness cloudwitness physicaldisk
    livemigration default servicepack1 servicepack2 guestserviceinterface minimumfeatureset commonclusterfeatureset
    """
)
_WORDS = frozenset(
    (
        *(key for table in _ENUMS for key in table if isinstance(key, str)),
        *(one.value.replace(" ", "").lower() for one in IntegrationService),
        *_OTHER_WORDS,
    )
)
"""Windows keywords, without spaces."""
_USUAL_NAMES = frozenset(("available storage", "cluster group", "file share witness", "cloud witness"))
"""Standard names that every cluster has and that describe an object's purpose."""
_PLAIN = re.compile(
    r"-?\d{1,20}(\.\d{1,9})?( ?[KMGT]i?B)?|(\d+\.)?\d\d:\d\d:\d\d(\.\d+)?|\d{4}-\d\d-\d\dT[\d:.+Z-]+"
    r"|/Date\(-?\d+\)/|KB\d+"
)
_VERSION = re.compile(r"\d{1,2}\.\d{1,2}\.\d{4,6}(\.\d+)?")
_PROCESSOR = re.compile(r"(Intel|AMD|Genuine Intel|QEMU|Virtual)\b[\w ()@.,+/-]{0,100}")
_SYSTEM = re.compile(r"(Microsoft |Hyper-V |Windows |Azure )[\w ().,-]{0,80}")
_ENDINGS = re.compile(r"\.(vhdx?|avhdx?|vhds|iso|vfd|vsv|bin|vmcx|xml)$", re.IGNORECASE)
_VOLUME = re.compile(r"Volume\{([0-9a-f-]+)\}", re.IGNORECASE)
_HOST_ADAPTER = re.compile(r"vEthernet \((.+)\)", re.IGNORECASE)
_PCI = re.compile(r"[\\?]{0,4}PCIP?[\\#]VEN_[0-9A-F]{4}&DEV_[0-9A-F]{4}", re.IGNORECASE)
_PASSED_THROUGH = re.compile(r"Disk (\d+)\b", re.IGNORECASE)


def _named(kind: str) -> Rule:
    def rule(names: ReplacedNames, text: str) -> str:
        return text if text.strip().lower() in _USUAL_NAMES else names.name(text, kind)

    return rule


def word(_names: ReplacedNames, text: str) -> str | None:
    """Keep Windows keywords, numbers and dates, and drop all other text."""
    is_known = text.replace(" ", "").lower() in _WORDS or all(
        part.strip().lower() in _WORDS for part in text.split(",")
    )
    return text if is_known or _PLAIN.fullmatch(text.strip()) else None


def _like(pattern: re.Pattern[str]) -> Rule:
    return lambda _names, text: text if pattern.fullmatch(text.strip()) else None


def _kind_of_role(names: ReplacedNames, text: str) -> str:
    return word(names, text) or "Other"


def _computer(names: ReplacedNames, text: str) -> str:
    """Replace a computer name, treating it as the same with or without its domain."""
    short, _, domain = text.strip().partition(".")
    return names.name(short, "node") + (f".{_domain(names, domain)}" if domain else "")


def _domain(names: ReplacedNames, text: str) -> str:
    return f"{names.name(text, 'domain')}.example" if text.strip() else ""


def _adapter(names: ReplacedNames, text: str) -> str:
    """Replace an adapter name. It contains the name of its virtual switch, which is used to find the network."""
    match = _HOST_ADAPTER.fullmatch(text.strip())
    return f"vEthernet ({names.name(match[1], 'network')})" if match else names.name(text, "adapter")


def _guids(names: ReplacedNames, text: str) -> str:
    return ";".join(names.guid(one) for one in text.split(";"))


def _node_id(names: ReplacedNames, text: str) -> str:
    return text if text.isdigit() else names.guid(text)


def _path(names: ReplacedNames, text: str) -> str:
    """Replace a path folder by folder, so that files stay together in their folders and on their volumes."""
    match = _PASSED_THROUGH.match(text)
    if match:
        return f"Disk {match[1]}"
    return "\\".join(_folder(names, part) for part in text.replace("/", "\\").split("\\"))


def _folder(names: ReplacedNames, part: str) -> str:
    if part in ("", "?", ".") or part.lower() == "clusterstorage" or re.fullmatch("[A-Za-z]:", part):
        return part
    volume = _VOLUME.fullmatch(part)
    if volume:
        return f"Volume{{{names.guid(volume[1])}}}"
    ending = _ENDINGS.search(part)
    stem = part[: ending.start()] if ending else part
    return names.name(stem, "file" if ending else "folder") + (ending[0] if ending else "")


def _pci_device(_names: ReplacedNames, text: str) -> str | None:
    """Keep the make and model of a device, and drop what identifies the individual device."""
    match = _PCI.match(text)
    return match[0] if match else None


_EVERYWHERE: dict[str, Rule] = {
    **dict.fromkeys(
        ("computername", "pscomputername", "ownernode", "node", "preferredowners", "possibleowners"), _computer
    ),
    **dict.fromkeys(("domain",), _domain),
    **dict.fromkeys(("path", "parentpath", "friendlyvolumename", "volumename", "paths", "sharepath"), _path),
    **dict.fromkeys(("ipaddress", "address", "defaultipgateway"), ReplacedNames.address),
    "subnet": ReplacedNames.subnet,
    "macaddress": ReplacedNames.mac,
    **dict.fromkeys(("migrationnetworkorder", "migrationexcludenetworks"), _guids),
    **dict.fromkeys(("id", "vmid", "parentsnapshotid"), _node_id),
    "notes": _named("note"),
    "antiaffinityclassnames": _named("class"),
    **dict.fromkeys(("preferredsite", "faultdomain", "parentname", "location", "site", "rack"), _named("place")),
    **dict.fromkeys(("ownergroup", "groups", "groupnames"), _named("role")),
    **dict.fromkeys(("providernames", "providers"), _named("set")),
    **dict.fromkeys(("quorumresource", "clusterdisks"), _named("disk")),
    **dict.fromkeys(("network", "switchname"), _named("network")),
    **dict.fromkeys(("adapter", "description", "netconnectionid", "netadapterinterfacedescriptions"), _adapter),
    "netadapternames": _adapter,
    "component": lambda _names, text: text if text.upper() in {one.guid for one in IntegrationService} else "0",
    "grouptype": _kind_of_role,
    "version": lambda names, text: _like(_VERSION)(names, text) or word(names, text),
    "integrationservicesversion": _like(_VERSION),
    **dict.fromkeys(("caption", "guestsystem"), _like(_SYSTEM)),
    "instanceid": _pci_device,
    "locationpath": _like(re.compile(r"PCIROOT\([0-9A-F]{1,4}\)(#PCI\([0-9A-F]{4}\)){1,20}", re.IGNORECASE)),
    "classcode": _like(re.compile("[0-9A-F]{4}")),
    "videocontroller": _named("gpu"),
    "systemdrive": _like(re.compile("[A-Za-z]:")),
}
"""The rule for a text, by lowercase property name."""
_TECHNICAL = words_in(
    """
    clusterfunctionallevel s2denabled dynamicquorum witnessdynamicweight samesubnetdelay samesubnetthreshold
    crosssubnetdelay crosssubnetthreshold crosssitedelay crosssitethreshold routehistorylength resiliencylevel
    resiliencydefaultperiod quarantinethreshold quarantineduration maximumparallelmigrations
    setsmbbandwidthlimit smbbandwidthlimitfactor autobalancermode autobalancerlevel clusterenforcedantiaffinity
    drainonshutdown movetypethreshold state enabledstate statusinformation drainstatus nodeweight dynamicweight
    quorumtype resourcetype priority autofailbacktype failoverthreshold failoverperiod failbackwindowstart
    failbackwindowend resiliencyperiod coldstartsetting maintenancemode redirectedaccess faultstate size
    freespace usedspace iswitness role metric automatic autometric type totalphysicalmemory numberofprocessors
    csdversion osarchitecture operatingsystemsku installationtype hotfixid numberofcores
    numberoflogicalprocessors secondleveladdresstranslationextensions speed logicalprocessorcount memorycapacity
    numaspanningenabled virtualmachinemigrationenabled maximumvirtualmachinemigrations maximumstoragemigrations
    virtualmachinemigrationperformanceoption useanynetworkformigration switchtype allowmanagementos
    embeddedteamingenabled vlanid category bytespersecond uptime generation processorcount cpuusage
    memorystartup memoryassigned memorydemand memoryminimum memorymaximum dynamicmemoryenabled isclustered
    heartbeat automaticstartaction automaticstartdelay automaticstopaction automaticcriticalerroraction
    automaticcriticalerroractiontimeout checkpointtype startup minimum maximum buffer reserve relativeweight
    ruletype startupsetting startupdelaytrigger startupcount startupdelay isglobal
    assignabledevices gpupartitions partitioncount guestisdomaincontroller replicationmode iscoregroup
    count compatibilityformigrationenabled compatibilityformigrationmode controllertype
    controllernumber controllerlocation disknumber
    supportpersistentreservations vhdformat vhdtype filesize enabled islegacy connected ticks totalseconds
    clustermonitored dynamicmacaddressenabled defaultmovetype
    """
)
"""Properties whose values are numbers, Booleans or Windows keywords."""
_NAMES: dict[str, Rule] = {
    "cluster": _named("cluster"),
    "nodes": _computer,
    "hosts": _computer,
    "processors": _like(_PROCESSOR),
    "gpus": _named("gpu"),
    "partitionablegpus": _pci_device,
    "switches": _named("network"),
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
    "integrationservices": word,
}
"""The rule for `Name`, by the list or object that contains it."""
INNER = words_in(
    """
    computersystem operatingsystem updates processors adapters vmhost migrationnetworks gpus switches smbbandwidthlimits
    sharedvolumeinfo partition memory processor harddrives harddiskdrives dvddrives networkadapters
    integrationservices vms virtualmachines dismounteddevices partitionablegpus assigneddevices checkpoints
    """
)
"""Properties that are objects, or lists of them."""


def rule_for(within: str, key: str) -> Rule | None:
    """Return the rule for a lowercase property of an object in `within`, or None if the property is left out."""
    if key in ("name", "vmname", "nodename"):
        return _NAMES.get(within)
    if key == "manufacturer" and within == "processors":
        return _like(re.compile("GenuineIntel|AuthenticAMD|Intel|AMD"))
    return word if key in _TECHNICAL else _EVERYWHERE.get(key)
