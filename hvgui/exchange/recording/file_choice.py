"""Chooses the file for a cluster's recording, so that two clusters with the same name never share one."""

import glob
from pathlib import Path

from hvgui.exchange.recording.errors import RecordingError
from hvgui.exchange.recording.identity import ClusterIdentity
from hvgui.exchange.recording.recording import Recording
from hvgui.exchange.recording.source import ReadingOrigin


def own_file(usual: Path, origin: ReadingOrigin, identity: ClusterIdentity) -> Path:
    """Return the path of this cluster's recording among `NAME.hvrec`, `NAME (2).hvrec` and so on, or a free one."""
    stem = glob.escape(usual.stem)
    existing = [*usual.parent.glob(f"{stem}{usual.suffix}"), *sorted(usual.parent.glob(f"{stem} (*){usual.suffix}"))]
    unreadable = []
    for path in existing:
        try:
            with Recording.open(path) as recording:
                if not other_cluster_in(recording, origin, identity):
                    return path
        except RecordingError:
            unreadable.append(path)
    if unreadable:
        return unreadable[0]  # It may be this cluster's, so the user has to learn what is wrong with it.
    path = usual
    number = 1
    while path in existing:
        number += 1
        path = usual.with_stem(f"{usual.stem} ({number})")
    return path


def other_cluster_in(recording: Recording, origin: ReadingOrigin, identity: ClusterIdentity | None) -> str:
    """Return a description of the recording's cluster if it is another one, and otherwise an empty text."""
    if not _has_same_name(recording.origin, origin):
        return described(recording.origin)
    if identity is None or origin.is_practice:
        return ""
    try:
        recorded = ClusterIdentity.of(recording.full_reading_at(recording.last_ms))
    except RecordingError:
        return ""
    if difference := recorded.difference_from(identity):
        return f"another cluster of that name, {difference}"
    return ""


def described(origin: ReadingOrigin) -> str:
    """Return what messages call a cluster."""
    if origin.is_practice:
        return "the practice cluster"
    return origin.cluster


def _has_same_name(recorded: ReadingOrigin, origin: ReadingOrigin) -> bool:
    """Compare the clusters' names, each of which may come with or without its domain."""
    shorter, longer = sorted((recorded.cluster.casefold(), origin.cluster.casefold()), key=len)
    return recorded.is_practice == origin.is_practice and shorter in (longer, longer.partition(".")[0])
