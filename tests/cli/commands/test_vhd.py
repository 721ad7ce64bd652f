"""The actions of `hvgui vhd`."""

import json
from itertools import pairwise
from pathlib import Path
from subprocess import list2cmdline

import pytest

from hvgui.cli import main
from hvgui.cluster.values.units import GIB


def run(*words: object) -> int:
    return main(["vhd", *map(str, words)])


@pytest.mark.slow
def test_create_inspect_merge_and_check(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    base, child, whole = tmp_path / "base.vhd", tmp_path / "child.avhd", tmp_path / "whole.vhd"
    assert run("create", base, "--type", "dynamic", "--size", "100GiB") == 0
    assert "dynamic disk, size 100 GB, file size" in capsys.readouterr().out
    assert run("create", child, "--type", "differencing", "--parent", base) == 0
    capsys.readouterr()
    assert run("info", child, "--json") == 0
    output = json.loads(capsys.readouterr().out)
    assert (output["kind"], output["size_bytes"], output["parents"]) == ("differencing", 100 * GIB, [str(base)])
    assert run("info", child) == 0
    assert f"parent       {base}" in capsys.readouterr().out
    assert run("merge", child, "--into", whole) == 0
    assert run("convert", whole, tmp_path / "fixed.vhd", "--type", "fixed") == 0
    assert run("compact", whole) == 0
    assert run("expand", base, "--size", "200 GB", "--break-children") == 0
    capsys.readouterr()
    assert run("check", whole) == 0
    assert "is valid" in capsys.readouterr().out


def test_extension_selects_the_format(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    new, old, again = tmp_path / "new.vhdx", tmp_path / "old.vhd", tmp_path / "again.vhdx"
    assert run("create", new, "--size", "3 TB") == 0
    assert run("convert", new, old) == 2
    assert "maximum for a VHD is 2,040 GB" in capsys.readouterr().err
    assert not old.exists()
    assert run("create", new, "--size", "1 GB", "--force") == 0
    assert run("convert", new, old, "--type", "fixed") == run("convert", old, again) == 0
    capsys.readouterr()
    for path, kind in ((new, "dynamic VHDX"), (old, "fixed VHD"), (again, "dynamic VHDX")):
        assert run("info", path) == run("check", path) == 0
        assert f"type         {kind}\n" in capsys.readouterr().out


@pytest.mark.parametrize(
    ("content", "sentence"),
    [
        (b"QFI\xfb" + bytes(600), "is a QEMU disk. Convert it first"),
        (b"<Envelope/>", "description of virtual machines"),
    ],
)
def test_other_file_types_are_identified_instead_of_reported_as_damaged(
    tmp_path: Path, capsys: pytest.CaptureFixture[str], content: bytes, sentence: str
) -> None:
    path = tmp_path / "one.vhd"
    path.write_bytes(content)
    for doing in ("check", "info"):
        assert run(doing, path) == 2
        assert sentence in capsys.readouterr().err


def test_damage_is_reported_with_exit_code_1(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    path = tmp_path / "one.vhd"
    assert run("create", path, "--size", "1 GB") == 0
    raw = bytearray(path.read_bytes())
    raw[512 + 40] ^= 0xFF
    path.write_bytes(raw)
    capsys.readouterr()
    assert run("check", path) == 1
    assert capsys.readouterr().out == "header: its checksum doesn't match\n"
    assert run("check", path, "--json") == 1
    assert json.loads(capsys.readouterr().out)["damages"][0]["where"] == "header"


def test_parent_is_reconnected(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    base, child = tmp_path / "base.vhd", tmp_path / "child.avhd"
    run("create", base, "--size", "1 GB")
    run("create", child, "--type", "differencing", "--parent", base)
    (tmp_path / "away").mkdir()
    moved = base.rename(tmp_path / "away" / "renamed.vhd")
    assert run("check", child) == 1
    assert run("info", child) == 0
    assert "its parent base.vhd is missing" in capsys.readouterr().out
    assert run("reconnect", child, "--parent", moved) == 0
    assert run("check", child) == 0


@pytest.mark.parametrize(
    ("words", "sentence"),
    [
        (("info", "none.vhd"), "doesn't exist"),
        (("create", "x.vhd"), "Enter the size of the disk"),
        (("create", "x.vhd", "--size", "3 TB"), "maximum for a VHD is 2,040 GB"),
        (("create", "x.vhd", "--size", "much"), "much"),
        (("merge", "text.vhd"), "too small for a VHD"),
    ],
)
def test_invalid_input_gives_a_clear_error(
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
    words: tuple[str, ...],
    sentence: str,
) -> None:
    monkeypatch.chdir(tmp_path)
    Path("text.vhd").write_text("no disk", encoding="utf-8")
    assert run(*words) == 2
    output = capsys.readouterr().err
    assert sentence in output
    assert output.count("\n") == 1
    assert not Path("x.vhd").exists()


def _family(folder: Path, ending: str) -> None:
    """Create a base with two children, and another disk with one."""
    for parent, children in (("base", ("one", "two")), ("other", ("third",))):
        assert run("create", folder / f"{parent}{ending}", "--size", "4 MB") == 0
        for child in children:
            options = ("--type", "differencing", "--parent", folder / f"{parent}{ending}")
            assert run("create", folder / f"{child}{ending}", *options) == 0


@pytest.mark.slow(but=["expand-.vhd"])
@pytest.mark.parametrize("ending", [".vhd", ".vhdx"])
@pytest.mark.parametrize(
    "command",
    [
        "expand base.* --size 8MB",
        "merge one.*",
        "merge third.* --into base.* --force",
        "convert other.* base.* --force",
        "create base.* --size 8MB --force",
    ],
    ids=["expand", "merge", "merge-into", "convert", "create"],
)
def test_parent_only_changes_if_the_user_insists(
    command: str, ending: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    _family(tmp_path, ending)
    monkeypatch.chdir(tmp_path)
    words = command.replace(".*", ending).split()
    before = (tmp_path / f"base{ending}").read_bytes()
    assert run(*words) == 2
    said = capsys.readouterr().err
    assert f"two{ending}. To do it anyway" in said
    assert (f"one{ending}" in said) is (words[1] != f"one{ending}")
    assert (tmp_path / f"base{ending}").read_bytes() == before
    assert run(*words, "--break-children") == 0


def test_what_ruins_no_child_is_allowed(tmp_path: Path) -> None:
    _family(tmp_path, ".vhd")
    (tmp_path / "copy.vhd").write_bytes((tmp_path / "base.vhd").read_bytes())
    (tmp_path / "text.vhd").write_text("no disk")
    assert run("expand", tmp_path / "copy.vhd", "--size", "8 MB") == 0
    assert run("compact", tmp_path / "base.vhd") == 0
    assert run("merge", tmp_path / "third.vhd") == 0
    assert run("check", tmp_path / "one.vhd") == 0


def test_merge_says_which_disk_to_use_from_now_on(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    _family(tmp_path, ".vhd")
    assert run("merge", tmp_path / "third.vhd") == 0
    assert "now has all data of third.vhd. Attach it" in capsys.readouterr().out


def test_renamed_or_damaged_parent_is_protected_too(tmp_path: Path) -> None:
    _family(tmp_path, ".vhd")
    renamed = (tmp_path / "base.vhd").rename(tmp_path / "renamed.vhd")
    assert run("expand", renamed, "--size", "8 MB") == 2
    damaged = tmp_path / "other.vhd"
    damaged.write_bytes(damaged.read_bytes()[:-512])
    assert run("create", damaged, "--size", "8 MB", "--force") == 2


@pytest.mark.slow
@pytest.mark.parametrize("ending", [".vhd", ".vhdx"])
def test_middle_disk_is_only_merged_if_the_user_insists_and_the_named_command_repairs_the_chain(
    ending: str, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    chain = [tmp_path / f"{name}{ending}" for name in ("base", "patched", "vm", "top")]
    assert run("create", chain[0], "--size", "16MiB") == 0
    for parent, child in pairwise(chain):
        assert run("create", child, "--type", "differencing", "--parent", parent) == 0
    base, patched, vm, top = chain
    assert run("merge", patched) == 2
    said = capsys.readouterr().err
    assert f"would break the chain of {vm.name} and {top.name}" in said
    assert list2cmdline(["hvgui", "vhd", "reconnect", str(vm.resolve()), "--parent", str(base.resolve())]) in said
    assert run("check", top) == 0
    assert run("merge", patched, "--break-children") == 0
    assert "hvgui vhd reconnect" in capsys.readouterr().err
    assert run("reconnect", vm, "--parent", base) == 0
    patched.unlink()
    assert run("check", top) == 0
