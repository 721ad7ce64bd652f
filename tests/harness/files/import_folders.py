"""Synthetic export folders for import tests, in the formats of hvgui, Hyper-V and other hypervisors."""

import io
import tarfile
import uuid
from collections.abc import Mapping
from pathlib import Path
from xml.sax.saxutils import escape

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.storage import Controller, DiskContents, DiskKind, Partition, PartitionStyle, VirtualDisk
from hvgui.cluster.records.vm_settings import Scheduling
from hvgui.cluster.records.vms import Priority, VirtualMachine, VmState
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import GIB, MIB
from hvgui.exchange.export.configuration import IDE, SCSI
from hvgui.exchange.export.plan import plan_export
from hvgui.exchange.export.writing import export_vm
from hvgui.exchange.vhd.vhd_format import VhdType
from hvgui.exchange.vhd.writing import create_disk
from hvgui.requests.vms.snapshots import ApplySnapshot, TakeSnapshot
from tests.harness.engine.memory_labs import MemoryLab
from tests.harness.engine.storage_labs import VOLUME1, busy_guest, storage_record

VM = VmId(0)


def stopped_vm(*, saved: bool = True) -> VirtualMachine:
    """Return a VM that is saved or off, with two disks, an adapter, preferences and notes."""
    system = VirtualDisk(
        "system0.vhd",
        8 * GIB,
        DiskKind.DYNAMIC,
        64 * MIB,
        path="C:\\ClusterStorage\\Volume1\\VM00\\system0.vhd",
        volume=VOLUME1,
        contents=DiskContents(PartitionStyle.MBR, (Partition(4 * GIB, "NTFS", "System", "C", used_bytes=GIB),)),
    )
    data = VirtualDisk(
        "data.vhd",
        64 * MIB,
        DiskKind.FIXED,
        64 * MIB + 512,
        path="C:\\ClusterStorage\\Volume1\\VM00\\data.vhd",
        controller=Controller.SCSI,
        controller_location=3,
        volume=VOLUME1,
    )
    return replace(
        busy_guest(),
        state=VmState.SAVED if saved else VmState.OFF,
        saved_bytes=2 * MIB if saved else 0,
        assigned_bytes=0,
        disks=(system, data),
        notes="It has\nnotes",
        tags=("web",),
        priority=Priority.HIGH,
        preferred_owners=(NodeId(1),),
        possible_owners=(NodeId(0), NodeId(1)),
        scheduling=Scheduling(weight=200),
    )


def world_with_snapshots(*, saved: bool = True) -> MemoryLab:
    """Return the VM with a chain of two snapshots, reverted to the first."""
    lab = MemoryLab(storage_record(stopped_vm(saved=saved)))
    for name in ("one", "two"):
        lab.ask(TakeSnapshot(VM, name))
    lab.ask(ApplySnapshot(VM, 1))
    return lab


def exported(cluster: Cluster, into: Path, vm: VmId = VM, *, configuration_only: bool = False) -> Path:
    """Export the VM into a new folder, and return the folder of the export."""
    into.mkdir(parents=True, exist_ok=True)
    return export_vm(plan_export(cluster, vm, configuration_only=configuration_only), into)


def with_vm(record: ClusterRecord, vm: VirtualMachine) -> Cluster:
    """Return the cluster with the imported VM added, as the engine would but instantly."""
    number = max((one.id for one in record.vms), default=-1) + 1
    adapters = tuple(
        one if one.mac else replace(one, mac=f"00-15-5D-77-{number % 256:02X}-{place:02X}")
        for place, one in enumerate(vm.adapters)
    )
    return Cluster(replace(record, vms=(*record.vms, replace(vm, id=VmId(number), adapters=adapters))))


