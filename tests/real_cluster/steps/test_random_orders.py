"""Random orders of real steps on three VMs with trees of checkpoints, without a window or PowerShell."""

import os
import random

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.snapshots import shown
from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.records.vm_settings import MemorySettings
from hvgui.cluster.records.vms import Priority, VmState
from hvgui.cluster.values.units import GIB
from hvgui.exchange.recording.step_records import RealStepKind, RealStepState, ScriptEnd
from hvgui.gui.shell.following.step_answer import describe_proposal
from hvgui.lab.messages.errors import LabError
from hvgui.real_cluster.steps.confirmation.allowed import objections, restarted_vms
from hvgui.real_cluster.steps.outcome.step_list import unended_steps
from hvgui.real_cluster.steps.senders import translate_request
from hvgui.real_cluster.steps.step_process import ScriptResult
from hvgui.requests.migration.quick_migration import MoveVm
from hvgui.requests.network.adapters import SetAdapter
from hvgui.requests.nodes.pause_and_drain import DrainNode, ResumeNode
from hvgui.requests.storage.disks import AddDisks, NewDisk
from hvgui.requests.storage.expand_disk import ExpandDisk
from hvgui.requests.vms.lifecycle import PauseVm, ResetVm, ResumeVm, SaveVm, ShutDownVm, StartVm, TurnOffVm
from hvgui.requests.vms.memory_and_processors import SetMemory, processors_of
from hvgui.requests.vms.restart import RestartVm
from hvgui.requests.vms.restart_steps import Restart
from hvgui.requests.vms.settings import RenameVm, SetDvdDrive
from hvgui.requests.vms.snapshots import ApplySnapshot, DeleteSnapshot, RevertVm, TakeSnapshot
from tests.harness.real_cluster.carried_cluster import CarriedCluster
from tests.harness.real_cluster.colleague_changes import colleague_changes
from tests.harness.real_cluster.confirmed_changes import assert_all_changes_were_confirmed
from tests.harness.real_cluster.powered_cluster import PoweredCluster
from tests.harness.real_cluster.scripted_cluster import small_record
from tests.harness.real_cluster.stepped_source import SteppedSource

pytestmark = pytest.mark.slow

SEEDS = range(90 if os.environ.get("HVGUI_TEST_LONG") else 9)
FINAL_INTERRUPTIONS = ("read only", "restart", "stop waiting")
"""A sequence sends nothing after these."""
HICCUPS = ("missed poll", "drain")
"""A sequence finishes its VM after these."""
INTERRUPTIONS = (*FINAL_INTERRUPTIONS, *HICCUPS, "error", "silent node", "silent own node", "stop after this VM")
MISHAPS = ("dies while booting", "reset by a colleague", "restarted by a colleague")
"""What happens to a guest without hvgui's doing, at any moment of a sequence or while its confirmation is open."""
BEFORE_SECOND_TRY = ("nothing", "nothing", "start", "dismiss", "select fewer")


def make_cluster(chance, partner_count):
    """Return three running VMs on three nodes. The last has only its automatic checkpoint, and the others a tree.

    The first `partner_count` have an anti-affinity class, and a drain may save them.
    """
    record = small_record()
    vms = [replace(vm, id=number, state=VmState.OFF, assigned_bytes=0) for number, vm in enumerate(record.vms[::3])]
    vms[-1] = replace(vms[-1], automatic_checkpoints=True)
    for place in range(partner_count):
        priority = chance.choice((Priority.LOW, Priority.MEDIUM))
        vms[place] = replace(vms[place], anti_affinity=("partners",), priority=priority)
    simulated = PoweredCluster(replace(record, vms=tuple(vms)))
    cluster = simulated.world.cluster

    def carry_out(request):
        assert simulated.apply(request).accepted
        while cluster.tasks:
            simulated.advance(15)

    for vm in vms[:-1]:
        for number in range(chance.randint(2, 4)):
            carry_out(TakeSnapshot(vm.id, f"Old {number}"))
            carry_out(ApplySnapshot(vm.id, chance.choice(cluster.vms[vm.id].snapshots).id))
    for vm in vms:
        carry_out(StartVm(vm.id))
    simulated.without_heartbeat = {vm.guid.lower() for vm in vms if chance.random() < 0.3}
    simulated.early_answerers = {vm.guid.lower() for vm in vms if chance.random() < 0.5}
    return simulated


