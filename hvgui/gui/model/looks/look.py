"""The look of one object, which all views share."""

import msgspec
from msgspec.structs import replace

from hvgui.cluster.results.rating import Rating, worst_rating
from hvgui.cluster.results.tones import Drawing, Ink, Tone
from hvgui.cluster.values.assumed_marker import marked
from hvgui.gui.style.translate import tr


class Look(msgspec.Struct, frozen=True, gc=False):
    """An object's state, icon and rating. It's only good if it's known to be in order."""

    state: str
    """`Up, Cluster service not responding`."""
    icon: str
    state_rating: Rating | None
    """The rating of the state alone. None: the object is at rest on purpose, like a VM that is off."""
    short_state: str = ""
    """Fewer words for the state, if there are any."""
    remark: str = ""
    """What the state doesn't tell: `No network`, `Not read`."""
    remark_rating: Rating = Rating.GOOD
    is_quiet: bool = False
    """Whether the object isn't green while it's in order, as with storage and networks, so that trouble stands out."""

    @property
    def rating(self) -> Rating | None:
        """Return the worse of the ratings of the state and the remark."""
        if not self.remark:
            return self.state_rating
        return worst_rating(self.state_rating or Rating.GOOD, self.remark_rating)

    @property
    def trouble(self) -> Rating | None:
        """Return the rating if something is known to be wrong."""
        rating = self.rating
        return rating if rating is not None and rating.is_trouble else None

    @property
    def tint(self) -> Tone:
        """Return the color of the icon."""
        rating = self.rating
        if rating is Rating.GOOD and self.is_quiet:
            return Ink.TEXT
        return rating or Ink.MUTED

    @property
    def drawing(self) -> Drawing:
        """Return the icon with its color."""
        return self.icon, self.tint

    @property
    def has_usual_state(self) -> bool:
        """Return whether the state goes without saying, like `Up`. There may still be a remark."""
        return self.state_rating is Rating.GOOD

    @property
    def state_tone(self) -> Tone | None:
        """Return the color of the state as a text. The usual state has none."""
        if self.has_usual_state:
            return None
        return self.state_rating or Ink.MUTED

    @property
    def text(self) -> str:
        """Return the state with the remark: `Running, no network`."""
        if not self.remark:
            return self.state
        return tr("{state}, {remark}", state=self.state, remark=self.remark[0].lower() + self.remark[1:])

    @property
    def brief(self) -> str:
        """Return what matters most, for a narrow place."""
        if self.remark and self.has_usual_state:
            return self.remark
        return self.short_state or self.state

    def with_remark(self, remark: str, rating: Rating, icon: str = "") -> Look:
        """Return the look with a remark, and with another icon if one is given."""
        return replace(self, remark=remark, remark_rating=rating, icon=icon or self.icon)

    def unless_assumed(self, is_assumed: bool) -> Look:
        """Return the look of an object whose state may not have been read. A fault stays, because it isn't assumed."""
        if not is_assumed or not self.has_usual_state:
            return self
        return replace(self, state=marked(self.state), short_state="", state_rating=Rating.UNKNOWN)

    def unless_unanswered(self, is_unanswered: bool) -> Look:
        """Return the look of an object that may not answer. An old fault stays in view, but old health is unknown."""
        if not is_unanswered or not self.has_usual_state:
            return self
        return replace(self, state=tr("Unknown"), short_state="", state_rating=Rating.UNKNOWN)
