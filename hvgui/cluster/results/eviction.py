"""That a guest cluster evicts a member whose blackout outlasts its heartbeats, and the sentences that say so."""

from collections.abc import Iterable, Sequence

import msgspec

from hvgui.cluster.values.names import list_names, plural

_MAX_NAMES = 2


class Eviction(msgspec.Struct, frozen=True, gc=False):
    """One member's blackout is longer than its guest cluster waits."""

    vm_name: str
    limit_seconds: float
    """How long the guest cluster waits. Nothing reads that, so it's the platform's figure."""
    is_certain: bool
    """False: it only happens at the slow end of a range, or only a shared disk suggests that the VM is a member."""


def eviction_sentences(evictions: Iterable[Eviction | None], *, is_invented: bool = False) -> list[str]:
    """Return a sentence on the certain evictions, and one on the possible ones. `is_invented`: it's only tried."""
    known = [eviction for eviction in evictions if eviction is not None]
    surely, possibly = ("would", "might") if is_invented else ("will", "may")
    certain = [eviction for eviction in known if eviction.is_certain]
    possible = [eviction for eviction in known if not eviction.is_certain]
    return [_coming_eviction(alike, verb) for alike, verb in ((certain, surely), (possible, possibly)) if alike]


def _coming_eviction(alike: Sequence[Eviction], verb: str) -> str:
    names = list_names([eviction.vm_name for eviction in alike], _MAX_NAMES)
    its = plural(len(alike), "its", "their")
    what = f"{names} {verb} be evicted from {its} guest cluster, {_limit_clause(alike[0])}."
    return f"{what} Raise that limit first, or move {its} roles to another member."


def past_eviction_text(eviction: Eviction) -> str:
    """Return the sentence for a migration that has ended."""
    verb = "was" if eviction.is_certain else "may have been"
    return f"{eviction.vm_name} {verb} evicted from its guest cluster, {_limit_clause(eviction)}."


def _limit_clause(eviction: Eviction) -> str:
    return f"whose heartbeat limit is assumed to be {eviction.limit_seconds:g} s"
