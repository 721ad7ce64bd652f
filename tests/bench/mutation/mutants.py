"""Do the quick tests notice a fault in verdicts, guards or the four dialogs? Mutation testing, on Linux and macOS.

    pip install -c packaging/constraints.txt -e ".[test,mutants]"
    python tests/bench/mutation/mutants.py [SUBJECT ...] [--sample N] [--seed S]

Prints each mutant that no test catches as a diff, and the score of each subject. The exit code is 1 if one is below
90 %. The mutants are made by the operators of mutmut. Its own runner isn't used, because it leaves out decorated
functions, and most checks of the runbook are such. As in mutmut, constants outside of functions aren't changed.

Only tests of the README's command count, and of those only the subject's own. Another one may catch a survivor.

These don't count as real mutants:

- Changes to the letters of a text with a space in it, which is wording. Which text is chosen and what is filled into
  it does count, and so do codes and other single words.
- Changes to `strict=True` of `zip`, which only guards against faults elsewhere.
- Those in equivalent_mutants.toml, which can't change any result. Each has its reason there.

Many mutants just make the code raise an error. So the score also says how many of the subtler ones were caught: those
that change a condition, an operator or a number.
"""

import argparse
import difflib
import importlib.util
import random
import sys
import tomllib
from collections.abc import Iterator, Sequence
from itertools import islice
from pathlib import Path
from typing import Any, NamedTuple

from tests.bench.mutation.mutant_runs import TOP, Mutant, QuickTests, with_quick_tests

AIM_PERCENT = 90
EQUIVALENT = Path(__file__).with_name("equivalent_mutants.toml")
_SUBTLE = ("number", "name", "operator", "operator.unary", "keyword", "if_expression", "assignment.augmented")
"""Kinds of mutmut's operators."""


class Subject(NamedTuple):
    """Modules of hvgui, and the files or folders with their tests."""

    modules: tuple[str, ...]
    """`job.py::ImportDraft` stands for one class of a module."""
    tests: tuple[str, ...]


def _files(folder: str, *names: str) -> tuple[str, ...]:
    return tuple(f"{folder}/{name}.py" for name in names)


