"""How serious a statement, a finding or a verdict is, which decides its color."""

import enum


class Rating(enum.Enum):
    """How serious something is. The values are also the names of the colors that show it."""

    GOOD = "good"
    UNKNOWN = "muted"
    IN_PROGRESS = "accent"
    WARNING = "warning"
    BAD = "bad"

    @property
    def rank(self) -> int:
        """Return 0 for the best rating, and higher numbers for worse ones."""
        return _RANKS[self]

    @property
    def is_trouble(self) -> bool:
        """Return whether something is known to be wrong."""
        return self in (Rating.WARNING, Rating.BAD)


NEUTRAL = Rating.IN_PROGRESS
"""Plain information: the user has canceled, or there is nothing to do. That is neither trouble nor unknown."""

_RANKS = {rating: rank for rank, rating in enumerate(Rating)}


def worst_rating(*ratings: Rating) -> Rating:
    """Return the most serious of these ratings."""
    return max(ratings, key=_RANKS.__getitem__)
