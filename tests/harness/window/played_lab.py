"""A lab that the test plays by hand, and the plainest job in it."""

from msgspec.structs import replace

from hvgui.cluster.records.changes import Changes
from hvgui.cluster.records.tasks import Phase, TaskKind
from hvgui.gui.jobs.job import Job
from hvgui.gui.jobs.kind import JobKind, JobKinds
from hvgui.gui.jobs.listing.open_jobs import open_jobs_of
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.shell.menus.all_commands import JOB_KINDS
from hvgui.lab.drafts.draft import Draft
from hvgui.lab.messages.frames import Frame, Pace, Receipt, Timeline
from hvgui.requests.migration.live_migration import LiveMigrate
from tests.harness.window.scripted_session import ScriptedSession, live_task, play

TASK = live_task()
MIGRATE = LiveMigrate(TASK.vm, TASK.target)


class PlainJob(Job[Draft]):
    empty_draft = Draft()
    send_text = "Migrate"
    cancel_text = "Cancel migration"
    again_text = "New migration"

    def question(self):
        return None


_PLAIN_KIND = JobKind("PlainJob", lambda: PlainJob, None, tasks=(TaskKind.LIVE_MIGRATION,))


class PlayedLab:
    def __init__(self):
        self.session = ScriptedSession()
        self.bridge = Bridge(self.session)
        open_jobs_of(self.bridge).kinds = JobKinds(*JOB_KINDS.entries, _PLAIN_KIND)

    @property
    def requests(self):
        return [request for request, _ in self.session.asked]

    def sent_job(self):
        job = PlainJob(self.bridge, (TASK.vm,))
        job.watch()
        job.set_draft(Draft(requests=(MIGRATE,)))
        job.send()
        return job

    def running_job(self):
        job = self.sent_job()
        self.answer(Receipt(True, task=TASK.id, command=1))
        self.start_task()
        return job

    def answer(self, receipt):
        self.session.asked[-1][1].set_result(receipt)
        self.bridge.tick()

    def show(self, **news):
        play(self.bridge, self.session, [Frame(0, Pace(), **news)])

    def start_task(self, task=TASK):
        self.show(changes=Changes((task, replace(self.bridge.cluster.vms[task.vm], task=task.id))))

    def end_task(self, state):
        ended = replace(TASK, state=state, phase=Phase.ENDED, ended_ns=0)
        self.show(changes=Changes(ended_tasks=(TASK.id,)), ended_tasks=(ended,))

    def go_to_start(self, **timeline):
        self.show(opening=self.session.opening(), timeline=Timeline(1, "Main", 0, **timeline))
