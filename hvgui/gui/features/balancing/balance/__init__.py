"""The Balance dialog: a plan of migrations as a job. A recommendation of automatic balancing is a plan of one move.

Begin with `dialog.py`. `form.py` asks for a plan, `job.py` runs it in rounds, and `answer.py` describes each phase.
"""