_VERDICTS = (
    "assessment",
    "failures",
    "one_more_vm",
    *(f"{subject}_statements" for subject in ("node", "vm", "network", "storage", "pool")),
)
_OF_ALL_DIALOGS = ("tests/lab/drafts", "tests/requests/checks/test_unread_facts.py")
SUBJECTS = {
    "verdicts": Subject(
        (
            *(f"requests/verdicts/{name}.py" for name in _VERDICTS),
            "requests/checks/migration/migration_checks.py",
            "requests/checks/migration/migration_networks.py",
        ),
        ("tests/requests/checks", "tests/requests/verdicts"),
    ),
    "n-1": Subject(
        ("requests/failover_rules/restarts.py", "requests/failover_rules/n_minus_1.py"),
        ("tests/requests/failover_rules",),
    ),
    "quorum": Subject(("cluster/rules/quorum.py", "cluster/rules/fault_domains.py"), ("tests/cluster/rules",)),
    "pool": Subject(("cluster/rules/storage/pool_health.py",), ("tests/cluster/rules",)),
    "runbook": Subject(
        tuple(
            f"exchange/runbook/{name}.py"
            for name in ("guards/common_guards", "guards/request_guards", "guards/vm_guards", "core/plan")
        ),
        ("tests/exchange/runbook/guards/test_guard_lines.py", "tests/exchange/runbook/core/test_plan_as_data.py"),
    ),
    "gate": Subject(
        tuple(
            f"real_cluster/steps/{name}.py"
            for name in ("gate", "confirmation/allowed", "journal", "stale_forecasts", "confirmation/cautions")
        ),
        tuple(
            f"tests/real_cluster/steps/{name}.py"
            for name in ("test_gate", "confirmation/test_allowed", "kinds/test_rows", "test_news_before_sending")
        ),
    ),
    "proposal": Subject(
        ("real_cluster/steps/confirmation/proposal.py",),
        ("tests/real_cluster/steps/confirmation/test_proposal.py", "tests/real_cluster/steps/test_gate.py"),
    ),
    "kinds": Subject(
        tuple(
            f"real_cluster/steps/kinds/{name}.py"
            for name in ("kind", "migration", "drain_and_resume", "vm_step", "row_limits", "importing", "copying")
        ),
        tuple(
            f"tests/real_cluster/steps/{name}.py"
            for name in (
                "readings/test_evidence",
                "confirmation/test_allowed",
                "outcome/test_settling",
                "confirmation/test_proposal",
                "test_gate",
                "kinds/test_rows",
                "kinds/test_copy",
            )
        ),
    ),
    "settling": Subject(
        (
            "real_cluster/steps/readings/evidence.py",
            "real_cluster/steps/outcome/settling.py",
            "real_cluster/steps/step_process.py",
        ),
        (
            "tests/real_cluster/steps/readings/test_evidence.py",
            "tests/real_cluster/steps/outcome/test_settling.py",
            "tests/real_cluster/steps/test_step_process.py",
        ),
    ),
    "migrate": Subject(
        (
            "gui/features/migration/migrate/planner.py",
            "lab/drafts/migrations.py",
            *_files("requests/placing", "migrations", "migration_planning", "migration_bookings", "shortage"),
            *_files("requests/checks/migration", "migration_checks", "migration_networks", "host_needs", "host_rules"),
            *_files("requests/checks/migration", "move_warnings", "route_warnings", "processor_checks"),
        ),
        (
            *_files("tests/gui/features/migration", "test_planner", "test_several_as_planned", "test_migrate_job"),
            "tests/gui/features/test_cures.py",
            *_files("tests/engine", "vms/test_gpus", "migration/test_multichannel"),
            *_files("tests/requests/verdicts", "test_failures", "test_wrong_yes"),
            *_files("tests/requests", "core/test_obstacles", "findings/test_forecasts_of_findings"),
            "tests/requests/vms/test_lifecycle_and_failures.py",
            *_OF_ALL_DIALOGS,
            "tests/requests/placing",
            "tests/requests/checks/migration",
            "tests/requests/conditions/test_migration_conditions.py",
            "tests/simulation/test_route_migration_history.py",
        ),
    ),
    "add-disk": Subject(
        (
            *_files("lab/drafts", "disk_entries", "disk_places", "new_disks", "equal_disks"),
            "requests/placing/volumes.py",
            *_files("requests/checks/disks", "disk_plan", "disk_slots", "added_disk_warnings"),
            *_files("requests/checks/storage", "space_checks", "volume_choice"),
        ),
        (
            *_files("tests/gui/features", "storage/test_add_disk_job", "vms/test_import_plan"),
            *_OF_ALL_DIALOGS,
            *_files("tests/engine/storage", "test_disks", "test_shared_disks"),
            "tests/requests/placing/test_volumes.py",
            "tests/requests/checks/disks",
            "tests/requests/checks/storage",
            "tests/requests/conditions/test_add_disk_conditions.py",
        ),
    ),
    "import": Subject(
        (
            "gui/features/vms/import_vm/job.py::ImportDraft",
            *_files("gui/features/vms/import_vm", "names", "places"),
            *_files("exchange/imports", "plan", "copy_plan", "copy_planning"),
            *_files("requests/checks/vms", "import_checks", "incoming_vm", "new_vm_checks"),
        ),
        (
            *_files("tests/gui/features/vms", "test_import_plan", "test_import_job", "test_import_remedies"),
            "tests/engine/vms/test_import_and_clone.py",
            *_OF_ALL_DIALOGS,
            "tests/exchange/imports",
            "tests/requests/vms",
            "tests/requests/checks/vms",
            *_files("tests/requests/checks", "test_words_on_a_host", "storage/test_folder_checks"),
            "tests/requests/conditions/test_importing.py",
        ),
    ),
    "memory": Subject(
        (
            *_files("lab/drafts", "memory", "memory_edits", "smaller_memory"),
            *_files("requests/checks/memory", "memory_checks", "memory_doubts", "memory_files", "memory_warnings"),
            *_files("requests/checks/memory", "memory_shortage", "numa_checks"),
        ),
        (
            *_files("tests/gui/features", "vms/test_memory_job", "test_cures"),
            *_OF_ALL_DIALOGS,
            "tests/requests/vms/test_memory_and_processors.py",
            "tests/requests/checks/memory",
            "tests/requests/checks/storage/test_space_limits.py",
            "tests/exchange/inventory/history/test_demand_peaks.py",
            "tests/requests/conditions/test_memory_conditions.py",
        ),
    ),
}


class Change(NamedTuple):
    """What an operator of mutmut does to a node of libcst's tree."""

    path: Path
    name: str
    function: Any
    lines: range
    kind: str
    old: Any
    new: Any

    def mutant(self) -> Mutant:
        return Mutant(self.path, self.name, _source(self.function.deep_replace(self.old, self.new)), self.lines)

    def diff(self, mutant: Mutant) -> list[str]:
        lines = difflib.unified_diff(_source(self.function).splitlines(), mutant.source.splitlines(), n=0)
        return [f"{line[0]} {line[1:].strip()}" for line in islice(lines, 2, None) if line[0] in "+-"]


def _source(function: Any) -> str:
    import libcst  # noqa: PLC0415  the suite runs without it

    return libcst.Module(()).code_for_node(function.with_changes(decorators=(), leading_lines=()))


