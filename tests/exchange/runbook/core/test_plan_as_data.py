"""What a runbook says about itself, and how commands are made fit to run unattended. No PowerShell is needed."""

from typing import Any

import pytest

from hvgui.cluster.records.past_nights import NightStep
from hvgui.exchange.runbook.core import plan
from hvgui.exchange.runbook.core.plan import (
    BY_HAND,
    IF_GIVEN,
    WORK,
    Parameter,
    Runbook,
    RunbookStep,
    StepForecast,
    wrapped,
)


def step(*run: str, seconds: float = 0.0, moves: tuple[str, ...] = (), **fields: Any) -> RunbookStep:
    return RunbookStep("Title", run or ("Start-VM",), forecast=StepForecast(seconds, moves=moves), **fields)


def runbook(*steps: RunbookStep, **fields: Any) -> Runbook:
    return Runbook("Lab", "C", "2025", True, False, "lab", "2026-12-24", "", steps, (), (), (), **fields)


@pytest.mark.parametrize(
    ("run", "is_by_hand"),
    [
        (("# Pull the cable.", BY_HAND), True),
        ((f"{WORK} 'NODE1'",), True),
        (("# A remark.", "Start-VM"), False),
        (("# Pull the cable.", BY_HAND, "Start-VM"), False),
        ((f"{WORK} 'NODE1' {IF_GIVEN}",), False),
    ],
)
def test_step_is_manual_only_if_the_script_runs_no_command(run: tuple[str, ...], is_by_hand: bool) -> None:
    assert step(*run).is_by_hand is is_by_hand


def test_manual_step_only_has_a_duration_if_it_is_an_installation_with_a_time() -> None:
    assert [step(seconds=seconds).duration for seconds in (0.0, 0.99, 1.0)] == ["under 1 s", "under 1 s", "1.0 s"]
    cases = ((NightStep.INSTALL, 1.0), (NightStep.INSTALL, 0.0), (None, 1.0))
    durations = [step(BY_HAND, phase=phase, seconds=seconds).duration for phase, seconds in cases]
    assert durations == ["1.0 s", "by hand", "by hand"]


def test_steps_keep_their_numbers_and_times_in_a_selection() -> None:
    whole = runbook(*(step(number=number, seconds=10.0**number) for number in (1, 2, 3)))
    assert (whole.length, whole.last_number, whole.seconds, whole.seconds_from(2)) == ("3 steps", 4, 1110.0, 1100.0)
    part = whole.only({2, 9})
    assert (part.steps, part.length, part.last_number) == ((whole.steps[1],), "1 step", 3)
    assert (whole.only(()).length, whole.only(()).last_number) == ("0 steps", 1)
    assert (whole.origin, runbook(window="Sat").origin) == ("Rehearsal", "Plan")


def test_notes_on_drives_work_and_moves() -> None:
    weak = tuple("ABCDEF")
    assert runbook(step(moves=("A to B",), phase=NightStep.DRAIN), weak_drives=weak).notes == ()
    assert runbook(step(takes_node_out=True, phase=NightStep.INSTALL)).notes == ()
    assert runbook(step(), step(takes_node_out=True), weak_drives=weak).notes == (
        "The preflight stops because A, B, C, D, E and F. Replace such drives first, or see -Ignore.",
    )
    (optional,), (needed,) = runbook(step(WORK), step(f"{WORK} {IF_GIVEN}")).notes, runbook(step(WORK)).notes
    assert "the script installs nothing" in optional
    assert "the script waits at each drained node" in needed
    for phase in (NightStep.INSTALL, NightStep.REPAIR):
        (moved,) = runbook(step(moves=("A to B",), phase=phase)).notes
        assert moved.startswith("VMs that move during installation or repair")


def test_notes_on_the_window_and_protected_vms() -> None:
    window, latest, asks = runbook(window="Sat", window_minutes=90, start_by="22:10").notes
    assert window == "The window is Sat. To finish all steps, start by 22:10."
    assert latest.startswith("The time beside a drain")
    assert "no longer fits into 90 minutes" in asks
    assert runbook(window="Sat").notes[0] == "The window is Sat."
    assert runbook(protected=tuple("ABCDEF")).notes == ("A, B, C, D, E and F must not be interrupted.",)


