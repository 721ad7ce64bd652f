"""The Info.plist of the macOS bundle: its name, document types and minimum system version."""

from typing import Any

IDENTIFIER = "io.github.hvgui.hvgui"
"""The bundle's identifier, which is also that of the AppStream component."""
_FILES = (("lab", "hvlab", "Editor"), ("recording", "hvrec", "Viewer"))
"""The kinds of files that hvgui opens, each with its extension and with what hvgui does to it."""


def info(version: str) -> dict[str, Any]:
    """The keys of Info.plist that PyInstaller does not write by itself."""
    return {
        "CFBundleDisplayName": "hvgui",
        "CFBundleShortVersionString": version,
        "NSHighResolutionCapable": True,
        "LSMinimumSystemVersion": "14.0",
        "LSApplicationCategoryType": "public.app-category.utilities",
        "CFBundleDocumentTypes": [
            {
                "CFBundleTypeName": f"hvgui {kind}",
                "CFBundleTypeRole": role,
                "LSHandlerRank": "Owner",
                "LSItemContentTypes": [f"{IDENTIFIER}.{kind}"],
            }
            for kind, _, role in _FILES
        ],
        "UTExportedTypeDeclarations": [
            {
                "UTTypeIdentifier": f"{IDENTIFIER}.{kind}",
                "UTTypeDescription": f"hvgui {kind}",
                "UTTypeConformsTo": ["public.data"],
                "UTTypeTagSpecification": {
                    "public.filename-extension": [extension],
                    "public.mime-type": [f"application/x-hvgui-{kind}"],
                },
            }
            for kind, extension, _ in _FILES
        ],
    }
