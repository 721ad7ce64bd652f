"""The life that all jobs share.

    form --> Draft --> Job --> answer, graphs and buttons --> JobDialog
                        |   drafting > sent > running > done | failed | canceled | unknown
                        +-- Backend: a lab, or a real cluster

A sent job has one answer (`sent_answer.py`), which the status line shows too. A feature declares each kind of job once
(`kind.py`), and `open_jobs.py` lists the jobs of a lab.

Read `phase.py`, `draft.py` and `job.py` first. Most kinds of job are a `RequestJob` with a `JobForm` and a picture, in
a `RequestDialog`. A larger one has a folder in `features` with `form`, `job`, `answer`, `graphs` and `dialog`.
"""
