"""The Overview tab: the open lab as cards and tiles, with verdicts above and graphs below.

Begin with `tab.py`. `lab_cards.py` has the cards and their drag and drop, `small_graphs.py` the graphs, and
`top_line.py` the verdicts and the choice of colors. `gui/cards` paints the cards.
"""
