"""A strict reader of HTML reports."""

from html.parser import HTMLParser

from hvgui.exchange.reports.validation_report import validation_html_pieces

_VOID = {"meta", "br"}


class HtmlPage(HTMLParser):
    """The tags, IDs, links and text of a page. Asserts that every tag is closed and that nothing is loaded or run."""

    def __init__(self, text: str) -> None:
        super().__init__()
        self.open: list[str] = []
        self.tags: list[str] = []
        self.ids: list[str] = []
        self.links: list[str] = []
        self.words: list[str] = []
        self.feed(text)
        self.close()
        assert self.open == []

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        self.tags.append(tag)
        given = dict(attrs)
        assert not [name for name in given if name in ("src", "srcset") or name.startswith("on")]
        if "id" in given:
            self.ids.append(str(given["id"]))
        if "href" in given:
            self.links.append(str(given["href"]))
        if tag not in _VOID:
            self.open.append(tag)

    def handle_endtag(self, tag: str) -> None:
        assert self.open.pop() == tag

    def handle_data(self, data: str) -> None:
        self.words.append(data)

    @property
    def text(self) -> str:
        return "".join(self.words)


def validation_html(report) -> str:
    """Return a validation report's whole file as text."""
    return "".join(validation_html_pieces(report))
