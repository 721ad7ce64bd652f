"""Records how a sequence ends that has nothing more to send, also if an earlier run of hvgui has begun it."""

from collections.abc import Collection
from functools import partial

from hvgui.exchange.recording.step_records import RealStepState, SequencePlace, SkippedTurn
from hvgui.real_cluster.following.follower import Update
from hvgui.real_cluster.steps.journal import StepJournal
from hvgui.real_cluster.steps.outcome.absent_vms import Prospect
from hvgui.real_cluster.steps.outcome.step_list import ExecutedStep, last_steps_of_sequences
from hvgui.real_cluster.steps.readings.boot_watch import GuestTime

RESTARTED = "hvgui was closed or disconnected meanwhile."
STOPPED_AFTER_VM = "Stop after this VM was selected."
CANCELED_ALL = "The steps that were waiting were canceled."
_STOPPED_BY_LATER_STEP = "A later step has stopped the VM before it was up."


def end_when_up(
    journal: StepJournal,
    last: ExecutedStep,
    update: Update,
    why_cut_short: str = "",
    skipped: tuple[SkippedTurn, ...] = (),
    *,
    is_wanted: bool = False,
) -> str:
    """End a sequence once the last VM that it has started is up, or won't be. Until then, return what it waits for.

    `why_cut_short` says why its further steps aren't sent, and `is_wanted` whether the user has asked for that.
    """
    step_id = last.sent.id
    reading = update.reading
    place = last.sent.place or SequencePlace()
    guest_time = GuestTime(place.guest_seconds)
    presence = journal.presence(update, guest_time)
    vm_id = place.started_vm
    absent = presence.as_read(vm_id) if vm_id else None
    end = partial(journal.break_sequence, step_id, reading=reading, skipped=skipped)
    if absent is None and (why_cut_short or skipped):
        end(why_cut_short, is_wanted=is_wanted)
    elif absent is None:
        journal.finish_sequence(step_id)
    elif (newest := presence.last_steps.get(vm_id)) is not None and newest.sent.interrupts_vm:
        end(_STOPPED_BY_LATER_STEP, is_wanted=True)
    elif absent.prospect is Prospect.STAYS_DOWN:
        end(f"{absent.name} was {absent.condition} again before it was up.")
    elif reading.time_ms - last.sent.time_ms > guest_time.limit_ms:
        end(f"{absent.name} wasn't up within {guest_time.limit_text}. It was {absent.condition}.")
    else:
        return absent.wait_sentence
    return ""


def end_earlier_sequences(journal: StepJournal, running_ids: Collection[str], update: Update) -> None:
    """End the sequences that an earlier run of hvgui has left. `running_ids` are the steps of this run's sequences."""
    for last in last_steps_of_sequences(journal.steps):
        is_ended = last.sequence_break is not None
        if is_ended or last.sent.id in running_ids or last.is_open or not update.reading.cluster_answers:
            continue
        if last.state is not RealStepState.DONE:
            journal.break_sequence(last.sent.id, "", update.reading)
        elif last.expects_next:
            journal.break_sequence(last.sent.id, RESTARTED, update.reading)
        elif last.awaits_boot:
            end_when_up(journal, last, update, skipped=last.skipped)
