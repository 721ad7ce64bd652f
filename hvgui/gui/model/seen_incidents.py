"""Remembers which incidents the user has seen, for each lab and recording."""

import zlib
from collections.abc import Sequence
from pathlib import Path

import msgspec
from msgspec.structs import replace

from hvgui.cluster.results.incident import IncidentAccount, IncidentKind
from hvgui.gui.style.settings import remember, remembered_text

_SETTING = "incidents/looks"
_MAX_FILES, _MAX_SEEN = 20, 100


class _Look(msgspec.Struct, frozen=True, array_like=True):
    time_ns: int
    seen: frozenset[int]
    """Time alone wouldn't do: a node's log can tell an incident hours later, and a paused lab can have a new one."""
    all_seen_before_ns: int | None = None


class SeenIncidents:
    """Tracks which incidents are new to the user.

    An incident stays marked as new until the user leaves Cluster Events.
    """

    def __init__(self, path: Path | None) -> None:
        """Without a file, looks are only remembered while the cluster is open."""
        self._file = ""
        if path is not None:
            self._file = f"{zlib.crc32(str(path).encode(errors='replace')):x}"
        self._latest: _Look | None = None
        self._before_visit: _Look | None = None
        self.visits = 0

    @property
    def time_ns(self) -> int | None:
        """When the visit before this one ended. None: there was none."""
        if self._before_visit is None:
            return None
        return self._before_visit.time_ns

    def begin_visit(self) -> None:
        """Let what has been seen so far be old."""
        self.visits += 1
        self._before_visit = self._latest or _stored_looks().get(self._file)

    def is_new(self, account: IncidentAccount) -> bool:
        """Return whether an incident has begun, grown, ended or got its cause since the last visit."""
        look = self._before_visit
        if look is None:
            return True
        if look.all_seen_before_ns is not None and account.began_ns <= look.all_seen_before_ns:
            return False
        return _fingerprint(account) not in look.seen

    def unseen_part(self, account: IncidentAccount) -> IncidentAccount:
        """Return a new incident without the changes of settings that it already had at the last visit."""
        is_of_settings = account.kind is IncidentKind.CHANGES and not account.has_vm_stops
        if is_of_settings and self._before_visit is not None:
            for count in range(len(account.evidence), 0, -1):
                if _fingerprint_of_changes(account.key, count) in self._before_visit.seen:
                    return replace(account, evidence=account.evidence[count:])
        return account

    def note_seen(self, accounts: Sequence[IncidentAccount], now_ns: int) -> None:
        """Note that these incidents, oldest first, were on screen."""
        all_seen_before_ns = None
        if len(accounts) > _MAX_SEEN:
            all_seen_before_ns = accounts[-_MAX_SEEN - 1].began_ns
        self._latest = _Look(now_ns, frozenset(map(_fingerprint, accounts[-_MAX_SEEN:])), all_seen_before_ns)
        if not self._file:
            return
        others = [(file, look) for file, look in _stored_looks().items() if file != self._file]
        looks = dict([*others, (self._file, self._latest)][-_MAX_FILES:])
        remember(_SETTING, msgspec.json.encode(looks).decode())


def _fingerprint(account: IncidentAccount) -> int:
    if account.kind is IncidentKind.CHANGES:
        return _fingerprint_of_changes(account.key, len(account.evidence))
    facts = (account.key, account.ended_ns is None, len(account.parts), len(account.vms), account.cause.value)
    repeats = [part.times for part in account.parts if part.times > 1]
    return zlib.crc32(ascii((*facts, *repeats)).encode())


def _fingerprint_of_changes(key: str, count: int) -> int:
    return zlib.crc32(ascii((key, count)).encode())


def _stored_looks() -> dict[str, _Look]:
    try:
        return msgspec.json.decode(remembered_text(_SETTING), type=dict[str, _Look])
    except msgspec.DecodeError:
        return {}
