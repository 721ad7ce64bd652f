"""Which reason leads a job's answer, and how its harm is worded before and after the job."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.tasks import Guess
from hvgui.cluster.results import harm_answer as answers
from hvgui.cluster.results.afterward import AfterwardAnswer, StandingQuestion
from hvgui.cluster.results.assessment import Aspect, Assessment, Statement
from hvgui.cluster.results.brief import PROMISE, Brief, RedundancyNote, Remark
from hvgui.cluster.results.eviction import Eviction
from hvgui.cluster.results.harm import NO_HARM, NO_ROOM_MEANWHILE, NOT_FORECAST, Harm, HarmKind, VmHarm
from hvgui.cluster.results.harm_answer import CLIENTS_NOTICE, HARM, clients_brief, led_by_harm, with_color_of_harm
from hvgui.cluster.results.last_partner_answer import LAST_PARTNER
from hvgui.cluster.results.rating import NEUTRAL, Rating
from hvgui.cluster.results.slow_disks import SLOW_DISKS, DiskEffect, SlowDisks
from hvgui.cluster.results.time_range import TimeRange
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import NANOSECONDS, nanoseconds

READY = Brief("It works", Rating.GOOD)
RISK = Remark(Rating.WARNING, "A is full.", "memory", "A")
NO_QUORUM = Brief("No quorum.", Rating.BAD, code=Aspect.QUORUM.code, subject="TEST")
SHORT = AfterwardAnswer(StandingQuestion.MEMORY, Rating.WARNING, "Short", "B will be short.", subject="B")


def _vm(number, kind=HarmKind.STOP, seconds=30.0, began_seconds=0, **more):
    return VmHarm(VmId(number), f"VM{number}", kind, nanoseconds(began_seconds), seconds, **more)


def _harm(*entries, **facts):
    return Harm(**facts).with_vms(entries)


def _texts(brief):
    return [remark.text for remark in brief.remarks]


@pytest.mark.parametrize("code", ["data-loss", "writes-to-parent"])
def test_lost_data_leads_a_red_state_that_passes_but_no_lasting_one(code):
    loss = Remark(Rating.WARNING, "Its changes are lost.", code, "VM0")
    brief = replace(NO_QUORUM, remarks=(loss,))
    assert with_color_of_harm(brief, Harm(loses_data=True)).lead == replace(loss, rating=Rating.BAD)
    assert with_color_of_harm(brief, Harm(loses_data=True, stops_cluster=True)).code == NO_QUORUM.code
    assert with_color_of_harm(brief, _harm(_vm(0, seconds=None), loses_data=True)).code == NO_QUORUM.code
    assert with_color_of_harm(replace(brief, code="refused"), Harm(loses_data=True)).code == "refused"
    assert with_color_of_harm(brief, NO_HARM).rating is Rating.WARNING


def test_stop_of_the_real_script_leads_unless_the_job_fails_in_the_lab_too():
    stop = Remark(Rating.BAD, "The script will stop.", NO_ROOM_MEANWHILE, "Volume1")
    assert with_color_of_harm(NO_QUORUM, Harm(caveats=(stop,))).lead == stop
    assert with_color_of_harm(NO_QUORUM, Harm(caveats=(stop,), fails=True)).code == NO_QUORUM.code


@pytest.mark.parametrize("fact", ["fails", "loses_data"])
def test_only_a_vm_that_stays_down_leads_a_job_that_is_red_for_another_reason(fact):
    assert with_color_of_harm(READY, _harm(_vm(0), **{fact: True})).sentence == READY.sentence
    assert with_color_of_harm(READY, _harm(_vm(0, seconds=None), **{fact: True})).sentence == "VM0 would stay offline"


@pytest.mark.parametrize(("kind", "code"), [(HarmKind.STOP, HARM), (HarmKind.BLACKOUT, CLIENTS_NOTICE)])
def test_own_words_only_tell_harm_that_is_all_part_of_the_job(kind, code):
    words = Brief("It interrupts VM0", Rating.WARNING)
    own = _vm(0, kind, is_part_of_job=True)
    assert with_color_of_harm(words, _harm(own)) == replace(words, code=code, subject="VM0")
    assert with_color_of_harm(replace(words, subject="the job"), _harm(own)).subject == "the job"
    assert with_color_of_harm(words, _harm(own), now_ns=0) == words
    assert with_color_of_harm(words, _harm(own, _vm(1, kind))).subject == "VM0 and VM1"
    assert with_color_of_harm(words, _harm(own, _vm(1, kind))).sentence != words.sentence


def test_only_a_gray_forecast_says_that_it_has_ended_early():
    assert with_color_of_harm(READY, Harm(is_complete=False)).code == NOT_FORECAST
    assert with_color_of_harm(READY, Harm(unjudged=(VmId(0),))) == replace(READY, rating=Rating.UNKNOWN)
    assert with_color_of_harm(READY, Harm(is_complete=False, caveats=(RISK,))) == replace(READY, rating=Rating.WARNING)


def test_last_partner_only_leads_a_draft():
    harm = Harm(caveats=(Remark(Rating.WARNING, "DC1 is the last one.", LAST_PARTNER, "DC1"),))
    assert with_color_of_harm(READY, harm).code == LAST_PARTNER
    assert with_color_of_harm(READY, harm, now_ns=0).sentence == READY.sentence


def test_known_faults_and_own_harm_precede_what_is_left_behind_but_checks_follow_it():
    warned = READY.with_lead(RISK)
    harm = Harm(caveats=(RISK,), afterward=(SHORT,))
    assert with_color_of_harm(warned, harm).code == SHORT.code
    assert with_color_of_harm(warned, replace(harm, fault_codes=frozenset({RISK.code}))).code == RISK.code
    with_restart = harm.with_vms([_vm(0, is_part_of_job=True)])
    assert with_color_of_harm(warned, with_restart).code == RISK.code
    assert with_color_of_harm(replace(warned, code=Aspect.NETWORK.code), with_restart).code == SHORT.code


def test_slow_disks_lead_a_draft_but_not_a_running_job():
    harm = Harm(slow_disks=SlowDisks(DiskEffect.SLOW, vm_count=1, vm_name="VM0", seconds=120.0))
    assert with_color_of_harm(READY, harm).code == SLOW_DISKS
    running = with_color_of_harm(Brief("Copying", Rating.IN_PROGRESS), harm, now_ns=0)
    assert (running.sentence, [remark.code for remark in running.remarks]) == ("Copying", [SLOW_DISKS])


def test_only_space_that_runs_out_takes_back_that_others_do_not_notice():
    lasting_space = AfterwardAnswer(StandingQuestion.SPACE, Rating.GOOD, "Lasts", subject="Volume1")
    harm = Harm(slow_disks=SlowDisks(DiskEffect.UNNOTICED), afterward=(SHORT, lasting_space))
    assert "Other VMs shouldn't notice." in _texts(with_color_of_harm(READY, harm))


def test_line_on_what_happens_anyway_has_every_kind_and_the_cause_of_the_worst():
    harm = Harm(anyway=(_vm(0, seconds=None, cause="No node has room."), _vm(1, cause="It restarts."), _vm(2)))
    assert answers.anyway_text(harm) == (
        "VM0 would stay offline, and VM1 and VM2 would be down, with or without this job. No node has room."
    )


def test_result_tells_the_longest_agreed_interruption_of_each_kind():
    agreed = Harm((_vm(0), _vm(1, seconds=45.0), _vm(2, HarmKind.PAUSE, 0.2)))
    told = ["VM0 and VM1 were down for up to 45 s.", "VM2 was paused for 1.0 s."]
    result = replace(READY, outcome="It took long.")
    assert answers.with_agreed_harm(result, agreed).outcome == " ".join((*told, "It took long."))
    warned = answers.with_agreed_harm(replace(result, rating=Rating.WARNING), agreed)
    assert (warned.outcome, _texts(warned)) == ("It took long.", told)
    assert answers.with_agreed_harm(replace(READY, rating=Rating.WARNING), agreed).outcome == " ".join(told)


def test_remaining_risk_loses_neither_the_quiet_line_nor_a_worse_color():
    result = answers.with_remaining_risks(replace(READY, outcome="It took long."), [RISK])
    assert (result.rating, _texts(result)) == (Rating.WARNING, ["It took long."])
    assert result.outcome == "A is full. A success in the lab doesn't settle that."
    assert answers.with_remaining_risks(NO_QUORUM, [RISK]).rating is Rating.BAD
    other = replace(RISK, text="B is full.", subject="B")
    failed = answers.with_remaining_risks(replace(NO_QUORUM, outcome="Why."), [RISK, other])
    assert (failed.outcome, failed.remarks) == ("Why.", (RISK, other))


@pytest.mark.parametrize(
    ("facts", "sentence"),
    [
        ({"is_real": False}, "Clients won't notice"),
        ({"is_real": True}, "Clients shouldn't notice"),
        ({"is_real": False, "is_invented": True}, "Clients wouldn't notice"),
        ({"is_real": True, "knows_clients": False}, "The blackout should be short"),
    ],
)
def test_promise_to_clients_is_only_as_sure_as_its_lab(facts, sentence):
    assert clients_brief(NO_HARM, **facts) == Brief(sentence, Rating.GOOD, code=PROMISE)
    unread = clients_brief(Harm(unjudged=(VmId(0),)), **facts)
    assert (unread.rating, unread.code) == (Rating.UNKNOWN, NOT_FORECAST)


@pytest.mark.parametrize(
    ("loses_connections", "facts", "sentence"),
    [
        (False, {}, "Clients will notice"),
        (True, {}, "Clients will lose their connections"),
        (True, {"names_vms": True}, "Clients of VM0 will notice"),
        (False, {"knows_clients": False}, "The blackout will be long"),
        (False, {"knows_clients": False, "names_vms": True}, "VM0 will have a long blackout"),
    ],
)
def test_noticed_blackout_says_what_is_known_of_the_clients(loses_connections, facts, sentence):
    harm = _harm(_vm(0, HarmKind.BLACKOUT, loses_connections=loses_connections))
    assert clients_brief(harm, is_real=False, **facts).sentence == sentence


def test_possible_blackouts_and_evictions_follow_the_certain_ones():
    evicted = _vm(1, HarmKind.POSSIBLE_BLACKOUT, eviction=Eviction("VM1", 10.0, is_certain=False))
    brief = clients_brief(_harm(_vm(0, HarmKind.BLACKOUT), evicted), is_real=True, names_vms=True)
    assert [(line.rating, *line.key) for line in (brief.lead, *brief.remarks)] == [
        (Rating.WARNING, CLIENTS_NOTICE, "VM0"),
        (Rating.WARNING, CLIENTS_NOTICE, "VM1"),
        (Rating.WARNING, answers.EVICTED, "VM1"),
    ]
    assert brief.remarks[0].text == "Clients of VM1 may notice."


def test_longest_blackout_is_chosen_by_its_slow_end():
    guessed = _vm(1, HarmKind.BLACKOUT, 5.0, time_range=TimeRange(10.0, 10.0, 100.0, Guess.MIGRATION_SPEED))
    assert "50 s" in answers.longest_blackout_text(_harm(_vm(0, HarmKind.BLACKOUT, 20.0), guessed), is_real=True)


@pytest.mark.parametrize("is_lead", [True, False])
def test_assessed_blackouts_stand_for_further_blackouts_only(is_lead):
    assessed = Remark(Rating.WARNING, "Clients wait 5 s.", Aspect.CLIENTS.code, "TEST")
    brief = READY.with_lead(assessed) if is_lead else replace(READY, remarks=(assessed,))
    led = answers.led_by_harm(brief, _harm(_vm(0), _vm(1, HarmKind.PAUSE), _vm(2, HarmKind.BLACKOUT)))
    assert (led.sentence, _texts(led)) == ("VM0 would be down", [assessed.text, "VM1 would be paused."])


def test_warning_that_foresaw_a_failed_start_is_its_quiet_line():
    foreseen = Remark(Rating.WARNING, "It lacks memory. Free some.", "will-not-start", "VM0")
    led = answers.led_by_harm(replace(READY, remarks=(foreseen,)), _harm(_vm(0, HarmKind.NO_START, None, cause="No.")))
    assert led == Brief("VM0 won't start", Rating.BAD, outcome=foreseen.text, code=foreseen.code, subject="VM0")


@pytest.mark.parametrize("kind", [HarmKind.STOP, HarmKind.NO_START, HarmKind.PAUSE])
@pytest.mark.parametrize(("count", "cause", "quiet_line"), [(2, "", ""), (3, "", "Names."), (3, "Why.", "Why.")])
def test_assessed_outage_only_stays_to_name_vms_that_the_headline_counts(kind, count, cause, quiet_line):
    brief = replace(READY, remarks=(Remark(Rating.BAD, "Names.", Aspect.UNAVAILABLE.code, "TEST"),))
    led = answers.led_by_harm(brief, _harm(*(_vm(number, kind, None, cause=cause) for number in range(count))))
    assert (led.outcome, led.remarks) == (quiet_line, ())


def test_assessed_outage_stays_beside_harm_of_another_kind():
    assessed = Remark(Rating.WARNING, "VM1 is unavailable.", Aspect.UNAVAILABLE.code, "TEST")
    led = answers.led_by_harm(replace(READY, remarks=(assessed,)), _harm(_vm(0, HarmKind.NO_NETWORK)))
    assert led.remarks == (assessed,)


def test_harm_of_several_vms_begins_with_the_first_and_ends_with_the_last():
    pauses = _harm(_vm(0, HarmKind.PAUSE, None, 400), _vm(1, HarmKind.PAUSE, None, 160), asked_ns=nanoseconds(100))
    assert answers.led_by_harm(READY, pauses).sentence == "VM0 and VM1 would pause after about 1 min"
    stops = _harm(_vm(0, seconds=60.0), _vm(1))
    assert answers.led_by_harm(READY, stops, 0).sentence == "VM0 and VM1 are down"
    assert answers.led_by_harm(READY, stops, nanoseconds(45)).sentence == "VM0 is down"
    assert answers.led_by_harm(Brief("Copying", Rating.IN_PROGRESS), stops, 0).outcome == "Copying."


def test_subject_does_not_depend_on_the_order_of_the_vms():
    assert answers.subject_of([_vm(2), _vm(0), _vm(1)]) == "VM0, VM1 and VM2"


@pytest.mark.parametrize(
    ("aspect", "rating", "code", "expected"),
    [
        *((aspect, Rating.BAD, "", NEUTRAL) for aspect in (Aspect.SITES, Aspect.POOL_FAILURES, Aspect.POOL_RESERVE)),
        (Aspect.RULES, Rating.WARNING, "", NEUTRAL),
        (Aspect.QUORUM, Rating.WARNING, "", NEUTRAL),
        (Aspect.QUORUM, Rating.BAD, "no-spare-vote", NEUTRAL),
        (Aspect.QUORUM, Rating.BAD, "", Rating.BAD),
        (Aspect.POOL_HEALTH, Rating.WARNING, "", NEUTRAL),
        (Aspect.POOL_HEALTH, Rating.BAD, "", Rating.BAD),
        (Aspect.MEMORY, Rating.WARNING, "", Rating.WARNING),
    ],
)
def test_lost_redundancy_is_a_note_and_a_real_loss_is_not(aspect, rating, code, expected):
    (remark,) = answers.remarks_on_job(Assessment((Statement(aspect, rating, "", "Is.", "Will be.", "A", code=code),)))
    assert (remark.rating, remark.text) == (expected, "Will be.")


def test_job_takes_the_reasons_of_a_summary_that_it_does_not_tell_itself():
    lost = Statement(Aspect.N_MINUS_1, Rating.BAD, "", "", "No node can fail.", "")
    covered = Statement(Aspect.NETWORK, Rating.WARNING, "", "", "A link is down.", "A")
    untold = Statement(Aspect.MEMORY, Rating.WARNING, "", "", "B is full.", "B")
    lines = (Remark(one.rating, one.forecast, *one.key) for one in (lost, covered))
    told = replace(READY, remarks=(RISK, replace(RISK, code=HARM), *lines))
    worse = Assessment((lost, covered, untold), n_minus_1="no")
    reasons = answers.reasons_of_job(told, worse, [Aspect.NETWORK], "Then")
    assert [reason.text for reason in reasons] == ["Then, the cluster can't sustain a node failure.", RISK.text]
    assert not answers.short_text(lost, replace(worse, n_minus_1="yes"), "Then")


def test_lost_redundancy_only_takes_the_quiet_line_from_good_news():
    brief = replace(READY, remarks=(RedundancyNote.note("No node can fail."),), outcome="It takes 5 s.")
    second = answers.with_redundancy_second(brief)
    assert (second.outcome, _texts(second)) == ("No node can fail.", ["It takes 5 s."])
    warned = replace(brief, rating=Rating.WARNING)
    assert answers.with_redundancy_second(warned) == warned
    assert answers.with_redundancy_second(replace(warned, outcome="")).outcome == "No node can fail."


def test_red_findings_of_a_job_that_works_are_all_amber():
    brief = with_color_of_harm(replace(NO_QUORUM, remarks=(replace(RISK, rating=Rating.BAD),)), NO_HARM)
    assert (brief.rating, brief.remarks) == (Rating.WARNING, (RISK,))


def test_lost_data_leads_even_behind_other_remarks():
    loss = Remark(Rating.WARNING, "Its changes are lost.", answers.DATA_LOSS, "VM0")
    assert with_color_of_harm(replace(READY, remarks=(RISK, loss)), Harm(loses_data=True)).code == loss.code


def test_green_words_do_not_tell_the_harm_of_the_jobs_own_work():
    assert with_color_of_harm(READY, _harm(_vm(0, is_part_of_job=True))).sentence == "VM0 would be down"


def test_note_on_other_disks_comes_last_in_a_running_job():
    note = Remark.note("Other VMs shouldn't notice.")
    running = Brief("Copying", Rating.IN_PROGRESS, (Remark.note("It waits."),))
    assert answers.with_slow_disks(running, [note]).remarks == (*running.remarks, note)


def test_statement_without_a_short_form_keeps_its_forecast_or_else_its_sentence():
    link = Statement(Aspect.NETWORK, Rating.WARNING, "", "A link is down.", "A link will be down.", "A")
    told = replace(READY, remarks=(Remark(link.rating, "Told.", *link.key),))
    reasons = answers.reasons_of_job(told, Assessment((link,), n_minus_1="no"), [], "Then")
    assert [reason.text for reason in reasons] == [link.forecast]
    assert answers.remarks_on_job(Assessment((replace(link, forecast=""),)))[0].text == link.sentence


def test_of_vms_that_restart_in_turn_only_the_one_that_is_down_is_called_so() -> None:
    turns = (VmHarm(VmId(turn), f"APP{turn}", HarmKind.STOP, turn * 60 * NANOSECONDS, 60.0) for turn in range(3))
    harm = Harm().with_vms(turns)

    headlines = [led_by_harm(Brief("", Rating.GOOD), harm, seconds * NANOSECONDS).sentence for seconds in (70, 200)]

    assert headlines == ["APP1 is down", "3 VMs were down"]
