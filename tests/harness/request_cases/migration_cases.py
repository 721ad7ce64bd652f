"""For each condition of Migrate, a change of the realistic inventory that breaks it for ERP's way from OAK to ELM."""

from collections.abc import Callable
from copy import deepcopy
from pathlib import Path
from typing import Any, NamedTuple

from made_up.cluster import Json
from made_up.hardware import LINUX, dvd_drive

from hvgui import Lab
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import GIB
from hvgui.requests.migration.live_migration import LiveMigrate
from tests.harness.inventories.kept_imports import load_lab
from tests.harness.inventories.realistic_inventory import (
    host_entry,
    realistic_inventory,
    vm_entry,
    write_realistic_inventory,
)

ERP, WEB = VmId(0), VmId(1)
OAK, ELM, ASH = NodeId(0), NodeId(1), NodeId(2)
MIGRATION = LiveMigrate(ERP, ELM)
Change = Callable[[Json], object]


class MigrationCase(NamedTuple):
    outcome: str
    """`refused`, `warned` or `unknown`."""
    words: str
    """A part of the sentence."""
    changes: tuple[Change, ...] = ()
    fix: str = ""
    release: str = "2022"
    is_busy: bool = False
    """Whether WEB is already migrating to ELM."""

    def inventory(self) -> Json:
        content = realistic_inventory(self.release)
        for change in self.changes:
            change(content)
        return content

    def lab(self, folder: Path) -> Lab:
        lab = load_lab(write_realistic_inventory(folder, self.inventory()))
        if self.is_busy:
            lab.ask(LiveMigrate(WEB, ELM))
        return lab


def of_vm(name: str = "ERP", **values: Any) -> Change:
    return lambda content: vm_entry(content, name).update(deepcopy(values))


def of_host(part: str = "", name: str = "ELM", **values: Any) -> Change:
    """Return a change of a node, of one of its objects, or of all in one of its lists."""

    def change(content: Json) -> None:
        entries: Any = host_entry(content, name)
        if part:
            entries = entries[part]
        if isinstance(entries, dict):
            entries = [entries]
        for entry in entries:
            entry.update(deepcopy(values))

    return change


def _of_row(section: str, row: int, **values: Any) -> Change:
    return lambda content: content[section][row].update(deepcopy(values))


def _excluding(*rows: int) -> Change:
    def change(content: Json) -> None:
        content["cluster"]["MigrationExcludeNetworks"] = ";".join(content["networks"][row]["Id"] for row in rows)

    return change


def _slow_management(content: Json) -> None:
    for host in content["hosts"]:
        host["Adapters"][0]["Speed"] = 10**9


def _private_switch(content: Json) -> None:
    for host in content["hosts"]:
        host["Switches"].append({"Name": "Lab", "SwitchType": "Private"})
    vm_entry(content, "ERP")["NetworkAdapters"].append({"SwitchName": "Lab", "ClusterMonitored": True})


def _workgroup(content: Json) -> None:
    for host in content["hosts"]:
        host["ComputerSystem"].update(Domain="WORKGROUP", PartOfDomain=False)


def _vlan(content: Json) -> None:
    vm_entry(content, "ERP")["NetworkAdapters"][0]["VlanId"] = 30


LARGE = of_vm(MemoryStartup=160 * GIB, MemoryAssigned=160 * GIB)
NO_SPANNING = of_host("VMHost", NumaSpanningEnabled=False)
_OLDER_NODE = of_host("OperatingSystem", Version="10.0.17763", Caption="Microsoft Windows Server 2019 Datacenter")
_GONE_ISO = dvd_drive("SCSI", 0, 1, r"C:\ClusterStorage\Volume1\setup.iso") | {"Exists": False}
_TPM = of_vm(TpmEnabled=True, TpmGuardians=[{"EncryptionCertificate": "E1", "SigningCertificate": "51"}])
_NO_TIME = of_vm(IntegrationServices=[{"Name": "Time Synchronization", "Enabled": False}])

