"""RVTools exports of any size and version, for tests and benchmarks.

The headings are those of RVTools. Names and values are made up.
"""

from collections.abc import Iterator

from tests.harness.files.workbook_writing import Cell, Rows

WIDTH = 70
"""Columns of the real vInfo sheet that hvgui doesn't read."""


def rvtools_sheets(vms: int, hosts: int, *, unit: str = "MiB", wide: bool = False) -> dict[str, Rows]:
    """The sheets of an export; `unit` is MiB from version 4.1 on and MB before."""
    more = [f"Boot retry {number}" for number in range(WIDTH)] if wide else []
    filling: list[Cell] = [f"value {number}" if number % 2 else number for number in range(len(more))]

    def about(number: int) -> list[Cell]:
        return [
            f"vm{number:05d}",
            "poweredOff" if number % 20 == 7 else "poweredOn",
            "True" if number % 100 == 50 else "False",
        ]

    def where(number: int) -> list[Cell]:
        host = number % hosts
        return ["DC1", f"Cluster{host // 32 + 1}", f"esx{host + 1:02d}.corp.example"]

    system = "Microsoft Windows Server 2019 (64-bit)"
    place = ["Datacenter", "Cluster", "Host"]
    first = ["VM", "Powerstate", "Template"]
    half = more[: len(more) // 2]

    def info() -> Iterator[list[Cell]]:
        yield [
            *(*first, "CPUs", "Memory", "NICs", "Disks", f"Provisioned {unit}", f"In Use {unit}", "Network #1"),
            *(*place, "OS according to the configuration file", "VM ID", "VM UUID", *more),
        ]
        for one in range(vms):
            uuid = f"420f{one:04x}-0000-4000-8000-{one:012x}"
            sizes: list[Cell] = [2, 4096 * (1 + one % 3), 1, 2, 153_600, 61_440, "VM Network"]
            yield [*about(one), *sizes, *where(one), system, f"vm-{one}", uuid, *filling]

    def cpu() -> Iterator[list[Cell]]:
        yield [*first, "CPUs", "Sockets", "Cores p/s", "Max", "Overall", *place, *half[:14]]
        for one in range(vms):
            yield [*about(one), 2, 2, 1, 4600, 230 + one % 5 * 230, *where(one), *filling[: len(half[:14])]]

    def memory() -> Iterator[list[Cell]]:
        yield [*first, f"Size {unit}", "Consumed", "Active", *place, "VM ID", *half[:22]]
        for one in range(vms):
            yield [*about(one), 4096 * (1 + one % 3), 4000, 1024, *where(one), f"vm-{one}", *filling[: len(half[:22])]]

    def disk() -> Iterator[list[Cell]]:
        yield [*first, "Disk", f"Capacity {unit}", "Raw", "Thin", "Controller", "Path", *place, "VM ID", *half[:24]]
        for one in range(vms):
            for number, size in enumerate((81_920, 51_200), 1):
                path = f"[datastore{one % 40}] vm{one:05d}/vm{one:05d}_{number}.vmdk"
                cells: list[Cell] = [f"Hard disk {number}", size, "False", "True", "SCSI controller 0", path]
                yield [*about(one), *cells, *where(one), f"vm-{one}", *filling[: len(half[:24])]]

    def partition() -> Iterator[list[Cell]]:
        yield [*first, "Disk", f"Capacity {unit}", f"Consumed {unit}", f"Free {unit}", "Free %", *place, "VM ID"]
        for one in range(vms):
            yield [*about(one), "C:\\", 81_000, 40_500, 40_500, 50, *where(one), f"vm-{one}"]

    def network() -> Iterator[list[Cell]]:
        yield [*first, "Adapter", "Network", "Connected", "Mac Address", *place, "VM ID", *half[:10]]
        for one in range(vms):
            mac = f"00:50:56:{one >> 16 & 63:02x}:{one >> 8 & 255:02x}:{one & 255:02x}"
            cells: list[Cell] = ["Vmxnet3", "VM Network", "True", mac]
            yield [*about(one), *cells, *where(one), f"vm-{one}", *filling[: len(half[:10])]]

    def host() -> Iterator[list[Cell]]:
        yield [
            *("Host", "Datacenter", "Cluster", "CPU Model", "Speed", "HT Active", "# CPU", "Cores per CPU", "# Cores"),
            *("# Memory", "Vendor", "Model"),
        ]
        for one in range(hosts):
            model = "Intel(R) Xeon(R) Gold 6226R CPU @ 2.90GHz"
            data = [
                "DC1",
                f"Cluster{one // 32 + 1}",
                model,
                2900,
                "True",
                2,
                16,
                32,
                1_572_864,
                "HPE",
                "ProLiant DL380",
            ]
            yield [f"esx{one + 1:02d}.corp.example", *data]

    def clusters() -> Iterator[list[Cell]]:
        yield ["Name", "NumHosts", "numEffectiveHosts", "TotalCpu", "NumCpuCores", "TotalMemory", "HA enabled"]
        for one in range(-(-hosts // 32)):
            count = min(32, hosts - 32 * one)
            yield [f"Cluster{one + 1}", count, count, 92_800 * count, 32 * count, 1_572_864 * count, "True"]

    def datastores() -> Iterator[list[Cell]]:
        yield ["Name", "Type", f"Capacity {unit}", f"Provisioned {unit}", f"In Use {unit}", "Hosts", "Cluster name"]
        for one in range(40):
            yield [f"datastore{one}", "VMFS", 33_554_432, 20_000_000, 12_000_000, "esx01, esx02", "Cluster1"]

    return {
        "vInfo": info(),
        "vCPU": cpu(),
        "vMemory": memory(),
        "vDisk": disk(),
        "vPartition": partition(),
        "vNetwork": network(),
        "vHost": host(),
        "vCluster": clusters(),
        "vDatastore": datastores(),
    }
