"""Files with the names of a real cluster are their owner's alone, until the owner shares them."""

import os
import stat
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

from hvgui import Lab
from hvgui.cli import main

pytestmark = [pytest.mark.skipif(sys.platform == "win32", reason="needs modes"), pytest.mark.slow]


@pytest.fixture(autouse=True)
def folder_with_an_inventory(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    monkeypatch.chdir(tmp_path)
    before = os.umask(0o022)
    assert main(["collect", "--examples", "."]) == 0
    yield
    os.umask(before)


def mode_of(name: str) -> int:
    return stat.S_IMODE(Path(name).stat().st_mode)


def test_key_is_private_and_the_file_to_share_has_a_neutral_name() -> None:
    anonymize = ["collect", "--file", "one-host.json", "--anonymize", "--force"]
    assert main(anonymize) == 0
    Path("anonymized-inventory.key.json").chmod(0o644)
    assert main(anonymize) == 0
    assert (mode_of("anonymized-inventory.json"), mode_of("anonymized-inventory.key.json")) == (0o644, 0o600)
    assert main([*anonymize, "-o", "one-host.json"]) == 2


def test_lab_of_a_real_cluster_is_private_until_it_is_shared() -> None:
    assert main(["inventory", "one-host.json", "-o", "real.hvlab"]) == 0
    lab = Lab.open("real.hvlab")
    lab.save("copy.hvlab")
    Lab.sample("article-lab").save("made-up.hvlab")
    assert [mode_of(f"{name}.hvlab") for name in ("real", "copy", "made-up")] == [0o600, 0o600, 0o644]
    Path("real.hvlab").chmod(0o660)
    assert main(["ask", "real.hvlab", "change-tags", f"vm={lab.vms[0].name}", "add=checked"]) == 0
    assert mode_of("real.hvlab") == 0o660
