"""The GitHub workflow, which can't be run here: every script, argument and file that it names exists."""

import re
import shlex
from fnmatch import fnmatchcase
from pathlib import Path
from typing import Any

import pytest
import yaml
from dev_setup.console import ROOT
from installers import appimage
from installers.targets import TARGETS

WORKFLOWS = sorted((ROOT / ".github" / "workflows").glob("*.yml"))


@pytest.fixture(params=WORKFLOWS, ids=lambda path: path.stem)
def workflow(request: pytest.FixtureRequest) -> dict[str, Any]:
    path: Path = request.param
    read = yaml.safe_load(path.read_text(encoding="utf-8"))
    assert isinstance(read, dict)
    return read


def steps(workflow: dict[str, Any]) -> list[dict[str, Any]]:
    return [step for job in workflow["jobs"].values() for step in job["steps"]]


def test_there_is_exactly_one_workflow() -> None:
    assert [path.name for path in WORKFLOWS] == ["build.yml"]


def test_packages_wait_only_for_the_quick_tests_of_their_system(workflow: dict[str, Any]) -> None:
    build = workflow["jobs"]["build"]
    assert "needs" not in build
    on_every_system = [step.get("run") for step in build["steps"] if "if" not in step]
    tests = on_every_system.index("python packaging/bootstrap.py test")
    assert tests < on_every_system.index("python packaging/build.py ${{ matrix.targets }}")


def test_publishing_waits_for_all_tests(workflow: dict[str, Any]) -> None:
    jobs = workflow["jobs"]
    assert jobs["release"]["needs"] == ["test", "build"]
    assert jobs["test"]["steps"][-1]["run"].endswith("test --all")


def test_check_of_hyper_v_blocks_no_release_and_is_not_published(workflow: dict[str, Any]) -> None:
    jobs = workflow["jobs"]
    assert jobs["hyper-v"]["continue-on-error"]
    assert not any("hyper-v" in job.get("needs", ()) for job in jobs.values())
    published = jobs["release"]["steps"][0]["with"]["pattern"]
    uploads = {name: jobs[name]["steps"][-1]["with"]["name"] for name in ("build", "hyper-v")}
    assert [job for job, name in uploads.items() if fnmatchcase(name, published)] == ["build"]


def test_everything_has_a_time_limit(workflow: dict[str, Any]) -> None:
    jobs = workflow["jobs"]
    assert all(isinstance(job["timeout-minutes"], int) for job in jobs.values())
    assert workflow["permissions"] == {"contents": "read"}
    assert {key for step in steps(workflow) for key in step} <= {"uses", "with", "name", "run", "if", "env", "shell"}
    assert all(("uses" in step) != ("run" in step) for step in steps(workflow))


def test_referenced_scripts_and_files_exist(workflow: dict[str, Any]) -> None:
    lines = [line for step in steps(workflow) for line in step.get("run", "").replace("\\\n", " ").splitlines()]
    scripts = {word for line in lines for word in shlex.split(line, posix=False) if word.startswith("packaging/")}
    assert scripts == {"packaging/bootstrap.py", "packaging/build.py", "packaging/check_hyper_v.py"}
    named = {word for line in lines for word in re.findall(r"\b(?:packaging|resources)/[\w./-]+", line)}
    assert {name for name in named if not (ROOT / name).exists()} == set()


def test_every_target_is_built_on_a_capable_system(workflow: dict[str, Any]) -> None:
    families = {"ubuntu": "linux", "windows": "win32", "macos": "darwin"}
    built: set[str] = set()
    for one in workflow["jobs"]["build"]["strategy"]["matrix"]["include"]:
        for name in one["targets"].split():
            assert families[one["os"].partition("-")[0]] in TARGETS[name].systems
            built.add(name)
    assert built == TARGETS.keys() - {"frozen"}


def test_linux_packages_are_tried_on_the_oldest_supported_system(workflow: dict[str, Any]) -> None:
    build = workflow["jobs"]["build"]
    (linux,) = (one for one in build["strategy"]["matrix"]["include"] if one["os"].startswith("ubuntu"))
    assert linux["container"] == "ubuntu:22.04"
    assert build["container"] == "${{ matrix.container }}"
    # A container's user is root and has no sudo.
    assert "sudo" not in "".join(step.get("run", "") for step in steps(workflow))


def test_every_job_has_the_required_python(workflow: dict[str, Any]) -> None:
    (required,) = re.findall(r'^requires-python = ">=(.+)"$', (ROOT / "pyproject.toml").read_text(), re.MULTILINE)
    options = (step.get("with", {}) for step in steps(workflow))
    assert {option["python-version"] for option in options if "python-version" in option} == {required}


def test_only_a_tag_publishes_a_release_and_with_checksums(workflow: dict[str, Any]) -> None:
    release = workflow["jobs"]["release"]
    assert release["if"] == "startsWith(github.ref, 'refs/tags/v')"
    assert [name for name, job in workflow["jobs"].items() if "permissions" in job] == ["release"]
    script = release["steps"][-1]["run"]
    assert script.index("sha256sum --check") < script.index("gh release create")


def test_builds_are_tested_and_uploaded(workflow: dict[str, Any]) -> None:
    runs = "\n".join(step.get("run", "") for step in workflow["jobs"]["build"]["steps"])
    assert runs.count("--smoke") == 3
    last = workflow["jobs"]["build"]["steps"][-1]
    assert last["uses"].startswith("actions/upload-artifact@")
    assert last["with"]["path"] == "dist/*"


def test_every_download_is_checked_before_it_is_used(workflow: dict[str, Any]) -> None:
    scripts = [script for step in steps(workflow) if "https://" in (script := step.get("run", ""))]
    assert scripts
    for script in scripts:
        downloads = re.findall(r"--output (\S+)", script)
        assert len(downloads) == script.count("https://")
        assert re.findall(r"^[0-9a-f]{64}  (\S+)$", script, re.MULTILINE) == downloads
        assert script.rindex("https://") < script.index("sha256sum --check") < script.index("install ")


def test_appimage_gets_the_runtime_that_was_checked(workflow: dict[str, Any], monkeypatch: pytest.MonkeyPatch) -> None:
    runs = "\n".join(step.get("run", "") for step in steps(workflow))
    ((variable, file),) = re.findall(r'echo "(\w+_RUNTIME)=(\S+)"', runs)
    monkeypatch.setenv(variable, file)
    assert appimage.runtime_options() == ["--runtime-file", file]
    assert re.search(rf"[0-9a-f]{{64}}  {file}", runs)


def test_windows_cannot_skip_the_script_analyzer(workflow: dict[str, Any]) -> None:
    (step,) = (step for step in workflow["jobs"]["test"]["steps"] if "PSScriptAnalyzer" in step.get("run", ""))
    assert (step["if"], step["shell"]) == ("runner.os == 'Windows'", "powershell")
