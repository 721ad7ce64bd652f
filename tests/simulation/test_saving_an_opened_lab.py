"""A lab that a program opens and saves keeps the history of its file."""

import pickle
import shutil
import stat
import sys
from collections import Counter
from pathlib import Path
from typing import Any

import pytest

from hvgui import Lab, cli
from hvgui.cluster.values.ids import VmId
from hvgui.engine.saving.saved_world import snapshot
from hvgui.lab.batch.verification import verify
from hvgui.lab.file.reading import open_for_reading, read_lab
from hvgui.lab.file.schema import VERSION, check_header
from hvgui.lab.messages.errors import LabError
from hvgui.requests.vms.lifecycle import PauseVm, ResumeVm
from hvgui.requests.vms.settings import SetNotes
from tests.harness.engine.driven_lab import driven

LABS = Path(__file__).resolve().parents[1] / "data" / "labs"
RELEASED = ["1-r2-article.hvlab", *sorted(f"{one.parent.name}/{one.name}" for one in LABS.glob("0.*/*.hvlab"))]
VM = VmId(0)


@pytest.fixture
def path(tmp_path: Path) -> Path:
    """A lab with graphs and two branches, in which a VM was paused and resumed."""
    path = tmp_path / "ours.hvlab"
    with driven(path, Lab.new(nodes=2, vms=2).world.cluster.record()) as lab:
        assert lab.ask(SetNotes(VM, "Undone")).accepted
        assert lab.answer(lab.session.undo()).accepted
        for second, request in ((30, PauseVm(VM)), (90, ResumeVm(VM))):
            lab.run_to(second)
            assert lab.ask(request).accepted
        lab.run_to(120)
    return path


def history_of(path: Path) -> Counter[Any]:
    """Return the commands, events, graphs and branches, without what moving undone commands to a branch changes."""
    queries = (
        "SELECT number, time_ns, request FROM command",
        "SELECT serial, time_ns, message FROM event",
        "SELECT number FROM branch",
        "SELECT number FROM moment",
    )
    with open_for_reading(path) as connection:
        return Counter(row for query in queries for row in connection.execute(query))


def graphs_of(path: Path) -> list[Any]:
    with open_for_reading(path) as connection:
        return connection.execute("SELECT * FROM sample UNION ALL SELECT * FROM vm_sample").fetchall()


def titles_of(path: Path) -> list[str]:
    with open_for_reading(path) as connection:
        return [title for (title,) in connection.execute("SELECT title FROM command ORDER BY number")]


def continued(path: Path) -> Lab:
    lab = Lab.open(path)
    lab.run(seconds=5)
    lab.ask(SetNotes(lab.vms[0].id, "From Python"))
    lab.run(seconds=5)
    return lab


@pytest.mark.parametrize("name", ["ours.hvlab", "copy.hvlab"])
def test_save_appends_to_the_history(path: Path, name: str) -> None:
    history, graphs, titles = history_of(path), graphs_of(path), titles_of(path)
    lab, target = continued(path), path.with_name(name)
    lab.save(target)
    assert history < history_of(target)
    assert graphs_of(target) == graphs != []
    assert titles_of(target) == [*titles, "Change the notes of WEB0001"]
    assert snapshot(Lab.open(target).world) == snapshot(lab.world)
    assert verify(target).agrees
    assert {one.name for one in path.parent.iterdir()} == {path.name, name}


@pytest.mark.skipif(sys.platform == "win32", reason="Windows has no modes")
def test_copy_of_a_real_cluster_is_private(tmp_path: Path) -> None:
    path = Path(shutil.copyfile(LABS / "0.14" / "1-places-and-partial-moves.hvlab", tmp_path / "real.hvlab"))
    Lab.open(path).save(path.with_name("copy.hvlab"))
    assert stat.S_IMODE(path.with_name("copy.hvlab").stat().st_mode) == 0o600


@pytest.mark.slow
def test_saving_twice_adds_each_request_once(path: Path) -> None:
    count, lab = len(titles_of(path)), continued(path)
    lab.save(path, "Renamed")
    lab.ask(PauseVm(VM))
    lab.save(path, "Again")
    assert (len(titles_of(path)), read_lab(path).name) == (count + 2, "Again")


@pytest.mark.slow
def test_file_that_has_changed_is_not_replaced(path: Path) -> None:
    history, lab = history_of(path), continued(path)
    assert cli.main(["ask", str(path), "change-tags", "vm=WEB0001", "add=x"]) == 0
    changed = path.read_bytes()
    with pytest.raises(LabError, match="has changed since it was opened"):
        lab.save(path)
    assert path.read_bytes() == changed
    lab.save(path.with_name("mine.hvlab"))
    assert history < history_of(path.with_name("mine.hvlab"))


@pytest.mark.slow
def test_force_replaces_a_file_that_has_changed(path: Path) -> None:
    lab = continued(path)
    path.write_bytes(b"no lab")
    lab.save(path, force=True)
    assert snapshot(Lab.open(path).world) == snapshot(lab.world)


@pytest.mark.slow
def test_looking_at_the_file_in_the_window_is_no_change(path: Path) -> None:
    lab = continued(path)
    with driven(path):
        pass
    lab.save(path)


@pytest.mark.slow
def test_fork_does_not_replace_what_its_original_has_saved(path: Path) -> None:
    lab = continued(path)
    fork = lab.fork()
    lab.save(path)
    with pytest.raises(LabError, match="has changed"):
        fork.save(path)


@pytest.mark.slow
def test_fork_with_another_seed_does_not_replace_the_file(path: Path) -> None:
    fork = continued(path).fork(seed=99)
    for lab in (fork, fork.fork()):
        with pytest.raises(LabError, match="another seed"):
            lab.save(path)
    fork.save(path.with_name("other.hvlab"))
    assert titles_of(path.with_name("other.hvlab")) == []


@pytest.mark.slow
def test_history_stays_if_the_file_is_gone_and_the_lab_was_pickled(path: Path) -> None:
    history, lab = history_of(path), continued(path)
    path.unlink()
    pickle.loads(pickle.dumps(lab)).save(path)  # noqa: S301 - our own bytes
    assert history < history_of(path)


@pytest.mark.slow
def test_undone_command_can_be_redone_until_the_program_goes_on(path: Path) -> None:
    with driven(path) as window:
        assert window.answer(window.session.undo()).accepted
    history = history_of(path)
    Lab.open(path).save(path)
    assert read_lab(path).undone
    continued(path).save(path)
    assert not read_lab(path).undone
    assert history < history_of(path)
    assert verify(path).agrees


@pytest.mark.slow
def test_runbook_has_only_the_requests_of_the_program(path: Path) -> None:
    script, _ = continued(path).save_runbook(path.with_suffix(".ps1"))
    text = script.read_text(encoding="utf-8-sig")
    assert "From Python" in text
    assert "Suspend-VM" not in text


@pytest.mark.slow
@pytest.mark.parametrize("name", RELEASED)
def test_released_lab_is_continued_and_backed_up(name: str, tmp_path: Path) -> None:
    path = Path(shutil.copyfile(LABS / name, tmp_path / "old.hvlab"))
    history, version = history_of(path), check_header(path)
    lab = Lab.open(path)
    lab.run(seconds=5)
    lab.save(path)
    assert history <= history_of(path)
    assert (check_header(path), check_header(tmp_path / f"old.hvlab.before-v{version + 1}")) == (VERSION, version)
    assert snapshot(Lab.open(path).world) == snapshot(lab.world)
    assert verify(path).difference is None