def hyper_v_xml(
    name: str = "SQL01",
    guid: str = "6f1c7a52-90d5-4a3e-8f70-1d2c3b4a5968",
    drives: Mapping[tuple[str, int, int], str] | None = None,
    *,
    memory: str = "4096",
    count: str = "2",
    switch: str = "Clients",
    kind: str = "Virtual Machines",
    extra: str = "",
) -> bytes:
    """Return a configuration as Hyper-V 2008 R2 writes it, without hvgui's additions."""
    places: dict[str, dict[int, list[str]]] = {IDE: {}, SCSI: {}}
    for (bus, number, location), path in (drives or {}).items():
        drive = f'<drive{location}><pathname type="string">{escape(path)}</pathname>'
        drive += f'<type type="string">{"ISO" if path.endswith(".iso") else "VHD"}</type></drive{location}>'
        places[IDE if bus == "IDE" else SCSI].setdefault(number, []).append(drive)
    buses = "".join(
        f"<_{device}_>"
        + "".join(f"<controller{number}>{''.join(inner)}</controller{number}>" for number, inner in numbers.items())
        + f"</_{device}_>"
        for device, numbers in places.items()
    )
    text = f"""<?xml version="1.0" encoding="UTF-16"?>
<configuration>
  <properties>
    <name type="string">{escape(name)}</name><global_id type="string">{guid.upper()}</global_id>
    <type_id type="string">{kind}</type_id><version type="integer">1280</version>
  </properties>
  <settings>
    <memory><bank>
      <size type="integer">{memory}</size><limit type="integer">8192</limit>
      <reservation type="integer">1024</reservation><dynamic_memory_enabled type="bool">True</dynamic_memory_enabled>
      <priority type="integer">6000</priority><target_memory_buffer type="integer">25</target_memory_buffer>
    </bank></memory>
    <processors><count type="integer">{count}</count><limit type="integer">50000</limit>
      <reservation type="integer">10000</reservation><weight type="integer">200</weight>
      <features><limit type="bool">True</limit></features></processors>
  </settings>
  {buses}
  <_3a5f0b1e-7c58-4a51-b2f4-9a1b2c3d4e5f_>
    <Connection><AltSwitchName type="string">{escape(switch)}</AltSwitchName></Connection>
    <FriendlyName type="string">Network Adapter</FriendlyName><IsConnected type="bool">True</IsConnected>
    <MacAddress type="string">00155D0A0B07</MacAddress>
  </_3a5f0b1e-7c58-4a51-b2f4-9a1b2c3d4e5f_>{extra}
</configuration>
"""
    return ("\ufeff" + text).encode("utf-16-le")


def hyper_v_export(folder: Path, *, snapshots: bool = True) -> Path:
    """Write a Hyper-V export: a disk with a snapshot's differencing disk, a second disk, and an ISO file in the
    drive."""
    for name in ("Virtual Machines", "Virtual Hard Disks", "Snapshots"):
        (folder / name).mkdir(parents=True)
    base, data = folder / "Virtual Hard Disks" / "System.vhd", folder / "Virtual Hard Disks" / "data.vhd"
    create_disk(base, VhdType.DYNAMIC, 20 * GIB)
    create_disk(data, VhdType.FIXED, 3 * MIB)
    now = "C:\\VMs\\SQL01\\system.vhd"
    if snapshots:
        frozen, above = uuid.UUID(int=7), folder / "Snapshots" / "system_1234.avhd"
        create_disk(above, VhdType.DIFFERENCING, parent=base)
        inner = hyper_v_xml("before the patch", str(frozen), {("IDE", 0, 0): now}, memory="2048", kind="Snapshots")
        (folder / "Snapshots" / f"{str(frozen).upper()}.xml").write_bytes(inner)
        now = "C:\\VMs\\SQL01\\Snapshots\\system_1234.avhd"
    drives = {("IDE", 0, 0): now, ("SCSI", 1, 5): "D:\\Data\\data.vhd", ("IDE", 1, 0): "C:\\tools.iso"}
    (folder / "Virtual Machines" / "6F1C7A52-90D5-4A3E-8F70-1D2C3B4A5968.xml").write_bytes(hyper_v_xml(drives=drives))
    return folder


def exp_export(folder: Path) -> Path:
    """Write an export of Hyper-V 2008 R2: an `.exp` file, disks, and a `config.xml` that only describes the export."""
    for name in ("Virtual Machines", "Virtual Hard Disks", "Snapshots"):
        (folder / name).mkdir(parents=True)
    for name in ("old.vhd", "data.vhd"):
        create_disk(folder / "Virtual Hard Disks" / name, VhdType.DYNAMIC, GIB)
    (folder / "config.xml").write_text("<configuration/>", encoding="utf-8")
    place = folder / "Virtual Machines" / "11111111-2222-3333-4444-555555555555.exp"
    place.write_text(exp_text(), encoding="utf-16")
    return folder


