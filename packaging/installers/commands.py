"""The command line of build.py."""

import argparse
import hashlib
import sys
from pathlib import Path

from dev_setup.console import ROOT, SetupError, print_heading, print_status

from installers import freezing, targets
from installers.targets import TARGETS, Target

DIST = ROOT / "dist"


def main(arguments: list[str], usage: str) -> int:
    """Build every named target and return the exit code: 0 for success, 1 for failure, 2 if it can't be built here."""
    options = _arguments(arguments, usage)
    if options.list:
        for target in TARGETS.values():
            reason = targets.unavailable_reason(target)
            remark = f": unavailable, because {reason}" if reason else ""
            print_status(f"{target.name:9} {target.what}{remark}")
        return 0
    chosen = [target for target in TARGETS.values() if target.name in options.targets]
    if "all" in options.targets:
        chosen = [target for target in TARGETS.values() if not targets.unavailable_reason(target)]
    codes = [_build(target) for target in chosen]
    return 1 if 1 in codes else max(codes, default=0)


def _arguments(arguments: list[str], usage: str) -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        prog="build.py", description=usage, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("targets", nargs="*", metavar="TARGET", help=", ".join([*TARGETS, "all"]))
    parser.add_argument("--list", action="store_true", help="list the targets and whether they can be built here")
    options = parser.parse_args(arguments)
    unknown = [name for name in options.targets if name not in TARGETS and name != "all"]
    if unknown:
        parser.error(f"unknown target {unknown[0]!r}; available: {', '.join([*TARGETS, 'all'])}")
    if not options.targets and not options.list:
        parser.error(f"specify a target: {', '.join([*TARGETS, 'all'])}")
    return options


def _build(target: Target) -> int:
    print_heading(target.what)
    reason = targets.unavailable_reason(target)
    if reason:
        print(f"{target.name} can't be built here: {reason}", file=sys.stderr)
        return 2
    try:
        result = target.build(DIST)
    except freezing.MissingToolError as problem:
        print(f"{target.name} can't be built here: {problem}", file=sys.stderr)
        return 2
    except SetupError as problem:
        print(f"{target.name} was not built: {problem}", file=sys.stderr)
        return 1
    print_status(_describe(result))
    return 0


def _describe(result: Path) -> str:
    """Describe a result's path and size. A file also gets a checksum file next to it."""
    if result.is_dir():
        return f"{result.relative_to(ROOT)}: {size_of(result) / 1e6:.1f} MB"
    digest = hashlib.sha256(result.read_bytes()).hexdigest()
    result.with_name(f"{result.name}.sha256").write_text(f"{digest}  {result.name}\n", encoding="utf-8")
    return f"{result.relative_to(ROOT)}: {result.stat().st_size / 1e6:.1f} MB, SHA-256 {digest}"


def size_of(folder: Path) -> int:
    """Return the total size of the files in a folder, in bytes. Links don't count."""
    return sum(path.stat().st_size for path in folder.rglob("*") if path.is_file() and not path.is_symlink())
