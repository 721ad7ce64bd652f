"""What measurements and analyses return: metrics, assessments, validation reports, what-if results and plans.

They are only records and their texts; `hvgui.lab` calculates them. Begin with `rating.py` and `brief.py`, an answer in
one sentence.
"""
