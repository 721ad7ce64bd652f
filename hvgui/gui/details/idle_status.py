"""What the status line says about an object while nothing is happening to it."""

from collections.abc import Iterable, Mapping
from itertools import islice

from msgspec.structs import replace
from PySide6.QtCore import QObject, Signal

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.results.brief import Remark, remark_on
from hvgui.cluster.results.rating import Rating, worst_rating
from hvgui.cluster.results.tones import Ink
from hvgui.cluster.rules.network.switches import vms_without_network
from hvgui.cluster.rules.vms.dynamic_memory import SHORTAGE_RATING
from hvgui.gui.details.failure_forecast import FailureForecast
from hvgui.gui.details.list_counts import MEMBER_COUNTS, VM_GROUPS, count_of_members, members_of
from hvgui.gui.details.outage_repairs import node_troubles
from hvgui.gui.details.status import NOTHING_TO_SAY, SHOW_OBJECT, Status, StatusAction, calm, joined, sentence
from hvgui.gui.details.volume_status import VolumeStatus
from hvgui.gui.model.cluster_view import ClusterView, Refresh
from hvgui.gui.model.labels.following import is_unanswered
from hvgui.gui.model.labels.processors import is_count_known
from hvgui.gui.model.labels.vms import ref_name, vm_status
from hvgui.gui.model.looks.any_object import look_of
from hvgui.gui.model.looks.look import Look
from hvgui.gui.model.objects import Kind, Ref, link_ref, vm_ref
from hvgui.gui.model.terms import is_simulated
from hvgui.gui.model.tree_text import state_text
from hvgui.gui.style.translate import counted, tr, vm_count_text
from hvgui.requests.verdicts.node_statements import cpu_shares_of, node_statements
from hvgui.requests.vms.lifecycle import ResumeVm, StartVm

_FAILED_STATES = (VmState.CRITICAL, VmState.PAUSED_CRITICAL)
_MAX_LISTED_TROUBLES = 12


class IdleStatus(QObject):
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
        """Return the status of an object, or None if the line should show the cluster's status items instead."""
        view = self._view
        if ref.kind is Kind.VM:
            return self._of_vm(view.cluster.vms[ref.vm])
        if ref.kind is Kind.NODE and view.cluster.nodes[ref.node].is_up:
            return self._of_node(ref)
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

    def worse_than(self, state: Status, ref: Ref) -> Status | None:
        """Return a critical finding on a volume or LUN that an amber state, such as redirected access, would hide."""
        is_lasting = state.job is None and state.result_ns is None
        if ref.kind not in (Kind.VOLUME, Kind.LUN) or state.tone is not Rating.WARNING or not is_lasting:
            return None
        finding = self._volume.of(ref)
        if finding.tone is not Rating.BAD or not finding.actions:
            return None
        of_state = (replace(action, is_main=False) for action in state.actions)
        return replace(finding, text=joined(finding.text, state.words), actions=(*finding.actions, *of_state))

    def stop(self) -> None:
        """Stop calculating, because the line has something else to say."""
        self.forecast.stop()

    def _of_other(self, ref: Ref) -> Status | None:
        if ref.kind is Kind.CLUSTER:
            return None
        if ref.kind in (Kind.VOLUME, Kind.LUN):
            return self._volume.of(ref)
        if ref.kind in VM_GROUPS:
            if ref not in self._counted_vms:
                self._counted_vms[ref] = _of_vms(self._view, ref)
            return self._counted_vms[ref]
        if ref.kind in MEMBER_COUNTS:
            return _of_group(self._view, ref)
        if ref.kind is Kind.EVENTS:
            return _of_events(self._view)
        return _of_object(self._view, ref)

    def _on_refresh(self, refresh: Refresh) -> None:
        may_change_vm_counts = refresh.vms or refresh.removed_vms or refresh.things
        if may_change_vm_counts or refresh.nodes or refresh.replaced:
            self._failures = None
        if may_change_vm_counts:
            self._counted_vms.clear()

    def _of_vm(self, vm: VirtualMachine) -> Status:
        cluster = self._view.cluster
        refs = (vm_ref(vm.id),)
        state = _state_sentence(vm.name, vm_status(cluster, vm))
        if vm.state is VmState.RUNNING and vm.id in self._view.starving:
            self.stop()
            return _of_starving(vm)
        if vm.state is VmState.RUNNING:
            return self._with_forecast(refs[0], state, _present_trouble(cluster, vm))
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

    def _of_node(self, ref: Ref) -> Status:
        cluster = self._view.cluster
        shares = cpu_shares_of(cluster, self._view.sample) or {}
        troubles = node_statements(cluster, cluster.nodes[ref.node], shares)
        present = (remark_on(trouble, trouble.sentence) for trouble in troubles)
        return self._with_forecast(ref, _node_sentence(self._view, ref), present)

    def _with_forecast(self, ref: Ref, state: str, present: Iterable[Remark]) -> Status:
        """Return what is wrong now, or else the `state`, and then what would happen if the node failed."""
        troubles = sorted((remark for remark in present if remark.rating.is_trouble), key=lambda one: -one.rating.rank)
        status = calm(state)
        if troubles:
            status = calm(troubles[0].text, tone=troubles[0].rating, remarks=tuple(troubles[1:]))
        if self._view.cluster.is_standalone:  # No other node could take over.
            return status
        forecast = self.forecast.of(ref)
        # The line has the color of the verdict, unless the present is worse. Its details show each remark in its own.
        return replace(
            status,
            text=joined(sentence(forecast.verdict), forecast.why),
            tone=worst_rating(forecast.tone, *(trouble.rating for trouble in troubles)),
            summary=joined(status.words, forecast.gist),
            remarks=(*status.remarks, *forecast.remarks),
        )


