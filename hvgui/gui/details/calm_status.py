"""What the status line says about an object while nothing is happening to it, which is called its calm status."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Mapping
from itertools import islice

from msgspec.structs import replace
from PySide6.QtCore import QObject, Signal

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.results.brief import Remark
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink
from hvgui.cluster.rules.switches import vms_without_network
from hvgui.gui.details.failure_forecast import FailureForecast
from hvgui.gui.details.object_tabs import PAGES
from hvgui.gui.details.outage_repairs import node_troubles
from hvgui.gui.details.status import SHOW_OBJECT, Status, StatusAction, calm, joined, sentence
from hvgui.gui.details.volume_status import VolumeStatus
from hvgui.gui.model.cluster_view import ClusterView, Refresh
from hvgui.gui.model.labels.following import is_unanswered
from hvgui.gui.model.labels.vms import ref_name, vm_status
from hvgui.gui.model.looks.any_object import look_of
from hvgui.gui.model.looks.look import Look
from hvgui.gui.model.objects import Kind, Ref, link_ref, vm_ref
from hvgui.gui.model.terms import is_simulated
from hvgui.gui.model.tree_text import state_text, vms_tint
from hvgui.gui.style.translate import counted, tr, vm_count_text
from hvgui.requests.vms.lifecycle import ResumeVm, StartVm

_VM_GROUPS = (Kind.SERVICES, Kind.FOLDER, Kind.SEARCH)
_MEMBER_COUNTS = {
    Kind.NODES: ("{count} node", "{count} nodes"),
    Kind.PLACE: ("{count} node", "{count} nodes"),
    Kind.VOLUMES: ("{count} volume", "{count} volumes"),
    Kind.STORAGE: ("{count} LUN", "{count} LUNs"),
    Kind.NETWORKS: ("{count} network", "{count} networks"),
    Kind.SWITCHES: ("{count} virtual switch", "{count} virtual switches"),
}
_FAILED_STATES = (VmState.CRITICAL, VmState.PAUSED_CRITICAL)
_MAX_LISTED_TROUBLES = 12


class CalmStatus(QObject):
    """Finds the status of an idle object. Failure forecasts are calculated in the background, and only while shown."""

    changed = Signal()
    """Emitted when a background calculation has a result."""

    def __init__(self, view: ClusterView, parent: QObject) -> None:
        super().__init__(parent)
        self._view = view
        self.forecast = FailureForecast(view, self)
        self.forecast.changed.connect(self.changed)
        self._volume = VolumeStatus(view)
        self._counted_vms: dict[Ref, Status] = {}
        self._failures: Status | None = None
        view.health.changed.connect(self.changed)
        view.refreshed.connect(self._on_refresh)

    def of(self, ref: Ref) -> Status | None:
        """Return the status of an object, or None if the line should show the cluster's verdicts instead."""
        view = self._view
        if ref.kind is Kind.VM:
            return self._of_vm(view.cluster.vms[ref.vm])
        if ref.kind is Kind.NODE and view.cluster.nodes[ref.node].is_up:
            return self._with_forecast(ref, _state_sentence(ref_name(view.cluster, ref), state_text(view, ref)))
        self.stop()
        if ref.kind in (Kind.CLUSTER, Kind.SERVICES) and is_simulated() and not view.cluster.vms:
            return _first_steps()
        return self._of_other(ref)

    def of_failures(self) -> Status | None:
        """Return the status that names the failed objects of the cluster, or None if there are none."""
        self.stop()
        if self._failures is None:
            self._failures = _of_events(self._view)
        return self._failures if self._failures.tone is Rating.BAD else None

    def stop(self) -> None:
        """Stop calculating, because the line has something else to say."""
        self.forecast.stop()

    def _of_other(self, ref: Ref) -> Status | None:
        if ref.kind is Kind.CLUSTER:
            return None
        if ref.kind in (Kind.VOLUME, Kind.LUN):
            return self._volume.of(ref)
        if ref.kind in _VM_GROUPS:
            if ref not in self._counted_vms:
                self._counted_vms[ref] = _of_vms(self._view, ref)
            return self._counted_vms[ref]
        if ref.kind in _MEMBER_COUNTS:
            return _of_group(self._view, ref)
        if ref.kind is Kind.EVENTS:
            return _of_events(self._view)
        return _of_object(self._view, ref)

    def _on_refresh(self, refresh: Refresh) -> None:
        if refresh.replaced or refresh.nodes or refresh.vms or refresh.removed_vms or refresh.things:
            self._failures = None
        if refresh.vms or refresh.removed_vms or refresh.things:
            self._counted_vms.clear()

    def _of_vm(self, vm: VirtualMachine) -> Status:
        cluster = self._view.cluster
        refs = (vm_ref(vm.id),)
        state = _state_sentence(vm.name, vm_status(cluster, vm))
        if vm.state is VmState.RUNNING:
            return self._with_forecast(refs[0], state)
        self.stop()
        if vm.state is VmState.PAUSED:
            refusals = ResumeVm(vm.id).refusals(cluster)
            action = StatusAction(tr("Resume"), "vm.resume", refs)
        else:
            refusals = StartVm(vm.id).refusals(cluster)
            action = StatusAction(tr("Start"), "vm.start", refs)
        if refusals:
            return calm(state, str(refusals[0]))
        return calm(state, actions=(action,))

    def _with_forecast(self, ref: Ref, state: str) -> Status:
        forecast = self.forecast.of(ref)
        return calm(state, joined(sentence(forecast.verdict), forecast.why), forecast.tone)


