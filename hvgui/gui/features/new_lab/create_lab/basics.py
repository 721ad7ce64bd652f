"""The choices that are always in view. Cores, network and VMs each sum up several folded fields."""

from typing import Any

from hvgui.cluster.records.network import GIGABIT
from hvgui.cluster.releases.processors import PROCESSOR_MODELS
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.rules.storage.pool_capacity import why_no_pool
from hvgui.cluster.values.units import format_link_speed
from hvgui.exchange.building.lab_plan import (
    LabPlan,
    VmGroup,
)
from hvgui.gui.features.new_lab.create_lab.proposals import (
    FIRST_PLAN,
    MIXES,
    OFFICE,
    TEST_LAB_PLAN,
    USUAL_PROCESSORS,
    vm_count,
    vms_of_mix,
)
from hvgui.gui.features.new_lab.create_lab.section import PlanSection
from hvgui.gui.style.translate import counted, tr, translated
from hvgui.gui.widgets.forms.choices import Choice
from hvgui.gui.widgets.forms.fields import Field, choice, number, quantity, text
from hvgui.gui.widgets.forms.quantity_field import MEMORY
from hvgui.gui.widgets.server_hardware import speed_titles

# More can be typed than is allowed, so that the limit is named and no digit is silently dropped.
_MAX_TYPED_NODES = 999
MAX_TYPED_VMS = 99_999
MIXED_SPEEDS = 0.0


class BasicsSection(PlanSection):
    """The fields that are always in view, which are enough to describe most labs."""

    def __init__(self) -> None:
        starts = {FIRST_PLAN: tr("A typical cluster"), TEST_LAB_PLAN: tr("The two-node test lab")}
        tip = tr("The test lab has two nodes, an iSCSI SAN, and a file server that streams video.")
        releases = {name: profile.title for name, profile in reversed(PROFILES.items())}
        self.start = choice("start from", tr("Start &from"), FIRST_PLAN, starts, tip=tip)
        self.name = text("cluster name", tr("N&ame"), "", sets="cluster")
        self.release = choice("platform", tr("&Windows Server"), FIRST_PLAN.profile, releases, sets="profile")
        self.nodes = number("node count", tr("&Nodes"), 1, (0, _MAX_TYPED_NODES), sets="nodes")
        self.memory = quantity("node memory", tr("&Memory each"), FIRST_PLAN.memory_bytes, MEMORY, sets="memory_bytes")
        self.cores: Field[tuple[str, int]] = choice("cores", tr("C&ores each"), USUAL_PROCESSORS[0], ())
        self.speed = choice("network speed", tr("N&etwork"), GIGABIT, speed_titles())
        self.storage = choice("storage kind", tr("&Storage"), "san", _storage_kinds(FIRST_PLAN), sets="storage")
        self.vms = number("vm count", tr("&Virtual machines"), 0, (0, MAX_TYPED_VMS))
        self.work = choice("vm work", tr("&Their work"), OFFICE, MIXES)
        hardware = (self.nodes, self.memory, self.cores, self.speed, self.storage)
        super().__init__("", "basics", (self.start, self.name, self.release, *hardware, self.vms, self.work))

    def problem_fields(self) -> dict[str, Field[Any]]:
        return self.setting_fields() | {"processor": self.cores, "machines": self.vms}

    def follow(self, plan: LabPlan) -> None:
        self.storage.offer(_storage_kinds(plan))
        self._show_cores(plan)
        self._show_speed(plan)
        self._show_vms(plan.machines)
        super().follow(plan)

    def _show_cores(self, plan: LabPlan) -> None:
        chosen = (plan.processor, plan.sockets)
        by_cores = {}
        for model, sockets in (*USUAL_PROCESSORS, chosen):
            by_cores[PROCESSOR_MODELS[model].cores_per_socket * sockets] = (model, sockets)
        self.cores.offer({by_cores[cores]: str(cores) for cores in sorted(by_cores)})
        self.cores.value = chosen

    def _show_speed(self, plan: LabPlan) -> None:
        speeds = sorted({network.bytes_per_second for network in plan.networks})
        if len(speeds) == 1:
            self.speed.offer(speed_titles(*speeds))
            self.speed.value = speeds[0]
            return
        span = tr("{slowest} to {fastest}", slowest=format_link_speed(speeds[0]), fastest=format_link_speed(speeds[-1]))
        self.speed.offer({MIXED_SPEEDS: span} | speed_titles())
        self.speed.value = MIXED_SPEEDS

    def _show_vms(self, machines: tuple[VmGroup, ...]) -> None:
        total = vm_count(machines)
        # Setting the same number would rewrite the text while it's being typed.
        if total != self.vms.value:
            self.vms.value = total
        fitting = (mix for mix in (self.work.value, *MIXES) if vms_of_mix(mix, total) == machines)
        chosen = next(fitting, machines)
        titles = translated(MIXES)
        titles.setdefault(chosen, tr("Your own mix"))
        self.work.offer(titles)
        self.work.value = chosen


def _storage_kinds(plan: LabPlan) -> tuple[Choice[str], ...]:
    san = tr("SAN, a LUN per VM")
    if plan.shared_volumes:
        san = counted(plan.volumes, "SAN, {count} volume", "SAN, {count} volumes")
    no_pool = why_no_pool(PROFILES[plan.profile], plan.nodes)
    return Choice("san", san), Choice("direct", tr("Storage Spaces Direct"), reason=no_pool)