def list_requests(vm, chance):
    """Return a request of each kind for a VM, whether or not its state allows it."""
    number = chance.randrange(2, 4_000)
    disk = chance.choice(vm.disks)
    requests = [kind(vm.id) for kind in (StartVm, ShutDownVm, SaveVm, PauseVm, ResumeVm, TurnOffVm, ResetVm, RevertVm)]
    requests += [
        ShutDownVm(vm.id, force=True),
        change_processors(vm),
        SetMemory(vm.id, replace(vm.memory.settings, weight=vm.memory.settings.weight % 9_000 + 1_000)),
        AddDisks(vm.id, (NewDisk(DiskKind.DYNAMIC, f"Data {number}", GIB, disk.volume),)),
        ExpandDisk(vm.id, disk.slot, disk.size_bytes + GIB),
        SetDvdDrive(vm.id, "" if vm.dvd else f"\\\\files\\iso\\{number}.iso"),
        SetAdapter(vm.id, vlan=number),
        SetAdapter(vm.id, switch="Client" if vm.adapters[0].network is None else ""),
        RenameVm(vm.id, f"VM {number}"),
        TakeSnapshot(vm.id, f"New {number}"),
    ]
    for checkpoint in shown(vm.snapshots):
        requests.append(ApplySnapshot(vm.id, checkpoint.id, takes_first=chance.random() < 0.3))
        requests.append(DeleteSnapshot(vm.id, checkpoint.id, subtree=chance.random() < 0.3))
    return requests


def is_serving(vm):
    """Return whether a simulated guest is up, whatever the polls say."""
    return vm.is_running and not vm.is_booting


def change_processors(vm):
    return replace(processors_of(vm), vcpus=vm.vcpus % 4 + 1)


