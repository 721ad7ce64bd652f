"""Freezes hvgui for Linux with cx_Freeze, as hvgui.spec does with PyInstaller elsewhere. Run by packaging/build.py.

cx_Freeze brings an interpreter of its own, so the Python that builds needs no shared library.
"""

import compileall
import shutil
import sys
import sysconfig
from pathlib import Path
from py_compile import PycInvalidationMode

from cx_Freeze import Executable, Freezer
from cx_Freeze.hooks import _ssl_
from dev_setup.console import ROOT
from installers import contents

_ASIAN_CODECS = ("_multibytecodec", "_codecs_cn", "_codecs_jp", "_codecs_kr", "_codecs_tw")
"""Their encodings are built into the interpreter, where the analysis doesn't look."""
_FOR_PYQTGRAPH = "pydoc"
"""cx_Freeze leaves it out unless it's named."""


def freeze(folder: Path) -> None:
    """Write the program into a folder: the executable, and everything else in `lib`."""
    # This hook would pack the certificates of the build machine, and trust them in place of the user's.
    del _ssl_.Hook.ssl
    Freezer(
        [Executable(ROOT / "packaging" / "frozen_entry.py", target_name="hvgui")],
        target_dir=folder,
        path=[ROOT, *sys.path],
        includes=[*contents.HIDDEN_IMPORTS, *contents.compiled_helpers("chardet"), *_ASIAN_CODECS, _FOR_PYQTGRAPH],
        packages=["hvgui", *contents.WHOLE_PACKAGES],
        excludes=list(contents.EXCLUDED_MODULES),
        include_files=[(ROOT / "resources", "lib/hvgui/resources")],
        replace_paths=[("*", "")],
        zip_filename="library",
        zip_include_packages=sorted(sys.stdlib_module_names),
        compress=False,  # The packages compress it better.
        silent=True,
    ).freeze()
    for package in contents.MODULES_ALSO_AS_FILES:
        _replace_with_source(folder / "lib" / package)
    _remove_unused(folder / "lib")


def _replace_with_source(package: Path) -> None:
    """Give a package its source files back. Their bytecode stays valid whatever dates an installer gives them."""
    shutil.rmtree(package)
    source = Path(sysconfig.get_path("purelib")) / package.name
    shutil.copytree(source, package, ignore=shutil.ignore_patterns("__pycache__"))
    mode = PycInvalidationMode.UNCHECKED_HASH
    compileall.compile_dir(package, quiet=1, stripdir=package.parent, invalidation_mode=mode)


def _remove_unused(lib: Path) -> None:
    for folder, _, names in lib.walk(top_down=False):
        for path in (folder / name for name in names):
            if not contents.is_included(path.relative_to(lib).as_posix(), "linux"):
                path.unlink()
        if not any(folder.iterdir()):
            folder.rmdir()


if __name__ == "__main__":
    freeze(Path(sys.argv[1]))
