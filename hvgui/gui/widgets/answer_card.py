"""Divides an answer between its card and the remarks: a card has one headline, one line and two figures."""

from collections.abc import Sequence

from msgspec.structs import replace

from hvgui.cluster.results.brief import Brief, Figure, as_sentence, sentences_of
from hvgui.cluster.results.rating import NEUTRAL
from hvgui.gui.widgets.remark_list import RemarkLine, lines_of

MAX_FIGURES = 2
_LINE_CHARACTERS = 64
"""Short sentences share the line, as far as it goes in a dialog of the usual width."""
_REST_OF_CARD = object()


def divide_answer(brief: Brief, max_figures: int = MAX_FIGURES) -> tuple[Brief, list[RemarkLine]]:
    """Return what the card shows, and the rows below it. What the card has no room for follows the warnings."""
    headline, quiet_line = brief.headline_and_quiet_line
    line, *other_sentences = sentences_of(quiet_line) or ("",)
    while other_sentences and len(f"{line} {other_sentences[0]}") <= _LINE_CHARACTERS:
        line = f"{line} {other_sentences.pop(0)}"
    figures = _most_important(brief.figures, max_figures)
    # That there is none of something is worth no row.
    others = (figure for figure in brief.figures if figure not in figures and figure.value != "0")
    other_figures = Brief("", figures=tuple(others))
    rest = " ".join(filter(None, (*other_sentences, as_sentence(other_figures.figures_text))))
    rows = lines_of(brief.remarks)
    if rest:
        warning_count = sum(remark.rating.is_trouble for remark in brief.remarks)
        # With a key of its own, the row stays in place while a figure in it is running.
        rows.insert(warning_count, RemarkLine(_REST_OF_CARD, NEUTRAL, rest))
    return replace(brief, sentence=headline, outcome=line, figures=figures), rows


def _most_important(figures: Sequence[Figure], count: int) -> tuple[Figure, ...]:
    """A colored figure is the reason for the card's color, so it stays, wherever it stands."""
    chosen = sorted(figures, key=lambda figure: figure.rating is None or not figure.rating.is_trouble)[:count]
    return tuple(figure for figure in figures if figure in chosen)
