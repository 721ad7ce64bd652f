"""`hvgui collect`: saves the inventory of a real cluster to a file, with real or replaced names."""

from __future__ import annotations

import tempfile
from pathlib import Path

from hvgui.cli.exits import WELL, BadInputError
from hvgui.cli.inventory import report_lines
from hvgui.cli.options import Options
from hvgui.cli.outputs import check_output
from hvgui.cli.terminal import progress, say, say_lines
from hvgui.exchange.anonymized import anonymized, key_beside
from hvgui.exchange.collector import CollectorStep, collect
from hvgui.exchange.inventory import InventoryError, read_inventory
from hvgui.exchange.replaced_names import key_bytes, read_key
from hvgui.exchange.whole_file import written_whole


def collect_inventory(options: Options) -> int:
    """Read the cluster or a file, replace names on request, and list what couldn't be read."""
    if bool(options.cluster) == (options.collected is not None):
        raise BadInputError("enter the name of the cluster, or use --file with an inventory.")
    if options.collected is not None and not options.anonymize:
        raise BadInputError("use --file together with --anonymize.")
    path = options.output or Path(f"{options.cluster or (options.collected and options.collected.stem)}-inventory.json")
    check_output(path, overwrite=options.force)
    try:
        with tempfile.TemporaryDirectory(prefix="hvgui-") as folder:
            collected = options.collected or _collected(options.cluster, Path(folder) / "inventory.json")
            content = collected.read_bytes() if not options.anonymize else _replaced(collected, path, options.key)
            with written_whole(path) as beside:
                beside.write_bytes(content)
        imported = read_inventory(path)
    except InventoryError as error:
        raise BadInputError(str(error)) from None
    except OSError as error:
        raise BadInputError(f"{path} can't be written: {(error.strerror or str(error)).lower()}.") from None
    say_lines(report_lines(imported.record, imported.findings))
    say(f"The inventory was saved as {path}.")
    if options.anonymize:
        say(f"The original names are in {options.key or key_beside(path)}. Don't share this file.")
    return WELL


def _collected(cluster: str, path: Path) -> Path:
    with progress(f"Reading {cluster}") as told:

        def tell(step: CollectorStep) -> None:
            told.reached(step.done, step.whole, step.text)

        collect(cluster, path, tell)
    return path


def _replaced(collected: Path, path: Path, key_path: Path | None) -> bytes:
    """Return the inventory with replaced names. The key file is written first, so that it can't be missing."""
    place = key_path or key_beside(path)
    content, key = anonymized(collected, read_key(place) if place.exists() else None)
    with written_whole(place) as beside:
        beside.write_bytes(key_bytes(key))
    return content