def _first_steps() -> Status:
    refs = (Ref(Kind.CLUSTER),)
    create = StatusAction(tr("New virtual machine..."), "new-vm.create", refs, is_main=True)
    import_vm = StatusAction(tr("Import with new ID..."), "file.import-vm", refs)
    advice = tr("Create or import one, and then right-click it to migrate it, add a disk or change its memory.")
    return Status(tr("This lab has no virtual machines yet"), advice, actions=(create, import_vm))


def _state_sentence(name: str, state: str) -> str:
    return tr("{name} is {state}", name=name, state=_in_sentence(state))


def _in_sentence(state: str) -> str:
    return state[:1].lower() + state[1:]


def _tally(total_text: str, states: Iterable[str]) -> str:
    """Return `80 virtual machines: 78 running, 2 off`, or `All 4 nodes are up`."""
    counts = Counter(states).most_common()
    if not counts:
        return total_text
    if len(counts) == 1:
        state, count = counts[0]
        return counted(
            count, "{whole} is {state}", "All {whole} are {state}", whole=total_text, state=_in_sentence(state)
        )
    parts = [f"{count:,} {_in_sentence(state)}" for state, count in counts]
    return f"{total_text}: {', '.join(parts)}"


def _of_vms(view: ClusterView, ref: Ref) -> Status:
    cluster = view.cluster
    if ref.kind is Kind.SERVICES:
        vms = list(cluster.vms.values())
        tint = vms_tint(view)
    else:
        vms = [cluster.vms[vm] for vm in view.vms_in(ref) if vm in cluster.vms]
        tint = vms_tint(view, ref)
    text = ""
    if cut_off := set(vms_without_network(cluster)).intersection(vm.id for vm in vms):
        text = counted(len(cut_off), "{count} has no network.", "{count} have no network.")
    tone = Ink.ACCENT if tint is Ink.MUTED else tint
    return calm(_tally(vm_count_text(len(vms)), _states_of_vms(cluster, vms)), text, tone)


def _states_of_vms(cluster: Cluster, vms: list[VirtualMachine]) -> list[str]:
    """Return the state of each VM as text. Thousands of them are alike, so their text is built only once."""
    nodes = cluster.nodes.values()
    known_nodes = {node.id for node in nodes if node.isolated_since_ns is None and node.unanswered_since_ns is None}
    alike: dict[VmState, list[VirtualMachine]] = {VmState.PAUSED: [], VmState.SAVED: [], VmState.RUNNING: []}
    states = []
    for vm in vms:
        group = alike.get(vm.state)
        has_own_text = vm.is_template or vm.is_failed or vm.is_replica or bool(vm.pending)
        if group is None or has_own_text or vm.owner not in known_nodes:
            states.append(vm_status(cluster, vm))
        else:
            group.append(vm)
    for group in alike.values():
        if group:
            states += [vm_status(cluster, group[0])] * len(group)
    return states


