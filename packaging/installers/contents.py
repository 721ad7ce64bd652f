"""Which modules and files are included in the frozen program, and which are excluded."""

import re
from importlib import metadata
from pathlib import Path, PurePosixPath

HIDDEN_IMPORTS = ("pyqtgraph", "PySide6.QtSvg")
"""Imported when the first graph is shown: pyqtgraph lazily by hvgui, the others by name by pyqtgraph."""

WHOLE_PACKAGES = ("tzdata", "chardet", "apprise")
"""Packages whose modules no analysis finds: zoneinfo and Apprise import them by name, and chardet is compiled."""

MODULES_ALSO_AS_FILES = {"apprise": "pyz+py"}
"""Apprise finds its services by listing their folder."""


def own_modules() -> tuple[str, ...]:
    """Return all modules of hvgui. A freezer may not follow `lazy` imports."""
    top = Path(__file__).resolve().parents[2]
    names = (path.relative_to(top).with_suffix("").parts for path in (top / "hvgui").rglob("*.py"))
    return tuple(sorted(".".join(parts).removesuffix(".__init__") for parts in names))


def compiled_helpers(package: str) -> tuple[str, ...]:
    """Return the modules in which mypyc has put a package's code. They lie outside it, under a name with a hash."""
    return tuple(file.name.partition(".")[0] for file in metadata.files(package) or () if "__mypyc" in file.name)


EXCLUDED_MODULES = (
    # Optional imports of PySide6 and pyqtgraph.
    "PyQt5", "PyQt6", "PySide2", "IPython", "matplotlib", "scipy", "cupy", "numba", "pandas", "PIL", "h5py", "OpenGL",
    "PySide6.QtOpenGL", "PySide6.QtOpenGLWidgets", "PySide6.QtNetwork", "PySide6.QtPrintSupport", "PySide6.QtQml",
    "PySide6.QtQuick", "PySide6.QtSql", "PySide6.QtUiTools", "PySide6.QtDesigner", "PySide6.QtDBus",
    "pyqtgraph.examples", "pyqtgraph.opengl", "pyqtgraph.jupyter", "pyqtgraph.flowchart", "pyqtgraph.console",
    "pyqtgraph.canvas", "pyqtgraph.dockarea",
    # rich's dependencies for syntax highlighting, which hvgui doesn't use.
    "pygments", "markdown_it", "mdurl", "rich.markdown", "rich.syntax", "rich.traceback",
    # What Apprise only needs for its own command, its settings and Markdown. chardet takes the place of the last.
    "click", "yaml", "markdown", "apprise.cli", "charset_normalizer",
    # Development tools.
    "pytest", "_pytest", "hypothesis", "mypy", "ruff", "setuptools", "pip", "wheel", "pkg_resources", "PyInstaller",
    "numpy.f2py", "numpy.distutils", "numpy.testing", "numpy._core.tests", "distutils",
    # Parts of the standard library that hvgui doesn't use.
    "tkinter", "_tkinter", "turtle", "idlelib", "lib2to3", "ensurepip", "venv", "test", "curses", "readline",
    "xmlrpc", "pydoc_data", "_uuid", "bz2", "_bz2", "lzma", "_lzma", "compression.zstd", "_zstd",
    "_codecs_hk", "_codecs_iso2022", "_remote_debugging", "profiling.sampling",
    "ftplib", "imaplib", "poplib", "telnetlib", "nntplib", "audioop",
)  # fmt: skip
"""Left out of the analysis, with whatever only they import."""

_QT_PLUGINS = {
    "linux": frozenset({
        "platforms/libqxcb.so", "platforms/libqwayland.so", "platforms/libqoffscreen.so",
        "iconengines/libqsvgicon.so", "imageformats/libqsvg.so",
        "platforminputcontexts/libcomposeplatforminputcontextplugin.so",
        "platforminputcontexts/libibusplatforminputcontextplugin.so",
        "platformthemes/libqxdgdesktopportal.so",
        "wayland-shell-integration/libxdg-shell.so",
        "wayland-decoration-client/libbradient.so",
    }),
    "win32": frozenset({
        "platforms/qwindows.dll", "platforms/qoffscreen.dll", "iconengines/qsvgicon.dll", "imageformats/qsvg.dll",
        "imageformats/qico.dll", "styles/qmodernwindowsstyle.dll",
    }),
    "darwin": frozenset({
        "platforms/libqcocoa.dylib", "platforms/libqoffscreen.dylib", "iconengines/libqsvgicon.dylib",
        "imageformats/libqsvg.dylib", "styles/libqmacstyle.dylib",
    }),
}  # fmt: skip
"""Qt's plugins that hvgui uses, by system. All others are left out, along with libraries that only they need."""

_QT_LIBRARIES_UNUSED = re.compile(
    r"(lib)?Qt6?(Qml|Quick|QuickControls|Designer|Sql|Test|Help|Concurrent|PrintSupport|UiTools|Network"
    r"|VirtualKeyboard|Pdf|EglFs|EglFSDeviceIntegration|WaylandEglCompositor|WaylandCompositor|Labs|ShaderTools)"
)
"""Qt libraries that are only pulled in by excluded plugins."""

_UNUSED_FILES = re.compile(
    r"(^|/)(opengl32sw\.dll|d3dcompiler_47\.dll|libqeglfs.*|translations/.*|qt_.*\.qm|qtbase_.*\.qm"
    r"|pyqtgraph/(colors/maps/.*\.(?:csv|hex|txt)|icons/.*\.(?:png|svg)|examples/.*)|.*\.pyi|.*/tests/.*|[^/]*\.dist-info/(?!METADATA$).*)$"
)
"""Unused files of bundled components: Qt's translations for languages that hvgui doesn't support, the software 3D
renderer, example data, and all package metadata except the version. The licenses are in our own resources.
"""


def is_included(place: str, system: str) -> bool:
    """Whether a file goes into the frozen program.

    `place` is its path among the program's libraries, and `system` one of `linux`, `win32`, `darwin`.
    """
    path = PurePosixPath(place.replace("\\", "/"))
    text = str(path)
    if "/plugins/" in text and path.parts[0] != "apprise":
        return text.partition("/plugins/")[2] in _QT_PLUGINS[system]
    # On macOS a library is a folder, and signing fails if only a part of it is there.
    frameworks = (part for part in path.parts if part.endswith(".framework"))
    is_unused_library = any(_QT_LIBRARIES_UNUSED.match(name) for name in (path.name, *frameworks))
    return not is_unused_library and not _UNUSED_FILES.search(text)
