"""The Add disk dialog. `gui/jobs` describes the life that it shares with the other jobs.

form.py        the fields; choices.py fills their lists, and lab/drafts turns their values into a draft
job.py         what to forecast, and how far the disks are
answer.py      the sentence at the top, for each phase
graphs.py      the slots (slot_cards.py) and the real-time graphs, with space_lane.py below them
steps.py       what takes the form's place once the job is sent, until `try_drive` follows
dialog.py      puts them together
several_*.py   the form, the rows, the answer and the dialog for one equal disk on each of several VMs
"""