class Play:
    """An administrator who confirms random steps. It's also their sender, which outlives hvgui."""

    def __init__(self, recording, seed, partner_count=0):
        self.chance = random.Random(seed)
        self.simulated = make_cluster(self.chance, partner_count)
        self.recording = recording
        self.is_denied = False
        self.sent_ids = set()
        self.meant_to_run = set()
        self.named_vms = set()
        """The VMs of which the last confirmation has said that they may be unavailable."""
        self.confirmed_ids = set()
        self.mishap_chance = 0.0
        self.struck_vms = set()
        """The VMs that a mishap has turned off, so that no step of hvgui's is to blame."""
        self.connect()

    def connect(self):
        self.carried = CarriedCluster(self.recording, SteppedSource(self.simulated), self)
        self.allow()

    def confirm(self, proposal):
        self.confirmed_ids.update(part.id for part in proposal.every_step)
        self.carried.send(proposal)

    def allow(self):
        assert self.carried.gate.allow(self.carried.session.name, may_lose=True)

    @property
    def real(self):
        return self.simulated.world.cluster

    # As the sender

    def send(self, proposal, record, on_result):
        assert proposal.id in self.confirmed_ids - self.sent_ids
        self.sent_ids.add(proposal.id)
        if self.is_denied:
            on_result(ScriptResult(ScriptEnd.ERROR, "Access is denied."))
            return
        if isinstance(proposal.request, ShutDownVm):
            assert self.list_absent_vms() - {self.real.vms[proposal.request.vm].guid} <= self.named_vms
        if isinstance(proposal.request, StartVm):
            # From now on, the next stop has to wait for it again.
            self.named_vms.discard(self.real.vms[proposal.request.vm].guid)
        outcome = self.simulated.apply(translate_request(proposal.request, record, self.real))
        # A guest that was restarted after its confirmation had named it, or as the first, refuses the shutdown.
        assert outcome.accepted or self.mishap_chance, outcome.problems
        on_result(ScriptResult(ScriptEnd.FINISHED if outcome.accepted else ScriptEnd.ERROR))

    def find(self, _step_id, on_result):
        on_result(ScriptResult(ScriptEnd.LOST))

    def close(self):
        pass

    # As the administrator

    def strike(self):
        """Let something happen to a guest that is meant to run, and that no step is working on."""
        busy_ids = {step.sent.goal.vm for step in self.carried.gate.steps if step.is_open}
        idle_vms = [
            vm for vm in self.real.vms.values() if vm.guid in self.meant_to_run and vm.guid.lower() not in busy_ids
        ]
        mishap = self.chance.choice(MISHAPS)
        state = VmState.STARTING if mishap == "dies while booting" else VmState.RUNNING
        for vm in [vm for vm in self.chance.sample(idle_vms, len(idle_vms)) if vm.state is state][:1]:
            if mishap == "reset by a colleague":
                self.simulated.apply(ResetVm(vm.id))
                continue
            self.simulated.apply(TurnOffVm(vm.id))
            self.struck_vms.add(vm.guid)
            if mishap == "restarted by a colleague":
                self.simulated.apply(StartVm(vm.id))

    def poll(self, seconds=35):
        if self.mishap_chance and self.chance.random() < self.mishap_chance:
            self.strike()
        finished_count = sum(step.is_sequence_finished for step in self.carried.gate.steps)
        self.carried.read(seconds=seconds)
        finished = [step for step in self.carried.gate.steps if step.is_sequence_finished]
        for step in finished[finished_count:]:
            assert any(vm.is_running for vm in self.real.vms.values() if vm.guid.lower() == step.sent.place.started_vm)
        for step in self.carried.gate.steps:
            assert not (step.is_open and step.state is RealStepState.UNKNOWN), step.result

    def finish(self):
        for _ in range(60):
            self.poll()
            if not unended_steps(self.carried.gate.steps) and not self.real.tasks:
                return
        pytest.fail(f"hvgui still waits: {self.carried.gate.steps[-1]}")

    def silence(self, node_name):
        self.simulated.silence(node_name)
        self.carried.source.read_fully()
        self.carried.read(self.chance.randint(1, 4), seconds=20)
        self.simulated.answer_again(node_name)

    def miss_polls(self):
        self.simulated.is_connected = False
        self.carried.read(self.chance.randint(1, 4), seconds=self.chance.choice((5, 60)))
        self.simulated.reconnect()

    def drain_by_colleague(self, node_name):
        node = next(node for node in self.real.nodes.values() if node.name == node_name)
        self.simulated.apply(DrainNode(node.id))

    def resume_nodes(self):
        for node in list(self.real.nodes.values()):
            if node.state is NodeState.PAUSED:
                self.simulated.apply(ResumeNode(node.id))
                self.poll(5)

    def carry_out_one_step(self):
        cluster = self.carried.cluster
        vm = self.chance.choice(list(cluster.vms.values()))
        possible = [request for request in list_requests(vm, self.chance) if not objections(request, cluster)]
        request = self.chance.choice(possible)
        if isinstance(request, ResetVm):
            self.poll()  # Right after a start, no uptime could show it.
        before = self.real.fork()
        proposal = self.carried.prepare(request)
        self.confirm(proposal)
        if self.chance.random() < 0.2:
            self.silence(proposal.goal.node)
        self.finish()
        step = self.carried.gate.steps[-1]
        assert step.state is RealStepState.DONE, (step.sent.title, step.result)
        assert_all_changes_were_confirmed(proposal, before, self.real)

    def interrupt(self, interruption):
        gate = self.carried.gate
        match interruption:
            case "error":
                self.is_denied = True
            case "read only":
                gate.forbid()
                self.allow()
            case "missed poll":
                self.miss_polls()
            case "drain":
                self.drain_by_colleague(gate.steps[-1].sent.goal.node)
            case "restart":
                self.carried.session.close()
                self.simulated.advance(5)
                self.connect()
            case "silent node":
                self.silence(self.chance.choice(list(self.real.nodes.values())).name)
            case "silent own node":
                self.silence(gate.steps[-1].sent.goal.node)
            case "stop after this VM":
                gate.stop_after_vm(gate.steps[-1].sent.id)
            case "stop waiting":
                gate.stop_waiting(gate.steps[-1].sent.id)

    def list_absent_vms(self):
        """Return the VMs that are meant to run, and are off or booting."""
        return {vm.guid for vm in self.real.vms.values() if vm.guid in self.meant_to_run and not is_serving(vm)}

    def shut_down_and_change(self, wanted_changes):
        """Confirm what the settings dialog asks of the selected VMs, in the states that they now have."""
        vms = self.carried.cluster.vms
        requests = []
        for change in wanted_changes:
            is_restart = vms[change.vm].is_running and vms[change.vm].vcpus != change.vcpus
            requests += Restart(change.vm, [change]).steps if is_restart else [change]
        if not restarted_vms(requests):
            return False
        answer = self.carried.gate.prepare(tuple(requests), None, [change.vm for change in wanted_changes])
        for _ in range(40):
            if not answer.done():
                self.poll(10)
        if all(self.real.vms[change.vm].vcpus == change.vcpus for change in wanted_changes):
            return False  # Only the new reading has shown that.
        sent_count = len(self.sent_ids)
        try:
            proposal = answer.result(0)
            remarks = proposal.step.remarks
            self.named_vms = {vm.guid for vm in vms.values() for text in remarks if text.startswith(vm.name)}
            if self.mishap_chance:
                self.poll(5)  # The confirmation is open for a moment.
            self.confirm(proposal)
        except LabError:
            assert self.mishap_chance and len(self.sent_ids) == sent_count
        return len(self.sent_ids) > sent_count

    def interrupt_and_repeat(self, interruption):
        vms = [vm for vm in self.carried.cluster.vms.values() if vm.is_running]
        self.chance.shuffle(vms)
        self.meant_to_run = {vm.guid for vm in vms}
        changes = list(map(change_processors, vms))
        for each in (interruption, self.chance.choice(INTERRUPTIONS), None):
            if not self.shut_down_and_change(changes):
                continue
            self.interrupt_sequence(each, most_polls=8 * len(changes))
            self.chance.shuffle(changes)
            changes = self.turn_to_second_try(changes)
        self.finish()
        self.meant_to_run = set()

    def interrupt_sequence(self, interruption, most_polls):
        for _ in range(self.chance.randrange(most_polls)):
            self.poll(20)
        sent_count = len(self.sent_ids)
        self.interrupt(interruption)
        for _ in range(90):
            self.poll(20)
            if not unended_steps(self.carried.gate.steps):
                break
        self.is_denied = False
        last = self.carried.gate.steps[-1]
        assert not unended_steps(self.carried.gate.steps), last.result
        if interruption in FINAL_INTERRUPTIONS:
            assert len(self.sent_ids) == sent_count
        if interruption in (None, "silent own node") and not self.mishap_chance:
            assert last.sequence_break is None or last.sent.goal.kind is RealStepKind.START, last.result
        if interruption in HICCUPS:
            assert not last.offers_start, last.result
        while any(task.kind is not TaskKind.START for task in self.real.tasks.values()):
            self.poll(20)
        self.resume_nodes()
        offered = {step.sent.goal.vm for step in self.carried.gate.steps if step.offers_start and step.has_open_failure}
        for vm in self.real.vms.values():
            if vm.guid in self.meant_to_run - self.struck_vms and vm.state is VmState.OFF:
                assert vm.guid.lower() in offered

    def turn_to_second_try(self, changes):
        """Do what an administrator may do about a VM that was left off, and return the changes to ask for again."""
        vms = self.carried.cluster.vms.values()
        left = [vm for vm in vms if vm.guid in self.meant_to_run and vm.state is VmState.OFF]
        if not left:
            return changes
        match self.chance.choice(BEFORE_SECOND_TRY):
            case "start":
                self.confirm(self.carried.prepare(StartVm(left[0].id)))
                self.carried.settle()
            case "dismiss":
                self.meant_to_run.remove(left[0].guid)
                for step in self.carried.gate.steps:
                    if step.sent.goal.vm == left[0].guid.lower():
                        self.carried.gate.dismiss_failure(step.sent.id)
            case "select fewer":
                # A VM that somebody else has turned off is nothing to hvgui once it's no longer selected.
                self.meant_to_run -= self.struck_vms & {left[0].guid}
                return [change for change in changes if change.vm != left[0].id]
        return changes


