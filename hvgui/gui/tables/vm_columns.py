"""The columns of the table of VMs, named as in Hyper-V Manager where possible."""

import math
from collections.abc import Callable, Iterable
from datetime import datetime
from functools import partial
from typing import NamedTuple

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.labels import label
from hvgui.cluster.records.gaps import OptionalSetting
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.tasks import Task, TaskState
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Tone
from hvgui.cluster.rules.knowledge.assumed_figures import (
    MEMORY_DEMAND,
    rests_on_stand_in,
)
from hvgui.cluster.rules.knowledge.clients import counts_clients
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.storage.node_drives import drive_of
from hvgui.cluster.rules.vms.backups import is_backup_overdue, last_backup
from hvgui.cluster.rules.vms.dynamic_memory import (
    SHORTAGE_RATING,
    MemoryStatus,
    is_dynamic,
    memory_status,
    pressure,
)
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.calendar import format_date
from hvgui.cluster.values.names import name_key
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.labels.failover import priority_of, site_text, vm_on_isolated_node
from hvgui.gui.model.labels.figures import is_sample_assumed
from hvgui.gui.model.labels.network import connections_of
from hvgui.gui.model.labels.releases import version_text
from hvgui.gui.model.labels.states import MEMORY_STATES, PHASES, part_of, percent, size_or_dash
from hvgui.gui.model.labels.vms import (
    conflict_in_short,
    is_last_known,
    node_name,
    vm_activity,
    vm_status,
)
from hvgui.gui.model.looks.any_object import list_state_texts
from hvgui.gui.model.migration import bar_share
from hvgui.gui.model.objects import vm_ref
from hvgui.gui.model.terms import is_simulated
from hvgui.gui.model.vm_facts import VM_FACTS, FactValue
from hvgui.gui.style.translate import tr
from hvgui.gui.tables.cells import Gauge
from hvgui.gui.tables.look_columns import RowLooks
from hvgui.gui.tables.table_model import GRAPH_EXPLANATION, Column, LiveNumber, Number, TableKind, quiet, sampled

_LOOKS = RowLooks(lambda vm: vm_ref(vm.id))
_BUSY_SHARE = 0.9


def _state(view: ClusterView, vm: VirtualMachine) -> str:
    """Return the state with what matters most beside it. The tooltip has the rest."""
    look = _LOOKS.of(view, vm)
    task = _task_of(view, vm)
    if task is None or look.remark:
        return look.text
    if task.kind.is_migration and task.state is TaskState.RUNNING:
        return tr("To {node}", node=node_name(view.cluster, task.target))
    phase = tr(PHASES[task.phase])
    if look.state_rating is Rating.IN_PROGRESS:  # A state such as Starting says it already.
        return look.state
    return tr("{state}, {remark}", state=look.state, remark=phase[0].lower() + phase[1:])


def _state_in_full(view: ClusterView, vm: VirtualMachine) -> str:
    return ". ".join(dict.fromkeys(filter(None, (vm_status(view.cluster, vm), _status_text(view, vm)))))


def _task_of(view: ClusterView, vm: VirtualMachine) -> Task | None:
    return view.cluster.task_of(vm)


def _move_per_mille(view: ClusterView, vm: VirtualMachine) -> int | None:
    task = _task_of(view, vm)
    if task is None or not task.kind.is_migration or task.state is not TaskState.RUNNING:
        return None
    share = bar_share(view, task)
    return None if share is None else round(1000 * share)


def _status_text(view: ClusterView, vm: VirtualMachine) -> str:
    cluster = view.cluster
    text = vm_activity(view, vm) or vm_on_isolated_node(cluster, vm)
    return text or _remark(view, vm)


def _remark(view: ClusterView, vm: VirtualMachine) -> str:
    """A conflict also names the other VM."""
    look = _LOOKS.of(view, vm)
    if look.remark_rating is Rating.BAD:
        return look.remark
    return conflict_in_short(view.cluster, vm)


def _list_states(
    text_of: Callable[[ClusterView, VirtualMachine], str], view: ClusterView, vms: Iterable[VirtualMachine]
) -> list[str]:
    return list_state_texts(view.cluster, vms, view.starving, partial(text_of, view))


def _list_sampled(metric: str, view: ClusterView, vms: Iterable[VirtualMachine]) -> list[float | None]:
    """Return `_sampled` of each VM. A list is quicker to read value by value than an array."""
    values = [-1.0] * (max(view.cluster.vms, default=0) + 1)
    column = getattr(view.sample, metric, None)
    if column is not None:
        values[: len(column)] = [-1.0 if math.isnan(value) else value for value in column.tolist()]
    return [values[vm.id] if vm.state.holds_memory else None for vm in vms]