def _present_trouble(cluster: Cluster, vm: VirtualMachine) -> list[Remark]:
    """Return what the tree says of a running VM beside its state, such as that it has no network."""
    look = look_of(cluster, vm_ref(vm.id))
    if look.trouble is None or not look.remark:
        return []
    return [Remark(look.trouble, f"{_with_colon(vm.name)} {look.remark}.", "vm-state", vm.name)]


def _of_starving(vm: VirtualMachine) -> Status:
    title = tr("{vm} is short of memory", vm=vm.name)
    action = StatusAction(tr("Dynamic Memory..."), "vm.memory", (vm_ref(vm.id),))
    return calm(title, tr("Its guest demands more than it has."), SHORTAGE_RATING, (action,))


def _first_steps() -> Status:
    refs = (Ref(Kind.CLUSTER),)
    create = StatusAction(tr("New virtual machine..."), "new-vm.create", refs, is_main=True)
    import_vm = StatusAction(tr("Import with new ID..."), "file.import-vm", refs)
    advice = tr("Create or import one. Then right-click it to migrate it, add a disk or change its memory.")
    return Status(tr("This lab has no virtual machines yet"), advice, actions=(create, import_vm))


def _node_sentence(view: ClusterView, ref: Ref) -> str:
    """Processors that were paid for and stay idle are news, also on a healthy node."""
    cluster = view.cluster
    node = cluster.nodes[ref.node]
    state = _state_sentence(node.name, state_text(view, ref))
    count = node.processor.logical
    used_count = cluster.profile.limits.used_logical_processors(count)
    if used_count == count or not is_count_known(cluster, node):
        return state
    template = "{state}, but Hyper-V uses only {used} of its {count} logical processors"
    return tr(template, state=state, used=f"{used_count:,}", count=f"{count:,}")


def _state_sentence(name: str, state: str) -> str:
    return tr("{name} is {state}", name=name, state=_in_sentence(state))


def _in_sentence(state: str) -> str:
    return state[:1].lower() + state[1:]


