"""The video streams from VMs to clients, and how long a migration interrupts them.

A stream's flow never ends. It asks for all it can get while the player's buffer fills, and for the bit rate once it is
full. Its agenda entry is the player's next *edge*: the moment when the buffer is empty, full, or sufficient to resume.
"""

from typing import TYPE_CHECKING

import msgspec

from hvgui.cluster.records.events import Level
from hvgui.cluster.records.tasks import Task
from hvgui.cluster.records.vm_settings import VideoStream
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.rules.network.guest_links import client_network_of
from hvgui.cluster.values.ids import TaskId, VmId
from hvgui.cluster.values.units import NANOSECONDS, format_seconds
from hvgui.engine.physics import clients
from hvgui.engine.physics.clients import Mode, Player, stall_seconds_at
from hvgui.engine.state.agenda import AgendaEntry, Class, handles
from hvgui.engine.state.flows import stream_owner
from hvgui.engine.state.in_progress import Before, Recovery, Stream

if TYPE_CHECKING:
    from hvgui.engine.state.world import World

PATIENCE_NS = 60 * NANOSECONDS
"""A stall that lasts longer than this after a migration is no longer attributed to it."""


class StreamDue(AgendaEntry, frozen=True, gc=False, tag="stream"):
    """Time when the buffer of a client is empty, full, or sufficient to continue."""

    vm: VmId
    stamp: int

    def counts(self, world: World) -> bool:
        stream = world.streams.get(self.vm)
        return stream is not None and stream.stamp == self.stamp


def first_stream(world: World, vm: VirtualMachine, film: VideoStream) -> Stream:
    """Return the video stream of a VM at the beginning of a simulation."""
    link = client_link(world, vm) if _is_reachable(world, vm) else None
    if link is None:
        return Stream(clients.waiting(film, world.now_ns))
    player = clients.watching(film, world.now_ns)
    return Stream(player, world.flows.open(stream_owner(vm.id), (link,), player.wanted_bytes_per_second), link)


def update_vm(world: World, vm: VirtualMachine) -> None:
    """Connect or disconnect a VM's video stream, depending on its state, owner and clients."""
    video = vm.clients.video
    stream = world.streams.get(vm.id)
    if video is None:
        if stream is not None:
            _disconnect(world, vm.id, stream)
            stream_plays(world, vm.id)
            del world.streams[vm.id]
        return
    if stream is None:
        stream = world.streams[vm.id] = Stream(clients.waiting(video, world.now_ns))
    link = client_link(world, vm) if _is_reachable(world, vm) else None
    if stream.flow is not None and link != stream.link:
        stream = _disconnect(world, vm.id, stream)
    if stream.player.video != video:
        stream = _with_player(world, vm.id, stream, _with_new_video(stream.player, video, world.now_ns))
    if vm.state is VmState.OFF and stream.player.mode is not Mode.WAITING:
        stream = _with_player(world, vm.id, stream, clients.closed(stream.player, world.now_ns))
        stream_plays(world, vm.id)
    if link is not None and stream.flow is None:
        row = world.flows.open(stream_owner(vm.id), (link,), stream.player.wanted_bytes_per_second)
        world.streams[vm.id] = msgspec.structs.replace(stream, flow=row, link=link)


def rate_changed(world: World, vm: VmId, bytes_per_second: float) -> None:
    """Update a video stream, because its speed has changed."""
    stream = world.streams[vm]
    _with_player(world, vm, stream, clients.deliver(stream.player, bytes_per_second, world.now_ns))


@handles(StreamDue)
def stream_due(world: World, entry: StreamDue) -> None:
    """Update a video stream, because its buffer is empty, full or sufficient."""
    stream = world.streams[entry.vm]
    before = stream.player
    player = clients.pass_edge(before, world.now_ns)
    _with_player(world, entry.vm, stream, player)
    _log_change(world, world.cluster.vms[entry.vm], before, player)


