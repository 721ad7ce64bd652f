"""Logs that no simulation wrote: events of every known form and of unknown ones, in any order, repeated, with gaps."""

from collections import defaultdict
from random import Random

from hvgui.cluster.records.windows_events import EventProvider, LogExcerpt, WindowsEvent, WindowsLog
from tests.harness.answers.written_logs import MIDNIGHT_MS
from tests.harness.clusters.small_cluster import small_record, small_vm

RECORD = small_record(tuple(small_vm(number, number) for number in range(3)), nodes=3)
NODES = [node.name for node in RECORD.nodes]
_DAY_MS = 86_400_000
_ODD_FIELDS = ("", " ", "{9}", "-1", ",,", "²", "9" * 5000, "'", "<b>", "%%1", "0x", "(c0)", "NODE1", "VM00")
_LOGS = {
    EventProvider.WORKER: WindowsLog.WORKER,
    EventProvider.CHIPSET: WindowsLog.WORKER,
    EventProvider.VMMS: WindowsLog.VMMS,
}


def fitting_fields(chance: Random) -> dict[tuple[str, int], tuple[str, ...]]:
    """Return plausible fields for each provider and ID."""
    node, other = chance.sample(NODES, 2)
    vm = chance.choice(RECORD.vms)
    role = chance.choice((vm.name, vm.name, "Files", "Cluster Group"))
    until = chance.choice(("", "2026/11/02-04:00:00.123", "2026/13/45-99:00:00"))
    code = chance.choice(("0x20", "32", "-2147024864", "A text"))
    status = chance.choice(("STATUS_IO_TIMEOUT(c00000b5)", "(1460)", "(c0130021)"))
    kind = chance.choice(("Virtual Machine", "Virtual Machine Configuration", "Network Name", "File Share Witness"))
    states = chance.sample(("Online", "Orphaned", "Failed", "Online"), 2)
    of_vm = (vm.name, vm.guid.upper())
    forms = {
        EventProvider.CLUSTER: {
            (1177, 1063, 1146, 1558): (),
            (1061, 1062): ("TEST",),
            (1135, 1673, 1680): (node,),
            (1681, 1682): (node, f"{vm.name}, Gone"),
            (1672, 1675): (node, "3", until),
            (1676,): (other, until),
            (1125, 1126, 1127): ("NIC", node, "Clients"),
            (1128, 1129, 1130): ("Clients",),
            (1562, 1564, 1658, 1659): ("Witness", "share"),
            (5120, 5142, 5157): ("Volume1", "Disk 1", status),
            (5121, 5122, 5136, 5137): ("Volume1", "Disk 1"),
            (1069,): (f"{kind} {role}", role, kind, code),
            (1230,): (role, kind, "vmclusres.dll"),
            (1137, 1155, 1195, 1196, 1201, 1204, 1205, 1206, 1207, 1228, 1254, 4242): (role,),
            (1153, 1154, 1641): (role, other, node),
            (1674,): (role, *states),
            (1650,): ("10.0.0.1", "10.0.0.2"),
        },
        EventProvider.WORKER: {
            (18500, 18502, 18504, 18508, 18510, 18512, 18514, 18515, 18516, 18518, 18596, 18608): of_vm,
            (18524, 18526, 18528, 18539, 18540, 18550, 18560, 18580, 18600, 18610, 18617): of_vm,
            (18590, 18602, 18604, 12140): (*of_vm, "0x80070020"),
        },
        EventProvider.CHIPSET: {(18600,): of_vm},
        EventProvider.VMMS: {(16060, 19070, 19080, 19090, 19100, 21024): (*of_vm, "%%2147942432")},
        EventProvider.HIGH_AVAILABILITY: {(21111, 21502): (f"Virtual Machine {vm.name}", "", "In use (0x80070020)")},
        EventProvider.STORAGE: {(55, 98, 129, 153): ()},
        EventProvider.KERNEL_GENERAL: {(12, 13): (), (1,): ("2026-11-02T02:01:00Z", "2026-11-02T02:00:00Z")},
        EventProvider.KERNEL_POWER: {(41,): (chance.choice(("0", "307")), *"000000")},
        EventProvider.ERROR_REPORTING: {(1001,): ("0x9e",)},
        EventProvider.USER32: {(1074,): ("shutdown.exe", node, "", "0", "", "", "kim")},
        EventProvider.EVENT_LOG: {(6008,): ()},
        "Service Control Manager": {(7031,): ("Cluster Service",)},
    }
    return {
        (str(provider), number): fields
        for provider, of_provider in forms.items()
        for numbers, fields in of_provider.items()
        for number in numbers
    }


def jumbled_excerpts(seed: int) -> list[LogExcerpt]:
    chance = Random(seed)
    kinds = list(fitting_fields(chance))
    # With fewer kinds, the events of a seed have more to do with each other.
    kinds = chance.sample(kinds, chance.choice((4, 12, 40, len(kinds))))
    span_ms = chance.choice((300_000, 9_000_000, _DAY_MS))
    events = defaultdict(list)
    for _ in range(50):
        provider, number = chance.choice(kinds)
        fields = fitting_fields(chance)[provider, number]
        if chance.random() < 0.1:
            fields = tuple(chance.choices(_ODD_FIELDS, k=chance.randrange(9)))
        of_log = events[chance.choice(NODES), _LOGS.get(provider, WindowsLog.SYSTEM)]
        time_ms = MIDNIGHT_MS + chance.randrange(span_ms)
        level = chance.choice((0, 0, 0, 2, 4))
        pause_ms = chance.choice((0, 500, 70_000, 4_000_000))
        for repeat in range(chance.choice((1, 1, 1, 2, 7))):
            of_log.append(
                WindowsEvent(len(of_log) + 1, time_ms + repeat * pause_ms, provider, number, fields, 0, level)
            )
    ahead_ms = {node: chance.choice((None, 0, 0, 90_000)) for node in NODES}
    excerpts = [
        excerpt
        for node in NODES
        for log in WindowsLog
        for excerpt in _readings(chance, node, log, events[node, log], ahead_ms[node])
    ]
    chance.shuffle(excerpts)
    return excerpts


def _readings(
    chance: Random, node: str, log: WindowsLog, events: list[WindowsEvent], ahead_ms: int | None
) -> list[LogExcerpt]:
    """A log is read whole, twice, in two pieces that overlap or have a gap between them, or not at all."""
    first_ms, last_ms = MIDNIGHT_MS, MIDNIGHT_MS + 2 * _DAY_MS
    whole = (first_ms, last_ms)
    pieces = [(first_ms, first_ms + chance.randrange(9_000_000)), (first_ms + chance.randrange(9_000_000), last_ms)]
    excerpts = []
    for from_ms, until_ms in chance.choices(([whole], [whole, whole], pieces, []), (12, 2, 2, 1))[0]:
        read = sorted((event for event in events if from_ms <= event.time_ms <= until_ms), key=lambda e: e.time_ms)
        excerpts.append(LogExcerpt(node, log, from_ms, until_ms, tuple(read), ahead_ms))
    return excerpts