def _sampled(view: ClusterView, vm: VirtualMachine, column: str) -> float | None:
    """Return a measurement from the latest sample, or None if the VM isn't running."""
    if vm.state.holds_memory:
        return sampled(view, column, vm.id)
    return None


def _cpu_share(view: ClusterView, vm: VirtualMachine) -> float | None:
    return _sampled(view, vm, "vm_cpu_share")


def _cpu_gauge(_view: ClusterView, vm: VirtualMachine, share: float) -> Gauge | None:
    return None if share < 0 else Gauge(share, 1.0, ("vm_cpu_share",), vm.id)


def _cpu_tint(view: ClusterView, vm: VirtualMachine) -> Tone | None:
    return Rating.WARNING if sampled(view, "vm_cpu_share", vm.id) >= _BUSY_SHARE else None


class _MemoryInUse(NamedTuple):
    demand_bytes: float | None
    """None: it's unknown. A stand-in would put its mark on the assigned memory too."""
    assigned_bytes: float

    def text(self) -> str:
        if self.demand_bytes is None:
            return tr("{size} assigned", size=format_bytes(self.assigned_bytes))
        return part_of(self.demand_bytes, self.assigned_bytes)


def _memory_in_use(view: ClusterView, vm: VirtualMachine) -> _MemoryInUse | None:
    assigned_bytes = _assigned_bytes(view, vm)
    if assigned_bytes is None:
        return None
    return _MemoryInUse(_known_demand(view, vm, _demand(view, vm)), assigned_bytes)


def _known_demand(view: ClusterView, vm: VirtualMachine, demand_bytes: float | None) -> float | None:
    if demand_bytes is None or demand_bytes <= 0 or is_sample_assumed(view.cluster, vm, *MEMORY_DEMAND):
        return None
    return demand_bytes


def _list_memory_in_use(view: ClusterView, vms: Iterable[VirtualMachine]) -> list[float | None]:
    """Return the demand of each VM, or its assigned memory if that is unknown."""
    vms = list(vms)
    demands = _list_sampled("vm_memory_demand_bytes", view, vms)
    if is_imported(view.cluster):  # No other lab has stand-ins.
        demands = list(map(partial(_known_demand, view), vms, demands, strict=False))
    sizes = []
    for vm, demand_bytes in zip(vms, demands, strict=True):
        size_bytes = _assigned_bytes(view, vm)
        if size_bytes is not None and demand_bytes is not None and demand_bytes > 0:
            size_bytes = demand_bytes
        sizes.append(size_bytes)
    return sizes


def _memory_gauge(_view: ClusterView, _vm: VirtualMachine, memory: _MemoryInUse) -> Gauge | None:
    if memory.demand_bytes is None:
        return None
    return Gauge(memory.demand_bytes, memory.assigned_bytes)


def _memory_in_use_tint(view: ClusterView, vm: VirtualMachine) -> Tone | None:
    tint = _memory_tint(view, vm)
    return None if tint is None or is_sample_assumed(view.cluster, vm, *MEMORY_DEMAND) else tint


def _memory_tip(view: ClusterView, vm: VirtualMachine) -> str:
    text = VM_TABLE.column("memory").written(view, vm)
    if _memory_in_use_tint(view, vm) is None:
        return text
    return tr("{memory}. Memory status: {status}", memory=text, status=_memory_status_text(view, vm))


def _disk_bytes(_view: ClusterView, vm: VirtualMachine) -> int | None:
    return sum(disk.size_bytes for disk in vm.disks) or None


def _start_action(view: ClusterView, vm: VirtualMachine) -> str:
    if not source_of(view.cluster, OptionalSetting.START_ACTION, vm).is_known:
        return tr("Not read")
    return label(vm.automatic.start).capitalize()


def _last_backup(view: ClusterView, vm: VirtualMachine) -> datetime | None:
    return last_backup(view.cluster, vm)


def _backup_tint(view: ClusterView, vm: VirtualMachine) -> Tone | None:
    return Rating.WARNING if is_backup_overdue(view.cluster, vm) else None


def _assigned_bytes(view: ClusterView, vm: VirtualMachine) -> float | None:
    if is_last_known(view.cluster, vm):
        return None
    return vm.assigned_bytes or None


def _demand(view: ClusterView, vm: VirtualMachine) -> float | None:
    return _sampled(view, vm, "vm_memory_demand_bytes")


