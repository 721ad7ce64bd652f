#!/bin/sh
# Removes an installation made by the self-extracting installer. Labs and settings are kept.
#   uninstall.sh [--quiet | --refresh-only]
set -eu
inside=$(cd "$(dirname "$0")" && pwd)
prefix=$(cd "$inside/../.." && pwd)

refresh() {
    # Update the desktop's caches of menus, file types and icons. A minimal system doesn't have these tools.
    if command -v update-desktop-database >/dev/null; then
        update-desktop-database -q "$prefix/share/applications" || true
    fi
    if command -v update-mime-database >/dev/null; then
        update-mime-database "$prefix/share/mime" >/dev/null 2>&1 || true
    fi
    if command -v gtk-update-icon-cache >/dev/null; then
        gtk-update-icon-cache -q -t "$prefix/share/icons/hicolor" 2>/dev/null || true
    fi
}

if [ "${1:-}" = --refresh-only ]; then
    refresh
    exit 0
fi
while IFS= read -r file; do
    rm -f "$prefix/$file"
    folder=$(dirname "$prefix/$file")
    # Also remove folders that are now empty, up to the prefix.
    while [ "$folder" != "$prefix" ] && rmdir "$folder" 2>/dev/null; do
        folder=$(dirname "$folder")
    done
done <"$inside/installed-files"
rm -rf "$inside"
rmdir "$prefix/lib" 2>/dev/null || true
mkdir -p "$prefix/share/mime/packages" "$prefix/share/applications"
refresh
# Also remove the caches, unless other programs have entries in them.
if rmdir "$prefix/share/mime/packages" 2>/dev/null; then
    (cd "$prefix/share/mime" && rm -f XMLnamespaces aliases generic-icons globs globs2 icons magic mime.cache \
        subclasses treemagic types version)
fi
if ! ls "$prefix"/share/applications/*.desktop >/dev/null 2>&1; then
    rm -f "$prefix/share/applications/mimeinfo.cache"
fi
if [ "$(ls -A "$prefix/share/icons/hicolor" 2>/dev/null)" = icon-theme.cache ]; then
    rm -f "$prefix/share/icons/hicolor/icon-theme.cache"
fi
for folder in mime/application mime applications icons/hicolor icons ""; do
    rmdir "$prefix/share/$folder" 2>/dev/null || true
done
if [ "${1:-}" != --quiet ]; then
    echo "hvgui was removed from $prefix. Labs and settings are kept."
fi
