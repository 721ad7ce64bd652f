"""Random values that depend only on the seed, purpose, object and index, so that a lab always runs the same way.

Forks and replays get the same random values, and an object's values do not depend on how many other objects there are.
`uniform_rows` gives many values in a row (numpy's Philox 4x64, keyed by seed and stream; Salmon et al., "Parallel
random numbers: as easy as 1, 2, 3", 2011). `uniform_at` gives scattered ones by hashing the four numbers with the
finaliser of SplitMix64 (Steele, Lea and Flood, "Fast splittable pseudorandom number generators", 2014).

The seed that these functions get is `World.random_key`, never the user's own number; `key_of_seed` says why.
"""

import enum
import functools
import threading
from typing import Any

import numpy as np
from numpy.typing import NDArray

_WORD = 2**64
SEEDS = _WORD
"""How many different seeds there are. Any other whole number counts as its remainder."""
_GOLDEN = 0x9E3779B97F4A7C15
_STREAM_STEP = 0xD1B54A32D192ED03
_INDEX_STEP = 0xA24BAED4963EE407
_FIRST_FACTOR = 0xBF58476D1CE4E5B9
_SECOND_FACTOR = 0x94D049BB133111EB
_word = functools.partial(np.array, dtype=np.uint64)
_ROUNDS = ((_word(30), _word(_FIRST_FACTOR)), (_word(27), _word(_SECOND_FACTOR)))
_LAST_SHIFT = _word(31)
"""As arrays, which numpy doesn't have to convert at each use."""


class RandomStream(enum.IntEnum):
    """The purposes of random values. Labs depend on the numbers, so add new ones and never change any."""

    CPU_NOISE = 1
    MEMORY_NOISE = 2
    DISK_NOISE = 3
    NETWORK_NOISE = 4
    CPU_BURST = 5
    MEMORY_BURST = 6
    DISK_BURST = 7
    NETWORK_BURST = 8
    WRITER_PHASE = 9
    GROWTH_NOISE = 10
    GROWTH_BURST = 11
    HEARTBEAT = 12
    HEARTBEAT_LOSS = 13
    CHAOS = 14
    CHAOS_MENDING = 15
    MAINTENANCE = 16


class _Philox(threading.local):
    """One generator for each thread. Each row sets its key and counter, which costs far less than a new generator."""

    def __init__(self) -> None:
        self.bits = np.random.Philox(key=0)
        self.generator = np.random.Generator(self.bits)
        # Setting a state takes half as long with lists as with arrays.
        self.unused: dict[str, Any] = {**self.bits.state, "buffer": [0, 0, 0, 0]}


_philox = functools.cache(_Philox)
"""Created at the first use, because importing `numpy.random` delays the start."""


@functools.lru_cache(maxsize=64)
def key_of_seed(seed: int) -> int:
    """Return a number for a seed that is far from those of its neighbors. No two seeds below 2^64 get the same one.

    `uniform` and `uniform_at` add seed and object, so with plain seeds, object 5 of seed 1 would be object 4 of seed 2.
    The default seed, 1, is its own key. The documented results of the samples depend on that.
    """
    return (_mix_word((seed - 1) % _WORD) + 1) % _WORD


def uniform_rows(
    seed: int, stream: RandomStream, first_tick: int, ticks: int, objects: int, every: int = 1
) -> NDArray[np.float64]:
    """Return random values in [0, 1), with a row for each second (or one in `every`) and a column for each object."""
    values = np.empty((ticks, objects))
    counter = [0, first_tick, 0, 0]
    key = [seed % _WORD, int(stream)]
    philox = _philox()
    bits, draw = philox.bits, philox.generator.random
    state: Any = {**philox.unused, "state": {"counter": counter, "key": key}}
    for row in values:
        bits.state = state
        draw(out=row)
        counter[1] += every
    return values


def uniform_at(
    seed: int, stream: RandomStream, objects: NDArray[np.int64], indices: NDArray[np.int64]
) -> NDArray[np.float64]:
    """Return a random value in [0, 1) for each pair of object and number."""
    start = np.uint64((seed * _GOLDEN + int(stream) * _STREAM_STEP) % _WORD)
    mixed = _mix_words(objects.astype(np.uint64) * np.uint64(_GOLDEN) + start)
    mixed = _mix_words(mixed ^ (indices.astype(np.uint64) * np.uint64(_INDEX_STEP)))
    return (mixed >> np.uint64(11)).astype(np.float64) * 2.0**-53


def uniform(seed: int, stream: RandomStream, number: int, index: int) -> float:
    """Return a random value in [0, 1) for one object and number. It's the same as that of `uniform_at`, but faster."""
    start = seed * _GOLDEN + int(stream) * _STREAM_STEP
    mixed = _mix_word((number * _GOLDEN + start) % _WORD)
    return (_mix_word(mixed ^ (index * _INDEX_STEP % _WORD)) >> 11) * 2.0**-53


def _mix_word(word: int) -> int:
    """Apply the finaliser of SplitMix64."""
    word = (word ^ (word >> 30)) * _FIRST_FACTOR % _WORD
    word = (word ^ (word >> 27)) * _SECOND_FACTOR % _WORD
    return word ^ (word >> 31)


def _mix_words(words: NDArray[np.uint64]) -> NDArray[np.uint64]:
    for shift, factor in _ROUNDS:
        words = (words ^ (words >> shift)) * factor
    words ^= words >> _LAST_SHIFT
    return words
