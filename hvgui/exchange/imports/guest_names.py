"""Guests as other programs name them (a CIM number, `windows9Server64Guest`, `Windows2016_64`, `win2k16`, plain text),
by the names that hvgui's catalogue of systems knows."""

from __future__ import annotations

import re
from collections.abc import Iterable

from hvgui.cluster.guest_systems import system_of
from hvgui.cluster.machines import Guest
from hvgui.cluster.one_line import one_line

_CIM = {
    1: "Other",
    18: "Windows NT",
    21: "NetWare",
    29: "Solaris",
    30: "Solaris",
    36: "Linux",
    42: "FreeBSD",
    58: "Windows 2000",
    67: "Windows XP",
    69: "Windows Server 2003",
    70: "Windows Server 2003",
    71: "Windows XP",
    72: "Windows XP",
    73: "Windows Vista",
    74: "Windows Vista",
    76: "Windows Server 2008",
    77: "Windows Server 2008",
    78: "FreeBSD",
    79: "Red Hat Enterprise Linux",
    80: "Red Hat Enterprise Linux",
    81: "Solaris",
    82: "SUSE Linux",
    83: "SUSE Linux",
    84: "SUSE Linux Enterprise Server",
    85: "SUSE Linux Enterprise Server",
    86: "NetWare",
    89: "Mandriva Linux",
    90: "Mandriva Linux",
    91: "TurboLinux",
    92: "TurboLinux",
    93: "Ubuntu",
    94: "Ubuntu",
    95: "Debian",
    96: "Debian",
    **dict.fromkeys(range(97, 102), "Linux"),
    102: "Other",
    103: "Windows Server 2008 R2",
    104: "VMware ESXi",
    105: "Windows 7",
    106: "CentOS",
    107: "CentOS",
    108: "Oracle Linux",
    109: "Oracle Linux",
    111: "Windows Server 2008 R2",
    112: "Windows Server 2012",
    113: "Windows 8",
    114: "Windows 8",
    115: "Windows Server 2012 R2",
    116: "Windows 8.1",
    117: "Windows 8.1",
    118: "Windows Server 2016",
    119: "Windows 10",
    120: "Windows 10",
}
"""CIM_OperatingSystem.OSType, up to the version 2.52 of the schema; 111 is Small Business Server 2011."""
_CODE_NAMES = (
    ("2022srvnext", "Windows Server 2025"),
    ("2019srvnext", "Windows Server 2022"),
    ("windows9server", "Windows Server 2016"),
    ("windows8server", "Windows Server 2012"),
    ("windows7server", "Windows Server 2008 R2"),
    ("longhorn", "Windows Server 2008"),
    ("winnet", "Windows Server 2003"),
    ("windows9", "Windows 10"),
)
"""VMware's names for these systems, which differ from the names they were released under."""
_SERVER = re.compile(r"(?:win|microsoft|^w).*?(?:20|2k)(00|03|3|08|8|11|12|16|19|22|25)\.?(r2)?")
_CLIENT = re.compile(r"(?:win|microsoft)[a-z]*(vista|xp|nt|11|10|8\.?1|8|7)")
_OTHERS = (
    ("solaris", "Solaris"),
    ("redhat", "Red Hat Enterprise Linux"),
    ("rhel", "Red Hat Enterprise Linux"),
    ("ubuntu", "Ubuntu"),
    ("debian", "Debian"),
    ("centos", "CentOS"),
    ("fedora", "Fedora"),
    ("sles", "SUSE Linux Enterprise Server"),
    ("suse", "SUSE Linux"),
    ("oracle", "Oracle Linux"),
    ("rocky", "Rocky Linux"),
    ("alma", "AlmaLinux"),
    ("photon", "Photon OS (Linux)"),
    ("coreos", "CoreOS (Linux)"),
    ("crx", "Photon OS (Linux)"),
    ("amazon", "Amazon Linux"),
    ("gentoo", "Gentoo Linux"),
    ("archlinux", "Arch Linux"),
    ("asianux", "Asianux Linux"),
    ("linux", "Linux"),
    ("freebsd", "FreeBSD"),
    ("netware", "NetWare"),
    ("vmkernel", "VMware ESXi"),
    ("esxi", "VMware ESXi"),
)
_SAYS_NOTHING = ("kind of installed guest", "guest operating system", "operating system installed")


def guest_called(texts: Iterable[str], cim: str = "") -> str | None:
    """Return the operating system that the first suitable text names, or else the CIM number. None: unknown."""
    told = [one_line(text).strip() for text in texts]
    told = [text for text in told if text and not any(part in text.lower() for part in _SAYS_NOTHING)]
    for text in told:
        name = _known(text)
        if name is not None:
            return name
    number = _CIM.get(int(cim[:6])) if cim.isascii() and cim.isdecimal() else None
    if number not in (None, "Other"):
        return number
    plain = next((text for text in told if " " in text or text.istitle()), None)
    return plain.removeprefix("Microsoft ") if plain else number


def unnamed_guest(generation: int) -> Guest:
    """Return the guest to assume if its operating system is unknown: the first server that runs in each generation."""
    return Guest() if generation == 1 else Guest("Windows Server 2012 R2")


def guest_with_drivers(system: str | None, generation: int = 1) -> Guest:
    """Return a guest with this operating system. Windows includes the drivers from 2008 R2 on, others need them
    installed."""
    guest = Guest(system) if system else unnamed_guest(generation)
    return Guest(guest.system, integration_components=system_of(guest).components == "built in")


def _known(text: str) -> str | None:
    packed = re.sub(r"[^a-z0-9.]", "", text.lower())
    code = next((name for part, name in _CODE_NAMES if part in packed), None)
    if code is not None:
        return code
    server = _SERVER.search(packed)
    if server is not None:
        year = {"00": "2000", "11": "2008"}.get(server[1], f"20{server[1]:0>2}")
        release = " R2" if server[2] or server[1] == "11" else ""
        return "Windows 2000" if year == "2000" else f"Windows Server {year}{release}"
    client = _CLIENT.search(packed)
    if client is not None:
        return {"vista": "Windows Vista", "xp": "Windows XP", "nt": "Windows NT", "81": "Windows 8.1"}.get(
            client[1], f"Windows {client[1]}"
        )
    name = next((name for part, name in _OTHERS if part in packed), None)
    # A user's description is more specific than the family: "CentOS 7 (64-bit)".
    return text if name is not None and " " in text and system_of(Guest(text)) == system_of(Guest(name)) else name
