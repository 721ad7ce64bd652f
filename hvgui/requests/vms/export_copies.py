"""The PowerShell that copies the disks of a user's export, so that Hyper-V never works on the export's own.

If Import-VM can't copy one file, it deletes from the export those that it has already copied. It copies and deletes
nothing if its source of disks is written exactly like their destination.
"""

from collections.abc import Iterator

from hvgui.cluster.values.windows_paths import is_on_share, plain_path
from hvgui.requests.core.powershell import HAS_FILE, REMOVE_FILE, disk_pattern, quoted, stop_if, timed, with_path

DISCARDS_COPIES = "foreach ($copy in $copies) { "
"""How the line begins that removes the script's own copies."""
_NEW_FOLDER = "$null = New-Item -ItemType Directory -Path $args[0].Folder"
_COPY = (
    f"if (-not (Test-Path -LiteralPath $args[0].Folder)) {{ {_NEW_FOLDER} }}; "
    "Copy-Item -LiteralPath $args[0].File -Destination $args[0].Folder -ErrorAction Stop"
)


def copy_disks(node: str, folder: str) -> Iterator[str]:
    """Yield the commands that copy the files in `$disks` into a folder, and list their copies in `$copies`."""
    host = quoted(node)
    is_share = is_on_share(folder)
    yield timed("foreach ($disk in $disks) {")
    yield f"    $copy = {quoted(folder)} + ($disk -replace '.*\\\\', '\\')"
    exists = with_path(host, HAS_FILE, "$copy", is_share=is_share)
    yield f"    if ({exists}) {{ throw ('The file ' + $copy + ' already exists.') }}"
    yield "    $copies += $copy"
    yield from (f"    {line}" for line in _copy_disk(node, folder))
    yield "}"
    # A checkpoint that misses its parent here would use the original, and merge into that.
    yield "foreach ($copy in $copies) {"
    # Only the export knows the names of its files, and any of them may have brackets.
    copy = disk_pattern("$copy", [f"{folder}\\*"])
    yield f"    $parent = [string] (Get-VHD -Path {copy} -ComputerName {host}).ParentPath"
    is_elsewhere = "$parent -and $copies -notcontains $parent"
    yield f"    {stop_if(is_elsewhere, 'A disk of the export has its parent in another folder. Export the VM again.')}"
    yield "}"


def _copy_disk(node: str, folder: str) -> Iterator[str]:
    """A node can't pass the account on to a file server. So where one takes part, this computer copies."""
    here = f"& {{ {_COPY} }}"
    through_administrative_share = f"-replace '^(.):', ('\\\\' + {quoted(node)} + '\\$1$$')"
    if is_on_share(folder):
        file = f"($disk {through_administrative_share})"
        yield f"{here} @{{ File = {file}; Folder = {quoted(folder)} }}"
        return
    reached = f"({quoted(plain_path(folder))} {through_administrative_share})"
    yield f"if ($disk -like '\\\\*') {{ {here} @{{ File = $disk; Folder = {reached} }} }}"
    on_node = with_path(quoted(node), _COPY, f"@{{ File = $disk; Folder = {quoted(folder)} }}")
    yield f"else {{ {on_node} }}"


def discard_copies(node: str, folder: str) -> str:
    """Return the line that removes the files in `$copies`, which the script itself has created."""
    remove = f"if ({HAS_FILE}) {{ {REMOVE_FILE} }}"
    return f"{DISCARDS_COPIES}{with_path(quoted(node), remove, '$copy', is_share=is_on_share(folder))} }}"