class PartnerPlay(Play):
    """Restarts, plain stops and drains of partners, among missed polls and the work of a colleague."""

    def __init__(self, recording, seed):
        super().__init__(recording, seed, partner_count=2 + seed % 2)
        self.partners = [vm.id for vm in self.real.vms.values() if vm.anti_affinity]
        self.headlines = {}
        """The headline of the confirmation of each step, by its ID."""
        self.left_off = set()
        """The VMs that a series has shut down, and that nobody has started since."""

    def send(self, proposal, record, on_result):
        assert proposal.id not in self.sent_ids
        self.sent_ids.add(proposal.id)
        request = translate_request(proposal.request, record, self.real)
        serving = {vm for vm in self.partners if is_serving(self.real.vms[vm])}
        if serving and serving <= self.list_interrupted(request):
            assert "the last partner" in self.headlines[proposal.id], proposal.step.title
        outcome = self.simulated.apply(request)
        place = self.carried.gate.steps[-1].sent.place
        if outcome.accepted and isinstance(request, ShutDownVm) and place is not None and place.restarts_vm:
            self.left_off.add(request.vm)
        on_result(ScriptResult(ScriptEnd.FINISHED if outcome.accepted else ScriptEnd.ERROR))

    def list_interrupted(self, request):
        if isinstance(request, DrainNode):
            return {vm.id for vm in self.real.vms_owned_by(request.node) if vm.priority is Priority.LOW}
        return set() if isinstance(request, StartVm | ResumeVm) else {request.vm}

    def order(self, *requests):
        answer = self.carried.gate.prepare(requests)
        self.carried.session.work()
        for _ in range(20):
            if not answer.done():
                self.poll(10)
        if not answer.done():
            answer.cancel()
            return
        try:
            proposal = answer.result(0)
            headline, _ = describe_proposal(proposal, self.carried.cluster).headline_and_quiet_line
            self.headlines.update((part.id, headline) for part in proposal.every_step)
            if self.chance.random() < 0.3:
                self.meddle()  # The confirmation is open for a moment.
                self.poll(5)
            self.carried.send(proposal)
        except LabError:
            pass

    def poll(self, seconds=35):
        self.carried.read(seconds=seconds)
        self.left_off = {vm for vm in self.left_off if self.real.vms[vm].state in (VmState.OFF, VmState.STOPPING)}

    def choose_running(self):
        running = [vm.id for vm in self.carried.cluster.vms.values() if vm.is_running]
        return self.chance.sample(running, self.chance.randint(min(1, len(running)), len(running)))

    def order_plain_stop(self):
        vms = self.choose_running()
        kind = self.chance.choice((ShutDownVm, ShutDownVm, SaveVm, PauseVm, TurnOffVm, ResetVm, DrainNode))
        if kind is DrainNode:
            self.order(DrainNode(self.chance.choice(list(self.real.nodes))))
        elif vms:
            self.order(*map(kind, vms if kind is ShutDownVm else vms[:1]))

    def meddle(self):
        """Let a colleague do something, which may be refused."""
        vm = self.chance.choice(list(self.real.vms.values()))
        kind = self.chance.choice((ResetVm, ShutDownVm, StartVm, DrainNode))
        self.simulated.apply(DrainNode(vm.owner) if kind is DrainNode else kind(vm.id))

    def bring_all_back(self):
        self.resume_nodes()
        for vm in list(self.real.vms.values()):
            self.simulated.apply(ResumeVm(vm.id) if vm.state is VmState.PAUSED else StartVm(vm.id))
        self.poll(self.chance.choice((5, 90)))

    def play_round(self):
        if (vms := self.choose_running()) and self.chance.random() < 0.7:
            self.order(*map(RestartVm, vms))
        for _ in range(self.chance.randint(1, 3)):
            for _ in range(self.chance.randrange(6)):
                self.poll(10)
            self.chance.choice((self.miss_polls, self.meddle, self.order_plain_stop))()
        self.finish()
        offered = {step.sent.goal.vm for step in self.carried.gate.steps if step.offers_start and step.has_open_failure}
        assert {self.real.vms[vm].guid.lower() for vm in self.left_off} <= offered
        if self.chance.random() < 0.7:
            self.bring_all_back()