def _of_vms(view: ClusterView, ref: Ref) -> Status:
    """Name the VMs that have failed or lack their network. The subtitle counts the others."""
    cluster = view.cluster
    vms = cluster.vms.keys() if ref.kind is Kind.SERVICES else view.vms_in(ref)
    refs = [member for member in _failed_or_cut_off_vms(view) if member.vm in vms]
    troubled = _troubled({member: look_of(cluster, member) for member in refs})
    if not troubled:
        return NOTHING_TO_SAY
    return _of_troubled(view, _attention_text(len(troubled), vm_count_text(len(vms))), troubled)


def _failed_or_cut_off_vms(view: ClusterView) -> list[Ref]:
    refs = [vm_ref(vm) for vm in vms_without_network(view.cluster)]
    if any(view.states[state] for state in _FAILED_STATES):
        refs += [vm_ref(vm.id) for vm in view.cluster.vms.values() if vm.state in _FAILED_STATES]
    return refs


def _attention_text(count: int, total_text: str) -> str:
    return counted(count, "1 of {whole} needs attention", "{count} of {whole} need attention", whole=total_text)


def _of_object(view: ClusterView, ref: Ref) -> Status:
    if ref.kind is Kind.LOCAL_DRIVE:  # Its subtitle has all there is to say.
        return NOTHING_TO_SAY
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
    """Name the members that have trouble, the worst first. The subtitle counts the others."""
    members = members_of(view, ref)
    total_text = count_of_members(view, ref, len(members))
    looks = {member: look_of(view.cluster, member) for member in members}
    troubled = _troubled(looks)
    if not troubled:
        return NOTHING_TO_SAY
    status = _of_troubled(view, _attention_text(len(troubled), total_text), troubled)
    repairs = node_troubles(view.cluster, [member.node for member in troubled if member.kind is Kind.NODE]).actions
    return replace(status, actions=(*repairs, *status.actions))


def _troubled(looks: Mapping[Ref, Look]) -> dict[Ref, Rating]:
    """Return the objects that have trouble with their ratings, the worst first."""
    return {ref: rating for rating in (Rating.BAD, Rating.WARNING) for ref in looks if looks[ref].rating is rating}


def _with_colon(name: str) -> str:
    """A drive's name has one already."""
    return name.removesuffix(":") + ":"


def _of_troubled(view: ClusterView, title: str, troubled: dict[Ref, Rating]) -> Status:
    """Return a status that lists these objects, with a button that shows the first."""
    remarks = tuple(
        Remark(
            tone,
            f"{_with_colon(ref_name(view.cluster, ref))} {_state_words(ref, look_of(view.cluster, ref))}.",
            "state",
            ref_name(view.cluster, ref),
        )
        for ref, tone in islice(troubled.items(), _MAX_LISTED_TROUBLES)
    )
    worst = next(iter(troubled))
    show = StatusAction(tr("Show {name}", name=ref_name(view.cluster, worst)), SHOW_OBJECT, (worst,))
    return calm(title, tone=troubled[worst], actions=(show,), remarks=remarks)


def _of_events(view: ClusterView) -> Status:
    """Name what is still failed or paused after an incident that is over, or that came before the lab."""
    cluster = view.cluster
    refs = _failed_or_cut_off_vms(view)
    refs += members_of(view, Ref(Kind.NODES))
    for kind in (Kind.VOLUMES, Kind.STORAGE, Kind.NETWORKS):
        refs += [member for member in members_of(view, Ref(kind)) if look_of(cluster, member).rating is Rating.BAD]
    refs += [link_ref(*key) for key, link in cluster.links.items() if not link.up]
    troubled = _troubled({ref: look_of(cluster, ref) for ref in refs})
    if not troubled:
        return NOTHING_TO_SAY
    status = _of_troubled(view, tr("{count} objects need attention", count=f"{len(troubled):,}"), troubled)
    if len(troubled) == 1:
        return replace(status, title=status.remarks[0].text.removesuffix("."), remarks=())
    return status
