"""Every example of the guide and the README works as printed: in the order of its page, in an empty folder.

- A block without a language has shell commands. They must exit with 0, or with what a comment says: `# exit code 1`.
- `python` blocks of a page share their variables.
- A `toml` or `csv` block is saved under the last such file name before it. A scenario must finish its requests.
- `hvgui ...` in a sentence is run too, unless it only names a command and its options.
- A `text` block is output or a drawing, so it must not contain commands.

Whatever else a page prints must be listed in `CANT_RUN`, where each entry has to be in use.
"""

import re
import shlex
import textwrap
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

import pytest
from write_reference import GUIDE, MARKED

from hvgui.cli import main
from hvgui.cli.arguments import parse
from hvgui.exchange.building.sample_editions import EDITIONS, newest_edition
from tests.harness.long_form import IS_LONG, short_or_long
from tests.harness.powershell.checker import literals

TOP = GUIDE.parents[1]
PAGES = {path.stem.lstrip("0123456789-"): path for path in (TOP / "README.md", *sorted(GUIDE.glob("*/*.md")))}
CANT_RUN = {
    "python3 packaging/bootstrap.py ": "installs hvgui and runs this test",
    "python3 packaging/build.py ": "builds a package, which CI does",
    "hvgui collect OFFICE ": "needs a real cluster",
    "hvgui follow OFFICE ": "needs a real cluster",
    "hvgui collect localhost ": "needs a real Hyper-V",
    "hvgui follow localhost": "needs a real Hyper-V",
    "hvgui runbook --compare ": "needs the transcript of a real night",
    "powershell -ExecutionPolicy Bypass -File ": "needs a real cluster",
    "hvgui report OFFICE ": "needs a real cluster",
}
"""How such an example begins, and why. Its syntax and hvgui's options in it are still checked."""
PRINTS = {
    "import-your-cluster": ("VM RDS8 was added",),
    "python": (r"succeeded 2 0\.[12]", "Done at", r"HV01 +done", "critical Files is"),
}
"""Patterns in the output of a page, where the text relies on more than success."""
QUICKER = {
    "follow": ("--seconds", "0"),
    "maintenance": ("--seeds", "1", "--workers", "1"),
    "whatif": ("--workers", "1"),
}
"""Options that save time without changing what a command does."""
SOONER = short_or_long({"Sat 22:00": "22:00"}, {})
"""The imported sample begins on Tuesday, and simulating the days until Saturday takes most of the time of a plan."""
SLOW_PAGES = ("python", "plan-maintenance", "capacity")

_MEASUREMENTS = "tests/data/measured_migrations.csv"
_CODE = re.compile(r"^ *```(?P<kind>\w*)\n(?P<block>.*?)^ *```|`(?P<span>[^`]+)`", re.DOTALL | re.MULTILINE)


class Example(NamedTuple):
    """A shell command, a mention of one, or a block."""

    kind: str
    text: str
    file_name: str = ""


def examples_in(page: str) -> Iterator[Example]:
    """Yield the examples of a page in their order."""
    names: dict[str, str] = {}
    for found in _CODE.finditer(MARKED.sub("", page)):
        if found["span"]:
            span = " ".join(found["span"].split())
            if file := re.fullmatch(r"[\w-]+\.(toml|csv)", span):
                names[file[1]] = span
            elif span.startswith("hvgui "):
                yield Example("mention" if re.fullmatch(r"hvgui \S+( --\S+)*", span) else "shell", span)
        elif found["kind"]:
            yield Example(found["kind"], textwrap.dedent(found["block"]), names.pop(found["kind"], ""))
        else:
            lines = found["block"].replace("\\\n", " ").splitlines()
            yield from (Example("shell", line.strip()) for line in lines if line.strip())


def run_example(example: Example, variables: dict[str, object], capsys: pytest.CaptureFixture[str]) -> None:
    """Run or check an example in the current folder."""
    kind, text, file_name = example
    if text.startswith(tuple(CANT_RUN)):
        _check_syntax(example)
    elif kind == "shell":
        _run_command(text, capsys)
    elif kind == "mention":
        _check_options(text.split()[1:], capsys)
    elif kind == "python":
        exec(text, variables)
    elif file_name:
        Path(file_name).write_text(text, encoding="utf-8")
        if "[[request]]" in text:
            _run_command(f"hvgui rehearse {file_name} --strict", capsys)
    elif kind == "toml":
        Path("unnamed.toml").write_text(text, encoding="utf-8")
        _run_command("hvgui rehearse unnamed.toml --strict", capsys)
    else:
        assert kind == "text", f"Name its file before the block, or list it in CANT_RUN: {text}"
        assert not re.search(r"^\W*(hvgui|python3?|powershell) ", text, re.MULTILINE), f"This isn't run: {text}"


