"""The life that all jobs share.

    form --> Draft --> Job --> answer, graphs and buttons --> JobDialog
                        |   drafting > sent > running > done | failed | canceled | unknown
                        +-- Backend: a lab, or a real cluster

A feature declares each kind of job once (`kind.py`). The folders have what a job says (`answers`), where it runs
(`backends`), its `dialogs`, `graphs` and `lanes`, Try other conditions (`experiment`), Copy result (`copying`), and
the jobs of a lab (`listing`).

Read `lab/drafts/draft.py`, `phase.py` and `job.py` first. Most kinds of job are a `RequestJob` with a `JobForm` and a
picture, in a `RequestDialog`.
A larger one has a folder in `features` with `form`, `job`, `answer`, `graphs` and `dialog`.
"""