def _memory_status(view: ClusterView, vm: VirtualMachine) -> MemoryStatus | None:
    if not is_dynamic(view.cluster, vm) or not vm.guest.integration_components:
        return None
    demand = _demand(view, vm)
    if demand is None or demand < 0:
        return None
    return memory_status(demand, vm.assigned_bytes, vm.memory.settings.buffer_percent)


def _memory_status_text(view: ClusterView, vm: VirtualMachine) -> str | None:
    status = _memory_status(view, vm)
    return None if status is None else tr(MEMORY_STATES[status])


def _memory_tint(view: ClusterView, vm: VirtualMachine) -> Tone | None:
    status = _memory_status(view, vm)
    if status is None or status is MemoryStatus.OK:
        return None
    return SHORTAGE_RATING


def _pressure(view: ClusterView, vm: VirtualMachine) -> float | None:
    demand = _demand(view, vm)
    if demand is None or demand < 0:
        return None
    return pressure(demand, vm.assigned_bytes)


def _rests_on(*inputs: Input) -> Callable[[ClusterView, VirtualMachine], bool]:
    return lambda view, vm: rests_on_stand_in(view.cluster, vm, *inputs)


def _sample_rests_on(*inputs: Input) -> Callable[[ClusterView, VirtualMachine], bool]:
    return lambda view, vm: is_sample_assumed(view.cluster, vm, *inputs)


def _fact_column(column_id: str, field: str, width: int, explanation: str = "") -> Column:
    fact = VM_FACTS[field]
    return Column(
        column_id,
        fact.title,
        fact.of,
        width,
        lambda value: value.text,
        _fact_order,
        numeric=fact.unit is not None,
        live=fact.is_live,
        shown=False,
        tint=lambda view, vm: fact.of(view, vm).tint,
        explanation=explanation,
    )


def _fact_order(value: FactValue) -> tuple[float, object]:
    if value.amount is None:
        return -1.0, name_key(value.text)
    return value.amount, ()


def storage_of(view: ClusterView, vm: VirtualMachine) -> str:
    """Return where a VM's disks are stored: volumes, LUNs, or the node's local disk."""
    cluster = view.cluster
    places: dict[str, None] = {}
    for disk in vm.disks:
        if disk.volume is not None:
            places[cluster.volumes[disk.volume].name] = None
        elif disk.lun is not None:
            places[cluster.luns[disk.lun].name] = None
        elif cluster.is_standalone and (drive := drive_of(cluster, disk)):
            places[drive.name] = None
        elif disk.local_node is not None:
            places[tr("Local disk of {node}", node=node_name(cluster, disk.local_node))] = None
    return ", ".join(places)


def clients_of(cluster: Cluster, vm: VirtualMachine) -> str:
    """Describe the VM's connections and video stream. Only a VM that runs has any."""
    if not is_simulated():
        return "–"
    if not vm.is_running:
        return ""
    parts = []
    if not counts_clients(cluster, (vm.id,)):
        parts.append(tr("Not read"))
    elif vm.clients.connections:
        parts.append(tr("{count} connections", count=f"{vm.clients.connections:,}"))
    if vm.clients.video is not None:
        parts.append(tr("video stream"))
    if vm.clients.guest_cluster:
        parts.append(tr("guest cluster"))
    return ", ".join(parts)


