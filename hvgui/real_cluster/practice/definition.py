"""What the practice cluster consists of: four nodes on a SAN with 48 VMs.

Its true speeds differ from those that forecasts assume, as on a real cluster, so that calibration has an effect.
"""

from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.protection import VmProtection
from hvgui.cluster.records.storage import FileSystem
from hvgui.cluster.records.vms import Priority, VirtualMachine, VmState
from hvgui.cluster.rules.vms.workloads import MORNING_SECONDS, by_the_clock
from hvgui.exchange.building.sample_editions import with_base_image
from hvgui.exchange.building.samples import (
    NetworkTable,
    NodeTable,
    SampleDefinition,
    SanTable,
    VmTable,
    VolumeTable,
    build_sample,
)
from hvgui.exchange.building.workloads import KnownGuest, assumed_cold_zero_share, assumed_regions

PRACTICE_NAME = "PRACTICE"
PRACTICE_SEED = 2027
"""The practice cluster's seed. It's fixed, so that the VMs keep their IDs when a recording is continued."""
_TRUE_SPEED_SHARE = 0.83
"""How fast migrations really are, as a share of the speed that a forecast assumes."""
_TRUE_WRITE_SHARE = 0.6
"""How fast guests really change their memory, as a share of what a forecast assumes."""
_TRUE_SETUP_SECONDS = 3.9
_TRUE_RESUME_SECONDS = 0.07
_BACKUP_AGE_SECONDS = 7 * 3600
_MIGRATIONS_AT_ONCE = 4
_VM_ON_IMAGE = "TEST04"
"""A reading only finds an image that a VM builds on."""
_UNCLUSTERED_VM = "TEST05"
"""Only a VM that isn't clustered has an automatic start action."""

_NODES = ("HV01", "HV02", "HV03", "HV04")
_VOLUME_SIZES = ("6 TB", "6 TB", "6 TB", "1860 GB")
"""The last is nearly full, so that Health has a fix to practice."""
_VMS = (
    VmTable("DC", "domain controller", "HV01", "4 GB", 2, "Volume1", anti_affinity=("domain controllers",), count=2),
    VmTable("SQL", "database server", "HV01", "28 GB", 8, "Volume2", data_disk="500 GB", count=4),
    VmTable("MAIL", "mail server", "HV03", "24 GB", 4, "Volume3", data_disk="800 GB", count=2),
    VmTable("FILE", "file server", "HV03", "8 GB", 4, "Volume1", data_disk="1000 GB", count=2),
    VmTable("APP", "application server", "HV01", "12 GB", 4, "Volume3", data_disk="100 GB", count=10),
    VmTable("WEB", "web server", "HV03", "6 GB", 2, "Volume4", dynamic_maximum="12 GB", count=10),
    VmTable("RDS", "terminal server", "HV01", "16 GB", 4, "Volume2", dynamic_maximum="28 GB", count=6),
    VmTable("BATCH", "batch server", "HV03", "8 GB", 4, "Volume1", data_disk="200 GB", priority="medium", count=4),
    VmTable("BUILD", "build server", "HV01", "8 GB", 4, "Volume3", data_disk="100 GB", priority="medium", count=2),
    VmTable("PRINT01", "print server", "HV02", "4 GB", 2, "Volume4", priority="medium"),
    VmTable("TEST", "test server", "HV01", "4 GB", 2, "Volume1", dynamic_maximum="8 GB", priority="medium", count=4),
    VmTable("TEST05", "test server", "HV02", "4 GB", 2, "Volume2", state=VmState.OFF),
)
DEFINITION = SampleDefinition(
    title="Practice cluster",
    description="",
    order=0,
    cluster=PRACTICE_NAME,
    domain="practice.example",
    profile="2022",
    node=tuple(
        NodeTable(name, f"10.30.0.{21 + row}", "320 GB", "2 x xeon-gold-6326", "12 GB", "Contoso", "Rack 2U")
        for row, name in enumerate(_NODES)
    ),
    network=(
        NetworkTable("Client", "10.30.0.0/24", gateway=True, metric=70_000, speed="10 Gbit/s"),
        NetworkTable("Live Migration", "10.31.0.0/24", "cluster only", metric=39_000, speed="10 Gbit/s"),
        NetworkTable("Cluster", "10.32.0.0/24", "cluster only", metric=30_240, speed="10 Gbit/s"),
    ),
    san=SanTable("SAN1", "1.6 GB/s", 120_000, "0.4 ms"),
    volume=tuple(VolumeTable(f"Volume{row + 1}", _VOLUME_SIZES[row], name) for row, name in enumerate(_NODES)),
    witness=True,
    vm=_VMS,
)


def practice_record(second_of_day: float = MORNING_SECONDS, definition: SampleDefinition = DEFINITION) -> ClusterRecord:
    """Return the practice cluster for a simulation that begins at this time of day."""
    record = with_base_image(build_sample(definition, PRACTICE_SEED), lambda vm: vm.name == _VM_ON_IMAGE)
    usual = record.profile.timings
    timings = replace(
        usual,
        setup_seconds=_TRUE_SETUP_SECONDS,
        resume_seconds=_TRUE_RESUME_SECONDS,
        stream_bytes_per_second=usual.stream_bytes_per_second * _TRUE_SPEED_SHARE,
        compression_core_bytes_per_second=usual.compression_core_bytes_per_second * _TRUE_SPEED_SHARE,
    )
    vms = tuple(_practice_vm(vm, second_of_day) for vm in record.vms)
    migration = replace(record.migration, simultaneous=_MIGRATIONS_AT_ONCE)
    nodes = tuple(replace(node, live_migrations=_MIGRATIONS_AT_ONCE) for node in record.nodes)
    file_system = FileSystem.REFS if record.pool.exists else FileSystem.NTFS
    volumes = tuple(replace(volume, file_system=file_system) for volume in record.volumes)
    profile = replace(record.profile, timings=timings)
    return replace(record, profile=profile, migration=migration, nodes=nodes, volumes=volumes, vms=vms)


def _practice_vm(vm: VirtualMachine, second_of_day: float) -> VirtualMachine:
    protection = VmProtection(is_unreplicated=True, backup_age_seconds=_BACKUP_AGE_SECONDS)
    # With the regions of its kind, a VM would be up to half off its forecast, which no calibration could mend.
    guest = KnownGuest(vm.memory_bytes, round(vm.load.memory.usual * vm.memory_bytes), vm.load.cpu.usual)
    regions = tuple(
        replace(region, write_bytes_per_second=region.write_bytes_per_second * _TRUE_WRITE_SHARE)
        for region in assumed_regions(guest)
    )
    memory = replace(vm.memory, regions=regions, cold_zero_share=assumed_cold_zero_share(guest))
    if vm.name == _UNCLUSTERED_VM:
        vm = replace(vm, highly_available=False, priority=Priority.MEDIUM)  # That of a new role.
    return replace(vm, load=by_the_clock(vm.load, second_of_day), memory=memory, protection=protection)