def changes_of(path: Path) -> Iterator[Change]:
    """Yield the changes to the functions and methods of a module, except those that a rule leaves out."""
    import libcst  # noqa: PLC0415  the suite runs without these
    from libcst.metadata import MetadataWrapper, PositionProvider  # noqa: PLC0415
    from mutmut.mutation.mutators import mutation_operators  # noqa: PLC0415

    module = libcst.parse_module(path.read_text(encoding="utf-8"))
    positions = MetadataWrapper(module, unsafe_skip_copy=True).resolve(PositionProvider)

    def within(node: Any, statement: Any, name: str, function: Any) -> Iterator[Change]:
        if isinstance(node, libcst.Annotation | libcst.Decorator) or _is_strict(node):
            return
        statement = node if isinstance(node, libcst.BaseStatement) else statement
        lines = range(positions[statement].start.line, positions[statement].end.line + 1)
        for node_type, kind, operator in mutation_operators:
            if not isinstance(node, node_type):
                continue
            for new in operator(node):
                if _is_real(kind, node, new):
                    yield Change(path, name, function, lines, kind, node, new)
        for child in node.children:
            yield from within(child, statement, name, function)

    for top in module.body:
        prefix, members = "", [top]
        if isinstance(top, libcst.ClassDef):
            prefix, members = f"{top.name.value}.", top.body.body
        for member in members:
            if isinstance(member, libcst.FunctionDef):
                yield from within(member, member, prefix + member.name.value, member)


def _changes_in(subject: Subject) -> Iterator[Change]:
    for module in subject.modules:
        path, _, only_class = module.partition("::")
        for change in changes_of(TOP / "hvgui" / path):
            if not only_class or change.name.startswith(f"{only_class}."):
                yield change


def _is_strict(node: Any) -> bool:
    return getattr(getattr(node, "keyword", None), "value", "") == "strict"


def _is_real(kind: str, old: Any, new: Any) -> bool:
    if kind in ("string.wrap", "string.lower", "string.upper"):
        return " " not in old.value
    if kind == "argument.removal":
        # mutmut doesn't change these calls either: that would only raise an error.
        is_builtin = getattr(old.func, "value", "") in ("len", "isinstance")
        return not is_builtin and all(argument in new.args for argument in old.args if _is_strict(argument))
    return True


def equivalent_mutants() -> dict[str, dict[str, str]]:
    """Return the reason for each equivalent mutant, by `module.function` and by the lines that it has instead."""
    modules = tomllib.loads(EQUIVALENT.read_text(encoding="utf-8"))
    return {f"{module}.{name}": reasons for module, functions in modules.items() for name, reasons in functions.items()}


def _drawn(changes: list[Change], seed: int) -> Iterator[tuple[Mutant, Change]]:
    """Yield the real mutants in a random order."""
    equivalent = equivalent_mutants()
    for change in random.Random(seed).sample(changes, len(changes)):
        mutant = change.mutant()
        listed = equivalent.get(f"{change.path.stem}.{change.name}")
        if not listed or " ".join(line[2:] for line in change.diff(mutant) if line[0] == "+") not in listed:
            yield mutant, change


def score(name: str, tests: QuickTests, sample: int, seed: int) -> tuple[str, bool]:
    """Print the survivors of a subject. Return its score as a line of text, and whether that reaches the aim."""
    changes = list(_changes_in(SUBJECTS[name]))
    tried = dict(islice(_drawn(changes, seed), sample or None))
    survivors = set()
    in_order = sorted(tried, key=lambda mutant: (mutant.path, mutant.lines.start))
    for mutant in tests.survivors(in_order, SUBJECTS[name].tests):
        survivors.add(mutant)
        place = f"{mutant.path.relative_to(TOP).as_posix()}:{mutant.lines.start} {mutant.function}"
        print(place, *tried[mutant].diff(mutant), sep="\n    ")  # noqa: T201
    caught = len(tried) - len(survivors)
    subtle = {mutant for mutant in tried if tried[mutant].kind in _SUBTLE}
    text = (
        f"{name}: {100 * caught // len(tried)} % caught, {caught} of {len(tried)} drawn from {len(changes):,}; "
        f"conditions, operators and numbers: {len(subtle - survivors)} of {len(subtle)}"
    )
    return text, 100 * caught >= AIM_PERCENT * len(tried)


def main(arguments: Sequence[str]) -> int:
    """Score the subjects that are named, or all."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("subjects", nargs="*", metavar="SUBJECT", help=f"{', '.join(SUBJECTS)} (default: all)")
    parser.add_argument("--sample", type=int, default=200, help="mutants per subject, 0 for all (default: 200)")
    parser.add_argument("--seed", type=int, default=1, help="which ones are drawn (default: 1)")
    options = parser.parse_args(arguments)
    names = options.subjects or list(SUBJECTS)
    if unknown := [name for name in names if name not in SUBJECTS]:
        parser.error(f"{unknown[0]} isn't a subject. Use {', '.join(SUBJECTS)}.")
    if options.sample < 0:
        parser.error("--sample can't be negative.")
    if sys.platform == "win32":
        parser.error("Each mutant runs in a fork, which Windows doesn't have. Use WSL.")
    if importlib.util.find_spec("mutmut") is None:
        parser.error('mutmut isn\'t installed. Run: pip install -c packaging/constraints.txt -e ".[test,mutants]"')
    scores: list[tuple[str, bool]] = []
    paths = dict.fromkeys(path for name in names for path in SUBJECTS[name].tests)
    code = with_quick_tests(
        paths, lambda tests: scores.extend(score(name, tests, options.sample, options.seed) for name in names)
    )
    print("", *(text for text, _ in scores), sep="\n")  # noqa: T201
    return code or int(not all(is_reached for _, is_reached in scores))


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
