"""The files of PowerShell functions in `resources/runbook`: whole for a script, and in parts for a copy."""

import functools
import re
from collections.abc import Iterable, Mapping

from hvgui.requests.core.cmdlet_renaming import with_cmdlets_renamed
from hvgui.shipped import shipped_folder

_FOR_ALL_RELEASES = ("functions.ps1", "progress.ps1", "preflight.ps1", "partners.ps1")
_SINCE_2012 = (
    *("since-2012.ps1", "add-disk.ps1", "files.ps1", "file-users.ps1", "space.ps1", "automatic-checkpoints.ps1"),
    *("pool.ps1", "importing.ps1", "addresses.ps1", "storage-moves.ps1", "removing.ps1"),
)
_FOR_HOSTS = "host.ps1"
_FOR_DESKTOPS = "desktop.ps1"
_WITHOUT_WINRM = {
    "Get-CimInstance": "Get-HostInstance",
    "Get-NetAdapter": "Get-HostAdapter",
    "Get-VMHostPartitionableGpu": "Get-HostGpu",
    "Invoke-Command": "Invoke-OnHost",
}
"""The cmdlets that need WinRM even for this computer, and the functions of host.ps1 that don't."""

_FUNCTION = re.compile(r"^function (?P<name>[\w-]+)(?:[^\n]*\}$|.*?^\}$)", re.MULTILINE | re.DOTALL)
"""A function of one line, or one that ends with a brace in the first column."""
_VARIABLE = re.compile(r"^(?P<name>\$\w+) = .*$", re.MULTILINE)
_COMMENT_LINE = re.compile(r"^ *#.*\n", re.MULTILINE)
_NAME = re.compile(r"\$\w+|\b[A-Z]\w+-[A-Z]\w+")


def library_texts(
    *more_files: str, has_modules: bool, is_standalone: bool = False, is_desktop: bool = False
) -> list[str]:
    """Return the text of the files that every script of a release has. `has_modules`: it has the Hyper-V module.

    A later function replaces an earlier one of the same name.
    """
    of_release = _SINCE_2012 if has_modules else ("2008-r2.ps1",)
    texts = [library_text(file) for file in (*_FOR_ALL_RELEASES, *of_release, *more_files)]
    if is_desktop:
        texts.append(library_text(_FOR_DESKTOPS))
    if is_standalone:
        return [*map(for_host, texts), library_text(_FOR_HOSTS)]
    return texts


def for_host(code: str) -> str:
    """Return code that needs no WinRM if it runs on the host itself. It then needs the functions of host.ps1."""
    return with_cmdlets_renamed(code, lambda cmdlet: _WITHOUT_WINRM.get(cmdlet, cmdlet))


def library_text(file: str) -> str:
    """Return the text of one file."""
    return (shipped_folder() / "runbook" / file).read_text(encoding="utf-8").rstrip()


def definitions_for(
    code: str, *, has_modules: bool, is_standalone: bool = False, is_desktop: bool = False
) -> list[str]:
    """Return the lines of the variables and functions that some code needs in a pasted block, and no others."""
    definitions = _pasted_definitions(has_modules=has_modules, is_standalone=is_standalone, is_desktop=is_desktop)
    needed: set[str] = set()
    unread = [code]
    while unread:
        for name in _NAME.findall(unread.pop()):
            if name in definitions and name not in needed:
                needed.add(name)
                unread.append(definitions[name])
    return [line for name, text in definitions.items() if name in needed for line in text.splitlines()]


@functools.cache
def _pasted_definitions(*, has_modules: bool, is_standalone: bool, is_desktop: bool) -> Mapping[str, str]:
    """Return the text of each variable and function by its name. Those of pasted.ps1 replace the runbook's."""
    definitions = {found["name"]: found[0] for found in _VARIABLE.finditer(library_text("pasted.ps1"))}
    texts = library_texts("pasted.ps1", has_modules=has_modules, is_standalone=is_standalone, is_desktop=is_desktop)
    for name, text in _functions_in(texts):
        # In a console, the scope of the script is that of the whole session.
        definitions[name] = _COMMENT_LINE.sub("", text).replace("$script:", "$")
    return definitions


def _functions_in(texts: Iterable[str]) -> Iterable[tuple[str, str]]:
    for text in texts:
        for found in _FUNCTION.finditer(text):
            yield found["name"], found[0]