class ColleaguePlay(PartnerPlay):
    """Scripts refuse, and a colleague changes any setting of a VM that a series has shut down."""

    def __init__(self, recording, seed):
        super().__init__(recording, seed)
        self.changed_vms = set()
        """The VMs that are off, and that a colleague has changed since their shutdown."""
        self.refusal_count = 0

    def send(self, proposal, record, on_result):
        vm = proposal.request.named_vm
        assert vm not in self.changed_vms, proposal.step.title
        if vm is None or self.chance.random() < 0.7:
            super().send(proposal, record, on_result)
            if isinstance(proposal.request, ShutDownVm) and vm in self.left_off and self.chance.random() < 0.4:
                self.change_when_off(vm)
            return
        self.refusal_count += 1
        if self.chance.random() < 0.8:
            self.simulated.apply(MoveVm(vm, self.chance.choice(list(self.real.nodes))))
        on_result(ScriptResult(ScriptEnd.REFUSED, "It's on another node."))

    def change_when_off(self, vm):
        while self.real.vms[vm].task is not None:
            self.simulated.advance(5)
        requests = self.chance.choice(list(colleague_changes(self.real.vms[vm]).values()))
        if all(self.simulated.apply(request).accepted for request in requests):
            self.changed_vms.add(vm)

    def play_round(self):
        if vms := self.choose_running():
            self.order(*map(RestartVm, vms))
        self.finish()
        offered = {step.sent.goal.vm for step in self.carried.gate.steps if step.offers_start and step.has_open_failure}
        assert {self.real.vms[vm].guid.lower() for vm in self.left_off} <= offered
        self.changed_vms.clear()
        self.bring_all_back()
        self.poll(90)


