"""The labs and commands that `waits.py` times, built from a seed."""

import random
import uuid
from datetime import UTC, datetime, timedelta

GIB = 2**30
LABS = {"small": (3, 20), "tight": (12, 500), "large": (32, 3000), "crowded": (32, 3000)}
"""The numbers of nodes and VMs."""
IMPORTED = ("tight", "crowded")
SAMPLES = {"medium": "medium-business-6", "inherited": "inherited-cluster"}
FIRST_WORDS = {
    "capacity-first": rb"(?m)^[^\x1b\r\n]+\r\n",  # Any line but the progress bar.
    "health-first": rb"(Critical|Warning|Info)(, new)?: ",
    "maintenance-first": rb"(ends?|stops) at",
}
"""What a terminal shows as soon as a command has a first answer."""
NOW = datetime(2026, 10, 20, 8, 0, tzinfo=UTC)


def inventory(node_count: int, vm_count: int, seed: int) -> dict:
    """Return a cluster with 93 % of its memory in use, ISO files on nodes, pinned VMs and anti-affinity."""
    chance = random.Random(seed)
    nodes = [f"HV{number:02}" for number in range(1, node_count + 1)]
    volumes = [f"Volume{number}" for number in range(1, node_count + 1)]
    used = dict.fromkeys([*nodes, *volumes], 0)
    vms, groups, resources = [], [], []
    for number in range(vm_count):
        name = f"{chance.choice(('WEB', 'APP', 'SQL', 'RDS', 'FILE'))}{number:04}"
        node, volume = min(nodes, key=used.get), chance.choice(volumes)
        memory = chance.choice((2, 4, 4, 6, 8, 8, 12, 16, 24, 32)) * GIB
        disks = [
            {"Path": rf"C:\ClusterStorage\{volume}\{name}\disk{place}.vhdx", "ControllerType": "SCSI"}
            | {"ControllerNumber": 0, "ControllerLocation": place, "VhdType": "Dynamic"}
            | {"Size": 127 * GIB, "FileSize": chance.randint(15, 90) * GIB}
            for place in range(chance.choice((1, 1, 2, 3)))
        ]
        vm = {"ComputerName": node, "Name": name, "Id": str(uuid.UUID(int=chance.getrandbits(128), version=4))}
        vm |= {"State": "Running", "Generation": 2, "Version": "10.0", "ProcessorCount": chance.choice((2, 2, 4, 8))}
        vm |= {"CPUUsage": chance.randint(0, 2), "MemoryStartup": memory, "MemoryAssigned": memory}
        vm |= {"DynamicMemoryEnabled": False, "IsClustered": True, "HardDrives": disks, "DvdDrives": []}
        vm |= {"NetworkAdapters": [{"Name": "Network Adapter", "SwitchName": "Guests"}]}
        group = {"Name": name, "GroupType": "VirtualMachine", "OwnerNode": node, "State": "Online"}
        group["Priority"] = chance.choice((1000, 2000, 2000, 2000, 3000))
        role = {"Name": f"Virtual Machine {name}", "ResourceType": "Virtual Machine", "OwnerGroup": name}
        role |= {"OwnerNode": node, "VmId": vm["Id"], "State": "Online", "PossibleOwners": []}
        if number % 3 == 2:
            vm |= {"DynamicMemoryEnabled": True, "MemoryStartup": memory // 2, "MemoryMinimum": GIB}
            vm |= {
                "MemoryMaximum": 2 * memory,
                "MemoryDemand": memory * 5 // 6,
                "Memory": {"Buffer": 20, "Priority": 50},
            }
        if number % 70 == 33:
            vm["DvdDrives"] = [{"Path": r"C:\Install\setup.iso"}]
        if number % 60 == 25:
            role["PossibleOwners"] = [node]
        if number % 50 in (10, 11):
            group["AntiAffinityClassNames"] = [f"Pair {number // 50}"]
        used[node] += memory
        used[volume] += sum(disk["FileSize"] for disk in disks)
        vms.append(vm)
        groups.append(group)
        resources.append(role)
    node_bytes = round(max(used[node] for node in nodes) / 0.93 / GIB) * GIB
    cpu = {"Name": "Intel(R) Xeon(R) Gold 6338 CPU @ 2.00GHz", "Manufacturer": "GenuineIntel"}
    cpu |= {"NumberOfCores": 32, "NumberOfLogicalProcessors": 64}
    networks = {"Management": "ClusterAndClient", "Migration": "Cluster"}

    def host(number: int, node: str) -> dict:
        adapters = [
            {"NetConnectionID": name, "IPAddress": [f"10.0.{net}.{number}"], "Speed": 10**10}
            for net, name in enumerate(networks)
        ]
        settings = {"MemoryCapacity": node_bytes, "VirtualMachineMigrationEnabled": True}
        return {"ComputerName": node, "OperatingSystem": {"Version": "10.0.20348"}, "Processors": [cpu, cpu]} | {
            "Adapters": adapters,
            "VMHost": settings | {"MaximumVirtualMachineMigrations": 2},
            "Switches": [{"Name": "Guests", "SwitchType": "External"}],
        }

    def shared(name: str, owner: str) -> dict:
        size = round(used[name] / chance.uniform(0.6, 0.96))
        info = {"FriendlyVolumeName": rf"C:\ClusterStorage\{name}"}
        info["Partition"] = {"Size": size, "FreeSpace": size - used[name]}
        return {"Name": f"Disk {name}", "State": "Online", "OwnerNode": owner, "SharedVolumeInfo": [info]}

    return {
        "format": "hvgui-inventory",
        "version": 1,
        "collected": NOW.isoformat(),
        "utcOffsetMinutes": 0,
        "problems": [],
        "cluster": {"Name": "TIGHT", "Domain": "lab.example", "ClusterFunctionalLevel": 11},
        "quorum": {"QuorumType": "Majority", "ResourceType": "Cloud Witness", "State": "Online"},
        "nodes": [{"Name": node, "State": "Up", "NodeWeight": 1} for node in nodes],
        "hosts": [host(number, node) for number, node in enumerate(nodes, 1)],
        "networks": [
            {"Name": name, "Role": role, "Address": f"10.0.{net}.0", "State": "Up"}
            for net, (name, role) in enumerate(networks.items())
        ],
        "networkInterfaces": [
            {"Node": node, "Network": name, "Adapter": name, "Address": f"10.0.{net}.{number}", "State": "Up"}
            for number, node in enumerate(nodes, 1)
            for net, name in enumerate(networks)
        ],
        "sharedVolumes": list(map(shared, volumes, nodes, strict=False)),
        "vms": vms,
        "groups": groups,
        "resources": resources,
        "incidentLogs": week_of_logs(nodes, vms, chance),
    }


def week_of_logs(nodes: list[str], vms: list[dict], chance: random.Random) -> list[dict]:
    """Return three crashes of nodes, a nightly restart of every third VM, and a few crashes of guests."""
    windows, began = "Microsoft-Windows-", NOW - timedelta(days=7)
    operational, worker = f"{windows}FailoverClustering/Operational", f"{windows}Hyper-V-Worker-Admin"
    logs = {
        (node, log): [] for node in nodes for log in ("System", operational, worker, f"{windows}Hyper-V-VMMS-Admin")
    }
    owners = {vm["Id"]: vm["ComputerName"] for vm in vms}

    def add(seconds: float, node: str, log: str, provider: str, number: int, *fields: str) -> None:
        event = {"TimeCreated": (began + timedelta(seconds=round(seconds))).isoformat(), "Id": number, "Version": 0}
        logs[node, log].append(event | {"ProviderName": windows + provider, "Level": 4, "Properties": list(fields)})

    def guest(seconds: float, vm: dict, number: int) -> None:
        add(seconds, owners[vm["Id"]], worker, "Hyper-V-Worker", number, vm["Name"], vm["Id"].upper())

    for day in range(7):
        for vm in vms[::3]:
            at = day * 86_400 + chance.uniform(600, 30_000)
            stop, start = (18590, 18514) if chance.random() < 0.01 else (18504, 18500)
            guest(at, vm, stop)
            guest(at + 40, vm, start)
        if day % 2:
            at, (lost, *others) = day * 86_400 + 50_000, chance.sample(nodes, len(nodes))
            for node in others:
                add(at, node, "System", "FailoverClustering", 1135, lost)
            for vm in [vm for vm in vms if owners[vm["Id"]] == lost]:
                owners[vm["Id"]] = chance.choice(others)
                guest(at + 250 + chance.uniform(0, 60), vm, 18500)
            add(at + 400, lost, "System", "Kernel-General", 12)
            add(at + 403, lost, "System", "Kernel-Power", 41, "307", *"000000")
            add(at + 440, lost, operational, "FailoverClustering", 1062, "TIGHT")
    span = {
        "CompleteFrom": began.isoformat(),
        "CompleteUntil": NOW.isoformat(),
        "IsCut": False,
        "ClockOffsetSeconds": 0,
    }
    return [
        {"ComputerName": node, "LogName": log, "LastRecordId": len(events), **span}
        | {"Events": [e | {"RecordId": n} for n, e in enumerate(sorted(events, key=lambda e: e["TimeCreated"]), 1)]}
        for (node, log), events in logs.items()
    ]


def table(vm_count: int, seed: int) -> str:
    chance = random.Random(seed)
    rows = (
        f"VM{n:04},{chance.choice((2, 4, 6, 8, 16, 32, 64))},{chance.choice((1, 2, 4, 8))},{chance.randint(40, 900)}"
        for n in range(vm_count)
    )
    return "\n".join(("Machine,RAM GB,CPUs,Disk GB", *rows, ""))


def creation(lab: str, seed: int, target: str) -> list[str]:
    nodes, vms = LABS[lab]
    if lab in IMPORTED:
        return ["inventory", f"{lab}.json", "-o", target, "--force"]
    return f"new {target} --larger --platform 2022 --nodes {nodes} --vms {vms} --seed {seed} --force".split()


def commands(lab: str, seed: int) -> dict[str, list[str]]:
    """`LAB.hvlab` is untouched. `LAB-used.hvlab` has a history of twelve requests and a day."""
    file, used = SAMPLES.get(lab, f"{lab}.hvlab"), f"{lab}-used.hvlab"
    making = {}
    if lab not in SAMPLES:
        making["import-inventory" if lab in IMPORTED else "new"] = creation(lab, seed, "out.hvlab")
        making["import-table"] = ["inventory", f"{lab}.csv", "-o", "out.hvlab", "--force", "--json"]
    return making | {
        "health": ["health", file, "--json"],
        "health-first": ["health", file],
        "capacity": ["capacity", file, "--growth", "15", "--json"],
        "capacity-first": ["capacity", file, "--growth", "15"],
        "what-if": ["whatif", file, "--json"],
        "maintenance": ["maintenance", file, "--json"],
        "maintenance-first": ["maintenance", file],
        "balance": ["balance", file, "--json"],
        "validate": ["validate", file, "--json"],
        "what-happened": ["incidents", f"{lab}.json" if lab in IMPORTED else used, "--json"],
        "runbook": ["runbook", used, "-o", "out.ps1", "--force", "--json"],
        "verify": ["verify", used, "--json"],
    }
