"""Try other conditions: a view of a job's dialog in which sliders change the forecast, and nothing else.

Start with `mode.py`. Each kind of job supplies its scales, its answer and its graphs: those on storage in `writing`.
"""