def _of_object(view: ClusterView, ref: Ref) -> Status:
    look = look_of(view.cluster, ref)
    name = tr("The link") if ref.kind is Kind.LINK else ref_name(view.cluster, ref)
    if look.trouble or is_unanswered(view.cluster):
        return calm(f"{name}: {_state_words(ref, look)}", tone=look.trouble or Ink.ACCENT)
    return calm(_state_sentence(name, _state_words(ref, look)))


def _state_words(ref: Ref, look: Look) -> str:
    """A volume's remark is a figure, which goes with its state, unless a good state would contradict it."""
    is_only_trouble = look.has_usual_state and look.trouble is not None
    return look.text if ref.kind is Kind.VOLUME and not is_only_trouble else look.brief


def _of_group(view: ClusterView, ref: Ref) -> Status:
    """Name the members that have trouble, the worst first, or else count them by their state."""
    members = _members(view, ref)
    total_text = counted(len(members), *_MEMBER_COUNTS[ref.kind])
    looks = {member: look_of(view.cluster, member) for member in members}
    troubled = _troubled(looks)
    if not troubled:
        return calm(_tally(total_text, (_state_words(member, look) for member, look in looks.items())))
    singular = "1 of {whole} needs attention"
    plural = "{count} of {whole} need attention"
    status = _of_troubled(view, counted(len(troubled), singular, plural, whole=total_text), troubled)
    repairs = node_troubles(view.cluster, [member.node for member in troubled if member.kind is Kind.NODE]).actions
    return replace(status, actions=(*repairs, *status.actions))


def _troubled(looks: Mapping[Ref, Look]) -> dict[Ref, Rating]:
    """Return the objects that have trouble with their ratings, the worst first."""
    return {ref: rating for rating in (Rating.BAD, Rating.WARNING) for ref in looks if looks[ref].rating is rating}


def _of_troubled(view: ClusterView, title: str, troubled: dict[Ref, Rating]) -> Status:
    """Return a status that lists these objects, with a button that shows the first."""
    findings = tuple(
        Remark(tone, f"{ref_name(view.cluster, ref)}: {_state_words(ref, look_of(view.cluster, ref))}.")
        for ref, tone in islice(troubled.items(), _MAX_LISTED_TROUBLES)
    )
    worst = next(iter(troubled))
    show = StatusAction(tr("Show {name}", name=ref_name(view.cluster, worst)), SHOW_OBJECT, (worst,))
    return calm(title, tone=troubled[worst], actions=(show,), findings=findings)


def _of_events(view: ClusterView) -> Status:
    """Name what is still failed or paused after an incident that is over, or that came before the lab."""
    cluster = view.cluster
    refs = [vm_ref(vm) for vm in vms_without_network(cluster)]
    if any(view.states[state] for state in _FAILED_STATES):
        refs += [vm_ref(vm.id) for vm in cluster.vms.values() if vm.state in _FAILED_STATES]
    refs += _members(view, Ref(Kind.NODES))
    for kind in (Kind.VOLUMES, Kind.STORAGE, Kind.NETWORKS):
        refs += [member for member in _members(view, Ref(kind)) if look_of(cluster, member).rating is Rating.BAD]
    refs += [link_ref(*key) for key, link in cluster.links.items() if not link.up]
    troubled = _troubled({ref: look_of(cluster, ref) for ref in refs})
    if not troubled:
        return calm(tr("No failure or maintenance is known to be in progress."))
    status = _of_troubled(view, tr("{count} objects need attention", count=f"{len(troubled):,}"), troubled)
    if len(troubled) == 1:
        return replace(status, title=status.findings[0].text.removesuffix("."), findings=())
    return status


def _members(view: ClusterView, ref: Ref) -> list[Ref]:
    """Return the objects of a group, which are the rows of the first table on its page."""
    _, rows_of = PAGES[ref.kind].tables[0]
    return list(rows_of(ref, view))
