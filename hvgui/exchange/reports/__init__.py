"""HTML reports, each a single file without scripts.

Each `*_report.py` fills one template of `resources/reports` through `rendering.py`; `validation_report.py` is the
shortest. Each `*_chart.py` lays out a chart as the marks of `chart_marks.py`, which the window paints too.
"""
