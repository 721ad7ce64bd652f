"""The sentence below a slider: where on its track others would notice the job."""

from collections.abc import Sequence
from itertools import takewhile
from typing import NamedTuple

from hvgui.gui.jobs.experiment.tracks import Track
from hvgui.gui.style.translate import tr
from hvgui.lab.forecasts.experiments.conditions import Notice


class TrackWords(NamedTuple):
    """The sentences of one slider. `{value}` is the stop that they name."""

    never: str
    always: str
    maybe_always: str
    turning_point: str
    possible_turning_point: str
    scattered: str
    unknown: str


def describe_notices(track: Track, words: TrackWords, *, is_speed: bool) -> str:
    """Return where others would notice on a track whose stops have all been tried."""
    trials = list(zip(track.stops, track.notices, strict=True))
    if is_speed:
        trials.reverse()  # The harmless end comes first.
    notices = [notice for _, notice in trials]
    spared = [stop for stop, notice in trials if notice is Notice.NO]
    if len(spared) == len(trials):
        return tr(words.never)
    if not spared:
        return _describe_without_spared(notices, words)
    safe_count = len(list(takewhile(lambda notice: notice is Notice.NO, notices)))
    if not safe_count:
        return tr(words.scattered, value=track.scale.format(spared[0]))
    # Each sentence names the higher of the two stops between which the answer changes.
    value = max(trials[safe_count - 1][0], trials[safe_count][0])
    template = words.turning_point if notices[safe_count] is Notice.YES else words.possible_turning_point
    sentence = tr(template, value=track.scale.format(value))
    if len(spared) > safe_count:
        return tr(
            "{sentence} They are also spared at {value}.", sentence=sentence, value=track.scale.format(spared[-1])
        )
    return sentence


def _describe_without_spared(notices: Sequence[Notice | None], words: TrackWords) -> str:
    if all(notice is Notice.YES for notice in notices):
        return tr(words.always)
    if all(notice is Notice.UNKNOWN for notice in notices):
        return tr(words.unknown)
    return tr(words.maybe_always)