def _run_command(line: str, capsys: pytest.CaptureFixture[str]) -> None:
    program, *words = shlex.split(line, comments=True)
    assert program == "hvgui", f"List it in CANT_RUN, or mark output as a text block: {line}"
    if _MEASUREMENTS in words:  # Other tests compare all rows.
        Path(_MEASUREMENTS).parent.mkdir(parents=True)
        Path(_MEASUREMENTS).write_bytes(b"".join((TOP / _MEASUREMENTS).read_bytes().splitlines(keepends=True)[:2]))
    words = [SOONER.get(word, word) for word in words]
    stated = re.search(r"#.*exit code (\d+)", line)
    if "--check" not in words:
        words += QUICKER.get(words[0], ())
    code = main(words)
    assert code == (int(stated[1]) if stated else 0), (line, capsys.readouterr())


def _check_options(words: list[str], capsys: pytest.CaptureFixture[str]) -> None:
    with pytest.raises(SystemExit, match="0"):
        parse([*(word for word in words if not word.startswith("-")), "--help"])
    known = set(re.findall(r"[\w-]+", capsys.readouterr().out))
    assert set(words) <= known, words


def _check_syntax(example: Example) -> None:
    if example.kind == "powershell":
        literals(example.text)  # raises an error if it can't be parsed
    for command in re.findall(r"^(?:.*& \$)?hvgui (.+?)(?: 2>&1)?$", example.text, re.MULTILINE):
        assert parse(shlex.split(command, comments=True)).command


EXAMPLES = {name: list(examples_in(path.read_text(encoding="utf-8"))) for name, path in PAGES.items()}


@pytest.mark.slow(but=["install"])
@pytest.mark.parametrize("page", [name for name, examples in EXAMPLES.items() if examples])
def test_examples_of_a_page_work_in_their_order(
    page: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.chdir(tmp_path)
    if not IS_LONG:  # The tests of capacity simulate the patch night of each option.
        monkeypatch.setattr("hvgui.lab.capacity.options.MAX_VMS_OF_NIGHT", 0)
    variables: dict[str, object] = {}
    printed = ""
    for example in EXAMPLES[page]:
        run_example(example, variables, capsys)
        printed += capsys.readouterr().out
    assert [pattern for pattern in PRINTS.get(page, ()) if not re.search(pattern, printed)] == [], printed


def test_every_exception_is_in_use() -> None:
    texts = [example.text for examples in EXAMPLES.values() for example in examples]
    assert [start for start in CANT_RUN if not any(text.startswith(start) for text in texts)] == []
    assert all(EXAMPLES[page] for page in PRINTS)


def test_examples_use_the_samples_that_the_window_opens() -> None:
    released = {edition.base for edition in EDITIONS.values()}
    outdated = {*released, *EDITIONS} - {newest_edition(name) for name in released}
    texts = [example.text for examples in EXAMPLES.values() for example in examples]
    assert outdated.intersection(re.findall(r"[\w-]+", " ".join(texts))) == set()


def test_no_code_hides_in_an_indented_block() -> None:
    for path in PAGES.values():
        prose = _CODE.sub("code", MARKED.sub("", path.read_text(encoding="utf-8")))
        assert not re.findall(r"\n\n {4,}(?!code\n)\S.*", prose), f"{path.name}: put it between ```"


@pytest.mark.parametrize(
    "page",
    [
        "Run `hvgui verify missing.hvlab`.",
        "Use `hvgui verify --everything`.",
        "```\nmake all\n```",
        "```bash\nhvgui --version\n```",
        "```text\n$ hvgui verify missing.hvlab\n```",
        "```powershell\nGet-VM\n```",
        "```\nhvgui collect OFFICE --everything\n```",
        '```toml\nsample = "missing"\n```',
    ],
)
def test_wrong_or_unlisted_example_fails(
    page: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.chdir(tmp_path)
    (example,) = examples_in(page)
    with pytest.raises((AssertionError, SystemExit)):
        run_example(example, {}, capsys)
