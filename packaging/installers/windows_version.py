"""The version information of the .exe files, which their Properties, Task Manager and software inventories show."""

import ctypes
from pathlib import Path

from dev_setup.console import SetupError

from installers import project

DESCRIPTIONS = {"hvgui": "hvgui", "hvgui-console": "hvgui command line"}
"""By program. Task Manager and "Open with" use the description as the program's name."""
_US_ENGLISH = 0x0409
_UNICODE = 1200
_TABLE = f"{_US_ENGLISH:04X}{_UNICODE:04X}"


def version_texts(program: str) -> dict[str, str]:
    """Return the texts in a program's version information, by the names that Windows gives them."""
    return {
        "CompanyName": "The hvgui authors",
        "FileDescription": DESCRIPTIONS[program],
        "FileVersion": project.version(),
        "InternalName": program,
        "LegalCopyright": "The hvgui authors, MIT license",
        "OriginalFilename": f"{program}.exe",
        "ProductName": "hvgui",
        "ProductVersion": project.version(),
    }


def version_resource(program: str) -> object:
    """Return a program's version information for PyInstaller."""
    from PyInstaller.utils.win32 import versioninfo  # noqa: PLC0415  it only loads on Windows

    major, minor, patch = (int(part) for part in project.version().split("."))
    numbers = (major, minor, patch, 0)
    texts = [versioninfo.StringStruct(name, text) for name, text in version_texts(program).items()]
    return versioninfo.VSVersionInfo(
        ffi=versioninfo.FixedFileInfo(filevers=numbers, prodvers=numbers),
        kids=[
            versioninfo.StringFileInfo([versioninfo.StringTable(_TABLE, texts)]),
            versioninfo.VarFileInfo([versioninfo.VarStruct("Translation", [_US_ENGLISH, _UNICODE])]),
        ],
    )


def check_programs(folder: Path) -> None:
    """Check that Windows reads the version information from both programs in a folder. Raises SetupError."""
    for program in DESCRIPTIONS:
        for name, expected in version_texts(program).items():
            found = _read_text(folder / f"{program}.exe", name)
            if found != expected:
                raise SetupError(f"the {name} of {program}.exe is '{found}' instead of '{expected}'.")


def _read_text(path: Path, name: str) -> str:
    """Return one text of a file's version information, or an empty text if the file lacks it."""
    library = ctypes.windll.version
    size = library.GetFileVersionInfoSizeW(str(path), None)
    block = ctypes.create_string_buffer(size)
    if not size or not library.GetFileVersionInfoW(str(path), 0, size, block):
        return ""
    text = ctypes.c_wchar_p()
    length = ctypes.c_uint()
    if not library.VerQueryValueW(block, rf"\StringFileInfo\{_TABLE}\{name}", ctypes.byref(text), ctypes.byref(length)):
        return ""
    return text.value or ""
