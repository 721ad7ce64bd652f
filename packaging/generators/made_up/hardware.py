"""What the collector reads from version 3.2 on: slots of DVD drives, controllers, guests' systems and NUMA nodes."""

from made_up.cluster import MIB, Host, Json, Vm

WINDOWS = "Windows Server 2022 Standard"
LINUX = "Ubuntu"


def dvd_drive(controller: str, number: int, location: int, path: str | None = None) -> Json:
    """Return a DVD drive, which is empty without a path."""
    return {"Path": path, "ControllerType": controller, "ControllerNumber": number, "ControllerLocation": location}


def vm_hardware(vm: Vm, generation: int, system: str = WINDOWS, controllers: int = 1) -> Json:
    """Return the properties of a VM that has an empty DVD drive where Hyper-V Manager puts it."""
    drive = dvd_drive("IDE", 1, 0)
    if generation == 2:
        drive = dvd_drive("SCSI", 0, max(1, len(vm.disks)))
    hardware: Json = {
        "DvdDrives": [drive],
        "ScsiControllers": controllers,
        "Processor": {"Count": vm.vcpus, "ExposeVirtualizationExtensions": False},
        "MemoryStatus": "",
    }
    if vm.is_running:
        hardware["GuestSystem"] = system
        if vm.is_dynamic:
            hardware["MemoryStatus"] = "OK"
    return hardware


def numa_nodes(host: Host) -> list[Json]:
    """Return one NUMA node for each socket."""
    megabytes = host.memory_bytes // host.sockets // MIB
    processors = host.logical_processors // host.sockets
    return [{"MemoryTotal": megabytes, "LogicalProcessors": processors} for _ in range(host.sockets)]