@pytest.mark.parametrize(
    ("command", "unattended"),
    [
        ("Get-VM 'A' | Stop-VM", "Get-VM 'A' | Confirm-One | Stop-VM"),
        ("Get-VM | Sort-Object Name", ""),
        ("$vm | Stop-VM", ""),
        ("$vm | Get-VMDvdDrive | Set-VMDvdDrive", "$vm | Get-VMDvdDrive | Confirm-One | Set-VMDvdDrive"),
        ("$vm = Get-VM 'A'", "$vm = Get-VM 'A' | Confirm-One"),
        ("$vm = Get-VM 'A' | Confirm-One", ""),
        ("(Get-VM | Where-Object { $_.Name -eq 'A' })", "(Get-VM | Where-Object { $_.Name -eq 'A' } | Confirm-One)"),
        ("Set-VM 'A | Stop-VM' 'It''s' # Get-VM | Stop-VM", ""),
    ],
)
def test_lookups_in_code_must_find_one_object(command: str, unattended: str) -> None:
    assert plan.unattended_commands(command) == (unattended or command,)


def test_script_waits_behind_each_block_of_comments() -> None:
    found = plan.unattended_commands("# First\n# Second\nStart-VM\nStop-VM\n# Last")
    assert found == ("# First", "# Second", BY_HAND, "Start-VM", "Stop-VM", "# Last", BY_HAND)


def test_questions_become_parameters() -> None:
    question = "$Key = Read-Host -Prompt 'The ''key'''"
    text = f"{question}\nUse-Key $Key 'A' # Why\n{question}"
    assert plan.prompts_of(text) == (Parameter("Key", "'The ''key'''"),)
    assert plan.unattended_commands(text) == ("Use-Key $Key 'A' # Why",)
    assert plan.literals_and_comments(text.split("\n")) == {"'The ''key'''", "'A'", "# Why"}


def test_different_questions_get_different_parameters() -> None:
    steps = [step("Use $Key $Keys '$Key'", parameters=(Parameter("Key", prompt),)) for prompt in "ABAC"]
    steps.append(step("Use $Other", parameters=(Parameter("Other", "C"),)))
    assert [(*found.run, *found.parameters) for found in plan.with_unique_parameters(steps)] == [
        ("Use $Key $Keys '$Key'", Parameter("Key", "A")),
        ("Use $Key2 $Keys '$Key'", Parameter("Key2", "B")),
        ("Use $Key $Keys '$Key'", Parameter("Key", "A")),
        ("Use $Key3 $Keys '$Key'", Parameter("Key3", "C")),
        ("Use $Other", Parameter("Other", "C")),
    ]


def test_constant_assignments_are_found_with_their_lookups() -> None:
    commands = (
        "$role = Get-Role 'A'",
        "$role.Priority = 3000",
        "Start-VM",
        "(Get-Cluster).Site = '$B'",
        "$other.X = 1",
    )
    assert list(plan.constant_assignments((*commands, "$role.Name = $name"))) == [
        ("(Get-Role 'A')", "Priority", "3000"),
        ("(Get-Cluster)", "Site", "'$B'"),
        ("$other", "X", "1"),
    ]


def test_long_command_breaks_after_pipes_and_before_parameters_but_never_in_a_name():
    command = "Get-VM -Name 'a | b -c' | Confirm-One | Checkpoint-VM -SnapshotName 'It''s -x' -Passthru"
    assert wrapped(command, len(command)) == command
    assert wrapped(command, 43).splitlines() == [
        "Get-VM -Name 'a | b -c' | Confirm-One |",
        "    Checkpoint-VM `",
        "    -SnapshotName 'It''s -x' -Passthru",
    ]
    assert wrapped(command, 44).splitlines()[1:] == ["    Checkpoint-VM -SnapshotName 'It''s -x' `", "    -Passthru"]
