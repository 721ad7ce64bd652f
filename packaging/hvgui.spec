# PyInstaller's spec for Windows and macOS, run by packaging/build.py. The rules for what is included
# are in packaging/installers/contents.py, where they can be tested.
import os
import sys
from pathlib import Path

sys.path.insert(0, SPECPATH)

from PyInstaller.utils.hooks import collect_data_files, collect_submodules, copy_metadata

from installers import contents, licences, mac_plist, windows_version

ROOT = Path(SPECPATH).parent
ICONS = Path(os.environ["HVGUI_ICONS"])  # drawn by build.py: hvgui.ico, hvgui.icns
VERSION = os.environ["HVGUI_VERSION"]

analysis = Analysis(
    [os.path.join(SPECPATH, "frozen_entry.py")],
    pathex=[str(ROOT)],
    datas=[
        (str(ROOT / "resources"), "hvgui/resources"),
        *collect_data_files("chardet", includes=["**/*.bin"]),
        *collect_data_files("tzdata"),
        # So that Help, About hvgui can show the versions of the bundled packages.
        *(data for part in licences.parts() if part.package for data in copy_metadata(part.package)),
    ],
    hiddenimports=[
        *contents.HIDDEN_IMPORTS,
        *contents.own_modules(),
        *contents.compiled_helpers("chardet"),
        *(
            module
            for package in contents.WHOLE_PACKAGES
            for module in collect_submodules(package, lambda name: name not in contents.EXCLUDED_MODULES)
        ),
    ],
    module_collection_mode=contents.MODULES_ALSO_AS_FILES,
    excludes=list(contents.EXCLUDED_MODULES),
    optimize=0,  # docstrings are used: pydoc of the scenario, numpy's own
)
analysis.binaries = [one for one in analysis.binaries if contents.is_included(one[0], sys.platform)]
analysis.datas = [one for one in analysis.datas if contents.is_included(one[0], sys.platform)]
pure = PYZ(analysis.pure)


def program(name, console):
    return EXE(
        pure,
        analysis.scripts,
        exclude_binaries=True,
        name=name,
        console=console,
        strip=False,  # stripping breaks numpy's libraries
        upx=False,
        version=windows_version.version_resource(name) if sys.platform == "win32" else None,
        icon=str(ICONS / ("hvgui.icns" if sys.platform == "darwin" else "hvgui.ico")),
    )


programs = [program("hvgui", console=False)]
if sys.platform == "win32":
    # A windowed program can't write to the terminal, so the commands need a console program.
    programs.append(program("hvgui-console", console=True))
collected = COLLECT(*programs, analysis.binaries, analysis.datas, strip=False, upx=False, name="hvgui")
if sys.platform == "darwin":
    BUNDLE(
        collected,
        name="hvgui.app",
        icon=str(ICONS / "hvgui.icns"),
        bundle_identifier=mac_plist.IDENTIFIER,
        version=VERSION,
        info_plist=mac_plist.info(VERSION),
    )
