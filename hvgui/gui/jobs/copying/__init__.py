"""Copy result: a job's settings, answer and graphs, as a picture and as text.

Start with `copy_result.py`.
"""
