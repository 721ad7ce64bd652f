"""What clients notice when a VM pauses: a video stream with its buffer, and TCP connections.

While the video plays, the buffer (in seconds of video) changes by delivered / bit rate - 1 per second. While it stalls,
the buffer changes by delivered / bit rate. A full buffer takes no more than the bit rate. A stall begins when the
buffer is empty and ends when it is a quarter full again, as real players do to avoid stuttering. These moments, and the
one when the buffer is full, are *edges*. Between two edges, everything is linear.

Eleven measured migrations with blackouts up to 0.75 s lost no TCP connection; the longest gap that a client saw was the
blackout and 6 to 75 ms more. TCP gives up after its time-out (about 20 s), the heartbeat between members of a guest
cluster after about 5 s: both values come from the profile.
"""

import enum
import math
from math import inf

import msgspec

from hvgui.cluster.records.vm_settings import Clients, VideoStream
from hvgui.cluster.releases.profiles import Profile
from hvgui.cluster.values.units import NANOSECONDS

RESUME_SHARE = 0.25
"""The share of the buffer at which a stalled player resumes. An estimate."""

CLIENT_EXTRA_SECONDS = 0.04
"""The interruption that a client sees in addition to the blackout: the middle of the measured 6 to 75 ms."""


class Mode(enum.Enum):
    """Whether the client is playing, buffering or has stopped."""

    WAITING = "waiting"
    """Nothing has been delivered since the video was requested."""
    OPENING = "opening"
    """The client is filling its buffer for the first time, which doesn't count as a stall."""
    PLAYING = "playing"
    STALLED = "stalled"


class Player(msgspec.Struct, frozen=True, gc=False):
    """The state of a client at `since_ns`. Its buffer changes steadily until the next event."""

    video: VideoStream
    mode: Mode
    since_ns: int
    buffer_seconds: float
    delivered_bytes_per_second: float = 0.0
    stalls: int = 0
    ended_stall_seconds: float = 0.0
    """Length of the stalls that are over."""
    stalled_since_ns: int = 0

    @property
    def slope(self) -> float:
        """Return how fast the buffer grows, in seconds of video per second."""
        gain = self.delivered_bytes_per_second / self.video.bytes_per_second
        if self.mode is Mode.PLAYING:
            gain -= 1.0
        if self.buffer_seconds >= self.video.buffer_seconds:
            return min(gain, 0.0)
        return gain

    @property
    def wanted_bytes_per_second(self) -> float:
        """Return the maximum speed that the client uses: the bit rate if its buffer is full, else all it can get."""
        if self.buffer_seconds >= self.video.buffer_seconds:
            return self.video.bytes_per_second
        return inf


def watching(video: VideoStream, now_ns: int) -> Player:
    """Return a client that has been playing for a while, with a full buffer."""
    return Player(video, Mode.PLAYING, now_ns, video.buffer_seconds, video.bytes_per_second)


def waiting(video: VideoStream, now_ns: int) -> Player:
    """Return a client that hasn't received any data yet."""
    return Player(video, Mode.WAITING, now_ns, 0.0)


def buffer_at(player: Player, now_ns: int) -> float:
    """Return how many seconds of video are in the buffer at a moment before the next event."""
    buffer = player.buffer_seconds + player.slope * (now_ns - player.since_ns) / NANOSECONDS
    return min(max(buffer, 0.0), player.video.buffer_seconds)


def stall_seconds_at(player: Player, now_ns: int) -> float:
    """Return how long the video has been interrupted so far."""
    if player.mode is not Mode.STALLED:
        return player.ended_stall_seconds
    return player.ended_stall_seconds + (now_ns - player.stalled_since_ns) / NANOSECONDS


def next_edge_ns(player: Player) -> int | None:
    """Return when the buffer will be empty, full, or sufficient to continue. None: never at this speed."""
    slope = player.slope
    buffer = player.buffer_seconds
    if player.mode is Mode.PLAYING:
        if slope == 0.0:
            return None
        edge = 0.0 if slope < 0.0 else player.video.buffer_seconds
        span = (edge - buffer) / slope
    else:
        if slope <= 0.0:
            return None
        span = max(0.0, RESUME_SHARE * player.video.buffer_seconds - buffer) / slope
    return player.since_ns + math.ceil(span * NANOSECONDS)


def pass_edge(player: Player, now_ns: int) -> Player:
    """Return the client after the event that is due."""
    replace = msgspec.structs.replace
    if player.mode is not Mode.PLAYING:
        buffer = max(RESUME_SHARE * player.video.buffer_seconds, player.buffer_seconds)
        ended = stall_seconds_at(player, now_ns)
        return replace(player, mode=Mode.PLAYING, since_ns=now_ns, buffer_seconds=buffer, ended_stall_seconds=ended)
    if player.slope > 0.0:
        return replace(player, since_ns=now_ns, buffer_seconds=player.video.buffer_seconds)
    return replace(
        player,
        mode=Mode.STALLED,
        since_ns=now_ns,
        buffer_seconds=0.0,
        stalls=player.stalls + 1,
        stalled_since_ns=now_ns,
    )


def deliver(player: Player, bytes_per_second: float, now_ns: int) -> Player:
    """Return the client with a new delivery rate from now on."""
    mode = player.mode
    if mode is Mode.WAITING and bytes_per_second > 0.0:
        mode = Mode.OPENING
    return msgspec.structs.replace(
        player,
        mode=mode,
        since_ns=now_ns,
        buffer_seconds=buffer_at(player, now_ns),
        delivered_bytes_per_second=bytes_per_second,
    )


def closed(player: Player, now_ns: int) -> Player:
    """Return the client after the server has ended the video. Playback would restart from the beginning."""
    return msgspec.structs.replace(
        player,
        mode=Mode.WAITING,
        since_ns=now_ns,
        buffer_seconds=0.0,
        delivered_bytes_per_second=0.0,
        ended_stall_seconds=stall_seconds_at(player, now_ns),
    )


def client_gap_seconds(blackout_seconds: float) -> float:
    """Return the longest interruption that a client notices."""
    if blackout_seconds > 0.0:
        return blackout_seconds + CLIENT_EXTRA_SECONDS
    return 0.0


def connections_lost(clients: Clients, blackout_seconds: float, profile: Profile) -> int:
    """Return how many connections of a VM are lost: all or none."""
    timeout_seconds = profile.guest_cluster_timeout_seconds if clients.guest_cluster else profile.tcp_timeout_seconds
    if client_gap_seconds(blackout_seconds) > timeout_seconds:
        return clients.connections
    return 0
