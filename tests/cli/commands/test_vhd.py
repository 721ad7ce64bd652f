"""The actions of `hvgui vhd`."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from hvgui.cli import main
from hvgui.cluster.values.units import GIB


def run(*words: object) -> int:
    return main(["vhd", *map(str, words)])


@pytest.mark.thorough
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
    assert run("expand", base, "--size", "200 GB") == 0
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
