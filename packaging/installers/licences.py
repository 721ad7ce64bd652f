"""The licenses of all bundled components, from resources/licences, in Debian's copyright format."""

import re
import tomllib
from dataclasses import dataclass
from fnmatch import fnmatchcase
from pathlib import Path

from dev_setup.console import ROOT, SetupError

from installers import project

_COMMON_LICENCES = {
    "lgpl-3.txt": "LGPL-3",
    **dict.fromkeys(("tzdata.txt", "requests.txt", "openssl.txt"), "Apache-2.0"),
}
_GPL = re.compile(r" *GNU GENERAL PUBLIC LICENSE\n.*END OF TERMS AND CONDITIONS", re.DOTALL)
FOLDER = ROOT / "resources" / "licences"


@dataclass(frozen=True)
class Part:
    """A component of hvgui.

    `files` is its location in the Debian package, if it's in there. `source` lists the archives of its source code, if
    its license requires them.
    """

    name: str
    what: str
    copyright: str
    licence: str
    text: str
    package: str = ""
    files: tuple[str, ...] = ()
    source: str = ""


def parts(folder: Path = FOLDER) -> tuple[Part, ...]:
    """Every part, as resources/licences/parts.toml names them."""
    with (folder / "parts.toml").open("rb") as file:
        listed = tomllib.load(file)["part"]
    return tuple(Part(**{**entry, "files": tuple(entry.get("files", ()))}) for entry in listed)


def check_complete(program: Path) -> None:
    """Raise SetupError if a file in the folder of the frozen Linux program belongs to no part."""
    patterns = [pattern for part in parts() for pattern in part.files if pattern != "*"]
    places = (path.relative_to(program) for path in program.rglob("*") if path.is_file())
    unlisted = {
        "/".join(place.parts[:2])
        for place in places
        if not any(fnmatchcase(f"usr/lib/hvgui/{place.as_posix()}", pattern) for pattern in patterns)
    }
    if unlisted:
        raise SetupError(f"resources/licences/parts.toml names no license for {', '.join(sorted(unlisted))}.")


def debian_copyright() -> str:
    """The copyright file of the package (Debian's machine-readable format 1.0)."""
    stanzas = [
        "Format: https://www.debian.org/doc/packaging-manuals/copyright-format/1.0/\n"
        f"Upstream-Name: hvgui\nSource: {project.HOMEPAGE}\n"
    ]
    texts: dict[str, str] = {}
    for part in (part for part in parts() if part.files):
        name = _short_name(part)
        texts[name] = part.text
        files = "\n ".join(part.files)
        comment = "".join(f" {address}\n" for address in part.source.split())
        comment = comment and f"Comment: The source code is available at\n{comment}"
        stanzas.append(f"Files: {files}\nCopyright: {part.copyright}\nLicense: {name}\n{comment}")
    stanzas += [f"License: {name}\n{_indented(text)}" for name, text in texts.items()]
    return "\n".join(stanzas)


def _short_name(part: Part) -> str:
    """Return a unique license name, because two components with the same kind of license have different texts."""
    return f"{part.licence.partition(' ')[0]}~{Path(part.text).stem}"


def _indented(text: str) -> str:
    """Indent a text as the format requires. Licences that ship with Debian are only named; others are quoted."""
    if text in _COMMON_LICENCES:
        return f" On Debian systems the full text is in /usr/share/common-licenses/{_COMMON_LICENCES[text]}.\n"
    original = (FOLDER / text).read_text(encoding="utf-8")
    shortened = _GPL.sub("On Debian systems the full text is in /usr/share/common-licenses/GPL-3.", original)
    return "".join(f" {line.rstrip() or '.'}\n" for line in shortened.rstrip().splitlines())