VM_TABLE = TableKind(
    id="vms",
    rows="Virtual machines",
    can_drag=True,
    columns=(
        Column(
            "name",
            "Name",
            ClusterView.vm_label,
            16,
            order=name_key,
            icon=_LOOKS.icon,
            is_name=True,
        ),
        Column(
            "state",
            "State",
            _state,
            20,
            tint=_LOOKS.tint_with_remark,
            per_mille=_move_per_mille,
            tip=_state_in_full,
            sort_keys=partial(_list_states, _state),
        ),
        Column(
            "owner",
            "Owner node",
            lambda view, vm: node_name(view.cluster, vm.owner),
            10,
            order=name_key,
            is_name=True,
        ),
        Column(
            "doing",
            "Status",
            _status_text,
            24,
            shown=False,
            explanation="The task in progress, with its progress, or the reason why the virtual machine is waiting.",
            sort_keys=partial(_list_states, _status_text),
        ),
        LiveNumber(
            "cpu",
            "CPU usage",
            _cpu_share,
            6,
            percent,
            tint=_cpu_tint,
            explanation=GRAPH_EXPLANATION,
            is_assumed=_sample_rests_on(Input.CPU_LOAD),
            gauge=_cpu_gauge,
            sort_keys=partial(_list_sampled, "vm_cpu_share"),
        ),
        LiveNumber(
            "memory",
            "Memory in use",
            _memory_in_use,
            13,
            _MemoryInUse.text,
            sort_keys=_list_memory_in_use,
            tint=_memory_in_use_tint,
            tip=_memory_tip,
            explanation="What the guest needs of its assigned memory.",
            is_assumed=_sample_rests_on(Input.VM_MEMORY),
            gauge=_memory_gauge,
        ),
        LiveNumber(
            "assigned",
            "Assigned memory",
            _assigned_bytes,
            15,
            format_bytes,
            shown=False,
            is_assumed=_sample_rests_on(Input.VM_MEMORY),
        ),
        LiveNumber(
            "demand",
            "Memory demand",
            _demand,
            14,
            size_or_dash,
            shown=False,
            explanation="Memory that the guest needs, without the Dynamic Memory buffer.",
            is_assumed=_sample_rests_on(*MEMORY_DEMAND),
        ),
        Column(
            "memory-status",
            "Memory status",
            _memory_status_text,
            14,
            live=True,
            shown=False,
            tint=_memory_tint,
            explanation="OK, Low or Warning, depending on how much of the Dynamic Memory buffer is available.",
            is_assumed=_sample_rests_on(*MEMORY_DEMAND),
        ),
        LiveNumber(
            "pressure",
            "Pressure",
            _pressure,
            10,
            "{:.0f}".format,
            shown=False,
            explanation="Memory demand as a percentage of assigned memory. At 100 %, both are equal.",
            is_assumed=_sample_rests_on(*MEMORY_DEMAND),
        ),
        _fact_column("uptime", "uptime", 18, "On a real cluster, a live migration can reset it."),
        _fact_column("ip", "ip", 18, "What the guest reports through its integration services."),
        _fact_column("heartbeat", "heartbeat", 18, "Whether the guest answers its host."),
        _fact_column("vlan", "vlan", 12),
        _fact_column("checkpoints", "checkpoints", 12),
        _fact_column("iops", "iops", 10, "Disk operations per second."),
        _fact_column("latency", "latency", 12, "How long a disk operation takes on average."),
        Number(
            "vcpus",
            "Virtual processors",
            lambda _, vm: vm.vcpus,
            16,
            shown=False,
            is_assumed=_rests_on(Input.VM_PROCESSORS),
        ),
        Number(
            "startup",
            "Startup memory",
            lambda _, vm: vm.memory.settings.startup_bytes,
            14,
            format_bytes,
            shown=False,
            is_assumed=_rests_on(Input.VM_MEMORY),
        ),
        Number(
            "disks",
            "Disks",
            _disk_bytes,
            7,
            format_bytes,
            explanation="The size of its disks, as the guest sees them.",
            is_assumed=_rests_on(Input.DISK_SIZES),
        ),
        Column("storage", "Storage", storage_of, 10, tint=quiet),
        Column("site", "Site and rack", lambda view, vm: site_text(view.cluster, vm), 16, shown=False),
        Column("switch", "Virtual switch", lambda view, vm: connections_of(view.cluster, vm), 22, shown=False),
        Column("clients", "Clients", lambda view, vm: clients_of(view.cluster, vm), 22, shown=False),
        Column("priority", "Priority", lambda _, vm: vm, 10, priority_of, lambda vm: int(vm.priority), shown=False),
        _fact_column("guest", "os", 22),
        Number("generation", "Generation", lambda _, vm: vm.generation, 11, shown=False),
        Column(
            "version",
            "Configuration version",
            lambda view, vm: version_text(view.cluster, vm),
            20,
            order=lambda text: float(text or 0),
            shown=False,
            explanation="Nodes start only the versions that their release supports.",
        ),
        Column(
            "backup",
            "Last backup",
            _last_backup,
            18,
            lambda ended: f"{format_date(ended.date())} {ended:%H:%M}",
            datetime.timestamp,
            shown=False,
            tint=_backup_tint,
            explanation="When the last backup ended. Some backup programs don't tell Hyper-V.",
        ),
        Column("tags", "Tags", lambda _, vm: ", ".join(vm.tags), 14, shown=False),
        Column("notes", "Notes", lambda _, vm: vm.notes, 24, shown=False),
    ),
    empty="No virtual machines.",
)
START_ACTION_COLUMN = Column("start-action", "Automatic start action", _start_action, 20)
"""Only on a standalone host. A cluster starts its VMs itself."""
