"""The Capacity tab: how much fits, until when, and what to buy.

Begin with `page.py`, which puts the answer of `page_answer.py`, `chart_panel.py` and `options_panel.py` together.
`answers.py` asks the lab for what they show.
"""