def ovf_text(*, disks: str = "", items: str = "", files: str = "", name: str = "Win_2008-R2") -> str:
    """Return a VMware-style virtual system with two processors, 2 GB, two disks and an adapter."""
    return f"""<?xml version="1.0" encoding="UTF-8"?>
<Envelope xmlns="http://schemas.dmtf.org/ovf/envelope/1" xmlns:ovf="http://schemas.dmtf.org/ovf/envelope/1"
 xmlns:rasd="http://schemas.dmtf.org/wbem/wscim/1/cim-schema/2/CIM_ResourceAllocationSettingData">
  <References>
    <File ovf:href="disk1.vmdk" ovf:id="file1" ovf:size="3481968640"/>
    <File ovf:href="disk2.vmdk" ovf:id="file2" ovf:size="68096"/>{files}
  </References>
  <DiskSection><Info>Disks</Info>
    <Disk ovf:capacity="40" ovf:capacityAllocationUnits="byte * 2^30" ovf:diskId="d1" ovf:fileRef="file1"
      ovf:populatedSize="7684882432"/>
    <Disk ovf:capacity="1073741824" ovf:diskId="d2" ovf:fileRef="file2"/>{disks}
  </DiskSection>
  <NetworkSection><Info>Networks</Info><Network ovf:name="bridged"/></NetworkSection>
  <VirtualSystem ovf:id="vm"><Info>A machine</Info><Name>{escape(name)}</Name>
    <OperatingSystemSection ovf:id="103"><Info>The system</Info></OperatingSystemSection>
    <VirtualHardwareSection>
      <Item><rasd:InstanceID>1</rasd:InstanceID><rasd:ResourceType>3</rasd:ResourceType>
        <rasd:VirtualQuantity>2</rasd:VirtualQuantity></Item>
      <Item><rasd:AllocationUnits>byte * 2^20</rasd:AllocationUnits><rasd:InstanceID>2</rasd:InstanceID>
        <rasd:ResourceType>4</rasd:ResourceType><rasd:VirtualQuantity>2048</rasd:VirtualQuantity></Item>
      <Item><rasd:InstanceID>5</rasd:InstanceID><rasd:ResourceType>6</rasd:ResourceType></Item>
      <Item><rasd:AddressOnParent>0</rasd:AddressOnParent><rasd:HostResource>ovf:/disk/d1</rasd:HostResource>
        <rasd:InstanceID>7</rasd:InstanceID><rasd:Parent>5</rasd:Parent>
        <rasd:ResourceType>17</rasd:ResourceType></Item>
      <Item><rasd:AddressOnParent>1</rasd:AddressOnParent><rasd:HostResource>ovf:/disk/d2</rasd:HostResource>
        <rasd:InstanceID>8</rasd:InstanceID><rasd:Parent>5</rasd:Parent>
        <rasd:ResourceType>17</rasd:ResourceType></Item>
      <Item><rasd:Connection>bridged</rasd:Connection><rasd:ElementName>ethernet0</rasd:ElementName>
        <rasd:InstanceID>9</rasd:InstanceID><rasd:ResourceType>10</rasd:ResourceType></Item>{items}
    </VirtualHardwareSection>
  </VirtualSystem>
</Envelope>
"""


def exp_text(name: str = "OLD01", guid: str = "11111111-2222-3333-4444-555555555555") -> str:
    """Return synthetic WMI instances of a VM, as 2008 R2 writes them into an `.exp` file."""

    def instance(kind: str, **properties: str | list[str]) -> str:
        told = "".join(
            f'<PROPERTY.ARRAY NAME="{key}" TYPE="string"><VALUE.ARRAY>'
            + "".join(f"<VALUE>{escape(one)}</VALUE>" for one in value)
            + "</VALUE.ARRAY></PROPERTY.ARRAY>"
            if isinstance(value, list)
            else f'<PROPERTY NAME="{key}" TYPE="string"><VALUE>{escape(value)}</VALUE></PROPERTY>'
            for key, value in properties.items()
        )
        return f'<VALUE.OBJECT><INSTANCE CLASSNAME="{kind}">{told}</INSTANCE></VALUE.OBJECT>'

    scsi = "9B7E2F10-0000-4000-8000-0000000000AA"
    disk = "Microsoft Virtual Hard Disk"
    return (
        "<DECLARATIONS><DECLGROUP>"
        + instance("Msvm_VirtualSystemGlobalSettingData", ElementName=name, SystemName=guid.upper())
        + instance("Msvm_VirtualSystemSettingData", ElementName="a snapshot", InstanceID="Microsoft:OTHER")
        + instance("Msvm_MemorySettingData", VirtualQuantity="1024", Reservation="1024", Limit="1024")
        + instance("Msvm_ProcessorSettingData", VirtualQuantity="3", Weight="300", LimitProcessorFeatures="true")
        + instance(
            "Msvm_ResourceAllocationSettingData",
            ResourceSubType=disk,
            InstanceID=f"Microsoft:{guid}\\{IDE.upper()}\\0\\0\\L",
            Connection=["C:\\VMs\\old.vhd"],
        )
        + instance(
            "Msvm_ResourceAllocationSettingData",
            ResourceSubType=disk,
            InstanceID=f"Microsoft:{guid}\\{scsi}\\0\\7\\L",
            Connection=["D:\\data.vhd"],
        )
        + instance("Msvm_EmulatedEthernetPortSettingData", ElementName="Legacy", Address="00155D000102")
        + "</DECLGROUP></DECLARATIONS>"
    )


def tar_of(name: str, content: bytes) -> bytes:
    """An archive with one file."""
    made = io.BytesIO()
    with tarfile.open(fileobj=made, mode="w", format=tarfile.USTAR_FORMAT) as archive:
        member = tarfile.TarInfo(name)
        member.size = len(content)
        archive.addfile(member, io.BytesIO(content))
    return made.getvalue()