CASES = {
    "M1": MigrationCase(
        "refused", "ERP needs 160", (LARGE, of_vm("SQL", MemoryStartup=99 * GIB, MemoryAssigned=99 * GIB))
    ),
    "M2": MigrationCase("refused", "lacks features", (of_host("Processors", Name="Intel(R) Xeon(R) CPU E5-2680 v3"),)),
    "M3": MigrationCase("warned", "ELM has different firmware", (of_host("Bios", SMBIOSBIOSVersion="2.1"),)),
    "M4": MigrationCase("refused", "version is 10.0", (_OLDER_NODE,)),
    "M5": MigrationCase(
        "refused", "no virtual switch", (of_host("Switches", Name="Lab", SwitchType="Private"),), "Add the switch"
    ),
    "M6": MigrationCase("warned", "isn't external on ELM", (of_host("Switches", SwitchType="Private"),)),
    "M7": MigrationCase("refused", "protected adapter on Lab", (_private_switch,), "Turn off Protected network"),
    "M8": MigrationCase(
        "refused", "a.iso", (of_vm(DvdDrives=[dvd_drive("SCSI", 0, 1, r"D:\a.iso")]),), "Eject the ISO"
    ),
    "M9": MigrationCase("warned", "setup.iso", (of_vm(DvdDrives=[_GONE_ISO]),), "Eject the ISO"),
    "M9 share": MigrationCase("unknown", "a.iso", (of_vm(DvdDrives=[dvd_drive("SCSI", 0, 1, r"\\nas\iso\a.iso")]),)),
    "M10": MigrationCase("refused", "certificates", (_TPM, of_host(name="OAK", TpmCertificates=["E1", "51"]))),
    "M11": MigrationCase("refused", "Fabric", (of_vm(FibreChannelSans=["Fabric"]),)),
    "M12": MigrationCase(
        "refused", "possible owner", (_of_row("resources", 0, ConfigurationOwners=["OAK"]),), "Allow ELM"
    ),
    "M12 paused": MigrationCase("refused", "paused", (_of_row("nodes", 1, State="Paused"),), "Resume ELM"),
    "M13": MigrationCase("warned", "ERP is busy with a backup", (of_vm(OperationalStatus=[2, 32776]),)),
    "M14": MigrationCase(
        "refused",
        "already involved",
        (lambda content: content["cluster"].update(MaximumParallelMigrations=1),),
        is_busy=True,
    ),
    "M15": MigrationCase("warned", "off on ELM", (of_host("VMHost", VirtualMachineMigrationEnabled=False),)),
    "M15 source": MigrationCase(
        "warned", "off on OAK", (of_host("VMHost", "OAK", VirtualMachineMigrationEnabled=False),)
    ),
    "M16": MigrationCase("refused", "every network is excluded", (_excluding(0, 1, 2),), "Allow all networks"),
    "M17": MigrationCase("warned", "Nothing listens", (of_host(MigrationPorts=[]),)),
    "M18": MigrationCase("warned", "The time on ELM", (of_host(ClockOffsetSeconds=900),)),
    "M19": MigrationCase("warned", "in a workgroup", (_workgroup,)),
    "M20": MigrationCase("warned", "a NUMA node has 128", (LARGE, NO_SPANNING)),
    "M20 processors": MigrationCase(
        "refused", "48 processors", (of_vm(ProcessorCount=48), NO_SPANNING), release="2025"
    ),
    "M20 estimated": MigrationCase(
        "warned", "estimated 40", (of_vm(ProcessorCount=48), NO_SPANNING, of_host(NumaNodes=None)), release="2025"
    ),
    "M20 before 2025": MigrationCase("unknown", "free memory of each", (of_vm(ProcessorCount=48), NO_SPANNING)),
    "M21": MigrationCase("warned", "Cluster A has 10", (_slow_management, _excluding(1, 2)), "Use network Cluster A"),
    "M22": MigrationCase("unknown", "no running VM on ELM uses VLAN 30", (_vlan,)),
    "M23": MigrationCase("warned", "new MAC address", (of_vm(GuestSystem=LINUX),)),
    "M23 time": MigrationCase("warned", "The clock of ERP", (_NO_TIME,), "Turn on time synchronization"),
    "M24": MigrationCase("unknown", "12.2605", (of_host("OperatingSystem", Caption="Microsoft Azure Stack HCI"),)),
    "M25": MigrationCase("unknown", "Only a try shows that", ()),
}
"""Each name begins with the condition's key."""
