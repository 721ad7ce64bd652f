"""What a job says: its shared sentences and figures, its color, and its answer once it's sent.

Start with `sent_answer.py`.
"""