def _log_change(world: World, vm: VirtualMachine, before: Player, after: Player) -> None:
    if after.mode is Mode.STALLED:
        world.log_event(
            "stream-stalled",
            f"The video stream from {vm.name} has stalled because its buffer is empty",
            Level.WARNING,
            vm=vm.id,
        )
    elif before.mode is Mode.STALLED:
        stream_plays(world, vm.id)
        length = format_seconds(after.ended_stall_seconds - before.ended_stall_seconds)
        world.log_event("stream-plays", f"The video stream from {vm.name} continues after {length}", vm=vm.id)


def _with_player(world: World, vm: VmId, stream: Stream, player: Player) -> Stream:
    """Save the state of a client, and plan its next event."""
    stream = msgspec.structs.replace(stream, player=player, stamp=stream.stamp + 1)
    world.streams[vm] = stream
    if stream.flow is not None:
        world.flows.sharing.set_cap(stream.flow, player.wanted_bytes_per_second)
    edge = clients.next_edge_ns(player)
    if edge is not None:
        world.agenda.add(max(edge, world.now_ns), Class.STREAM, StreamDue(vm, stream.stamp))
    return stream


def _disconnect(world: World, vm: VmId, stream: Stream) -> Stream:
    if stream.flow is None:
        return stream
    world.flows.close(stream.flow)
    stream = msgspec.structs.replace(stream, flow=None, link=None)
    return _with_player(world, vm, stream, clients.deliver(stream.player, 0.0, world.now_ns))


def _with_new_video(player: Player, video: VideoStream, now_ns: int) -> Player:
    """Return the client with new stream settings, keeping as much of its buffer as possible."""
    buffer_seconds = min(clients.buffer_at(player, now_ns), video.buffer_seconds)
    return msgspec.structs.replace(player, video=video, since_ns=now_ns, buffer_seconds=buffer_seconds)


def _is_reachable(world: World, vm: VirtualMachine) -> bool:
    return vm.is_running and not vm.is_booting and vm.id not in world.unreachable and vm.id not in world.halted


def client_link(world: World, vm: VirtualMachine) -> int | None:
    """Return the link that a VM's clients use."""
    network = client_network_of(world.cluster, vm)
    return None if network is None else world.rows.up((vm.owner, network))


class RecoveryDue(AgendaEntry, frozen=True, gc=False, tag="recovery"):
    """Time to stop waiting for a video stream after a migration."""

    task: TaskId

    def counts(self, world: World) -> bool:
        return self.task in world.recoveries


_NEVER_STALLED = Before()


def stream_before(world: World, vm: VmId) -> Before:
    """Return how long the VM's video stream was interrupted so far."""
    stream = world.streams.get(vm)
    if stream is None:
        return _NEVER_STALLED
    return Before(stream.player.stalls, stall_seconds_at(stream.player, world.now_ns))


def task_ended(world: World, task: Task, stalls: Before) -> None:
    """Report a finished task, at once or when its video stream plays again."""
    if task.result is None:
        world.undelivered_events.append(task)
        return
    recovery = Recovery(task, stalls)
    stream = world.streams.get(task.vm)
    if stream is None or stream.player.mode is not Mode.STALLED:
        _report_recovered_task(world, recovery)
        return
    world.recoveries[task.id] = recovery
    world.agenda.add(world.now_ns + PATIENCE_NS, Class.STREAM, RecoveryDue(task.id))


def stream_plays(world: World, vm: VmId) -> None:
    """Report waiting tasks, because the video stream plays again or has ended."""
    for task, recovery in list(world.recoveries.items()):
        if recovery.task.vm == vm:
            del world.recoveries[task]
            _report_recovered_task(world, recovery)


@handles(RecoveryDue)
def recovery_due(world: World, entry: RecoveryDue) -> None:
    """Report a task although its video stream is still interrupted."""
    _report_recovered_task(world, world.recoveries.pop(entry.task))


def _report_recovered_task(world: World, recovery: Recovery) -> None:
    task = recovery.task
    so_far = stream_before(world, recovery.task.vm)
    if task.result is not None:
        # A stream that was removed in the meantime has no stalls.
        stalled = max(0.0, so_far.stall_seconds - recovery.before.stall_seconds)
        if stalled:
            task = msgspec.structs.replace(
                task, result=msgspec.structs.replace(task.result, streams_stalled=1, stall_seconds=stalled)
            )
    world.undelivered_events.append(task)
