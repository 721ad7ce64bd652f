"""The life that Migrate, Add disk, Import and Dynamic Memory share.

    form --> Draft --> Job --> answer, graphs and buttons --> JobDialog
                        |   drafting > sent > running > done | failed | canceled | unknown
                        +-- Venue: a lab, or a real cluster

Read `phase.py`, `draft.py` and `job.py` first. Only `dialog`, `button_row` and `keys` know widgets. Each kind has
a folder in `features` with the files `form`, `job`, `answer`, `graphs` and `dialog`.
"""
