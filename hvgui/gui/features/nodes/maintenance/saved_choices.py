"""Keeps the choices of a maintenance plan for the next one."""

from collections.abc import Iterator

import msgspec
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.maintenance_plan import MaintenanceChoices
from hvgui.cluster.rules.measurements.patch_times import USUAL_INSTALL_SECONDS, USUAL_RESTART_SECONDS
from hvgui.cluster.rules.versions import is_in_upgrade
from hvgui.cluster.values.calendar import DAY_NS, Calendar, format_time_of_day
from hvgui.gui.style.settings import remember, remembered_list
from hvgui.lab.maintenance.data_sources import usual_times
from hvgui.requests.nodes.maintenance import UpgradeNodes

_KEY = "maintenance/choices"
_MAX_CLUSTERS = 20


class _Remembered(msgspec.Struct, frozen=True):
    """The last choices for a cluster. They go by name, so that they also fit a newer inventory of it."""

    cluster: str
    choices: MaintenanceChoices
    nodes: tuple[str, ...]
    vms: tuple[str, ...]
    calendar: Calendar = Calendar()
    has_only_own_times: bool = False
    """False: the default times were kept too, which would hide those of a release or of a patch night."""

    def without_defaults(self) -> _Remembered:
        """Return the choices with only the times that the user has entered."""
        if self.has_only_own_times:
            return self
        old = {"install_seconds": USUAL_INSTALL_SECONDS, "restart_seconds": USUAL_RESTART_SECONDS}
        usual = {name: None for name, seconds in old.items() if getattr(self.choices, name) == seconds}
        return replace(self, choices=replace(self.choices, **usual))

    def on(self, calendar: Calendar) -> _Remembered:
        """Return the choices for a lab with another first day, in which Saturday night is another moment.

        A window within a day of the reading only keeps its time of day, as the default one does.
        """
        start_ns = self.choices.start_ns
        end_ns = self.choices.end_ns
        if calendar == self.calendar or start_ns is None or end_ns is None:
            return self
        is_first = start_ns - self.calendar.read_ns < DAY_NS
        when = format_time_of_day(start_ns) if is_first else self.calendar.weekday_and_time(start_ns)
        moved_ns = calendar.parse(when, calendar.read_ns)
        return replace(self, choices=replace(self.choices, start_ns=moved_ns, end_ns=moved_ns + end_ns - start_ns))


def _all_remembered() -> Iterator[_Remembered]:
    for text in remembered_list(_KEY):
        try:
            yield msgspec.json.decode(text, type=_Remembered).without_defaults()
        except msgspec.DecodeError:  # It was edited, or written by another version.
            continue


def remember_choices(cluster: Cluster, choices: MaintenanceChoices) -> None:
    """Keep the choices for the next plan of this cluster, except for simulated failures."""
    nodes = tuple(cluster.nodes[node].name for node in choices.nodes if node in cluster.nodes)
    vms = tuple(cluster.vms[vm].name for vm in choices.protected_vms if vm in cluster.vms)
    plain = replace(choices.without_failure, nodes=(), protected_vms=())
    times = zip(
        ("install_seconds", "restart_seconds"), usual_times(cluster, is_upgrade=choices.is_upgrade), strict=True
    )
    plain = replace(plain, **{name: None for name, usual in times if getattr(plain, name) == usual.seconds})
    newest = _Remembered(cluster.name, plain, nodes, vms, cluster.calendar, has_only_own_times=True)
    others = [entry for entry in _all_remembered() if entry.cluster != cluster.name]
    entries = [newest, *others][:_MAX_CLUSTERS]
    remember(_KEY, [msgspec.json.encode(entry).decode() for entry in entries])


def remembered_choices(cluster: Cluster) -> MaintenanceChoices:
    """Return the last choices for this cluster as far as they still apply. An upgrade that has begun continues."""
    last = next((entry.on(cluster.calendar) for entry in _all_remembered() if entry.cluster == cluster.name), None)
    is_upgrade = (is_in_upgrade(cluster) or (last is not None and last.choices.is_upgrade)) and not no_upgrade(cluster)
    if last is None:
        return MaintenanceChoices(is_upgrade=is_upgrade)
    names = set(last.vms)
    vms = tuple(vm.id for vm in cluster.vms.values() if vm.name in names) if names else ()
    if is_upgrade != last.choices.is_upgrade:
        return replace(last.choices, is_upgrade=is_upgrade, install_seconds=None, moves_back=True, protected_vms=vms)
    usual = UpgradeNodes().meant(cluster) if is_upgrade else cluster.nodes
    ids = {cluster.nodes[node].name: node for node in usual if cluster.nodes[node].is_member}
    return replace(last.choices, nodes=tuple(ids[name] for name in last.nodes if name in ids), protected_vms=vms)


def no_upgrade(cluster: Cluster) -> str:
    """Return why there is nothing to upgrade, or an empty string. What prevents an upgrade is found by planning it."""
    problems = UpgradeNodes(UpgradeNodes().meant(cluster)[:1]).refusals(cluster)
    return next((str(problem) for problem in problems if problem.code in ("no-upgrade", "upgraded")), "")