@pytest.mark.parametrize("seed", SEEDS)
def test_no_step_follows_a_colleagues_change_and_none_is_carried_out_twice(tmp_path, seed):
    play = ColleaguePlay(tmp_path / "steps.hvrec", 4_000 + seed)
    try:
        for _ in range(6):
            play.play_round()
    finally:
        play.carried.session.close()
    assert play.sent_ids or play.refusal_count


@pytest.mark.parametrize("seed", SEEDS)
def test_last_partner_never_stops_unnamed_and_no_vm_stays_off_without_a_message(tmp_path, seed):
    play = PartnerPlay(tmp_path / "steps.hvrec", 3_000 + seed)
    try:
        for _ in range(5):
            play.play_round()
    finally:
        play.carried.session.close()
    assert play.sent_ids


@pytest.mark.parametrize("seed", SEEDS)
def test_steps_in_any_order_are_settled_and_leave_no_vm_off_unnoticed(tmp_path, seed):
    play = Play(tmp_path / "steps.hvrec", seed)
    sequence_turn = play.chance.randrange(4)
    try:
        for turn in range(8):
            if turn == sequence_turn:
                play.interrupt_and_repeat(INTERRUPTIONS[seed % len(INTERRUPTIONS)])
            play.carry_out_one_step()
    finally:
        play.carried.session.close()


@pytest.mark.parametrize("seed", SEEDS)
def test_repeated_sequences_stop_no_vm_while_another_is_absent_unannounced(tmp_path, seed):
    play = Play(tmp_path / "steps.hvrec", 1_000 + seed)
    try:
        play.interrupt_and_repeat(INTERRUPTIONS[seed % len(INTERRUPTIONS)])
    finally:
        play.carried.session.close()


@pytest.mark.parametrize("seed", SEEDS)
def test_no_vm_is_stopped_unannounced_while_a_guest_dies_or_is_restarted_by_somebody_else(tmp_path, seed):
    play = Play(tmp_path / "steps.hvrec", 2_000 + seed)
    play.mishap_chance = 0.25
    try:
        play.interrupt_and_repeat(None)
    finally:
        play.carried.session.close()


def test_sequence_over_several_vms_and_the_return_from_it_change_only_what_was_confirmed(tmp_path):
    play = Play(tmp_path / "steps.hvrec", 0)
    first, _, last = play.carried.cluster.vms.values()
    changes = (
        change_processors(first),
        SetMemory(first.id, MemorySettings(3 * GIB)),
        SetAdapter(first.id, vlan=20),
        AddDisks(first.id, (NewDisk(DiskKind.DYNAMIC, "Data", GIB, first.disks[0].volume),)),
    )
    sequence = (*Restart(last.id, [change_processors(last)]).steps, *Restart(first.id, changes).steps)
    try:
        for requests in (sequence, TakeSnapshot(first.id, "Changed"), ApplySnapshot(first.id, first.snapshots[0].id)):
            before = play.real.fork()
            proposal = play.carried.prepare(requests)
            play.confirm(proposal)
            play.finish()
            assert_all_changes_were_confirmed(proposal, before, play.real)
    finally:
        play.carried.session.close()
