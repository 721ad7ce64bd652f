"""The report's first line, which is also its subject: the worst news, and then the worst thing that is still open."""

from collections.abc import Sequence
from typing import NamedTuple

from hvgui.cluster.results.rating import Rating
from hvgui.requests.core.problems import capitalized
from hvgui.requests.health.report import HealthFinding


class Headline(NamedTuple):
    """Something that the first line may name."""

    text: str
    """Without a full stop."""
    rating: Rating


def first_line(news: Sequence[Headline], outages: Headline | None, still_open: Sequence[HealthFinding]) -> str:
    """Return the answer, without a full stop. `still_open` has the worst first, and `outages` says who was down."""
    # Good news come last, and among equals the first stays first.
    worst = max(news, key=_weight, default=None)
    named = [] if worst is None else [worst]
    if outages is not None and outages.rating is not Rating.GOOD:
        named = sorted((*named, outages), key=lambda headline: -_weight(headline))
    unnamed = (finding for finding in still_open if worst is None or finding.title != worst.text)
    worst_open = next((finding for finding in unnamed if finding.severity.rating.is_trouble), None)
    sentences = [capitalized(headline.text) if headline is outages else headline.text for headline in named]
    sentences = sentences or ["Nothing is new"]
    is_all_clear = worst_open is None and not any(headline.rating.is_trouble for headline in named)
    if worst_open is not None:
        sentences.append(f"Still open: {worst_open.title}")
    elif is_all_clear and outages is not None and outages.rating is Rating.GOOD:
        sentences = [*sentences, capitalized(outages.text)] if named else [f"Nothing is new, and {outages.text}"]
    return ". ".join(sentences)


def _weight(headline: Headline) -> int:
    return -1 if headline.rating is Rating.GOOD else headline.rating.rank
